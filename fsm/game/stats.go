package game

import "cairn/fsm"

// Stats are a hunt's counts in one partition. Except for Registered, they exclude
// test, hidden and disqualified teams.
type Stats struct {
	Registered  int
	Teams       int
	Submissions [Verdicts]int
	Clues       []ClueStats // in the hunt's order, followed by removed clues that have counts
}

func (s *Stats) code(c *codec) {
	signed(c, &s.Registered)
	signed(c, &s.Teams)
	for i := range s.Submissions {
		signed(c, &s.Submissions[i])
	}
	values(c, &s.Clues, MaxClueIDs)
}

// ClueStats are the counts of one clue.
type ClueStats struct {
	ID         fsm.ClueID
	Solved     int
	Attempts   int
	FirstSolve fsm.Time   // of the earliest ranked solve
	FirstTeam  fsm.TeamID // empty if there is none; the smaller id wins a tie
}

func (s *ClueStats) code(c *codec) {
	text(c, &s.ID)
	signed(c, &s.Solved)
	signed(c, &s.Attempts)
	signed(c, &s.FirstSolve)
	text(c, &s.FirstTeam)
}

// tally holds the statistics of the competing teams.
type tally struct {
	teams    int
	verdicts [Verdicts]int
	clues    []clueTally // by clue number
	newest   fsm.Time    // of the latest ranked solve or score change of any team; never decreases
}

type clueTally struct {
	solved    int
	attempts  int
	first     fsm.Time
	firstTeam fsm.TeamID
}

// countTeam adds (sign 1) or removes (sign -1) a team that has started or stopped
// competing.
func (h *hunt) countTeam(t *team, sign int) {
	h.tally.teams += sign
	for v, n := range t.verdicts {
		h.tally.verdicts[v] += sign * n
	}
	var lost []uint32
	for _, p := range t.clues {
		if h.tally.clues[p.clue].add(t.id, p, sign) {
			lost = append(lost, p.clue)
		}
	}
	h.findFirstSolves(lost...)
}

// countProgress accounts for a change in the progress of a competing team.
func (h *hunt) countProgress(t *team, before, after progress) {
	c := &h.tally.clues[after.clue]
	lost := c.add(t.id, before, -1)
	c.add(t.id, after, 1)
	if lost && !after.ranked {
		h.findFirstSolves(after.clue)
	}
}

// add counts a team's progress, and reports whether that removed the first solve.
func (c *clueTally) add(id fsm.TeamID, p progress, sign int) (lostFirst bool) {
	c.attempts += sign * int(p.attempts)
	if p.solved {
		c.solved += sign
	}
	if sign > 0 {
		c.offer(id, p)
	} else if c.firstTeam == id {
		c.first, c.firstTeam = 0, ""
		return true
	}
	return false
}

func (c *clueTally) offer(id fsm.TeamID, p progress) {
	if p.ranked && (c.firstTeam == "" || p.solvedAt < c.first || p.solvedAt == c.first && id < c.firstTeam) {
		c.first, c.firstTeam = p.solvedAt, id
	}
}

// findFirstSolves scans all teams. Only an organizer's change can require it.
func (h *hunt) findFirstSolves(clues ...uint32) {
	if len(clues) == 0 {
		return
	}
	h.teams.Scan(func(id fsm.TeamID, t *team) bool {
		if t.competes() {
			for _, p := range t.clues {
				h.tally.clues[p.clue].offer(id, p)
			}
		}
		return true
	})
}

func (h *hunt) stats() Stats {
	s := Stats{Registered: h.teams.Len(), Teams: h.tally.teams, Submissions: h.tally.verdicts}
	for _, n := range h.numbers {
		s.Clues = append(s.Clues, h.clueStats(n))
	}
	for n, id := range h.durable.dict {
		if _, present := h.index[id]; !present {
			if c := h.clueStats(uint32(n)); c.Solved > 0 || c.Attempts > 0 {
				s.Clues = append(s.Clues, c)
			}
		}
	}
	return s
}

func (h *hunt) clueStats(n uint32) ClueStats {
	c := &h.tally.clues[n]
	return ClueStats{ID: h.clueID(n), Solved: c.solved, Attempts: c.attempts, FirstSolve: c.first, FirstTeam: c.firstTeam}
}

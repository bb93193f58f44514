package game

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// tally holds the statistics of the competing teams.
type tally struct {
	teams    int
	verdicts [view.Verdicts]int
	clues    []clueTally // by clue number
	newest   fsm.Time    // the latest totals.changedAt of any team
}

type clueTally struct {
	solved   int
	ranked   int
	attempts int
	first    firstSolves
}

func newTally(h *ruleset) tally {
	clues := make([]clueTally, len(h.durable.Dict))
	for n := range clues {
		clues[n].first.limit = 1
	}
	for i, n := range h.numbers {
		clues[n].first.limit = max(1, int(h.rules.Clues[i].Bonuses))
	}
	return tally{clues: clues}
}

// firstSolves holds the earliest solves that it was offered, in order.
type firstSolves struct {
	solves []view.FirstSolve
	limit  int
}

func (f *firstSolves) offer(s view.FirstSolve) {
	if len(f.solves) == f.limit && s.Compare(f.solves[f.limit-1]) >= 0 {
		return
	}
	if i, known := slices.BinarySearchFunc(f.solves, s, view.FirstSolve.Compare); !known {
		f.solves = slices.Insert(f.solves[:min(len(f.solves), f.limit-1)], i, s)
	}
}

// remove reports whether f held the solve.
func (f *firstSolves) remove(s view.FirstSolve) bool {
	i, known := slices.BinarySearchFunc(f.solves, s, view.FirstSolve.Compare)
	if known {
		// nil if empty, as after a restore
		f.solves = append([]view.FirstSolve(nil), slices.Delete(f.solves, i, i+1)...)
	}
	return known
}

// recount derives the statistics from the teams.
func (h *hunt) recount() {
	h.tally = newTally(&h.ruleset)
	for t := range h.allTeams() {
		h.count(t)
	}
}

// count adds a team, whether or not it competes, to new statistics.
func (h *hunt) count(t *team) {
	h.tally.newest = max(h.tally.newest, t.changedAt)
	if t.competes() {
		h.countTeam(t, 1)
	}
}

// countTeam adds (sign 1) or removes (sign -1) a team that has started or stopped
// competing.
func (h *hunt) countTeam(t *team, sign int) {
	h.tally.teams += sign
	for v, n := range t.verdicts {
		h.tally.verdicts[v] += sign * int(n)
	}
	var lost []uint32
	for i := range t.clues.rows {
		if row := &t.clues.rows[i]; h.tally.clues[row.clue].add(t.id, row, t.clues.attempts(row), sign) {
			lost = append(lost, uint32(row.clue))
		}
	}
	h.findFirstSolves(lost...)
}

// countProgress accounts for a change in the progress of a competing team.
func (h *hunt) countProgress(t *team, before, after *progress) {
	c := &h.tally.clues[after.clue]
	lost := c.add(t.id, new(before.row()), before.attempts, -1)
	c.add(t.id, new(after.row()), after.attempts, 1)
	if lost && !after.ranked {
		h.findFirstSolves(after.clue)
	}
}

// add counts a team's progress, and reports whether that removed one of the first solves.
func (c *clueTally) add(id fsm.TeamID, p *progressRow, attempts uint32, sign int) (lostFirst bool) {
	c.attempts += sign * int(attempts)
	if p.solved {
		c.solved += sign
	}
	if !p.ranked {
		return false
	}
	c.ranked += sign
	if sign < 0 {
		return c.first.remove(view.FirstSolve{At: p.solvedAt, Team: id})
	}
	c.first.offer(view.FirstSolve{At: p.solvedAt, Team: id})
	return false
}

// findFirstSolves scans all teams for clues, which are in ascending order.
// Only an organizer's change can require it.
func (h *hunt) findFirstSolves(clues ...uint32) {
	if len(clues) == 0 {
		return
	}
	for t := range h.allTeams() {
		if !t.competes() {
			continue
		}
		countSteps(1)
		first, _ := t.clues.search(clues[0])
		end, _ := t.clues.search(clues[len(clues)-1] + 1)
		for _, row := range t.clues.rows[first:end] {
			if _, wanted := slices.BinarySearch(clues, uint32(row.clue)); wanted && row.ranked {
				h.tally.clues[row.clue].first.offer(view.FirstSolve{At: row.solvedAt, Team: t.id})
			}
		}
	}
}

func (h *hunt) stats() view.Stats {
	s := view.Stats{Registered: h.teams.Len(), Teams: h.tally.teams, Submissions: h.tally.verdicts}
	for _, n := range h.numbers {
		s.Clues = append(s.Clues, h.clueStats(n))
	}
	for n, id := range h.durable.Dict {
		if _, present := h.index[id]; !present {
			if c := h.clueStats(uint32(n)); c.Solved > 0 || c.Attempts > 0 {
				s.Clues = append(s.Clues, c)
			}
		}
	}
	return s
}

func (h *hunt) clueStats(n uint32) view.ClueStats {
	c := &h.tally.clues[n]
	s := view.ClueStats{ID: h.clueID(n), Solved: c.solved, Ranked: c.ranked, Attempts: c.attempts}
	if first := c.first.solves; len(first) > 0 {
		s.FirstSolve = first[0].At
		s.FirstTeam = first[0].Team
	}
	return s
}

package index

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/ordered"
)

// tally holds the statistics of the competing teams, which are all but the test, guest, hidden and disqualified teams.
// A solve is ranked if it counts for the score. Each clue also keeps its first ranked solves, as many as earn a bonus
// and at least one.
type tally struct {
	teams    int
	Verdicts [view.Verdicts]int
	clues    []clueTally // by clue number
	Newest   fsm.Time    // the latest Totals.ChangedAt of any team

	// changes has each team whose ChangedAt is not 0. It is nil until Newest has to go back; see ReplaceChange.
	changes ordered.Set[view.FirstSolve]
}

// equal compares the statistics, but not what only speeds up their updates.
func (t *tally) equal(other *tally) bool {
	sameClue := func(a, b clueTally) bool {
		return a.solved == b.solved && a.ranked == b.ranked && a.attempts == b.attempts &&
			slices.Equal(a.first.shown(), b.first.shown())
	}
	return t.teams == other.teams && t.Verdicts == other.Verdicts && t.Newest == other.Newest &&
		slices.EqualFunc(t.clues, other.clues, sameClue)
}

type clueTally struct {
	solved   int
	ranked   int
	attempts int
	first    firstSolves
}

// add adds (sign 1) or removes (sign -1) a team's progress on the clue. After a removal, the caller must check whether
// the first solves have run out.
func (c *clueTally) add(t *state.Team, p *state.ProgressRow, attempts uint32, sign int) {
	c.count(p, attempts, sign)
	switch solve := (view.FirstSolve{At: p.SolvedAt, Team: t.ID}); {
	case !p.Ranked || t.IsVisitor(): // see holdsFirstSolves
	case sign > 0:
		c.first.add(solve)
	default:
		c.first.remove(solve)
	}
}

// count is add without the first solves.
func (c *clueTally) count(p *state.ProgressRow, attempts uint32, sign int) {
	c.attempts += sign * int(attempts)
	if p.Solved {
		c.solved += sign
	}
	if p.Ranked {
		c.ranked += sign
	}
}

func newTally(h *state.Ruleset) tally {
	clues := make([]clueTally, len(h.Durable.Dict))
	for n := range clues {
		clues[n].first.limit = max(1, int(h.Scored(uint32(n)).Bonuses))
	}
	return tally{clues: clues}
}

// recount derives the statistics from the teams.
func (h *Hunt) recount() {
	h.Tally = newTally(&h.Ruleset)
	for t := range h.AllTeams() {
		h.count(t)
	}
}

// count adds a team to statistics that do not include it yet. A team that does not compete counts only toward Newest.
func (h *Hunt) count(t *state.Team) {
	h.ReplaceChange(t.ID, 0, t.ChangedAt)
	if t.Competes() {
		h.CountTeam(t, 1)
	}
}

// CountTeam adds a team that has started competing to the statistics (sign 1), or removes a team that has stopped (sign
// -1).
func (h *Hunt) CountTeam(t *state.Team, sign int) {
	h.Tally.teams += sign
	for v, n := range t.Verdicts {
		h.Tally.Verdicts[v] += sign * int(n)
	}

	ranOut := false
	for i := range t.Clues.Rows {
		row := &t.Clues.Rows[i]
		c := &h.Tally.clues[row.Clue]
		c.add(t, row, t.Clues.Attempts(row), sign)
		ranOut = ranOut || c.first.hasRunOut()
	}
	if ranOut {
		h.findFirstSolves()
	}
}

// countProgress accounts for a change in the progress of a competing team, which already has the new progress.
func (h *Hunt) countProgress(t *state.Team, before, after *state.Progress) {
	c := &h.Tally.clues[after.Clue]
	was, is := before.Row(), after.Row()
	if sameSolve := was.Ranked == is.Ranked && was.SolvedAt == is.SolvedAt; sameSolve {
		c.count(&is, after.Attempts, 1)
		c.count(&was, before.Attempts, -1)
		return
	}

	// In this order, a first solve that only becomes earlier leaves no gap.
	c.add(t, &is, after.Attempts, 1)
	c.add(t, &was, before.Attempts, -1)
	if c.first.hasRunOut() {
		h.findFirstSolves()
	}
}

// ReplaceChange updates Tally.Newest, the latest ChangedAt of all teams, after one team's ChangedAt has gone from
// before to after. It is 0 for a team that is not in the hunt.
//
// Only staff can make the latest time go back, by removing the team or by a solve that frees the team's latest charge.
// The teams are then indexed by their times, because a reset may go on to remove the next latest team, and so on.
func (h *Hunt) ReplaceChange(id fsm.TeamID, before, after fsm.Time) {
	t := &h.Tally
	index := func(id fsm.TeamID, at fsm.Time) {
		if at != 0 {
			t.changes.Set(view.FirstSolve{At: at, Team: id})
		}
	}

	switch {
	case t.changes != nil:
		t.changes.Delete(view.FirstSolve{At: before, Team: id})
		index(id, after)
	case after >= before || before != t.Newest:
		t.Newest = max(t.Newest, after)
		return
	default:
		t.changes = newChangeIndex()
		for other := range h.AllTeams() {
			index(other.ID, other.ChangedAt)
		}
	}
	newest, _ := t.changes.Max()
	t.Newest = newest.At
}

// newChangeIndex returns an empty set of teams, ordered by their ChangedAt.
func newChangeIndex() ordered.Set[view.FirstSolve] {
	return ordered.NewSet(func(a, b view.FirstSolve) bool { return a.Compare(b) < 0 })
}

func (h *Hunt) Stats() view.Stats {
	s := view.Stats{Registered: h.Teams.Len(), Teams: h.Tally.teams, Submissions: h.Tally.Verdicts}
	s.Teams += h.PastVisits.Visitors
	for verdict, n := range h.PastVisits.Submissions {
		s.Submissions[verdict] += n
	}
	for _, n := range h.Numbers {
		s.Clues = append(s.Clues, h.clueStats(n))
	}
	for n, id := range h.Durable.Dict {
		if _, present := h.Index[id]; !present {
			if c := h.clueStats(uint32(n)); c.Solved > 0 || c.Attempts > 0 {
				s.Clues = append(s.Clues, c)
			}
		}
	}
	return s
}

func (h *Hunt) clueStats(n uint32) view.ClueStats {
	c := &h.Tally.clues[n]
	s := view.ClueStats{ID: h.ClueID(n), Solved: c.solved, Ranked: c.ranked, Attempts: c.attempts}
	past := h.PastVisits.Clue(s.ID)
	s.Solved += past.Solved
	s.Ranked += past.Solved
	s.Attempts += past.Attempts
	if first := c.first.solves; len(first) > 0 {
		s.FirstSolve = first[0].At
		s.FirstTeam = first[0].Team
	}
	return s
}

// Solves returns the number of ranked solves, and the solves that may earn a bonus, for each clue that has a ranked
// solve. It ignores any freeze. Dynamic values and bonuses are computed from the results of all partitions.
func (h *Hunt) Solves() []view.ClueSolves { return h.listSolves(h.Tally.clues) }

// RecountSolves is like Solves, but scans the teams, and counts only the solves before a cutoff, which is the start of
// a freeze or fsm.Never. It counts the result of shown in place of each team, so that the caller can hide more of its
// play.
func (h *Hunt) RecountSolves(cutoff fsm.Time, shown func(*state.Team) *state.Team) []view.ClueSolves {
	clues := newTally(&h.Ruleset).clues
	for t := range h.AllTeams() {
		if t = shown(t); !t.Competes() {
			continue
		}
		for i := range t.Clues.Rows {
			if row := &t.Clues.Rows[i]; row.Counts(cutoff) {
				clues[row.Clue].add(t, row, 0, 1)
			}
		}
	}
	return h.listSolves(clues)
}

func (h *Hunt) listSolves(clues []clueTally) (out []view.ClueSolves) {
	for rule := range h.Rules.AllClues() {
		c := &clues[h.Number[rule.ID]]
		if c.ranked > 0 {
			first := c.first.solves[:min(len(c.first.solves), int(rule.Bonuses))]
			out = append(out, view.ClueSolves{
				ID: rule.ID, Count: c.ranked, First: append([]view.FirstSolve(nil), first...),
			})
		}
	}
	return out
}

package index

import (
	"cmp"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/ordered"
)

const (
	// visitTimeout is the idle time after which a visitor is assumed to have left.
	visitTimeout = 2 * time.Hour

	// A visitor is large beyond largeVisitor bytes plus largePerSolve for each solve. That is several times what
	// ordinary play takes.
	largeVisitor  = 8 << 10
	largePerSolve = 1 << 10
)

// The groups of visitors.
const (
	groupNew = iota // no right answer or arrival yet
	groupPlaying
	groupLarge
	groups
)

// winners is added to the group of a visitor that has an uncollected prize.
const winners = groups

// visitors orders the visitors for eviction. A visitor is a team of a self-guided trail, and is deleted when the hunt
// needs room. The order depends only on their journals, so a restored replica evicts the same visitors. A team must be
// removed before it changes, and added again afterwards.
type visitors [2 * groups]visitorGroup

type visitorGroup struct {
	byIdle ordered.Set[*state.Team]
	memory int64
}

func newVisitors() (v visitors) {
	for i := range v {
		v[i].byIdle = ordered.NewSet(idleLonger)
	}
	return v
}

func idleLonger(a, b *state.Team) bool {
	return cmp.Or(cmp.Compare(a.IdleSince(), b.IdleSince()), cmp.Compare(a.ID, b.ID)) < 0
}

func (v *visitors) groupOf(t *state.Team) *visitorGroup {
	group := groupNew
	switch solves := int64(t.Verdicts[view.VerdictCorrect]); {
	case t.Memory > largeVisitor+largePerSolve*solves:
		group = groupLarge
	case solves > 0 || t.Verdicts[view.VerdictArrived] > 0:
		group = groupPlaying
	}

	if t.HasUncollectedPrize() {
		group += winners
	}
	return &v[group]
}

// Add adds t if it is a visitor.
func (v *visitors) Add(t *state.Team) {
	if t.IsVisitor() {
		g := v.groupOf(t)
		g.byIdle.Set(t)
		g.memory += t.Memory
	}
}

// Remove is the inverse of Add.
func (v *visitors) Remove(t *state.Team) {
	if t.IsVisitor() {
		g := v.groupOf(t)
		g.byIdle.Delete(t)
		g.memory -= t.Memory
	}
}

// NextToEvict returns the visitor to delete next, or nil if there is no visitor other than except. Normally that is the
// visitor that has been idle longest.
//
// If even that visitor has been idle for less than visitTimeout, it may still be playing, and the hunt is being
// flooded. The result is then the longest idle visitor of the group that uses the most memory. A flood of registrations
// thus displaces new visitors, and a flood of guesses displaces large visitors, rather than ordinary players.
//
// With keepWinners, a visitor that has an uncollected prize is not chosen. The prizes' counts limit how many of those
// there are, but a stranger could still fill the budget with a few winners of the largest size. Large winners are
// therefore evicted if they use more memory than any group.
func (v *visitors) NextToEvict(now fsm.Time, except fsm.TeamID, keepWinners bool) *state.Team {
	var (
		oldest, ofLargest *state.Team
		largest           int64
	)
	for i := range groups {
		t, memory := v[i].longestIdle(except), v[i].memory
		if g := &v[winners+i]; !keepWinners {
			t, memory = longerIdle(t, g.longestIdle(except)), memory+g.memory
		}
		if t == nil {
			continue
		}

		oldest = longerIdle(oldest, t)
		if memory > largest {
			ofLargest = t
			largest = memory
		}
	}

	if oldest != nil && now-oldest.IdleSince() >= state.Micros(visitTimeout) {
		return oldest
	}
	if g := &v[winners+groupLarge]; keepWinners && g.memory > max(largest, v[winners+groupPlaying].memory) {
		return cmp.Or(g.longestIdle(except), ofLargest)
	}
	return ofLargest
}

// longestIdle returns nil if the group has no visitor other than except.
func (g *visitorGroup) longestIdle(except fsm.TeamID) *state.Team {
	t, _ := g.byIdle.Min()
	if t != nil && t.ID == except {
		t, _ = g.byIdle.GetAt(1)
	}
	return t
}

// longerIdle returns the visitor that has been idle longer. Either may be nil.
func longerIdle(a, b *state.Team) *state.Team {
	if a == nil || (b != nil && idleLonger(b, a)) {
		return b
	}
	return a
}

func (v *visitors) split(moves func(fsm.TeamID) bool) (kept, moved visitors) {
	kept = newVisitors()
	moved = newVisitors()
	for i := range v {
		for t := range v[i].byIdle.Scan {
			half := &kept[i]
			if moves(t.ID) {
				half = &moved[i]
			}
			half.byIdle.Load(t)
			half.memory += t.Memory
		}
	}
	return kept, moved
}

func (g visitorGroup) equal(other visitorGroup) bool {
	sameTeam := func(a, b *state.Team) bool { return a.ID == b.ID }
	return g.memory == other.memory && slices.EqualFunc(g.byIdle.Items(), other.byIdle.Items(), sameTeam)
}

// CountVisit adds the visit of t to the counts in v. It does nothing unless t is a visitor that competes. A visitor is
// also counted just before it is deleted, into PastVisits, so that the statistics keep its play.
func (h *Hunt) CountVisit(v *view.Visits, t *state.Team) {
	if !t.IsVisitor() || !t.Competes() {
		return
	}
	for verdict, n := range t.Verdicts {
		v.AddSubmissions(view.Verdict(verdict), int(n))
	}

	var last *state.ProgressRow
	for i := range t.Clues.Rows {
		row := &t.Clues.Rows[i]
		counts := view.ClueVisits{ID: h.ClueID(uint32(row.Clue)), Attempts: int(t.Clues.Attempts(row))}
		if row.Ranked {
			counts.Solved = 1
			if last == nil || row.SolvedAt >= last.SolvedAt {
				last = row
			}
		}
		v.AddClue(counts)
	}

	day := view.DayVisits{Day: t.VisitDay, Visitors: 1}
	if h.completed(t) {
		day.Finished = 1
	} else if last != nil {
		v.AddClue(view.ClueVisits{ID: h.ClueID(uint32(last.Clue)), Stopped: 1})
	}
	v.AddDay(day)
	v.Visitors++
	v.Finished += day.Finished
}

// completed reports whether t has solved the finish clue. In a hunt without a finish, it reports whether t has solved,
// skipped or spent every clue.
func (h *Hunt) completed(t *state.Team) bool {
	if n, ok := h.Number[h.Rules.FinishClue]; ok {
		return t.Progress(n).Solved
	}
	return len(h.Numbers) > 0 && !slices.ContainsFunc(h.Numbers, func(n uint32) bool {
		p := t.Progress(n)
		return !p.Solved && !p.Skipped && p.Spent == 0
	})
}

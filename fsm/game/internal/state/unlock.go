package state

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// Unlocks computes when one team unlocks each clue if the team does nothing more. Such a time may be in the future, as
// for a clue that opens at noon; the clue is unlocked now if its time is not later than now. The times are a function
// of the team's state and of the hunt's past and current gates, which are its unlock rules (see gate.go). They decide
// what the team can play. Scores use recorded times instead; see release.go.
//
// Evaluating all clues takes time nearly linear in the size of the gates; see UnlockCost.
//
// A gate that an edit has replaced still counts for the time in which it applied, so that the edit locks no clue again.
// A gate holds the clue's condition and its route, which is the order in which a team gets the clues of a round.
//
// An Unlocks memoizes, so it must not be used after the team or the rules have changed.
type Unlocks struct {
	H *Ruleset
	T *Team
	// CurrentOnly ignores the past gates, as if the installed rules had always applied.
	CurrentOnly bool
	// WithVoid lets all void solves unlock clues, as they did when they were played. A solve is void if the hunt's
	// start was later postponed past it.
	WithVoid bool

	times    []fsm.Time // of the nodes in condGraph.stored
	released map[*route][]fsm.Time
	scores   map[*Scoring][]ScoreAt
	solves   []fsm.Time // sorted; includes skips

	// The entry of released that was used last. The clues of a route are mostly evaluated one after another.
	lastRoute    *route
	lastReleased []fsm.Time
}

// At returns when the team unlocks clue i of the rules, or never.
func (u *Unlocks) At(i int) fsm.Time {
	return max(u.earliest(uint16(u.H.Numbers[i])), u.H.firstPlay(u.T))
}

// earliest returns the first time at which a gate of a clue was open while it applied. A
// clue that is solved, skipped, spent or bought, or that an organizer unlocked, needs no gate.
func (u *Unlocks) earliest(clue uint16) fsm.Time {
	return min(max(u.doneAt(uint32(clue)), u.H.firstPlay(u.T)), u.reached(clue))
}

// reached is earliest without regard to the clue's own solve or skip.
func (u *Unlocks) reached(clue uint16) fsm.Time {
	at := u.T.forcedAt(uint32(clue))
	if purchase, bought := u.T.Purchases()[uint32(clue)]; bought && u.T.Counts(uint32(clue)) {
		at = min(at, purchase.At)
	}
	return min(max(at, u.H.firstPlay(u.T)), u.firstOpen(clue, false))
}

// HadBy reports whether the team had clue i of the rules at a played time. Imported play may precede the team's
// registration, and then has the clues that the team had when it could first play.
func (u *Unlocks) HadBy(i int, played fsm.Time) bool {
	return u.At(i) <= max(played, u.H.firstPlay(u.T))
}

// ReachedBy is HadBy without regard to the clue's own solve or skip. A rejudge uses it to ask whether the team could
// have answered the clue, which that solve itself must not prove.
func (u *Unlocks) ReachedBy(i int, played fsm.Time) bool {
	return u.reached(uint16(u.H.Numbers[i])) <= max(played, u.H.firstPlay(u.T))
}

// firstOpen returns the first time at which a gate of a clue was open while it applied, or Never. If priced is set, it
// considers only the gates that offer the clue for keys, and otherwise only the gates that unlock it.
func (u *Unlocks) firstOpen(clue uint16, priced bool) fsm.Time {
	at, _ := u.firstOpenGate(clue, priced)
	return at
}

// firstOpenGate is firstOpen, and also returns the gate that was open. The gate is nil if the time is Never.
func (u *Unlocks) firstOpenGate(clue uint16, priced bool) (fsm.Time, *gateRef) {
	for _, g := range u.gates(clue) {
		u.H.count(1)
		if g.Priced != priced {
			continue
		}
		if opens := u.opensInForce(g); opens != fsm.Never {
			return opens, g
		}
	}
	return fsm.Never, nil
}

// gates returns the gates through which the team can get a clue, oldest first.
func (u *Unlocks) gates(clue uint16) []*gateRef {
	if !u.H.DivisionHas(u.T, clue) {
		return nil
	}
	gates := u.H.Gates.history[clue]
	if u.CurrentOnly && len(gates) > 0 {
		return gates[len(gates)-1:]
	}
	return inForceFrom(gates, u.T.Admitted(u.H))
}

// inForceFrom returns the gates of a clue that were not replaced before a time.
func inForceFrom(gates []*gateRef, at fsm.Time) []*gateRef {
	switch n := len(gates); {
	case n == 0 || gates[0].revision.Until >= at:
		return gates
	case gates[n-1].since < at:
		return gates[n-1:]
	}
	return gates[sort.Search(len(gates), func(i int) bool { return gates[i].revision.Until >= at }):]
}

// opensInForce returns the first time at which a gate was open while it applied, or Never. A gate applies from the edit
// that introduced it until the edit that replaced it.
func (u *Unlocks) opensInForce(g *gateRef) fsm.Time {
	if until := g.revision.Until; until != fsm.Never {
		heldBack := g.route != nil && g.route.heldBack(u, g.stop, until)
		if heldBack || g.revision.withholds(u.T.Division, g.Round) {
			return fsm.Never
		}
	}

	// A team with a very long history no longer evaluates past conditions on the score; see ForgetsPastScores. For such
	// a team, the current gate stands in for the past gates. The clue would otherwise be unlocked only by the last
	// edit, and have its falling points back.
	opens := u.opensFrom(g, max(u.start(g), u.T.Admitted(u.H)))
	standsIn := g.revision.Until == fsm.Never && u.H.ForgetsPastScores(u.T)
	if !u.CurrentOnly && !standsIn {
		opens = max(opens, g.since)
	}
	if opens > g.revision.Until {
		return fsm.Never
	}
	return opens
}

// opensFrom returns when a gate would open if it had always applied, for a team that can play from the given time.
func (u *Unlocks) opensFrom(g *gateRef, from fsm.Time) fsm.Time {
	at := max(u.holds(g.node), from)
	if g.route == nil || at == fsm.Never || at > g.revision.Until {
		return at
	}

	// Each reordering gives the teams a new first stop, whose time needs no look at the rest of that past route.
	if g.revision.Until != fsm.Never && g.stop == 0 && !g.route.Spread {
		return at
	}

	if u.lastRoute != g.route {
		u.lastRoute, u.lastReleased = g.route, u.releaseTimes(g.route)
	}
	if g.stop >= len(u.lastReleased) { // only a corrupt snapshot has a gate that its route lacks
		return fsm.Never
	}
	return max(at, u.lastReleased[g.stop])
}

// releaseTimes memoizes route.releaseTimes.
func (u *Unlocks) releaseTimes(r *route) []fsm.Time {
	if u.lastRoute != nil { // most evaluations meet one route, and need no map
		if u.released == nil {
			u.released = map[*route][]fsm.Time{}
		}
		u.released[u.lastRoute] = u.lastReleased
		if times, known := u.released[r]; known {
			return times
		}
	}
	u.H.count(u.H.Gates.routeSteps(r))
	return r.releaseTimes(u)
}

func (u *Unlocks) start(g *gateRef) fsm.Time {
	return u.H.startUnder(u.T, g.revision.Starts, g.revision.TeamStart)
}

// unevaluated marks an element of Unlocks.times that is not known yet.
const unevaluated = fsm.Time(math.MinInt64)

// holds returns the time from which a condition holds, or never.
func (u *Unlocks) holds(id nodeID) fsm.Time {
	graph := &u.H.Gates.conds
	node := &graph.nodes[id]
	if node.position == notStored {
		return u.evaluate(node)
	}

	if u.times == nil {
		u.times = slices.Repeat([]fsm.Time{unevaluated}, len(graph.stored))
	}
	if u.times[node.position] == unevaluated {
		if node.anchored {
			u.settle()
		} else {
			u.times[node.position] = u.evaluate(node)
		}
	}
	return u.times[node.position]
}

// evaluate computes the result of holds for a node that is not anchored.
func (u *Unlocks) evaluate(node *condNode) fsm.Time {
	cond := node.cond
	switch cond.Op {
	case rules.Solved:
		return u.doneAt(uint32(cond.Clue))
	case rules.SinceStart:
		return u.timer(node, u.start(node.gate))
	case rules.SinceSolve:
		return u.timer(node, u.doneAt(uint32(cond.Clue)))
	case rules.AtTime:
		if u.T.IgnoresDates { // a test team tries the hunt days before its clues are released
			return 0
		}
		return cond.At
	case rules.MinScore:
		if node.gate.revision.Until != fsm.Never && u.H.ForgetsPastScores(u.T) {
			return fsm.Never
		}
		return u.scored(&node.gate.revision.Scoring, int64(cond.K))
	case rules.MinSolves:
		return u.solvedCount(cond.K)
	}

	// The other operators need k of their operands, and hold from the time at which the kth does.
	k := cond.Required()
	if k == 0 {
		return 0
	}
	u.H.count(node.steps())
	times := make([]fsm.Time, 0, 16)
	for _, operand := range node.operands {
		if at := u.holds(operand); at != fsm.Never {
			times = append(times, at)
		}
	}
	if len(times) < k {
		return fsm.Never
	}
	slices.Sort(times)
	return times[k-1]
}

// timer is Team.Timer for the delay of a condition.
func (u *Unlocks) timer(node *condNode, from fsm.Time) fsm.Time {
	return u.T.fastForwarded(from, node.gate.pauses.Add(from, node.cond.Delay))
}

// ScoreAt is a change of a team's score.
type ScoreAt struct {
	At     fsm.Time
	Points int64
}

// scored returns when the team's score under s first reached a threshold, or Never. Unranked solves count, so that a
// test team can rehearse. Revoked solves, undone adjustments and a late penalty do not count.
func (u *Unlocks) scored(s *Scoring, threshold int64) fsm.Time {
	if u.scores == nil {
		u.scores = map[*Scoring][]ScoreAt{}
	}
	if u.scores[s] == nil {
		u.H.count(u.T.ScoreHistorySteps())
		u.scores[s] = highScores(s.scoreChanges(u))
	}
	highs := u.scores[s]
	i := sort.Search(len(highs), func(i int) bool { return highs[i].Points >= threshold })
	if i == len(highs) {
		return fsm.Never
	}
	return highs[i].At
}

// highScores replaces the points of each change with the highest score that the team has had up to that change. For
// example, +10, -4 and +5 become 10, 10 and 11.
func highScores(changes []ScoreAt) []ScoreAt {
	var score int64
	for i := range changes {
		score += changes[i].Points
		changes[i].Points = score
		if i > 0 {
			changes[i].Points = max(score, changes[i-1].Points)
		}
	}
	return changes
}

// scoreChanges returns the changes of a team's score that are in effect, in the order of time, for unlocks by score.
//
// A solve counts at its clue's base points, even if it is not ranked, and not at its worth. The worth may depend on
// other teams, which a partition does not know. It may also depend on when the clue was unlocked, which may in turn
// depend on this list.
func (s *Scoring) scoreChanges(u *Unlocks) []ScoreAt {
	t := u.T
	changes := []ScoreAt{}
	solves := t.Clues.Clone()
	for i := range solves.Rows {
		row := &solves.Rows[i]
		row.Ranked = row.Solved
		row.Award = 0 // so that nothing is withheld: part of the points is a matter of the solve's worth
		p := u.progress(uint32(row.Clue))
		if points := s.basePoints(uint32(row.Clue)); points > 0 && p.firstSolve() != fsm.Never {
			changes = append(changes, ScoreAt{p.firstSolve(), points})
		}
	}

	for c := range s.Charges(t) {
		if cost := s.Due(t, &c, &solves).Cost; cost != 0 {
			changes = append(changes, ScoreAt{s.dueAt(t, &c, &solves), -cost})
		}
	}
	for _, a := range t.Adjustments {
		if a.Kind == view.AdjustPoints && !a.Undone {
			changes = append(changes, ScoreAt{a.At, a.Value})
		}
	}

	// Gains come first, so that a charge in the same microsecond locks nothing again.
	slices.SortFunc(changes, func(a, b ScoreAt) int {
		return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(b.Points, a.Points))
	})
	return changes
}

// solvedCount returns when the team had solved, skipped or spent k clues, or never.
func (u *Unlocks) solvedCount(k int) fsm.Time {
	if k > u.T.Clues.Len() {
		return fsm.Never
	}
	if u.solves == nil {
		for _, row := range u.T.Clues.Rows {
			at := u.doneAt(uint32(row.Clue))
			// Revoking a clue locks nothing again. But under the installed rules alone, it could not have been solved.
			if u.CurrentOnly && u.H.Scoring.prices(uint32(row.Clue)).Revoked {
				at = fsm.Never
			}
			u.solves = append(u.solves, at)
		}
		slices.Sort(u.solves)
	}
	return u.solves[k-1]
}

func (u *Unlocks) doneAt(clue uint32) fsm.Time {
	if at, known := u.plainDoneAt(clue); known {
		return at
	}
	return u.progress(clue).DoneAt(u.T)
}

// plainDoneAt returns both doneAt and passedAt of a clue at which the team has at most sent answers, without expanding
// its row. It returns false for any other clue, and if solves can be void.
func (u *Unlocks) plainDoneAt(clue uint32) (at fsm.Time, known bool) {
	i, played := u.T.Clues.Search(clue)
	if !played || !u.T.Counts(clue) {
		return fsm.Never, true
	}

	CountSteps(1)
	switch row := &u.T.Clues.Rows[i]; {
	case row.overflows || u.H.Durable.Postponed != 0:
		return 0, false
	case row.Solved:
		return row.SolvedAt, true
	}
	return fsm.Never, true
}

// doneAt returns when t solved, skipped or spent a clue. It returns Never if t has not, or if the clue does not count
// in t's division.
func (t *Team) doneAt(clue uint32) fsm.Time { return t.countedProgress(clue).DoneAt(t) }

// DoneAt returns the played time at which t first solved, skipped or spent the clue of p, or Never. A clue is spent
// when the team goes on after its last attempt. Unlike Team.doneAt, it ignores whether the clue counts in t's division.
func (p Progress) DoneAt(t *Team) fsm.Time {
	at := p.firstSolve()
	if p.Skipped {
		at = min(at, p.SkippedAt)
	}
	if p.Spent != 0 {
		at = min(at, t.PlayedTime(p.Spent))
	}
	return at
}

// passedAt returns when the clue stopped holding up a route of t, or Never. That is DoneAt, or when the team first sent
// a photo for review if that is earlier: a route does not wait for the judge.
func (p Progress) passedAt(t *Team) fsm.Time { return min(p.DoneAt(t), cmp.Or(p.PendingAt, fsm.Never)) }

// UnlockedAt returns when t unlocks clue i of the rules, or never. A loop over clues
// should share one Unlocks instead.
func (h *Ruleset) UnlockedAt(t *Team, i int) fsm.Time { return (&Unlocks{H: h, T: t}).At(i) }

// UnlockedBy returns the numbers of the other clues that would be newly unlocked at time
// now if p, a solve or a skip, replaced the team's progress on its clue. They are in the hunt's order.
func (u *Unlocks) UnlockedBy(p Progress, now fsm.Time) (numbers []uint32) {
	h, t := u.H, u.T
	candidates := slices.Concat(h.Gates.dependents[p.Clue], h.Gates.watchers)
	if len(candidates) == 0 || h.firstPlay(t) > now {
		return nil
	}
	slices.Sort(candidates)

	changed := *t
	changed.Clues = t.Clues.Clone()
	changed.Clues.Set(p)
	after := Unlocks{H: h, T: &changed}

	// Play cannot open a gate that was replaced before it. The past gates are therefore evaluated only for the few
	// clues that seem to be new.
	played := min(p.DoneAt(t), t.doneAt(p.Clue))
	for _, j := range slices.Compact(candidates) {
		n := h.Numbers[j]
		gates := inForceFrom(u.gates(uint16(n)), played)
		if n != p.Clue && after.anyOpen(gates, now) && !u.anyOpen(gates, now) && u.At(int(j)) > now {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

// Affected reports, for each clue of the rules, whether play at the clues in played can change it, unlock it or offer
// it for sale. Both played and the result use positions in the rules.
func (h *Ruleset) Affected(played []int) []bool {
	affected := make([]bool, len(h.Numbers))
	mark := func(positions []uint16) {
		for _, i := range positions {
			affected[i] = true
		}
	}

	mark(h.Gates.watchers)
	mark(h.Gates.Priced)
	for _, i := range played {
		affected[i] = true
		mark(h.Gates.dependents[h.Numbers[i]])
	}
	return affected
}

// anyOpen reports whether any of the gates has unlocked its clue by now.
func (u *Unlocks) anyOpen(gates []*gateRef, now fsm.Time) bool {
	return slices.ContainsFunc(gates, func(g *gateRef) bool {
		u.H.count(1)
		return !g.Priced && u.opensInForce(g) <= now
	})
}

// Playable returns the index in the rules of a clue that t has unlocked, and otherwise an error. generation is that of
// the team's token, or 0 for an organizer. A clue that does not exist is NotFound for an organizer, but ClueLocked for
// a team, like a clue that is locked, because clue ids can reveal answers.
func (h *Ruleset) Playable(t *Team, id fsm.ClueID, generation uint32, now fsm.Time) (int, *fsm.Error) {
	i, ok := h.Index[id]
	switch {
	case !ok && generation == 0:
		return 0, fsm.Errorf(fsm.NotFound, "the hunt has no clue %.64q", id)
	case !ok || !h.isUnlocked(t, i, now):
		return 0, fsm.Errorf(fsm.ClueLocked, "the team has no unlocked clue %.64q", id)
	}
	return i, nil
}

// isUnlocked reports whether UnlockedAt is not later than now.
func (h *Ruleset) isUnlocked(t *Team, i int, now fsm.Time) bool {
	// An open gate suffices, and most guesses are at such a clue. They need no look at the other ways to get a clue,
	// such as a past gate, a purchase or an organizer's unlock.
	u := Unlocks{H: h, T: t}
	gateIsOpen := h.firstPlay(t) <= now && u.anyOpen(inForceFrom(u.gates(uint16(h.Numbers[i])), now), now)
	return gateIsOpen || u.At(i) <= now
}

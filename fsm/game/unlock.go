package game

import (
	"cmp"
	"slices"
	"sort"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// never is later than any event.
const never = fsm.Never

// unlocks computes when one team unlocks each clue if it does nothing more. A clue is
// unlocked at time now if that time is not later. The times are never stored: they are
// a function of the team's state and of the hunt's past and current gates.
//
// An unlocks memoizes, so it must not be used after the team or the rules have changed.
type unlocks struct {
	h *ruleset
	t *team

	anchors  []fsm.Time // of h.gates.anchors
	released map[*route]map[uint16]fsm.Time
	scores   map[*scoring][]scoreAt
	solves   []fsm.Time // sorted; includes skips
}

// at returns when the team unlocks clue i of the rules, or never.
func (u *unlocks) at(i int) fsm.Time {
	return max(u.earliest(uint16(u.h.numbers[i])), u.h.firstPlay(u.t))
}

// earliest returns the first time at which a gate of a clue was open while it applied. A
// clue that is solved or skipped, or that an organizer unlocked, needs no gate.
func (u *unlocks) earliest(clue uint16) fsm.Time {
	p := u.t.progress(uint32(clue))
	at := p.doneAt()
	if p.forced {
		at = min(at, p.forcedAt)
	}
	at = max(at, u.h.firstPlay(u.t))
	var from fsm.Time
	for _, g := range u.h.gates.history[clue] {
		if opens := max(u.opens(g), from); opens <= g.revision.Until {
			return min(at, opens)
		}
		from = g.revision.Until
	}
	return at
}

// opens returns when a gate would open if it had always applied.
func (u *unlocks) opens(g gateRef) fsm.Time {
	at := max(u.holds(&g.Cond, g), u.start(g), u.t.admitted(u.h))
	if g.route == nil || at == never || at > g.revision.Until {
		return at
	}
	if u.released == nil {
		u.released = map[*route]map[uint16]fsm.Time{}
	}
	if u.released[g.route] == nil {
		u.released[g.route] = g.route.releaseTimes(u.h, u.t)
	}
	return max(at, u.released[g.route][g.Clue])
}

func (u *unlocks) start(g gateRef) fsm.Time {
	return u.h.startUnder(u.t, g.revision.Starts, g.revision.TeamStart)
}

// holds returns the time from which a condition of gate g holds, or never.
func (u *unlocks) holds(cond *rules.Cond, g gateRef) fsm.Time {
	pauses := u.h.rules.Pauses
	pauses = pauses[:min(int(g.Pauses), len(pauses))]
	switch cond.Op {
	case rules.Solved:
		return u.t.progress(uint32(cond.Clue)).doneAt()
	case rules.SinceStart:
		return pauses.Add(u.start(g), cond.Delay)
	case rules.SinceSolve:
		return pauses.Add(u.t.progress(uint32(cond.Clue)).doneAt(), cond.Delay)
	case rules.SinceUnlock:
		return pauses.Add(u.anchor(cond.Clue), cond.Delay)
	case rules.AtTime:
		return cond.At
	case rules.MinScore:
		return u.scored(&g.revision.Scoring, int64(cond.K))
	case rules.MinSolves:
		return u.solvedCount(cond.K)
	}
	k := cond.Required()
	if k == 0 {
		return 0
	}
	times := make([]fsm.Time, 0, 16)
	for j := range cond.Of {
		if at := u.holds(&cond.Of[j], g); at != never {
			times = append(times, at)
		}
	}
	if len(times) < k {
		return never
	}
	slices.Sort(times)
	return times[k-1]
}

// anchor is earliest for a clue that a SinceUnlock condition names. Such conditions can
// form cycles, also across versions, so the times are found by relaxation, as in the
// Bellman-Ford algorithm: each pass settles at least one more clue.
func (u *unlocks) anchor(clue uint16) fsm.Time {
	anchors := u.h.gates.anchors
	if u.anchors == nil {
		u.anchors = slices.Repeat([]fsm.Time{never}, len(anchors))
		for changed := true; changed; {
			changed = false
			for i, n := range anchors {
				if at := u.earliest(n); at < u.anchors[i] {
					u.anchors[i] = at
					changed = true
				}
			}
		}
	}
	i, _ := slices.BinarySearch(anchors, clue)
	return u.anchors[i]
}

// scoreAt is a change of a team's score.
type scoreAt struct {
	at     fsm.Time
	points int64
}

// scored returns when the team's score under s first reached a threshold, or never. Revoked
// solves and undone adjustments do not count, and neither does a late penalty.
func (u *unlocks) scored(s *scoring, threshold int64) fsm.Time {
	if u.scores == nil {
		u.scores = map[*scoring][]scoreAt{}
	}
	if u.scores[s] == nil {
		u.scores[s] = highScores(s.changes(u.t))
	}
	highs := u.scores[s]
	i := sort.Search(len(highs), func(i int) bool { return highs[i].points >= threshold })
	if i == len(highs) {
		return never
	}
	return highs[i].at
}

// highScores replaces the points of each change with the highest score up to it.
func highScores(changes []scoreAt) []scoreAt {
	var score int64
	for i := range changes {
		score += changes[i].points
		changes[i].points = score
		if i > 0 {
			changes[i].points = max(score, changes[i-1].points)
		}
	}
	return changes
}

// changes returns the changes of t's score that are in effect, in the order of time.
func (s *scoring) changes(t *team) []scoreAt {
	changes := []scoreAt{}
	for _, c := range t.charges {
		if !c.refunded && s.during(t, 0, c.at) {
			changes = append(changes, scoreAt{c.at, -c.cost})
		}
	}
	for p := range t.clues.all() {
		if _, award := s.value(t, &p); award > 0 {
			changes = append(changes, scoreAt{p.solvedAt, award})
		}
	}
	for _, a := range t.adjustments {
		if a.kind == view.AdjustPoints && !a.undone {
			changes = append(changes, scoreAt{a.at, a.value})
		}
	}
	// Gains come first, so that a charge in the same microsecond locks nothing again.
	slices.SortFunc(changes, func(a, b scoreAt) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(b.points, a.points))
	})
	return changes
}

// solvedCount returns when the team had solved or skipped k clues, or never.
func (u *unlocks) solvedCount(k int) fsm.Time {
	if k > u.t.clues.len() {
		return never
	}
	if u.solves == nil {
		for p := range u.t.clues.all() {
			u.solves = append(u.solves, p.doneAt())
		}
		slices.Sort(u.solves)
	}
	return u.solves[k-1]
}

// doneAt returns when the clue was solved or skipped, or never.
func (p progress) doneAt() fsm.Time {
	at := never
	if p.solved {
		at = p.solvedAt
	}
	if p.skipped {
		at = min(at, p.skippedAt)
	}
	return at
}

// unlockedAt returns when t unlocks clue i of the rules, or never. A loop over clues
// should share one unlocks instead.
func (h *ruleset) unlockedAt(t *team, i int) fsm.Time { return (&unlocks{h: h, t: t}).at(i) }

// unlockedBy returns the numbers of the other clues that would be newly unlocked at time
// now if p, a solve or a skip, replaced t's progress on its clue. They are in the hunt's order.
func (h *ruleset) unlockedBy(t *team, p progress, now fsm.Time) (numbers []uint32) {
	candidates := slices.Concat(h.gates.dependents[p.clue], h.gates.watchers)
	if len(candidates) == 0 {
		return nil
	}
	slices.Sort(candidates)
	changed := *t
	changed.clues = t.clues.clone()
	changed.clues.set(p)
	before := unlocks{h: h, t: t}
	after := unlocks{h: h, t: &changed}
	for _, j := range slices.Compact(candidates) {
		if n := h.numbers[j]; n != p.clue && after.at(int(j)) <= now && before.at(int(j)) > now {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

// playable returns the index of a clue that t has unlocked. Only an organizer
// (generation 0) can distinguish a missing clue from a locked one, because clue
// ids can reveal answers.
func (h *ruleset) playable(t *team, id fsm.ClueID, generation uint32, now fsm.Time) (int, *fsm.Error) {
	i, ok := h.index[id]
	switch {
	case !ok && generation == 0:
		return 0, fsm.Errorf(fsm.NotFound, "the hunt has no clue %.64q", id)
	case !ok || h.unlockedAt(t, i) > now:
		return 0, fsm.Errorf(fsm.ClueLocked, "the team has no unlocked clue %.64q", id)
	}
	return i, nil
}

// listClues sets the Clues, Route and NextChange of a team's view. The log time decides
// which clues are unlocked, and now how they are shown.
func (u *unlocks) listClues(shown *view.Team, logTime, now fsm.Time) {
	h := u.h
	next := never
	expect := func(at fsm.Time) {
		if at > logTime {
			next = min(next, at)
		}
	}
	orders := map[string][]stop{} // what remains of each route
	for i := range h.gates.current.Routes {
		r := &h.gates.current.Routes[i]
		orders[r.Round] = r.order(h, u.t)
	}
	for i, g := range h.gates.current.Gates {
		if order := orders[g.Round]; len(order) > 0 { // a route's clues fill its positions in the team's order
			id := h.clueID(uint32(order[0].Clue))
			i = h.index[id]
			orders[g.Round] = order[1:]
			shown.Route = append(shown.Route, id)
		}
		at := u.at(i)
		expect(at)
		if at > logTime {
			continue
		}
		clue := h.viewClue(u.t, i, at, now)
		shown.Clues = append(shown.Clues, clue)
		if clue.ClosesAt != 0 && clue.SolvedAt == 0 && !clue.Skipped {
			expect(clue.ClosesAt)
			expect(h.lastAnswer(&h.rules.Clues[i]))
		}
	}
	if next != never {
		shown.NextChange = next
	}
}

// Tick advances the hunt's log time in its team's partition, and has no other effect; its
// result is empty. Queries evaluate unlocks at the log time, which no later command can
// precede, so a reader sends a Tick when Team.NextChange is due.
type Tick struct {
	partition.Envelope `cbor:"-"`
}

func (*Tick) validate() *fsm.Error { return nil }

func (*Tick) decide(_ *hunt, _ *team, now fsm.Time) (record, *fsm.Error) { return newRecord(now), nil }

func (*Tick) matches(*hunt, *record) bool { return true }

func (cmd *Tick) result(*hunt, *team, *record) any { return cmd }

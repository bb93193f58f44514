package game

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/cespare/xxhash/v2"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// The model of unlocks, routes and skips. It keeps every version of the rules whole,
// evaluates conditions as predicates of an instant, and finds unlock times by searching.

// modelVersion is a version of the rules and the interval in which it applied.
type modelVersion struct {
	*rules.Hunt
	from, until fsm.Time
	points      map[fsm.ClueID]int64 // of removed clues too
	pauses      fsm.Pauses           // as they were before an organizer next edited them; nil until then
	prices      *modelPrices
}

// modelUnlocks is the unlock time of each clue that has one, as of a number of timeline
// entries and a version.
type modelUnlocks struct {
	at      map[fsm.ClueID]fsm.Time
	offered map[fsm.ClueID]fsm.Time
	entries int
	version uint64
}

// addVersion must be called before rules replace h.rules.
func (h *modelHunt) addVersion(compiled *rules.Hunt, now fsm.Time) {
	points := h.pointsAfter(compiled)
	prices := &modelPrices{Hunt: compiled, from: now}
	if len(h.versions) > 0 {
		prices.previous = h.current().prices
	}

	h.wasOpen = h.wasOpen || compiled.State != rules.Draft
	if len(h.teams) == 0 || !h.wasOpen || compiled.Restarts(h.rules) {
		h.versions = []modelVersion{{compiled, 0, fsm.Never, points, nil, prices}}
		return
	}
	h.versions[len(h.versions)-1].until = now
	for i, v := range h.versions {
		if v.pauses == nil && !compiled.Pauses.Continues(h.rules.Pauses) {
			h.versions[i].pauses = h.rules.Pauses
		}
		postponed := *v.Hunt
		if compiled.StartsAt > now {
			postponed.StartsAt, h.versions[i].Hunt = compiled.StartsAt, &postponed
		}
	}
	h.versions = append(h.versions, modelVersion{compiled, now, fsm.Never, points, nil, prices})
}

func (h *modelHunt) open(t *modelTeam, clue int) bool { return h.unlockedAt(t, clue) <= *h.now }

func (h *modelHunt) unlockedAt(t *modelTeam, clue int) fsm.Time {
	firstPlay := max(t.Created, h.opened, h.start(t))
	if u := &t.unlocks; u.entries != len(t.timeline) || u.version != h.version {
		*u = modelUnlocks{map[fsm.ClueID]fsm.Time{}, map[fsm.ClueID]fsm.Time{}, len(t.timeline), h.version}
		for _, id := range h.seen {
			u.at[id] = t.passed(id)
			if t.inDivision(id) {
				u.at[id] = min(u.at[id], t.purchase(id).At)
			}
			u.offered[id] = fsm.Never
			for _, a := range t.inEffect(view.AdjustUnlock, id) {
				u.at[id] = min(u.at[id], cmp.Or(a.PlayedAt, a.At))
			}
			u.at[id] = max(u.at[id], firstPlay)
		}
		for h.relax(t) {
			continue
		}
	}
	return max(t.unlocks.at[h.rules.Clues[clue].ID], firstPlay)
}

// relax reports whether it found an earlier unlock time for some clue.
func (h *modelHunt) relax(t *modelTeam) (changed bool) {
	const horizon = 1 << 32 // microseconds; longer than any chain of delays
	versions := h.versions
	if h.currentOnly {
		versions = []modelVersion{h.current()}
		versions[0].from = 0
	}
	for _, v := range versions {
		for i := range v.Clues {
			id := v.Clues[i].ID
			times := t.unlocks.at
			if v.Clues[i].KeyCost > 0 {
				times = t.unlocks.offered
			}
			last := min(v.until, times[id]-1, *h.now+horizon)
			first := max(v.from, t.Created, h.opened, (&modelHunt{rules: v.Hunt, opened: h.opened}).start(t))
			if first > last || !h.offers(t, id) || v.withholds(t, i) {
				continue
			}
			order := h.routeOrder(t, v.Hunt, v.Clues[i].Round)
			open := func(at fsm.Time) bool {
				return h.holds(t, v, v.Clues[i].Unlock, at) && t.released(v.Hunt, order, i, at)
			}
			if !open(last) {
				continue
			}
			if !open(first) {
				first += fsm.Time(sort.Search(int(last-first), func(n int) bool { return open(first + fsm.Time(n)) }))
			}
			times[id], changed = first, true
		}
	}
	return changed
}

// withholds reports whether t's division lacked clue i of a version.
func (v modelVersion) withholds(t *modelTeam, i int) bool {
	return slices.ContainsFunc(v.Divisions, func(d rules.Division) bool {
		return d.ID == t.Division && !d.HasRound(v.Clues[i].Round)
	})
}

// offers reports whether t's division has a clue under the installed rules.
func (h *modelHunt) offers(t *modelTeam, id fsm.ClueID) bool {
	rule := h.current().scored(id)
	divisions := h.rules.Divisions
	if own := h.division(t); own.ID != "" {
		divisions = []rules.Division{own}
	}
	return !slices.ContainsFunc(divisions, func(d rules.Division) bool {
		lacksRound := rule.Round != "" && d.Rounds != nil && !slices.Contains(d.Rounds, rule.Round)
		return lacksRound || slices.Contains(rule.NotInDivisions, d.ID)
	})
}

// done returns when the team solved or skipped a clue, or never.
func (t *modelTeam) done(clue fsm.ClueID) fsm.Time {
	at := t.firstSolve(clue)
	if s := t.skips[clue]; s != nil {
		at = min(at, s.at)
	}
	return at
}

// firstSolve returns the time from which a solve of a clue, or a replaced solve, unlocks other clues.
func (t *modelTeam) firstSolve(clue fsm.ClueID) fsm.Time {
	at := cmp.Or(t.replaced[clue], fsm.Never)
	if !t.withVoid && at < t.hunt.postponed {
		at = fsm.Never
	}
	if s := t.solved[clue]; s != nil && !t.ignoresVoid(clue) { // not t.solve, whose points depend on the unlocks
		at = min(at, s.At)
	}
	return at
}

func (t *modelTeam) ignoresVoid(clue fsm.ClueID) bool {
	return !t.withVoid && t.isVoid(t.solved[clue]) && t.solved[clue].At < t.hunt.postponed
}

// recordReplaced is called once the team has changed by an entry.
func (t *modelTeam) recordReplaced(e view.Entry) {
	if len(t.accounts) == 0 {
		return
	}
	earns := e.Type == "submission" || (e.Type == "adjustment" && e.Detail == "solve")
	switch was := t.accounts[len(t.accounts)-1].solved[e.Clue]; {
	case was == nil || was == t.solved[e.Clue]:
	case earns && t.isVoid(was):
		t.replaced[e.Clue] = was.At
	default:
		delete(t.replaced, e.Clue)
	}
}

func (h *modelHunt) holds(t *modelTeam, r modelVersion, c rules.Cond, at fsm.Time) bool {
	n := 0
	pauses := h.rules.Pauses
	if r.pauses != nil {
		pauses = r.pauses
	}
	pauses = pauses[:min(len(r.Pauses), len(pauses))]
	for _, of := range c.Of {
		if h.holds(t, r, of, at) {
			n++
		}
	}
	waited := func(from fsm.Time) bool {
		return from <= at && unpaused(pauses, at)-unpaused(pauses, from) >= state.Micros(c.Delay)
	}
	switch id := r.Clues[c.Clue].ID; c.Op {
	case rules.Solved:
		return t.passed(id) <= at
	case rules.All:
		return n == len(c.Of)
	case rules.Any:
		return n > 0
	case rules.AtLeast:
		return n >= c.K
	case rules.SinceStart:
		return waited((&modelHunt{rules: r.Hunt, opened: h.opened}).start(t))
	case rules.SinceSolve:
		return waited(t.passed(id))
	case rules.SinceUnlock:
		return waited(t.unlocks.at[id])
	case rules.AtTime:
		return c.At <= at || t.Kind == view.Test
	case rules.MinScore:
		return t.highScore(r, at) >= int64(c.K)
	case rules.MinSolves:
		notYet := func(id fsm.ClueID) bool { return t.passed(id) > at }
		return len(slices.DeleteFunc(slices.Clone(h.seen), notYet)) >= c.K
	}
	return true
}

// highScore returns the highest score up to an instant. Unranked solves count, and within one instant gains
// count first.
func (t *modelTeam) highScore(v modelVersion, until fsm.Time) (high int64) {
	var changes []state.ScoreAt
	solved := map[fsm.ClueID]*modelSolve{}
	for id, s := range t.solved {
		solved[id] = &modelSolve{At: s.At, practice: s.practice, untimed: s.untimed, Ranked: true}
	}
	for _, id := range t.hunt.seen {
		if at := t.firstSolve(id); at != fsm.Never && !v.revokes(id) && t.inDivision(id) {
			changes = append(changes, state.ScoreAt{At: at, Points: v.points[id]})
		}
	}
	for _, a := range t.inEffect(view.AdjustPoints, "") {
		changes = append(changes, state.ScoreAt{At: a.At, Points: a.Value})
	}
	for _, c := range t.priced(t.charges, solved, v) {
		changes = append(changes, state.ScoreAt{At: c.dueAt, Points: -c.cost})
	}
	for _, last := range changes {
		var score int64
		for _, c := range changes {
			if last.At <= until && (c.At < last.At || (c.At == last.At && c.Points > 0)) {
				score += c.Points
			}
		}
		high = max(high, score)
	}
	return high
}

func routeOf(r *rules.Hunt, round string) rules.Route {
	if i := slices.IndexFunc(r.Routes, func(route rules.Route) bool { return route.Round == round }); i >= 0 {
		return r.Routes[i]
	}
	return rules.Route{}
}

// roundOf returns the indexes of a round's clues, with the finish clue separately.
func roundOf(r *rules.Hunt, round string) (stations, finish []int) {
	for i, c := range r.Clues {
		if c.Round == round && c.ID == r.FinishClue {
			finish = []int{i}
		} else if c.Round == round {
			stations = append(stations, i)
		}
	}
	return stations, finish
}

// routeOrder returns the indexes of a round's clues in the team's order, or nil if it is no route.
func (h *modelHunt) routeOrder(t *modelTeam, r *rules.Hunt, round string) []int {
	route := routeOf(r, round)
	if route.Open == 0 {
		return nil
	}
	stations, finish := roundOf(r, round)
	if !route.Spread {
		return append(stations, finish...)
	}
	row := cmp.Or(t.position, uint32(xxhash.Sum64String(string(t.ID)))+1) - 1
	var design []fsm.ClueID
	for _, v := range h.versions {
		first, last := roundOf(v.Hunt, round)
		if v.until >= t.Created && routeOf(v.Hunt, round).Spread && len(first)+len(last) > 0 {
			for _, i := range williams(len(first), row) {
				design = append(design, v.Clues[first[i]].ID)
			}
			break
		}
	}
	key := func(i int) []uint64 {
		if step := slices.Index(design, r.Clues[i].ID); step >= 0 {
			return []uint64{uint64(step), 1}
		}
		hash := xxhash.Sum64String(fmt.Sprint(r.Clues[i].ID, " ", row))
		return []uint64{hash % uint64(len(design)+1), 0, hash}
	}
	slices.SortFunc(stations, func(a, b int) int { return slices.Compare(key(a), key(b)) })
	return append(stations, finish...)
}

// released counts the pending clues before clue i of a route.
func (t *modelTeam) released(r *rules.Hunt, order []int, i int, at fsm.Time) bool {
	pending := 0
	for _, j := range order[:max(slices.Index(order, i), 0)] {
		c := &r.Clues[j]
		sentPhoto := cmp.Or(t.firstPhoto[c.ID], fsm.Never) <= at && !t.ignoresVoid(c.ID)
		passed := t.inDivision(c.ID) && (t.done(c.ID) <= at || sentPhoto)
		if !passed && (c.ClosesAt == 0 || at < c.ClosesAt) {
			pending++
		}
	}
	return pending == 0 || (pending < routeOf(r, r.Clues[i].Round).Open && r.Clues[i].ID != r.FinishClue)
}

// listClues sets the Clues, Route and NextChange of a view.
func (h *modelHunt) listClues(t *modelTeam, shown *view.Team) {
	changes, taken := []fsm.Time{fsm.Never}, map[string]int{}
	if h.rules.UsesKeys() {
		shown.Keys = &view.Keys{Balance: h.balance(t)}
	}
	for i, rule := range h.rules.Clues {
		if order := h.routeOrder(t, h.rules, rule.Round); order != nil {
			i, taken[rule.Round] = order[taken[rule.Round]], taken[rule.Round]+1
			if h.offers(t, rule.ID) {
				shown.Route = append(shown.Route, h.rules.Clues[i].ID)
			}
		}
		changes = append(changes, h.unlockedAt(t, i))
		if !h.open(t, i) {
			changes = append(changes, h.listOffer(t, i, shown))
			continue
		}
		c := h.clue(t, i, *h.now)
		shown.Clues = append(shown.Clues, c)
		if c.ClosesAt != 0 && t.playable(c.ID) {
			changes = append(changes, c.ClosesAt, timer(h.rules.Pauses, c.ClosesAt, h.rules.Clock.Grace))
		}
	}
	if r := h.rules; r.FinishRequired && r.EndsAt != 0 && shown.FinishedAt == 0 {
		changes = append(changes, timer(r.Pauses, r.EndsAt, r.Clock.Grace))
	}
	if r := h.rules; h.finished(t) && r.Clock.Grace != 0 && r.State != rules.Closed {
		end := timer(r.Pauses, h.finish(t.solved).At, r.Clock.Grace)
		shown.InFinishGrace = *h.now < end
		changes = append(changes, end)
	}
	shown.Complete = h.complete(t, shown)
	next := slices.Min(slices.DeleteFunc(changes, func(at fsm.Time) bool { return at <= *h.now }))
	if next != fsm.Never {
		shown.NextChange = next
	}
}

// viewSkip adds closing and skipping to a clue's view. It reports whether no answer can count.
func (h *modelHunt) viewSkip(t *modelTeam, rule *rules.Clue, c *view.UnlockedClue, now fsm.Time) (useless bool) {
	c.ClosesAt, c.Closed, c.Skipped = rule.ClosesAt, !h.meets(rule.ClosesAt, 0, now), t.skips[rule.ID] != nil
	if s := rule.Skip; s != nil && !c.Closed && t.playable(rule.ID) {
		c.Skip = &view.SkipOffer{
			Cost: s.Cost, Penalty: fsm.Duration(s.Penalty),
			AvailableAt: timer(h.resumed(now), h.unlockedAt(t, h.clueIndex(rule.ID)), s.After),
		}
	}
	return !t.playable(rule.ID) || !h.meets(rule.ClosesAt, 1, now)
}

type modelSkip struct{ at fsm.Time }

// moveRejection returns why t can neither skip nor buy a clue, or Internal.
func (h *modelHunt) moveRejection(t *modelTeam, now fsm.Time) fsm.Kind {
	if t.Status == view.Disqualified {
		return fsm.Forbidden
	}
	return map[rules.State]fsm.Kind{
		rules.Open: h.clockRejection(t, 0, now), rules.Draft: fsm.HuntNotOpen, rules.Paused: fsm.HuntPaused,
		rules.Closed: fsm.HuntOver,
	}[h.stateFor(t)]
}

func (h *modelHunt) skip(t *modelTeam, now fsm.Time, c *SkipClue) outcome {
	r := h.rules
	i := slices.IndexFunc(r.Clues, func(rule rules.Clue) bool { return rule.ID == c.Clue })
	switch byState := h.moveRejection(t, now); {
	case byState != fsm.Internal:
		return rejected(byState)
	case i < 0 && c.Generation == 0:
		return rejected(fsm.NotFound)
	case i < 0 || !h.open(t, i):
		return rejected(fsm.ClueLocked)
	}
	clue, result := h.clue(t, i, now), view.SkipResult{Clue: c.Clue, At: now}
	switch {
	case !t.playable(c.Clue):
	case clue.Closed:
		return rejected(fsm.ClueClosed)
	case clue.Skip == nil || now < clue.Skip.AvailableAt:
		return rejected(SkipNotAvailable)
	default:
		var locked []int
		for j := range r.Clues {
			if !h.open(t, j) {
				locked = append(locked, j)
			}
		}
		if t.Kind != view.Test && h.meets(r.EndsAt, 0, now) {
			result.Cost, result.Penalty = clue.Skip.Cost, clue.Skip.Penalty
		}
		t.skips[c.Clue] = &modelSkip{now}
		free := clue.Skip.Cost == 0 && clue.Skip.Penalty == 0
		if t.Kind != view.Test && !free {
			t.charge(modelCharge{kind: "skip", clue: c.Clue, at: now})
		}
		t.record(view.Entry{At: now, Type: "skip", Clue: c.Clue})
		for _, j := range locked {
			if h.open(t, j) {
				result.Unlocked = append(result.Unlocked, r.Clues[j].ID)
			}
		}
	}
	result.Score = h.score(t)
	return outcome{Skip: &result}
}

func (h *modelHunt) tick(c *Tick) outcome {
	if h.teams[c.Team] == nil {
		return rejected(fsm.NotFound)
	}
	return outcome{}
}

// threshold returns a condition on time, on the score or on the number of solves.
func (g *generator) threshold(clues int) rules.Cond {
	c := rules.Cond{Op: rules.SinceStart + rules.CondOp(g.pick(int(rules.MinSolves+1-rules.SinceStart)))}
	if c.Op.NamesClue() {
		c.Clue = uint16(g.pick(clues))
	}
	switch {
	case c.Op.HasDelay():
		c.Delay = g.seconds(60) + time.Second
	case c.Op == rules.AtTime:
		c.At = g.now + state.Micros(g.seconds(100))
	case c.Op == rules.MinScore:
		c.K = 1 + g.pick(25)
	default:
		c.K = 1 + g.pick(4)
	}
	return c
}

// addRoutes adds rounds, routes, closing times and skips. Half of the time it then takes the
// clues of the previous rules instead, with a small edit, so that most gates stay the same.
func (g *generator) addRoutes(r *rules.Hunt) {
	for i := range r.Clues {
		c := &r.Clues[i]
		c.Round = [...]string{"", "", "east", "east", "west"}[g.pick(5)]
		if g.one(15) {
			c.ClosesAt = g.now + state.Micros(g.seconds(150))
		}
		if c.Round == "east" || g.one(4) {
			c.Skip = &rules.Skip{After: 20 * g.seconds(2), Cost: int64(g.pick(8)), Penalty: g.seconds(3)}
		}
	}
	for _, round := range []string{"east", "west"} {
		if !g.one(3) {
			r.Routes = append(r.Routes, rules.Route{Round: round, Open: 1 + g.pick(3)/2, Spread: g.one(2)})
		}
	}
	if last := g.lastRules; last != nil && g.one(2) {
		r.StartsAt = last.StartsAt
		r.Clock = last.Clock
		r.FinishClue = last.FinishClue
		r.Routes = last.Routes
		r.Clues = slices.Clone(last.Clues)
		c := &r.Clues[g.pick(len(r.Clues))]
		if g.one(2) {
			c.Unlock = g.cond(len(r.Clues), 1)
		} else if g.one(2) {
			c.Points = int64(g.pick(6) * 5)
		} else if g.one(2) {
			c.Wrong = g.wrongAnswer()
			c.Hints = g.hints()
		} else {
			c.Round = "east"
		}
	}
	g.lastRules = r
}

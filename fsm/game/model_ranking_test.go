package game

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// The model of release times, of points that fall with time, of clues that break no tie, and of categories.

func (h *modelHunt) releaseTime(t *modelTeam) fsm.Time {
	if !slices.Contains(h.rules.Ranking, rules.ByReleaseTime) {
		return 0
	}

	var sum fsm.Time
	for id, s := range t.now().solved {
		if !s.Ranked || h.current().scored(id).NoTieBreak {
			continue
		}

		us := h.timeToSolve(t, id, *s, t.releases.recorded[id])
		if grace := h.rules.ReleaseGrace; grace > 0 {
			us = max(us-fsm.Time(grace.Microseconds()), 0)
		}
		sum += h.truncated(us)
	}
	return sum
}

// timeToSolve returns the exact time from the release of a clue to a solve.
func (h *modelHunt) timeToSolve(t *modelTeam, id fsm.ClueID, s modelSolve, released fsm.Time) fsm.Time {
	at := s.At
	exact := *h
	exact.rules = new(*h.rules)
	exact.rules.TimePrecision = 0
	us, fromOpening := exact.timeTo(t, at)
	if !fromOpening {
		us = max(us, 0)
	}

	if s.Ranked && !s.untimed && at < t.StartsAt {
		us = 2 * fsm.Time(rules.MaxDuration.Microseconds())
	}

	if released = min(released, t.forcedAt(id)); released > at {
		released = s.assumed
	}
	if released != 0 {
		us = min(us, unpaused(h.rules.Pauses, at)-unpaused(h.rules.Pauses, released))
	}
	return us
}

// decayed returns the points that a solve loses by time.
func (t *modelTeam) decayed(id fsm.ClueID, s modelSolve) int64 {
	h := t.hunt
	rule := h.current().scored(id)
	if rule.TimeDecay == nil {
		return 0
	}
	return h.lostAfter(rule, h.timeToSolve(t, id, s, t.releases.recorded[id]))
}

// lostAfter takes one point at a time, while the line is more than half a point below what is left.
func (h *modelHunt) lostAfter(rule *rules.Clue, us fsm.Time) (lost int64) {
	d := rule.TimeDecay
	most := rule.Points - d.To
	falling := int64(h.truncated(us)) - d.After.Microseconds()
	for lost < most && 2*most*falling > (2*lost+1)*d.Over.Microseconds() {
		lost++
	}
	return lost
}

// viewDecay adds the fall of a clue's points to its view.
func (h *modelHunt) viewDecay(t *modelTeam, rule *rules.Clue, c *view.UnlockedClue, now fsm.Time) {
	if rule.TimeDecay == nil {
		return
	}

	var stoppedAt fsm.Time
	for _, g := range t.guessesShown(rule.ID) {
		if g.pending {
			stoppedAt = t.timeline[g.seq-1].At
		}
	}
	stoppedAt = cmp.Or(c.SolvedAt, stoppedAt)

	at := cmp.Or(stoppedAt, now)
	solve := t.solve(rule.ID)
	released := t.recordedRelease(rule.ID, solve != nil)
	if solve == nil && released == fsm.Never {
		released = t.evaluateRelease(rule.ID)
	}
	us := h.timeToSolve(t, rule.ID, *cmp.Or(solve, &modelSolve{At: at}), released)
	if t.Kind == view.Test && !c.Ranked {
		us = max(unpaused(h.rules.Pauses, at)-unpaused(h.rules.Pauses, c.UnlockedAt), 0)
	}
	if stoppedAt != 0 || h.rules.Pauses.Paused() {
		c.Decayed = h.lostAfter(rule, us)
	} else {
		c.DecaysFrom = now - us
	}
}

// gateRelease searches the versions for the instant at which the rules released a clue. It is never if they have not.
func (h *modelHunt) gateRelease(t *modelTeam, id fsm.ClueID) fsm.Time {
	admitted := max(t.Created, h.opened)
	for _, v := range h.versions {
		i := slices.IndexFunc(v.Clues, func(c rules.Clue) bool { return c.ID == id })
		if i < 0 || v.Clues[i].KeyCost > 0 || !h.offers(t, id) || v.withholds(t, i) {
			continue
		}

		order := h.routeOrder(t, v.Hunt, v.Clues[i].Round)
		open := func(at fsm.Time) bool {
			return h.holds(t, v, v.Clues[i].Unlock, at) && t.released(v.Hunt, order, i, at)
		}
		firstPlay := max(admitted, (&modelHunt{rules: v.Hunt, opened: h.opened}).start(t))
		first := max(v.from, firstPlay)
		last := min(v.until, *h.now)
		if first > last || !open(last) {
			continue
		}

		if first == firstPlay && open(first) { // registering late gains nothing
			first = 0
		}
		if open(first) {
			return first
		}
		return first + fsm.Time(sort.Search(int(last-first), func(n int) bool { return open(first + fsm.Time(n)) }))
	}
	return fsm.Never
}

// declared returns the categories of a set that the hunt has.
func (h *modelHunt) declared(set rules.CategorySet) rules.CategorySet {
	ids := slices.DeleteFunc(strings.Fields(string(set)), func(id string) bool {
		return !slices.Contains(h.rules.Categories, id)
	})
	return rules.CategorySet(strings.Join(ids, " "))
}

func (g *generator) categories() rules.CategorySet {
	return [...]rules.CategorySet{"", "old", "young", "old young"}[g.pick(4)]
}

// addRanking adds categories, clues that break no tie, points that fall with time, and a grace for release times.
func (g *generator) addRanking(r *rules.Hunt) {
	r.Categories = [...][]string{nil, {"old"}, {"old", "young"}, {"old", "young"}}[g.pick(4)]
	for range g.pick(4) {
		r.Clues[g.pick(len(r.Clues))].NoTieBreak = g.one(2)
	}

	r.ReleaseGrace = [...]time.Duration{0, 0, 3 * time.Second, time.Minute}[g.pick(4)]
	decays := g.one(4)
	for i := range r.Clues {
		c := &r.Clues[i]
		c.TimeDecay = nil // the clue may be a copy from the previous rules, with other points
		if decays && !g.one(3) {
			c.TimeDecay = &rules.TimeDecay{
				After: g.seconds(10), Over: g.seconds(200) + time.Second, To: c.Points / 5 * int64(g.pick(3)),
			}
		}
	}
}

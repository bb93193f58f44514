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

// modelRelease is a team's release time, as of a number of timeline entries and a version.
type modelRelease struct {
	entries int
	version uint64
	sum     fsm.Time
}

// recordTieBreaks is called for each version. A removed clue keeps its last setting.
func (h *modelHunt) recordTieBreaks(compiled *rules.Hunt) {
	if h.noTieBreak == nil {
		h.noTieBreak = map[fsm.ClueID]bool{}
	}
	for _, c := range compiled.Clues {
		h.noTieBreak[c.ID] = c.NoTieBreak
	}
}

func (h *modelHunt) releaseTime(t *modelTeam) fsm.Time {
	if !slices.Contains(h.rules.Ranking, rules.ByReleaseTime) {
		return 0
	}
	if t.release.entries == len(t.timeline) && t.release.version == h.version {
		return t.release.sum
	}

	t.release = modelRelease{entries: len(t.timeline), version: h.version}
	for id, s := range t.now().solved {
		if !s.Ranked || h.noTieBreak[id] {
			continue
		}

		us := h.timeSinceUnlock(t, id, s.At)
		if grace := h.rules.ReleaseGrace; grace > 0 {
			us = max(us-fsm.Time(grace.Microseconds()), 0)
		}
		t.release.sum += h.truncated(us)
	}
	return t.release.sum
}

// timeSinceUnlock returns the exact time from a team's unlock of a clue to an instant.
func (h *modelHunt) timeSinceUnlock(t *modelTeam, id fsm.ClueID, at fsm.Time) fsm.Time {
	h.unlockedAt(t, 0) // conditions refer to the unlocks of other clues

	exact := *h
	exact.rules = new(*h.rules)
	exact.rules.TimePrecision = 0
	us, fromOpening := exact.timeTo(t, at)
	if !fromOpening {
		us = max(us, 0)
	}

	released := h.gateRelease(t, id, at)
	if wentOn := t.wentOn[released]; h.rules.HasTimeDecay() && wentOn <= at {
		released = max(released, wentOn)
	}
	released = min(released, t.purchase(id).At)
	for _, a := range t.inEffect(view.AdjustUnlock, id) {
		released = min(released, cmp.Or(a.PlayedAt, a.At))
	}
	if released <= at {
		us = min(us, unpaused(h.rules.Pauses, at)-unpaused(h.rules.Pauses, released))
	}
	return us
}

// modelSinceUnlock memoizes timeSinceUnlock, as of a number of timeline entries and a version.
type modelSinceUnlock struct {
	entries int
	version uint64
	times   map[modelInstant]fsm.Time
}

type modelInstant struct {
	clue fsm.ClueID
	at   fsm.Time
}

// decayed returns the points that a solve at an instant loses by time.
func (t *modelTeam) decayed(id fsm.ClueID, at fsm.Time) int64 {
	t = cmp.Or(t.unvalued, t)
	h := t.hunt
	rule := h.current().rule(id)
	if rule == nil || rule.TimeDecay == nil {
		return 0
	}

	if memo := &t.sinceUnlock; memo.times == nil || memo.entries != len(t.timeline) || memo.version != h.version {
		*memo = modelSinceUnlock{len(t.timeline), h.version, map[modelInstant]fsm.Time{}}
	}
	us, known := t.sinceUnlock.times[modelInstant{id, at}]
	if !known {
		us = h.timeSinceUnlock(t, id, at)
		t.sinceUnlock.times[modelInstant{id, at}] = us
	}
	return h.lostAfter(rule, us)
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
	for _, g := range t.guessesOf(rule.ID) {
		if g.pending {
			stoppedAt = t.timeline[g.seq-1].At
		}
	}
	stoppedAt = cmp.Or(c.SolvedAt, stoppedAt)

	at := cmp.Or(stoppedAt, now)
	us := h.timeSinceUnlock(t, rule.ID, at)
	if t.Kind == view.Test && !c.Ranked {
		us = max(unpaused(h.rules.Pauses, at)-unpaused(h.rules.Pauses, c.UnlockedAt), 0)
	}
	if stoppedAt != 0 || h.rules.Pauses.Paused() {
		c.Decayed = h.lostAfter(rule, us)
	} else {
		c.DecaysFrom = now - us
	}
}

// gateRelease searches the versions for the instant at which the rules released a clue. It may return never in place
// of one that follows the solve.
func (h *modelHunt) gateRelease(t *modelTeam, id fsm.ClueID, solvedAt fsm.Time) fsm.Time {
	admitted := max(t.Created, h.opened)
	for _, v := range h.versions {
		i := slices.IndexFunc(v.Clues, func(c rules.Clue) bool { return c.ID == id })
		if i < 0 || v.Clues[i].KeyCost > 0 || !h.offers(t, id) {
			continue
		}

		order := h.routeOrder(t, v.Hunt, v.Clues[i].Round)
		open := func(at fsm.Time) bool {
			return h.holds(t, v, v.Clues[i].Unlock, at) && t.released(v.Hunt, order, i, at)
		}
		first := max(v.from, admitted, (&modelHunt{rules: v.Hunt, opened: h.opened}).start(t))
		last := min(v.until, max(solvedAt, admitted))
		if first > last || !open(last) {
			continue
		}

		if first == admitted && open(first) { // registering late gains nothing
			first = 0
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

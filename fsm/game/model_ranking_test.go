package game

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// The model of release times, of clues that break no tie, and of categories.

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

	h.unlockedAt(t, 0) // conditions refer to the unlocks of other clues
	t.release = modelRelease{entries: len(t.timeline), version: h.version}
	for id, s := range t.now().solved {
		if !s.Ranked || h.noTieBreak[id] {
			continue
		}

		us, fromOpening := h.timeTo(t, s.At)
		if !fromOpening {
			us = max(us, 0)
		}
		released := min(h.gateRelease(t, id, s.At), t.purchase(id).At)
		for _, a := range t.inEffect(view.AdjustUnlock, id) {
			released = min(released, cmp.Or(a.PlayedAt, a.At))
		}
		if released <= s.At {
			us = min(us, h.truncated(unpaused(h.rules.Pauses, s.At)-unpaused(h.rules.Pauses, released)))
		}
		t.release.sum += us
	}
	return t.release.sum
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

// addRanking adds categories, and makes some clues break no tie.
func (g *generator) addRanking(r *rules.Hunt) {
	r.Categories = [...][]string{nil, {"old"}, {"old", "young"}, {"old", "young"}}[g.pick(4)]
	for range g.pick(4) {
		r.Clues[g.pick(len(r.Clues))].NoTieBreak = g.one(2)
	}
}

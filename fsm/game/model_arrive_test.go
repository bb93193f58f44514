package game

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// The model of arrivals.

func (t *modelTeam) away(rule *rules.Clue) bool {
	id := rule.ID
	admitted := t.arrivals[id] != 0 || t.inEffect(view.AdjustArrive, id) != nil
	worked := t.solve(id) != nil || t.attempts(id) > 0 || len(t.guessesShown(id)) > 0 || t.firstPhoto[id] != 0 ||
		slices.ContainsFunc(rule.Hints, func(h rules.Hint) bool { return t.took(id, h.ID) })
	return rule.Arrive != rules.NoArrival && !admitted && !worked
}

func triesToArrive(c *Submit, rule *rules.Clue) bool {
	missed := c.Answer+c.Media == "" && slices.Contains([]Match{PoorFix, NotThere, MaybeThere, OnTheWay}, c.Match)
	return c.Match == Arrived || (missed && rule.Arrive == rules.ArriveByPosition)
}

// awaiting returns the clues that a submission would reveal if they were unlocked.
func (h *modelHunt) awaiting(t *modelTeam, targets []Target, claimed, at fsm.Time) (clues []int) {
	for i, rule := range h.rules.Clues {
		named := slices.ContainsFunc(targets, func(to Target) bool { return to.Clue == rule.ID && to.Match == Arrived })
		if named && t.away(&rule) && t.skips[rule.ID] == nil && h.meets(rule.ClosesAt, claimed, at) {
			clues = append(clues, i)
		}
	}
	return clues
}

// verdictWithArrivals is verdict for a submission that had these targets.
func (h *modelHunt) verdictWithArrivals(t *modelTeam, c *Submit, targets []Target, at fsm.Time, clue int) outcome {
	awaiting := h.awaiting(t, targets, h.claim(t, c, at), at)
	unlocked := slices.DeleteFunc(slices.Clone(awaiting), func(i int) bool { return !h.open(t, i) })
	result := h.verdict(t, c, at, &h.rules.Clues[clue])
	for _, i := range awaiting {
		id := h.rules.Clues[i].ID
		if !slices.Contains(unlocked, i) && !slices.Contains(result.Submission.Unlocked, id) {
			continue
		}
		t.arrivals[id] = uint32(len(t.timeline))
		for j, s := range t.strikes {
			if s.clue == id && (s.resetBy == nil || s.resetBy.Undone) {
				t.strikes[j].resetBy = new(modelAdjustment)
			}
		}
	}
	return result
}

// complete reports whether a team, whose clues are listed, has earned the ending.
func (h *modelHunt) complete(t *modelTeam, shown *view.Team) bool {
	if h.rules.FinishClue != "" {
		return shown.Clock.Finished
	}
	for i, rule := range h.rules.Clues {
		if h.offers(t, rule.ID) && !h.open(t, i) && !h.cannotBuy(t, i) {
			return false
		}
	}
	left := slices.DeleteFunc(slices.Clone(shown.Clues), func(c view.UnlockedClue) bool { return c.Done() })
	isOpen := func(c view.UnlockedClue) bool { return !c.Closed }
	return len(left) < len(shown.Clues) && !slices.ContainsFunc(left, isOpen)
}

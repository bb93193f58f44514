package game

import (
	"cmp"
	"maps"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// The model of moves to another division. It asks the model of unlocks about a copy of the team, to which it adds one
// solve at a time.

// modelOwnSolve is a solve with the positions of the guesses that were accepted for it.
type modelOwnSolve struct {
	modelSolve
	clue    fsm.ClueID
	guesses []uint32
}

// inDivision reports whether a clue has an effect in the team's division.
func (t *modelTeam) inDivision(clue fsm.ClueID) bool {
	return !t.divisionOnly || t.hunt.division(t).ID == "" || t.hunt.offers(t, clue)
}

// passed is done for a clue that counts, and otherwise never.
func (t *modelTeam) passed(clue fsm.ClueID) fsm.Time {
	if !t.inDivision(clue) {
		return fsm.Never
	}
	return t.done(clue)
}

func (t *modelTeam) acceptedSeqs(clue fsm.ClueID) (seqs []uint32) {
	for _, g := range t.guessesOf(clue) {
		if !g.pending {
			seqs = append(seqs, g.seq)
		}
	}
	return seqs
}

// isActive reports whether s is the team's present solve of its clue.
func (t *modelTeam) isActive(s modelOwnSolve) bool {
	now := t.solved[s.clue]
	return now != nil && now.by == 0 && now.At == s.At
}

// isSuspended reports whether a guess has been accepted only for solves that are suspended.
func (t *modelTeam) isSuspended(clue fsm.ClueID, seq uint32) bool {
	var suspended, active bool
	for _, s := range t.suspended {
		if s.clue == clue && slices.Contains(s.guesses, seq) {
			suspended = true
			active = active || t.isActive(s)
		}
	}
	return suspended && !active
}

// ownSolves returns the present and the suspended solves, in the order of play.
func (h *modelHunt) ownSolves(t *modelTeam) (solves []modelOwnSolve) {
	for _, rule := range h.rules.Clues {
		now := t.solved[rule.ID]
		if !t.inDivision(rule.ID) || (now != nil && now.by != 0) {
			continue
		}

		accepted := t.acceptedSeqs(rule.ID)
		listed := false
		for _, s := range t.suspended {
			lost := slices.ContainsFunc(s.guesses, func(seq uint32) bool { return !slices.Contains(accepted, seq) })
			if s.clue == rule.ID && !lost {
				solves = append(solves, s)
				listed = listed || t.isActive(s)
			}
		}
		if now != nil && !listed {
			solves = append(solves, modelOwnSolve{*now, rule.ID, accepted})
		}
	}

	slices.SortStableFunc(solves, func(a, b modelOwnSolve) int {
		return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.lastGuess(), b.lastGuess()))
	})
	return solves
}

func (s modelOwnSolve) lastGuess() uint32 { return slices.Max(append([]uint32{1}, s.guesses...)) }

// wasPossible reports whether a team with the solves of past could have made s.
func (h *modelHunt) wasPossible(past *modelTeam, s modelOwnSolve) bool {
	if h.rules.Clock.LatePer == 0 && !h.meets(h.limitAt(past, h.rules.Pauses), s.claimed, s.At) {
		return false
	}
	finish := h.finish(past.solved)
	finished := h.rules.Clock.Enabled && finish != nil && past.inDivision(h.rules.FinishClue) && finish.At < s.At &&
		past.early(h.rules, finish.At) == past.early(h.rules, s.At)
	if finished && !s.afterFinish && s.clue != h.rules.FinishClue {
		return false
	}
	return h.wasUnlocked(past, s.clue, s.At)
}

// wasUnlocked reports whether the current rules, or those of the time, had unlocked a clue for past.
func (h *modelHunt) wasUnlocked(past *modelTeam, clue fsm.ClueID, at fsm.Time) bool {
	defer func() { h.currentOnly = false }()
	for _, h.currentOnly = range []bool{false, true} {
		past.unlocks = modelUnlocks{}
		if h.unlockedAt(past, h.clueIndex(clue)) <= max(at, past.Created, h.opened, h.start(past)) {
			return true
		}
	}
	return false
}

func (h *modelHunt) clueIndex(id fsm.ClueID) int {
	for i := range h.rules.Clues {
		if h.rules.Clues[i].ID == id {
			return i
		}
	}
	return -1
}

// reconstructMove returns the solves that a team keeps in the division that it has just got, and the team with only
// those.
func (h *modelHunt) reconstructMove(t *modelTeam) (kept map[fsm.ClueID]*modelSolve, past modelTeam) {
	past = *t
	past.solved = maps.Clone(t.solved)
	past.withVoid = true
	for _, rule := range h.rules.Clues {
		delete(past.solved, rule.ID)
		if grant := t.grant(rule.ID); grant != nil {
			past.solved[rule.ID] = grant
		}
	}

	kept = map[fsm.ClueID]*modelSolve{}
	for _, s := range h.ownSolves(t) {
		sameCourse := h.wasOnCourse(t, s.lastGuess())
		if kept[s.clue] == nil && (sameCourse || t.grant(s.clue) != nil || h.wasPossible(&past, s)) {
			kept[s.clue] = &s.modelSolve
			if earlier := past.solved[s.clue]; earlier == nil || s.At < earlier.At {
				past.solved[s.clue] = &s.modelSolve
			}
		}
	}
	return kept, past
}

// wasOnCourse reports whether the team had its present course at a position of its timeline.
func (h *modelHunt) wasOnCourse(t *modelTeam, seq uint32) bool {
	then, own := h.division(&modelTeam{Team: view.Team{Division: t.divisions[seq-1]}}), h.division(t)
	return then.Limit == own.Limit && slices.Equal(then.Rounds, own.Rounds)
}

// hasImpossibleAction reports whether a team has a skip or a purchase that it could not have made in another division.
func (h *modelHunt) hasImpossibleAction(before *modelTeam, c *PatchTeam) bool {
	t := *before
	t.Division, t.divisionOnly = *c.Division, true
	t.Kind = *cmp.Or(c.Kind, &t.Kind)
	t.StartsAt, t.TimeLimit = *cmp.Or(c.StartsAt, &t.StartsAt), *cmp.Or(c.TimeLimit, &t.TimeLimit)
	_, past := h.reconstructMove(&t)

	return slices.ContainsFunc(t.timeline, func(e view.Entry) bool {
		irrevocable := e.Type == "skip" || e.Type == view.EntryPurchase
		if !irrevocable || h.clueIndex(e.Clue) < 0 || !t.inDivision(e.Clue) || h.wasOnCourse(&t, e.Seq) {
			return false
		}
		without := past
		without.skips, without.solved = maps.Clone(past.skips), maps.Clone(past.solved)
		delete(without.skips, e.Clue)
		delete(without.solved, e.Clue)
		if e.Type == view.EntryPurchase {
			return !h.couldBuy(&past, without, e)
		}
		return !h.wasUnlocked(&without, e.Clue, t.skips[e.Clue].at)
	})
}

// couldBuy reports whether past could have made a purchase. without is past with neither solve nor skip of that clue.
func (h *modelHunt) couldBuy(past *modelTeam, without modelTeam, purchase view.Entry) bool {
	isPurchase := func(e view.Entry) bool { return e.Clue == purchase.Clue }
	without.purchases = slices.DeleteFunc(slices.Clone(past.purchases), isPurchase)
	if h.wasUnlocked(&without, purchase.Clue, purchase.At) {
		return true
	}

	at := max(purchase.At, past.Created, h.opened, h.start(past))
	defer func() { h.currentOnly = false }()
	for _, h.currentOnly = range []bool{false, true} {
		past.unlocks = modelUnlocks{}
		h.unlockedAt(past, h.clueIndex(purchase.Clue)) // also finds the offers
		if past.unlocks.offered[purchase.Clue] <= at {
			return h.balanceAt(past, at) >= 0
		}
	}
	return false
}

// move suspends and resumes the solves of a team that has just got another division.
func (h *modelHunt) move(t *modelTeam, now fsm.Time) {
	kept, _ := h.reconstructMove(t)
	for i := range h.rules.Clues {
		rule := &h.rules.Clues[i]
		was, after := t.solved[rule.ID], kept[rule.ID]
		neverSolved := was == nil && after == nil
		stillSolved := was != nil && (was.by != 0 || (after != nil && after.At == was.At))
		unchanged := neverSolved || stillSolved
		if unchanged || !t.inDivision(rule.ID) {
			continue
		}

		entry := view.Entry{At: now, Type: "rejudged", Clue: rule.ID, Before: t.completion(rule).String()}
		known := func(s modelOwnSolve) bool { return s.clue == rule.ID && t.isActive(s) }
		if was != nil && !slices.ContainsFunc(t.suspended, known) {
			t.suspended = append(t.suspended, modelOwnSolve{*was, rule.ID, t.acceptedSeqs(rule.ID)})
		}
		delete(t.solved, rule.ID)
		if after != nil {
			t.solved[rule.ID] = after
		}
		entry.Detail = t.completion(rule).String()
		t.record(entry)
	}
}

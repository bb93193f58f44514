package game

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

// After a team's play, its phones and the hunt's consoles need to know what has changed. A query for the team would
// visit all of its clues, so the partition's leader describes the change instead, as a view.Delta, while it applies
// the command. The delta repeats no rule: it is a part of what GetTeam and ListTimeline would return, built by the
// same functions. This file only decides which part. TestDeltas compares the two over random histories.

// maxDeltaInResult is the size in bytes of the largest view.Submission.Delta. The results of many teams share one
// message between nodes, so a larger delta reaches its phones only through their subscription.
const maxDeltaInResult = 2 << 10

// The leader builds a delta while all hunts of its partition wait, and that work is not in the estimate of
// hunt.MaxSteps. Apart from evaluating unlocks, which the command does as often, a delta may therefore take only
// maxDeltaSteps, about 50 us. That is enough for a solve that unlocks about 50 clues with two hints each. Play that
// needs more has no delta. The team is then read with a query, which counts toward the share of the hunt's owner.
const (
	maxDeltaSteps = 1000

	shownClueSteps = 10
	shownHintSteps = 4
	offerSteps     = 8
)

// playedClues returns the positions in the rules of the clues that rec names. There can be several, because one scan
// can solve a clue and arrive at others.
//
// The events below change only the team's totals, their own clues, and the clues that those clues unlock. ok is false
// for a record with any other event, or with too many clues. Such a record has no delta, and the team is read again.
func (h *hunt) playedClues(rec *record) (positions []int, ok bool) {
	numbers := make([]uint32, 0, 2)
	for _, e := range rec.events {
		switch e := e.(type) {
		case *submitted:
			numbers = append(numbers, e.clue)
		case *hintTaken:
			numbers = append(numbers, e.clue)
		case *skipped:
			numbers = append(numbers, e.clue)
		case *purchased:
			numbers = append(numbers, e.clue)
		case *arrived:
			numbers = append(numbers, e.clues...)
		case *solved, *spent: // at the clue of the guess before them
		default:
			return nil, false
		}
	}

	for _, n := range numbers {
		if i, exists := h.Index[h.ClueID(n)]; exists { // a code may belong to no clue
			positions = append(positions, i)
		}
	}
	return positions, len(positions) <= maxDeltaSteps/shownClueSteps
}

// deltaOf returns the delta of rec, which is the last record of t and has been folded. before has t's totals before
// rec. It returns nil if rec is not ordinary play, or may have changed more than a delta can describe.
//
// It changes nothing, and evaluates the unlock of each clue at most three times.
func (h *hunt) deltaOf(t *state.Team, rec *record, before *state.Totals, now fsm.Time) *view.Delta {
	// Consoles and phones share a delta, and its very form depends on the verdict.
	if h.WithholdsVerdicts(t, now) {
		return nil
	}

	// The score of a trial needs the whole journal.
	if t.Kind == view.Test {
		return nil
	}

	// A late penalty depends on the values of dynamic clues, which the partition does not know.
	own, isPlay := h.playedClues(rec)
	if !isPlay || t.LastEvent > h.LateAfter(t) {
		return nil
	}

	d := &view.Delta{Epoch: t.Epoch, Version: h.Version, Now: now}
	d.Entry = entryOf(h, t, rec, uint32(t.Journal.Len()))
	d.Entry.Score = h.Score(t)
	d.Entry.Points = t.Score - before.Score
	d.Entry.Penalty = t.Penalty() - before.Penalty()

	// Most records are wrong answers without a price, which change only the attempts and the cooldown of their clue.
	guess := find[*submitted](rec)
	d.Advanced = guess == nil || len(rec.events) > 1 || guess.advances() || guess.usesLastAttempt()
	if !d.Advanced && !guess.isPriced(&h.Scoring) {
		b := deltaBuilder{newClueList(&h.Ruleset, t, nil, now, now), d, own, maxDeltaSteps}
		return b.result(b.addOwn())
	}

	// The finish decides which of all solves are ranked. And points that are gained or paid in the past can move every
	// later unlock by score, in either direction.
	playedAt := t.PlayedTime(d.Entry.Seq)
	movesScoreUnlocks := playedAt < now && h.Gates.UsesScore
	stepsLeft := maxDeltaSteps - offerSteps*len(h.Gates.Priced)
	if h.FinishIsDone(t) || movesScoreUnlocks || stepsLeft < 0 {
		return nil
	}

	d.Team = h.ViewAt(t, now)
	d.Team.Prizes = h.ViewPrizes(t, "")
	b := deltaBuilder{newClueList(&h.Ruleset, t, d.Team, now, now), d, own, stepsLeft}

	// In a hunt without a finish, the team may now be complete, which shows the solutions of its other clues.
	return b.result(b.addChanged(playedAt) && (h.Rules.FinishClue != "" || b.findRemaining()))
}

// deltaBuilder adds the clues to a delta. Its methods return false if the play can have no delta.
type deltaBuilder struct {
	*clueList
	delta     *view.Delta
	own       []int // the positions in the rules of the clues that were played
	stepsLeft int   // of maxDeltaSteps
}

func (b *deltaBuilder) result(complete bool) *view.Delta {
	if !complete {
		return nil
	}
	return b.delta
}

// afford deducts the steps of showing clue i of the rules, and reports whether the delta is still within its limit.
// unlockedAt is when the team unlocks the clue. A clue that is still locked is not shown, and costs nothing.
func (b *deltaBuilder) afford(i int, unlockedAt fsm.Time) bool {
	if h := b.unlocks.H; unlockedAt <= b.logTime {
		accepted := b.unlocks.T.Progress(h.Numbers[i]).Accepted.Len()
		b.stepsLeft -= shownClueSteps + shownHintSteps*len(h.Rules.Clues[i].Hints) + recordSteps*accepted
	}
	return b.stepsLeft >= 0
}

// addOwn adds only the clues that were played.
func (b *deltaBuilder) addOwn() bool {
	for _, i := range b.own {
		at := b.unlocks.At(i)
		if !b.afford(i, at) {
			return false
		}
		if at <= b.logTime { // a code can be scanned before its clue is unlocked
			b.delta.Clues = append(b.delta.Clues, view.DeltaClue{UnlockedClue: b.show(i, at)})
		}
	}
	return true
}

// addChanged adds the clues that were played, the clues that have been unlocked since playedAt, and all offers of clues
// for sale.
func (b *deltaBuilder) addChanged(playedAt fsm.Time) bool {
	affected := b.unlocks.H.Affected(b.own)
	order := b.unlocks.H.ClueOrder(b.unlocks.T)
	for position, i := range order {
		if !affected[i] {
			continue
		}

		at := b.unlocks.At(i)
		mayBeNew := at >= playedAt
		if !mayBeNew && !slices.Contains(b.own, i) {
			continue
		}
		if !b.afford(i, at) {
			return false
		}

		if clue, unlocked := b.visit(i, at); unlocked {
			changed := view.DeltaClue{UnlockedClue: clue}
			if mayBeNew {
				changed.Follows = b.lastUnlocked(order[:position])
			}
			b.delta.Clues = append(b.delta.Clues, changed)
		}
	}
	return true
}

// lastUnlocked returns the id of the last unlocked clue in order, which lists positions in the rules. It returns "" if
// all of them are locked.
func (b *deltaBuilder) lastUnlocked(order []int) fsm.ClueID {
	for _, i := range slices.Backward(order) {
		if b.unlocks.At(i) <= b.logTime {
			return b.unlocks.H.Rules.Clues[i].ID
		}
	}
	return ""
}

// findRemaining reports whether the team has a clue left to unlock or to answer. It returns false if the team has no
// such clue and may thus be complete, or if the search takes too many steps. In both cases there is no delta.
//
// No search is needed if addChanged has already visited such a clue. Teams mostly play in the order of the rules, so
// the search begins after the clue that was played, and usually ends there.
func (b *deltaBuilder) findRemaining() bool {
	h, t := b.unlocks.H, b.unlocks.T
	first := 0
	if len(b.own) > 0 {
		first = b.own[0] + 1
	}

	b.team = &view.Team{Keys: h.ViewKeys(t)} // the delta has its offers already
	for n := 0; n < len(h.Numbers) && !b.remaining; n++ {
		i := (first + n) % len(h.Numbers)
		if t.Progress(h.Numbers[i]).Solved {
			continue
		}
		at := b.unlocks.At(i)
		if !b.afford(i, at) {
			return false
		}
		b.visit(i, at)
	}
	return b.remaining
}

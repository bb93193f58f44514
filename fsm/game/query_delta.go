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

// playedClues returns the positions in the rules of the clues that rec names. There can be several, because one scan
// can solve a clue and arrive at others.
//
// The events below change only the team's totals, their own clues, and the clues that those unlock. For a record with
// any other event, ok is false, and the team is read again.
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
	return positions, len(positions) <= view.MaxDeltaClues
}

// deltaOf returns the delta of rec, which is the last record of t, or nil if it has none. before has t's totals before
// rec. It changes nothing, and evaluates the unlock of each clue at most three times.
func (h *hunt) deltaOf(t *state.Team, rec *record, before *state.Totals, now fsm.Time) *view.Delta {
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
		clues := newClueList(&h.Ruleset, t, nil, now, now)
		for _, i := range own {
			if at := clues.unlocks.At(i); at <= now { // a code can be scanned before its clue is unlocked
				d.Clues = append(d.Clues, view.DeltaClue{UnlockedClue: clues.show(i, at)})
			}
		}
		return d
	}

	// The finish decides which of all solves are ranked. And points that are gained or paid in the past can move every
	// later unlock by score, in either direction.
	played := t.PlayTime(d.Entry.Seq)
	movesScoreUnlocks := played < now && h.Gates.UsesScore
	if h.FinishIsDone(t) || movesScoreUnlocks {
		return nil
	}

	d.Team = h.ViewAt(t, now)
	d.Team.Prizes = h.ViewPrizes(t, "")
	clues := newClueList(&h.Ruleset, t, d.Team, now, now)
	if !clues.addChanged(d, own, played) {
		return nil
	}

	// In a hunt without a finish, the team may now be complete, which shows the solutions of its other clues.
	if h.Rules.FinishClue == "" && !clues.findRemaining(own) {
		return nil
	}
	return d
}

// addChanged adds to d the clues that were played, whose positions in the rules are own, and the clues that have been
// unlocked since the time of play. It returns false if there are more than view.MaxDeltaClues.
func (l *clueList) addChanged(d *view.Delta, own []int, played fsm.Time) bool {
	affected := l.unlocks.H.Affected(own)
	order := l.unlocks.H.ClueOrder(l.unlocks.T)
	for position, i := range order {
		if !affected[i] {
			continue
		}

		at := l.unlocks.At(i)
		if at < played && !slices.Contains(own, i) {
			continue
		}
		clue, unlocked := l.visit(i, at)
		if !unlocked {
			continue
		}

		if len(d.Clues) == view.MaxDeltaClues {
			return false
		}
		changed := view.DeltaClue{UnlockedClue: clue}
		if mayBeNew := at >= played; mayBeNew {
			changed.Follows = l.lastUnlocked(order[:position])
		}
		d.Clues = append(d.Clues, changed)
	}
	return true
}

// lastUnlocked returns the last of some clues that the team has unlocked, or "".
func (l *clueList) lastUnlocked(order []int) fsm.ClueID {
	for _, i := range slices.Backward(order) {
		if l.unlocks.At(i) <= l.logTime {
			return l.unlocks.H.Rules.Clues[i].ID
		}
	}
	return ""
}

// findRemaining reports whether the team has a clue left to unlock or to answer. Teams mostly play in the order of the
// rules, so the search begins after the clues that were just played, and usually ends there.
func (l *clueList) findRemaining(played []int) bool {
	last := 0
	if len(played) > 0 {
		last = played[0]
	}

	h, t := l.unlocks.H, l.unlocks.T
	search := *l
	search.team = &view.Team{Keys: h.ViewKeys(t)} // the delta has its offers already
	for n := 1; n <= len(h.Numbers) && !search.remaining; n++ {
		if i := (last + n) % len(h.Numbers); !t.Progress(h.Numbers[i]).Solved {
			search.visit(i, search.unlocks.At(i))
		}
	}
	return search.remaining
}

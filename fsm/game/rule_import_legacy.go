package game

import (
	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// This file only reads stored data: it converts the events of archives that Cairn 1.x wrote. Logs have such imports
// too, so its results must never change.

// convertPrice sets the price of an event of Cairn 1.2, which recorded none. There, every action cost what the current
// rules said, even if that was more than the team had been shown. Only a deleted hint or skip cost what was paid. It is
// called when an archive without prices is imported.
func convertPrice(h *state.Ruleset, e event) {
	key, price := priceOfEvent(e)
	if price == nil {
		return
	}

	terms, listed := h.ListedTerms(key)
	switch e := e.(type) {
	case *submitted:
		e.price.IfSolved = terms.IfSolved
	case *hintTaken:
		*price = state.PriceOf(e.cost, e.penalty)
	case *skipped:
		*price = state.PriceOf(e.cost, e.penalty)
	}
	if listed {
		*price = terms.Price
	}
}

// A release is the moment at which a team got a clue. Up to version 1.2, Cairn did not record releases, but derived
// them from a team's final state. Its archives state the release of a solve only if an edit had replaced the clue's
// gate, which decides when the clue unlocks. An import repeats that derivation once, and records the outcome, so that
// the results stay as they were published.

// convertReleases adds the missing releases to the records of w's journal, which must hold the team's whole history. t
// is the state that results from folding that journal.
func (h *hunt) convertReleases(t *state.Team, w *rewrite, now fsm.Time) *fsm.Error {
	unlocks := state.Unlocks{H: &h.Ruleset, T: t}
	wentOn := h.timesOfGoingOn(t, now)

	return w.editRecords(func(seq int, rec *record) {
		// In version 1.2, a solve did not move the finish if its clue breaks no tie, or if it was received while the
		// finish awaited a judge.
		if e := find[*solved](rec); e != nil && h.FinishedPlay(t) {
			beforeJudge := h.JudgedFinish(t) && !e.afterFinish
			e.keepsFinish = e.keepsFinish || !h.BreaksTies(e.clue) || beforeJudge
		}
		if e := find[*solved](rec); e != nil && e.releasedAt == state.AtStart {
			e.releasedAt = unlocks.Evaluate(e.clue, now)

			// A rejudge may have dated back the solve that unlocked this clue. The clue then counts from when the team
			// really went on. It counts from the rejudged guess only if it was solved before that.
			if later := wentOn[e.releasedAt]; later > e.releasedAt && later <= rec.at-e.age {
				e.releasedAt = later
			}
		}
		if seq < t.Journal.Len() || len(wentOn) == 0 {
			return
		}

		// The hunt may go on, so the clues that are still open need their times too.
		for _, clue := range h.Numbers {
			if at := unlocks.Evaluate(clue, now); wentOn[at] > at && !t.Progress(clue).Solved {
				rec.addRelease(state.Release{Clue: clue, At: wentOn[at]})
			}
		}
	})
}

// timesOfGoingOn returns a map with an entry for each guess that a rejudge has turned into a solve. The key is the
// guess's played time. The value is when the team really got past that clue: at its solve or skip from before the
// rejudge, or else at the rejudge. For example, if a rejudge at 11:00 accepts a guess from 10:00 at a clue that the
// team solved at 10:20, the entry is 10:00 -> 10:20.
//
// Version 1.2 made this exception only if points fell with time, so the result is nil for any other hunt.
func (h *hunt) timesOfGoingOn(t *state.Team, now fsm.Time) map[fsm.Time]fsm.Time {
	if !h.HasTimeDecay || len(t.Corrections()) == 0 {
		return nil
	}

	wentOn := map[fsm.Time]fsm.Time{}
	replay := h.sharingRules()
	var journal partition.Journal
	for _, stored := range recordsOf(t.Journal) {
		rec := mustDecode(stored)
		if e := find[*rejudged](rec); e != nil && e.guess != 0 && e.after == view.CompletionSolved && !e.moved {
			before := journal.Derived.(*state.Team)
			at := min(before.Progress(e.clue).DoneAt(before), rec.at)
			wentOn[t.PlayedTime(e.guess)] = max(at, wentOn[at]) // the replaced solve may itself be due to a rejudge
		}

		// The import has already appended and folded the same records.
		_ = journal.AppendReserved(stored.Kind, "", stored.Data)
		_ = replay.fold(now, t.ID, &journal, true)
	}
	return wentOn
}

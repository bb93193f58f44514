package game

import (
	"cmp"

	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

// Nothing that a test team does counts: its solves are unranked, and its hints, skips and wrong answers are free. An
// organizer who tries a hunt still wants to see the scoring. So the team's events are changed to those that an ordinary
// team would have, and a scoreLedger values them. Nothing of this is stored, and no leaderboard includes it.

// viewTrial returns the result of a test team. Its play counts at any date, and at the prices of the installed rules.
func viewTrial(h *hunt, t *state.Team, v *index.Valuer) *view.Trial {
	undated := h.Ruleset
	undated.Scoring.Starts = 0
	undated.Scoring.Ends = 0

	l := newScoreLedger(h, t, v.ForTrial(t.ID))
	l.h = &undated
	l.t.StartsAt = cmp.Or(t.StartsAt, max(t.Created, t.ResetAt)) // points that fall with time count from here

	skips := map[uint32]bool{}
	for i := range t.Journal.Len() {
		seq := uint32(i + 1)
		rec := recordAt(t, seq)
		for _, e := range rec.events {
			makeOrdinary(l, e, skips)
		}
		l.apply(rec, seq)
	}

	trial := &view.Trial{Score: l.applyLatePenalty()}
	for _, solve := range l.solves.Rows {
		if solve.Ranked {
			trial.Solves++
		}
	}
	return trial
}

// makeOrdinary changes an event of a test team to the event that an ordinary team would have. l has applied the earlier
// records, and skips collects the clues that they have skipped.
func makeOrdinary(l *scoreLedger, e event, skips map[uint32]bool) {
	switch e := e.(type) {
	case *solved:
		e.practice = false
	case *submitted:
		e.practice = false
	case *skipped:
		e.free = false
		skips[e.clue] = true
	case *hintTaken:
		e.free = l.solves.Get(e.clue).Solved || skips[e.clue]
	}

	key, price := priceOfEvent(e)
	if price == nil {
		return
	}
	terms, _ := l.h.ListedTerms(key)
	*price = terms.Price
	if guess, isGuess := e.(*submitted); isGuess {
		guess.price.IfSolved = terms.IfSolved
	}
}

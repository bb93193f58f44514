package state

import (
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// Outcome is a team's copy of the decision of a prize's owner.
type Outcome struct {
	Prize       string
	Number      uint32 // see view.Winner; 0 if the team has missed the prize
	Version     uint64 // see view.TeamPrize; 0 for an imported win that the owner has yet to confirm
	At          fsm.Time
	CollectedAt fsm.Time
	Revoked     bool
}

// IsFinal reports whether o is an outcome that may be shown.
func (o *Outcome) IsFinal() bool { return o.Prize != "" && (o.Number == 0 || o.Version != 0) }

const outcomeMemory = 128

// Outcome returns the team's outcome for a prize, which is zero if it has none.
func (t *Team) Outcome(prize string) Outcome {
	if t.rare == nil {
		return Outcome{}
	}
	for _, o := range t.rare.outcomes {
		if o.Prize == prize {
			return o
		}
	}
	return Outcome{}
}

// SetOutcome adds or replaces an outcome.
func (t *Team) SetOutcome(o Outcome) {
	if t.Outcome(o.Prize).Prize == "" {
		t.Retained += int32(outcomeMemory + len(o.Prize))
	}
	o.Prize = strings.Clone(o.Prize)
	rare := t.editRare()
	t.AddWork(len(rare.outcomes))
	others := slices.DeleteFunc(slices.Clone(rare.outcomes), func(old Outcome) bool { return old.Prize == o.Prize })
	rare.outcomes = append(others, o)
}

// Claimant returns the identity under which t wins prizes.
func (t *Team) Claimant() view.Claimant {
	return view.Claimant{Team: t.ID, Generation: t.FirstGeneration}
}

// IsPending reports whether t competes and has a ranked solve of the prize's clue, but no outcome.
func (h *Ruleset) IsPending(t *Team, p rules.Prize) bool {
	if t == nil || !t.Competes() {
		return false
	}
	o := t.Outcome(p.ID)
	return !o.IsFinal() && t.Progress(h.Number[p.Clue]).Ranked
}

// ViewPrizes returns the prizes that t has won or missed, or that are pending. Unless clue is empty, it returns
// only those of that clue.
func (h *Ruleset) ViewPrizes(t *Team, clue fsm.ClueID) (list []view.TeamPrize) {
	for _, p := range h.Rules.Prizes {
		if clue != "" && p.Clue != clue {
			continue
		}

		shown := view.TeamPrize{ID: p.ID, Generation: t.FirstGeneration}
		switch o := t.Outcome(p.ID); {
		case h.IsPending(t, p):
			shown.Version = h.Version
		case !o.IsFinal():
			continue
		case o.Number == 0 || o.Revoked:
			shown.State = view.PrizeMissed
			shown.Revoked = o.Revoked
		default:
			shown.State = view.PrizeWon
			shown.Number = o.Number
			shown.Version = o.Version
			shown.Collected = o.CollectedAt != 0
		}
		list = append(list, shown)
	}
	return list
}

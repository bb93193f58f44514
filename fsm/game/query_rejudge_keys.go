package game

import (
	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

// PlanKeyCorrection is PlanRejudges for an edit that corrects the answers of some clues. Only those clues can lose
// solves. The reconstruction is never strict, so a team keeps what it has solved after its wrong answer was accepted.
// Any clue can gain a solve: a scan that was rejected may have unlocked the clue of the team's next scan.
type PlanKeyCorrection struct {
	Version   uint64         `cbor:"1,keyasint,omitempty"` // of the installed hunt
	Teams     []TeamRejudges `cbor:"2,keyasint,omitempty"`
	Corrected []fsm.ClueID   `cbor:"3,keyasint,omitempty"`

	// Preview leaves out the test teams, whose play is no result.
	Preview bool `cbor:"4,keyasint,omitempty"`
	// Rules are those of an edit that is not saved yet, encoded. They are empty if the installed rules apply.
	Rules []byte `cbor:"5,keyasint,omitempty"`
}

func (PlanKeyCorrection) Number() view.Number[[]PlannedRejudge] { return 165 }

func (r Reader) PlanKeyCorrection(q PlanKeyCorrection) (plan []PlannedRejudge, err error) {
	if err := r.checkVersion(q.Version); err != nil {
		return nil, err
	}
	next := r.hunt
	if next != nil && q.Rules != nil {
		if next, err = next.withRules(q.Rules, r.now()); err != nil {
			return nil, err
		}
	}
	corrected := map[fsm.ClueID]bool{}
	for _, clue := range q.Corrected {
		corrected[clue] = true
	}

	for _, each := range q.Teams {
		_, t, err := r.lookup(each.Team, 0)
		if err != nil {
			return nil, err
		}
		if q.Preview && t.Kind == view.Test {
			continue
		}
		if q.Rules != nil {
			t = next.rescoredCopy(t)
		}

		g := newRejudgePlanner(next, t, &PlanRejudges{Revoke: true}, corrected)
		planned, rejected := g.plan(&each, r.logTime())
		if rejected != nil {
			return nil, rejected
		}
		plan = append(plan, planned...)
	}
	return plan, nil
}

// rescoredCopy returns a copy of a team of another version of the hunt, with the score that the rules of h give it.
func (h *hunt) rescoredCopy(t *state.Team) *state.Team {
	copied := new(*t)
	copied.Clues = t.Clues.Clone() // scoring writes the awards into it
	h.RescoreTeam(copied, state.Standing{})
	return copied
}

package play

import (
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// recordLate follows the rejection of an action. If a phone has queued it and it has arrived too late, it is stored for
// staff to decide; see game.RecordLate. The result is the error for the client, which is then an *input.LateError.
func (s *Service) recordLate(ctx context.Context, session *access.Session, action game.Command, rejection error) error {
	late := game.NewRecordLate(action, fsm.KindOf(rejection))
	if late == nil {
		return rejection
	}

	recorded, err := s.proposeLate(ctx, session, action, late)
	switch {
	case call.Unconfirmed(err) || fsm.KindOf(err) == fsm.RateLimited:
		return err // the phone would take the rejection as final, and the action might be lost
	case err != nil || !recorded: // such as a full quota
		return rejection
	}
	return &input.LateError{Rejection: fsm.AsError(rejection)}
}

// proposeLate completes the command from the hunt's document, and commits it.
func (s *Service) proposeLate(
	ctx context.Context, session *access.Session, action game.Command, late *game.RecordLate,
) (recorded bool, _ error) {
	if err := session.Load(ctx); err != nil {
		return false, err
	}
	h := session.Hunt()
	late.SolutionsAtFinish = h.Document.Solutions == "on_finish" || h.Document.Solutions == "on_solve"

	// The outcome of matching is not stored. It only tells an open answer, which an erasure must find, and a position
	// that the clue does not use, which must stay out of the log.
	if guess, ok := action.(*game.Submit); ok {
		h.Matcher.Match(guess)
		late.Form = guess.Form
		if h.Matcher.IgnoresPosition(guess) {
			late.Position = view.Position{}
		}
	}

	_, err := call.ProposeInto(ctx, s.engine, admission.Player, late, &recorded)
	return recorded, err
}

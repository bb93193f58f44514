package play

import (
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Move authorizes, validates, audits and proposes a move of the request's team, and decodes the command's result
// into the value that result points to. A move takes effect once for each idempotency key. It needs
// permission.Team.
func (s *Service) Move(ctx context.Context, session *access.Session, key string, move game.Move, result any) error {
	if err := checkMove(session, move); err != nil {
		return err
	}
	return s.propose(ctx, session, key, move, result)
}

// checkMove checks the caller's role and the form of the move's inputs.
func checkMove(session *access.Session, move game.Move) error {
	if err := session.RequireTeam(permission.Team); err != nil {
		return err
	}

	in := move.Inputs()
	if in.Hint != nil && !fsm.ValidID(*in.Hint) {
		return input.Invalid("hint", "must be the id of a hint")
	}
	if in.Clue != nil {
		if err := input.CheckClue(*in.Clue); err != nil {
			return err
		}
	}
	if in.Player != nil {
		return session.ResolvePlayer(in.Player)
	}
	return nil
}

// propose sets the fields of a checked move that the partition trusts, and commits it.
func (s *Service) propose(ctx context.Context, session *access.Session, key string, move game.Move, result any) error {
	*move.Header() = session.Envelope(key, game.AuditAction(move), auditDetail(move.Inputs()))
	offline, mayBeQueued := move.(game.OfflineMove)
	if mayBeQueued {
		if err := s.verifyClaim(session, offline); err != nil {
			return err
		}
	}

	if _, err := call.ProposeInto(ctx, s.engine, admission.Player, move, result); err != nil {
		return s.recordLate(ctx, session, move, err)
	}
	if mayBeQueued {
		s.addReceipt(ctx, session, offline, result)
	}
	return nil
}

// auditDetail names what a move concerns. It omits the player, because the audit log holds no personal data.
func auditDetail(in game.Inputs) string {
	var ids []string
	if in.Clue != nil {
		ids = append(ids, audit.Labeled("clue", *in.Clue))
	}
	if in.Hint != nil {
		ids = append(ids, audit.Labeled("hint", *in.Hint))
	}
	return audit.Details(ids...)
}

// Start is Move for the start of the team's clock. It returns the team with the clues that the start has unlocked.
func (s *Service) Start(
	ctx context.Context, session *access.Session, key string, move *game.Start,
) (*show.Team, error) {
	started := new(view.Team)
	if err := s.Move(ctx, session, key, move, started); err != nil {
		return nil, err
	}

	var receipt string
	if started.StartsAt != 0 {
		receipt = s.receipt(ctx, session, move.Claim(), describeMove(move), started.StartsAt)
	}

	if current, err := s.teams.GetShown(ctx, session); err == nil {
		current.Team.Receipt = receipt
		return &current.Team, nil
	}
	// The start is committed, so the failed read must not be reported as its outcome. The command's result has
	// the team without its clues.
	profile := teams.ShowProfile(session, s.teams.Complete(session, started))
	profile.Receipt = receipt
	return &profile, nil
}

// TakeHint is Move for a hint, and adds its text. That is empty only if an edit has removed the hint since it was
// taken.
func (s *Service) TakeHint(
	ctx context.Context, session *access.Session, key string, move *game.TakeHint,
) (*view.HintResult, error) {
	if err := checkMove(session, move); err != nil {
		return nil, err
	}
	if err := s.teams.RequireBegun(ctx, session); err != nil {
		return nil, err
	}

	taken := new(view.HintResult)
	if err := s.propose(ctx, session, key, move, taken); err != nil {
		return nil, err
	}
	taken.Text = HintText(session.Hunt().Document.Clue(move.Clue), move.Hint, session.Team())
	if taken.Text != "" {
		return taken, nil
	}

	// The partition knows a hint that this node does not, so an edit has added it and the node's catalog lags.
	h, err := s.huntCache.Fresh(ctx, session.Ref().ID)
	if err != nil { // the team has been charged, so no error may claim otherwise
		return nil, fsm.Errorf(fsm.OutcomeUnknown,
			"the hint was taken, but its text is not available on this node yet; retry, which costs nothing")
	}
	if h.Ref() == session.Ref() {
		taken.Text = HintText(h.In(session.Language()).Document.Clue(move.Clue), move.Hint, session.Team())
	}
	return taken, nil
}

package play

import (
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/command"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Start starts the team's clock unless it has started, and returns the team as
// teams.Service.Get does. The player's name is optional. It needs access.Team.
func (s *Service) Start(ctx context.Context, session *access.Session, key, player string) (*view.Team, error) {
	if err := session.RequireTeam(access.Team); err != nil {
		return nil, err
	}
	if err := session.ResolvePlayer(&player); err != nil {
		return nil, err
	}
	t, _, err := teams.Propose(ctx, s.engine, admission.Player, &game.Start{
		Envelope: session.Envelope(key, "team.start", ""), Player: player,
	})
	if err != nil {
		return nil, err
	}
	if current, _, err := s.teams.Get(ctx, session, engine.Default); err == nil {
		return current, nil
	}
	// The start is committed, so the failed read must not be reported as its outcome.
	if !session.Organizes() {
		t.Meta = ""
	}
	return t, nil
}

// Skip gives up an unlocked clue, and charges the team for it once. Before the clue can be
// skipped the error is SkipNotAvailable. The player's name is optional. It needs access.Team.
func (s *Service) Skip(
	ctx context.Context, session *access.Session, key string, clue fsm.ClueID, player string, q Queued,
) (*view.SkipResult, error) {
	if err := session.RequireTeam(access.Team); err != nil {
		return nil, err
	}
	if err := input.CheckClue(clue); err != nil {
		return nil, err
	}
	if err := session.ResolvePlayer(&player); err != nil {
		return nil, err
	}
	claimedAt, contact, err := s.verifyClaim(session, &q)
	if err != nil {
		return nil, err
	}
	result, _, err := command.Propose[view.SkipResult](ctx, s.engine, admission.Player, &game.SkipClue{
		Envelope: session.Envelope(key, "team.skip", audit.Labeled("clue", clue)), Clue: clue, Player: player,
		ClaimedAt: claimedAt, Contact: contact,
	})
	return result, err
}

// Buy unlocks an offered clue, and takes its keys from the team once. The player's name is optional. It needs
// access.Team.
func (s *Service) Buy(
	ctx context.Context, session *access.Session, key string, clue fsm.ClueID, player string,
) (*view.Purchase, error) {
	if err := session.RequireTeam(access.Team); err != nil {
		return nil, err
	}
	if err := input.CheckClue(clue); err != nil {
		return nil, err
	}
	if err := session.ResolvePlayer(&player); err != nil {
		return nil, err
	}
	result, _, err := command.Propose[view.Purchase](ctx, s.engine, admission.Player, &game.BuyClue{
		Envelope: session.Envelope(key, "team.buy", audit.Labeled("clue", clue)), Clue: clue, Player: player,
	})
	return result, err
}

// TakenHint is the result of taking a hint.
type TakenHint struct {
	*view.HintResult
	Text string // empty only if an edit has removed the hint since it was taken
}

// TakeHint reveals a hint of an unlocked clue, and charges the team for it once.
// Before the hint is available the error is HintNotAvailable. The player's name is
// optional. It needs access.Team.
func (s *Service) TakeHint(
	ctx context.Context, session *access.Session, key string, clue fsm.ClueID, hint, player string, q Queued,
) (*TakenHint, error) {
	if err := session.RequireTeam(access.Team); err != nil {
		return nil, err
	}
	if !fsm.ValidID(hint) {
		return nil, input.Invalid("hint", "must be the id of a hint")
	}
	if err := input.CheckClue(clue); err != nil {
		return nil, err
	}
	if err := session.ResolvePlayer(&player); err != nil {
		return nil, err
	}
	if err := s.teams.RequireBegun(ctx, session); err != nil {
		return nil, err
	}
	claimedAt, contact, err := s.verifyClaim(session, &q)
	if err != nil {
		return nil, err
	}
	detail := audit.Details(audit.Labeled("clue", clue), audit.Labeled("hint", hint))
	res, _, err := command.Propose[view.HintResult](ctx, s.engine, admission.Player, &game.TakeHint{
		Envelope: session.Envelope(key, "team.take_hint", detail), Clue: clue, Hint: hint, Player: player,
		ClaimedAt: claimedAt, Contact: contact,
	})
	if err != nil {
		return nil, err
	}
	text := HintText(session.Hunt().Document.Clue(clue), hint, session.Team())
	if text == "" { // this node's catalog may lag behind the partition
		h, err := s.catalog.Fresh(ctx, session.Ref().ID)
		if err != nil { // the team has been charged, so no error may claim otherwise
			return nil, fsm.Errorf(fsm.OutcomeUnknown,
				"the hint was taken, but its text is not available on this node yet; retry, which costs nothing")
		}
		if h.Ref() == session.Ref() {
			text = HintText(h.In(session.Language()).Document.Clue(clue), hint, session.Team())
		}
	}
	return &TakenHint{res, text}, nil
}

package hunt

import (
	"cmp"
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Start starts the team's clock unless it has started, and returns the team as
// Teams.Team does. The player's name is optional. It needs AccessTeam.
func (s Play) Start(ctx context.Context, key, player string) (*view.Team, error) {
	if err := cmp.Or(s.resolvePlayer(&player), s.requireTeam(AccessTeam)); err != nil {
		return nil, err
	}
	t, err := s.store.Start(ctx, &game.Start{Envelope: s.envelope(key), Player: player})
	if err != nil {
		return nil, err
	}
	if current, err := s.Teams().Team(ctx, engine.Default); err == nil {
		return current, nil
	}
	// The start is committed, so the failed read must not be reported as its outcome.
	if !s.organizes() {
		t.Meta = ""
	}
	return t, nil
}

// Start records the start of a team's clock.
func (s *Store) Start(ctx context.Context, cmd *game.Start) (*view.Team, error) {
	t, _, err := s.proposeTeam(ctx, admission.Player, cmd)
	return t, err
}

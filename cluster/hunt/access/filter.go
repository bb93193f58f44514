package access

import (
	"context"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// CheckFilters tells a list that is empty from a mistake in its filters. It returns NotFound if the hunt lacks the team
// or the clue, each of which may be empty. A list with rows must not be checked, because rows can outlive what they
// name. The caller must be allowed to know the ids.
func (s *Session) CheckFilters(ctx context.Context, team fsm.TeamID, clue fsm.ClueID) error {
	if team != "" {
		query := view.GetTeam{Team: team}
		if _, _, err := call.ReadTeam(ctx, s.authorizer.engine, s.Scope(), team, engine.Default, query); err != nil {
			return err
		}
	}
	if clue == "" {
		return nil
	}

	// An edit through another node may just have added the clue.
	for _, load := range []func(context.Context) error{s.Load, s.Refresh} {
		if err := load(ctx); err != nil {
			return err
		}
		if doc := s.hunt.Document; doc.ClueOrDeleted(clue) != nil || slices.Contains(doc.RevokedClues, string(clue)) {
			return nil
		}
	}
	return fsm.Errorf(fsm.NotFound, "the hunt has no clue %.64q", clue)
}

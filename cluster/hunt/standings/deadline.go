package standings

import (
	"context"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// SharedDeadline returns when the time of all teams on the leaderboard runs out, or 0 unless that is the same for all.
// It is also 0 for a hunt without a time limit, whose document says when it ends. It needs permission.Read.
//
// The document cannot say it for a time limit: that runs from the start of each team, which may have a start or a
// limit of its own, or may have registered late.
func (s *Service) SharedDeadline(ctx context.Context, session *access.Session) (fsm.Time, error) {
	if err := session.RequireReader(); err != nil {
		return 0, err
	}
	h := session.Hunt()
	if !h.Document.HasTimeLimit() {
		return 0, nil
	}

	deadlines, err := s.deadlines.Get(ctx, h, struct{}{})
	if err != nil || deadlines.Differ() {
		return 0, err
	}
	return deadlines.First, nil
}

func (s *Service) readDeadlines(ctx context.Context, h *compiled.Hunt, _ struct{}) (*view.Deadlines, error) {
	scope := view.Scope{Hunt: h.Ref(), Now: s.meta.Now()}
	parts, _, err := call.ReadAll(ctx, s.engine, scope, engine.Default, view.GetDeadlines{})
	all := new(view.Deadlines)
	for _, part := range parts {
		all.Add(part)
	}
	return all, err
}

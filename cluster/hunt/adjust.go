package hunt

import (
	"cmp"
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Adjust applies an organizer's correction to the request's team, once per
// idempotency key. The session supplies the envelope. It needs AccessOrganize.
func (s Teams) Adjust(ctx context.Context, key string, cmd game.Adjust) (*view.Adjustment, error) {
	if err := s.requireTeam(AccessOrganize); err != nil {
		return nil, err
	}
	if cmd.Reason == "" {
		return nil, invalid("reason", "must not be empty: the team sees it in its timeline")
	}
	err := checkReason(cmd.Reason)
	if err == nil && cmd.Clue != "" {
		err = checkClue(cmd.Clue)
	}
	if err != nil {
		return nil, err
	}
	cmd.Envelope = s.envelope(key)
	return s.store.Adjust(ctx, &cmd)
}

// Undo reverses an adjustment of the request's team. Repeating it has no effect.
// The reason is optional. It needs AccessOrganize.
func (s Teams) Undo(ctx context.Context, key string, id uint32, reason string) (*view.Adjustment, error) {
	if err := cmp.Or(s.requireTeam(AccessOrganize), checkReason(reason)); err != nil {
		return nil, err
	}
	return s.store.Undo(ctx, &game.Undo{Envelope: s.envelope(key), ID: id, Reason: reason})
}

// Timeline returns a page of the team's events; see Store.Timeline. It needs AccessTeam.
func (s Teams) Timeline(ctx context.Context, after uint32, limit int, c engine.Consistency) ([]view.Entry, error) {
	if err := s.requireTeam(AccessTeam); err != nil {
		return nil, err
	}
	store, err := s.valued(ctx, c)
	if err != nil {
		return nil, err
	}
	entries, age, err := store.Timeline(ctx, s.ref, s.req.Team, after, limit, c)
	s.observe(age)
	return entries, err
}

// Adjust records an adjustment.
func (s *Store) Adjust(ctx context.Context, cmd *game.Adjust) (*view.Adjustment, error) {
	res, _, err := propose[view.Adjustment](ctx, s.engine, admission.Operator, cmd)
	return res, err
}

// Undo reverses an adjustment.
func (s *Store) Undo(ctx context.Context, cmd *game.Undo) (*view.Adjustment, error) {
	res, _, err := propose[view.Adjustment](ctx, s.engine, admission.Operator, cmd)
	return res, err
}

// Timeline returns up to limit of a team's events with sequence numbers greater
// than after, oldest first. It returns fewer only at the end.
func (s *Store) Timeline(
	ctx context.Context, h fsm.HuntRef, team fsm.TeamID, after uint32, limit int, c engine.Consistency,
) ([]view.Entry, engine.Staleness, error) {
	return paginate(limit, func(last *view.Entry, limit int) ([]view.Entry, engine.Staleness, error) {
		if last != nil {
			after = last.Seq
		}
		return query.Team(ctx, s.engine, s.scope(h), team, c, view.ListTimeline{Team: team, After: after, Limit: limit})
	})
}

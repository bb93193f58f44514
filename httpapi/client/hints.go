package client

import (
	"context"
	"net/http"
	"net/url"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// TakeHint reveals a hint. The team is charged once, however often it is taken. If the hint is not
// available yet, the error is an *fsm.Error of kind HintNotAvailable whose At says when it will be.
// If the idempotency key is empty, one is generated.
func (c *Client) TakeHint(
	ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, in rest.NewHint, key string,
) (out *rest.TakenHint, err error) {
	_, err = c.do(ctx, call{
		method: http.MethodPost, path: path("hunts", string(hunt), "teams", string(team), "hints"),
		key: orNewKey(key), body: in, safe: true, out: &out,
	})
	return out, err
}

// Skip gives up a clue and unlocks what its solve would. The team is charged once, however often
// it is skipped. If it is too early, the error is an *fsm.Error of kind SkipNotAvailable whose At
// says when it can be skipped. If the idempotency key is empty, one is generated.
func (c *Client) Skip(
	ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, in rest.NewSkip, key string,
) (out *rest.Skip, err error) {
	_, err = c.do(ctx, call{
		method: http.MethodPost, path: path("hunts", string(hunt), "teams", string(team), "skips"),
		key: orNewKey(key), body: in, safe: true, out: &out,
	})
	return out, err
}

// Adjust applies an organizer's correction to a team. If the idempotency key is empty, one is
// generated.
func (c *Client) Adjust(
	ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, in rest.NewAdjustment, key string,
) (out *rest.Adjustment, err error) {
	_, err = c.do(ctx, call{
		method: http.MethodPost, path: path("hunts", string(hunt), "teams", string(team), "adjustments"),
		key: orNewKey(key), body: in, safe: true, out: &out,
	})
	return out, err
}

// UndoAdjustment reverses an adjustment; repeating it has no effect. The reason is optional. If the
// idempotency key is empty, one is generated.
func (c *Client) UndoAdjustment(
	ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, id, reason, key string,
) (out *rest.Adjustment, err error) {
	q := url.Values{}
	if reason != "" {
		q.Set("reason", reason)
	}
	_, err = c.do(ctx, call{
		method: http.MethodDelete, path: path("hunts", string(hunt), "teams", string(team), "adjustments", id),
		query: q, key: orNewKey(key), safe: true, out: &out,
	})
	return out, err
}

// Timeline lists a team's events, oldest first.
func (c *Client) Timeline(
	ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, p Page,
) (out *rest.Timeline, err error) {
	return out, c.get(ctx, path("hunts", string(hunt), "teams", string(team), "timeline"), p.query(), &out)
}

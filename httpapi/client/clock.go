package client

import (
	"context"
	"net/http"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Start starts a team's clock and returns the team. It has no effect if the clock has started.
// If the idempotency key is empty, one is generated.
func (c *Client) Start(
	ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, in rest.NewStart, key string,
) (out *rest.Team, err error) {
	_, err = c.do(ctx, call{
		method: http.MethodPost, path: path("hunts", string(hunt), "teams", string(team), "start"),
		key: orNewKey(key), body: in, safe: true, out: &out,
	})
	return out, err
}

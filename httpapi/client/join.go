package client

import (
	"context"
	"net/http"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Join exchanges a join code for the team and a token. It needs no token itself. A wrong code is
// NotFound.
func (c *Client) Join(ctx context.Context, hunt fsm.HuntID, in rest.Join) (out *rest.Joined, err error) {
	_, err = c.do(ctx, call{
		method: http.MethodPost, path: path("hunts", string(hunt), "join"), body: in, safe: true, out: &out,
	})
	return out, err
}

// ReplaceJoinCode gives a team a new join code and leaves its tokens valid. If the idempotency key
// is empty, one is generated.
func (c *Client) ReplaceJoinCode(
	ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, key string,
) (out *rest.Team, err error) {
	_, err = c.do(ctx, call{
		method: http.MethodPost, path: path("hunts", string(hunt), "teams", string(team), "join_code"),
		key: orNewKey(key), safe: true, out: &out,
	})
	return out, err
}

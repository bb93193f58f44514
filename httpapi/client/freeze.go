package client

import (
	"context"
	"net/http"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Freeze hides later play from everyone but organizers. It is not retried after an unknown
// outcome, because a retry could undo a later reveal.
func (s Standings) Freeze(ctx context.Context, hunt fsm.HuntID, in rest.Freeze) (h *rest.Hunt, err error) {
	_, err = s.client.do(ctx, call{
		method: http.MethodPost, path: path("hunts", string(hunt), "freeze"), body: in, out: &h,
	})
	return h, err
}

// Reveal ends the freeze. Like Freeze, it is not retried.
func (s Standings) Reveal(ctx context.Context, hunt fsm.HuntID) (h *rest.Hunt, err error) {
	_, err = s.client.do(ctx, call{method: http.MethodPost, path: path("hunts", string(hunt), "reveal"), out: &h})
	return h, err
}

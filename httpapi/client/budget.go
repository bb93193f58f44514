package client

import (
	"context"
	"net/http"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Budget returns a hunt's storage budget and its use.
func (a Admin) Budget(ctx context.Context, hunt fsm.HuntID) (b *rest.Budget, err error) {
	_, err = a.client.do(ctx, call{
		method: http.MethodGet, path: path("hunts", string(hunt), "budget"), safe: true, out: &b,
	})
	return b, err
}

// SetBudget sets a hunt's storage budget, which takes an admin. It is not retried after an unknown
// outcome, because a retry could undo a later change.
func (a Admin) SetBudget(ctx context.Context, hunt fsm.HuntID, bytes int64) (b *rest.Budget, err error) {
	in := rest.NewBudget{Bytes: bytes}
	_, err = a.client.do(ctx, call{
		method: http.MethodPut, path: path("hunts", string(hunt), "budget"), body: in, out: &b,
	})
	return b, err
}

package client

import (
	"context"
	"net/http"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Time compares a hunt's time with the server's clock.
func (d Data) Time(ctx context.Context, hunt fsm.HuntID) (t *rest.HuntTime, err error) {
	_, err = d.client.do(ctx, call{
		method: http.MethodGet, path: path("hunts", string(hunt), "time"), safe: true, out: &t,
	})
	return t, err
}

// RepairTime moves a hunt that a wrong clock has put ahead back to the present.
func (d Data) RepairTime(ctx context.Context, hunt fsm.HuntID) (t *rest.HuntTime, err error) {
	target := path("hunts", string(hunt), "time", "repair")
	_, err = d.client.do(ctx, call{method: http.MethodPost, path: target, safe: true, out: &t})
	return t, err
}

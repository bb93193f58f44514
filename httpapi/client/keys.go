package client

import (
	"context"
	"net/http"

	"cairn/httpapi/rest"
)

// Keys returns the generation of the cluster's keys, and what each member holds.
func (a Admin) Keys(ctx context.Context) (out *rest.Keys, err error) {
	_, err = a.client.do(ctx, call{method: http.MethodGet, path: path("cluster", "keys"), safe: true, out: &out})
	return out, err
}

// RotateKeys starts a rotation of the CA and the cluster key; follow it with Keys. It is not
// retried after an unknown outcome, because that could start a second rotation.
func (a Admin) RotateKeys(ctx context.Context, in rest.NewRotation) (out *rest.Rotation, err error) {
	_, err = a.client.do(ctx, call{
		method: http.MethodPost, path: path("cluster", "keys", "rotate"), body: in, out: &out,
	})
	return out, err
}

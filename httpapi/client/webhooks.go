package client

import (
	"context"
	"net/http"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// AddWebhook subscribes a URL to a hunt's events. If the idempotency key is empty, one is generated.
func (e Events) AddWebhook(
	ctx context.Context, hunt fsm.HuntID, in rest.NewWebhook, key string,
) (out *rest.Webhook, err error) {
	_, err = e.client.do(ctx, call{
		method: http.MethodPost, path: path("hunts", string(hunt), "webhooks"), key: orNewKey(key), body: in,
		safe: true, out: &out,
	})
	return out, err
}

// Webhooks lists a hunt's webhooks, oldest first.
func (e Events) Webhooks(ctx context.Context, hunt fsm.HuntID) (out *rest.Webhooks, err error) {
	return out, e.client.get(ctx, path("hunts", string(hunt), "webhooks"), nil, &out)
}

// DeleteWebhook ends a subscription.
func (e Events) DeleteWebhook(ctx context.Context, hunt fsm.HuntID, id string) error {
	_, err := e.client.do(ctx, call{method: http.MethodDelete, path: path("hunts", string(hunt), "webhooks", id)})
	return err
}

package httpapi

import (
	"net/http"

	"cairn/cluster/hunt/webhook"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

func webhookRoutes() []route {
	const path = "/v1/hunts/{hunt}/webhooks"
	return []route{
		{
			id: "createWebhook", method: "POST", path: path, access: organize,
			summary: "Send solves, finishes and inbox items to a URL",
			doc: "The response has the secret with which the receiver verifies signatures. Webhooks ignore the freeze. " +
				"A webhook ends when the token that created it is revoked or expires.",
			errors:  []fsm.Kind{fsm.KeyReused},
			headers: keyed, in: rest.NewWebhook{}, out: rest.Webhook{}, status: ok201, fresh: true, handle: postWebhook,
			grantsAccess: true,
		},
		{
			id: "listWebhooks", method: "GET", path: path, access: organize,
			summary: "List webhooks with the state of their deliveries",
			out:     rest.Webhooks{}, status: ok200, fresh: true, handle: getWebhooks,
		},
		{
			id: "deleteWebhook", method: "DELETE", path: path + "/{webhook}", access: organize,
			summary: "Delete a webhook",
			doc:     "Events that have not been delivered are not sent.",
			status:  deleted, fresh: true, handle: deleteWebhook,
		},
	}
}

func postWebhook(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	var in rest.NewWebhook
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	w, created, err := c.session.Webhooks().Add(c.ctx, key, in.URL, in.Events)
	if err != nil {
		return err
	}
	out := restWebhook(w)
	out.Secret = w.Secret()
	if created {
		return c.write(http.StatusCreated, out)
	}
	return c.write(http.StatusOK, out)
}

func getWebhooks(c *call) error {
	list, err := c.session.Webhooks().List()
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, rest.Webhooks{Webhooks: convert(list, restWebhook)})
}

func deleteWebhook(c *call) error {
	if err := c.session.Webhooks().Remove(c.ctx, c.param("webhook")); err != nil {
		return err
	}
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}

func restWebhook(w *webhook.Webhook) rest.Webhook {
	return rest.Webhook{
		ID: w.ID, URL: w.URL, Events: w.Types, Created: w.Created,
		Delivered: w.Delivered, DeliveredAt: optionalTime(w.DeliveredAt), Failure: w.Failure,
		FailingSince: optionalTime(w.FailingSince),
	}
}

package httpapi

import (
	"net/http"

	"cairn/cluster/hunt/webhook"
	"cairn/httpapi/rest"
)

func webhookRoutes() []route {
	return []route{
		{Operation: rest.CreateWebhook.Operation, handle: postWebhook},
		{Operation: rest.ListWebhooks.Operation, handle: getWebhooks},
		{Operation: rest.DeleteWebhook.Operation, handle: deleteWebhook},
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
	w, created, err := c.game.Webhooks.Add(c.ctx, c.session, key, in.URL, in.Events)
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
	list, err := c.game.Webhooks.List(c.session)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, rest.Webhooks{Webhooks: convert(list, restWebhook)})
}

func deleteWebhook(c *call) error {
	if err := c.game.Webhooks.Remove(c.ctx, c.session, c.param("webhook")); err != nil {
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

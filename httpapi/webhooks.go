package httpapi

import (
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/webhook"
	"cairn/httpapi/rest"
)

var webhookRoutes = []route{
	bind(rest.CreateWebhook, createWebhook),
	bind(rest.ListWebhooks, listWebhooks),
	bind(rest.TakeOverWebhook, takeOverWebhook),
	bind(rest.DeleteWebhook, deleteWebhook),
}

func createWebhook(c *call, _ rest.HuntPath, in rest.NewWebhook) (*rest.Webhook, error) {
	w, created, err := c.game.Webhooks.Add(c.Ctx, c.session, c.key, webhook.Subscription{
		URL: in.URL, Types: in.Events, AllRuns: in.AllRuns,
	})
	if err != nil {
		return nil, err
	}
	out := restWebhook(w)
	out.Secret = w.Secret()
	c.existed = !created
	return &out, nil
}

func listWebhooks(c *call, _ rest.HuntPath, _ rest.None) (*rest.Webhooks, error) {
	list, err := c.game.Webhooks.List(c.session)
	if err != nil {
		return nil, err
	}
	return &rest.Webhooks{Webhooks: show.List(list, restWebhook)}, nil
}

func takeOverWebhook(c *call, p rest.WebhookPath, _ rest.None) (*rest.Webhook, error) {
	w, err := c.game.Webhooks.TakeOver(c.Ctx, c.session, p.Webhook)
	if err != nil {
		return nil, err
	}
	return new(restWebhook(w)), nil
}

func deleteWebhook(c *call, p rest.WebhookPath, _ rest.None) (*rest.None, error) {
	return nil, c.game.Webhooks.Remove(c.Ctx, c.session, p.Webhook)
}

// restWebhook omits the secret, which only the response to its creation has.
func restWebhook(w *webhook.Webhook) rest.Webhook {
	return rest.Webhook{
		ID:           w.ID,
		URL:          w.URL,
		Events:       w.Types,
		Created:      w.Created,
		AllRuns:      w.AllRuns,
		Delivered:    w.Delivered,
		DeliveredAt:  show.Time(w.DeliveredAt),
		Failure:      w.Failure,
		FailingSince: show.Time(w.FailingSince),
		RetryAt:      show.Time(w.RetryAt),
		Stopped:      w.Stopped,
	}
}

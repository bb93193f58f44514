package catalog

import (
	"slices"

	"cairn/fsm/controller/internal/sorted"
)

// webhookIndexes are derived from the webhooks, their deliveries and their hunts.
type webhookIndexes struct {
	byScope, byCreator sorted.Map[string, Webhook]
	inUse              sorted.Map[string, Webhook]  // by ID: the webhooks that cover a hunt that is not closed
	pending            sorted.Map[string, Webhook]  // by ID; see PendingWebhooks
	awake              sorted.Map[string, Delivery] // the deliveries whose Woken is set
}

func scopeKey(w *Webhook) string   { return sorted.GroupKey(w.scope(), w.ID) }
func creatorKey(w *Webhook) string { return sorted.GroupKey(w.Creator, w.ID) }

// setWebhook replaces the webhook with an id, or removes it if w is nil. It also updates the indexes, so every change
// of a webhook must go through it.
func (t *Tx) setWebhook(id string, w *Webhook) {
	old := sorted.Get(t.webhooks, id)
	t.webhooks = sorted.Reindex(t.webhooks, func(w *Webhook) string { return w.ID }, old, w)
	t.webhookIndexes.byScope = sorted.Reindex(t.webhookIndexes.byScope, scopeKey, old, w)
	t.webhookIndexes.byCreator = sorted.Reindex(t.webhookIndexes.byCreator, creatorKey, old, w)
	t.classifyWebhook(id)
}

// classifyWebhook updates the indexes inUse and pending for a webhook, which may have been removed. It must follow each
// change of the webhook's deliveries, and of whether its hunts are closed.
func (cat *Catalog) classifyWebhook(id string) {
	x := &cat.webhookIndexes
	x.inUse = sorted.Without(x.inUse, id)
	x.pending = sorted.Without(x.pending, id)

	w, exists := cat.Webhook(id) // a copy, by whose new address PendingWebhooksSince recognizes the change
	if !exists {
		return
	}
	if cat.inUse(&w) {
		x.inUse = sorted.With(x.inUse, id, &w)
	}
	for range cat.AwakeDeliveries(&w) {
		x.pending = sorted.With(x.pending, id, &w)
		break
	}
}

func (cat *Catalog) inUse(w *Webhook) bool {
	h, exists := cat.WebhookHunt(w)
	return exists && !h.closed()
}

// buildWebhookIndexes computes webhookIndexes. It needs the indexes of the hunts.
func (cat *Catalog) buildWebhookIndexes() {
	cat.webhookIndexes = webhookIndexes{
		byScope:   sorted.By(cat.webhooks, scopeKey),
		byCreator: sorted.By(cat.webhooks, creatorKey),
		awake:     sorted.By(cat.deliveries, awakeKey),
	}
	for id := range sorted.All(cat.webhooks) {
		cat.classifyWebhook(id)
	}
}

// checkWebhooks verifies invariant 7, and invariants 10 and 11 for webhooks.
func (cat *Catalog) checkWebhooks() error {
	for id, w := range sorted.All(cat.webhooks) {
		if _, exists := cat.WebhookHunt(w); !exists || (w.Hunt == 0) == (w.Series == "") {
			return violation(7, "webhook %.64q covers no hunt", id)
		}
		if !cat.validCreator(w.Creator) {
			return violation(10, "webhook %.64q has the creator %.64q", id, w.Creator)
		}
	}
	for _, d := range sorted.All(cat.deliveries) {
		w, h := sorted.Get(cat.webhooks, d.Webhook), sorted.Get(cat.byIncarnation, d.Hunt)
		if w == nil || h == nil || !w.covers(h) {
			return violation(7, "webhook %.64q does not cover incarnation %d", d.Webhook, d.Hunt)
		}
	}

	rebuilt := *cat
	rebuilt.buildWebhookIndexes()
	got, want := &cat.webhookIndexes, &rebuilt.webhookIndexes
	sameGroups := isIndex(got.byScope, cat.webhooks, scopeKey) && isIndex(got.byCreator, cat.webhooks, creatorKey)
	sameClasses := sameKeys(got.inUse, want.inUse) && sameKeys(got.pending, want.pending)
	if !sameGroups || !sameClasses || !isIndex(got.awake, cat.deliveries, awakeKey) {
		return violation(11, "an index differs from the webhooks")
	}
	return nil
}

func sameKeys(a, b sorted.Map[string, Webhook]) bool {
	return slices.EqualFunc(sorted.Values(a), sorted.Values(b), func(v, w Webhook) bool { return v.ID == w.ID })
}

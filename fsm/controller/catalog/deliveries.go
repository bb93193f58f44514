package catalog

import (
	"bytes"
	"fmt"
	"iter"

	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/feature"
)

// This file records how far each webhook has got in each hunt, and in which hunts it has more to send. A partition's
// leader wakes a delivery when its hunt has new events. The controller's leader sends them, and lets the delivery rest
// again. cluster/hunt/webhook/DESIGN.md describes the protocol.

// DeliveriesLevel is the feature level from which deliveries are stored. Below it, every webhook polls its hunt, and
// counts toward the limits even if that hunt is closed.
const DeliveriesLevel feature.Level = 7

// Delivery is the state of one webhook in one hunt. A webhook of a series has none for a run without events.
type Delivery struct {
	Webhook string          `cbor:"1,keyasint,omitempty"`
	Hunt    fsm.Incarnation `cbor:"2,keyasint,omitempty"`
	Cursors []byte          `cbor:"3,keyasint,omitempty"` // opaque; empty until they are first saved
	// Woken is the state's version at the latest WakeWebhooks, or 0 while the delivery rests.
	Woken uint64 `cbor:"4,keyasint,omitempty"`
	Mark  uint64 `cbor:"5,keyasint,omitempty"` // that of the latest Wake
}

// FeatureLevel implements feature.Leveled.
func (*Delivery) FeatureLevel() feature.Level { return 7 }

func deliveryKey(webhook string, hunt fsm.Incarnation) string {
	return sorted.GroupKey(webhook, fmt.Sprint(uint64(hunt)))
}

func (d *Delivery) key() string   { return deliveryKey(d.Webhook, d.Hunt) }
func awakeKey(d *Delivery) string { return keyIf(d.Woken != 0, d.key()) }

// Delivery returns the state of a webhook in a hunt. If none is stored, only its Webhook and Hunt are set.
func (cat *Catalog) Delivery(webhook string, hunt fsm.Incarnation) Delivery {
	if d := sorted.Get(cat.deliveries, deliveryKey(webhook, hunt)); d != nil {
		return *d
	}
	return Delivery{Webhook: webhook, Hunt: hunt}
}

// AwakeDeliveries yields the deliveries of a webhook whose hunts may have events to send.
//
// A webhook that was added below DeliveriesLevel has no stored delivery at first, so it is unknown whether its hunt has
// such events. That delivery is yielded too, and its Woken is 0.
func (cat *Catalog) AwakeDeliveries(w *Webhook) iter.Seq[Delivery] {
	if w.Series == "" && sorted.Get(cat.deliveries, deliveryKey(w.ID, w.Hunt)) == nil {
		return func(yield func(Delivery) bool) { yield(cat.Delivery(w.ID, w.Hunt)) }
	}
	return groupCopies(sorted.Group(cat.webhookIndexes.awake, w.ID, ""))
}

// PendingWebhooks yields the webhooks that have AwakeDeliveries.
func (cat *Catalog) PendingWebhooks() iter.Seq[Webhook] {
	return cat.PendingWebhooksSince(new(Catalog))
}

// PendingWebhooksSince yields the PendingWebhooks that have changed or been woken since an earlier catalog. Its cost
// follows the changes in between.
func (cat *Catalog) PendingWebhooksSince(earlier *Catalog) iter.Seq[Webhook] {
	return groupCopies(sorted.Difference(cat.webhookIndexes.pending, earlier.webhookIndexes.pending))
}

// setDelivery stores a delivery. The caller must then call classifyWebhook or setWebhook, as after dropDelivery.
func (t *Tx) setDelivery(d *Delivery) {
	old := sorted.Get(t.deliveries, d.key())
	t.deliveries = sorted.With(t.deliveries, d.key(), d)
	t.webhookIndexes.awake = sorted.Reindex(t.webhookIndexes.awake, awakeKey, old, d)
}

func (t *Tx) dropDelivery(key string) {
	t.deliveries = sorted.Without(t.deliveries, key)
	t.webhookIndexes.awake = sorted.Without(t.webhookIndexes.awake, key)
}

// WakeWebhooks wakes the deliveries of all webhooks in some hunts. It ignores a hunt that has been deleted.
type WakeWebhooks struct {
	Hunts []Wake `cbor:"1,keyasint,omitempty"`
}

// Wake reports that a hunt has new events.
type Wake struct {
	Hunt fsm.Incarnation `cbor:"1,keyasint,omitempty"`
	// Mark identifies the state of the hunt in the partition that has the events. It is opaque.
	Mark uint64 `cbor:"2,keyasint,omitempty"`
}

// Kind implements Command.
func (*WakeWebhooks) Kind() command.Kind { return command.Kind{Number: 190} }

// FeatureLevel implements feature.Leveled.
func (*WakeWebhooks) FeatureLevel() feature.Level { return 7 }

func (c *WakeWebhooks) apply(t *Tx) (res Result) {
	for _, wake := range c.Hunts {
		h := sorted.Get(t.byIncarnation, wake.Hunt)
		if h == nil {
			continue
		}
		for _, w := range t.WebhooksOf(h) {
			d := t.Delivery(w.ID, wake.Hunt)
			d.Woken = t.table.Version()
			d.Mark = wake.Mark
			t.setDelivery(&d)
			t.classifyWebhook(w.ID)
			res.Changed = true
		}
	}
	return res
}

// SetWebhookProgress records how far a webhook's events have been delivered, so that another node can continue. It
// returns NotFound if the webhook does not exist.
type SetWebhookProgress struct {
	ID       string `cbor:"1,keyasint,omitempty"`
	Progress []byte `cbor:"2,keyasint,omitempty"` // replaces Webhook.Progress

	Hunts []HuntProgress `cbor:"3,keyasint,omitempty" level:"7"` // a hunt that the webhook does not cover is ignored
	Stop  bool           `cbor:"4,keyasint,omitempty" level:"7"` // sets Webhook.Stopped
}

// HuntProgress updates a Delivery.
type HuntProgress struct {
	Hunt    fsm.Incarnation `cbor:"1,keyasint,omitempty"`
	Cursors []byte          `cbor:"2,keyasint,omitempty"`
	// Woken is Delivery.Woken from before the latest read of the hunt. If Finished is set, that read found no events
	// after Cursors. The delivery then rests, unless it has been woken again since.
	Finished bool   `cbor:"3,keyasint,omitempty"`
	Woken    uint64 `cbor:"4,keyasint,omitempty"`
}

// Kind implements Command.
func (*SetWebhookProgress) Kind() command.Kind { return command.Kind{Number: 28} }

func (c *SetWebhookProgress) apply(t *Tx) Result {
	errTooLarge := fsm.Errorf(fsm.TooLarge, "the webhook's progress is too large")
	w, exists := t.Webhook(c.ID)
	switch {
	case !exists:
		return rejected(errNoWebhook(c.ID))
	case len(c.Progress) > MaxWebhookProgress:
		return rejected(errTooLarge)
	case bytes.Equal(w.Progress, c.Progress) && len(c.Hunts) == 0 && !c.Stop:
		return Result{}
	}

	for _, p := range c.Hunts {
		if len(p.Cursors) > MaxWebhookProgress {
			return rejected(errTooLarge)
		}
		if h := sorted.Get(t.byIncarnation, p.Hunt); h == nil || !w.covers(h) {
			continue
		}
		d := t.Delivery(w.ID, p.Hunt)
		d.Cursors = p.Cursors
		if p.Finished && p.Woken == d.Woken {
			d.Woken = 0
		} else if p.Woken == 0 { // the hunt was polled so far; see AwakeDeliveries
			d.Woken = t.table.Version()
		}
		t.setDelivery(&d)
	}

	w.Progress = c.Progress
	w.Stopped = w.Stopped || c.Stop
	t.setWebhook(w.ID, &w)
	return Result{Changed: true}
}

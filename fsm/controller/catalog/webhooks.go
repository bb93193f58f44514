package catalog

import (
	"bytes"
	"fmt"
	"iter"
	"slices"

	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/feature"
)

// Limits of webhooks. Exceeding a limit is TooLarge.
const (
	MaxHuntWebhooks    = 10        // of one run, and as many again for all runs of its series
	MaxWebhooks        = 200       // of all hunts without an owner, unless they are closed; one node delivers them all
	MaxWebhookConfig   = 4 << 10   // bytes
	MaxWebhookProgress = 128 << 10 // bytes; likewise for the cursors of a Delivery
)

// Webhook is a subscription to the events of one hunt, or of all runs of a series. It is removed with the last hunt
// that it covers, and with its creator.
type Webhook struct {
	ID       string          `cbor:"1,keyasint,omitempty"`
	Hunt     fsm.Incarnation `cbor:"2,keyasint,omitempty"` // 0 if Series is set
	Config   []byte          `cbor:"3,keyasint,omitempty"` // opaque and immutable; it holds secrets
	Progress []byte          `cbor:"4,keyasint,omitempty"` // opaque
	// Creator is the ID of the token that created the webhook or has taken it over. It is empty for a key token.
	Creator string `cbor:"5,keyasint,omitempty"`

	Series  fsm.HuntID `cbor:"6,keyasint,omitempty" level:"7"` // see Hunt.Series
	Stopped bool       `cbor:"7,keyasint,omitempty" level:"7"` // by its receiver, until a TakeOverWebhook
}

// Format prints the webhook without its configuration.
func (w Webhook) Format(s fmt.State, _ rune) {
	fmt.Fprintf(s, "webhook %q of incarnation %d", w.ID, w.Hunt)
}

// covers reports whether the webhook gets the events of a hunt.
func (w *Webhook) covers(h *Hunt) bool { return w.Hunt == h.Incarnation || w.Series == h.Series() }

// scope identifies what the webhook covers. No hunt's id contains a slash.
func (w *Webhook) scope() string {
	if w.Series != "" {
		return string(w.Series)
	}
	return fmt.Sprintf("/%d", w.Hunt)
}

// Webhooks returns the webhooks of all hunts, ordered by ID. It is for backups and tests: closed hunts keep their
// webhooks, so no request or periodic task may call it. The bytes of a returned webhook must never be modified.
func (cat *Catalog) Webhooks() []Webhook { return sorted.Values(cat.webhooks) }

// HasWebhooks reports whether any hunt has a webhook.
func (cat *Catalog) HasWebhooks() bool { return sorted.Len(cat.webhooks) > 0 }

// Webhook returns a webhook by ID.
func (cat *Catalog) Webhook(id string) (Webhook, bool) { return sorted.Lookup(cat.webhooks, id) }

// WebhooksOf returns the webhooks that cover a hunt: its own, and then the webhooks of its series.
func (cat *Catalog) WebhooksOf(h *Hunt) []Webhook {
	own, ofSeries := Webhook{Hunt: h.Incarnation}, Webhook{Series: h.Series()}
	return slices.Concat(cat.siblings(&own), cat.siblings(&ofSeries))
}

// siblings returns the stored webhooks that cover the same hunts as w.
func (cat *Catalog) siblings(w *Webhook) []Webhook {
	return slices.Collect(groupCopies(sorted.Group(cat.webhookIndexes.byScope, w.scope(), "")))
}

// WebhooksCreatedBy yields the webhooks whose Creator is a token.
func (cat *Catalog) WebhooksCreatedBy(token string) iter.Seq[Webhook] {
	return groupCopies(sorted.Group(cat.webhookIndexes.byCreator, token, ""))
}

// WebhooksAddedSince returns the IDs of the webhooks that an earlier catalog lacks. Its cost follows the changes in
// between.
func (cat *Catalog) WebhooksAddedSince(earlier *Catalog) map[string]bool {
	added := map[string]bool{}
	for w := range sorted.Difference(cat.webhooks, earlier.webhooks) {
		if old := sorted.Get(earlier.webhooks, w.ID); old == nil || !bytes.Equal(old.Config, w.Config) {
			added[w.ID] = true
		}
	}
	return added
}

// WebhookHunt returns a hunt that a webhook covers, and so its owner. The hunt is closed only if all of them are.
func (cat *Catalog) WebhookHunt(w *Webhook) (h Hunt, exists bool) {
	if w.Series == "" {
		return cat.HuntByIncarnation(w.Hunt)
	}

	first, exists := cat.Hunt(w.Series)
	if !exists || first.closed() {
		for later := range sorted.Group(cat.huntIndexes[laterRunsClosedLast], w.Series, "") {
			return *later, true
		}
	}
	return first, exists
}

func (h *Hunt) closed() bool { return h.State == "closed" }

// closedLastKey orders the later runs of a series so that the closed runs come last.
func closedLastKey(h *Hunt) string {
	if h.closed() {
		return sorted.GroupKey(h.Run.Series, "1"+h.ID)
	}
	return sorted.GroupKey(h.Run.Series, "0"+h.ID)
}

// AddWebhook stores a webhook. If its ID exists, the command is a no-op. Webhook.Hunt must always be set. With
// Webhook.Series it is any run of that series, and is not stored.
type AddWebhook struct {
	Webhook Webhook `cbor:"1,keyasint,omitempty"`
}

// Kind implements Command.
func (*AddWebhook) Kind() command.Kind { return command.Kind{Number: 26} }

func (c *AddWebhook) apply(t *Tx) Result {
	w := c.Webhook
	h := sorted.Get(t.byIncarnation, w.Hunt)
	switch {
	case !fsm.ValidID(w.ID):
		return reject(fsm.Invalid, "invalid webhook id")
	case len(w.Config) > MaxWebhookConfig || len(w.Progress) > MaxWebhookProgress:
		return reject(fsm.TooLarge, "the webhook is too large")
	case h == nil || (w.Series != "" && w.Series != h.Series()):
		return reject(fsm.NotFound, "the hunt has been deleted")
	case !t.validCreator(w.Creator) || t.lostHunt(w.Creator, h):
		return rejected(errRevoked)
	case sorted.Get(t.webhooks, w.ID) != nil:
		return Result{} // a retry
	case len(t.siblings(&w)) >= MaxHuntWebhooks:
		return reject(fsm.TooLarge, "a hunt can have %d webhooks: delete one first", MaxHuntWebhooks)
	}
	if err := t.checkWebhookLimit(&w, h.Owner); err != nil {
		return rejected(err)
	}

	if w.Series != "" {
		w.Hunt = 0
	} else if t.table.Level() >= DeliveriesLevel {
		t.setDelivery(&Delivery{Webhook: w.ID, Hunt: w.Hunt}) // without it, the hunt would be polled
	}
	t.setWebhook(w.ID, &w)
	return Result{Created: true, Changed: true}
}

func errNoWebhook(id string) *fsm.Error {
	return fsm.Errorf(fsm.NotFound, "there is no webhook %.64q", id)
}

// RemoveWebhook removes a webhook, or returns NotFound.
type RemoveWebhook struct {
	ID string `cbor:"1,keyasint,omitempty"`
}

// Kind implements Command.
func (*RemoveWebhook) Kind() command.Kind { return command.Kind{Number: 27} }

func (c *RemoveWebhook) apply(t *Tx) Result {
	if sorted.Get(t.webhooks, c.ID) == nil {
		return rejected(errNoWebhook(c.ID))
	}
	t.dropWebhook(c.ID)
	return Result{Changed: true}
}

// TakeOverWebhook makes a token the Creator of a webhook, which then outlives the previous token, and clears
// Webhook.Stopped. It returns Forbidden unless both tokens have the same Token.Owner.
type TakeOverWebhook struct {
	ID      string `cbor:"1,keyasint,omitempty"`
	Creator string `cbor:"2,keyasint,omitempty"`
}

// Kind implements Command.
func (*TakeOverWebhook) Kind() command.Kind { return command.Kind{Number: 191} }

// FeatureLevel implements feature.Leveled.
func (*TakeOverWebhook) FeatureLevel() feature.Level { return 7 }

func (c *TakeOverWebhook) apply(t *Tx) Result {
	w, exists := t.Webhook(c.ID)
	previous, _ := t.Token(w.Creator)
	next, _ := t.Token(c.Creator)
	switch {
	case !exists:
		return rejected(errNoWebhook(c.ID))
	case !t.validCreator(c.Creator):
		return rejected(errRevoked)
	case next.Owner != previous.Owner:
		return reject(fsm.Forbidden, "only a token of the owner that created this webhook can take it over")
	case w.Creator == c.Creator && !w.Stopped:
		return Result{}
	}

	w.Creator = c.Creator
	w.Stopped = false
	t.setWebhook(w.ID, &w)
	return Result{Changed: true}
}

// dropWebhook removes a webhook with its deliveries.
func (t *Tx) dropWebhook(id string) {
	for d := range sorted.Group(t.deliveries, id, "") {
		t.dropDelivery(d.key())
	}
	t.setWebhook(id, nil)
}

// detachWebhooks removes what the webhooks keep for a hunt that has just been deleted, and the webhooks that covered
// no other hunt.
func (t *Tx) detachWebhooks(deleted *Hunt) {
	for _, w := range t.WebhooksOf(deleted) {
		if _, coversOthers := t.WebhookHunt(&w); coversOthers {
			t.dropDelivery(deliveryKey(w.ID, deleted.Incarnation))
			t.classifyWebhook(w.ID)
		} else {
			t.dropWebhook(w.ID)
		}
	}
}

package hunt

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/query"
	"cairn/cluster/hunt/webhook"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Webhooks manages a hunt's webhooks. Its operations need AccessOrganize and a fresh session.
type Webhooks struct{ *Session }

// Webhooks returns the session's operations on webhooks.
func (s *Session) Webhooks() Webhooks { return Webhooks{s} }

// Add subscribes a URL to the given types of event, or to all of them, once per idempotency key.
func (s Webhooks) Add(
	ctx context.Context, key, url string, types []string,
) (w *webhook.Webhook, created bool, err error) {
	if err := s.require(AccessOrganize); err != nil {
		return nil, false, err
	}
	if err := s.service.hooks.webhooks.Sender.CheckURL(url); err != nil {
		return nil, false, invalid("url", err.Error())
	}
	if types == nil {
		types = webhook.Types
	}
	types = slices.Compact(slices.Sorted(slices.Values(types)))
	if len(types) == 0 || slices.ContainsFunc(types, func(t string) bool {
		return !slices.Contains(webhook.Types, t)
	}) {
		return nil, false, invalid("events",
			"must be one or more of "+strings.Join(webhook.Types, ", ")+"; omit it for all")
	}
	id := sha256.Sum256(fmt.Append(nil, s.ref.Incarnation, " ", key))
	w = &webhook.Webhook{
		ID: hex.EncodeToString(id[:8]), URL: url, Types: types, Key: make([]byte, 32), Created: s.service.meta.Now(),
	}
	rand.Read(w.Key)
	w.Creator = s.req.Who.Token
	res, err := s.commit(ctx, "webhook.create", "webhook/"+w.ID, details(types...), &controller.AddWebhook{
		Webhook: w.Stored(s.store.cipher, s.hunt.Hunt),
	})
	if err != nil {
		return nil, false, err
	}
	if w, err = s.get(w.ID); err != nil {
		return nil, false, err
	}
	if w.URL != url || !slices.Equal(w.Types, types) {
		return nil, false, fsm.Errorf(fsm.KeyReused,
			"the Idempotency-Key was used for a different webhook; choose a new one")
	}
	return w, res.Created, nil
}

// List returns the hunt's webhooks, oldest first.
func (s Webhooks) List() (list []webhook.Webhook, err error) {
	if err := s.require(AccessOrganize); err != nil {
		return nil, err
	}
	for _, stored := range s.service.meta.State().Webhooks() {
		if stored.Hunt == s.ref.Incarnation {
			w, err := webhook.Decode(s.store.cipher, stored)
			if err != nil {
				return nil, err
			}
			if creator, _ := s.service.meta.State().Token(w.Creator); creator.Expired(s.service.meta.Now()) {
				w.Failure = "the token that created this webhook has expired; delete the webhook and add it again"
				w.FailingSince = creator.Expires
			}
			list = append(list, *w)
		}
	}
	slices.SortStableFunc(list, func(a, b webhook.Webhook) int { return int(a.Created - b.Created) })
	return list, nil
}

func (s Webhooks) get(id string) (*webhook.Webhook, error) {
	list, err := s.List()
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(list, func(w webhook.Webhook) bool { return w.ID == id }); i >= 0 {
		return &list[i], nil
	}
	return nil, fsm.Errorf(fsm.NotFound, "the hunt has no webhook %.64q", id)
}

// Remove ends a subscription. A request that is under way may still arrive.
func (s Webhooks) Remove(ctx context.Context, id string) error {
	if _, err := s.get(id); err != nil {
		return err
	}
	_, err := s.commit(ctx, "webhook.delete", "webhook/"+id, "", &controller.RemoveWebhook{ID: id})
	return err
}

// WebhooksByCreator counts the webhooks of all hunts by the id of the token that created them.
func (s *Service) WebhooksByCreator() map[string]int {
	counts := map[string]int{}
	for _, w := range s.meta.State().Webhooks() {
		counts[w.Creator]++
	}
	return counts
}

// milestones is the webhook.Source. It reads any replica, so that polling an idle hunt adds
// nothing to the logs.
func (s *Store) milestones(ctx context.Context, h fsm.HuntRef, after webhook.Cursors) ([]view.Milestones, error) {
	read := func(c engine.Consistency) ([]view.Milestones, error) {
		pages, _, err := query.All(ctx, s.engine, view.Scope{Hunt: h}, c,
			view.ListMilestones{Cursors: after, Limit: webhook.PageSize})
		return slices.Concat(pages...), err
	}
	pages, err := read(engine.Stale)
	if err != nil {
		return nil, err
	}
	ticked := false
	for _, p := range pages {
		if p.Waiting != "" {
			tick := &game.Tick{Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: p.Waiting}}
			_, _, err := propose[game.Tick](ctx, s.engine, admission.Bulk, tick)
			ticked = ticked || err == nil // otherwise the next poll tries again
		}
	}
	if ticked {
		return read(engine.Default)
	}
	return pages, nil
}

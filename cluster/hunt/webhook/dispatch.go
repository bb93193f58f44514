package webhook

import (
	"context"
	"fmt"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

const (
	// PageSize is the number of milestones that one round reads for each cursor.
	PageSize = 100

	maxParallel  = 8 // requests to one receiver
	pollInterval = 500 * time.Millisecond
	idleInterval = 2 * time.Second // of polls after idleAfter without an event
	idleAfter    = 10 * time.Minute
	maxBackoff   = time.Minute
	saveInterval = time.Second // the least time between two saves of one webhook's progress
	// After pageTime, the rest of a page is left to the next round, so that progress is saved.
	pageTime    = 5 * time.Second
	callTimeout = 10 * time.Second
)

// Maintain starts the deliveries that are not running. Each ends with ctx, its webhook or the
// node's leadership.
func (s *Service) Maintain(ctx context.Context) {
	if !s.meta.Leads() {
		return
	}
	for _, stored := range s.meta.State().Webhooks() {
		entry, _ := s.meta.State().HuntByIncarnation(stored.Hunt)
		if entry.InTrash() {
			continue
		}
		if _, running := s.running.LoadOrStore(stored.ID, true); running {
			continue
		}
		s.engine.Go(ctx, entry.ID, func(ctx context.Context) {
			defer s.running.Delete(stored.ID)
			if w, err := Decode(s.cipher, stored); err != nil {
				s.log.Error("cannot deliver a webhook", "err", err)
			} else {
				h, _ := s.hunt(w)
				engine.Completes(s.log, h.ID, func() { s.run(ctx, w) }) // after a panic, Maintain starts it again
			}
		})
	}
}

// hunt returns the hunt of a webhook. It returns false once this node must stop delivering: the webhook is gone,
// its creator's token has expired, its hunt's owner may send none, or the node no longer leads the controller.
func (s *Service) hunt(w *Webhook) (catalog.Hunt, bool) {
	state := s.meta.State()
	if creator, ok := state.Token(w.Creator); ok && creator.Expired(s.meta.Now()) {
		return catalog.Hunt{}, false
	}
	for _, stored := range state.Webhooks() {
		if stored.ID == w.ID && stored.Creator == w.Creator && s.meta.Leads() {
			h, exists := state.HuntByIncarnation(stored.Hunt)
			return h, exists && state.MaySendWebhooks(h.Owner)
		}
	}
	return catalog.Hunt{}, false
}

// run delivers a webhook's events in rounds, for as long as this node is responsible for it.
func (s *Service) run(ctx context.Context, w *Webhook) {
	var backoff time.Duration
	var savedAt time.Time
	for saved := w.Progress; ctx.Err() == nil; {
		hunt, ok := s.hunt(w)
		if !ok {
			return
		}
		if hunt.InTrash() { // if the hunt is restored, delivery continues from here
			if w.Delivered != saved.Delivered {
				s.save(ctx, w)
			}
			return
		}
		more, failed := s.round(ctx, w, fsm.HuntRef{ID: hunt.ID, Incarnation: hunt.Incarnation})

		// Each save is a command of the controller, so saves are spaced out. Cursors also advance over events of
		// other types, which is not worth one: the next leader would just skip those events again.
		changed := w.Delivered != saved.Delivered || w.Failure != saved.Failure
		if changed && time.Since(savedAt) >= saveInterval && s.save(ctx, w) {
			saved = w.Progress
			savedAt = time.Now()
		}

		if failed {
			backoff = min(max(2*backoff, time.Second), maxBackoff)
		} else {
			backoff = 0
		}

		wait := pollInterval
		switch {
		case failed:
			wait = backoff
		case more:
			continue
		case s.meta.Now().Std().Sub(max(w.Created, w.DeliveredAt).Std()) > idleAfter:
			wait = idleInterval
		}
		delay.Sleep(ctx, wait)
	}
}

// save stores w.Progress in the controller, and reports whether that is confirmed.
func (s *Service) save(ctx context.Context, w *Webhook) bool {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	_, err := s.meta.Propose(ctx, &catalog.SetWebhookProgress{ID: w.ID, Progress: wire.Marshal(w.Progress)})
	return err == nil
}

// round delivers one page of each range and updates w.Progress. It reports whether more events
// may be ready, and whether the receiver failed.
func (s *Service) round(ctx context.Context, w *Webhook, hunt fsm.HuntRef) (more, failed bool) {
	readCtx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	w.startBy(s.meta.Now())
	pages, err := s.read(readCtx, w, hunt, w.Cursors, engine.Stale)
	if err != nil {
		s.log.Debug("failed to read a webhook's events; will retry", "hunt", hunt.ID, "webhook", w.ID, "err", err)
		return false, false
	}

	// The ranges are independent, so a failure in one does not cancel the others.
	results := make([]pageResult, len(pages))
	var g engine.Group
	g.SetLimit(maxParallel)
	for i := range pages {
		g.Go(ctx, func() error {
			results[i] = s.deliver(ctx, w, hunt, &pages[i])
			return results[i].err
		})
	}
	err = g.Wait(ctx)

	for i, r := range results {
		w.Cursors = w.Cursors.Advance(pages[i].Slots, r.after)
		more = more || len(pages[i].List) > 0
		w.Delivered += r.delivered
		if r.delivered > 0 {
			w.DeliveredAt = s.meta.Now()
		}
	}

	if err == nil {
		w.Failure = ""
		w.FailingSince = 0
		return more, false
	}
	if w.Failure == "" { // only the first of a series of failures is logged
		s.log.Warn("failed to deliver a webhook; will retry", "hunt", hunt.ID, "webhook", w.ID, "err", err)
		w.FailingSince = s.meta.Now()
	}
	w.Failure = fmt.Sprintf("%.200s", err)
	return more, true
}

// pageResult is the outcome of delivering a page.
type pageResult struct {
	after     view.Cursor
	delivered uint64
	err       error
}

// deliver sends the events of a page in order, until one fails. The cursor advances only over whole milestones, so
// if one has several events, a retry may repeat the earlier ones.
func (s *Service) deliver(ctx context.Context, w *Webhook, hunt fsm.HuntRef, page *view.Milestones) pageResult {
	r := pageResult{after: w.Cursors.At(page.Slots.First)}
	deadline := time.Now().Add(pageTime)
	for i := range page.List {
		if _, ok := s.hunt(w); !ok || time.Now().After(deadline) {
			return r
		}
		for _, e := range w.events(hunt, &page.List[i]) {
			if r.err = s.sender.send(ctx, w, e, time.Now()); r.err != nil {
				return r
			}
			r.delivered++
		}
		r.after = page.List[i].Cursor
	}
	r.after = page.Next
	return r
}

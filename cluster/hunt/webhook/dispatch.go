package webhook

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/wire"
)

// This file decides when the controller's leader reads which hunt of a webhook, and saves the progress.

const (
	pollInterval = 500 * time.Millisecond // between two reads of a hunt that is awake, after one that found nothing
	busyInterval = 100 * time.Millisecond // likewise, after a read that found less than a page
	scanInterval = 10 * time.Millisecond  // from the end of a pass until all hunts are checked for due work
	minBackoff   = time.Second
	maxBackoff   = time.Minute
	saveInterval = time.Second // the least time between two saves of one webhook's progress
	callTimeout  = 10 * time.Second
)

// dispatcher delivers one webhook, in up to maxParallel hunts at a time. Only its own goroutine uses its fields, except
// for the fields that never change.
type dispatcher struct {
	*Service
	stored   catalog.Webhook // when the dispatcher started
	webhook  *Webhook        // its Progress never changes
	owner    string          // of its hunts
	receiver *receiver
	ended    chan *feed // gets each feed whose pass has ended

	feeds  map[fsm.Incarnation]*feed
	queue  []*feed // feeds that were due at the last scan, the longest wait first
	busy   int     // running passes
	scanAt time.Time

	failed  map[*feed]bool // the feeds whose next event the receiver has rejected
	backoff time.Duration  // 0 after a delivery
	retryAt time.Time      // of the failed feeds

	progress, saved Progress
	unsaved         map[fsm.Incarnation]catalog.HuntProgress
	saveAt          time.Time
}

// deliver runs the dispatcher of a webhook until all its deliveries rest, or this node must stop sending. A signal on
// woken makes it look for more deliveries.
func (s *Service) deliver(ctx context.Context, id string, woken <-chan struct{}) {
	st := s.meta.State()
	stored, exists := st.Webhook(id)
	if !exists {
		return
	}
	w, err := Decode(s.cipher, stored)
	if err != nil {
		s.log.Error("cannot deliver a webhook", "err", err)
		return
	}

	h, _ := st.WebhookHunt(&stored)
	d := &dispatcher{
		Service:  s,
		stored:   stored,
		webhook:  w,
		owner:    h.Owner,
		receiver: s.newReceiver(w, h.Owner),
		ended:    make(chan *feed, maxParallel),
		feeds:    map[fsm.Incarnation]*feed{},
		failed:   map[*feed]bool{},
		progress: w.Progress,
		saved:    w.Progress,
		unsaved:  map[fsm.Incarnation]catalog.HuntProgress{},
	}
	d.run(ctx, woken)

	for d.busy > 0 {
		d.finishPass(<-d.ended)
	}
	if d.leads() && d.hasUnsaved() {
		d.save(ctx)
	}
}

func (d *dispatcher) run(ctx context.Context, woken <-chan struct{}) {
	for ctx.Err() == nil && d.active() {
		if d.hasUnsaved() && !time.Now().Before(d.saveAt) {
			d.save(ctx)
		}
		d.startPasses(ctx)
		if len(d.feeds) == 0 && !d.hasUnsaved() && d.receiver.pause() == 0 {
			return
		}

		wait := maxBackoff
		if d.busy < maxParallel {
			wait = min(wait, time.Until(later(d.scanAt, d.blockedUntil())))
		}
		if d.hasUnsaved() {
			wait = min(wait, time.Until(d.saveAt))
		}
		select {
		case f := <-d.ended:
			d.finishPass(f)
		case <-woken:
			d.scanAt = time.Time{}
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
}

// leads reports whether this node leads the controller, and the webhook exists. A webhook that was deleted and added
// again has the same id, but another signing key.
func (d *dispatcher) leads() bool {
	current, exists := d.meta.State().Webhook(d.stored.ID)
	return exists && bytes.Equal(current.Config, d.stored.Config) && d.meta.Leads()
}

// active reports whether this node may still send the webhook's events. It is safe for concurrent use.
func (d *dispatcher) active() bool {
	st := d.meta.State()
	current, _ := st.Webhook(d.stored.ID)
	return d.leads() && d.mayDeliver(st, &current) && !d.receiver.isGone()
}

// blockedUntil returns the time before which no pass may start. A few hunts with an event that the receiver rejects do
// not delay the other hunts. With many, the receiver is probably down, and reading more hunts would only load them.
func (d *dispatcher) blockedUntil() (t time.Time) {
	if pause := d.receiver.pause(); pause > 0 {
		t = time.Now().Add(pause)
	}
	if len(d.failed) >= maxParallel {
		t = later(t, d.retryAt)
	}
	return t
}

// dueAt returns when a feed's next pass may start, unless all passes are blocked.
func (d *dispatcher) dueAt(f *feed) time.Time {
	if d.failed[f] {
		return later(f.next, d.retryAt)
	}
	return f.next
}

// startPasses starts as many of the due passes as it may.
func (d *dispatcher) startPasses(ctx context.Context) {
	for d.busy < maxParallel && !time.Now().Before(d.blockedUntil()) {
		if len(d.queue) == 0 && !time.Now().Before(d.scanAt) {
			d.scan()
		}
		if len(d.queue) == 0 {
			return
		}
		f := d.queue[0]
		d.queue = d.queue[1:]

		// Since the scan, the feed may have come to rest, or another failure may have postponed its retry.
		if d.feeds[f.hunt.Incarnation] != f || time.Now().Before(d.dueAt(f)) {
			d.scanSoon()
			continue
		}
		f.busy = true
		d.busy++
		d.engine.Go(ctx, f.hunt.ID, func(ctx context.Context) { // in the turns of the hunt's tenant
			defer func() { d.ended <- f }()
			f.last = outcome{wait: maxBackoff}
			engine.Completes(d.log, f.hunt.ID, func() { f.last = d.pass(ctx, f) })
		})
	}
}

func (d *dispatcher) scanSoon() { d.scanAt = earlier(d.scanAt, time.Now().Add(scanInterval)) }

// scan brings the feeds up to date with the controller's state, and queues the due feeds.
func (d *dispatcher) scan() {
	st := d.meta.State()
	for delivery := range st.AwakeDeliveries(&d.stored) {
		entry, exists := st.HuntByIncarnation(delivery.Hunt)
		if d.feeds[delivery.Hunt] != nil || !exists || !readable(&entry) {
			continue
		}
		after, err := d.webhook.cursorsIn(&entry, delivery)
		if err != nil {
			d.log.Error("cannot deliver a webhook", "hunt", entry.ID, "err", err)
			continue
		}
		d.feeds[delivery.Hunt] = &feed{hunt: compiled.RefOf(&entry), after: after, next: time.Now()}
	}

	now := time.Now()
	d.scanAt = now.Add(maxBackoff)
	for hunt, f := range d.feeds {
		entry, exists := st.HuntByIncarnation(hunt)
		_, unsaved := d.unsaved[hunt]
		switch due := d.dueAt(f); {
		case f.busy:
		case !exists || !readable(&entry):
			if !unsaved { // if the hunt leaves the trash, a new feed continues from the stored cursors
				d.forget(f)
			}
		case due.After(now):
			d.scanAt = earlier(d.scanAt, due)
		default:
			d.queue = append(d.queue, f)
		}
	}
	slices.SortFunc(d.queue, func(a, b *feed) int { return a.next.Compare(b.next) })
}

func readable(h *catalog.Hunt) bool { return !h.InTrash() && !h.Restoring }

func (d *dispatcher) forget(f *feed) {
	delete(d.feeds, f.hunt.Incarnation)
	delete(d.failed, f)
	if len(d.feeds) == 0 {
		d.clearFailure()
	}
}

// finishPass takes over the outcome of a feed's pass.
func (d *dispatcher) finishPass(f *feed) {
	f.busy = false
	f.next = time.Now().Add(f.last.wait)
	d.busy--
	d.scanSoon()

	if f.last.delivered > 0 {
		d.progress.Delivered += f.last.delivered
		d.progress.DeliveredAt = d.meta.Now()
		d.backoff = 0
		d.retryAt = time.Time{}
	}
	switch {
	case f.last.failure != nil:
		d.noteFailure(f)
	case f.last.delivered > 0 || f.last.finished:
		delete(d.failed, f)
		// A stored failure may come from an earlier leader, and concern a hunt that has not had its turn yet.
		if len(d.failed) == 0 && (f.last.delivered > 0 || d.busy+len(d.queue) == 0) {
			d.clearFailure()
		}
	}

	if d.meta.State().Level() < catalog.DeliveriesLevel {
		d.progress.Cursors = slices.Clone(f.after)
		return
	}
	d.progress.RetryAt = d.receiver.retryAt()
	if f.last.read {
		d.unsaved[f.hunt.Incarnation] = catalog.HuntProgress{
			Hunt:     f.hunt.Incarnation,
			Cursors:  wire.Marshal(f.after),
			Finished: f.last.finished,
			Woken:    f.woken,
		}
	}
}

func (d *dispatcher) noteFailure(f *feed) {
	d.failed[f] = true

	// The passes that were running together fail together, and count as one attempt. A receiver that has said when to
	// retry needs no backoff.
	if now := time.Now(); !now.Before(d.retryAt) && d.receiver.pause() == 0 {
		d.backoff = min(max(2*d.backoff, minBackoff), maxBackoff)
		d.retryAt = now.Add(d.backoff)
	}

	if d.progress.Failure == "" {
		d.progress.FailingSince = d.meta.Now()
		if d.owner == "" {
			d.log.Warn("failed to deliver a webhook", "hunt", f.hunt.ID, "webhook", d.stored.ID, "err", f.last.failure)
		}
	}
	if !d.receiver.isGone() || errors.Is(f.last.failure, errGone) {
		d.progress.Failure = fmt.Sprintf("%.200s", f.last.failure)
	}
}

func (d *dispatcher) clearFailure() {
	d.progress.Failure = ""
	d.progress.FailingSince = 0
}

// hasUnsaved reports whether there is progress that is worth a command of the controller.
func (d *dispatcher) hasUnsaved() bool {
	p, saved := &d.progress, &d.saved
	changed := p.Delivered != saved.Delivered || p.Failure != saved.Failure || p.RetryAt != saved.RetryAt
	return changed || len(d.unsaved) > 0 || d.receiver.isGone()
}

// save stores the progress in the controller, and lets the finished deliveries rest. What does not fit into one
// command, or fails, is left to the next call.
func (d *dispatcher) save(ctx context.Context) {
	cmd := catalog.SetWebhookProgress{ID: d.stored.ID, Progress: wire.Marshal(d.progress), Stop: d.receiver.isGone()}
	size := 0
	for _, p := range d.unsaved {
		const overhead = 32 // bytes of the other fields
		if size += len(p.Cursors) + overhead; size > catalog.MaxWebhookProgress && len(cmd.Hunts) > 0 {
			break
		}
		cmd.Hunts = append(cmd.Hunts, p)
	}

	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	_, err := d.meta.Propose(ctx, &cmd)
	d.saveAt = time.Now().Add(saveInterval)
	if err != nil {
		return
	}

	d.saved = d.progress
	d.scanAt = time.Time{} // a delivery that was woken again does not rest, and needs a new feed
	for _, p := range cmd.Hunts {
		delete(d.unsaved, p.Hunt)
		if f := d.feeds[p.Hunt]; p.Finished && !f.busy {
			d.forget(f)
		}
	}
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

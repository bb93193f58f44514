package webhook

import (
	"context"
	"errors"
	"slices"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/timeline"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/view"
)

const (
	// PageSize is the number of milestones that one pass reads for each cursor.
	PageSize = 100
	// After passTime, the rest of a page is left to the next pass, so that progress is saved and other hunts follow.
	passTime = 5 * time.Second
)

// feed is a dispatcher's state in one hunt. A pass sends one page of the hunt's events.
type feed struct {
	hunt fsm.HuntRef
	busy bool      // a pass is running, which alone may use the fields from after on
	next time.Time // the earliest start of the next pass

	after timeline.Cursors
	woken uint64 // Delivery.Woken before the latest read
	// confirmed has the ids of the delivered events that follow the cursors. A cursor advances only over whole
	// milestones. With three events in a milestone, a receiver that takes two at a time would never get the third.
	confirmed []string
	// rejected is the event at which the latest pass failed, unless that pass delivered any. It is retried without a
	// read, so that a receiver that is down does not keep the hunt in memory.
	rejected *event
	last     outcome
}

// outcome is the result of a pass.
type outcome struct {
	read      bool // the pass has read the hunt
	finished  bool // no event follows the cursors
	delivered uint64
	failure   error         // of the receiver
	wait      time.Duration // until the next pass
}

// pass sends the next page of each of a hunt's ranges, and advances the feed's cursors.
func (d *dispatcher) pass(ctx context.Context, f *feed) (out outcome) {
	// Any change of the hunt wakes its delivery again. It may be an erasure, so the rejected event is then read anew.
	st := d.meta.State()
	woken := st.Delivery(d.stored.ID, f.hunt.Incarnation).Woken
	if f.rejected != nil && woken != 0 && woken == f.woken {
		if err := d.receiver.send(ctx, *f.rejected); err != nil {
			return outcome{failure: failureOf(err), wait: minBackoff}
		}
		f.confirmed = append(f.confirmed, f.rejected.id)
		out.delivered++
	}
	f.rejected = nil

	// A delivery rests after a read that finds nothing, so that read must see the events for which it was woken.
	consistency := engine.Default
	if st.Level() < catalog.DeliveriesLevel {
		consistency = engine.Stale
	}
	readCtx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	f.after = d.webhook.startBy(f.after, d.meta.Now())
	pages, err := d.read(readCtx, d.webhook, f.hunt, f.after, consistency)
	out.wait = pollInterval
	if err != nil {
		d.log.Debug("failed to read a webhook's events", "hunt", f.hunt.ID, "webhook", d.stored.ID, "err", err)
		return out
	}
	f.woken = woken
	out.read = true
	out.finished = atEnd(pages) && consistency == engine.Default

	var confirmed []string
	for i, sent := range d.sendPages(ctx, f, pages) {
		f.after = f.after.Advance(pages[i].Slots, sent.after)
		confirmed = append(confirmed, sent.confirmed...)
		out.delivered += sent.delivered
		if sent.failure != nil && !errors.Is(out.failure, errGone) {
			out.failure = sent.failure
			f.rejected = sent.rejected
		}

		if n := len(pages[i].List); n >= PageSize {
			out.wait = 0
		} else if n > 0 {
			out.wait = min(out.wait, busyInterval)
		}
	}

	f.confirmed = confirmed
	if out.delivered > 0 {
		f.rejected = nil // the other ranges may have more to send
	}
	if out.failure != nil {
		out.wait = minBackoff
	}
	return out
}

// atEnd reports whether a read has found that no event follows its cursors.
func atEnd(pages []view.Milestones) bool {
	return !slices.ContainsFunc(pages, func(p view.Milestones) bool { return len(p.List) > 0 || p.Waiting != "" })
}

// sentPage is the result of sending a page.
type sentPage struct {
	after     view.Cursor
	confirmed []string // see feed.confirmed
	delivered uint64
	failure   error
	rejected  *event // set with failure
}

// sendPages sends pages concurrently. Their ranges are independent, so a failure in one does not cancel the others.
func (d *dispatcher) sendPages(ctx context.Context, f *feed, pages []view.Milestones) []sentPage {
	results := make([]sentPage, len(pages))
	deadline := time.Now().Add(passTime)
	var g engine.Group
	g.SetLimit(maxParallel)
	for i := range pages {
		g.Go(ctx, func() error {
			results[i] = d.sendPage(ctx, f, &pages[i], deadline)
			return nil
		})
	}
	_ = g.Wait(ctx) // no task returns an error
	return results
}

// sendPage sends the events of a page in order, until one is not confirmed or the deadline has passed.
func (d *dispatcher) sendPage(ctx context.Context, f *feed, page *view.Milestones, deadline time.Time) sentPage {
	sent := sentPage{after: f.after.At(page.Slots.First)}
	for i := range page.List {
		for _, e := range d.webhook.events(f.hunt, &page.List[i]) {
			if !slices.Contains(f.confirmed, e.id) {
				if time.Now().After(deadline) || !d.activeIn(f.hunt) {
					return sent
				}
				if err := d.receiver.send(ctx, e); err != nil {
					sent.failure = failureOf(err)
					sent.rejected = &e
					return sent
				}
				sent.delivered++
			}
			sent.confirmed = append(sent.confirmed, e.id)
		}
		sent.after = page.List[i].Cursor
		sent.confirmed = nil
	}
	sent.after = page.Next
	return sent
}

// activeIn is active for the events of one hunt, which may have been deleted during the pass.
func (d *dispatcher) activeIn(hunt fsm.HuntRef) bool {
	entry, exists := d.meta.State().HuntByIncarnation(hunt.Incarnation)
	return exists && readable(&entry) && d.active()
}

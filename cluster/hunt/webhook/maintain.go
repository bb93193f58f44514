package webhook

import (
	"context"
	"fmt"
	"iter"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/wire"
)

const (
	// watchInterval is the time between two looks at this node's changed hunts, and at the woken webhooks. It bounds
	// the rate of a node's WakeWebhooks commands.
	watchInterval = 200 * time.Millisecond
	// warnAfter is how long a receiver must have been failing for a warning. It spares a receiver's restart.
	warnAfter = 10 * time.Second
	// maxWarnings limits the webhooks that the status names.
	maxWarnings = 10
)

// Maintain starts the background work that is not running, which ends with ctx at the latest. A cluster without
// webhooks has no such work.
func (s *Service) Maintain(ctx context.Context) {
	st := s.meta.State()
	if st.HasWebhooks() && s.watching.CompareAndSwap(false, true) {
		s.engine.Go(ctx, "", func(ctx context.Context) {
			defer s.watching.Store(false)
			engine.Completes(s.log, "", func() { s.watch(ctx) })
		})
	}

	// A webhook can also become due without being woken: this node has become the leader, its hunt has left the trash,
	// or its owner may send again.
	s.dispatch(ctx, st, st.PendingWebhooks())
	s.warnings.Store(new(s.diagnose(st)))
}

// watch reports this node's changed hunts, and dispatches the webhooks that any node has woken.
func (s *Service) watch(ctx context.Context) {
	dispatched := s.meta.State()
	k := waker{Service: s, seen: new(catalog.Catalog), changed: map[huntPart]time.Time{}}
	for s.meta.State().HasWebhooks() {
		k.report(ctx)

		st := s.meta.State()
		s.dispatch(ctx, st, st.PendingWebhooksSince(dispatched.Catalog))
		dispatched = st

		if !delay.Sleep(ctx, watchInterval) {
			return
		}
	}
}

// dispatch starts a dispatcher for each of the webhooks that this node must deliver, or signals the running dispatcher.
func (s *Service) dispatch(ctx context.Context, st *controller.State, webhooks iter.Seq[catalog.Webhook]) {
	if !s.meta.Leads() {
		return
	}
	for stored := range webhooks {
		if s.mayDeliver(st, &stored) {
			s.signal(ctx, stored.ID)
		}
	}
}

// signal makes the dispatcher of a webhook look for work, and starts it if it is not running.
func (s *Service) signal(ctx context.Context, id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if woken, running := s.running[id]; running {
		select {
		case woken <- struct{}{}:
		default:
		}
		return
	}

	woken := make(chan struct{}, 1)
	s.running[id] = woken
	s.engine.Go(ctx, "", func(ctx context.Context) {
		for again := true; again; {
			engine.Completes(s.log, "", func() { s.deliver(ctx, id, woken) }) // after a panic, Maintain starts it again

			s.mu.Lock()
			if again = len(woken) > 0 && ctx.Err() == nil; again { // the signal came while it was ending
				<-woken
			} else {
				delete(s.running, id)
			}
			s.mu.Unlock()
		}
	})
}

// mayDeliver reports whether a webhook's events may be sent now.
func (s *Service) mayDeliver(st *controller.State, w *catalog.Webhook) bool {
	creator, _ := st.Token(w.Creator)
	h, exists := st.WebhookHunt(w)
	return exists && !inTrash(w, &h) && !w.Stopped && !creator.Expired(s.meta.Now()) && st.MaySendWebhooks(h.Owner)
}

// inTrash reports whether a webhook covers only h, and that is in the trash.
func inTrash(w *catalog.Webhook, h *catalog.Hunt) bool { return w.Series == "" && h.InTrash() }

// Warnings names the webhooks whose events do not reach their receivers. Only the controller's leader has any.
func (s *Service) Warnings() []engine.FailingWebhook {
	if warnings := s.warnings.Load(); warnings != nil {
		return *warnings
	}
	return nil
}

// diagnose computes the result of Warnings. It omits the hunts of owners: their receivers are not the operator's
// concern, and any owner could otherwise raise an alert.
func (s *Service) diagnose(st *controller.State) (warnings []engine.FailingWebhook) {
	if !s.meta.Leads() {
		return nil
	}

	for stored := range st.PendingWebhooks() {
		h, _ := st.WebhookHunt(&stored)
		var p Progress
		if h.Owner != "" || inTrash(&stored, &h) || wire.Unmarshal(stored.Progress, &p) != nil {
			continue
		}

		s.noteExpiry(st, stored.Creator, &p)
		lasts := p.Failure != "" && s.meta.Now()-p.FailingSince >= fsm.Time(warnAfter.Microseconds())
		if lasts || stored.Stopped {
			warnings = append(warnings, failureWarning(&stored, h.ID, &p))
		}
		if len(warnings) == maxWarnings {
			break
		}
	}
	return warnings
}

// failureWarning describes a failing webhook. It ignores hunt if the webhook covers a series.
func failureWarning(w *catalog.Webhook, hunt fsm.HuntID, p *Progress) engine.FailingWebhook {
	if w.Series != "" {
		return engine.FailingWebhook{Description: fmt.Sprintf(
			"Webhook %s for all runs of series %s has been failing since %v: %s.",
			w.ID, w.Series, p.FailingSince, p.Failure,
		)}
	}

	description := fmt.Sprintf(
		"Webhook %s of hunt %s has been failing since %v: %s.", w.ID, hunt, p.FailingSince, p.Failure,
	)
	return engine.FailingWebhook{Hunt: hunt, Description: description}
}

// noteExpiry makes p show a failure if the webhook's creator has expired.
func (s *Service) noteExpiry(st *controller.State, creator string, p *Progress) {
	if token, _ := st.Token(creator); token.Expired(s.meta.Now()) {
		p.Failure = "the token that created this webhook has expired; take it over with another token"
		p.FailingSince = token.Expires
	}
}

package webhook

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/message"
)

// maxParallel limits the concurrent requests of one webhook. Further requests wait.
const maxParallel = 8

var (
	errGone = message.Errorf("the receiver responded with status %d, which stops the webhook", http.StatusGone)
	// errPostponed means that an event must be sent later, although the receiver has not failed.
	errPostponed = errors.New("the event is postponed")
)

// failureOf returns an error of receiver.send, unless it is no failure.
func failureOf(err error) error {
	if errors.Is(err, errPostponed) {
		return nil
	}
	return err
}

// receiver sends the requests of one webhook, as far as its earlier responses allow. It is safe for concurrent use.
type receiver struct {
	service  *Service
	webhook  *Webhook
	owner    string
	requests chan struct{} // a semaphore

	mu          sync.Mutex
	gone        bool
	pausedUntil time.Time // from Retry-After
	resumesAt   fsm.Time  // pausedUntil in the cluster's time
	accepted    bool      // an event has been confirmed since the latest pause began
	limitsRate  bool      // an event had been confirmed between the latest pause and the pause before
}

func (s *Service) newReceiver(w *Webhook, owner string) *receiver {
	r := &receiver{service: s, webhook: w, owner: owner, requests: make(chan struct{}, maxParallel)}
	if left := w.RetryAt - s.meta.Now(); left > 0 { // an earlier leader was asked to wait
		r.pauseFor(min(time.Duration(left)*time.Microsecond, maxRetryAfter))
	}
	return r
}

// send makes at most one attempt. It returns errPostponed if the receiver has asked for a pause or for no more
// requests, or if ctx has ended.
func (r *receiver) send(ctx context.Context, e event) error {
	defer admission.Pause(ctx).Resume()
	select {
	case r.requests <- struct{}{}:
		defer func() { <-r.requests }()
	case <-ctx.Done():
		return errPostponed
	}

	// The webhooks of closed hunts count toward no limit, so one owner can have many more than its share.
	if r.owner != "" {
		release, err := r.service.ownerRequests.Acquire(ctx, admission.HolderOf(ctx))
		if err != nil {
			return errPostponed
		}
		defer release()
	}
	if r.isGone() || r.pause() > 0 {
		return errPostponed
	}

	err := r.service.sender.send(ctx, r.webhook, e, time.Now())
	if err != nil && ctx.Err() != nil {
		return errPostponed
	}
	return r.heed(err)
}

// heed records what the result of a request says about later requests, and returns the result of send.
func (r *receiver) heed(err error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.accepted = r.accepted || err == nil

	rejection, responded := errors.AsType[*statusError](err)
	switch {
	case !responded:
		return err
	case rejection.status == http.StatusGone && r.service.meta.State().Level() >= catalog.DeliveriesLevel:
		r.gone = true
		return errGone
	case rejection.retryAfter <= 0:
		return err
	}

	// A receiver that takes some events between its pauses limits the rate, and is not failing.
	if !time.Now().Before(r.pausedUntil) {
		r.limitsRate = r.accepted
		r.accepted = false
	}
	r.pauseFor(rejection.retryAfter)
	if r.limitsRate {
		return errPostponed
	}
	return err
}

// pauseFor makes the pause last for at least d from now. It requires r.mu once r is shared.
func (r *receiver) pauseFor(d time.Duration) {
	if until := time.Now().Add(d); until.After(r.pausedUntil) {
		r.pausedUntil = until
		r.resumesAt = r.service.meta.Now() + fsm.Time(d.Microseconds())
	}
}

// pause returns how much longer the receiver wants no request, or 0.
func (r *receiver) pause() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return max(time.Until(r.pausedUntil), 0)
}

// retryAt returns the value of Progress.RetryAt.
func (r *receiver) retryAt() fsm.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Now().Before(r.pausedUntil) {
		return r.resumesAt
	}
	return 0
}

func (r *receiver) isGone() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.gone
}

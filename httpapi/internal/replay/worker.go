package replay

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// worker replays its share of the teams, on one goroutine.
//
// Invariants, between requests:
//
//  1. A team with lines is in exactly one of ready and delayed, so a request
//     contains only the first line of a team.
//  2. queued is the number of lines of all teams, and every team has at least one.
type worker struct {
	run *run
	in  chan Line

	teams   map[fsm.TeamID]*team
	ready   []*team // the first line may be sent now
	delayed []*team // the first line is waiting for a retry
	queued  int

	address  int // of the next request
	failures int // requests that failed since the last result
}

// team is a team with lines that have no result yet, in the file's order.
type team struct {
	lines []Line
	tries int // retries of the first line
	until time.Time
}

// tick is the polling interval for delayed teams.
const tick = 10 * time.Millisecond

func newWorker(r *run, id int) *worker {
	return &worker{run: r, in: make(chan Line, maxInbox), teams: map[fsm.TeamID]*team{}, address: id}
}

// loop returns nil when every line of the worker has a definite result.
func (w *worker) loop(ctx context.Context) error {
	for in := w.in; in != nil || w.queued > 0; {
		for len(in) > 0 && w.queued < maxQueued {
			w.enqueue(<-in)
		}
		w.wakeUp(time.Now())
		if len(w.ready) > 0 {
			if err := w.send(ctx); err != nil {
				return err
			}
			continue
		}
		accept := in
		if w.queued >= maxQueued {
			accept = nil
		}
		var wake <-chan time.Time
		if len(w.delayed) > 0 {
			wake = time.After(tick)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case line, ok := <-accept:
			if ok {
				w.enqueue(line)
			} else {
				in = nil
			}
		case <-wake:
		}
	}
	return nil
}

func (w *worker) enqueue(line Line) {
	w.queued++
	t := w.teams[line.Team]
	if t == nil {
		t = &team{}
		w.teams[line.Team] = t
		w.ready = append(w.ready, t)
	}
	t.lines = append(t.lines, line)
}

var (
	errMismatch  = errors.New("the node returned a result for a line that was not sent, or out of order")
	errTruncated = errors.New("the response ended before every line had a result")
)

// send makes one request with the first lines of ready teams. Its error ends the run.
func (w *worker) send(ctx context.Context) error {
	n := min(len(w.ready), window)
	flight := w.ready[:n]
	w.ready = w.ready[n:]
	lines := make([]rest.BatchLine, n)
	for i, t := range flight {
		lines[i] = t.lines[0].BatchLine
	}
	err := w.run.cfg.Send(ctx, w.address, lines, func(res rest.BatchResult) error {
		if res.Error != nil && res.LineKey == "" { // the node stops, or the request was cut off
			return errors.New(res.Error.Detail)
		}
		// Teams may use the same keys, so a result is matched by position and key.
		if len(flight) == 0 || res.LineKey != flight[0].lines[0].Key {
			return errMismatch
		}
		t := flight[0]
		flight = flight[1:]
		return w.handle(t, res)
	})
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case fatal(err):
		return err
	case len(flight) == 0:
		return nil
	}
	w.run.noteRetry(cmp.Or(err, errTruncated).Error())
	for _, t := range flight {
		w.delay(t, 0)
	}
	w.address++
	w.failures++
	return wait(ctx, pause(w.failures))
}

// handle processes the result of a team's first line. Its error ends the run.
func (w *worker) handle(t *team, res rest.BatchResult) error {
	w.failures = 0
	if p := res.Error; p != nil {
		switch kind := fsm.KindByCode(p.Code); {
		case retryable(kind) || kind == fsm.Internal && t.tries < internalRetries:
			w.run.noteRetry(p.Detail)
			w.delay(t, time.Duration(p.RetryAfterMS)*time.Millisecond)
			return nil
		case kind == fsm.Unauthenticated:
			return &fsm.Error{Kind: kind, Msg: p.Detail} // the token was revoked, so all later lines would fail too
		}
	}
	w.settle(t, res)
	return nil
}

// settle completes a team's first line and releases the next.
func (w *worker) settle(t *team, res rest.BatchResult) {
	line := t.lines[0]
	t.lines = t.lines[1:]
	t.tries = 0
	w.queued--
	if len(t.lines) > 0 {
		w.ready = append(w.ready, t)
	} else {
		delete(w.teams, line.Team)
	}
	w.run.settle(line, res)
}

// delay holds a team back until its first line may be retried.
func (w *worker) delay(t *team, atLeast time.Duration) {
	t.tries++
	t.until = time.Now().Add(max(pause(t.tries), min(atLeast, maxPause)))
	w.delayed = append(w.delayed, t)
	w.run.resent()
}

// wakeUp moves the teams whose delay has expired to ready.
func (w *worker) wakeUp(now time.Time) {
	still := w.delayed[:0]
	for _, t := range w.delayed {
		if t.until.After(now) {
			still = append(still, t)
		} else {
			w.ready = append(w.ready, t)
		}
	}
	clear(w.delayed[len(still):])
	w.delayed = still
}

// internalRetries limits the retries after an internal or unrecognized error. Another leader may
// succeed, but the line itself may be the cause.
const internalRetries = 5

// retryable reports whether a line that failed with k has no definite result yet. That includes a
// paused hunt: a team's time is monotonic, so the line could not be submitted after later ones.
func retryable(k fsm.Kind) bool {
	switch k {
	case fsm.Unavailable, fsm.Overloaded, fsm.OutcomeUnknown, fsm.RateLimited, fsm.HuntPaused:
		return true
	}
	return false
}

// fatal reports whether every later request would fail in the same way.
func fatal(err error) bool {
	if err == nil || retryable(fsm.KindOf(err)) {
		return false
	}
	_, typed := errors.AsType[*fsm.Error](err)
	return typed && fsm.KindOf(err) != fsm.Internal || errors.Is(err, errMismatch)
}

// pause returns an exponential backoff with jitter.
func pause(tries int) time.Duration {
	d := min(minPause<<min(tries-1, 16), maxPause)
	return d/2 + rand.N(d/2)
}

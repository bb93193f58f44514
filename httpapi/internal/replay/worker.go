package replay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// internalRetries limits the retries of a line after an internal or unrecognized error. Another
// leader may succeed, but the line itself may be the cause.
const internalRetries = 5

var errMismatch = errors.New("the node returned a result for a line that was not sent, or out of order")

// worker replays its share of the teams, on one goroutine.
//
// Invariants, between requests:
//
//  1. Each team that has lines is in ready exactly once, so a request has only its first line.
//  2. queued is the number of lines of all teams.
type worker struct {
	run    *run
	client Client
	in     chan Line

	teams  map[fsm.TeamID]*team
	ready  []*team
	queued int
}

// team holds the lines of a team that have no result yet, in the file's order.
type team struct {
	lines   []Line
	retries int // of the first line
}

// loop returns nil when every line of the worker has a definite result.
func (w *worker) loop(ctx context.Context) error {
	for line := range w.in {
		w.enqueue(line)
		if err := w.drain(ctx); err != nil {
			return err
		}
	}
	return nil
}

// drain sends requests until no line is waiting.
func (w *worker) drain(ctx context.Context) error {
	began := time.Now()
	failures := 0 // since the last result
	for w.queued > 0 {
		for len(w.in) > 0 && w.queued < maxQueued {
			w.enqueue(<-w.in)
		}
		before := w.queued
		err := w.send(ctx)
		if w.queued < before {
			failures = 0
		}
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err == nil:
			continue
		case errors.Is(err, errMismatch) || isDefinite(fsm.KindOf(err)):
			return err
		case min(time.Since(began), w.run.sinceResult()) > w.run.cfg.GiveUp:
			return fmt.Errorf("%w (%v; the last reason: %s)", ErrStalled, w.run.cfg.GiveUp, err.Error())
		}
		failures++
		if !w.client.Backoff(ctx, failures, err) {
			<-ctx.Done() // it has ended, or would during the delay
			return ctx.Err()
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

// send makes one request with the first lines of the next teams. It returns the error of the
// request, or else of a line that must be sent again.
func (w *worker) send(ctx context.Context) error {
	n := min(len(w.ready), window)
	pending := w.ready[:n]
	w.ready = w.ready[n:]
	lines := make([]rest.BatchLine, n)
	for i, t := range pending {
		lines[i] = t.lines[0].BatchLine
	}
	var lineErr error
	err := w.client.SubmitBatch(ctx, w.run.cfg.Hunt, slices.Values(lines), func(res rest.BatchResult) error {
		if res.Error != nil && res.LineKey == "" { // the node stops, or the request was cut off
			return fsm.Errorf(fsm.OutcomeUnknown, "%s", res.Error.Detail)
		}
		// Teams may use the same keys, so a result is matched by position and key.
		if len(pending) == 0 || res.LineKey != pending[0].lines[0].Key {
			return errMismatch
		}
		t := pending[0]
		pending = pending[1:]
		if res.Error == nil {
			w.settle(t, res)
			return nil
		}
		switch err := client.ProblemError(res.Error); {
		case err.Kind == fsm.Unauthenticated:
			return err // the token was revoked, so all later lines would fail too
		case isDefinite(err.Kind), err.Kind == fsm.Internal && t.retries >= internalRetries:
			w.settle(t, res)
		default:
			lineErr = err
			w.requeue(t)
		}
		return nil
	})
	if ctx.Err() != nil || err != nil && isDefinite(fsm.KindOf(err)) {
		return err
	}
	for _, t := range pending {
		w.requeue(t)
	}
	if err != nil {
		return err
	}
	return lineErr
}

// settle completes a team's first line and releases the next.
func (w *worker) settle(t *team, res rest.BatchResult) {
	line := t.lines[0]
	t.lines = t.lines[1:]
	t.retries = 0
	w.queued--
	if len(t.lines) > 0 {
		w.ready = append(w.ready, t)
	} else {
		delete(w.teams, line.Team)
	}
	w.run.settle(line, res)
}

// requeue schedules a team's first line again, after the other teams' lines.
func (w *worker) requeue(t *team) {
	t.retries++
	w.ready = append(w.ready, t)
	w.run.resent()
}

// isDefinite reports whether an error is a final result. A paused hunt is not: a team's time is
// monotonic, so the line could not be submitted after later ones.
func isDefinite(k fsm.Kind) bool {
	return !k.Info().Transient && k != fsm.OutcomeUnknown && k != fsm.HuntPaused && k != fsm.Internal
}

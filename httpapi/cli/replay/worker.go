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
// Invariants, between two requests:
//
//  1. A team with lines is in exactly one of ready and resting: so a request
//     has at most one line of a team, and it is the team's first.
//  2. queued is the number of lines of all teams; there is no team without one.
type worker struct {
	run *run
	in  chan Line

	teams   map[fsm.TeamID]*team
	ready   []*team // the first line may be sent now
	resting []*team // the first line must be sent again, later
	queued  int

	address  int // of the next request
	failures int // requests that failed since the last result
}

// team is a team with lines that have no result yet, in the file's order.
type team struct {
	lines []Line
	tries int // of the first line, after the first try
	until time.Time
}

// tick is how often resting lines are looked at.
const tick = 10 * time.Millisecond

func newWorker(r *run, id int) *worker {
	return &worker{run: r, in: make(chan Line, maxInbox), teams: map[fsm.TeamID]*team{}, address: id}
}

// loop returns nil when every line of the worker has a definite result, or why
// that cannot come.
func (w *worker) loop(ctx context.Context) error {
	for in := w.in; in != nil || w.queued > 0; {
		for len(in) > 0 && w.queued < maxQueued {
			w.enqueue(<-in)
		}
		if w.wakeUp(time.Now()); len(w.ready) > 0 {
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
		if len(w.resting) > 0 {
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
	w.run.trouble(cmp.Or(err, errTruncated).Error())
	for _, t := range flight {
		w.rest(t, 0)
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
		case again(kind) || kind == fsm.Internal && t.tries < triesInside:
			w.run.trouble(p.Detail)
			w.rest(t, time.Duration(p.RetryAfterMS)*time.Millisecond)
			return nil
		case kind == fsm.Unauthenticated:
			return &fsm.Error{Kind: kind, Msg: p.Detail} // the token was revoked, for all that follow too
		}
	}
	w.settle(t, res)
	return nil
}

// settle ends a team's first line; the next one may go.
func (w *worker) settle(t *team, res rest.BatchResult) {
	line := t.lines[0]
	t.lines, t.tries = t.lines[1:], 0
	w.queued--
	if len(t.lines) > 0 {
		w.ready = append(w.ready, t)
	} else {
		delete(w.teams, line.Team)
	}
	w.run.settle(line, res)
}

// rest keeps a team back until its first line may be sent again.
func (w *worker) rest(t *team, atLeast time.Duration) {
	t.tries++
	t.until = time.Now().Add(max(pause(t.tries), min(atLeast, maxPause)))
	w.resting = append(w.resting, t)
	w.run.resent()
}

// wakeUp makes the resting teams ready whose pause is over.
func (w *worker) wakeUp(now time.Time) {
	still := w.resting[:0]
	for _, t := range w.resting {
		if t.until.After(now) {
			still = append(still, t)
		} else {
			w.ready = append(w.ready, t)
		}
	}
	clear(w.resting[len(still):])
	w.resting = still
}

// triesInside is how often a line is sent again on which a node failed inside, or for a reason that
// only a later release knows: another leader may do better, and it may also be the line.
const triesInside = 5

// again reports whether a line that failed so has no definite result yet. A pause is none: a
// team's time never runs back, so a line that waits for its end could not follow those behind it.
func again(k fsm.Kind) bool {
	switch k {
	case fsm.Unavailable, fsm.Overloaded, fsm.OutcomeUnknown, fsm.RateLimited, fsm.HuntPaused:
		return true
	}
	return false
}

// fatal reports whether a request failed in a way that another one would, too.
func fatal(err error) bool {
	if err == nil || again(fsm.KindOf(err)) {
		return false
	}
	_, told := errors.AsType[*fsm.Error](err)
	return told && fsm.KindOf(err) != fsm.Internal || errors.Is(err, errMismatch)
}

// pause grows with every try and is jittered, so that what failed together does
// not come back together.
func pause(tries int) time.Duration {
	d := min(minPause<<min(tries-1, 16), maxPause)
	return d/2 + rand.N(d/2)
}

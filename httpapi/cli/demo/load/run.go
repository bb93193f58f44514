package load

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"
)

// Report is the result of a Plan.
type Report struct {
	Elapsed time.Duration // until the last response
	Worked  time.Duration // until the last response that was not a rejection
	Phases  []*Tally      // the outcomes of the requests that were scheduled in each phase
}

// maxErrors consecutive errors end a run. The exception is an open loop that has had a successful
// response, because it can measure the cost of an outage.
const maxErrors = 100

// retryPause precedes each retry. It is short and constant, because a backoff would be a part of the measured outage.
const retryPause = 20 * time.Millisecond

var (
	// errFailing reports that a client reached maxErrors.
	errFailing = errors.New("too many consecutive errors")
	// errDeferred marks a request that a polite client skipped.
	errDeferred = errors.New("deferred")
	// errUnsent marks a request that was not sent before DrainTimeout.
	errUnsent = errors.New("never sent: all clients were waiting")
)

// Run executes the plan and returns when every scheduled request has an outcome. Clients connect
// before the measurement starts. If ctx ends first, Run finishes the requests in flight, and returns the
// report so far together with the error of ctx.
func Run(ctx context.Context, p Plan) (*Report, error) {
	if err := p.validate(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	rec := newRecorder(len(p.Phases))
	r := &run{plan: p, rec: rec}
	all := p.teams()
	workers := make([]*worker, p.Clients)
	for w := range workers {
		mine := all[w*len(all)/p.Clients : (w+1)*len(all)/p.Clients]
		workers[w] = &worker{run: r, id: w, teams: mine, conns: map[string]*conn{}}
		defer workers[w].close()
	}
	connect(ctx, workers, p.Probe)

	r.begin = time.Now()
	if p.OnStart != nil {
		p.OnStart()
	}
	var wg sync.WaitGroup
	errs := make([]error, p.Clients)
	for w, c := range workers {
		wg.Go(func() {
			if errs[w] = c.work(ctx); errs[w] != nil {
				cancel()
			}
		})
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}

	return &Report{Elapsed: time.Since(r.begin), Worked: rec.worked, Phases: rec.phases}, ctx.Err()
}

// Once sends one submission for every team of a plan at the same time, and returns an error unless all are accepted.
// With Plan.RetryFor, it returns when an outage has ended. It ignores the plan's Clients and Phases.
func Once(ctx context.Context, p Plan) (*Tally, error) {
	const within = time.Second / 64 // a power of two, so that the rate yields exactly one request for each client
	p.retryRejected = true
	p.Clients = len(p.teams())
	p.Phases = []Phase{{For: within, Rate: float64(p.Clients) / within.Seconds()}}
	report, err := Run(ctx, p)
	if err != nil {
		return nil, err
	}

	tally := report.Phases[0]
	if tally.Accepted < int64(p.Clients) {
		err = fmt.Errorf("%d of %d submissions were accepted; %d were rejected, and the errors were %v",
			tally.Accepted, p.Clients, tally.Rejected, tally.Errors)
	}
	return tally, err
}

// connecting is the number of clients that connect concurrently.
const connecting = 64

// connect opens each client's first connection, if its address is known. A client that fails, or
// is not reached before the first connections expire, connects with its first request.
func connect(ctx context.Context, workers []*worker, probe bool) {
	timeout := unusedTimeout
	if probe {
		timeout = idleTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	var wg sync.WaitGroup
	for first := range min(connecting, len(workers)) {
		wg.Go(func() {
			for i := first; i < len(workers) && ctx.Err() == nil; i += connecting {
				w := workers[i]
				if w.run.plan.Leader == nil {
					if c := w.connFor(w.teams[0]); c.connect() == nil && probe {
						_, _, _ = c.do([]byte("GET /livez HTTP/1.1\r\nHost: " + c.addr + "\r\n\r\n"))
					}
				}
			}
		})
	}
	wg.Wait()
}

// run is the state shared by the workers.
type run struct {
	plan  Plan
	begin time.Time
	rec   *recorder
}

// worker is one client, with one request in flight.
type worker struct {
	run      *run
	id       int
	teams    []huntTeam
	conns    map[string]*conn // by base URL
	timer    *time.Timer
	sent     int
	failed   int           // consecutive errors
	retrying bool          // the current request has failed, and is being repeated
	moved    int           // number of address switches
	retryAt  time.Duration // end of the Retry-After delay, from the start of the run
}

// work runs all phases. In open loops, worker w sends the requests whose number is w modulo the
// number of workers.
func (w *worker) work(ctx context.Context) error {
	r := w.run
	clients := int64(r.plan.Clients)
	var end time.Duration // of the last phase
	for _, p := range r.plan.Phases {
		end += p.For
	}

	var from time.Duration // the start of the phase
	var scheduled int64    // the requests of earlier phases
	for i := range r.plan.Phases {
		p := &r.plan.Phases[i]
		until := from + p.For

		first := (int64(w.id) - scheduled%clients + clients) % clients
		for j := first; j < p.due(); j += clients {
			due := from + r.plan.when(p, j)

			// Do not sleep for deferred requests, which saves CPU. The last one is an exception,
			// or the run could end early.
			deferred := r.plan.Polite && due < w.retryAt
			isLast := j+clients >= p.due()
			if (!deferred || isLast) && !w.pause(ctx, due) {
				return nil
			}
			if deferred {
				r.rec.note(i, due, due, due, errDeferred)
				continue
			}

			if now := time.Since(r.begin); r.plan.DrainTimeout > 0 && now > end+r.plan.DrainTimeout {
				r.rec.note(i, due, now, now, errUnsent)
				continue
			}
			if err := w.one(i, due); err != nil {
				return err
			}
		}
		scheduled += p.due()

		if p.Rate == 0 && w.id < p.Clients {
			if err := w.closed(ctx, i, from, until); err != nil {
				return err
			}
		}
		from = until
	}
	return nil
}

// closed runs a closed loop until the phase ends.
func (w *worker) closed(ctx context.Context, phase int, from, until time.Duration) error {
	if !w.pause(ctx, from) {
		return nil
	}
	for ctx.Err() == nil {
		now := time.Since(w.run.begin)
		if now >= until {
			return nil
		}
		if err := w.one(phase, now); err != nil {
			return err
		}
	}
	return nil
}

// one sends the next request. due is its scheduled time, from the start of the run.
func (w *worker) one(phase int, due time.Duration) error {
	p := &w.run.plan.Phases[phase]
	sent := time.Since(w.run.begin)
	err := w.send()
	if w.run.plan.retries(err) {
		w.run.rec.noteRetry(phase)
		err = w.retry()
	}
	w.sent++
	now := time.Since(w.run.begin)
	w.run.rec.note(phase, due, sent, now, err)

	after, isRejection := asRejection(err)
	if isRejection {
		w.retryAt = now + after
	}
	if err == nil || isRejection {
		w.failed = 0
		return nil
	}

	w.moved++
	w.failed++
	measuresOutage := p.Rate > 0 && w.failed < w.sent
	if w.failed >= maxErrors && !measuresOutage {
		return fmt.Errorf("%w, last: %w", errFailing, err)
	}
	return nil
}

// retries reports whether a request with this error is sent again.
func (p *Plan) retries(err error) bool {
	_, isRejection := asRejection(err)
	return p.RetryFor > 0 && (undecided(err) || (isRejection && p.retryRejected))
}

// retry repeats the current request until it has a definite outcome, or for Plan.RetryFor.
func (w *worker) retry() error {
	w.retrying = true
	defer func() { w.retrying = false }()
	for start := time.Now(); ; {
		time.Sleep(retryPause)
		w.moved++
		if err := w.send(); !w.run.plan.retries(err) || time.Since(start) >= w.run.plan.RetryFor {
			return err
		}
	}
}

// send submits for the client's next team.
func (w *worker) send() error {
	p := &w.run.plan
	to := w.teams[w.sent%len(w.teams)]
	k := key{p.Run, w.id, w.sent}
	c := w.connFor(to)
	err := c.submit(p.Clue, to, k)
	p.Balancer.observe(to, c.setCookie)
	if err == nil && p.OnAccept != nil {
		p.OnAccept(to.hunt, to.team.ID, string(k.append(nil)))
	}
	return err
}

// connFor returns this client's connection for a team's next request.
func (w *worker) connFor(to huntTeam) *conn {
	p := &w.run.plan
	addr := p.Addrs[(w.id+w.moved)%len(p.Addrs)]
	cookie, advised := p.Balancer.route(to)
	switch {
	case w.failed > 0 || w.retrying: // the leader may be down
	case p.Leader != nil:
		addr = p.Leader(to.hunt, to.team.ID)
	case advised != "":
		addr = advised
	}

	c := w.conns[addr]
	if c == nil {
		if p.Balancer != nil { // thousands of clients would run out of files
			w.close()
			clear(w.conns)
		}
		c = &conn{addr: strings.TrimPrefix(addr, "http://"), dial: p.Dial}
		w.conns[addr] = c
	}
	c.cookie = cookie
	return c
}

func (w *worker) close() {
	for _, c := range w.conns {
		c.close()
	}
	if w.timer != nil {
		w.timer.Stop()
	}
}

// pause waits until the given time from the start of the run. It reports false if ctx is done
// first.
func (w *worker) pause(ctx context.Context, until time.Duration) bool {
	d := until - time.Since(w.run.begin)
	if d <= 0 {
		return ctx.Err() == nil
	}
	if w.timer == nil {
		w.timer = time.NewTimer(d)
	} else {
		w.timer.Reset(d)
	}
	select {
	case <-w.timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

package load

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"sync"
	"time"

	"cairn/fsm"
)

// Plan describes a load: which requests are sent, when, and by how many clients. Requests are
// never retried.
type Plan struct {
	Addrs  []string                                // base URLs; clients are spread over them, and switch after an error
	Leader func(fsm.HuntID, fsm.TeamID) string     // base URL for a team's requests; nil means any node
	Dial   func(hostPort string) (net.Conn, error) // nil means TCP
	Hunts  []Hunt
	Clue   fsm.ClueID // the clue to answer incorrectly, in every hunt
	// Clients limits the requests in flight, and the Clients of every phase. In an open loop each
	// client has its own schedule, and sends late if it is still waiting for a response.
	Clients int
	Phases  []Phase
	Mix     Mix
	// Skew and HuntSkew, if above 1, are the Zipf exponents for choosing teams within a hunt, and
	// hunts. Otherwise the choice is uniform. Without either, a team's requests never overlap.
	Skew, HuntSkew float64
	// Polite makes clients honor Retry-After by skipping the requests that are due before then. It
	// also adds jitter to their schedule.
	Polite bool
	Seed   uint64 // determines the choice of requests
	// Repeat makes each client resend its first submission for a team, so that requests take the
	// full path but store nothing new.
	Repeat bool
	// DrainTimeout is how long after the last phase overdue requests are still sent. The rest
	// count as errors. Zero means no limit.
	DrainTimeout time.Duration
	Run          string // prefix of the idempotency keys; unique per run
	// Probe makes each client request /livez when it connects. The start then waits until the nodes
	// have accepted every connection, however long that takes, and they do not close it as unused.
	Probe bool
	// OnStart, if set, is called when the load starts, after the clients have connected.
	OnStart func()
}

// Report is the result of a Plan.
type Report struct {
	Begin   time.Time
	Elapsed time.Duration // until the last response
	Worked  time.Duration // until the last response that was not a rejection
	Phases  []PhaseResult // in order of first appearance
	Step    time.Duration // of the series
	Series  []Point
}

// maxErrors consecutive errors end a run. The exception is an open loop that has had a successful
// response, because it can measure the cost of an outage.
const maxErrors = 100

var (
	// errFailing reports that a client reached maxErrors.
	errFailing = errors.New("too many consecutive errors")
	// errDeferred marks a request that a polite client skipped.
	errDeferred = errors.New("deferred")
	// errUnsent marks a request that was not sent before DrainTimeout.
	errUnsent = errors.New("never sent: all clients were waiting")
)

// Run executes the plan and returns when every scheduled request has an outcome. Clients connect
// before the measurement starts.
func Run(ctx context.Context, p Plan) (*Report, error) {
	if err := errors.Join(CheckPhases(p.Phases), checkTeams(p.Hunts, p.Clients)); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	rec := newRecorder(p.Phases)
	r := &run{plan: p, rec: rec}
	all := teamRefs(&p)
	workers := make([]*worker, p.Clients)
	for w := range workers {
		mine := all[w*len(all)/p.Clients : (w+1)*len(all)/p.Clients]
		workers[w] = &worker{run: r, id: w, pick: newPicker(&r.plan, w, mine), conns: map[string]*conn{}}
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
	return &Report{
		Begin: r.begin, Elapsed: time.Since(r.begin), Worked: rec.worked, Phases: rec.phases, Step: rec.step,
		Series: rec.series(),
	}, ctx.Err()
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
				if p := &w.run.plan; p.Leader == nil {
					if c, err := w.conn(p.Addrs[w.id%len(p.Addrs)]); err == nil && c.connect() == nil && probe {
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
	run     *run
	id      int
	pick    *picker
	conns   map[string]*conn // by base URL
	timer   *time.Timer
	sent    int
	failed  int           // consecutive errors
	moved   int           // number of address switches
	retryAt time.Duration // end of the Retry-After delay, from the start of the run
}

// work runs all phases. In open loops, worker w sends the requests whose number is w modulo the
// number of workers.
func (w *worker) work(ctx context.Context) error {
	r := w.run
	var from time.Duration
	var number int64
	var last time.Duration
	for _, p := range r.plan.Phases {
		last += p.For
	}
	clients := int64(r.plan.Clients)
	for i := range r.plan.Phases {
		p := &r.plan.Phases[i]
		until := from + p.For
		first := (int64(w.id) - number%clients + clients) % clients
		for j := first; j < p.due(); j += clients {
			due := from + r.plan.when(p, j)
			// Do not sleep for deferred requests, which saves CPU. The last one is an exception,
			// or the run could end early.
			deferred := r.plan.Polite && due < w.retryAt
			if (!deferred || j+clients >= p.due()) && !w.pause(ctx, due) {
				return nil
			}
			if deferred {
				op, _ := w.pick.next()
				r.rec.note(i, op, due, due, due, errDeferred)
				continue
			}
			if now := time.Since(r.begin); r.plan.DrainTimeout > 0 && now > last+r.plan.DrainTimeout {
				op, _ := w.pick.next()
				r.rec.note(i, op, due, now, now, errUnsent)
				continue
			}
			if err := w.one(i, due); err != nil {
				return err
			}
		}
		number += p.due()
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
	op, at := w.pick.next()
	sent := time.Since(w.run.begin)
	err := w.send(op, at)
	w.sent++
	now := time.Since(w.run.begin)
	w.run.rec.note(phase, op, due, sent, now, err)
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
	if paced := p.Rate > 0 && w.failed < w.sent; w.failed >= maxErrors && !paced {
		return fmt.Errorf("%w, last: %w", errFailing, err)
	}
	return nil
}

func (w *worker) send(op Op, at teamRef) error {
	p := &w.run.plan
	hunt := &p.Hunts[at.hunt]
	team := &hunt.Teams[at.team]
	addr := p.Addrs[(w.id+w.moved)%len(p.Addrs)]
	if p.Leader != nil && w.failed == 0 { // after an error the leader may be down
		addr = p.Leader(hunt.ID, team.ID)
	}
	c, err := w.conn(addr)
	if err != nil {
		return err
	}
	k := key{p.Run, w.id, w.sent}
	if p.Repeat {
		k.request = 0
	}
	return c.request(p, op, hunt.ID, team, k)
}

// conn returns this client's connection to a base URL.
func (w *worker) conn(addr string) (*conn, error) {
	if c := w.conns[addr]; c != nil {
		return c, nil
	}
	u, err := url.Parse(addr)
	if err != nil {
		return nil, err
	}
	c := &conn{addr: hostPort(u), dial: w.run.plan.Dial}
	if c.dial == nil && u.Scheme == "https" {
		c.dial = dialTLS
	}
	w.conns[addr] = c
	return c, nil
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

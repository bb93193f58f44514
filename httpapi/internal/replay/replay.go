// Package replay sends a file of submissions to a cluster. Every line counts exactly once, and
// each team's lines are judged in file order, even if connections break and nodes fail.
//
// Lines are assigned to workers by a hash of their team. A worker has one request to
// submissions:batch in flight, with at most one line per team, and sends a team's next line only
// after the previous one has a result. A retried line is therefore never overtaken. A line without
// a definite result (a broken connection, unavailable, overloaded or outcome_unknown) is retried
// with the same key and with backoff. After a failed request, the worker uses the next address.
//
//	Reader --> Pace --> worker 0: teams {a: 3 lines, d: 1} --> request {a, d} --> node
//	               \--> worker 1: teams {b: 7 lines}       --> request {b}    --> node
//
// An interrupted run is resumed by running it again: lines that were already counted are
// deduplicated by their keys.
package replay

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Limits of a run.
const (
	// MaxWorkers bounds Config.Workers.
	MaxWorkers = 256
	// window is the maximum number of lines per request.
	window = 512
	// maxQueued limits the lines that a worker holds, and maxInbox those waiting for it. Beyond
	// that, reading blocks. Both exceed window, so that a busy team or a slow request does not
	// stall the other teams.
	maxQueued = 16 * window
	maxInbox  = 4 * window
	// minPause and maxPause bound the backoff of lines and of requests.
	minPause = 25 * time.Millisecond
	maxPause = 2 * time.Second
)

// Send sends lines to one node's submissions:batch and calls result for each, in
// the same order, on the calling goroutine. An error of result ends the call and
// is returned. An error whose kind is definite (see fatal) means that the node
// rejects the whole request; after any other, lines without a result may or may
// not have counted. address counts up from the worker's number: a caller with n
// addresses takes it modulo n. Send returns soon after ctx ends, and gives up on
// a node that does not respond.
type Send func(ctx context.Context, address int, lines []rest.BatchLine, result func(rest.BatchResult) error) error

// Config configures a run.
type Config struct {
	Send    Send
	Workers int // 1 to MaxWorkers
	Pace    Pace
	// GiveUp ends the run if lines are pending but none gets a result for this long.
	GiveUp time.Duration
	// Result is called with every definite result, and Bad with every invalid line. They are never
	// called concurrently.
	Result func(Line, rest.BatchResult)
	Bad    func(*LineError)
}

// Summary counts the outcomes of the lines.
type Summary struct {
	Lines    int            `json:"lines"`
	Verdicts map[string]int `json:"verdicts"` // recorded, now or earlier
	Replayed int            `json:"replayed"` // of those, the ones recorded earlier
	Errors   int            `json:"errors"`   // rejected and invalid lines
	// Rejections counts the lines that the server rejected, by error code.
	Rejections map[string]int `json:"rejections,omitempty"`
	// Unanswered lines have no definite result because the run was interrupted.
	Unanswered int           `json:"unanswered"`
	Resent     int           `json:"resent"` // number of retries
	Elapsed    time.Duration `json:"-"`
}

// Complete reports whether every line has a recorded result.
func (s *Summary) Complete() bool { return s.Errors == 0 && s.Unanswered == 0 }

// ErrStalled reports that no line had a result for Config.GiveUp.
var ErrStalled = errors.New("no line had a result for too long")

// Run sends all lines of in. The Summary is valid even after an error, and a nil error means that
// no line is unanswered. The error is that of in.Next, the rejection of a whole request,
// ErrStalled, or that of ctx.
func Run(ctx context.Context, in *Reader, cfg Config) (Summary, error) {
	r := &run{cfg: cfg, start: time.Now(), sum: Summary{Verdicts: map[string]int{}, Rejections: map[string]int{}}}
	g, ctx := errgroup.WithContext(ctx)
	workers := make([]*worker, cfg.Workers)
	for i := range workers {
		workers[i] = newWorker(r, i)
	}

	done := make(chan struct{})
	g.Go(func() error { return r.watch(ctx, done) })
	g.Go(func() error {
		defer close(done)
		work, workCtx := errgroup.WithContext(ctx)
		work.Go(func() error { return r.dispatch(workCtx, in, workers) })
		for _, w := range workers {
			work.Go(func() error { return w.loop(workCtx) })
		}
		return work.Wait()
	})
	err := g.Wait()

	r.mu.Lock()
	defer r.mu.Unlock()
	r.sum.Elapsed = time.Since(r.start)
	r.sum.Unanswered = int(r.waiting.Load())
	return r.sum, err
}

// run is the state shared by the workers.
type run struct {
	cfg      Config
	start    time.Time
	waiting  atomic.Int64 // lines that were due and have no result
	progress atomic.Int64 // results so far

	mu  sync.Mutex // guards sum, why, and the calls of cfg.Result and cfg.Bad
	sum Summary
	why string // reason for the latest retry
}

// dispatch reads the file and passes each line to its team's worker when it is due. It stops at an
// invalid line, which could no longer be submitted in order after its team's later lines.
func (r *run) dispatch(ctx context.Context, in *Reader, workers []*worker) error {
	defer func() {
		for _, w := range workers {
			close(w.in)
		}
	}()
	pace := clock{Pace: r.cfg.Pace}
	for n := 0; ; n++ {
		line, err := in.Next()
		if err == io.EOF {
			return nil
		}
		if bad, ok := errors.AsType[*LineError](err); ok {
			r.bad(bad)
			return nil
		}
		if err != nil {
			return err
		}
		if err := wait(ctx, time.Until(r.start.Add(pace.due(n, line.At)))); err != nil {
			return err
		}
		r.due()
		select {
		case workers[workerOf(line.Team, len(workers))].in <- line:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// workerOf returns the index of a team's worker.
func workerOf(team fsm.TeamID, workers int) int {
	h := fnv.New32a()
	io.WriteString(h, string(team))
	return int(h.Sum32() % uint32(workers))
}

// watch returns an error if due lines are waiting and none gets a result for GiveUp.
func (r *run) watch(ctx context.Context, done <-chan struct{}) error {
	ticker := time.NewTicker(max(r.cfg.GiveUp/20, time.Millisecond))
	defer ticker.Stop()
	seen := int64(-1)
	since := time.Now()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-done:
			return nil
		case now := <-ticker.C:
			if p := r.progress.Load(); p != seen || r.waiting.Load() == 0 {
				seen = p
				since = now
			}
			if now.Sub(since) > r.cfg.GiveUp {
				return r.stalled()
			}
		}
	}
}

// stalled returns ErrStalled with the reason for the latest retry.
func (r *run) stalled() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.why == "" {
		return fmt.Errorf("%w (%v)", ErrStalled, r.cfg.GiveUp)
	}
	return fmt.Errorf("%w (%v; the last reason: %s)", ErrStalled, r.cfg.GiveUp, r.why)
}

// noteRetry records the reason for a retry.
func (r *run) noteRetry(why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.why = why
}

// due counts a dispatched line.
func (r *run) due() {
	r.waiting.Add(1)
	r.mu.Lock()
	r.sum.Lines++
	r.mu.Unlock()
}

// settle records a line's definite result.
func (r *run) settle(line Line, res rest.BatchResult) {
	r.waiting.Add(-1)
	r.progress.Add(1)
	r.mu.Lock()
	defer r.mu.Unlock()
	if res.Error != nil {
		r.sum.Errors++
		r.sum.Rejections[res.Error.Code]++
	} else {
		r.sum.Verdicts[res.Verdict]++
		if res.Replayed {
			r.sum.Replayed++
		}
	}
	r.cfg.Result(line, res)
}

func (r *run) bad(err *LineError) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sum.Lines++
	r.sum.Errors++
	r.cfg.Bad(err)
}

func (r *run) resent() {
	r.mu.Lock()
	r.sum.Resent++
	r.mu.Unlock()
}

func wait(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-t.C:
		return nil
	}
}

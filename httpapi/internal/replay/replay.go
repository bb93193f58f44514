// Package replay sends a file of submissions to a cluster. Every line counts exactly once, and
// each team's lines are judged in file order, even if connections break and nodes fail.
//
// Lines are assigned to workers by a hash of their team. A worker passes the lines that are due to its
// client, which retries them and keeps their order, and then takes those that became due meanwhile.
//
// An interrupted run is resumed by running it again: lines that were already counted are
// deduplicated by their idempotency keys.
package replay

import (
	"context"
	"errors"
	"hash/fnv"
	"io"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Limits of a run.
const (
	// MaxWorkers bounds Config.Clients.
	MaxWorkers = 256
	// maxWaiting limits the lines that wait for all workers; beyond it, reading blocks. A batch needs a
	// request for each line of its busiest team, so a few large batches are faster than many small ones.
	maxWaiting = 1 << 16
)

// Client is the part of [cairn/httpapi/client.Client] that a worker uses.
type Client interface {
	SubmitBatch(context.Context, fsm.HuntID, []rest.BatchLine, func(int, rest.BatchResult) error) (int, error)
}

// Config configures a run.
type Config struct {
	Hunt    fsm.HuntID
	Clients []Client // one for each worker, 1 to MaxWorkers
	Pace    Pace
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

// Run sends all lines of in. The Summary is valid even after an error, and a nil error means that
// no line is unanswered. The error is that of in.Next, a client or ctx.
func Run(ctx context.Context, in *Reader, cfg Config) (Summary, error) {
	r := &run{
		cfg:   cfg,
		start: time.Now(),
		sum:   Summary{Verdicts: map[string]int{}, Rejections: map[string]int{}},
	}

	g, ctx := errgroup.WithContext(ctx)
	workers := make([]chan Line, len(cfg.Clients))
	for i, c := range cfg.Clients {
		workers[i] = make(chan Line, maxWaiting/len(workers))
		g.Go(func() error { return r.work(ctx, c, workers[i]) })
	}
	g.Go(func() error { return r.dispatch(ctx, in, workers) })

	err := g.Wait()
	r.sum.Elapsed = time.Since(r.start)
	return r.sum, err
}

// run is the state shared by the workers.
type run struct {
	cfg   Config
	start time.Time

	mu  sync.Mutex // also guards the calls of cfg.Result and cfg.Bad
	sum Summary
}

// dispatch reads the file and passes each line to its team's worker when it is due. It stops at an
// invalid line, which could no longer be submitted in order after its team's later lines.
func (r *run) dispatch(ctx context.Context, in *Reader, workers []chan Line) error {
	defer func() {
		for _, w := range workers {
			close(w)
		}
	}()

	pace := clock{Pace: r.cfg.Pace}
	for n := 0; ; n++ {
		line, err := in.Next()
		if err == io.EOF {
			return nil
		}
		if bad, ok := errors.AsType[*LineError](err); ok {
			r.reportInvalid(bad)
			return nil
		}
		if err != nil {
			return err
		}

		dueAt := r.start.Add(pace.due(n, line.At))
		if !delay.Sleep(ctx, time.Until(dueAt)) {
			return ctx.Err()
		}

		r.countDispatched()
		select {
		case workers[workerOf(line.Team, len(workers))] <- line:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// work submits the lines of in, one batch at a time.
func (r *run) work(ctx context.Context, c Client, in <-chan Line) error {
	for first := range in {
		// This worker is the channel's only reader, so taking the lines that are waiting never blocks.
		lines := []Line{first}
		for range len(in) {
			lines = append(lines, <-in)
		}
		batch := make([]rest.BatchLine, len(lines))
		for i, line := range lines {
			batch[i] = line.BatchLine
		}

		resent, err := c.SubmitBatch(ctx, r.cfg.Hunt, batch, func(i int, res rest.BatchResult) error {
			r.recordResult(lines[i], res)
			return nil
		})
		r.countResent(resent)
		if err != nil {
			return err
		}
	}
	return nil
}

// workerOf returns the index of a team's worker.
func workerOf(team fsm.TeamID, workers int) int {
	h := fnv.New32a()
	io.WriteString(h, string(team))
	return int(h.Sum32() % uint32(workers))
}

// countDispatched counts a line that is about to be passed to its worker.
func (r *run) countDispatched() {
	r.mu.Lock()
	r.sum.Lines++
	r.sum.Unanswered++
	r.mu.Unlock()
}

// recordResult records a line's definite result.
func (r *run) recordResult(line Line, res rest.BatchResult) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sum.Unanswered--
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

func (r *run) reportInvalid(err *LineError) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sum.Lines++
	r.sum.Errors++
	r.cfg.Bad(err)
}

func (r *run) countResent(lines int) {
	r.mu.Lock()
	r.sum.Resent += lines
	r.mu.Unlock()
}

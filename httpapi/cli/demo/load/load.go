// Package load generates load on a cluster and measures the results. The generator often shares a
// machine with the cluster, so it minimizes its own CPU usage: it formats requests by hand, keeps
// connections open, and matches responses without parsing them.
//
// Single measures submissions that are sent one per request, and Batch the batch endpoint. Single is built on Run,
// which executes a sequence of phases.
//
// Every submission is a new wrong answer with a new idempotency key, so the cluster must judge, commit and store
// each. In an open loop, latency is measured from a request's scheduled time and not from when it was sent, which
// avoids coordinated omission.
package load

import (
	"context"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/play"
)

// Config configures a measurement. See Plan for the fields that they share.
type Config struct {
	Addrs       []string // base URLs, without TLS; connections are spread over them
	Hunt        fsm.HuntID
	Clue        fsm.ClueID
	Teams       []play.Team             // at least Concurrency; a team's submissions never overlap
	Hunts       []Hunt                  // replaces Hunt and Teams, except in Batch
	Token       string                  // an organizer token, for Batch
	Leader      func(fsm.TeamID) string // base URL for a team's submissions; nil means any node
	Concurrency int                     // clients or, in Batch, lines in flight
	Streams     int                     // concurrent requests, in Batch
	Rate        float64                 // total operations per second; 0 means a closed loop
	Polite      bool                    // honor Retry-After
	Probe       bool                    // request /livez on each connection before the start
	Warmup      time.Duration
	For         time.Duration // measured duration, after the warm-up
	PIDs        []int         // processes whose CPU time is measured
	Run         string        // prefix of the idempotency keys; unique per run
}

// Result is the result of a measurement.
type Result struct {
	Ops      int64            // accepted
	Rejected int64            // with status 429 or 503
	Deferred int64            // not sent because of Retry-After
	Errors   map[string]int64 // counts by message
	Elapsed  time.Duration
	Latency  *hdrhistogram.Histogram // microseconds
	// Response and Lag are the cluster's and the generator's share of Latency; see Tally. They are nil for Batch.
	Response, Lag *hdrhistogram.Histogram

	CPU      time.Duration // used by PIDs during the measurement
	Measured bool          // whether CPU is valid
	// Warmup holds the results of the warm-up. It is nil without one, and for Batch.
	Warmup *Tally
}

// PerSecond is the throughput.
func (r *Result) PerSecond() float64 { return float64(r.Ops) / r.Elapsed.Seconds() }

// CPUPerThousand is the CPU time of 1,000 operations.
func (r *Result) CPUPerThousand() time.Duration {
	if r.Ops == 0 {
		return 0
	}
	return time.Duration(float64(r.CPU) * 1000 / float64(r.Ops))
}

// drainTimeout is the Plan.DrainTimeout of Single. It lets a slow cluster catch up, but bounds the
// wait for one that is down.
const drainTimeout = 10 * time.Minute

// Single measures submissions sent one per request.
func Single(ctx context.Context, cfg Config) (*Result, error) {
	if cfg.Hunts == nil {
		cfg.Hunts = []Hunt{{cfg.Hunt, cfg.Teams}}
	}

	p := Plan{
		Addrs:        cfg.Addrs,
		Hunts:        cfg.Hunts,
		Clue:         cfg.Clue,
		Clients:      cfg.Concurrency,
		Polite:       cfg.Polite,
		Probe:        cfg.Probe,
		Run:          cfg.Run,
		DrainTimeout: drainTimeout,
	}
	if cfg.Warmup > 0 {
		p.Phases = append(p.Phases, Phase{For: cfg.Warmup, Rate: cfg.Rate, Clients: cfg.Concurrency})
	}
	p.Phases = append(p.Phases, Phase{For: cfg.For, Rate: cfg.Rate, Clients: cfg.Concurrency})
	if cfg.Leader != nil {
		p.Leader = func(_ fsm.HuntID, team fsm.TeamID) string { return cfg.Leader(team) }
	}

	began := make(chan struct{})
	p.OnStart = func() { close(began) }
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // stops the CPU meter if Run fails
	var r *Report
	var err error
	cpu, known := metered(ctx, cfg.PIDs, began, cfg.Warmup, cfg.For, func() {
		if r, err = Run(ctx, p); err != nil {
			cancel()
		}
	})
	if err != nil {
		return nil, err
	}

	measured := r.Phases[len(r.Phases)-1]
	result := &Result{
		Ops:      measured.Accepted,
		Rejected: measured.Rejected,
		Deferred: measured.Deferred,
		Errors:   measured.Errors,
		Elapsed:  max(cfg.For, r.Worked-cfg.Warmup), // longer than planned if the cluster cannot sustain the rate
		Latency:  measured.Latency,
		Response: measured.Response,
		Lag:      measured.Lag,
		CPU:      cpu,
		Measured: known,
	}
	if cfg.Warmup > 0 {
		result.Warmup = r.Phases[0]
	}
	return result, nil
}

// metered runs f and measures the CPU time of pids over an interval that starts the given time
// after began is closed. known is false if the measurement failed.
func metered(
	ctx context.Context, pids []int, began <-chan struct{}, after, duration time.Duration, f func(),
) (cpu time.Duration, known bool) {
	var wg sync.WaitGroup
	if len(pids) > 0 {
		wg.Go(func() {
			select {
			case <-began:
			case <-ctx.Done():
				return
			}
			if !delay.Sleep(ctx, after) {
				return
			}

			before, err := CPU(pids)
			if err != nil || !delay.Sleep(ctx, duration) {
				return
			}
			after, err := CPU(pids)
			cpu = after - before
			known = err == nil
		})
	}

	f()
	wg.Wait()
	return cpu, known
}

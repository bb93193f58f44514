package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/fsm/game/rules"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/systemtest/bench/crowd"
)

// closedLoop is a load of wrong guesses in which each client waits for its result.
type closedLoop struct {
	name string
	// run measures the loop on the hunt of conf. Unless profiles is empty, it saves the nodes' CPU profiles there.
	run func(ctx context.Context, b *testbed, conf load.Config, profiles string) (*load.Result, error)
}

// requestLoop sends each submission in a request, to any node.
func requestLoop(clients int) closedLoop {
	run := func(ctx context.Context, b *testbed, conf load.Config, profiles string) (*load.Result, error) {
		conf.Concurrency = clients
		return b.profiled(ctx, conf, profiles, b.run)
	}
	return closedLoop{fmt.Sprint("http-", clients), run}
}

// batchLoop sends submissions to the batch endpoint.
func batchLoop() closedLoop {
	run := func(ctx context.Context, b *testbed, conf load.Config, profiles string) (*load.Result, error) {
		return b.profiled(ctx, conf, profiles, b.runBatches)
	}
	return closedLoop{"batches", run}
}

// socketLoop has one phone for each team, in a hunt of its own. The result has no latencies.
func socketLoop() closedLoop {
	// Before a team could solve its first clue, it would reach the limit of its guesses.
	script := crowd.Script{Clues: crowd.SmallClues, WrongGuesses: rules.MaxSubmissions}

	run := func(ctx context.Context, b *testbed, conf load.Config, profiles string) (*load.Result, error) {
		phones, err := b.arrive(ctx, script, capacityClients, 1, nil)
		if err != nil {
			return nil, err
		}
		defer phones.Close()
		phones.PlayFlatOut(script, 0)
		delay.Sleep(ctx, conf.Warmup)

		r := &load.Result{Measured: true}
		phase, began := phones.Begin(), time.Now()
		r.CPU, err = b.cpuDuring(func() error { return b.profile(ctx, profiles, conf.For) })
		r.Ops = int64(phase.Judged())
		r.Elapsed = time.Since(began)
		return r, errors.Join(err, phones.Finish())
	}
	return closedLoop{fmt.Sprint("sockets-", capacityClients), run}
}

// profiled runs a load and, unless dir is empty, saves the nodes' CPU profiles of the time after its warm-up.
func (b *testbed) profiled(
	ctx context.Context, conf load.Config, dir string, run func(context.Context, load.Config) (*load.Result, error),
) (*load.Result, error) {
	var profiling errgroup.Group
	profiling.Go(func() error {
		delay.Sleep(ctx, conf.Warmup)
		return b.profile(ctx, dir, conf.For)
	})
	r, err := run(ctx, conf)
	return r, errors.Join(err, profiling.Wait())
}

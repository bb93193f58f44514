package main

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/systemtest/bench/crowd"
)

// loopRounds is how often the closed loops on HTTP and on sockets alternate.
const loopRounds = 3

// compareLoops measures closed loops of wrong guesses. Each has a new hunt, with a team for each client.
func (p *crowdBench) compareLoops(ctx context.Context) error {
	d := p.steady / loopRounds
	for round := range loopRounds {
		conf, err := p.bed.workload(ctx, 1, capacityClients, d)
		if err != nil {
			return err
		}
		requests, err := p.bed.capacity(ctx, conf, d)
		if err != nil {
			return err
		}
		sockets, err := p.socketCapacity(ctx, d)
		if err != nil {
			return err
		}

		name := fmt.Sprint("round ", round+1)
		p.results.add(name, "http_guesses/s", requests)
		p.results.add(name, "socket_guesses/s", sockets)
		p.results.add(name, "ratio", sockets/requests)
	}
	return nil
}

// socketCapacity is like testbed.capacity for guesses on sockets.
func (p *crowdBench) socketCapacity(ctx context.Context, d time.Duration) (float64, error) {
	conf, err := p.bed.workload(ctx, 1, capacityClients, d)
	if err != nil {
		return 0, err
	}

	running, stop := context.WithCancel(ctx)
	var judged atomic.Int64
	ended := make(chan error)
	go func() { ended <- crowd.ClosedLoop(running, conf.Addrs, conf.Hunts[0], &judged) }()

	delay.Sleep(ctx, conf.Warmup)
	judged.Store(0)
	began := time.Now()
	err = p.bed.profile(ctx, p.profiles, d)
	rate := float64(judged.Load()) / time.Since(began).Seconds()

	stop()
	return rate, errors.Join(err, <-ended)
}

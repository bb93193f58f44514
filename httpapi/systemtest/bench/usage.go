package main

import (
	"context"
	"os"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/load"
)

// perNode has one value for each node.
type perNode []float64

func (v perNode) sum() (sum float64) {
	for _, x := range v {
		sum += x
	}
	return sum
}

func (v perNode) mean() float64 { return v.sum() / float64(len(v)) }

// largest returns the value with the given rank, from 1.
func (v perNode) largest(rank int) float64 { return slices.Sorted(slices.Values(v))[len(v)-rank] }

func (v perNode) minus(other perNode) perNode {
	out := slices.Clone(v)
	for i := range out {
		out[i] -= other[i]
	}
	return out
}

// usage is what a cluster and this process used during a measurement.
type usage struct {
	messages  perNode // sent to other nodes, per second
	cores     perNode
	generator float64 // cores
}

// usage measures the cluster for d.
func (b *testbed) usage(ctx context.Context, d time.Duration) (usage, error) {
	u := usage{messages: make(perNode, b.Nodes()), cores: make(perNode, b.Nodes())}
	began := time.Now()
	generatorBefore, err := load.CPU([]int{os.Getpid()})
	if err != nil {
		return u, err
	}
	nodes, ctx := errgroup.WithContext(ctx)
	for i, url := range b.URLs() {
		nodes.Go(func() error {
			// Simultaneous scrapes would delay the requests that are being measured.
			const stagger = 10 * time.Millisecond
			delay.Sleep(ctx, time.Duration(i)*stagger) // if interrupted, the scrape fails
			before := map[string]float64{}
			after := map[string]float64{}
			due := time.Now().Add(d)
			if err := scrapeNode(ctx, url, before); err != nil {
				return err
			}
			start := time.Now()
			delay.Sleep(ctx, time.Until(due))
			if err := scrapeNode(ctx, url, after); err != nil {
				return err
			}
			rate := func(name string) float64 { return (after[name] - before[name]) / time.Since(start).Seconds() }
			u.messages[i] = rate("cairn_peer_messages_total")
			u.cores[i] = rate("process_cpu_seconds_total")
			return nil
		})
	}
	if err := nodes.Wait(); err != nil {
		return u, err
	}
	generator, err := load.CPU([]int{os.Getpid()})
	u.generator = (generator - generatorBefore).Seconds() / time.Since(began).Seconds()
	return u, err
}

// idle measures the cluster without requests. Nodes connect to each other on demand, and then
// ping idle connections. So that this counts as idle traffic, each node first lists the teams of
// a hunt that has teams in every partition.
func (b *testbed) idle(ctx context.Context, spread crowdHunt, d time.Duration) (usage, error) {
	for _, url := range b.URLs() {
		c := &client.Client{Addrs: []string{url}, Token: b.AdminToken(), HTTP: b.client.HTTP}
		page := rest.TeamsParams{Hunt: spread.ID, PageSize: 1}
		if _, err := client.Call(ctx, c, rest.ListTeams, page, nil); err != nil {
			return usage{}, err
		}
	}
	delay.Sleep(ctx, warmup(d))
	return b.usage(ctx, d)
}

// warmup returns how long a load runs before a measurement of duration d.
func warmup(d time.Duration) time.Duration { return min(maxWarmup, d/2) }

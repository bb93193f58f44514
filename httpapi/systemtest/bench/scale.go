package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/crowd"
)

const (
	largeTeams             = 1000
	smallHunts, smallTeams = 200, 30
	// One in watchEvery phones shows the leaderboard.
	watchEvery = 10
)

type scale struct {
	builds
	sizes     []int
	nodeTeams int
	nodeRate  float64
	private   bool
	plot      string
}

func scaleCommand(o *options) *cobra.Command {
	p := &scale{builds: builds{options: o}}
	cmd := o.command("scale", "Measure a node's work with the same crowd on each node, in clusters of growing size",
		`Grows a cluster of this build, and one of --baseline if given. At each size, the crowd first plays
one hunt of 1,000 teams, and then 200 hunts of 30, from which its teams are taken in turn.
A team has four phones, on different nodes. They make the requests of the player app, without TLS:
each guesses and follows its team on a socket. A quarter of the guesses are solves, and a tenth
of the phones show the leaderboard.

  messages, busiest, second   messages to other nodes per node and second, net of idle: the mean,
                              and the two highest
  idle                        the mean without any phone; requests replace some of its pings
  cpu_%                       of a core, per node, net of idle
  cores                       used by all nodes and the phones; near the machine's number, the row
                              shows the machine's limit, and too few messages
  p50_ms, p99_ms              latency of a guess, from its scheduled time
  teammate_p99_ms             until a teammate's phone has the guess

Partitions split as nodes join, so their ranges can differ up to twofold, as at 15 and 31 nodes.`, p.run)
	p.addFlags(cmd)
	f := cmd.Flags()
	f.IntSliceVar(&p.sizes, "nodes", []int{3, 9, 15, 21, 31}, "cluster sizes `N[,N...]`")
	f.IntVar(&p.nodeTeams, "node-teams", 5, "`N` teams play for each node")
	f.Float64Var(&p.nodeRate, "node-rate", 1, "`N` guesses per second and node")
	f.BoolVar(&p.private, "private", false, "play private hunts instead of public ones")
	f.StringVar(&p.plot, "plot", "scale.svg", "draw the curves into this SVG `FILE`")
	return cmd
}

func (p *scale) run(ctx context.Context) (*table, error) {
	allNodes := 0
	for _, nodes := range p.sizes {
		allNodes += nodes
	}
	switch {
	case slices.Min(p.sizes) < replicas || slices.Max(p.sizes) > local.MaxNodes:
		return nil, fmt.Errorf("--nodes must be %d to %d", replicas, local.MaxNodes)
	case p.nodeTeams < 1 || p.nodeTeams*slices.Max(p.sizes) > largeTeams:
		return nil, fmt.Errorf("--node-teams must be 1 to %d", largeTeams/slices.Max(p.sizes))
	case p.nodeTeams*allNodes > smallHunts*smallTeams: // no team plays at two sizes
		return nil, fmt.Errorf("--node-teams must be 1 to %d", smallHunts*smallTeams/allNodes)
	case p.nodeRate <= 0:
		return nil, errors.New("--node-rate must be above 0")
	}

	all, err := p.prepare(ctx)
	if err != nil {
		return nil, err
	}

	t := newTable("hunts", "build", "nodes", "messages", "busiest", "second", "idle",
		"cpu_%", "idle_cpu_%", "cores", "p50_ms", "p99_ms", "teammate_p99_ms", "failed")
	for _, of := range all {
		var small *teamPool // created once, because that is slow in a large cluster
		err = errors.Join(err, p.withCluster(ctx, of, slices.Sorted(slices.Values(p.sizes)), func(b *testbed) error {
			if small == nil {
				var err error
				if small, err = b.createPool(ctx, smallHunts, smallTeams, !p.private); err != nil {
					return err
				}
			}
			return p.measure(ctx, t, b, of, small)
		}))
	}

	t.sortBy("hunts", "build")
	if len(t.rows) > 0 {
		err = errors.Join(err, os.WriteFile(p.plot, p.draw(t, all), 0o644))
	}
	return t, err
}

func (p *scale) measure(ctx context.Context, t *table, b *testbed, of build, small *teamPool) error {
	large, err := b.createPool(ctx, 1, largeTeams, !p.private)
	if err != nil {
		return err
	}
	idle, err := b.idle(ctx, large.hunts[0], p.duration)
	if err != nil {
		return err
	}

	row := func(name string, pool *teamPool) error {
		busy, err := p.play(ctx, b, pool)
		if err != nil {
			return err
		}
		messages := busy.messages.minus(idle.messages)
		t.add(name, of.name, b.Nodes(), messages.mean(), messages.largest(1), messages.largest(2),
			idle.messages.mean(), 100*busy.cores.minus(idle.cores).mean(), 100*idle.cores.mean(),
			busy.cores.sum()+busy.generator,
			busy.verdicts.Percentile(50), busy.verdicts.Percentile(99), busy.shown.Percentile(99), busy.failed)
		progress("%.0f messages per node and second: %s.", messages.mean(), name)
		return nil
	}

	if err := row("large", large); err != nil {
		return err
	}
	deleteHunt(ctx, b.client, large.hunts[0]) // so that no subscription outlasts its phones
	return row("small", small)
}

// playResult is a measurement of a cluster while a crowd plays.
type playResult struct {
	usage
	verdicts, shown crowd.Latencies // see crowd.Phase.Guesses
	failed          int64           // requests, including those of the arrival and the warm-up
}

// play puts a crowd of new teams on the nodes, and measures them.
func (p *scale) play(ctx context.Context, b *testbed, pool *teamPool) (r playResult, err error) {
	phones := crowd.New(ctx, b.URLs())
	defer phones.Close()

	arrival := phones.Begin()
	if err := phones.ArriveIn(pool.take(p.nodeTeams * b.Nodes())); err != nil {
		return r, err
	}
	phones.PlayEvenly(p.nodeRate*float64(b.Nodes()), watchEvery)
	delay.Sleep(ctx, min(playWarmup, p.duration))

	measured := phones.Begin()
	if r.usage, err = b.usage(ctx, p.duration); err != nil {
		return r, err
	}
	phones.Begin()

	r.verdicts, r.shown = measured.Guesses(ctx)
	r.failed = failures(&load.Result{Errors: arrival.Errors()}) + failures(&load.Result{Errors: measured.Errors()})
	return r, nil
}

// teamPool has hunts of equal size, and hands out each of their teams once. A team that played again would repeat
// its guesses, which costs less than new ones.
type teamPool struct {
	hunts []fsm.HuntID
	teams [][]rest.Team // of each hunt
	taken int
}

// createPool creates open hunts with the given number of teams each.
func (b *testbed) createPool(ctx context.Context, hunts, teams int, public bool) (*teamPool, error) {
	pool := &teamPool{teams: make([][]rest.Team, hunts)}
	for range hunts {
		pool.hunts = append(pool.hunts, fsm.HuntID(b.newID()))
	}

	return pool, forEach(ctx, hunts, func(ctx context.Context, i int) error {
		registered, err := b.createSmallHunt(ctx, pool.hunts[i], teams, public)

		// The order of registration can decide a team's partition. Both builds get the same other order.
		random := rand.New(rand.NewPCG(1, uint64(i)))
		random.Shuffle(len(registered), func(j, k int) { registered[j], registered[k] = registered[k], registered[j] })
		pool.teams[i] = registered
		return err
	})
}

// take returns n teams, from each hunt in turn. The pool must have that many left.
func (p *teamPool) take(n int) map[fsm.HuntID][]rest.Team {
	teams := map[fsm.HuntID][]rest.Team{}
	for range n {
		hunt, team := p.taken%len(p.hunts), p.taken/len(p.hunts)
		teams[p.hunts[hunt]] = append(teams[p.hunts[hunt]], p.teams[hunt][team])
		p.taken++
	}
	return teams
}

func deleteHunt(ctx context.Context, c *client.Client, id fsm.HuntID) {
	_, err := client.Call(ctx, c, rest.DeleteHunt, rest.HuntPath{Hunt: id}, nil)
	if err != nil && fsm.KindOf(err) != fsm.NotFound {
		progress("Hunt %s was not deleted: %v", id, err)
	}
}

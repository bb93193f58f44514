package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"cairn/httpapi/systemtest/bench/load"
)

// soakIntervals is the number of rows of a soak test.
const soakIntervals = 20

type soak struct {
	*options
	nodes    int
	rate     float64
	duration time.Duration
	repeat   bool
}

func soakCommand(o *options) *cobra.Command {
	p := &soak{options: o}
	cmd := o.command("soak", "Track memory, goroutines and open files under a steady load",
		`Memory grows with the stored submissions. With --repeat, clients retry the same submissions,
so nothing new is stored and any growth is a leak. Values are means per node.`, p.run)
	f := cmd.Flags()
	f.IntVar(&p.nodes, "nodes", 3, "`N` nodes")
	f.Float64Var(&p.rate, "rate", 1000, "`N` submissions per second")
	f.DurationVar(&p.duration, "for", 10*time.Minute, "total duration")
	f.BoolVar(&p.repeat, "repeat", false, "retry the same submissions")
	return cmd
}

func (p *soak) run(ctx context.Context) (*table, error) {
	b, err := p.start(ctx, p.nodes, nil)
	if err != nil {
		return nil, err
	}
	defer b.close()
	conf, err := b.workload(ctx, quietHunts, defaultTeams, p.duration/soakIntervals)
	if err != nil {
		return nil, err
	}
	conf.Rate = p.rate
	conf.Concurrency = quietClients
	conf.Warmup = 0
	conf.Repeat = p.repeat
	t := newTable(chart{
		x: "seconds", panels: [][]string{{"rss_mib", "heap_mib"}, {"goroutines", "open_files"}, {"p99_ms"}},
	},
		"seconds", "accepted/s", "p99_ms", "rss_mib", "heap_mib", "goroutines", "open_files", "rejected", "errors")
	start := time.Now()
	nodes := float64(p.nodes)
	for i := range soakIntervals {
		progress("Interval %d of %d ...", i+1, soakIntervals)
		if i == 0 || !p.repeat {
			conf.Run = b.newID()
		}
		r, err := load.Single(ctx, conf)
		if err != nil {
			return t, err
		}
		m, err := b.scrape(ctx)
		if err != nil {
			return t, err
		}
		t.add(time.Since(start).Seconds(), r.PerSecond(), percentileMS(r.Latency, 99),
			m["process_resident_memory_bytes"]/nodes/mib,
			m["go_memstats_heap_inuse_bytes"]/nodes/mib, m["go_goroutines"]/nodes, m["process_open_fds"]/nodes,
			r.Rejected, failures(r))
	}
	return t, nil
}

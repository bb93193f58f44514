package cli

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"sync"
	"time"

	"cairn/httpapi/cli/load"
)

const (
	// soakEvery is how often memory is looked at.
	soakEvery = 5 * time.Second
	// remembered is how many bytes a replica keeps of a submission: BenchmarkMemory of
	// fsm/partition measures it.
	remembered = 115
)

// soakRow is what became of memory under a steady load.
type soakRow struct {
	Load    string  `json:"load"`
	Nodes   int     `json:"nodes"`
	Minutes float64 `json:"minutes"`
	Rate    float64 `json:"offered_per_second"`
	Done    int64   `json:"done"`
	Refused int64   `json:"refused"`
	Held    int64   `json:"held_back"` // by clients that had been told to wait
	Errors  int64   `json:"errors"`
	P99     float64 `json:"p99_ms"`
	RSS     series  `json:"rss_mb_per_node"`
	Heap    series  `json:"heap_growth_mb_per_node"` // since the first value, without garbage
	// Remembered is how fast the heap has to grow: by what was submitted.
	Remembered float64 `json:"remembered_mb_per_node_and_minute"`
}

// series are values that were read every soakEvery, and how fast they grew in the second
// half, a minute: the first half fills caches and logs.
type series struct {
	Values []float64 `json:"values"`
	Slope  float64   `json:"slope_per_minute"`
	Error  float64   `json:"standard_error_of_slope"`
}

func newSeries(values []float64) series {
	s := series{Values: values}
	s.Slope, s.Error = slope(values[len(values)/2:], soakEvery.Minutes())
	return s
}

// soak gives the cluster part of what it can do for a long time, and watches its memory:
// which has to grow by new submissions, and must not by the same ones again.
func (m *deployment) soak(ctx context.Context, r *missionReport, again bool) error {
	name := "new submissions"
	if again {
		name = "the same again"
	}
	rate := missionShare * m.can
	fmt.Fprintf(m.app.Stderr, "Soaking with %s a second for %v: %s ...\n", thousands(int(rate)), m.plan.soak, name)
	conf, err := m.config(ctx, rate, m.clients(rate))
	if err != nil {
		return err
	}
	conf.For, conf.Skew, conf.Again = m.plan.soak, 0, again
	during, stop := context.WithCancel(ctx)
	defer stop()
	var rss, heap []float64
	var before float64
	var all sync.WaitGroup
	all.Go(func() {
		perNode := float64(m.plan.nodes) * (1 << 20)
		for sleep(during, soakEvery) == nil {
			if now, err := scrape(during, m.cluster.URLs()); err == nil {
				rss = append(rss, now["process_resident_memory_bytes"]/perNode)
				// Go collects when the heap has grown by GOGC percent of what the last collection left.
				grows := 1 + now["go_gc_gogc_percent"]/100/float64(m.plan.nodes)
				left := now["go_memstats_next_gc_bytes"] / grows / perNode
				if heap == nil {
					before = left
				}
				heap = append(heap, left-before)
			}
		}
	})
	res, err := load.Single(ctx, conf)
	stop()
	all.Wait()
	if err != nil {
		return err
	}
	minutes := m.plan.soak.Minutes()
	row := &soakRow{
		Load: name, Nodes: m.plan.nodes, Minutes: minutes, Rate: rate,
		Done: res.Ops, Refused: res.Refused, Held: res.Held, Errors: sum(res.Errors), P99: msAt(res.Latency, 99),
		RSS: newSeries(rss), Heap: newSeries(heap),
	}
	if !again {
		row.Remembered = float64(res.Ops) * groupReplicas * remembered / float64(m.plan.nodes) / (1 << 20) / minutes
	}
	r.Soaks = append(r.Soaks, row)
	return nil
}

// slope is the least-squares slope of values at a distance, and its standard error.
func slope(values []float64, distance float64) (slope, stderr float64) {
	n := float64(len(values))
	if n < 3 {
		return 0, 0
	}
	var sx, sy, sxx, sxy float64
	for i, y := range values {
		x := float64(i) * distance
		sx, sy, sxx, sxy = sx+x, sy+y, sxx+x*x, sxy+x*y
	}
	d := n*sxx - sx*sx
	slope = (n*sxy - sx*sy) / d
	rest := 0.0
	for i, y := range values {
		e := y - sy/n - slope*(float64(i)*distance-sx/n)
		rest += e * e
	}
	return slope, math.Sqrt(rest / (n - 2) * n / d)
}

// soakTables are what was asked and done, and what became of memory.
func soakTables(rows []*soakRow) []*table {
	players := newTable("SOAK", ">NODES", ">MIN", ">OFFERED/S", ">DONE", ">P99", ">REFUSED", ">HELD BACK", ">ERRORS")
	memory := newTable("SOAK", "MB A NODE", ">FIRST", ">MIDDLE", ">LAST", ">GROWTH A MINUTE", ">STANDARD ERROR")
	for _, r := range rows {
		players.add(r.Load, strconv.Itoa(r.Nodes), decimals(r.Minutes, 1), thousands(int(r.Rate)), thousands(int(r.Done)), millis(r.P99),
			thousands(int(r.Refused)), thousands(int(r.Held)), thousands(int(r.Errors)))
		for _, row := range []struct {
			name string
			of   series
		}{{"memory of the process", r.RSS}, {"heap without garbage, growth", r.Heap}} {
			first, middle, last := "-", "-", "-"
			if v := row.of.Values; len(v) > 0 {
				first, middle, last = decimals(v[0], 1), decimals(v[len(v)/2], 1), decimals(v[len(v)-1], 1)
			}
			memory.add(r.Load, row.name, first, middle, last, decimals(row.of.Slope, 3), decimals(row.of.Error, 3))
		}
		memory.add(r.Load, "to be remembered, growth", "", "", "", decimals(r.Remembered, 3), "")
	}
	return []*table{players, memory}
}

func decimals(v float64, n int) string { return strconv.FormatFloat(v, 'f', n, 64) }

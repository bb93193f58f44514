package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"cairn/httpapi/systemtest/bench/load"
)

func TestPercentileOfRounds(t *testing.T) {
	round := func(micros, accepted, lost int64) []float64 {
		r := &load.Result{Latency: hdrhistogram.New(1, 10_000_000, 3), Elapsed: time.Second}
		if err := r.Latency.RecordValues(micros, accepted); err != nil {
			t.Fatal(err)
		}
		return latencies(r, lost)
	}
	all := rounds{round(900_000, 1, 0), round(4000, 98, 0), nil, round(20_000, 1, 0)}
	for p, want := range map[float64]float64{50: 4, 98: 4, 99: 20, 100: 900} {
		if got := all.percentile(p); math.Abs(got/want-1) > 0.01 {
			t.Errorf("p%v = %v ms, want %v", p, got, want)
		}
	}
	if got := append(all, round(1, 0, 3)).percentile(98.5); got != 1000 {
		t.Errorf("with 3 of 103 requests lost, p98.5 = %v ms, want the length of the round", got)
	}
}

// TestP99Ratio checks that the interval is narrow if all turns agree, even when the machine's
// speed drifts, and wide if a single round determines the result.
func TestP99Ratio(t *testing.T) {
	turns := func(n int, ms func(turn int) float64) (r rounds) {
		for turn := range n {
			r = append(r, slices.Repeat([]float64{ms(turn)}, 25))
		}
		return r
	}
	steady := func(int) float64 { return 4 }
	drifting := func(turn int) float64 { return float64(1 + turn*turn) }
	for _, tt := range []struct {
		name string
		a, b rounds
		want string
	}{
		{
			"drift", turns(20, func(turn int) float64 { return 1.5 * drifting(turn) }), turns(20, drifting),
			"1.5 1.5 1.5",
		},
		{
			"one pause", append(turns(19, steady), turns(1, func(int) float64 { return 40 })...),
			turns(20, steady), "10 1 10",
		},
		{"too few turns", turns(minTurns-1, steady), turns(minTurns-1, steady), "1 NaN NaN"},
		{"empty baseline", turns(20, steady), make(rounds, 20), "NaN NaN NaN"},
	} {
		if got := fmt.Sprint(p99Ratio(tt.a, tt.b)); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestSplitCPUs(t *testing.T) {
	for _, tt := range []struct {
		all   []int
		cores int
		want  string
	}{
		{[]int{2, 3, 5, 7}, halfOfCPUs, "[2 3] [5 7] <nil>"},
		{[]int{2, 3, 5, 7}, 3, "[2 3 5] [7] <nil>"},
		{[]int{2, 3}, 0, "[] [] <nil>"},
		{[]int{2}, halfOfCPUs, "[] [] <nil>"},
		{nil, halfOfCPUs, "[] [] <nil>"},
		{[]int{2, 3}, 2, "[] [] --cores must be 0 to 1 on this machine"},
	} {
		if got := fmt.Sprint(splitCPUs(tt.all, tt.cores)); got != tt.want {
			t.Errorf("splitCPUs(%v, %d) = %s, want %s", tt.all, tt.cores, got, tt.want)
		}
	}
}

func TestPlotLoadReport(t *testing.T) {
	path := filepath.Join(t.TempDir(), "load.svg")
	var out bytes.Buffer
	series := seriesTable(&load.Report{Step: 2 * time.Second, Series: []load.Point{
		{Offered: 900, P99: 3 * time.Millisecond},
		{At: 2 * time.Second, Rejected: 7},
	}})
	if err := errors.Join(series.writeText(&out), series.plot(path)); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(out.String(), " 450 ") || !strings.Contains(out.String(), " 3.50 ") {
		t.Errorf("rates are missing from the table:\n%s", &out)
	}
	if svg, err := os.ReadFile(path); err != nil || !bytes.Contains(svg, []byte("p99_ms")) {
		t.Errorf("the plot has no p99_ms (error: %v)", err)
	}
}

// TestLoadFlags checks that the load command validates its flags before it starts anything.
func TestLoadFlags(t *testing.T) {
	for args, want := range map[string]string{
		"--mix hint=1":                   `--mix: "hint" is not one of submit, clues, board, team`,
		"--phases warm:10s":              `is not NAME:TIME@RATE or NAME:TIME@CLIENTSc`,
		"--phases warm:10s@500 --rate 3": `cannot be combined with --rate or --burst`,
		"--burst 5x/1s/10s":              `--burst requires --rate`,
		"--rate 10 --burst 5x/1s":        `is not of the form 5x/1s/10s`,
		"--phases peak:1s@5000c":         `--teams must be between 5000 (the number of clients)`,
		"--hunts 5000":                   `--hunts must be 1 to 1000`,
		"--skew 0.9":                     `must be above 1`,
		"--for 0s":                       `is not between`,
		"--nodes 99":                     `--nodes must be 1 to`,
	} {
		root := newRoot()
		root.SetArgs(strings.Fields("load " + args))
		root.SetErr(io.Discard)
		if err := root.Execute(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}

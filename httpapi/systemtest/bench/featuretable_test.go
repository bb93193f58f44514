//go:build full

package main

import (
	"slices"
	"testing"
)

func TestFeatureTable(t *testing.T) {
	cpu := func(usual, large float64) []stepUsage { return []stepUsage{{cpuMS: usual}, {cpuMS: large}} }
	records := featureTable([]*featureRow{
		{name: "quick", baseline: cpu(40, 400), current: cpu(1, 4)},
		{name: "twice", baseline: cpu(100, 1000), current: cpu(50, 500)},
		{name: "new", baseline: []stepUsage{unknownUsage, unknownUsage}, current: cpu(30, 900)},
		{name: "eight times", baseline: cpu(8, 800), current: cpu(10, 100)},
		{name: "failed", baseline: cpu(100, 1000), current: []stepUsage{{cpuMS: 50}, unknownUsage}},
	}).records()

	var got []string
	for _, r := range records {
		got = append(got, formatCell(r["row"])+": "+formatCell(r["growth"])+" "+formatCell(r["speedup"]))
	}
	want := []string{
		"failed: - -", "new: 30.00 -", "twice: 10.00 2.00", "eight times: 10.00 8.00", "quick: 4.00 100",
		"geometric mean of the 2 rows over 500 ms in the baseline: - 4.00",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

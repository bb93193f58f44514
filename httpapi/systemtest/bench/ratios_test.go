//go:build full

package main

import (
	"fmt"
	"math"
	"reflect"
	"testing"
)

func TestComparison(t *testing.T) {
	cpu := figure{tolerance: speedTolerance}
	rate := figure{tolerance: speedTolerance, higherIsBetter: true}
	size := figure{tolerance: sizeTolerance}
	never := math.Inf(1)
	for _, tt := range []struct {
		name   string
		figure figure
		rounds []pair
		want   string // the row from the baseline's median on
		fails  bool
	}{
		{"ratios are paired", cpu, []pair{{10, 5}, {20, 15}, {40, 10}}, "[20 10 0.5 0.25 0.75 lower better]", false},
		{"more CPU", cpu, []pair{{4, 5}, {4, 6}, {4, 8}, {4, 8}}, "[4 7 1.75 1.25 2 lower worse]", true},
		{"a higher rate", rate, []pair{{4, 5}, {4, 6}, {4, 8}}, "[4 6 1.5 1.25 2 higher better]", false},
		{"a lower rate", rate, []pair{{4, 3}, {4, 2}, {4, 1}}, "[4 2 0.5 0.25 0.75 higher worse]", true},
		{"a steady 6 %", cpu, []pair{{64, 65}, {64, 68}, {64, 72}}, "[64 68 1.0625 1.015625 1.125 lower worse]", true},
		{"under 5 %", cpu, []pair{{64, 65}, {64, 66}, {64, 96}}, "[64 66 1.03125 1.015625 1.5 lower unclear]", false},
		{"one round is won", cpu, []pair{{8, 7}, {4, 8}, {4, 8}}, "[4 8 2 0.875 2 lower unclear]", false},
		{"one size is close", size, []pair{{16, 17}, {4, 8}, {4, 8}}, "[4 8 2 1.0625 2 lower unclear]", false},
		{"too few rounds", cpu, []pair{{4, 8}, {4, 8}}, "[4 8 2 2 2 lower unclear]", false},
		{"a lost result", cpu, []pair{{4, 1}, {4, 2}, {4, never}}, "[4 2 0.5 0.25 <nil> lower missing]", true},
		{"a lost rate", rate, []pair{{4, never}}, "[4 0 0 0 0 higher missing]", true},
		{"lost by both", cpu, []pair{{never, math.NaN()}}, "[<nil> <nil> <nil> <nil> <nil> lower missing]", true},
		{"lost by the baseline", cpu, []pair{{never, 1}, {4, 2}, {4, 2}}, "[4 2 0.5 0.5 0.5 lower unclear]", false},
	} {
		c := compared(tt.figure, tt.rounds...)
		results, err := confirm(c, func([]figure) (*comparison, error) { return c, nil })
		if got := fmt.Sprint(results.rows[0][3:]); got != tt.want || (err != nil) != tt.fails {
			t.Errorf("%s: got %s and the error %v, want %s; fails: %v", tt.name, got, err, tt.want, tt.fails)
		}
	}
}

func compared(f figure, rounds ...pair) *comparison {
	c := newComparison(build{}, build{})
	for _, p := range rounds {
		c.add(f, p)
	}
	return c
}

func TestLossMustRepeat(t *testing.T) {
	cpu := figure{name: "cpu", tolerance: speedTolerance}
	lost, even := pair{4, 5}, pair{4, 4}
	first := compared(cpu, lost, lost, lost)

	var repeats [][]figure
	results, err := confirm(first, func(losses []figure) (*comparison, error) {
		repeats = append(repeats, losses)
		return compared(losses[0], lost, even, lost), nil
	})
	if want := [][]figure{{cpu}}; err != nil || !reflect.DeepEqual(repeats, want) || len(results.rows) != 2 {
		t.Errorf("repeated %v, want %v; rows: %v; error: %v", repeats, want, results.rows, err)
	}
}

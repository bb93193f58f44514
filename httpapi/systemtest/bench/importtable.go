package main

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"cairn/httpapi/cli/load"
)

// importTable compares the durations of operations with that of the first, an import.
type importTable struct {
	*table
	imported float64 // seconds
}

func newImportTable() *importTable {
	return &importTable{
		table: newTable(chart{x: "operation", panels: [][]string{{"seconds"}}},
			"operation", "seconds", "time/import", "players_p99_ms", "p99/baseline"),
	}
}

// time adds the duration of f.
func (t *importTable) time(name string, f func() error) error {
	progress("Timing: %s ...", name)
	began := time.Now()
	if err := f(); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	seconds := time.Since(began).Seconds()
	if t.imported == 0 {
		t.imported = seconds
	}
	t.add(name, seconds, seconds/t.imported, math.NaN(), math.NaN())
	return nil
}

// comparePlayers adds the players' latency alone, and while f is repeated without a pause.
func (t *importTable) comparePlayers(
	ctx context.Context, b *testbed, players load.Config, turns int, name string, f func() error,
) error {
	repeat := func(_ context.Context, done <-chan struct{}, _ int) (*load.Result, error) {
		for {
			select {
			case <-done:
				return nil, nil
			default:
			}
			if err := f(); err != nil {
				return nil, err
			}
		}
	}
	c := newComparisonTable()
	err := b.compare(ctx, c, players, turns, disturbance{name: "players alone", baseline: true},
		disturbance{name: name, run: repeat})
	p99 := slices.Index(c.columns, "p99_ms")
	ratio := slices.Index(c.columns, "p99/baseline")
	for _, row := range c.rows {
		t.add(row[0], nil, nil, row[p99], row[ratio])
	}
	return err
}

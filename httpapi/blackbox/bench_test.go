package blackbox

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
)

// TestBenchCluster: the benchmark measures a cluster and the yardsticks beside it,
// says how they compare, and leaves nothing behind.
func TestBenchCluster(t *testing.T) {
	skipShort(t)
	for range 3 {
		if benchCluster(t) {
			return
		}
	}
	t.Error("it measured nothing in every try")
}

// benchCluster reports whether something was measured each time: a machine that stands still for
// half a second measures nothing.
func benchCluster(t *testing.T) bool {
	t.Helper()
	d := runLocal(t, "bench", "cluster", "--for", "500ms", "-c", "1,8", "--teams", "32", "-o", "json")
	if err := d.finish(); err != nil {
		t.Fatalf("%v\n%s", err, d.stderr.String())
	}
	d.wantNothingLeft()
	var report struct {
		Measurements []struct {
			What        string
			Concurrency int
			PerSecond   float64 `json:"per_second"`
			CPU         float64 `json:"cpu_ms_per_1000"`
			OfGroup     float64 `json:"of_one_raft_group"`
		}
	}
	if err := json.Unmarshal([]byte(d.stdout.String()), &report); err != nil {
		t.Fatalf("%v\n%s", err, d.stdout.String())
	}
	const group = "one raft group"
	var got []string
	for _, m := range report.Measurements {
		if m.PerSecond == 0 {
			return false
		}
		got = append(got, fmt.Sprintf("%s %d", m.What, m.Concurrency))
		if m.PerSecond <= 0 || m.CPU <= 0 || (m.OfGroup > 0) != (m.What != group) {
			t.Errorf("%+v", m)
		}
	}
	want := []string{
		"submission 1", group + " 1", "submission 8", group + " 8", "to leaders 1", "to leaders 8",
		"batch line 32", "no-op server 1", "no-op server 8",
	}
	if !slices.Equal(got, want) {
		t.Errorf("measured %q; want %q", got, want)
	}
	return true
}

// TestBenchFairness: one turn measures quiet players beside each disturbance, and without.
func TestBenchFairness(t *testing.T) {
	skipShort(t)
	d := runLocal(t, "bench", "fairness", "--turns", "1", "--rushes", "0", "-o", "json")
	if err := d.finish(); err != nil {
		t.Fatalf("%v\n%s", err, d.stderr.String())
	}
	d.wantNothingLeft()
	var report struct {
		Troubles []struct {
			Done, Errors int
			Theirs       float64                 `json:"trouble_per_second"`
			Times        struct{ Value float64 } `json:"times_p99_without_it"`
			Evenly       struct{ Value float64 } `json:"times_p99_beside_as_much_spread_evenly"`
		}
	}
	if err := json.Unmarshal([]byte(d.stdout.String()), &report); err != nil || len(report.Troubles) != 4 {
		t.Fatalf("%v\n%s", err, d.stdout.String())
	}
	for i, r := range report.Troubles {
		if r.Done == 0 || r.Errors > 0 || r.Theirs == 0 || r.Times.Value == 0 || (r.Evenly.Value > 0) != (i%2 == 1) {
			t.Errorf("row %d: %+v", i, r)
		}
	}
}

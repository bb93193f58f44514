package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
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

// TestBenchMission runs the commands of "make bench-mission" as briefly as they can be: each
// measures all that it tells of, draws it, and leaves nothing behind.
func TestBenchMission(t *testing.T) {
	if !longForm {
		t.Skip("takes minutes: CAIRN_LONG=1 (make sim) runs it; TestBenchCluster and TestBenchLoad are the short form")
	}
	type rows struct {
		n       int // at least
		figures []string
	}
	for command, want := range map[string]map[string]rows{
		"mission --nodes 3 --for 2s --soak 6s": {
			"capacity":     {6, []string{"accepted_per_second", "cpu_cores"}},
			"before_after": {7, []string{"accepted_per_second", "mean_ms"}},
			"troubles":     {2, []string{"p99_ms", "p99_without_it_ms"}},
			"soaks":        {2, []string{"done"}},
		},
		"overload --times 0.5,3 --for 2s --rounds 1": {"offers": {2, []string{"of_peak", "p99_ms", "arrival_p99_ms"}}},
		"fairness --turns 1 --rushes 1":              {"troubles": {13, []string{"p99_ms", "p99_without_it_ms", "trouble_per_second"}}},
	} {
		plot := filepath.Join(t.TempDir(), "plot.svg")
		d := runLocal(t, strings.Fields("bench "+command+" -o json --plot "+plot)...)
		var report map[string]json.RawMessage
		if err := errors.Join(d.finish(), json.Unmarshal([]byte(d.stdout.String()), &report)); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, d.stderr.String())
		}
		d.wantNothingLeft()
		if svg, err := os.ReadFile(plot); err != nil || !strings.Contains(string(svg), "p99") {
			t.Errorf("%s: the plot shows no p99 (%v)", command, err)
		}
		for name, want := range want {
			var got []map[string]any
			if err := json.Unmarshal(report[name], &got); err != nil || len(got) < want.n {
				t.Errorf("%s: %d rows of %s, want %d (%v)", command, len(got), name, want.n, err)
			}
			for _, row := range got {
				for _, figure := range want.figures {
					if v, _ := row[figure].(float64); v <= 0 {
						t.Errorf("%s: no %s in %v", command, figure, row)
					}
				}
			}
		}
	}
}

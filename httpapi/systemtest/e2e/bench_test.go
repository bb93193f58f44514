package e2e

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestBenchmarks runs the research benchmarks as briefly as possible, and checks that each
// reports and plots all of its rows. Only the long form runs all of them.
func TestBenchmarks(t *testing.T) {
	skipShort(t)
	bench := filepath.Join(t.TempDir(), "bench")
	if out, err := exec.Command("go", "build", "-buildvcs=false", "-o", bench,
		"cairn/httpapi/systemtest/bench").CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	for i, tt := range []struct {
		args string
		rows int
	}{
		{"throughput --for 500ms -c 8 --teams 32", 5},
		{"overload --times 3 --for 3s", 1},
		{"fairness --turns 1 --flood-turns 1 --round 500ms", 7},
		{"scale --nodes 3 --for 1s", 5},
		{"split --teams 100 --mib 1 --for 2s", 2},
		{"failure --nodes 3 --for 2s", 4},
		{"soak --for 2s --repeat", 20},
	} {
		args := strings.Fields(tt.args)
		t.Run(args[0], func(t *testing.T) {
			if i > 0 && !longForm {
				t.Skip("runs with CAIRN_LONG=1 (make sim)")
			}
			tmp, plot := t.TempDir(), filepath.Join(t.TempDir(), "plot.svg")
			cmd := exec.CommandContext(t.Context(), bench,
				append(args, "--cairn", binary, "--partitions", "4", "--json", "--plot", plot)...)
			var stderr bytes.Buffer
			cmd.Env, cmd.Stderr = append(cleanEnv(), "TMPDIR="+tmp), &stderr
			out, err := cmd.Output()
			if err != nil {
				t.Fatalf("%v\n%s", err, &stderr)
			}
			var rows []map[string]any
			if err := json.Unmarshal(out, &rows); err != nil || len(rows) != tt.rows {
				t.Errorf("got %d rows (error: %v), want %d:\n%s", len(rows), err, tt.rows, out)
			}
			t.Log(show(rows))
			if svg, err := os.ReadFile(plot); err != nil || !bytes.Contains(svg, []byte("p99_ms")) {
				t.Errorf("the plot has no p99_ms (error: %v)", err)
			}
			if left, _ := os.ReadDir(tmp); len(left) > 0 {
				t.Errorf("temporary files were not removed: %v", left)
			}
		})
	}
}

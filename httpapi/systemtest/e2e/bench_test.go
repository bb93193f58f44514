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

// TestBenchmarks runs the benchmarks as briefly as possible, and checks that each
// reports and plots all of its rows. Only the long form runs all of them.
func TestBenchmarks(t *testing.T) {
	skipShort(t)
	bench := buildBench(t)
	for i, tt := range []struct {
		args string
		rows int
		plot string // a text of the plot
	}{
		{"throughput --for 500ms -c 8 --teams 32", 5, "p99_ms"},
		{"crowd --phones 24 --every 1s --for 2s --idle=false --outage 1s --scheduled", 28, "clues_p99_ms"},
		{"crowd --closed-loop --nodes 1 --for 3s", 9, "socket_guesses/s"},
		{"overload --times 3 --for 3s", 1, "p99_ms"},
		{"fairness --turns 1 --flood-turns 1 --round 500ms", 7, "p99_ms"},
		{"scale --nodes 3 --for 1s --baseline=", 2, "<polyline"},
		{"fanout --nodes 3 --for 1s --baseline=", 11, "wrong guess"},
		{"split --teams 100 --mib 1 --for 2s", 2, "p99_ms"},
		{"failure --nodes 3 --for 2s", 4, "p99_ms"},
		{"prizes --teams 200 --vouchers 20 --clients 8 --rounds 1", 4, "ratio"},
		{"soak --for 2s --repeat", 20, "p99_ms"},
		{"load --nodes 1 --for 1s -c 8 --teams 32", 2, "p99_ms"},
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
			if svg, err := os.ReadFile(plot); err != nil || !bytes.Contains(svg, []byte(tt.plot)) {
				t.Errorf("the plot has no %s (error: %v)", tt.plot, err)
			}
			if left, _ := os.ReadDir(tmp); len(left) > 0 {
				t.Errorf("temporary files were not removed: %v", left)
			}
		})
	}
}

func buildBench(t *testing.T) string {
	t.Helper()
	bench := filepath.Join(t.TempDir(), "bench")
	if out, err := exec.Command("go", "build", "-buildvcs=false", "-ldflags=-w", "-o", bench,
		"cairn/httpapi/systemtest/bench").CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	return bench
}

// TestBenchLoad checks that "bench load" offers a running cluster what its phases specify, and that
// the nodes received every submission.
func TestBenchLoad(t *testing.T) {
	c := start(t, 3)
	cmd := exec.CommandContext(t.Context(), buildBench(t), "load", "--addr", strings.Join(c.URLs(), ","),
		"--phases", "calm:2s@100,burst:1s@400,closed:1s@8c", "--mix", "submit=70,clues=10,board=10,team=10",
		"--hunts", "3", "--hunt-skew", "1.5", "--skew", "1.2", "--teams", "300", "-c", "64", "--direct", "--json")
	cmd.Env = append(cleanEnv(), "CAIRN_TOKEN="+c.AdminToken())
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	var rows []struct {
		Phase, Request              string
		Offered, Accepted, Rejected int
		P50                         float64 `json:"p50_ms"`
	}
	if err := json.Unmarshal(out, &rows); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	offered := map[string]int{} // by phase, and by kind of request
	for _, r := range rows {
		if r.Accepted+r.Rejected != r.Offered || r.Accepted > 0 && r.P50 <= 0 {
			t.Errorf("inconsistent row: %+v", r)
		}
		offered[r.Phase] += r.Offered
		offered[r.Request] += r.Offered
	}
	seen := 0
	for i := range c.Nodes() {
		seen += c.served(i, `method="POST",route="/v1/hunts/{hunt}/teams/{team}/submissions"`)
	}
	if len(offered) != 3+4 || offered["calm"] != 200 || offered["burst"] != 400 || offered["submit"] != seen {
		t.Errorf("offered %v, and the nodes saw %d submissions", offered, seen)
	}
}

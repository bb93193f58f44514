//go:build full

package simulated

import (
	"bufio"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/clustertest/simulation"
	"cairn/httpapi/systemtest/jepsen"
)

// seedRow is the result of one seed, and one line of the results file.
type seedRow struct {
	Seed    uint64        `json:"seed"`
	Nemesis string        `json:"nemesis"`
	Quiet   bool          `json:"quiet"`
	Failed  bool          `json:"failed"`
	Virtual time.Duration `json:"virtual"`
	simulation.Stats
	Summary jepsen.Summary `json:"summary"`
}

// seedResults holds the rows of this run and of all earlier runs with the same CAIRN_FAULTS_DIR.
type seedResults struct {
	path string // the results file; empty if there is none
	rows []seedRow
}

func openSeedResults(t *testing.T) *seedResults {
	t.Helper()
	dir := os.Getenv("CAIRN_FAULTS_DIR")
	if dir == "" {
		return &seedResults{}
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}

	b := &seedResults{path: filepath.Join(dir, "seeds.ndjson")}
	file, err := os.Open(b.path)
	if os.IsNotExist(err) {
		return b
	}
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	s := bufio.NewScanner(file)
	for s.Scan() {
		var r seedRow
		if json.Unmarshal(s.Bytes(), &r) == nil { // skip a truncated row
			b.rows = append(b.rows, r)
		}
	}
	if err := s.Err(); err != nil {
		t.Fatal(err)
	}
	return b
}

// add records a row immediately, because a long run may be interrupted.
func (b *seedResults) add(t *testing.T, r seedRow) {
	t.Helper()
	b.rows = append(b.rows, r)
	if b.path == "" {
		return
	}

	line, err := json.Marshal(r)
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.OpenFile(b.path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	// Concurrent runs may share the file, so a row is appended with a single write.
	if _, err := file.Write(append(line, '\n')); err != nil {
		t.Fatal(err)
	}
}

// seedSum is the total over the seeds of one nemesis.
type seedSum struct {
	seeds, failed int
	seedRow
}

func (s *seedSum) add(r *seedRow) {
	s.seeds++
	if r.Failed {
		s.failed++
	}
	s.Virtual += r.Virtual
	s.Elections += r.Elections
	s.Snapshots += r.Snapshots
	s.Interrupted += r.Interrupted
	s.Summary.Ops += r.Summary.Ops
	s.Summary.Acked += r.Summary.Acked
	s.Summary.Under += r.Summary.Under
	s.Summary.Unknown += r.Summary.Unknown
	s.Summary.NotApplied += r.Summary.NotApplied
	s.Summary.Replayed += r.Summary.Replayed
	s.Summary.Late += r.Summary.Late
	s.Summary.Boards += r.Summary.Boards
	s.Summary.RanOut += r.Summary.RanOut
	s.Summary.Faults += r.Summary.Faults
	s.Summary.AdminTasks += r.Summary.AdminTasks
}

// table formats the totals by nemesis, with quiet runs listed separately, and the overall total.
func (b *seedResults) table() string {
	sums := map[string]*seedSum{}
	for i := range b.rows {
		r := &b.rows[i]
		name := r.Nemesis
		if r.Quiet {
			name = "quiet: " + name
		}
		for _, name := range []string{name, "~ all"} {
			if sums[name] == nil {
				sums[name] = &seedSum{}
			}
			sums[name].add(r)
		}
	}

	var out strings.Builder
	fmt.Fprintf(&out, "%-28s %6s %9s %9s %9s %9s %8s %9s %8s %9s %9s %8s %7s %6s %6s\n",
		"nemesis", "seeds", "virtual h", "ops",
		"acked", "under", "unknown", "unapplied", "tasks", "elections", "snapshots", "faults", "caught", "prizes",
		"failed")
	for _, name := range slices.Sorted(maps.Keys(sums)) {
		s := sums[name]
		fmt.Fprintf(&out, "%-28s %6d %9.2f %9d %9d %9d %8d %9d %8d %9d %9d %8d %7d %6d %6d\n",
			name, s.seeds, s.Virtual.Hours(), s.Summary.Ops,
			s.Summary.Acked, s.Summary.Under, s.Summary.Unknown, s.Summary.NotApplied, s.Summary.AdminTasks,
			s.Elections, s.Snapshots, s.Summary.Faults, s.Interrupted, s.Summary.RanOut, s.failed)
	}
	return out.String()
}

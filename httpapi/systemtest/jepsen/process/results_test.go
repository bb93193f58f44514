//go:build full && linux

package process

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
	"text/tabwriter"
	"time"

	"cairn/httpapi/systemtest/jepsen"
)

// row is the result of one run, and one line of the results file.
type row struct {
	Commit  string         `json:"commit"`
	Nemesis string         `json:"nemesis"`
	Mutant  string         `json:"mutant,omitempty"`
	Race    bool           `json:"race,omitempty"` // the nodes ran with the race detector
	Five    bool           `json:"five,omitempty"` // partitions had five replicas
	Seed    uint64         `json:"seed"`
	Time    string         `json:"time"`
	Layout  string         `json:"layout"`
	Date    string         `json:"date"`
	Wall    string         `json:"wall"`
	Healed  string         `json:"healed"`  // time until the cluster was healthy after the last fault
	Audited string         `json:"audited"` // the duration of the audit
	Summary jepsen.Summary `json:"summary"`

	Workloads map[jepsen.Kind]jepsen.Tally `json:"workloads"`

	Counts    map[string]int `json:"counts"`
	Anomalies map[string]int `json:"anomalies"` // by checker
	Findings  []string       `json:"findings,omitempty"`
	Without   []string       `json:"without,omitempty"` // capabilities that the machine lacked
}

// name identifies the run's configuration.
func (r *row) name() string {
	name := strings.TrimSuffix(r.Nemesis+" "+r.Mutant, " ")
	if r.Five {
		name += " five"
	}
	if r.Race {
		name += " race"
	}
	return name
}

// resultStore is the results file and the run directories next to it.
type resultStore struct {
	root, path string
	rows       []row
	resume     bool // skip runs that already have a result
}

// openResults reads the existing results. A run that has passed before is skipped only for NEMESIS=every without a seed
// and without a mutant. With a mutant, a row without findings records a failure.
func openResults(t *testing.T) *resultStore {
	t.Helper()
	root := os.Getenv("CAIRN_FAULTS_DIR")
	if root == "" {
		root = filepath.Join(os.TempDir(), "cairn-faults")
	}
	if err := os.MkdirAll(root, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := sweep(root); err != nil {
		t.Log(err)
	}

	b := &resultStore{
		root: root, path: filepath.Join(root, "results.ndjson"),
		resume: os.Getenv("NEMESIS") == "every" && os.Getenv("MUTANT") == "" && os.Getenv("SEED") == "",
	}
	file, err := os.Open(b.path)
	if os.IsNotExist(err) {
		return b
	}
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	s := bufio.NewScanner(file)
	s.Buffer(nil, 16<<20)
	for s.Scan() {
		var r row
		if json.Unmarshal(s.Bytes(), &r) == nil { // a truncated row is run again
			b.rows = append(b.rows, r)
		}
	}
	if err := s.Err(); err != nil {
		t.Fatal(err)
	}
	return b
}

// has reports whether this commit already has a clean result for p. Results from a modified tree
// do not count.
func (b *resultStore) has(p *plan) bool {
	if !b.resume || strings.HasSuffix(commit(), dirty) || commit() == "unknown" {
		return false
	}

	for _, r := range b.rows {
		if r.Commit == commit() && r.Nemesis == p.name && r.Mutant == p.mutant && r.Race == racing() &&
			r.Five == (p.replicas() == 5) && r.Time == p.duration.String() && len(r.Findings) == 0 {
			return true
		}
	}
	return false
}

// dir creates the directory of a run.
func (b *resultStore) dir(t *testing.T, p *plan) string {
	t.Helper()
	dir := filepath.Join(b.root, fmt.Sprintf("%s-%d-%s", p.name, p.seed, time.Now().UTC().Format("150405")))
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	return dir
}

// add appends a row.
func (b *resultStore) add(t *testing.T, r *row) {
	t.Helper()
	b.rows = append(b.rows, *r)
	line, err := json.Marshal(r)
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.OpenFile(b.path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.Write(append(line, '\n')); err != nil {
		t.Fatal(err)
	}
}

// print logs this commit's rows, oldest first, followed by their outcomes per workload.
func (b *resultStore) print(t *testing.T) {
	t.Helper()
	var out strings.Builder
	w := tabwriter.NewWriter(&out, 0, 0, 2, ' ', tabwriter.AlignRight)
	kinds := tabwriter.NewWriter(&out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprint(kinds, "operations/acknowledged/unknown\t")
	for _, kind := range jepsen.Workloads {
		fmt.Fprintf(kinds, "%s\t", kind)
	}
	fmt.Fprintln(kinds)
	fmt.Fprintln(w,
		"nemesis\ttime\tfaults\toperations\tacknowledged\tunder faults\tper second before/under/between\tunknown\trejected\tnot applied\tleader changes\tdropped\thealed\tanomalies\t")
	for _, r := range b.rows {
		if r.Commit != commit() {
			continue
		}
		s := r.Summary
		fmt.Fprintf(w, "%s\t%s\t%d\t%d\t%d\t%d\t%.0f/%.0f/%.0f\t%d\t%d\t%d\t%d\t%d\t%s\t%s\t\n",
			r.name(), r.Time, s.Faults, s.Ops, s.Acked, s.Under, s.BeforeRate, s.UnderRate, s.BetweenRate,
			s.Unknown, s.Rejected,
			s.NotApplied, r.Counts["leader changes"], r.Counts[dropped], r.Healed, anomalies(r.Anomalies))
		fmt.Fprintf(kinds, "%s\t", r.name())
		for _, kind := range jepsen.Workloads {
			by := r.Workloads[kind]
			fmt.Fprintf(kinds, "%d/%d/%d\t", by.Ops, by.Acked, by.Unknown)
		}
		fmt.Fprintln(kinds)
	}

	w.Flush()
	out.WriteByte('\n')
	kinds.Flush()
	t.Logf("%s at commit %s:\n%s", b.path, commit(), out.String())
}

// anomalies formats the number of findings per checker.
func anomalies(by map[string]int) string {
	var list []string
	for _, name := range slices.Sorted(maps.Keys(by)) {
		list = append(list, fmt.Sprintf("%s %d", name, by[name]))
	}
	if len(list) == 0 {
		return "none"
	}
	return strings.Join(list, ", ")
}

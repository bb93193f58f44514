package cluster

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"cairn/cluster/clock"
	"cairn/cluster/simtest"
)

// seedRow is what came of one seed: a line of the results file.
type seedRow struct {
	Seed      uint64          `json:"seed"`
	Nemesis   string          `json:"nemesis"`
	Quiet     bool            `json:"quiet"`
	Failed    bool            `json:"failed"`
	Virtual   time.Duration   `json:"virtual"`
	Elections int64           `json:"elections"`
	Snapshots int64           `json:"snapshots"`
	Caught    int             `json:"caught"` // submissions under way when a process died
	Summary   simtest.Summary `json:"summary"`
}

// seedBook has the rows of this run and, if CAIRN_FAULTS_DIR names a directory, of all
// runs before it there: hours of virtual time take several sittings.
type seedBook struct {
	path string // of the results file; empty: none
	rows []seedRow
}

func openSeedBook(t *testing.T) *seedBook {
	t.Helper()
	dir := os.Getenv("CAIRN_FAULTS_DIR")
	if dir == "" {
		return &seedBook{}
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	b := &seedBook{path: filepath.Join(dir, "seeds.ndjson")}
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
		if json.Unmarshal(s.Bytes(), &r) == nil { // else the run ended while it wrote
			b.rows = append(b.rows, r)
		}
	}
	if err := s.Err(); err != nil {
		t.Fatal(err)
	}
	return b
}

// add keeps a row at once: a long run may be ended at any time.
func (b *seedBook) add(t *testing.T, r seedRow) {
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
	if _, err := file.Write(append(line, '\n')); err != nil { // one write: several runs may share the file
		t.Fatal(err)
	}
}

// seedSum is a row of the table: all seeds with one nemesis.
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
	s.Caught += r.Caught
	s.Summary.Ops += r.Summary.Ops
	s.Summary.Acked += r.Summary.Acked
	s.Summary.Under += r.Summary.Under
	s.Summary.Unknown += r.Summary.Unknown
	s.Summary.NotApplied += r.Summary.NotApplied
	s.Summary.Replayed += r.Summary.Replayed
	s.Summary.Faults += r.Summary.Faults
	s.Summary.AdminTasks += r.Summary.AdminTasks
}

// table shows the sums by nemesis, those of quiet hours by themselves, and of everything.
func (b *seedBook) table() string {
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
	fmt.Fprintf(&out, "%-28s %6s %9s %9s %9s %9s %8s %9s %8s %9s %9s %8s %7s %6s\n", "nemesis", "seeds", "virtual h", "ops",
		"acked", "under", "unknown", "none", "errands", "elections", "snapshots", "faults", "caught", "failed")
	for _, name := range sortedKeys(sums) {
		s := sums[name]
		fmt.Fprintf(&out, "%-28s %6d %9.2f %9d %9d %9d %8d %9d %8d %9d %9d %8d %7d %6d\n", name, s.seeds, s.Virtual.Hours(), s.Summary.Ops,
			s.Summary.Acked, s.Summary.Under, s.Summary.Unknown, s.Summary.NotApplied, s.Summary.AdminTasks, s.Elections, s.Snapshots, s.Summary.Faults, s.Caught, s.failed)
	}
	return out.String()
}

// endlessCPU is how much CPU time no seed takes: they need seconds of it.
const endlessCPU = 5 * time.Minute

// mustEnd ends the process with the stacks of all goroutines if a seed goes on for ever at
// one moment of virtual time, which no deadline within ends. The disks of its nodes stay.
func mustEnd(seed uint64) (ended func()) {
	done, look := make(chan struct{}), time.NewTicker(5*time.Second)
	go func() {
		defer look.Stop()
		var used time.Duration
		var meter clock.CPUMeter
		for last := time.Now(); used < endlessCPU; {
			select {
			case <-done:
				return
			case <-look.C: // whose time may be of long ago: the process may have been stopped
				now := time.Now()
				used += time.Duration(meter.Read() * float64(now.Sub(last)))
				last = now
			}
		}
		debug.SetTraceback("all")
		panic(fmt.Sprintf("CAIRN_SEED=%d does not end", seed))
	}()
	return func() { close(done) }
}

//go:build full

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// toRecover is the size of the state that a node recovers.
type toRecover struct {
	partitions int
	// load submissions with answers of length answer are enough for every partition to take a
	// snapshot. tail more follow the snapshots.
	load, answer, tail int
	// teams also limits the size of a log entry, because a replay has one line per team in flight.
	// With more teams, the log would need more rounds to reach its maximum size.
	teams int
}

var (
	shortRecover = toRecover{partitions: 1, load: 13_500, answer: 1000, tail: 500, teams: 50}
	longRecover  = toRecover{partitions: 2, load: 120_000, answer: 160, tail: 2_000, teams: 100}
)

const (
	// recoverWithin bounds the time for a restarted node to catch up.
	recoverWithin = 60 * time.Second
	// Within maxRepeats rounds of repeated submissions, there must be plateau consecutive rounds
	// in which peak memory and disk usage grow by at most grace.
	plateau, maxRepeats = 3, 16
	grace               = 0.05
)

// TestRecover restarts a node after many submissions. It then repeats the same submissions, which must not count
// again. The long form repeats them many times, which must not increase memory or disk usage.
func TestRecover(t *testing.T) {
	parallel(t)
	size := form(shortRecover, longRecover)
	load, tail := size.load, size.tail
	c := start(t, 3, append(exactly(size.partitions), "--debug", "127.0.0.1:0")...)
	doc := quiz("recover", 1)
	teams, _ := c.open(doc, size.teams)
	many, more := guesses(t, teams, 0, load, size.answer), guesses(t, teams, load, load+tail, size.answer)
	begin := time.Now()
	c.guess(doc.id(), many, load, false)
	t.Logf("%d submissions in %.1f s", load, time.Since(begin).Seconds())
	c.awaitSnapshots(size.partitions)
	c.guess(doc.id(), more, tail, false)

	c.recovers(1)
	c.wantCounts(doc.id(), load+tail)

	if !longForm {
		c.guess(doc.id(), many, load, true)
		c.wantCounts(doc.id(), load+tail)
		return
	}

	used := [][]usage{c.usage()}
	for round := range maxRepeats {
		c.guess(doc.id(), many, load, true)
		used = append(used, c.usage())
		t.Logf("repeats %d: %v", round+1, used[len(used)-1])
		if flat(used) {
			c.wantCounts(doc.id(), load+tail)
			return
		}
	}
	t.Errorf("%d rounds of %d repeats, and memory or disk still grow", maxRepeats, load)
}

// recovers kills a node and restarts it while the other nodes are paused, so that its state comes from
// its own snapshots. After the other nodes resume, the restarted node must catch up.
func (c *cluster) recovers(victim int) {
	t := c.t
	t.Helper()
	others := []int{(victim + 1) % 3, (victim + 2) % 3}
	want := c.applied(others[0])
	c.Kill(victim)
	for _, i := range others {
		c.pause(i)
	}
	begin := time.Now()
	c.restart(victim)
	t.Logf("serves again after %.2f s", time.Since(begin).Seconds())
	alone := c.applied(victim)
	for _, i := range others {
		c.resume(i)
	}
	for p, index := range want {
		if alone[p] == 0 || alone[p] >= index {
			t.Errorf("alone, the node has %s applied up to %v; it had snapshots, and %v in its log", p, alone[p], index)
		}
	}
	eventually(t, recoverWithin, "the restarted node has applied what the others had", func() error {
		now := c.applied(victim)
		for p, index := range want {
			if now[p] < index {
				return fmt.Errorf("it is at %v, they were at %v", now, want)
			}
		}
		return nil
	})
	t.Logf("had %v from snapshots, and %v after %.2f s", alone, want, time.Since(begin).Seconds())
}

// applied returns a node's applied index for each partition, from its metrics. It reads them on the debug port,
// because a node that restarts without a quorum cannot check the token that the client port needs.
func (c *cluster) applied(i int) map[string]int {
	c.t.Helper()
	resp, err := c.http.Get(c.DebugURL(i) + "/metrics")
	failOn(c.t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	failOn(c.t, err)

	out := map[string]int{}
	for line := range strings.Lines(string(body)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if partition, ok := strings.CutPrefix(name, "cairn_partition_applied_index{"); ok {
			index, err := strconv.ParseFloat(value, 64)
			if err != nil {
				c.t.Fatal(err)
			}
			out[strings.TrimSuffix(partition, "}")] = int(index)
		}
	}
	if len(out) == 0 {
		c.t.Fatalf("the metrics of %s have no applied index", c.Name(i))
	}
	return out
}

// guesses writes the wrong answers numbered from to to, each of the given length and spread over
// the teams, into a file for "cairn replay", and returns its path.
func guesses(t *testing.T, teams []fsm.TeamID, from, to, length int) string {
	t.Helper()
	var b []byte
	for n := from; n < to; n++ {
		answer := fmt.Sprintf("guess %d ", n)
		line, _ := json.Marshal(rest.BatchLine{
			Key: fmt.Sprintf("k%d", n), Team: teams[n%len(teams)], Clue: "c1",
			Answer: answer + strings.Repeat("x", length-len(answer)),
		})
		b = append(append(b, line...), '\n')
	}
	file := filepath.Join(t.TempDir(), "guesses.ndjson")
	if err := os.WriteFile(file, b, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// guess replays a file of n wrong answers. known says whether they were submitted before.
func (c *cluster) guess(hunt fsm.HuntID, file string, n int, known bool) {
	c.t.Helper()
	sum, replayed := c.replay(hunt, file), 0
	if known {
		replayed = n
	}
	if sum.Verdicts["incorrect"] != n || sum.Replayed < replayed || (!known && sum.Replayed > sum.Resent) {
		c.t.Fatalf("replay of %d guesses says %+v", n, sum)
	}
}

// awaitSnapshots waits until every node has a snapshot of every partition, and the API lists one
// for each.
func (c *cluster) awaitSnapshots(partitions int) {
	c.t.Helper()
	eventually(c.t, recoverWithin, "snapshots of all partitions", func() error {
		list, err := client.Call(c.t.Context(), c.admin(), rest.ListSnapshots, nil, nil)
		if err == nil && len(list.Snapshots) != partitions {
			err = fmt.Errorf("the register has %s", show(list.Snapshots))
		}
		for p := 0; p < partitions && err == nil; p++ {
			err = c.haveSnapshots(fmt.Sprintf("p%04d", p))
		}
		return err
	})
}

// haveSnapshots returns an error if a node has no snapshot of a group.
func (c *cluster) haveSnapshots(group string) error {
	for i := range c.Nodes() {
		files, err := filepath.Glob(filepath.Join(c.Data(i), "snapshots", group, "*.snap"))
		if err != nil || len(files) == 0 {
			return fmt.Errorf("%s has none of %s (%v)", c.Name(i), group, err)
		}
	}
	return nil
}

// wantCounts checks every node's statistics.
func (c *cluster) wantCounts(hunt fsm.HuntID, incorrect int) {
	c.t.Helper()
	for i := range c.Nodes() {
		s, err := client.Call(c.t.Context(), c.at(i, c.AdminToken()), rest.GetStats,
			rest.HuntRead{Hunt: hunt, Consistency: rest.Strong}, nil)
		if err != nil || s.Submissions["incorrect"] != incorrect {
			c.t.Errorf("%s counts %s (%v), want %d incorrect", c.Name(i), show(s), err, incorrect)
		}
	}
}

// usage is a node's resource usage, in bytes.
type usage struct{ memory, disk int64 }

func (u usage) String() string {
	return fmt.Sprintf("%.1f MB memory, %.1f MB disk", float64(u.memory)/1e6, float64(u.disk)/1e6)
}

// usage measures every node: its resident memory, and its data directory's blocks.
func (c *cluster) usage() []usage {
	c.t.Helper()
	out := make([]usage, c.Nodes())
	for i := range out {
		memory, err1 := resident(c.pid(i))
		disk, err2 := diskUsage(c.Data(i))
		if err := errors.Join(err1, err2); err != nil {
			c.t.Fatal(err)
		}
		out[i] = usage{memory, disk}
	}
	return out
}

func resident(pid int) (int64, error) {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return 0, err
	}
	status, err := process.NewStatus()
	if err == nil && status.VmRSS == 0 {
		return 0, errors.New("the process has exited")
	}
	return int64(status.VmRSS), err
}

// diskUsage sums the sizes of files, tolerating concurrent deletion.
func diskUsage(dir string) (total int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		if info, err := d.Info(); err == nil {
			total += info.Size()
		}
		return nil
	})
	return total, err
}

// flat reports whether, in the last plateau rounds, no node exceeded its earlier peak by more than
// grace. It compares peaks because disk usage oscillates by one log file.
func flat(used [][]usage) bool {
	if len(used) <= plateau {
		return false
	}
	before, since := used[:len(used)-plateau], used[len(used)-plateau:]
	for i := range used[0] {
		was, now := peak(before, i), peak(since, i)
		if exceeds(now.memory, was.memory) || exceeds(now.disk, was.disk) {
			return false
		}
	}
	return true
}

// peak returns a node's maximum usage over the given rounds.
func peak(used [][]usage, node int) (most usage) {
	for _, round := range used {
		most.memory, most.disk = max(most.memory, round[node].memory), max(most.disk, round[node].disk)
	}
	return most
}

func exceeds(now, then int64) bool { return float64(now) > (1+grace)*float64(then) }

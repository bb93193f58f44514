//go:build full

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	flips          = 200
	flipPartitions = 2
	// flipTeams teams submit flipGuesses answers of flipAnswer characters per partition, which is
	// enough for every group to take a snapshot.
	flipTeams, flipGuesses, flipAnswer = 100, 14_000, 1000
	// purgeWithin exceeds the delay between a deletion and the snapshot that removes its data.
	purgeWithin = 7 * time.Minute
	// reportLag exceeds the time for which the cluster still shows a stopped node's last
	// heartbeat.
	reportLag = 2500 * time.Millisecond
	// maxDeaths limits how often a node may exit after one flip, as it detects the corruption.
	maxDeaths = 3
)

// advice matches error messages that suggest a remedy.
var advice = regexp.MustCompile(`(?i)restore|move .* away|join .*again|use another|use a new|name an? `)

// corruption matches the log of a node that detected corrupt data.
var corruption = regexp.MustCompile(`damaged|corrupt`)

// TestBitFlips flips a bit in a random file of a stopped node, restarts it, and checks that no node
// returns a wrong response. The node must work normally, be repaired by its peers, or exit with
// advice, in which case the bit is restored.
func TestBitFlips(t *testing.T) {
	onlyLongForm(t, "it first writes 30 MB; package store has a TestBitFlips for each kind of file")
	c := start(t, 3, exactly(flipPartitions)...)
	rng := random(t)
	f := newFlipped(t, c, rng)
	outcomes := map[string]int{}
	for i := range flips {
		outcome := f.flipOneBit(i)
		outcomes[outcome]++
		if t.Failed() {
			t.Fatalf("after flip %d, which was %s", i, outcome)
		}
	}
	t.Logf("%d flips: %v", flips, outcomes)
	for i := range c.Nodes() {
		f.ledger.audit(t, c.at(i, c.AdminToken()), rest.Default)
	}
}

// flipped is a cluster with two hunts. Nothing changes in the static hunt, so its responses are known. The active
// hunt receives a submission after each flip.
type flipped struct {
	t        *testing.T
	c        *cluster
	rng      *rand.Rand
	expected map[string][]byte // responses by path
	live     []fsm.TeamID
	ledger   *ledger // of the active hunt
}

func newFlipped(t *testing.T, c *cluster, rng *rand.Rand) *flipped {
	t.Helper()
	f := &flipped{t: t, c: c, rng: rng, expected: map[string][]byte{}, ledger: newLedger("live")}

	// The controller's log grows too slowly to cause a snapshot, but the erasure of a hunt causes one.
	c.open(quiz("erased", 1), 1)
	c.mustSend("DELETE", "/v1/hunts/erased", "")

	still := quiz("still", 5)
	teams, _ := c.open(still, flipTeams)
	f.live, _ = c.open(quiz("live", 1), 8)
	for n, team := range teams {
		for k := range n % 5 {
			in := rest.NewSubmission{Clue: fsm.ClueID(fmt.Sprintf("c%d", k+2)), Answer: right}
			if _, err := client.Call(t.Context(), c.admin(), rest.SubmitGuess,
				rest.TeamPath{Hunt: still.id(), Team: team}, in,
				client.WithKey(fmt.Sprintf("solve%d", k))); err != nil {
				t.Fatal(err)
			}
		}
	}
	n := flipPartitions * flipGuesses
	c.guess(still.id(), guesses(t, teams, 0, n, flipAnswer), n, false)
	c.awaitSnapshots(flipPartitions)
	eventually(t, purgeWithin, "every node has a snapshot of the controller", func() error {
		return c.haveSnapshots("controller")
	})
	f.learn(still.id(), teams)
	return f
}

// learn records the expected responses, before any corruption.
func (f *flipped) learn(hunt fsm.HuntID, teams []fsm.TeamID) {
	f.t.Helper()
	base := "/v1/hunts/" + string(hunt)
	paths := []string{base + "/leaderboard?page_size=1000", base + "/stats"}
	for _, team := range teams[:10] {
		paths = append(paths, base+"/teams/"+string(team), base+"/teams/"+string(team)+"/submissions?page_size=1000")
	}
	for _, path := range paths {
		status, _, body := f.c.get(0, strongly(path))
		if status != http.StatusOK {
			f.t.Fatalf("%s: %d %s", path, status, body)
		}
		f.expected[path] = body
	}
}

// strongly makes a leaderboard read strongly consistent. Other reads are consistent by default.
func strongly(path string) string {
	if strings.Contains(path, "/leaderboard?") {
		return path + "&consistency=strong"
	}
	return path
}

// flipOneBit corrupts a file of a random node, and returns the outcome: "works", "heals" or "refuses".
func (f *flipped) flipOneBit(n int) string {
	f.t.Helper()
	victim := f.rng.IntN(f.c.Nodes())
	if f.rng.IntN(2) == 0 {
		f.c.Kill(victim)
	} else {
		f.c.Terminate(victim)
	}
	b := f.pick(f.c.Data(victim))
	what := fmt.Sprintf("flip %d: bit %d of byte %d of %s of %s", n, b.bit, b.offset, b.name, f.c.Name(victim))
	b.flip(f.t)
	begin, mark := time.Now(), f.c.logSize(victim)
	outcome := f.start(victim, b)
	for deaths := 0; !f.heal(victim, what); deaths++ {
		if deaths == maxDeaths {
			f.t.Fatalf("%s: the node has exited %d times", what, deaths)
		}
		outcome = f.start(victim, b)
	}
	if outcome == "works" && corruption.MatchString(f.c.logSince(victim, mark)) {
		outcome = "heals"
	}
	for i := range f.c.Nodes() {
		f.verify(i, slices.Sorted(maps.Keys(f.expected)), strongly, true)
	}
	f.verifyStale(victim)
	key := fmt.Sprintf("k%d", n)
	err := f.ledger.submit(f.t.Context(), f.c.at(victim, f.c.AdminToken()), f.live[n%len(f.live)],
		rest.NewSubmission{Clue: "c1", Answer: key}, key)
	if err != nil {
		f.t.Errorf("%s: a submission through the node: %v", what, err)
	}
	f.t.Logf("%s: %s after %.1f s", what, outcome, time.Since(begin).Seconds())
	return outcome
}

// start starts the node. If it fails, its error must contain advice, and it must start once the bit
// is restored.
func (f *flipped) start(victim int, b *bit) string {
	f.t.Helper()
	mark := f.c.logSize(victim)
	ctx, cancel := context.WithTimeout(f.t.Context(), startWithin)
	defer cancel()
	if f.c.Restart(ctx, victim) == nil {
		return "works"
	}
	if f.c.pid(victim) != 0 {
		f.t.Fatalf("%s neither serves nor exits; its log:\n%s", f.c.Name(victim), f.c.logSince(victim, mark))
	}
	if said := f.c.logSince(victim, mark); !strings.Contains(said, "cairn: ") || !advice.MatchString(said) {
		f.t.Errorf("%s of %s is corrupt, and the node exited without advice:\n%s", b.name, f.c.Name(victim), said)
	}
	b.flip(f.t)
	f.c.restart(victim)
	return "refuses"
}

// heal waits until the cluster has been healthy for longer than reportLag. Meanwhile it queries all
// nodes: a request may fail, but must not return wrong data. It returns false if the node exits.
func (f *flipped) heal(victim int, what string) bool {
	f.t.Helper()
	paths := slices.Sorted(maps.Keys(f.expected))
	end, whole := time.Now().Add(settleWithin), time.Time{}
	for {
		if f.c.pid(victim) == 0 {
			return false
		}
		switch err := f.c.settled(); {
		case err != nil && time.Now().After(end):
			f.t.Fatalf("%s: %v", what, err)
		case err != nil:
			whole = time.Time{}
		case whole.IsZero():
			whole = time.Now()
		case time.Since(whole) > reportLag:
			return true
		}
		path := paths[f.rng.IntN(len(paths)):]
		for i := range f.c.Nodes() {
			f.verify(i, path[:1], strongly, false)
		}
	}
}

// verify compares a node's responses with the recorded responses. A request may fail, unless must is set.
func (f *flipped) verify(node int, paths []string, how func(string) string, must bool) {
	f.t.Helper()
	for _, path := range paths {
		status, _, body := f.c.get(node, how(path), "Cairn-Timeout", shortTimeout.String())
		if status == http.StatusOK && !bytes.Equal(body, f.expected[path]) {
			f.t.Errorf("WRONG RESPONSE from %s to %s:\n%.2000s\nwant\n%.2000s",
				f.c.Name(node), how(path), body, f.expected[path])
		}
		if must && status != http.StatusOK {
			f.t.Errorf("%s responded to %s with %d %s", f.c.Name(node), how(path), status, body)
		}
	}
}

// verifyStale reads the node's local replicas. The hunt is static, so they must be current once the
// node has caught up.
func (f *flipped) verifyStale(node int) {
	f.t.Helper()
	for path, want := range f.expected {
		eventually(f.t, electWithin, f.c.Name(node)+" serves the expected data locally", func() error {
			status, _, body := f.c.get(node, withConsistency(path, "stale"))
			if status != http.StatusOK || !bytes.Equal(body, want) {
				return fmt.Errorf("%s returned %d %.2000s\nwant\n%.2000s", path, status, body, want)
			}
			return nil
		})
	}
}

// bit is one bit of one file.
type bit struct {
	path, name string
	offset     int64
	bit        int
}

// pick chooses a kind of file, then a file, then a bit, so that small files are hit as often as
// large ones.
func (f *flipped) pick(dir string) *bit {
	f.t.Helper()
	kinds := map[string][]string{}
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		if info, err := d.Info(); err != nil || info.Size() == 0 {
			return err
		}
		rel, err := filepath.Rel(dir, path)
		kind := digits.ReplaceAllString(rel, "N")
		kinds[kind] = append(kinds[kind], rel)
		return err
	})
	if err != nil {
		f.t.Fatal(err)
	}
	names := slices.Sorted(maps.Keys(kinds))
	files := kinds[names[f.rng.IntN(len(names))]]
	name := files[f.rng.IntN(len(files))]
	info, err := os.Stat(filepath.Join(dir, name))
	if err != nil {
		f.t.Fatal(err)
	}
	return &bit{filepath.Join(dir, name), name, f.rng.Int64N(info.Size()), f.rng.IntN(8)}
}

var digits = regexp.MustCompile(`[0-9]+`)

// flip inverts the bit.
func (b *bit) flip(t *testing.T) {
	t.Helper()
	file, err := os.OpenFile(b.path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var one [1]byte
	if _, err := file.ReadAt(one[:], b.offset); err != nil {
		t.Fatal(err)
	}
	one[0] ^= 1 << b.bit
	if _, err := file.WriteAt(one[:], b.offset); err != nil {
		t.Fatal(err)
	}
}

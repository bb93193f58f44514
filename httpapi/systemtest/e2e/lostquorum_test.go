//go:build full

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// slowdown is the largest allowed ratio of the healthy partitions' p99 with and without
	// requests to partitions that have lost their quorum.
	slowdown = 1.3
	// measureFor is the least duration of one measurement. The median ratio must be acceptable after at
	// least minRounds and at most maxRounds rounds.
	measureFor           = 2 * time.Second
	minRounds, maxRounds = 3, 15
	askers, lostAskers   = 8, 4
)

// TestLostQuorumIsolation pauses two of five nodes, so that some partitions lose their quorum, and
// checks that requests to those partitions do not slow down the healthy partitions. A paused node is
// a harder case than a dead node, because requests to it block.
func TestLostQuorumIsolation(t *testing.T) {
	onlyLongForm(t, "it compares latencies; package admission has TestHalfOfThePartitionsStalled")
	c := start(t, 5, "--reassign-after", "1h")
	doc := quiz("lost", 1)
	teams, tokens := c.open(doc, 160)
	w := &lostGroups{c: c, hunt: doc.id(), teams: teams, tokens: tokens}
	w.choose()
	var ratios []float64
	for len(ratios) < maxRounds {
		ratios = append(ratios, w.round(len(ratios)))
		if m := median(ratios); len(ratios) >= minRounds && m <= slowdown {
			return
		}
		if t.Failed() {
			return
		}
	}
	if raceEnabled {
		t.Skipf("p99 ratios %.2f: not judged under the race detector", ratios)
	}
	t.Errorf(
		"requests to unavailable partitions raise the p99 of the others %.2f times (median of %.2f), want at most %v",
		median(ratios), ratios, slowdown,
	)
}

type lostGroups struct {
	c          *cluster
	hunt       fsm.HuntID
	teams      []fsm.TeamID
	tokens     map[fsm.TeamID]string
	paused     []int
	alive      []int
	kept, lost []fsm.TeamID // teams whose partitions keep or lose their quorum
}

// choose picks the two nodes whose pause splits the teams most evenly.
func (w *lostGroups) choose() {
	w.c.t.Helper()
	w.alive = nil
	voters := w.voters()
	best := -1
	for a := range w.c.Nodes() {
		for b := range a {
			var kept, lost []fsm.TeamID
			for _, team := range w.teams {
				if v := voters(team); slices.Contains(v, a) && slices.Contains(v, b) {
					lost = append(lost, team)
				} else {
					kept = append(kept, team)
				}
			}
			if n := min(len(kept), len(lost)); n > best {
				best, w.kept, w.lost, w.paused = n, kept, lost, []int{a, b}
			}
		}
	}
	if best <= 0 {
		w.c.t.Fatal("no two nodes share a partition, or all do")
	}
	for i := range w.c.Nodes() {
		if !slices.Contains(w.paused, i) {
			w.alive = append(w.alive, i)
		}
	}
}

// voters returns a function from a team to the nodes of its partition's voters.
func (w *lostGroups) voters() func(fsm.TeamID) []int {
	t, cl := w.c.t, w.c.admin()
	t.Helper()
	nodes, err := client.Call(t.Context(), cl, rest.ListNodes, rest.Read{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	parts, err := client.Call(t.Context(), cl, rest.ListPartitions, rest.Read{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	index := map[fsm.NodeID]int{}
	for _, n := range nodes.Nodes {
		index[n.ID] = slices.IndexFunc(w.c.URLs(), func(url string) bool { return strings.HasSuffix(url, n.HTTP) })
	}
	return func(team fsm.TeamID) (out []int) {
		slot := fsm.SlotOf(w.hunt, team)
		for _, p := range parts.Partitions {
			if p.Slots[0] <= slot && slot <= p.Slots[1] {
				for _, r := range p.Replicas {
					out = append(out, index[r.Node])
				}
			}
		}
		return out
	}
}

// round measures the p99 with all nodes, with two paused, and with two paused while the
// unavailable partitions receive requests. It returns the last divided by the smaller of the first
// two, because pausing nodes also frees CPU.
func (w *lostGroups) round(n int) float64 {
	t := w.c.t
	t.Helper()
	before := w.measure(fmt.Sprintf("b%d", n), true)
	w.c.settle() // the load may have moved replicas
	w.choose()
	t.Logf("pausing %s and %s leaves %d teams without a quorum, and %d with one",
		w.c.Name(w.paused[0]), w.c.Name(w.paused[1]), len(w.lost), len(w.kept))
	for _, i := range w.paused {
		w.c.pause(i)
	}
	w.checkResponds(w.kept, fmt.Sprintf("e%d", n))
	quiet := w.measure(fmt.Sprintf("q%d", n), false)
	asked := w.measure(fmt.Sprintf("a%d", n), true)
	for _, i := range w.paused {
		w.c.resume(i)
	}
	w.c.settle()
	w.checkResponds(append(slices.Clone(w.kept), w.lost...), fmt.Sprintf("r%d", n))
	ratio := float64(asked) / float64(min(before, quiet))
	t.Logf("p99 %v with all nodes, %v with two paused, %v with requests to unavailable partitions: %.2f",
		before, quiet, asked, ratio)
	return ratio
}

// checkResponds waits until every team's partition is available.
func (w *lostGroups) checkResponds(teams []fsm.TeamID, key string) {
	w.c.t.Helper()
	for _, team := range teams {
		cl := w.c.at(w.alive[0], w.tokens[team])
		cl.Timeout = shortTimeout
		eventually(w.c.t, electWithin, "a response for "+string(team), func() error {
			_, err := client.Call(w.c.t.Context(), cl, rest.SubmitGuess,
				rest.TeamPath{Hunt: w.hunt, Team: team},
				rest.NewSubmission{Clue: "c1", Answer: key}, client.WithKey(key))
			return err
		})
	}
}

// measure returns the p99 of a closed loop on the partitions with a quorum. If others is set, the
// remaining partitions receive requests too.
func (w *lostGroups) measure(name string, others bool) time.Duration {
	t := w.c.t
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	begin := time.Now()
	var mu sync.Mutex
	var took []time.Duration
	var all sync.WaitGroup
	for a := range askers {
		all.Go(func() {
			w.runClient(ctx, a, w.kept, name, func(d time.Duration, err error) {
				if ctx.Err() != nil {
					return // canceled at the end of the measurement
				}
				mu.Lock()
				defer mu.Unlock()
				took = append(took, d)
				if err != nil {
					t.Errorf("a partition with a quorum failed: %v", err)
				}
				if len(took) >= 100 && time.Since(begin) >= measureFor {
					cancel()
				}
			})
		})
	}
	for a := range lostAskers {
		if !others {
			break
		}
		all.Go(func() { w.runClient(ctx, a, w.lost, name, func(time.Duration, error) {}) })
	}
	all.Wait()
	slices.Sort(took)
	return took[len(took)*99/100]
}

// runClient submits for each team in turn, through the running nodes, until ctx is done.
func (w *lostGroups) runClient(
	ctx context.Context, clientID int, teams []fsm.TeamID, name string, result func(time.Duration, error),
) {
	node := w.alive[clientID%len(w.alive)]
	for n := clientID; ctx.Err() == nil; n += askers {
		team := teams[n%len(teams)]
		cl := client.Client{
			Addrs: w.c.URLs()[node : node+1], Token: w.tokens[team], HTTP: w.c.http, Attempts: 1, Timeout: shortTimeout,
		}
		key := fmt.Sprintf("%s-%d-%d", name, clientID, n)
		begin := time.Now()
		_, err := client.Call(ctx, &cl, rest.SubmitGuess, rest.TeamPath{Hunt: w.hunt, Team: team},
			rest.NewSubmission{Clue: "c1", Answer: key}, client.WithKey(key))
		result(time.Since(begin), err)
	}
}

func median(v []float64) float64 {
	v = slices.Sorted(slices.Values(v))
	return v[len(v)/2]
}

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

// TestHotHunts plays four small hunts of one partition on six nodes, as fast as the machine allows, and logs how
// the nodes' CPU use evens out. It is a measurement: other work on the machine changes its figures, and
// prevents any split if it leaves the busiest node less than a quarter of a core.
func TestHotHunts(t *testing.T) {
	onlyLongForm(t, "it takes a minute; the simulation has TestHotHuntsAreSeparated")
	t.Setenv("GOMAXPROCS", "1") // the nodes share this machine, so none has all of its cores

	// New hunts avoid each other, so these are created before the cluster grows.
	c := start(t, 1, smallHunts, "--team-rate", "0", "--staff-rate", "0", "--address-rate", "0")
	var players []hotPlayer
	for incarnation := 1; len(players) < 4*playersPerHotHunt; incarnation++ {
		doc := quiz(fsm.HuntID(fmt.Sprint("hunt", incarnation)), 1)
		teams, tokens := c.open(doc, playersPerHotHunt)
		if inFirstSixth(incarnation) {
			for _, team := range teams {
				players = append(players, hotPlayer{rest.TeamPath{Hunt: doc.id(), Team: team}, tokens[team]})
			}
		}
	}
	c.addNodes(5)
	c.spread("six nodes")

	defer c.playFlatOut(players)()
	copiedBefore := c.replicasCopied()
	for period := range 8 {
		cpu, last := c.meanCPU(5 * time.Second)
		t.Logf("until %d s: %d partitions, %d replicas moved, cores %.2f, busiest against idlest %.2f",
			5*(period+1), last.Partitions, c.replicasCopied()-copiedBefore, cpu, slices.Max(cpu)/slices.Min(cpu))
		if period > 0 && len(last.BusiestHunts) == 0 {
			t.Error("the status names no busy hunt")
		}
	}
}

const playersPerHotHunt = 12

type hotPlayer struct {
	path  rest.TeamPath
	token string
}

// playFlatOut lets each player send one guess after another, until stop is called.
func (c *cluster) playFlatOut(players []hotPlayer) (stop func()) {
	ctx, cancel := context.WithCancel(c.t.Context())
	var wg sync.WaitGroup
	for i, p := range players {
		// A player stays with one node, so that each node receives the same share of the requests.
		cl := &client.Client{Addrs: []string{c.URLs()[i%c.Nodes()]}, Token: p.token, HTTP: c.http}
		wg.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				// A guess may be shed, or exceed the team's limit on submissions.
				guess := rest.NewSubmission{Clue: "c1", Answer: fmt.Sprint(n)}
				_, _ = client.Call(ctx, cl, rest.SubmitGuess, p.path, guess)
			}
		})
	}

	return func() {
		cancel()
		wg.Wait()
	}
}

// inFirstSixth reports whether the hunt with an incarnation has its home in the first sixth of the slots, if it was
// created in a cluster with one partition. Homes follow the multiples of the golden ratio.
func inFirstSixth(incarnation int) bool { return uint32(incarnation)*0x9e3779b9 < (1<<32)/6 }

// replicasCopied returns how many replicas the nodes have started, without the replicas that a split creates.
func (c *cluster) replicasCopied() (n int) {
	for i := range c.Nodes() {
		n += strings.Count(c.logSince(i, 0), `msg="starting a replica"`)
	}
	return n
}

// meanCPU returns the cores that each node uses over a time, and the cluster's last status.
func (c *cluster) meanCPU(span time.Duration) (cpu []float64, last *rest.Cluster) {
	const samples = 10
	cpu = make([]float64, c.Nodes())
	for range samples {
		time.Sleep(span / samples)
		status, err := c.admin().Status(c.t.Context())
		if err != nil {
			c.t.Fatal(err)
		}
		last = status.Cluster
		for i, n := range last.Nodes {
			if n.Load != nil {
				cpu[i] += n.Load.CPU / samples
			}
		}
	}
	return cpu, last
}

// TestNewHuntsAfterJoin adds a fourth node to a cluster with old hunts. The split leaves two partitions with half as
// many old hunts as the other partitions. That must not attract the new hunts, whose play must load all nodes evenly.
func TestNewHuntsAfterJoin(t *testing.T) {
	onlyLongForm(t, "it measures the CPU use of four nodes")
	c := start(t, 3, smallHunts, "--team-rate", "0", "--staff-rate", "0", "--address-rate", "0")
	c.spread("three nodes")

	// A hunt stays upcoming for a day unless it is closed, so closed hunts stand in for old hunts.
	const old = 90
	for i := range old {
		id := fmt.Sprint("old", i)
		c.open(quiz(fsm.HuntID(id), 1), 1)
		c.mustCLI("hunt", "close", id)
	}
	c.addNodes(1)
	teams := c.awaitTeams(4, old)
	c.spread("four nodes")

	// place creates a hunt with one team, and returns the position of its partition.
	created := 0
	var players []hotPlayer // of today's hunts
	place := func(startsIn time.Duration) (position int) {
		created++
		doc := quiz(fsm.HuntID(fmt.Sprint("new", created)), 1)
		if startsIn > 0 {
			doc = doc.with("starts_at", time.Now().Add(startsIn).UTC().Format(time.RFC3339))
		}
		_, tokens := c.open(doc, 1)
		if startsIn == 0 {
			players = append(players, hotPlayer{rest.TeamPath{Hunt: doc.id(), Team: "t1"}, tokens["t1"]})
		}

		before := teams
		teams = c.awaitTeams(4, old+created)
		for teams[position] == before[position] {
			position++
		}
		return position
	}

	// The hunts of four days are created in turn. If only the turns decided, each day would have one partition.
	const week = 7 * 24 * time.Hour
	var counts [4][4]int // by day and partition
	for range 8 {
		for day := range counts {
			counts[day][place(time.Duration(day)*week)]++
		}
	}
	t.Logf("hunts by partition, for today and for three later days: %v", counts)
	for day, byPartition := range counts {
		if slices.Min(byPartition[:]) == 0 || slices.Max(byPartition[:]) > 3 {
			t.Errorf("the hunts of week %d are not spread", day)
		}
	}

	// Each hunt gets four players, one on each node.
	var crowd []hotPlayer
	for _, p := range players {
		crowd = append(crowd, p, p, p, p)
	}
	copiedBefore := c.replicasCopied()
	defer c.playFlatOut(crowd)()
	cpu, last := c.meanCPU(15 * time.Second)
	t.Logf("under an even load, the nodes use %.2f cores", cpu)
	if moved := c.replicasCopied() - copiedBefore; moved > 0 || last.Partitions != 4 {
		t.Errorf("an even load has caused %d partitions, and moved %d replicas", last.Partitions, moved)
	}
}

// awaitTeams waits until the heartbeats show so many partitions and teams. It returns each partition's teams, in the
// order of the slots.
func (c *cluster) awaitTeams(partitions, total int) (teams []int) {
	c.t.Helper()
	eventually(c.t, settleWithin, "the partitions report their teams", func() error {
		list, err := client.Call(c.t.Context(), c.admin(), rest.ListPartitions, rest.Read{}, nil)
		if err != nil {
			return err
		}

		teams = nil
		sum := 0
		for _, p := range list.Partitions {
			teams = append(teams, p.Teams)
			sum += p.Teams
		}
		if len(teams) != partitions || sum != total {
			return fmt.Errorf("they have %v", teams)
		}
		return nil
	})
	return teams
}

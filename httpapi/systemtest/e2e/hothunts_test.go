//go:build full

package e2e

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestHotHunts plays four small hunts of one partition on six nodes, as fast as the machine allows, and logs how
// the nodes' CPU use evens out. It is a measurement: other work on the machine changes its figures.
func TestHotHunts(t *testing.T) {
	if !longForm {
		t.Skip("takes a minute: CAIRN_LONG=1 (make sim) runs it; TestHotHuntsAreSeparated is the form in virtual time")
	}
	t.Setenv("GOMAXPROCS", "1") // the nodes share this machine, so none has all of its cores

	// New hunts avoid each other, so these are created before the cluster grows.
	c := start(t, 1, smallHunts, "--team-rate", "0", "--staff-rate", "0", "--address-rate", "0")
	type player struct {
		path  rest.TeamPath
		token string
	}
	var players []player
	for incarnation := 1; len(players) < 4*playersPerHotHunt; incarnation++ {
		doc := quiz(fsm.HuntID(fmt.Sprint("hunt", incarnation)), 1)
		teams, tokens := c.open(doc, playersPerHotHunt)
		if inFirstSixth(incarnation) {
			for _, team := range teams {
				players = append(players, player{rest.TeamPath{Hunt: doc.id(), Team: team}, tokens[team]})
			}
		}
	}
	c.addNodes(5)
	c.spread("six nodes")

	ctx, stop := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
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

	for period := range 8 {
		cpu, last := c.meanCPU(5 * time.Second)
		t.Logf("until %d s: %d partitions, cores %.2f, busiest against idlest %.2f, hunts %v",
			5*(period+1), last.Partitions, cpu, slices.Max(cpu)/slices.Min(cpu), last.BusiestHunts)
		if period > 0 && len(last.BusiestHunts) == 0 {
			t.Error("the status names no busy hunt")
		}
	}
}

const playersPerHotHunt = 12

// inFirstSixth reports whether the hunt with an incarnation has its home in the first sixth of the slots, if it was
// created in a cluster with one partition. Homes follow the multiples of the golden ratio.
func inFirstSixth(incarnation int) bool { return uint32(incarnation)*0x9e3779b9 < (1<<32)/6 }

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

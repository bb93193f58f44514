//go:build full

package simulated

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/clustertest/simulation"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/jepsen"
)

// TestWarehouseResumes keeps a token that ends within a team's events, and uses it again after each thing that can
// happen to the hunt's partitions.
func TestWarehouseResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conf := simulation.Config{Nodes: 3, Partitions: 2, UnloadEagerly: true}
		r := newRig(t, conf, rand.New(rand.NewPCG(1, 1)))
		defer r.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		var unloading sync.WaitGroup
		defer unloading.Wait()
		defer cancel()
		unloading.Go(func() { r.UnloadConstantly(ctx, rand.New(rand.NewPCG(1, 4))) })

		hunt := rest.HuntPath{Hunt: "park"}
		team := func(n int) rest.TeamPath { return rest.TeamPath{Hunt: hunt.Hunt, Team: jepsen.TeamID(n)} }
		document := func(points int) []byte {
			return fmt.Appendf(nil, `{"id":"park","clues":[{"id":"a","points":%d,"answers":["x"]}]}`, points)
		}
		check := func(_ any, err error) { r.check(err) }
		play := func(first, end int) {
			for n := first; n < end; n++ {
				check(client.Call(ctx, r.admin(0), rest.CreateTeam, hunt, rest.NewTeam{ID: team(n).Team, Name: "T"}))
				guess := rest.NewSubmission{Clue: "a", Answer: "x"}
				check(client.Call(ctx, r.admin(1), rest.SubmitGuess, team(n), guess))
			}
		}
		w := &jepsen.Warehouse{Client: r.client, Hunt: hunt.Hunt, Timeout: callTimeout}
		read := func(node int) {
			r.Await("a page is read", func() bool {
				_, err := w.ReadPage(ctx, node, 3)
				return err == nil
			})
		}

		check(client.Call(ctx, r.admin(0), rest.CreateHunt, nil, document(10)))
		play(0, 4)
		read(0)
		time.Sleep(5 * time.Second) // the hunt is unloaded
		read(1)

		play(4, fsm.HomeTeams+20) // it spreads
		for range 20 {
			read(2)
		}
		for _, row := range r.Table() {
			middle := row.Range.First + fsm.Slot(row.Range.Width()/2)
			before := len(r.Table())
			r.Await("the split is accepted", func() bool { return r.RequestSplit(0, row, middle) == nil })
			r.Await("the split is over", func() bool { return len(r.Table()) > before && r.UnfinishedSplit() == "" })
			read(0)
		}

		check(client.Call(ctx, r.admin(0), rest.ResetTeam, team(0), nil))
		check(client.Call(ctx, r.admin(0), rest.DeleteTeam, team(1), nil))
		check(client.Call(ctx, r.admin(0), rest.DeleteTeam, team(2), nil))
		play(2, 3)
		check(client.Call(ctx, r.admin(0), rest.ReplaceHunt, hunt, document(7), client.IfMatch("*"), client.Confirm()))
		r.CrashSome(rand.New(rand.NewPCG(1, 2)), true)
		r.Heal()

		checking, stop := context.WithTimeout(ctx, 10*time.Second)
		defer stop()
		if err := w.Check(checking, r.Running()); err != nil || w.Restarts != 0 {
			t.Errorf("after %d restarts: %v", w.Restarts, err)
		}
	})
}

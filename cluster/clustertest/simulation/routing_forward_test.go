//go:build full

package simulation

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// TestLargeResults checks that applied commands are not reported as rejected when the results of a
// batch exceed the response limit.
func TestLargeResults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(0)
		time.Sleep(20 * time.Second)
		lead := s.leads(rpc.GroupOf(0))
		here, far := s.nodes[lead].node, s.nodes[(lead+1)%3].node
		const teams = 1400 // of 4 KiB each
		meta := `{"notes":"` + strings.Repeat("x", 4080) + `"}`
		each := func(do func(id fsm.TeamID) error) {
			var all sync.WaitGroup
			for i := range teams {
				all.Go(func() {
					if err := do(fsm.TeamID(fmt.Sprint("t", i))); err != nil {
						t.Error(err)
					}
				})
			}
			all.Wait()
		}
		each(func(id fsm.TeamID) error {
			_, _, err := here.CreateTeam(t.Context(), &game.CreateTeam{
				Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: id, Key: "c"}, Name: "T",
			})
			return err
		})
		each(func(id fsm.TeamID) error {
			_, err := here.PatchTeam(t.Context(), &game.PatchTeam{
				Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: id}, Meta: &meta,
			})
			return err
		})
		each(func(id fsm.TeamID) error {
			got, err := far.RotateToken(t.Context(), &game.RotateToken{
				Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: id, Key: "r"},
			})
			if err == nil && got.Generation != 2 {
				err = fmt.Errorf("%s was rotated %d times", id, got.Generation-1)
			}
			return err
		})
	})
}

// TestExpiredCommandIsNotForwarded checks that a command that times out in the forwarder's queue
// is reported as not applied, and is never sent later.
func TestExpiredCommandIsNotForwarded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(rpc.CallsPerQueue + 1)
		time.Sleep(20 * time.Second)
		lead := s.leads(rpc.GroupOf(0))
		from, other := s.nodes[(lead+1)%3], s.nodes[(lead+2)%3]
		set := func(n *Node, status view.TeamStatus, timeout time.Duration) error {
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			_, err := n.PatchTeam(ctx, &game.PatchTeam{
				Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(0)}, Status: &status,
			})
			return err
		}
		// Only guesses that their node has matched share a queue with other commands.
		if _, err := from.node.Hunt(t.Context(), h.ID); err != nil {
			t.Fatal(err)
		}
		s.net.hold(s.nodes[lead].name, from.name, true)
		var all sync.WaitGroup
		for i := range rpc.CallsPerQueue {
			all.Go(func() {
				if _, err := s.submit((lead+1)%3, h, team(i+1), "a", "yes", "k"); err != nil {
					t.Error(err)
				}
			})
			synctest.Wait()
		}
		if err := set(from.node, view.Disqualified, 100*time.Millisecond); fsm.KindOf(err) != fsm.Unavailable {
			t.Errorf("a command that was never sent returned %v", err)
		}
		if err := set(other.node, view.Hidden, time.Second); err != nil {
			t.Error(err)
		}
		s.net.repair()
		all.Wait()
		time.Sleep(time.Second)
		got, _, err := other.node.Team(t.Context(), h, team(0), Default)
		if err != nil || got.Status != view.Hidden {
			t.Errorf("the team that was hidden last is %+v, %v", got, err)
		}
	})
}

// TestForwardingNodeCompilesHunt checks that a node which receives nothing but guesses begins to match them. It would
// otherwise forward each team's guesses in a batch of their own.
func TestForwardingNodeCompilesHunt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(1)
		time.Sleep(20 * time.Second)

		for i := range s.nodes {
			if _, err := s.submit(i, h, team(0), "free", "x", fmt.Sprint("k", i)); err != nil {
				t.Fatal(err)
			}
			hunts := s.nodes[i].node.game().Cache
			s.until("the node has compiled the hunt", func() bool { return hunts.Cached(h) != nil })
		}
	})
}

// TestBusyTenantDoesNotDelayBatches checks that the guesses of a hunt which its leader cannot compile for lack of a
// turn do not hold up a neighbor's guesses, and that they succeed in the end.
func TestBusyTenantDoesNotDelayBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const busyTeams = rpc.CallsPerQueue
		s := newSimOf(t, 3, 1)
		defer s.close()
		busy := s.create(busyTeams)
		neighbor := s.createFrom(strings.Replace(simHunt, `"id":"h"`, `"id":"neighbor"`, 1), 1)
		time.Sleep(20 * time.Second)
		lead := s.leads(rpc.GroupOf(0))
		from := (lead + 1) % 3

		// The sender has the neighbor's hunt ready, so its guesses travel in the shared batches.
		if _, err := s.nodes[from].node.Hunt(t.Context(), neighbor.ID); err != nil {
			t.Fatal(err)
		}
		guesses := 0
		slowestGuess := func() (slowest time.Duration) {
			for range 10 {
				began := time.Now()
				guesses++
				key := fmt.Sprint("k", guesses)
				if _, err := s.submit(from, neighbor, team(0), "free", key, key); err != nil {
					t.Error(err)
				}
				slowest = max(slowest, time.Since(began))
				time.Sleep(50 * time.Millisecond)
			}
			return slowest
		}
		idle := slowestGuess()

		// The tenant's staff take every turn that they can get on the leader, and edit the hunt through another node.
		var all sync.WaitGroup
		end := time.Now().Add(3 * time.Second)
		leader := s.nodes[lead].node.engine()
		staff := admission.Party{Kind: admission.Staff}
		staff.Tenant = leader.Metadata().State().Tenant(busy.ID)
		for range runtime.GOMAXPROCS(0) {
			all.Go(func() {
				_ = leader.Turns().Do(t.Context(), staff, nil, func(context.Context) error {
					time.Sleep(time.Until(end))
					return nil
				})
			})
		}
		all.Go(func() { s.put(from, strings.Replace(simHunt, `"title":"H"`, `"title":"Edited"`, 1)) })
		s.until("the edit reaches the sender", func() bool {
			info, err := s.nodes[from].node.Hunt(t.Context(), busy.ID)
			return err == nil && info.Version > 1
		})

		for i := range busyTeams {
			all.Go(func() {
				_, err := s.submit(from, busy, team(i), "a", "yes", "k")
				if fsm.KindOf(err) == fsm.Overloaded { // too many have waited for the compilation
					time.Sleep(time.Until(end) + time.Second)
					_, err = s.submit(from, busy, team(i), "a", "yes", "k")
				}
				if err != nil {
					t.Error(err)
				}
			})
			synctest.Wait()
		}
		if slowest := slowestGuess(); slowest > idle+100*time.Millisecond {
			t.Errorf("a neighbor's guess took %v of simulated time, and %v before", slowest, idle)
		}
		all.Wait()
	})
}

// TestLookupDoesNotDelayBatch checks that a command for a hunt unknown to the leader does not
// delay the rest of its batch.
func TestLookupDoesNotDelayBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(1)
		time.Sleep(20 * time.Second)
		lead, control := s.apart()
		s.net.hold(s.nodes[lead].name, s.nodes[control].name, true)
		s.net.hold(s.nodes[control].name, s.nodes[lead].name, true)
		made, _, err := s.nodes[control].node.CreateHunt(t.Context(), []byte(strings.Replace(simHunt, `"id":"h"`, `"id":"new"`, 1)))
		if err != nil {
			t.Fatal(err)
		}
		results, took := forwardBatch(t, s.nodes[lead].node,
			game.Encode(&game.CreateTeam{
				Envelope: partition.Envelope{Hunt: "new", Incarnation: made.Incarnation, Team: team(0), Key: "k"},
				Name:     "T",
			}),
			game.Encode(&game.Submit{
				Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(0), Key: "k"},
				Clue:     "a", Answer: "yes",
			}))
		if took > rpc.AttemptTimeout/2 || results[1].Body == nil {
			t.Errorf("after %v: the unaffected submission returned %v", took, errOf(results[1]))
		}
		if k := fsm.KindOf(errOf(results[0])); k != fsm.Unavailable {
			t.Errorf("the team of the new hunt: %v", errOf(results[0]))
		}
	})
}

// TestStaleRetryDoesNotDelayBatch checks the same when the partition has a newer version of the
// hunt than its leader's catalog.
func TestStaleRetryDoesNotDelayBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(1)
		named := func(id string) []byte { return []byte(strings.Replace(simHunt, `"id":"h"`, `"id":"`+id+`"`, 1)) }
		changed, _, err := s.nodes[0].node.CreateHunt(t.Context(), named("changed"))
		if err != nil {
			t.Fatal(err)
		}
		_, _, err = s.nodes[0].node.CreateTeam(t.Context(), &game.CreateTeam{
			Envelope: partition.Envelope{Hunt: "changed", Incarnation: changed.Incarnation, Team: team(0), Key: "k"},
			Name:     "T",
		})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(20 * time.Second)
		lead, control := s.apart()
		next := s.nodes[3-lead-control]
		s.net.hold(next.name, s.nodes[control].name, true)
		s.net.hold(s.nodes[control].name, next.name, true)
		if _, err := s.nodes[control].node.SetHuntState(t.Context(), "changed", "paused", ""); err != nil {
			t.Fatal(err)
		}
		r := next.node.Replicas.Get(0)
		if err := s.nodes[lead].node.Replicas.Get(0).Raft().TransferTo(r.Raft().Replica()); err != nil {
			t.Fatal(err)
		}
		s.until("it leads", r.Raft().Leads)
		results, took := forwardBatch(t, next.node,
			game.Encode(&game.Submit{
				Envelope: partition.Envelope{
					Hunt: "changed", Incarnation: changed.Incarnation, Team: team(0), Key: "k",
				},
				Clue: "a", Answer: "yes",
			}),
			game.Encode(&game.Submit{
				Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(0), Key: "k"},
				Clue:     "a", Answer: "yes",
			}))
		if took > rpc.AttemptTimeout/2 || results[1].Body == nil {
			t.Errorf("after %v: the unaffected submission returned %v", took, errOf(results[1]))
		}
		if k := fsm.KindOf(errOf(results[0])); k != fsm.Unavailable && k != fsm.OutcomeUnknown {
			t.Errorf("the submission to the changed hunt returned %v", errOf(results[0]))
		}
	})
}

// apart returns the leaders of the only partition and of the controller, after making them differ.
func (s *sim) apart() (lead, control int) {
	s.t.Helper()
	control = s.leads(rpc.ControllerGroup)
	s.until("the controller's leader does not lead the partition", func() bool {
		if lead = s.leads(rpc.GroupOf(0)); lead == control {
			_ = s.nodes[lead].node.Admin().Transfer(s.t.Context(), noAct, 0, s.nodes[(lead+1)%3].id)
		}
		return lead != control
	})
	return lead, control
}

// TestForwardsShareWrites checks that concurrent commands for different partitions on one node
// share network writes.
func TestForwardsShareWrites(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // as on a node with busy cores
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 2, 16) // the first node leads all partitions
		defer s.close()
		h := s.create(64)
		far, of := s.nodes[1].node, map[fsm.PartitionID]fsm.TeamID{}
		for i := range 64 {
			of[far.Meta.State().PartitionOf(fsm.SlotOf(h.ID, team(i)))] = team(i)
		}
		const rounds = 20
		var writes uint64
		s.net.slow(s.nodes[1].name, time.Millisecond) // no response arrives before the writes are counted
		for round := range rounds {
			synctest.Wait()
			before := far.Gauges().Writes
			var all sync.WaitGroup
			for _, id := range of {
				all.Go(func() {
					if _, err := s.submit(1, h, id, "free", "no", fmt.Sprint(round)); err != nil {
						t.Error(err)
					}
				})
			}
			synctest.Wait()
			writes += far.Gauges().Writes - before
			all.Wait()
		}
		t.Logf("%d forwards to %d partitions in %d writes", rounds*len(of), len(of), writes)
		if writes < rounds || int(writes) > rounds*len(of)/4 {
			t.Error("want at least four per write")
		}
	})
}

// forwardBatch has a leader execute commands as one forwarded batch, and returns their results and
// the duration.
func forwardBatch(
	t *testing.T, leader *Node, commands ...*partition.Command,
) (results []partition.Result, took time.Duration) {
	t.Helper()
	var w wire.Writer
	w.Uvarint(uint64(len(commands)))
	for _, c := range commands {
		var b partition.Batch
		b.Add(0, c)
		w.Bytes(b.Bytes())
	}
	w.Bytes(nil) // no trace contexts
	ctx, cancel := context.WithTimeout(t.Context(), rpc.AttemptTimeout)
	defer cancel()
	start := time.Now()
	body, err := leader.Router.Serve(ctx, leader.ID(), uint8(rpc.IDCommands), rpc.GroupOf(0), w.B)
	if err != nil {
		t.Fatal(err)
	}
	r := wire.NewReader(body)
	for range commands {
		results = append(results, partition.ReadResult(r))
	}
	if err := r.Done(); err != nil {
		t.Fatal(err)
	}
	return results, time.Since(start)
}

// errOf returns a result's rejection as an error.
func errOf(r partition.Result) error {
	if r.Err == nil {
		return nil
	}
	return r.Err
}

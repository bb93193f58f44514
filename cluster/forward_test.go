package cluster

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/rpc"
	"cairn/fsm"
	fsmgame "cairn/fsm/game"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// TestLargeResults: what was done is never refused, though the results of all that went in
// one call are more than fits into an answer.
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
			_, _, err := here.CreateTeam(t.Context(), &fsmgame.CreateTeam{Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: id, Key: "c"}, Name: "T"})
			return err
		})
		each(func(id fsm.TeamID) error {
			_, err := here.PatchTeam(t.Context(), &fsmgame.PatchTeam{Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: id}, Meta: &meta})
			return err
		})
		each(func(id fsm.TeamID) error {
			got, err := far.RotateToken(t.Context(), &fsmgame.RotateToken{Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: id, Key: "r"}})
			if err == nil && got.Generation != 2 {
				err = fmt.Errorf("%s was rotated %d times", id, got.Generation-1)
			}
			return err
		})
	})
}

// TestLeftBehind: a command that waited for its turn to be sent until its time was over is not
// sent later, over what others changed since; and whoever sent it is told that nothing was done.
func TestLeftBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(rpc.CallsPerQueue + 1)
		time.Sleep(20 * time.Second)
		lead := s.leads(rpc.GroupOf(0))
		from, other := s.nodes[(lead+1)%3], s.nodes[(lead+2)%3]
		set := func(n *Node, status fsmgame.TeamStatus, patience time.Duration) error {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			_, err := n.PatchTeam(ctx, &fsmgame.PatchTeam{Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(0)}, Status: &status})
			return err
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
		if err := set(from.node, fsmgame.Disqualified, 100*time.Millisecond); fsm.KindOf(err) != fsm.Unavailable {
			t.Errorf("it was never sent, and it is said: %v", err)
		}
		if err := set(other.node, fsmgame.Hidden, time.Second); err != nil {
			t.Error(err)
		}
		s.net.repair()
		all.Wait()
		time.Sleep(time.Second)
		if got, _, err := other.node.Team(t.Context(), h, team(0), Default); err != nil || got.Status != fsmgame.Hidden {
			t.Errorf("the team that was hidden last is %+v, %v", got, err)
		}
	})
}

// TestOneWaitsForTheController: what a leader has to ask the controller about, because its own
// copy is behind, does not keep back the answers to all that came with it.
func TestOneWaitsForTheController(t *testing.T) {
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
		answered, took := forwardBatch(t, s.nodes[lead].node,
			fsmgame.Encode(&fsmgame.CreateTeam{
				Envelope: partition.Envelope{Hunt: "new", Incarnation: made.Incarnation, Team: team(0), Key: "k"},
				Name:     "T",
			}),
			fsmgame.Encode(&fsmgame.Submit{
				Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(0), Key: "k"},
				Clue:     "a", Answer: "yes",
			}))
		if took > rpc.AttemptTimeout/2 || answered[1].Body == nil {
			t.Errorf("after %v: the answer that needed nothing: %v", took, errOf(answered[1]))
		}
		if k := fsm.KindOf(errOf(answered[0])); k != fsm.Unavailable {
			t.Errorf("the team of the new hunt: %v", errOf(answered[0]))
		}
	})
}

// TestNewVersionWaitsForTheController: the same, where the partition knows a hunt's new version
// and its new leader's node does not.
func TestNewVersionWaitsForTheController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(1)
		named := func(id string) []byte { return []byte(strings.Replace(simHunt, `"id":"h"`, `"id":"`+id+`"`, 1)) }
		changed, _, err := s.nodes[0].node.CreateHunt(t.Context(), named("changed"))
		if err != nil {
			t.Fatal(err)
		}
		_, _, err = s.nodes[0].node.CreateTeam(t.Context(), &fsmgame.CreateTeam{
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
		r := next.node.replicas.Get(0)
		if err := s.nodes[lead].node.replicas.Get(0).Raft().TransferTo(r.Raft().Replica()); err != nil {
			t.Fatal(err)
		}
		s.until("it leads", r.Raft().Leads)
		answered, took := forwardBatch(t, next.node,
			fsmgame.Encode(&fsmgame.Submit{
				Envelope: partition.Envelope{Hunt: "changed", Incarnation: changed.Incarnation, Team: team(0), Key: "k"},
				Clue:     "a", Answer: "yes",
			}),
			fsmgame.Encode(&fsmgame.Submit{
				Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(0), Key: "k"},
				Clue:     "a", Answer: "yes",
			}))
		if took > rpc.AttemptTimeout/2 || answered[1].Body == nil {
			t.Errorf("after %v: the answer that needed nothing: %v", took, errOf(answered[1]))
		}
		if k := fsm.KindOf(errOf(answered[0])); k != fsm.Unavailable && k != fsm.OutcomeUnknown {
			t.Errorf("the answer to the hunt that has changed: %v", errOf(answered[0]))
		}
	})
}

// apart returns who leads the only partition, and the controller: not the same node.
func (s *sim) apart() (lead, control int) {
	s.t.Helper()
	control = s.leads(rpc.ControllerGroup)
	s.until("the controller's leader does not lead the partition", func() bool {
		if lead = s.leads(rpc.GroupOf(0)); lead == control {
			_ = s.nodes[lead].node.admin.Transfer(s.t.Context(), 0, s.nodes[(lead+1)%3].id)
		}
		return lead != control
	})
	return lead, control
}

// TestForwardsShareWrites: what is forwarded to one node at a moment leaves together, though each
// command is for another partition.
func TestForwardsShareWrites(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // as on a node whose cores are taken
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 2, 16) // the founder leads them all
		defer s.close()
		h := s.create(64)
		far, of := s.nodes[1].node, map[fsm.PartitionID]fsm.TeamID{}
		for i := range 64 {
			of[far.meta.State().PartitionOf(fsm.SlotOf(h.ID, team(i)))] = team(i)
		}
		const rounds = 20
		writes := uint64(0)
		s.net.slow(s.nodes[1].name, time.Millisecond) // nothing is answered before the writes are counted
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
			t.Error("want four in a write at least")
		}
	})
}

// forwardBatch has a leader execute commands as one forwarded batch, and returns their results and
// the duration.
func forwardBatch(t *testing.T, leader *Node, commands ...*partition.Command) (results []partition.Result, took time.Duration) {
	t.Helper()
	var w wire.Writer
	w.Uvarint(uint64(len(commands)))
	for _, c := range commands {
		w.Bytes(partition.EncodeCommand(c))
	}
	w.Bytes(nil) // no trace contexts
	ctx, cancel := context.WithTimeout(t.Context(), rpc.AttemptTimeout)
	defer cancel()
	start := time.Now()
	body, err := leader.router.Serve(ctx, leader.ID(), uint8(rpc.IDCommands), rpc.GroupOf(0), w.B)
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

//go:build full

package simulation

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// TestReadBehindEntryUnderWay sends a default read to a deposed leader that has an entry in
// flight, after its successor has acknowledged another write. The late acknowledgements of that
// entry must not serve as the read's barrier.
func TestReadBehindEntryUnderWay(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		lead, others := s.leader()
		next, voter := others[0], others[1]
		old := s.nodes[lead].name

		// The leader sends an entry, and the followers' responses are held.
		for _, i := range others {
			s.net.hold(s.nodes[i].name, old, true)
		}
		first := s.submitAsync(lead, "wrong one", "first")
		time.Sleep(10 * time.Millisecond)

		// A follower whose response to an empty append is held does not get the entry, and cannot be elected.
		if s.group(next).Last() < s.group(voter).Last() {
			next, voter = voter, next
		}

		// A successor acknowledges another write, of which the old leader knows nothing.
		g := s.group(next)
		if !g.Campaign(g.Term(), s.group(lead).Replica()) {
			t.Fatal("precondition failed: the successor did not campaign")
		}
		time.Sleep(100 * time.Millisecond)
		s.mustSubmit(voter, "wrong two", "second")
		if !s.group(lead).Leads() || !g.Leads() {
			t.Fatalf("precondition failed: want two leaders; the old one leads %t, its successor %t",
				s.group(lead).Leads(), g.Leads())
		}

		// The old leader gets a read, and then one of the held responses.
		type seen struct {
			view.Team
			err error
		}
		read := make(chan seen, 1)
		go func() {
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			defer cancel()
			st, err := s.readTeam(ctx, lead, team(0))
			read <- seen{*cmp.Or(st, new(view.Team)), err}
		}()
		time.Sleep(10 * time.Millisecond)
		s.net.hold(s.nodes[voter].name, old, false)
		time.Sleep(2 * time.Second)
		s.net.repair()

		if got := <-read; got.err != nil || len(got.Clues) == 0 || got.Clues[0].Attempts != 2 {
			t.Errorf("the read returned %+v, want two attempts", got)
		}
		if got := <-first; got.err != nil {
			t.Error(got.err)
		}
		s.recordedKeys(lead)
		s.requireSameState()
	})
}

// TestIsolatedLeaderDoesNotAcknowledge checks that an isolated leader acknowledges no write that
// its successor lacks.
func TestIsolatedLeaderDoesNotAcknowledge(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		lead, others := s.leader()
		for _, i := range others {
			s.net.hold(s.nodes[i].name, s.nodes[lead].name, true)
			s.net.hold(s.nodes[lead].name, s.nodes[i].name, true)
		}

		first := s.submitAsync(lead, "wrong one", "first")
		g := s.group(others[0])
		time.Sleep(10 * time.Millisecond)
		if !g.Campaign(g.Term(), s.group(lead).Replica()) {
			t.Fatal("precondition failed: the successor did not campaign")
		}
		time.Sleep(100 * time.Millisecond)
		s.mustSubmit(others[1], "wrong two", "second")

		select {
		case got := <-first:
			if got.err == nil {
				t.Errorf("an isolated leader acknowledged %+v", got.result)
			}
			first <- got
		default:
		}

		// After the repair, the first write may still succeed through the successor. It must then be recorded.
		time.Sleep(3 * time.Second)
		s.net.repair()
		got := <-first
		time.Sleep(5 * time.Second)
		keys := s.recordedKeys(others[1])
		if got.err == nil && keys["first"] != 1 {
			t.Errorf("the isolated leader acknowledged %+v, which is not in %v", got.result, keys)
		}
		if keys["second"] != 1 {
			t.Errorf("an acknowledged submission is lost: %v", keys)
		}
		s.requireSameState()
	})
}

// TestPowerCutOfAll checks that acknowledged writes survive a simultaneous power loss of all
// nodes.
func TestPowerCutOfAll(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		rng := rand.New(rand.NewPCG(2, 2))
		for round := range 3 {
			for n := range 4 {
				s.mustSubmit(n%3, fmt.Sprintf("wrong %d %d", round, n), fmt.Sprintf("k%d-%d", round, n))
				time.Sleep(4 * time.Second)
			}
			s.kill(rng, s.Running(), true)

			for i := range s.nodes {
				s.Revive(i)
			}
			s.leader()
			if keys := s.recordedKeys(round); len(keys) != 4*(round+1) {
				t.Fatalf("after power cut %d the history has %v", round+1, keys)
			}
		}
		s.requireSameState()
	})
}

// TestKeyOutlives checks that an idempotency key survives a snapshot restore and a reassignment.
func TestKeyOutlives(t *testing.T) {
	runScenario(t, 4, func(t *testing.T, s *scenario) {
		first := s.mustSubmit(0, "wrong one", "k")
		again := func(what string) {
			t.Helper()
			for i := range s.nodes {
				if s.process(i) == nil {
					continue
				}
				if r := s.mustSubmit(i, "wrong one", "k"); !r.Replayed || r.Number != first.Number || r.At != first.At {
					t.Errorf("%s, through node %d: %+v, want %+v again", what, i, r, first)
				}
			}
		}
		for i := range s.nodes {
			if g := s.group(i); g != nil {
				s.until("a snapshot is taken", func() bool { return g.Snapshot() == nil && g.LastSnapshot() != nil })
			}
		}
		s.Kill(s.Running(), false)
		for i := range s.nodes {
			s.Revive(i)
		}
		lead, _ := s.leader()
		again("after a snapshot was restored")

		s.Kill([]int{lead}, false)
		s.until("the replica is reassigned", func() bool {
			for i := range s.nodes {
				if s.process(i) != nil && s.group(i) == nil {
					return false
				}
			}
			v := s.view()
			return v != nil && len(v.Partitions[0].Members) == 3 && v.Partitions[0].State == "ok"
		})
		for i := range s.nodes {
			if s.process(i) != nil {
				s.move(i)
				again(fmt.Sprintf("led by node %d", i))
			}
		}
		s.requireSameState()
	})
}

// TestSkewedLeaders checks that a team's event times never decrease when leadership moves to a
// node with a slower clock.
func TestSkewedLeaders(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		for n := range 6 {
			lead, others := s.leader()
			s.nodes[lead].skew.Store(int64(200 * time.Millisecond))
			s.mustSubmit(lead, fmt.Sprintf("wrong %d", n), fmt.Sprintf("fast%d", n))
			s.nodes[others[0]].skew.Store(-int64(200 * time.Millisecond))
			s.move(others[0])
			s.mustSubmit(others[1], fmt.Sprintf("wrong again %d", n), fmt.Sprintf("slow%d", n))
			s.nodes[lead].skew.Store(0)
			s.nodes[others[0]].skew.Store(0)
			time.Sleep(time.Second)
		}
		if keys := s.recordedKeys(0); len(keys) != 12 {
			t.Errorf("found %v", keys)
		}
	})
}

// TestLostResponse drops the response to a forwarded command. The retry must record the command
// once, under its original key.
func TestLostResponse(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		lead, others := s.leader()
		from := others[0]
		s.net.hold(s.nodes[lead].name, s.nodes[from].name, true)
		answer := s.submitAsync(from, "wrong one", "k")
		time.Sleep(rpc.AttemptTimeout + time.Second)
		s.net.repair()
		if got := <-answer; got.err != nil || got.result.Key != "k" {
			t.Errorf("got %+v", got)
		}
		if keys := s.recordedKeys(from); len(keys) != 1 || keys["k"] != 1 {
			t.Errorf("found %v", keys)
		}
	})
}

// TestNewcomerCatchesUpFirst checks that a new replica on a slow disk is not promoted while its
// log is empty.
func TestNewcomerCatchesUpFirst(t *testing.T) {
	runScenario(t, 4, func(t *testing.T, s *scenario) {
		s.mustSubmit(0, "wrong one", "k")
		spare := slices.IndexFunc([]int{0, 1, 2, 3}, func(i int) bool { return s.group(i) == nil })
		lead, others := s.leader()
		newcomer := s.NodeAt(spare).ID()
		s.nodes[spare].disk.Slow(4 * time.Second) // a write with two syncs must not count as hung
		s.Kill([]int{others[0]}, false)
		s.until("the table assigns a replica to the spare node", func() bool {
			return hasTarget(s.NodeAt(lead).Meta.State(), newcomer)
		})
		for range 200 {
			time.Sleep(100 * time.Millisecond)
			for i := range s.nodes {
				g, mine := s.group(i), s.group(spare)
				if g != nil && g.Leads() && votes(g, newcomer) && (mine == nil || mine.Last() == 0) {
					t.Fatalf("node %d promoted an empty replica", i)
				}
			}
		}
		s.nodes[spare].disk.Slow(0)
		s.until("the replica is promoted after catching up", func() bool {
			lead, _ := s.leader()
			return votes(s.group(lead), newcomer)
		})
	})
}

// votes reports whether a node is a voter in g's configuration.
func votes(g *raftgroup.Group, id fsm.NodeID) bool {
	conf, err := g.Configuration()
	return err == nil && slices.ContainsFunc(conf.Servers, func(m raftgroup.Server) bool {
		return m.Voter && m.Replica.Node == id
	})
}

// TestLaggingCatalog checks that a leader whose catalog is older than its partition's installed
// version does not judge by the old version.
func TestLaggingCatalog(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		control := s.controllerLeader()
		lead, late := (control+1)%3, (control+2)%3
		s.move(lead)
		s.net.hold(s.nodes[control].name, s.nodes[late].name, true)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		edited, err := s.NodeAt(control).PutHunt(ctx, s.hunt.ID, 1, scenarioHunt("edited"))
		if err != nil {
			t.Fatal(err)
		}
		version := edited.Version
		if h, _ := s.NodeAt(late).Meta.State().Hunt(s.hunt.ID); h.Version >= version {
			t.Fatal("precondition failed: the catalog is not behind")
		}

		// The node that lacks the edit becomes the leader, and gets the new answer.
		s.move(late)
		var both sync.WaitGroup
		both.Go(func() {
			time.Sleep(time.Second)
			s.net.repair()
		})
		r, err := s.guess(ctx, lead, "edited", "k")
		both.Wait()
		if err != nil || r.Version != version || r.Verdict.String() != "correct" {
			t.Errorf("got %+v (%v), want a correct verdict under version %d", r, err, version)
		}
	})
}

// TestWipedReplica checks that a node that lost its partition data but kept its identity does not
// restart an empty replica under an incarnation that has voted.
func TestWipedReplica(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		s.mustSubmit(0, "wrong one", "k")
		_, others := s.leader()
		i := others[0]
		was := s.group(i).Replica()
		s.Kill([]int{i}, false)
		for _, name := range []string{"logs", "replicas", "snapshots/p0000"} {
			if err := os.RemoveAll(filepath.Join(s.nodes[i].data, name)); err != nil {
				t.Fatal(err)
			}
		}
		n, dir, err := s.open(i, s.nodes[i])
		if err != nil {
			t.Fatal(err)
		}
		s.adopt(i, n, dir)
		s.until("the node has a replica with a new incarnation", func() bool {
			g := s.group(i)
			if g != nil && g.Replica() == was {
				t.Fatalf("%s is running without the entries that it acknowledged", was)
			}
			return g != nil && g.Replica().Incarnation > was.Incarnation
		})
		s.until("the new replica has caught up", func() bool {
			return s.group(i).Applied() == s.group(others[1]).Applied()
		})
		s.requireSameState()
	})
}

//go:build full

package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/auth"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// TestClockJumpEndsNoHunt checks that a hunt does not end early when the clock of a partition's or
// the controller's leader jumps an hour ahead, briefly or permanently.
func TestClockJumpEndsNoHunt(t *testing.T) {
	for _, tt := range []struct {
		name  string
		of    uint32 // the group whose leader has the wrong clock
		lasts time.Duration
	}{
		{"partition, for a second", rpc.GroupOf(0), time.Second},
		{"partition", rpc.GroupOf(0), time.Hour},
		{"controller", rpc.ControllerGroup, time.Hour},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { wrongClock(t, tt.of, tt.lasts) })
		})
	}
}

// ending creates a hunt that ends 40 minutes from now, with teams.
func (w *scenario) ending(teams int) HuntRef {
	w.t.Helper()
	ends := time.Now().Add(40 * time.Minute).UTC().Format(time.RFC3339)
	info, _, err := w.live(0).CreateHunt(w.t.Context(), []byte(strings.Replace(simHunt, `"title":"H",`, `"title":"H","ends_at":"`+ends+`",`, 1)))
	if err != nil {
		w.t.Fatal(err)
	}
	h := HuntRef{ID: info.ID, Incarnation: info.Incarnation}
	for i := range teams {
		if _, _, err := w.live(0).CreateTeam(w.t.Context(), &game.CreateTeam{
			Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(i), Key: "create"},
			Name:     "T",
		}); err != nil {
			w.t.Fatal(err)
		}
	}
	return h
}

func wrongClock(t *testing.T, of uint32, lasts time.Duration) {
	w := newScenario(t, 3, 1, 1)
	defer w.Close()
	time.Sleep(20 * time.Second)
	begin := time.Now()
	h := w.ending(1)
	lead := w.sim.leads(of)
	w.nodes[lead].skew.Store(int64(time.Hour))
	for i := 0; time.Since(begin) < 2*time.Minute; i++ {
		if time.Since(begin) >= lasts {
			w.nodes[lead].skew.Store(0)
		}
		sub, err := w.submit(i%3, h, team(0), "a", "no", fmt.Sprint("k", i))
		if k := fsm.KindOf(err); err != nil && k != fsm.Unavailable && k != fsm.OutcomeUnknown {
			t.Fatalf("after %v: %v", time.Since(begin), err)
		}
		if off := time.Until(sub.At.Std()); err == nil && off.Abs() > 2*clock.MaxSkew {
			t.Errorf("after %v a submission's timestamp is off by %v", time.Since(begin), off)
		}
		time.Sleep(time.Second)
	}
}

// TestClockJumpDelaysNoRevocation checks that an isolated node stops accepting a revoked token,
// even if the leader's clock was briefly an hour ahead or its own is an hour behind.
func TestClockJumpDelaysNoRevocation(t *testing.T) {
	for _, tt := range []struct {
		name        string
		leader, own time.Duration // clock offsets, for half a minute
	}{{"right clocks", 0, 0}, {"leader ahead", time.Hour, 0}, {"own clock late", 0, -time.Hour}} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { revokeBehind(t, tt.leader, tt.own) })
		})
	}
}

func revokeBehind(t *testing.T, leader, own time.Duration) {
	w := newScenario(t, 3, 1, 1)
	defer w.Close()
	time.Sleep(20 * time.Second)
	w.nodes[w.sim.leads(rpc.ControllerGroup)].skew.Store(int64(leader))
	time.Sleep(30 * time.Second)
	for _, n := range w.nodes {
		n.skew.Store(0)
	}
	time.Sleep(30 * time.Second)
	lead := w.sim.leads(rpc.ControllerGroup)
	cut, other := (lead+1)%3, (lead+2)%3
	w.nodes[cut].skew.Store(int64(own))
	time.Sleep(30 * time.Second)
	tok, text, err := w.NodeAt(other).Auth().CreateToken(t.Context(), noAct, auth.NewToken{Role: "admin"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.NodeAt(cut).Auth().Authenticate(t.Context(), text); err != nil {
		t.Fatal(err)
	}
	for i := range w.nodes {
		if i != cut {
			w.net.refuse(w.nodes[cut].name, w.nodes[i].name, true)
		}
	}
	if err := w.NodeAt(other).Auth().RevokeToken(t.Context(), noAct, tok.ID); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	if p, err := w.NodeAt(cut).Auth().Authenticate(ctx, text); err == nil {
		t.Errorf("the token still authenticates as %s", p.Role)
	}
	w.net.repair()
}

// TestWrongClockLeads checks that a node with a known clock offset leads only after another node
// fails, and then uses the corrected time.
func TestWrongClockLeads(t *testing.T) {
	for _, nodes := range []int{3, 4} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { wrongClockLeads(t, nodes) })
		})
	}
}

// hourAhead sets a node's clock an hour ahead and waits until that is detected. It returns the
// controller's leader, that node, and a third one.
func (w *scenario) hourAhead() (lead, wrong, dies int) {
	n := len(w.nodes)
	lead = w.sim.leads(rpc.ControllerGroup)
	wrong, dies = (lead+1)%n, (lead+2)%n
	w.nodes[wrong].skew.Store(int64(time.Hour))
	time.Sleep(time.Minute)
	return lead, wrong, dies
}

func wrongClockLeads(t *testing.T, nodes int) {
	const teams = 16
	w := newScenario(t, nodes, 8, teams)
	defer w.Close()
	time.Sleep(20 * time.Second)
	h := w.ending(teams)
	lead, wrong, dies := w.hourAhead()
	led := 0
	leads := func() {
		for _, r := range w.nodes[wrong].node.Replicas.All() {
			if r.Raft().Leads() {
				led++
			}
		}
	}
	leads()
	if led > 0 || !w.nodes[wrong].node.Heartbeats.LastResponse().ClockOff() {
		t.Fatalf("its clock is an hour ahead, and it leads %d partitions", led)
	}
	w.kill(rand.New(rand.NewPCG(1, 1)), []int{dies}, false)
	for n := range 90 {
		if n >= 45 && led == 0 { // others may have won every election
			for _, r := range w.nodes[wrong].node.Replicas.All() {
				r.Raft().Campaign(r.Raft().Term(), r.Raft().Leader())
			}
			synctest.Wait()
		}
		for i := range teams {
			sub, err := w.submit(lead, h, team(i), "a", "no", fmt.Sprint("k", n))
			if k := fsm.KindOf(err); err != nil && k != fsm.Unavailable && k != fsm.OutcomeUnknown {
				t.Fatalf("team %d: %v", i, err)
			}
			if off := time.Until(sub.At.Std()); err == nil && off.Abs() > 2*clock.MaxSkew {
				t.Fatalf("team %d: a submission's timestamp is off by %v", i, off)
			}
		}
		leads()
		time.Sleep(time.Second)
	}
	if led == 0 {
		t.Error("vacuous test: the node never led")
	}
}

// TestWrongClockAfterRestart restarts all nodes, one with its clock an hour off. That node must
// not timestamp commands before its clock has been compared with the others'.
func TestWrongClockAfterRestart(t *testing.T) {
	for _, off := range []time.Duration{time.Hour, -time.Hour} {
		for wrong := range 3 {
			// The short form has each node once. The second node's clock is behind, and the other clocks are ahead.
			if inShortForm := (off < 0) == (wrong == 1); !inShortForm && os.Getenv("CAIRN_LONG") != "1" {
				continue
			}
			t.Run(fmt.Sprint(off, " on node ", wrong), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { wrongClockAfterRestart(t, wrong, off) })
			})
		}
	}
}

func wrongClockAfterRestart(t *testing.T, wrong int, off time.Duration) {
	const teams = 16
	w := newScenario(t, 3, 8, teams)
	defer w.Close()
	time.Sleep(20 * time.Second)
	h := w.ending(teams)
	w.nodes[wrong].skew.Store(int64(off))
	w.kill(rand.New(rand.NewPCG(1, 1)), []int{0, 1, 2}, false)
	var started sync.WaitGroup
	for i := range w.nodes {
		started.Go(func() { w.Revive(i) })
	}
	started.Wait()
	begin, first := time.Now(), time.Duration(0)
	for n := range 300 {
		for i := range teams {
			ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
			sub, err := w.NodeAt(n%3).Submit(ctx, Submission{
				Hunt: h, Team: team(i), Clue: "a", Answer: "no", Key: fmt.Sprint("k", n),
			})
			cancel()
			if k := fsm.KindOf(err); err != nil && k != fsm.Unavailable && k != fsm.OutcomeUnknown {
				t.Fatalf("after %v, team %d: %v", time.Since(begin), i, err)
			}
			if err != nil {
				continue
			}
			if first == 0 {
				first = time.Since(begin)
			}
			if off := time.Until(sub.At.Std()); off.Abs() > 2*clock.MaxSkew {
				t.Fatalf("after %v, team %d: a submission's timestamp is off by %v", time.Since(begin), i, off)
			}
		}
		time.Sleep(50 * time.Millisecond)
	}
	t.Logf("the first submission is recorded after %v", first)
	if first == 0 {
		t.Error("nothing was recorded")
	}
}

// TestLeaderClockJumpsDuringStart sets the clock of the controller's leader while another node makes
// its first comparisons. That node must not conclude that its own clock is wrong.
func TestLeaderClockJumpsDuringStart(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		const step = 50 * time.Millisecond
		for round := range 20 { // each start shifts a node's heartbeats at random
			jump, lead := time.Duration(round%5)*2*step, s.controllerLeader()
			starting := (lead + 1 + round%2) % 3
			s.Kill([]int{starting}, false)
			s.Revive(starting)
			c := s.NodeAt(starting).Clock
			for elapsed := time.Duration(0); elapsed < 4*time.Second; elapsed += step {
				switch elapsed - jump {
				case 0:
					s.nodes[lead].skew.Store(int64(time.Hour))
				case 6 * step:
					s.nodes[lead].skew.Store(0)
				}
				if off := time.Until(c.Now()); c.Settled() && off.Abs() > clock.MaxSkew {
					t.Fatalf("after a jump %v into the start, the clock is settled and off by %v", jump, off)
				}
				time.Sleep(step)
			}
			if !c.Settled() {
				t.Fatalf("after a jump %v into the start, the clock does not settle", jump)
			}
		}
	})
}

// TestLeaderClockJumpsAfterCrash sets the clock of the controller's leader ahead for some seconds, just after one of
// three nodes has crashed. Until that node is marked down, its last report makes the third node's clock appear wrong.
func TestLeaderClockJumpsAfterCrash(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		time.Sleep(20 * time.Second)
		lead := s.controllerLeader()
		s.Kill([]int{(lead + 1) % 3}, false)
		s.nodes[lead].skew.Store(int64(time.Hour))

		for second := range 60 {
			if second == 12 {
				s.nodes[lead].skew.Store(0)
			}
			for _, i := range []int{lead, (lead + 2) % 3} {
				if off := time.Until(s.NodeAt(i).Clock.Now()); off.Abs() > clock.MaxSkew {
					t.Fatalf("after %d s, the clock of node %d is off by %v; node %d leads", second, i, off, lead)
				}
			}
			time.Sleep(time.Second)
		}
	})
}

// TestClockCorrected sets a wrong clock right when too few nodes are left for a comparison. The
// node must stop subtracting the old offset.
func TestClockCorrected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const teams = 16
		w := newScenario(t, 3, 8, teams)
		defer w.Close()
		time.Sleep(20 * time.Second)
		h := w.ending(teams)
		lead, wrong, dies := w.hourAhead()
		w.kill(rand.New(rand.NewPCG(1, 1)), []int{dies}, false)
		time.Sleep(30 * time.Second)
		w.nodes[wrong].skew.Store(0)
		time.Sleep(time.Minute)
		if off := time.Until(w.nodes[wrong].node.Clock.Now()); off.Abs() > clock.MaxSkew {
			t.Errorf("a minute after its clock was corrected the node's time is off by %v", off)
		}
		for n := range 30 {
			for i := range teams {
				sub, err := w.submit(lead, h, team(i), "a", "no", fmt.Sprint("k", n))
				if k := fsm.KindOf(err); err != nil && k != fsm.Unavailable && k != fsm.OutcomeUnknown {
					t.Fatalf("team %d: %v", i, err)
				}
				if off := time.Until(sub.At.Std()); err == nil && off.Abs() > 2*clock.MaxSkew {
					t.Fatalf("team %d: a submission's timestamp is off by %v", i, off)
				}
			}
			time.Sleep(time.Second)
		}
	})
}

// TestClocksSetBack sets all clocks back by hours after a node has failed. Its replicas must still
// be replaced on time.
func TestClocksSetBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var ahead atomic.Int64
		ahead.Store(int64(2 * time.Hour))
		s := newSimTuned(t, 4, simPartitions, func(_ *simNode, c *cluster.Config) {
			c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
		})
		defer s.close()
		s.crash(3)
		s.until("the node is marked down", func() bool { return s.member(3).State == table.Down })
		ahead.Store(0)
		s.whole(3, 3)
	})
}

// TestReassignmentUsesOneClock checks that a brief outage moves no replicas when the wall clock
// differs from the log's time by hours.
func TestReassignmentUsesOneClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimTuned(t, 4, simPartitions, func(_ *simNode, c *cluster.Config) {
			c.Now = func() time.Time { return time.Now().Add(-2 * time.Hour) }
		})
		defer s.close()
		time.Sleep(2 * cluster.DefaultReassignAfter)
		targeted := func() (n int) {
			for _, row := range s.live(0).Meta.State().Partitions() {
				if row.HasTarget(s.nodes[3].id) {
					n++
				}
			}
			return n
		}
		before := targeted()
		s.crash(3)
		s.until("the node is marked down", func() bool { return s.member(3).State == table.Down })
		time.Sleep(cluster.DefaultReassignAfter / 2)
		if now := targeted(); now != before || now == 0 {
			t.Errorf("after half of the reassignment delay, %d of its %d replicas are still assigned to it",
				now, before)
		}
		s.whole(3, 3)
	})
}

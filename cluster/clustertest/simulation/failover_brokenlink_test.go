//go:build full

package simulation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
)

// TestLeaderWithoutController elects a partition leader whose link to the controller's leader is
// broken. The cluster must resolve this: otherwise a pause of the hunt never reaches the
// partition, and its failed replica is never replaced.
func TestLeaderWithoutController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 5, 8)
		defer s.close()
		const teams = 60
		h := s.create(teams)
		time.Sleep(30 * time.Second)
		p, leader, last := s.cutOff(0, 20*time.Second)
		time.Sleep(3 * time.Minute) // ample time for all repairs
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		_, err := s.nodes[last].node.SetHuntState(ctx, h.ID, "paused", "")
		cancel()
		if k := fsm.KindOf(err); err != nil && k != fsm.OutcomeUnknown {
			t.Error(err)
		}
		time.Sleep(time.Minute) // the change completes in the background
		for i := range teams {
			if s.nodes[last].node.Meta.State().PartitionOf(fsm.SlotOf(h.ID, team(i))) != p {
				continue
			}
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			_, err := s.nodes[last].node.Submit(ctx, Submission{
				Hunt: h, Team: team(i), Clue: "a", Answer: "yes", Key: fmt.Sprint(i),
			})
			cancel()
			if fsm.KindOf(err) != fsm.HuntPaused || err == nil {
				t.Errorf("a minute after the hunt was paused, a submission of %s returned %v", team(i), err)
			}
		}
		if conf, err := s.nodes[last].node.Replicas.Get(p).Raft().Configuration(); err != nil ||
			len(conf.Servers) != 3 || slices.ContainsFunc(conf.Servers, func(m raftgroup.Server) bool {
			return m.Replica.Node == s.nodes[leader].id
		}) {
			t.Errorf("four minutes after the crash the partition is not repaired: %+v, %v", conf, err)
		}
	})
}

// cutOff breaks the link between a node and the controller's leader, and makes that node lead a
// partition whose leader crashed the given time before. All links then have the given latency. It
// returns the partition, the crashed node and the other follower.
func (s *sim) cutOff(links, before time.Duration) (p fsm.PartitionID, crashed, other int) {
	control := s.leads(rpc.ControllerGroup)
	p, crashed, first, other := s.without(control)
	if crashed < 0 {
		s.t.Fatal("vacuous test: the controller's leader has a replica of every partition")
	}
	for _, sn := range s.nodes {
		s.net.slow(sn.name, links)
	}
	s.net.refuse(s.nodes[control].name, s.nodes[first].name, true)
	time.Sleep(15 * time.Second)
	s.crash(crashed)
	time.Sleep(before)
	if g := s.nodes[first].node.Replicas.Get(p).Raft(); !g.Leads() {
		g.Campaign(g.Term(), g.Leader()) // any voter could win
	}
	return p, crashed, other
}

// without finds a partition that has no replica on a node. It returns its leader, or -1, and its
// followers in the order in which they campaign.
func (s *sim) without(node int) (p fsm.PartitionID, leader, first, last int) {
	for _, row := range s.nodes[node].node.Meta.State().Partitions() {
		leader = s.leads(rpc.GroupOf(row.ID))
		var followers []int
		for i, sn := range s.nodes {
			if sn.node.Replicas.Get(row.ID) != nil && i != leader {
				followers = append(followers, i)
			}
		}
		if s.nodes[node].node.Replicas.Get(row.ID) != nil || len(followers) != 2 {
			continue
		}
		name := func(i int) string { return s.nodes[i].node.Replicas.Get(row.ID).Raft().Replica().String() }
		slices.SortFunc(followers, func(a, b int) int { return strings.Compare(name(a), name(b)) })
		return row.ID, leader, followers[0], followers[1]
	}
	return 0, -1, -1, -1
}

// TestLeaderWithoutControllerUnderLoad repeats TestLeaderWithoutController under load, where the
// only other live voter always lags the leader.
func TestLeaderWithoutControllerUnderLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 5, 8)
		defer s.close()
		const teams = 60
		h := s.create(teams)
		time.Sleep(30 * time.Second)
		p, _, last := s.cutOff(time.Millisecond, 6*time.Second)
		time.Sleep(100 * time.Millisecond)
		if dark := s.outage(h, p, last, teams); dark > 5 {
			t.Errorf("a partition with a quorum was unavailable for %d of 40 seconds", dark)
		}
	})
}

// outage runs six clients against a partition through a node for 40 seconds, and returns the
// number of seconds with almost no responses.
func (s *sim) outage(h HuntRef, p fsm.PartitionID, through, teams int) (dark int) {
	var mine []fsm.TeamID
	for i := range teams {
		if s.nodes[through].node.Meta.State().PartitionOf(fsm.SlotOf(h.ID, team(i))) == p {
			mine = append(mine, team(i))
		}
	}
	var done atomic.Int64
	var all sync.WaitGroup
	ctx, cancel := context.WithCancel(s.t.Context())
	for k := range 6 {
		all.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				c, end := context.WithTimeout(ctx, 10*time.Second)
				_, err := s.nodes[through].node.Submit(c, Submission{
					Hunt: h, Team: mine[k%len(mine)], Clue: "a", Answer: "no", Key: fmt.Sprint(k, "-", i),
				})
				end()
				kind := fsm.KindOf(err)
				if err == nil || (kind != fsm.Unavailable && kind != fsm.OutcomeUnknown && kind != fsm.Overloaded) {
					done.Add(1)
				} else {
					time.Sleep(10 * time.Millisecond)
				}
			}
		})
	}
	for range 40 {
		before := done.Load()
		time.Sleep(time.Second)
		if done.Load()-before < 20 {
			dark++
		}
	}
	cancel()
	all.Wait()
	return dark
}

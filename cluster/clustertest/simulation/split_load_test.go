//go:build full

package simulation

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/admin"
	"cairn/cluster/internal/placement"
	"cairn/fsm"
	"cairn/fsm/audit"
)

// hotHunts is a cluster of six nodes in which some hunts are played. CPU time means nothing in virtual time, so each
// node reports a share of one core that follows from its replicas of these hunts.
type hotHunts struct {
	*sim
	splits splitCounter
	shares sync.Map // float64 by node name
	hunts  []HuntRef
	keys   atomic.Int64
}

// measure updates the nodes' shares and returns them. With four hunts in one partition, its leader uses half of its
// CPU, and 3.1 times as much as a node without a replica.
func (s *hotHunts) measure() (shares []float64) {
	for _, sn := range s.nodes {
		share := 0.16
		st := sn.node.Meta.State()
		for _, h := range s.hunts {
			r := sn.node.Replicas.Get(st.PartitionOf(st.Layout(h).Home))
			if r != nil && r.Leads() {
				share += 0.085
			} else if r != nil {
				share += 0.03
			}
		}
		s.shares.Store(sn.name, share)
		shares = append(shares, share)
	}
	return shares
}

// play sends 60 guesses per second to each hunt.
func (s *hotHunts) play(d time.Duration) {
	const period, guesses = 250 * time.Millisecond, 15
	var wg sync.WaitGroup
	defer wg.Wait()
	for tick := range int(d / period) {
		s.measure()
		for _, h := range s.hunts {
			for i := range guesses {
				wg.Go(func() {
					if _, err := s.submit(tick, h, team(i%4), "free", "no", fmt.Sprint(s.keys.Add(1))); err != nil {
						s.t.Error(err)
					}
				})
			}
		}
		time.Sleep(period)
	}
}

func huntWithID(id string) string { return strings.Replace(simHunt, `"id":"h"`, `"id":"`+id+`"`, 1) }

// TestHotHuntsAreSeparated plays four small hunts that share a partition.
func TestHotHuntsAreSeparated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &hotHunts{}
		s.sim = newSimTuned(t, 6, 6, func(sn *simNode, c *cluster.Config) {
			s.splits.tune(sn, c)
			c.Attach = attachDefault
			c.MaxPartitions = 0
			c.CPU = func() (float64, int) {
				stored, _ := s.shares.Load(sn.name)
				share, _ := stored.(float64)
				return share, 1
			}
		})
		defer s.close()
		time.Sleep(10 * time.Second)
		partitionOf := func(h HuntRef) fsm.PartitionID {
			st := s.live(0).Meta.State()
			return st.PartitionOf(st.Layout(h).Home)
		}

		byPartition := map[fsm.PartitionID][]string{}
		var shared fsm.PartitionID
		for i := 0; len(byPartition[shared]) < 4; i++ {
			id := fmt.Sprint("h", i)
			shared = partitionOf(s.createFrom(huntWithID(id), 0))
			byPartition[shared] = append(byPartition[shared], id)
		}
		for _, id := range byPartition[shared] {
			s.hunts = append(s.hunts, s.createFrom(huntWithID(id), 4))
		}

		// A burst of new hunts through all nodes avoids the hot partition, and does not gather in another. It
		// comes after the load has been reported, and before the first split.
		s.play(5 * time.Second)
		var wg sync.WaitGroup
		var counts [6]atomic.Int32
		for i := range 12 {
			wg.Go(func() {
				n := s.live(i)
				h, _, err := n.game().Editor.Create(t.Context(), audit.Act{}, []byte(huntWithID(fmt.Sprint("new", i))))
				if err != nil {
					t.Error(err)
					return
				}
				counts[n.Meta.State().PartitionOf(h.Layout.Home)].Add(1)
			})
		}
		wg.Wait()
		for p := range counts {
			if n := counts[p].Load(); n > 6 || (n > 0 && fsm.PartitionID(p) == shared) {
				t.Errorf("%d of 12 new hunts are in partition %d; the hot one is %d", n, p, shared)
			}
		}

		s.play(25 * time.Second)
		shares := s.measure()
		ratio := slices.Max(shares) / slices.Min(shares)
		t.Logf("after 30 s, the nodes use %.2f of their CPU: a ratio of %.2f", shares, ratio)
		if ratio > 1.5 {
			t.Error("want at most 1.5")
		}

		// Nothing changes any more, and the status names each hunt with a node of its own.
		version := s.live(0).Meta.State().TableVersion()
		s.play(10 * time.Second)
		if s.live(0).Meta.State().TableVersion() != version {
			t.Error("the table keeps changing")
		}
		s.splits.want(t, map[string]int{placement.SplitLoad: 3})
		s.wantBusiest(s.view().Busiest.Hunts)

		time.Sleep(10 * time.Second)
		if busiest := s.view().Busiest.Hunts; len(busiest) > 0 {
			t.Errorf("without play, the busiest hunts are %v", busiest)
		}
	})
}

// wantBusiest checks that the list has the played hunts, each on another node whose metrics show it by its label.
func (s *hotHunts) wantBusiest(list []admin.Usage) {
	nodes := map[fsm.NodeID]bool{}
	for _, u := range list {
		played := slices.ContainsFunc(s.hunts, func(h HuntRef) bool { return string(h.ID) == u.ID })
		if !played || u.Rate < 50 || u.Rate > 70 || len(u.Nodes) != 1 {
			s.t.Fatalf("among the busiest hunts: %+v", u)
		}
		nodes[u.Nodes[0]] = true

		rates := s.live(s.number(u.Nodes[0])).Gauges().HuntRates
		if rates[s.live(0).MetricLabel(u.ID)] == 0 || rates[u.ID] != 0 {
			s.t.Errorf("the metrics of the leader of %s have %v", u.ID, rates)
		}
	}
	if len(nodes) != len(s.hunts) {
		s.t.Errorf("the busiest hunts are %+v", list)
	}
}

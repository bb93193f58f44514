//go:build full

package simulation

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/admin"
	"cairn/cluster/internal/placement"
	"cairn/fsm"
)

// splitCounter counts the splits of all nodes by reason.
type splitCounter struct {
	mu     sync.Mutex
	counts map[string]int
}

func (c *splitCounter) tune(_ *simNode, conf *cluster.Config) {
	conf.Events.Split = func(reason string) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.counts == nil {
			c.counts = map[string]int{}
		}
		c.counts[reason]++
	}
}

func (c *splitCounter) want(t *testing.T, want map[string]int) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if !maps.Equal(c.counts, want) {
		t.Errorf("the splits are %v, want %v", c.counts, want)
	}
}

// growTo starts further nodes.
func (s *sim) growTo(nodes int) {
	for i := len(s.nodes); i < nodes; i++ {
		s.nodes = append(s.nodes, &simNode{name: fmt.Sprintf("n%d", i), data: filepath.Join(scratch(s.t), "data")})
		s.start(i)
	}
}

// wantWidths checks the ranges of the table, each as the number of times it fits into all slots.
func (s *sim) wantWidths(want ...int) {
	s.t.Helper()
	var got []int
	for _, p := range s.view().Partitions {
		width := int(p.Range.Last-p.Range.First) + 1
		got = append(got, (fsm.Slots+width/2)/width)
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		s.t.Errorf("the ranges are the fractions %v, want %v", got, want)
	}
}

// TestPartitionsFollowNodes grows a cluster with the default settings. Whenever all partitions are
// reported as ok, they must be the final ones, because scripts wait for that.
func TestPartitionsFollowNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var splits splitCounter
		s := newSimTuned(t, 2, 0, splits.tune)
		defer s.close()
		s.create(50)
		time.Sleep(10 * time.Second)
		s.wantWidths(1)
		for _, nodes := range []int{3, 9} {
			began := time.Now()
			s.growTo(nodes)
			s.settle()
			s.wantWidths(slices.Repeat([]int{nodes}, nodes)...)
			s.until("every node has three replicas and leads one", func() bool {
				v := s.view()
				return v != nil && !slices.ContainsFunc(v.Nodes, func(n admin.NodeView) bool {
					return n.Replicas != 3 || n.Leading != 1
				})
			})
			took := time.Since(began)
			t.Logf("%d nodes are balanced after %v", nodes, took)
			if took > 30*time.Second {
				t.Error("want at most 30 s")
			}
		}
		splits.want(t, map[string]int{placement.SplitNodes: 8})
		var partitions []admin.PartitionView
		s.until("the partitions report 50 teams", func() bool { // a new leader reports with its next heartbeat
			v := s.view()
			if v == nil {
				return false
			}
			partitions = v.Partitions
			teams := 0
			for _, p := range partitions {
				teams += p.Teams
			}
			return teams == 50
		})
		for _, p := range partitions {
			if p.Teams > 0 && p.Bytes == 0 {
				t.Errorf("partition %d has %d teams and no size", p.ID, p.Teams)
			}
		}
	})
}

// TestSplitIsNoLossOfQuorum splits at several phases of the heartbeat interval. Until heartbeats show
// the new partition, it must not be reported as lost, nor be offered for an unsafe recovery.
func TestSplitIsNoLossOfQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 0)
		defer s.close()
		for i := range 5 {
			s.settle()
			time.Sleep(time.Duration(i) * 110 * time.Millisecond)
			row := s.view().Partitions[i%3].Partition
			s.do("split", func(ctx context.Context) error {
				return s.live(0).Client.Split(ctx, row, row.Range.Last-100)
			})
			for range 40 {
				if v := s.view(); v != nil && v.FailureTolerance() != 1 {
					t.Fatalf("no failure is tolerated during a split: %+v", v.Partitions)
				}
				if plan, err := s.live(0).Admin().PlanRecovery(t.Context(), nil); len(plan) > 0 || err != nil {
					t.Fatalf("recovery during a split: %+v, %v", plan, err)
				}
				time.Sleep(25 * time.Millisecond)
			}
		}
	})
}

// TestPartitionBounds checks that one node's minimum or maximum applies to the whole cluster.
func TestPartitionBounds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var splits splitCounter
		limit := 2
		s := newSimTuned(t, 3, 0, func(sn *simNode, c *cluster.Config) {
			splits.tune(sn, c)
			switch sn.name {
			case "n1":
				c.MaxPartitions = limit
			case "n3":
				c.Partitions = 6
			}
		})
		defer s.close()
		s.growTo(4)
		time.Sleep(20 * time.Second)
		s.wantWidths(2, 2)
		s.crash(1)
		time.Sleep(20 * time.Second)
		s.wantWidths(2, 2)
		limit = 0
		s.start(1)
		s.until("the table has grown", func() bool { return len(s.live(0).Meta.State().Partitions()) >= 6 })
		s.settle()
		s.wantWidths(6, 6, 6, 6, 6, 6)
		splits.want(t, map[string]int{placement.SplitNodes: 1, placement.SplitMinimum: 4})
	})
}

// TestManualSplit checks the errors of an operator's split, its audit record, and that a retry
// changes nothing.
func TestManualSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var splits splitCounter
		s := newSimTuned(t, 3, 1, splits.tune)
		defer s.close()
		s.create(20)
		split := func(node int, p fsm.PartitionID, at fsm.Slot) (lower, upper admin.PartitionView, err error) {
			s.staff(node, "", "", func(ctx context.Context, session *gameSession) error {
				lower, upper, err = s.live(node).Admin().Split(ctx, session.Act(), p, at)
				return nil
			})
			return lower, upper, err
		}
		for node := range 3 {
			lower, upper, err := split(node, 0, 32768)
			if err != nil || lower.Range != (fsm.Range{Last: 32767}) ||
				upper.Range != (fsm.Range{First: 32768, Last: 65535}) ||
				upper.ID != 1 || upper.State != admin.PartitionOK || lower.Teams+upper.Teams != 20 {
				t.Fatalf("through node %d: %+v, %+v, %v", node, lower, upper, err)
			}
		}
		if _, _, err := split(1, 0, 1); err != nil {
			t.Fatal(err)
		}
		s.crash(2)
		s.until("the failure is noticed", func() bool { return s.member(2).Status == admin.StatusDown })
		for _, tt := range []struct {
			p    fsm.PartitionID
			at   fsm.Slot
			want fsm.Kind
		}{
			{3, 100, fsm.NotFound},
			{0, 0, fsm.Invalid},
			{1, 32768, fsm.Invalid},
			{2, 40000, fsm.Invalid},
			{1, 40000, fsm.Conflict},
		} {
			if _, _, err := split(0, tt.p, tt.at); err == nil || fsm.KindOf(err) != tt.want {
				t.Errorf("partition %d at %d: %v, want %v", tt.p, tt.at, err, tt.want)
			}
		}
		splits.want(t, map[string]int{placement.SplitManual: 2})
		s.wantActs(map[string]int{"partition.split": 2})
	})
}

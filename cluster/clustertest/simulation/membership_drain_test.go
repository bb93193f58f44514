//go:build full

package simulation

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// TestTransferHolds checks that rebalancing does not undo a transfer to a node that already leads
// its share.
func TestTransferHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 16)
		defer s.close()
		time.Sleep(time.Minute)
		for p := range fsm.PartitionID(6) {
			for _, sn := range s.nodes {
				s.do("transfer", func(ctx context.Context) error {
					return s.live(0).Admin().Transfer(ctx, noAct, p, sn.id)
				})
			}
			last := s.nodes[len(s.nodes)-1].id
			time.Sleep(10 * time.Second)
			if leader := s.view().Partitions[p].Leader; leader != last {
				t.Errorf("partition %d was transferred to %s, but %s leads it", p, last, leader)
			}
		}
	})
}

// TestTransferHoldsWithoutSwap uses so few partitions that the previous leader is often no voter of
// the partition that the receiving node leads.
func TestTransferHoldsWithoutSwap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 4, 4)
		defer s.close()
		time.Sleep(time.Minute)
		for _, row := range s.live(0).Meta.State().Partitions() {
			for _, target := range row.Target {
				to := target.Replica.Node
				s.do("transfer", func(ctx context.Context) error {
					return s.live(0).Admin().Transfer(ctx, noAct, row.ID, to)
				})
				time.Sleep(10 * time.Second)
				if leader := s.view().Partitions[row.ID].Leader; leader != to {
					t.Errorf("partition %d was transferred to %s, but %s leads it", row.ID, to, leader)
				}
			}
		}
	})
}

// TestTransferWhileBalancing checks that a transfer succeeds while leaderships are moving back to
// an undrained node.
func TestTransferWhileBalancing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 16)
		defer s.close()
		time.Sleep(time.Minute)
		for p := range fsm.PartitionID(16) {
			n := s.live(0)
			s.do("drain", func(ctx context.Context) error { return n.Admin().Drain(ctx, noAct, s.nodes[2].id, true) })
			time.Sleep(10 * time.Second)
			s.do("undrain", func(ctx context.Context) error {
				return n.Admin().Drain(ctx, noAct, s.nodes[2].id, false)
			})
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second) // clients retry when the outcome is unknown
			if err := n.Admin().Transfer(ctx, noAct, p, s.nodes[int(p)%2].id); err != nil {
				t.Error(err)
			}
			cancel()
		}
	})
}

// refusedFor expects do to return a Conflict that contains word.
func (s *sim) refusedFor(word string, do func(context.Context) error) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	if err := do(ctx); fsm.KindOf(err) != fsm.Conflict || !strings.Contains(err.Error(), word) {
		s.t.Errorf("got %v, want a Conflict with %q", err, word)
	}
}

// TestLeaveNeedsCapacity checks that, while a member is down, another can leave only if the live
// nodes can hold all replicas. It can once the dead member is removed.
func TestLeaveNeedsCapacity(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 4)
		defer s.close()
		s.crash(3)
		s.until("it is down", func() bool { return s.member(3).State == table.Down })
		s.whole(3, 3)
		time.Sleep(time.Minute)
		leave := func(ctx context.Context) error { return s.live(0).Admin().Leave(ctx, noAct, s.nodes[2].id) }
		s.refusedFor("start n3, or join", leave)
		s.do("remove", func(ctx context.Context) error { return s.live(0).Admin().Remove(ctx, noAct, s.nodes[3].id) })
		s.until("the dead one is gone", func() bool { return s.member(3).State == table.Left })
		s.do("leave", leave)
		s.until("it has left", func() bool { return s.nodes[2].left.Load() })
	})
}

// TestDrainSoleVoter kills the third node while it receives its first replicas. The node with the
// only votes cannot be drained.
func TestDrainSoleVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 2)
		defer s.close()
		time.Sleep(time.Minute)
		s.nodes = append(s.nodes, &simNode{name: "n2", data: scratch(t) + "/data"})
		s.start(2)
		s.net.silence("n2", true)
		s.until("it is down", func() bool { return s.member(2).State == table.Down })
		time.Sleep(time.Minute)
		lead := 0
		if s.member(1).Leading > 0 {
			lead = 1
		}
		s.refusedFor("the only voter", func(ctx context.Context) error {
			return s.live(0).Admin().Drain(ctx, noAct, s.nodes[lead].id, true)
		})
	})
}

// TestNotAllAtOnce drains or decommissions all nodes concurrently. At least one must keep serving,
// and its request must fail.
func TestNotAllAtOnce(t *testing.T) {
	for name, change := range map[string]func(context.Context, *Node) error{
		"drain": func(ctx context.Context, n *Node) error { return n.Admin().Drain(ctx, noAct, n.ID(), true) },
		"leave": func(ctx context.Context, n *Node) error { return n.Admin().Leave(ctx, noAct, n.ID()) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 3)
				defer s.close()
				time.Sleep(10 * time.Second)
				errs := make([]error, 3)
				var all sync.WaitGroup
				for i := range errs {
					all.Go(func() { errs[i] = change(t.Context(), s.nodes[i].node) })
				}
				all.Wait()
				serving := 0
				for i, err := range errs {
					m, _ := s.live(0).Meta.State().Member(s.nodes[i].id)
					if serves := m.AdminState == table.Serving; serves != (err != nil) {
						t.Errorf("node %d is %s, and its request returned %v", i, m.AdminState, err)
					} else if serves {
						serving++
					}
				}
				if serving == 0 {
					t.Errorf("no node serves any more")
				}
			})
		})
	}
}

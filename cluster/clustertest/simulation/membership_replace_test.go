//go:build full

package simulation

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/internal/membership"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
)

// TestReplaceEveryDisk empties the disks of exactly three nodes in turn, each as soon as the
// previous one is ready. The nodes keep their addresses.
func TestReplaceEveryDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 3)
		defer f.close(1)
		f.launch(0, 1, 2)
		f.converge(0, 1, 2)
		check := f.solve()
		var former []*Node
		for i, sn := range f.nodes {
			former = append(former, sn.node)
			f.wipe(i)
			f.launch(i)
			f.until("the node is ready", func() bool {
				return f.started(i) &&
					!slices.ContainsFunc(sn.node.Ready(), func(c cluster.Check) bool { return !c.OK })
			})
		}
		f.converge(0, 1, 2)
		check()
		for i, old := range former {
			m, _ := f.live(0).Meta.State().Member(old.ID())
			if m.State != table.Left || f.nodes[i].id == old.ID() {
				t.Errorf("the former %s: %+v", old.Name(), m)
			}
		}
	})
}

// TestReplaceOnlyWhenDown starts a second node under the name of one that is running.
func TestReplaceOnlyWhenDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 4)
		defer f.close(1)
		f.tune = func(sn *simNode, c *cluster.Config) {
			if sn == f.nodes[3] {
				c.Name = "n1"
			}
		}
		f.launch(0, 1, 2)
		f.converge(0, 1, 2)
		check := f.solve()
		f.launch(3)
		f.waits("which is running", 3)

		// The former member returns with its data while it is being replaced, and is decommissioned.
		f.net.isolate("n1", true)
		f.until("the replacement has started", func() bool { return f.started(3) })
		f.kill(rand.New(rand.NewPCG(0, 0)), 1)
		f.net.isolate("n1", false)
		f.launch(1)
		f.until("the former member has left", f.nodes[1].left.Load)
		f.wipe(1)
		f.converge(0, 2, 3)
		check()
	})
}

// TestTwoOfThreeLoseTheirDisks checks that the two wait for the third node, and join it
// only after an unsafe recovery.
func TestTwoOfThreeLoseTheirDisks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 3)
		defer f.close(1)
		rng := rand.New(rand.NewPCG(0, 0))
		f.launch(0, 1, 2)
		f.converge(0, 1, 2)
		check := f.solve()
		time.Sleep(time.Second) // the third node receives all entries
		f.wipe(0, 1)
		f.kill(rng, 2)
		f.launch(0, 1)
		f.waits("found 2 of 3 nodes", 0, 1)
		f.launch(2)
		f.waits("the quorum (2 of 3 voters) is lost", 0, 1)
		f.kill(rng, 0, 2)
		f.launch(0)
		f.waits("waiting for a member of the cluster to respond; n2 was one", 0, 1)

		if _, err := f.inherit(2); err != nil {
			t.Fatal(err)
		}
		f.launch(2)
		f.until("the survivor has started", func() bool { return f.started(2) })
		time.Sleep(10 * time.Second)
		f.waits("cairn partitions recover", 0, 1)
		plan, err := f.planBy(2)
		if err != nil {
			t.Fatal(err)
		}
		f.do("recover", func(ctx context.Context) error { return f.live(2).Admin().Recover(ctx, noAct, plan) })
		f.converge(0, 1, 2)
		check()
	})
}

// TestReplaceKeepsTheLastCopy empties two of a partition's three voters in a cluster of five. The
// cluster cannot know that their disks will not return, so it must keep both members.
func TestReplaceKeepsTheLastCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 5)
		defer f.close(1)
		f.launch(0, 1, 2, 3, 4)
		f.converge(0, 1, 2, 3, 4)
		time.Sleep(10 * time.Second) // the controller gets five voters
		f.converge(0, 1, 2, 3, 4)
		check := f.solve()
		var lost []int
		disks := map[int]string{}
		for _, target := range f.live(0).Meta.State().Partitions()[0].Target[:2] {
			i := slices.IndexFunc(f.nodes, func(sn *simNode) bool { return sn.id == target.Replica.Node })
			lost, disks[i] = append(lost, i), f.nodes[i].data
		}
		f.wipe(lost...)
		f.launch(lost...)
		time.Sleep(10 * time.Second)
		f.waits("cannot be moved without a quorum", lost...)

		f.wipe(lost[0])
		f.nodes[lost[0]].data = disks[lost[0]] // the volume was only unmounted
		f.launch(lost[0])
		f.converge(0, 1, 2, 3, 4)
		check()
	})
}

func TestReplaceWithJoinToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 2)
		defer s.close()
		former := s.nodes[2].id
		s.crash(2)
		s.nodes[2].name, s.nodes[2].called, s.nodes[2].data = "moved", "n2", filepath.Join(scratch(t), "data")
		s.start(2)
		s.until("the cluster is healthy", newMonitor(s).IsHealthy)
		if m, _ := s.live(0).Meta.State().Member(former); m.State != table.Left {
			t.Errorf("the former member: %+v", m)
		}
	})
}

// copyNode stops a node, and adds another at a new address with a copy of its data directory.
func (s *sim) copyNode(i int) int {
	s.crash(i)
	copied := &simNode{name: "elsewhere", called: s.nodes[i].name, data: filepath.Join(scratch(s.t), "data")}
	if err := os.CopyFS(copied.data, os.DirFS(s.nodes[i].data)); err != nil {
		s.t.Fatal(err)
	}
	s.nodes = append(s.nodes, copied)
	return len(s.nodes) - 1
}

func wantCopyError(t *testing.T, err error, at string) {
	t.Helper()
	if !membership.IsPermanent(err) || !strings.Contains(err.Error(), "is already running at "+at) {
		t.Errorf("got %v, want a permanent error about the copy at %s", err, at)
	}
}

func TestOriginalStartsAfterItsCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		copied := s.copyNode(2)
		s.start(copied)
		time.Sleep(5 * time.Second)
		wantCopyError(t, s.tryStart(2), "elsewhere")
		time.Sleep(5 * time.Second) // the copy would fail the test if it stopped too
		s.until("the cluster is healthy", newMonitor(s).IsHealthy)
	})
}

// TestCopiesMeetLater starts the second process while it can reach no node. Only that one may stop.
func TestCopiesMeetLater(t *testing.T) {
	for name, order := range map[string][2]int{"original first": {2, 3}, "copy first": {3, 2}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSimOf(t, 3, 1)
				defer s.close()
				s.copyNode(2)
				first, second := s.nodes[order[0]], s.nodes[order[1]]
				fatal := make(chan error, 1)
				second.fatal = func(err error) { fatal <- err }
				s.start(order[0])
				time.Sleep(5 * time.Second)
				s.net.silence(second.name, true)
				s.start(order[1])
				time.Sleep(5 * time.Second)
				s.net.silence(second.name, false)
				s.until("the second process stops", func() bool { return len(fatal) > 0 })
				wantCopyError(t, <-fatal, first.name)
				s.crash(order[1])
				time.Sleep(10 * time.Second)
				s.until("the cluster is healthy", newMonitor(s).IsHealthy)
				if m, _ := s.live(0).Meta.State().Member(first.id); m.Address != first.name {
					t.Errorf("the member's address is %q, want %q", m.Address, first.name)
				}
			})
		})
	}
}

// TestLateAnnouncementOfCopy commits the address of a copy that has stopped, and so cannot be found by a probe.
func TestLateAnnouncementOfCopy(t *testing.T) {
	for name, offset := range map[string]int{"leader": 0, "follower": 1} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSimOf(t, 3, 1)
				defer s.close()
				s.until("the cluster is healthy", newMonitor(s).IsHealthy)
				sn := s.nodes[(s.controllerLeader()+offset)%3]
				late := &controller.AddMember{Now: sn.node.Clock.Time(), Member: sn.node.Membership.Self()}
				late.Member.Address = "elsewhere"
				if _, _, err := sn.node.Meta.Commit(t.Context(), late); err != nil {
					t.Fatal(err)
				}
				time.Sleep(10 * time.Second)
				if m, _ := s.live(s.controllerLeader()).Meta.State().Member(sn.id); m.Address != sn.name {
					t.Errorf("the member's address is %q, want %q", m.Address, sn.name)
				}
			})
		})
	}
}

//go:build full

package simulation

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/internal/membership"
	"cairn/cluster/internal/rpc"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// another starts one more node, which joins through node via.
func (s *sim) another(via int) int {
	s.t.Helper()
	i := len(s.nodes)
	s.nodes = append(s.nodes, &simNode{
		name: fmt.Sprintf("n%d", i), data: filepath.Join(s.t.TempDir(), "data"), via: s.nodes[via].name,
	})
	s.start(i)
	return i
}

// refusedNow returns the result of announcing node i to the controller leader that it knows. A
// certificate rejected as unlisted counts as NotFound.
func (s *sim) refusedNow(i int) error {
	n := s.nodes[i].node
	ctx, cancel := context.WithTimeout(s.t.Context(), rpc.AttemptTimeout)
	defer cancel()
	_, _, err := n.Meta.Commit(ctx, &controller.AddMember{Now: n.Clock.Time(), Member: n.Membership.Self()})
	if err != nil && n.Membership.RefreshFailedWith(transport.ErrUnlisted) {
		return fsm.Errorf(fsm.NotFound, "%v", transport.ErrUnlisted)
	}
	return err
}

// TestAnnounceToSupersededQuorum restarts a node that joined after an unsafe recovery while only
// the superseded quorum is reachable. That quorum's rejection must not stop the node, which is
// accepted once the survivor is back.
func TestAnnounceToSupersededQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		for i := range s.nodes {
			s.crash(i)
		}
		if _, err := s.inherit(2); err != nil {
			t.Fatal(err)
		}
		s.start(2)
		late := s.another(2)
		s.until("it is a member", func() bool { return s.nodes[late].node.Meta.Synced() })
		s.crash(late)
		s.crash(2)
		s.start(0)
		s.start(1)
		s.until("the old quorum commits", func() bool {
			return s.nodes[0].node.Meta.Raft().Leads() || s.nodes[1].node.Meta.Raft().Leads()
		})
		s.start(late)
		time.Sleep(membership.RejectionTimeout - 10*time.Second)
		if err := s.refusedNow(late); fsm.KindOf(err) != fsm.NotFound {
			t.Fatalf("the old quorum responds %v: this test shows nothing", err)
		}
		// The survivor runs but makes no calls, so a node that knows only the old leader must try
		// every member.
		s.net.cutFrom("n2", true)
		s.start(2)
		time.Sleep(2 * membership.RejectionTimeout)
		if !s.nodes[0].node.Meta.Raft().Leads() && !s.nodes[1].node.Meta.Raft().Leads() {
			t.Fatal("the old majority has no leader: this test shows nothing")
		}
		s.net.cutFrom("n2", false)
		s.until("all nodes follow the survivor", func() bool {
			s.again()
			for _, sn := range s.nodes {
				if sn.node.Identity.Incarnation <= admin.MinSkip || !sn.node.Meta.Synced() {
					return false
				}
			}
			return true
		})
	})
}

// TestAnnounceRejected checks that a node rejected by every member stops with the reason, and not
// before the timeout.
func TestAnnounceRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.crash(2)
		var ended atomic.Pointer[error]
		s.nodes[2].fatal = func(err error) { ended.CompareAndSwap(nil, &err) }
		s.nodes[2].called = "n1"
		s.start(2)
		began := time.Now()
		s.until("it ends", func() bool { return ended.Load() != nil })
		err := *ended.Load()
		if time.Since(began) < membership.RejectionTimeout ||
			!strings.Contains(err.Error(), "the name \"n1\" is taken") {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
	})
}

// TestLostJoin covers a node whose join entry was lost in an unsafe recovery. With a token it
// rejoins under the same id; without one it stops with instructions.
func TestLostJoin(t *testing.T) {
	for name, token := range map[string]bool{"with a token": true, "without": false} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { testLostJoin(t, token) }) })
	}
}

func testLostJoin(t *testing.T, token bool) {
	s := newSim(t, 3)
	defer s.close()
	h := s.create(12)
	s.played(h, 12)
	time.Sleep(5 * time.Second)
	s.crash(2) // its replica misses the following entries
	late := s.another(0)
	s.until("it is a member", func() bool { return s.nodes[late].node.Meta.Synced() })
	id, old := s.nodes[late].node.ID(), s.nodes[late].node.Identity.Incarnation
	for _, i := range []int{0, 1, late} {
		s.crash(i)
	}
	if _, err := s.inherit(2); err != nil {
		t.Fatal(err)
	}
	s.start(2)
	if _, ok := s.nodes[2].node.Meta.State().Member(id); ok {
		t.Fatal("the survivor knows the node: this test shows nothing")
	}
	var ended atomic.Pointer[error]
	s.nodes[late].bare = !token
	s.nodes[late].fatal = func(err error) { ended.CompareAndSwap(nil, &err) }
	s.start(late)
	if !token {
		s.until("it ends", func() bool { return ended.Load() != nil })
		err := (*ended.Load()).Error()
		if !strings.Contains(err, "lost when") || !strings.Contains(err, "cairn token create --role join") {
			t.Errorf("it says: %v", err)
		}
		return
	}
	s.until("it is a member again", func() bool {
		s.again()
		n := s.nodes[late].node
		_, known := s.nodes[2].node.Meta.State().Member(id)
		return known && n.ID() == id && n.Identity.Incarnation > max(old, admin.MinSkip) && n.Meta.Synced()
	})
	if err := ended.Load(); err != nil {
		t.Errorf("it ended: %v", *err)
	}
	for i := range 2 {
		s.start(i)
	}
	s.until("all nodes follow the survivor", func() bool {
		s.again()
		return s.nodes[0].node.Meta.Synced() && s.nodes[1].node.Meta.Synced() &&
			s.nodes[0].node.Identity.Incarnation > admin.MinSkip && s.nodes[1].node.Identity.Incarnation > admin.MinSkip
	})
	s.whole(3)
	s.remembered(h, 12)
}

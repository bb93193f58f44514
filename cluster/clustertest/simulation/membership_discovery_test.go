//go:build full

package simulation

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/admin"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/membership"
	"cairn/cluster/internal/rpc"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
)

// callAs pings node i with the given credentials.
func (s *sim) callAs(creds transport.Credentials, i int) error {
	s.t.Helper()
	l, err := transport.New(transport.Config{
		Credentials: creds, Listener: s.net.listen("caller"), Dial: s.net.dialer("caller"),
		Resolve: func(fsm.NodeID) (string, bool) { return s.nodes[i].name, true },
	})
	if err != nil {
		s.t.Fatal(err)
	}
	defer l.Close()
	_, err = l.Call(s.t.Context(), s.nodes[i].id, uint8(rpc.IDPing), rpc.ControllerGroup, nil)
	return err
}

// remove crashes node i and removes it from the cluster through node via.
func (s *sim) remove(i, via int) {
	s.t.Helper()
	s.crash(i)
	n, id := s.nodes[via].node, s.nodes[i].id
	s.until("the node is removed", func() bool {
		ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
		defer cancel()
		_ = n.Admin().Remove(ctx, noAct, id) // rejected until the node counts as down
		return n.Book.List().Left[id]
	})
}

// TestAllowList checks that a certificate of the cluster's CA is rejected unless its node is a
// member, also after a restart without a quorum.
func TestAllowList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 4, 1)
		defer s.close()
		n := s.nodes[0].node
		member, removed := credentials(t, s.nodes[1].node.Identity), credentials(t, s.nodes[3].node.Identity)
		id, key, _, _ := identity.NewNodeKey()
		outsider := credentials(t, &identity.Identity{Node: id, Key: key, Keys: n.Identity.Keys})
		s.remove(3, 0)
		check := func(when string, current bool) {
			if err := s.callAs(member, 0); err != nil {
				t.Errorf("%s, a member: %v", when, err)
			}
			if err := s.callAs(removed, 0); !errors.Is(err, transport.ErrNotMember) {
				t.Errorf("%s, a removed node: %v", when, err)
			}
			// A stale list must not make a new member shut down.
			err := s.callAs(outsider, 0)
			if !errors.Is(err, transport.ErrUnsent) || errors.Is(err, transport.ErrNotMember) ||
				errors.Is(err, transport.ErrUnlisted) != current {
				t.Errorf("%s, a node that never joined: %v", when, err)
			}
		}
		check("with a quorum", true)
		for i := range 3 {
			s.crash(i)
		}
		s.start(0)
		check("right after a restart", false)
		time.Sleep(10 * time.Second)
		check("without a quorum", false)
	})
}

// TestStaleMemberList checks that a node catches up although the controller's leader joined while
// it was down.
func TestStaleMemberList(t *testing.T) {
	for name, replaced := range map[string][]int{"from a known member": {1}, "from a --join address": {1, 2}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var join []string
				s := newSimTuned(t, 3, 1, func(sn *simNode, c *cluster.Config) {
					if sn.name == "n0" {
						c.Join = join
					}
				})
				defer s.close()
				h := s.create(1)
				s.crash(0)
				for range 3 {
					s.another(1)
				}
				s.whole(3, 0)
				for _, i := range replaced {
					s.remove(i, 3)
					s.whole(3, 0, i)
				}
				survivor := s.nodes[3].node
				s.until("a new member leads the controller", func() bool {
					lead := s.controllerLeader()
					if lead < 3 {
						_ = s.nodes[lead].node.Meta.Raft().TransferTo(survivor.Identity.Replica())
					}
					return lead >= 3
				})
				if len(replaced) == 2 {
					s.start(0)
					time.Sleep(2 * membership.RejectionTimeout)
					if s.nodes[0].node.Book.Allows(survivor.ID()) || s.nodes[0].left.Load() {
						t.Fatal(
							"without a source for its member list, the node must reject new members and keep running",
						)
					}
					s.crash(0)
					join = []string{"n4"}
				}
				s.start(0)
				s.until("the node has caught up", s.nodes[0].node.Meta.Synced)
				if _, err := s.submit(0, h, team(0), "a", "yes", "k"); err != nil {
					t.Error(err)
				}
				if s.nodes[0].node.Book.Allows(s.nodes[1].id) {
					t.Error("a removed node is still allowed")
				}
			})
		})
	}
}

// TestMoveWithoutQuorum: nodes that the quorum needs restart at once at other addresses.
// Their logs are behind the leader's, so they cannot be elected and announce themselves.
func TestMoveWithoutQuorum(t *testing.T) {
	for name, size := range map[string]int{"one of three": 3, "two of five": 5} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, size)
				defer s.close()
				h := s.create(8)
				time.Sleep(20 * time.Second) // all nodes become voters
				lead := s.controllerLeader()
				var others []int
				for i := range s.nodes {
					if i != lead {
						others = append(others, i)
					}
				}
				dead, moved := others[:size/2], others[size/2:]
				for _, i := range dead {
					s.crash(i)
				}
				time.Sleep(3 * time.Second)
				for _, i := range moved {
					s.crash(i)
				}
				go s.nodes[lead].node.Meta.Raft().Propose(nil) // an entry that only the leader has
				time.Sleep(10 * time.Millisecond)
				for _, i := range moved {
					sn := s.nodes[i]
					sn.called, sn.name, sn.via = sn.name, "moved-"+sn.name, s.nodes[lead].name
					s.start(i)
				}
				start := time.Now()
				s.until("the new addresses are committed", func() bool {
					return !slices.ContainsFunc(moved, func(i int) bool { return !s.nodes[i].node.Meta.Synced() })
				})
				if size == 3 { // of five, a partition may have lost its quorum for good
					s.played(h, 8)
				}
				if took := time.Since(start); took > 15*time.Second {
					t.Errorf("service resumed after %v", took)
				}
			})
		})
	}
}

// TestAddressHints checks that, without a quorum, two members that moved find each other through a
// third.
func TestAddressHints(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		time.Sleep(10 * time.Second)
		s.net.cutFrom("n0", true) // it responds, but cannot be elected
		time.Sleep(10 * time.Second)
		for _, i := range []int{1, 2} {
			s.crash(i)
		}
		for _, i := range []int{1, 2} {
			sn := s.nodes[i]
			sn.called, sn.name = sn.name, "moved-"+sn.name
			s.start(i)
		}
		s.until("both have caught up", func() bool {
			return s.nodes[1].node.Meta.Synced() && s.nodes[2].node.Meta.Synced()
		})
	})
}

// TestLostJoins: two nodes whose joins were lost in an unsafe recovery still accept each
// other. That does not keep them from joining again.
func TestLostJoins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		time.Sleep(5 * time.Second)
		s.crash(2)
		late := []int{s.another(0), s.another(0)}
		time.Sleep(5 * time.Second)
		for _, i := range append([]int{0, 1}, late...) {
			s.crash(i)
		}
		if _, err := s.inherit(2); err != nil {
			t.Fatal(err)
		}
		for _, i := range append([]int{2}, late...) {
			s.start(i)
		}
		s.until("both are members again", func() bool {
			s.again()
			return !slices.ContainsFunc(late, func(i int) bool {
				return s.nodes[i].node.Identity.Incarnation <= admin.MinSkip || !s.nodes[i].node.Meta.Synced()
			})
		})
	})
}

// credentials issues a certificate for an identity.
func credentials(t *testing.T, id *identity.Identity) transport.Credentials {
	t.Helper()
	c, err := id.Credentials(time.Now().Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

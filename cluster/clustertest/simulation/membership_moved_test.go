//go:build full

package simulation

import (
	"context"
	"net"
	"testing"
	"testing/synctest"

	"cairn/cluster"
	"cairn/fsm"
)

// TestAllMove restarts all nodes at new addresses. Every address book is wrong, so the nodes must
// find each other through their join addresses.
func TestAllMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimTuned(t, 3, 1, func(_ *simNode, c *cluster.Config) {
			if c.Join != nil { // the initial node has no join addresses
				c.Join = []string{"m0", "m1", "m2", "n0"}
			}
		})
		defer s.close()
		h := s.create(3)
		for i := range s.nodes {
			s.crash(i)
		}
		for i, name := range []string{"m0", "m1", "m2"} {
			s.nodes[i].name = name
			s.start(i)
		}
		s.until("all are ready", func() bool {
			for _, sn := range s.nodes {
				for _, c := range sn.node.Ready() {
					if !c.OK {
						return false
					}
				}
			}
			return true
		})
		for i := range s.nodes {
			if _, err := s.submit(i, h, team(i), "a", "yes", "k"); err != nil {
				t.Errorf("through %s: %v", s.nodes[i].name, err)
			}
		}
	})
}

// TestOneNameForAll checks that a load balancer's join address does not replace the address of the
// member behind it.
func TestOneNameForAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimTuned(t, 2, 1, func(_ *simNode, c *cluster.Config) {
			if c.Join == nil {
				return
			}
			dial := c.Dial
			c.Join = []string{"any"}
			c.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
				if addr == "any" {
					addr = "n0"
				}
				return dial(ctx, addr)
			}
		})
		defer s.close()
		s.nodes[1].node.Membership.ProbeAddresses(t.Context())
		if addr, _ := s.nodes[1].node.Book.Resolve(s.nodes[0].id); addr != "n0" {
			t.Errorf("n0 is called at %q", addr)
		}
	})
}

// TestMoveOnFullDisk checks that a node uses new addresses and keeps running although it cannot
// persist them.
func TestMoveOnFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimTuned(t, 2, 1, func(_ *simNode, c *cluster.Config) {
			if c.Join != nil {
				c.Join = []string{"n0", "m0"}
			}
		})
		defer s.close()
		full := s.onFillingDisk(1)
		s.crash(0)
		s.nodes[0].name = "m0"
		s.start(0)
		full.Store(true)
		n := s.nodes[1].node
		if err := n.Book.Learn(map[fsm.NodeID]string{s.nodes[0].id: "nowhere"}); err == nil {
			t.Error("the disk is not full: this test shows nothing")
		}
		n.Membership.ProbeAddresses(t.Context())
		if addr, _ := n.Book.Resolve(s.nodes[0].id); addr != "m0" {
			t.Errorf("the other node is called at %q", addr)
		}
		full.Store(false)
	})
}

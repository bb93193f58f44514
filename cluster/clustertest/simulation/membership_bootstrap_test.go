//go:build full

package simulation

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"cairn/cluster"
	"cairn/cluster/internal/identity"
	"cairn/fsm"
)

// TestForeignDirectory checks that a cluster's only node does not start if it is told to join another
// cluster. Unresponsive addresses do not prevent a start.
func TestForeignDirectory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var via []string
		s := newSimTuned(t, 1, 2, func(_ *simNode, c *cluster.Config) {
			if via != nil {
				c.Join, c.JoinToken = via, ""
			}
		})
		defer s.close()
		other := &sim{
			t: t, partitions: 1, net: s.net,
			nodes: []*simNode{{name: "other", data: filepath.Join(t.TempDir(), "data")}},
		}
		other.start(0)
		defer other.crash(0)
		s.until("it has its member list", func() bool { return len(s.nodes[0].node.Book.List().Address) == 1 })
		for _, tt := range []struct {
			via  []string
			runs bool
		}{
			{[]string{"other"}, false},
			{[]string{"nowhere", "other"}, false},
			{[]string{"nowhere"}, true},
			{[]string{s.nodes[0].name}, true},
		} {
			s.crash(0)
			via = tt.via
			err := s.tryStart(0)
			if (err == nil) != tt.runs || (err != nil && !strings.Contains(err.Error(), "other to another")) {
				t.Errorf("through %v: %v, want it to run: %v", tt.via, err, tt.runs)
			}
			if err != nil {
				via = []string{}
				s.start(0)
			}
		}
	})
}

// TestJoinAgain checks that a node keeps its id across an unfinished join, and that one foreign
// address does not keep it from trying the others.
func TestJoinAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		via := []string{"nowhere"}
		s := newSimTuned(t, 1, 2, func(sn *simNode, c *cluster.Config) {
			if sn.name == "late" {
				c.Join = via
			}
		})
		defer s.close()
		other := &sim{
			t: t, partitions: 1, net: s.net,
			nodes: []*simNode{{name: "other", data: filepath.Join(t.TempDir(), "data")}},
		}
		other.start(0)
		defer other.crash(0)
		s.nodes = append(s.nodes, &simNode{name: "late", data: filepath.Join(t.TempDir(), "data")})
		if err := s.tryStart(1); err == nil {
			t.Fatal("it joined through nowhere")
		}
		dir, err := s.openDir(s.nodes[1])
		if err != nil {
			t.Fatal(err)
		}
		asked, err := identity.Load(dir)
		if !errors.Is(err, identity.ErrNotFound) || asked == nil {
			t.Errorf("the pending identity was not saved: %v, %v", asked, err)
		}
		if err := dir.Close(); err != nil {
			t.Fatal(err)
		}
		via = []string{}
		if err := s.tryStart(1); err == nil || !strings.Contains(err.Error(), "unfinished join") {
			t.Errorf("a node with an unfinished join bootstrapped a cluster: %v", err)
		}
		via = []string{"other"}
		if err := s.tryStart(1); fsm.KindOf(err) != fsm.Forbidden {
			t.Errorf("joining another cluster than the token's: %v", err)
		}
		via = []string{"other", "nowhere", s.nodes[0].name}
		s.start(1)
		if s.nodes[1].id != asked.Node {
			t.Errorf("its id is %s, want %s", s.nodes[1].id, asked.Node)
		}
	})
}

// TestTokenWithoutJoin checks that a member ignores a join token without an address, and that an
// empty directory does not bootstrap a cluster with one.
func TestTokenWithoutJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		s.tune = func(_ *simNode, c *cluster.Config) {
			c.Join = nil
			c.JoinToken = "cairn_j_stale"
		}
		s.crash(0)
		s.start(0)
		s.nodes = append(s.nodes, &simNode{name: "empty", data: filepath.Join(t.TempDir(), "data")})
		if err := s.tryStart(1); err == nil || !strings.Contains(err.Error(), "--join") {
			t.Errorf("an empty directory: %v", err)
		}
	})
}

//go:build full

package simulation

import (
	"context"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// TestFailedNonvoterIsNotPromoted grows a cluster from one node to three and crashes a new node
// just before its promotion. As the second voter it would block every commit.
func TestFailedNonvoterIsNotPromoted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 4)
		defer s.close()
		const teams = 8
		h := s.create(teams)
		join := func(i int, name string) {
			s.nodes = append(s.nodes, &simNode{name: name, data: filepath.Join(t.TempDir(), "data")})
			s.start(i)
		}
		join(1, "n1")
		s.settle()
		join(2, "n2")
		s.until("the new node is to have a replica", func() bool {
			row, _ := s.nodes[0].node.Meta.State().Partition(0)
			return row.HasTarget(s.nodes[2].id)
		})
		if s.votersOf(0) != 1 {
			t.Fatal("vacuous test: the new nodes are voters already")
		}
		s.crash(1)
		time.Sleep(10 * time.Second)
		for i := range teams {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			_, err := s.nodes[0].node.Submit(ctx, Submission{
				Hunt: h, Team: team(i), Clue: "a", Answer: "yes", Key: "k",
			})
			cancel()
			if err != nil {
				t.Errorf("team %d: %v", i, err)
			}
		}
	})
}

//go:build full

package simulation

import (
	"slices"
	"sync"
	"testing"

	"cairn/fsm/partition"
)

// TestNotReadyWhileApplyIsStuck runs in real time, because a goroutine that waits for a mutex stops virtual time.
func TestNotReadyWhileApplyIsStuck(t *testing.T) {
	s := newSimOf(t, 1, 1)
	defer s.close()
	n := s.live(0)
	s.create(1)
	s.until("the node is ready", func() bool { return len(unready(n)) == 0 })
	var proposal sync.WaitGroup
	defer proposal.Wait()
	r := n.Replicas.All()[0]
	r.View(func(*partition.Machine) {
		proposal.Go(func() { _, _ = r.Propose(t.Context(), partition.ConsistencyCheck()) })
		s.until("the check fails", func() bool { return slices.Contains(unready(n), "apply") })
	})
	s.until("the node is ready again", func() bool { return len(unready(n)) == 0 })
}

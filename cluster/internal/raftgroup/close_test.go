package raftgroup

import (
	"sync"
	"testing"

	"cairn/fsm"
)

// TestCloseEndsProposals checks that Close unblocks every proposer.
func TestCloseEndsProposals(t *testing.T) {
	const rounds, proposers = 200, 8
	w := newWorld()
	for round := range rounds {
		m := newMember(1)
		w.start(t, m)
		if err := m.group.Bootstrap(); err != nil {
			t.Fatal(err)
		}
		var proposing sync.WaitGroup
		began := make(chan struct{}, proposers)
		for range proposers {
			proposing.Go(func() {
				signaled := false
				for {
					_, _, err := m.group.Propose(number(1))
					if err == nil && !signaled {
						signaled = true
						began <- struct{}{}
					}
					if fsm.KindOf(err) == fsm.OutcomeUnknown {
						return
					}
				}
			})
		}
		for range min(round%(proposers+1), proposers) {
			<-began
		}
		if err := m.group.Close(); err != nil {
			t.Fatal(err)
		}
		proposing.Wait()
	}
}

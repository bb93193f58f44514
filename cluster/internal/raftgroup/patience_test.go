package raftgroup

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"cairn/fsm"
)

// TestPatienceExtendsTheLease withholds all responses from a leader. Its followers still get its appends, and must not
// take their state for newer than the leader can know it to be.
func TestPatienceExtendsTheLease(t *testing.T) {
	for _, wait := range []time.Duration{0, 600 * time.Millisecond} {
		t.Run(wait.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const silence = 3900 * time.Millisecond
				w := newWorld()
				all := w.three(t)
				defer closeAll(t, all)
				leader := all[0].group
				leader.trans.patience.Record(wait)
				time.Sleep(3 * time.Second)

				w.mu.Lock()
				for _, m := range all[1:] {
					w.cut[[2]fsm.NodeID{m.node, all[0].node}] = true
				}
				w.mu.Unlock()
				time.Sleep(silence)

				if leader.Leads() != (wait > 0) {
					t.Errorf("leads after %v: %t", silence, leader.Leads())
				}
				if age, ok := all[1].group.Staleness(0); wait > 0 && (!ok || age < silence) {
					t.Errorf("a follower bounds its age by %v (%t)", age, ok)
				}
				if wait == 0 {
					return
				}

				// Once the patience has ended too, the leader campaigns at once.
				term, began := leader.Term(), time.Now()
				until(t, func() bool { return all[1].group.Term() > term })
				if took := time.Since(began); leader.Leads() || took > 2*time.Second {
					t.Errorf("the next term begins after %v", took)
				}
			})
		})
	}
}

// TestOverloadedLeaderSparesNonvoters also requires that a non-voter's state stays recent.
func TestOverloadedLeaderSparesNonvoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const seconds = 30
		w := newWorld()
		w.onDemand = true
		all := append(w.three(t), newMember(3))
		leader, nonvoter := all[0].group, all[3]
		w.start(t, nonvoter)
		defer closeAll(t, all)
		if err := leader.AddNonvoter(nonvoter.group.Replica(), 0); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)

		responses := map[time.Time]bool{}
		for range seconds * 100 {
			leader.trans.patience.Record(time.Second)
			time.Sleep(10 * time.Millisecond)
			responses[leader.Peer(nonvoter.group.Replica()).LastResponse] = true
			if age, ok := nonvoter.group.Staleness(0); !ok || age > DefaultTiming.Lease+maxAppendGap {
				t.Fatalf("the non-voter is %v old (%t)", age, ok)
			}
		}
		if len(responses) > seconds {
			t.Errorf("%d messages in %d s", len(responses), seconds)
		}
	})
}

// TestDeposedLeaderDoesNotReclaim lets an overloaded leader lose its lease after it has heard of a later term, which
// Raft has not entered.
func TestDeposedLeaderDoesNotReclaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		defer closeAll(t, all)
		old := all[0].group
		old.trans.patience.Record(time.Second)
		time.Sleep(time.Second)
		term := old.Term()

		// A leader rejects such a request, and stays in its term.
		vote := &raft.RequestVoteRequest{Term: term + 1}
		err := all[1].group.trans.RequestVote("", old.trans.LocalAddr(), vote, new(raft.RequestVoteResponse))
		if err != nil {
			t.Fatal(err)
		}
		w.isolate(all[0].node, true)
		until(t, func() bool { return !old.Leads() })
		time.Sleep(time.Second)
		if old.Term() != term {
			t.Errorf("it has campaigned in term %d", old.Term())
		}
	})
}

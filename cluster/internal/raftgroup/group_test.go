package raftgroup

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/fsm/wire"
)

// TestReplicates checks that every replica applies what the leader commits.
func TestReplicates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newWorld().three(t)
		defer closeAll(t, all)
		for i := range uint64(100) {
			if _, sum, err := all[0].group.Propose(number(i)); err != nil || sum != i*(i+1)/2 {
				t.Fatalf("entry %d: %v, %v", i, sum, err)
			}
		}
		until(t, func() bool {
			for _, m := range all {
				if sum, _ := m.sums.total(); sum != 4950 {
					return false
				}
			}
			return true
		})
		_, _, err := all[1].group.Propose(number(1))
		if fsm.KindOf(err) != fsm.NotLeader || fsm.AsError(err).Leader != "n0" {
			t.Errorf("a follower returned %q, want NotLeader naming n0", err)
		}
	})
}

// TestFailover isolates the leader. It must stop acknowledging, its successor must have every
// acknowledged entry, and it must catch up after the partition heals.
func TestFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		defer closeAll(t, all)
		old := all[0]
		var acked uint64
		for range 50 {
			if _, _, err := old.group.Propose(number(1)); err == nil {
				acked++
			}
		}
		w.isolate(old.node, true)
		_, _, err := old.group.Propose(number(1000))
		if k := fsm.KindOf(err); k != fsm.OutcomeUnknown {
			t.Errorf("a leader without a quorum returned %v (%v), want outcome_unknown", k, err)
		}
		var next *member
		until(t, func() bool { next = leaderOf(all, old); return next != nil })
		if _, sum, err := next.group.Propose(number(1)); err != nil || sum != acked+1 {
			t.Errorf("the successor has %v (%v), want %d", sum, err, acked+1)
		}
		w.isolate(old.node, false)
		until(t, func() bool { sum, _ := old.sums.total(); return sum == acked+1 })
	})
}

// TestSecondCampaign checks that an up-to-date follower can campaign and win immediately after a
// lagging one has raised the term and lost.
func TestSecondCampaign(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		defer closeAll(t, all)
		old, behind, ahead := all[0], all[1], all[2]
		until(t, func() bool {
			return behind.group.Last() == old.group.Last() && behind.group.Leader() == old.group.Replica()
		})
		w.mu.Lock()
		w.cut[[2]fsm.NodeID{old.node, behind.node}] = true
		w.mu.Unlock()
		if _, _, err := old.group.Propose(number(1)); err != nil {
			t.Fatal(err)
		}
		w.isolate(old.node, true)
		leader, term := old.group.Replica(), old.group.Term()
		if !behind.group.Campaign(term, leader) {
			t.Fatal("the first follower did not campaign")
		}
		time.Sleep(250 * time.Millisecond)
		if behind.group.Leads() || ahead.group.Term() <= term {
			t.Fatal("precondition failed: the first follower won or did not campaign")
		}
		if !ahead.group.Campaign(term, leader) {
			t.Error("the second follower did not campaign")
		}
		time.Sleep(100 * time.Millisecond)
		if !ahead.group.Leads() {
			t.Error("the second follower does not lead")
		}
		if ahead.group.Campaign(term, leader) || behind.group.Campaign(term, leader) {
			t.Error("a leader, or a follower of the new leader, campaigned")
		}
	})
}

// TestTransferIsNoElection checks that OnElected tells a transfer from an election that follows a failure.
func TestTransferIsNoElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		defer closeAll(t, all)
		elections := func() int32 {
			synctest.Wait()
			return all[0].elections.Load() + all[1].elections.Load() + all[2].elections.Load()
		}
		for i := range 6 {
			from, to := all[i%3], all[(i+1)%3]
			until(t, func() bool { return from.group.TransferTo(to.group.Replica()) == nil })
			until(t, to.group.Leads)
		}
		if n := elections(); n != 1 {
			t.Errorf("%d elections after the bootstrap and six transfers, want 1", n)
		}
		until(t, func() bool { return all[1].group.Last() == all[0].group.Last() })
		w.isolate(all[0].node, true)
		all[1].group.Campaign(all[0].group.Term(), all[0].group.Replica())
		until(t, func() bool { return leaderOf(all, all[0]) != nil })
		if n := elections(); n != 2 {
			t.Errorf("%d elections after a failure, want 2", n)
		}
	})
}

// TestNonVoterDoesNotCampaign checks that Campaign on a non-voter does not depose the leader.
func TestNonVoterDoesNotCampaign(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		late := newMember(3)
		w.start(t, late)
		all = append(all, late)
		defer closeAll(t, all)
		old := all[0].group
		if err := old.AddNonvoter(late.group.Replica(), 0); err != nil {
			t.Fatal(err)
		}
		until(t, func() bool { return late.group.Leader() == old.Replica() && late.group.Applied() == old.Applied() })
		term := old.Term()
		if late.group.Campaign(term, old.Replica()) {
			t.Error("Campaign returned true")
		}
		time.Sleep(time.Second)
		if !old.Leads() || old.Term() != term {
			t.Errorf("the leader of term %d leads %t in term %d", term, old.Leads(), old.Term())
		}
	})
}

// TestReturnIsQuick checks that a follower that was unreachable for minutes catches up within a
// second, despite Raft's backoff of up to ten.
func TestReturnIsQuick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		defer closeAll(t, all)
		away := all[2]
		w.isolate(away.node, true)
		for range 300 {
			if _, _, err := all[0].group.Propose(number(1)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		w.isolate(away.node, false)
		back := time.Now()
		until(t, func() bool { sum, _ := away.sums.total(); return sum == 300 })
		if took := time.Since(back); took > time.Second {
			t.Errorf("catching up after the return took %v", took)
		}
	})
}

// TestOpeningIsQuick checks the same for a node that is reachable long before it opens the
// replica.
func TestOpeningIsQuick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		defer closeAll(t, all)
		late := all[2]
		w.open(late.node, false)
		for range 13 {
			if _, _, err := all[0].group.Propose(append(number(1), make([]byte, 64<<10)...)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		if sent := w.wasted.Load(); sent > 1<<20 {
			t.Errorf("%d KiB were sent before the replica was open", sent>>10)
		}
		w.open(late.node, true)
		began := time.Now()
		until(t, func() bool { sum, _ := late.sums.total(); return sum == 13 })
		if took := time.Since(began); took > time.Second {
			t.Errorf("catching up once the replica was open took %v", took)
		}
	})
}

// TestCatchUpTakesFewMessages checks that small entries are sent in large batches, and large ones
// in messages that fit a frame.
func TestCatchUpTakesFewMessages(t *testing.T) {
	for name, c := range map[string]struct{ entries, padding, most int }{
		"small": {1000, 0, 20},
		"large": {60, 250 << 10, 20},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld()
				all := w.three(t)
				defer closeAll(t, all)
				w.isolate(all[2].node, true)
				for range c.entries {
					if _, _, err := all[0].group.Propose(append(number(1), make([]byte, c.padding)...)); err != nil {
						t.Fatal(err)
					}
				}
				w.mu.Lock()
				w.appends, w.largest = 0, 0
				w.mu.Unlock()
				w.isolate(all[2].node, false)
				until(t, func() bool { sum, _ := all[2].sums.total(); return sum == uint64(c.entries) })
				w.mu.Lock()
				defer w.mu.Unlock()
				if w.appends > c.most || w.largest > appendBytes+64<<10 {
					t.Errorf("%d entries took %d messages, the largest of %d bytes", c.entries, w.appends, w.largest)
				}
			})
		})
	}
}

// TestRestart reopens a replica from a snapshot and the rest of its log.
func TestRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		defer closeAll(t, all)
		for range 100 {
			all[0].group.Propose(number(2))
		}
		until(t, func() bool { _, n := all[1].sums.total(); return n == 100 })
		if err := all[1].group.Snapshot(); err != nil {
			t.Fatal(err)
		}
		for range 50 {
			all[0].group.Propose(number(3))
		}
		all[1].group.Close()
		all[1].sums = &counter{}
		w.start(t, all[1])
		if sum, n := all[1].sums.total(); sum != 200 || n != 100 {
			t.Errorf("the snapshot restores %d in %d entries, want 200 in 100", sum, n)
		}
		until(t, func() bool { sum, _ := all[1].sums.total(); return sum == 350 })
		if got, want := all[1].group.Applied(), all[0].group.Applied(); got != want {
			t.Errorf("applied %d, the leader %d", got, want)
		}
	})
}

// TestSnapshotInstall adds a replica after compaction. It must receive a snapshot with its applied
// index.
func TestSnapshotInstall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		for range DefaultTrailing + 100 {
			all[0].group.Propose(number(1))
		}
		if err := all[0].group.Snapshot(); err != nil {
			t.Fatal(err)
		}
		late := newMember(3)
		w.start(t, late)
		all = append(all, late)
		defer closeAll(t, all)
		if err := all[0].group.AddNonvoter(late.group.Replica(), 0); err != nil {
			t.Fatal(err)
		}
		until(t, func() bool { return late.group.Applied() == all[0].group.Applied() })
		if sum, _ := late.sums.total(); sum != DefaultTrailing+100 {
			t.Errorf("the new replica has the sum %d", sum)
		}
		if p := all[0].group.Peer(late.group.Replica()); p.Match < DefaultTrailing {
			t.Errorf("the new replica's match index is %d", p.Match)
		}
	})
}

// TestSnapshotMatches checks that installing a snapshot updates the match index.
func TestSnapshotMatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		defer closeAll(t, all)
		lead, away := all[0].group, all[2]
		w.isolate(away.node, true)
		for range DefaultTrailing + 100 {
			lead.Propose(number(1))
		}
		if err := lead.Snapshot(); err != nil {
			t.Fatal(err)
		}
		w.isolate(away.node, false)
		until(t, func() bool { return away.group.Applied() == lead.Last() })
		time.Sleep(10 * time.Millisecond)
		if got := lead.Peer(away.group.Replica()).Match; got != lead.Last() {
			t.Errorf("the match index is %d, want %d", got, lead.Last())
		}
	})
}

// TestMatchAtOnce checks that a new leader learns its followers' match indexes without any
// proposal. A decommission waits for them.
func TestMatchAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.delay = 0 // responses arrive before the new leader's other goroutines run
		all := w.three(t)
		defer closeAll(t, all)
		lead := all[0]
		for round := range 30 {
			next := all[(round+1)%3]
			until(t, func() bool { return lead.group.Peer(next.group.Replica()).Match == lead.group.Last() })
			if err := lead.group.TransferTo(next.group.Replica()); err != nil {
				t.Fatal(err)
			}
			until(t, next.group.Leads)
			lead = next
			time.Sleep(commitTimeout / 2) // much longer than a round trip, and before the next idle append
			for _, m := range all {
				if r := m.group.Replica(); m != lead && lead.group.Peer(r).Match != lead.group.Last() {
					t.Fatalf("round %d: the match index of %v is %d, want %d",
						round, r, lead.group.Peer(r).Match, lead.group.Last())
				}
			}
		}
	})
}

// TestIncarnations checks that a replica rejects messages for another incarnation or with a forged
// sender.
func TestIncarnations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		defer closeAll(t, all)
		tr := all[0].group.trans
		later := fsm.Replica{Node: "n1", Incarnation: 2}
		_, _, err := tr.call("n1.2", KindTimeoutNow, time.Second, encodeTimeoutNow(tr, later))
		if fsm.KindOf(err) != fsm.NotFound {
			t.Errorf("incarnation 1 accepted a message for incarnation 2: %v", err)
		}
		forged := &end{w, "n2"}
		_, err = forged.Call(context.Background(), "n1", uint8(KindTimeoutNow), 1,
			encodeTimeoutNow(tr, all[1].group.Replica()))
		if fsm.KindOf(err) != fsm.Forbidden {
			t.Errorf("n2 impersonated n0: %v", err)
		}
	})
}

// TestStaleness checks that the bound includes the lease and the clock skew, is small while in
// contact with the leader, and grows without contact.
func TestStaleness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		defer closeAll(t, all)
		all[0].group.Propose(number(1))
		time.Sleep(3 * time.Second)
		const skew = 250 * time.Millisecond
		least := DefaultTiming.Lease + skew
		age, ok := all[1].group.Staleness(skew)
		if !ok || age < least || age > least+2*commitTimeout {
			t.Errorf("a follower in contact is at most %v old (%v)", age, ok)
		}
		w.isolate("n1", true)
		time.Sleep(time.Minute)
		if age, ok := all[1].group.Staleness(skew); !ok || age < least+time.Minute {
			t.Errorf("after a minute's silence it claims to be at most %v old (%v)", age, ok)
		}
		w.isolate("n1", false)
		time.Sleep(10 * time.Second)
		lead := leaderOf(all, nil)
		w.isolate(lead.group.Replica().Node, true)
		for cut := time.Duration(0); cut <= DefaultTiming.Lease+2*time.Second; cut += 100 * time.Millisecond {
			if age, ok := lead.group.Staleness(skew); ok && age < cut {
				t.Errorf("cut off for %v, a leader claims to be at most %v old", cut, age)
			}
			time.Sleep(100 * time.Millisecond)
		}
	})
}

// TestSinceLeaderContact checks that a replica that never had a leader counts from Open.
func TestSinceLeaderContact(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := append(w.three(t), newMember(3))
		defer closeAll(t, all)
		w.start(t, all[3])
		time.Sleep(10 * time.Second)
		for i, most := range []time.Duration{0, time.Second, time.Second, 10 * time.Second} {
			if got := all[i].group.SinceLeaderContact(); got > most || (i == 3 && got < most) {
				t.Errorf("%s has had no leader contact for %v, want %v", all[i].node, got, most)
			}
		}
	})
}

// TestMemberAgain checks that the match index of a replica that is removed and added again is
// reset, since it may have deleted its data.
func TestMemberAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		defer closeAll(t, all)
		time.Sleep(3 * time.Second)
		lead := leaderOf(all, nil)
		r := all[(slices.Index(all, lead)+1)%3].group.Replica()
		if lead.group.Peer(r).Match == 0 {
			t.Fatal("precondition failed: the match index is 0")
		}
		if err := lead.group.Remove(r, mustConf(t, lead).Index); err != nil {
			t.Fatal(err)
		}
		w.isolate(r.Node, true)
		if err := lead.group.AddNonvoter(r, mustConf(t, lead).Index); err != nil {
			t.Fatal(err)
		}
		if p := lead.group.Peer(r); p.Match > 0 {
			t.Errorf("the re-added replica has not responded but has the state %+v", p)
		}
		w.isolate(r.Node, false)
		time.Sleep(10 * time.Second)
	})
}

func encodeTimeoutNow(t *Transport, to fsm.Replica) []byte {
	var w wire.Writer
	envelope{to: to.String(), from: t.local.String()}.append(&w)
	return w.B
}

// TestRestartKeepsConfiguration stops three replicas without a snapshot and restarts two. They
// must recover the configuration and elect a leader.
func TestRestartKeepsConfiguration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		for range 20 {
			all[0].group.Propose(number(1))
		}
		time.Sleep(2 * time.Second) // the followers learn the commit index
		closeAll(t, all)
		two := all[1:]
		for _, m := range two {
			m.sums = &counter{}
			w.start(t, m)
		}
		defer closeAll(t, two)
		w.mu.Lock()
		delete(w.nodes, all[0].node)
		w.mu.Unlock()
		until(t, func() bool { return leaderOf(two, nil) != nil })
		if _, sum, err := leaderOf(two, nil).group.Propose(number(1)); err != nil || sum != uint64(21) {
			t.Errorf("after the restart: %v, %v", sum, err)
		}
	})
}

// TestBootstrapAgain checks that Bootstrap does not depose a replica that has state, as a restored replica has.
func TestBootstrapAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, m := newWorld(), newMember(0)
		w.start(t, m)
		defer closeAll(t, []*member{m})

		var terms []uint64
		for range 2 {
			if err := m.group.Bootstrap(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			terms = append(terms, m.group.Term())
		}

		if !m.group.Leads() || terms[0] != terms[1] {
			t.Errorf("leads: %t; the terms are %v, want one election", m.group.Leads(), terms)
		}
	})
}

package raftgroup

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestSnapshotsAtOnce checks that a leader with two snapshot slots initializes four followers, two
// at a time.
func TestSnapshotsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.sends, w.linger = make(chan struct{}, 2), time.Second
		first := newMember(0)
		w.start(t, first)
		if err := first.group.Bootstrap(); err != nil {
			t.Fatal(err)
		}
		until(t, first.group.Leads)
		for range 2 * DefaultTrailing {
			if _, _, err := first.group.Propose(number(1)); err != nil {
				t.Fatal(err)
			}
		}
		if err := first.group.raft.Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		all := []*member{first}
		defer func() { closeAll(t, all) }()
		for i := 1; i <= 4; i++ {
			m := newMember(i)
			w.start(t, m)
			all = append(all, m)
			if err := first.group.AddNonvoter(m.group.Replica(), 0); err != nil {
				t.Fatal(err)
			}
		}
		until(t, func() bool {
			for _, m := range all {
				if sum, _ := m.sums.total(); sum != 2*DefaultTrailing {
					return false
				}
			}
			return true
		})
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.most != 2 {
			t.Errorf("%d snapshots were in flight at once, want 2", w.most)
		}
	})
}

// TestSnapshotsAreSpread checks that stagger distributes thresholds evenly between 1 and 1.5 times
// the base.
func TestSnapshotsAreSpread(t *testing.T) {
	const replicas, least = 300, 8192
	var tenths [10]int
	for i := range uint64(replicas) {
		n := stagger(least, i+1)
		if n < least || n >= least*3/2 {
			t.Fatalf("replica %d waits for %d entries", i+1, n)
		}
		tenths[(n-least)*20/least]++
	}
	for i, n := range tenths {
		if n < replicas/10*2/3 || n > replicas/10*3/2 {
			t.Errorf("%d of %d replicas in tenth %d", n, replicas, i)
		}
	}
}

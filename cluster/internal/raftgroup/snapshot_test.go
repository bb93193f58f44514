package raftgroup

import (
	"errors"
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

// TestIdleGroupKeepsItsSnapshot empties the log as a purge does, and waits for the library's own snapshots.
func TestIdleGroupKeepsItsSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMember(0)
		newWorld().start(t, m)
		defer closeAll(t, []*member{m})
		g := m.group
		if err := g.Bootstrap(); err != nil {
			t.Fatal(err)
		}
		until(t, g.Leads)
		_, _, err := g.Propose(number(1))
		if err = errors.Join(err, g.Snapshot(), g.log.DeleteRange(0, g.Last())); err != nil {
			t.Fatal(err)
		}

		before, _ := m.snaps.List()
		time.Sleep(49 * time.Hour)
		if after, _ := m.snaps.List(); after[0].ID != before[0].ID {
			t.Errorf("snapshot %s was replaced by %s", before[0].ID, after[0].ID)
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

package raftgroup

import (
	"testing"
	"testing/synctest"
	"time"
)

// withDeferral runs test on a group of three whose leader defers appends.
func withDeferral(t *testing.T, delay time.Duration, test func(t *testing.T, w *world, all []*member)) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.deferred, w.delay = true, delay
		all := w.three(t)
		defer closeAll(t, all)
		time.Sleep(time.Second)
		test(t, w, all)
	})
}

// timedPropose commits an entry of the given size and returns its latency.
func timedPropose(t *testing.T, leader *member, size int) time.Duration {
	t.Helper()
	start := time.Now()
	if _, _, err := leader.group.Propose(append(number(1), make([]byte, size)...)); err != nil {
		t.Fatal(err)
	}
	return time.Since(start)
}

// lag returns how many entries the slower follower lacks.
func lag(all []*member) uint64 {
	return all[0].group.Last() - min(all[1].group.Last(), all[2].group.Last())
}

// TestDeferralSavesAppends checks that the slower follower gets few appends, that no commit waits
// for it, and that it has every entry soon after the last.
func TestDeferralSavesAppends(t *testing.T) {
	withDeferral(t, time.Millisecond, func(t *testing.T, w *world, all []*member) {
		const entries = 300
		before := w.appendCount()
		for range entries {
			// When the followers swap roles, an entry may have to wait for an append in flight.
			if took := timedPropose(t, all[0], 0); took > 4*w.delay {
				t.Fatalf("a commit took %v, want at most two round trips", took)
			}
		}
		time.Sleep(maxDeferral + 2*w.delay)
		synctest.Wait()
		if n := w.appendCount() - before; n > entries*5/4 || lag(all) > 0 {
			t.Errorf("%d entries took %d appends, and a follower lacks %d", entries, n, lag(all))
		}
		if _, n := all[1].sums.total(); n < entries-maxDeferredEntries {
			t.Errorf("a follower has applied only %d entries", n)
		}
	})
}

func TestQuietGroupDefersNothing(t *testing.T) {
	withDeferral(t, time.Millisecond, func(t *testing.T, _ *world, all []*member) {
		for range 10 {
			timedPropose(t, all[0], 0)
			if lag(all) > 0 {
				t.Fatal("an append was deferred")
			}
			time.Sleep(maxDeferral)
		}
	})
}

// TestDeferralSwapsFollowers checks that the loss of either follower delays one commit by at most
// maxDeferral.
func TestDeferralSwapsFollowers(t *testing.T) {
	withDeferral(t, time.Millisecond, func(t *testing.T, w *world, all []*member) {
		for _, lost := range []*member{all[1], all[2], all[1]} {
			for range 200 { // until both have caught up
				timedPropose(t, all[0], 0)
			}
			w.isolate(lost.node, true)
			var extra time.Duration
			for range 50 {
				extra += timedPropose(t, all[0], 0) - 2*w.delay
			}
			if extra > maxDeferral+2*w.delay {
				t.Errorf("without %s, commits took %v longer in total", lost.node, extra)
			}
			w.isolate(lost.node, false)
		}
	})
}

func TestDeferredBacklogIsBounded(t *testing.T) {
	for _, tt := range []struct{ size, most int }{{0, maxDeferredEntries}, {maxDeferredBytes / 4, 4}} {
		withDeferral(t, maxDeferral/1000, func(t *testing.T, _ *world, all []*member) {
			for range 300 {
				timedPropose(t, all[0], tt.size)
				if lag(all) > uint64(tt.most)+2 {
					t.Fatalf("a follower lacks %d entries of %d bytes", lag(all), tt.size)
				}
			}
		})
	}
}

func TestLastOf(t *testing.T) {
	withDeferral(t, time.Millisecond, func(t *testing.T, _ *world, all []*member) {
		asker, other := all[1].group, all[2].group
		if last, err := asker.LastOf(other.Replica(), time.Second); err != nil || last != other.Last() {
			t.Errorf("got %d, %v, want %d", last, err, other.Last())
		}
		if other.Leader() != all[0].group.Replica() {
			t.Errorf("the probe made the member follow %s", other.Leader())
		}
	})
}

func (w *world) appendCount() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.appends
}

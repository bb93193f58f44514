package live

import (
	"testing"
	"testing/synctest"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document/match"
	"cairn/cluster/hunt/notices"
	"cairn/fsm/controller/catalog"
)

// TestOldVersionsAreDisplaced has a stream for each version of a hunt, as if none of them could catch up.
func TestOldVersionsAreDisplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub := &Hub{versions: newVersions("hunts", admission.StreamedHuntBytes)}
		hub.versions.pool = admission.NewPool(admission.PoolConfig{Size: 3}) // a hunt without memory counts as 1

		ended := map[uint64]int{}
		open := func(version uint64) {
			s := &subscriber{hub: hub, hunt: &watchedHunt{notices: watchedNotices{Copy: new(notices.Copy)}}}
			done := make(chan struct{})
			s.end = func() { close(done) }
			if err := s.reserveHunts(&compiled.Hunt{Hunt: catalog.Hunt{ID: "h", Version: version}}); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() {
				select {
				case <-done:
					ended[version]++
				default:
				}
				_ = s.reserveHunts()
			})
		}
		t.Cleanup(func() {
			if len(ended) != 1 || ended[1] != 2 || hub.versions.pool.Held() != 0 || len(hub.versions.held) != 0 {
				t.Errorf("ended by version: %v; %d are still held", ended, hub.versions.pool.Held())
			}
		})

		for _, version := range []uint64{1, 1, 2, 3, 3, 4} {
			open(version)
		}
		synctest.Wait()
	})
}

// TestCopiesOfOneVersionAreReserved has two streams on a hunt that the cache has evicted, and one on its next copy.
func TestCopiesOfOneVersionAreReserved(t *testing.T) {
	v := newVersions("hunts", 10)
	evicted, cached := &compiled.Hunt{Matcher: new(match.Matcher)}, &compiled.Hunt{Matcher: new(match.Matcher)}
	for _, h := range []*compiled.Hunt{evicted, evicted, cached} {
		use, err := v.acquire(h, 0, func() {})
		if err != nil {
			t.Fatal(err)
		}
		defer v.release(use)
	}
	if v.pool.Held() != 2 {
		t.Errorf("%d copies are reserved", v.pool.Held())
	}
}

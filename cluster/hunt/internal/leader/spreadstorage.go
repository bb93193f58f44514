package leader

import (
	"context"
	"math"
	"sync/atomic"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/view"
)

// Measuring a spread hunt takes a read of all P partitions. If each leader did that when its part has changed, play
// would cause P times P calls. So the leaders only announce their changes to the leader of the hunt's home, which
// measures for all of them.

// readSpacing, times the partitions, is the least time between two measurements of a hunt that changes slowly.
const readSpacing = time.Second / 4

// storageKey identifies one partition's part of a spread hunt.
type storageKey struct {
	partition fsm.PartitionID
	hunt      fsm.Incarnation
}

// storageSample is what a partition's leader saw when it last measured a spread hunt, or announced a change.
type storageSample struct {
	at    time.Time
	local catalog.Storage // times storageRound.precision

	// The other fields are set only in the hunt's home partition.

	// recorded is the controller's value. An older report of one leader can arrive after a newer report of another
	// leader, so whenever that value changes, the hunt is measured again.
	recorded catalog.Storage
	// announced is the sum of the bytes that the other partitions have announced to this leader.
	announced int64
}

// measureSpread is measure for a spread hunt, of which the partition of key holds local.
func (s *storageRound) measureSpread(
	ctx context.Context, key storageKey, entry *catalog.Hunt, local catalog.Storage, home bool,
) catalog.Storage {
	stored, known := s.meter.samples.Load(key)
	last, _ := stored.(storageSample)
	sample := storageSample{at: last.at, local: local}
	if home {
		sample.recorded = entry.Storage
		sample.announced = s.meter.announcedTo(key).Load()
	}
	mayHaveMissed := home && !known // an announcement to the previous leader
	if (sample == last && !mayHaveMissed) || s.readsLeft == 0 {
		return entry.Storage
	}

	sample.at = time.Now()
	changed := distance(sample.local, last.local)/s.precision + sample.announced - last.announced
	hunts := int64(max(s.state.OwnerUse(entry.Owner).Hunts, 1)) // which share the owner's allowance
	slow := changed < maxUnrecorded(s.state.Quota(entry.Owner).StateBytes)/hunts
	switch {
	case s.urgent:
	case home && slow && sample.at.Sub(last.at) < time.Duration(s.state.PartitionCount())*readSpacing:
		return entry.Storage
	case !home && s.meter.tellHome(ctx, entry, changed):
		s.samples[key] = sample
		return entry.Storage
	}

	s.readsLeft--
	scope := view.Scope{Hunt: compiled.RefOf(entry)}
	parts, _, err := call.ReadAll(ctx, s.meter.engine, scope, engine.Default, view.GetStorage{})
	if err != nil {
		last.at = sample.at // a failed attempt takes as many calls
		last.announced--    // so that the next sample differs
		s.samples[key] = last
		return entry.Storage
	}
	s.samples[key] = sample

	var sum view.Storage
	for _, part := range parts {
		sum.State += part.State
		sum.Files += part.Files
		sum.Photos += part.Photos
	}
	return catalog.NewStorage(sum.State, sum.Files, sum.Photos)
}

// distance returns the bytes by which two values differ.
func distance(a, b catalog.Storage) int64 {
	diff := func(x, y uint32) int64 { return int64(max(x, y) - min(x, y)) }
	return diff(a.StateKiB, b.StateKiB)<<10 + (diff(a.FileMiB, b.FileMiB)+diff(a.PhotoMiB, b.PhotoMiB))<<20
}

// tellHome announces a change of some bytes, and reports whether the leader of the hunt's home will measure the hunt.
func (sm *StorageMeter) tellHome(ctx context.Context, entry *catalog.Hunt, bytes int64) bool {
	h, err := sm.cache.Load(ctx, compiled.RefOf(entry))
	if err != nil {
		return false
	}
	accepted, err := sm.announce(ctx, h, bytes)
	return err == nil && accepted
}

// serveAnnouncement receives a call of tellHome. It declines if the home has not loaded the hunt, because Record then
// does not visit it.
func (sm *StorageMeter) serveAnnouncement(_ context.Context, h *compiled.Hunt, bytes int64) (accepted bool, _ error) {
	st := sm.meta.State()
	entry, exists := st.HuntByIncarnation(h.Incarnation)
	for _, r := range sm.engine.Replicas() {
		if exists && r.ID() == st.PartitionOf(entry.Layout.Home) && isLoaded(r, &entry) {
			sm.announcedTo(storageKey{r.ID(), h.Incarnation}).Add(min(max(bytes, 1), math.MaxInt32))
			return true, nil
		}
	}
	return false, nil
}

func (sm *StorageMeter) announcedTo(home storageKey) *atomic.Int64 {
	sum, _ := sm.announced.LoadOrStore(home, new(atomic.Int64))
	return sum.(*atomic.Int64)
}

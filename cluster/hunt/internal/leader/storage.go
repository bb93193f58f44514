package leader

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/aggregate"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// StorageMeter reports to the controller what hunts store; see catalog.Catalog.IsMeasured. It is safe for concurrent
// use.
type StorageMeter struct {
	engine engine.Engine
	meta   engine.Metadata
	cache  *compiled.Cache
	log    *slog.Logger

	announce aggregate.Method[int64, bool] // see serveAnnouncement

	samples      sync.Map    // of storageSample, by storageKey
	announced    sync.Map    // of *atomic.Int64, by the storageKey of a home; see storageSample.announced
	growth       sync.Map    // of *ownerGrowth, by owner
	recordFailed atomic.Bool // the last attempt to record storage has failed; see AdmitGrowth
}

// NewStorageMeter returns the storage meter of a node.
func NewStorageMeter(e engine.Engine, cache *compiled.Cache, server *aggregate.Server, log *slog.Logger) *StorageMeter {
	sm := &StorageMeter{engine: e, meta: e.Metadata(), cache: cache, log: log}
	sm.announce = aggregate.NewMethod(server, aggregate.IDStorageChange, sm.serveAnnouncement)
	return sm
}

// One call of Record reports at most maxRecordedHunts hunts. Measuring a spread hunt takes a read of all
// partitions, so the call measures at most maxSpreadReads spread hunts of each owner.
const (
	maxRecordedHunts = 1000
	maxSpreadReads   = 16
)

// localStorage returns what one partition holds of a hunt, multiplied by factor. It returns false if the partition has
// not loaded the hunt.
func localStorage(m *partition.Machine, ref fsm.HuntRef, factor int64) (_ catalog.Storage, loaded bool) {
	if m.Hunt(ref.ID, ref.Incarnation) == nil {
		return catalog.Storage{}, false
	}
	s, _ := game.NewReader(m, ref).GetStorage(view.GetStorage{}) // it cannot fail
	return catalog.NewStorage(factor*s.State, factor*s.Files, factor*s.Photos), true
}

// StorageUnrecorded reports whether a StorageMeter has yet to record what a small hunt stores in m.
func StorageUnrecorded(st *controller.State, m *partition.Machine, entry *catalog.Hunt) bool {
	if !st.IsMeasured(entry) {
		return false
	}
	local, loaded := localStorage(m, compiled.RefOf(entry), 1)
	return loaded && local != entry.Storage
}

// Record reports the storage of measured hunts in the partitions that this node leads. It reports a hunt if the
// hunt's storage has changed, or if the hunt should get a larger budget.
//
// A hunt's budget is lowered only when that hunt's own storage changes. Each change of a budget is a new version, so an
// owner could otherwise cause new versions of a hundred hunts by growing and shrinking one hunt.
func (sm *StorageMeter) Record(ctx context.Context) {
	sm.growth.Clear()
	st := sm.meta.State()
	led := map[storageKey]bool{}
	var small []huntPart
	spread := map[measureJob][]huntPart{}
	for _, r := range sm.engine.Replicas() {
		if r.Leads() {
			for _, entry := range compiled.LoadedHunts(r, st) {
				if measured := st.IsMeasured(&entry); measured && entry.Layout.Small {
					small = append(small, huntPart{r, &entry})
				} else if measured {
					job := measureJob(entry.Tenant())
					spread[job] = append(spread[job], huntPart{r, &entry})
					led[storageKey{r.ID(), entry.Incarnation}] = true
				}
			}
		}
	}

	// A small hunt is measured in the local replica, and a spread hunt by a query, which takes its owner's turns. After
	// an error the samples are unchanged, so the next call measures again.
	sm.recordFailed.Store(sm.recordParts(ctx, st, small) != nil)
	for job, parts := range spread {
		measure := func(ctx context.Context) { _ = sm.recordParts(ctx, st, parts) }
		sm.engine.Delegate(ctx, parts[0].entry.ID, job, measure)
	}

	for _, byKey := range []*sync.Map{&sm.samples, &sm.announced} {
		for key := range byKey.Range {
			if !led[key.(storageKey)] {
				byKey.Delete(key)
			}
		}
	}
}

// measureJob is the tenant whose spread hunts a task measures.
type measureJob string

// huntPart is what one replica holds of a hunt.
type huntPart struct {
	replica engine.Replica
	entry   *catalog.Hunt
}

func (sm *StorageMeter) recordParts(ctx context.Context, st *controller.State, parts []huntPart) error {
	ctx, cancel := context.WithTimeout(ctx, compiled.MaintainTimeout)
	defer cancel()
	round := sm.newStorageRound(st, maxSpreadReads)
	for _, part := range parts {
		engine.Completes(sm.log, part.entry.ID, func() { round.visit(ctx, part.replica, part.entry) })
	}
	return round.commit(ctx)
}

// storageRound collects the measurements for one RecordStorage.
type storageRound struct {
	meter     *StorageMeter
	state     *controller.State
	cmd       catalog.RecordStorage
	samples   map[storageKey]storageSample
	readsLeft int
	urgent    bool // a command waits for the round
	// precision multiplies a partition's part of a spread hunt before it is rounded. Otherwise a hunt could keep
	// 127 KiB, which rounds to 0, in each of hundreds of partitions, and no leader would ever see its sample change.
	precision int64
}

func (sm *StorageMeter) newStorageRound(st *controller.State, reads int) *storageRound {
	return &storageRound{
		meter:     sm,
		state:     st,
		samples:   map[storageKey]storageSample{},
		readsLeft: reads,
		precision: int64(max(len(st.Partitions())/8, 1)),
	}
}

// visit adds a hunt to the command if its storage has changed, or it is due a larger budget.
func (s *storageRound) visit(ctx context.Context, r engine.Replica, entry *catalog.Hunt) {
	if !s.state.IsMeasured(entry) || entry.Restoring || len(s.cmd.Hunts) >= maxRecordedHunts {
		return
	}
	if total := s.measure(ctx, r, entry); total != entry.Storage || s.state.BudgetFor(entry) > entry.Budget {
		s.add(entry, total)
	}
}

// add puts a hunt into the command. Several partitions may add the same hunt, and a measured change takes precedence.
func (s *storageRound) add(entry *catalog.Hunt, total catalog.Storage) {
	i := slices.IndexFunc(s.cmd.Hunts, func(h catalog.HuntStorage) bool { return h.Hunt == entry.Incarnation })
	if i < 0 {
		s.cmd.Hunts = append(s.cmd.Hunts, catalog.HuntStorage{Hunt: entry.Incarnation, Storage: total})
	} else if total != entry.Storage {
		s.cmd.Hunts[i].Storage = total
	}
}

// commit proposes the command unless it is empty, and then keeps the samples.
func (s *storageRound) commit(ctx context.Context) (err error) {
	if len(s.cmd.Hunts) > 0 {
		_, err = s.meter.meta.Propose(ctx, &s.cmd)
	}
	if err != nil {
		return err
	}

	for key, sample := range s.samples {
		s.meter.samples.Store(key, sample)
	}
	return nil
}

// measure returns what all partitions hold of a hunt. It returns the recorded value if this partition has no reason to
// measure the hunt, or if the measurement fails.
func (s *storageRound) measure(ctx context.Context, r engine.Replica, entry *catalog.Hunt) catalog.Storage {
	factor := s.precision
	if entry.Layout.Small {
		factor = 1
	}

	var local catalog.Storage
	var loaded, home bool
	r.View(func(m *partition.Machine) {
		local, loaded = localStorage(m, compiled.RefOf(entry), factor)
		home = m.Info().Range.Contains(entry.Layout.Home)
	})
	switch {
	case !loaded || (entry.Layout.Small && !home):
		return entry.Storage
	case entry.Layout.Small:
		return local
	}
	return s.measureSpread(ctx, storageKey{r.ID(), entry.Incarnation}, entry, local, home)
}

package catalog

import (
	"context"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// This file reports to the controller what the hunts of owners store; see controller.RecordStorage.

// One call of recordStorage reports at most maxRecordedHunts, and reads all partitions for at most maxSpreadReads.
const (
	maxRecordedHunts = 1000
	maxSpreadReads   = 16
)

// storageKey identifies one partition's part of a spread hunt.
type storageKey struct {
	partition fsm.PartitionID
	hunt      fsm.Incarnation
}

// storageSample is what a leader saw when it last added up a spread hunt. It does so again when that changes.
type storageSample struct {
	local controller.Storage
	// recorded is set only in the home partition. The reports of two leaders can overtake each other, so one of them
	// verifies whatever the controller has last recorded.
	recorded controller.Storage
}

// localStorage returns what one partition holds of a hunt, times a factor, unless it has not loaded the hunt.
func localStorage(m *partition.Machine, ref fsm.HuntRef, factor int64) (_ controller.Storage, loaded bool) {
	if m.Hunt(ref.ID, ref.Incarnation) == nil {
		return controller.Storage{}, false
	}
	s, _ := game.NewReader(m, ref).GetStorage(view.GetStorage{}) // it cannot fail
	return controller.NewStorage(factor*s.State, factor*s.Files, factor*s.Photos), true
}

// StorageUnrecorded reports whether Maintain has yet to record what a small hunt stores in m.
func StorageUnrecorded(m *partition.Machine, entry *controller.Hunt) bool {
	if entry.Owner == "" {
		return false
	}
	local, loaded := localStorage(m, RefOf(entry), 1)
	return loaded && local != entry.Storage
}

// recordStorage reports the owners' hunts in the partitions that this node leads, if their storage has changed or they
// are due a larger budget. A budget is lowered only along with a change of that hunt's storage. An owner could
// otherwise cause new versions of all of its hunts by growing and shrinking one.
func (c *Catalog) recordStorage(ctx context.Context, st *controller.State) {
	ctx, cancel := context.WithTimeout(ctx, MaintainTimeout)
	defer cancel()

	c.growth.Clear()
	round := c.newStorageRound(st, maxSpreadReads)
	for _, r := range c.engine.Replicas() {
		if r.Leads() {
			for _, entry := range LoadedHunts(r, st) {
				engine.Completes(c.log, entry.ID, func() { round.visit(ctx, r, &entry) })
			}
		}
	}
	if round.commit(ctx) != nil {
		return // with the old samples, the next call measures again
	}

	for key := range c.storageSamples.Range {
		if _, visited := round.samples[key.(storageKey)]; !visited {
			c.storageSamples.Delete(key)
		}
	}
}

// storageRound collects the measurements for one RecordStorage.
type storageRound struct {
	catalog   *Catalog
	state     *controller.State
	cmd       controller.RecordStorage
	samples   map[storageKey]storageSample
	readsLeft int
	// precision multiplies a partition's part of a spread hunt before it is rounded. A hunt could otherwise keep just
	// less than one step of rounding in each of hundreds of partitions, and never be added up.
	precision int64
}

func (c *Catalog) newStorageRound(st *controller.State, reads int) *storageRound {
	return &storageRound{
		catalog:   c,
		state:     st,
		samples:   map[storageKey]storageSample{},
		readsLeft: reads,
		precision: int64(max(len(st.Partitions())/8, 1)),
	}
}

// visit adds a hunt to the command if its storage has changed, or it is due a larger budget.
func (s *storageRound) visit(ctx context.Context, r engine.Replica, entry *controller.Hunt) {
	if entry.Owner == "" || entry.Restoring || len(s.cmd.Hunts) >= maxRecordedHunts {
		return
	}
	if total := s.measure(ctx, r, entry); total != entry.Storage || s.state.BudgetFor(entry) > entry.Budget {
		s.add(entry, total)
	}
}

// add puts a hunt into the command. Several partitions may add the same hunt, and a measured change takes precedence.
func (s *storageRound) add(entry *controller.Hunt, total controller.Storage) {
	i := slices.IndexFunc(s.cmd.Hunts, func(h controller.HuntStorage) bool { return h.Hunt == entry.Incarnation })
	if i < 0 {
		s.cmd.Hunts = append(s.cmd.Hunts, controller.HuntStorage{Hunt: entry.Incarnation, Storage: total})
	} else if total != entry.Storage {
		s.cmd.Hunts[i].Storage = total
	}
}

// commit proposes the command unless it is empty, and then keeps the samples.
func (s *storageRound) commit(ctx context.Context) (err error) {
	if len(s.cmd.Hunts) > 0 {
		_, err = s.catalog.meta.Propose(ctx, &s.cmd)
	}
	s.catalog.recordFailed.Store(err != nil || ctx.Err() != nil)
	if err != nil {
		return err
	}

	for key, sample := range s.samples {
		s.catalog.storageSamples.Store(key, sample)
	}
	return nil
}

// measure returns what all partitions hold of a hunt, or else the recorded value.
func (s *storageRound) measure(ctx context.Context, r engine.Replica, entry *controller.Hunt) controller.Storage {
	factor := s.precision
	if entry.Layout.Small {
		factor = 1
	}

	var sample storageSample
	var loaded, home bool
	r.View(func(m *partition.Machine) {
		sample.local, loaded = localStorage(m, RefOf(entry), factor)
		home = m.Info().Range.Contains(entry.Layout.Home)
	})
	switch {
	case !loaded || entry.Layout.Small && !home:
		return entry.Storage
	case entry.Layout.Small:
		return sample.local
	case home:
		sample.recorded = entry.Storage
	}

	key := storageKey{r.ID(), entry.Incarnation}
	last, _ := s.catalog.storageSamples.Load(key)
	s.samples[key], _ = last.(storageSample)
	if sample == s.samples[key] || s.readsLeft == 0 {
		return entry.Storage
	}

	s.readsLeft--
	scope := view.Scope{Hunt: RefOf(entry)}
	parts, _, err := call.ReadAll(ctx, s.catalog.engine, scope, engine.Default, view.GetStorage{})
	if err != nil {
		return entry.Storage
	}
	s.samples[key] = sample

	var sum view.Storage
	for _, part := range parts {
		sum.State += part.State
		sum.Files += part.Files
		sum.Photos += part.Photos
	}
	return controller.NewStorage(sum.State, sum.Files, sum.Photos)
}

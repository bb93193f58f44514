package leader

import (
	"context"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// The budgets of an owner's hunts add up to more than the owner's quota, and shrink only when the hunts' storage is
// recorded. For example, 99 empty hunts have 16 MiB each, and imports could fill all 99 between two calls of Record.
// A node therefore counts the bytes of the commands that it proposes for each owner. Once the count reaches a 64th of
// the quota, the next command waits until the owner's hunts have been measured, and is applied under the new budget.

const (
	// unrecordedDivisor gives the part of an owner's quota that a node proposes between two measurements.
	unrecordedDivisor = 64
	// commandMemory is what a command counts besides its body, in bytes. A new team takes about that much.
	commandMemory = 2 << 10

	// Commands wait for a measurement, so it takes at most growthTimeout. Measuring a spread hunt reads all
	// partitions, so it measures at most maxGrowthReads spread hunts.
	growthTimeout  = time.Second
	maxGrowthReads = 64
)

var (
	kindImport = game.Encode(&game.ImportTeam{}).Kind

	errUnrecorded = &fsm.Error{
		Kind:  fsm.Unavailable,
		Msg:   "the storage of this organizer's hunts could not be measured in time; the request was not applied",
		After: time.Second,
	}
)

// maxUnrecorded returns the bytes by which the hunts of an owner may grow before they are measured without delay.
func maxUnrecorded(quota int64) int64 { return max(quota/unrecordedDivisor, catalog.MinBudget/4) }

// ownerGrowth is what this node has proposed for one owner since it last measured the owner's hunts.
type ownerGrowth struct {
	measuring admission.Mutex

	mu    sync.Mutex
	bytes int64
	hunts map[fsm.Incarnation]bool
}

// add counts a command and returns true, unless the earlier commands have reached the limit. In either case it notes
// that the command's hunt is growing.
func (g *ownerGrowth) add(cmd *partition.Command, limit int64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.hunts[cmd.Incarnation] = true
	if g.bytes >= limit {
		return false
	}
	g.bytes += int64(len(cmd.Body)) + commandMemory
	return true
}

// has reports whether add was called for a hunt since the last measurement.
func (g *ownerGrowth) has(hunt fsm.Incarnation) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.hunts[hunt]
}

func (g *ownerGrowth) reset() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.bytes = 0
	clear(g.hunts)
}

func (sm *StorageMeter) growthOf(owner string) *ownerGrowth {
	g, ok := sm.growth.Load(owner)
	if !ok {
		empty := &ownerGrowth{measuring: admission.NewMutex(), hunts: map[fsm.Incarnation]bool{}}
		g, _ = sm.growth.LoadOrStore(owner, empty)
	}
	return g.(*ownerGrowth)
}

// AdmitGrowth must be called by a partition's leader before it proposes a command for h. It returns the version of the
// hunt to install first, which is newer than h if a measurement has changed the hunt's budget. The error is
// BudgetExceeded, Unavailable, or an error of LoadForCommand.
func (sm *StorageMeter) AdmitGrowth(
	p engine.Preparation, h *compiled.Hunt, cmd *partition.Command,
) (*compiled.Hunt, error) {
	if h.Owner == "" || h.BudgetSet || h.Restoring || !game.AddsData(cmd.Kind) {
		return h, nil
	}

	// Beyond the quota, each hunt keeps catalog.MinBudget. That room is for a class that plays, not for archives.
	st := sm.meta.State()
	quota := st.Quota(h.Owner).StateBytes
	if cmd.Kind == kindImport && st.OwnerUse(h.Owner).StateBytes >= quota {
		return nil, fsm.OverLimit(fsm.ReasonQuota,
			"your quota allows %d MiB for the teams of all your hunts; delete one, or ask an admin to raise it",
			quota>>20)
	}

	// Teams must be able to play while the controller has no leader. Then only each hunt's last budget limits play.
	byPlayer := cmd.Act == nil
	growth := sm.growthOf(h.Owner)
	limit := maxUnrecorded(quota)
	withinLimit := growth.add(cmd, limit)
	exempt := byPlayer && sm.recordFailed.Load()
	if withinLimit || exempt {
		return h, nil
	}

	// The engine first tries each command with an ended context. A measurement may also need the owner's turns.
	if p.Lookup.Err() != nil || p.Shared {
		return nil, errUnrecorded
	}
	if !sm.awaitMeasurement(p.Lookup, h.Owner, growth, func() bool { return growth.add(cmd, limit) }) && !byPlayer {
		return nil, errUnrecorded
	}
	return sm.cache.LoadForCommand(p.Turn, h.Ref())
}

// awaitMeasurement records the storage of an owner's hunts until admit returns true. It returns false if a measurement
// fails or times out. If several commands wait, the first command measures, and the later commands are usually admitted
// without another measurement.
func (sm *StorageMeter) awaitMeasurement(
	ctx context.Context, owner string, growth *ownerGrowth, admit func() bool,
) bool {
	ctx, cancel := context.WithTimeout(admission.WithAccount(ctx, nil), growthTimeout)
	defer cancel()
	if !growth.measuring.Lock(ctx) {
		return false
	}
	defer growth.measuring.Unlock()

	for !admit() {
		if sm.recordOwner(ctx, owner, growth) != nil {
			return false
		}
		growth.reset()
	}
	return true
}

// recordOwner is Record for the hunts of one owner. It also lowers the budgets of the hunts that are about to
// grow, even if those hunts are still empty or unloaded.
func (sm *StorageMeter) recordOwner(ctx context.Context, owner string, growth *ownerGrowth) error {
	st := sm.meta.State()
	round := sm.newStorageRound(st, maxGrowthReads)
	round.urgent = true
	replicas := sm.engine.Replicas()

	for entry := range st.HuntsOwnedBy(owner, "") {
		if growth.has(entry.Incarnation) && st.BudgetFor(&entry) < entry.Budget {
			round.add(&entry, entry.Storage)
		}
		for _, r := range replicas {
			if r.Leads() && isLoaded(r, &entry) {
				round.visit(ctx, r, &entry)
			}
		}
	}
	err := round.commit(ctx)
	sm.recordFailed.Store(err != nil || ctx.Err() != nil)
	return err
}

func isLoaded(r engine.Replica, entry *catalog.Hunt) (loaded bool) {
	r.View(func(m *partition.Machine) { loaded = m.Hunt(entry.ID, entry.Incarnation) != nil })
	return loaded
}

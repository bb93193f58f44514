package compiled

import (
	"context"
	"errors"
	"iter"
	"time"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/partition"
)

// PrepareInstall returns the command that installs the given version of a hunt or a later one.
func (c *Catalog) PrepareInstall(ctx context.Context, ref fsm.HuntRef, version uint64) (*partition.Command, error) {
	h, err := c.LoadVersion(ctx, ref, version)
	if err != nil {
		return nil, err
	}
	return h.installCommand(), nil
}

// LoadFor returns h or a later version that the replica can install. A small hunt lives in one partition (see
// fsm.Layout); if that is another one, the error is Moved.
func (c *Catalog) LoadFor(ctx context.Context, r engine.Replica, h *Hunt) (*Hunt, error) {
	if belongs(r, h) {
		return h, nil
	}

	// The node that has routed the command here may know that the hunt has spread, while this one does not yet.
	if err := c.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	h, err := c.Load(ctx, h.Ref())
	if err == nil && !belongs(r, h) {
		return nil, partition.ErrMoved
	}
	return h, err
}

// belongs reports whether the replica's partition may hold teams of h.
func belongs(r engine.Replica, h *Hunt) (ok bool) {
	r.View(func(m *partition.Machine) {
		_, installed := m.Layout(h.Ref())
		ok = installed || !h.Layout.Small || m.Info().Range.Contains(h.Layout.Home)
	})
	return ok
}

// Install proposes a hunt's version unless the replica has it already.
func (c *Catalog) Install(ctx context.Context, r engine.Replica, h *Hunt) error {
	if isInstalled(r, &h.Hunt) {
		return nil
	}

	// After an edit, every waiting command finds the version missing. The first proposes it, and the others wait here.
	entry, _ := c.installing.LoadOrStore(r.ID(), make(chan struct{}, 1))
	sem := entry.(chan struct{})
	select {
	case sem <- struct{}{}:
		defer func() { <-sem }()
	case <-ctx.Done():
		return &fsm.Error{
			Kind:  fsm.Unavailable,
			Msg:   "the partition has not installed the hunt's current version yet; the request was not applied",
			After: time.Second,
		}
	}
	if isInstalled(r, &h.Hunt) {
		return nil
	}

	// A version that is too large for the partition stays so until the hunt is edited. Proposing it again for each
	// guess would hold up the partition's other hunts.
	attempt := installation{r.ID(), h.Incarnation, h.Version}
	if rejection, known := c.tooLarge.Get(attempt); known {
		return rejection
	}
	res, err := r.Propose(ctx, h.installCommand())
	if res.Err != nil && res.Err.Kind == fsm.TooLarge {
		c.tooLarge.Add(attempt, res.Err)
	}
	if err == nil && res.Err != nil && res.Err.Kind != fsm.Stale { // Stale: a newer version is installed
		return res.Err
	}
	return err
}

// maxTooLarge limits the rejected installations that a node remembers. One that it forgets is proposed again.
const maxTooLarge = 1024

// installation identifies a version of a hunt in a partition.
type installation struct {
	partition fsm.PartitionID
	hunt      fsm.Incarnation
	version   uint64
}

// isInstalled reports whether the replica has a later version of a hunt, or this one and its layout.
func isInstalled(r engine.Replica, h *catalog.Hunt) (ok bool) {
	r.View(func(m *partition.Machine) {
		layout, _ := m.Layout(fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation})
		version := VersionIn(m, h)
		ok = version > h.Version || version == h.Version && (h.Layout.Small || !layout.Small)
	})
	return ok
}

// installedVersion returns the replica's version of a hunt's incarnation, or 0.
func installedVersion(r engine.Replica, h catalog.Hunt) (version uint64) {
	r.View(func(m *partition.Machine) { version = VersionIn(m, &h) })
	return version
}

// VersionIn returns a partition's version of a hunt's incarnation, or 0.
func VersionIn(m *partition.Machine, h *catalog.Hunt) uint64 {
	if in, ok := m.Installed(h.ID); ok && in.Incarnation == h.Incarnation && !in.Deleted {
		return in.Version
	}
	return 0
}

// MaintainTimeout bounds the work of background maintenance for one partition or one deleted hunt.
const MaintainTimeout = 3 * time.Second

// Maintain finishes interrupted changes. Each partition's leader brings its
// hunts up to the catalog's version, and the controller's leader removes the
// tombstone of a deleted hunt once every partition has applied the deletion.
// It also records the storage of owners' hunts.
// Whatever fails is retried by the next call.
func (c *Catalog) Maintain(ctx context.Context) {
	c.measurePressure()
	st := c.meta.State()
	c.cache.expire(st)
	for _, r := range c.engine.Replicas() {
		if r.Leads() {
			c.reconcile(ctx, r, st)
		}
	}
	c.recordStorage(ctx, st)
	if c.meta.Leads() {
		for _, h := range st.Deleted() {
			c.removeTombstone(ctx, h)
		}
	}
}

// LoadedHunts yields the entries in st of the hunts that a replica has in memory. Periodic work goes through these
// and never through the catalog, which also holds years of history. The replica is not locked during the loop.
func LoadedHunts(r engine.Replica, st *controller.State) iter.Seq2[fsm.HuntRef, catalog.Hunt] {
	return func(yield func(fsm.HuntRef, catalog.Hunt) bool) {
		var refs []fsm.HuntRef
		r.View(func(m *partition.Machine) {
			for ref := range m.Layouts() {
				refs = append(refs, ref)
			}
		})

		for _, ref := range refs {
			entry, exists := st.HuntByIncarnation(ref.Incarnation)
			if exists && entry.ID == ref.ID && !yield(ref, entry) {
				return
			}
		}
	}
}

// reconcile applies to a partition that this node leads the edits and deletions that it has missed.
func (c *Catalog) reconcile(ctx context.Context, r engine.Replica, st *controller.State) {
	ctx, cancel := context.WithTimeout(ctx, MaintainTimeout)
	defer cancel()

	// A hunt that the partition has not loaded is installed by the first command that needs it.
	for _, entry := range LoadedHunts(r, st) {
		c.logLowBudget(r, &entry)
		if installedVersion(r, entry) == 0 || isInstalled(r, &entry) {
			continue
		}
		err := engine.Contain(c.log, entry.ID, func() error {
			h, err := c.Compile(ctx, st, entry)
			if err != nil {
				return err
			}
			return c.Install(ctx, r, h)
		})
		if err != nil && !errors.Is(err, context.Canceled) {
			c.log.Warn("failed to install a hunt's new version; will retry", "hunt", entry.ID,
				"partition", r.ID(), "err", err)
		}
	}

	for _, entry := range st.Deleted() {
		if installedVersion(r, entry) == 0 {
			continue
		}
		res, err := r.Propose(ctx, deleteCommand(entry))
		if err == nil && res.Err != nil {
			err = res.Err
		}
		if err != nil {
			c.log.Warn("failed to delete a hunt; will retry", "hunt", entry.ID, "partition", r.ID(), "err", err)
		}
	}
}

func (c *Catalog) removeTombstone(ctx context.Context, h catalog.Hunt) {
	ctx, cancel := context.WithTimeout(ctx, MaintainTimeout)
	defer cancel()
	if c.engine.Broadcast(ctx, deleteCommand(h)) == nil {
		_, _ = c.meta.Propose(ctx, &catalog.ForgetDeleted{Incarnation: h.Incarnation})
	}
}

func deleteCommand(h catalog.Hunt) *partition.Command {
	return partition.DeleteHunt(h.ID, h.Incarnation)
}

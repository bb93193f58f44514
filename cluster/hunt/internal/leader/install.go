package leader

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/partition"
)

// Installer brings the partitions' copies of hunts up to the catalog's versions. It is safe for concurrent use.
type Installer struct {
	engine engine.Engine
	meta   engine.Metadata
	cache  *compiled.Cache
	log    *slog.Logger

	// installing maps a partition to a semaphore (chan struct{}) of capacity 1, so
	// that concurrent requests do not each propose the same rules.
	installing sync.Map
	// tooLarge holds the latest maxTooLarge rejections of installations. It is an interface, like lowBudgets.
	tooLarge interface {
		Get(installation) (*fsm.Error, bool)
		Add(installation, *fsm.Error) (evicted bool)
	}
	// lowBudgets holds the warnings that were logged. Its type is an interface for the reason given in package ordered.
	lowBudgets interface {
		ContainsOrAdd(lowBudget, struct{}) (found, evicted bool)
	}
}

// NewInstaller returns the installer of a node.
func NewInstaller(e engine.Engine, cache *compiled.Cache, log *slog.Logger) *Installer {
	in := &Installer{engine: e, meta: e.Metadata(), cache: cache, log: log}
	in.lowBudgets, _ = lru.New[lowBudget, struct{}](maxLowBudgets) // the size is valid
	in.tooLarge, _ = lru.New[installation, *fsm.Error](maxTooLarge)
	return in
}

// PrepareInstall returns the command that installs the given version of a hunt or a later one.
func (in *Installer) PrepareInstall(p engine.Preparation, ref fsm.HuntRef, version uint64) (*partition.Command, error) {
	if p.Shared { // LoadVersion would compile the hunt in this goroutine
		if _, err := in.cache.LoadForCommand(p.Turn, ref); err != nil {
			return nil, err
		}
	}
	h, err := in.cache.LoadVersion(p.Turn, ref, version)
	if err != nil {
		return nil, err
	}
	return installCommand(h), nil
}

// LoadFor returns h or a later version that the replica can install. A small hunt lives in one partition (see
// fsm.Layout); if that is another one, the error is Moved.
func (in *Installer) LoadFor(p engine.Preparation, r engine.Replica, h *compiled.Hunt) (*compiled.Hunt, error) {
	if belongs(r, h) {
		return h, nil
	}

	// The node that has routed the command here may know that the hunt has spread, while this one does not yet.
	if err := in.meta.ReadIndex(p.Lookup); err != nil {
		return nil, err
	}
	h, err := in.cache.LoadForCommand(p.Turn, h.Ref())
	if err == nil && !belongs(r, h) {
		return nil, partition.ErrMoved
	}
	return h, err
}

// belongs reports whether the replica's partition may hold teams of h.
func belongs(r engine.Replica, h *compiled.Hunt) (ok bool) {
	r.View(func(m *partition.Machine) {
		_, installed := m.Layout(h.Ref())
		ok = installed || !h.Layout.Small || m.Info().Range.Contains(h.Layout.Home)
	})
	return ok
}

// Install proposes a hunt's version unless the replica has it already, or has unloaded the hunt.
func (in *Installer) Install(ctx context.Context, r engine.Replica, h *compiled.Hunt) error {
	if isInstalled(r, &h.Hunt) {
		return nil
	}

	// After an edit, every waiting command finds the version missing. The first proposes it, and the others wait here.
	ctx, work := admission.PauseWithin(ctx)
	defer work.Resume()
	entry, _ := in.installing.LoadOrStore(r.ID(), make(chan struct{}, 1))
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
	if rejection, known := in.tooLarge.Get(attempt); known {
		return rejection
	}
	res, err := r.Propose(ctx, installCommand(h))
	if res.Err != nil && res.Err.Kind == fsm.TooLarge {
		in.tooLarge.Add(attempt, res.Err)
	}
	if err == nil && res.Err != nil && res.Err.Kind != fsm.Stale { // Stale: outdated, or just unloaded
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

// isInstalled reports whether the replica has a later version of a hunt, or this one and its layout. An unloaded hunt
// counts as installed: the engine loads it for the command that needs it, and then prepares that command again.
func isInstalled(r engine.Replica, h *catalog.Hunt) (ok bool) {
	r.View(func(m *partition.Machine) {
		layout, _ := m.Layout(compiled.RefOf(h))
		version := VersionIn(m, h)
		hasLayout := h.Layout.Small || !layout.Small
		ok = version > h.Version || (version == h.Version && hasLayout) || m.Stub(compiled.RefOf(h)) != nil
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

// Reconcile finishes interrupted changes in the partitions that this node leads. The next call retries what fails.
func (in *Installer) Reconcile(ctx context.Context) {
	st := in.meta.State()
	for _, r := range in.engine.Replicas() {
		if r.Leads() {
			in.reconcile(ctx, r, st)
		}
	}
}

// reconcile applies to a partition that this node leads the edits and deletions that it has missed.
func (in *Installer) reconcile(ctx context.Context, r engine.Replica, st *controller.State) {
	// A hunt that the partition has not loaded is installed by the first command that needs it.
	for ref, entry := range compiled.LoadedHunts(r, st) {
		in.logLowBudget(r, &entry)
		if installedVersion(r, entry) == 0 || isInstalled(r, &entry) {
			continue
		}

		job := installation{partition: r.ID(), hunt: ref.Incarnation} // of whichever version is current by then
		in.engine.Delegate(ctx, ref.ID, job, func(ctx context.Context) {
			ctx, cancel := context.WithTimeout(ctx, compiled.MaintainTimeout)
			defer cancel()
			h, err := in.cache.Load(ctx, ref)
			if err == nil {
				err = in.Install(ctx, r, h)
			}
			if call.IgnoreNotFound(err) != nil && !errors.Is(err, context.Canceled) {
				in.log.Warn("failed to install a hunt's new version; will retry", "hunt", ref.ID,
					"partition", r.ID(), "err", err)
			}
		})
	}

	ctx, cancel := context.WithTimeout(ctx, compiled.MaintainTimeout)
	defer cancel()
	for _, entry := range st.Deleted() {
		if installedVersion(r, entry) == 0 {
			continue
		}
		res, err := r.Propose(ctx, partition.DeleteHunt(entry.ID, entry.Incarnation))
		if err == nil && res.Err != nil {
			err = res.Err
		}
		if err != nil {
			in.log.Warn("failed to delete a hunt; will retry", "hunt", entry.ID, "partition", r.ID(), "err", err)
		}
	}
}

// RemoveTombstones removes each deleted hunt from the catalog once every partition has applied the deletion, if this
// node leads the controller. The next call retries what fails.
func (in *Installer) RemoveTombstones(ctx context.Context) {
	if !in.meta.Leads() {
		return
	}
	for _, h := range in.meta.State().Deleted() {
		in.removeTombstone(ctx, h)
	}
}

func (in *Installer) removeTombstone(ctx context.Context, h catalog.Hunt) {
	ctx, cancel := context.WithTimeout(ctx, compiled.MaintainTimeout)
	defer cancel()
	if in.engine.Broadcast(ctx, partition.DeleteHunt(h.ID, h.Incarnation)) == nil {
		_, _ = in.meta.Propose(ctx, &catalog.ForgetDeleted{Incarnation: h.Incarnation})
	}
}

func installCommand(h *compiled.Hunt) *partition.Command {
	return partition.InstallHunt(h.ID, h.Incarnation, h.Version, h.Layout, h.Rules)
}

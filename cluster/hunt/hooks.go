package hunt

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/webhook"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// hooks implements engine.Hooks: the part of the service that runs next to a replica.
type hooks struct {
	catalog  *Catalog
	log      *slog.Logger
	webhooks *webhook.Dispatcher
	expirer  expirer
	// installing maps a partition to a semaphore (chan struct{}) of capacity 1, so
	// that concurrent requests do not each propose the same rules.
	installing sync.Map
	lowBudgets *lru.Cache[lowBudget, struct{}] // the warnings that were logged
	// surveyed is true for the hunts that are ahead and await RepairTime. Only Maintain uses it.
	surveyed map[fsm.HuntRef]bool
}

// NewHunt implements engine.Hooks.
func (*hooks) NewHunt(state []byte) (partition.Hunt, error) { return game.NewHunt(state) }

// AddsData implements engine.Hooks.
func (*hooks) Contents(cmd *partition.Command) (any, error) { return game.Contents(cmd) }

func (*hooks) AddsData(cmd *partition.Command) bool { return game.AddsData(cmd.Kind) }

var kindSubmit = game.Encode(&game.Submit{}).Kind

// Prepare installs the current version of the command's hunt, and ensures that a
// submission's answer has been matched against that version.
func (k *hooks) Prepare(
	ctx context.Context, r engine.Replica, cmd *partition.Command, p engine.Preparation,
) (*partition.Command, error) {
	ref := fsm.HuntRef{ID: cmd.Hunt, Incarnation: cmd.Incarnation}
	if cmd.Kind == partition.KindInstallHunt {
		return k.prepareInstall(p.Lookup, ref, cmd.Version)
	}
	if !cmd.NeedsHunt() {
		return cmd, nil
	}
	h, err := k.catalog.load(p.Lookup, ref)
	if err != nil {
		return nil, err
	}
	if cmd.Kind == kindSubmit && isPrepared(r, h, cmd) {
		return cmd, nil
	}
	if err := k.install(ctx, r, h); err != nil || !cmd.ForTeam() {
		return cmd, err
	}
	decoded, err := game.Decode(cmd)
	if err != nil {
		return nil, fsm.Errorf(fsm.Unavailable,
			"cannot decode the command; this node may be older than its caller: %v", err)
	}
	if _, ok := decoded.(*game.Rejudge); ok && cmd.Version < h.Version { // it would be Stale forever
		return nil, game.ErrEdited
	}
	s, ok := decoded.(*game.Submit)
	if !ok {
		return cmd, nil
	}
	h.matchOnLeader(s)
	if s.At == 0 {
		err = rejectRepeat(r, s, p.Barrier)
	}
	return game.Encode(s), err
}

// isPrepared reports whether a submission can be proposed without decoding it, as most can: the node
// that received it has matched it against h, h is installed, and rejectRepeat would pass it.
func isPrepared(r engine.Replica, h *Hunt, cmd *partition.Command) (ok bool) {
	if cmd.Version != h.Version {
		return false
	}
	r.View(func(m *partition.Machine) {
		ok = versionIn(m, &h.Hunt) == h.Version && !game.NewReader(m, h.Ref()).NearQuota(&cmd.Envelope)
	})
	return ok
}

// prepareInstall returns the command that installs the given version of a hunt or a later one.
func (k *hooks) prepareInstall(ctx context.Context, ref fsm.HuntRef, version uint64) (*partition.Command, error) {
	for {
		h, err := k.catalog.load(ctx, ref)
		if err != nil {
			return nil, err
		}
		if h.Version >= version {
			return h.installCommand(), nil
		}
		if err := k.catalog.meta.ReadIndex(ctx); err != nil {
			return nil, err
		}
	}
}

// rejectRepeat stops a client that resends one answer under new keys from
// exhausting its team's submissions; see Reader.CheckRepeat. The replica may
// lag behind an earlier attempt with this key, so a rejection is confirmed
// after a read barrier.
func rejectRepeat(r engine.Replica, c *game.Submit, barrier func() error) (err error) {
	check := func(m *partition.Machine) {
		err = game.NewReader(m, fsm.HuntRef{ID: c.Hunt, Incarnation: c.Incarnation}).CheckRepeat(c)
	}
	r.View(check)
	if err == nil {
		return nil
	}
	if err := barrier(); err != nil {
		return err
	}
	r.View(check)
	return err
}

// install proposes a hunt's version unless the replica has it already.
func (k *hooks) install(ctx context.Context, r engine.Replica, h *Hunt) error {
	if installedVersion(r, h.Hunt) >= h.Version {
		return nil
	}
	entry, _ := k.installing.LoadOrStore(r.ID(), make(chan struct{}, 1))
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
	if installedVersion(r, h.Hunt) >= h.Version {
		return nil
	}
	res, err := r.Propose(ctx, h.installCommand())
	if err == nil && res.Err != nil && res.Err.Kind != fsm.Stale { // Stale: a newer version is installed
		return res.Err
	}
	return err
}

// installedVersion returns the replica's version of a hunt's incarnation, or 0.
func installedVersion(r engine.Replica, h controller.Hunt) (version uint64) {
	r.View(func(m *partition.Machine) { version = versionIn(m, &h) })
	return version
}

func versionIn(m *partition.Machine, h *controller.Hunt) uint64 {
	if in, ok := m.Installed(h.ID); ok && in.Incarnation == h.Incarnation && !in.Deleted {
		return in.Version
	}
	return 0
}

// Rules implements engine.Hooks.
func (k *hooks) Rules(ref fsm.HuntRef) []byte {
	st := k.catalog.meta.State()
	entry, ok := st.Hunt(ref.ID)
	if !ok || entry.Incarnation != ref.Incarnation {
		return nil
	}
	h, err := k.catalog.cache.get(st, entry)
	if err != nil {
		return nil
	}
	return h.rules
}

// maintainTimeout bounds the work of Maintain for one partition or one deleted hunt.
const maintainTimeout = 3 * time.Second

// Maintain finishes interrupted changes. Each partition's leader brings its
// hunts up to the catalog's version, and the controller's leader removes the
// tombstone of a deleted hunt once every partition has applied the deletion.
// Whatever fails is retried by the next call. It also starts the delivery of webhooks, and
// erases personal data that has expired.
func (k *hooks) Maintain(ctx context.Context) {
	k.webhooks.Maintain(ctx)
	st := k.catalog.meta.State()
	k.catalog.cache.dropDeleted(st)
	for _, r := range k.catalog.engine.Replicas() {
		if r.Leads() {
			k.reconcile(ctx, r, st)
			k.expireUploads(ctx, r, st)
		}
	}
	k.repairUnrecordedTimes(ctx)
	if k.catalog.meta.Leads() {
		for _, h := range st.Deleted() {
			k.removeTombstone(ctx, h)
		}
	}
	k.expirer.maintain(ctx)
}

func (k *hooks) reconcile(ctx context.Context, r engine.Replica, st *controller.State) {
	ctx, cancel := context.WithTimeout(ctx, maintainTimeout)
	defer cancel()
	for _, entry := range st.Hunts() {
		k.logLowBudget(r, &entry)
		if v := installedVersion(r, entry); v == 0 || v >= entry.Version {
			continue
		}
		h, err := k.catalog.cache.get(st, entry)
		if err == nil {
			err = k.install(ctx, r, h)
		}
		if err != nil && !errors.Is(err, context.Canceled) {
			k.log.Warn("failed to install a hunt's new version; will retry", "hunt", entry.ID,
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
			k.log.Warn("failed to delete a hunt; will retry", "hunt", entry.ID, "partition", r.ID(), "err", err)
		}
	}
}

func (k *hooks) removeTombstone(ctx context.Context, h controller.Hunt) {
	ctx, cancel := context.WithTimeout(ctx, maintainTimeout)
	defer cancel()
	if k.catalog.engine.Broadcast(ctx, deleteCommand(h)) == nil {
		_, _ = k.catalog.meta.Propose(ctx, &controller.ForgetDeleted{Incarnation: h.Incarnation})
	}
}

func deleteCommand(h controller.Hunt) *partition.Command {
	return partition.DeleteHunt(h.ID, h.Incarnation)
}

// Query implements engine.Hooks.
func (*hooks) Query(m *partition.Machine, query []byte) ([]byte, error) {
	return game.Evaluate(m, query)
}

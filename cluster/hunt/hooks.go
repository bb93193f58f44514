package hunt

import (
	"context"
	"errors"
	"log/slog"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/aggregate"
	"cairn/cluster/hunt/internal/leader"
	"cairn/cluster/hunt/organize"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/webhook"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// hooks implements engine.Hooks: the part of the game that runs next to a replica.
type hooks struct {
	meta        engine.Metadata
	huntCache   *compiled.Cache
	installer   *leader.Installer
	storage     *leader.StorageMeter
	periods     *leader.Periods
	aggregates  *aggregate.Server
	snapshots   *standings.Snapshots
	feeds       *organize.FeedCursors
	privacy     *organize.Privacy
	webhooks    *webhook.Service
	maintenance []func(context.Context)
	log         *slog.Logger
}

// Hooks returns the hooks that the engine must be given.
func (s *Service) Hooks() engine.Hooks {
	feeds := organize.NewFeedCursors()
	return &hooks{
		meta:       s.meta,
		huntCache:  s.Cache,
		installer:  s.installer,
		storage:    s.storage,
		periods:    s.periods,
		aggregates: s.aggregates,
		snapshots:  s.snapshots,
		feeds:      feeds,
		privacy:    s.Privacy,
		webhooks:   s.Webhooks,
		log:        s.log,
		maintenance: []func(context.Context){
			s.Webhooks.Maintain,
			s.Cache.Maintain,
			s.installer.Reconcile,
			s.storage.Record,
			s.installer.RemoveTombstones,
			s.Media.Maintain,
			s.Hunts.Maintain,
			s.periods.Restart,
			s.Privacy.Maintain,
			s.Privacy.EmptyTrash,
			s.snapshots.Maintain,
			feeds.Maintain,
			s.notices.Maintain,
			s.Offline.Maintain,
			s.Prizes.Maintain,
			s.evictObsolete,
		},
	}
}

// NewHunt implements engine.Hooks.
func (*hooks) NewHunt(state []byte) (partition.Hunt, error) { return game.NewHunt(state) }

// Contents implements engine.Hooks.
func (k *hooks) Contents(cmd *partition.Command) (contents any, err error) {
	if !engine.Completes(k.log, cmd.Hunt, func() { contents, err = game.Contents(cmd) }) {
		return nil, engine.ErrPanicked
	}
	return contents, err
}

// AddsData implements engine.Hooks.
func (*hooks) AddsData(cmd *partition.Command) bool { return game.AddsData(cmd.Kind) }

var kindSubmit = game.Encode(&game.Submit{}).Kind

// IsGuess implements engine.Hooks.
func (*hooks) IsGuess(cmd *partition.Command) bool { return cmd.Kind == kindSubmit }

// Prepare implements engine.Hooks. It runs on a partition's leader, before a command is proposed.
//
// A hunt's rules live in the catalog, and a partition gets its copy only when a command needs it. Prepare installs
// the current version of the command's hunt, and ensures that a submission's answer has been matched against
// that version. If an edit is installed between Prepare and the command, the state machine rejects the command as
// Stale, and the engine calls Prepare again.
func (k *hooks) Prepare(
	ctx context.Context, r engine.Replica, cmd *partition.Command, p engine.Preparation,
) (prepared *partition.Command, err error) {
	if !engine.Completes(k.log, cmd.Hunt, func() { prepared, err = k.prepare(ctx, r, cmd, p) }) {
		return nil, engine.ErrPanicked
	}
	return prepared, err
}

func (k *hooks) prepare(
	ctx context.Context, r engine.Replica, cmd *partition.Command, p engine.Preparation,
) (*partition.Command, error) {
	// The broadcast of an edit names only the version, and each leader adds the rules.
	ref := cmd.Ref()
	if cmd.Kind == partition.KindInstallHunt {
		return k.installer.PrepareInstall(p, ref, cmd.Version)
	}
	if sheds(k.huntCache.Pressure(), cmd.Kind) {
		return nil, compiled.ErrMemory
	}
	if !cmd.NeedsHunt() {
		return cmd, nil
	}

	h, err := k.huntCache.LoadForCommand(p.Turn, ref)
	if err != nil {
		return nil, err
	}
	if h, err = k.storage.AdmitGrowth(p, h, cmd); err != nil {
		return nil, err
	}
	if err := k.periods.Suspend(p.Lookup, cmd); err != nil {
		return nil, err
	}
	if cmd.Kind == kindSubmit && isPrepared(r, h, cmd) { // the common case
		return cmd, nil
	}

	// Install the hunt, unless it belongs in another partition or this one has the version already.
	if h, err = k.installer.LoadFor(p, r, h); err != nil {
		return nil, err
	}
	if err := k.installer.Install(ctx, r, h); err != nil {
		return cmd, err
	}
	if !cmd.ForTeam() {
		return cmd, nil
	}

	decoded, err := game.Decode(cmd)
	if err != nil {
		// A retry would not help: no node sends what the cluster's feature level does not allow.
		return nil, fsm.Errorf(fsm.Internal, "cannot decode the command: %v", err)
	}

	switch c := decoded.(type) {
	case *game.Submit:
		return k.prepareSubmit(r, h, c, p)
	case *game.Rejudge:
		// Its sender has matched the guesses against an older version, which the leader cannot repeat. The command
		// would be rejected as Stale and prepared again until its deadline.
		if cmd.Version < h.Version {
			return nil, game.ErrEdited
		}
	case *game.AcceptClaims:
		// Its version only ensures that the partition counts claimed times, so a later version serves as well.
		c.Version = max(c.Version, h.Version)
		return game.Encode(c), nil
	}
	return cmd, nil
}

// prepareSubmit matches a submission against h, which is installed, and encodes it again.
func (k *hooks) prepareSubmit(
	r engine.Replica, h *compiled.Hunt, s *game.Submit, p engine.Preparation,
) (*partition.Command, error) {
	if s.Version != h.Version { // otherwise the node that received it has done so
		if err := k.huntCache.MatchOnLeader(p.Turn, h, s); err != nil {
			return nil, err
		}
	}

	var err error
	if s.At == 0 { // an imported submission with a time of its own may be a repeat
		err = rejectRepeat(r, s, p.Barrier)
	}
	return game.Encode(s), err
}

// isPrepared reports whether a submission can be proposed without decoding it, as most can: the node
// that received it has matched it against h, h is installed, and rejectRepeat would pass it.
func isPrepared(r engine.Replica, h *compiled.Hunt, cmd *partition.Command) (ok bool) {
	if cmd.Version != h.Version {
		return false
	}
	r.View(func(m *partition.Machine) {
		ok = leader.VersionIn(m, &h.Hunt) == h.Version && !game.NewReader(m, h.Ref()).NearQuota(&cmd.Envelope)
	})
	return ok
}

// rejectRepeat stops a client that resends one answer under new idempotency keys from exhausting its team's
// submissions; see game.Reader.CheckRepeat.
func rejectRepeat(r engine.Replica, c *game.Submit, barrier func() error) (err error) {
	check := func(m *partition.Machine) {
		err = game.NewReader(m, c.Ref()).CheckRepeat(c)
	}

	r.View(check)
	if err == nil {
		return nil
	}

	// A retry with a known idempotency key must get its stored result, and not a rejection. This replica may not have
	// applied the earlier attempt yet, so the check is repeated once it has applied every acknowledged command.
	if err := barrier(); err != nil {
		return err
	}
	r.View(check)
	return err
}

// Rules implements engine.Hooks.
func (k *hooks) Rules(ref fsm.HuntRef) (rules []byte, retry error) {
	st := k.meta.State()
	entry, ok := st.Hunt(ref.ID)
	if !ok || entry.Incarnation != ref.Incarnation {
		return nil, nil
	}

	engine.Completes(k.log, ref.ID, func() {
		if h, err := k.huntCache.Compile(context.Background(), st, entry); err == nil {
			rules = h.Rules
		} else if errors.Is(err, engine.ErrDocumentUnavailable) {
			retry = err
		}
	})
	return rules, retry
}

// NextWork implements engine.Hooks. Periodic work that reads local replicas does not see an unloaded hunt, so each
// kind of it must be accounted for here.
func (k *hooks) NextWork(m *partition.Machine, ref fsm.HuntRef) fsm.Time {
	now := k.meta.Now()
	st := k.meta.State()

	// A deletion, a restore or an edit is under way.
	entry, ok := st.Hunt(ref.ID)
	if !ok || entry.Restoring || leader.VersionIn(m, &entry) != entry.Version || !entry.Layout.Small {
		return now
	}

	next := now // after a panic, the hunt stays loaded
	engine.Completes(k.log, ref.ID, func() {
		if !leader.StorageUnrecorded(st, m, &entry) && !k.webhooks.Unreported(m, &entry) {
			next = game.NewReader(m, ref).NextWork(now, st.RetentionStart(ref.ID, now))
		}
	})
	return next
}

// Maintain implements engine.Hooks.
func (k *hooks) Maintain(ctx context.Context) {
	ctx = admission.ForAllTenants(ctx, "the periodic maintenance") // also in a test without a node
	for _, maintain := range k.maintenance {
		engine.Completes(k.log, "", func() { maintain(ctx) })
	}
}

// OverdueHunt implements engine.Hooks.
func (k *hooks) OverdueHunt() fsm.HuntID { return k.privacy.OverdueHunt() }

// FailingWebhooks implements engine.Hooks.
func (k *hooks) FailingWebhooks() []engine.FailingWebhook { return k.webhooks.Warnings() }

// Query implements engine.Hooks.
func (k *hooks) Query(ctx context.Context, view engine.ViewFunc, query []byte) (resp []byte, _ error) {
	q, err := game.DecodeQuery(query)
	if err != nil {
		return nil, err
	}

	// A query modifies nothing, so the hunt is intact after a panic.
	if !engine.Completes(k.log, q.Scope.Hunt.ID, func() { resp, err = k.evaluate(ctx, view, q) }) {
		return nil, engine.ErrPanicked
	}
	return resp, err
}

func (k *hooks) evaluate(ctx context.Context, view engine.ViewFunc, q *game.Query) (resp []byte, err error) {
	// Package standings evaluates the query for a leaderboard's rows, because it keeps state between calls.
	if q.Number == uint16(standings.RowsQuery{}.Number()) {
		return k.snapshots.Evaluate(ctx, view, q)
	}
	err = view(func(m *partition.Machine) (err error) {
		if q.Number == organize.FeedQuery {
			resp, err = k.feeds.Evaluate(m, q)
		} else {
			resp, err = q.Evaluate(m)
		}
		return err
	})
	return resp, err
}

// Aggregate implements engine.Hooks.
func (k *hooks) Aggregate(ctx context.Context, request []byte) (resp []byte, err error) {
	if !engine.Completes(k.log, "", func() { resp, err = k.aggregates.Serve(ctx, request) }) {
		return nil, engine.ErrPanicked
	}
	return resp, err
}

// Package meta runs this node's replica of the controller, the Raft group that holds the members,
// the partition table, the catalog and the credentials.
//
// Every member has a replica, so [Group.State] is a local read that may be stale. [Group.ReadIndex] makes the next read
// linearizable, and [Group.Propose] commits a command through the leader and waits until it is applied locally. At most
// five members vote. The non-voters receive most changes of hunts up to half a second later, unless they call ReadIndex
// or Propose; see controller.Urgent.
//
// After an unsafe recovery two histories of the controller can exist for a while, with different entries at the same
// index. A log [Position] therefore includes the replica that issued it, and a node accepts only positions from its own
// history. A node that learns that its history was superseded saves its state and restarts with an empty replica under
// a new incarnation.
package meta

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"cairn/cluster/admission"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/store"
)

// Name names the controller group in logs, metrics and the data directory.
const Name = "controller"

// cachedEntries is how many of the newest entries are kept in memory. Raft reads the newest entry for each append to
// each node, which would otherwise decode it from the database.
const cachedEntries = 16

// Config configures a Group. All fields are required.
type Config struct {
	Dir *store.Dir
	// Identity is updated and saved when the replica is replaced.
	Identity *identity.Identity
	Router   *rpc.Router
	// Raft holds the settings and callbacks of the Raft group. Open sets its name, machine and storage.
	Raft raftgroup.Config
	// Restart is called at most once, when the node must be closed and opened again.
	Restart func()
	// Applied is called with each entry that changes the state, except for the old entries that a node reapplies
	// or fetches when it starts. It must not block.
	Applied func(index uint64, before, after *controller.State)
}

// Hooks are the calls from a Group to the components that are built on it. All are required.
type Hooks struct {
	// Renew obtains a new incarnation from the other members.
	Renew func(ctx context.Context, cause error) (incarnation uint64, err error)
	// CheckVoter is that of raftgroup.Config.
	CheckVoter func(ctx context.Context, peer fsm.NodeID) error
	// Proposed is called after Propose has sent a command that carries an act for the audit log. It must not block.
	Proposed func(*audit.Act)
	// Replicate is called on the leader with each command. It copies the files that the command names from the node
	// from to a majority of the voters. It then calls propose, and returns that error. After any other error, the
	// command was not proposed.
	Replicate func(ctx context.Context, from fsm.NodeID, cmd controller.Command, propose func() error) error
}

// Group is this node's replica of the controller. State, Changed and Synced may be called before Open, and IsBehind
// must be. The methods that use the log need an open group. It is safe for concurrent use.
type Group struct {
	conf    Config
	hooks   Hooks // set by Open
	log     *slog.Logger
	ctx     context.Context
	machine *Machine
	raft    *raftgroup.Group

	changed chan struct{}                 // capacity 1
	next    atomic.Pointer[chan struct{}] // closed and replaced when the state changes
	synced  atomic.Bool

	restart    sync.Once
	valid      context.Context // ends when this replica's history is superseded
	invalidate context.CancelFunc

	requests    requestBatcher
	departures  departures
	tenantRates *admission.RateLimiter // see TenantRate
}

// New returns an unopened group and registers its methods. Background work ends with ctx.
func New(ctx context.Context, conf Config) *Group {
	g := &Group{
		conf:        conf,
		log:         conf.Raft.Logger,
		ctx:         ctx,
		changed:     make(chan struct{}, 1),
		tenantRates: newTenantRates(),
	}
	g.next.Store(new(make(chan struct{})))
	g.machine = newMachine(func() {
		g.departures.observe(g.State())
		signal(g.changed)
		close(*g.next.Swap(new(make(chan struct{}))))
	})
	g.machine.applied = func(index uint64, before, after *controller.State) {
		if g.Synced() {
			conf.Applied(index, before, after)
		}
	}
	g.valid, g.invalidate = context.WithCancel(ctx)
	g.requests.permits = make(chan struct{}, maxRounds)

	proposeMethod.Handle(conf.Router, g.servePropose)
	readIndexMethod.Handle(conf.Router, g.serveReadIndex)
	appliedMethod.Handle(conf.Router, g.serveApplied)
	return g
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// The reasons for which an intact replica is replaced.
var (
	errSuperseded = errors.New("the controller's history was superseded")
	errOldImage   = errors.New("the data directory is an old image")
	errDiverged   = errors.New("the controller has continued without entries that this replica committed")
)

// Open opens the replica. If its data is corrupt, or obsolete as Identity.Renew records, Open calls Hooks.Renew and
// starts an empty replica. The old incarnation never votes again. Open fails if an unsafe recovery from this directory
// was interrupted.
func (g *Group) Open(ctx context.Context, hooks Hooks) error {
	g.hooks = hooks
	id := g.conf.Identity
	dir := g.conf.Dir

	// A crash may have interrupted a recovery, which only the operator can repeat, or a renewal.
	if id.Resuming > 0 {
		return errors.New(
			"the recovery of the controller from this node's copy was not completed: run \"cairn operator raft recover --accept-loss\" on this directory again",
		)
	}
	if err := g.finishRenewal(); err != nil {
		return err
	}

	// replace starts over with an empty replica. The new name is saved before the old data is deleted, so that
	// the old name is never used without its data.
	replace := func(cause error) error {
		incarnation, err := hooks.Renew(ctx, cause)
		if err != nil {
			return err
		}
		id.Incarnation = incarnation
		id.Renewing = true
		if id.OldImage {
			id.Floor = incarnation
		}
		id.ClearRenew()
		if err := id.Save(dir); err != nil {
			return err
		}
		return g.finishRenewal()
	}

	// The replica is obsolete. Its old state is kept until the new history has arrived; see SavedName.
	if id.Renew > 0 {
		cause, err := g.saveObsolete()
		if err != nil {
			return err
		}
		if err := replace(cause); err != nil {
			return err
		}
	}

	log, snaps, err := OpenStorage(dir, id.Replica())
	if errors.Is(err, store.ErrCorrupt) {
		if err := replace(err); err != nil {
			return err
		}
		log, snaps, err = OpenStorage(dir, id.Replica())
	}
	if err != nil {
		return err
	}

	conf := g.conf.Raft
	conf.ID = rpc.ControllerGroup
	conf.Name = Name
	conf.Replica = id.Replica()
	conf.Machine = g.machine
	conf.Logs, _ = raft.NewLogCache(cachedEntries, log) // fails only without a capacity
	conf.Stable = log
	conf.Snapshots = snaps
	conf.CheckVoter = g.hooks.CheckVoter
	conf.DeliverOnDemand = true
	conf.ConfirmInterval = 10 * time.Millisecond // limits the leader's cost, however many nodes read
	conf.OnSuperseded = g.Supersede
	conf.OnDiverged = g.restartDiverged
	conf.Discarded = func() bool { return g.machine.discarded }
	conf.Purge = func() error { return errors.Join(snaps.Purge(), log.Purge()) }
	conf.OnLeader = func(leads bool, term uint64) {
		g.conf.Raft.OnLeader(leads, term)
		signal(g.changed)
	}

	if g.raft, err = raftgroup.Open(conf); err != nil || !id.Bootstrapping {
		return err
	}
	return g.raft.Bootstrap()
}

// finishRenewal deletes the data of the previous incarnation, if Identity.Renewing shows that a new incarnation has
// replaced it. It is repeated after a crash.
func (g *Group) finishRenewal() error {
	id := g.conf.Identity
	dir := g.conf.Dir
	if !id.Renewing {
		return nil
	}

	if err := dir.DropController(); err != nil {
		return err
	}
	if err := dir.DropSnapshots(Name); err != nil {
		return err
	}

	id.Renewing = false
	return id.Save(dir)
}

// Close stops the replica, if it was opened.
func (g *Group) Close() {
	if g.raft != nil {
		g.raft.Close()
	}
}

// Raft returns the underlying Raft group.
func (g *Group) Raft() *raftgroup.Group { return g.raft }

// State returns the local state, which is immutable and may be stale.
func (g *Group) State() *controller.State { return g.machine.State() }

// Table returns State, for a caller that needs the partition table. If this node has not received any state yet, it
// first calls ReadIndex, and returns that call's error.
func (g *Group) Table(ctx context.Context) (*controller.State, error) {
	if st := g.State(); st.Bootstrapped() {
		return st, nil
	}
	err := g.ReadIndex(ctx)
	return g.State(), err
}

// Changed receives a value after the state or this node's leadership changes. Notifications are
// coalesced, and there must be only one receiver.
func (g *Group) Changed() <-chan struct{} { return g.changed }

// AwaitChange blocks until State no longer returns old, or ctx ends.
func (g *Group) AwaitChange(ctx context.Context, old *controller.State) {
	defer admission.Pause(ctx).Resume()

	// The channel is loaded before the state is compared, so a change in between closes a channel that is held here.
	for next := *g.next.Load(); g.State() == old; next = *g.next.Load() {
		select {
		case <-next:
		case <-ctx.Done():
			return
		}
	}
}

// Synced reports whether MarkSynced was called. Until then State may be arbitrarily old, because a
// restarted node reapplies its log.
func (g *Group) Synced() bool { return g.synced.Load() }

// MarkSynced records that the node has completed a ReadIndex since it started, and has acted on it. The node calls it
// once, after it has dropped the replicas that unsafe recoveries have abandoned, because its partition replicas serve
// from then on.
func (g *Group) MarkSynced() { g.synced.Store(true) }

// NotLeader returns a NotLeader error with the leader known to this node.
func (g *Group) NotLeader() error { return g.raft.NotLeader() }

// DescribeOutage returns a sentence that explains why the controller has no leader. It calls no other node, so it is
// safe to use for anonymous requests.
func (g *Group) DescribeOutage() string {
	conf, _ := g.raft.Configuration() // empty on error
	voters := 0
	for _, s := range conf.Servers {
		if s.Voter {
			voters++
		}
	}
	text := fmt.Sprintf("no contact with a controller leader for %v", g.raft.SinceLeaderContact().Round(time.Second))
	if voters == 0 { // this node has just joined
		return text
	}
	return fmt.Sprintf("%s: the quorum (%d of %d voters) is lost, or unreachable from this node",
		text, voters/2+1, voters)
}

// Supersede restarts the node because another member (by) knows this node's controller replica under a later name (as).
// Either the controller was recovered from another copy, or this node's data was rolled back. The node cannot simply
// adopt that name, because it may have voted under it before. It obtains a new incarnation when it opens again.
func (g *Group) Supersede(as fsm.Replica, by fsm.NodeID) {
	g.restartEmpty(func(id *identity.Identity) {
		g.log.Warn("the controller replica is superseded; restarting with an empty one", "replica", as, "called_by", by)
		id.Renew = as.Incarnation
		id.Survivor = by
	})
}

// restartEmpty saves the identity as mark has changed it, and restarts the node. mark must set Identity.Renew, which
// makes the next Open start an empty replica. It does nothing if a restart has already been requested.
func (g *Group) restartEmpty(mark func(*identity.Identity)) {
	g.restart.Do(func() {
		id := *g.conf.Identity
		mark(&id)
		if err := id.Save(g.conf.Dir); err != nil {
			g.conf.Raft.Fatal(err)
			return
		}
		g.invalidate()
		g.conf.Restart()
	})
}

// RestartIfStuck restarts the node if an unfinished leadership transfer blocks the group's writes.
// The group cannot be reopened alone, because every component depends on it.
func (g *Group) RestartIfStuck() {
	if !g.raft.ConfirmWedged() {
		return
	}
	g.restart.Do(func() {
		g.log.Error("a leadership transfer of the controller is stuck; restarting")
		g.conf.Restart()
	})
}

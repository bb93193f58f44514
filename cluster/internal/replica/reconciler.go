package replica

import (
	"context"
	"errors"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/placement"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
)

const (
	// ReconcileInterval is the time between two rounds of the Reconciler.
	ReconcileInterval = 500 * time.Millisecond
	// MaxLag is how many entries a replica may trail the leader and still count as caught up.
	MaxLag = 64

	aliveWindow  = 3 * time.Second // a follower is alive if it has responded this recently
	stableWindow = 4 * time.Second // and may take leadership once it has responded for this long
	paceWindow   = time.Second     // it keeps pace if it had every committed entry this recently

	transferGap           = 100 * time.Millisecond // between any two leadership transfers of a node
	minTransferBackoff    = 10 * time.Second       // between transfers of one group to the same node; doubles
	maxTransferBackoff    = 10 * time.Minute
	urgentTransferBackoff = 3 * time.Second // for a transfer that brings back a quarantined hunt
)

// Reconciler changes the configuration and leader of the groups that this node leads, one step at a
// time, until they match the controller's state. Package placement plans the steps.
type Reconciler struct {
	set             *Set
	meta            *meta.Group
	leadership      *Leadership
	unfit           func() map[fsm.NodeID]bool
	guard           Guard
	guardController ControllerGuard
	transfers       transferLimiter
}

// Guard protects a partition's data that is not in the log, such as uploaded files, during a change of its voters. r is
// the partition's leader. Guard calls change once every node in holders has that data, which the holders can fetch from
// the nodes in sources. Until then it returns ErrNotCaughtUp.
type Guard func(ctx context.Context, r *Replica, holders, sources []fsm.NodeID, change func() error) error

// ControllerGuard is Guard for the controller, whose data outside the log is the hunts' documents.
type ControllerGuard func(ctx context.Context, holders []fsm.NodeID, change func() error) error

// ErrNotCaughtUp means that a change of voters has to wait.
var ErrNotCaughtUp = errors.New("a replica has not caught up")

// NewReconciler returns a reconciler. The function unfit returns the nodes that should not lead; it
// is called only while this node leads the controller.
func NewReconciler(
	s *Set, l *Leadership, unfit func() map[fsm.NodeID]bool, guard Guard, guardController ControllerGuard,
) *Reconciler {
	return &Reconciler{
		set: s, meta: s.conf.Meta, leadership: l, unfit: unfit, guard: guard, guardController: guardController,
		transfers: transferLimiter{byGroup: map[uint32]transfer{}},
	}
}

// Run reconciles every ReconcileInterval until ctx ends.
func (rc *Reconciler) Run(ctx context.Context) {
	for rc.set.conf.Clock.AwaitTick(ctx, ReconcileInterval) {
		// Synced is read before the state, so that if it is true, the table is current. An old table may name replicas
		// that no longer exist.
		synced := rc.meta.Synced()
		st := rc.meta.State()
		if rc.leadership.Draining() || !st.Bootstrapped() {
			continue
		}

		var wg sync.WaitGroup
		wg.Go(func() { rc.reconcileController(ctx, st) })
		for _, r := range rc.set.All() {
			switch row, listed := st.Partition(r.id); {
			case !synced || !r.group.Leads():
			case !listed:
				wg.Go(func() { r.restoreRow(ctx) })
			case row.Bootstrapped:
				wg.Go(func() { rc.reconcilePartition(ctx, r, row) })
			}
		}
		wg.Wait()
	}
}

// reconcilePartition continues a split of a partition that r leads, or else moves its configuration toward the replicas
// and the preferred leader in row, which is the partition's row of the controller's table.
func (rc *Reconciler) reconcilePartition(ctx context.Context, r *Replica, row table.Partition) {
	select {
	case r.reconfiguring <- struct{}{}:
		defer func() { <-r.reconfiguring }()
	default:
		return // serveSplit is running, and the next round will see its result
	}

	if rc.set.continueSplit(ctx, r) {
		return
	}

	desired := make([]placement.DesiredReplica, len(row.Target))
	for i, t := range row.Target {
		desired[i] = placement.DesiredReplica{Replica: t.Replica, Voter: t.Voter}
	}

	// bestLeader picks a node other than the preferred node if this leader has quarantined a hunt. If the bug lasts and
	// this is the preferred node, the group keeps returning here, and the hunt stops each time. The other node backs
	// off before it returns the group, so this node must hand it over without a long backoff.
	preferred := rc.set.bestLeader(ctx, r, row.Preferred)
	if preferred != row.Preferred && preferred != rc.set.self {
		rc.transfers.hurry(r.group.ID())
	}
	for rc.step(ctx, r.group, desired, preferred) {
	}
}

// reconcileController keeps every member in the controller group, with the right number of voters.
func (rc *Reconciler) reconcileController(ctx context.Context, st *controller.State) {
	g := rc.meta.Raft()
	if !g.Leads() {
		return
	}
	for {
		conf, err := g.Configuration()
		if err != nil {
			return
		}

		isVoter := func(r fsm.Replica) bool {
			s, ok := conf.Has(r)
			return ok && s.Voter
		}
		nodes := controllerNodes(st, rc.unfit())
		desired := placement.DesiredControllerMembers(nodes, isVoter)
		if awaitsReboot(st, isVoter, rc.set.conf.Clock.Now()) {
			for i := range desired {
				desired[i].Voter = isVoter(desired[i].Replica)
			}
		}
		preferred := placement.ControllerPreferred(nodes, isVoter, g.Replica())
		if !rc.step(ctx, g, desired, preferred) {
			return
		}

		// Every node needs to know the voters, to find the leader and the documents.
		g.Deliver(g.Commit(), func(raftgroup.Server) bool { return true })
	}
}

// awaitsReboot reports whether the controller's voters should stay as they are, because the only absent voter was
// drained and has been down for less than placement.RebootGrace. That node is probably rebooting, and a successor would
// have to fetch every hunt file.
func awaitsReboot(st *controller.State, isVoter func(fsm.Replica) bool, now time.Time) bool {
	var absent []table.Member
	for _, m := range st.Members() {
		isAbsent := m.State == table.Down || m.AdminState == table.Leaving
		if isAbsent && isVoter(fsm.Replica{Node: m.ID, Incarnation: m.Incarnation}) {
			absent = append(absent, m)
		}
	}
	return len(absent) == 1 && absent[0].AdminState == table.Draining &&
		now.Sub(absent[0].Since.Std()).Abs() < placement.RebootGrace
}

func controllerNodes(st *controller.State, unfit map[fsm.NodeID]bool) []placement.ControllerNode {
	var nodes []placement.ControllerNode
	for _, m := range st.Members() {
		if m.State == table.Left {
			continue
		}
		nodes = append(nodes, placement.ControllerNode{
			Replica:  fsm.Replica{Node: m.ID, Incarnation: m.Incarnation},
			Zone:     m.Zone,
			Joined:   m.Joined,
			Alive:    m.State == table.Alive,
			Unfit:    unfit[m.ID],
			Draining: m.AdminState == table.Draining,
			Leaving:  m.AdminState == table.Leaving,
		})
	}
	return nodes
}

// step plans and takes one step toward the desired members and the preferred leader of g, such as adding a non-voter or
// transferring leadership. It reports whether the configuration changed, in which case another step may follow. It
// returns false after a transfer, a failure, or if there is nothing to do.
func (rc *Reconciler) step(
	ctx context.Context, g *raftgroup.Group, desired []placement.DesiredReplica, preferred fsm.NodeID,
) bool {
	s, view, err := rc.plan(g, desired, preferred)

	// The plan knows only what Raft knows. Before a transfer, the successor is asked whether it is draining or
	// barred, and would hand the group straight back.
	if err == nil && s.Action == placement.Transfer {
		// The timeout is long, because a leader behind a slow link needs more than rpc.PingTimeout.
		if rc.leadership.Fitness(ctx, s.Replica.Node, aliveWindow) < requiredFitness(g, desired) {
			return false
		}
		if wait, ok := rc.transfers.reserve(g.ID(), s.Replica.Node, time.Now()); !ok || !delay.Sleep(ctx, wait) {
			return false
		}
		s, view, err = rc.plan(g, desired, preferred) // the group may have changed during the wait
	}

	// A promotion can raise the quorum. If the new voter has just failed, the group could lose it.
	if err == nil && s.Action == placement.Promote &&
		rc.leadership.Fitness(ctx, s.Replica.Node, aliveWindow) == Absent {
		return false
	}
	if err != nil || rc.leadership.Draining() || ctx.Err() != nil {
		return false
	}

	// Each change names the configuration that it was planned from, and fails if that has changed since.
	switch s.Action {
	case placement.AddNonvoter:
		err = g.AddNonvoter(s.Replica, view.ConfigIndex)
	case placement.Promote:
		err = rc.changeVoters(ctx, g, view, s, g.AddVoter)
	case placement.Demote:
		err = rc.changeVoters(ctx, g, view, s, g.Demote)
	case placement.Remove:
		err = rc.changeVoters(ctx, g, view, s, g.Remove)
	case placement.Transfer:
		err = g.TransferTo(s.Replica)
	default:
		return false
	}

	if errors.Is(err, ErrNotCaughtUp) {
		rc.set.log.Debug("reconciliation step postponed", "group", g.Name(), "step", s.Action, "err", err)
		return false
	}
	if err != nil {
		rc.set.log.Warn("reconciliation step failed; will plan again", "group", g.Name(), "step", s.Action,
			"replica", s.Replica, "err", err)
		return false
	}
	rc.set.log.Info("reconciled", "group", g.Name(), "step", s.Action, "replica", s.Replica, "reason", s.Reason)
	return s.Action != placement.Transfer
}

// changeVoters takes a step that promotes, demotes or removes a member, by calling apply. It returns ErrNotCaughtUp if
// the step must wait.
//
// Files are not in the log, so a replica that has caught up with the log may still lack some files. The guard postpones
// the step until the holders have all files. For a promotion, the holder is the new voter. When a live voter goes, the
// holders are the live voters that remain. Removing a dead member or a non-voter loses nothing, and needs no guard.
func (rc *Reconciler) changeVoters(
	ctx context.Context, g *raftgroup.Group, view placement.Group, s placement.Step,
	apply func(fsm.Replica, uint64) error,
) error {
	change := func() error { return apply(s.Replica, view.ConfigIndex) }

	var live, remaining, holders []fsm.NodeID
	for _, m := range view.Members {
		if m.Voter && m.Alive {
			live = append(live, m.Replica.Node)
			if m.Replica != s.Replica {
				remaining = append(remaining, m.Replica.Node)
			}
		}
	}
	if s.Action == placement.Promote {
		holders = []fsm.NodeID{s.Replica.Node}
	} else if len(remaining) < len(live) {
		holders = remaining
	}

	if holders == nil {
		return change()
	}
	if g.ID() == rpc.ControllerGroup {
		// Two voters fail more easily than one, so a group with a single voter should go straight to three. It must not
		// stay at two for the minutes in which the third voter fetches the documents. So the first promotion waits
		// until all new voters have them.
		if s.Action == placement.Promote && len(live) == 1 {
			holders = nil
			for _, d := range view.Desired {
				if d.Voter && d.Replica != view.Self {
					holders = append(holders, d.Replica.Node)
				}
			}
		}
		return rc.guardController(ctx, holders, change)
	}
	r, err := rc.set.ServingGroup(g.ID())
	if err != nil {
		return err
	}
	return rc.guard(ctx, r, holders, live, change)
}

// requiredFitness returns the minimum fitness of the next leader, by that node's own report. An Unfit node is running
// but unhealthy, for example slow. Only a leader that is to be demoted or removed must accept such a successor.
func requiredFitness(g *raftgroup.Group, desired []placement.DesiredReplica) Fitness {
	for _, d := range desired {
		if d.Replica == g.Replica() && d.Voter {
			return Fit
		}
	}
	return Unfit
}

func (rc *Reconciler) plan(
	g *raftgroup.Group, desired []placement.DesiredReplica, preferred fsm.NodeID,
) (placement.Step, placement.Group, error) {
	view, err := Observe(g)
	if err != nil {
		return placement.Step{}, view, err
	}
	view.Desired = desired
	view.Preferred = preferred
	for i := range view.Members {
		m := &view.Members[i]
		member, _ := rc.meta.State().Member(m.Replica.Node)
		m.Leaving = member.AdminState == table.Leaving
	}
	return placement.Next(view), view, nil
}

// Observe returns a leader's view of its group's members: which of them respond, and how far their logs are. The caller
// must check that g leads. The result has no desired members or preferred leader yet.
func Observe(g *raftgroup.Group) (placement.Group, error) {
	now := time.Now()
	conf, err := g.Configuration()
	if err != nil {
		return placement.Group{}, err
	}

	v := placement.Group{
		Self:           g.Replica(),
		ConfigIndex:    conf.Index,
		Committed:      conf.Committed,
		KeepLiveVoters: g.ID() != rpc.ControllerGroup,
	}
	last := g.Last()
	for _, s := range conf.Servers {
		// These values describe the leader itself. A follower's come from its responses.
		m := placement.Member{
			Replica:  s.Replica,
			Voter:    s.Voter,
			Alive:    true,
			Stable:   true,
			CaughtUp: true,
			Match:    last,
		}
		if s.Replica != g.Replica() {
			peer := g.Peer(s.Replica)
			m.Match = peer.Match
			m.Alive = now.Sub(peer.LastResponse) < aliveWindow
			m.Stable = m.Alive && now.Sub(peer.ResponsiveSince) >= stableWindow
			// An empty replica is never caught up, however short the log is.
			m.CaughtUp = m.Alive && peer.Match > 0 && peer.Match+MaxLag >= last
			m.KeepsPace = m.Alive && peer.Match > 0 && now.Sub(peer.CaughtUpAt) < paceWindow
		}
		v.Members = append(v.Members, m)
	}
	return v, nil
}

// transferLimiter spaces leadership transfers, so that a node's partitions do not all pause at once.
// It also backs off when a group keeps returning from the same node, which may be unhealthy.
type transferLimiter struct {
	mu      sync.Mutex
	last    time.Time // of any group
	byGroup map[uint32]transfer
}

type transfer struct {
	to      fsm.NodeID
	at      time.Time
	backoff time.Duration
}

// hurry shortens a group's current backoff to urgentTransferBackoff, because a hunt is unavailable until another node
// leads the group.
func (t *transferLimiter) hurry(group uint32) {
	t.mu.Lock()
	defer t.mu.Unlock()
	prev := t.byGroup[group]
	prev.backoff = min(prev.backoff, urgentTransferBackoff)
	t.byGroup[group] = prev
}

// reserve books a transfer of a group to a node, and returns how long the caller must wait before it. ok is false, and
// nothing is booked, if the wait would exceed ReconcileInterval, or if the group was transferred to that node too
// recently.
func (t *transferLimiter) reserve(group uint32, to fsm.NodeID, now time.Time) (wait time.Duration, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	prev := t.byGroup[group]
	at := t.last.Add(transferGap)
	if at.Before(now) {
		at = now
	}
	backingOff := prev.to == to && now.Sub(prev.at) < prev.backoff
	if at.Sub(now) > ReconcileInterval || backingOff {
		return 0, false
	}

	// The backoff doubles while the group keeps returning from the same node. It starts over for another node, or
	// after a long pause.
	backoff := min(max(minTransferBackoff, 2*prev.backoff), maxTransferBackoff)
	if prev.to != to || now.Sub(prev.at) > 2*maxTransferBackoff {
		backoff = minTransferBackoff
	}

	t.last = at
	t.byGroup[group] = transfer{to, at, backoff}
	return at.Sub(now), true
}

package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/store"
)

// This file has the unsafe recovery of the controller. Without a quorum no node can commit anything, so it runs
// offline, on the data directory of one stopped node.

// ControllerCopy describes the controller replica of a stopped node, which is what an unsafe
// recovery from that node would keep.
type ControllerCopy struct {
	Cluster                    string
	Node                       fsm.NodeID
	Index, Term                uint64 // of its last entry, committed or not
	Voters                     []ControllerVoter
	Members, Hunts, Partitions int
	// Incomplete is set if a recovery was interrupted. The node does not start until it is repeated.
	Incomplete bool
	// Saved is set if this is the copy that was saved when the controller was recovered from
	// another node, whose history never arrived here. Voters then lists only that survivor.
	Saved bool
}

// ControllerVoter is a voter in a ControllerCopy.
type ControllerVoter struct {
	Node          fsm.NodeID
	Name, Address string
	Self          bool // the stopped node itself
	Reachable     bool // its address accepts connections
}

// A recovery advances the controller's counters, so that no incarnation or version is assigned twice.
const (
	// MinSkip is far more than the lost entries can have assigned.
	MinSkip = 1 << 20
	// SkipPerSecond is added per second of Unix time. It exceeds what a cluster assigns in a
	// second, so successive recoveries, or two by mistake from different copies, do not overlap.
	SkipPerSecond = 1 << 12
)

// SkipAt returns how far a recovery or a restore at the given time advances the counters.
func SkipAt(now time.Time) uint64 { return MinSkip + SkipPerSecond*uint64(max(0, now.Unix())) }

// probeTimeout is how long another voter has to accept a connection.
const probeTimeout = 2 * time.Second

// ReadController describes a stopped node's controller replica, and probes the other voters' addresses.
// A nil dial, here and in RecoverController, dials TCP.
func ReadController(ctx context.Context, dir *store.Dir, dial transport.Dialer) (ControllerCopy, error) {
	c, err := OpenOffline(dir)
	if err != nil {
		return ControllerCopy{}, err
	}
	return c.describe(ctx, dial), nil
}

// RecoverController starts a new history of the controller from a stopped node's replica, with
// that node as the only voter. Entries that the replica lacks are lost, and all other replicas are
// superseded. It returns Conflict while a quorum of the voters is reachable. After a crash, either
// nothing has changed, or the node does not start until another call completes the recovery.
func RecoverController(
	ctx context.Context, dir *store.Dir, dial transport.Dialer, now time.Time,
) (ControllerCopy, error) {
	c, err := OpenOffline(dir)
	if err != nil {
		return ControllerCopy{}, err
	}
	desc := c.describe(ctx, dial)
	if !desc.Incomplete {
		if err := desc.checkQuorumLost(); err != nil {
			return desc, err
		}
	}
	return desc, c.recover(now)
}

// checkQuorumLost returns Conflict if starting this node would restore the quorum.
func (c ControllerCopy) checkQuorumLost() error {
	if c.Saved && slices.ContainsFunc(c.Voters, func(v ControllerVoter) bool { return v.Reachable }) {
		return fsm.Errorf(fsm.Conflict,
			"the controller was recovered from node %s, which is reachable and will replicate to this node: start this node instead; no recovery is needed",
			c.Voters[0].Name)
	}

	var available []string
	for _, v := range c.Voters {
		if v.Reachable || v.Self {
			available = append(available, v.Name)
		}
	}
	if len(c.Voters) > 0 && len(available) <= len(c.Voters)/2 {
		return nil
	}
	return fsm.Errorf(fsm.Conflict,
		"%s can form a quorum of the controller's %d voters: start this node instead; no recovery is needed. "+
			"(If a new machine listens at the address of a lost one, stop it first)",
		strings.Join(available, ", "), len(c.Voters))
}

// Offline is the controller replica of a stopped node, loaded into memory.
type Offline struct {
	dir     *store.Dir
	id      *identity.Identity
	conf    raftgroup.Config
	machine *meta.Machine
	disk    raftgroup.DiskState
	saved   bool
}

// OpenOffline loads a stopped node's controller replica, or its saved copy if that is newer or
// the replica is unusable.
func OpenOffline(dir *store.Dir) (*Offline, error) {
	id, err := identity.Load(dir)
	if err != nil {
		return nil, err
	}

	o := &Offline{dir: dir, id: id, machine: meta.NewMachine()}
	old := id.Replica()
	// An interrupted recovery has saved the new incarnation, and kept the old one in Resuming.
	if id.Resuming > 0 {
		old.Incarnation = id.Resuming
	}
	o.conf = raftgroup.Config{Name: meta.Name, Replica: old, Machine: o.machine}
	if id.Renewing { // the replica is partly deleted
		return o, o.preferSaved(errors.New(
			"this node stopped while its controller replica was being replaced, so the replica is unusable: choose another node",
		))
	}

	snaps, err := dir.Snapshots(meta.Name)
	if err != nil {
		return nil, fmt.Errorf("open the controller's snapshots: %w", err)
	}
	o.conf.Snapshots = snaps

	// After an interrupted recovery, the log may be the old one, the new one, or absent. If the new history's
	// snapshot was written, that suffices. Otherwise the recovery starts over, from the old data.
	if id.Resuming > 0 {
		if o.disk, err = raftgroup.Reapply(o.conf); err != nil || o.disk.HasOnly(id.Replica()) {
			return o, err
		}
		o.machine = meta.NewMachine()
		o.conf.Machine = o.machine
	}

	err = o.reapplyLog(snaps)
	if err != nil && !errors.Is(err, store.ErrCorrupt) {
		return nil, err
	}
	return o, o.preferSaved(err)
}

// State returns the loaded state, and whether it is the saved copy's.
func (o *Offline) State() (st *controller.State, saved bool) { return o.machine.State(), o.saved }

func (o *Offline) reapplyLog(snaps *store.Snapshots) error {
	log, err := o.dir.OpenController(o.conf.Replica.String())
	if err != nil {
		return fmt.Errorf("open the controller's log: %w", err)
	}
	if err := raftgroup.VerifyStorage(log, snaps); err != nil {
		return err
	}
	o.conf.Logs = log
	o.disk, err = raftgroup.Reapply(o.conf)
	return err
}

// preferSaved switches to the saved copy if it is newer than the replica, or if unusable is not
// nil. It returns unusable if there is no saved copy.
func (o *Offline) preferSaved(unusable error) error {
	conf, err := meta.SavedCopy(o.dir, o.conf.Replica)
	if err != nil {
		return errors.Join(unusable, err)
	}

	m := meta.NewMachine()
	conf.Machine = m
	disk, err := raftgroup.Reapply(conf)
	switch {
	case err != nil:
		return errors.Join(unusable, err)
	case !m.State().Bootstrapped():
		return unusable
	case unusable == nil && meta.Newer(o.machine.State(), m.State()):
		return nil
	}

	o.saved = true
	o.machine = m
	o.conf.Machine = m
	o.disk = disk
	return nil
}

func (o *Offline) describe(ctx context.Context, dial transport.Dialer) ControllerCopy {
	st := o.machine.State()
	c := ControllerCopy{
		Cluster:    o.id.Cluster,
		Node:       o.id.Node,
		Index:      o.disk.Index,
		Term:       o.disk.Term,
		Hunts:      st.HuntCount(),
		Partitions: len(st.Partitions()),
		Incomplete: o.id.Resuming > 0,
		Saved:      o.saved,
	}
	for _, m := range st.Members() {
		if m.State != table.Left {
			c.Members++
		}
	}

	servers := o.disk.Configuration.Servers
	if o.saved && o.id.Survivor != "" {
		// The saved configuration is superseded on all of its members.
		servers = []raftgroup.Server{{Replica: fsm.Replica{Node: o.id.Survivor}, Voter: true}}
	}
	for _, s := range servers {
		id := s.Replica.Node
		if s.Voter {
			m, _ := st.Member(id)
			c.Voters = append(c.Voters, ControllerVoter{
				Node:    id,
				Name:    cmp.Or(m.Name, string(id)),
				Address: m.Address,
				Self:    id == o.id.Node,
			})
		}
	}

	var wg sync.WaitGroup
	for i := range c.Voters {
		if v := &c.Voters[i]; !v.Self {
			wg.Go(func() { v.Reachable = probe(ctx, dial, v.Address) })
		}
	}
	wg.Wait()
	slices.SortFunc(c.Voters, func(a, b ControllerVoter) int { return strings.Compare(a.Name, b.Name) })
	return c
}

func probe(ctx context.Context, dial transport.Dialer, address string) bool {
	if dial == nil {
		dial = transport.DialTCP
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	conn, err := dial(ctx, address)
	if err != nil {
		return false
	}
	conn.Close()

	// A voter that has returned with an empty disk accepts connections too, but cannot vote.
	return !transport.IsWaiting(ctx, dial, address)
}

// recover replaces the replica by a snapshot and an empty log under a new incarnation.
func (o *Offline) recover(now time.Time) error {
	if !o.machine.State().Bootstrapped() {
		return errors.New("this node has no copy of the controller's state to recover from")
	}

	// An interrupted attempt may have written the snapshot already.
	written := o.id.Resuming > 0 && o.disk.HasOnly(o.id.Replica())
	if !written {
		if err := o.writeSnapshot(now); err != nil {
			return err
		}
	}

	if err := o.dir.DropController(); err != nil {
		return err
	}
	log, err := o.dir.OpenController(o.id.Replica().String())
	if err != nil {
		return err
	}
	// The first election must yield a term above the snapshot's.
	if err := log.SetUint64([]byte("CurrentTerm"), o.disk.Term); err != nil {
		return err
	}

	// The recovery is complete, and the node may start again.
	o.id.Resuming = 0
	if err := o.id.Save(o.dir); err != nil {
		return err
	}
	return o.dir.DropSnapshots(meta.SavedName)
}

// writeSnapshot writes the first snapshot of the new history. It persists the new incarnation
// first; from then on the node does not start until the recovery is complete.
func (o *Offline) writeSnapshot(now time.Time) error {
	act := auth.NewAct(fsm.TimeOf(now), audit.Actor{Role: audit.RoleOffline, Node: o.id.Node}).Describe(
		"cluster.recover_controller", "", "",
	)
	resume := &table.Resume{Now: fsm.TimeOf(now), Node: o.id.Node, Skip: o.skip(now)}
	out, err := o.machine.Apply(0, controller.Encode(&controller.Audited{Act: act, Command: resume}))
	if err != nil {
		return err
	}
	res := out.(controller.Result)
	if res.Err != nil {
		return res.Err
	}

	o.id.Resuming = cmp.Or(o.id.Resuming, o.id.Incarnation)
	if o.id.Renewing { // what remains of the log belongs to another incarnation
		if err := o.dir.DropController(); err != nil {
			return err
		}
	}
	o.id.Incarnation = res.Incarnation
	o.id.ClearRenew()
	o.id.Renewing = false
	if err := o.id.Save(o.dir); err != nil {
		return err
	}

	// The new snapshot stems from the saved copy, and replaces the replica's own. The saved copy is still on
	// the disk, so a crash here loses nothing.
	if o.saved {
		if err := o.dir.DropSnapshots(meta.Name); err != nil {
			return err
		}
		if o.conf.Snapshots, err = o.dir.Snapshots(meta.Name); err != nil {
			return err
		}
	}
	return raftgroup.WriteSingleVoterSnapshot(o.conf, o.disk, o.id.Replica())
}

// skip returns how far the counters advance. They must also pass every incarnation that this
// node has seen for itself, which may come from a history that the replica does not contain.
func (o *Offline) skip(now time.Time) uint64 {
	seen := max(o.id.Incarnation, o.id.Renew)
	next := o.machine.State().NextReplica()
	return max(SkipAt(now), MinSkip+seen-min(seen, next))
}

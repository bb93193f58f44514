package cluster

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"cairn/cluster/heartbeat"
	"cairn/cluster/identity"
	"cairn/cluster/raftgroup"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// keepEvery is how often the keeper looks without being told.
const keepEvery = time.Second

// keep brings this node to what the controller's state wishes of it: addresses,
// replicas that are to run here, replicas that are to go. It looks after every
// change of the state and every keepEvery.
func (n *Node) keep() {
	if !n.announce() || !n.current() {
		return
	}
	n.setMembers(identity.MemberListOf(n.meta.State()), true)
	n.meta.DropSavedCopy()
	n.dropGivenUp(n.meta.State())
	n.clock.StartSettling()
	n.meta.MarkSynced()
	compared := false
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.meta.Changed():
		case <-n.clock.Tick(keepEvery):
		}
		n.meta.RestartIfStuck()
		st := n.meta.State()
		if !st.Bootstrapped() || n.stopping.Load() {
			continue
		}
		if !compared {
			n.compareSettings(st)
			n.replicas.used.recover(st)
			compared = true
		}
		n.keepMembers(st)
		n.keepReplicas(st)
	}
}

// current waits until this node's copy of the state has everything that was
// committed when it started. A node that comes back replays its log from the
// beginning: it must not act on what was wished long ago. False: the node stops.
func (n *Node) current() bool {
	for attempt := 0; ; attempt++ {
		if n.meta.ReadIndex(n.ctx) == nil {
			return true
		}
		if !rpc.Backoff(n.ctx, attempt) {
			return false
		}
	}
}

// compareSettings warns of flags that ask for something else than the cluster
// was founded with: they change nothing.
func (n *Node) compareSettings(st *controller.State) {
	warn := func(flag string, asked, is any) {
		n.log.Warn("a setting of the cluster was fixed at its founding; the flag is ignored", "flag", flag, "asked", asked, "is", is)
	}
	if p := n.conf.Partitions; p != 0 && p != len(st.Partitions()) {
		warn("--partitions", p, len(st.Partitions()))
	}
	for flag, pair := range map[string][2]time.Duration{
		"--node-timeout":   {n.conf.NodeTimeout, time.Duration(st.Settings().NodeTimeout) * time.Microsecond},
		"--reassign-after": {n.conf.ReassignAfter, time.Duration(st.Settings().ReassignAfter) * time.Microsecond},
	} {
		if pair[0] != 0 && pair[0] != pair[1] {
			warn(flag, pair[0], pair[1])
		}
	}
}

// keepReplicas starts what the table wishes here and does not run, and drops
// what runs and is proven to be no longer wanted.
func (n *Node) keepReplicas(st *controller.State) {
	wished := map[fsm.PartitionID]fsm.Replica{}
	for _, row := range st.Partitions() {
		for _, t := range row.Target {
			if t.Replica.Node == n.id.Node && row.Bootstrapped {
				wished[row.ID] = t.Replica
			}
		}
	}
	n.dropGivenUp(st)
	for p, damaged := range n.replicas.damage() {
		row, _ := st.Partition(p)
		if damaged == row.Adopt {
			n.adopt(row)
			continue
		}
		if row.Fenced(damaged) || n.lastResort(p) {
			continue // dropGivenUp could not set it aside yet, or nobody can fill its successor
		}
		if wished[p].Incarnation > damaged.Incarnation && n.keepLast(p) || wished[p].IsZero() && n.excluded(row, damaged) != nil {
			n.dropReplica(p, "its data is damaged and it has a successor")
		}
	}
	for _, r := range n.replicas.all() {
		name := r.group.Replica()
		row, _ := st.Partition(r.id)
		switch {
		case name == row.Adopt:
			n.adopt(row)
		case wished[r.id] != name && row.Bootstrapped && n.letGo(r, row):
		default:
			n.unwedge(r)
		}
	}
	for _, row := range st.Partitions() {
		if !row.Bootstrapped && row.Bootstrapper().Node == n.id.Node {
			n.refound(row)
		}
	}
	for _, p := range slices.Sorted(maps.Keys(wished)) {
		if n.ctx.Err() == nil && n.replicas.get(p) == nil && n.replicas.damage()[p].IsZero() { // the end closes them
			row, _ := st.Partition(p)
			n.startReplica(row, wished[p])
		}
	}
}

// leaderFor is how long a partition's leader is looked for before its damaged replica here may
// be the last one.
const leaderFor = time.Second

// keepLast sets the snapshots of a damaged replica aside if nobody leads its partition and nothing of
// it can be read: its successor will be empty. False: it is to be tried again.
func (n *Node) keepLast(p fsm.PartitionID) bool {
	ctx, cancel := context.WithTimeout(n.ctx, leaderFor)
	defer cancel()
	if _, err := n.groupConfig(ctx, p); err == nil {
		return true
	}
	if slices.ContainsFunc(n.replicas.remaining(), func(r heartbeat.Replica) bool { return r.Partition == p }) {
		return false
	}
	if err := n.conf.Dir.KeepSnapshots(snapshotName(p)); err != nil {
		n.log.Error("the snapshots of a damaged replica cannot be set aside, trying again", "partition", p, "err", err)
		return false
	}
	n.log.Warn("nobody leads the partition of a damaged replica: its snapshots, if any, are kept in the data directory's quarantine/", "partition", p)
	return true
}

// startReplica starts a replica that does not run here.
func (n *Node) startReplica(row controller.Partition, name fsm.Replica) {
	if name == row.Adopter() {
		n.adopt(row) // it must not begin empty
		return
	}
	n.log.Info("starting a replica", "partition", row.ID, "replica", name)
	if _, err := n.replicas.create(row.ID, name); err != nil {
		n.log.Error("starting a replica failed, trying again", "partition", row.ID, "err", err)
	}
}

// unwedge restarts a group that a leadership transfer keeps from writing.
func (n *Node) unwedge(r *replica) {
	if !r.group.ConfirmWedged() {
		return
	}
	n.log.Error("a leadership transfer never ended; restarting the group", "group", r.group.Name())
	if err := n.replicas.restart(r); err != nil && n.ctx.Err() == nil {
		n.conf.Fatal(err)
	}
}

func (n *Node) dropReplica(p fsm.PartitionID, why string) {
	n.log.Info("deleting a replica", "partition", p, "why", why)
	if err := n.replicas.drop(p); err != nil {
		n.log.Error("deleting a replica failed, trying again", "partition", p, "err", err)
	}
}

// letGo deletes a replica that its group has let go, and reports whether it has.
func (n *Node) letGo(r *replica, row controller.Partition) bool {
	told := n.excluded(row, r.group.Replica())
	if told == nil || told.Term == 0 { // of an earlier release, which says too little
		return false
	}
	n.dropExcluded(r, *told)
	return true
}

// dropExcluded deletes a replica that a leader's configuration does not have. That may have been on
// its way for so long that the replica is a member again and has acknowledged entries. These stand in
// its log behind the configuration that added it: that decides, once nothing can come any more.
func (n *Node) dropExcluded(r *replica, told raftgroup.Configuration) {
	again := false
	err := n.replicas.dropUnless(r, func() bool {
		if again = r.group.AddedSince(told); !again {
			n.log.Info("deleting a replica", "partition", r.id, "why", "a committed configuration excludes it")
		}
		return again
	})
	switch {
	case err == nil || n.ctx.Err() != nil:
	case again:
		n.conf.Fatal(err) // what it has must not be taken for unwanted
	default:
		n.log.Error("deleting a replica failed, trying again", "partition", r.id, "err", err)
	}
}

// excluded returns the committed configuration of the group's leader if a replica is not in it, else
// nil. Only then may its data go: until then it may be one of the copies that an acknowledged entry
// counts on.
// A leader of a history that was given up says nothing.
func (n *Node) excluded(row controller.Partition, name fsm.Replica) *raftgroup.Configuration {
	ctx, cancel := context.WithTimeout(n.ctx, rpc.AttemptTimeout)
	defer cancel()
	told, err := n.groupConfig(ctx, row.ID)
	if err != nil || !told.Committed || slices.ContainsFunc(told.Servers, func(s raftgroup.Server) bool { return row.Fenced(s.Replica) }) {
		return nil
	}
	if _, in := told.Has(name); in {
		return nil
	}
	return &told
}

// sortedValues returns a map's values in order of its keys.
func sortedValues[K cmp.Ordered, V any](m map[K]V) []V {
	out := make([]V, 0, len(m))
	for _, k := range slices.Sorted(maps.Keys(m)) {
		out = append(out, m[k])
	}
	return out
}

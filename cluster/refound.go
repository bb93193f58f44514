package cluster

import (
	"context"
	"errors"
	"time"

	"cairn/cluster/heartbeat"
	"cairn/cluster/raftgroup"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
)

// planRefounding chooses the node on which a partition is founded anew, empty,
// because nothing of it is left. Every member must be down by the log, or be heard
// and tell of no replica that has anything: whoever is neither may have one.
//
// A replica without anything took the place of one whose data was damaged, and nobody
// will ever fill it. Then the partition begins with that one, for its node may be among
// few others, or alone.
func planRefounding(row controller.Partition, st *controller.State, heard heartbeat.Table) (Recovery, error) {
	if err := allHeard(row, st, heard); err != nil {
		return Recovery{}, err
	}
	out := Recovery{Partition: row.ID, Epoch: row.Epoch}
	fewest, lacks := 0, ""
	for _, m := range st.Members() {
		if m.State != controller.Alive {
			continue
		}
		h := heard[m.ID]
		switch {
		case !emptyOf(h, row).IsZero():
			if out.Empty.IsZero() {
				out.Empty = emptyOf(h, row)
			}
		case row.HasTarget(m.ID):
			lacks = m.Name
		case m.AdminState == controller.Serving && (out.Founder == "" || len(h.Message.Replicas) < fewest):
			out.Founder, fewest = m.ID, len(h.Message.Replicas)
		}
	}
	switch {
	case !out.Empty.IsZero():
		out.Founder = out.Empty.Node
	case lacks != "":
		return Recovery{}, fsm.Errorf(fsm.Conflict, "node %s is up and was to have a replica of partition %d, though it has none: stop it until it counts as down", lacks, row.ID)
	case out.Founder == "":
		return Recovery{}, fsm.Errorf(fsm.Conflict, "no node is up and serves: nothing can be founded")
	}
	for _, t := range row.Target {
		out.GivenUp = append(out.GivenUp, t.Replica)
	}
	return out, nil
}

// allHeard refuses (Conflict) as long as a node may have a whole replica of a partition and has yet to say.
func allHeard(row controller.Partition, st *controller.State, heard heartbeat.Table) error {
	for _, m := range st.Members() {
		if h := heard[m.ID]; m.State == controller.Alive && (h.Message.Node == "" || h.Age >= aliveFor) {
			return fsm.Errorf(fsm.Conflict, "node %s is not heard and does not count as down yet: it may have a replica of partition %d", m.Name, row.ID)
		}
	}
	return nil
}

// emptyOf is the replica of a partition, nothing of which is left, that a node tells of;
// zero if there is none.
func emptyOf(h heartbeat.Received, row controller.Partition) fsm.Replica {
	for _, r := range h.Message.Replicas {
		if r.Partition == row.ID && !row.Fenced(r.Replica) {
			return r.Replica
		}
	}
	return fsm.Replica{}
}

// takeOver makes what a replica has the beginning of its partition's new history; if that
// is nothing, the partition's range.
func takeOver(row controller.Partition, c raftgroup.Config) error {
	last, err := c.Logs.LastIndex()
	if err != nil {
		return err
	}
	snaps, err := c.Snapshots.List()
	if err != nil {
		return err
	}
	if last > 0 || len(snaps) > 0 {
		return raftgroup.ForceSingleVoter(c, row.Adopter())
	}
	var begin partition.Batch
	begin.Add(0, partition.Init(row.ID, row.Range, row.Epoch))
	if _, err := c.Machine.Apply(1, begin.Bytes()); err != nil {
		return err
	}
	return raftgroup.WriteSingleVoterSnapshot(c, raftgroup.DiskState{Index: 1, Term: 1}, row.Adopter())
}

// refound founds a partition anew on this node, as the table says, and has the log
// say that it is: until then nobody is answered from it. Every step is repeated
// after a crash. The name may be used for nothing twice, for what has never
// answered can have promised nothing.
func (n *Node) refound(row controller.Partition) {
	ctx, cancel := context.WithTimeout(n.ctx, rpc.AttemptTimeout)
	defer cancel()
	began, name := time.Now(), row.Bootstrapper()
	r, err := n.replicas.found(row.ID, name)
	if err == nil {
		err = r.group.Bootstrap()
	}
	if err == nil {
		err = r.initialize(ctx, row)
	}
	if err == nil {
		_, err = n.meta.Propose(ctx, &controller.MarkRecreated{Partition: row.ID, Replica: name})
	}
	if err != nil {
		n.log.Error("founding a partition anew failed, trying again", "partition", row.ID, "as", name, "err", err)
		return
	}
	n.log.Warn("a partition was founded anew, with nothing in it", "partition", row.ID, "as", name, "took", time.Since(began))
}

// found opens the replica that founds a partition anew, empty unless it runs here
// already.
func (rs *replicas) found(p fsm.PartitionID, name fsm.Replica) (*replica, error) {
	if r := rs.get(p); r != nil && r.group.Replica() == name {
		return r, nil
	}
	if damaged := rs.damage()[p]; !damaged.IsZero() {
		if !rs.keepState(p, damaged) {
			return nil, errors.New("the data of a damaged replica is still to be set aside")
		}
		if err := rs.drop(p); err != nil {
			return nil, err
		}
	}
	if err := rs.used.note(p, name); err != nil {
		return nil, err
	}
	if err := rs.openOne(p, name, true); err != nil {
		return nil, err
	}
	return rs.get(p), nil
}

package cluster

import (
	"cairn/cluster/heartbeat"
	"cairn/fsm"
	"cairn/fsm/controller"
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
		if h := heard[m.ID]; m.State == controller.Alive && (h.Message.Node == "" || h.Age >= heartbeat.MaxAge) {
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

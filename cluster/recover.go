package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"cairn/cluster/heartbeat"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// Recovery is what recovering a partition means: everything beyond the survivor's
// log is given up, and the replicas of before with it. Without a survivor the
// partition is founded anew, empty: all its teams and submissions are gone.
type Recovery struct {
	Partition fsm.PartitionID
	Survivor  fsm.Replica
	Last      uint64        // index of the newest entry that the survivor has
	Damaged   bool          // the survivor's data is: some entries before that may be missing
	Founder   fsm.NodeID    // where it is founded anew; empty: there is a survivor
	Empty     fsm.Replica   // the replica without anything that it is founded from; zero: the founder has none
	GivenUp   []fsm.Replica // voters that are not the survivor
	Epoch     uint64        // of the row it was planned from
}

// PlanRecovery says what recovering partitions would mean; of all that have lost
// their majority if none is named. It refuses (Conflict) a partition that has a
// leader or could elect one, and one of which nothing is left as long as somebody
// might have something; if none is named, it leaves those out as long as there are
// others.
func (n *Node) PlanRecovery(ctx context.Context, ids []fsm.PartitionID) ([]Recovery, error) {
	if err := n.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	heard, err := n.reports.view(ctx)
	if err != nil {
		return nil, rpc.ReadError(err)
	}
	st := n.meta.State()
	up := heartbeat.Up(st)
	named := len(ids) > 0
	if !named {
		for _, row := range st.Partitions() {
			ids = append(ids, row.ID)
		}
	}
	var plan []Recovery
	var gone error // why some have no survivor
	for _, id := range ids {
		row, ok := st.Partition(id)
		if !ok {
			return nil, fsm.Errorf(fsm.NotFound, "there is no partition %d", id)
		}
		if why := hope(row, heard, up); why == "" {
			r, err := planRecovery(row, heard)
			if err == nil && r.Damaged {
				err = allHeard(row, st, heard)
			}
			if errors.Is(err, errNothingLeft) {
				r, err = planRefounding(row, st, heard)
			}
			switch {
			case err == nil:
				plan = append(plan, r)
			case named:
				return nil, err
			default: // the others need not wait for it
				gone = err
			}
		} else if named {
			return nil, fsm.Errorf(fsm.Conflict, "partition %d %s; nothing needs to be given up", id, why)
		}
	}
	if len(plan) == 0 {
		return nil, gone
	}
	return plan, nil
}

// hope says why a partition may go on without a loss; empty: it cannot.
func hope(row controller.Partition, heard heartbeat.Table, up map[fsm.NodeID]bool) string {
	if led, ok := heard.Leaders()[row.ID]; ok && !row.Fenced(led.Replica) {
		return "has a leader"
	}
	if adopts(row, heard[row.Adopt.Node]) && up[row.Adopt.Node] {
		return "is being recovered"
	}
	if !row.Bootstrapped && up[cmp.Or(row.Bootstrapper().Node, row.Preferred)] {
		return "is being founded"
	}
	if heard.HasQuorum(heard.Voters(row), up) {
		return "has a majority of its voters, or is waiting for nodes that are not down yet"
	}
	return ""
}

// adopts reports whether a node has yet to make what a replica of it has the beginning of a
// partition's new history. It tells of no replica meanwhile, but for a damaged one that it goes on
// from, for seconds if that is large, and for as long as its disk is full.
func adopts(row controller.Partition, h heartbeat.Received) bool {
	damaged := h.Message.Damaged[row.ID]
	wished := slices.ContainsFunc(row.Target, func(t controller.TargetReplica) bool { return t.Replica == row.Adopter() })
	return row.Base > 0 && wished && !h.Runs(row.Adopter()) && (damaged.IsZero() || damaged == row.Adopt)
}

// errNothingLeft means that no node that is up has anything of a partition.
var errNothingLeft = errors.New("nothing is left")

// planRecovery chooses the survivor: the voter with the log that an election
// would prefer (Raft, section 5.4.1); errNothingLeft if there is none.
//
// It is a damaged replica if there is no other, or if that has all that the others have, and more.
func planRecovery(row controller.Partition, heard heartbeat.Table) (Recovery, error) {
	best := longest(row, heard)
	left := mostLeft(row, heard, best)
	damaged := !left.Replica.IsZero()
	if damaged {
		best = left
	}
	if best.Replica.IsZero() {
		return Recovery{}, errNothingLeft
	}
	out := Recovery{Partition: row.ID, Survivor: best.Replica, Last: best.Last, Damaged: damaged, Epoch: row.Epoch}
	for _, v := range heard.Voters(row) {
		if v.Node != best.Replica.Node { // a damaged one may be wished under its next name
			out.GivenUp = append(out.GivenUp, v)
		}
	}
	return out, nil
}

// longest is the replica of a partition with the longest log; zero if nobody who is heard has an entry.
func longest(row controller.Partition, heard heartbeat.Table) heartbeat.Replica {
	var best heartbeat.Replica
	for _, h := range heard {
		for _, r := range h.Message.Replicas {
			if r.Partition != row.ID || h.Age >= heartbeat.MaxAge || r.Last == 0 || row.Fenced(r.Replica) {
				continue
			}
			longer := r.LastTerm > best.LastTerm || r.LastTerm == best.LastTerm && r.Last > best.Last
			same := r.LastTerm == best.LastTerm && r.Last == best.Last
			if longer || same && r.Replica.Incarnation < best.Replica.Incarnation {
				best = r
			}
		}
	}
	return best
}

// Recover carries a plan out and returns once the partitions have leaders.
// Conflict: something changed since it was made, and nothing was done.
func (n *Node) Recover(ctx context.Context, plan []Recovery) error {
	if len(plan) == 0 {
		return nil
	}
	cmd, anew := &controller.Recover{}, &controller.Recreate{}
	for _, r := range plan {
		if r.Founder != "" {
			n.log.Warn("a partition of which nothing is left is founded anew", "partition", r.Partition, "founder", r.Founder, "given_up", fmt.Sprint(r.GivenUp))
			if !r.Empty.IsZero() {
				cmd.Partitions = append(cmd.Partitions, controller.Recovery{Partition: r.Partition, Epoch: r.Epoch, Survivor: r.Empty})
				continue
			}
			anew.Partitions = append(anew.Partitions, controller.Recreation{Partition: r.Partition, Epoch: r.Epoch, Node: r.Founder})
			continue
		}
		n.log.Warn("a partition is recovered with loss", "partition", r.Partition, "survivor", r.Survivor, "last", r.Last, "given_up", fmt.Sprint(r.GivenUp))
		cmd.Partitions = append(cmd.Partitions, controller.Recovery{Partition: r.Partition, Epoch: r.Epoch, Survivor: r.Survivor})
	}
	if len(cmd.Partitions) > 0 {
		if _, err := n.meta.Propose(ctx, cmd); err != nil {
			return err
		}
	}
	if len(anew.Partitions) > 0 {
		if _, err := n.meta.Propose(ctx, anew); err != nil {
			return err
		}
	}
	for attempt := 0; ; attempt++ {
		v, err := n.View(ctx)
		if err == nil && !slices.ContainsFunc(plan, func(r Recovery) bool { return v.Partitions[r.Partition].Leader == "" }) {
			return nil
		}
		if !rpc.Backoff(ctx, 4+attempt) {
			return fsm.Errorf(fsm.OutcomeUnknown, "the recovery is decided, and not every survivor leads yet: look at the partitions' state")
		}
	}
}

// mostLeft is the damaged replica of a partition of which most can be read, of those that have all that
// the best whole one has, and more; zero if there is none.
func mostLeft(row controller.Partition, heard heartbeat.Table, whole heartbeat.Replica) heartbeat.Replica {
	var best heartbeat.Replica
	for _, h := range heard {
		for _, r := range h.Message.Salvageable {
			if r.Partition != row.ID || h.Age >= heartbeat.MaxAge || row.Fenced(r.Replica) {
				continue
			}
			if !whole.Replica.IsZero() && (r.Applied <= whole.Last || r.LastTerm < whole.LastTerm) {
				continue
			}
			order := cmp.Or(cmp.Compare(r.Covered, best.Covered), cmp.Compare(r.LastTerm, best.LastTerm))
			if order > 0 || order == 0 && r.Replica.Incarnation < best.Replica.Incarnation {
				best = r
			}
		}
	}
	return best
}

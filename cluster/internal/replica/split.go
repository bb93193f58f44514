package replica

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"cairn/cluster/internal/placement"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
)

// A split has five steps; docs/operate/membership.md explains why they are safe. Only the first is taken
// on request. Each later one follows from the replicated state, so any leader can take it.
//
//  1. The parent's leader commits partition.Split.
//  2. It commits controller.PublishSplit.
//  3. Each voter's node seeds its replica of the child; see Manager.seed.
//  4. The child's leader commits an entry, and then controller.FinishSplit.
//  5. The parent's leader commits partition.FinishSplit.

// MaxSplitPartitions is the number of partitions from which no further split begins. Each of them
// may be in the middle of one, and the controller must be able to publish them all.
const MaxSplitPartitions = controller.MaxPartitions / 2

type splitRequest struct {
	Slots fsm.Range `cbor:"1,keyasint,omitempty"`
	At    fsm.Slot  `cbor:"2,keyasint,omitempty"`
}

var splitMethod = rpc.Method[splitRequest, struct{}]{ID: rpc.IDSplit}

// Split moves the slots of a partition from at upward to a new one, and returns once the controller
// has published it. It succeeds without a change if a partition already begins at that slot.
//
// The error is Invalid if a part would be empty, TooLarge beyond MaxSplitPartitions, and Conflict if
// the parent's range has changed, or if the parent is in another split or is not at its target with
// all voters responding. After OutcomeUnknown, a split that has begun completes by itself.
func (c *Client) Split(ctx context.Context, parent controller.Partition, at fsm.Slot) error {
	_, err := splitMethod.CallLeader(ctx, c.router, rpc.GroupOf(parent.ID), splitRequest{parent.Range, at})
	if err == nil {
		c.awaitTable(ctx, func(st *controller.State) bool { return st.PartitionOf(at) != parent.ID })
	}
	return err
}

func (s *Set) serveSplit(ctx context.Context, _ fsm.NodeID, group uint32, req splitRequest) (none struct{}, _ error) {
	r, err := s.ServingGroup(group)
	if err != nil {
		return none, err
	}
	select {
	case r.reconfiguring <- struct{}{}:
		defer func() { <-r.reconfiguring }()
	case <-ctx.Done():
		return none, fsm.Errorf(fsm.Unavailable, "partition %d is changing its replicas; it was not split", r.id)
	}
	// The child cannot serve before the controller has published it, so both groups must be available.
	if err := r.queue.Read(ctx); err != nil {
		return none, err
	}
	if err := r.meta.ReadIndex(ctx); err != nil {
		return none, err
	}
	st := r.meta.State()
	if owner, _ := st.Partition(st.PartitionOf(req.At)); owner.Range.First == req.At && req.At > req.Slots.First {
		return none, nil
	}
	if out, ok := r.outgoing(); !ok || out.Slots.First != req.At {
		if err := r.checkSplit(st, req.Slots); err != nil {
			return none, err
		}
		if err := r.beginSplit(ctx, req); err != nil {
			return none, err
		}
	}
	if err := r.publishSplit(ctx); err != nil {
		return none, fsm.Errorf(fsm.OutcomeUnknown, "the split has begun and completes in the background: %v", err)
	}
	return none, nil
}

// checkSplit returns an error unless the child would start with all of its replicas.
func (r *Replica) checkSplit(st *controller.State, slots fsm.Range) error {
	row, _ := st.Partition(r.id)
	view, err := Observe(r.group)
	inPlace := func(t controller.TargetReplica) bool {
		return slices.ContainsFunc(view.Members, func(m placement.Member) bool {
			return m.Replica == t.Replica && m.Voter == t.Voter && (m.CaughtUp || m.KeepsPace)
		})
	}
	switch {
	case err != nil:
		return err
	case len(st.Partitions()) >= MaxSplitPartitions:
		return fsm.Errorf(fsm.TooLarge, "a cluster with %d partitions or more does not split them", MaxSplitPartitions)
	case row.Range != slots:
		return fsm.Errorf(fsm.Conflict, "partition %d now has slots %d to %d", r.id, row.Range.First, row.Range.Last)
	case row.Splitting():
		return fsm.Errorf(fsm.Conflict,
			"partition %d has not finished the split that created it; retry in a few seconds", r.id)
	case !view.Committed || len(view.Members) != len(row.Target) ||
		slices.ContainsFunc(row.Target, func(t controller.TargetReplica) bool { return !inPlace(t) }):
		return fsm.Errorf(fsm.Conflict,
			"partition %d has a replica that is moving, down or behind; retry once its state is ok", r.id)
	}
	return nil
}

// beginSplit takes step 1.
func (r *Replica) beginSplit(ctx context.Context, req splitRequest) error {
	res, err := r.queue.Do(ctx, partition.Split(rand.Uint64()|1, req.Slots, req.At))
	switch {
	case err != nil:
		return err
	case res.Err != nil:
		return res.Err
	}
	r.log.Info("split: the parent gave up its upper slots", "partition", r.id, "at", req.At)
	return nil
}

// publishSplit takes step 2.
func (r *Replica) publishSplit(ctx context.Context) error {
	// Followers learn from this entry that the split is committed.
	if err := r.queue.Read(ctx); err != nil {
		return err
	}
	out, ok := r.outgoing()
	conf, err := r.group.Configuration()
	if !ok || err != nil {
		return err
	}
	cmd := &controller.PublishSplit{
		Seed: controller.Seed{Parent: r.id, Split: out.Split}, At: out.Slots.First, Leader: r.group.Replica().Node,
	}
	for _, v := range voters(conf) {
		cmd.Voters = append(cmd.Voters, v.Node)
	}
	res, err := r.meta.Propose(ctx, cmd)
	if res.Changed {
		r.log.Info("split: published the new partition", "partition", r.id, "at", cmd.At,
			"child", r.meta.State().PartitionOf(cmd.At))
	}
	return err
}

// continueSplit takes the next step of a split as the leader of its parent or child. It reports
// whether there is an unfinished split, during which the group's voters must stay as they are: the
// child's replicas can be seeded only on their nodes.
func (s *Set) continueSplit(ctx context.Context, r *Replica) (unfinished bool) {
	ctx, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
	defer cancel()
	st := r.meta.State()
	row, _ := st.Partition(r.id)
	owned := r.slots()
	out, outgoing := r.outgoing()
	var err error
	switch {
	case row.Splitting():
		err = r.confirmSeeded(ctx)
	case outgoing && row.Range.Contains(out.Slots.First):
		err = r.publishSplit(ctx)
	case outgoing:
		child, _ := st.Partition(st.PartitionOf(out.Slots.First))
		if child.Splitting() {
			return row.Base < child.Target[0].Replica.Incarnation // a recovered parent must regain its replicas
		}
		// A child without a quorum may yet be recovered from this state; see Set.inherited.
		probe, cancel := context.WithTimeout(ctx, rpc.PingTimeout)
		defer cancel()
		if _, err := configMethod.CallLeader(probe, s.conf.Router, rpc.GroupOf(child.ID), struct{}{}); err != nil {
			return false
		}
		err = r.finishSplit(ctx, out)
	case owned.Last > row.Range.Last:
		// Either this leader has yet to apply a split, and the command will be rejected, or an
		// unsafe recovery has continued from a replica that missed one.
		err = r.beginSplit(ctx, splitRequest{owned, row.Range.Last + 1})
	default:
		return false
	}
	if err != nil {
		r.log.Warn("a step of a split failed; will retry", "partition", r.id, "err", err)
	}
	return true
}

// confirmSeeded takes step 4. It gives slow voters some time, because afterwards they start empty
// and need a snapshot.
func (r *Replica) confirmSeeded(ctx context.Context) error {
	view, err := Observe(r.group)
	if err != nil || time.Since(r.opened) < aliveWindow &&
		slices.ContainsFunc(view.Members, func(m placement.Member) bool { return m.Match == 0 }) {
		return err
	}
	if err := r.queue.Read(ctx); err != nil {
		return err
	}
	res, err := r.meta.Propose(ctx, &controller.FinishSplit{Partition: r.id})
	if res.Changed {
		r.log.Info("split: a majority has the new partition", "partition", r.id)
	}
	return err
}

// finishSplit takes step 5.
func (r *Replica) finishSplit(ctx context.Context, out partition.Outgoing) error {
	_, err := r.queue.Do(ctx, partition.FinishSplit(out.Split))
	if err == nil {
		r.log.Info("split: the parent discarded its copy", "partition", r.id)
	}
	return err
}

// restoreRow adds the leader's partition to the table, after an unsafe recovery of the controller
// has lost the split that created it.
func (r *Replica) restoreRow(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
	defer cancel()
	conf, err := r.group.Configuration()
	if err == nil {
		err = r.queue.Read(ctx)
	}
	if err == nil {
		_, err = r.meta.Propose(ctx, &controller.RestorePartition{
			Partition: r.id, First: r.slots().First, Voters: voters(conf), Leader: r.group.Replica().Node,
		})
	}
	if err != nil {
		r.log.Warn("a partition is missing from the table; will retry", "partition", r.id, "err", err)
		return
	}
	r.log.Warn("restored a partition that was missing from the table", "partition", r.id)
}

func (r *Replica) outgoing() (out partition.Outgoing, ok bool) {
	r.View(func(m *partition.Machine) { out, ok = m.Outgoing() })
	return out, ok
}

func (r *Replica) slots() (owned fsm.Range) {
	r.View(func(m *partition.Machine) { owned = m.Info().Range })
	return owned
}

func voters(conf raftgroup.Configuration) (names []fsm.Replica) {
	for _, s := range conf.Servers {
		if s.Voter {
			names = append(names, s.Replica)
		}
	}
	return names
}

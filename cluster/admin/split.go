package admin

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/internal/placement"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/store"
)

// splitWait is how long Split waits for other splits before its own, and afterwards for
// heartbeats that show its own as finished.
const splitWait = 4 * time.Second

// Split moves the slots from at upward out of a partition, into a new one, and returns both. If
// the partition already ends just below at, it changes nothing, so a retry is safe. The protocol
// is described in split.go of package replica.
//
// It returns Invalid if at does not divide the partition, Conflict if the partition is not healthy
// or the table is in doubt, and OutcomeUnknown if ctx ends after the split may have begun.
func (s *Service) Split(
	ctx context.Context, act audit.Act, p fsm.PartitionID, at fsm.Slot,
) (lower, upper PartitionView, _ error) {
	missing := func(v *View) bool { return int(p) >= len(v.Partitions) }
	settled := func(v *View) bool { return v.unconfirmed == nil && !v.Partitions[p].inSplit }

	v, err := s.awaitView(ctx, func(v *View) bool { return missing(v) || settled(v) })
	if err != nil {
		return lower, upper, err
	}
	if missing(v) {
		return lower, upper, errNoPartition(p)
	}

	if alreadySplit := int(v.Partitions[p].Range.Last)+1 == int(at); !alreadySplit {
		if err := v.checkSplit(v.Partitions[p], at); err != nil {
			return lower, upper, err
		}
		if err := s.split(ctx, act, v.Partitions[p].Partition, at); err != nil {
			return lower, upper, err
		}

		// The split is published, but its last steps run in the background.
		if v, err = s.awaitView(ctx, settled); err != nil {
			return lower, upper, fsm.Errorf(fsm.OutcomeUnknown,
				"partition %d was split, but its new state could not be read (%v)", p, err)
		}
	}
	return v.Partitions[p], v.Partitions[v.State.PartitionOf(at)], nil
}

// awaitView returns the first view that satisfies done, or the latest one after splitWait.
func (s *Service) awaitView(ctx context.Context, done func(*View) bool) (*View, error) {
	wait, cancel := context.WithTimeout(ctx, splitWait)
	defer cancel()
	for attempt := 4; ; attempt++ {
		if v, err := s.View(ctx); err != nil || done(v) || !delay.Backoff(wait, attempt) {
			return v, err
		}
	}
}

// checkSplit returns why a partition cannot be split at a slot now, or nil.
func (v *View) checkSplit(p PartitionView, at fsm.Slot) error {
	full := slices.IndexFunc(v.Nodes, func(n NodeView) bool { return n.Space == store.SpaceFull && p.HasTarget(n.ID) })

	switch r := p.Range; {
	case r.First == r.Last:
		return fsm.Errorf(fsm.Invalid, "partition %d has only one slot and cannot be split", p.ID)
	case at <= r.First || at > r.Last:
		return fsm.Errorf(fsm.Invalid,
			"slot %d does not divide partition %d: choose %d to %d as the first slot of the new partition",
			at, p.ID, r.First+1, r.Last)
	case len(v.Partitions) >= replica.MaxSplitPartitions:
		return fsm.Errorf(fsm.Conflict, "the cluster has reached the limit of %d partitions",
			replica.MaxSplitPartitions)
	case p.inSplit || (p.State != PartitionOK && p.State != PartitionSplitting):
		return fsm.Errorf(fsm.Conflict, "partition %d is %s: try again when its state is ok", p.ID, p.State)
	case v.unconfirmed != nil:
		return fsm.Errorf(fsm.Conflict, "nothing can be split while %v: try again when all partitions are ok",
			v.unconfirmed)
	case full >= 0:
		return fsm.Errorf(fsm.Conflict, "node %s has a replica of partition %d and too little disk space for a split",
			v.Nodes[full].Name, p.ID)
	}
	return nil
}

// split records a split in the audit log and executes it. The record comes first, because a split
// that has begun completes without this node.
func (s *Service) split(ctx context.Context, act audit.Act, row table.Partition, at fsm.Slot) error {
	act = act.Describe("partition.split", fmt.Sprint("partition/", row.ID), fmt.Sprint("at slot ", at))
	if _, err := s.meta.Propose(ctx, &controller.Audited{Act: act}); err != nil {
		return err
	}
	if err := s.splitter(ctx, row, at); err != nil {
		return err
	}
	s.log.Info("split a partition", "partition", row.ID, "at", at, "reason", placement.SplitManual)
	s.didSplit(placement.SplitManual)
	return nil
}

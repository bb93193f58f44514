package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
)

// Transfer makes a voter the preferred leader of a partition and waits until it leads. Later
// rebalancing or a failure may move the leadership again. It returns Conflict if the node is not
// a voter or not fit to lead, and OutcomeUnknown if it does not lead when ctx ends.
func (s *Service) Transfer(ctx context.Context, act audit.Act, p fsm.PartitionID, to fsm.NodeID) error {
	if err := s.CheckCanLead(ctx, to); err != nil {
		return err
	}
	m, _ := s.meta.State().Member(to)
	act = act.Describe("partition.transfer", fmt.Sprint("partition/", p), "to "+m.Name)

	// Rebalancing in progress, for example after an undrain, may override the choice at once.
	var overridden bool
	return delay.Retry(ctx, delay.Policy{If: func(error) bool { return overridden }}, func() (err error) {
		overridden = false
		if err := s.setPreferred(ctx, act, p, to); err != nil {
			return err
		}
		overridden, err = s.awaitLeader(ctx, p, to)
		return err
	})
}

// CheckCanLead returns Conflict if a node is not alive, is draining, or is barred from leading.
func (s *Service) CheckCanLead(ctx context.Context, id fsm.NodeID) error {
	v, err := s.View(ctx)
	if err != nil {
		return err
	}
	for _, m := range v.Nodes {
		switch {
		case m.ID != id:
		case m.Status != StatusAlive:
			return fsm.Errorf(fsm.Conflict, "node %s is %s and cannot lead", m.Name, m.Status)
		case m.Slow:
			return fsm.Errorf(fsm.Conflict,
				"node %s is barred from leading: its disk, CPU or link is slow, or its clock is wrong", m.Name)
		}
	}
	return nil
}

// setPreferred commits a partition's preferred leader. The current leader then transfers the leadership.
func (s *Service) setPreferred(ctx context.Context, act audit.Act, p fsm.PartitionID, to fsm.NodeID) error {
	var rowChanged bool // since it was read
	return delay.Retry(ctx, delay.Policy{If: func(error) bool { return rowChanged }}, func() error {
		rowChanged = false
		row, ok := s.meta.State().Partition(p)
		if !ok {
			return errNoPartition(p)
		}
		if row.Preferred == to {
			return nil
		}

		change, voter := withPreferred(row, to)
		if !voter {
			return fsm.Errorf(fsm.Conflict, "node %s is not a voter of partition %d", to, p)
		}

		// The compensation gives the previous leader another partition, so it must be able to lead.
		changes := []table.TargetChange{change}
		if s.CheckCanLead(ctx, row.Preferred) == nil {
			changes = append(changes, compensatingTransfers(s.meta.State().Partitions(), row, to)...)
		}

		_, err := s.meta.Propose(ctx, &controller.Audited{Act: act, Command: &table.SetTargets{Changes: changes}})
		rowChanged = err != nil && fsm.KindOf(err) == fsm.Conflict
		return err
	})
}

// withPreferred returns the change of a row's preferred leader, and whether that node is a voter.
func withPreferred(row table.Partition, to fsm.NodeID) (change table.TargetChange, voter bool) {
	change = table.TargetChange{Partition: row.ID, Epoch: row.Epoch, Preferred: to}
	for _, t := range row.Target {
		change.Target = append(change.Target, table.DesiredReplica{Node: t.Replica.Node, Voter: t.Voter})
		voter = voter || (t.Replica.Node == to && t.Voter)
	}
	return change, voter
}

// compensatingTransfers returns the transfers that must accompany an operator's.
//
// Rebalancing evens out the number of leaderships, and so would undo a transfer that gives one node more than its
// share. The result is therefore the shortest chain of transfers from the receiving node back to the previous
// leader, which leaves every node with as many leaderships as before. It is nil if the receiving node stays within
// its share, or if there is no chain. It prefers low epochs, which spares the partitions that the operator has
// just transferred.
func compensatingTransfers(
	rows []table.Partition, moved table.Partition, to fsm.NodeID,
) []table.TargetChange {
	byEpoch := func(a, b table.Partition) int { return cmp.Compare(a.Epoch, b.Epoch) }
	led := map[fsm.NodeID][]table.Partition{}
	for _, row := range slices.SortedStableFunc(slices.Values(rows), byEpoch) {
		led[row.Preferred] = append(led[row.Preferred], row)
	}
	if len(led[to]) < len(led[moved.Preferred]) {
		return nil
	}

	// A breadth-first search, in which a node is linked to the voters of the partitions that it leads.
	chains := map[fsm.NodeID][]table.TargetChange{to: nil}
	for queue := []fsm.NodeID{to}; len(queue) > 0; queue = queue[1:] {
		from := queue[0]
		for _, row := range led[from] {
			for _, t := range row.Target {
				next := t.Replica.Node
				if _, reached := chains[next]; reached || !t.Voter {
					continue
				}
				change, _ := withPreferred(row, next)
				chains[next] = append(slices.Clone(chains[from]), change)
				queue = append(queue, next)
			}
		}
	}
	return chains[moved.Preferred]
}

// awaitLeader waits until a node leads a partition, or is no longer its preferred leader.
func (s *Service) awaitLeader(ctx context.Context, p fsm.PartitionID, to fsm.NodeID) (overridden bool, err error) {
	for attempt := 0; ; attempt++ {
		v, err := s.View(ctx)
		if err == nil && int(p) < len(v.Partitions) && v.Partitions[p].Leader == to {
			return false, nil
		}
		if row, _ := s.meta.State().Partition(p); row.Preferred != to {
			return true, fsm.Errorf(fsm.Conflict,
				"rebalancing changed the preferred leader of partition %d from node %s to %s", p, to, row.Preferred)
		}
		if !delay.Backoff(ctx, 4+attempt) {
			return false, fsm.Errorf(fsm.OutcomeUnknown,
				"node %s is now the preferred leader of partition %d, but does not lead yet: it takes over once it "+
					"has caught up and is stable", to, p)
		}
	}
}

package placement

import (
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// ReusableReplicas returns, for the nodes that a change adds to a row, the replicas that those
// nodes still have as live members of the group from an earlier assignment. Reusing one avoids a
// copy. Under a new name the old replica would have to be removed first, and the group would lack
// a voter until the copy completes.
func ReusableReplicas(row table.Partition, c table.TargetChange, members []Member) (reusable []fsm.Replica) {
	for _, desired := range c.Target {
		if row.HasTarget(desired.Node) {
			continue
		}

		var newest fsm.Replica
		for _, m := range members {
			usable := m.Replica.Node == desired.Node && m.Alive && !row.Fenced(m.Replica)
			if usable && m.Replica.Incarnation > newest.Incarnation {
				newest = m.Replica
			}
		}
		if !newest.IsZero() {
			reusable = append(reusable, newest)
		}
	}
	return reusable
}

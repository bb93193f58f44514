// Package controller is the state machine of the controller, the Raft group that includes every node. It
// holds what all nodes must agree on: the members, the partition table, the hunt catalog, tokens, the
// snapshot registry, the backup catalog and the cluster settings.
//
// A [Machine] applies log entries, each an encoded [Command], and publishes an immutable [State]
// after every change. Readers query the State without locks:
//
//	st := m.State()
//	row, _ := st.Partition(st.PartitionOf(st.SlotOf(hunt, team)))
//
// A State is consistent: its table, members and hunts all reflect the same log index.
//
// The machine makes no plans. It validates what a node has proposed, allocates the numbers that must never
// repeat, and stores the result. Nodes then act on the new State.
//
// # The partition table
//
// Teams are hashed to slots, and each partition is a Raft group that owns a range of slots. A [Partition] is
// one row of the table: the range, and the target, which lists the replicas that the group should have. The
// group's own leader changes its Raft configuration, step by step, until it matches the target.
//
// Two numbers protect the table from stale information:
//
//   - A row's epoch increases with every change of the row. A change of the target names the epoch from which
//     it was planned, and is rejected if the row has changed since.
//   - A replica is identified by its node and an incarnation, which is never allocated twice. Raft relies on
//     a voter to remember its votes and entries, so a replica that has lost them must return as a different one.
//
// # After a node fails
//
//  1. The controller's leader misses the node's heartbeats and commits [NodeDown]. The table does not change:
//     each partition continues with its other voters.
//  2. If the node stays down for Settings.ReassignAfter, the leader plans targets without it and commits
//     [SetTargets]. The new replicas get new incarnations.
//  3. The leader of each affected partition adds the new replica and removes the old one.
//
// Step 3 needs the partition's quorum. If that is permanently lost, an operator must accept the loss of data
// with [Recover] or [Recreate]. [Resume] does the same for the controller itself.
//
// # Splits
//
// A split moves the upper slots of a partition to a new one. It begins in the log of the parent, and takes two
// commands here, [PublishSplit] and [FinishSplit]. split.go lists all of its steps.
//
// See DESIGN.md for the design decisions and their costs.
package controller

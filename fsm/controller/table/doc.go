// Package table is the part of the controller's state that describes the cluster itself: the members, the partition
// table, and what is needed to operate them, such as the keys and the feature level. It does not know what the
// partitions store, and the linter keeps it so.
//
// The controller's leader decides from the members' heartbeats what must change, and proposes a [Command]. This
// package only validates the command against the current [Table], and stores the result.
//
// # The partition table
//
// Data is hashed to slots, and each partition is a Raft group that serves a range of slots. A [Partition] is one row
// of the table: the range, and the target, which lists the replicas that the group should have. The group's own
// leader changes its Raft configuration, step by step, until it matches the target.
//
// Two numbers protect the table from stale information:
//
//   - A row's epoch increases with every change of the row. A change of the target names the epoch from which it was
//     planned, and is rejected if the row has changed since.
//   - A replica is identified by its node and an incarnation, which is never allocated twice. Raft relies on a voter
//     to remember its votes and entries, so a replica that has lost them must return under a new incarnation.
//
// # After a node fails
//
//  1. The controller's leader misses the node's heartbeats and commits [NodeDown]. No row changes: each partition
//     continues with its other voters.
//  2. If the node stays down for Settings.ReassignAfter, the leader plans targets without it and commits
//     [SetTargets]. The new replicas get new incarnations.
//  3. The leader of each affected partition adds the new replica and removes the old replica.
//
// Step 3 needs the partition's quorum. If that is permanently lost, an operator must accept the loss of data with
// [Recover] or [Recreate]. [Resume] does the same for the controller itself.
//
// # Splits
//
// A split moves the upper slots of a partition to a new partition. It begins in the log of the parent, and takes two
// commands here, [PublishSplit] and [FinishSplit]. split.go lists all of its steps.
package table

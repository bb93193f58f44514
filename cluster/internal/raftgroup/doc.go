// Package raftgroup connects Cairn's state machines to hashicorp/raft. A [Group] is this node's
// replica of one Raft group.
//
//	commands, reads               peers
//	       |                        |
//	    [Queue]                [Transport] <--- [Link] (shared by all groups)
//	       |                        |
//	    [Pacer] (node-wide)         |
//	       v                        v
//	                   raft.Raft
//	       |                        |
//	   [Machine]              store (one fsync for all groups)
//
// hashicorp/raft has no multi-group mode, so each group has its own raft.Raft. The groups share
// the connections and the write-ahead log.
//
// A leader replicates entries in parallel with its own disk write; see asyncLog. Under load it
// batches the appends to the follower that the quorum does not need; see deferral. Linearizable
// reads append nothing: they use [Group.ReadIndex], or wait for an entry that commands need anyway (see
// [Queue]). The controller has a replica on every node, so its non-voters get their entries in batches
// (see [Group.Deliver]).
//
// Raft assumes that a disk never loses what it has acknowledged. watermark.go, terms.go and divergence.go detect a disk
// that has lost entries, such as an older copy of a data directory.
//
// # Changes of leader
//
// Raft's own timeouts are long (see [Timing]), so they are only the last resort. A leader normally
// changes in one of two faster ways, both in leadership.go:
//
//   - The leader has failed. The node learns of it first, from a refused connection or from the
//     controller's failure detector, and calls [Group.Campaign] on one follower.
//   - The leader is alive but should not lead. The node calls [Group.TransferTo] on it.
//
// Either way the result is an ordinary Raft election, so a wrong decision cannot lose an entry.
// [Config.OnLeader] reports the outcome. A leader that lacks CPU time keeps its lease longer, and campaigns at once if
// it loses the lease anyway; see heartbeat.go.
//
// # Workarounds for hashicorp/raft v1.8.0
//
// Each of these has a test. Issue numbers refer to the library's tracker.
//
//   - The heartbeat fast path runs outside the main loop and can lose acknowledged
//     entries (issue 695). Transport ignores SetHeartbeatHandler.
//   - Pipelining is unsafe (issues 611 and 612) and is disabled. One AppendEntries
//     is in flight per follower, and batches grow with load instead.
//   - Exponential backoff delays replication to a recovered follower by up to ten
//     seconds. Transport retries internally while the node is unreachable or has
//     not opened the replica.
//   - RestoreCommittedLogs skips configuration entries, so a restarted voter can
//     neither vote nor lead, and it deadlocks on more entries than its queue holds.
//     It is not used.
//   - A future never completes if its entry is committed but not applied at
//     shutdown. Group.await ends the wait with an unknown outcome.
//   - GetConfiguration omits the index, so an uncommitted configuration looks
//     committed. configTracker derives the index and the commit status from the log.
//   - A vote is persisted in two writes. After a crash between them, the vote can go
//     to a candidate whose log was never checked (issue 661). See voteStore.
//   - A bootstrap also takes two writes. After a crash between them, the group can
//     never elect a leader. See undoPartialBootstrap.
//   - A follower looks for the previous entry only in its log. If that entry was
//     compacted, it rejects a valid AppendEntries and receives the same snapshot
//     repeatedly. See Transport.handleAppend.
//   - A follower installs a snapshot older than its state, even if the entries after
//     that snapshot were compacted. See Transport.restore.
//   - After installing a snapshot, a follower keeps conflicting entries that precede
//     it. See applier.dropConflictingPrefix.
//   - A follower commits up to the leader's commit index even beyond the appended
//     entries, where its log may diverge. Transport caps the index.
//   - A leader counts a rejected heartbeat as contact for its lease. See errStaleTerm.
package raftgroup

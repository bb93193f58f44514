// Package raftgroup is the glue between Cairn's state machines and hashicorp/raft:
// one [Group] is this node's replica of one Raft group.
//
//	submissions, reads            peers
//	       |                        |
//	    [Queue]                [Transport] <--- link (one connection a node pair,
//	       | one entry in flight    |                shared by all groups)
//	    [Pacer] (waves, node-wide)  |
//	       v                        v
//	                   raft.Raft
//	       |                        |
//	  machine (fsm)          store (one sync for all groups)
//
// hashicorp/raft knows only single groups: each group is a raft.Raft of its own,
// while the connection and the disk are shared.
//
// Thirteen of the library's traps are closed here, each with a test:
//
//   - Heartbeats are never handled beside the main loop (its issue 695 loses
//     acknowledged entries that way): Transport ignores SetHeartbeatHandler.
//   - Pipelining is refused (its issues 611 and 612): one append is under way to
//     a follower at a time, and batches grow instead.
//   - A follower that was unreachable for long would be left alone for up to ten
//     seconds after its return (exponential backoff): an append to a node that
//     cannot be reached, or has yet to open the replica, waits inside the transport.
//   - Committed entries are not restored before the start (RestoreCommittedLogs of
//     v1.8.0): it skips configuration entries among them, so that a restarted
//     voter knows no peers and can neither vote nor lead, and it blocks for ever
//     on more entries than its queue holds.
//   - A proposal whose entry was committed but not yet applied when the replica
//     stops is never answered: Close ends the wait (see await), as unknown.
//   - GetConfiguration does not tell the index of a configuration: one that may yet be
//     taken back looks as if it were committed. We watch the log, see configs.
//   - A vote is written in two steps, and a crash between them can give it to another
//     candidate whose log was never looked at (its issue 661): see votes.
//   - So is a bootstrap, and a crash between them leaves a group that can never have a
//     leader: see undoHalfBootstrap.
//   - A follower looks for the entry before an append in its log only. If that begins behind
//     it, because of a snapshot, it refuses what it has, or what follows on it, and is sent
//     the snapshot again and again: see Transport.take.
//   - It goes back to a snapshot older than what it has, though its log may begin behind that:
//     see Transport.restore.
//   - It keeps what its log has up to a snapshot that it was sent, also what is of another
//     leader's history: see forget.
//   - It commits whatever it has up to the leader's commit index, also what lies behind the
//     append and may be another leader's: Transport lowers that index.
//   - A leader takes a follower's refusal of a heartbeat for a sign that it still leads: see
//     errReplaced.
//
// A leader sends entries while its own disk writes them, see aheadLog.
//
// Reads never use VerifyLeader, which counts acknowledgements of messages sent
// before the call: they ride the log, see [Queue].
package raftgroup

// Package live pushes a hunt's changes to the phones, consoles and screens that are connected to this node. DESIGN.md
// explains the decisions and their costs.
//
// # Hub, mailboxes and streams
//
//	partitions: teams, notices ──> dispatch ───────┐             ┌─> mailbox ─> Stream.Poll ──────> Sink
//	controller: edits ───────────> followCatalog ──┼─> the Hub ──┤
//	aggregator: leaderboards ────> followBoard ────┘             └─> mailbox ─> StateStream.Poll ─> StateSink
//
// A node has one [Hub]. It follows the three sources on the left once, however many clients are connected.
//
// Each connection has a stream. The part of a stream that the hub knows is its subscriber, which holds the caller's
// session and a mailbox. The hub must never wait for a slow client, so it only leaves what is new in the mailbox, which
// is bounded, and signals the stream's Ready channel. Edits, notices and leaderboards are the same for all streams of a
// hunt. The hub does not copy them into mailboxes: it only signals Ready, and each stream looks at the shared value.
//
// A stream has no goroutine. After Ready, the connection calls Poll, which empties the mailbox and writes to a sink.
// There are two kinds of stream:
//
//   - An event stream ([Stream]) reports each event separately, to any reader of a hunt. It serves server-sent events.
//   - A state stream ([StateStream]) keeps a client's copy of one team's whole state current, by sending what differs.
//     It serves the player app's WebSocket and long poll. Each long poll is a new stream, which learns from the
//     client's version what the client lacks.
//
// # Missed changes
//
// A team's timeline is the list of its events as the team sees them, numbered from 1. A tail is a range of that list.
// When a team plays, its partition reports a delta, which says what has changed. The hub pushes the delta to the
// mailboxes of state streams, and the delta's timeline entry to the mailboxes of event streams. After any other change,
// the hub reads the new tail for the event streams, and the state streams read their team.
//
// A push is only an optimization: the partitions and the catalog are the source of truth. Pushes are lost if a mailbox
// overflows, or if the node's subscription reports a gap, which means that it may have missed changes (after a leader
// change, for example). The stream then notices that the pushed entries do not continue its client's timeline, and
// reads the partition itself. For the same reason a client can resume on any node. Only the submissions and inbox
// changes of all teams, which staff receive, cannot be read again from a position. If some of these events are lost,
// or a hunt has too many of them (staff.go), the client is told to reload.
//
// # Locks
//
// Hub.mu is taken before mailbox.mu. Neither lock is held during a read of a partition or a call of a sink. A stream
// holds watchedTeam.patching while it makes or applies a patch, and takes neither Hub.mu nor mailbox.mu meanwhile.
package live

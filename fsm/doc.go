// Package fsm and its subpackages hold the replicated state machines and the rules of the game. This package has what
// they share: identifiers, the slot function, time and error kinds.
//
// [cairn/fsm/controller] holds the partition table and the hunt catalog. [cairn/fsm/partition] holds the teams and
// submissions of a range of slots, to which [cairn/fsm/game] applies the rules. All use the encoding of
// [cairn/fsm/wire].
//
// Every state machine is deterministic: the result of Apply depends only on the state and the command. Apply reads no
// clock, random source, file or socket, and no Unicode table, because Unicode tables change between Go releases. It
// never iterates over a map where the order could affect a result. Time is a field of the command, set once by the
// leader before it proposes.
//
// A command that violates a rule is rejected identically on every replica: the state is unchanged
// and the result carries an [*Error]. A command that cannot be decoded, or whose kind is unknown,
// means that the replica is older than the cluster or that its log is corrupt, so Apply returns an
// error that stops the replica. A violated invariant panics.
//
// The REST API's Go client exposes the id types, [Time], [Error], [Kind], [KindOf], [Reason] and
// [ReasonOf], so those are stable for other programs. The rest of this package and all subpackages may
// change in any release.
package fsm

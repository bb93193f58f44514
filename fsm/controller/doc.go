// Package controller is the state machine of the controller, the Raft group that includes every node. It holds what
// all nodes must agree on, in two parts:
//
//   - Package [cairn/fsm/controller/table] describes the cluster: its members, and where each partition's replicas
//     belong. It is the center of the design, so read it first.
//   - Package [cairn/fsm/controller/catalog] has the hunts, their owners, and the staff's tokens.
//
// This package joins the parts into one machine with one log and one snapshot. It also has the few commands that
// change both parts: [Bootstrap], [AddMember] and [AdmitMember] involve tokens, and [Audited] records who proposed
// any other command.
//
// A [Machine] applies log entries, each an encoded [Command], and publishes an immutable [State] after every change.
// Readers query the State without locks. Both of its parts reflect the same log index:
//
//	st := m.State()
//	slot := st.SlotOf(hunt, team)                // from the catalog
//	row, _ := st.Partition(st.PartitionOf(slot)) // from the table
//
// The machine makes no plans. It validates what a node has proposed, allocates the numbers that must never repeat,
// and stores the result. Nodes then act on the new State.
//
// See DESIGN.md for the design decisions and their costs.
package controller

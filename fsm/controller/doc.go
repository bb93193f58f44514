// Package controller is the state machine of the controller group, which includes every node. It
// holds the members, the partition table, the hunt catalog, tokens, the snapshot registry, the
// backup catalog and the cluster settings.
//
// A [Machine] applies log entries, each an encoded [Command], and publishes an immutable [State]
// after every change. Readers query the State without locks:
//
//	st := m.State()
//	row, _ := st.Partition(st.PartitionOf(st.SlotOf(hunt, team)))
//
// A State is consistent: its table, members and hunts all reflect the same log index.
//
// See DESIGN.md for the design decisions and their costs.
package controller

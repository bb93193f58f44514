package compiled

import (
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/rules"
)

// PartitionsBudget returns the part of a hunt's budget that its partitions may fill with teams. The rest is for the
// notices, and for the ReservedBytes.
func PartitionsBudget(entry *catalog.Hunt, reserved int) int64 {
	return max(entry.Budget-entry.NoticeBudget()-int64(reserved), 1)
}

// ReservedBytes returns the part of a hunt's budget that is set aside for its stored document, and for the ledgers of
// its prizes.
func ReservedBytes(documentSize int, r *rules.Hunt) int {
	bytes := documentSize
	for _, p := range r.Prizes {
		bytes += rules.WinnerMemory * int(p.Count)
	}
	return bytes
}

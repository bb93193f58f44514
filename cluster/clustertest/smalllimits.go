package clustertest

import "fmt"

// SmallLimits lowers the limits of what outlives a hunt: the records of a pool of the audit log, and the deleted hunts
// that a partition remembers. A test of memory use would take days to reach the real limits.
func SmallLimits(auditRecords, deletedHunts int) []Change {
	return []Change{
		{File: "fsm/audit/log.go", Old: "p.records > MaxPool", New: fmt.Sprint("p.records > ", auditRecords)},
		{File: "fsm/partition/machine.go", Old: "maxDeleted = 4096", New: fmt.Sprint("maxDeleted = ", deletedHunts)},
	}
}

package clustertest

import "cairn/cluster/internal/placement"

// The size at which a partition splits, for tests and benchmarks of real processes.
const (
	SplitBytes = placement.MaxBytes
	SplitTeams = placement.MaxTeams
)

package placement

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
)

// upcomingRate is the load that is expected of an upcoming hunt, in operations per second. It is that of a lively
// class, and only relates such hunts to the measured rates.
const upcomingRate = 5

// Homes returns the partitions that should take a new hunt, the best first; see catalog.CreateHunt.Homes.
//
// rate is each partition's operations per second, and upcoming is controller.State.Upcoming. Both may be shorter
// than the table. A partition ranks by its expected load plus that of all partitions with the same preferred leader.
// Partitions of equal rank take turns, or a quiet cluster would keep all of its hunts in the first. created is the
// number of hunts so far.
//
// The result is the better half of the table and one more. It leaves out the busiest partitions, so that an
// organizer cannot aim at a hunt that is being played. Yet it is long enough to spread a burst of new hunts, and the
// hunts of one organizer.
func Homes(table []table.Partition, rate []float64, upcoming []int, created uint64) []fsm.PartitionID {
	load := make([]float64, len(table))
	copy(load, rate)
	nodeLoad := map[fsm.NodeID]float64{}
	ids := make([]fsm.PartitionID, len(table))
	for i, row := range table {
		if i < len(upcoming) {
			load[i] += upcomingRate * float64(upcoming[i])
		}
		nodeLoad[row.Preferred] += load[i]
		ids[i] = row.ID
	}

	turn := created % uint64(max(len(ids), 1))
	ids = slices.Concat(ids[turn:], ids[:turn])

	rank := func(id fsm.PartitionID) float64 { return load[id] + nodeLoad[table[id].Preferred] }
	slices.SortStableFunc(ids, func(a, b fsm.PartitionID) int { return cmp.Compare(rank(a), rank(b)) })
	return ids[:min(len(ids), len(ids)/2+1, catalog.MaxHomes)]
}

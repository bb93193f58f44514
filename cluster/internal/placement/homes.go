package placement

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
)

// upcomingRate is the load that is expected of an upcoming hunt, in operations per second. It is the load of a lively
// school class, and serves only to make upcoming hunts comparable with the measured rates.
const upcomingRate = 5

// The controller's leader exchanges heartbeats with every node, which counts as controllerRate operations per second
// for each. That matters in more than a smallCluster. The leader of a hunt's home also has work for every node, so the
// two should not be the same.
const controllerRate, smallCluster = 2, 12

// Homes returns the partitions that should hold a new hunt's first teams, the best first; see catalog.CreateHunt.Homes.
//
// rate is each partition's operations per second, and upcoming is the number of tenants with a hunt there that will
// probably be played soon (see controller.State.Upcoming). Both may be shorter than the table. A partition ranks by its
// expected load plus the expected load of all partitions with the same preferred leader. Partitions of equal rank take
// turns, or a quiet cluster would keep all of its hunts in the first partition. created, the number of hunts so far,
// decides whose turn it is. controller is the node that leads the controller.
//
// The result is the better half of the table plus one partition, up to catalog.MaxHomes. It leaves out the busiest
// partitions, so that an organizer cannot place new hunts next to a hunt that is being played. Yet it is long enough to
// spread a burst of new hunts, and the hunts of one organizer.
func Homes(
	table []table.Partition, rate []float64, upcoming []int, created uint64, controller fsm.NodeID,
) []fsm.PartitionID {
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

	if nodes := len(nodeLoad); nodes > smallCluster {
		nodeLoad[controller] += controllerRate * float64(nodes)
	}

	turn := created % uint64(max(len(ids), 1))
	ids = slices.Concat(ids[turn:], ids[:turn])

	rank := func(id fsm.PartitionID) float64 { return load[id] + nodeLoad[table[id].Preferred] }
	slices.SortStableFunc(ids, func(a, b fsm.PartitionID) int { return cmp.Compare(rank(a), rank(b)) })
	return ids[:min(len(ids), len(ids)/2+1, catalog.MaxHomes)]
}

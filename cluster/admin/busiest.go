package admin

import (
	"slices"

	"cairn/cluster/internal/heartbeat"
	"cairn/fsm"
)

// minBusyRate is the rate, in operations per second, below which a hunt or an owner is not listed. Occasional
// requests would otherwise fill the lists, and create a series of the metrics for every hunt.
const minBusyRate = 5

// Busiest lists the hunts and the owners with the most operations in the last few seconds, the busiest first.
// Each list has at most heartbeat.MaxBusiest elements.
type Busiest struct{ Hunts, Owners []Usage }

// Usage is the load of a hunt or an owner. It is estimated from samples, and omits the partitions in which
// heartbeat.MaxBusiest others are busier.
type Usage struct {
	ID    string
	Rate  float64      // operations per second; see heartbeat.Operation
	Nodes []fsm.NodeID // the leaders that do the work, sorted
}

// BusiestOf adds up the reports of the partitions' leaders.
func BusiestOf(leaders []heartbeat.Replica) Busiest {
	return Busiest{
		Hunts:  sumUsage(leaders, func(b heartbeat.Busiest) []heartbeat.Usage { return b.Hunts }),
		Owners: sumUsage(leaders, func(b heartbeat.Busiest) []heartbeat.Usage { return b.Owners }),
	}
}

func sumUsage(leaders []heartbeat.Replica, list func(heartbeat.Busiest) []heartbeat.Usage) (out []Usage) {
	rates := map[string]float64{}
	nodes := map[string][]fsm.NodeID{}
	for _, leader := range leaders {
		for _, u := range list(leader.Busiest) {
			rates[u.ID] += u.Rate
			nodes[u.ID] = append(nodes[u.ID], leader.Replica.Node)
		}
	}

	for _, u := range heartbeat.Top(rates) {
		if u.Rate >= minBusyRate {
			slices.Sort(nodes[u.ID])
			out = append(out, Usage{ID: u.ID, Rate: u.Rate, Nodes: slices.Compact(nodes[u.ID])})
		}
	}
	return out
}

package cluster

import (
	"encoding/hex"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/placement"
	"cairn/fsm/controller/catalog"
)

// chooseHomes fills in the partitions that should take a new hunt. Rates are not replicated state, so they enter
// the controller's log only as this choice.
func (m *metadata) chooseHomes(cmd *catalog.CreateHunt) {
	st := m.State()
	var rates []float64
	for _, rate := range m.rates() {
		rates = append(rates, float64(rate))
	}

	// A hunt that is scheduled for next month will compete with the hunts of that day.
	upcoming := st.Upcoming(max(m.Now(), cmd.Listing.Starts))
	cmd.HomesAt = st.NextHunt()
	cmd.Homes = placement.Homes(st.Partitions(), rates, upcoming, uint64(cmd.HomesAt-1))
}

// busiest returns the busiest hunts and owners of the partitions that this node leads.
func (n *Node) busiest() admin.Busiest {
	var leaders []heartbeat.Replica
	for _, r := range n.heartbeats.Last().Replicas {
		if r.Leads {
			leaders = append(leaders, r)
		}
	}
	return admin.BusiestOf(leaders)
}

// CountGuess adds a guess that got its verdict after took to the cluster's history. It takes no lock.
func (n *Node) CountGuess(took time.Duration) { n.history.CountGuess(took) }

// CountFailedGuess adds a guess that the cluster could not serve to its history. It takes no lock.
func (n *Node) CountFailedGuess() { n.history.CountFailure() }

// MetricLabel returns what stands for the id of a hunt or an owner in metrics. These may be served without
// authentication, and the id of an unlisted hunt is all that it takes to open its page. The label is a keyed hash,
// so that a guessed id cannot be confirmed either.
func (n *Node) MetricLabel(id string) string {
	const size = 4 // bytes; only the few busiest need to differ
	return hex.EncodeToString(n.auth.KeyedHash([]byte("\x00metric label\x00" + id))[:size])
}

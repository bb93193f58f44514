package cluster

import (
	"context"
	"strconv"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/admission"
	"cairn/cluster/backup"
	"cairn/cluster/condition"
	"cairn/cluster/internal/blobs"
	"cairn/cluster/internal/health"
	"cairn/cluster/internal/heartbeat"
	"cairn/fsm/controller/table"
)

// NodeStates lists the label values of Gauges.Nodes.
var NodeStates = []string{
	admin.StatusAlive, admin.StatusSuspect, admin.StatusDown, admin.StatusDraining, admin.StatusLeft,
}

// Gauges is a snapshot of a node's state, for metrics.
type Gauges struct {
	Replicas          []ReplicaGauges
	ControllerContact time.Duration // since the last contact with the controller's leader
	Partitions        int           // of the cluster
	WantReplicas      int           // per partition, given enough nodes
	TableVersion      uint64
	Nodes             map[string]int // members by state, with a key for each of NodeStates
	ClockOffset       time.Duration  // how far this node's clock is ahead of the controller leader's
	HuntsAhead        int            // hunts whose log time in a local replica is ahead of the clock
	HuntsLoaded       int            // hunts that a local replica has in memory
	HuntsQuarantined  []string       // the first few hunts that a local replica has quarantined, by MetricLabel
	HuntLoads         uint64         // hunts that this node has loaded as a leader since startup
	Messages, Bytes   uint64         // sent to other nodes since startup
	Writes            uint64         // socket writes since startup
	Heartbeats, Lost  uint64         // heartbeats with and without a response since startup
	Certificate       time.Time      // expiry of the node's certificate
	Admission         admission.Stats
	Blobs             blobs.Stats
	Backups           backup.Stats
	CutOff            int             // members whose circuit breaker is open
	Free              uint64          // bytes available on the data directory's disk; 0 if unknown
	StoreFailing      map[string]bool // by ExternalStore.Use
	ForeignPeers      bool            // nodes of another cluster were seen recently
	LostWrites        int             // groups that have continued without writes which this node keeps in quarantine/
	// HuntRates and OwnerRates are the operations per second of the busiest hunts and owners in the partitions
	// that this node leads, by Node.MetricLabel.
	HuntRates, OwnerRates map[string]float64
}

// ReplicaGauges describes one local replica.
type ReplicaGauges struct {
	Partition, Group string
	Leads            bool
	Applied          uint64
	Depth            int
	Contact          time.Duration // since the last contact with its leader, or since it was opened
}

// Gauges returns the current values.
func (n *Node) Gauges() Gauges {
	p := n.parts
	st := p.Meta.State()
	g := Gauges{
		ControllerContact: p.Meta.Raft().SinceLeaderContact(),
		Partitions:        len(st.Partitions()),
		TableVersion:      st.TableVersion(),
		Nodes:             map[string]int{},
		WantReplicas:      st.Replicas(),
	}
	g.ClockOffset, _ = p.Heartbeats.ClockOffset()
	g.HuntsAhead = len(p.logTimes.hunts())
	g.HuntsLoaded = p.Replicas.LoadedHunts()
	g.HuntLoads = p.Replicas.HuntLoads()
	g.Messages, g.Bytes = p.Link.Sent()
	g.Writes = p.Link.Writes()
	g.Certificate = p.Certs.Expires()
	g.Heartbeats, g.Lost = p.Heartbeats.Counts()
	g.Admission = p.Scheduler.Stats()
	g.CutOff = p.Router.Breakers().Count()
	g.Blobs = p.Blobs.Stats()
	g.Backups = p.Backups.Stats()
	g.Free, _ = p.Config.Dir.Free()

	g.StoreFailing = map[string]bool{}
	for _, s := range p.stores.results() {
		g.StoreFailing[s.Use] = s.Error != ""
	}
	g.ForeignPeers = len(p.foreign.Warnings()) > 0
	if lost := p.imageMonitor.diverged.Load(); lost != nil {
		g.LostWrites = len(lost.groups)
	}

	for _, id := range p.Replicas.QuarantinedHunts() {
		g.HuntsQuarantined = append(g.HuntsQuarantined, n.MetricLabel(string(id)))
	}

	busiest := n.busiest()
	g.HuntRates = n.ratesByLabel(busiest.Hunts)
	g.OwnerRates = n.ratesByLabel(busiest.Owners)

	for _, s := range NodeStates {
		g.Nodes[s] = 0
	}
	for _, m := range st.Members() {
		// Only the controller's leader runs the failure detector, so no other node counts suspects.
		switch detected, known := p.Coordinator.NodeState(m.ID); {
		case known && m.State == table.Alive && detected != health.Alive:
			g.Nodes[admin.StatusSuspect]++
		case m.State == table.Alive && m.AdminState != table.Serving:
			g.Nodes[admin.StatusDraining]++
		default:
			g.Nodes[m.State.String()]++
		}
	}

	for _, r := range p.Replicas.All() {
		g.Replicas = append(g.Replicas, ReplicaGauges{
			Partition: strconv.Itoa(int(r.ID())),
			Group:     r.Raft().Name(),
			Leads:     r.Raft().Leads(),
			Applied:   r.Raft().Applied(),
			Depth:     r.Queue().Depth(),
			Contact:   r.Raft().SinceLeaderContact(),
		})
	}
	return g
}

// cutOffAfter is the time without a leader after which a node no longer trusts its state. It exceeds an election.
const cutOffAfter = 10 * time.Second

// Conditions returns the codes of the conditions that hold, for metrics. It may block for admin.ViewTimeout.
//
// The controller's leader reports all that the status shows. Other nodes report only their own, so a scrape causes no
// call between nodes. A node that is starting or cut off has old state, which could cause a false alert.
func (n *Node) Conditions() map[string]bool {
	p := n.parts
	if p.Meta.Raft().SinceLeaderContact() > cutOffAfter {
		return map[string]bool{condition.ControllerUnreachable.Code: true}
	} else if !p.Meta.Synced() {
		return nil
	}

	warnings := p.warnings.all()
	if p.Meta.Raft().Leads() {
		ctx, cancel := context.WithTimeout(n.ctx, admin.ViewTimeout)
		defer cancel()
		if v, err := p.Admin.LeaderView(ctx); err == nil {
			warnings = append(warnings, v.Warnings...)
		}
	}

	holds := map[string]bool{}
	for _, w := range warnings {
		holds[w.Code] = true
	}
	return holds
}

func (n *Node) ratesByLabel(list []admin.Usage) map[string]float64 {
	rates := map[string]float64{}
	for _, u := range list {
		rates[n.MetricLabel(u.ID)] += u.Rate
	}
	return rates
}

// busiest returns the busiest hunts and owners of the partitions that this node leads.
func (n *Node) busiest() admin.Busiest {
	var leaders []heartbeat.Replica
	for _, r := range n.parts.Heartbeats.Last().Replicas {
		if r.Leads {
			leaders = append(leaders, r)
		}
	}
	return admin.BusiestOf(leaders)
}

// CountGuess adds a guess that got its verdict after took to the cluster's history. It takes no lock.
func (n *Node) CountGuess(took time.Duration) { n.parts.History.CountGuess(took) }

// CountFailedGuess adds a guess that the cluster could not serve to its history. It takes no lock.
func (n *Node) CountFailedGuess() { n.parts.History.CountFailure() }

// MetricLabel returns what stands for the id of a hunt or an owner in metrics. These may be served without
// authentication, and the id of an unlisted hunt is all that it takes to open its page. The label is a keyed hash,
// so that a guessed id cannot be confirmed either.
func (n *Node) MetricLabel(id string) string { return metricLabel(n.parts.Auth, id) }

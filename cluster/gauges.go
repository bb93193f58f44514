package cluster

import (
	"strconv"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/health"
	"cairn/fsm/controller"
)

// NodeStates are the words for a member's state: a closed set of label values.
var NodeStates = []string{"alive", "suspect", "down", "draining", "left"}

// Gauges are a node's present figures, for metrics.
type Gauges struct {
	Replicas          []ReplicaGauges
	ControllerContact time.Duration // since the controller's leader was heard
	Partitions        int           // of the cluster
	TableVersion      uint64
	Nodes             map[string]int // members by state, every state present
	ClockOffset       time.Duration  // this node's clock against the controller leader's
	Messages, Bytes   uint64         // sent to other nodes so far
	Writes            uint64         // that carried them
	Heartbeats, Lost  uint64         // sent to the controller's leader so far: answered, and not
	Admission         admission.Stats
	CutOff            int    // members to which no calls are made, because they do not answer
	Free              uint64 // bytes that the data directory's disk has left; 0 if that is not known
}

// ReplicaGauges are those of one replica here.
type ReplicaGauges struct {
	Partition, Group string
	Leads            bool
	Applied          uint64
	Depth            int
	Contact          time.Duration // since its leader was heard, or it was opened
}

// Gauges reads the node's present figures.
func (n *Node) Gauges() Gauges {
	st := n.meta.State()
	g := Gauges{
		ControllerContact: n.meta.Raft().SinceLeaderContact(),
		Partitions:        len(st.Partitions()), TableVersion: st.TableVersion(),
		Nodes: map[string]int{},
	}
	g.ClockOffset, _ = n.heartbeats.ClockOffset()
	g.Messages, g.Bytes = n.link.Sent()
	g.Writes = n.link.Writes()
	g.Heartbeats, g.Lost = n.heartbeats.Counts()
	g.Admission, g.CutOff = n.scheduler.Stats(), n.router.Breakers().Count()
	g.Free, _ = n.conf.Dir.Free()
	for _, s := range NodeStates {
		g.Nodes[s] = 0
	}
	for _, m := range st.Members() {
		switch s, known := n.coordinator.NodeState(m.ID); {
		case known && m.State == controller.Alive && s != health.Alive:
			g.Nodes["suspect"]++
		case m.State == controller.Alive && m.AdminState != controller.Serving:
			g.Nodes["draining"]++
		default:
			g.Nodes[m.State.String()]++
		}
	}
	for _, r := range n.replicas.All() {
		g.Replicas = append(g.Replicas, ReplicaGauges{
			Partition: strconv.Itoa(int(r.ID())), Group: r.Raft().Name(), Leads: r.Raft().Leads(),
			Applied: r.Raft().Applied(), Depth: r.Queue().Depth(), Contact: r.Raft().SinceLeaderContact(),
		})
	}
	return g
}

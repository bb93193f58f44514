package admin

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"cairn/cluster/condition"
	"cairn/cluster/internal/health"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/placement"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/store"
)

// Values of NodeView.Status.
const (
	StatusAlive       = "alive"
	StatusSuspect     = "suspect"
	StatusDown        = "down"
	StatusDraining    = "draining" // includes leaving
	StatusLeft        = "left"
	StatusUnreachable = "unreachable" // only in a local view
)

// Values of PartitionView.State.
const (
	PartitionOK          = "ok"
	PartitionSplitting   = "splitting"   // part of a split that is due or in progress
	PartitionRebalancing = "rebalancing" // adding or moving replicas, although it has lost none
	PartitionRepairing   = "repairing"   // electing a leader, or making up for a replica that is lost or behind
	PartitionDegraded    = "degraded"    // a target replica is on a node that is not running
	PartitionQuorumLost  = "quorum_lost" // no leader can be elected
)

// View is the controller's state combined with the nodes' heartbeats.
type View struct {
	State      *controller.State
	Leader     fsm.NodeID // of the controller
	Nodes      []NodeView
	Partitions []PartitionView
	Local      *LocalView // nil unless the view was built without the controller's leader, see StaleView
	Now        fsm.Time   // this node's clock
	LogTime    fsm.Time   // the latest of the partitions that have a leader; 0 if none has
	Stores     []StoreView
	Warnings   []condition.Warning
	Busiest    Busiest

	unconfirmed error // why the table may lack a split, or nil; see heartbeat.Table.Confirm
}

// NodeView is a member with the figures of its latest heartbeat.
type NodeView struct {
	table.Member
	Status       string
	Slow         bool   // barred from leading because of its disk, CPU, link or clock
	Controller   string // its role in the controller group: leader, voter or non_voter
	HasHeartbeat bool   // whether the following fields are set
	Age          time.Duration
	CPU          float64 // cores
	Queue        int
	Wait         time.Duration // longest recent queueing delay
	Free         uint64        // bytes on its disk
	Space        store.Space
	Replicas     int
	Leading      int
	Rate         float64 // operations per second of the partitions that it leads
}

// PartitionView is a row of the partition table with the state that its leader reports.
type PartitionView struct {
	table.Partition
	Leader  fsm.NodeID
	State   string
	Members []MemberView // sorted by node; the known voters if there is no leader
	// Bytes and Teams measure its state. They are 0 if there is no leader.
	Bytes int64
	Teams int
	Rate  float64 // operations per second; 0 if there is no leader

	inSplit bool // a split is in progress
}

// MemberView is one member of a partition's Raft configuration.
type MemberView struct {
	Node     fsm.NodeID
	Voter    bool
	Applied  uint64
	CaughtUp bool
}

// View returns the cluster's status. It needs the controller's leader.
func (s *Service) View(ctx context.Context) (*View, error) {
	if err := s.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	return s.LeaderView(ctx)
}

// LeaderView is View without a read barrier, so its state is current only on the controller's leader.
func (s *Service) LeaderView(ctx context.Context) (*View, error) {
	heartbeats, err := s.Heartbeats(ctx)
	if err != nil {
		return nil, err
	}
	conf, err := s.meta.Raft().Configuration()
	if err != nil {
		return nil, err
	}

	v := &View{State: s.meta.State(), Leader: s.router.Hint(rpc.ControllerGroup)}
	if s.meta.Raft().Leads() {
		v.Leader = s.router.Self()
	}
	v.fill(conf, heartbeats, heartbeat.Up(v.State))
	s.diagnose(v, heartbeats)
	return v, nil
}

// fill adds the nodes and partitions, given the controller's configuration, the nodes'
// heartbeats, and which nodes count as up.
func (v *View) fill(conf raftgroup.Configuration, heartbeats heartbeat.Table, up map[fsm.NodeID]bool) {
	running := map[fsm.NodeID]bool{}
	for _, m := range v.State.Members() {
		node := viewNode(m, heartbeats[m.ID])
		if v.Local != nil && m.State != table.Left {
			node.Status = localStatus(m, up[m.ID])
		}
		running[m.ID] = node.running()

		server, _ := conf.Has(fsm.Replica{Node: m.ID, Incarnation: m.Incarnation})
		switch {
		case m.ID == v.Leader:
			node.Controller = "leader"
		case server.Voter:
			node.Controller = "voter"
		default:
			node.Controller = "non_voter"
		}
		v.Nodes = append(v.Nodes, node)
	}

	rows := v.State.Partitions()
	leaders := heartbeats.Leaders()
	v.Busiest = BusiestOf(slices.Collect(maps.Values(leaders)))
	splitting := heartbeat.Splitting(rows, leaders)
	for _, row := range rows {
		p := viewPartition(row, heartbeats, up)

		// Nothing is being repaired while the table still assigns a replica to a node that is down.
		notRunning := func(t table.TargetReplica) bool { return !running[t.Replica.Node] }
		isChanging := p.State == PartitionRepairing || p.State == PartitionRebalancing
		if isChanging && slices.ContainsFunc(row.Target, notRunning) {
			p.State = PartitionDegraded
		}

		p.inSplit = splitting[row.ID]
		if p.inSplit && p.State != PartitionDegraded && p.State != PartitionQuorumLost {
			p.State = PartitionSplitting
		}
		v.Partitions = append(v.Partitions, p)
	}

	// The last heartbeat of a silent node still lists the replicas that other nodes have taken over.
	for i, n := range v.Nodes {
		if !heartbeats[n.ID].Fresh() {
			v.Nodes[i].Replicas = v.replicasOn(n.ID)
		}
	}

	if v.Local != nil {
		return // nothing is split without the controller's leader
	}
	v.unconfirmed = heartbeats.Confirm(rows)

	// A script that waits for all partitions to be ok also waits for the splits that are due.
	for _, due := range placement.Splits(heartbeats.SplitView(v.State)) {
		v.Partitions[due.Partition].State = PartitionSplitting
	}
}

// replicasOn counts the partitions that have a member on a node.
func (v *View) replicasOn(node fsm.NodeID) (count int) {
	for _, p := range v.Partitions {
		if slices.ContainsFunc(p.Members, func(m MemberView) bool { return m.Node == node }) {
			count++
		}
	}
	return count
}

func (v NodeView) running() bool { return v.Status == StatusAlive || v.Status == StatusDraining }

// FailureTolerance returns how many more nodes, whichever they are, can fail before the
// controller or a partition loses its quorum. It is 0 if one has lost it already.
func (v *View) FailureTolerance() int {
	// The controller.
	running := map[fsm.NodeID]bool{}
	voters := 0
	live := 0
	for _, m := range v.Nodes {
		running[m.ID] = m.running()
		if m.Controller != "non_voter" {
			voters++
			if m.running() {
				live++
			}
		}
	}
	tolerance := live - (voters/2 + 1)

	// The partition with the smallest margin decides.
	for _, p := range v.Partitions {
		if p.State == PartitionQuorumLost {
			return 0
		}
		voters = 0
		live = 0
		for _, m := range p.Members {
			if m.Voter {
				voters++
				if running[m.Node] {
					live++
				}
			}
		}
		tolerance = min(tolerance, live-(voters/2+1))
	}
	return max(tolerance, 0)
}

func viewNode(m table.Member, h heartbeat.Received) NodeView {
	v := NodeView{
		Member:       m,
		Status:       status(m, h),
		Slow:         h.Unfit,
		HasHeartbeat: h.Message.Node != "",
		Age:          h.Age,
		Replicas:     len(h.Message.Replicas),
		Free:         h.Message.Free,
		Space:        h.Message.Space,
	}
	if !h.Fresh() { // a silent node has no known load, and has been replaced as the leader
		return v
	}

	v.CPU = h.Message.CPU
	v.Queue = h.Message.Queue
	v.Wait = h.Message.Wait
	for _, r := range h.Message.Replicas {
		if r.Leads {
			v.Leading++
			v.Rate += r.Operations()
		}
	}
	return v
}

// status refines the committed state of a live member with the failure detector's.
func status(m table.Member, h heartbeat.Received) string {
	switch {
	case m.State != table.Alive:
		return m.State.String()
	case h.Message.Node == "" || h.State != health.Alive:
		return max(h.State, health.Suspect).String()
	case m.AdminState != table.Serving:
		return StatusDraining
	}
	return StatusAlive
}

// viewPartition describes a partition from the heartbeats of its replicas.
func viewPartition(row table.Partition, heartbeats heartbeat.Table, up map[fsm.NodeID]bool) PartitionView {
	v := PartitionView{Partition: row, State: PartitionRepairing}

	// A deposed leader may not know it yet, so the highest term decides.
	var leader heartbeat.Replica
	applied := map[fsm.Replica]uint64{}
	for id, h := range heartbeats {
		for _, r := range h.Message.Replicas {
			if r.Partition != row.ID || row.Fenced(r.Replica) {
				continue
			}
			applied[r.Replica] = r.Applied
			if r.Leads && h.Fresh() && r.Term >= leader.Term {
				leader = r
				v.Leader = id
			}
		}
	}

	v.Bytes = leader.Bytes
	v.Teams = leader.Teams
	v.Rate = leader.Operations()
	caughtUp := true
	for _, m := range leader.Members {
		v.Members = append(v.Members, MemberView{m.Replica.Node, m.Voter, applied[m.Replica], m.CaughtUp})
		caughtUp = caughtUp && m.CaughtUp
	}

	if v.Leader == "" {
		voters := heartbeats.Voters(row)
		for _, r := range voters {
			v.Members = append(v.Members, MemberView{Node: r.Node, Voter: true, Applied: applied[r]})
		}
		if !heartbeats.HasQuorum(voters, up) && !heartbeats.AwaitsSeeding(row, up) {
			v.State = PartitionQuorumLost
		}
	} else if caughtUp && leader.Converged(row.Target) {
		v.State = PartitionOK
	} else if hasLostNoVoter(row, leader.Members) {
		v.State = PartitionRebalancing
	}

	slices.SortFunc(v.Members, func(a, b MemberView) int { return cmp.Compare(a.Node, b.Node) })
	return v
}

// hasLostNoVoter reports whether a partition that is changing its members tolerates as many failures as before.
func hasLostNoVoter(row table.Partition, members []heartbeat.Member) bool {
	voters := 0
	for _, m := range members {
		if m.Voter && !m.CaughtUp {
			return false
		}
		if m.Voter {
			voters++
		}
	}

	// A partition begins with one voter. It also has only one after an unsafe recovery, which is a repair.
	isGrowing := voters == 1 && row.Base == 0
	return isGrowing || voters >= len(heartbeat.TargetVoters(row))
}

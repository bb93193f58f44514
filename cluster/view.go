package cluster

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"cairn/cluster/health"
	"cairn/cluster/heartbeat"
	"cairn/cluster/raftgroup"
	"cairn/cluster/rpc"
	"cairn/cluster/transport"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// View is the cluster at a glance, as the controller's leader sees it.
type View struct {
	State      *controller.State
	Leader     fsm.NodeID // of the controller
	Nodes      []NodeView
	Partitions []PartitionView
	Local      *LocalView // nil unless the view was built without the controller's leader, see StaleView
}

// NodeView is a member with what it last told.
type NodeView struct {
	controller.Member
	Status     string // alive, suspect, down, draining, left; unreachable in a local view
	Slow       bool   // it leads nothing because its disk, CPU or clock is not fit
	Controller string // leader, voter, non_voter
	Heard      bool   // whether the rest is known
	Age        time.Duration
	CPU        float64 // cores
	Queue      int
	Wait       time.Duration // the longest that a command queued of late
	Replicas   int
	Leading    int
}

// PartitionView is a row of the table with what its leader told.
type PartitionView struct {
	controller.Partition
	Leader  fsm.NodeID
	State   string // ok, repairing, degraded, quorum_lost
	Members []MemberView
}

// quorumLost is the state of a partition most of whose voters are down: nobody can lead it.
const quorumLost = "quorum_lost"

// MemberView is one member of a group's configuration.
type MemberView struct {
	Node     fsm.NodeID
	Voter    bool
	Applied  uint64
	CaughtUp bool
}

// View collects the cluster's state. It needs the controller's leader.
func (n *Node) View(ctx context.Context) (*View, error) {
	if err := n.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	heard, err := n.reports.view(ctx)
	if err != nil {
		return nil, rpc.ReadError(err)
	}
	conf, err := n.meta.Raft().Configuration()
	if err != nil {
		return nil, err
	}
	v := &View{State: n.meta.State(), Leader: n.router.Hint(rpc.ControllerGroup)}
	if n.meta.Raft().Leads() {
		v.Leader = n.id.Node
	}
	v.fill(conf, heard, heartbeat.Up(v.State))
	return v, nil
}

// fill adds the nodes and partitions, given the controller's configuration, the nodes'
// reports, and which nodes count as up.
func (v *View) fill(conf raftgroup.Configuration, heard heartbeat.Table, up map[fsm.NodeID]bool) {
	running := map[fsm.NodeID]bool{}
	for _, m := range v.State.Members() {
		nv := viewNode(m, heard[m.ID])
		if v.Local != nil && m.State != controller.Left {
			nv.Status = localStatus(m, up[m.ID])
		}
		running[m.ID] = nv.running()
		s, _ := conf.Has(fsm.Replica{Node: m.ID, Incarnation: m.Incarnation})
		switch {
		case m.ID == v.Leader:
			nv.Controller = "leader"
		case s.Voter:
			nv.Controller = "voter"
		default:
			nv.Controller = "non_voter"
		}
		v.Nodes = append(v.Nodes, nv)
	}
	for _, row := range v.State.Partitions() {
		p := viewPartition(row, heard, up)
		// Nothing is copied while the table still assigns a replica to a node that is down.
		if p.State == "repairing" && slices.ContainsFunc(row.Target, func(t controller.TargetReplica) bool { return !running[t.Replica.Node] }) {
			p.State = "degraded"
		}
		v.Partitions = append(v.Partitions, p)
	}
}

func (v NodeView) running() bool { return v.Status == "alive" || v.Status == "draining" }

// FailureTolerance returns how many more nodes, whichever they are, can fail before the
// controller or a partition loses its quorum. It is 0 if one has lost it already.
func (v *View) FailureTolerance() int {
	running := map[fsm.NodeID]bool{}
	voters, live := 0, 0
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
	for _, p := range v.Partitions {
		if p.State == quorumLost {
			return 0
		}
		voters, live = 0, 0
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

// viewNode joins a member with its last report.
func viewNode(m controller.Member, h heartbeat.Received) NodeView {
	v := NodeView{Member: m, Heard: h.Message.Node != "", Age: h.Age, Slow: h.Unfit}
	v.CPU, v.Queue, v.Wait, v.Replicas = h.Message.CPU, h.Message.Queue, h.Message.Wait, len(h.Message.Replicas)
	for _, r := range h.Message.Replicas {
		if r.Leads && h.Age < heartbeat.MaxAge { // else others lead by now
			v.Leading++
		}
	}
	v.Status = status(m, h)
	return v
}

// status is the API's word for a member: what the log says of it, and of one that
// is up what the failure detector sees now.
func status(m controller.Member, h heartbeat.Received) string {
	switch {
	case m.State != controller.Alive:
		return m.State.String()
	case h.Message.Node == "" || h.State != health.Alive:
		return max(h.State, health.Suspect).String()
	case m.AdminState != controller.Serving:
		return "draining"
	}
	return m.State.String()
}

// viewPartition joins a row with the newest report of a leader of it. Without a leader its
// members are the voters that anybody knows of.
func viewPartition(row controller.Partition, heard heartbeat.Table, up map[fsm.NodeID]bool) PartitionView {
	v := PartitionView{Partition: row, State: "repairing"}
	var leader heartbeat.Replica
	applied := map[fsm.Replica]uint64{}
	for id, h := range heard {
		for _, r := range h.Message.Replicas {
			if r.Partition != row.ID || row.Fenced(r.Replica) {
				continue
			}
			applied[r.Replica] = r.Applied
			if r.Leads && h.Age < heartbeat.MaxAge && r.Term >= leader.Term {
				leader, v.Leader = r, id
			}
		}
	}
	for _, m := range leader.Members {
		v.Members = append(v.Members, MemberView{m.Replica.Node, m.Voter, applied[m.Replica], m.CaughtUp})
	}
	caught := !slices.ContainsFunc(v.Members, func(m MemberView) bool { return !m.CaughtUp })
	if v.Leader == "" {
		known := heard.Voters(row)
		for _, r := range known {
			v.Members = append(v.Members, MemberView{Node: r.Node, Voter: true, Applied: applied[r]})
		}
		if !heard.HasQuorum(known, up) {
			v.State = quorumLost
		}
	} else if caught && leader.Converged(row.Target) {
		v.State = "ok"
	}
	slices.SortFunc(v.Members, func(a, b MemberView) int { return cmp.Compare(a.Node, b.Node) })
	return v
}

// packView encodes what everybody told, deflated if it is too long for an answer, as that
// of a few thousand partitions is. JSON begins with a brace, which no first block of several
// that deflate writes does: it would be the last one.
func packView(all any) ([]byte, error) {
	raw, err := json.Marshal(all)
	if err != nil || len(raw) <= transport.MaxBody {
		return raw, err
	}
	return deflate(raw)
}

// unpackView reads what packView wrote.
func unpackView(raw []byte, into any) (err error) {
	if !bytes.HasPrefix(raw, []byte("{")) {
		if raw, err = inflate(raw); err != nil {
			return err
		}
	}
	return json.Unmarshal(raw, into)
}

// Route is where a partition's leader serves clients, as far as is known here.
type Route struct {
	controller.Partition
	HTTP string
}

// Routes is the table for clients that go to the leader directly, and its version.
func (n *Node) Routes() (version uint64, routes []Route) {
	st := n.meta.State()
	for _, row := range st.Partitions() {
		leader := n.router.Hint(rpc.GroupOf(row.ID))
		if r := n.replicas.Get(row.ID); r != nil {
			leader = r.Raft().Leader().Node
		}
		m, _ := st.Member(cmp.Or(leader, row.Preferred))
		routes = append(routes, Route{row, m.HTTP})
	}
	return st.TableVersion(), routes
}

// Register is the register of hunt-state snapshots, as of now.
func (n *Node) Register(ctx context.Context) ([]controller.Snapshot, error) {
	if err := n.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	return n.meta.State().Snapshots(), nil
}

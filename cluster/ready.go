package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/store"
)

// Check is the result of one health check. If it passed, Detail is empty or a warning.
type Check struct {
	Name   string
	OK     bool
	Detail string
}

func check(name string, ok bool, detail string) Check {
	if ok {
		detail = ""
	}
	return Check{name, ok, detail}
}

// Ready reports whether this node should receive traffic. In a rolling restart, the next node may
// be stopped once all checks pass.
//
// Failures elsewhere do not make a node unready, because they would take all nodes out of a load
// balancer at once. That covers elections, partitions without a quorum, replicas that are being added
// to replace a failed node's, and the loss of the controller's quorum while partitions still work.
func (n *Node) Ready() []Check {
	c := n.servingChecks()
	incomplete := n.membership.Incomplete()
	return []Check{
		c.controller,
		check("table", n.meta.Synced(), "the current partition table has not been received"),
		n.checkReplicas(c.controllerDown),
		n.checkApply(),
		check("members", incomplete == nil, fmt.Sprint(incomplete)),
		n.disk.check(n.conf.Dir),
		check("address", !n.heartbeats.LastResponse().Unreachable,
			"other nodes cannot reach this one at "+n.conf.Advertise),
		c.calls,
		n.checkClock(),
		n.logTimes.check(),
		c.adminState,
		c.stopping,
	}
}

// Serving returns an error if the node is cut off, draining or stopping, so that clients with
// long-lived requests should move. Unlike Ready it is cheap, and ignores faults that do not keep the
// node from routing requests, such as a lagging replica.
func (n *Node) Serving() error {
	c := n.servingChecks()
	for _, check := range []Check{c.stopping, c.adminState, c.controller, c.calls} {
		if !check.OK {
			return errors.New(check.Detail)
		}
	}
	return nil
}

// servingChecks are the checks that Ready and Serving share.
type servingChecks struct {
	controller Check // this node hears from the controller's leader, or no node does
	calls      Check // this node can call the controller's leader
	adminState Check // no operator has drained this node
	stopping   Check // the node is not shutting down

	controllerDown bool // the result of controllerDownForAll
}

func (n *Node) servingChecks() servingChecks {
	hasLeader := time.Since(n.meta.Raft().LastContact()) < heartbeat.LeaderlessTimeout
	controllerDown := !hasLeader && n.controllerDownForAll()
	self, _ := n.meta.State().Member(n.id.Node)

	// A node whose outgoing connections are blocked still receives the leader's appends, so only the lack of
	// responses to its heartbeats shows that it cannot forward requests.
	canCall := !hasLeader || n.heartbeats.SinceResponse() < heartbeat.PartitionTimeout(n.meta.State())

	return servingChecks{
		controller: check("controller", hasLeader || controllerDown, n.meta.DescribeOutage()),
		calls: check("calls", canCall,
			"this node receives from the controller's leader but cannot call it: check whether its outgoing connections are blocked"),
		adminState: check("admin_state", self.AdminState == table.Serving,
			"the node is "+self.AdminState.String()),
		stopping:       check("stopping", !n.leadership.Draining(), "the node is stopping"),
		controllerDown: controllerDown,
	}
}

// leaderHintTTL is how long another node's hint proves that the controller has a leader. Hints to a
// failed leader continue for up to six seconds and must expire within heartbeat.LeaderlessTimeout.
// Hints to a live one arrive every second or two.
const leaderHintTTL = 3 * time.Second

// controllerDownForAll tells two situations apart in which this node hears from no controller leader. If the node
// is isolated, it should get no traffic. If the controller has no leader at all, the partitions still work.
// It is the latter if no peer names a leader either, and some partition here is in contact with other nodes.
func (n *Node) controllerDownForAll() bool {
	if time.Since(n.router.ControllerLeaderSeen()) <= leaderHintTTL {
		return false
	}
	return slices.ContainsFunc(n.replicas.All(), func(r *replica.Replica) bool {
		conf, err := r.Raft().Configuration()
		return err == nil && len(conf.Servers) > 1 && time.Since(r.Raft().LastContact()) < heartbeat.LeaderlessTimeout
	})
}

// maxApplyTime is how long a ready node may take for one log entry. The slowest regular one, a split,
// takes about a tenth of that.
const maxApplyTime = 2 * time.Second

// checkApply fails while a state machine is stuck. Lag does not show that on a leader or in a quiet group.
func (n *Node) checkApply() Check {
	slowest := "the controller"
	longest := n.meta.Raft().Applying()
	for _, r := range n.replicas.All() {
		if d := r.Raft().Applying(); d > longest {
			slowest = fmt.Sprint("partition ", r.ID())
			longest = d
		}
	}
	detail := fmt.Sprintf("%s has been applying one log entry for %v", slowest, longest.Round(time.Second))
	return check("apply", longest < maxApplyTime, detail)
}

// checkReplicas ignores lag while the controller is down, because the targets may be out of date.
func (n *Node) checkReplicas(controllerDown bool) Check {
	repairing, retained := n.manager.Repairing()
	if repairing > 0 {
		return check("replicas", false, fmt.Sprintf("%d damaged replicas are being replaced", repairing))
	}
	if n.hasLostAllData() {
		return check("replicas", false, `all data of this node is corrupt or lost: see "cairn partitions recover --help"`)
	}

	// A replay ends by itself, so it counts whatever the controller knows of quorums and targets.
	for _, r := range n.replicas.All() {
		if g := r.Raft(); g.Replaying() {
			return check("replicas", false,
				fmt.Sprintf("partition %d is replaying its log, at entry %d of %d", r.ID(), g.Applied(), g.Last()))
		}
	}

	lagging := n.laggingReplicas(retained)
	detail := fmt.Sprintf("%d replicas have not caught up or have no contact with a leader", lagging)
	return check("replicas", lagging == 0 || controllerDown, detail)
}

// HasLostReplica reports whether a replica on this node is corrupt, or has been replaced with an empty replica that its
// partition cannot fill. A single node then needs a backup.
func (n *Node) HasLostReplica() bool {
	isEmpty := func(p fsm.PartitionID) bool {
		r := n.replicas.Get(p)
		return r != nil && r.Raft().Last() == 0
	}
	return len(n.replicas.Damaged()) > 0 || slices.ContainsFunc(n.heartbeats.LastResponse().Lost, isEmpty)
}

// hasLostAllData reports whether all of this node's replicas are corrupt, or have been replaced with
// empty ones that no partition can fill.
func (n *Node) hasLostAllData() bool {
	open := n.replicas.All()
	if slices.ContainsFunc(open, func(r *replica.Replica) bool { return r.Raft().Last() > 0 }) {
		return false
	}
	if len(n.replicas.Damaged()) > 0 {
		return true
	}

	// Every replica here is empty. That is normal on a new node, unless no partition has a quorum to fill it.
	return len(open) > 0 && len(n.heartbeats.LastResponse().Lost) == len(n.meta.State().Partitions())
}

// laggingReplicas counts this node's target replicas that are not ready, ignoring the retained
// partitions and those without a quorum.
func (n *Node) laggingReplicas(retained map[fsm.PartitionID]bool) (count int) {
	st := n.meta.State()
	// The state shows failed nodes. Quorums lost to corruption are known only from heartbeats.
	up := heartbeat.Up(st)
	lost := n.heartbeats.LastResponse().Lost

	for _, row := range st.Partitions() {
		for _, t := range row.Target {
			if t.Replica.Node != n.id.Node || retained[row.ID] || slices.Contains(lost, row.ID) {
				continue
			}
			hasQuorum := heartbeat.Table(nil).HasQuorum(heartbeat.TargetVoters(row), up)
			if hasQuorum && !n.replicas.Ready(row.ID, t, heartbeat.PartitionTimeout(st)) {
				count++
			}
		}
	}
	return count
}

func (n *Node) checkClock() Check {
	if !n.clock.Settled() {
		return check("clock", false, "this node's clock has not been compared with the other nodes' yet")
	}
	return check("clock", !n.heartbeats.LastResponse().ClockOff(),
		fmt.Sprintf("this node's clock is off by more than %v, so it is barred from leading", clock.MaxSkew))
}

var spaceWarnings = map[store.Space]string{
	store.SpaceLow:  "the disk is nearly full",
	store.SpaceFull: "the disk is full",
}

// diskProbe caches the result of a test write.
type diskProbe struct {
	mu  sync.Mutex
	at  time.Time
	err error
}

// check writes and syncs a small file, at most once per second. A full disk passes with a warning:
// the node still serves reads and deletions, and identical nodes would all become unready at the same time.
func (p *diskProbe) check(dir *store.Dir) Check {
	p.mu.Lock()
	defer p.mu.Unlock()

	// A full disk is not probed, because the probe would use up the space that is set aside for deletions.
	space := dir.Space()
	if space != store.SpaceFull && time.Since(p.at) > time.Second {
		p.err = dir.WriteFile("probe", []byte(time.Now().UTC().Format(time.RFC3339Nano)))
		p.at = time.Now()
		if store.IsDiskFull(p.err) {
			p.err = nil
		}
	}

	if p.err != nil {
		return check("disk", false, p.err.Error())
	}
	return Check{Name: "disk", OK: true, Detail: spaceWarnings[space]}
}

// Live reports whether the process is free of deadlock, by taking the replica set's lock within a second.
func (n *Node) Live() []Check {
	ctx, cancel := context.WithTimeout(n.ctx, time.Second)
	defer cancel()

	done := make(chan struct{})
	go func() {
		defer close(done)
		n.replicas.All()
	}()

	select {
	case <-done:
		return []Check{check("process", true, "")}
	case <-ctx.Done():
		return []Check{check("process", false, "the node's locks cannot be taken")}
	}
}

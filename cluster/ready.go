package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/membership"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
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

// readiness evaluates the node's health checks.
type readiness struct {
	self       fsm.NodeID
	advertise  string // see Config.Advertise
	clock      *clock.Clock
	router     *rpc.Router
	meta       *meta.Group
	replicas   *replica.Set
	manager    *replica.Manager
	leadership *replica.Leadership
	membership *membership.Service
	heartbeats *heartbeat.Sender
	disk       *diskMonitor
	logTimes   *logTimeMonitor
}

// ready implements Node.Ready.
//
// Failures elsewhere do not make a node unready, because they would take all nodes out of a load
// balancer at once. That covers elections, partitions without a quorum, replicas that are being added
// to replace a failed node's, and the loss of the controller's quorum while partitions still work.
func (rd *readiness) ready() []Check {
	c := rd.servingChecks()
	incomplete := rd.membership.Incomplete()
	return []Check{
		c.controller,
		check("table", rd.meta.Synced(), "the current partition table has not been received"),
		rd.checkReplicas(c.controllerDown),
		rd.checkApply(),
		check("members", incomplete == nil, fmt.Sprint(incomplete)),
		rd.checkDisk(),
		check("address", !rd.heartbeats.LastResponse().Unreachable,
			"other nodes cannot reach this one at "+rd.advertise),
		c.calls,
		rd.checkClock(),
		rd.checkTime(),
		c.adminState,
		c.stopping,
	}
}

// serving implements Node.Serving.
func (rd *readiness) serving() error {
	c := rd.servingChecks()
	for _, check := range []Check{c.stopping, c.adminState, c.controller, c.calls} {
		if !check.OK {
			return errors.New(check.Detail)
		}
	}
	return nil
}

// servingChecks are the checks that ready and serving share.
type servingChecks struct {
	controller Check // this node hears from the controller's leader, or no node does
	calls      Check // this node can call the controller's leader
	adminState Check // no operator has drained this node
	stopping   Check // the node is not shutting down

	controllerDown bool // the result of controllerDownForAll
}

func (rd *readiness) servingChecks() servingChecks {
	hasLeader := time.Since(rd.meta.Raft().LastContact()) < heartbeat.LeaderlessTimeout
	controllerDown := !hasLeader && rd.controllerDownForAll()
	self, _ := rd.meta.State().Member(rd.self)

	// A node whose outgoing connections are blocked still receives the leader's appends, so only the lack of
	// responses to its heartbeats shows that it cannot forward requests.
	canCall := !hasLeader || rd.heartbeats.SinceResponse() < heartbeat.PartitionTimeout(rd.meta.State())

	return servingChecks{
		controller: check("controller", hasLeader || controllerDown, rd.meta.DescribeOutage()),
		calls: check("calls", canCall,
			"this node receives from the controller's leader but cannot call it: check whether its outgoing connections are blocked"),
		adminState: check("admin_state", self.AdminState == table.Serving,
			"the node is "+self.AdminState.String()),
		stopping:       check("stopping", !rd.leadership.Draining(), "the node is stopping"),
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
func (rd *readiness) controllerDownForAll() bool {
	if time.Since(rd.router.ControllerLeaderSeen()) <= leaderHintTTL {
		return false
	}
	return slices.ContainsFunc(rd.replicas.All(), func(r *replica.Replica) bool {
		conf, err := r.Raft().Configuration()
		return err == nil && len(conf.Servers) > 1 && time.Since(r.Raft().LastContact()) < heartbeat.LeaderlessTimeout
	})
}

// maxApplyTime is how long a ready node may take for one log entry. The slowest regular one, a split,
// takes about a tenth of that.
const maxApplyTime = 2 * time.Second

// checkApply fails while a state machine is stuck. Lag does not show that on a leader or in a quiet group.
func (rd *readiness) checkApply() Check {
	slowest := "the controller"
	longest := rd.meta.Raft().Applying()
	for _, r := range rd.replicas.All() {
		if d := r.Raft().Applying(); d > longest {
			slowest = fmt.Sprint("partition ", r.ID())
			longest = d
		}
	}
	detail := fmt.Sprintf("%s has been applying one log entry for %v", slowest, longest.Round(time.Second))
	return check("apply", longest < maxApplyTime, detail)
}

// checkReplicas ignores lag while the controller is down, because the targets may be out of date.
func (rd *readiness) checkReplicas(controllerDown bool) Check {
	repairing, retained := rd.manager.Repairing()
	if repairing > 0 {
		return check("replicas", false, fmt.Sprintf("%d damaged replicas are being replaced", repairing))
	}
	if rd.hasLostAllData() {
		return check("replicas", false, `all data of this node is corrupt or lost: see "cairn partitions recover --help"`)
	}

	// A replay ends by itself, so it counts whatever the controller knows of quorums and targets.
	for _, r := range rd.replicas.All() {
		if g := r.Raft(); g.Replaying() {
			return check("replicas", false,
				fmt.Sprintf("partition %d is replaying its log, at entry %d of %d", r.ID(), g.Applied(), g.Last()))
		}
	}

	lagging := rd.laggingReplicas(retained)
	detail := fmt.Sprintf("%d replicas have not caught up or have no contact with a leader", lagging)
	return check("replicas", lagging == 0 || controllerDown, detail)
}

// hasLostReplica implements Node.HasLostReplica.
func (rd *readiness) hasLostReplica() bool {
	isEmpty := func(p fsm.PartitionID) bool {
		r := rd.replicas.Get(p)
		return r != nil && r.Raft().Last() == 0
	}
	return len(rd.replicas.Damaged()) > 0 || slices.ContainsFunc(rd.heartbeats.LastResponse().Lost, isEmpty)
}

// hasLostAllData reports whether all of this node's replicas are corrupt, or have been replaced with
// empty ones that no partition can fill.
func (rd *readiness) hasLostAllData() bool {
	open := rd.replicas.All()
	if slices.ContainsFunc(open, func(r *replica.Replica) bool { return r.Raft().Last() > 0 }) {
		return false
	}
	if len(rd.replicas.Damaged()) > 0 {
		return true
	}

	// Every replica here is empty. That is normal on a new node, unless no partition has a quorum to fill it.
	return len(open) > 0 && len(rd.heartbeats.LastResponse().Lost) == len(rd.meta.State().Partitions())
}

// laggingReplicas counts this node's target replicas that are not ready, ignoring the retained
// partitions and those without a quorum.
func (rd *readiness) laggingReplicas(retained map[fsm.PartitionID]bool) (count int) {
	st := rd.meta.State()
	// The state shows failed nodes. Quorums lost to corruption are known only from heartbeats.
	up := heartbeat.Up(st)
	lost := rd.heartbeats.LastResponse().Lost

	for _, row := range st.Partitions() {
		for _, t := range row.Target {
			if t.Replica.Node != rd.self || retained[row.ID] || slices.Contains(lost, row.ID) {
				continue
			}
			hasQuorum := heartbeat.Table(nil).HasQuorum(heartbeat.TargetVoters(row), up)
			if hasQuorum && !rd.replicas.Ready(row.ID, t, heartbeat.PartitionTimeout(st)) {
				count++
			}
		}
	}
	return count
}

func (rd *readiness) checkClock() Check {
	if !rd.clock.Settled() {
		return check("clock", false, "this node's clock has not been compared with the other nodes' yet")
	}
	return check("clock", !rd.heartbeats.LastResponse().ClockOff(),
		fmt.Sprintf("this node's clock is off by more than %v, so it is barred from leading", clock.MaxSkew))
}

// checkTime always passes, because the node serves all other hunts. Readiness is public, so it names none.
func (rd *readiness) checkTime() Check {
	c := Check{Name: "time", OK: true}
	if len(rd.logTimes.hunts()) > 0 {
		c.Detail = `the log time of a hunt is ahead of this node's clock: see "cairn status"`
	}
	return c
}

// checkDisk passes a full disk with a warning: the node still serves reads and deletions, and identical nodes would
// all become unready at the same time.
func (rd *readiness) checkDisk() Check {
	space, err := rd.disk.probe()
	if err != nil {
		return check("disk", false, err.Error())
	}
	return Check{Name: "disk", OK: true, Detail: spaceWarnings[space]}
}

// live implements Node.Live.
func (rd *readiness) live(ctx context.Context) []Check {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	done := make(chan struct{})
	go func() {
		defer close(done)
		rd.replicas.All()
	}()

	select {
	case <-done:
		return []Check{check("process", true, "")}
	case <-ctx.Done():
		return []Check{check("process", false, "the node's locks cannot be taken")}
	}
}

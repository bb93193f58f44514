package cluster

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"cairn/cluster/clock"
	"cairn/cluster/heartbeat"
	"cairn/fsm/controller"
	"cairn/store"
)

// Check is one named check of a node's health.
type Check struct {
	Name   string
	OK     bool
	Detail string
}

// Ready tells whether this node can serve: it knows the controller's leader and the
// present table, the replicas that it had have what their leaders have, its disk writes,
// others reach it, its clock is right, and it is not draining, leaving or stopping. Whoever
// restarts nodes in turn waits for it: the next one may go when this one counts again.
//
// What fails elsewhere is no reason to send clients away from here: neither an election,
// nor a partition that lost its majority, nor a replica that is made here because another
// node is gone, nor the end of the controller's majority, as long as teams are served here.
func (n *Node) Ready() []Check {
	ruled := time.Since(n.meta.Raft().LastContact()) < heartbeat.LeaderlessTimeout
	goesOn := !ruled && n.leaderless() && n.inTouch()
	replicas := n.checkReplicas()
	if goesOn { // nobody can say what is to be expected of them
		replicas = n.checkDamage()
	}
	return []Check{
		check("controller", ruled || goesOn, n.meta.DescribeOutage()),
		check("table", n.meta.Synced(), "the present partition table has not arrived"),
		replicas,
		n.checkDisk(),
		check("address", !n.heartbeats.LastResponse().Unreachable, "other nodes cannot reach this one at "+n.conf.Advertise),
		check("calls", !ruled || n.heartbeats.SinceResponse() < heartbeat.PartitionTimeout(n.meta.State()), "this node receives from the controller's leader but cannot call it: check whether its outgoing connections are blocked"),
		n.checkClock(),
		n.checkDuty(),
		check("stopping", !n.leadership.Draining(), "the node is stopping"),
	}
}

// namedFor is how long it counts that another node named a leader of the controller. Each names a
// dead one for up to six seconds, and all must have forgotten it before leaderlessFor is over; who
// asks one that has a leader hears of it every second or two.
const namedFor = 3 * time.Second

// leaderless reports whether no other node named a leader of the controller of late: this one is
// not the only one that hears of none.
func (n *Node) leaderless() bool {
	return time.Since(n.router.ControllerLeaderSeen()) > namedFor
}

// inTouch reports whether a partition is led here, with a majority, or from another node: this one
// is not cut off, and answers for some teams.
func (n *Node) inTouch() bool {
	for _, r := range n.replicas.All() {
		conf, err := r.Raft().Configuration()
		if err == nil && len(conf.Servers) > 1 && time.Since(r.Raft().LastContact()) < heartbeat.LeaderlessTimeout {
			return true
		}
	}
	return false
}

func (n *Node) checkClock() Check {
	if !n.clock.Settled() {
		return check("clock", false, "the other nodes have yet to say whether this node's clock is right")
	}
	return check("clock", !n.heartbeats.LastResponse().ClockOff(), fmt.Sprintf("this node's clock is off by more than %v: it leads nothing", clock.MaxSkew))
}

func check(name string, ok bool, detail string) Check {
	if ok {
		detail = ""
	}
	return Check{name, ok, detail}
}

func (n *Node) checkDuty() Check {
	m, _ := n.meta.State().Member(n.id.Node)
	return check("duty", m.AdminState == controller.Serving, "the node is "+m.AdminState.String())
}

func (n *Node) checkDamage() Check {
	d, _ := n.manager.Repairing()
	return check("replicas", d <= 0, fmt.Sprintf("%d replicas are damaged and being filled again", d))
}

func (n *Node) checkReplicas() Check {
	if damage := n.checkDamage(); !damage.OK {
		return damage
	}
	st := n.meta.State()
	_, givenUp := n.manager.Repairing()
	up, lost := heartbeat.Up(st), n.heartbeats.LastResponse().Lost // the log knows of nodes that are gone, and nothing of damage
	missing := 0
	for _, row := range st.Partitions() {
		for _, t := range row.Target {
			if t.Replica.Node == n.id.Node && !givenUp[row.ID] && !slices.Contains(lost, row.ID) && heartbeat.Table(nil).HasQuorum(heartbeat.TargetVoters(row), up) && !n.replicas.Ready(row.ID, t, heartbeat.PartitionTimeout(st)) {
				missing++
			}
		}
	}
	return check("replicas", missing == 0, fmt.Sprintf("%d replicas have not caught up, or do not hear from a leader", missing))
}

// checkDisk writes a small file, with sync, at most once a second. That a disk is full is none of
// its business: the log has room of its own, and nodes that are alike would all be taken out of a
// load balancer at once.
func (n *Node) checkDisk() Check {
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	if time.Since(n.disk.at) > time.Second {
		n.disk.err = n.conf.Dir.WriteFile("probe", []byte(time.Now().UTC().Format(time.RFC3339Nano)))
		n.disk.at = time.Now()
		if store.IsDiskFull(n.disk.err) {
			n.disk.err = nil
		}
	}
	detail := ""
	if n.disk.err != nil {
		detail = n.disk.err.Error()
	}
	return check("disk", n.disk.err == nil, detail)
}

// diskProbe remembers the last probe of the disk.
type diskProbe struct {
	mu  sync.Mutex
	at  time.Time
	err error
}

// Live tells whether the process works at all: its locks can be taken.
func (n *Node) Live() []Check {
	ctx, cancel := context.WithTimeout(n.ctx, time.Second)
	defer cancel()
	done := make(chan struct{})
	go func() {
		defer close(done)
		n.replicas.All()
		n.meta.State()
	}()
	select {
	case <-done:
		return []Check{check("process", true, "")}
	case <-ctx.Done():
		return []Check{check("process", false, "the node's locks cannot be taken")}
	}
}

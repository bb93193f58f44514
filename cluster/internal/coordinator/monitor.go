package coordinator

import (
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/health"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/meta"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
)

const (
	// deposeInterval is how often elections are repeated in the groups of a node that stays silent. The peers that the
	// node still reaches may reelect it, although it receives nothing from the controller.
	deposeInterval = 5 * time.Second
	// recentResponse, two heartbeat intervals, is the maximum age of a live node's last response.
	recentResponse = time.Second
	// minClocks is how many clocks must be compared to tell which clock is wrong.
	minClocks = 3
)

// monitor feeds heartbeats and the controller group's replication state to the failure detector. It works only while
// this node leads the controller: the first check of a leadership starts it, and reset stops it. A node is suspect once
// it has missed a few heartbeats, until it is heard again or the controller's log records it as down.
type monitor struct {
	self fsm.NodeID
	meta *meta.Group
	log  *slog.Logger

	patience *clock.Patience

	mu sync.Mutex
	observations
}

// observations is the monitor's state. It is zero unless this node leads the controller.
type observations struct {
	detector      *health.Detector
	since         time.Time                    // start of the leadership
	samples       map[fsm.NodeID]health.Sample // the latest of each node
	pending       []fsm.NodeID                 // nodes whose sample is not classified yet
	offsets       map[fsm.NodeID]time.Duration // how far each clock is ahead of this node's
	slow          map[fsm.NodeID]bool          // nodes that should lead nothing
	busy          map[fsm.NodeID]bool          // nodes that should lead less
	suspects      map[fsm.NodeID]bool          // at the last check
	deposed       map[fsm.NodeID]time.Time     // the last elections in a silent node's groups
	lastResponse  map[fsm.NodeID]time.Time     // to an append to the controller's log
	lastHeartbeat map[fsm.NodeID]time.Time
}

// reset discards all observations, so the next leadership starts with a grace period.
func (m *monitor) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.observations = observations{}
}

// check runs the failure detector and returns its result. depose lists the nodes whose groups should elect other
// leaders: nodes that have just become suspect, or have stayed silent for another deposeInterval.
//
// unreachable means that the other nodes are silent only because they cannot reach this node; see selfUnreachable. The
// result and depose are then empty.
func (m *monitor) check(st *controller.State, now time.Time) (v health.Result, depose []fsm.NodeID, unreachable bool) {
	m.mu.Lock()
	defer m.mu.Unlock()

	// The first check of a leadership starts the grace period.
	if m.detector == nil {
		m.observations = observations{
			detector:      health.New(health.Default(heartbeat.Interval(st), heartbeat.NodeTimeout(st)), now),
			since:         now,
			samples:       map[fsm.NodeID]health.Sample{},
			offsets:       map[fsm.NodeID]time.Duration{},
			deposed:       map[fsm.NodeID]time.Time{},
			lastResponse:  map[fsm.NodeID]time.Time{},
			lastHeartbeat: map[fsm.NodeID]time.Time{},
		}
	}

	var members []health.Member
	for _, member := range st.Members() {
		if member.State != table.Left {
			members = append(members, health.Member{ID: member.ID, Down: member.State == table.Down})
		}
	}
	m.updateResponses(st, now)
	m.detector.SetPatience(m.patience.Extra())
	v = m.detector.Check(members, now)

	if m.selfUnreachable(st, v, now) {
		m.pending = nil
		m.suspects = map[fsm.NodeID]bool{m.self: true} // suspends placement, see undecided
		return health.Result{}, nil, true
	}

	suspects := map[fsm.NodeID]bool{}
	for _, id := range v.Suspects {
		suspects[id] = true
	}
	for _, member := range members {
		id := member.ID
		newlySuspect := suspects[id] && !m.suspects[id]
		silent := suspects[id] || member.Down
		if newlySuspect || (silent && now.Sub(m.deposed[id]) >= deposeInterval) {
			depose = append(depose, id)
			m.deposed[id] = now
		}
	}
	m.suspects = suspects

	// Compare the samples that have arrived since the last check with the other nodes' samples.
	m.prune(members)
	if len(m.pending) > 0 {
		slow, busy := m.detector.Classify(m.samples, m.pending, now)
		m.pending = nil
		m.slow = m.logAdded(m.slow, slow, "node is slow, nearly full or has a wrong clock; moving its leaderships")
		m.busy = m.logAdded(m.busy, busy, "node is busier than its peers; moving some of its leaderships")
	}
	return v, depose, false
}

// logAdded returns nodes as a set, and logs msg for each node that is not in before. The caller holds mu.
func (m *monitor) logAdded(before map[fsm.NodeID]bool, nodes []fsm.NodeID, msg string) map[fsm.NodeID]bool {
	set := map[fsm.NodeID]bool{}
	for _, id := range nodes {
		set[id] = true
		if !before[id] {
			m.log.Warn(msg, "member", id, "sample", m.samples[id])
		}
	}
	return set
}

// updateResponses updates lastResponse, the time at which each member last responded to an append to the controller's
// log. Every node has a replica of that log. A node that has had no chance to respond, because it is new or is being
// sent a snapshot, counts as having responded now. The caller holds mu.
func (m *monitor) updateResponses(st *controller.State, now time.Time) {
	g := m.meta.Raft()
	conf, err := g.Configuration()
	if err != nil {
		return
	}
	configured := map[fsm.Replica]bool{}
	for _, s := range conf.Servers {
		configured[s.Replica] = true
	}

	for _, member := range st.Members() {
		r := fsm.Replica{Node: member.ID, Incarnation: member.Incarnation}
		peer := g.Peer(r)
		at := peer.LastResponse
		hadNoChance := !configured[r] || peer.SendingSnapshot || m.lastResponse[member.ID].IsZero()
		if hadNoChance || member.ID == m.self {
			at = now
		}
		if at.After(m.lastResponse[member.ID]) {
			m.lastResponse[member.ID] = at
		}
	}
}

// selfUnreachable reports whether this node, the controller's leader, is at fault for its peers' silence and should
// give up its leadership. That is so if most peers have stopped sending heartbeats but still respond to appends, and at
// least one of them is a voter that can take over. This node can then call them, but they cannot call it. A dead peer
// is different: its last response is as old as its last heartbeat. The caller holds mu.
func (m *monitor) selfUnreachable(st *controller.State, v health.Result, now time.Time) bool {
	g := m.meta.Raft()
	conf, err := g.Configuration()
	if err != nil || len(v.Suspects) == 0 {
		return false
	}

	peers := 0
	oneWay := 0
	successors := 0
	for _, member := range st.Members() {
		if member.State != table.Alive || member.ID == m.self {
			continue
		}
		peers++

		r := fsm.Replica{Node: member.ID, Incarnation: member.Incarnation}
		at := g.Peer(r).LastResponse
		responds := now.Sub(at) < recentResponse
		respondedSinceLastHeartbeat := at.Sub(m.lastHeartbeat[member.ID]) > 2*heartbeat.Interval(st)
		if slices.Contains(v.Suspects, member.ID) && responds && respondedSinceLastHeartbeat {
			oneWay++
			if s, _ := conf.Has(r); s.Voter {
				successors++
			}
		}
	}
	return 2*oneWay > peers && successors > 0
}

// prune drops the samples of nodes that are down or have left, so that live nodes are compared only with each other.
// The caller holds the monitor's mu.
func (o *observations) prune(members []health.Member) {
	up := map[fsm.NodeID]bool{}
	for _, m := range members {
		up[m.ID] = !m.Down
	}
	maps.DeleteFunc(o.samples, func(id fsm.NodeID, _ health.Sample) bool { return !up[id] })
	maps.DeleteFunc(o.offsets, func(id fsm.NodeID, _ time.Duration) bool { return !up[id] })
	o.pending = slices.DeleteFunc(o.pending, func(id fsm.NodeID) bool { return !up[id] })
}

// record passes a heartbeat to the failure detector, and returns the fields of the response that assess its sender. The
// response is empty if the monitor has not started.
func (m *monitor) record(msg *heartbeat.Message, now time.Time) heartbeat.Response {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.detector == nil {
		return heartbeat.Response{}
	}

	id := msg.Node
	if now.Sub(m.lastHeartbeat[id]) > heartbeat.MaxAge-recentResponse {
		// After a gap, the node had no time to respond yet.
		m.lastResponse[id] = now
	}
	m.lastHeartbeat[id] = now

	// A node behind a wrong address or a firewall can send heartbeats, but receives no appends. It cannot
	// serve, so its heartbeat does not count and it is treated as silent.
	if at, known := m.lastResponse[id]; known && now.Sub(at) >= heartbeat.MaxAge+m.patience.Extra() {
		return heartbeat.Response{Unreachable: true}
	}
	m.detector.RecordHeartbeat(id, now)
	m.detector.Excuse(id, min(max(msg.Patience, 0), clock.MaxPatience), now)

	// Clock offsets are comparable only if they were measured against the same clock. After a change of the leader, a
	// heartbeat may still carry an offset from the previous leader's clock.
	delete(m.offsets, id)
	if msg.Against == m.self {
		m.offsets[id] = msg.Offset
	}
	ahead, compared := m.clockAhead(id)

	m.samples[id] = health.Sample{
		Sync:         msg.Sync,
		Stall:        msg.Stall,
		MeanStall:    msg.MeanStall,
		RoundTrip:    msg.RoundTrip,
		CPU:          msg.Load,
		ClockOff:     ahead != 0,
		DiskPressure: int(msg.Space),
	}
	m.pending = append(m.pending, id)

	return heartbeat.Response{
		Slow:     m.slow[id],
		Compared: compared,
		Ahead:    ahead,
		TooFew:   !compared && tooFewClocks(m.meta.State()),
	}
}

// tooFewClocks reports whether fewer than minClocks members are alive, so that clocks cannot be compared. It counts
// live members rather than heartbeats, because a node may still be starting.
func tooFewClocks(st *controller.State) bool {
	up := 0
	for _, m := range st.Members() {
		if m.State == table.Alive {
			up++
		}
	}
	return up < minClocks
}

// clockAhead returns how far a node's clock is ahead of the median clock, or 0 if it is within the allowed skew.
// compared is false if the node's offset is unknown, or fewer than minClocks offsets are known. The caller holds the
// monitor's mu.
func (o *observations) clockAhead(id fsm.NodeID) (ahead time.Duration, compared bool) {
	all := slices.Sorted(maps.Values(o.offsets))
	own, known := o.offsets[id]
	if len(all) < minClocks || !known {
		return 0, false
	}
	ahead = own - all[(len(all)-1)/2]
	if ahead.Abs() <= clock.MaxSkew {
		ahead = 0
	}
	return ahead, true
}

// classes returns the slow nodes, which should lead nothing, and the busy nodes, which should lead less. The caller may
// read the sets without a lock, because they are replaced and never modified.
func (m *monitor) classes() (slow, busy map[fsm.NodeID]bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.slow, m.busy
}

// undecided reports whether it is still open which nodes have failed: a node is suspect, or the monitor has not
// started. Placement and decommissions wait while it is.
func (m *monitor) undecided() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.detector == nil || len(m.suspects) > 0
}

// leading returns for how long this node has led the controller. ok is false if the monitor has not started.
func (m *monitor) leading(now time.Time) (_ time.Duration, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return now.Sub(m.since), m.detector != nil
}

// warmedUp reports whether every live member has sent this leader a heartbeat, or had time to. Until then, a replica
// that no heartbeat lists may still exist.
func (m *monitor) warmedUp(st *controller.State, now time.Time) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.detector == nil {
		return false
	}
	return now.Sub(m.since) >= 2*heartbeat.Interval(st) ||
		!slices.ContainsFunc(st.Members(), func(member table.Member) bool {
			return member.State == table.Alive && m.lastHeartbeat[member.ID].IsZero()
		})
}

// dead reports whether a node is still silent and has been down for at least reassignAfter, so that its replicas should
// be replaced. downFor is the downtime according to the controller's log. The result is false if the monitor has not
// started.
func (m *monitor) dead(id fsm.NodeID, downFor time.Duration, now time.Time, reassignAfter time.Duration) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.detector != nil && m.detector.Dead(id, downFor, now, reassignAfter)
}

// Unfit returns the nodes that should lead nothing, because of their speed, free space or
// clock. The set is empty unless this node leads the controller, and must not be modified.
func (c *Coordinator) Unfit() map[fsm.NodeID]bool {
	slow, _ := c.monitor.classes()
	return slow
}

// NodeState returns the failure detector's current state of a node. ok is false unless this
// node leads the controller.
func (c *Coordinator) NodeState(id fsm.NodeID) (_ health.State, ok bool) {
	m := c.monitor
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.detector == nil {
		return 0, false
	}
	return m.detector.State(id, time.Now()), true
}

package health

import (
	"slices"
	"time"

	"cairn/fsm"
)

// State is a node's liveness according to the detector.
type State uint8

// The states of a node; see the package comment.
const (
	Alive   State = iota // its heartbeats arrive
	Suspect              // silent for Config.SuspectAfter
	Down                 // silent for Config.DownAfter, or recorded as down in the log
)

// String returns the name used in the API.
func (s State) String() string { return [...]string{"alive", "suspect", "down"}[s] }

// Config configures a Detector. Every field must be set; see Default.
type Config struct {
	// SuspectAfter and DownAfter are the times without a heartbeat after which a node is suspect
	// and down. The heartbeat interval < SuspectAfter < DownAfter must hold.
	SuspectAfter, DownAfter time.Duration
	// Grace is the time that nodes get to discover a new leader before their silence counts.
	Grace time.Duration
	// UpAfter is how long a down node must send heartbeats before it is up again. It doubles each
	// time the node goes down, up to MaxUpAfter, and resets after ForgetFlaps without a failure.
	UpAfter, MaxUpAfter, ForgetFlaps time.Duration
	// PauseAfter is the gap between two calls of Check from which this process is assumed to have
	// been paused. Such a gap does not count against other nodes.
	PauseAfter time.Duration
}

// Default returns the configuration for a heartbeat interval and a node timeout.
func Default(interval, timeout time.Duration) Config {
	return Config{
		SuspectAfter: min(3*interval, timeout/2),
		DownAfter:    timeout,
		Grace:        timeout,
		UpAfter:      2 * time.Second,
		MaxUpAfter:   2 * time.Minute,
		ForgetFlaps:  10 * time.Minute,
		PauseAfter:   min(time.Second, timeout/4),
	}
}

// Detector tracks the nodes of a cluster during one term of the controller's leader. It is not safe
// for concurrent use.
type Detector struct {
	conf      Config
	start     time.Time
	lastCheck time.Time
	patience  time.Duration
	nodes     map[fsm.NodeID]*node
}

// node is the detector's state for one node.
type node struct {
	// Liveness.
	hasHeartbeat bool      // a heartbeat has arrived
	lastSeen     time.Time // last heartbeat, or the end of the grace period or of a pause
	upSince      time.Time // start of the current run of heartbeats; zero from a failure to the next heartbeat
	down         bool      // as recorded in the log
	flaps        int       // recent failures
	lastFailure  time.Time // time of the last failure

	excused time.Duration // see Excuse

	// Performance; see Classify.
	slow       condition
	busy       condition
	stalls     history
	meanStalls history
	roundTrips history
}

// New returns a detector whose grace period starts at now.
func New(c Config, now time.Time) *Detector {
	return &Detector{conf: c, start: now, lastCheck: now, nodes: map[fsm.NodeID]*node{}}
}

// node returns the state for id, and creates it if the node is unknown. The silence of a new node counts from now, or
// from the end of the grace period if that is later.
func (d *Detector) node(id fsm.NodeID, now time.Time) *node {
	n := d.nodes[id]
	if n == nil {
		// After an election, the nodes must find the new leader before they can send it heartbeats.
		// During the grace period lastSeen is therefore in the future, and the silence is negative.
		lastSeen := d.start.Add(d.conf.Grace)
		if now.After(lastSeen) {
			lastSeen = now
		}

		n = &node{
			lastSeen: lastSeen,
			upSince:  d.start,
			slow:     condition{lastBad: d.start},
			busy:     condition{lastBad: d.start},
		}
		d.nodes[id] = n
	}
	return n
}

// RecordHeartbeat records the arrival of a heartbeat.
func (d *Detector) RecordHeartbeat(id fsm.NodeID, now time.Time) {
	n := d.node(id, now)
	if !d.sendsHeartbeats(n, now) {
		n.upSince = now
	}
	n.hasHeartbeat = true
	n.lastSeen = now
}

// sendsHeartbeats reports whether a node is in a run of heartbeats, which a gap of SuspectAfter or a
// failure ends.
func (d *Detector) sendsHeartbeats(n *node, now time.Time) bool {
	return n.hasHeartbeat && !n.upSince.IsZero() && d.silence(n, now) < d.conf.SuspectAfter
}

// Member is a node's status as recorded in the controller's log.
type Member struct {
	ID   fsm.NodeID
	Down bool
}

// Result is the result of Check. Each list is sorted by id.
type Result struct {
	// Down and Up are the nodes whose recorded status should change.
	Down, Up []fsm.NodeID
	// Suspects are the silent nodes that are recorded as up.
	Suspects []fsm.NodeID
}

// Check compares each member's heartbeats with its status in the controller's log, and returns the nodes that are
// suspect or whose status should change. It discards the state of nodes that are not in members. Call it several times
// per heartbeat interval.
func (d *Detector) Check(members []Member, now time.Time) Result {
	d.discountPause(now)

	isMember := map[fsm.NodeID]bool{}
	var v Result
	for _, m := range members {
		isMember[m.ID] = true
		n := d.node(m.ID, now)
		n.down = m.Down

		// Each case compares with the status in the log. A change is thus reported on every call until
		// it is committed, which retries a proposal that was lost.
		silence := d.silence(n, now)
		switch {
		case !m.Down && silence >= d.conf.DownAfter:
			v.Down = append(v.Down, m.ID)
			v.Suspects = append(v.Suspects, m.ID)
			d.recordFailure(n, now)
		case !m.Down && silence >= d.conf.SuspectAfter:
			v.Suspects = append(v.Suspects, m.ID)
		case m.Down && d.recovered(n, now):
			v.Up = append(v.Up, m.ID)
		}
	}

	for id := range d.nodes {
		if !isMember[id] {
			delete(d.nodes, id)
		}
	}

	slices.Sort(v.Down)
	slices.Sort(v.Up)
	slices.Sort(v.Suspects)
	return v
}

// SetPatience extends Config.SuspectAfter and Config.DownAfter by extra; see clock.Patience.
func (d *Detector) SetPatience(extra time.Duration) { d.patience = extra }

// Excuse says that the next heartbeat of a node may be late by extra, because that node lacks CPU time.
func (d *Detector) Excuse(id fsm.NodeID, extra time.Duration, now time.Time) {
	d.node(id, now).excused = extra
}

// silence returns the part of a node's silence that counts against it.
func (d *Detector) silence(n *node, now time.Time) time.Duration {
	return now.Sub(n.lastSeen) - d.patience - n.excused
}

// State returns a node's state at now. A node can be Down before the log records it.
func (d *Detector) State(id fsm.NodeID, now time.Time) State {
	switch n := d.node(id, now); {
	case n.down || d.silence(n, now) >= d.conf.DownAfter:
		return Down
	case d.silence(n, now) >= d.conf.SuspectAfter:
		return Suspect
	default:
		return Alive
	}
}

// Dead reports whether a node is still silent and has been down for at least timeout, so that its replicas should be
// replaced. downFor is the downtime according to the controller's log.
func (d *Detector) Dead(id fsm.NodeID, downFor time.Duration, now time.Time, timeout time.Duration) bool {
	// A node that has returned stays down in the log until it has recovered. It still has its replicas.
	silence := now.Sub(d.node(id, now).lastSeen)
	stillSilent := d.silence(d.node(id, now), now) >= d.conf.SuspectAfter

	// downFor is too short if the clocks have been set back since the log entry was written, so the
	// silence that this detector observed counts too.
	downtime := max(silence-d.conf.DownAfter, downFor)
	return stillSilent && downtime >= timeout
}

// discountPause restarts every node's silence if this process was paused, which shows as a gap of PauseAfter since the
// last Check. A paused process receives no heartbeats, and would otherwise declare all nodes down at once.
func (d *Detector) discountPause(now time.Time) {
	pause := now.Sub(d.lastCheck)
	d.lastCheck = now
	if pause < d.conf.PauseAfter {
		return
	}

	for _, n := range d.nodes {
		if n.lastSeen.Before(now) {
			n.lastSeen = now
		}
	}
}

// recordFailure adds a failure to the node's flaps and ends its run of heartbeats. Check calls it repeatedly until the
// log records the node as down, but the failure counts only once.
func (d *Detector) recordFailure(n *node, now time.Time) {
	if n.upSince.IsZero() { // already counted
		return
	}

	if now.Sub(n.lastFailure) > d.conf.ForgetFlaps {
		n.flaps = 0
	}
	n.flaps++
	n.lastFailure = now
	n.upSince = time.Time{}
}

// recovered reports whether a node that is recorded as down has sent heartbeats without a gap for long enough to be up
// again; see Config.UpAfter.
func (d *Detector) recovered(n *node, now time.Time) bool {
	if !d.sendsHeartbeats(n, now) {
		return false
	}

	// A node that is marked up gets leaderships again, and its next failure interrupts those
	// partitions. The wait therefore doubles with each recent failure after the first.
	need := d.conf.UpAfter
	for range n.flaps - 1 {
		need = 2 * need
		if need >= d.conf.MaxUpAfter {
			need = d.conf.MaxUpAfter
			break
		}
	}
	return n.lastSeen.Sub(n.upSince) >= need
}

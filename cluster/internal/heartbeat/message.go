// Package heartbeat carries each node's load, clock offset and replica states to the
// controller's leader.
//
// A [Sender] on every node sends a [Message] once per [Interval]. The leader keeps the latest message of each node in a
// [Table], which feeds failure detection, placement and the operator's view, and returns its assessment of the sender
// in a [Response]. While the controller has no leader, a [Poller] collects the same data directly from the peers.
//
// Heartbeats are soft state: they are neither replicated nor retried, and a new leader has a
// full table after one interval. A received Message is shared and must not be modified.
package heartbeat

import (
	"time"

	"cairn/cluster/condition"
	"cairn/cluster/internal/history"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/store"
)

const (
	// DefaultInterval is the time between two heartbeats, unless the node timeout is short.
	DefaultInterval = 500 * time.Millisecond
	// minPerTimeout is the minimum number of heartbeats within one node timeout.
	minPerTimeout = 10
	// MaxAge is the age at which a heartbeat no longer describes its node.
	MaxAge = 3 * time.Second
	// LeaderlessTimeout is how long the controller may lack a leader before that counts as an outage. It is longer than
	// an election, so that an election does not fail the readiness checks of all nodes at once.
	LeaderlessTimeout = 10 * time.Second
)

// Interval returns the time between two heartbeats under the cluster's settings.
func Interval(st *controller.State) time.Duration {
	timeout := NodeTimeout(st)
	if timeout == 0 { // the settings have not been replicated to this node yet
		return DefaultInterval
	}
	return min(DefaultInterval, timeout/minPerTimeout)
}

// NodeTimeout returns how long a node may miss heartbeats before it is marked down.
func NodeTimeout(st *controller.State) time.Duration {
	return time.Duration(st.Settings().NodeTimeout) * time.Microsecond
}

// PartitionTimeout returns how long a partition may lack a leader before that counts as an outage. It is long enough
// for the controller to record whether the partition's quorum is down, even if the controller must first elect a leader
// and wait for that leader's grace period.
func PartitionTimeout(st *controller.State) time.Duration {
	return LeaderlessTimeout + 2*NodeTimeout(st)
}

// Message is one heartbeat. Wait, Sync, Stall, MeanStall and CPU cover the time since the previous heartbeat.
type Message struct {
	Node     fsm.NodeID    `cbor:"1,keyasint,omitempty"`
	Clock    fsm.Time      `cbor:"2,keyasint,omitempty"`
	CPU      float64       `cbor:"3,keyasint,omitempty"`  // cores in use
	Load     float64       `cbor:"4,keyasint,omitempty"`  // one-minute mean of CPU; 0 shortly after startup
	Queue    int           `cbor:"5,keyasint,omitempty"`  // queued commands
	Wait     time.Duration `cbor:"6,keyasint,omitempty"`  // longest queueing delay
	Sync     time.Duration `cbor:"7,keyasint,omitempty"`  // mean duration of a log commit; 0 without commits
	Stall    time.Duration `cbor:"8,keyasint,omitempty"`  // longest scheduling delay
	Offset   time.Duration `cbor:"9,keyasint,omitempty"`  // how far this node's clock is ahead of Against's
	Against  fsm.NodeID    `cbor:"10,keyasint,omitempty"` // the sender itself until it has a sample
	Free     uint64        `cbor:"11,keyasint,omitempty"` // bytes available on the data directory's disk
	Space    store.Space   `cbor:"12,keyasint,omitempty"`
	Replicas []Replica     `cbor:"13,keyasint,omitempty"`
	// MinPartitions and MaxPartitions are the sender's bounds on automatic splits, or 0.
	MinPartitions int `cbor:"14,keyasint,omitempty"`
	MaxPartitions int `cbor:"15,keyasint,omitempty"`
	// WantReplicas is the number of replicas per partition that the sender is configured with, or 0.
	WantReplicas int `cbor:"30,keyasint,omitempty"`
	// Damaged lists the replicas that failed verification and are not running.
	Damaged map[fsm.PartitionID]fsm.Replica `cbor:"16,keyasint,omitempty"`
	// Salvageable lists the damaged replicas with readable entries. Last and LastTerm describe
	// the last such entry, the log has no gap up to Applied, and Covered counts the entries.
	Salvageable []Replica `cbor:"17,keyasint,omitempty"`
	// Stores lists the external stores that the sender is configured with.
	Stores []Store `cbor:"18,keyasint,omitempty"`
	// Warnings lists the problems that only the sender can observe.
	Warnings []condition.Warning `cbor:"19,keyasint,omitempty"`
	// MeanStall is the mean scheduling delay, or 0 if it is unknown.
	MeanStall time.Duration `cbor:"20,keyasint,omitempty"`
	// RoundTrip is the shortest round trip to a few other nodes, or 0 if there is no new measurement.
	RoundTrip time.Duration `cbor:"21,keyasint,omitempty"`
	// RecentCPU is the mean of CPU over a few seconds, and Cores is the number of cores that the sender may use.
	RecentCPU float64 `cbor:"230,keyasint,omitempty"`
	Cores     int     `cbor:"231,keyasint,omitempty"`
	// SustainedCPU is the lowest one-minute mean of CPU within the SustainedWindow, or 0 until the sender has run for
	// that long. Capacity is Cores, or the sender's CPU quota if that is lower. Version 2.1.0 sends neither.
	SustainedCPU float64 `cbor:"233,keyasint,omitempty"`
	Capacity     float64 `cbor:"234,keyasint,omitempty"`
	// Patience is the sender's clock.Patience, by which its next heartbeat may be late.
	Patience time.Duration `cbor:"22,keyasint,omitempty"`
	// History is the sender's part of the cluster's history.
	History history.Report `cbor:"232,keyasint,omitempty"`
	// Uptime is zero until the sender is part of a working cluster.
	Uptime Uptime `cbor:"240,keyasint,omitempty"`
}

// Uptime says for how long a data directory has served its cluster; see package oldimage.
type Uptime struct {
	Incarnation uint64 `cbor:"1,keyasint,omitempty"` // of the controller replica; it rises when an old image is repaired
	Ticks       uint64 `cbor:"2,keyasint,omitempty"` // see oldimage.Checker.Tick
}

// UptimesPerResponse keeps the size of a response independent of the size of the cluster.
const UptimesPerResponse = 2

// Full reports whether the sender's disk has no room for more data.
func (m Message) Full() bool { return m.Space == store.SpaceFull }

// Store is the result of a node's last check of a bucket or a backup directory.
type Store struct {
	Use     string `cbor:"1,keyasint,omitempty"` // "media" or "backups"
	URL     string `cbor:"2,keyasint,omitempty"`
	Checked bool   `cbor:"3,keyasint,omitempty"` // false until the first check has ended
	Error   string `cbor:"4,keyasint,omitempty"`
	// Settings describes what else must be the same on all nodes, such as the keys of backups.
	Settings string `cbor:"5,keyasint,omitempty"`
}

// Replica is the state of one replica on the sending node. Rates are per second.
type Replica struct {
	Partition fsm.PartitionID `cbor:"1,keyasint,omitempty"`
	Replica   fsm.Replica     `cbor:"2,keyasint,omitempty"`
	Leads     bool            `cbor:"3,keyasint,omitempty"`
	Leader    fsm.Replica     `cbor:"4,keyasint,omitempty"`
	Voter     bool            `cbor:"5,keyasint,omitempty"`
	Config    uint64          `cbor:"6,keyasint,omitempty"` // log index of its Raft configuration
	Term      uint64          `cbor:"7,keyasint,omitempty"`
	Last      uint64          `cbor:"8,keyasint,omitempty"` // index of its last entry
	LastTerm  uint64          `cbor:"9,keyasint,omitempty"` // set only while no leader is known
	Applied   uint64          `cbor:"10,keyasint,omitempty"`
	Rate      float64         `cbor:"11,keyasint,omitempty"` // commands applied, see Rate.Recent
	Steady    float64         `cbor:"12,keyasint,omitempty"` // commands applied, see Rate.Steady
	Reads     float64         `cbor:"13,keyasint,omitempty"` // reads and changes served as the leader
	Members   []Member        `cbor:"14,keyasint,omitempty"` // set only by the leader
	Voters    []fsm.Replica   `cbor:"15,keyasint,omitempty"` // set only while no leader is known
	Snapshot  *table.Snapshot `cbor:"16,keyasint,omitempty"`
	Covered   uint64          `cbor:"17,keyasint,omitempty"` // see Message.Salvageable

	// The remaining fields are set only by the leader; see placement.PartitionStats.
	Range  fsm.Range `cbor:"18,keyasint,omitempty"`
	Bytes  int64     `cbor:"19,keyasint,omitempty"`
	Teams  int       `cbor:"20,keyasint,omitempty"`
	Median fsm.Slot  `cbor:"21,keyasint,omitempty"`
	// Outgoing is set while the partition keeps the state of slots that it has given up in a split.
	Outgoing bool `cbor:"22,keyasint,omitempty"`
	// LogTime is the latest log time of the partition's hunts.
	LogTime fsm.Time `cbor:"23,keyasint,omitempty"`
	// SustainedRate and Busiest are the fields of Work with the same names.
	SustainedRate float64 `cbor:"230,keyasint,omitempty"`
	Busiest       Busiest `cbor:"231,keyasint,omitempty"`
}

// Operations returns the operations per second of a leader's partition: its commands, reads and pushed changes.
func (r Replica) Operations() float64 { return r.Rate + r.Reads }

// Member is a leader's view of one member of its Raft configuration.
type Member struct {
	Replica  fsm.Replica `cbor:"1,keyasint,omitempty"`
	Voter    bool        `cbor:"2,keyasint,omitempty"`
	Alive    bool        `cbor:"3,keyasint,omitempty"`
	Match    uint64      `cbor:"4,keyasint,omitempty"`
	CaughtUp bool        `cbor:"5,keyasint,omitempty"`
}

// Converged reports whether the Raft configuration that a leader reports has exactly the replicas and voters of target,
// which is the partition's target in the partition table.
func (r Replica) Converged(target []table.TargetReplica) bool {
	if len(r.Members) != len(target) {
		return false
	}

	voter := map[fsm.Replica]bool{}
	for _, m := range r.Members {
		voter[m.Replica] = m.Voter
	}
	for _, t := range target {
		if v, ok := voter[t.Replica]; !ok || v != t.Voter {
			return false
		}
	}
	return true
}

// Response is the controller leader's response to a heartbeat.
type Response struct {
	Node  fsm.NodeID `cbor:"1,keyasint,omitempty"` // the leader
	Clock fsm.Time   `cbor:"2,keyasint,omitempty"` // the leader's wall clock
	Slow  bool       `cbor:"3,keyasint,omitempty"` // the sender must transfer its leaderships
	// Unreachable is set if the sender does not respond to calls, so its heartbeats are ignored.
	Unreachable bool `cbor:"4,keyasint,omitempty"`
	// Compared is set if enough nodes have reported their clocks to identify a wrong clock. Ahead is then how far the
	// sender's clock is ahead of the median, or 0 if it is within the allowed skew.
	Compared bool          `cbor:"5,keyasint,omitempty"`
	Ahead    time.Duration `cbor:"6,keyasint,omitempty"`
	// TooFew is set if too few nodes are up for clocks to be compared.
	TooFew bool `cbor:"7,keyasint,omitempty"`
	// Lost lists the partitions that have lost their quorum.
	Lost []fsm.PartitionID `cbor:"8,keyasint,omitempty"`
	// Full lists the nodes whose disks are full.
	Full []fsm.NodeID `cbor:"9,keyasint,omitempty"`
	// Rates is each partition's operations per second, by id, for the placement of new hunts.
	Rates []uint32 `cbor:"230,keyasint,omitempty"`
	// History is the points of the cluster's history that the sender lacks.
	History []history.Point `cbor:"231,keyasint,omitempty"`
	// Uptimes has the uptimes of up to UptimesPerResponse other nodes, which are chosen at random.
	Uptimes map[fsm.NodeID]Uptime `cbor:"240,keyasint,omitempty"`
	// Overloaded is set if the leader lacks the CPU time for the usual heartbeats; see clock.Patience.Overloaded.
	Overloaded bool `cbor:"10,keyasint,omitempty"`
}

// ClockOff reports whether the sender's clock exceeds the allowed skew.
func (r Response) ClockOff() bool { return r.Ahead != 0 }

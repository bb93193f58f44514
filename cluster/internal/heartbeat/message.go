// Package heartbeat carries each node's load, clock offset and replica states to the
// controller's leader.
//
// A [Sender] on every node sends a [Message] once per [Interval]. The leader keeps the latest
// one of each node in a [Table], which feeds failure detection, placement and the operator's
// view, and returns its assessment of the sender in a [Response]. While the controller has no
// leader, a [Poller] collects the same data directly from the peers.
//
// Heartbeats are soft state: they are neither replicated nor retried, and a new leader has a
// full table after one interval. A received Message is shared and must not be modified.
package heartbeat

import (
	"time"

	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/store"
)

const (
	// DefaultInterval is the time between two heartbeats, unless the node timeout is short.
	DefaultInterval = 500 * time.Millisecond
	// minPerTimeout is the minimum number of heartbeats within one node timeout.
	minPerTimeout = 10
	// MaxAge is the age at which a heartbeat no longer describes its node.
	MaxAge = 3 * time.Second
	// LeaderlessTimeout is how long the controller may lack a leader before that counts as an
	// outage. It exceeds an election, which must not fail all readiness checks at once.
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

// PartitionTimeout is LeaderlessTimeout for a partition. Within it the controller records
// whether the partition's quorum is down, even if it must first elect a leader and wait for
// that leader's grace period.
func PartitionTimeout(st *controller.State) time.Duration {
	return LeaderlessTimeout + 2*NodeTimeout(st)
}

// Message is one heartbeat. Wait, Sync, Stall and CPU cover the time since the previous one.
type Message struct {
	Node     fsm.NodeID    `json:"node"`
	Clock    fsm.Time      `json:"clock"`
	CPU      float64       `json:"cpu"`     // cores in use
	Load     float64       `json:"load"`    // one-minute mean of CPU; 0 shortly after startup
	Queue    int           `json:"queue"`   // queued commands
	Wait     time.Duration `json:"wait"`    // longest queueing delay
	Sync     time.Duration `json:"sync"`    // mean duration of a log commit; 0 if there was none
	Stall    time.Duration `json:"stall"`   // longest scheduling delay
	Offset   time.Duration `json:"offset"`  // how far this node's clock is ahead of Against's
	Against  fsm.NodeID    `json:"against"` // the sender itself until it has a sample
	Free     uint64        `json:"free"`    // bytes available on the data directory's disk
	Space    store.Space   `json:"space"`
	Replicas []Replica     `json:"replicas"`
	// MinPartitions and MaxPartitions are the sender's bounds on automatic splits, or 0.
	MinPartitions int `json:"min_partitions,omitempty"`
	MaxPartitions int `json:"max_partitions,omitempty"`
	// Damaged lists the replicas that failed verification and are not running.
	Damaged map[fsm.PartitionID]fsm.Replica `json:"damaged,omitempty"`
	// Salvageable lists the damaged replicas with readable entries. Last and LastTerm describe
	// the last such entry, the log has no gap up to Applied, and Covered counts the entries.
	Salvageable []Replica `json:"salvageable,omitempty"`
	// Stores lists the external stores that the sender is configured with.
	Stores []Store `json:"stores,omitempty"`
	// Warnings lists the problems that only the sender can observe.
	Warnings []Warning `json:"warnings,omitempty"`
}

// Full reports whether the sender's disk has no room for more data.
func (m Message) Full() bool { return m.Space == store.SpaceFull }

// Store is the result of a node's last check of a bucket or a backup directory.
type Store struct {
	Use     string `json:"use"` // "media" or "backups"
	URL     string `json:"url"`
	Checked bool   `json:"checked"` // false until the first check has ended
	Error   string `json:"error,omitempty"`
}

// Warning is a condition that needs an operator's attention.
type Warning struct {
	Code    string     `json:"code"`    // stable, in snake case
	Message string     `json:"message"` // complete sentences: what is wrong, and what to do
	Hunt    fsm.HuntID `json:"hunt,omitempty"`
}

// Replica is the state of one replica on the sending node. Rates are per second.
type Replica struct {
	Partition fsm.PartitionID      `json:"partition"`
	Replica   fsm.Replica          `json:"replica"`
	Leads     bool                 `json:"leads"`
	Leader    fsm.Replica          `json:"leader"`
	Voter     bool                 `json:"voter"`
	Config    uint64               `json:"config"` // log index of its Raft configuration
	Term      uint64               `json:"term"`
	Last      uint64               `json:"last"`                // index of its last entry
	LastTerm  uint64               `json:"last_term,omitempty"` // set only while no leader is known
	Applied   uint64               `json:"applied"`
	Rate      float64              `json:"rate"`              // commands applied, see Rate.Recent
	Steady    float64              `json:"steady"`            // commands applied, see Rate.Steady
	Reads     float64              `json:"reads,omitempty"`   // reads served as the leader
	Members   []Member             `json:"members,omitempty"` // set only by the leader
	Voters    []fsm.Replica        `json:"voters,omitempty"`  // set only while no leader is known
	Snapshot  *controller.Snapshot `json:"snapshot,omitempty"`
	Covered   uint64               `json:"covered,omitempty"` // see Message.Salvageable

	// The rest is set only by the leader; see placement.Shape.
	Range  fsm.Range `json:"range,omitzero"`
	Bytes  int64     `json:"bytes,omitempty"`
	Teams  int       `json:"teams,omitempty"`
	Median fsm.Slot  `json:"median,omitempty"`
	// Outgoing is set while it keeps the state of slots that it has given up in a split.
	Outgoing bool `json:"outgoing,omitempty"`
	// LogTime is the latest log time of the partition's hunts.
	LogTime fsm.Time `json:"log_time,omitempty"`
}

// Member is a leader's view of one member of its Raft configuration.
type Member struct {
	Replica  fsm.Replica `json:"replica"`
	Voter    bool        `json:"voter"`
	Alive    bool        `json:"alive"`
	Match    uint64      `json:"match"`
	CaughtUp bool        `json:"caught_up"`
}

// Converged reports whether a leader's configuration equals the target.
func (r Replica) Converged(target []controller.TargetReplica) bool {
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
	Node        fsm.NodeID `json:"node"`        // the leader
	Clock       fsm.Time   `json:"clock"`       // the leader's wall clock
	Slow        bool       `json:"slow"`        // the sender must transfer its leaderships
	Unreachable bool       `json:"unreachable"` // the sender does not respond to calls, so its heartbeats are ignored
	// Compared is set if there are enough clocks to identify a wrong one. Ahead is then how
	// far the sender's clock is ahead of the median, or 0 if it is within the allowed skew.
	Compared bool          `json:"compared"`
	Ahead    time.Duration `json:"ahead"`
	// TooFew is set if too few nodes are up for clocks to be compared.
	TooFew bool `json:"too_few,omitempty"`
	// Lost lists the partitions that have lost their quorum.
	Lost []fsm.PartitionID `json:"lost,omitempty"`
	// Full lists the nodes whose disks are full.
	Full []fsm.NodeID `json:"full,omitempty"`
}

// ClockOff reports whether the sender's clock exceeds the allowed skew.
func (r Response) ClockOff() bool { return r.Ahead != 0 }

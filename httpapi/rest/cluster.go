package rest

import (
	"slices"

	"cairn/fsm"
)

// Routing lists the partitions' leaders, for clients that contact them directly.
type Routing struct {
	Version      uint64           `json:"version"`
	SlotFunction int              `json:"slot_function"`
	Partitions   []RoutePartition `json:"partitions"`
}

// Leader returns the HTTP address of the leader of the team's partition, or "" if the leader or
// the slot function is unknown. Any node serves any request; using the leader saves a hop.
func (r *Routing) Leader(hunt fsm.HuntID, team fsm.TeamID) string {
	if r.SlotFunction != fsm.SlotVersion {
		return ""
	}
	slot := fsm.SlotOf(hunt, team)
	i, found := slices.BinarySearchFunc(r.Partitions, slot, func(p RoutePartition, s fsm.Slot) int {
		switch {
		case p.Slots[1] < s:
			return -1
		case p.Slots[0] > s:
			return 1
		}
		return 0
	})
	if !found {
		return ""
	}
	return r.Partitions[i].Leader
}

// RoutePartition is one partition's slots and its leader's HTTP address.
type RoutePartition struct {
	ID     fsm.PartitionID `json:"id"`
	Slots  [2]fsm.Slot     `json:"slots"`
	Epoch  uint64          `json:"epoch"` // of the desired replicas
	Leader string          `json:"leader,omitempty"`
}

// Cluster is a summary of the cluster's state.
type Cluster struct {
	ID               string     `json:"id"`
	Version          string     `json:"version"`
	FeatureLevel     uint32     `json:"feature_level"`
	ControllerLeader fsm.NodeID `json:"controller_leader,omitempty"`
	Nodes            []Node     `json:"nodes"`
	Partitions       int        `json:"partitions"`
	TableVersion     uint64     `json:"table_version"`
	Hunts            int        `json:"hunts"`
	// FailureTolerance is how many more nodes, whichever they are, can fail before the controller
	// or a partition loses its quorum.
	FailureTolerance int        `json:"failure_tolerance"`
	Local            *LocalView `json:"local,omitempty"`
}

// LocalView marks a response to ?consistency=stale that a node built without the controller's
// leader, from its own copy of the cluster's state and from the nodes that it can reach.
type LocalView struct {
	Node       fsm.NodeID `json:"node"`             // the node that responded
	QuorumLost bool       `json:"quorum_lost"`      // it reaches no majority of the controller's voters
	Voters     int        `json:"voters"`           // of the controller
	Reachable  int        `json:"reachable_voters"` // including the node itself
	SilenceMS  int64      `json:"silence_ms"`       // since its last contact with a controller leader
}

// Node is a member of the cluster.
type Node struct {
	ID         fsm.NodeID `json:"id"`
	Name       string     `json:"name"`
	Address    string     `json:"address"`
	HTTP       string     `json:"http"`
	Zone       string     `json:"zone,omitempty"`
	State      string     `json:"state" enum:"alive,suspect,down,unreachable,draining,left"`
	Duty       string     `json:"duty,omitempty" enum:"draining,leaving"` // the admin state; absent if it is serving
	Slow       bool       `json:"slow,omitempty"`                         // barred from leading because of its disk, CPU or clock
	Controller string     `json:"controller" enum:"leader,voter,non_voter"`
	Version    string     `json:"version"`
	Load       *Load      `json:"load,omitempty"`
}

// Load is a node's load as of its last heartbeat.
type Load struct {
	Replicas   int     `json:"replicas"`
	Leading    int     `json:"leading"`
	CPU        float64 `json:"cpu"`           // cores in use
	QueueDepth int     `json:"queue_depth"`   // submissions waiting
	QueueWait  float64 `json:"queue_wait_ms"` // the longest wait since the previous heartbeat
	AgeMS      int64   `json:"age_ms"`        // since the heartbeat
}

// NewLeader is the body of a transfer.
type NewLeader struct {
	To string `json:"to"` // a node's id, its name, or the beginning of its id
}

// Nodes lists the members.
type Nodes struct {
	Nodes []Node     `json:"nodes"`
	Local *LocalView `json:"local,omitempty"`
}

// Partition is a partition with its actual (Replicas) and desired (Target) replicas.
type Partition struct {
	ID        fsm.PartitionID `json:"id"`
	Slots     [2]fsm.Slot     `json:"slots"`
	Epoch     uint64          `json:"epoch"`
	Leader    fsm.NodeID      `json:"leader,omitempty"`
	Preferred fsm.NodeID      `json:"preferred"`
	State     string          `json:"state" enum:"ok,repairing,degraded,quorum_lost"`
	Replicas  []ReplicaInfo   `json:"replicas"`
	Target    []fsm.NodeID    `json:"target"`
}

// ReplicaInfo is one member of a group's committed configuration.
type ReplicaInfo struct {
	Node     fsm.NodeID `json:"node"`
	Role     string     `json:"role" enum:"voter,non_voter"`
	Applied  uint64     `json:"applied"`
	CaughtUp bool       `json:"caught_up"`
}

// Partitions lists all partitions.
type Partitions struct {
	Partitions []Partition `json:"partitions"`
	Local      *LocalView  `json:"local,omitempty"`
}

// Recover is a request for unsafe recovery.
type Recover struct {
	Partitions []fsm.PartitionID `json:"partitions,omitempty"`  // empty: all that have lost their quorum
	AcceptLoss bool              `json:"accept_loss,omitempty"` // if false, the response is only the plan
}

// Recoveries is the plan or the result of an unsafe recovery.
type Recoveries struct {
	Done       bool       `json:"done"`
	Recoveries []Recovery `json:"recoveries"`
}

// Recovery describes one partition's recovery. It continues from a surviving replica, or is
// recreated empty if there is none.
type Recovery struct {
	Partition  fsm.PartitionID `json:"partition"`
	Survivor   fsm.NodeID      `json:"survivor,omitempty"`
	RecreateOn fsm.NodeID      `json:"founder,omitempty"` // set instead of Survivor: all teams and submissions are lost
	Last       uint64          `json:"last"`              // index of the survivor's newest log entry
	Damaged    bool            `json:"damaged,omitempty"` // the survivor's data is corrupt, so entries before Last may be missing
	GivenUp    []fsm.NodeID    `json:"given_up"`          // the nodes whose replicas are fenced
}

// NewCheckpoint is a request for a consistency check.
type NewCheckpoint struct {
	Partitions []fsm.PartitionID `json:"partitions,omitempty"` // none: all
}

// Checkpoints is the result of a consistency check, by partition id.
type Checkpoints struct {
	Partitions []Checkpoint `json:"partitions"`
}

// Checkpoint compares the states of a partition's replicas at one log index.
type Checkpoint struct {
	ID       fsm.PartitionID `json:"id"`
	Index    uint64          `json:"index,omitempty"`  // of the entry; absent: nothing was compared
	Agree    bool            `json:"agree"`            // there are hashes, and all are equal
	Detail   string          `json:"detail,omitempty"` // why nothing was compared
	Replicas []ReplicaHash   `json:"replicas"`         // by node
}

// ReplicaHash is one replica's state in a checkpoint.
type ReplicaHash struct {
	Node    fsm.NodeID `json:"node"`
	Hash    string     `json:"hash,omitempty"`    // SHA-256 in hex; absent: missing
	Differs bool       `json:"differs,omitempty"` // from the majority, or from any other if there is no majority
	Missing string     `json:"missing,omitempty"` // why there is no hash; it does not imply a difference
}

// Snapshot describes a partition's latest snapshot.
type Snapshot struct {
	Partition fsm.PartitionID `json:"partition"`
	Node      fsm.NodeID      `json:"node"`
	Index     uint64          `json:"index"`
	Term      uint64          `json:"term"`
	Size      int64           `json:"size"`
	Taken     fsm.Time        `json:"taken_at"`
}

// Snapshots lists the latest snapshots.
type Snapshots struct {
	Snapshots []Snapshot `json:"snapshots"`
}

// Check is one check of /livez or /readyz.
type Check struct {
	Name   string `json:"name"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail,omitempty"`
}

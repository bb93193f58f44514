package rest

import (
	"slices"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for operating the cluster.
var (
	GetRouting = declare[None, None, Routing](Operation{
		ID: "getRouting", Method: "GET", Path: "/v1/routing", Access: permission.Token,
		Summary: "Get the leader of each partition",
		Doc: `Any node serves any request. Sending a team's requests to the leader of its partition saves one hop.
The slot function does not apply to a hunt's first 64 teams, which share a slot.`,
		ForReaders: true,
	})
	GetCluster = declare[Read, None, Cluster](Operation{
		ID: "getCluster", Method: "GET", Path: "/v1/cluster", Access: permission.Admin,
		Summary:   "Get the cluster's status",
		LocalView: true,
	})
	GetClusterHistory = declare[Read, None, ClusterHistory](Operation{
		ID: "getClusterHistory", Method: "GET", Path: "/v1/cluster/history", Access: permission.Admin,
		Summary: "Get the cluster's guesses, latency and events of the last ten minutes",
		Doc: "Every node keeps a copy in memory, so the history survives the crash of any node, but not of all. " +
			"It ends about 2 seconds ago, or 5 while a node is silent.",
		LocalView: true,
	})
	ListNodes = declare[Read, None, Nodes](Operation{
		ID: "listNodes", Method: "GET", Path: "/v1/cluster/nodes", Access: permission.Admin,
		Summary:   "List nodes",
		LocalView: true,
	})
	DrainNode = declare[NodePath, None, Node](Operation{
		ID: "drainNode", Method: "POST", Path: "/v1/cluster/nodes/{node}/drain", Access: permission.Admin,
		Summary: "Drain a node of its leaderships",
		Doc:     "The node keeps its replicas.",
		Errors:  []fsm.Kind{fsm.Conflict},
	})
	UndrainNode = declare[NodePath, None, Node](Operation{
		ID: "undrainNode", Method: "POST", Path: "/v1/cluster/nodes/{node}/undrain", Access: permission.Admin,
		Summary: "Cancel a drain or a decommission",
		Errors:  []fsm.Kind{fsm.Conflict},
	})
	DecommissionNode = declare[NodePath, None, Node](Operation{
		ID: "decommissionNode", Method: "POST", Path: "/v1/cluster/nodes/{node}/leave", Access: permission.Admin,
		Summary: "Decommission a node",
		Doc:     "This returns at once. The node's state becomes left when its replicas have moved.",
		Errors:  []fsm.Kind{fsm.Conflict},
	})
	RemoveNode = declare[RemoveNodeParams, None, Node](Operation{
		ID: "removeNode", Method: "DELETE", Path: "/v1/cluster/nodes/{node}", Access: permission.Admin,
		Summary: "Remove a dead node",
		Errors:  []fsm.Kind{fsm.Conflict},
	})
	TransferLeadership = declare[PartitionPath, NewLeader, Partition](Operation{
		ID: "transferLeadership", Method: "POST", Path: "/v1/cluster/partitions/{partition}/transfer",
		Access:     permission.Admin,
		Summary:    "Transfer a partition's leadership",
		Errors:     []fsm.Kind{fsm.Conflict},
		Idempotent: true,
		Sample:     `{"to": "n1"}`,
	})
	SplitPartition = declare[PartitionPath, NewSplit, Split](Operation{
		ID: "splitPartition", Method: "POST", Path: "/v1/cluster/partitions/{partition}/split",
		Access:  permission.Admin,
		Summary: "Split a partition",
		Doc: "Partitions also split automatically, and never merge. The request is safe to repeat: if the " +
			"partition already ends just below `at`, nothing changes.",
		Errors:     []fsm.Kind{fsm.Conflict},
		Idempotent: true,
		Sample:     `{"at": 32768}`,
	})
	RecoverPartitions = declare[None, Recover, Recoveries](Operation{
		ID: "recoverPartitions", Method: "POST", Path: "/v1/cluster/recover", Access: permission.Admin,
		Summary: "Recover partitions that lost their quorum, accepting data loss",
		Doc:     "Without accept_loss, the response is the plan and nothing changes.",
		Errors:  []fsm.Kind{fsm.NotFound, fsm.Conflict},
		Sample:  `{"accept_loss": false}`,
	})
	FinalizeUpgrade = declare[None, None, Finalized](Operation{
		ID: "finalizeUpgrade", Method: "POST", Path: "/v1/cluster/finalize", Access: permission.Admin,
		Summary: "Finalize an upgrade",
		Doc: "This enables the features of the new version, after which no node can be rolled back. It is rejected " +
			"unless every member runs that version and responds. Without a pending upgrade it changes nothing.",
		Errors: []fsm.Kind{fsm.Conflict},
	})
	CheckConsistency = declare[None, NewConsistencyCheck, ConsistencyCheck](Operation{
		ID: "checkConsistency", Method: "POST", Path: "/v1/cluster/consistency-checks", Access: permission.Admin,
		Summary:    "Check the consistency of partitions' replicas",
		Doc:        "Each replica hashes its state at the same log index.",
		Errors:     []fsm.Kind{fsm.NotFound, fsm.Conflict},
		Idempotent: true,
		Sample:     `{"partitions": [0]}`,
	})
	ListPartitions = declare[Read, None, Partitions](Operation{
		ID: "listPartitions", Method: "GET", Path: "/v1/cluster/partitions", Access: permission.Admin,
		Summary:   "List partitions with their actual and desired replicas",
		LocalView: true,
	})
	ListSnapshots = declare[None, None, Snapshots](Operation{
		ID: "listSnapshots", Method: "GET", Path: "/v1/cluster/snapshots", Access: permission.Admin,
		Summary: "List snapshots",
	})
)

// NodePath names a node.
type NodePath struct {
	Node string `path:"node"`
}

// RemoveNodeParams are the parameters of RemoveNode.
type RemoveNodeParams struct {
	Node string `path:"node"`
	// Must be true. Data that only this node has is lost.
	Force bool `query:"force" required:"true"`
}

// PartitionPath names a partition.
type PartitionPath struct {
	Partition fsm.PartitionID `path:"partition"` // Number of a partition.
}

// Routing lists the partitions' leaders, for clients that contact them directly.
type Routing struct {
	Version      uint64           `json:"version"`       // the version of the partition table
	SlotFunction int              `json:"slot_function"` // the version of the hash that maps a hunt and a team to a slot
	Partitions   []RoutePartition `json:"partitions"`    // in order of their slots
}

// Leader returns the HTTP address of the leader of the team's partition, or "" if the leader or
// the slot function is unknown. Any node serves any request; using the leader saves a hop. The
// result is not the leader for a hunt's first fsm.HomeTeams teams.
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
	ID     fsm.PartitionID `json:"id"`               // the partition's number
	Slots  [2]fsm.Slot     `json:"slots"`            // its first and last slot
	Epoch  uint64          `json:"epoch"`            // increases when its slots or desired replicas change
	Leader string          `json:"leader,omitempty"` // its leader's HTTP address; absent if that is unknown
}

// Cluster is a summary of the cluster's state.
type Cluster struct {
	ID               string     `json:"id"`                          // chosen at bootstrap
	Version          string     `json:"version"`                     // the program version of the node that responded
	FeatureLevel     uint32     `json:"feature_level"`               // the level of replicated commands that all nodes support
	ControllerLeader fsm.NodeID `json:"controller_leader,omitempty"` // the id of the node that leads the controller
	Nodes            []Node     `json:"nodes"`                       // the members
	Partitions       int        `json:"partitions"`                  // the number of partitions
	TableVersion     uint64     `json:"table_version"`               // the version of the partition table
	Hunts            int        `json:"hunts"`                       // the number of hunts
	// Replicas is the number of replicas that each partition has, given enough nodes.
	Replicas int `json:"replicas,omitempty"`
	// FailureTolerance is how many more nodes, whichever they are, can fail before the controller
	// or a partition loses its quorum.
	FailureTolerance int        `json:"failure_tolerance"`
	Local            *LocalView `json:"local,omitempty"`       // present if the node responded from its own view
	LastBackup       *Backup    `json:"last_backup,omitempty"` // the newest entry of the backup history
	Time             fsm.Time   `json:"time"`                  // the clock of the node that responded
	// BackupsVerifiedAt is as in the backup history.
	BackupsVerifiedAt *fsm.Time `json:"backups_verified_at,omitempty"`
	// LogTime is the latest time that a partition has given to a write. It stands still without
	// writes, and is absent if no partition has a leader.
	LogTime  *fsm.Time        `json:"log_time,omitempty"`
	Stores   []ExternalStore  `json:"stores,omitempty"`   // where the nodes keep data outside their directories
	Warnings []ClusterWarning `json:"warnings,omitempty"` // the conditions that need attention
	// BusiestHunts lists up to ten hunts with at least 5 operations per second, the busiest first.
	BusiestHunts []BusyEntry `json:"busiest_hunts,omitempty"`
	// BusiestOwners is the same for the owners of hunts. Hunts that an admin created count for none.
	BusiestOwners []BusyEntry `json:"busiest_owners,omitempty"`
}

// BusyEntry is the load of a hunt or an owner in the last few seconds. It is estimated from samples.
type BusyEntry struct {
	// ID is that of the hunt or the owner. An organizer of all hunts is listed as "token/" and the id of its token.
	ID   string `json:"id"`
	Name string `json:"name,omitempty"` // of the owner or the token
	// Rate counts writes, reads other than stale ones, and changes that are pushed to other nodes.
	Rate        int          `json:"operations_per_second"`
	Nodes       []fsm.NodeID `json:"nodes"`        // the leaders of the partitions that do this work
	MetricLabel string       `json:"metric_label"` // stands for the id in /metrics, which reveals no ids
}

// ClusterHistory is the cluster's last ten minutes.
type ClusterHistory struct {
	// Points has one element for each second, oldest first. Seconds are missing if the controller had no leader
	// for more than 30 seconds.
	Points []HistoryPoint `json:"points"`
	Events []ClusterEvent `json:"events"`          // the last 2,000 at most, oldest first
	Local  *LocalView     `json:"local,omitempty"` // present if the node cannot reach the controller's leader
}

// HistoryPoint is one second of the whole cluster. It covers the guesses of requests, sockets and batches. A guess
// counts for the second in which it ends, and its latency is measured on the node that received it. A guess
// that a rule or a rate limit rejects is not counted.
type HistoryPoint struct {
	Time     fsm.Time `json:"time"`                // the beginning of the second
	Guesses  int      `json:"guesses_per_second"`  // the guesses that got a verdict
	Failed   int      `json:"failed_per_second"`   // the guesses that got none, because of overload, an outage or a timeout
	MedianMS float64  `json:"median_ms,omitempty"` // the median latency of the guesses with a verdict, to within 19 %; absent if there were none
	P99MS    float64  `json:"p99_ms,omitempty"`    // the 99th percentile of the same
	// Unreported is the number of nodes whose guesses and elections are missing, although the nodes were not marked
	// down. They had just failed, or were stalled.
	Unreported int `json:"unreported_nodes,omitempty"`
}

// ClusterEvent is a change of the cluster.
type ClusterEvent struct {
	Time fsm.Time `json:"time"` // when it happened
	// Kind says what happened. With election, the node has become the leader of the partition after a time without
	// one. With transfer, it has become the leader by plan. With move, the partition table gives the node a replica
	// of the partition. With split, the partition was split off from its parent. With down, up, join and leave, the
	// node was marked down or up, or has joined or left the cluster.
	Kind      string           `json:"kind" enum:"election,transfer,move,split,down,up,join,leave"`
	Partition *fsm.PartitionID `json:"partition,omitempty"` // the partition's number; absent in an election or a transfer of the controller
	Parent    *fsm.PartitionID `json:"parent,omitempty"`    // in a split, the number of the partition that had the slots
	Node      fsm.NodeID       `json:"node,omitempty"`      // the node's id; absent in a split
	From      fsm.NodeID       `json:"from,omitempty"`      // in a move, the id of the node that loses its replica; absent if the partition gains one
	Index     uint64           `json:"index,omitempty"`     // the index of the entry in the controller's log; absent in an election or a transfer
}

// ExternalStore is a bucket or a backup directory. It is checked once a minute.
type ExternalStore struct {
	Use   string `json:"use" enum:"media,backups"`        // what it holds
	URL   string `json:"url"`                             // s3://BUCKET/PREFIX, or a path
	State string `json:"state" enum:"ok,failing,unknown"` // failing if any running node cannot use it
}

// ClusterWarning is a condition that needs an operator's attention.
type ClusterWarning struct {
	Code    string     `json:"code"`           // stable, such as disk_full; releases may add codes
	Message string     `json:"message"`        // what is wrong, and what to do
	Hunt    fsm.HuntID `json:"hunt,omitempty"` // the hunt that it concerns, if there is one
	// Severity is critical if players are affected or data is lost.
	Severity string `json:"severity,omitempty" enum:"critical,warning,info"`
	// Runbook is the path of the instructions on this server. It is absent if the code comes from a newer node.
	Runbook string `json:"runbook,omitempty"`
}

// LocalView marks a response to ?consistency=stale that a node built without the controller's
// leader, from its own copy of the cluster's state and from the nodes that it can reach.
type LocalView struct {
	Node       fsm.NodeID `json:"node"`             // the node that responded
	QuorumLost bool       `json:"quorum_lost"`      // it reaches no majority of the controller's voters
	Voters     int        `json:"voters"`           // the number of the controller's voters
	Reachable  int        `json:"reachable_voters"` // the voters that it reaches, including itself
	SilenceMS  int64      `json:"silence_ms"`       // milliseconds since its last contact with a controller leader
}

// Node is a member of the cluster.
type Node struct {
	ID         fsm.NodeID `json:"id"`                                                        // generated when the node first started
	Name       string     `json:"name"`                                                      // set by the operator
	Address    string     `json:"address"`                                                   // where other nodes reach it
	HTTP       string     `json:"http"`                                                      // where clients reach it
	Zone       string     `json:"zone,omitempty"`                                            // its failure domain
	State      string     `json:"state" enum:"alive,suspect,down,unreachable,draining,left"` // its health, by its heartbeats
	AdminState string     `json:"admin_state,omitempty" enum:"draining,leaving"`             // the admin state; absent if it is serving
	Slow       bool       `json:"slow,omitempty"`                                            // barred from leading because of its disk, CPU, link or clock
	Controller string     `json:"controller" enum:"leader,voter,non_voter"`                  // its role in the controller group
	Version    string     `json:"version"`                                                   // its program version
	Load       *Load      `json:"load,omitempty"`                                            // absent until it has sent a heartbeat
	Disk       *Disk      `json:"disk,omitempty"`                                            // absent until it has sent a heartbeat
}

// Disk is the file system of a node's data directory, as of its last heartbeat.
type Disk struct {
	FreeBytes uint64 `json:"free_bytes"`               // the space available to the node
	State     string `json:"state" enum:"ok,low,full"` // low stops uploads, and full stops other writes too
}

// Load is a node's load as of its last heartbeat. A node that has become silent has no load but its replicas.
type Load struct {
	Replicas   int     `json:"replicas"`              // the partitions that it stores
	Leading    int     `json:"leading"`               // the partitions that it leads
	Rate       int     `json:"operations_per_second"` // the sum over the partitions that it leads
	CPU        float64 `json:"cpu"`                   // cores in use
	QueueDepth int     `json:"queue_depth"`           // submissions waiting
	QueueWait  float64 `json:"queue_wait_ms"`         // the longest wait since the previous heartbeat, in milliseconds
	AgeMS      int64   `json:"age_ms"`                // milliseconds since the heartbeat
}

// NewLeader is the body of a transfer.
type NewLeader struct {
	To string `json:"to"` // a node's id, its name, or the beginning of its id
}

// NewSplit is the body of a split.
type NewSplit struct {
	At fsm.Slot `json:"at"` // the first slot of the new partition; any of the partition's slots except its first
}

// Split is the result of a split.
type Split struct {
	Lower Partition `json:"lower"` // the partition that was split, with the slots below at
	Upper Partition `json:"upper"` // the new partition
}

// Nodes lists the members.
type Nodes struct {
	Nodes []Node     `json:"nodes"`           // the members
	Local *LocalView `json:"local,omitempty"` // present if the node responded from its own view
}

// Partition is a partition with its actual (Replicas) and desired (Target) replicas.
type Partition struct {
	ID        fsm.PartitionID `json:"id"`                                                                   // the partition's number
	Slots     [2]fsm.Slot     `json:"slots"`                                                                // its first and last slot
	Epoch     uint64          `json:"epoch"`                                                                // increases when its slots or desired replicas change
	Leader    fsm.NodeID      `json:"leader,omitempty"`                                                     // the id of the node that leads it; absent if none does
	Preferred fsm.NodeID      `json:"preferred"`                                                            // the id of the node that should lead it
	State     string          `json:"state" enum:"ok,splitting,rebalancing,repairing,degraded,quorum_lost"` // without a quorum, it serves no writes
	Replicas  []ReplicaInfo   `json:"replicas"`                                                             // its actual replicas
	Target    []fsm.NodeID    `json:"target"`                                                               // the ids of the nodes that should have its replicas
	Teams     int             `json:"teams"`                                                                // the number of its teams, over all hunts; 0 if it has no leader
	Bytes     int64           `json:"bytes"`                                                                // the approximate size of their state, without uploaded files; 0 if it has no leader
	// Rate counts writes, reads other than stale ones, and changes that are pushed to other nodes. It is the mean
	// of about a minute, but follows a large change within seconds. It is 0 if the partition has no leader.
	Rate int `json:"operations_per_second"`
}

// ReplicaInfo is one member of a group's committed configuration.
type ReplicaInfo struct {
	Node     fsm.NodeID `json:"node"`                        // the node's id
	Role     string     `json:"role" enum:"voter,non_voter"` // only voters count towards a quorum
	Applied  uint64     `json:"applied"`                     // the index of the last log entry that it has applied
	CaughtUp bool       `json:"caught_up"`                   // it is close to the leader
}

// Partitions lists all partitions.
type Partitions struct {
	Partitions []Partition `json:"partitions"`      // in order of their slots
	Local      *LocalView  `json:"local,omitempty"` // present if the node responded from its own view
}

// Recover is a request for unsafe recovery.
type Recover struct {
	Partitions []fsm.PartitionID `json:"partitions,omitempty"`  // their numbers; the default is all that have lost their quorum
	AcceptLoss bool              `json:"accept_loss,omitempty"` // if false, the response is only the plan
}

// Recoveries is the plan or the result of an unsafe recovery.
type Recoveries struct {
	Done       bool       `json:"done"`       // false if this is only the plan
	Recoveries []Recovery `json:"recoveries"` // one for each partition

	Hunts     []fsm.HuntID `json:"hunts,omitempty"`      // up to 20 that may lose play, first those that were last opened or closed
	MoreHunts bool         `json:"more_hunts,omitempty"` // older hunts may be affected too
}

// Recovery describes one partition's recovery. It continues from a surviving replica, or is
// recreated empty if there is none.
type Recovery struct {
	Partition  fsm.PartitionID `json:"partition"`          // the partition's number
	Survivor   fsm.NodeID      `json:"survivor,omitempty"` // the id of the node whose replica it continues from
	RecreateOn fsm.NodeID      `json:"founder,omitempty"`  // set instead of Survivor: all teams and submissions are lost
	Last       uint64          `json:"last"`               // index of the survivor's newest log entry
	Damaged    bool            `json:"damaged,omitempty"`  // the survivor's data is corrupt, so entries before Last may be missing
	Fenced     []fsm.NodeID    `json:"fenced"`             // the nodes whose replicas are fenced
}

// Finalized is the result of finalizing an upgrade.
type Finalized struct {
	FeatureLevel uint32 `json:"feature_level"` // of the cluster
}

// NewConsistencyCheck is a request for a consistency check.
type NewConsistencyCheck struct {
	Partitions []fsm.PartitionID `json:"partitions,omitempty"` // their numbers; the default is all
}

// ConsistencyCheck is the result of a consistency check, by partition id.
type ConsistencyCheck struct {
	Partitions []PartitionConsistency `json:"partitions"` // in order of number
}

// PartitionConsistency compares the states of a partition's replicas at one log index.
type PartitionConsistency struct {
	ID       fsm.PartitionID `json:"id"`               // the partition's number
	Index    uint64          `json:"index,omitempty"`  // the log index of the comparison; absent if nothing was compared
	Agree    bool            `json:"agree"`            // there are hashes, and all are equal
	Detail   string          `json:"detail,omitempty"` // why nothing was compared
	Replicas []ReplicaHash   `json:"replicas"`         // in order of node
}

// ReplicaHash is one replica's state in a consistency check.
type ReplicaHash struct {
	Node    fsm.NodeID `json:"node"`              // the node's id
	Hash    string     `json:"hash,omitempty"`    // SHA-256 in hex; absent if the replica reported none
	Differs bool       `json:"differs,omitempty"` // it differs from the majority, or from any other if there is no majority
	Missing string     `json:"missing,omitempty"` // why there is no hash; it does not imply a difference
}

// Snapshot describes a partition's latest snapshot.
type Snapshot struct {
	Partition fsm.PartitionID `json:"partition"` // the partition's number
	Node      fsm.NodeID      `json:"node"`      // the id of the node that took it
	Index     uint64          `json:"index"`     // the index of the last log entry that it includes
	Term      uint64          `json:"term"`      // the Raft term of that entry
	Size      int64           `json:"size"`      // bytes
	Taken     fsm.Time        `json:"taken_at"`  // when it was taken
}

// Snapshots lists the latest snapshots.
type Snapshots struct {
	Snapshots []Snapshot `json:"snapshots"` // the latest of each partition
}

// Check is one check of /livez or /readyz.
type Check struct {
	Name   string `json:"name"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail,omitempty"`
}

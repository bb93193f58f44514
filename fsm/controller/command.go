package controller

import "cairn/fsm"

// Limits. A command that exceeds one is rejected with the same result on every replica. A limit
// never makes an entry undecodable, because an undecodable entry stops the whole cluster.
const (
	MaxEntry      = 256 << 10 // bytes per log entry
	MaxMembers    = 1024      // including members that left; the earliest to leave is evicted first
	MaxPartitions = 4096
	MaxReplicas   = 64        // per partition target
	MaxHunts      = 10_000    // in the catalog, excluding deleted hunts
	MaxDeleted    = 10_000    // deleted hunts not yet confirmed by every partition
	MaxDocument   = 16 << 20  // bytes per hunt document, deflated
	MaxDocuments  = 1 << 30   // total bytes of referenced documents
	MaxChunk      = 200 << 10 // bytes per document chunk
	MaxUploads    = 16        // unreferenced documents, complete or partial; the oldest is evicted first
	MaxTokens     = 10_000
	MaxAddress    = 255     // bytes in an address or in a node's name, zone or version
	MaxName       = 64      // bytes in a node, token or cluster ID
	MaxReason     = 1_000   // bytes in the reason for a state change
	MaxSecret     = 4 << 10 // bytes in the CA certificate, and in the sealed secrets
)

// FeatureLevel is the highest feature level that this build supports. A release that adds a
// command or changes the effect of one increments it, and uses the change only once
// [State.Level] has reached the new value, which requires every member to support it.
const FeatureLevel = 1

// Command is implemented by the command structs below. Each log entry holds one.
type Command interface {
	kind() kind
	fields(*codec)
}

// Bootstrap is the first command of a cluster; a second one returns Conflict. The initial node
// becomes the first member and the only voter of the controller group and of every partition. Its
// controller replica gets incarnation 1, and its replica of partition p gets 2+p. The cluster
// starts at the initial node's feature level.
type Bootstrap struct {
	Cluster    string // ULID
	Now        fsm.Time
	Member     Member // ID, Name, Address, HTTP, Zone, Version, PublicKey and Level (0 means 1); Apply sets the rest
	Partitions int
	Settings   Settings
	CA         []byte // PEM certificate
	Secrets    []byte // CA key and token signing keys, sealed with the cluster key
	Tokens     []Token
}

// Settings are cluster-wide and fixed at bootstrap. Durations are in microseconds.
type Settings struct {
	NodeTimeout   int64
	ReassignAfter int64
}

// AddMember admits a node, or updates the addresses, name, zone, version and level of the member
// with the same ID. Result.Incarnation is the incarnation of the member's controller replica,
// which is allocated on admission.
//
// A new member needs a join token; the same command checks the token and consumes one use. An
// existing member needs no token and consumes no use, so a join can be retried after a lost
// response, but a token that it does present must pass [State.CheckJoinToken].
//
// Errors:
//   - NotFound: the node is not a member and Token is empty.
//   - Unauthenticated: the token is unknown or expired.
//   - Forbidden: the token has another role or no uses left.
//   - TooLarge: the cluster has MaxMembers members.
//   - Conflict: a current member has the same name, the node has left the
//     cluster, or it does not support the cluster's feature level.
type AddMember struct {
	Now    fsm.Time
	Member Member // as in Bootstrap
	Token  string // token ID
}

// RemoveMember marks a member as Left. It returns Conflict while any partition's target includes
// the node. It is idempotent.
type RemoveMember struct {
	Now  fsm.Time
	Node fsm.NodeID
}

// RenewMember allocates a new incarnation for a member's controller replica whose log was
// corrupted or lost, and returns it in Result.Incarnation.
type RenewMember struct {
	Now  fsm.Time
	Node fsm.NodeID
}

// NodeDown records that members failed their heartbeat checks. Simultaneous failures share one
// entry, and downtime is measured from Now. Members that are already down or have left are
// unchanged. An unknown node returns NotFound.
type NodeDown struct {
	Now   fsm.Time
	Nodes []fsm.NodeID
}

// NodeUp is the inverse of NodeDown.
type NodeUp struct {
	Now   fsm.Time
	Nodes []fsm.NodeID
}

// SetAdminState sets a member's admin state. Leaving can be canceled until the member has left;
// after that the command returns Conflict.
type SetAdminState struct {
	Now        fsm.Time
	Node       fsm.NodeID
	AdminState AdminState
}

// SetTargets atomically changes the desired replicas of partitions. A node that is already in the
// target keeps its replica, and any other node gets a new incarnation. Each change carries the
// Epoch it was planned from (Conflict on a mismatch) and increments it. A target needs at least
// one voter and may list only current members, each once. The table stores it sorted by node.
type SetTargets struct{ Changes []TargetChange }

// TargetChange is the new target of one partition.
type TargetChange struct {
	Partition fsm.PartitionID
	Epoch     uint64
	Target    []DesiredReplica
	Preferred fsm.NodeID // preferred leader; must be a voter in Target
	// Renew lists the nodes in Target whose replica is corrupt or lost and must be replaced by a
	// new incarnation.
	Renew []fsm.NodeID
}

// ReuseReplicas is SetTargets for nodes that still hold a replica from an earlier target. Reusing
// the replica avoids rebuilding it.
//
// Each entry of Keep must belong to a changed partition and to a node that the change adds, and
// its incarnation must have been allocated and not be fenced; otherwise the result is Invalid. An
// incarnation that is in use returns Conflict.
type ReuseReplicas struct {
	Changes []TargetChange
	Keep    []ReusedReplica
}

// ReusedReplica is an existing replica that returns to a partition's target.
type ReusedReplica struct {
	Partition fsm.PartitionID
	Replica   fsm.Replica
}

// DesiredReplica is one replica requested by a TargetChange.
type DesiredReplica struct {
	Node  fsm.NodeID
	Voter bool
}

// Recover performs unsafe recovery of partitions that lost their quorum, atomically. Acknowledged
// writes that the survivor's log lacks are lost. Each partition starts a new history with a single
// replica: a new incarnation on the survivor's node that adopts the survivor's data. All earlier
// replicas are fenced permanently.
//
// The survivor must be on a current member and must not be fenced (Invalid). The epoch must match
// and the partition must be bootstrapped (Conflict).
type Recover struct{ Partitions []Recovery }

// Recovery identifies one partition to recover and its surviving replica.
type Recovery struct {
	Partition fsm.PartitionID
	Epoch     uint64
	Survivor  fsm.Replica
}

// Recreate atomically replaces partitions that have no replica left with empty ones. All their
// data is lost. Each partition starts a new history with a single empty replica on Node, and all
// earlier replicas are fenced permanently. The partition is not bootstrapped until MarkRecreated,
// and may be recreated again in the meantime.
//
// It returns Conflict if the epoch does not match, the target includes a live member, Node is not
// alive, or the initial bootstrap has not finished.
type Recreate struct{ Partitions []Recreation }

// Recreation identifies one partition to recreate and the node that will host it.
type Recreation struct {
	Partition fsm.PartitionID
	Epoch     uint64
	Node      fsm.NodeID
}

// MarkRecreated records that a replica bootstrapped the Raft group of a recreated partition, so
// that it never does so again. Any replica other than the one allocated by the latest Recreate
// gets Conflict. The command increments the epoch and is idempotent.
type MarkRecreated struct {
	Partition fsm.PartitionID
	Replica   fsm.Replica
}

// Resume starts a new history of the controller's log from one member's copy, after a majority of
// the voters is permanently lost. Entries missing from that copy may have allocated numbers, so
// every counter, version and epoch advances by Skip to prevent reuse. Every current member gets a
// new controller incarnation, Node first (Result.Incarnation), and the old ones are fenced
// permanently.
//
// Resume is never proposed. Recovery applies it directly to the copy and stores the result as the
// first snapshot of the new history.
type Resume struct {
	Now  fsm.Time
	Node fsm.NodeID // the member that holds the copy
	Skip uint64     // 1 to MaxSkip; must exceed what the lost entries can have allocated
}

// MaxSkip bounds Resume.Skip so that counters stay far from overflow.
const MaxSkip = 1 << 52

// MarkBootstrapped records that the initial node bootstrapped the partitions' Raft groups, so that
// they are never bootstrapped again. It increments the epoch of each partition it changes. A
// partition that is being recreated returns Conflict; see MarkRecreated.
type MarkBootstrapped struct{ Partitions []fsm.PartitionID }

// PutChunk stores one chunk of a document (deflated, encrypted) under the SHA-256 of the whole document.
// Chunks must arrive in order. A repeated chunk is a no-op; a gap returns Unavailable, and the
// upload must restart. If the completed document does not match Hash, the upload is discarded and
// the result is Invalid, with Changed set if earlier chunks were stored. Beyond MaxUploads,
// unreferenced documents are evicted, oldest first.
type PutChunk struct {
	Hash  [32]byte
	Total int // size of the whole document in bytes
	Off   int
	Data  []byte
}

// CreateHunt adds an uploaded document to the catalog as version 1 of a new incarnation. If the ID
// exists with the same hash, it returns the existing hunt with Created false; with another hash it
// returns Conflict. If the document is incomplete or was evicted, it returns Unavailable, and the
// caller must upload it again.
type CreateHunt struct {
	Now   fsm.Time
	Hunt  fsm.HuntID
	Hash  [32]byte
	Salt  [32]byte // see Hunt.Salt; ignored by a repeated command
	State string   // initial state: draft, open, paused or closed

	Creator string // see Hunt.Creator
}

// PutHunt replaces a hunt's document, which must be completely uploaded as for CreateHunt.
// IfVersion must equal the hunt's version (PreconditionFailed). The hunt's state is unchanged.
type PutHunt struct {
	Now       fsm.Time
	Hunt      fsm.HuntID
	IfVersion uint64
	Hash      [32]byte
}

// SetHuntState sets a hunt's state and increments its version. It is a no-op if the state is the
// same, and Reason and Pauses are each empty or the same.
type SetHuntState struct {
	Now    fsm.Time
	Hunt   fsm.HuntID
	State  string
	Reason string
	Pauses fsm.Pauses // of an imported hunt; unless empty, they replace the recorded ones
}

// DeleteHunt removes a hunt from the catalog and revokes its organizer tokens. The incarnation
// stays in the deleted list until every partition has confirmed the deletion. If Incarnation is
// set and is already deleted, the command is a no-op, so a retry cannot delete a later hunt with
// the same ID.
type DeleteHunt struct {
	Now         fsm.Time
	Hunt        fsm.HuntID
	Incarnation fsm.Incarnation // 0 means the current one
}

// ForgetDeleted drops a deleted incarnation that every partition has confirmed. It is idempotent.
type ForgetDeleted struct{ Incarnation fsm.Incarnation }

// CreateToken stores a token by its hash. The ID and the hash must both be new (Conflict), except
// that a retry with the same ID and hash is a no-op.
type CreateToken struct {
	Now   fsm.Time
	Token Token // Apply sets Created, and limits Expires to that of the Creator
}

// RevokeToken removes a token with its sessions and with the tokens and webhooks whose Creator it is,
// or returns NotFound. Revoking the last non-expiring admin token returns Conflict.
type RevokeToken struct {
	Now fsm.Time
	ID  string
}

// RegisterSnapshots records hunt-state snapshots, keeping the one with the highest index for each
// partition.
type RegisterSnapshots struct{ Snapshots []Snapshot }

// SetFeatureLevel raises the cluster's feature level; it never lowers it. It returns Conflict
// while a current member does not support Level. A replica whose build does not support Level
// stops when it applies the command.
type SetFeatureLevel struct{ Level uint32 }

package raftgroup

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"cairn/cluster/internal/clock"
	"cairn/fsm"
)

// Config describes one replica. All fields without a default are required.
type Config struct {
	// ID identifies the group on the wire and on disk.
	ID uint32
	// Name identifies the group in logs, such as "controller" or "p0007".
	Name string
	// Replica is this member's name in the group.
	Replica fsm.Replica

	// Machine is the replicated state. Open takes ownership of it.
	Machine Machine
	// Logs, Stable and Snapshots are the replica's storage.
	Logs      raft.LogStore
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore
	// SavedTerms, if set, returns a result of Group.CommittedTerms from an earlier run of the replica, or nil if no
	// result was saved.
	SavedTerms func(group uint32, replica fsm.Replica) Terms
	// CheckVoter, if set, is called before this replica asks a peer for its vote. After an error, the request is not
	// sent.
	CheckVoter func(ctx context.Context, peer fsm.NodeID) error

	// Link carries messages. Its errors wrap Unsent when nothing was sent.
	Link   Link
	Unsent error
	// SnapshotPermits is a semaphore, shared by the node's groups, that limits concurrent outgoing
	// snapshots. Nil means no limit.
	SnapshotPermits chan struct{}

	// Timing holds the election timeouts. The zero value means DefaultTiming.
	Timing Timing
	// Trailing is the number of entries kept after compaction for lagging followers. Zero means
	// DefaultTrailing. It also scales the number of entries between snapshots, 4 to 24 times
	// Trailing.
	Trailing int
	// DeferAppends batches the appends to a follower that the quorum does not need; see deferral. Do not set it if
	// callers wait on followers for entries to be applied, because the batching would delay those callers.
	DeferAppends bool
	// DeliverOnDemand batches the appends to non-voters. It suits a group with many non-voters, all of whose members
	// serve reads. On the leader, Group.Deliver selects the followers that need an entry at once; see delivery.go.
	DeliverOnDemand bool
	// ConfirmInterval is the least time between two requests of ReadIndex to the same voter. The reads that arrive in
	// between share the next request. With 0, the next request is sent as soon as the previous request has its
	// response.
	ConfirmInterval time.Duration
	// Now is the wall clock that timestamps commands and messages. Nil means time.Now.
	Now func() time.Time
	// ClockValid reports whether Now can be trusted. Until it can, a Queue rejects commands,
	// because a partition's time never moves back. Nil means always.
	ClockValid func() bool
	// Campaign makes Open start an election at once, which OnElected reports as a transfer. It is set for one voter of
	// a new group.
	Campaign bool

	// SnapshotDue, if set, reports whether to take a snapshot although the log has not grown enough.
	SnapshotDue func() bool
	// Discarded, if set, reports whether the entry that Machine has just applied removed data that
	// must also leave the disk.
	Discarded func() bool
	// Purge removes deleted entries and all but the newest state from the storage. It is called once a snapshot has
	// replaced the log up to an entry for which Discarded returned true. Nil disables purges.
	Purge func() error
	// PurgeDelay is how long a purge waits, plus up to 50%, so that it covers all entries that discard data meanwhile.
	// It bounds the work that deletions can cause. It is required with Purge.
	PurgeDelay time.Duration
	// PurgeEarly, which may be nil, reports whether the first purge since the start skips the rest of PurgeDelay.
	PurgeEarly func() bool

	// Phase shifts the node's ticks, at which heartbeats are sent; see clock.Next.
	Phase time.Duration
	// Patience, which may be nil, extends the lease, and gives non-voters fewer heartbeats; see heartbeat.go.
	Patience *clock.Patience
	// Logger receives the library's log messages.
	Logger *slog.Logger

	// Fatal is called when the replica cannot continue. In production it must end the process.
	Fatal func(error)
	// OnLeader, if set, is called when this replica gains or loses leadership. term is the term in which the replica
	// leads, or 0 if it no longer does. Calls are serialized and must return quickly.
	OnLeader func(leading bool, term uint64)
	// OnElected, if set, is called with the group's ID when this replica gains leadership. transferred reports whether
	// the election resulted from a leadership transfer.
	OnElected func(group uint32, transferred bool)
	// OnSuperseded, if set, is called for every message that a peer addresses to a later
	// incarnation of this replica. It must return quickly.
	OnSuperseded func(as fsm.Replica, by fsm.NodeID)
	// OnDiverged, if set, is called for every append that shows that the group has continued with a log that
	// conflicts with this replica's. The replica can never follow again, and must be replaced.
	OnDiverged func()
	// OnSnapshot, if set, receives the duration of each snapshot.
	OnSnapshot func(time.Duration)
	// OnApplied, if set, is called with each entry and the result of Machine.Apply.
	OnApplied func(entry []byte, result any)
}

// Timing holds a group's election timeouts. Lease <= Heartbeat <= Election must hold.
//
// The defaults are long because heartbeats share Raft's main loop with disk writes (see the
// package comment), and a stalled disk must not look like a failed leader.
type Timing struct {
	Heartbeat time.Duration // a follower campaigns after this long without contact
	Election  time.Duration // a candidate retries after this long without a result
	Lease     time.Duration // a leader steps down after this long without a quorum's responses, plus Config.Patience
}

// DefaultTiming tolerates the stalls measured on real disks.
var DefaultTiming = Timing{Heartbeat: 2 * time.Second, Election: 2 * time.Second, Lease: 1500 * time.Millisecond}

// Validate returns an error if the timeouts are out of order or the lease is too short.
func (t Timing) Validate() error {
	if t.Lease > t.Heartbeat || t.Heartbeat > t.Election {
		return errors.New("raft timing: lease <= heartbeat <= election must hold")
	}
	if t.Lease < 50*time.Millisecond {
		return errors.New("raft timing: the lease must be at least 50ms")
	}
	return nil
}

// DefaultTrailing is the default of Config.Trailing.
const DefaultTrailing = 2048

const (
	commitTimeout = time.Second // interval of empty appends, which are much of the idle traffic
	appendBytes   = 2 << 20     // limit of an append with several entries; a frame holds at most 4 MiB

	// never is the interval of the library's own snapshots, which snapshotLoop replaces. A high SnapshotThreshold would
	// not disable them: on an empty log, the library's count of new entries wraps around. The library waits for up to
	// twice the interval, which must not overflow.
	never = 100 * 365 * 24 * time.Hour
)

func (c Config) raft() *raft.Config {
	rc := raft.DefaultConfig()
	rc.LocalID = raft.ServerID(c.Replica.String())
	rc.HeartbeatTimeout = c.Timing.Heartbeat
	rc.ElectionTimeout = c.Timing.Election
	rc.LeaderLeaseTimeout = c.Timing.Lease
	rc.CommitTimeout = commitTimeout
	rc.MaxAppendEntries = maxEntries
	rc.TrailingLogs = uint64(c.Trailing)
	rc.SnapshotInterval = never
	rc.ShutdownOnRemove = false // the node closes the replica once the removal is committed
	rc.NoLegacyTelemetry = true
	rc.Logger = newRaftLogger(c.Logger.With("group", c.Name))
	return rc
}

package replica

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/raftgroup"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
)

// Replica is this node's replica of one partition. It implements engine.Replica and is safe for
// concurrent use.
type Replica struct {
	id      fsm.PartitionID
	group   *raftgroup.Group
	queue   *raftgroup.Queue
	machine *Machine
	tenure  *tenure             // ends the calls of whileLeading
	reads   heartbeat.RateMeter // linearizable reads served, and changes pushed

	opened time.Time
	// reconfiguring is a lock that keeps splits and changes of the configuration apart. It is a channel so that
	// a caller can give up waiting.
	reconfiguring chan struct{}

	idle     idleTracker
	scan     editScan       // only Set.UnloadIdle uses it
	due      dueLoads       // likewise
	rebuilds rebuildBackoff // only the Rebuilder uses it
	loader   loader
	loads    *atomic.Uint64 // see Set.HuntLoads

	outOfSpace func(fsm.PartitionID) bool // see Hooks.OutOfSpace

	queuedSteps tenantSemaphores // see commitExpensive

	files  StateFiles
	log    *slog.Logger
	meta   *meta.Group
	hooks  engine.Hooks
	turns  *admission.Turns
	tracer trace.TracerProvider
}

// ID returns the replica's partition.
func (r *Replica) ID() fsm.PartitionID { return r.id }

// Raft returns the replica's Raft group.
func (r *Replica) Raft() *raftgroup.Group { return r.group }

// Queue returns the queue that batches the replica's proposals.
func (r *Replica) Queue() *raftgroup.Queue { return r.queue }

// Machine returns the replica's state machine.
func (r *Replica) Machine() *Machine { return r.machine }

// Leads reports whether the replica believes that it is the leader.
func (r *Replica) Leads() bool { return r.group.Leads() }

// View calls f while no entry is being applied. f must not retain the machine.
func (r *Replica) View(f func(*partition.Machine)) { r.machine.View(f) }

// Propose commits a command as the leader, as it is: Hooks.Prepare does not install rules or match a guess for it, and
// nothing is retried. A rejection by the state machine is in the result. The error is from raftgroup.Queue.Do, or says
// that the hunt is quarantined after a panic, or that the command needs a higher feature level than the cluster has.
func (r *Replica) Propose(ctx context.Context, cmd *partition.Command) (partition.Result, error) {
	if r.machine.quarantine.refuses(cmd) {
		return partition.Result{}, r.errQuarantined()
	}

	own := *cmd // the caller may propose it to other replicas
	if err := SetLevel(ctx, r.meta, r.hooks, &own); err != nil {
		return partition.Result{}, err
	}
	return r.queue.Do(ctx, &own)
}

func (r *Replica) notLeader() error { return fsm.NotLeaderError(r.group.Leader().Node) }

func (r *Replica) close() {
	r.queue.Close()
	r.group.Close()
	r.machine.hashes.close()
	r.machine.feed.reset()
	r.tenure.end()
}

// Initialize commits the first command of a new or recreated partition, which assigns it the slots in row. It retries
// until ctx ends, as while the replica is still being elected, and is idempotent.
func (r *Replica) Initialize(ctx context.Context, row table.Partition) error {
	cmd := partition.Init(row.ID, row.Range, row.Epoch)
	for attempt := 0; ; attempt++ {
		res, err := r.queue.Do(ctx, cmd)
		// Conflict means that an earlier attempt has been applied.
		if err == nil && (res.Err == nil || res.Err.Kind == fsm.Conflict) {
			return nil
		}
		if err == nil {
			return res.Err
		}
		if !delay.Backoff(ctx, attempt) {
			return err
		}
	}
}

// StateHash returns the hash of the state after the consistency check at index, a log entry at which all replicas hash
// their states for comparison. It waits until that entry is applied and hashed, and returns HashPending if ctx ends
// first. HashNone means that this replica will never have the hash.
func (r *Replica) StateHash(ctx context.Context, index uint64) (Hash, HashState) {
	if r.group.Wait(ctx, index) != nil {
		return Hash{}, HashPending
	}
	return r.machine.hashes.wait(ctx, index)
}

// countRead counts a linearizable read as load, by which the controller places leaders and splits partitions.
func (r *Replica) countRead(req *queryRequest) {
	r.reads.Add(1)
	r.machine.work.Add(1, func(int) heartbeat.Operation {
		// A read of many slots is work for each of them, so a random slot can stand for the read.
		slot := req.Slots.First + fsm.Slot(rand.N(max(req.Slots.Width(), 1)))
		return heartbeat.Operation{Hunt: req.Hunt, Slot: slot}
	})
}

// countPushes counts the changes that are sent to a subscriber as load. Each change counts like the read that the
// subscriber may make in response.
func (r *Replica) countPushes(changes []partition.Change) {
	st := r.meta.State()
	r.reads.Add(len(changes))
	r.machine.work.Add(len(changes), func(i int) heartbeat.Operation {
		c := changes[i]
		return heartbeat.Operation{Hunt: c.Hunt.Incarnation, Slot: c.Slot(st.Layout(c.Hunt))}
	})
}

// Status describes the replica for the heartbeat that this node sends to the controller's leader.
func (r *Replica) Status() heartbeat.Replica {
	out := heartbeat.Replica{
		Partition: r.id,
		Replica:   r.group.Replica(),
		Leads:     r.group.Leads(),
		Term:      r.group.Term(),
		Applied:   r.group.Applied(),
		Last:      r.group.Last(),
		Leader:    r.group.Leader(),
	}

	rate := r.machine.rate.Read(time.Now())
	out.Rate = rate.Recent
	out.Steady = rate.Steady
	out.Reads = r.reads.Read(time.Now()).Recent
	work := r.machine.work.Read(time.Now(), r.meta.State()) // followers measure too, since they may lead next

	// While a partition has no leader, its followers' heartbeats must show whether it can still elect one, and
	// which log an unsafe recovery should keep. Otherwise the last term and the voters are omitted.
	if out.Leader.IsZero() {
		out.LastTerm = r.group.LastTerm()
	}
	if conf, err := r.group.Configuration(); err == nil {
		self, _ := conf.Has(r.group.Replica())
		out.Voter = self.Voter
		out.Config = conf.Index
		for _, s := range conf.Servers {
			if s.Voter && out.Leader.IsZero() {
				out.Voters = append(out.Voters, s.Replica)
			}
		}
	}

	if s := r.group.LastSnapshot(); s != nil {
		out.Snapshot = &table.Snapshot{
			Partition: r.id,
			Replica:   r.group.Replica(),
			Index:     s.Index,
			Term:      s.Term,
			Size:      s.Size,
		}
	}

	// Only the leader reports the partition's size and the progress of its members.
	if !out.Leads {
		return out
	}
	r.machine.describe(&out, work)
	v, err := Observe(r.group)
	if err != nil {
		return out
	}
	for _, m := range v.Members {
		out.Members = append(out.Members, heartbeat.Member{
			Replica:  m.Replica,
			Voter:    m.Voter,
			Alive:    m.Alive,
			Match:    m.Match,
			CaughtUp: m.CaughtUp || m.KeepsPace,
		})
	}
	return out
}

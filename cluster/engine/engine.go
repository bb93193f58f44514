// Package engine declares the boundary between the replication engine and the
// application that runs on it. It holds only types and helpers, so that neither
// side imports the other.
//
// The engine admits, routes and replicates commands and queries without
// interpreting them. The application calls it through [Engine]; the engine
// calls the application through [Hooks].
//
// A new hunt is small: all of its teams live in one partition. When it outgrows that, it spreads, and
// later teams may live in any partition; see fsm.Layout. "The hunt's partitions" below are therefore one or
// all. A request for a team first waits until this node's catalog has its hunt. Any other request for an
// unknown hunt is routed as if that had spread.
//
// A method that waits gives the caller's turn back meanwhile; see admission.Work.
//
// Every method honors its context's deadline and returns an *fsm.Error, or an
// error that wraps one. A write that has no definite result by the deadline
// fails with OutcomeUnknown if it may have been applied, and with Unavailable
// or Overloaded if it was not. A read never fails with OutcomeUnknown.
package engine

import (
	"context"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/internal/atrest"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
)

// Consistency is the guarantee that a read asks for.
type Consistency uint8

const (
	// Default reads are linearizable, except that the application may serve
	// leaderboards and statistics from a short-lived cache.
	Default Consistency = iota
	// Strong reads are linearizable and bypass every cache.
	Strong
	// Stale reads are served by any replica and report their Staleness.
	Stale
)

// Barrier is the last read barrier that a request has passed; see WithBarrier. A read barrier is the wait of a
// linearizable read until a majority has confirmed its leader, by messages sent after the read arrived.
type Barrier struct {
	Partition fsm.PartitionID
	Index     uint64 // of its log; 0 if there was none
}

type barrierKey struct{}

// WithBarrier returns a context in which consecutive calls of Engine.Read on one partition wait for a single
// read barrier. They see every write that was acknowledged before the first. They must be sequential.
func WithBarrier(ctx context.Context) context.Context {
	return context.WithValue(ctx, barrierKey{}, new(Barrier))
}

// BarrierOf returns the barrier of a context, or a new one if it has none.
func BarrierOf(ctx context.Context) *Barrier {
	if b, ok := ctx.Value(barrierKey{}).(*Barrier); ok {
		return b
	}
	return new(Barrier)
}

type scatterBarriersKey struct{}

// WithScatterBarriers is WithBarrier for consecutive calls of Engine.Scatter.
func WithScatterBarriers(ctx context.Context) context.Context {
	return context.WithValue(ctx, scatterBarriersKey{}, new(sync.Map))
}

// ScatterBarrierOf returns the barrier of a context for one partition, or a new one if it has none.
func ScatterBarrierOf(ctx context.Context, id fsm.PartitionID) *Barrier {
	b := &Barrier{Partition: id}
	if all, ok := ctx.Value(scatterBarriersKey{}).(*sync.Map); ok {
		known, _ := all.LoadOrStore(id, b)
		return known.(*Barrier)
	}
	return b
}

// Staleness is an upper bound on the age of the state that served a read. It
// is zero for a linearizable read.
type Staleness time.Duration

// Key is the routing key of a request. It selects its partition, and its queue in admission control.
type Key struct {
	Hunt fsm.HuntRef
	Team fsm.TeamID
	// Hash, if set, is the fsm.SlotOf of a team whose id is not known.
	Hash *fsm.Slot
	// Home selects the hunt's home slot instead of a team's slot.
	Home bool
}

// Slot returns the slot that the key selects, given the layout of its hunt.
func (k Key) Slot(l fsm.Layout) fsm.Slot {
	switch {
	case k.Home:
		return l.Home
	case k.Hash != nil:
		return l.Slot(*k.Hash)
	}
	return l.Slot(fsm.SlotOf(k.Hunt.ID, k.Team))
}

// ReadFunc runs a query on one partition and returns the response of
// Hooks.Query. It fails with TooLarge if the response exceeds the message size
// limit between nodes.
type ReadFunc func(query []byte) ([]byte, Staleness, error)

// ViewFunc calls f while no entry is being applied, and returns its error. It returns Moved instead if
// the partition has lost the slots of the query. f must not block or retain the machine.
type ViewFunc func(f func(*partition.Machine) error) error

// Engine is the application's view of the cluster. It is safe for concurrent use. It calls the functions that are
// given to Scatter, Subscribe and Go through Contain.
type Engine interface {
	// Propose commits a command on the partition that owns its slot. A rejection
	// by the state machine is returned as the error.
	Propose(ctx context.Context, cmd *partition.Command) (partition.Result, error)
	// ProposeAll is like concurrent calls of Propose, at a fraction of their cost. It returns
	// one result per command, with every failure in Result.Err. The commands must have the same
	// hunt and class, and may belong to different partitions. They are applied in any order, so
	// a command that must follow another belongs in a later call.
	ProposeAll(ctx context.Context, cmds []*partition.Command) []partition.Result
	// Broadcast commits an InstallHunt or a DeleteHunt on the hunt's partitions, bypassing
	// admission control. After an error, some partitions may have applied it.
	Broadcast(ctx context.Context, cmd *partition.Command) error
	// Read runs a query on the partition that owns the key.
	Read(ctx context.Context, key Key, c Consistency, query []byte) ([]byte, Staleness, error)
	// Scatter calls each concurrently for the hunt's partitions, with the slots that it
	// covers, and returns the first error. All of its reads are admitted together, as one
	// request of the hunt. The reads of one call must be sequential, and their consistency
	// refers to the first.
	//
	// A read fails with Moved if the partition has split or the hunt has spread. The function each
	// must then return that error and keep nothing that it has read. It is called again for each of
	// the new partitions, so the calls that succeed cover every team exactly once. [Gather] follows
	// this rule; prefer it.
	//
	// Partitions can also split between two pages of a list. A cursor must therefore consist of team
	// ids, times or slots, and never of partition numbers.
	Scatter(ctx context.Context, hunt fsm.HuntRef, c Consistency, each func(fsm.Range, ReadFunc) error) error
	// Aggregate calls Hooks.Aggregate on the hunt's aggregator, which is the leader of its home
	// partition, and returns the result. It bypasses admission control. The request must be
	// idempotent, because it is repeated if the leader changes. Two nodes may briefly both
	// act as the aggregator.
	Aggregate(ctx context.Context, hunt fsm.HuntRef, request []byte) ([]byte, error)
	// Relay is Aggregate on another node than the aggregator. Of N nodes, about the square root of N share that
	// relay, which is the leader of a partition.
	Relay(ctx context.Context, hunt fsm.HuntRef, request []byte) ([]byte, error)
	// Subscribe returns a subscription without topics. Unless only is 0, it omits the changes
	// that have none of these tags, and all deltas. Calls of handle are sequential for each partition
	// and concurrent otherwise. If one panics, all topics of that partition get a gap.
	//
	// handle serves the hunts of all tenants, so it must not wait. It leaves any read to a task of the hunt; see Go.
	Subscribe(only partition.Tags, handle func(Changes)) Subscription
	// Go runs a task in a new goroutine. Its context ends with ctx, or when the node stops, which then
	// waits for it. The application starts no other goroutine that can outlive a request.
	//
	// The task takes the turns of the hunt's tenant, and has a Watch. Only the node's own tasks name no hunt,
	// and they must wait for no turn.
	Go(ctx context.Context, hunt fsm.HuntID, task func(context.Context))
	// Delegate is Go for the part of periodic work that may wait for a tenant's turn, as compiling a hunt or any query
	// does. It does nothing while an earlier task of the same job is pending, so that a slow tenant's tasks cannot
	// pile up. job is comparable, and has a type of the caller's own, like the key of a context's value.
	Delegate(ctx context.Context, hunt fsm.HuntID, job any, task func(context.Context))
	// Turns returns the node's turns.
	Turns() *admission.Turns
	// Replicas returns the partition replicas on this node.
	Replicas() []Replica
	// Metadata returns this node's access to the controller group.
	Metadata() Metadata
	// Keyring returns access to the cluster's secret keys.
	Keyring() Keyring
	// Blobs returns the store for files.
	Blobs() Blobs
	// Documents returns the store for the hunts' documents.
	Documents() Documents
}

// Keyring signs, hashes and encrypts with secrets that all members share and no client knows.
type Keyring interface {
	// Sign returns the payload with a signature. It is deterministic.
	Sign(payload []byte) []byte
	// Verify returns the payload of a result of Sign, or else Unauthenticated.
	Verify(ctx context.Context, signed []byte) ([]byte, error)
	// Revision changes whenever the keys that Verify accepts do. It is never 0.
	Revision() uint64
	// KeyedHash returns 16 bytes of a keyed hash of the message.
	KeyedHash(message []byte) []byte
	// Cipher encrypts secrets that are stored in replicated state. Its key never changes.
	Cipher() *atrest.Cipher
}

// Metadata reads and changes the controller's state.
type Metadata interface {
	// State returns this node's copy of the state. It is immutable and may lag.
	State() *controller.State
	// AwaitChange blocks until State no longer returns old, or ctx ends.
	AwaitChange(ctx context.Context, old *controller.State)
	// ReadIndex blocks until State includes every change that was acknowledged
	// before the call.
	ReadIndex(ctx context.Context) error
	// AwaitStartup is a best-effort ReadIndex during the first seconds after a
	// start, when State may come from an old snapshot. Later it does nothing.
	AwaitStartup(ctx context.Context)
	// Propose commits a command and returns once State includes it. A rejection
	// by the state machine is returned as the error. A tenant that proposes many waits; see
	// meta.TenantRate.
	Propose(ctx context.Context, cmd controller.Command) (controller.Result, error)
	// CheckLevel returns Conflict if v needs a higher feature level than the cluster's; see feature.Check.
	// Every proposal is checked, so this is only for a value that a command holds as bytes.
	CheckLevel(ctx context.Context, v any) error
	// Version identifies this node's build.
	Version() string
	// Leads reports whether this node leads the controller group.
	Leads() bool
	// Now returns the cluster's time, which corrects for this node's clock skew.
	Now() fsm.Time
	// ConfirmedNow returns a time that has passed unless the clock was ahead for a whole period, or 0. Whatever
	// deletes data by its age must use it; see ConfirmedClock.
	ConfirmedNow(period time.Duration) fsm.Time
}

// Replica is one partition's replica on this node.
type Replica interface {
	ID() fsm.PartitionID
	// Leads reports whether the replica believes that it is the leader.
	Leads() bool
	// View calls f while no entry is being applied. f must not retain the machine.
	View(f func(*partition.Machine))
	// TakeChanged returns the hunts in which a team has changed since the previous call, so it can have only one
	// caller. If those hunts are unknown, as at first and after a snapshot or a split, it returns all loaded hunts.
	TakeChanged() []fsm.HuntRef
	// Propose commits a command as it is, without admission, routing or
	// Hooks.Prepare. A rejection by the state machine, such as partition.ErrUnloaded, is in the result.
	Propose(ctx context.Context, cmd *partition.Command) (partition.Result, error)
}

// Hooks are the engine's calls into the application. They run concurrently, on the goroutines of the engine, so a
// hook that works on a hunt must use Contain.
type Hooks interface {
	// NewHunt is the partition.Game that the replicas run.
	NewHunt(state []byte) (partition.Hunt, error)
	// Prepare runs on a partition's leader and returns the command to propose in place of cmd, which it
	// must not modify. It may be called several times for one command:
	//
	//   - The first call gets a Preparation whose waits fail at once, so that this command does not delay
	//     the others of its batch. If that call fails, a second one gets a Preparation that can wait.
	//   - If the state machine rejects the prepared command as Stale, the hunt has changed meanwhile. The
	//     engine refreshes its metadata and starts again.
	Prepare(ctx context.Context, r Replica, cmd *partition.Command, p Preparation) (*partition.Command, error)
	// Contents decodes the body of a command for feature.Check. It is called only while an upgrade is pending.
	Contents(cmd *partition.Command) (any, error)
	// AddsData reports whether a command is rejected while its partition is out of disk space.
	AddsData(cmd *partition.Command) bool
	// IsGuess reports whether Prepare matches a command, in a turn of its team, unless it has its hunt's version.
	IsGuess(cmd *partition.Command) bool
	// Query evaluates a query, in one or more calls of view, and in a turn of the hunt's tenant. If it returns a
	// partition.UnloadedError, the engine loads that hunt and calls it again.
	Query(ctx context.Context, view ViewFunc, query []byte) ([]byte, error)
	// Aggregate serves a call of Engine.Aggregate or Engine.Relay, in a turn of the hunt's tenant. ctx also ends when
	// the node stops leading.
	Aggregate(ctx context.Context, request []byte) ([]byte, error)
	// Rules returns the encoded current rules of a hunt, or nil if there are
	// none. Salvage uses them when the entry that installed the hunt is lost.
	// An error means that they cannot be read now, and that a later call may succeed.
	Rules(h fsm.HuntRef) ([]byte, error)
	// NextWork returns when Maintain will next have work for a loaded hunt of m if nothing changes, or fsm.Never.
	// An unloaded hunt is loaded again at that time. It must not block or retain the machine.
	NextWork(m *partition.Machine, h fsm.HuntRef) fsm.Time
	// Maintain is called every few seconds to finish interrupted work. Its calls are sequential. It serves all
	// tenants, so it must wait for no turn; see Engine.Delegate.
	Maintain(ctx context.Context)
	// LacksMemory reports whether the hunts in play need more memory than the node has. It must not block.
	LacksMemory() bool
	// OverdueHunt returns a hunt with data that this node should have erased by now, or "". It must not block.
	OverdueHunt() fsm.HuntID
	// FailingWebhooks returns the operator's webhooks whose events do not arrive. It must not block.
	FailingWebhooks() []FailingWebhook
}

// FailingWebhook describes a webhook whose events do not reach its receiver.
type FailingWebhook struct {
	Hunt        fsm.HuntID // empty if the webhook covers all runs of a series
	Description string     // a sentence for the operator
}

// Preparation lets commands that were forwarded in one batch share their waits,
// so that a slow command does not delay the others.
type Preparation struct {
	// Lookup bounds calls to Metadata.ReadIndex, and other waits for the cluster.
	Lookup context.Context
	// Turn bounds the waits that depend on the hunt's tenant: for its hunt to be compiled, and for a turn to match a
	// guess. It ends no later than Lookup.
	Turn context.Context
	// Shared means that the commands of other tenants wait too. Turn is then brief, and nothing else may wait for the
	// hunt's tenant. The sender repeats a command that fails as Unavailable in a batch of its own.
	Shared bool
	// Barrier blocks until the replica has applied every acknowledged command.
	// Prepare must return its error unchanged.
	Barrier func() error
}

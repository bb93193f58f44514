package replica

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/store"
)

// Config configures a Set. All fields are required, and the functions must not block.
type Config struct {
	Dir      *store.Dir
	Identity *identity.Identity
	Clock    *clock.Clock
	Router   *rpc.Router
	Meta     *meta.Group
	Turns    *admission.Turns
	// Raft returns the settings and callbacks of the named group. The Set adds its machine and storage.
	Raft   func(name string) raftgroup.Config
	Tracer trace.TracerProvider
	Logger *slog.Logger
	// Fatal ends the process.
	Fatal func(error)
	// Committed is called for each entry committed as the leader, with its number of commands and the queueing time of
	// its oldest request. Rejected is called for each request that a queue drops.
	Committed func(commands int, waited time.Duration)
	Rejected  func(reason string)
}

// Hooks are the calls from a Set to the application, and to the components that are built on the Set. All are required.
type Hooks struct {
	engine.Hooks
	Files StateFiles
	// OutOfSpace reports whether a partition's data must stop growing, because disks are full. It must not block.
	OutOfSpace func(fsm.PartitionID) bool
	// CheckVoter is that of raftgroup.Config.
	CheckVoter func(ctx context.Context, peer fsm.NodeID) error
}

// Limits are semaphores that keep background work from taking the disk, network and CPU from requests.
type Limits struct {
	SnapshotSends chan struct{}
	Hashes        chan struct{}
}

const (
	maxSnapshotSends = 2
	maxHashing       = 1
)

// Set holds the partition replicas of this node. Lookups are safe for concurrent use. Changes to
// one partition must not run concurrently; after startup only the Manager makes them.
type Set struct {
	Limits Limits

	conf         Config
	ctx          context.Context
	self         fsm.NodeID
	log          *slog.Logger
	hooks        Hooks // set by Open
	pacer        *raftgroup.Pacer
	incarnations *incarnations
	cleanUp      func() error  // runs deleteOrphanedSnapshots once, before the logs are opened
	split        chan struct{} // see SplitApplied
	spread       chan struct{} // signaled when a replica has filled a hunt's home slot
	loaded       atomic.Int64  // see LoadedHunts
	loads        atomic.Uint64 // see HuntLoads

	quarantining atomic.Bool // see DivergedSlots

	// Stopped replicas whose state may be intact only in memory, and when to retry saving the
	// state of a fenced replica. Only the Manager's goroutine uses them.
	unsaved map[fsm.PartitionID]*Replica
	retryAt map[fsm.PartitionID]time.Time

	mu          sync.RWMutex
	open        map[fsm.PartitionID]*Replica
	closed      bool
	damaged     map[fsm.PartitionID]fsm.Replica       // cannot be opened, and await a new incarnation
	salvageable map[fsm.PartitionID]heartbeat.Replica // what can be read of damaged replicas
	diverged    map[fsm.PartitionID]fsm.Replica       // see markDiverged
	recovering  map[fsm.PartitionID]bool              // present at startup, and not established since
}

// NewSet returns an empty set and registers the methods of Raft and of partitions. Background work
// ends with ctx.
func NewSet(ctx context.Context, conf Config) (*Set, error) {
	inc, err := openIncarnations(conf.Dir)
	if err != nil {
		return nil, err
	}

	s := &Set{
		Limits: Limits{
			SnapshotSends: make(chan struct{}, maxSnapshotSends),
			Hashes:        make(chan struct{}, maxHashing),
		},
		conf:         conf,
		ctx:          ctx,
		self:         conf.Identity.Node,
		log:          conf.Logger,
		pacer:        raftgroup.NewPacer(),
		incarnations: inc,
		split:        make(chan struct{}, 1),
		spread:       make(chan struct{}, 1),
		unsaved:      map[fsm.PartitionID]*Replica{},
		retryAt:      map[fsm.PartitionID]time.Time{},
		open:         map[fsm.PartitionID]*Replica{},
		damaged:      map[fsm.PartitionID]fsm.Replica{},
		salvageable:  map[fsm.PartitionID]heartbeat.Replica{},
		diverged:     map[fsm.PartitionID]fsm.Replica{},
		recovering:   map[fsm.PartitionID]bool{},
	}
	s.cleanUp = sync.OnceValue(s.deleteOrphanedSnapshots)
	s.register()
	return s, nil
}

// SplitApplied receives a value after a replica has applied a split, so that the Manager can start the new partition's
// replica without waiting for its next pass. Notifications are coalesced, and there must be only one receiver.
func (s *Set) SplitApplied() <-chan struct{} { return s.split }

// Get returns the open replica of a partition, or nil.
func (s *Set) Get(p fsm.PartitionID) *Replica {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.open[p]
}

// All returns the open replicas in partition order.
func (s *Set) All() []*Replica {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return sortedValues(s.open)
}

// Serving returns the replica of a partition if it may serve requests, or nil. No replica serves until the node has
// seen a current partition table, because an unsafe recovery may have abandoned the replica while the node was down.
// The partition must also be marked as bootstrapped, because until then it may be created again.
func (s *Set) Serving(p fsm.PartitionID) *Replica {
	if row, ok := s.conf.Meta.State().Partition(p); !ok || !row.Bootstrapped || !s.conf.Meta.Synced() {
		return nil
	}
	return s.Get(p)
}

// ServingGroup is Serving for RPC handlers. It returns NotLeader instead of nil.
func (s *Set) ServingGroup(group uint32) (*Replica, error) {
	if group != rpc.ControllerGroup {
		if r := s.Serving(rpc.PartitionOf(group)); r != nil {
			return r, nil
		}
	}
	return nil, fsm.NotLeaderError("")
}

// Group returns this node's replica of the controller or of a partition, or nil.
func (s *Set) Group(group uint32) *raftgroup.Group {
	if group == rpc.ControllerGroup {
		return s.conf.Meta.Raft()
	}
	if r := s.Get(rpc.PartitionOf(group)); r != nil {
		return r.group
	}
	return nil
}

// Groups returns all Raft groups of this node, starting with the controller.
func (s *Set) Groups() []*raftgroup.Group {
	groups := []*raftgroup.Group{s.conf.Meta.Raft()}
	for _, r := range s.All() {
		groups = append(groups, r.group)
	}
	return groups
}

// Damaged returns a copy of the list of replicas that must not run: their data is corrupt or gone, comes from an old
// image of the disk, or is obsolete and waits to be dropped.
func (s *Set) Damaged() map[fsm.PartitionID]fsm.Replica {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return maps.Clone(s.damaged)
}

// Salvageable describes the damaged replicas that have readable entries, in partition order. An operator can recover a
// partition from such a replica if no intact copy is left.
func (s *Set) Salvageable() []heartbeat.Replica {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return sortedValues(s.salvageable)
}

func (s *Set) isSalvageable(p fsm.PartitionID) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	_, ok := s.salvageable[p]
	return ok
}

// Statuses describes the open replicas, in partition order.
func (s *Set) Statuses() (out []heartbeat.Replica) {
	for _, r := range s.All() {
		out = append(out, r.Status())
	}
	return out
}

// Heartbeat fills in the fields that concern replicas in this node's heartbeat to the controller's leader. It resets
// the queues' wait times.
func (s *Set) Heartbeat(m *heartbeat.Message) {
	m.Damaged = s.Damaged()
	m.Salvageable = s.Salvageable()
	for _, r := range s.All() {
		m.Queue += r.queue.Depth()
		m.Wait = max(m.Wait, r.queue.TakeWait())
		m.Replicas = append(m.Replicas, r.Status())
	}
}

// Ready reports whether this node's replica of a partition lets the node count as ready.
//
// A replica is established once it runs with the name and the role that target gives it. It is then ready if it has
// replayed its log, has had contact with a leader within maxSilence, and has at most MaxLag committed entries left to
// apply. A replica that is still being added counts as ready, unless the node had a replica of that partition at
// startup.
func (s *Set) Ready(p fsm.PartitionID, target table.TargetReplica, maxSilence time.Duration) bool {
	r := s.Get(p)
	established := r != nil && r.group.Replica() == target.Replica && hasRole(r.group, target)

	s.mu.Lock()
	if established {
		delete(s.recovering, p)
	}
	recovering := s.recovering[p]
	s.mu.Unlock()

	if !established {
		return !recovering
	}
	lag, ok := r.group.ApplyLag()
	return r.group.Replayed() && time.Since(r.group.LastContact()) <= maxSilence && ok && lag <= MaxLag
}

func hasRole(g *raftgroup.Group, target table.TargetReplica) bool {
	conf, err := g.Configuration()
	server, ok := conf.Has(target.Replica)
	return err == nil && ok && server.Voter == target.Voter
}

// Close stops all replicas. No replica can be opened afterward.
func (s *Set) Close() {
	s.mu.Lock()
	open := s.open
	s.closed = true
	s.open = map[fsm.PartitionID]*Replica{}
	s.mu.Unlock()

	var wg sync.WaitGroup
	for _, r := range open {
		wg.Go(r.close)
	}
	wg.Wait()
}

func sortedValues[V any](m map[fsm.PartitionID]V) []V {
	out := make([]V, 0, len(m))
	for _, p := range slices.Sorted(maps.Keys(m)) {
		out = append(out, m[p])
	}
	return out
}

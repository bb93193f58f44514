package notices

import (
	"context"
	"math"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// A node keeps at most maxIdleCopies copies that are not open, each for at most idleTimeout. It reads a dropped copy
// again.
const (
	maxIdleCopies = 4096
	idleTimeout   = 2 * time.Minute
)

// Store reads and writes the notices of hunts, in their home partitions; see DESIGN.md.
// It authorizes nothing, and is safe for concurrent use.
type Store struct {
	engine engine.Engine
	meta   engine.Metadata

	mu   sync.Mutex
	open map[fsm.HuntRef]*Copy
	idle cache.LRU[fsm.HuntRef, idleCopy]
}

// idleCopy is a copy with the size that it had when it was last closed.
type idleCopy struct {
	copy   *Copy
	size   int
	tenant string
}

// NewStore returns the store of a node.
func NewStore(e engine.Engine, memory admission.Memory) *Store {
	idle := cache.NewLRU[fsm.HuntRef](maxIdleCopies, memory.Scale(admission.NoticeBytes),
		func(c idleCopy) int { return c.size })
	return &Store{
		engine: e,
		meta:   e.Metadata(),
		open:   map[fsm.HuntRef]*Copy{},
		idle:   idle.SharedBy(func(c idleCopy) string { return c.tenant }),
	}
}

// Open returns this node's copy of a hunt's notices, without reading anything. The copy must be closed.
func (s *Store) Open(hunt fsm.HuntRef) *Copy {
	s.mu.Lock()
	defer s.mu.Unlock()

	c := s.open[hunt]
	if c == nil {
		if idle, found := s.idle.Get(hunt); found {
			c = idle.copy
		} else {
			c = &Copy{store: s, hunt: hunt, reading: admission.NewMutex()}
		}
		s.open[hunt] = c
	}
	c.users++
	return c
}

// Close ends one use of the copy.
func (c *Copy) Close() {
	s := c.store
	s.mu.Lock()
	defer s.mu.Unlock()

	c.users--
	if c.users == 0 {
		delete(s.open, c.hunt)
		idle := idleCopy{copy: c, size: c.Size(), tenant: s.meta.State().Tenant(c.hunt.ID)}
		s.idle.Put(c.hunt, idle, func(idleCopy) bool { return false })
	}
}

// Maintain drops the copies that have not been used for idleTimeout, such as the copy of a deleted hunt.
func (s *Store) Maintain(context.Context) { s.idle.RemoveUnused(idleTimeout) }

// Read returns a hunt's notices. With engine.Strong they include every acknowledged notice. With engine.Default they
// are at most cache.MaxAge old. With engine.Stale they are whatever this node has, which may be nothing.
func (s *Store) Read(ctx context.Context, hunt fsm.HuntRef, consistency engine.Consistency) (fsm.Notices, error) {
	c := s.Open(hunt)
	defer c.Close()

	if consistency != engine.Stale {
		if err := c.Refresh(ctx, consistency); err != nil {
			return nil, err
		}
	}
	return c.List()
}

// Add appends a notice to a hunt, once per idempotency key, and returns the cursor that ends with that notice. A notice
// without a time gets the present. Unless act is nil, it is added to the audit log along with the notice.
func (s *Store) Add(
	ctx context.Context, hunt fsm.HuntRef, n fsm.Notice, act *audit.Act,
) (end fsm.NoticeCursor, created bool, err error) {
	entry, exists := s.meta.State().HuntByIncarnation(hunt.Incarnation)
	if !exists {
		return end, false, compiled.Deleted(hunt.ID)
	}
	in := partition.NewNotice{Notice: n, MaxBytes: entry.NoticeBudget()}
	if entry.Restoring { // the notices were within a budget when they were sent
		in.MaxBytes = math.MaxInt64
	}

	cmd := partition.AddNotice(hunt, in)
	cmd.Class = uint8(admission.Operator)
	cmd.Act = act
	res, err := s.engine.Propose(ctx, cmd)
	if err != nil {
		return end, false, err
	}

	// Readers on this node need not wait for their copy to become too old.
	c := s.Open(hunt)
	defer c.Close()
	c.expire()

	if err := wire.Unmarshal(res.Body, &end); err != nil {
		return end, false, fsm.Errorf(fsm.OutcomeUnknown, "cannot decode the leader's response: %v", err)
	}
	return end, !res.Replayed, nil
}

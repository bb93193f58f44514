package replica

import (
	"context"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

const (
	// feedSize is how many changes a replica retains. A subscriber that falls further behind gets
	// a gap.
	feedSize = 4096
	// feedWait is how long a leader holds a request for changes. It must be less than
	// rpc.AttemptTimeout, which then detects an unresponsive leader.
	feedWait = 2 * time.Second
	// feedInterval is the minimum time between a subscriber's requests to one partition. It bounds
	// their rate on a busy partition, and does not delay a change on a quiet one.
	feedInterval = 50 * time.Millisecond
	// feedTimeout is how long a subscriber searches for a leader before it reports an error. It
	// allows for a paused leader, which takes rpc.AttemptTimeout to detect, and for an election.
	feedTimeout = 10 * time.Second
)

// feedCursor is a position in one replica's feed. The zero value belongs to no feed.
type feedCursor struct {
	epoch uint64 // random; a feed gets a new one whenever it may have missed changes
	next  uint64 // the number of changes before the position
}

// feed is a ring of a replica's latest changes. It is kept in memory only, and records nothing
// before its first subscriber arrives.
type feed struct {
	mu      sync.Mutex
	end     feedCursor
	ring    []partition.Change
	hunt    fsm.HuntID    // of the last change; see partition.Machine.Changes
	changed chan struct{} // closed at the next change; nil if nothing waits
}

func (f *feed) add(changes []partition.Change) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ring == nil || len(changes) == 0 {
		return
	}
	for _, c := range changes {
		if c.Hunt.ID != f.hunt {
			f.hunt = fsm.HuntID(strings.Clone(string(c.Hunt.ID)))
		}
		c.Hunt.ID = f.hunt
		f.ring[f.end.next%feedSize] = c
		f.end.next++
	}
	f.notify()
}

// reset invalidates all cursors.
func (f *feed) reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.end, f.ring = feedCursor{}, nil
	f.notify()
}

func (f *feed) notify() {
	if f.changed != nil {
		close(f.changed)
		f.changed = nil
	}
}

// feedBatch holds the changes from a subscriber's cursor to end, unless gap is set.
type feedBatch struct {
	end     feedCursor
	gap     bool
	changes []partition.Change
}

// read returns the changes after a cursor. If there are none, it also returns a channel that is
// closed when there are.
func (f *feed) read(from feedCursor) (b feedBatch, changed <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ring == nil {
		f.end, f.ring = feedCursor{epoch: rand.Uint64() | 1}, make([]partition.Change, feedSize)
	}
	b.end = f.end
	switch {
	case from.epoch != f.end.epoch || f.end.next-from.next > feedSize:
		b.gap = true
	case from.next == f.end.next:
		if f.changed == nil {
			f.changed = make(chan struct{})
		}
		changed = f.changed
	default:
		b.changes = make([]partition.Change, 0, f.end.next-from.next)
		for i := from.next; i < f.end.next; i++ {
			b.changes = append(b.changes, f.ring[i%feedSize])
		}
	}
	return b, changed
}

func writeCursor(w *wire.Writer, c feedCursor) { w.U64(c.epoch); w.Uvarint(c.next) }
func readCursor(r *wire.Reader) feedCursor     { return feedCursor{r.U64(), r.Uvarint()} }

var changesMethod = rpc.Method[feedCursor, feedBatch]{
	ID:      rpc.IDChanges,
	Request: rpc.Wire(writeCursor, readCursor),
	Response: rpc.Wire(
		func(w *wire.Writer, b feedBatch) {
			writeCursor(w, b.end)
			w.Bool(b.gap)
			w.Uvarint(uint64(len(b.changes)))
			for i := range b.changes {
				partition.AppendChange(w, &b.changes[i])
			}
		},
		func(r *wire.Reader) feedBatch {
			b := feedBatch{end: readCursor(r), gap: r.Bool()}
			for range r.Count(feedSize) {
				b.changes = append(b.changes, partition.ReadChange(r))
			}
			return b
		},
	),
}

// serveChanges returns the changes after a cursor, and waits up to feedWait for one. Any replica
// could serve them, but a follower learns of a commit only with the next append. A gap is reported
// after a read barrier, so that the subscriber then reads every acknowledged write.
func (s *Set) serveChanges(ctx context.Context, _ fsm.NodeID, group uint32, from feedCursor) (feedBatch, error) {
	r, err := s.ServingGroup(group)
	if err != nil {
		return feedBatch{}, err
	}
	if !r.Leads() {
		return feedBatch{}, r.notLeader()
	}
	b, changed := r.machine.feed.read(from)
	if changed != nil {
		select {
		case <-changed:
			b, _ = r.machine.feed.read(from)
		case <-time.After(feedWait):
		case <-ctx.Done():
		}
	}
	if b.gap {
		err = r.queue.Read(ctx)
	}
	return b, err
}

// Subscribe follows the leader of one partition until ctx ends; see [engine.Engine.Subscribe].
func (c *Client) Subscribe(ctx context.Context, row controller.Partition, handle func(engine.Changes) error) {
	group := rpc.GroupOf(row.ID)
	var cursor feedCursor
	for {
		next := time.After(feedInterval)
		b, leader, err := c.changes(ctx, group, cursor)
		if ctx.Err() != nil {
			return
		}
		read := func(query []byte) ([]byte, engine.Staleness, error) {
			resp, err := queryMethod.CallNode(ctx, c.router, leader, group, queryRequest{stale: true, slots: row.Range, exact: true, body: query})
			return resp.body, resp.age, err
		}
		if cursor = b.end; err != nil || b.gap || len(b.changes) > 0 {
			if handle(engine.Changes{Slots: row.Range, List: b.changes, Gap: b.gap, Err: err, Read: read}) != nil {
				cursor = feedCursor{}
			}
		}
		select {
		case <-next:
		case <-ctx.Done():
			return
		}
	}
}

// changes makes one request for changes. It bypasses the circuit breaker, which would count the
// wait as latency.
func (c *Client) changes(ctx context.Context, group uint32, from feedCursor) (b feedBatch, leader fsm.NodeID, err error) {
	ctx, cancel := context.WithTimeout(ctx, feedTimeout)
	defer cancel()
	err = c.router.Route(ctx, group, rpc.Call{
		Local: func(ctx context.Context) (err error) {
			leader = c.router.Self()
			b, err = c.set.serveChanges(ctx, leader, group, from)
			return err
		},
		Remote: func(ctx context.Context, to fsm.NodeID) (err error) {
			ctx, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
			defer cancel()
			leader = to
			b, err = changesMethod.Send(ctx, c.router, to, group, from)
			return err
		},
	})
	if err != nil {
		return feedBatch{}, "", rpc.ReadError(err)
	}
	return b, leader, nil
}

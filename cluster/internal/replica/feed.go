package replica

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/partition"
)

const (
	// A replica retains one change per slot, so that a partition's feed grows with its share of the
	// load, and at least minFeedSize. A subscriber that falls further behind gets a gap.
	minFeedSize = 4096
	// maxFeedBatch bounds the changes in one response.
	maxFeedBatch = 4096
	// feedWait is how long a leader holds a request for changes. It must be less than
	// rpc.AttemptTimeout, which then detects an unresponsive leader.
	feedWait = 2 * time.Second
	// feedInterval is the minimum time between a subscriber's requests to one partition. It bounds
	// their rate on a busy partition, and delays neither a change on a quiet one nor a backlog.
	feedInterval = 50 * time.Millisecond
	// feedTimeout is how long a subscriber searches for a leader before it reports an error. It
	// allows for a paused leader, which takes rpc.AttemptTimeout to detect, and for an election.
	feedTimeout = 10 * time.Second
)

// feedCursor is a position in one replica's feed. The zero value belongs to no feed.
type feedCursor struct {
	Epoch uint64 `cbor:"1,keyasint,omitempty"` // random; a feed gets a new one whenever it may have missed changes
	Next  uint64 `cbor:"2,keyasint,omitempty"` // the number of changes before the position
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
		f.ring[f.end.Next%uint64(len(f.ring))] = c
		f.end.Next++
	}
	f.notify()
}

// reset invalidates all cursors. It follows a snapshot or a split.
func (f *feed) reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.end = feedCursor{}
	f.ring = nil
	f.notify()
}

func (f *feed) notify() {
	if f.changed != nil {
		close(f.changed)
		f.changed = nil
	}
}

// feedBatch holds the changes from a subscriber's cursor to End, unless Gap is set.
type feedBatch struct {
	Slots   fsm.Range          `cbor:"1,keyasint,omitempty"` // of the partition
	End     feedCursor         `cbor:"2,keyasint,omitempty"`
	Gap     bool               `cbor:"3,keyasint,omitempty"`
	Changes []partition.Change `cbor:"4,keyasint,omitempty"`
}

// Validate checks the limits of a received batch.
func (b *feedBatch) Validate() error {
	if len(b.Changes) > maxFeedBatch {
		return fmt.Errorf("a batch of %d changes", len(b.Changes))
	}
	for _, c := range b.Changes {
		if len(c.Hunt.ID) > fsm.MaxID || len(c.Team) > fsm.MaxID {
			return errors.New("an id is too long")
		}
	}
	return nil
}

// read returns the changes after a cursor. If there are none, it also returns a channel that is
// closed when there are. The partition must own slots during the call.
func (f *feed) read(slots fsm.Range, from feedCursor) (b feedBatch, changed <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ring == nil {
		f.end = feedCursor{Epoch: rand.Uint64() | 1}
		f.ring = make([]partition.Change, max(int(slots.Last-slots.First)+1, minFeedSize))
	}
	b.Slots = slots
	b.End = f.end
	size := uint64(len(f.ring))
	switch {
	case from.Epoch != f.end.Epoch || f.end.Next-from.Next > size:
		b.Gap = true
	case from.Next == f.end.Next:
		if f.changed == nil {
			f.changed = make(chan struct{})
		}
		changed = f.changed
	default:
		b.End.Next = min(f.end.Next, from.Next+maxFeedBatch)
		b.Changes = make([]partition.Change, 0, b.End.Next-from.Next)
		for i := from.Next; i < b.End.Next; i++ {
			b.Changes = append(b.Changes, f.ring[i%size])
		}
	}
	return b, changed
}

var changesMethod = rpc.Method[feedCursor, feedBatch]{ID: rpc.IDChanges}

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
	b, changed, err := r.machine.changes(from)
	if changed != nil {
		select {
		case <-changed:
			b, _, err = r.machine.changes(from)
		case <-time.After(feedWait):
		case <-ctx.Done():
		}
	}
	if b.Gap {
		err = r.queue.Read(ctx)
	}
	return b, err
}

// changes is feed.read for the slots that the machine owns.
func (p *Machine) changes(from feedCursor) (b feedBatch, changed <-chan struct{}, err error) {
	p.View(func(m *partition.Machine) {
		if info := m.Info(); info.Initialized {
			b, changed = p.feed.read(info.Range, from)
		} else {
			err = fsm.Errorf(fsm.Unavailable, "the partition is not initialized yet")
		}
	})
	return b, changed, err
}

// Subscribe follows the partitions that own slots until ctx ends; see [engine.Engine.Subscribe]. A
// partition must begin at slots.First, and the table must be bootstrapped.
//
// It follows that partition, and calls itself for the slots that the partition does not own or gives
// up. A leader reports its split before the table does, so the teams that stay need no controller.
func (c *Client) Subscribe(ctx context.Context, slots fsm.Range, handle func(engine.Changes) error) {
	var others sync.WaitGroup
	defer others.Wait()
	narrow := func(owned fsm.Range) {
		if owned.Last < slots.Last {
			rest := fsm.Range{First: owned.Last + 1, Last: slots.Last}
			others.Go(func() { c.Subscribe(ctx, rest, handle) })
			slots.Last = owned.Last
		}
	}
	for cursor := (feedCursor{}); ; {
		next := time.After(feedInterval)
		narrow(c.Locate(slots.First).Range) // so that an unavailable partition does not hide others
		b, from, err := c.changes(ctx, slots.First, cursor)
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			narrow(b.Slots)
		}
		read := func(query []byte) ([]byte, engine.Staleness, error) {
			resp, err := queryMethod.CallNode(ctx, c.router, from.node, from.group,
				queryRequest{Stale: true, Slots: slots, Body: query})
			return resp.Body, resp.Age, err
		}
		cursor = b.End
		if err != nil || b.Gap || len(b.Changes) > 0 {
			if handle(engine.Changes{Slots: slots, List: b.Changes, Gap: b.Gap, Err: err, Read: read}) != nil {
				cursor = feedCursor{}
			}
		}
		if len(b.Changes) == maxFeedBatch {
			continue
		}
		select {
		case <-next:
		case <-ctx.Done():
			return
		}
	}
}

// feedSource is the replica that has served a feedBatch.
type feedSource struct {
	node  fsm.NodeID
	group uint32
}

// changes makes one request for the changes of the partition that begins at a slot. It bypasses the
// circuit breaker, which would count the wait as latency.
func (c *Client) changes(
	ctx context.Context, first fsm.Slot, cursor feedCursor,
) (b feedBatch, from feedSource, err error) {
	ctx, cancel := context.WithTimeout(ctx, feedTimeout)
	defer cancel()
	check := func(err error) error {
		if err == nil && b.Slots.First != first { // the table lacks the split
			return errMoved
		}
		return err
	}
	from.group = rpc.GroupOf(c.Locate(first).ID)
	err = c.router.Route(ctx, from.group, rpc.Call{
		Local: func(ctx context.Context) (err error) {
			from.node = c.router.Self()
			b, err = c.set.serveChanges(ctx, from.node, from.group, cursor)
			return check(err)
		},
		Remote: func(ctx context.Context, to fsm.NodeID) (err error) {
			ctx, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
			defer cancel()
			from.node = to
			b, err = changesMethod.Send(ctx, c.router, to, from.group, cursor)
			return check(err)
		},
		Relocate: func(ctx context.Context, group uint32) uint32 {
			from.group = c.Relocate(ctx, first, group)
			return from.group
		},
	})
	if err != nil {
		return feedBatch{}, feedSource{}, rpc.ReadError(err)
	}
	return b, from, nil
}

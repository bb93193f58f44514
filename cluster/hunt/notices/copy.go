package notices

import (
	"context"
	"slices"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

var errSlowHome = fsm.Errorf(fsm.Unavailable, "the hunt's notices could not be read in time; try again")

// Copy is what one node knows of a hunt's notices. All requests and streams of the hunt share it. It only grows, unless
// a linearizable read shows that the stored notices have been replaced. It is safe for concurrent use.
type Copy struct {
	store   *Store
	hunt    fsm.HuntRef
	users   int             // guarded by Store.mu
	reading admission.Mutex // held during a linearizable read, so that waiting callers share the next

	mu   sync.Mutex
	home fsm.Notices // from the home partition
	size int         // of home

	// Linearizable reads are numbered from 1. started is the last that began, and finished the last that succeeded.
	started, finished uint64
	readAt            time.Time // when that read began
}

// List returns the notices that the node has, without waiting. The error is NotFound if the hunt has been deleted.
func (c *Copy) List() (fsm.Notices, error) {
	if _, exists := c.store.meta.State().HuntByIncarnation(c.hunt.Incarnation); !exists {
		return nil, compiled.Deleted(c.hunt.ID)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	return c.home, nil
}

// Size estimates the bytes of the notices that the copy has from the home partition.
func (c *Copy) Size() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.size
}

// Refresh makes the copy as current as Store.Read describes. Concurrent callers share their reads.
func (c *Copy) Refresh(ctx context.Context, consistency engine.Consistency) error {
	c.mu.Lock()
	startedBefore := c.started
	c.mu.Unlock()
	isCurrent := func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		freshEnough := consistency != engine.Strong && time.Since(c.readAt) < cache.MaxAge
		return c.finished > startedBefore || freshEnough
	}
	if isCurrent() {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, cache.FetchTimeout)
	defer cancel()
	hunt := admission.Holder{Tenant: c.store.meta.State().Tenant(c.hunt.ID), Hunt: c.hunt.ID}
	return admission.AsHost(ctx, hunt, func(ctx context.Context) error {
		if !c.reading.Lock(ctx) {
			return errSlowHome
		}
		defer c.reading.Unlock()

		if isCurrent() {
			return nil
		}
		return c.read(ctx)
	})
}

// read reads the missing notices linearizably. It requires c.reading.
func (c *Copy) read(ctx context.Context) error {
	began := time.Now()
	c.mu.Lock()
	c.started++
	list := c.home
	c.mu.Unlock()

	key := engine.Key{Hunt: c.hunt, Home: true}
	home := call.PartitionOf(engine.WithBarrier(ctx), c.store.engine, key, engine.Default)
	replaced := false
	for more := true; more; {
		page, err := c.nextPage(home, list)
		if err != nil {
			return err
		}
		if page.Restarted {
			list = nil
			replaced = true
		}
		if len(page.Notices) > 0 {
			list = slices.Concat(list, page.Notices)
		}
		more = page.More
	}

	// Extend may have got further in the meantime.
	c.mu.Lock()
	defer c.mu.Unlock()
	if replaced || !c.home.Continues(list.End()) {
		c.setHome(list)
	}
	c.finished = c.started
	c.readAt = began
	return nil
}

// Extend adds the next notices from the replica that has reported a change or a gap, which saves the read barrier of
// Refresh. It reports whether the copy then has all of that replica's notices. If not, the caller must call Refresh.
//
// That replica may have lost its leadership, so its shorter list proves nothing, and Extend never removes a notice.
func (c *Copy) Extend(replica engine.ReadFunc) (complete bool) {
	c.mu.Lock()
	list := c.home
	c.mu.Unlock()

	page, err := c.nextPage(replica, list)
	if err != nil || page.Restarted {
		return false
	}
	if len(page.Notices) == 0 {
		return true
	}
	list = slices.Concat(list, page.Notices)

	// Another read may have changed the copy in the meantime.
	c.mu.Lock()
	defer c.mu.Unlock()
	if list.Continues(c.home.End()) {
		c.setHome(list)
	}
	return !page.More && c.home.Continues(list.End())
}

func (c *Copy) nextPage(from engine.ReadFunc, known fsm.Notices) (view.NoticePage, error) {
	page, _, err := call.Read(from, view.Scope{Hunt: c.hunt}, view.ListNotices{After: known.End()})
	return page, err
}

// setHome requires c.mu.
func (c *Copy) setHome(list fsm.Notices) {
	c.home = list
	c.size = Size(list)
}

// expire makes the next Refresh read, however recent the last read is.
func (c *Copy) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.readAt = time.Time{}
}

package compiled

import (
	"context"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// A command that waits for its hunt to be compiled holds a permit of the scheduler, on the node that has received it.
// Other tenants wait for those permits for only admission.MaxWait. So once a tenant's warmup has lasted for
// maxWarmupAge and has been awaited more than maxWarmupWaits times, its commands are rejected until their hunts
// are ready.
const (
	maxWarmupAge   = admission.MaxWait / 2
	maxWarmupWaits = 32
)

// warmups holds the compilations that commands have started.
type warmups struct {
	mu      sync.Mutex
	tenants map[string]*warmup // none is empty
}

// warmup is the pending compilations of one tenant. warmups.mu guards waits and pending.
type warmup struct {
	began   time.Time
	waits   int
	pending map[huntVersion]*pendingHunt
}

type huntVersion struct {
	hunt    fsm.Incarnation
	version uint64
}

type pendingHunt struct {
	done chan struct{} // closed once hunt or err is set
	hunt *Hunt
	err  error
}

// LoadForCommand is Load on a partition's leader. A leader prepares the commands of many tenants one after another, so
// the hunt is compiled in the background, also if ctx has ended. The error is Overloaded if too many commands have
// waited for too long.
func (c *Cache) LoadForCommand(ctx context.Context, ref fsm.HuntRef) (*Hunt, error) {
	return c.loadWith(ctx, ref, c.awaitWarmup)
}

// CachedOrWarm is Cached, but also starts to compile a hunt that is not cached, for later calls. It does not block.
func (c *Cache) CachedOrWarm(ctx context.Context, ref fsm.HuntRef) *Hunt {
	if h := c.Cached(ref); h != nil {
		return h
	}

	st := c.meta.State()
	if entry, exists := st.HuntByIncarnation(ref.Incarnation); exists {
		c.joinWarmup(ctx, st, entry)
	}
	return nil
}

func (c *Cache) awaitWarmup(ctx context.Context, st *controller.State, entry catalog.Hunt) (*Hunt, error) {
	w, p := c.joinWarmup(ctx, st, entry)
	c.warmups.mu.Lock()
	w.waits++
	c.warmups.mu.Unlock()

	isExcessive := func() bool {
		c.warmups.mu.Lock()
		defer c.warmups.mu.Unlock()
		return w.waits > maxWarmupWaits && time.Since(w.began) >= maxWarmupAge
	}

	defer admission.Pause(ctx).Resume()
	aged := time.After(maxWarmupAge - time.Since(w.began))
	for !isExcessive() {
		select {
		case <-p.done:
			return p.hunt, p.err
		case <-ctx.Done():
			return nil, errNoLease
		case <-aged:
		}
	}
	return nil, admission.Reject(errNoLease.Msg)
}

// joinWarmup starts to compile a hunt, unless that is pending.
func (c *Cache) joinWarmup(
	ctx context.Context, st *controller.State, entry catalog.Hunt,
) (*warmup, *pendingHunt) {
	all := &c.warmups
	all.mu.Lock()
	defer all.mu.Unlock()

	w := all.tenants[entry.Tenant()]
	if w == nil {
		w = &warmup{began: time.Now(), pending: map[huntVersion]*pendingHunt{}}
		all.tenants[entry.Tenant()] = w
	}

	key := huntVersion{entry.Incarnation, entry.Version}
	if p := w.pending[key]; p != nil {
		return w, p
	}
	p := &pendingHunt{done: make(chan struct{})}
	w.pending[key] = p

	c.engine.Go(context.WithoutCancel(ctx), entry.ID, func(ctx context.Context) {
		p.err = engine.Contain(c.log, entry.ID, func() (err error) {
			p.hunt, err = c.compileCurrent(ctx, st, entry)
			return err
		})
		all.remove(entry.Tenant(), key)
		close(p.done)
	})
	return w, p
}

func (all *warmups) remove(tenant string, key huntVersion) {
	all.mu.Lock()
	defer all.mu.Unlock()
	pending := all.tenants[tenant].pending
	delete(pending, key)
	if len(pending) == 0 {
		delete(all.tenants, tenant)
	}
}

package catalog

import (
	"context"
	"math"
	"runtime"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
)

const (
	// leaseBytes is the memory for compiling a document that is at the limits of its size, values and regular
	// expressions. Every lease stands for that much, so that the bound depends on no estimate of a particular hunt.
	leaseBytes = 128 << 20
	// minLeases leaves a lease for other tenants while one tenant compiles.
	minLeases = 2
)

// errNoLease is Unavailable, so that the node which has forwarded a command sends it again.
var errNoLease = &fsm.Error{
	Kind:  fsm.Unavailable,
	After: time.Second,
	Msg:   "the hunt is being loaded; the request was not applied",
}

// leases bounds the stored documents that a node inflates, parses and compiles at once. A few kilobytes in the catalog
// can take a hundred megabytes meanwhile.
//
// A tenant holds or awaits one lease at a time, and its other callers queue behind that. However many hunts one tenant
// needs, another tenant thus finds a free lease. With more tenants than leases, they take turns.
type leases struct {
	pool *admission.Pool

	mu      sync.Mutex
	tenants map[string]*tenantQueue // only tenants that have callers
}

type tenantQueue struct {
	turn    chan struct{} // a semaphore of capacity 1
	callers int           // guarded by leases.mu
}

func newLeases(memory admission.Memory) *leases {
	size := min(memory.Scale(admission.CompilingBytes)/leaseBytes, runtime.GOMAXPROCS(0))
	return &leases{
		pool:    admission.NewPool(admission.PoolConfig{Size: max(size, minLeases), Wait: math.MaxInt64}),
		tenants: map[string]*tenantQueue{},
	}
}

// load returns the result of cached if that is not nil, and otherwise calls read with a lease. read must fill the
// cache, so that the callers who have queued for the same value need no lease. If ctx ends before read is called, the
// error is errNoLease, and the caller has caused no work.
func load[T any](ctx context.Context, l *leases, tenant string, cached func() *T, read func() (*T, error)) (*T, error) {
	if v := cached(); v != nil {
		return v, nil
	}

	queue := l.join(tenant)
	defer l.leave(tenant, queue)
	select {
	case queue.turn <- struct{}{}:
		defer func() { <-queue.turn }()
	case <-ctx.Done():
		return nil, errNoLease
	}
	if v := cached(); v != nil {
		return v, nil
	}

	// A free lease is granted even to a context that has ended. A leader passes such a context to prepare only those
	// commands of a batch that cause no delay.
	lease, err := l.pool.Acquire(ctx, admission.Claim{Holder: admission.Holder{Tenant: tenant}})
	defer lease.Release()
	if err != nil || ctx.Err() != nil {
		return nil, errNoLease
	}
	return read()
}

func (l *leases) join(tenant string) *tenantQueue {
	l.mu.Lock()
	defer l.mu.Unlock()
	queue := l.tenants[tenant]
	if queue == nil {
		queue = &tenantQueue{turn: make(chan struct{}, 1)}
		l.tenants[tenant] = queue
	}
	queue.callers++
	return queue
}

func (l *leases) leave(tenant string, queue *tenantQueue) {
	l.mu.Lock()
	defer l.mu.Unlock()
	queue.callers--
	if queue.callers == 0 {
		delete(l.tenants, tenant)
	}
}

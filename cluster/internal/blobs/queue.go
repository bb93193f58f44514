package blobs

import (
	"context"
	"errors"
	"sync"
	"time"

	"cairn/cluster/admission"
)

// A node sends only a few files to the object store at a time, so that each has a useful share of a slow link. The
// others wait, and take turns by tenant, hunt and team. Large files have a queue of their own, because they would
// keep photos waiting for minutes.
const (
	maxSmallPuts = 10
	maxLargePuts = 3
	maxSmallSize = 16 << 20 // bytes

	// A transfer can last longer than others may wait, and displacing it would waste what it has sent. So one tenant
	// gets only some of the places.
	maxTenantSmallPuts = 8
	maxTenantLargePuts = 2

	// maxPutWait is how long an upload waits for its turn. It then fails, and its client retries.
	maxPutWait = 120 * time.Second
)

var errQueueTimeout = errors.New("the upload has waited too long for its turn")

// putQueue limits the transfers to the object store, of each tenant and of all together. It is safe for concurrent use.
type putQueue struct {
	all        *admission.Pool
	tenantSize int

	mu      sync.Mutex
	tenants map[string]*tenantQueue // those with an upload that is waiting or running
}

type tenantQueue struct {
	pool    *admission.Pool
	uploads int // guarded by putQueue.mu
}

func newPutQueue(size, tenantSize int) *putQueue {
	return &putQueue{all: newPutPool(size), tenantSize: tenantSize, tenants: map[string]*tenantQueue{}}
}

func newPutPool(size int) *admission.Pool {
	return admission.NewPool(admission.PoolConfig{Name: "uploads to the object store", Size: size, Wait: maxPutWait})
}

// run calls transfer when it is the holder's turn, or returns errQueueTimeout.
func (q *putQueue) run(ctx context.Context, holder admission.Holder, transfer func() error) error {
	ofTenant, leave := q.join(holder.Tenant)
	defer leave()

	ctx, cancel := context.WithTimeout(ctx, maxPutWait)
	defer cancel()
	for _, pool := range []*admission.Pool{ofTenant, q.all} {
		lease, err := pool.Acquire(ctx, admission.Claim{Holder: holder})
		if err != nil {
			return errQueueTimeout
		}
		defer lease.Release()
	}
	return transfer()
}

// join returns a tenant's pool, which exists until every caller has called leave.
func (q *putQueue) join(tenant string) (_ *admission.Pool, leave func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	t := q.tenants[tenant]
	if t == nil {
		t = &tenantQueue{pool: newPutPool(q.tenantSize)}
		q.tenants[tenant] = t
	}
	t.uploads++

	return t.pool, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		if t.uploads--; t.uploads == 0 {
			delete(q.tenants, tenant)
		}
	}
}

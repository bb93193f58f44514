package compiled

import (
	"context"
	"math"
	"runtime"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
)

const (
	// leaseBytes is the memory for compiling a document that is at the limits of its size, values and regular
	// expressions. Every lease stands for that much, so that the bound depends on no estimate of a particular hunt.
	leaseBytes = 128 << 20
	// minLeases leaves a lease for other tenants while one tenant compiles.
	minLeases = 2
)

// errNoLease is Unavailable, so that the node which has forwarded a command sends it again. To a caller, it
// makes no difference whether the wait was for a lease or for the document.
var errNoLease = engine.ErrDocumentUnavailable

// leases bounds the stored documents that a node inflates, parses and compiles at once. A few kilobytes in the catalog
// can take a hundred megabytes meanwhile.
//
// A tenant holds or awaits one lease at a time, and its other callers queue behind that. However many hunts one tenant
// needs, another tenant thus finds a free lease. With more tenants than leases, they rotate.
type leases struct {
	pool    *admission.Pool
	tenants *admission.TenantLimit
	turns   *admission.Turns
}

func newLeases(memory admission.Memory, turns *admission.Turns) *leases {
	const unlimited = math.MaxInt64 // only the caller's context ends a wait
	size := min(memory.Scale(admission.CompilingBytes)/leaseBytes, runtime.GOMAXPROCS(0))
	return &leases{
		pool:    admission.NewPool(admission.PoolConfig{Size: max(size, minLeases), Wait: unlimited}),
		tenants: admission.NewTenantLimit(admission.PoolConfig{Size: 1, Wait: unlimited}),
		turns:   turns,
	}
}

// reader computes a value that needs a lease. Its context is that of admission.PauseWithin.
type reader[T any] = func(context.Context) (*T, error)

// load returns the result of cached if that is not nil, and otherwise calls read with a lease. read must fill the
// cache, so that the callers who have queued for the same value need no lease. If ctx ends before read is called, the
// error is errNoLease, and the caller has caused no work.
func load[T any](ctx context.Context, l *leases, tenant string, cached func() *T, read reader[T]) (*T, error) {
	return inOrder(ctx, l, tenant, cached, func(ctx context.Context) (*T, error) {
		return withLease(ctx, l, tenant, read)
	})
}

// loadFrom is load for a function that reads doc. It can also fail as engine.Documents.Read does.
func loadFrom[T any](ctx context.Context, doc *source, cached func() *T, read reader[T]) (*T, error) {
	l, tenant := doc.cache.leases, doc.entry.Tenant()
	return inOrder(ctx, l, tenant, cached, func(ctx context.Context) (*T, error) {
		if err := doc.prefetch(ctx); err != nil {
			return nil, err
		}
		return withLease(ctx, l, tenant, read)
	})
}

// inOrder calls f after the tenant's earlier callers, unless the value is cached by then.
func inOrder[T any](ctx context.Context, l *leases, tenant string, cached func() *T, f reader[T]) (*T, error) {
	if v := cached(); v != nil {
		return v, nil
	}

	ctx, work := admission.PauseWithin(ctx)
	defer work.Resume()
	holder := admission.HolderOf(ctx) // orders the tenant's callers
	holder.Tenant = tenant
	release, err := l.tenants.Acquire(ctx, holder)
	if err != nil {
		return nil, errNoLease
	}
	defer release()
	if v := cached(); v != nil {
		return v, nil
	}
	return f(ctx)
}

// withLease calls read with a lease, in a turn of the hunt's tenant. The caller's own turn does not serve: it may have
// none, as before its request is authorized, or one of another tenant.
//
// The turn comes first, and is kept during the wait for the lease. A tenant that floods its own turns would otherwise
// hold one of the node's few leases for as long as its queue takes.
func withLease[T any](ctx context.Context, l *leases, tenant string, read reader[T]) (value *T, err error) {
	party := admission.Party{Holder: admission.Holder{Tenant: tenant}, Kind: admission.Background}
	noLease := l.turns.Do(ctx, party, nil, func(context.Context) error {
		lease, noLease := l.pool.Acquire(ctx, admission.Claim{Holder: admission.Holder{Tenant: tenant}})
		if noLease != nil {
			return noLease
		}
		defer lease.Release()

		if ctx.Err() != nil {
			return ctx.Err()
		}
		value, err = read(ctx)
		return nil
	})
	if noLease != nil {
		return nil, errNoLease
	}
	return value, err
}

// WithLease calls f with a lease for compiling, in a turn of a tenant. It is for other work that needs about as much
// memory, such as parsing a private copy of a stored document, or decoding a photo.
func (c *Cache) WithLease(ctx context.Context, tenant string, f func(context.Context) error) error {
	uncached := func() *Hunt { return nil }
	_, err := load(ctx, c.leases, tenant, uncached, func(ctx context.Context) (*Hunt, error) { return nil, f(ctx) })
	return err
}

package admission

import (
	"context"
	"errors"
	"sync"
	"time"

	"cairn/fsm"
)

// Holder identifies the share of a pool that a lease counts against. The fields are the levels of a
// hierarchy, widest first, so more hunts do not enlarge a tenant's share, and more teams do not
// enlarge that of an address. An empty field is a value like any other.
type Holder struct {
	Tenant    string // see catalog.Hunt.Tenant
	Hunt      fsm.HuntID
	Address   string // of the client
	Principal string // a team or a token
}

func (h Holder) path() []string { return []string{h.Tenant, string(h.Hunt), h.Address, h.Principal} }

// Claim is a request for a lease.
type Claim struct {
	Holder
	// Units is the size of the lease. Zero counts as one.
	Units int
	// Displace must make the holder release the lease soon, and must not block. It is called at most
	// once, possibly before Acquire returns or during Release. The holder then waits for no more turns; see
	// Work.Resume.
	//
	// Nil means that the lease cannot be displaced. That is only safe for short work which waits for no turn.
	Displace func()
	// Replace lets the claim displace the oldest lease of the same Holder if there is no larger
	// holder. It is for a Holder that stands for several clients that cannot be told apart.
	Replace bool

	work *Work // that a displacement aborts, or nil
}

// PoolConfig configures a Pool.
type PoolConfig struct {
	// Name is the plural of what the pool bounds, such as "downloads". It appears in errors.
	Name string
	// Size is the number of units at which the pool is full. The last lease may exceed it.
	Size int
	// Wait is how long a claim that cannot displace a lease waits for a release.
	Wait time.Duration
	// Rejected receives ReasonQueueFull for each rejection and displacement. It may be nil.
	Rejected func(reason string)
}

// Pool is a semaphore with hierarchical max-min fairness. It is safe for concurrent use.
//
// Any holder may use all of a pool. Once it is full, a claim displaces a lease of the largest
// tenant, if that holds more than the claim's tenant would with the claim. Otherwise the same rule
// applies to the hunts of its own tenant, and so on down the hierarchy. Claims that displace nothing
// wait, and are granted in round-robin order at each level.
//
// Invariants, for leases of one unit:
//
//  1. At most Size leases are held, and at most as many more are displaced but not yet released.
//  2. Claims wait only while the pool is full.
//  3. With n tenants, one that holds at most Size/n leases loses none to another tenant.
type Pool struct {
	conf        PoolConfig
	ofOneTenant bool // it belongs to a TenantLimit

	mu        sync.Mutex
	held      int // units
	displaced int // units that are no longer in held, and are not released yet
	shares    shareTree
	waiting   fairQueue[*Lease]
}

// Lease is a part of a pool. The zero value holds nothing. It must not be copied.
type Lease struct {
	pool   *Pool
	claim  Claim
	forget func() // ends the record of its hold, or is nil

	// The pool's mutex guards the rest.
	state      leaseState
	granted    chan struct{}      // closed when a lease that waited is granted
	queued     *fairQueue[*Lease] // its leaf while it waits
	share      *share             // nil until the shareTree has indexed it
	prev, next *Lease             // in a leaseList
}

type leaseState uint8

const (
	leaseInactive leaseState = iota // waiting, rejected or released
	leaseHeld
	leaseDisplaced
)

// NewPool returns an empty pool. conf.Size must be positive.
func NewPool(conf PoolConfig) *Pool {
	if conf.Rejected == nil {
		conf.Rejected = func(string) {}
	}
	return &Pool{conf: conf}
}

// Acquire returns a lease, which the caller must release even if it is displaced. The error is
// Overloaded, after PoolConfig.Wait or when ctx ends.
//
// While it waits, it gives the turn of ctx back, unless the lease cannot be displaced: the caller would then hold that
// during its wait for the next turn.
func (p *Pool) Acquire(ctx context.Context, c Claim) (*Lease, error) {
	l := new(Lease)
	if err := p.AcquireInto(ctx, l, c); err != nil {
		return nil, err
	}
	return l, nil
}

// AcquireInto is Acquire without an allocation, for the leases that every request takes. l must be zero, or have been
// released, to any pool.
func (p *Pool) AcquireInto(ctx context.Context, l *Lease, c Claim) error {
	if c.Displace != nil && c.work == nil {
		c.work = WorkOf(ctx)
	}
	return p.acquire(ctx, l, c)
}

func (p *Pool) acquire(ctx context.Context, l *Lease, c Claim) error {
	c.Units = max(c.Units, 1)
	*l = Lease{pool: p, claim: c}

	p.mu.Lock()
	victims := p.makeRoom(&l.claim)
	granted := !p.full()
	if granted {
		p.grant(l)
		p.grantWaiting() // a victim may have been larger than the claim
	} else if p.conf.Wait > 0 {
		l.granted = make(chan struct{})
		l.queued = p.waiting.push(l, c.path()...)
	}
	p.mu.Unlock()

	// The callbacks run without the lock, because a displaced holder may release its lease at once.
	for _, victim := range victims {
		p.conf.Rejected(ReasonQueueFull)
		victim.displace()
	}

	if granted || (p.conf.Wait > 0 && p.await(ctx, l)) {
		if checking && !p.ofOneTenant && c.work == nil {
			l.forget = WorkOf(ctx).record("a lease of the pool of "+p.conf.Name, allTurns, "")
		}
		return nil
	}
	p.conf.Rejected(ReasonQueueFull)
	return Reject("this node has reached its limit of " + p.conf.Name + "; retry later or on another node")
}

// overdraw grants a lease although the pool is full.
func (p *Pool) overdraw(c Claim) *Lease {
	l := &Lease{pool: p, claim: c}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.grant(l)
	return l
}

// displace ends the work of a displaced claim. Its context ends first, so that it finds that when it continues.
func (c *Claim) displace() {
	c.Displace()
	c.work.abort()
}

var errDisplaced = errors.New("displaced from a pool")

// Start acquires one unit for work that stops when its context ends. It returns that context, which
// is canceled if the lease is displaced, and a function that releases the lease.
//
// The work of ctx must take no turn until then. A task of Turns.RunInBackground with the returned context may.
func (p *Pool) Start(ctx context.Context, h Holder) (_ context.Context, release func(), _ error) {
	ctx, cancel := context.WithCancelCause(ctx)
	l := new(Lease)
	if err := p.acquire(ctx, l, Claim{Holder: h, Displace: func() { cancel(errDisplaced) }}); err != nil {
		cancel(nil)
		return nil, nil, err
	}
	return ctx, func() {
		cancel(nil)
		l.Release()
	}, nil
}

// await reports whether l was granted in time.
func (p *Pool) await(ctx context.Context, l *Lease) bool {
	if l.claim.work != nil || p.ofOneTenant {
		defer Pause(ctx).Resume()
	}
	select {
	case <-l.granted:
	case <-time.After(p.conf.Wait):
	case <-ctx.Done():
	}

	// The lease may have been granted between the timeout and the lock, so only its state is reliable.
	p.mu.Lock()
	defer p.mu.Unlock()
	if l.state == leaseInactive {
		l.queued.remove()
	}
	return l.state != leaseInactive
}

// Held returns the units of all leases that have not been released.
func (p *Pool) Held() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.held + p.displaced
}

// Evict displaces the oldest lease of the largest holder, whether or not the pool is full. It
// returns false if there is none.
func (p *Pool) Evict() bool {
	p.mu.Lock()
	v := p.shares.indexed().victim()
	if v == nil {
		p.mu.Unlock()
		return false
	}
	victim := p.displace(v)
	p.grantWaiting()
	p.mu.Unlock()

	victim.displace()
	return true
}

// Release ends the lease. It does nothing if l is nil or zero, or has been released.
func (l *Lease) Release() {
	if l == nil || l.pool == nil {
		return
	}

	p := l.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	switch l.state {
	case leaseHeld:
		p.held -= l.claim.Units
		if l.claim.Displace != nil {
			p.shares.remove(l)
		}
		p.grantWaiting()
	case leaseDisplaced:
		p.displaced -= l.claim.Units
	}
	l.state = leaseInactive
	if l.forget != nil {
		l.forget()
	}
}

// The methods below require p.mu.

func (p *Pool) full() bool { return p.held >= p.conf.Size }

// makeRoom displaces leases for c until the pool is not full or c is entitled to no more. It returns their claims.
func (p *Pool) makeRoom(c *Claim) (victims []Claim) {
	for p.full() && p.displaced < p.conf.Size {
		v := p.shares.indexed().victimFor(c)
		if v == nil {
			break
		}

		// Only Size units may be displaced and not yet released (invariant 1). A tenant that keeps displacing
		// its own leases may use half of that, so that other tenants can still displace it.
		if v.claim.Tenant == c.Tenant && 2*p.displaced >= p.conf.Size {
			break
		}
		victims = append(victims, p.displace(v))
	}
	return victims
}

// displace returns a copy of the lease's claim. That cannot be read later, because without the lock the holder may
// release the lease and reuse it.
func (p *Pool) displace(l *Lease) Claim {
	l.state = leaseDisplaced
	p.shares.remove(l)
	p.held -= l.claim.Units
	p.displaced += l.claim.Units
	return l.claim
}

func (p *Pool) grant(l *Lease) {
	l.state = leaseHeld
	p.held += l.claim.Units
	if l.claim.Displace != nil {
		p.shares.add(l)
	}
}

func (p *Pool) grantWaiting() {
	for !p.full() && p.waiting.size > 0 {
		l := p.waiting.next()
		l.queued.remove()
		p.grant(l)
		close(l.granted)
	}
}

package admission

import (
	"cmp"
	"context"
	"math"
	"sync"
	"time"

	"cairn/fsm"
)

// Work is an estimate of CPU time on one core of a small server. It is computed from sizes, such as the bytes
// encoded or the records visited, and never read from a clock: on a busy machine a clock would charge a client
// for the load of the others. A worker process is the exception, because the system counts its CPU time separately.
type Work = time.Duration

// RequestWork is the work of an ordinary request, and the unit of every rate limit.
const RequestWork Work = 150 * time.Microsecond

// StepWork is the work of one of the steps that a state machine counts; see partition.Result.Steps.
const StepWork Work = 50 * time.Nanosecond

// includedWork is the part of RequestWork that pays for the sizes of a request. The rest pays for what every
// request needs, such as routing, the check of its token and a read barrier.
const includedWork = RequestWork / 3

// Account pays for one request or stream. It travels in the context, so that the code that knows a size can
// charge for it, at any depth. The zero value only counts. It is safe for concurrent use.
type Account struct {
	// Memory holds what is being built or sent. Its pool is nil until the caller is known.
	Memory Reservation
	// Buffers holds the inputs and results of conversions; see Hold.
	Buffers Reservation

	mu      sync.Mutex
	quota   *Quota // nil if the caller has no rate limit
	credit  time.Duration
	spent   Work
	held    int     // bytes; see Hold
	yielder Yielder // nil if Yield does not wait
}

type accountKey struct{}

// WithAccount returns a context whose work and memory are charged to a.
func WithAccount(ctx context.Context, a *Account) context.Context { return &Context{ctx, a} }

// Context is the result of WithAccount. Every request has one, so it can be a field, which saves an allocation.
type Context struct {
	context.Context
	Account *Account
}

// Value implements context.Context.
func (c *Context) Value(key any) any {
	if key == (accountKey{}) {
		return c.Account
	}
	return c.Context.Value(key)
}

// WithoutAccount returns the context for work that many callers share, and that has a limit of its own. The
// caller that happens to start it does not pay for the other callers.
func WithoutAccount(ctx context.Context) context.Context {
	if a := accountOf(ctx); a != nil {
		ctx = context.WithValue(ctx, starterKey{}, a)
	}
	return WithAccount(ctx, nil)
}

// starterKey holds the account that WithoutAccount has hidden.
type starterKey struct{}

func accountOf(ctx context.Context) *Account {
	a, _ := ctx.Value(accountKey{}).(*Account)
	return a
}

// Spend charges work to the account of ctx, if it has one. It never fails or waits: a caller that has
// exceeded its quota is in debt, and its next requests are rejected once that exceeds their credit.
func Spend(ctx context.Context, work Work) {
	if a := accountOf(ctx); a != nil {
		a.Spend(work)
	}
}

// SpendEvenIfShared is Spend, except that within shared work it charges the caller that has started it. It is for
// work that the limit of shared work does not bound, such as loading one idle hunt after another.
func SpendEvenIfShared(ctx context.Context, work Work) {
	starter, _ := ctx.Value(starterKey{}).(*Account)
	if a := cmp.Or(accountOf(ctx), starter); a != nil {
		a.Spend(work)
	}
}

// Pay is Spend for a large amount of work that is known in advance. A caller's concurrent requests may have used
// up its credit since this request was admitted. Pay then returns RateLimited, and the work must not be done.
func Pay(ctx context.Context, work Work) error {
	if work > RequestWork {
		if debt := Debt(ctx); debt > 0 {
			return ErrDebt(debt)
		}
	}
	Spend(ctx, work)
	return nil
}

// ErrDebt returns the RateLimited error for a caller with that result of Debt.
func ErrDebt(debt time.Duration) error {
	const msg = "rate limit exceeded: large requests count as several; retry later"
	return &fsm.Error{Kind: fsm.RateLimited, Msg: msg, After: debt}
}

// UnlimitedCredit is the credit of an operator, who must be able to act whatever has been spent.
const UnlimitedCredit time.Duration = math.MaxInt64 / 2

// HasSpareCredit reports whether the caller has used at most half of its credit. Optional work is done only then, so
// that it does not get the caller's next requests rate-limited.
func HasSpareCredit(ctx context.Context) bool {
	a := accountOf(ctx)
	return a == nil || a.Quota().Debt() <= a.Credit()/2
}

// IsOperator reports whether the account of ctx has UnlimitedCredit.
func IsOperator(ctx context.Context) bool {
	a := accountOf(ctx)
	return a != nil && a.Credit() == UnlimitedCredit
}

// Displacer returns the function that ends the request of ctx, for Claim.Displace. It is never nil.
func Displacer(ctx context.Context) func() {
	if a := accountOf(ctx); a != nil {
		a.Memory.mu.Lock()
		defer a.Memory.mu.Unlock()
		if displace := a.Memory.claim.Displace; displace != nil {
			return displace
		}
	}
	return func() {}
}

// HolderOf returns the holder of the leases of the request of ctx. It is zero without a request.
func HolderOf(ctx context.Context) Holder {
	a := accountOf(ctx)
	if a == nil {
		return Holder{}
	}
	a.Memory.mu.Lock()
	defer a.Memory.mu.Unlock()
	return a.Memory.claim.Holder
}

// Hold adds to the memory that the request of ctx holds for conversions, such as the part of a draft that has arrived,
// or a worker's result. Unlike with Reserve, the amounts add up. They are released when the response begins. The error
// is Overloaded.
func Hold(ctx context.Context, bytes int) error {
	a := accountOf(ctx)
	if a == nil {
		return nil
	}

	a.mu.Lock()
	a.held += bytes
	held := a.held
	a.mu.Unlock()
	if held < SmallBytes {
		return nil
	}
	return a.Buffers.Set(held)
}

// Reserve must be called before something large is built for the caller. The reservation replaces the
// previous reservation, and lasts until the response is written. The error is Overloaded.
func Reserve(ctx context.Context, bytes int) error {
	if a := accountOf(ctx); a != nil {
		return a.Reserve(bytes)
	}
	return nil
}

// Debt returns how long it takes until the caller is within its credit again. A stream waits for that long before it
// does more work.
func Debt(ctx context.Context) time.Duration {
	if a := accountOf(ctx); a != nil {
		return max(a.Quota().Debt()-a.Credit(), 0)
	}
	return 0
}

// Yielder makes work that can wait give way to requests.
type Yielder interface {
	// Yield blocks until the node has CPU time for about a millisecond of such work, or ctx ends. It holds nothing
	// afterwards, and never blocks indefinitely.
	Yield(ctx context.Context)
}

// Yield calls the Yielder of the account of ctx, if there is one. It is for work that thousands of clients need at the
// same moment, such as the first state of a stream.
func Yield(ctx context.Context) {
	a := accountOf(ctx)
	if a == nil {
		return
	}

	a.mu.Lock()
	yielder := a.yielder
	a.mu.Unlock()
	if yielder != nil {
		yielder.Yield(ctx)
	}
}

// SetYielder sets what Yield calls.
func (a *Account) SetYielder(y Yielder) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.yielder = y
}

// SetCredit sets the debt up to which the request may still start work.
func (a *Account) SetCredit(credit time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.credit = credit
}

// Credit returns the debt up to which the request may still start work.
func (a *Account) Credit() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.credit
}

// SetQuota directs further charges to a quota, which may be nil.
func (a *Account) SetQuota(q *Quota) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.quota = q
}

// Quota returns the quota that is charged, or nil.
func (a *Account) Quota() *Quota {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.quota
}

// Spend charges work. The first includedWork of a request was paid for when the request was allowed, so the
// quota is charged only for what exceeds that.
func (a *Account) Spend(work Work) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.spent += work
	if extra := min(work, a.spent-includedWork); extra > 0 {
		a.quota.Spend(extra)
	}
}

// Spent returns the work so far.
func (a *Account) Spent() Work {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.spent
}

// SmallBytes is the memory that a request or a stream may hold without a reservation. Its lease in the pool
// of requests covers that.
const SmallBytes = 16 << 10

// Reserve sets the memory that the account holds; see the function Reserve. Zero releases it.
func (a *Account) Reserve(bytes int) error {
	if bytes < SmallBytes {
		bytes = 0
	}
	return a.Memory.Set(bytes)
}

// Reservation is a lease whose size changes. The zero value has no pool, and grants everything. It is safe for
// concurrent use.
type Reservation struct {
	mu    sync.Mutex
	pool  *Pool
	claim Claim // Units is 0 while there is no lease
	lease *Lease
}

// Bind sets the pool, which must not wait, and the holder. For displace, see Claim.
func (r *Reservation) Bind(pool *Pool, holder Holder, displace func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pool = pool
	r.claim.Holder = holder
	r.claim.Displace = displace
}

// Set replaces the lease with a lease of that many units, or releases it if units is 0. The error is Overloaded, and
// nothing is then held.
func (r *Reservation) Set(units int) (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.pool == nil || units == r.claim.Units {
		return nil
	}

	r.lease.Release()
	r.lease = nil
	r.claim.Units = units
	if units == 0 {
		return nil
	}
	if r.lease, err = r.pool.Acquire(context.Background(), r.claim); err != nil {
		r.claim.Units = 0
	}
	return err
}

// Close releases the lease for good, so that work which outlasts its request cannot leave a lease behind.
func (r *Reservation) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lease.Release()
	r.lease = nil
	r.pool = nil
}

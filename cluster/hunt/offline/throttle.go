package offline

import (
	"context"
	"time"

	"golang.org/x/time/rate"

	"cairn/cluster/admission"
)

const (
	// cpuDivisor gives each throttle an eighth of the node's CPUs.
	cpuDivisor = 8
	// maxWait bounds the wait for a turn if the context does not.
	maxWait = 30 * time.Second
)

// throttle limits one kind of work to a share of the node's CPU time, and grants turns in round-robin order of
// tenants, hunts and teams. Kinds do not share a throttle, because their turns differ a thousandfold in length.
type throttle struct {
	turns  *admission.Pool
	budget *rate.Limiter // in microseconds of CPU time
}

// newThrottle returns a throttle that lets burst of CPU time pass without a delay. For name and rejected, see
// admission.PoolConfig.
func newThrottle(name string, cpus int, burst time.Duration, rejected func(reason string)) *throttle {
	return &throttle{
		turns: admission.NewPool(admission.PoolConfig{
			Name: name, Size: (cpus + cpuDivisor - 1) / cpuDivisor, Wait: maxWait, Rejected: rejected,
		}),
		budget: rate.NewLimiter(rate.Limit(cpus)*1e6/cpuDivisor, int(burst.Microseconds())),
	}
}

// run waits for a turn and calls work, which must not block. It charges the duration of work plus its result: the
// estimated cost of what the caller does afterwards. The error is Overloaded, and work has then not been called.
func (t *throttle) run(ctx context.Context, holder admission.Holder, work func() time.Duration) error {
	lease, err := t.turns.Acquire(ctx, admission.Claim{Holder: holder})
	if err != nil {
		return err
	}
	began := time.Now()
	var extra time.Duration
	defer func() { t.release(lease, time.Since(began)+extra) }()
	extra = work()
	return nil
}

// release ends a turn once the budget covers its cost. The next turn waits for that, and the caller does not.
func (t *throttle) release(lease *admission.Lease, cost time.Duration) {
	var wait time.Duration
	burst := t.budget.Burst()
	for n := int(cost.Microseconds()); n > 0; n -= burst { // a reservation cannot exceed the burst
		wait = t.budget.ReserveN(time.Now(), min(n, burst)).Delay()
	}
	if wait == 0 {
		lease.Release()
		return
	}
	time.AfterFunc(wait, lease.Release)
}

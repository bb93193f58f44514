package admission

import (
	"cmp"
	"context"
	"sync"
	"time"
)

// minTurns is the least number of requests that one principal can have evaluated at once.
const minTurns = 8

// Quota is the work that one principal may cause: RequestWork for each request that its rate limit allows. A nil
// *Quota is unlimited. It is safe for concurrent use.
//
// The size of a request is known only once it has run, so work is charged afterwards, and can leave the quota in
// debt. This is the virtual scheduling form of the generic cell rate algorithm (ITU-T I.371).
type Quota struct {
	limiter *RateLimiter
	// group is the quota that the principal shares with other principals, or nil; see NewGroupLimiter.
	group *Quota

	mu     sync.Mutex
	paidAt time.Time     // when the rate will have paid for all work so far
	turns  chan struct{} // a semaphore; nil until it is needed
}

// Spend charges work.
func (q *Quota) Spend(work Work) {
	if q == nil {
		return
	}
	q.group.Spend(work)
	q.limiter.spent.Add(int64(work))
	timeToPay := q.limiter.refillTime(float64(work) / float64(RequestWork))

	q.mu.Lock()
	defer q.mu.Unlock()
	if now := time.Now(); q.paidAt.Before(now) {
		q.paidAt = now
	}
	q.paidAt = q.paidAt.Add(timeToPay)
}

// backlog returns how long the rate needs to pay for the work so far.
func (q *Quota) backlog() time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	return max(time.Until(q.paidAt), 0)
}

// Debt returns how long it takes until the principal and its group are within their quotas again, or 0 if they are.
func (q *Quota) Debt() time.Duration {
	if q == nil {
		return 0
	}
	return max(q.backlog()-q.limiter.window, q.group.Debt())
}

// AwaitTurn limits how many of the principal's requests are evaluated at once. Work is charged only afterwards,
// so a burst of expensive requests would otherwise all start before the first has been charged. The limit is what
// the rate allows in a tenth of a second, and at least minTurns. The principals of a group share its turns.
//
// It returns false if ctx ends first. Otherwise the caller must call EndTurn.
func (q *Quota) AwaitTurn(ctx context.Context) bool {
	q = cmp.Or(q.group, q)
	q.mu.Lock()
	if q.turns == nil {
		q.turns = make(chan struct{}, max(minTurns, int(q.limiter.rate/10)))
	}
	turns := q.turns
	q.mu.Unlock()

	// A slow body may already have used up the request's time. If a turn is free, that request must fail as too slow.
	// A select with both cases would choose at random, and sometimes report too many requests.
	select {
	case turns <- struct{}{}:
		return true
	default:
	}

	select {
	case turns <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// EndTurn ends a turn of AwaitTurn.
func (q *Quota) EndTurn() { <-cmp.Or(q.group, q).turns }

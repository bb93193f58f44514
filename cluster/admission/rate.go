package admission

import (
	"hash/maphash"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"golang.org/x/time/rate"
)

// MaxPrincipals is how many principals a RateLimiter tracks. Beyond it, the least
// recently seen principal is evicted and starts again with a full quota.
const MaxPrincipals = 1 << 16

// RateLimiter keeps one token bucket per principal. It is safe for concurrent use.
type RateLimiter struct {
	quota int
	rate  rate.Limit
	seed  maphash.Seed

	mu sync.Mutex
	// buckets is keyed by a hash, because a principal may be identified by its secret.
	buckets *simplelru.LRU[uint64, *rate.Limiter]
}

// NewRateLimiter returns a limiter that allows each principal quota requests per
// window, all of which may arrive at once. Both arguments must be positive.
func NewRateLimiter(quota int, window time.Duration) *RateLimiter {
	buckets, _ := simplelru.NewLRU[uint64, *rate.Limiter](MaxPrincipals, nil) // fails only for a size below 1
	return &RateLimiter{
		quota: quota, rate: rate.Limit(float64(quota) / window.Seconds()), seed: maphash.MakeSeed(), buckets: buckets,
	}
}

// Decision is the result of RateLimiter.Take.
type Decision struct {
	Allowed bool
	// Remaining is how many more requests would be allowed now.
	Remaining int
	// Reset is the time until the whole quota is available again or, if the request was
	// not allowed, until the next request will be.
	Reset time.Duration
}

// Take charges one request to principal. A request that is not allowed costs nothing.
func (l *RateLimiter) Take(principal string) Decision {
	key := maphash.String(l.seed, principal)
	l.mu.Lock()
	defer l.mu.Unlock()
	bucket, ok := l.buckets.Get(key)
	if !ok {
		bucket = rate.NewLimiter(l.rate, l.quota)
		l.buckets.Add(key, bucket)
	}
	now := time.Now()
	allowed := bucket.AllowN(now, 1)
	tokens := bucket.TokensAt(now)
	if !allowed {
		return Decision{Reset: l.refillTime(1 - tokens)}
	}
	return Decision{Allowed: true, Remaining: int(tokens), Reset: l.refillTime(float64(l.quota) - tokens)}
}

// Refund reverses one allowed Take.
func (l *RateLimiter) Refund(principal string) {
	key := maphash.String(l.seed, principal)
	l.mu.Lock()
	defer l.mu.Unlock()
	if bucket, ok := l.buckets.Peek(key); ok {
		// Reservation.Cancel ignores a reservation whose time has passed, so charge a
		// negative amount instead.
		bucket.AllowN(time.Now(), -1)
	}
}

func (l *RateLimiter) refillTime(tokens float64) time.Duration {
	return time.Duration(tokens / float64(l.rate) * float64(time.Second))
}

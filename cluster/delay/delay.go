// Package delay provides cancelable sleeps, jittered backoff and retries.
package delay

import (
	"context"
	"math/rand/v2"
	"time"

	"cairn/cluster/admission"
)

// MinBackoff and MaxBackoff bound the random part of the delay between retries inside the cluster.
const (
	MinBackoff = 10 * time.Millisecond
	MaxBackoff = 250 * time.Millisecond
)

// Sleep waits for d, and gives the turn of ctx back meanwhile. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}

	defer admission.Pause(ctx).Resume()
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Backoff waits before a retry inside the cluster, for a random time whose limit doubles with each
// attempt, counted from 0. It returns false if ctx ends first.
func Backoff(ctx context.Context, attempt int) bool { return Sleep(ctx, backoff(attempt)) }

func backoff(attempt int) time.Duration { return Jitter(double(MinBackoff, MaxBackoff, attempt)) }

// Jitter returns half of MinBackoff plus a random time below limit, which it clamps to the range
// from MinBackoff to MaxBackoff.
func Jitter(limit time.Duration) time.Duration {
	return MinBackoff/2 + rand.N(min(max(limit, MinBackoff), MaxBackoff))
}

// Exponential returns a delay that doubles with each attempt, counted from 0, from base up to
// limit. Its second half is random, so that callers that failed together do not retry together.
func Exponential(base, limit time.Duration, attempt int) time.Duration {
	half := double(base, limit, attempt) / 2
	return half + rand.N(half)
}

// double doubles d n times, up to limit.
func double(d, limit time.Duration, n int) time.Duration {
	for ; n > 0 && d < limit; n-- {
		d *= 2
	}
	return min(d, limit)
}

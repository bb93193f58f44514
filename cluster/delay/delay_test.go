package delay

import (
	"context"
	"math"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if !Sleep(ctx, 0) || !Sleep(ctx, time.Second) {
			t.Error("a sleep within the deadline failed")
		}
		if Sleep(ctx, time.Hour) || Sleep(ctx, 0) {
			t.Error("a sleep beyond the deadline succeeded")
		}
	})
}

func TestBackoff(t *testing.T) {
	limits := map[int]time.Duration{0: MinBackoff, 1: 2 * MinBackoff, 5: MaxBackoff, math.MaxInt: MaxBackoff}
	synctest.Test(t, func(t *testing.T) {
		for attempt, limit := range limits {
			for range 100 {
				if d := Exponential(MinBackoff, MaxBackoff, attempt); d < limit/2 || d >= limit {
					t.Fatalf("Exponential of attempt %d is %v", attempt, d)
				}
				start := time.Now()
				Backoff(t.Context(), attempt)
				if d := time.Since(start) - MinBackoff/2; d < 0 || d >= limit { // in virtual time
					t.Fatalf("the random part of attempt %d is %v", attempt, d)
				}
			}
		}
	})
}

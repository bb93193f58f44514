package organize

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/fsm"
)

// slowCounts is a cache whose counts take a minute.
type slowCounts struct {
	*countCache[int]
	started, stopped atomic.Int64
}

func newSlowCounts() *slowCounts {
	c := new(slowCounts)
	start := func(ctx context.Context, _ fsm.HuntID, task func(context.Context)) { go task(ctx) }
	running := admission.NewPool(admission.PoolConfig{Size: maxRunningCounts})
	c.countCache = newCountCache(start, running, func(_ source, ctx context.Context, _ fsm.ClueID) (*int, error) {
		c.started.Add(1)
		if !delay.Sleep(ctx, time.Minute) {
			c.stopped.Add(1)
			return nil, ctx.Err()
		}
		return new(7), nil
	})
	return c
}

// request waits for the count, at most for timeout.
func (c *slowCounts) request(timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	_, err := c.Get(ctx, admission.Holder{Tenant: "ada"}, source{}, "riddle", false)
	return err
}

func TestCountEndsAfterItsLastCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newSlowCounts()
		go c.request(time.Second)
		if err := c.request(20 * time.Second); fsm.KindOf(err) != fsm.Unavailable || c.stopped.Load() != 0 {
			t.Fatalf("the count has ended with its first caller: %v", err)
		}

		time.Sleep(retryWait)
		synctest.Wait()
		if c.stopped.Load() != 1 || c.running.Held() != 0 {
			t.Errorf("%d counts have stopped, and %d hold a lease", c.stopped.Load(), c.running.Held())
		}
		if err := c.request(time.Hour); err != nil || c.started.Load() != 2 {
			t.Errorf("a later request, after %d counts: %v", c.started.Load(), err)
		}
	})
}

func TestCountContinuesForRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newSlowCounts()
		for err := c.request(10 * time.Second); err != nil; err = c.request(10 * time.Second) {
			if c.stopped.Load() != 0 {
				t.Fatalf("the count has stopped: %v", err)
			}
			time.Sleep(fsm.AsError(err).After)
		}
		if c.started.Load() != 1 {
			t.Errorf("%d counts were started", c.started.Load())
		}
	})
}

func TestCountTimesOutOnlyWhenItStops(t *testing.T) {
	for step, succeeds := range map[time.Duration]bool{time.Minute: true, countTimeout + time.Second: false} {
		synctest.Test(t, func(t *testing.T) {
			c := newSlowCounts()
			c.compute = func(_ source, ctx context.Context, _ fsm.ClueID) (*int, error) {
				for i := 0; i < 5 && delay.Sleep(ctx, step); i++ {
					engine.StepDone(ctx)
				}
				return new(7), ctx.Err()
			}
			if err := c.request(time.Hour); (err == nil) != succeeds {
				t.Errorf("five steps of %v: %v", step, err)
			}
		})
	}
}

func TestCallerWaitsWhileTheCountAdvances(t *testing.T) {
	const timeout = 10 * time.Second
	for step, succeeds := range map[time.Duration]bool{timeout / 2: true, 2 * timeout: false} {
		synctest.Test(t, func(t *testing.T) {
			c := newSlowCounts()
			c.compute = func(_ source, ctx context.Context, _ fsm.ClueID) (*int, error) {
				for i := 0; i < 20 && delay.Sleep(ctx, step); i++ {
					engine.StepDone(ctx)
				}
				return new(7), ctx.Err()
			}
			ctx, cancel := engine.WithStepTimeout(t.Context(), timeout, time.Hour)
			defer cancel()
			if _, err := c.Get(ctx, admission.Holder{Tenant: "ada"}, source{}, "", false); (err == nil) != succeeds {
				t.Errorf("steps of %v: %v", step, err)
			}
			time.Sleep(2 * retryWait)
		})
	}
}

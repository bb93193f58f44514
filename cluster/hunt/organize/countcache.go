package organize

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
)

const (
	// A count is reused for reuseFactor times as long as it took, and at least for minReuse.
	// Polling therefore keeps a node counting for at most a twentieth of the time.
	minReuse    = time.Second
	reuseFactor = 19
	// A count can take longer than one request. countTimeout bounds each of its steps, and maxCountTime all of them.
	countTimeout = 2 * time.Minute
	maxCountTime = time.Hour
	// retryWait is how long a count continues without a request that waits for it, so that a retry finds it.
	retryWait = 3 * time.Second
	// maxRunningCounts bounds the counts in progress on a node; more are Overloaded.
	maxRunningCounts = 8
	// maxCounts bounds the cached counts; further ones are not reused.
	maxCounts = 64
)

// countCache caches the results of a scan of all wrong answers. It is safe for concurrent use.
type countCache[T any] struct {
	start   cache.StartFunc
	compute countFunc[T]
	running *admission.Pool

	mu     sync.Mutex
	cached map[countKey]*count[T]
}

type countFunc[T any] = func(source, context.Context, fsm.ClueID) (*T, error)

func newCountCache[T any](start cache.StartFunc, running *admission.Pool, compute countFunc[T]) *countCache[T] {
	return &countCache[T]{start: start, running: running, compute: compute, cached: map[countKey]*count[T]{}}
}

type countKey struct {
	hunt    fsm.HuntRef
	version uint64
	clue    fsm.ClueID
}

// count is one scan, which is running or has finished.
type count[T any] struct {
	done    chan struct{} // closed when answers and err are set
	answers *T
	err     error

	steps atomic.Pointer[context.Context] // from engine.WithStepTimeout; nil until the scan has begun

	waiting int         // requests; guarded by countCache.mu
	abandon *time.Timer // ends the scan; it runs while no request waits
}

// Get returns a recent result of compute, which must not be modified. If fresh is
// set, the count begins after the call.
func (c *countCache[T]) Get(
	ctx context.Context, holder admission.Holder, s source, clue fsm.ClueID, fresh bool,
) (*T, error) {
	key := countKey{s.Hunt, s.Version, clue}

	c.mu.Lock()
	result := c.cached[key]
	if result == nil || fresh {
		countCtx, release, err := c.running.Start(admission.Detach(ctx), holder)
		if err != nil {
			c.mu.Unlock()
			return nil, err
		}

		result = &count[T]{done: make(chan struct{}), abandon: time.AfterFunc(countTimeout, release)}
		if c.cached[key] != nil || len(c.cached) < maxCounts {
			c.cached[key] = result
		}
		c.start(countCtx, s.Hunt.ID, func(ctx context.Context) {
			defer close(result.done)
			defer release()
			c.run(ctx, s, key, result)
		})
	}
	result.waiting++
	result.abandon.Stop()
	c.mu.Unlock()

	defer c.leave(result)
	if !result.await(ctx) {
		return nil, &fsm.Error{
			Kind:  fsm.Unavailable,
			After: time.Second,
			Msg:   "the wrong answers are still being counted; try again",
		}
	}
	return result.answers, result.err
}

// await blocks until the count has ended, and returns false if ctx ends first. The steps of the count are steps of ctx
// too; see engine.StepDone.
func (c *count[T]) await(ctx context.Context) bool {
	defer admission.Pause(ctx).Resume()
	look := time.NewTicker(time.Second)
	defer look.Stop()

	for last := c.stepEnd(); ; {
		select {
		case <-c.done:
			return true
		case <-ctx.Done():
			return false
		case <-look.C:
		}
		if end := c.stepEnd(); end.After(last) {
			last = end
			engine.StepDone(ctx)
		}
	}
}

// stepEnd returns a time that advances with each step of the count.
func (c *count[T]) stepEnd() (end time.Time) {
	if steps := c.steps.Load(); steps != nil {
		end, _ = (*steps).Deadline()
	}
	return end
}

// leave ends a request's wait for a count.
func (c *countCache[T]) leave(result *count[T]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if result.waiting--; result.waiting == 0 {
		result.abandon.Reset(retryWait)
	}
}

// run computes result, and schedules its removal from the cache.
func (c *countCache[T]) run(ctx context.Context, s source, key countKey, result *count[T]) {
	ctx, cancel := engine.WithStepTimeout(engine.WithScatterBarriers(ctx), countTimeout, maxCountTime)
	defer cancel()
	result.steps.Store(&ctx)
	began := time.Now()

	expire := func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.cached[key] == result { // a fresh count may have replaced it
			delete(c.cached, key)
		}
	}
	defer func() {
		if result.err != nil {
			expire()
		} else {
			time.AfterFunc(max(minReuse, reuseFactor*time.Since(began)), expire)
		}
	}()

	result.err = engine.ErrPanicked // unless compute returns
	result.answers, result.err = c.compute(s, ctx, key.clue)
}

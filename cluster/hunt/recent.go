package hunt

import (
	"context"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
)

const (
	// recentAge is the maximum age of a cached value, counted from when its
	// fetch began.
	recentAge = time.Second
	// fetchTimeout bounds a fetch, which is independent of any one request.
	fetchTimeout = 10 * time.Second
	// maxFetches bounds the fetches in progress; more are Overloaded.
	maxFetches = 256
	// maxWaiters bounds the requests that wait for a fetch; more are Unavailable.
	// While a partition has no leader, they hold permits that players need.
	maxWaiters = 1024
)

// recent caches the results of reads that fan out to all partitions. It begins
// at most one successful fetch per key every recentAge, however many requests
// arrive, so keys must not contain anything that a client can choose freely.
type recent[K comparable, V any] struct {
	fetches, waiters *admission.Pool

	mu     sync.Mutex
	latest map[K]*fetched[V] // entries are removed after recentAge
}

// fetched is the result of one fetch.
type fetched[V any] struct {
	holder  admission.Holder // of the fetch and its waiters
	began   time.Time
	done    chan struct{} // closed when value and err are set
	expired chan struct{} // closed when it has left the cache
	value   V
	err     error
}

func newRecent[K comparable, V any](rejected func(reason string)) *recent[K, V] {
	return &recent[K, V]{
		fetches: admission.NewPool(admission.PoolConfig{
			Name: "reads of leaderboards, counts or files", Size: maxFetches, Rejected: rejected,
		}),
		waiters: admission.NewPool(admission.PoolConfig{Name: "waiting reads", Size: maxWaiters, Rejected: rejected}),
		latest:  map[K]*fetched[V]{},
	}
}

// get returns a result whose fetch began at most recentAge before the call, and
// whether another request had begun it. A fetch continues when its request is
// canceled, because others may be waiting for it. Errors are not cached.
func (r *recent[K, V]) get(
	ctx context.Context, holder admission.Holder, key K, fetch func(context.Context) (V, error),
) (f *fetched[V], hit bool, err error) {
	r.mu.Lock()
	f = r.latest[key]
	hit = f != nil && time.Since(f.began) < recentAge
	if !hit {
		fetchCtx, release, err := r.fetches.Start(context.WithoutCancel(ctx), holder)
		if err != nil {
			r.mu.Unlock()
			return nil, false, err
		}
		f = &fetched[V]{holder: holder, began: time.Now(), done: make(chan struct{}), expired: make(chan struct{})}
		r.latest[key] = f
		go func(f *fetched[V]) {
			r.run(fetchCtx, key, f, fetch)
			release()
			close(f.done)
		}(f)
	}
	r.mu.Unlock()
	if err := r.wait(ctx, f.holder, f.done); err != nil {
		return nil, hit, err
	}
	return f, hit, f.err
}

// awaitExpiry blocks until the current entry of key, if any, has expired. A get
// that follows returns a result whose fetch began after the call.
func (r *recent[K, V]) awaitExpiry(ctx context.Context, key K) error {
	r.mu.Lock()
	f := r.latest[key]
	r.mu.Unlock()
	if f == nil {
		return nil
	}
	return r.wait(ctx, f.holder, f.expired)
}

func (r *recent[K, V]) wait(ctx context.Context, holder admission.Holder, event <-chan struct{}) error {
	select {
	case <-event:
		return nil
	default:
	}
	ctx, release, err := r.waiters.Start(ctx, holder)
	if err != nil {
		return &fsm.Error{
			Kind: fsm.Unavailable, After: 2 * time.Second, Msg: "the hunt's partitions are slow to respond; try again",
		}
	}
	defer release()
	select {
	case <-event:
		return nil
	case <-ctx.Done():
		return fsm.Errorf(fsm.Unavailable, "the hunt's partitions did not respond in time; try again")
	}
}

func (r *recent[K, V]) run(ctx context.Context, key K, f *fetched[V], fetch func(context.Context) (V, error)) {
	expire := sync.OnceFunc(func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.latest[key] == f {
			delete(r.latest, key)
		}
		close(f.expired)
	})
	time.AfterFunc(recentAge-time.Since(f.began), expire)
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	if f.value, f.err = fetch(ctx); f.err != nil {
		expire()
	}
}

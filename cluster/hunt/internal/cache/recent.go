package cache

import (
	"context"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/fsm"
)

const (
	// MaxAge is the maximum age of a cached value, counted from when its
	// fetch began. NewRecentByKey allows another.
	MaxAge = time.Second
	// minLifetime is how long a value that is sent to another node must still be usable.
	minLifetime = 50 * time.Millisecond
	// FetchTimeout bounds a fetch, which is independent of any one request.
	FetchTimeout = 10 * time.Second
	// maxFetches bounds the fetches in progress; more are Overloaded.
	maxFetches = 256
	// maxWaiters bounds the requests that wait for a fetch; more are Unavailable.
	// While a partition has no leader, they hold permits that players need.
	maxWaiters = 1024
)

// Recent caches the results of reads that fan out to all partitions. It begins
// at most one successful fetch per key every MaxAge, however many requests
// arrive, so keys must not contain anything that a client can choose freely.
type Recent[K comparable, V any] interface {
	// WarmsUp is for fetches that build a state which later fetches only update, such as the rows of a leaderboard. In
	// a very large hunt the first takes longer than FetchTimeout. If it ended then, each retry would begin again. So
	// it goes on while it advances, but its result is Unavailable: a freeze relies on no result being that late.
	// Until it has ended, the errors of that hunt's requests have fsm.ReasonInProgress.
	// WarmsUp must be called before any other method.
	WarmsUp()

	// Get returns a result whose fetch began at most MaxAge before the call, and
	// whether another request had begun it. A fetch continues when its request is
	// canceled, because others may be waiting for it, but ends with its node. Errors are not cached.
	Get(
		ctx context.Context, holder admission.Holder, key K, fetch func(context.Context) (V, error),
	) (f *Fetched[V], hit bool, err error)

	// GetAged is like Get, but counts the age across both caches.
	GetAged(
		ctx context.Context, holder admission.Holder, key K, fetch AgedFetch[V],
	) (f *Fetched[V], hit bool, err error)

	// Next is like GetAged, but waits for a result whose read began after the call.
	Next(
		ctx context.Context, holder admission.Holder, key K, fetch AgedFetch[V],
	) (f *Fetched[V], hit bool, err error)

	// Serve is GetAged for the AgedFetch of another node. It does not return a value that is about to expire, for
	// which that node would ask again at once.
	Serve(
		ctx context.Context, holder admission.Holder, key K, fetch AgedFetch[V],
	) (value V, age time.Duration, _ error)
}

type recent[K comparable, V any] struct {
	start            StartFunc
	maxAge           func(K) time.Duration
	follows          func(K) bool
	fetches, waiters *admission.Pool
	warmUps          *warmUps // nil unless WarmsUp was called

	mu     sync.Mutex
	latest map[K]*Fetched[V] // entries are removed after MaxAge
}

// Fetched is the result of one fetch.
type Fetched[V any] struct {
	holder  admission.Holder // of the fetch and its waiters
	Began   time.Time        // when the read of Value began
	done    chan struct{}    // closed when value and err are set
	expired chan struct{}    // closed when it has left the cache
	Value   V
	err     error
}

// StartFunc runs a task that may outlive its request; see engine.Engine.Go.
type StartFunc func(ctx context.Context, hunt fsm.HuntID, task func(context.Context))

// running reports whether the fetch has no result yet.
func (f *Fetched[V]) running() bool {
	select {
	case <-f.done:
		return false
	default:
		return true
	}
}

// NewRecent returns an empty cache. For rejected, see admission.PoolConfig.
func NewRecent[K comparable, V any](start StartFunc, rejected func(reason string)) Recent[K, V] {
	return NewRecentByKey[K, V](start, rejected, func(K) time.Duration { return MaxAge }, nil)
}

// NewRecentByKey is like NewRecent, but each key has its own maximum age, which takes the place of MaxAge.
//
// follows, which may be nil, selects the keys of views that follow play. For such a view a late result is better than
// none, so its requests share the fetch in progress, however old that is. If fetches take longer than the maximum age,
// a request would otherwise wait for one fetch and then for its own, and time out.
func NewRecentByKey[K comparable, V any](
	start StartFunc, rejected func(reason string), maxAge func(K) time.Duration, follows func(K) bool,
) Recent[K, V] {
	if follows == nil {
		follows = func(K) bool { return false }
	}
	return &recent[K, V]{
		start:   start,
		maxAge:  maxAge,
		follows: follows,
		fetches: admission.NewPool(admission.PoolConfig{
			Name: "reads of leaderboards, counts or files", Size: maxFetches, Rejected: rejected,
		}),
		waiters: admission.NewPool(admission.PoolConfig{Name: "waiting reads", Size: maxWaiters, Rejected: rejected}),
		latest:  map[K]*Fetched[V]{},
	}
}

func (r *recent[K, V]) WarmsUp() { r.warmUps = new(warmUps) }

// AgedFetch is a fetch that may return a value from another cache. age is how long before the call the
// read of that value began, at most. It may be negative, and is less than MaxAge unless the key follows play.
type AgedFetch[V any] func(context.Context) (value V, age time.Duration, err error)

func (r *recent[K, V]) Get(
	ctx context.Context, holder admission.Holder, key K, fetch func(context.Context) (V, error),
) (f *Fetched[V], hit bool, err error) {
	return r.GetAged(ctx, holder, key, func(ctx context.Context) (V, time.Duration, error) {
		value, err := fetch(ctx)
		return value, 0, err
	})
}

func (r *recent[K, V]) GetAged(
	ctx context.Context, holder admission.Holder, key K, fetch AgedFetch[V],
) (f *Fetched[V], hit bool, err error) {
	for called := time.Now(); ; {
		f, hit, err = r.join(ctx, holder, key, fetch)
		if err != nil || !hit || called.Sub(f.Began) < r.maxAge(key) || r.follows(key) {
			return f, hit, err
		}
	}
}

func (r *recent[K, V]) Next(
	ctx context.Context, holder admission.Holder, key K, fetch AgedFetch[V],
) (f *Fetched[V], hit bool, err error) {
	called := time.Now()
	r.mu.Lock()
	f = r.latest[key]
	r.mu.Unlock()
	for {
		if f != nil {
			if err := r.wait(ctx, f.holder, f.expired); err != nil {
				return nil, false, err
			}
		}
		if f, hit, err = r.join(ctx, holder, key, fetch); err != nil || !f.Began.Before(called) {
			return f, hit, err
		}
	}
}

func (r *recent[K, V]) Serve(
	ctx context.Context, holder admission.Holder, key K, fetch AgedFetch[V],
) (value V, age time.Duration, _ error) {
	for called := time.Now(); ; {
		f, hit, err := r.GetAged(ctx, holder, key, fetch)
		if err != nil {
			return value, 0, err
		}

		age = called.Sub(f.Began)
		if hit && age == 0 { // a coarse clock must not make it look as if it began after the call
			age = 1
		}
		if wasSlow := age >= r.maxAge(key) && r.follows(key); wasSlow || age < r.maxAge(key)-minLifetime {
			return f.Value, age, nil
		}

		if err := r.wait(ctx, f.holder, f.expired); err != nil {
			return value, 0, err
		}
	}
}

// join waits for the latest fetch of a key, and begins one if that is too old.
func (r *recent[K, V]) join(
	ctx context.Context, holder admission.Holder, key K, fetch AgedFetch[V],
) (f *Fetched[V], hit bool, err error) {
	r.mu.Lock()
	f = r.latest[key]
	hit = f != nil && (time.Since(f.Began) < r.maxAge(key) || (r.follows(key) && f.running()))
	if !hit {
		// Other requests will share the fetch, so it must outlast this one.
		fetchCtx, release, err := r.fetches.Start(admission.Detach(ctx), holder)
		if err != nil {
			r.mu.Unlock()
			return nil, false, err
		}

		f = &Fetched[V]{holder: holder, Began: time.Now(), done: make(chan struct{}), expired: make(chan struct{})}
		r.latest[key] = f
		begun := f // the caller's variable is overwritten if its wait fails
		r.start(fetchCtx, holder.Hunt, func(ctx context.Context) {
			defer close(begun.done)
			defer release()
			begun.err = engine.ErrPanicked // unless fetch returns
			r.run(ctx, key, begun, fetch)
		})
	}
	r.mu.Unlock()

	if err := r.wait(ctx, f.holder, f.done); err != nil {
		return nil, hit, err
	}
	return f, hit, f.err
}

func (r *recent[K, V]) wait(ctx context.Context, holder admission.Holder, event <-chan struct{}) error {
	select {
	case <-event:
		return nil
	default:
	}

	// Only a request that really has to wait counts against maxWaiters, and not while it waits for its turn again.
	ctx, work := admission.PauseWithin(ctx)
	defer work.Resume()
	ctx, release, err := r.waiters.Start(ctx, holder)
	if err != nil {
		return &fsm.Error{
			Kind: fsm.Unavailable, After: 2 * time.Second, Msg: "the hunt's partitions are slow to respond; try again",
		}
	}
	defer release()

	ctx, cancel := r.warmUps.limitWait(ctx, holder.Hunt)
	defer cancel()
	switch {
	case admission.Await(ctx, event):
		return nil
	case r.warmUps.advance(holder.Hunt):
		return errWarmingUp()
	}
	return fsm.Errorf(fsm.Unavailable, "the hunt's partitions did not respond in time; try again")
}

func (r *recent[K, V]) run(ctx context.Context, key K, f *Fetched[V], fetch AgedFetch[V]) {
	// The entry expires on time even if its fetch is still running, so that a slow fetch does not delay the next.
	expire := sync.OnceFunc(func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.latest[key] == f {
			delete(r.latest, key)
		}
		close(f.expired)
	})
	lifetime := r.maxAge(key)
	if r.follows(key) {
		lifetime = FetchTimeout // until the fetch has ended
	}
	expiry := time.AfterFunc(lifetime-time.Since(f.Began), expire)

	var age time.Duration
	if f.Value, age, f.err = inTime(ctx, r.warmUps, f.holder.Hunt, fetch); f.err != nil {
		expire()
		return
	}

	// A value from another node's cache was already that old, and expires that much sooner.
	r.mu.Lock()
	defer r.mu.Unlock()
	f.Began = f.Began.Add(-age)
	expiry.Reset(r.maxAge(key) - time.Since(f.Began))
}

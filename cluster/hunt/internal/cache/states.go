package cache

import (
	"context"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
)

// Limits of States; see admission.Memory. A value that is dropped starts again as the zero value.
const (
	maxStates     = 16_384
	stateLifetime = 10 * time.Minute // without an update
)

// States holds soft state of hunts that is worth keeping between two reads, with a lock for each value.
//
// For each hunt and K it keeps one value without a cutoff and one with a cutoff, because an organizer can
// freeze a hunt any number of times.
type States[K comparable, V any] interface {
	// Update calls f with the value of a hunt, cutoff and key, after all other calls for that value. f returns
	// the value's new size, also after an error.
	Update(
		ctx context.Context, hunt fsm.Incarnation, cutoff fsm.Time, key K, f func(*V) (bytes int, err error),
	) (err error)

	// Expire drops the values that have not been updated for a while, and those of hunts that do not exist.
	Expire(exists func(fsm.Incarnation) bool)
}

type states[K comparable, V any] struct {
	mu  sync.Mutex // makes finding or adding a value atomic
	lru LRU[stateKey[K], state[K, V]]
}

type stateKey[K comparable] struct {
	hunt   fsm.Incarnation
	frozen bool
	key    K
}

type state[K comparable, V any] struct {
	key    stateKey[K]
	cutoff fsm.Time
	value  *V
	lock   admission.Mutex
	bytes  int
	used   time.Time
}

// NewStates returns an empty set.
func NewStates[K comparable, V any](memory admission.Memory) States[K, V] {
	size := func(s state[K, V]) int { return s.bytes }
	lru := NewLRU[stateKey[K]](memory.Scale(maxStates), memory.Scale(admission.LeaderboardBytes), size)
	return &states[K, V]{lru: lru}
}

func (s *states[K, V]) Update(
	ctx context.Context, hunt fsm.Incarnation, cutoff fsm.Time, key K, f func(*V) (bytes int, err error),
) (err error) {
	k := stateKey[K]{hunt, cutoff != 0, key}
	s.mu.Lock()
	st, ok := s.lru.Get(k)
	if !ok || st.cutoff != cutoff {
		st = state[K, V]{key: k, cutoff: cutoff, value: new(V), lock: admission.NewMutex(), used: time.Now()}
		s.lru.Put(k, st, func(state[K, V]) bool { return false })
	}
	s.mu.Unlock()

	if !st.lock.Lock(ctx) {
		return fsm.Errorf(fsm.Unavailable, "the hunt's partitions did not respond in time; try again")
	}
	defer st.lock.Unlock()

	resetOnPanic(st.value, func() { st.bytes, err = f(st.value) })
	st.used = time.Now()

	// Store the new size, unless another call has meanwhile replaced the value, for example for a new cutoff.
	s.lru.Put(k, st, func(old state[K, V]) bool { return old.value != st.value })
	return err
}

func (s *states[K, V]) Expire(exists func(fsm.Incarnation) bool) {
	expired := map[stateKey[K]]bool{}
	for _, st := range s.lru.Values() {
		if time.Since(st.used) > stateLifetime || !exists(st.key.hunt) {
			expired[st.key] = true
		}
	}
	if len(expired) > 0 {
		s.lru.RemoveFunc(func(key stateKey[K]) bool { return expired[key] })
	}
}

// resetOnPanic calls update. A panic may leave the value half changed, so the next update then starts from zero.
func resetOnPanic[V any](value *V, update func()) {
	returned := false
	defer func() {
		if !returned {
			*value = *new(V)
		}
	}()
	update()
	returned = true
}

package cache

import (
	"context"
	"sync"
	"time"

	"cairn/fsm"
)

// Limits of States. A value that is dropped starts again as the zero value.
const (
	maxStates     = 4096
	maxStateBytes = 512 << 20
	stateLifetime = 10 * time.Minute // without an update
)

// States holds soft state that is worth keeping between two reads, with a lock for each value.
type States[K comparable, V any] struct {
	mu  sync.Mutex // makes finding or adding a value atomic
	lru *LRU[K, state[K, V]]
}

type state[K comparable, V any] struct {
	key   K
	value *V
	lock  chan struct{} // capacity 1
	bytes int
	used  time.Time
}

// NewStates returns an empty set.
func NewStates[K comparable, V any]() *States[K, V] {
	return &States[K, V]{lru: NewLRU[K](maxStates, maxStateBytes, func(s state[K, V]) int { return s.bytes })}
}

// Update calls f with the value of a key, after all other calls for that key. f returns the value's new
// size, also after an error.
func (s *States[K, V]) Update(ctx context.Context, key K, f func(*V) (bytes int, err error)) (err error) {
	s.mu.Lock()
	st, ok := s.lru.Get(key)
	if !ok {
		st = state[K, V]{key: key, value: new(V), lock: make(chan struct{}, 1), used: time.Now()}
		s.put(st)
	}
	s.mu.Unlock()
	select {
	case st.lock <- struct{}{}:
		defer func() { <-st.lock }()
	case <-ctx.Done():
		return fsm.Errorf(fsm.Unavailable, "the hunt's partitions did not respond in time; try again")
	}
	st.bytes, err = f(st.value)
	st.used = time.Now()
	s.put(st)
	return err
}

func (s *States[K, V]) put(st state[K, V]) {
	s.lru.Put(st.key, st, func(old state[K, V]) bool { return old.value != st.value })
}

// Expire drops the values that have not been updated for a while.
func (s *States[K, V]) Expire() {
	expired := map[K]bool{}
	for _, st := range s.lru.Values() {
		if time.Since(st.used) > stateLifetime {
			expired[st.key] = true
		}
	}
	if len(expired) > 0 {
		s.lru.RemoveFunc(func(key K) bool { return expired[key] })
	}
}

package raftgroup

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admit"
)

// TestGathering: what is gathered leaves in one entry: at the tick, with somebody who is not, or when the
// queue is closed. After that the next ones gather again.
func TestGathering(t *testing.T) {
	const crowd = 10 // one each millisecond
	for name, tt := range map[string]struct {
		then func(context.Context, *Queue) error
		took time.Duration
		size int
	}{
		"the tick": {func(context.Context, *Queue) error { return nil }, admit.GatherFor, crowd},
		"a submission": {func(ctx context.Context, q *Queue) error {
			_, err := q.Do(ctx, submit("small"))
			return err
		}, crowd * time.Millisecond, crowd + 1},
		"a read":  {func(ctx context.Context, q *Queue) error { return q.Look(ctx) }, crowd * time.Millisecond, crowd},
		"the end": {func(_ context.Context, q *Queue) error { q.Close(); return nil }, crowd * time.Millisecond, crowd},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := NewPacer()
				s := newQueued(t, p)
				defer s.close(t)
				rounds := 2
				if name == "the end" {
					rounds = 1
				}
				for range rounds {
					time.Sleep(p.untilTick())
					began := time.Now()
					var all sync.WaitGroup
					for range crowd {
						all.Go(func() {
							if _, err := s.q.Do(admit.Gathered(t.Context()), submit("k")); err != nil {
								t.Error(err)
							}
						})
						time.Sleep(time.Millisecond)
					}
					if err := tt.then(t.Context(), s.q); err != nil {
						t.Error(err)
					}
					if all.Wait(); time.Since(began) != tt.took {
						t.Errorf("they took %v, want %v", time.Since(began), tt.took)
					}
				}
				s.ev.Lock()
				defer s.ev.Unlock()
				if got := s.ev.sizes[1:]; !slices.Equal(got, slices.Repeat([]int{tt.size}, rounds)) {
					t.Errorf("entries of %v commands, want %d of %d", got, rounds, tt.size)
				}
			})
		})
	}
}

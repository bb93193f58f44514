package cache

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/fsm"
)

// TestRecentLimits checks the bounds on fetches and waiters. An abandoned fetch
// counts until it ends.
func TestRecentLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rejected []string
		b := NewRecent[string, []byte](start, func(reason string) { rejected = append(rejected, reason) })
		release := make(chan struct{})
		get := func(key string) error {
			ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
			defer cancel()
			_, _, err := b.Get(ctx, admission.Holder{}, key, func(context.Context) ([]byte, error) {
				<-release
				return nil, nil
			})
			return err
		}
		for i := range maxFetches {
			if err := get(strconv.Itoa(i)); fsm.KindOf(err) == fsm.Overloaded {
				t.Fatalf("fetch %d: %v", i, err)
			}
		}
		if err := get("one more"); fsm.KindOf(err) != fsm.Overloaded {
			t.Errorf("one fetch too many: %v", err)
		}
		rejected = nil
		for range maxWaiters {
			go get("0")
		}
		synctest.Wait()
		if err := get("0"); fsm.KindOf(err) != fsm.Unavailable || !slices.Equal(rejected, []string{"queue_full"}) {
			t.Errorf("one waiter too many: %v, %v", err, rejected)
		}
		other := admission.Holder{Tenant: "other"}
		_, _, err := b.Get(t.Context(), other, "other", func(context.Context) ([]byte, error) {
			time.Sleep(time.Microsecond)
			return nil, nil
		})
		if err != nil {
			t.Errorf("another tenant: %v", err)
		}
		close(release)
		synctest.Wait()
		if err := get("after them"); err != nil {
			t.Errorf("after the fetches ended: %v", err)
		}
	})
}

// TestAgeCountsBothCaches lets nodes ask one server at all phases of its cache, through a slow network.
func TestAgeCountsBothCaches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := NewRecent[int, time.Time](start, nil)
		reads := 0
		fetch := func(ctx context.Context) (time.Time, time.Duration, error) {
			time.Sleep(20 * time.Millisecond)
			defer time.Sleep(70 * time.Millisecond)
			return server.Serve(ctx, admission.Holder{}, 0, func(context.Context) (time.Time, time.Duration, error) {
				reads++
				return time.Now(), 0, nil
			})
		}
		const duration = 20 * time.Second
		end := time.Now().Add(duration)
		var clients sync.WaitGroup
		for n := range 5 {
			node := NewRecent[int, time.Time](start, nil)
			for _, pause := range []time.Duration{13, 170, 1310} {
				clients.Go(func() {
					for time.Sleep(time.Duration(n) * 230 * time.Millisecond); time.Now().Before(end); {
						get := node.GetAged
						oldest := time.Now().Add(-MaxAge)
						if pause == 170 {
							get = node.Next
							oldest = time.Now()
						}
						f, _, err := get(t.Context(), admission.Holder{}, 0, fetch)
						if err != nil || f.Value.Before(oldest) {
							t.Errorf("the value is %v too old: %v", oldest.Sub(f.Value), err)
						}
						time.Sleep(pause * time.Millisecond)
					}
				})
			}
		}
		clients.Wait()
		if limit := int(duration/MaxAge) + 3; reads > limit {
			t.Errorf("%d reads, want at most %d", reads, limit)
		}
	})
}

func start(ctx context.Context, _ fsm.HuntID, task func(context.Context)) { go task(ctx) }

// TestSlowFetchesServeFollowers has a node ask a server whose reads take twice the maximum age, one at a time.
func TestSlowFetchesServeFollowers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const maxAge, readTime = 3 * time.Second, 6 * time.Second
		newCache := func() Recent[int, int] {
			return NewRecentByKey[int, int](start, nil,
				func(int) time.Duration { return maxAge }, func(int) bool { return true })
		}
		server, node, busy := newCache(), newCache(), make(chan struct{}, 1)
		fetch := func(ctx context.Context) (int, time.Duration, error) {
			return server.Serve(ctx, admission.Holder{}, 0, func(ctx context.Context) (int, time.Duration, error) {
				busy <- struct{}{}
				defer func() { <-busy }()
				time.Sleep(readTime)
				return 0, 0, ctx.Err()
			})
		}

		var requests sync.WaitGroup
		for range 100 {
			requests.Go(func() {
				began := time.Now()
				_, _, err := node.GetAged(t.Context(), admission.Holder{}, 0, fetch)
				if took := time.Since(began); err != nil || took > readTime {
					t.Errorf("a request has taken %v: %v", took, err)
				}
			})
			time.Sleep(430 * time.Millisecond)
		}
		requests.Wait()
	})
}

// TestLongWarmUpEnds builds a state in five steps of 4 s, which is lost unless all of them are done.
func TestLongWarmUpEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := NewRecent[string, int](start, nil)
		r.WarmsUp()
		built := false
		fetch := func(ctx context.Context) (int, error) {
			for step := 0; !built && delay.Sleep(ctx, 4*time.Second); step++ {
				engine.StepDone(ctx)
				built = step == 4
			}
			return 7, ctx.Err()
		}
		busy := make(chan struct{}, 1)
		once := func(ctx context.Context) (int, error) {
			select {
			case busy <- struct{}{}:
				defer func() { <-busy }()
				return fetch(ctx)
			case <-ctx.Done():
				return 0, ctx.Err()
			}
		}

		for range 2 { // after 7 and 14 s
			_, _, err := r.Get(t.Context(), admission.Holder{}, "k", once)
			if fsm.ReasonOf(err) != fsm.ReasonInProgress {
				t.Errorf("during the warm-up: %v", err)
			}
		}
		if f, _, err := r.Get(t.Context(), admission.Holder{}, "k", once); err != nil || f.Value != 7 {
			t.Errorf("the retry: %v", err)
		}

		// A fetch that is stuck is not in progress.
		stuck := func(ctx context.Context) (int, error) {
			<-ctx.Done()
			return 0, ctx.Err()
		}
		_, _, err := r.Get(t.Context(), admission.Holder{}, "stuck", stuck)
		if err == nil || fsm.ReasonOf(err) != "" {
			t.Errorf("a stuck fetch: %v", err)
		}
		time.Sleep(FetchTimeout)
	})
}

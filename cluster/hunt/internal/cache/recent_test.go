package cache

import (
	"context"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
)

// TestRecentLimits checks the bounds on fetches and waiters. An abandoned fetch
// counts until it ends.
func TestRecentLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rejected []string
		b := NewRecent[string, []byte](func(reason string) { rejected = append(rejected, reason) })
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

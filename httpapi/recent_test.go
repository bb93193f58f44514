package httpapi

import (
	"context"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// TestRecentLimits checks the bounds on fetches and waiters. An abandoned fetch
// counts until it ends.
func TestRecentLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var refused []string
		b := newRecent[string, []byte](func(reason string) { refused = append(refused, reason) })
		land := make(chan struct{})
		ask := func(key string) error {
			ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond) // then it leaves
			defer cancel()
			_, _, err := b.get(ctx, key, func(context.Context) ([]byte, error) {
				<-land
				return nil, nil
			})
			return err
		}
		for i := range maxFetches {
			if err := ask(strconv.Itoa(i)); fsm.KindOf(err) == fsm.Overloaded {
				t.Fatalf("page %d: %v", i, err)
			}
		}
		if err := ask("one more"); fsm.KindOf(err) != fsm.Overloaded {
			t.Errorf("one more: %v", err)
		}
		refused = nil
		for range maxWaiters {
			go ask("0") // each for a while, of those that are made
		}
		synctest.Wait()
		if err := ask("0"); fsm.KindOf(err) != fsm.Unavailable || !slices.Equal(refused, []string{"queue_full"}) {
			t.Errorf("one more who waits: %v, %v", err, refused)
		}
		close(land)
		synctest.Wait()
		if err := ask("after them"); err != nil {
			t.Errorf("after them: %v", err)
		}
	})
}

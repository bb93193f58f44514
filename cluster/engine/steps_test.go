package engine_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/engine"
	"cairn/fsm"
)

// slowPartition takes 4 s for each query. They fail from the number failFrom on.
func slowPartition(failFrom int) engine.ReadFunc {
	queries := 0
	return func([]byte) ([]byte, engine.Staleness, error) {
		time.Sleep(4 * time.Second)
		if queries++; queries >= failFrom {
			return nil, 0, fsm.Errorf(fsm.Unavailable, "no leader")
		}
		return nil, 0, nil
	}
}

func TestScanTimesOutOnlyWhenItStops(t *testing.T) {
	for _, c := range []struct {
		name     string
		failFrom int
		want     time.Duration
	}{
		{"no query succeeds", 1, 10 * time.Second},
		{"five succeed", 6, 30 * time.Second},
		{"it never ends", 1000, time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			steps, cancel := engine.WithStepTimeout(t.Context(), 10*time.Second, time.Minute)
			defer cancel()
			ctx, cancel := context.WithCancel(steps)
			defer cancel()
			ended := make(chan time.Time, 1)
			context.AfterFunc(ctx, func() { ended <- time.Now() })

			for read := engine.CountSteps(ctx, slowPartition(c.failFrom)); ctx.Err() == nil; {
				_, _, _ = read(nil)
			}

			err := ctx.Err()
			end := <-ended
			deadline, _ := ctx.Deadline()
			if end.Sub(began) != c.want || !deadline.Equal(end) || !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%s: %v after %v, with a deadline of %v", c.name, err, end.Sub(began), deadline.Sub(began))
			}
		})
	}
}

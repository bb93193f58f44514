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

// slowPartition is an engine with one partition, whose queries take 4 s each. They fail from the number failFrom on.
type slowPartition struct {
	engine.Engine
	failFrom int
}

func (p slowPartition) Scatter(
	_ context.Context, _ fsm.HuntRef, _ engine.Consistency, each func(fsm.Range, engine.ReadFunc) error,
) error {
	queries := 0
	return each(fsm.Range{}, func([]byte) ([]byte, engine.Staleness, error) {
		time.Sleep(4 * time.Second)
		if queries++; queries >= p.failFrom {
			return nil, 0, fsm.Errorf(fsm.Unavailable, "no leader")
		}
		return nil, 0, nil
	})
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

			scan := func(read engine.ReadFunc) (any, error) {
				for ctx.Err() == nil {
					_, _, _ = read(nil)
				}
				return nil, ctx.Err()
			}
			_, _, err := engine.Gather(ctx, slowPartition{failFrom: c.failFrom}, fsm.HuntRef{}, engine.Default, scan)

			end := <-ended
			deadline, _ := ctx.Deadline()
			if end.Sub(began) != c.want || !deadline.Equal(end) || !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%s: %v after %v, with a deadline of %v", c.name, err, end.Sub(began), deadline.Sub(began))
			}
		})
	}
}

package cache

import (
	"context"
	"sync"
	"time"

	"cairn/cluster/engine"
	"cairn/fsm"
)

const (
	// maxWarmUp bounds a fetch that goes on beyond FetchTimeout.
	maxWarmUp = 10 * time.Minute
	// warmUpWait is how long a request waits for such a fetch. It is shorter than FetchTimeout, so that a caller on
	// another node learns the cause before its own fetch ends.
	warmUpWait = 7 * time.Second
)

// warmUps are the running fetches of a cache; see Recent.WarmsUp. A nil value has none.
type warmUps struct {
	hunts sync.Map // a fsm.HuntID by the context of its fetch
}

// advance reports whether a fetch of a hunt takes several steps, and is still getting on.
func (w *warmUps) advance(hunt fsm.HuntID) bool {
	if w == nil {
		return false
	}
	for ctx, id := range w.hunts.Range {
		if id == hunt && engine.Advances(ctx.(context.Context)) {
			return true
		}
	}
	return false
}

// limitWait returns a context that ends after warmUpWait, if a fetch of the hunt advances then.
func (w *warmUps) limitWait(ctx context.Context, hunt fsm.HuntID) (context.Context, context.CancelFunc) {
	if w == nil {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	timer := time.AfterFunc(warmUpWait, func() {
		if w.advance(hunt) {
			cancel()
		}
	})
	return ctx, func() {
		timer.Stop()
		cancel()
	}
}

// inTime applies FetchTimeout to a fetch, or unless w is nil to each of its steps.
func inTime[V any](
	ctx context.Context, w *warmUps, hunt fsm.HuntID, fetch AgedFetch[V],
) (none V, _ time.Duration, _ error) {
	if w == nil {
		ctx, cancel := context.WithTimeout(ctx, FetchTimeout)
		defer cancel()
		return fetch(ctx)
	}

	began := time.Now()
	ctx, cancel := engine.WithStepTimeout(ctx, FetchTimeout, maxWarmUp)
	defer cancel()
	w.hunts.Store(ctx, hunt)
	defer w.hunts.Delete(ctx)

	value, age, err := fetch(ctx)
	if err == nil && time.Since(began) > FetchTimeout {
		return none, 0, errWarmingUp()
	}
	return value, age, err
}

func errWarmingUp() error {
	return &fsm.Error{
		Kind: fsm.Unavailable, Reason: fsm.ReasonInProgress, After: time.Second,
		Msg: "the leaderboard of this large hunt is still being built; try again",
	}
}

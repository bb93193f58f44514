package replica

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/rpc"
)

// slowQueries holds up each query that has a body until finish is closed.
type slowQueries struct {
	engine.Hooks
	started atomic.Int64
	finish  chan struct{}
}

func (h *slowQueries) Query(_ context.Context, _ engine.ViewFunc, query []byte) ([]byte, error) {
	if query != nil {
		h.started.Add(1)
		<-h.finish
	}
	return nil, nil
}

// TestSlowQueriesTakeTurns starts more queries of one tenant than there are cores, and holds them up.
func TestSlowQueriesTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const cores, queries = 4, 12
		hooks := &slowQueries{finish: make(chan struct{})}
		r := &Replica{
			machine: new(Machine),
			meta:    meta.New(t.Context(), meta.Config{Router: rpc.NewRouter(t.Context(), rpc.Config{})}),
			hooks:   hooks,
			turns:   admission.NewTurns(cores, nil),
		}
		for range queries {
			go func() { _, _ = r.evaluate(t.Context(), &queryRequest{Body: []byte("report")}) }()
		}

		synctest.Wait()
		if hooks.started.Load() != cores-1 {
			t.Errorf("%d queries are being evaluated, on %d cores", hooks.started.Load(), cores)
		}
		began := time.Now()
		if _, err := r.evaluate(t.Context(), &queryRequest{Team: "red"}); err != nil || time.Since(began) != 0 {
			t.Errorf("a team's query has waited for %v: %v", time.Since(began), err)
		}

		close(hooks.finish)
		synctest.Wait()
		if hooks.started.Load() != queries {
			t.Errorf("%d of %d queries were evaluated", hooks.started.Load(), queries)
		}
	})
}

package leader

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/hunttest"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/fsm/audit"
)

// TestInstallWaits checks that a request waits for another request's install no
// longer than its own deadline.
func TestInstallWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := hunttest.NewBareEngine()
		log := slog.New(slog.DiscardHandler)
		cache := compiled.NewCache(e, log, 0)
		edit := editor.New(e, cache, worker.NewPool(worker.Config{}), nil, false)
		created, _, err := edit.Create(t.Context(), audit.Act{}, []byte(`{"id":"h"}`))
		if err != nil {
			t.Fatal(err)
		}
		h := created.Hunt

		in := NewInstaller(e, cache, log)
		r, sem := e.Replicas()[0], make(chan struct{}, 1)
		in.installing.Store(r.ID(), sem)
		sem <- struct{}{}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start := time.Now()
		if err := in.Install(ctx, r, h); fsm.KindOf(err) != fsm.Unavailable || time.Since(start) != time.Second {
			t.Errorf("got %v after %v, want Unavailable at the deadline", err, time.Since(start))
		}
		<-sem
		if err := in.Install(t.Context(), r, h); err != nil || installedVersion(r, h.Hunt) != 1 {
			t.Errorf("after the other install: %v", err)
		}
	})
}

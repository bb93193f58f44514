package engine

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"cairn/cluster/internal/rpc"
)

func brokenTask() error { panic("broken") }

func TestPanicInGroupReachesContain(t *testing.T) {
	var logged bytes.Buffer
	err := Contain(slog.New(slog.NewTextHandler(&logged, nil)), "owls", func() error {
		g, ctx := NewGroup(t.Context())
		g.Go(brokenTask)
		<-ctx.Done()
		_ = g.Wait()
		return nil
	})

	if !errors.Is(err, ErrPanicked) {
		t.Errorf("the error is %v", err)
	}
	for _, want := range []string{"hunt=owls", "err=broken", "brokenTask"} {
		if !strings.Contains(logged.String(), want) {
			t.Errorf("the log lacks %q: %s", want, &logged)
		}
	}
}

func TestPanicOfEngineIsNotContained(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("the panic was contained")
		}
	}()

	log := slog.New(slog.DiscardHandler)
	Completes(log, "", func() {
		Completes(log, "", func() { _ = (*rpc.History)(nil).Timeout() })
	})
}

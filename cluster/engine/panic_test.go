package engine

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/internal/rpc"
)

func brokenTask() error { panic("broken") }

func TestPanicInGroupReachesContain(t *testing.T) {
	var logged bytes.Buffer
	err := Contain(slog.New(slog.NewTextHandler(&logged, nil)), "owls", func() error {
		g, ctx := NewGroup(t.Context())
		g.Go(ctx, brokenTask)
		<-ctx.Done()
		_ = g.Wait(ctx)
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

func TestTasksOfGroupTakeTurns(t *testing.T) {
	for _, limit := range []int{-1, 2} { // at its limit, Go waits too, and must not keep a turn meanwhile
		synctest.Test(t, func(t *testing.T) {
			const tasks, turns = 12, 3 // staff cannot have the last of the tenant's four turns
			staff := admission.Party{Holder: admission.Holder{Tenant: "ada"}, Kind: admission.Staff}
			var running atomic.Int64
			task := func() error {
				defer running.Add(-1)
				if n := running.Add(1); n > turns {
					t.Errorf("%d tasks are running", n)
				}
				time.Sleep(time.Second) // it stands for computing
				return nil
			}

			cores, want := turns+1, tasks/turns*time.Second
			if limit > 0 {
				cores, want = limit+1, tasks/time.Duration(limit)*time.Second
			}

			began := time.Now()
			err := admission.NewTurns(cores, nil).Do(t.Context(), staff, nil, func(ctx context.Context) error {
				var g Group
				g.SetLimit(limit)
				for range tasks {
					g.Go(ctx, task)
				}
				return g.Wait(ctx)
			})

			// It would take longer if the caller kept its own turn while it waits.
			if took := time.Since(began); err != nil || took != want {
				t.Errorf("with a limit of %d, the tasks took %v, want %v: %v", limit, took, want, err)
			}
		})
	}
}

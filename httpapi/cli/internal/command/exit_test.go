package command

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestExitCodes pins the exit code of every error kind.
func TestExitCodes(t *testing.T) {
	want := map[fsm.Kind]int{
		fsm.Internal: 1, fsm.Invalid: 1, fsm.TooLarge: 1, fsm.KeyReused: 1,
		fsm.NotFound:        3,
		fsm.Unauthenticated: 4, fsm.Forbidden: 4, fsm.ClueLocked: 4, fsm.Conflict: 4,
		fsm.HuntNotOpen: 4, fsm.HuntPaused: 4, fsm.HuntOver: 4, fsm.AttemptsExhausted: 4,
		fsm.PreconditionFailed: 4, fsm.PreconditionRequired: 4, fsm.Cooldown: 4, game.HintNotAvailable: 4,
		fsm.RateLimited: 4,
		fsm.PoorFix:     4, fsm.NotThere: 4, fsm.NotArrived: 4, game.NotEnoughKeys: 4,
		game.SkipNotAvailable: 4, fsm.ClueClosed: 4, game.WouldFinish: 4, fsm.BudgetExceeded: 4, game.NameTaken: 4,
		fsm.Overloaded: 5, fsm.Unavailable: 5,
		fsm.OutcomeUnknown: 6,
		fsm.Stale:          1, fsm.NotLeader: 1, fsm.Moved: 1, // never leave the cluster
	}
	for _, kind := range fsm.Kinds() {
		code, ok := want[kind]
		if !ok {
			t.Errorf("no exit code is known for kind %v", kind)
		}
		if got := ExitCode(fmt.Errorf("wrapped: %w", fsm.Errorf(kind, "x"))); got != code {
			t.Errorf("kind %v exits %d, want %d", kind, got, code)
		}
	}
	for _, tt := range []struct {
		err  error
		want int
	}{
		{nil, 0},
		{errors.New("anything"), 1},
		{Usagef("no"), 2},
		{fmt.Errorf("wrapped: %w", Usagef("no")), 2},
		{context.DeadlineExceeded, 6},
	} {
		if got := ExitCode(tt.err); got != tt.want {
			t.Errorf("%v exits %d, want %d", tt.err, got, tt.want)
		}
	}
}

// TestUnreachable checks that an unreachable node gives exit code 5.
func TestUnreachable(t *testing.T) {
	c, err := client.New([]string{"http://127.0.0.1:1"}, "")
	if err != nil {
		t.Fatal(err)
	}
	c.Attempts = 1
	_, err = client.Call(t.Context(), c, rest.DeleteHunt, rest.HuntPath{Hunt: "h"}, nil)
	if code := ExitCode(err); code != ExitUnavailable {
		t.Errorf("%v exits %d, want %d", err, code, ExitUnavailable)
	}
}

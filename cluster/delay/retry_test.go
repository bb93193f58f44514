package delay

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestRetry(t *testing.T) {
	busy := errors.New("busy")
	isBusy := func(err error) bool { return errors.Is(err, busy) }
	growing := func(attempt int, _ error) time.Duration { return time.Duration(attempt+1) * time.Second }

	// The first attempt takes a minute, and the context ends 20 s later.
	// The others begin 1, 3, 6, 10 and 15 s after it.
	for _, tt := range []struct {
		name      string
		policy    Policy
		failures  int   // attempts that return busy
		then      error // what the next one returns
		want      error
		wantCalls int
	}{
		{"success", Policy{If: isBusy}, 0, nil, nil, 1},
		{"success after failures", Policy{If: isBusy}, 30, nil, nil, 31},
		{"another error", Policy{If: isBusy}, 2, io.EOF, io.EOF, 3},
		{"out of attempts", Policy{If: isBusy, Attempts: 3}, 9, nil, busy, 3},
		{"out of time", Policy{If: isBusy, For: 5 * time.Second, Pause: growing}, 9, nil, busy, 4},
		{"the context ends", Policy{If: isBusy, Pause: growing}, 9, nil, busy, 6},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 80*time.Second)
			defer cancel()

			calls := 0
			err := Retry(ctx, tt.policy, func() error {
				if calls++; calls == 1 {
					time.Sleep(time.Minute)
				}
				if calls <= tt.failures {
					return busy
				}
				return tt.then
			})
			if !errors.Is(err, tt.want) || calls != tt.wantCalls {
				t.Errorf("%s: got %v after %d calls, want %v after %d", tt.name, err, calls, tt.want, tt.wantCalls)
			}
		})
	}
}

package delay

import (
	"context"
	"time"
)

// Policy says which failures Retry repeats, and for how long.
type Policy struct {
	// If reports whether another attempt may succeed after an error, which is never nil.
	If func(error) bool
	// Attempts limits the number of attempts. Zero is no limit.
	Attempts int
	// For limits the time in which attempts are repeated. Zero is no limit. It counts from the first failure, because
	// a transfer over a slow link may have made progress for much longer before that. It interrupts no attempt.
	For time.Duration
	// Pause returns the delay after an attempt, counted from 0, has failed. Without it, Retry waits as Backoff does.
	Pause func(attempt int, err error) time.Duration
}

// Retry calls try until it succeeds, the policy gives up or ctx ends. It calls try at least once, and returns the
// result of the last call.
func Retry(ctx context.Context, p Policy, try func() error) error {
	var failingSince time.Time
	for attempt := 0; ; attempt++ {
		err := try()
		if err == nil || !p.If(err) || attempt+1 == p.Attempts {
			return err
		}

		if attempt == 0 {
			failingSince = time.Now()
		}
		if p.For > 0 && time.Since(failingSince) >= p.For {
			return err
		}

		pause := backoff(attempt)
		if p.Pause != nil {
			pause = p.Pause(attempt, err)
		}
		if !Sleep(ctx, pause) {
			return err
		}
	}
}

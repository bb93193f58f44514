package clustertest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"cairn/cluster/delay"
)

// script is a sequence of changes to a hunt that has no other client.
type script []scriptStep

// scriptStep is one request of a script. prepare runs once, and call until it succeeds.
type scriptStep struct {
	name    string
	prepare func() // may be nil
	call    func(ctx context.Context, node int, key string) error
}

// play retries each step on random nodes until it is acknowledged, and then calls after with its name. It returns
// an error if ctx ends first. A step's idempotency key is its position.
func (s script) play(ctx context.Context, nodes func() int, timeout time.Duration, after func(step string)) error {
	for i, step := range s {
		if step.prepare != nil {
			step.prepare()
		}

		for {
			call, cancel := context.WithTimeout(ctx, timeout)
			err := step.call(call, rand.IntN(nodes()), strconv.Itoa(i))
			cancel()
			if err == nil {
				break
			}
			if !delay.Sleep(ctx, timeout/32) {
				return fmt.Errorf("step %d, %s: %w", i, step.name, err)
			}
		}

		after(step.name)
	}
	return nil
}

// pace returns a function for play that spreads the steps evenly over d. It catches up after a delay.
func (s script) pace(ctx context.Context, d time.Duration) func(step string) {
	pause := d / time.Duration(len(s))
	next := time.Now()
	return func(string) {
		next = next.Add(pause)
		delay.Sleep(ctx, time.Until(next))
	}
}

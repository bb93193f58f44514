package jepsen

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"cairn/fsm"
)

// teammates is the number of players who start their team's clock at the same time.
const teammates = 3

// beforeStart is not repeatable, because a delayed attempt would be accepted after the start.
var beforeStart = task{
	"an answer before the team's start", func(ctx context.Context, o Admin, node int, c *lifecycle) (string, error) {
		return describe(o.SubmitAs(ctx, node, c.hunt, c.team, right, "early"))
	}, "hunt_not_open", false,
}

// startTask starts the team's clock from several phones at once, each through another node and with its own idempotency
// key. The task is done once any request is acknowledged, provided that no request is rejected.
func startTask(key string) task {
	return task{"start the clock", func(ctx context.Context, o Admin, node int, c *lifecycle) (string, error) {
		var times [teammates]fsm.Time
		var errs [teammates]error
		var all sync.WaitGroup
		for i := range teammates {
			all.Go(func() {
				times[i], errs[i] = o.StartAs(ctx, (node+i)%o.Nodes(), c.hunt, c.team, fmt.Sprint(key, i))
			})
		}
		all.Wait()

		result := errs[0]
		for i, err := range errs {
			if outcome, _ := OutcomeOf(err); outcome == Rejected || outcome == Unexpected {
				return "", err
			}
			if err == nil {
				c.starts = append(c.starts, times[i])
				result = nil
			}
		}
		return done, result
	}, done, true}
}

// startedOnce requires that the timeline has one start, and that every response reported its time.
var startedOnce = task{"the team's starts", func(ctx context.Context, o Admin, node int, c *lifecycle) (string, error) {
	recorded, err := o.Starts(ctx, node, c.hunt)
	if len(recorded) != 1 || slices.ContainsFunc(c.starts, func(at fsm.Time) bool { return at != recorded[0] }) {
		return fmt.Sprintf("recorded %v, acknowledged %v", recorded, c.starts), err
	}
	return "once", err
}, "once", true}

package jepsen

import (
	"context"
	"fmt"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// SlowClockError is how far all clocks are behind during the fault that Periods belongs to.
	SlowClockError = 365 * 24 * time.Hour

	// periodsDocument keeps personal data for as long as the trash keeps a hunt.
	periodsDocument = `{"id": %q, "privacy": {"retain": "7d"}, "clues": [{"id": "a", "answers": ["x"]}]}`
	// periodTolerance exceeds the error of a clock under any other fault.
	periodTolerance = 3 * time.Hour
)

// Periods is the workload of a slow clock. It begins the periods that end with a deletion: it plays in a hunt with
// privacy.retain, and moves another hunt to the trash. Once the clocks are correct, each period must have its full
// length. A run is too short for a period to end, so Check compares the dates that the API announces.
//
// The zero value is ready, and it is safe for concurrent use.
type Periods struct {
	mu     sync.Mutex
	rounds int
	begun  []period
}

// period is a period whose beginning was acknowledged.
type period struct {
	hunt    fsm.HuntID
	inTrash bool
	after   time.Time // it began after this true time
}

// Begin creates two hunts, calls setClocksBack, and begins a period in each hunt. It returns an error if ctx ends
// first, which other faults may cause. timeout applies to each call.
func (p *Periods) Begin(ctx context.Context, c *Client, timeout time.Duration, setClocksBack func()) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rounds++
	played := period{fsm.HuntID(fmt.Sprint("retained-", p.rounds)), false, time.Now()}
	trashed := period{fsm.HuntID(fmt.Sprint("trashed-", p.rounds)), true, time.Now()}
	team := rest.TeamPath{Hunt: played.hunt, Team: "owls"}

	steps := script{
		c.createStep(fmt.Sprintf(periodsDocument, played.hunt)),
		c.createStep(fmt.Sprintf(periodsDocument, trashed.hunt)),
		{"trash", setClocksBack, func(ctx context.Context, node int, _ string) error {
			return onlyErr(client.Call(ctx, c.asAdmin(node), rest.TrashHunt, rest.HuntPath{Hunt: trashed.hunt}, nil))
		}},
		c.registerStep(team.Hunt, rest.NewTeam{ID: team.Team}),
		{"guess", nil, func(ctx context.Context, node int, key string) error {
			guess := rest.NewSubmission{Clue: "a", Answer: "x", Player: "Ada"}
			return onlyErr(client.Call(ctx, c.asAdmin(node), rest.SubmitGuess, team, guess, client.WithKey(key)))
		}},
	}
	err := steps.play(ctx, c.Nodes, timeout, func(string) {})
	if err == nil {
		p.begun = append(p.begun, played, trashed)
	}
	return err
}

// Check returns an error unless all periods have their full length before ctx ends. It must retry, because a node
// ignores the correction of its clock for some seconds.
func (p *Periods) Check(ctx context.Context, c *Client, timeout time.Duration) error {
	p.mu.Lock()
	defer p.mu.Unlock()

	var steps script
	for _, begun := range p.begun {
		check := func(ctx context.Context, node int, _ string) error {
			end, err := begun.fixedEnd(ctx, c.asAdmin(node))
			if err == nil && end.Std().Sub(begun.after) < catalog.TrashPeriod-periodTolerance {
				return fmt.Errorf("it began after %v, and ends at %v", fsm.TimeOf(begun.after), end)
			}
			return err
		}
		steps = append(steps, scriptStep{"the period of " + string(begun.hunt), nil, check})
	}
	return steps.play(ctx, c.Nodes, timeout, func(string) {})
}

// fixedEnd returns the end of the period, or an error if the period is still suspended. A suspended period always has
// its full length ahead of it, because its end moves with the clock. Only the end after its restart can be too early.
func (p period) fixedEnd(ctx context.Context, admin *client.Client) (fsm.Time, error) {
	first, err := p.end(ctx, admin)
	if err != nil {
		return 0, err
	}

	delay.Sleep(ctx, 10*time.Millisecond)
	second, err := p.end(ctx, admin)
	if err == nil && second != first {
		return 0, fmt.Errorf("it is still suspended: its end has moved from %v to %v", first, second)
	}
	return second, err
}

// end returns the announced end of the period. Once the data is deleted, it returns 0 or NotFound.
func (p period) end(ctx context.Context, admin *client.Client) (fsm.Time, error) {
	if p.inTrash { // repeating the request has no effect
		hunt, err := client.Call(ctx, admin, rest.TrashHunt, rest.HuntPath{Hunt: p.hunt}, nil)
		if err != nil {
			return 0, err
		}
		return hunt.DeleteAt, nil
	}

	retention, err := client.Call(ctx, admin, rest.GetRetention, rest.RetentionParams{Hunt: p.hunt}, nil)
	if err != nil {
		return 0, err
	}
	return retention.First, nil
}

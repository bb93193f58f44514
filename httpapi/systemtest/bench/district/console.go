package district

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// ConsoleEvent is the name in Report.Done of an event that tells a console of a team's move.
const ConsoleEvent = "event of a console"

// console is a tab that shows the grid of a hunt's live page. It follows the named files in httpapi/web/src.
type console struct {
	day     *Day
	client  *client.Client
	hunt    fsm.HuntID
	queries []*query
}

// query is a read that the console repeats (data/query.ts).
type query struct {
	operation *rest.Operation
	params    any
	on        []string      // the types of the events after which it is read at once
	spacing   time.Duration // the least time between two reads
	interval  time.Duration // the time until it is read after any other event; 0 for never

	wake     chan struct{}
	doubtful atomic.Bool // any event has arrived since the last read began
}

func newConsole(day *Day, via *client.Client, hunt fsm.HuntID) *console {
	onEdit := []string{rest.EventHunt}
	queries := []*query{
		{ // admin/data/hunt.ts
			operation: rest.GetHunt.Operation,
			params:    rest.HuntPath{Hunt: hunt},
			on:        onEdit,
			spacing:   200 * time.Millisecond,
		},
		{ // admin/frame/OpenItems.tsx
			operation: rest.ListInbox.Operation,
			params:    rest.InboxParams{Hunt: hunt, PageSize: 1},
			on:        []string{rest.EventInbox},
			spacing:   time.Second,
		},
		{ // admin/frame/Storage.tsx
			operation: rest.GetBudget.Operation,
			params:    rest.HuntRead{Hunt: hunt},
			on:        onEdit,
			spacing:   time.Second,
			interval:  time.Minute,
		},
		{ // admin/repair/TimeWarning.tsx
			operation: rest.GetHuntTime.Operation,
			params:    rest.HuntPath{Hunt: hunt},
			on:        onEdit,
			spacing:   2 * time.Second,
			interval:  time.Minute,
		},
		{ // admin/live/progress.tsx, for up to 2,000 teams
			operation: rest.GetProgress.Operation,
			params:    rest.ProgressParams{Hunt: hunt, Limit: 50},
			on:        []string{rest.EventHunt, rest.EventProgress},
			spacing:   1500 * time.Millisecond,
		},
		{ // the divisions, in the same file
			operation: rest.GetLeaderboard.Operation,
			params:    rest.LeaderboardParams{Hunt: hunt, PageSize: 1},
			spacing:   500 * time.Millisecond,
		},
		{ // admin/results/LatePlay.tsx
			operation: rest.GetLatePlay.Operation,
			params:    rest.HuntPath{Hunt: hunt},
			on:        onEdit,
			spacing:   500 * time.Millisecond,
			interval:  time.Minute,
		},
	}
	for _, q := range queries {
		q.wake = make(chan struct{}, 1)
	}
	return &console{day: day, client: via, hunt: hunt, queries: queries}
}

// run follows the hunt's events and keeps the queries current, until ctx ends.
func (c *console) run(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	for _, q := range c.queries {
		watching.Go(func() { c.watch(ctx, q) })
	}

	for ctx.Err() == nil {
		c.day.count(ctx, "stream of a console", c.client.StreamEvents(ctx, c.hunt, "", c.handle))
		delay.Sleep(ctx, time.Second)
	}
}

func (c *console) handle(event client.ServerEvent) error {
	switch event.Type {
	case rest.EventReset:
		c.refresh()
	case rest.EventProgress:
		c.day.count(context.Background(), ConsoleEvent, nil)
	}

	// The grid takes a wrong guess from its event.
	wrongGuess := event.Type == rest.EventProgress && bytes.Contains(event.Data, []byte(`"clue":`))
	for _, q := range c.queries {
		q.doubtful.Store(true)
		if slices.Contains(q.on, event.Type) && !wrongGuess {
			q.readSoon()
		}
	}
	return nil
}

// refresh repeats all queries, as the console does after each of its own changes.
func (c *console) refresh() {
	for _, q := range c.queries {
		q.readSoon()
	}
}

func (q *query) readSoon() {
	select {
	case q.wake <- struct{}{}:
	default: // a read is due already
	}
}

func (c *console) watch(ctx context.Context, q *query) {
	for ctx.Err() == nil {
		q.doubtful.Store(false)
		var ignored struct{} // decoding would take CPU time from the nodes
		c.day.count(ctx, "read of a console", c.client.Do(ctx, q.operation, q.params, nil, &ignored))
		delay.Sleep(ctx, q.spacing)
		q.awaitChange(ctx)
	}
}

func (q *query) awaitChange(ctx context.Context) {
	for {
		select {
		case <-time.After(cmp.Or(q.interval, math.MaxInt64)):
			if !q.doubtful.Load() {
				continue
			}
		case <-q.wake:
		case <-ctx.Done():
		}
		return
	}
}

package district

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json/v2"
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

// console is a tab that shows the grid of a hunt's live page. It follows the named files in httpapi/web/src.
type console struct {
	day     *Day
	client  *client.Client
	hunt    fsm.HuntID
	queries []*query
	close   func() // ends run

	// What the tab shows includes all play until these times.
	gridAt, leaderboardAt atomic.Pointer[time.Time]
}

// Ages say how old the state is that a console shows. They have a meaning only while its hunt's teams keep scoring.
type Ages struct {
	Grid        time.Duration // since the last successful read of the teams' progress began
	Leaderboard time.Duration // since the newest event that the last leaderboard on the stream has counted
}

// Max returns the higher of each age.
func (a Ages) Max(b Ages) Ages { return Ages{max(a.Grid, b.Grid), max(a.Leaderboard, b.Leaderboard)} }

func (c *console) ages() Ages {
	return Ages{Grid: time.Since(*c.gridAt.Load()), Leaderboard: time.Since(*c.leaderboardAt.Load())}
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
	c := &console{day: day, client: via, hunt: hunt, queries: queries}
	c.resetAges()
	return c
}

// resetAges is called when play begins. Until then, even an old read is current.
func (c *console) resetAges() {
	c.gridAt.Store(new(time.Now()))
	c.leaderboardAt.Store(new(time.Now()))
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
	types := []string{event.Type}
	switch event.Type {
	case rest.EventReset: // data/stream.ts
		var reset rest.ResetEvent
		if err := json.Unmarshal(event.Data, &reset); err != nil {
			return err
		}
		if types = reset.Types; types == nil {
			c.refresh()
		}
	case rest.EventLeaderboard:
		var board struct {
			AsOf time.Time `json:"as_of"`
		}
		if err := json.Unmarshal(event.Data, &board); err != nil {
			return err
		}
		if board.AsOf.After(*c.leaderboardAt.Load()) {
			c.leaderboardAt.Store(&board.AsOf)
		}
	}

	// The grid takes a wrong guess from its event.
	wrongGuess := event.Type == rest.EventProgress && bytes.Contains(event.Data, []byte(`"clue":`))
	for _, q := range c.queries {
		q.doubtful.Store(true)
		follows := func(kind string) bool { return slices.Contains(q.on, kind) }
		if slices.ContainsFunc(types, follows) && !wrongGuess {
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
		began := time.Now()
		err := c.client.Do(ctx, q.operation, q.params, nil, &ignored)
		c.day.count(ctx, "read of a console", err)
		pause := q.spacing
		if q.operation == rest.GetProgress.Operation {
			pause -= time.Since(began)
			if err == nil {
				c.gridAt.Store(&began)
			}
		}
		delay.Sleep(ctx, pause)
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

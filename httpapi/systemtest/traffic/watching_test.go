//go:build full

package traffic

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/live"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	watchedTeams = fsm.HomeTeams + 200
	watchedFor   = 12 * time.Second

	// The limits of a node's work in a second. They are the same for both rates of guesses and both sizes.
	maxWatchCalls   = 120
	maxWatchChanges = live.MaxStaffEvents
	maxWatchServed  = 12 // on the large cluster, whose aggregator would serve over 30 without relays

	maxShownAge = 5 * time.Second
)

// TestWatchingIsBounded plays a hunt at two rates on clusters of two sizes, while one node serves its console, and
// every node a big screen with the graph. No node may do more than a fixed amount of work for that, and all views must
// stay current.
func TestWatchingIsBounded(t *testing.T) {
	for _, nodes := range []int{smallCluster, largeCluster} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, nodes)
				for _, rate := range []int{400, 1000} {
					h := s.newWatchedHunt(fmt.Sprint("town-", rate), watchedTeams)
					h.checkWork(rate)
					h.checkDefaultReads()
					h.close()
				}

				if nodes != smallCluster {
					return
				}

				// Hidden play changes no public row, so the screens' nodes keep waiting for a change.
				frozen := s.newWatchedHunt("frozen", watchedTeams)
				_, err := client.Call(t.Context(), frozen.admin, rest.FreezeHunt, frozen.path, rest.Freeze{})
				s.check(err)
				frozen.frozen = true
				frozen.checkWork(1000)
				frozen.close()
			})
		})
	}
}

// TestGridCostsOneBarrier requires that the two passes of a report of progress share each partition's read barrier.
func TestGridCostsOneBarrier(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const nodes = 4
		h := newSim(t, nodes).newWatchedHunt("town", watchedTeams)
		h.close()
		before := h.barriers()
		_, err := client.Call(t.Context(), h.admin, rest.GetProgress, rest.ProgressParams{Hunt: "town", Limit: 50}, nil)
		if got := h.barriers() - before; err != nil || got != nodes {
			t.Errorf("%d barriers on %d partitions: %v", got, nodes, err)
		}
	})
}

// TestGridReadsManyPartitionsOnce also requires the rows that a report with all teams has.
func TestGridReadsManyPartitionsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const nodes, limit = 17, fsm.HomeTeams + 8
		s := newSim(t, nodes)
		h := s.newSpreadHunt("town", s.tokens.AdminToken, fsm.HomeTeams)
		later := make([]rest.NewTeam, 400)
		for i := range later {
			later[i] = rest.NewTeam{ID: fsm.TeamID(fmt.Sprint("u", i)), Name: fmt.Sprint("Later ", i)}
		}
		s.check(h.admin.CreateTeams(t.Context(), h.path.Hunt, later, func(int, rest.TeamLine) error { return nil }))
		h.play(300, time.Second)

		// No team of a closed hunt is stuck, so the report is in the order of ids, and begins with the home's teams.
		_, err := client.Call(t.Context(), h.admin, rest.SetHuntState, h.path, rest.HuntState{State: "closed"})
		s.check(err)
		time.Sleep(10 * time.Second)
		read := func(limit int) (rows []string) {
			params := rest.ProgressParams{Hunt: "town", Limit: limit}
			report, err := client.Call(t.Context(), h.admin, rest.GetProgress, params, nil)
			s.check(err)
			for _, row := range report.Progress {
				rows = append(rows, fmt.Sprint(row.Team, row.Name, len(row.Clues)))
			}
			return rows
		}

		all := read(500)
		before := s.work[0].calls.Load()
		first := read(limit)
		if calls := s.work[0].calls.Load() - before; calls != nodes {
			t.Errorf("%d calls on %d partitions", calls, nodes)
		}
		if !slices.Equal(first, all[:limit]) {
			t.Errorf("got %q, want %q", first, all[:limit])
		}
	})
}

// TestStaffGetEveryEvent checks where the bound ends: it applies neither to a small hunt, nor to a large hunt whose
// play is or has become slow.
func TestStaffGetEveryEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 4)
		wantAll := func(h *watchedHunt, rate int) {
			t.Helper()
			h.submissions.Store(0)
			h.resets.Store(0)
			h.play(rate, 4*time.Second)
			time.Sleep(time.Second)
			if got, resets := h.submissions.Load(), h.resets.Load(); got != int64(4*rate) || resets > 0 {
				t.Errorf("%s: %d events and %d resets for %d guesses", h.path.Hunt, got, resets, 4*rate)
			}
		}

		small := s.newWatchedHunt("small", fsm.HomeTeams-1)
		wantAll(small, 3*live.MaxStaffEvents)
		small.close()

		large := s.newWatchedHunt("large", watchedTeams)
		defer large.close()
		wantAll(large, live.MaxStaffEvents/2)

		large.play(5*live.MaxStaffEvents, time.Second)
		ended := time.Now()
		time.Sleep(time.Minute)
		if large.resets.Load() == 0 || large.gridAt.Load().Before(ended) {
			t.Errorf("the console has not read the end of a burst, after %d resets", large.resets.Load())
		}
		wantAll(large, live.MaxStaffEvents/2)
	})
}

// watchWork counts what a node does to follow hunts. Guesses and Raft cause none of it.
type watchWork struct {
	calls   atomic.Int64 // reports of subscriptions, queries of partitions, and requests to it as an aggregator
	changes atomic.Int64 // in those reports
	served  atomic.Int64 // the requests to it as an aggregator or a relay
}

// countingEngine counts a node's watchWork.
type countingEngine struct {
	engine.Engine
	work *watchWork
}

func (e countingEngine) Subscribe(only partition.Tags, handle func(engine.Changes)) engine.Subscription {
	return e.Engine.Subscribe(only, func(c engine.Changes) {
		e.work.calls.Add(1)
		e.work.changes.Add(int64(len(c.List)))
		handle(c)
	})
}

func (e countingEngine) Read(
	ctx context.Context, key engine.Key, c engine.Consistency, query []byte,
) ([]byte, engine.Staleness, error) {
	e.work.calls.Add(1)
	return e.Engine.Read(ctx, key, c, query)
}

func (e countingEngine) Scatter(
	ctx context.Context, hunt fsm.HuntRef, c engine.Consistency, each func(fsm.Range, engine.ReadFunc) error,
) error {
	return e.Engine.Scatter(ctx, hunt, c, func(slots fsm.Range, read engine.ReadFunc) error {
		return each(slots, func(query []byte) ([]byte, engine.Staleness, error) {
			e.work.calls.Add(1)
			return read(query)
		})
	})
}

// countingHooks counts the requests to a node as an aggregator.
type countingHooks struct {
	engine.Hooks
	work *watchWork
}

func (h countingHooks) Aggregate(ctx context.Context, request []byte) ([]byte, error) {
	h.work.calls.Add(1)
	h.work.served.Add(1)
	return h.Hooks.Aggregate(ctx, request)
}

// watchedHunt is a hunt with a console, and with a big screen on every node.
type watchedHunt struct {
	*sim
	path    rest.HuntPath
	admin   *client.Client
	teams   int
	guesses int
	frozen  bool
	streams *streams

	submissions, resets atomic.Int64 // the console's events
	gridAt              atomic.Pointer[time.Time]
	boardsAt            []atomic.Pointer[time.Time] // the console's as_of, and then that of each screen
}

// newSpreadHunt creates a hunt with a token, and opens no stream.
func (s *sim) newSpreadHunt(id, token string, teams int) *watchedHunt {
	h := &watchedHunt{sim: s, path: rest.HuntPath{Hunt: fsm.HuntID(id)}, teams: teams}
	h.admin = s.client(0, token)
	h.admin.Attempts = 0 // the hunt may spread under a request

	var doc strings.Builder
	fmt.Fprintf(&doc, "id: %s\npublic: true\nattempts: {cooldown: none}\nclues:\n", id)
	for n := range 20 {
		fmt.Fprintf(&doc, "- {id: %s, answers: [right]}\n", clue("c", n))
	}
	created, err := client.Call(s.t.Context(), h.admin, rest.CreateHunt, nil, rest.Document(doc.String()))
	s.check(err)
	h.path.Hunt = created.ID // an owner's hunt gets a suffix
	list := make([]rest.NewTeam, teams)
	for i := range list {
		list[i] = rest.NewTeam{ID: fsm.TeamID(fmt.Sprint("t", i)), Name: fmt.Sprint("Team ", i)}
	}
	s.check(h.admin.CreateTeams(s.t.Context(), h.path.Hunt, list, func(int, rest.TeamLine) error { return nil }))
	time.Sleep(3 * time.Second) // every node learns that it has spread
	return h
}

func (s *sim) newWatchedHunt(id string, teams int) *watchedHunt {
	h := s.newSpreadHunt(id, s.tokens.AdminToken, teams)
	h.streams = s.newStreams()

	// The limits are for each role, so the console is not on the aggregator. sim.place has given partition i to node i.
	st := cluster.InternalsOf(s.nodes[0]).Meta.State()
	entry, _ := st.Hunt(h.path.Hunt)
	home := st.PartitionOf(st.Layout(fsm.HuntRef{ID: entry.ID, Incarnation: entry.Incarnation}).Home)
	consoleNode := 0
	if st.Partitions()[0].ID == home {
		consoleNode = 1
	}

	h.boardsAt = make([]atomic.Pointer[time.Time], 1+len(s.nodes))
	h.openConsole(s.client(consoleNode, s.tokens.AdminToken))
	for node := range s.nodes {
		h.openScreen(s.client(node, ""), &h.boardsAt[1+node])
	}
	time.Sleep(5 * time.Second)
	return h
}

func (h *watchedHunt) close() {
	h.streams.close()
	time.Sleep(11 * time.Second) // the aggregator unsubscribes
}

// open follows the hunt's events, and calls read after each event that handle accepts, at most once in spacing.
func (h *watchedHunt) open(
	c *client.Client, boardAt *atomic.Pointer[time.Time], handle func(kind string) bool,
	spacing time.Duration, read func(context.Context) error,
) {
	ctx := h.streams.ctx
	due := make(chan struct{}, 1)
	h.streams.open.Go(func() {
		err := c.StreamEvents(ctx, h.path.Hunt, "", func(e client.ServerEvent) error {
			var board struct {
				AsOf time.Time `json:"as_of"`
			}
			if e.Type == rest.EventLeaderboard && json.Unmarshal(e.Data, &board) == nil {
				boardAt.Store(&board.AsOf)
			}
			if handle(e.Type) && len(due) == 0 {
				due <- struct{}{}
			}
			return nil
		})
		if ctx.Err() == nil {
			h.t.Errorf("a stream has ended: %v", err)
		}
	})

	h.streams.open.Go(func() {
		for delay.Sleep(ctx, spacing) {
			select {
			case <-due:
			case <-ctx.Done():
			}
			if err := read(ctx); err != nil && ctx.Err() == nil {
				h.t.Errorf("a read has failed: %v", err)
			}
		}
	})
}

func (h *watchedHunt) openConsole(c *client.Client) {
	handle := func(kind string) bool {
		switch kind {
		case rest.EventSubmission:
			h.submissions.Add(1)
		case rest.EventReset:
			h.resets.Add(1)
		}
		return kind == rest.EventProgress || kind == rest.EventReset
	}
	h.open(c, &h.boardsAt[0], handle, 1500*time.Millisecond, func(ctx context.Context) error {
		h.gridAt.Store(new(time.Now()))
		_, err := client.Call(ctx, c, rest.GetProgress, rest.ProgressParams{Hunt: h.path.Hunt, Limit: 50}, nil)
		return err
	})
}

func (h *watchedHunt) openScreen(c *client.Client, boardAt *atomic.Pointer[time.Time]) {
	handle := func(kind string) bool { return kind == rest.EventLeaderboard }
	h.open(c, boardAt, handle, time.Second, func(ctx context.Context) error {
		graph, err := client.Call(ctx, c, rest.GetLeaderboardHistory, rest.HistoryParams{Hunt: h.path.Hunt}, nil)
		if err == nil && graph.Approximate {
			h.t.Error("an idle node serves an approximate graph")
		}
		return err
	})
}

// play submits rate guesses a second for d. The teams take turns, and each solves a clue with every fourth guess.
func (h *watchedHunt) play(rate int, d time.Duration) {
	const step = 50 * time.Millisecond
	var batches sync.WaitGroup
	defer batches.Wait()
	for range d / step {
		lines := make([]rest.BatchLine, rate/int(time.Second/step))
		for i := range lines {
			team, turn := h.guesses%h.teams, h.guesses/h.teams
			lines[i] = rest.BatchLine{
				Key: fmt.Sprint(h.guesses), Team: fsm.TeamID(fmt.Sprint("t", team)),
				Clue: clue("c", turn/4), Answer: fmt.Sprint("wrong ", turn),
			}
			if turn%4 == team%4 {
				lines[i].Answer = "right"
			} else {
				lines[i].Clue = clue("c", 19) // no team gets that far
			}
			h.guesses++
		}

		batches.Go(func() {
			_, err := h.admin.SubmitBatch(h.t.Context(), h.path.Hunt, lines, func(_ int, r rest.BatchResult) error {
				if r.Error != nil {
					return client.ProblemError(r.Error)
				}
				return nil
			})
			if err != nil {
				h.t.Errorf("submit guesses: %v", err)
			}
		})
		time.Sleep(step)
	}
}

// checkWork plays at a rate, and checks the work of each node and the ages of the views.
func (h *watchedHunt) checkWork(rate int) {
	h.play(rate, 3*time.Second) // this uses up the bursts that are allowed after a quiet time
	for _, work := range h.work {
		work.calls.Store(0)
		work.changes.Store(0)
		work.served.Store(0)
	}

	boards := h.boardsAt
	if h.frozen {
		boards = boards[:1]
	}
	var gridAge, boardAge time.Duration
	for range watchedFor / time.Second {
		h.play(rate, time.Second)
		gridAge = max(gridAge, time.Since(*h.gridAt.Load()))
		for i := range boards {
			boardAge = max(boardAge, time.Since(*boards[i].Load()))
		}
	}

	var calls, changes, served int64
	for _, work := range h.work {
		calls = max(calls, work.calls.Load()/int64(watchedFor/time.Second))
		changes = max(changes, work.changes.Load()/int64(watchedFor/time.Second))
		served = max(served, work.served.Load()/int64(watchedFor/time.Second))
	}
	if len(h.nodes) == largeCluster && served > maxWatchServed {
		h.t.Errorf("a node serves %d requests a second as an aggregator or a relay", served)
	}
	report := h.t.Logf
	if calls > maxWatchCalls || changes > maxWatchChanges || max(gridAge, boardAge) > maxShownAge {
		report = h.t.Errorf
	}
	report("%s, at %d guesses a second: a node handles up to %d calls and %d changes a second; "+
		"the grid is up to %v old, and a leaderboard %v", h.path.Hunt, rate, calls, changes, gridAge, boardAge)
}

// checkDefaultReads requires that a request for the leaderboard is at most a second old, however old the leaderboard of
// its node's streams is. It must directly follow play.
func (h *watchedHunt) checkDefaultReads() {
	for node := range h.nodes {
		params := rest.LeaderboardParams{Hunt: h.path.Hunt}
		board, err := client.Call(h.t.Context(), h.client(node, ""), rest.GetLeaderboard, params, nil)
		h.check(err)
		if age := time.Since(board.AsOf.Std()); age > time.Second+200*time.Millisecond { // solves are not continuous
			h.t.Errorf("the leaderboard of node %d is %v old", node, age)
		}
	}
}

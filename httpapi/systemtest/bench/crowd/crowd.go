// Package crowd simulates phones that run the player app, for all benchmarks and load tests.
//
// A [Phone] sends what the app sends. The tests of both compare their requests with testdata/requests.json. It does
// not load the app's files or the hunt's media, and its screen is never locked. It decodes as little as it can,
// because it shares the machine with the nodes.
//
// Create a hunt from [Document] or a [Script], and call [Crowd.Arrive]. The teams then play at a given rate with
// [Crowd.Play], or as fast as they can with [Crowd.PlayFlatOut]. [Crowd.Begin] divides the results into phases. A test
// with a plot of its own calls the methods of each [Crowd.NewPhone] instead.
package crowd

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

const (
	// TeamSize is the default number of phones in a team.
	TeamSize = 4

	// solveEvery is the mean number of guesses for each solve.
	solveEvery = 4
	// joinAtOnce bounds the phones that are joining.
	joinAtOnce = 256
	// waitLimit bounds each wait for the phones. What has not happened by then counts as infinitely late.
	waitLimit    = time.Minute
	pollInterval = 20 * time.Millisecond
)

// Crowd runs phones until it is closed. Its methods must not be called concurrently.
type Crowd struct {
	// Dial opens the phones' connections. The exported fields may be replaced until the first phone arrives.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	// TeamSize is the number of phones that arrive for each team.
	TeamSize int
	// Nodes has the base URLs of the nodes by name. If it is set, each request and each new socket goes to the node
	// that the phone's rest.NodeCookie names, as behind a load balancer.
	Nodes map[string]string
	// OnVerdict, if set, is called concurrently with the time from when each guess was due until its verdict.
	OnVerdict func(time.Duration)
	// OnLastClue, if set, is called concurrently when a team of PlayFlatOut has no clue left, and stops.
	OnLastClue func()

	ctx     context.Context
	cancel  func()
	running sync.WaitGroup

	urls            []string
	proxy           *http.Transport // carries the requests of all phones to nodes without TLS
	sockets         *http.Client
	pageConnections atomic.Int64
	phase           atomic.Pointer[Phase]
	moveSpread      time.Duration // the longest wait before a phone follows its leader

	teams  []*team
	phones []*Phone

	flatOut     errgroup.Group // the teams of PlayFlatOut
	stopFlatOut atomic.Bool
	patience    time.Duration // how long their phones may take to show the right state
}

type team struct {
	hunt    fsm.HuntID
	id      fsm.TeamID
	phones  []*Phone
	guesses sync.Map // from an answer to its *guess

	// Only the goroutine that plays the team uses these.
	guessed, solved int
}

type guess struct {
	by     *Phone
	clue   fsm.ClueID
	answer string
	media  string // the id of an uploaded photo
	due    time.Time
	phase  *Phase

	judgedAt atomic.Pointer[time.Time] // when its phone got the verdict
}

// New returns a crowd without phones, for the nodes at the given base URLs. With HTTPS, each phone has an HTTP/2
// connection besides its socket, and accepts any certificate. Otherwise the phones share connections for their
// requests, as behind a reverse proxy.
func New(ctx context.Context, urls []string) *Crowd {
	c := &Crowd{Dial: new(net.Dialer).DialContext, TeamSize: TeamSize, urls: urls, patience: waitLimit}
	c.moveSpread = moveSpread
	c.ctx, c.cancel = context.WithCancel(ctx)
	c.proxy = c.proxyTransport()
	c.sockets = &http.Client{Transport: c.socketTransport()}
	c.Begin()
	return c
}

// Close stops the phones and closes their connections.
func (c *Crowd) Close() {
	c.cancel()
	_ = c.flatOut.Wait() // its teams were interrupted
	c.running.Wait()
	c.sockets.CloseIdleConnections()
	for _, p := range c.phones {
		p.page.CloseIdleConnections()
	}
}

// Begin starts a new phase, and returns it.
func (c *Crowd) Begin() *Phase {
	p := &Phase{errors: map[string]int64{}}
	c.phase.Store(p)
	return p
}

// Arrive spreads the phones of each team over the nodes, and returns once all have their team's state.
func (c *Crowd) Arrive(teams []rest.Team) error {
	return c.ArriveIn(map[fsm.HuntID][]rest.Team{Hunt: teams})
}

// ArriveIn is Arrive for the teams of several hunts.
func (c *Crowd) ArriveIn(hunts map[fsm.HuntID][]rest.Team) error {
	var joining errgroup.Group
	joining.SetLimit(joinAtOnce)
	for hunt, teams := range hunts {
		for _, registered := range teams {
			t := &team{hunt: hunt, id: registered.ID}
			c.teams = append(c.teams, t)
			for range c.TeamSize {
				p := c.newPhone(t)
				joining.Go(func() error { return p.Join(registered.JoinCode) })
			}
		}
	}
	return joining.Wait()
}

// AwaitClues waits until all phones have clues, and returns how long after start each got them.
func (c *Crowd) AwaitClues(start time.Time) Latencies {
	return c.await(c.phones, start, func(p *Phone) *time.Time { return p.cluesAt.Load() })
}

// AwaitSockets waits until the phones whose socket has ended since the given time have another, and returns
// how long after that time each got it.
func (c *Crowd) AwaitSockets(since time.Time) Latencies {
	affected := slices.DeleteFunc(slices.Clone(c.phones), func(p *Phone) bool { return p.connectedSince(since) })
	return c.await(affected, since, func(p *Phone) *time.Time { return p.liveAt.Load() })
}

// AwaitIdle waits until the nodes have closed the HTTP/2 connections of all but n phones. It reports whether they did.
func (c *Crowd) AwaitIdle(n int) bool {
	return until(c.ctx, 2*waitLimit, func() bool { return c.pageConnections.Load() <= int64(n) })
}

func (c *Crowd) await(phones []*Phone, since time.Time, at func(*Phone) *time.Time) Latencies {
	until(c.ctx, waitLimit, func() bool {
		return !slices.ContainsFunc(phones, func(p *Phone) bool { return at(p) == nil })
	})
	l := Latencies{Expected: len(phones)}
	for _, p := range phones {
		if t := at(p); t != nil {
			l.values = append(l.values, t.Sub(since))
		}
	}
	return l
}

// Play makes each team guess at random times with the given mean interval, in an open loop. Within 5 s, the given
// number of phones show the leaderboard. It returns at once.
func (c *Crowd) Play(interval time.Duration, watchers int) {
	for _, t := range c.teams {
		c.running.Go(func() { c.playTeam(t, interval) })
	}
	for _, i := range rand.Perm(len(c.phones))[:watchers] {
		c.startWatching(c.phones[i])
	}
}

// PlayEvenly is like Play without its chance, which would dominate a measurement of only a few guesses. The teams
// take turns at evenly spaced guesses, and never solve their last open clue. The watchers are on consecutive nodes.
func (c *Crowd) PlayEvenly(interval time.Duration, watchers int) {
	for _, p := range c.phones[:watchers] {
		c.startWatching(p)
	}

	c.running.Go(func() {
		// Crowds that start together must neither guess nor solve in step.
		spacing := interval / time.Duration(len(c.teams))
		due := time.Now().Add(rand.N(spacing))
		for turn := rand.N(solveEvery); delay.Sleep(c.ctx, time.Until(due)); turn++ {
			round, i := turn/len(c.teams), turn%len(c.teams)
			t := c.teams[i]
			c.send(t.nextGuess(due, (round+i)%solveEvery == 0 && t.solved+1 < openClues))
			due = due.Add(spacing)
		}
	})
}

// startWatching makes a phone show the leaderboard from a random time on, within historySpacing.
func (c *Crowd) startWatching(p *Phone) {
	c.running.Go(func() {
		if delay.Sleep(c.ctx, rand.N(historySpacing)) {
			p.ShowLeaderboard()
		}
	})
}

func (c *Crowd) playTeam(t *team, interval time.Duration) {
	for due := time.Now(); t.solved < allClues; {
		due = due.Add(time.Duration(rand.ExpFloat64() * float64(interval)))
		if !delay.Sleep(c.ctx, time.Until(due)) {
			return
		}
		c.send(t.nextGuess(due, rand.N(solveEvery) == 0))
	}
}

// nextGuess returns a guess of a random phone of the team. A team solves the clues in their order.
func (t *team) nextGuess(due time.Time, right bool) *guess {
	g := &guess{by: t.anyPhone(), clue: clueID(t.solved), answer: fmt.Sprint("wrong ", t.guessed), due: due}
	t.guessed++
	if right {
		g.answer = rightAnswer(t.solved)
		t.solved++
	} else if t.solved+1 < openClues {
		g.clue = clueID(t.solved + 1 + rand.N(openClues-t.solved-1)) // not the clue that a teammate may solve first
	}
	return g
}

func (t *team) anyPhone() *Phone { return t.phones[rand.N(len(t.phones))] }

// send submits a guess in the background.
func (c *Crowd) send(g *guess) {
	c.register(g)
	c.running.Go(func() { _, _ = g.by.submit(g) }) // the phase has its errors
}

// register adds a guess to the current phase and to its team, before it is submitted.
func (c *Crowd) register(g *guess) {
	g.phase = c.phase.Load()
	g.phase.expect(g)
	g.by.team.guesses.Store(g.answer, g)
}

// until polls a condition, and reports whether it held within the limit.
func until(ctx context.Context, limit time.Duration, condition func() bool) bool {
	for end := time.Now().Add(limit); !condition(); {
		if time.Now().After(end) || !delay.Sleep(ctx, pollInterval) {
			return false
		}
	}
	return true
}

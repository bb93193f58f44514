// Package crowd simulates phones that run the player app.
//
// A phone sends what the app sends. The tests of both compare their requests with testdata/requests.json. It does
// not load the app's files or media, and its screen is never locked. It decodes as little as it can, because it
// shares the machine with the nodes.
//
// Create the hunt from [Document], and call [Crowd.Arrive]. Open the hunt, and call [Crowd.AwaitClues] and then
// [Crowd.Play]. [Crowd.Begin] divides the results into phases.
package crowd

import (
	"context"
	"encoding/json"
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
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// Hunt is the id of the crowd's hunt.
	Hunt fsm.HuntID = "crowd"
	// TeamSize is the number of phones in a team.
	TeamSize = 4
	// SmallClues is the most clues in a hunt of CreateSmallHunt.
	SmallClues = openClues

	allClues, openClues = 40, 20
	promptSize          = 300 // bytes
	// A document of CreateSmallHunt has smallBytes, of which each clue takes clueOverhead besides its prompt.
	smallBytes, clueOverhead = 7000, 135
	// solveEvery is the mean number of guesses for each solve.
	solveEvery = 4
	// joinAtOnce bounds the phones that are joining.
	joinAtOnce = 256
	// waitLimit bounds each wait for the phones. What has not happened by then counts as infinitely late.
	waitLimit    = time.Minute
	pollInterval = 20 * time.Millisecond
)

// Document returns the crowd's hunt as a draft. Half of its clues are open at the start, and each of those
// unlocks another. A zero startsAt schedules no start.
func Document(public bool, startsAt time.Time) ([]byte, error) {
	settings := map[string]any{"id": Hunt, "public": public, "state": "draft"}
	if !startsAt.IsZero() {
		settings["starts_at"] = startsAt
	}
	return withClues(settings, allClues, promptSize)
}

// CreateSmallHunt creates an open, private hunt with n teams. Its document has 7 kB with any number of clues, and no
// cooldown. A crowd needs SmallClues, and with [Crowd.Play] must not play for so long that a team solves them all.
//
// It returns the hunt's id, which for an owner is longer than the given id, also if the teams were not registered.
func CreateSmallHunt(
	ctx context.Context, c *client.Client, id fsm.HuntID, clues, n int,
) (fsm.HuntID, []rest.Team, error) {
	settings := map[string]any{"id": id, "public": false, "attempts": map[string]any{"cooldown": "none"}}
	doc, err := withClues(settings, clues, smallBytes/clues-clueOverhead)
	if err != nil {
		return "", nil, err
	}
	hunt, err := client.Call(ctx, c, rest.CreateHunt, nil, doc)
	if err != nil {
		return "", nil, fmt.Errorf("create hunt %s: %w", id, err)
	}

	teams, err := Register(ctx, c, hunt.ID, n)
	return hunt.ID, teams, err
}

// Register adds n teams to a hunt, with the ids t0, t1 and so on.
func Register(ctx context.Context, c *client.Client, hunt fsm.HuntID, n int) ([]rest.Team, error) {
	lines := make([]rest.NewTeam, n)
	for i := range lines {
		lines[i] = rest.NewTeam{ID: fsm.TeamID(fmt.Sprint("t", i)), Name: fmt.Sprint("The team number ", i)}
	}

	teams := make([]rest.Team, n)
	err := c.CreateTeams(ctx, hunt, lines, func(i int, line rest.TeamLine) error {
		if line.Error != nil {
			return fmt.Errorf("register a team: %w", client.ProblemError(line.Error))
		}
		teams[i] = *line.Team
		return nil
	})
	return teams, err
}

// Guess returns a right or wrong guess at the clue with index i.
func Guess(i int, right bool) (clue fsm.ClueID, answer string) {
	if right {
		return fsm.ClueID(clueID(i)), rightAnswer(i)
	}
	return fsm.ClueID(clueID(i)), "wrong"
}

// withClues adds n clues to the settings of a hunt, and encodes it.
func withClues(doc map[string]any, n, promptBytes int) ([]byte, error) {
	const letters = "    eeetttaaooiinnsshrdlu" // these words compress a little worse than prose
	random := rand.New(rand.NewPCG(1, 1))

	var clues []any
	for i := range n {
		prompt := make([]byte, promptBytes)
		for j := range prompt {
			prompt[j] = letters[random.IntN(len(letters))]
		}

		clue := map[string]any{
			"id": clueID(i), "title": fmt.Sprint("Clue number ", i), "prompt": string(prompt), "points": 10 + i,
			"answers": []string{rightAnswer(i)},
			"hints":   []any{map[string]any{"id": "h", "text": "Look up.", "cost": 5}},
		}
		if i >= openClues {
			clue["unlock"] = clueID(i - openClues)
		}
		clues = append(clues, clue)
	}

	doc["clues"] = clues
	return json.Marshal(doc)
}

func clueID(i int) string      { return fmt.Sprint("c", i) }
func rightAnswer(i int) string { return fmt.Sprint("right ", i) }

// Crowd runs phones until it is closed. Its methods must not be called concurrently.
type Crowd struct {
	// Dial opens the phones' connections. The exported fields may be replaced until the first phone arrives.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	// Nodes has the base URLs of the nodes by name. If it is set, a phone that has joined goes to the node that
	// rest.NodeCookie names, as behind a load balancer.
	Nodes map[string]string
	// OnVerdict, if set, is called concurrently with the time from when each guess was due until its verdict.
	OnVerdict func(time.Duration)

	ctx     context.Context
	cancel  func()
	running sync.WaitGroup

	urls            []string
	proxy           *http.Transport // carries the requests of all phones to nodes without TLS
	sockets         *http.Client
	pageConnections atomic.Int64
	phase           atomic.Pointer[Phase]

	teams  []*team
	phones []*phone
}

type team struct {
	hunt    fsm.HuntID
	id      fsm.TeamID
	code    string
	phones  []*phone
	guesses sync.Map // from an answer to its *guess

	// Only the goroutine that plays the team uses these.
	guessed, solved int
}

type guess struct {
	by     *phone
	clue   int
	answer string
	due    time.Time
	phase  *Phase

	judgedAt atomic.Pointer[time.Time] // when its phone got the verdict
}

// New returns a crowd without phones, for the nodes at the given base URLs. With HTTPS, each phone has an HTTP/2
// connection besides its socket, and accepts any certificate. Otherwise the phones share connections for their
// requests, as behind a reverse proxy.
func New(ctx context.Context, urls []string) *Crowd {
	c := &Crowd{Dial: new(net.Dialer).DialContext, urls: urls}
	c.ctx, c.cancel = context.WithCancel(ctx)
	c.proxy = c.proxyTransport()
	c.sockets = &http.Client{Transport: c.socketTransport()}
	c.Begin()
	return c
}

// Close stops the phones and closes their connections.
func (c *Crowd) Close() {
	c.cancel()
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

// Arrive spreads TeamSize phones for each team over the nodes, and returns once all have their team's state.
func (c *Crowd) Arrive(teams []rest.Team) error {
	return c.ArriveIn(map[fsm.HuntID][]rest.Team{Hunt: teams})
}

// ArriveIn is Arrive for the teams of several hunts.
func (c *Crowd) ArriveIn(hunts map[fsm.HuntID][]rest.Team) error {
	var joining errgroup.Group
	joining.SetLimit(joinAtOnce)
	for hunt, teams := range hunts {
		for _, registered := range teams {
			t := &team{hunt: hunt, id: registered.ID, code: registered.JoinCode}
			c.teams = append(c.teams, t)
			for range TeamSize {
				p := c.newPhone(t)
				joining.Go(p.join)
			}
		}
	}
	return joining.Wait()
}

// AwaitClues waits until all phones have clues, and returns how long after start each got them.
func (c *Crowd) AwaitClues(start time.Time) Latencies {
	return c.await(c.phones, start, func(p *phone) *time.Time { return p.cluesAt.Load() })
}

// AwaitSockets waits until the phones whose socket has ended since the given time have another, and returns
// how long after that time each got it.
func (c *Crowd) AwaitSockets(since time.Time) Latencies {
	affected := slices.DeleteFunc(slices.Clone(c.phones), func(p *phone) bool { return p.connectedSince(since) })
	return c.await(affected, since, func(p *phone) *time.Time { return p.liveAt.Load() })
}

// AwaitIdle waits until the nodes have closed the HTTP/2 connections of all but n phones. It reports whether they did.
func (c *Crowd) AwaitIdle(n int) bool {
	return until(c.ctx, 2*waitLimit, func() bool { return c.pageConnections.Load() <= int64(n) })
}

func (c *Crowd) await(phones []*phone, since time.Time, at func(*phone) *time.Time) Latencies {
	until(c.ctx, waitLimit, func() bool {
		return !slices.ContainsFunc(phones, func(p *phone) bool { return at(p) == nil })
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

// PlayFlatOut is PlayEvenly in closed loops: each team guesses again as soon as it has its verdict.
func (c *Crowd) PlayFlatOut(watchers int) {
	for _, p := range c.phones[:watchers] {
		c.startWatching(p)
	}

	for _, t := range c.teams {
		c.running.Go(func() {
			for turn := rand.N(solveEvery); c.ctx.Err() == nil; turn++ {
				g := t.nextGuess(time.Now(), turn%solveEvery == 0 && t.solved+1 < openClues)
				c.register(g)
				g.by.submit(g)
			}
		})
	}
}

// startWatching makes a phone show the leaderboard from a random time on, within historySpacing.
func (c *Crowd) startWatching(p *phone) {
	c.running.Go(func() {
		if delay.Sleep(c.ctx, rand.N(historySpacing)) {
			p.showLeaderboard()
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
	g := &guess{by: t.phones[rand.N(TeamSize)], clue: t.solved, answer: fmt.Sprint("wrong ", t.guessed), due: due}
	t.guessed++
	if right {
		g.answer = rightAnswer(t.solved)
		t.solved++
	} else if t.solved+1 < openClues {
		g.clue += 1 + rand.N(openClues-t.solved-1) // not the clue that a teammate may solve first
	}
	return g
}

// send submits a guess in the background.
func (c *Crowd) send(g *guess) {
	c.register(g)
	c.running.Go(func() { g.by.submit(g) })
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

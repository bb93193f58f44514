package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/play"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/load"
)

const (
	largeTeams, smallTeams = 1000, 30
	// huntClues is the number of clues of a crowd's hunt. The last one gets the wrong guesses.
	huntClues   = 20
	rightAnswer = "right"
	// createAtOnce bounds the hunts that are being created.
	createAtOnce = 16
	// openAtOnce bounds the streams that are being opened.
	openAtOnce = 64
	// refetchAfter is how long a phone shows a leaderboard that no event has outdated.
	refetchAfter = 15 * time.Second
)

// crowdHunt is a hunt made by createHunts.
type crowdHunt struct {
	ID    fsm.HuntID
	Teams []*team
}

// createHunts creates open hunts for a crowd.
func (b *testbed) createHunts(ctx context.Context, n, teams int, public bool) ([]crowdHunt, error) {
	var clues []any
	for i := range huntClues {
		clues = append(clues, map[string]any{
			"id": clueID(i), "title": fmt.Sprint("Clue ", i), "points": 10 + i, "answers": []string{rightAnswer},
		})
	}

	hunts := make([]crowdHunt, n)
	creating, ctx := errgroup.WithContext(ctx)
	creating.SetLimit(createAtOnce)
	for i := range hunts {
		id := fsm.HuntID(b.newID())
		creating.Go(func() error {
			doc, err := json.Marshal(map[string]any{
				"id": id, "title": "Benchmark", "public": public, "clues": clues,
				"attempts": map[string]any{"cooldown": "none"},
			})
			if err != nil {
				return err
			}
			if _, err := client.Call(ctx, b.client, rest.CreateHunt, nil, doc); err != nil {
				return fmt.Errorf("create a hunt: %w", err)
			}

			registered, err := load.Register(ctx, b.client, id, teams)
			hunts[i].ID = id
			for _, t := range registered.Teams {
				hunts[i].Teams = append(hunts[i].Teams, &team{Team: t, hunt: id})
			}
			return err
		})
	}
	return hunts, creating.Wait()
}

func clueID(i int) fsm.ClueID { return fsm.ClueID(fmt.Sprint("c", i)) }

// team is a team of a crowdHunt.
type team struct {
	play.Team
	hunt fsm.HuntID
	next int // the clue that it solves next
}

// pickTeams returns n teams in a fixed random order. They are from each hunt in turn and evenly spaced
// within it, because the order of registration can decide a team's partition. The hunts must have
// equal sizes, and at least n teams in all.
func pickTeams(hunts []crowdHunt, n int) []*team {
	perHunt := (n + len(hunts) - 1) / len(hunts)
	teams := make([]*team, n)
	for i := range teams {
		h := hunts[i%len(hunts)]
		teams[i] = h.Teams[i/len(hunts)*len(h.Teams)/perHunt]
	}
	mathrand.New(mathrand.NewPCG(1, 1)).Shuffle(n, func(i, j int) { teams[i], teams[j] = teams[j], teams[i] })
	return teams
}

// phone is a client of one node. It decodes as little as it can, because it shares the machine
// with the nodes.
type phone struct {
	http *http.Client
	hunt string // its URL
	team *team

	// A signal on stale makes the phone read its team's state. It is nil if the phone never does.
	stale chan struct{}
	// boards are signaled by each leaderboard event.
	boards []chan struct{}
}

func (b *testbed) newPhone(node int, t *team) *phone {
	return &phone{http: b.client.HTTP, hunt: b.URLs()[node] + "/v1/hunts/" + string(t.hunt), team: t}
}

func (p *phone) teamPath() string { return "/teams/" + string(p.team.ID) }

// send makes a request below the hunt's URL, and returns the body of a successful response.
func (p *phone) send(ctx context.Context, method, path, body string) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, method, p.hunt+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+p.team.Token)
	if method == http.MethodPost {
		req.Header.Set("Content-Type", "application/json")
		req.Header.Set("Idempotency-Key", rand.Text())
	}

	resp, err := p.http.Do(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		defer resp.Body.Close()
		var problem rest.Problem
		_ = json.NewDecoder(resp.Body).Decode(&problem) // only for the message
		return nil, fmt.Errorf("%s: %s", resp.Status, problem.Detail)
	}
	return resp.Body, nil
}

func (p *phone) get(ctx context.Context, path string) error {
	body, err := p.send(ctx, http.MethodGet, path, "")
	if err != nil {
		return err
	}
	defer body.Close()
	_, err = io.Copy(io.Discard, body)
	return err
}

// guess submits the right answer to a clue, or a new wrong one, and checks the verdict.
func (p *phone) guess(ctx context.Context, clue int, right bool) error {
	answer := rand.Text()
	verdict := "incorrect"
	if right {
		answer = rightAnswer
		verdict = "correct"
	}
	body, err := p.send(ctx, http.MethodPost, p.teamPath()+"/submissions",
		fmt.Sprintf(`{"clue":%q,"answer":%q}`, clueID(clue), answer))
	if err != nil {
		return err
	}
	defer body.Close()
	result, err := io.ReadAll(body)
	if err == nil && !bytes.Contains(result, fmt.Appendf(nil, `"verdict":%q`, verdict)) {
		return fmt.Errorf("the verdict is not %s", verdict)
	}
	return err
}

// notify signals a channel with room for one signal, unless it has one or is nil.
func notify(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// streamCrowd runs phones with event streams until it is closed. Unlike those of package crowd, they also work
// with builds that have no WebSockets. Only the opening of a stream is retried.
type streamCrowd struct {
	ctx     context.Context
	cancel  func()
	running sync.WaitGroup

	mu              sync.Mutex
	since           time.Time               // requests that were due earlier belong to the warm-up
	guesses, boards *hdrhistogram.Histogram // latencies of successful requests, in microseconds
	errors          map[string]int64
}

func newStreamCrowd(ctx context.Context) *streamCrowd {
	const longest = int64(time.Hour / time.Microsecond)
	c := &streamCrowd{
		guesses: hdrhistogram.New(1, longest, 3), boards: hdrhistogram.New(1, longest, 3), errors: map[string]int64{},
	}
	c.ctx, c.cancel = context.WithCancel(ctx)
	return c
}

// close stops the phones. It returns the number of requests that failed, and prints the reasons.
func (c *streamCrowd) close() int64 {
	c.cancel()
	c.running.Wait()
	return failures(&load.Result{Errors: c.errors})
}

// record counts a request's error, or else adds its latency to h, which may be nil.
func (c *streamCrowd) record(h *hdrhistogram.Histogram, due time.Time, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.ctx.Err() != nil:
	case err != nil:
		c.errors[err.Error()]++
	case h != nil && !c.since.IsZero() && due.After(c.since):
		_ = h.RecordValue(time.Since(due).Microseconds()) // the request's timeout keeps it in range
	}
}

// openStreams opens an event stream for each phone. A stream that ends is an error, and stays closed.
func (c *streamCrowd) openStreams(phones []*phone) error {
	var opening errgroup.Group
	opening.SetLimit(openAtOnce)
	for _, p := range phones {
		opening.Go(func() error {
			for attempt := 1; ; attempt++ {
				body, err := p.send(c.ctx, http.MethodGet, "/events?view=public", "")
				if err == nil {
					c.running.Go(func() { c.follow(p, body) })
					return nil
				}
				c.record(nil, time.Time{}, err)
				if attempt == client.DefaultAttempts || !delay.Sleep(c.ctx, time.Second) {
					return fmt.Errorf("open a stream: %w", err)
				}
			}
		})
	}
	return opening.Wait()
}

func (c *streamCrowd) follow(p *phone, stream io.ReadCloser) {
	defer stream.Close()
	for lines := bufio.NewScanner(stream); lines.Scan(); {
		switch string(lines.Bytes()) {
		case "event: team", "event: reset":
			notify(p.stale)
		case "event: leaderboard":
			for _, changed := range p.boards {
				notify(changed)
			}
		}
	}
	c.record(nil, time.Time{}, errors.New("a stream ended"))
}

// showTeam makes a phone read its team and clues after each of the team's events and each of its
// own guesses. It must precede openStreams.
func (c *streamCrowd) showTeam(p *phone) {
	p.stale = make(chan struct{}, 1)
	c.running.Go(func() {
		for {
			select {
			case <-c.ctx.Done():
				return
			case <-p.stale:
			}
			var reads sync.WaitGroup
			for _, path := range []string{p.teamPath(), p.teamPath() + "/clues"} {
				reads.Go(func() { c.record(nil, time.Time{}, p.get(c.ctx, path)) })
			}
			reads.Wait()
		}
	})
}

// showLeaderboard makes a phone read the leaderboard, its history and its rank. It must
// precede openStreams.
func (c *streamCrowd) showLeaderboard(p *phone) {
	c.readOnChange(p, "/leaderboard?include=all&page_size=25&view=public", time.Second, c.boards)
	c.readOnChange(p, "/leaderboard/history?top=10&view=public", 2*time.Second, nil)
	c.readOnChange(p, p.teamPath()+"?rank=true", 5*time.Second, nil)
}

// readOnChange reads path after each leaderboard event, with at least spacing between two reads.
func (c *streamCrowd) readOnChange(p *phone, path string, spacing time.Duration, latency *hdrhistogram.Histogram) {
	changed := make(chan struct{}, 1)
	p.boards = append(p.boards, changed)
	c.running.Go(func() {
		for pause := mathrand.N(spacing); delay.Sleep(c.ctx, pause); pause = spacing {
			select {
			case <-c.ctx.Done():
			case <-changed:
			case <-time.After(refetchAfter):
			}
			due := time.Now()
			c.record(latency, due, p.get(c.ctx, path))
		}
	})
}

// guessing is an open loop of evenly spaced guesses.
type guessing struct {
	phones     []*phone // they guess in turn
	rate       float64  // per second
	solveEvery int      // every nth guess is a solve, while its team has clues left; 0 for none
}

// measure makes the guesses, and returns the cluster's usage during d after a warm-up. It waits
// for the last verdicts.
func (c *streamCrowd) measure(b *testbed, g guessing, d time.Duration) (usage, error) {
	ctx, stop := context.WithCancel(c.ctx)
	var guesses sync.WaitGroup
	defer guesses.Wait()
	defer stop()
	guesses.Go(func() {
		start := time.Now()
		for i := 0; ; i++ {
			due := start.Add(time.Duration(float64(i) / g.rate * float64(time.Second)))
			if !delay.Sleep(ctx, time.Until(due)) {
				return
			}

			p := g.phones[i%len(g.phones)]
			clue := huntClues - 1
			right := g.solveEvery > 0 && i%g.solveEvery == 0 && p.team.next < clue
			if right {
				clue = p.team.next
				p.team.next++
			}
			guesses.Go(func() {
				c.record(c.guesses, due, p.guess(c.ctx, clue, right))
				notify(p.stale)
			})
		}
	})

	delay.Sleep(ctx, warmup(d))
	c.mu.Lock()
	c.since = time.Now()
	c.mu.Unlock()
	return b.usage(ctx, d)
}

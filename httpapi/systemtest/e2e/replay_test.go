package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// oddPage is a page size that leaves a partial last page.
	oddPage = 37
	// readers is the number of histories that are read concurrently.
	readers = 16
)

// create creates the hunt and imports its teams, by the command line.
func (h *recordedHunt) create(c *cluster) {
	c.t.Helper()
	c.mustCLI("hunt", "create", "-f", h.file("hunt.json"))
	out := strings.Split(strings.TrimSpace(c.mustCLI("team", "import", string(h.id), h.file("teams.tsv"))), "\n")
	tokens := map[string]bool{}
	for _, line := range out[1:] {
		f := strings.Split(line, "\t")
		if len(f) != 6 || f[3] != "created" || !strings.HasPrefix(f[2], "cairn_t_") {
			c.t.Fatalf("team import printed %q", line)
		}
		tokens[f[2]] = true
	}
	if len(tokens) != h.teams {
		c.t.Fatalf("team import printed %d different tokens for %d teams", len(tokens), h.teams)
	}
}

// replayed is what "cairn replay -o json" prints.
type replayed struct {
	Lines, Replayed, Errors, Unanswered, Resent int
	Verdicts                                    map[string]int
}

// replay sends a file of submissions through all nodes, by the command line.
func (c *cluster) replay(hunt fsm.HuntID, file string, flags ...string) replayed {
	c.t.Helper()
	args := append([]string{"replay", string(hunt), file, "-o", "json"}, flags...)
	var sum replayed
	if err := json.Unmarshal([]byte(c.mustCLI(args...)), &sum); err != nil {
		c.t.Fatal(err)
	}
	return sum
}

// replay sends every submission of the hunt.
func (h *recordedHunt) replay(c *cluster, flags ...string) replayed {
	c.t.Helper()
	sum := c.replay(h.id, h.file("submissions.ndjson.gz"), flags...)
	if sum.Lines != h.total() || sum.Errors+sum.Unanswered != 0 || sum.Verdicts["correct"] != h.correct ||
		sum.Verdicts["incorrect"] != h.incorrect {
		c.t.Errorf("replay says %+v, want %d lines, %d correct, %d incorrect", sum, h.total(), h.correct, h.incorrect)
	}
	return sum
}

// check compares every node's responses with the expected results, and returns the strong
// leaderboard, which must be identical on all nodes. The short form reads the histories from one
// node, a different one in each call.
func (h *recordedHunt) check(c *cluster) []byte {
	c.t.Helper()
	h.checks++
	var board []byte
	for i := range c.Nodes() {
		h.checkStats(c, i)
		h.checkBoard(c, i)
		if longForm || i == h.checks%c.Nodes() {
			h.checkHistories(c, i)
		}
		status, _, body := c.get(i, h.path("/leaderboard?consistency=strong&page_size=1000"))
		if status != 200 || (board != nil && !bytes.Equal(body, board)) {
			c.t.Errorf("%s responded %d with a leaderboard that differs:\n%.2000s\nfrom the previous node's:\n%.2000s",
				c.Name(i), status, body, board)
		}
		board = body
	}
	return board
}

func (h *recordedHunt) checkStats(c *cluster, node int) {
	c.t.Helper()
	for _, cons := range []rest.Consistency{rest.Default, rest.Strong} {
		s, err := client.Call(c.t.Context(), c.at(node, c.AdminToken()), rest.GetStats,
			rest.HuntRead{Hunt: h.id, Consistency: cons}, nil)
		if err != nil {
			c.t.Errorf("stats of %s: %v", c.Name(node), err)
			continue
		}
		counted := 0
		for _, n := range s.Submissions {
			counted += n
		}
		if s.Teams != h.teams || s.Submissions["correct"] != h.correct || s.Submissions["incorrect"] != h.incorrect ||
			counted != h.total() {
			c.t.Errorf("%s counts %d teams and %v, want %d teams, %d correct, %d incorrect and nothing else",
				c.Name(node), s.Teams, s.Submissions, h.teams, h.correct, h.incorrect)
		}
	}
}

// checkBoard reads the board twice: in pages of an odd size, and in pages of the largest size.
func (h *recordedHunt) checkBoard(c *cluster, node int) {
	c.t.Helper()
	for _, size := range []int{oddPage, 1000} {
		var rows []rest.Row
		page := rest.LeaderboardParams{Hunt: h.id, PageSize: size, Consistency: rest.Strong}
		for {
			b, err := client.Call(c.t.Context(), c.at(node, c.AdminToken()), rest.GetLeaderboard, page, nil)
			if err != nil {
				c.t.Errorf("board of %s: %v", c.Name(node), err)
				return
			}
			rows = append(rows, b.Leaderboard...)
			if page.PageToken = b.NextPageToken; page.PageToken == "" {
				break
			}
		}
		if d := diffBoard(rows, h.board); d != "" {
			c.t.Errorf("the board of %s in pages of %d: %s", c.Name(node), size, d)
		}
	}
	b, err := client.Call(c.t.Context(), c.at(node, c.AdminToken()), rest.GetLeaderboard,
		rest.LeaderboardParams{Hunt: h.id, Consistency: rest.Strong, Paginate: new(false)}, nil)
	if err != nil {
		c.t.Errorf("the whole board of %s: %v", c.Name(node), err)
	} else if d := diffBoard(b.Leaderboard, h.board); d != "" {
		c.t.Errorf("the whole board of %s: %s", c.Name(node), d)
	}
}

// checkHistories checks that every team's history has each line once, in order. It retries,
// because the concurrent readers may overload the node.
func (h *recordedHunt) checkHistories(c *cluster, node int) {
	c.t.Helper()
	cl := c.at(node, c.AdminToken())
	cl.Attempts = client.DefaultAttempts
	var all errgroup.Group
	all.SetLimit(readers)
	for team, lines := range h.lines {
		all.Go(func() error { return checkHistory(c.t.Context(), cl, h.id, team, lines) })
	}
	if err := all.Wait(); err != nil {
		c.t.Errorf("%s: %v", c.Name(node), err)
	}
}

// checkHistory compares a team's history with its submissions.
func checkHistory(
	ctx context.Context, cl *client.Client, hunt fsm.HuntID, team fsm.TeamID, sent []rest.BatchLine,
) error {
	got, err := history(ctx, cl, hunt, team, rest.Default)
	if err != nil {
		return err
	}
	if len(got) != len(sent) {
		return fmt.Errorf("team %s has %d submissions, want %d", team, len(got), len(sent))
	}
	for i, want := range sent {
		s := got[len(got)-1-i]
		if s.Submission != fmt.Sprint(i+1) || s.Key != want.Key || s.Clue != want.Clue || s.Answer != want.Answer ||
			(want.At != nil && s.At != *want.At) {
			return fmt.Errorf("submission %d of team %s is %s, want %s", i+1, team, show(s), show(want))
		}
	}
	return nil
}

// history reads all pages of a team's history, newest first.
func history(
	ctx context.Context, cl *client.Client, hunt fsm.HuntID, team fsm.TeamID, cons rest.Consistency,
) ([]rest.Submission, error) {
	var all []rest.Submission
	page := rest.TeamPage{Hunt: hunt, Team: team, PageSize: 1000, Consistency: cons}
	for {
		p, err := client.Call(ctx, cl, rest.ListTeamSubmissions, page, nil)
		if err != nil {
			return nil, fmt.Errorf("history of team %s: %w", team, err)
		}
		all = append(all, p.Submissions...)
		if page.PageToken = p.NextPageToken; page.PageToken == "" {
			return all, nil
		}
	}
}

func between(rng *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(rng.Int64N(int64(most-least)))
}

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// maxDowntime bounds the time until a killed node is restarted.
	maxDowntime = 1500 * time.Millisecond
	// oddPage is a page size that leaves a partial last page.
	oddPage = 37
	// readers is the number of histories that are read concurrently.
	readers = 16
)

// killSchedule describes the faults during a replay.
type killSchedule struct {
	duration time.Duration // minimum duration of the replay
	kills    int           // minimum number of kills
	maxKills int           // maximum number of kills
	apart    time.Duration // all nodes run for one to two times this between kills
}

var (
	// shortKills is about full speed on two cores. On faster machines, the pacing ensures that the
	// kills happen during the replay.
	shortKills = killSchedule{duration: 8 * time.Second, kills: 2, maxKills: 3, apart: 1200 * time.Millisecond}
	longKills  = killSchedule{duration: 60 * time.Second, kills: 10, maxKills: math.MaxInt, apart: 2 * time.Second}
)

// TestRealHunt replays a real hunt while nodes are killed, then kills all nodes at once, and
// replays it again. Every submission must count exactly once, and the ranks must match the
// published ones.
func TestRealHunt(t *testing.T) {
	h := loadRealHunt(t)
	c := start(t, 3, smallHunts)
	rng := random(t)
	h.create(c)

	ctx, cancel := context.WithCancel(t.Context())
	var nemesis sync.WaitGroup
	var kills, leaders int
	schedule := form(shortKills, longKills)
	nemesis.Go(func() { kills, leaders = c.killNodes(ctx, rng, schedule) })
	begin := time.Now()
	sum := h.replay(c, "--min-duration", schedule.duration.String())
	took := time.Since(begin)
	cancel()
	nemesis.Wait()
	t.Logf("%d submissions in %.1f s, %d kills, %d of them of the controller's leader, %d lines sent again",
		sum.Lines, took.Seconds(), kills, leaders, sum.Resent)
	if kills < schedule.kills || leaders == 0 || took < schedule.duration {
		t.Errorf("%d kills (%d of leaders) in %v: want %d, some of leaders, in at least %v",
			kills, leaders, took, schedule.kills, schedule.duration)
	}
	c.settle()
	before := h.check(c)

	c.KillAll()
	c.restartTogether()
	c.settle()
	if after := h.check(c); !bytes.Equal(after, before) {
		t.Errorf("after all nodes were killed at once the board is\n%.2000s\nand was\n%.2000s", after, before)
	}

	sum = h.replay(c)
	if sum.Replayed != h.total() {
		t.Errorf("a second replay has %d lines replayed, want all %d", sum.Replayed, h.total())
	}
	if after := h.check(c); !bytes.Equal(after, before) {
		t.Errorf("a replay of what was known changed the board from\n%.2000s\nto\n%.2000s", before, after)
	}
}

// TestRealHuntFullSpeed replays the hunt as fast as possible, without faults.
func TestRealHuntFullSpeed(t *testing.T) {
	if !longForm {
		t.Skip("CAIRN_LONG=1 (make sim) runs it; TestRealHunt's short form plays at full speed while nodes die")
	}
	h := loadRealHunt(t)
	c := start(t, 3, smallHunts)
	h.create(c)
	begin := time.Now()
	h.replay(c)
	took := time.Since(begin)
	t.Logf("%d submissions in %.2f s: %.0f a second", h.total(), took.Seconds(), float64(h.total())/took.Seconds())
	h.check(c)
}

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

// killNodes repeatedly kills and restarts a random node, until ctx is done or the maximum is
// reached. The first victim, and a third of the others, is the controller's leader. It returns the
// number of kills, and how many hit that leader.
func (c *cluster) killNodes(ctx context.Context, rng *rand.Rand, schedule killSchedule) (kills, leaders int) {
	for kills < schedule.maxKills && delay.Sleep(ctx, between(rng, schedule.apart, 2*schedule.apart)) {
		i := rng.IntN(c.Nodes())
		lead, err := c.controllerLeader(ctx)
		if err == nil && (leaders == 0 || rng.IntN(3) == 0) {
			i = lead
		}
		c.Kill(i)
		kills++
		if err == nil && i == lead {
			leaders++
		}
		delay.Sleep(ctx, between(rng, 0, maxDowntime))
		up, cancel := context.WithTimeout(context.WithoutCancel(ctx), startWithin)
		err = c.Restart(up, i)
		cancel()
		if err != nil {
			c.t.Errorf("after kill %d: %v", kills, err)
			return kills, leaders
		}
	}
	return kills, leaders
}

func between(rng *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(rng.Int64N(int64(most-least)))
}

// controllerLeader is the node that leads the controller's group.
func (c *cluster) controllerLeader(ctx context.Context) (int, error) {
	cl, err := client.Call(ctx, c.admin(), rest.GetCluster, rest.Read{}, nil)
	if err != nil {
		return 0, err
	}
	for _, n := range cl.Nodes {
		for i := range c.Nodes() {
			if n.ID == cl.ControllerLeader && n.Name == c.Name(i) {
				return i, nil
			}
		}
	}
	return 0, fmt.Errorf("no leader of the controller is known")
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
		if status != 200 || board != nil && !bytes.Equal(body, board) {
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

// checkBoard reads the board in pages of an odd size and in the largest ones.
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
			want.At != nil && s.At != *want.At {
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

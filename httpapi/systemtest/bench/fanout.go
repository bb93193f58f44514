package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	solvesPerSecond = 5
	// guessingTeams is the number of teams of a large hunt that guess.
	guessingTeams = 200

	lossNodes, lossHunts = 9, 40
	// lossTimeout is the timeout of a request after the loss of a partition.
	lossTimeout = 2 * time.Second
)

type fanout struct {
	builds
	nodes int
	rate  float64
	loss  bool

	failed int64 // requests, while messages were counted
}

// figure is one result of one build.
type figure struct {
	name  string
	value float64
}

func fanoutCommand(o *options) *cobra.Command {
	p := &fanout{builds: builds{options: o}}
	cmd := o.command("fanout", "Count the messages between nodes that a guess and a leaderboard cause",
		`Measures this build and any --baseline. Messages are summed over the nodes, and net of the idle
cluster with the same streams of other hunts. The rows for idle nodes are not net.

For "streams", each node has one event stream, of a small hunt in which nothing happens. For a
leaderboard, five teams a second solve a clue, and each node has one phone that follows the hunt's
events and reads the leaderboard once a second. A spread hunt has 1,000 teams, and a small one 30.

Finally, two of nine nodes are killed, so that one partition loses its quorum. Of 40 small hunts,
one notices if a team's guess, the leaderboard, the list of teams or a pause fails.`, p.run)
	p.addFlags(cmd)
	f := cmd.Flags()
	f.IntVar(&p.nodes, "nodes", 21, "`N` nodes")
	f.Float64Var(&p.rate, "rate", 40, "`N` wrong guesses per second; a few are lost in the noise of idle traffic")
	f.BoolVar(&p.loss, "loss", true, "also measure the loss of a partition")
	return cmd
}

func (p *fanout) run(ctx context.Context) (*table, error) {
	if p.rate <= 0 || p.nodes < replicas {
		return nil, errors.New("--rate must be above 0, and --nodes at least 3")
	}
	all, remove, err := p.prepare(ctx)
	if err != nil {
		return nil, err
	}
	defer remove()
	results := map[string][]figure{}
	for _, of := range all {
		report := func(name string, value float64) {
			progress("%s: %s", name, formatCell(value))
			results[of.name] = append(results[of.name], figure{name, value})
		}
		err = errors.Join(err, p.withCluster(ctx, of, []int{p.nodes}, func(b *testbed) error {
			return p.countMessages(ctx, b, report)
		}))
		if p.loss {
			err = errors.Join(err, p.withCluster(ctx, of, []int{lossNodes}, func(b *testbed) error {
				return b.losePartition(ctx, report)
			}))
		}
	}
	if p.failed > 0 {
		err = errors.Join(err, fmt.Errorf("%d requests failed, so some counts of messages are wrong", p.failed))
	}
	t := newTable(chart{x: "figure", panels: [][]string{{"this_build"}}}, "figure", "baseline", "this_build", "ratio")
	for _, f := range results[thisBuild] {
		baseline := math.NaN()
		for _, old := range results[p.baseline] {
			if old.name == f.name {
				baseline = old.value
			}
		}
		t.add(f.name, baseline, f.value, f.value/baseline)
	}
	return t, err
}

func (p *fanout) countMessages(ctx context.Context, b *testbed, report func(string, float64)) error {
	guessed, err := b.createHunts(ctx, 1, largeTeams, true)
	if err != nil {
		return err
	}
	others, err := b.createHunts(ctx, p.nodes, smallTeams, true)
	if err != nil {
		return err
	}
	idle, err := b.idle(ctx, guessed[0], p.duration)
	if err != nil {
		return err
	}
	report("idle node-second", idle.messages.mean())
	wrong := guessing{phones: b.phonesOf(pickTeams(guessed, guessingTeams)), rate: p.rate}
	alone, err := p.net(ctx, b, idle, nil, wrong)
	if err != nil {
		return err
	}
	report("wrong guess", alone/p.rate)

	for _, hunt := range []struct {
		name   string
		teams  int
		public bool
	}{
		{"spread, public", largeTeams, true},
		{"spread, private", largeTeams, false},
		{"small, public", smallTeams, true},
		{"small, private", smallTeams, false},
	} {
		watched, err := b.createHunts(ctx, 1, hunt.teams, hunt.public)
		if err != nil {
			return err
		}
		teams := pickTeams(watched, min(hunt.teams, guessingTeams))
		for i, t := range teams { // later solves are worth more, so the first page keeps changing
			t.next = i / solvesPerSecond % (huntClues / 2)
		}
		viewers := make([]*phone, p.nodes)
		for node := range viewers {
			viewers[node] = b.newPhone(node, teams[node%len(teams)])
		}
		second, err := p.net(ctx, b, idle, viewers, guessing{b.phonesOf(teams), solvesPerSecond, 1})
		if err != nil {
			return err
		}
		report("leaderboard-second: "+hunt.name, second)
		deleteHunt(ctx, b.client, watched[0].ID) // so that no subscription outlasts its phones
	}

	streams := newStreamCrowd(ctx)
	defer streams.close()
	if err := streams.openStreams(b.phonesOf(pickTeams(others, p.nodes))); err != nil {
		return err
	}
	if idle, err = b.idle(ctx, guessed[0], p.duration); err != nil {
		return err
	}
	report("idle node-second with streams", idle.messages.mean())
	beside, err := p.net(ctx, b, idle, nil, wrong)
	if err != nil {
		return err
	}
	report("wrong guess with streams", beside/p.rate)
	report("wrong guess, with streams / without", beside/alone)
	return nil
}

// phonesOf returns a phone for each team, on each node in turn.
func (b *testbed) phonesOf(teams []*team) []*phone {
	phones := make([]*phone, len(teams))
	for i, t := range teams {
		phones[i] = b.newPhone(i%b.Nodes(), t)
	}
	return phones
}

// net returns the messages per second that the guesses and the viewers of the leaderboard add to idle.
func (p *fanout) net(ctx context.Context, b *testbed, idle usage, viewers []*phone, g guessing) (float64, error) {
	c := newStreamCrowd(ctx)
	if err := c.openStreams(viewers); err != nil {
		c.close()
		return 0, err
	}
	for _, viewer := range viewers {
		c.running.Go(func() {
			for due := time.Now().Add(rand.N(time.Second)); delay.Sleep(c.ctx, time.Until(due)); {
				c.record(c.boards, due, viewer.get(c.ctx, "/leaderboard?page_size=25&view=public"))
				due = due.Add(time.Second)
			}
		})
	}
	busy, err := c.measure(b, g, p.duration)
	p.failed += c.close()
	if err != nil {
		return 0, err
	}
	return busy.messages.minus(idle.messages).sum(), nil
}

// losePartition reports how many small hunts notice that a partition has lost its quorum.
func (b *testbed) losePartition(ctx context.Context, report func(string, float64)) error {
	hunts, err := b.createHunts(ctx, lossHunts, smallTeams, true)
	if err != nil {
		return err
	}
	victims, lost, err := b.quorumOfFewest(ctx)
	if err != nil {
		return err
	}
	var urls []string
	for i, url := range b.URLs() {
		if slices.Contains(victims, b.Name(i)) {
			b.Kill(i)
		} else {
			urls = append(urls, url)
		}
	}
	// The groups that kept their quorum elect leaders within this time, and no replica is replaced yet.
	const failover = 5 * time.Second
	delay.Sleep(ctx, failover)
	var noticed atomic.Int64
	var probes sync.WaitGroup
	for i, hunt := range hunts {
		c := &client.Client{
			Addrs: []string{urls[i%len(urls)]}, Token: b.AdminToken(), HTTP: b.client.HTTP,
			Timeout: lossTimeout, Attempts: 1,
		}
		probes.Go(func() {
			if probe(ctx, c, hunt) != nil {
				noticed.Add(1)
			}
		})
	}
	probes.Wait()
	report(fmt.Sprintf("partitions lost, of %d", lossNodes), float64(lost))
	report(fmt.Sprintf("small hunts that notice, of %d", lossHunts), float64(noticed.Load()))
	return ctx.Err()
}

// quorumOfFewest returns the names of two nodes that are a quorum of as few partitions as possible,
// but of at least one, and the number of those. The controller survives their loss, since it has five voters.
func (b *testbed) quorumOfFewest(ctx context.Context) (names []string, partitions int, err error) {
	list, err := client.Call(ctx, b.client, rest.ListPartitions, rest.Read{}, nil)
	if err != nil {
		return nil, 0, err
	}
	nodes, err := client.Call(ctx, b.client, rest.ListNodes, rest.Read{}, nil)
	if err != nil {
		return nil, 0, err
	}
	for i, first := range nodes.Nodes {
		for _, second := range nodes.Nodes[:i] {
			shared := 0
			for _, p := range list.Partitions {
				if slices.Contains(p.Target, first.ID) && slices.Contains(p.Target, second.ID) {
					shared++
				}
			}
			if shared > 0 && (names == nil || shared < partitions) {
				names = []string{first.Name, second.Name}
				partitions = shared
			}
		}
	}
	return names, partitions, nil
}

// probe reads a hunt, guesses for each of its teams and pauses it. It returns the first error.
func probe(ctx context.Context, c *client.Client, hunt crowdHunt) error {
	if _, err := client.Call(ctx, c, rest.GetLeaderboard, rest.LeaderboardParams{Hunt: hunt.ID}, nil); err != nil {
		return err
	}
	if _, err := client.Call(ctx, c, rest.ListTeams, rest.TeamsParams{Hunt: hunt.ID}, nil); err != nil {
		return err
	}
	for _, t := range hunt.Teams {
		path := rest.TeamPath{Hunt: hunt.ID, Team: t.ID}
		guess := rest.NewSubmission{Clue: clueID(0), Answer: "wrong"}
		if _, err := client.Call(ctx, c, rest.SubmitGuess, path, guess); err != nil {
			return err
		}
	}
	_, err := client.Call(ctx, c, rest.SetHuntState, rest.HuntPath{Hunt: hunt.ID}, rest.HuntState{State: "paused"})
	return err
}

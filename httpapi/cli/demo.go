package cli

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/httpapi/cli/local"
	"cairn/httpapi/cli/play"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Limits and timings of the demo.
const (
	maxDemoTeams = 1000
	// solveWithin is the fraction of the demo in which an average team solves every clue.
	solveWithin = 0.8
	// killEvery is the mean time between kills, and downFor the time until the node is restarted.
	killEvery = 5 * time.Second
	downFor   = 2 * time.Second
	// settleTimeout bounds the wait for replicas to spread.
	settleTimeout = 3 * time.Minute
	// cleanupTimeout bounds the final requests to the cluster.
	cleanupTimeout = 15 * time.Second
	boardRows      = 10
)

type demoFlags struct {
	nodes, teams int
	duration     time.Duration
	seed         uint64
	kill         bool
}

func demoCommand(a *app) *cobra.Command {
	var flags demoFlags
	cmd := &cobra.Command{
		Use:     "demo",
		Short:   "Play a simulated hunt on a local cluster",
		GroupID: groupNode,
		Long: `Start a cluster of child processes on free loopback ports, in a temporary directory, and
play the sample hunt with simulated teams. The command first prints the nodes' URLs and
the admin token, for use from another terminal. At the end it prints the leaderboard and
checks that every answer was counted exactly once. Ctrl-C ends the demo early. All
processes and files are removed either way.`,
		Example: `  cairn demo
  cairn demo --nodes 5 --teams 100 --for 2m --kill`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case flags.nodes < 1 || flags.nodes > local.MaxNodes:
				return usagef("--nodes must be 1 to %d", local.MaxNodes)
			case flags.teams < 1 || flags.teams > maxDemoTeams:
				return usagef("--teams must be 1 to %d", maxDemoTeams)
			case flags.duration <= 0:
				return usagef("--for must be positive")
			case flags.kill && flags.nodes < 3:
				return usagef("--kill needs at least 3 nodes, to keep a quorum")
			}
			err := runDemo(cmd.Context(), a, flags)
			if cmd.Context().Err() != nil && err != nil {
				fmt.Fprintln(a.Stderr, "Interrupted before the demo started.")
				return nil
			}
			return err
		},
	}
	f := cmd.Flags()
	f.IntVar(&flags.nodes, "nodes", 3, "`N` nodes")
	f.DurationVar(&flags.duration, "for", time.Minute, "how long the teams play")
	f.IntVar(&flags.teams, "teams", 40, "`N` teams")
	f.Uint64Var(&flags.seed, "seed", 1, "random `SEED` for the teams' behavior")
	f.BoolVar(&flags.kill, "kill", false, "kill and restart a random node every few seconds")
	return cmd
}

// runDemo starts a cluster, plays a hunt on it, and removes it.
func runDemo(ctx context.Context, a *app, flags demoFlags) error {
	doc, err := hunt.ParseYAML(a.Sample)
	if err != nil {
		return fmt.Errorf("the sample hunt: %w", err)
	}
	fmt.Fprintf(a.Stderr, "Starting %d nodes ...\n", flags.nodes)
	cl, remove, err := local.StartTemp(ctx, "cairn-demo-", local.Config{Nodes: flags.nodes})
	if err != nil {
		return err
	}
	defer remove()
	c, err := client.New(cl.URLs(), cl.AdminToken())
	if err != nil {
		return err
	}
	defer c.HTTP.CloseIdleConnections()
	printAccess(a, cl, doc)
	if err := settle(ctx, cl); err != nil {
		return err
	}
	teams, err := createDemoHunt(ctx, c, doc, flags)
	if err != nil {
		return err
	}

	g := newDemoMonitor(cl, c, doc.ID)
	playCtx, stop := context.WithTimeout(ctx, flags.duration)
	defer stop()
	var background sync.WaitGroup
	background.Go(func() { g.observe(playCtx) })
	background.Go(func() { showProgress(playCtx, a, g, flags.duration) })
	if flags.kill {
		background.Go(func() { g.killNodes(playCtx, rand.New(rand.NewPCG(flags.seed, 0))) })
	}
	tried := play.Run(playCtx, play.Config{
		Hunt: doc, Teams: teams, Addrs: cl.URLs(), HTTP: c.HTTP, Seed: flags.seed,
		For:       time.Duration(solveWithin * float64(flags.duration)),
		Submitted: g.submitted, Wrong: g.wrong,
	})
	stop()
	background.Wait()
	return finishDemo(context.WithoutCancel(ctx), a, g, tried)
}

func settle(ctx context.Context, cl *local.Cluster) error {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	return cl.Settled(ctx)
}

// printAccess prints the addresses and the token of the demo cluster.
func printAccess(a *app, cl *local.Cluster, doc *hunt.Document) {
	fmt.Fprintln(a.Stderr)
	for i, url := range cl.URLs() {
		fmt.Fprintf(a.Stderr, "  %-4s %s\n", cl.Name(i), url)
	}
	fmt.Fprintf(a.Stderr, `  admin token  %s

From another terminal:
  export CAIRN_ADDR=%s CAIRN_TOKEN=%s
  cairn status --watch
  cairn leaderboard %s --watch

`, cl.AdminToken(), strings.Join(cl.URLs(), ","), cl.AdminToken(), doc.ID)
}

// createDemoHunt creates the hunt and its teams.
func createDemoHunt(ctx context.Context, c *client.Client, doc *hunt.Document, flags demoFlags) ([]play.Team, error) {
	if _, _, err := c.CreateHunt(ctx, doc.JSON()); err != nil {
		return nil, fmt.Errorf("create the sample hunt: %w", err)
	}
	var teams []play.Team
	err := c.CreateTeams(ctx, doc.ID, slices.Values(play.NewTeams(flags.teams, flags.seed)), func(line rest.TeamLine) error {
		if line.Error != nil {
			return client.ProblemError(line.Error)
		}
		teams = append(teams, play.Team{ID: line.Team.ID, Token: line.Token})
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("register the teams: %w", err)
	}
	return teams, nil
}

// showProgress updates the status line until ctx is done.
func showProgress(ctx context.Context, a *app, g *demoMonitor, duration time.Duration) {
	l := newLive(newScreen(a.Stderr, a.Getenv))
	ticker := time.NewTicker(redrawEvery)
	defer ticker.Stop()
	start := time.Now()
	draw := func(int) string { return g.line(time.Since(start), duration) }
	for {
		select {
		case <-ctx.Done():
			l.finish(draw)
			return
		case text := <-g.messages:
			l.printf("%s", text)
		case <-ticker.C:
			l.status(draw)
		}
	}
}

// finishDemo prints the final leaderboard and checks the cluster's counts against the players'.
func finishDemo(ctx context.Context, a *app, g *demoMonitor, tried int) error {
	ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()
	board, _, err := readBoard(ctx, g.client, g.hunt, client.Board{}, boardRows, client.Strong)
	if err != nil {
		return fmt.Errorf("the final board: %w", err)
	}
	stats, err := g.client.Stats(ctx, g.hunt, client.Strong)
	if err != nil {
		return fmt.Errorf("the final counts: %w", err)
	}
	mine := g.counts()
	if err := a.emit(view{board, func(p *page) {
		p.printf("\n")
		p.table(boardTable(board.Leaderboard))
		p.printf("\n%s\n", mine.sentence())
	}}); err != nil {
		return err
	}
	return mine.audit(stats, tried)
}

// counts are the results that the players received.
type counts struct {
	keys     map[string]bool // idempotency keys that have a result
	verdicts map[string]int  // each key counts once
	retried  int             // results for keys that already had one
	kills    int
	wrong    []string // violated invariants
}

func (c *counts) total() int {
	n := 0
	for _, v := range c.verdicts {
		n += v
	}
	return n
}

func (c *counts) sentence() string {
	parts := make([]string, 0, len(verdicts))
	for _, v := range verdicts {
		if n := c.verdicts[v]; n > 0 {
			parts = append(parts, fmt.Sprintf("%s %s", thousands(n), strings.ReplaceAll(v, "_", " ")))
		}
	}
	s := fmt.Sprintf("%s answers (%s); %s sent twice and counted once", thousands(c.total()), strings.Join(parts, ", "), thousands(c.retried))
	if c.kills > 0 {
		s += "; " + count(c.kills, "kill")
	}
	return s
}

// audit compares the players' counts with the cluster's. A submission in flight at the end may
// have been applied without a response, so the cluster must have stored at least what was
// acknowledged and at most what was attempted.
func (c *counts) audit(stats *rest.Stats, tried int) error {
	stored := 0
	for _, v := range verdicts {
		n := stats.Submissions[v]
		stored += n
		if n < c.verdicts[v] {
			c.wrong = append(c.wrong, fmt.Sprintf("%d submissions were acknowledged as %q, but the cluster stored %d", c.verdicts[v], v, n))
		}
	}
	if stored > tried {
		c.wrong = append(c.wrong, fmt.Sprintf("players sent %d submissions, but the cluster stored %d", tried, stored))
	}
	if len(c.wrong) > 0 {
		return fsm.Errorf(fsm.Internal, "the demo detected violations:\n  %s", strings.Join(c.wrong, "\n  "))
	}
	return nil
}

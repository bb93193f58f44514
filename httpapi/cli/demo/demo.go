// Package demo implements "cairn demo", with a cluster from package local and teams from package play.
package demo

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/cli/demo/play"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/huntfiles"
	"cairn/httpapi/cli/internal/organizer"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/sheets"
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
	cleanupTimeout = time.Minute
	boardRows      = 10
)

type demoFlags struct {
	nodes, teams      int
	duration          time.Duration
	seed              uint64
	kill              bool
	listen, publicURL string
}

// Command returns the command "demo".
func Command(a *command.App) *cobra.Command {
	var flags demoFlags
	cmd := &cobra.Command{
		Use:     "demo",
		Short:   "Play a sample hunt against simulated teams, on a local cluster",
		GroupID: command.GroupNode,
		Long: `Start a cluster of child processes in a temporary directory, and open a sample hunt in which
simulated teams play. The command prints a link and a QR code to play along, the link of
the big screen, a link that signs in to the console, and the admin token for use from
another terminal.

The nodes listen on loopback. A proxy at --listen gives browsers one address; by default,
phones on the same private network can reach it.

At the end the command prints the leaderboard and checks that every answer was counted
exactly once. Ctrl-C ends the demo early. All processes and files are removed either way.`,
		Example: `  cairn demo
  cairn demo --nodes 5 --teams 100 --for 2m --kill`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case flags.nodes < 1 || flags.nodes > local.MaxNodes:
				return command.Usagef("--nodes must be 1 to %d", local.MaxNodes)
			case flags.teams < 1 || flags.teams > maxDemoTeams:
				return command.Usagef("--teams must be 1 to %d", maxDemoTeams)
			case flags.duration <= 0:
				return command.Usagef("--for must be positive")
			case flags.kill && flags.nodes < 3:
				return command.Usagef("--kill needs at least 3 nodes, to keep a quorum")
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
	f.DurationVar(&flags.duration, "for", 15*time.Minute, "how long the hunt lasts")
	f.IntVar(&flags.teams, "teams", 40, "`N` teams")
	f.Uint64Var(&flags.seed, "seed", 1, "random `SEED` for the teams' behavior")
	f.BoolVar(&flags.kill, "kill", false, "kill and restart a random node every few seconds")
	f.StringVar(&flags.listen, "listen", ":0", "listen `HOST:PORT` for browsers; 127.0.0.1:0 admits only this machine")
	f.StringVar(&flags.publicURL, "public-url", "", "`URL` at which phones reach --listen, such as an HTTPS tunnel")
	return cmd
}

// runDemo starts a cluster, plays a hunt on it, and removes it.
func runDemo(ctx context.Context, a *command.App, flags demoFlags) error {
	site, err := listenDemo(flags.listen, flags.publicURL)
	if err != nil {
		return err
	}
	defer site.listener.Close()

	fmt.Fprintf(a.Stderr, "Starting %s ...\n", term.Count(flags.nodes, "node"))
	cl, remove, err := local.StartTemp(ctx, "cairn-demo-", local.Config{
		Nodes: flags.nodes,
		Flags: []string{"--public-url", site.public, "--proxy", "127.0.0.1/32", "--backup-to", "none"},
	})
	if err != nil {
		return err
	}
	defer remove()
	c, err := client.New(cl.URLs(), cl.AdminToken())
	if err != nil {
		return err
	}
	defer c.HTTP.CloseIdleConnections()
	if err := settle(ctx, cl); err != nil {
		return err
	}

	h, doc, err := createDemoHunt(ctx, a, c, flags.duration)
	if err != nil {
		return fmt.Errorf("create the sample hunt: %w", err)
	}
	teams, joinCode, err := createDemoTeams(ctx, c, h.ID, flags)
	if err != nil {
		return fmt.Errorf("register the teams: %w", err)
	}
	stations, err := sheets.New(h, nil, h.URL, time.Local, "")
	if err != nil {
		return err
	}
	stations.Poster = nil
	// Only a screen with a token shows photos.
	display, err := client.Call(ctx, c, rest.CreateDisplay, rest.HuntPath{Hunt: h.ID}, rest.NewHuntToken{Name: "Demo"})
	if err != nil {
		return fmt.Errorf("create the big screen's token: %w", err)
	}

	defer site.serve(cl, stations)()
	if err := site.invite(a, h.ID, joinCode, cl.AdminToken(), display.Secret); err != nil {
		return err
	}
	printAccess(a, cl)
	return playDemo(ctx, a, cl, c, doc, teams, flags)
}

// playDemo runs the simulated teams until the hunt ends, and checks the result.
func playDemo(
	ctx context.Context, a *command.App, cl *local.Cluster, c *client.Client, doc *document.Document, teams []play.Team,
	flags demoFlags,
) error {
	monitor := newDemoMonitor(cl, c, doc.ID)
	playCtx, stop := context.WithDeadline(ctx, doc.EndsAt.Std())
	defer stop()

	var background sync.WaitGroup
	background.Go(func() { monitor.observe(playCtx) })
	background.Go(func() { showProgress(playCtx, a, monitor, flags.duration) })
	if flags.kill {
		background.Go(func() { monitor.killNodes(playCtx, rand.New(rand.NewPCG(flags.seed, 0))) })
	}

	cfg := play.Config{
		Hunt:      doc,
		Teams:     teams,
		Addrs:     cl.URLs(),
		HTTP:      c.HTTP,
		Seed:      flags.seed,
		For:       time.Duration(solveWithin * float64(flags.duration)),
		Submitted: monitor.submitted,
		Violation: monitor.recordViolation,
	}
	background.Go(func() { play.Judge(playCtx, c, cfg) })
	play.Run(playCtx, cfg)
	<-playCtx.Done() // people may still be playing
	background.Wait()

	// Ctrl-C only ends the play. The leaderboard and the check still follow.
	return finishDemo(context.WithoutCancel(ctx), a, monitor, teams)
}

func settle(ctx context.Context, cl *local.Cluster) error {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	return cl.Settled(ctx)
}

// printAccess prints how to operate the demo cluster.
func printAccess(a *command.App, cl *local.Cluster) {
	fmt.Fprintf(a.Stderr, `To operate the cluster from another terminal, with its admin token:
  export CAIRN_ADDR=%s CAIRN_TOKEN=%s
  ./cairn status --watch

`, strings.Join(cl.URLs(), ","), cl.AdminToken())
}

// createDemoHunt creates the sample hunt. The returned document includes the generated codes.
func createDemoHunt(
	ctx context.Context, a *command.App, c *client.Client, duration time.Duration,
) (*rest.Hunt, *document.Document, error) {
	files, err := a.Example(command.DefaultExample)
	if err != nil {
		return nil, nil, err
	}
	source, err := fs.ReadFile(files, command.ExampleFile)
	if err != nil {
		return nil, nil, err
	}
	doc, err := document.ParseYAML(source)
	if err != nil {
		return nil, nil, err
	}

	doc.Public = true                            // so that the home page lists it
	doc.Registration = document.RegistrationOpen // so that the QR code on the big screen works without a card
	doc.EndsAt = fsm.TimeOf(time.Now().Add(duration))
	pictures, err := huntfiles.Resolve(doc, files)
	if err != nil {
		return nil, nil, err
	}

	h, err := client.Call(ctx, c, rest.CreateHunt, nil, doc.JSON())
	if err != nil {
		return nil, nil, err
	}
	if _, err := pictures.Upload(ctx, c, nil); err != nil {
		return nil, nil, err
	}
	doc, err = document.Parse(h.Document)
	return h, doc, err
}

// createDemoTeams registers the simulated teams, and one for people, whose join code it returns.
func createDemoTeams(
	ctx context.Context, c *client.Client, id fsm.HuntID, flags demoFlags,
) (teams []play.Team, joinCode string, err error) {
	people := rest.NewTeam{ID: "you", Name: "Your Team"}
	all := append(play.NewTeams(flags.teams, flags.seed), people)
	err = c.CreateTeams(ctx, id, all, func(_ int, line rest.TeamLine) error {
		switch {
		case line.Error != nil:
			return client.ProblemError(line.Error)
		case line.Team.ID == people.ID:
			joinCode = line.Team.JoinCode
		default:
			teams = append(teams, play.Team{ID: line.Team.ID, Token: line.Token})
		}
		return nil
	})
	return teams, joinCode, err
}

// showProgress updates the status line until ctx is done.
func showProgress(ctx context.Context, a *command.App, m *demoMonitor, duration time.Duration) {
	l := a.StatusLine()
	ticker := time.NewTicker(term.RedrawEvery)
	defer ticker.Stop()
	start := time.Now()
	draw := func(int) string { return m.line(time.Since(start), duration) }
	for {
		select {
		case <-ctx.Done():
			l.Finish(draw)
			return
		case text := <-m.messages:
			l.Printf("%s", text)
		case <-ticker.C:
			l.Update(draw)
		}
	}
}

// finishDemo prints the final leaderboard and checks the cluster's counts against the players'.
func finishDemo(ctx context.Context, a *command.App, m *demoMonitor, teams []play.Team) error {
	ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()

	board, _, err := organizer.ReadBoard(ctx, m.client,
		rest.LeaderboardParams{Hunt: m.hunt, Consistency: rest.Strong}, boardRows)
	if err != nil {
		return fmt.Errorf("the final board: %w", err)
	}
	stored, err := readSubmissions(ctx, m.client, m.hunt, teams)
	if err != nil {
		return fmt.Errorf("the teams' submissions: %w", err)
	}

	mine := m.counts()
	if err := a.Print(board, func(p *term.Page) {
		p.Printf("\n")
		p.Table(organizer.BoardTable(board.Leaderboard))
		p.Printf("\n%s\n", mine.summary())
	}); err != nil {
		return err
	}
	return mine.audit(stored)
}

func readSubmissions(
	ctx context.Context, c *client.Client, id fsm.HuntID, teams []play.Team,
) (all []rest.Submission, err error) {
	for _, team := range teams {
		list, err := command.List(ctx, c, rest.ListTeamSubmissions, rest.TeamPage{Hunt: id, Team: team.ID}, 0)
		if err != nil {
			return nil, err
		}
		all = append(all, list.Submissions...)
	}
	return all, nil
}

// counts are the results that the players received.
type counts struct {
	keys       map[string]string // the verdict of each idempotency key that has a result
	verdicts   map[string]int    // each key counts once
	retried    int               // results for keys that already had one
	kills      int
	violations []string // violated invariants
}

func (c *counts) summary() string {
	parts := make([]string, 0, len(organizer.Verdicts))
	for _, v := range organizer.Verdicts {
		if n := c.verdicts[v]; n > 0 {
			parts = append(parts, fmt.Sprintf("%s %s", term.Thousands(n), strings.ReplaceAll(v, "_", " ")))
		}
	}
	s := fmt.Sprintf("%s answers (%s); %s sent twice and counted once",
		term.Thousands(len(c.keys)), strings.Join(parts, ", "), term.Thousands(c.retried))
	if c.kills > 0 {
		s += "; " + term.Count(c.kills, "kill")
	}
	return s
}

// audit checks that every acknowledged submission is stored with its verdict, and that no key is
// stored twice. A submission that was in flight at the end may be stored without a response.
func (c *counts) audit(stored []rest.Submission) error {
	missing := maps.Clone(c.keys)
	seen := map[string]bool{}
	for _, s := range stored {
		if seen[s.Key] {
			c.violations = append(c.violations, fmt.Sprintf("submission %s is stored twice", s.Key))
		}
		seen[s.Key] = true
		if missing[s.Key] == s.Verdict {
			delete(missing, s.Key)
		}
	}

	if len(missing) > 0 {
		c.violations = append(c.violations,
			term.Count(len(missing), "acknowledged submission")+" missing or stored with another verdict")
	}
	if len(c.violations) > 0 {
		return fsm.Errorf(fsm.Internal, "the demo detected violations:\n  %s", strings.Join(c.violations, "\n  "))
	}
	return nil
}

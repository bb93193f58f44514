package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/crowd"
)

const (
	// solveInterval is the time between two solves in a watched hunt.
	solveInterval = 100 * time.Millisecond
	// watchedWarmup covers the first round of standings, which scans all teams.
	watchedWarmup = 4 * time.Second
)

// watchedScorings are the kinds of hunts that are measured, each with a clue of its own.
var watchedScorings = []string{"fixed", "dynamic", "frozen"}

type watchedBench struct {
	builds
	teams []int
}

func watchedCommand(o *options) *cobra.Command {
	p := &watchedBench{builds: builds{options: o}}
	cmd := o.command("watched", "Measure the CPU time of a watched leaderboard by the number of teams",
		`One node has a hunt in which every team has scored. Ten teams a second solve another clue, while a
phone shows the leaderboard. That clue has fixed points, or a value that falls with each solve, or the
leaderboard is frozen. With --baseline, both builds are measured at the same time.`, p.run)
	p.addFlags(cmd)
	cmd.Flags().IntSliceVar(&p.teams, "teams", []int{1000, 100_000}, "sizes `N[,N...]` of the hunt")
	return cmd
}

func (p *watchedBench) run(ctx context.Context) (*table, error) {
	if least := int((watchedWarmup+p.duration)/solveInterval) + 1; len(p.teams) == 0 || slices.Min(p.teams) < least {
		return nil, fmt.Errorf("--teams must be at least %d for this duration", least)
	}
	all, err := p.prepare(ctx)
	if err != nil {
		return nil, err
	}

	t := newTable("scoring", "teams", "build", "cpu_ms/s")
	for _, teams := range p.teams {
		if err := p.measureSize(ctx, t, all, teams); err != nil {
			return t, fmt.Errorf("%d teams: %w", teams, err)
		}
	}
	t.sortBy("scoring")
	return t, nil
}

// watchedHunt is the hunt of one build.
type watchedHunt struct {
	*testbed
	load.Hunt
}

func (p *watchedBench) measureSize(ctx context.Context, t *table, all []build, teams int) error {
	hunts := make([]watchedHunt, len(all))
	for i, of := range all {
		b, err := p.optionsOf(of).start(ctx, 1)
		if err != nil {
			return err
		}
		defer b.discard()
		hunts[i].testbed = b
		if hunts[i].Hunt, err = b.createScoredHunt(ctx, teams); err != nil {
			return err
		}
	}

	for _, scoring := range watchedScorings {
		cores := make([]float64, len(all))
		if err := forEach(ctx, len(all), func(ctx context.Context, i int) (err error) {
			cores[i], err = hunts[i].measure(ctx, scoring, p.duration)
			return err
		}); err != nil {
			return fmt.Errorf("%s: %w", scoring, err)
		}
		for i, of := range all {
			t.add(scoring, teams, of.name, 1000*cores[i])
		}
	}
	return nil
}

// watchedDocument returns the hunt for a kind of scoring. All versions have the same clues.
func watchedDocument(id fsm.HuntID, scoring string) rest.Document {
	falling := ""
	if scoring == "dynamic" {
		falling = `"scoring": {"minimum": 1, "decay": 1000},`
	}
	return fmt.Appendf(nil, `{"id": %q, "clues": [
		{"id": "first", "points": 1, "answers": ["right"]},
		{"id": "fixed", "points": 10, "answers": ["right"]},
		{"id": "dynamic", "points": 100000, %s "answers": ["right"]},
		{"id": "frozen", "points": 10, "answers": ["right"]}]}`, id, falling)
}

// createScoredHunt creates a hunt whose teams have all solved one clue.
func (b *testbed) createScoredHunt(ctx context.Context, teams int) (load.Hunt, error) {
	progress("Registering %d teams ...", teams)
	hunt, err := load.CreateHunt(ctx, b.client, fsm.HuntID(b.newID()), teams)
	if err != nil {
		return hunt, err
	}

	lines := make([]rest.BatchLine, teams)
	for i, team := range hunt.Teams {
		lines[i] = rest.BatchLine{Key: "first", Team: team.ID, Clue: "first", Answer: "right"}
	}
	_, err = b.client.SubmitBatch(ctx, hunt.ID, lines, func(_ int, result rest.BatchResult) error {
		if result.Error != nil {
			return client.ProblemError(result.Error)
		}
		return nil
	})
	return hunt, err
}

// measure returns the cores that the node uses while teams solve the clue that is named after the scoring.
func (h *watchedHunt) measure(ctx context.Context, scoring string, d time.Duration) (float64, error) {
	path := rest.HuntPath{Hunt: h.ID}
	_, err := client.Call(ctx, h.client, rest.ReplaceHunt, path, watchedDocument(h.ID, scoring),
		client.IfMatch("*"), client.Confirm())
	if err == nil && scoring == "frozen" {
		_, err = client.Call(ctx, h.client, rest.FreezeHunt, path, rest.Freeze{})
	}
	if err != nil {
		return 0, err
	}

	phones := crowd.New(ctx, h.URLs())
	defer phones.Close()
	phase := phones.Begin()
	if err := h.watch(ctx, phones); err != nil {
		return 0, err
	}

	playing, stop := context.WithCancel(ctx)
	var players errgroup.Group
	players.Go(func() error { return h.solve(playing, fsm.ClueID(scoring)) })

	delay.Sleep(ctx, watchedWarmup)
	cores, err := h.cores(ctx, d)
	stop()
	if failed := phase.Errors(); len(failed) > 0 {
		err = errors.Join(err, fmt.Errorf("the phone had errors: %v", failed))
	}
	return mean(cores), errors.Join(err, players.Wait())
}

// watch shows the leaderboard on the phone of the last team.
func (h *watchedHunt) watch(ctx context.Context, phones *crowd.Crowd) error {
	params := rest.TeamParams{Hunt: h.ID, Team: h.Teams[len(h.Teams)-1].ID}
	team, err := client.Call(ctx, h.client, rest.GetTeam, params, nil)
	if err != nil {
		return err
	}

	phone := phones.NewPhone(h.ID)
	if err := phone.Join(team.JoinCode); err != nil {
		return err
	}
	phone.ShowLeaderboard()
	return nil
}

// solve lets one team after another solve a clue until ctx ends.
func (h *watchedHunt) solve(ctx context.Context, clue fsm.ClueID) error {
	next := time.Now()
	for _, team := range h.Teams {
		_, err := client.Call(ctx, h.client, rest.SubmitGuess, rest.TeamPath{Hunt: h.ID, Team: team.ID},
			rest.NewSubmission{Clue: clue, Answer: "right"})
		next = next.Add(solveInterval)
		if err != nil || !delay.Sleep(ctx, time.Until(next)) {
			return unlessEnded(ctx, err)
		}
	}
	return nil
}

// unlessEnded returns err, unless the end of ctx explains it.
func unlessEnded(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}

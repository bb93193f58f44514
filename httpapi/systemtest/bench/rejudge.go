package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"cairn/fsm"
	"cairn/httpapi/cli/load"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// missedAnswer is the wrong answer that one team in missedEvery has sent, and the rejudge accepts.
	missedAnswer, missedEvery = "a missed answer", 10
	importStreams             = 4
	// Players offer playerShare of the cluster's capacity.
	playerShare = 0.1
)

type rejudge struct {
	*options
	submissions, teams, turns int
	round                     time.Duration
}

func rejudgeCommand(o *options) *cobra.Command {
	p := &rejudge{options: o}
	cmd := o.command("rejudge", "Measure a rejudge against the import of its submissions, and its effect on players",
		`Imports wrong answers to one clue, all different but for one that a tenth of the teams send, and
times a dry run that accepts it. The target for time/import is at most 0.1. Then players of the same
hunt offer a tenth of the cluster's capacity, in turns with and without dry runs that follow each
other without a pause. The target for p99/baseline is at most 2. The last rows time the feed, the
count of wrong answers and the real rejudge. The defaults take about two minutes.`, p.run)
	f := cmd.Flags()
	f.IntVar(&p.submissions, "submissions", 1_000_000, "`N` submissions to import")
	f.IntVar(&p.teams, "teams", 20_000, "`N` teams")
	f.IntVar(&p.turns, "turns", 10, "`N` turns of players with and without a dry run")
	f.DurationVar(&p.round, "round", 2*time.Second, "duration of a round")
	return cmd
}

func (p *rejudge) run(ctx context.Context) (*table, error) {
	if p.teams < capacityClients || p.submissions < p.teams || p.turns < 1 {
		return nil, fmt.Errorf("need at least %d teams, as many submissions, and one turn", capacityClients)
	}
	b, err := p.start(ctx, replicas, nil)
	if err != nil {
		return nil, err
	}
	defer b.close()
	players, err1 := b.workload(ctx, 1, p.teams, p.round)
	other, err2 := b.workload(ctx, 1, defaultTeams, p.round)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	capacity, err := b.capacity(ctx, other, p.round)
	if err != nil {
		return nil, err
	}
	players.Rate = playerShare * capacity
	players.Concurrency = quietClients

	t := newImportTable()
	guesses := b.client.Guesses()
	hunt := players.Hunt
	if err := t.time("import", func() error { return p.importGuesses(ctx, b.client, players) }); err != nil {
		return t.table, err
	}
	dryRun := func() error { return p.accept(ctx, guesses, hunt, true) }
	if err := t.time("dry run", dryRun); err != nil {
		return t.table, err
	}
	if err := t.comparePlayers(ctx, b, players, p.turns, "players during dry runs", dryRun); err != nil {
		return t.table, err
	}
	feed := func(f client.SubmissionFilter) func() error {
		return func() error { _, err := guesses.Submissions(ctx, hunt, f, client.Page{}); return err }
	}
	count := func() error { _, err := guesses.WrongAnswers(ctx, hunt, "", client.Page{}); return err }
	return t.table, errors.Join(
		t.time("feed, first page", feed(client.SubmissionFilter{})),
		t.time("feed, no match", feed(client.SubmissionFilter{Answer: "absent"})),
		t.time("wrong answers", count), t.time("wrong answers again", count),
		t.time("rejudge", func() error { return p.accept(ctx, guesses, hunt, false) }),
	)
}

// importGuesses imports the submissions over several streams, each with its own teams.
func (p *rejudge) importGuesses(ctx context.Context, c *client.Client, hunt load.Config) error {
	var streams errgroup.Group
	for stream := range importStreams {
		lines := func(yield func(rest.BatchLine) bool) {
			for n := range p.submissions {
				team := n % p.teams
				if team%importStreams != stream {
					continue
				}
				line := rest.BatchLine{
					Key: "import-" + strconv.Itoa(n), Team: hunt.Teams[team].ID, Clue: load.Clue,
					Answer: "Wrong answer " + strconv.Itoa(n),
				}
				if n < p.teams && team%missedEvery == 0 {
					line.Answer = missedAnswer
				}
				if !yield(line) {
					return
				}
			}
		}
		streams.Go(func() error {
			return c.SubmitBatch(ctx, hunt.Hunt, lines, func(r rest.BatchResult) error {
				if r.Error != nil {
					return client.ProblemError(r.Error)
				}
				return nil
			})
		})
	}
	return streams.Wait()
}

// accept rejudges with the missed answer, and checks the number of changes.
func (p *rejudge) accept(ctx context.Context, g client.Guesses, hunt fsm.HuntID, dryRun bool) error {
	changes := 0
	err := g.Rejudge(ctx, hunt, rest.NewRejudge{Clue: load.Clue, Accept: missedAnswer, DryRun: dryRun},
		func(step *rest.Rejudge) { changes += len(step.Changes) })
	if want := (p.teams + missedEvery - 1) / missedEvery; err == nil && changes != want {
		return fmt.Errorf("%d changes, expected %d", changes, want)
	}
	return err
}

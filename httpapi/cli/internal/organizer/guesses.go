package organizer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func huntRejudge(a *command.App) *cobra.Command {
	var in rest.NewRejudge
	var mark rest.AnswerMark
	var right string
	cmd := &cobra.Command{
		Use:   "rejudge HUNT",
		Short: "Judge past guesses again, by the hunt's current version",
		Long: `Judge all recorded guesses again, after an answer or a course was corrected, or a team was
moved to another division. A team gets the solve at the time of its first guess that is now
right, and a refund of the clue's hints that it bought later. Solves are taken away only with
--revoke, and never those that staff granted. If a wrong answer would keep its points, the
command says so and asks; --yes keeps them. If the command is interrupted, repeat it: it makes
the changes that are missing.

POINTS is the change at one clue. A second table has the whole effect on all teams' scores,
times and ranks.`,
		Example: `  cairn hunt rejudge lighthouse --clue tide-table --accept "low tide" --dry-run
  cairn hunt rejudge lighthouse --team red`,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if mark.Right = right != ""; mark.Right || mark != (rest.AnswerMark{}) {
				mark.Answer = cmp.Or(right, mark.Answer)
				in.Mark = &mark
			}
			all := &rest.Rejudge{Changes: []rest.RejudgeChange{}}
			began := time.Now()
			status := a.StatusLine()

			// A further answer or a mark makes no other answer wrong, and a question has named the wrong answers.
			mayKeepSolves := !in.Revoke && in.Accept == "" && in.Mark == nil
			ask := c.Confirming
			c.Confirming = func(rejection *rest.Problem) error {
				mayKeepSolves = false
				return ask(rejection)
			}

			err := c.Rejudge(ctx, fsm.HuntID(args[0]), in, func(step *rest.Rejudge) {
				step.Changes = append(all.Changes, step.Changes...)
				step.WithoutPosition = append(all.WithoutPosition, step.WithoutPosition...)
				step.Results = cmp.Or(all.Results, step.Results)
				all = step
				status.Update(func(columns int) string {
					return term.Bar(columns, step.Progress.Teams, step.Progress.Total, time.Since(began))
				})
			})
			status.Clear()

			// A rejudge that fails midway has applied its earlier steps, so their changes are still printed.
			hasBegun := all.HuntVersion != 0 || fsm.KindOf(err) == fsm.OutcomeUnknown
			if err != nil && hasBegun && !in.DryRun {
				fmt.Fprintln(a.Stderr, "The rejudge is incomplete. Repeat the command; no team is changed twice.")
			}
			if err != nil && (in.DryRun || len(all.Changes) == 0) {
				return err
			}
			return errors.Join(err, a.Print(all, func(p *term.Page) {
				rejudgeReport(p, all, in.DryRun, readTitles(ctx, c, fsm.HuntID(args[0])))
				if in.DryRun && len(all.Changes) > 0 {
					printRejudgedPlaces(ctx, c, p, fsm.HuntID(args[0]), in)
				} else if err == nil && len(all.Changes) > 0 {
					effectText(p, all.Results)
				}
				printWithoutPosition(p, all.WithoutPosition)
				if err == nil && mayKeepSolves {
					printKeptSolves(ctx, c, p, fsm.HuntID(args[0]), in, all.Changes)
				}
			}))
		}),
	}

	command.YesFlag(cmd)
	f := cmd.Flags()
	f.StringVar((*string)(&in.Clue), "clue", "", "judge only this `CLUE`")
	f.StringVar((*string)(&in.Team), "team", "", "judge only this `TEAM`")
	f.StringVar(&in.Accept, "accept", "", "first add this `TEXT` to the answers of --clue")
	f.StringVar(&right, "right", "", "mark the answer `TEXT` of --clue as right, and no other spelling")
	f.StringVar(&mark.Answer, "wrong", "", "mark the answer `TEXT` of --clue as wrong, and take its solves away")
	f.StringVar(&mark.InsteadOf, "instead-of", "", "with --right: the `ANSWER` that it stands for, if several are required")
	f.BoolVar(&mark.Solution, "solution", false, "with --right: show it to teams as the solution")
	f.BoolVar(&mark.MatchCase, "match-case", false, "with --right or --wrong: mark only these capital letters")
	cmd.MarkFlagsMutuallyExclusive("accept", "right", "wrong")
	f.BoolVar(&in.DryRun, "dry-run", false, "show the changes without making them or adding the answer")
	f.BoolVar(&in.Revoke, "revoke", false, "also take away solves whose guesses are now wrong or out of order")
	return cmd
}

func rejudgeReport(p *term.Page, r *rest.Rejudge, dryRun bool, titles clueTitles) {
	teams := map[fsm.TeamID]bool{}
	for _, c := range r.Changes {
		teams[c.Team] = true
	}
	if len(teams) > 0 {
		p.Table(titles.addTo(command.RejudgeTable(r.Changes)))
	}
	verb := "Changed"
	if dryRun {
		verb = "Dry run: would change"
	}
	p.Printf("%s %s of %s, by version %d of the hunt.\n",
		verb, term.Thousands(len(teams)), term.Count(r.Progress.Total, "team"), r.HuntVersion)
}

func printWithoutPosition(p *term.Page, gains []rest.RejudgeChange) {
	if len(gains) == 0 {
		return
	}
	p.Printf("\nThese right answers do not count, because a position is required and none was recorded.\n" +
		"If you know that a team was there, grant it the solve.\n")
	t := term.NewTable("=TEAM", "NAME", "=CLUE", "@AT", "ANSWER", ">POINTS")
	for _, c := range gains {
		t.Add(c.Team, c.Name, c.Clue, c.At, term.OrDash(cmp.Or(c.AnswerText, c.Answer)), c.Points)
	}
	p.Table(t)
}

// printRejudgedPlaces adds the changed places to a dry run. A hunt may be too large for that, which is no failure of
// the dry run.
func printRejudgedPlaces(ctx context.Context, c *client.Client, p *term.Page, hunt fsm.HuntID, in rest.NewRejudge) {
	p.Printf("\n")
	preview, err := client.Call(ctx, c, rest.PreviewResults, rest.HuntPath{Hunt: hunt},
		rest.NewResultsPreview{Rejudge: &in})
	if err != nil {
		p.Printf("The changed places cannot be shown: %v\n", err)
		return
	}
	placesText(p, preview)
}

// maxKeptRows limits the table of printKeptSolves.
const maxKeptRows = 50

// printKeptSolves names the teams at which --revoke would go beyond the listed changes.
func printKeptSolves(
	ctx context.Context, c *client.Client, p *term.Page,
	hunt fsm.HuntID, in rest.NewRejudge, listed []rest.RejudgeChange,
) {
	outcome := func(change rest.RejudgeChange) string {
		return fmt.Sprintln(change.Team, change.Clue, change.After, change.At)
	}
	isListed := map[string]bool{}
	for _, change := range listed {
		isListed[outcome(change)] = true
	}

	var kept []rest.RejudgeChange
	in.Revoke, in.DryRun = true, true
	err := c.Rejudge(ctx, hunt, in, func(step *rest.Rejudge) {
		for _, change := range step.Changes {
			if !isListed[outcome(change)] {
				kept = append(kept, change)
			}
		}
	})
	if err != nil {
		p.Printf("\nThe accepted answers that are now wrong cannot be shown: %v\n", err)
	}
	if err != nil || len(kept) == 0 {
		return
	}

	p.Printf("\nThese teams keep their points for an answer that is now wrong or out of order:\n")
	t := term.NewTable("=TEAM", "NAME", "=CLUE", "WRONG ANSWER", ">POINTS")
	for _, change := range kept[:min(len(kept), maxKeptRows)] {
		t.Add(change.Team, change.Name, change.Clue, term.OrDash(change.WrongAnswer), -change.Points)
	}
	p.Table(t)
	if more := len(kept) - maxKeptRows; more > 0 {
		p.Printf("and %s\n", term.Count(more, "more answer"))
	}
	p.Printf("To take these away, repeat the command with --revoke.\n")
}

func huntSubmissions(a *command.App) *cobra.Command {
	var since string
	c := command.NewCall(a, rest.ListHuntSubmissions, &cobra.Command{
		Use:   "submissions HUNT",
		Short: "List the guesses of all teams, newest first",
		Long: "List the guesses of all teams, newest first, with the verdicts that the teams received.\n" +
			"A guess that a correction has changed is shown as revoked or accepted.",
		Example: `  cairn hunt submissions lighthouse --clue tide-table --verdict incorrect --since 15m
  cairn hunt submissions lighthouse --limit 0 -o json > guesses.json`,
	})

	c.Cmd.Bind(&c.Params.Hunt)
	f := c.Cmd.Flags()
	f.StringVar((*string)(&c.Params.Clue), "clue", "", "only guesses at this `CLUE`")
	f.StringVar((*string)(&c.Params.Team), "team", "", "only guesses of this `TEAM`")
	f.StringVar(&c.Params.Verdict, "verdict", "", "only guesses with this `VERDICT`, such as correct or incorrect")
	f.StringVar(&c.Params.Answer, "answer", "", "only answers that contain this `TEXT`, in any case")
	f.StringVar(&since, "since", "", "only guesses since this `TIME`, or in the last period such as 15m")
	f.IntVar(&c.Cmd.Limit, "limit", 100, "at most `N` guesses; 0 for all")

	c.Cmd.Before = func([]string) (err error) {
		c.Params.Since, err = command.ParsePast("--since", since)
		return err
	}
	var titles clueTitles
	return c.Stream(func(part *rest.HuntSubmissions) *term.Table {
		if titles == nil {
			titles = readTitles(c.Cmd.Context(), c.Cmd.Client, c.Params.Hunt)
		}
		return titles.addTo(feedTable(part.Submissions))
	}, nil)
}

func feedTable(rows []rest.HuntSubmission) *term.Table {
	t := term.NewTable("@AT", "=TEAM", "=CLUE", "=VERDICT", "ANSWER", "PLAYER")
	for i := range rows {
		s := &rows[i]
		t.Add(&s.At, s.Team, term.OrDash(s.Clue), verdictText(&s.Submission),
			guessText(cmp.Or(s.AnswerText, s.Answer), s.Media, s.Position), term.OrDash(s.Player))
	}
	return t.WithoutEmpty("PLAYER")
}

// verdictText returns what a guess counts as now.
func verdictText(s *rest.Submission) string {
	switch {
	case s.Revoked:
		return "revoked"
	case s.Accepted:
		return "accepted"
	}
	return strings.ReplaceAll(s.Verdict, "_", " ")
}

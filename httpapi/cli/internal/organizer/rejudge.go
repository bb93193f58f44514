package organizer

import (
	"context"
	"errors"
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
	cmd := &cobra.Command{
		Use:   "rejudge HUNT",
		Short: "Judge past guesses again, by the hunt's current version",
		Long: `Judge all recorded guesses again, after an answer was added or corrected. A team gets the
solve at the time of its first guess that is now right, and a refund of the clue's hints
that it bought later. Solves are taken away only with --revoke, and never those that staff
granted. If the command is interrupted, repeat it: it makes the changes that are missing.

To undo a rejudge, restore the earlier answers and rejudge with --revoke.`,
		Example: `  cairn hunt rejudge lighthouse --clue tide-table --accept "low tide" --dry-run
  cairn hunt update -f hunt.yaml && cairn hunt rejudge lighthouse`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			all := &rest.Rejudge{Changes: []rest.RejudgeChange{}}
			began := time.Now()
			status := a.StatusLine()
			err := c.Rejudge(ctx, fsm.HuntID(args[0]), in, func(step *rest.Rejudge) {
				step.Changes = append(all.Changes, step.Changes...)
				all = step
				status.Update(func(columns int) string {
					return term.Bar(columns, step.Progress.Teams, step.Progress.Total, time.Since(began))
				})
			})
			status.Clear()
			if err != nil && (in.DryRun || len(all.Changes) == 0) {
				return err
			}
			return errors.Join(err, a.Print(all, func(p *term.Page) { rejudgeReport(p, all, in.DryRun) }))
		}),
	}
	f := cmd.Flags()
	f.StringVar((*string)(&in.Clue), "clue", "", "judge only this `CLUE`")
	f.StringVar(&in.Accept, "accept", "", "first add this `TEXT` to the answers of --clue")
	f.BoolVar(&in.DryRun, "dry-run", false, "show the changes without making them or adding the answer")
	f.BoolVar(&in.Revoke, "revoke", false, "also take away solves whose guesses are no longer right")
	return cmd
}

func rejudgeReport(p *term.Page, r *rest.Rejudge, dryRun bool) {
	teams := map[fsm.TeamID]bool{}
	t := term.NewTable("=TEAM", "NAME", "=CLUE", "=CHANGE", "@AT", "ANSWER", ">POINTS")
	for _, c := range r.Changes {
		teams[c.Team] = true
		t.Add(string(c.Team), c.Name, string(c.Clue), rejudgeText(c.Before, c.After), term.Time(c.At),
			term.OrDash(c.Answer),
			term.Thousands(int(c.Points)))
	}
	if len(teams) > 0 {
		p.Table(t)
	}
	verb := "Changed"
	if dryRun {
		verb = "Dry run: would change"
	}
	p.Printf("%s %s of %s, by version %d of the hunt.\n",
		verb, term.Thousands(len(teams)), term.Count(r.Progress.Total, "team"), r.HuntVersion)
}

// rejudgeText describes a change of a team's state of a clue.
func rejudgeText(before, after string) string {
	switch {
	case before != after:
		return before + " to " + after
	case after == "solved":
		return "solve moved"
	}
	return "parts changed"
}

func huntSubmissions(a *command.App) *cobra.Command {
	var filter rest.HuntSubmissionsParams
	var since string
	var limit int
	cmd := &cobra.Command{
		Use:   "submissions HUNT",
		Short: "List the guesses of all teams, newest first",
		Long:  "List the guesses of all teams, newest first, with the verdicts that the teams received.",
		Example: `  cairn hunt submissions lighthouse --clue tide-table --verdict incorrect --since 15m
  cairn hunt submissions lighthouse --limit 0 -o json > guesses.json`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) (err error) {
			if filter.Since, err = command.ParseSince(since); err != nil {
				return err
			}
			all := &rest.HuntSubmissions{Submissions: []rest.HuntSubmission{}}
			err = command.Pages(func(token string) (string, error) {
				size := command.MaxPage
				if limit > 0 {
					size = min(size, limit-len(all.Submissions))
				}
				filter.Hunt = fsm.HuntID(args[0])
				filter.PageSize = size
				filter.PageToken = token
				page, err := client.Call(ctx, c, rest.ListHuntSubmissions, filter, nil)
				if err != nil {
					return "", err
				}
				all.Submissions = append(all.Submissions, page.Submissions...)
				if limit > 0 && len(all.Submissions) == limit {
					return "", nil
				}
				return page.NextPageToken, nil
			})
			if err != nil {
				return err
			}
			return a.Print(all, func(p *term.Page) { p.Table(feedTable(all.Submissions)) })
		}),
	}
	f := cmd.Flags()
	f.StringVar((*string)(&filter.Clue), "clue", "", "only guesses at this `CLUE`")
	f.StringVar((*string)(&filter.Team), "team", "", "only guesses of this `TEAM`")
	f.StringVar(&filter.Verdict, "verdict", "", "only guesses with this `VERDICT`, such as correct or incorrect")
	f.StringVar(&filter.Answer, "answer", "", "only answers that contain this `TEXT`, in any case")
	f.StringVar(&since, "since", "", "only guesses since this `TIME`, or in the last period such as 15m")
	f.IntVar(&limit, "limit", 100, "at most `N` guesses; 0 for all")
	return cmd
}

func feedTable(rows []rest.HuntSubmission) *term.Table {
	t := term.NewTable("@AT", "=TEAM", "=CLUE", "=VERDICT", "ANSWER", "PLAYER")
	for i := range rows {
		s := &rows[i]
		t.Add(term.Time(&s.At), string(s.Team), term.OrDash(string(s.Clue)), strings.ReplaceAll(s.Verdict, "_", " "),
			guessText(s.Answer, s.Media, s.Position), term.OrDash(s.Player))
	}
	return t.WithoutEmpty("PLAYER")
}

func huntWrongAnswers(a *command.App) *cobra.Command {
	var clue string
	var limit int
	cmd := &cobra.Command{
		Use:   "wrong-answers HUNT",
		Short: "List the most common wrong answers",
		Long: `List the wrong answers that the most teams have sent. Guesses that a clue does not tell
apart are one row. If one should count, accept it with "cairn hunt rejudge --accept".`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if limit < 1 || limit > command.MaxPage {
				return command.Usagef("--limit must be from 1 to %d", command.MaxPage)
			}
			list, err := client.Call(ctx, c, rest.ListWrongAnswers,
				rest.WrongAnswersParams{
					Hunt: fsm.HuntID(args[0]), Clue: fsm.ClueID(clue), PageSize: limit, Consistency: rest.Strong,
				},
				nil)
			if err != nil {
				return err
			}
			return a.Print(list, func(p *term.Page) {
				t := term.NewTable("=CLUE", "ANSWER", ">TEAMS", ">COUNT")
				for _, w := range list.WrongAnswers {
					t.Add(string(w.Clue), w.Answer, term.Thousands(w.Teams), term.Thousands(w.Count))
				}
				p.Table(t)
				if list.Approximate {
					p.Printf("There are too many different answers to count them all; the numbers are lower bounds.\n")
				}
			})
		}),
	}
	cmd.Flags().StringVar(&clue, "clue", "", "only answers to this `CLUE`")
	cmd.Flags().IntVar(&limit, "limit", 20, "at most `N` answers")
	return cmd
}

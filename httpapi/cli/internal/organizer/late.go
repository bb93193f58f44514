package organizer

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func huntLatePlay(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.GetLatePlay, &cobra.Command{
		Use:   "late-play HUNT",
		Short: "List the play that arrived too late, and the phones that have not reported",
		Long: `List what phones had queued and sent after the grace period, or after the hunt was closed.
It has no verdict and earns nothing until you accept it with "cairn hunt accept-late".`,
	})
	c.Cmd.Bind(&c.Params.Hunt)
	return c.Print(func(p *term.Page, report *rest.LatePlay) {
		latePlayText(p, report, readTitles(c.Cmd.Context(), c.Cmd.Client, c.Params.Hunt))
	})
}

func latePlayText(p *term.Page, report *rest.LatePlay, titles clueTitles) {
	actions := term.NewTable("=TEAM", "NAME", "=TYPE", "=CLUE", "ANSWER", "@CLAIMED", "@ARRIVED", "NOTE")
	for _, t := range report.Teams {
		for _, action := range t.Actions {
			note := "-"
			if action.Dismissed {
				note = "dismissed"
			} else if action.AfterSolutions {
				note = "after the solutions or a free hint"
			}
			answer := "-"
			if action.Type != "hint" && action.Type != "skip" {
				answer = guessText(cmp.Or(action.AnswerText, action.Answer), action.Media, nil)
			}
			actions.Add(t.Team, t.Name, action.Type, term.OrDash(action.Clue), answer,
				&action.ClaimedAt, &action.At, note)
		}
	}
	if len(report.Teams) > 0 {
		p.Table(titles.addTo(actions).WithoutEmpty("NOTE"))
	}
	p.Printf("Teams with undecided late play: %s.\n", term.Thousands(report.Undecided))

	if report.Silent > 0 {
		p.Printf("\nPhones that may still hold play: %s of %s.\n",
			term.Thousands(report.Silent), term.Thousands(report.Phones))
		phones := term.NewTable("=TEAM", "NAME", "PLAYER", "@LAST REPORT")
		for _, phone := range report.SilentPhones {
			phones.Add(phone.Team, phone.Name, term.OrDash(phone.Player), &phone.ReportedAt)
		}
		p.Table(phones)
	}

	if len(report.Implausible) > 0 {
		p.Printf("\nClaimed times that are hard to believe:\n")
		solves := term.NewTable("=TEAM", "NAME", "=CLUE", "@UNLOCKED", "@COUNTS AT", "@ARRIVED")
		for _, s := range report.Implausible {
			solves.Add(s.Team, s.Name, s.Clue, &s.UnlockedAt, &s.PlayedAt, &s.At)
		}
		p.Table(titles.addTo(solves))
	}
}

func huntAcceptLate(a *command.App) *cobra.Command {
	var teams []string
	var afterSolutions, claimedTimes, dryRun bool
	cmd := &cobra.Command{
		Use:   "accept-late HUNT",
		Short: "Let late play count, and show the places that change",
		Long: `Accept the undecided actions that "cairn hunt late-play" lists, and show the places that this
changes. They are judged like any others, and rank as the play of all other teams does: when they
arrived, unless the hunt counts claimed times. With --team, its dismissed actions are accepted too.

With --claimed-times, the queued play of ALL teams counts at the times that their phones report,
whenever it arrived. A phone can fake those, and this cannot be undone, so try --dry-run first.

If the command is interrupted, repeat it.`,
		Example: `  cairn hunt accept-late lighthouse --dry-run
  cairn hunt accept-late lighthouse --team red --after-solutions
  cairn hunt accept-late lighthouse --claimed-times --dry-run`,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			hunt := rest.HuntPath{Hunt: fsm.HuntID(args[0])}
			chosen, omitted, err := chooseLatePlay(ctx, c, hunt, teams, func(action view.LateAction) bool {
				return afterSolutions || !action.AfterSolutions
			})
			if err != nil {
				return err
			}

			change := rest.NewResultsPreview{LatePlay: chosen, ClaimedTimes: claimedTimes}
			preview, err := client.Call(ctx, c, rest.PreviewResults, hunt, change)
			if err != nil {
				return err
			}
			verb := "Dry run: would accept"
			if !dryRun {
				verb = "Accepted"
				if err := acceptLatePlay(ctx, c, hunt, change); err != nil {
					return err
				}
			}

			return a.Print(preview, func(p *term.Page) {
				placesText(p, preview)
				p.Printf("%s the late play of %s.\n", verb, term.Count(len(chosen), "team"))
				if claimedTimes {
					p.Printf("%s the claimed times of all teams. A phone can fake those.\n", verb)
				}
				if omitted > 0 {
					p.Printf("Left out: %s that arrived after the solutions or a free hint; see --after-solutions.\n",
						term.Count(omitted, "action"))
				}
			})
		}),
	}

	f := cmd.Flags()
	f.StringSliceVar(&teams, "team", nil, "accept only the play of these `TEAMS`")
	f.BoolVar(&afterSolutions, "after-solutions", false, "also accept what followed the solutions or a free hint")
	f.BoolVar(&claimedTimes, "claimed-times", false, "count all teams at the times that their phones report")
	f.BoolVar(&dryRun, "dry-run", false, "show the changed places without accepting anything")
	return cmd
}

// acceptLatePlay makes the change that a preview has shown.
func acceptLatePlay(ctx context.Context, c *client.Client, hunt rest.HuntPath, change rest.NewResultsPreview) error {
	if change.ClaimedTimes {
		if _, err := client.Call(ctx, c, rest.AcceptClaimedTimes, hunt, nil); err != nil {
			return err
		}
	}
	return decideLatePlay(ctx, c, hunt, change.LatePlay, "accept")
}

func huntDismissLate(a *command.App) *cobra.Command {
	var teams []string
	cmd := &cobra.Command{
		Use:   "dismiss-late HUNT",
		Short: "Decide that late play does not count",
		Long:  `Dismiss the undecided actions that "cairn hunt late-play" lists. You can still accept them later.`,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			hunt := rest.HuntPath{Hunt: fsm.HuntID(args[0])}
			chosen, _, err := chooseLatePlay(ctx, c, hunt, teams, func(action view.LateAction) bool {
				return !action.Dismissed
			})
			if err != nil {
				return err
			}
			if err := decideLatePlay(ctx, c, hunt, chosen, "dismiss"); err != nil {
				return err
			}
			return a.Print(chosen, func(p *term.Page) {
				p.Printf("Dismissed the late play of %s.\n", term.Count(len(chosen), "team"))
			})
		}),
	}
	cmd.Flags().StringSliceVar(&teams, "team", nil, "dismiss only the play of these `TEAMS`")
	return cmd
}

// chooseLatePlay returns the actions that pass a filter, and counts those that do not. Without teams, it considers the
// undecided actions of all teams.
func chooseLatePlay(
	ctx context.Context, c *client.Client, hunt rest.HuntPath, teams []string, filter func(view.LateAction) bool,
) (chosen []rest.LateActions, omitted int, _ error) {
	report, err := client.Call(ctx, c, rest.GetLatePlay, hunt, nil)
	if err != nil {
		return nil, 0, err
	}
	for _, team := range teams {
		if !slices.ContainsFunc(report.Teams, func(t view.LateTeam) bool { return string(t.Team) == team }) {
			return nil, 0, fsm.Errorf(fsm.NotFound, `"cairn hunt late-play" lists nothing of team %s`, team)
		}
	}

	chosen = []rest.LateActions{}
	for _, t := range report.Teams {
		named := slices.Contains(teams, string(t.Team))
		var ids []uint32
		for _, action := range t.Actions {
			switch {
			case !named && (len(teams) > 0 || action.Dismissed):
			case filter(action):
				ids = append(ids, action.ID)
			default:
				omitted++
			}
		}
		if len(ids) > 0 {
			chosen = append(chosen, rest.LateActions{Team: t.Team, Actions: ids})
		}
	}
	return chosen, omitted, nil
}

func decideLatePlay(
	ctx context.Context, c *client.Client, hunt rest.HuntPath, chosen []rest.LateActions, decision string,
) error {
	for _, t := range chosen {
		in := rest.NewLateDecision{Decision: decision, Actions: t.Actions}
		team := rest.TeamPath{Hunt: hunt.Hunt, Team: t.Team}
		if _, err := client.Call(ctx, c, rest.DecideLatePlay, team, in); err != nil {
			return fmt.Errorf("team %s: %w", t.Team, err)
		}
	}
	return nil
}

// placesText prints the changed places of a preview.
func placesText(p *term.Page, preview *rest.ResultsPreview) {
	if preview.TotalPlaces == 0 {
		p.Printf("No place changes.\n")
		return
	}
	command.PrintPlaces(p, preview.Places, preview.TotalPlaces)
}

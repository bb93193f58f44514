package organizer

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func huntReset(a *command.App) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "reset HUNT --yes",
		Short: "Make a hunt a draft again, and discard all play",
		Long: `Make the hunt a draft, and discard the guesses, points, hints, questions and photos of all
teams. The clues, the teams and their codes stay, and phones stay signed in. So do announcements,
and prizes that were won. If the command is interrupted, run it again.`,
		Example: "  cairn hunt reset spring --yes",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if !yes {
				return command.Usagef(
					"a reset cannot be undone, and \"cairn hunt export --results\" keeps a copy; confirm with --yes",
				)
			}

			hunt := rest.HuntPath{Hunt: fsm.HuntID(args[0])}
			var total rest.Reset
			for in := (rest.NewReset{}); !total.Done; {
				step, err := resetStep(ctx, c, hunt, in)
				if err != nil {
					return err
				}
				total.Teams += step.Teams
				total.Done = step.Done
				in.PageToken = step.NextPageToken
			}
			return a.Print(&total, func(p *term.Page) {
				p.Printf("Hunt %s is a draft again. Reset %s.\n", hunt.Hunt, term.Count(total.Teams, "team"))
			})
		}),
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "confirm the reset")
	return cmd
}

func huntErase(a *command.App) *cobra.Command {
	var yes bool
	var teams []string
	var in rest.NewErasure
	var cmd *cobra.Command
	cmd = &cobra.Command{
		Use:   "erase HUNT --yes",
		Short: "Erase the teams' personal data",
		Long: `Erase the photos, positions, nicknames and questions of all teams, or only the kinds and
teams that the flags name. They are gone from the API at once, and from the data directories
of running nodes within 10 minutes. Team names and scores stay, and backups and exports are
not changed.

Close the hunt first: what teams send after the erasure is kept.`,
		Example: "  cairn hunt erase spring --yes\n  cairn hunt erase spring --team owls --photos --yes",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if !yes {
				return command.Usagef(
					"an erasure cannot be undone, and \"cairn hunt export --results\" keeps a copy; confirm with --yes",
				)
			}

			if in.Overdue {
				return a.EraseOverdue(ctx, c, fsm.HuntID(args[0]))
			}

			// Without a flag for any kind of data, all kinds are erased.
			if !slices.ContainsFunc([]string{"photos", "positions", "nicknames", "questions"}, cmd.Flags().Changed) {
				in = rest.NewErasure{
					Photos: new(true), Positions: new(true), Nicknames: new(true), Questions: new(true),
				}
			}
			for _, team := range teams {
				in.Teams = append(in.Teams, fsm.TeamID(team))
			}

			line := a.StatusLine()
			e, err := c.Erase(ctx, fsm.HuntID(args[0]), in, func(e *rest.Erasure) {
				line.Update(func(int) string { return "Erased " + term.Count(e.Teams, "team") })
			})
			line.Clear()
			if err != nil {
				return err
			}

			if e.Delayed {
				fmt.Fprintln(a.Stderr,
					"warning: a node or the object store is unavailable; its copies of the photos are deleted once it is back")
			}
			return a.Print(e, func(p *term.Page) {
				p.Printf("Examined %s: erased data of %s, and deleted %s.\n",
					term.Count(e.Teams, "team"), term.Count(e.Submissions, "event"), term.Count(e.Photos, "photo"))
			})
		}),
	}

	in.Photos = cmd.Flags().Bool("photos", false, "erase photos, and the judges' comments on them")
	in.Positions = cmd.Flags().Bool("positions", false, "erase positions, distances and typed coordinates")
	in.Nicknames = cmd.Flags().Bool("nicknames", false, "erase the players' nicknames")
	in.Questions = cmd.Flags().Bool("questions", false, "erase questions and their replies")
	cmd.Flags().StringArrayVar(&teams, "team", nil, "erase only the data of this `TEAM`; may be repeated")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "confirm the erasure")
	cmd.Flags().BoolVar(&in.Overdue, "overdue", false,
		"erase only the data that an import or a restore has brought back after its date")
	for _, other := range []string{"photos", "positions", "nicknames", "questions", "team"} {
		cmd.MarkFlagsMutuallyExclusive("overdue", other)
	}
	return cmd
}

func huntRetention(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.GetRetention, &cobra.Command{
		Use:   "retention HUNT",
		Short: "Show when the teams' personal data expires",
		Long: `Show when privacy.retain erases the teams' personal data and revokes their codes. A team
has no date if the hunt keeps everything, or if it has not played and the hunt has no end.`,
	})
	c.Cmd.Bind(&c.Params.Hunt)
	return c.Print(func(p *term.Page, r *rest.Retention) {
		p.Printf("Expired:    %s\nScheduled:  %s\n",
			term.Count(r.Expired, "team"), term.Count(r.Scheduled, "team"))
		if r.Overdue > 0 {
			p.Printf("Overdue:    %s, brought back after their date\n", term.Count(r.Overdue, "team"))
		}
		if r.Scheduled > 0 {
			p.Printf("First:      %s\nLast:       %s\n", term.Time(show.Time(r.First)), term.Time(show.Time(r.Last)))
		}
	})
}

// resetStep makes one step of a reset. The first makes the hunt a draft, but only after the server has asked for that.
func resetStep(ctx context.Context, c *client.Client, hunt rest.HuntPath, in rest.NewReset) (*rest.Reset, error) {
	step, err := client.Call(ctx, c, rest.ResetHunt, hunt, in)
	needsDraft := in.PageToken == "" && fsm.KindOf(err) == fsm.Conflict
	if !needsDraft {
		return step, err
	}

	draft := rest.HuntState{State: "draft"}
	if _, err := client.Call(ctx, c, rest.SetHuntState, hunt, draft, client.Confirm()); err != nil {
		return nil, err
	}
	return client.Call(ctx, c, rest.ResetHunt, hunt, in)
}

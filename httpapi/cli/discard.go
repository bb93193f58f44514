package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func teamDelete(a *app) *cobra.Command {
	var yes bool
	var key string
	cmd := &cobra.Command{
		Use:   "delete HUNT TEAM --yes",
		Short: "Delete a team with its events and photos",
		Long: `Delete a team with its events and photos, and revoke its tokens and join code. Its ID can
be used again. To keep a team but take it off the leaderboard, use "cairn team update".`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.completeHunt,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			if !yes {
				return usagef("this permanently deletes team %s with its events and photos; confirm with --yes", args[1])
			}
			if err := c.Data().DeleteTeam(ctx, fsm.HuntID(args[0]), fsm.TeamID(args[1]), key); err != nil {
				return err
			}
			fmt.Fprintf(a.Stderr, "Deleted team %s.\n", args[1])
			return nil
		}),
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "confirm the deletion")
	cmd.Flags().StringVar(&key, "key", "", "idempotency `KEY`; a retry with the same key does not delete a new team with this ID")
	return cmd
}

func teamReset(a *app) *cobra.Command {
	var yes bool
	var key string
	cmd := &cobra.Command{
		Use:   "reset HUNT TEAM --yes",
		Short: "Delete a team's play, so that it starts again",
		Long: `Delete a team's guesses, solves, hints, skips, adjustments, questions and photos, and a
start that it took itself. The team keeps its profile, token and join code.`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.completeHunt,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			if !yes {
				return usagef("this permanently deletes the play and the photos of team %s; confirm with --yes", args[1])
			}
			t, err := c.Data().ResetTeam(ctx, fsm.HuntID(args[0]), fsm.TeamID(args[1]), key)
			if err != nil {
				return err
			}
			return a.emit(view{t, func(p *page) { p.printf("Reset team %s. Its players stay signed in.\n", t.ID) }})
		}),
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "confirm the reset")
	cmd.Flags().StringVar(&key, "key", "", "idempotency `KEY`; a retry with the same key does not reset the team again")
	return cmd
}

func huntErase(a *app) *cobra.Command {
	var yes bool
	var in rest.NewErasure
	cmd := &cobra.Command{
		Use:   "erase HUNT [--photos] [--positions] --yes",
		Short: "Erase the teams' photos or positions",
		Long: `Erase the photos that teams have uploaded, or the positions that they have sent. These
are gone from the API and the media store at once. Positions and the ids of photos remain in
the nodes' logs and snapshots until later writes have replaced those, which an idle cluster
never does. Backups and exports are not changed, and neither are scores.

Close the hunt first: what teams send after the erasure is kept.`,
		Example:           "  cairn hunt erase spring --photos --positions --yes",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.completeHunt,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			switch {
			case !in.Photos && !in.Positions:
				return usagef("say what to erase: --photos, --positions or both")
			case !yes:
				return usagef("an erasure cannot be undone, and \"cairn hunt export --results\" keeps a copy; confirm with --yes")
			}
			line := newLive(newScreen(a.Stderr, a.Getenv))
			e, err := c.Data().Erase(ctx, fsm.HuntID(args[0]), in, func(e *rest.Erasure) {
				line.status(func(int) string { return "Erased " + count(e.Teams, "team") })
			})
			if line.clear(); err != nil {
				return err
			}
			if e.Delayed {
				fmt.Fprintln(a.Stderr, "warning: a node or the object store is unavailable; its copies of the photos are deleted once it is back")
			}
			return a.emit(view{e, func(p *page) {
				p.printf("Examined %s: erased data of %s, and deleted %s.\n", count(e.Teams, "team"), count(e.Submissions, "submission"), count(e.Photos, "photo"))
			}})
		}),
	}
	cmd.Flags().BoolVar(&in.Photos, "photos", false, "erase all photos of the teams")
	cmd.Flags().BoolVar(&in.Positions, "positions", false, "erase positions, distances and typed coordinates")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "confirm the erasure")
	return cmd
}

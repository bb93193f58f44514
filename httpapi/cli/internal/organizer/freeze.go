package organizer

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func huntFreeze(a *command.App) *cobra.Command {
	var at string
	cmd := &cobra.Command{
		Use:   "freeze HUNT",
		Short: "Freeze the leaderboard: only organizers see the effect of later play",
		Long: `Freeze the leaderboard, now or at another time. Play continues, but everyone except
organizers gets the leaderboard, ranks, solve counts and values as they were at that time.
A team still sees its own solves. Your corrections take effect in both views.

The command overrides freeze_at in the hunt's document until you change that field.
"cairn leaderboard --public" shows what others see, and "hunt reveal" ends the freeze.`,
		Example:           "  cairn hunt freeze city\n  cairn hunt freeze city --at 2026-05-01T17:00:00+02:00",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			var in rest.Freeze
			if at != "" {
				in.At = new(fsm.Time)
				if in.At.UnmarshalText([]byte(at)) != nil {
					return command.Usagef(
						"--at must be a time with its offset from UTC, as in 2026-05-01T17:00:00+02:00",
					)
				}
			}
			h, err := client.Call(ctx, c, rest.FreezeHunt, rest.HuntPath{Hunt: fsm.HuntID(args[0])}, in)
			return emitFreeze(a, h, err)
		}),
	}
	cmd.Flags().StringVar(&at, "at", "", "`TIME` in RFC 3339 at which the freeze begins (default now)")
	return cmd
}

func huntReveal(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:               "reveal HUNT",
		Short:             "End the freeze, or cancel one that has not begun",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			h, err := client.Call(ctx, c, rest.RevealHunt, rest.HuntPath{Hunt: fsm.HuntID(args[0])}, nil)
			return emitFreeze(a, h, err)
		}),
	}
}

func emitFreeze(a *command.App, h *rest.Hunt, err error) error {
	if err != nil {
		return err
	}
	return a.Print(h, func(p *term.Page) { p.Printf("The leaderboard of hunt %s is %s.\n", h.ID, freezeText(h)) })
}

func freezeText(h *rest.Hunt) string {
	switch {
	case h.Frozen:
		return "frozen since " + term.Time(h.FreezeAt)
	case h.FreezeAt == nil:
		return "not frozen"
	case h.FreezeAt.Std().After(time.Now()):
		return "not frozen until " + term.Time(h.FreezeAt)
	}
	return "not frozen, because the hunt is over and has reveal: at_end"
}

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

func huntRepairTime(a *command.App) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "repair-time HUNT [--yes]",
		Short: "Move a hunt that a wrong clock has put ahead back to the present",
		Long: `Repair a hunt that was played while the server's clock was ahead. Its time stands still
once the clock is corrected: cooldowns do not end, and it may be over early.

All events that are dated in the future move to just before now, in the same order. Nothing is
deleted, and the hunt's schedule is not changed. It has no effect on a hunt that is not ahead.

Without --yes, the command only compares the hunt's time with the server's clock.`,
		Example:           "  cairn hunt repair-time city --yes",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			request := rest.GetHuntTime
			if yes {
				request = rest.RepairHuntTime
			}
			t, err := client.Call(ctx, c, request, rest.HuntPath{Hunt: fsm.HuntID(args[0])}, nil)
			if err != nil {
				return err
			}
			if t.Ahead && !yes {
				return command.Usagef("hunt %s is at %s, and the server's clock shows %s; if that clock is right, "+
					"confirm with --yes (a repair cannot be undone)", args[0], term.Time(&t.LogTime), term.Time(&t.Now))
			}
			return a.Print(t, func(p *term.Page) { huntTimeText(p, args[0], t) })
		}),
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "confirm that the server's clock is right")
	return cmd
}

func huntTimeText(p *term.Page, hunt string, t *rest.HuntTime) {
	switch {
	case t.Ahead:
		p.Printf("Hunt %s is ahead again, at %s. Check the clocks of all nodes.\n", hunt, term.Time(&t.LogTime))
	case t.MovedBackSeconds > 0:
		p.Printf("Moved the time of hunt %s back by %v.\n", hunt, time.Duration(t.MovedBackSeconds)*time.Second)
	default:
		p.Printf("Hunt %s needs no repair: it is not ahead of the server's clock, %s.\n", hunt, term.Time(&t.Now))
	}
}

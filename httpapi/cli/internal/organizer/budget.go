package organizer

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func huntBudget(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "budget HUNT [SIZE]",
		Short: "Show a hunt's storage budget, or set it as an admin",
		Long: `Show how much of its storage budget a hunt uses, or set the budget to a SIZE in MiB or GiB.
The budget limits the memory of one copy of the hunt. Allow 64 MiB for every 1,000 teams.

FULL is the use of the fullest partition. The largest teams stop playing at 75%, new teams
are rejected at 90%, and all play stops at 95%. Deleting, resetting and erasing always work.`,
		Example:           "  cairn hunt budget city\n  cairn hunt budget city 2GiB",
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			b, err := getOrSetBudget(ctx, c, args)
			if err != nil {
				return err
			}
			return a.Print(b, func(p *term.Page) {
				t := term.NewTable("=HUNT", "USED", "BUDGET", "FULL")
				t.Add(args[0], term.ByteSize(b.UsedBytes), term.ByteSize(b.Bytes), fmt.Sprint(b.Percent, "%"))
				p.Table(t)
				if b.Low {
					suggested := 4 * max(b.Bytes, b.UsedBytes) >> 20
					p.Printf("Storage is running low. An admin can raise it: cairn hunt budget %s %dMiB\n",
						args[0], suggested)
				}
			})
		}),
	}
}

func getOrSetBudget(ctx context.Context, c *client.Client, args []string) (*rest.Budget, error) {
	hunt := fsm.HuntID(args[0])
	if len(args) == 1 {
		return client.Call(ctx, c, rest.GetBudget, rest.HuntRead{Hunt: hunt}, nil)
	}
	for unit, bytes := range map[string]int64{"mib": 1 << 20, "gib": 1 << 30} {
		number, found := strings.CutSuffix(strings.ToLower(args[1]), unit)
		if n, err := strconv.ParseInt(strings.TrimSpace(number), 10, 32); found && err == nil {
			return client.Call(ctx, c, rest.SetBudget, rest.HuntPath{Hunt: hunt}, rest.NewBudget{Bytes: n * bytes})
		}
	}
	return nil, command.Usagef("SIZE must be a whole number of MiB or GiB, as in 512MiB")
}

package organizer

import (
	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

func prizeCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("prize", "List the winners of a prize, or resume it", command.GroupHunt,
		prizeWinners(a), prizeResume(a)))
}

func prizeResume(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ResumePrize, &cobra.Command{
		Use:   "resume HUNT PRIZE --skip N",
		Short: "Award a prize again after a restore",
		Long: `A restore or an unsafe recovery may lose the latest winners, so it suspends every prize,
and solves stay pending. Resume a prize with the number of winners that may be missing
from the console's list: that many prizes or codes are not awarded. Too low a number gives
one code to two teams. The command has no effect unless the prize is suspended.`,
		Example: "  cairn prize resume lighthouse coffee --skip 20",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Prize)
	c.Body.Skip = c.Cmd.Flags().Int("skip", 0, "set `N` aside for winners that were lost; 0 if there are none")
	c.Cmd.Command.MarkFlagRequired("skip") // cannot fail: the flag was just declared
	return c.Print(func(p *term.Page, prize *rest.Prize) {
		var left any = "-"
		if prize.Left != nil {
			left = *prize.Left
		}
		t := term.NewTable("=PRIZE", "TITLE", ">COUNT", ">LEFT", "SUSPENDED")
		t.Add(prize.ID, prize.Title, prize.Count, left, prize.Suspended)
		p.Table(t)
	})
}

// teamPrizesText prints a line for each of a team's prizes.
func teamPrizesText(p *term.Page, prizes []rest.TeamPrize) {
	for _, prize := range prizes {
		p.Printf("prize   %s: %s", prize.ID, prize.State)
		if prize.WaitsFor != "" {
			p.Printf(", waits for %s", prize.WaitsFor)
		}
		if prize.Code != "" {
			p.Printf(", code %s", prize.Code)
		}
		if prize.Collected {
			p.Printf(", collected")
		}
		if prize.Revoked {
			p.Printf(", taken back")
		}
		p.Printf("\n")
	}
}

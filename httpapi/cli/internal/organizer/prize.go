package organizer

import (
	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

func prizeCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("prize", "List a hunt's prizes and winners, and hand prizes over", command.GroupHunt,
		prizeList(a), prizeWinners(a), prizeCollect(a), prizeRevoke(a), prizeResume(a)))
}

func prizeList(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ListPrizes, &cobra.Command{
		Use:   "list HUNT",
		Short: "List the prizes and what is left of them",
	})
	c.Cmd.Bind(&c.Params.Hunt)
	c.Cmd.WatchFlag()
	return c.Print(func(p *term.Page, list *rest.Prizes) { p.Table(prizeTable(list.Prizes...)) })
}

func prizeWinners(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ListPrizeWinners, &cobra.Command{
		Use:   "winners HUNT PRIZE",
		Short: "List a prize's winners and their codes",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Prize)
	c.Cmd.Flags().IntVar(&c.Cmd.Limit, "limit", 0, "list only the first `N` winners")
	return c.Print(func(p *term.Page, list *rest.Winners) { p.Table(winnerTable(list.Winners...)) })
}

func prizeCollect(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.CollectPrize, &cobra.Command{
		Use:   "collect HUNT PRIZE TEAM",
		Short: "Mark a team's prize as collected",
		Long: `Mark a team's prize as collected. This cannot be undone. The command fails if the prize
was already collected, so hand it over only after a success.`,
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Prize, &c.Params.Team)
	c.Cmd.KeyFlag(command.RetryKeyUsage)
	c.After = func(got *rest.Collection) error {
		if got.AlreadyCollected {
			return fsm.Errorf(fsm.Conflict, "team %s already collected this prize at %s; do not hand it over again",
				got.Winner.Team, term.Time(got.Winner.CollectedAt))
		}
		return nil
	}
	return c.Print(func(p *term.Page, got *rest.Collection) { p.Table(winnerTable(got.Winner)) })
}

func prizeRevoke(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.RevokePrize, &cobra.Command{
		Use:   "revoke HUNT PRIZE TEAM",
		Short: "Take a prize back from a team",
		Long: `Take a prize back from a team, which cannot win it again. The next team to solve the clue
wins it instead, except that a voucher code is never issued again.`,
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Prize, &c.Params.Team)
	c.Cmd.Flags().IntVar(&c.Params.Number, "number", 0, "the winner's number `N`, if two winners have had the team's ID")
	c.Cmd.Confirm("confirm that the team loses the prize", "team {TEAM} would lose prize {PRIZE} permanently")
	return c.Print(func(p *term.Page, w *rest.Winner) { p.Table(winnerTable(*w)) })
}

func prizeResume(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ResumePrize, &cobra.Command{
		Use:   "resume HUNT PRIZE --skip N",
		Short: "Award a prize again after a restore",
		Long: `A restore or an unsafe recovery may lose the latest winners, so it suspends every prize,
and solves stay pending. Resume a prize with the number of winners that may be missing
from "prize winners": that many prizes or codes are not awarded. Too low a number gives
one code to two teams. The command has no effect unless the prize is suspended.`,
		Example: "  cairn prize resume lighthouse coffee --skip 20",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Prize)
	c.Cmd.Flags().IntVar(&c.Body.Skip, "skip", 0, "set `N` aside for winners that were lost; 0 if there are none")
	c.Cmd.Command.MarkFlagRequired("skip") // cannot fail: the flag was just declared
	return c.Print(func(p *term.Page, prize *rest.Prize) { p.Table(prizeTable(*prize)) })
}

func prizeTable(prizes ...rest.Prize) *term.Table {
	t := term.NewTable("=PRIZE", "TITLE", "=CLUE", ">COUNT", ">LEFT", ">WON", ">COLLECTED", "CODES", "SUSPENDED")
	for _, p := range prizes {
		var left, won, collected any = "-", "-", "-"
		if p.Left != nil {
			left = *p.Left
		}
		if p.Winners != nil { // only organizers get these
			won = p.Won
			collected = p.Collected
		}
		t.Add(p.ID, p.Title, term.OrDash(p.Clue), p.Count, left, won, collected, p.HasCodes, p.Suspended)
	}
	return t
}

func winnerTable(winners ...rest.Winner) *term.Table {
	t := term.NewTable(">NUMBER", "=TEAM", "NAME", "=CODE", "@WON", "@COLLECTED", "REVOKED")
	for _, w := range winners {
		t.Add(w.Number, w.Team, term.OrDash(w.TeamName), term.OrDash(w.Code), &w.At, w.CollectedAt, w.Revoked)
	}
	return t.WithoutEmpty("CODE")
}

// teamPrizesText prints a line for each of a team's prizes.
func teamPrizesText(p *term.Page, prizes []rest.TeamPrize) {
	for _, prize := range prizes {
		p.Printf("prize   %s: %s", prize.ID, prize.State)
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

package organizer

import (
	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

func buyCommand(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.BuyClue, &cobra.Command{
		Use:     "buy HUNT CLUE",
		Short:   "Spend keys to unlock a clue",
		GroupID: command.GroupHunt,
		Long: `Unlock a clue that is offered for keys. The team pays for it once. "cairn clues HUNT" shows
the team's keys and the offers.`,
		Example: "  CAIRN_TOKEN=cairn_t_... cairn buy manor library",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Body.Clue)
	c.Cmd.TeamFlag(&c.Params.Team, "the `TEAM` that buys the clue (organizers)")
	c.Cmd.KeyFlag(command.KeyUsage)
	c.Cmd.Flags().StringVar(&c.Body.Player, "player", "", "`NAME` of the player, kept in the timeline")
	return a.Online(c.Print(func(p *term.Page, r *rest.Purchase) {
		p.Printf("unlocked %s for %s, %s left\n", r.Clue, term.Count(r.KeyCost, "key"), term.Thousands(r.Keys))
	}))
}

func offersText(p *term.Page, list *rest.Clues) {
	if list.Keys == nil {
		return
	}
	p.Printf("\nthe team has %s\n", term.Count(*list.Keys, "key"))
	if len(list.Offers) == 0 {
		return
	}
	t := term.NewTable("=OFFER", "TITLE", ">KEYS", "TEASER")
	for _, offer := range list.Offers {
		t.Add(offer.ID, offer.Title, offer.KeyCost, term.OrDash(oneLine(offer.Teaser)))
	}
	p.Table(t)
}

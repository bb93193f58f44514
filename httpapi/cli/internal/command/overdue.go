package command

import (
	"context"
	"fmt"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// OfferErasure follows an import or a restore that has brought back the personal data of some teams after its date. It
// asks whether to erase that now. An erasure cannot be undone, so --yes is no answer to this question.
func (a *App) OfferErasure(ctx context.Context, c *client.Client, hunt fsm.HuntID, teams int) error {
	if teams == 0 {
		return nil
	}

	due := "The personal data of " + term.Count(teams, "team") + " was due to be erased."
	if a.Ask(due + " Erase it now, instead of in seven days?") {
		return a.EraseOverdue(ctx, c, hunt)
	}
	fmt.Fprintf(a.Stderr, "%s It is kept for seven days. To erase it now, run: cairn hunt erase %s --overdue --yes\n",
		due, hunt)
	return nil
}

// EraseOverdue ends those seven days.
func (a *App) EraseOverdue(ctx context.Context, c *client.Client, hunt fsm.HuntID) error {
	e, err := client.Call(ctx, c, rest.EraseHunt, rest.HuntPath{Hunt: hunt}, rest.NewErasure{Overdue: true})
	if err == nil {
		fmt.Fprintf(a.Stderr, "The personal data of %s expires now.\n", term.Count(e.Teams, "team"))
	}
	return err
}

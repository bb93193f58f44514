package organizer

import (
	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

func colleagueCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("colleague", "Invite organizers and judges to a hunt", command.GroupHunt,
		colleagueInvite(a), colleagueList(a), colleagueRevoke(a)))
}

func colleagueInvite(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.InviteColleague, &cobra.Command{
		Use:     "invite HUNT NAME",
		Short:   "Print a link that lets one person into the hunt's console",
		Example: "  cairn colleague invite lighthouse Ada --role judge",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Body.Name)
	c.Cmd.Flags().StringVar(&c.Body.Role, "role", "organizer", "`ROLE`: organizer or judge")
	c.Cmd.Flags().StringVar(&c.Body.TTL, "ttl", "", "`DURATION` within which the link must be used (default: 168h)")
	return c.Print(func(p *term.Page, i *rest.Invitation) {
		p.Printf("This link works once, until %s:\n%s\n", term.Time(i.AcceptBy), i.URL)
		if i.SharesCodes {
			p.Printf("An organizer sees the answers and station codes, which the hunt's other runs use too.\n")
		}
	})
}

func colleagueList(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ListColleagues, &cobra.Command{
		Use:   "list HUNT",
		Short: "List the invited organizers and the judges",
	})
	c.Cmd.Bind(&c.Params.Hunt)
	return c.Print(func(p *term.Page, list *rest.Colleagues) {
		t := term.NewTable("=ID", "NAME", "ROLE", "ACCEPTED", "ACCEPT BY")
		for _, k := range list.Colleagues {
			t.Add(k.ID, term.OrDash(k.Name), k.Role, term.Time(k.AcceptedAt), term.Time(k.AcceptBy))
		}
		p.Table(t)
	})
}

func colleagueRevoke(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.RevokeColleague, &cobra.Command{
		Use:   "revoke HUNT ID",
		Short: "End a colleague's access, with the judges, displays and webhooks that they created",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Colleague)
	return c.Cmd.Report("revoked colleague {ID}\n")
}

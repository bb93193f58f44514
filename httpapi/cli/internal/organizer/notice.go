package organizer

import (
	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

func noticeCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("notice", "Send and list a hunt's notices", command.GroupHunt,
		noticeSend(a), noticeList(a)))
}

func noticeSend(a *command.App) *cobra.Command {
	var teams []string
	c := command.NewCall(a, rest.SendNotice, &cobra.Command{
		Use:   "send HUNT TEXT",
		Short: "Send a notice to the players",
		Long: `Send TEXT, which is Markdown, to all teams and to the spectators of a public hunt. With
--clue it reaches the teams that have unlocked the clue, now or later. With --team it
reaches only those teams. A notice cannot be changed or withdrawn.

To attach a file, upload it with "cairn media upload", which prints its ID, and write
![description](media:ID) for a picture or [name](media:ID) for a download. Those who see
the notice can then download the file, which keeps its metadata, such as a photo's location.`,
		Example: `  cairn notice send lighthouse "Lunch is at the **harbor** at noon."
  cairn notice send lighthouse --clue flags "The third flag should be blue."
  cairn notice send lighthouse "![The detour](media:$(cairn media upload lighthouse detour.png))"`,
	})

	c.Cmd.Bind(&c.Params.Hunt, &c.Body.Text)
	c.Cmd.KeyFlag(command.RetryKeyUsage)
	c.Cmd.Flags().StringVar((*string)(&c.Body.Clue), "clue", "", "only for teams that have this `CLUE`")
	c.Cmd.Flags().StringSliceVar(&teams, "team", nil, "only for this `TEAM`; may be repeated")

	c.Cmd.Before = func([]string) error {
		// An unset shell variable must not turn a targeted notice into a public one.
		if f := c.Cmd.Flags(); f.Changed("team") && len(teams) == 0 || f.Changed("clue") && c.Body.Clue == "" {
			return command.Usagef("--team and --clue must not be empty")
		}
		for _, team := range teams {
			c.Body.Teams = append(c.Body.Teams, fsm.TeamID(team))
		}
		return nil
	}
	return c.Print(func(p *term.Page, n *rest.Notice) { p.Table(noticeTable(*n)) })
}

func noticeList(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ListNotices, &cobra.Command{
		Use:   "list HUNT",
		Short: "List the notices that the token may see",
	})
	c.Cmd.Bind(&c.Params.Hunt)
	return c.Print(func(p *term.Page, list *rest.Notices) { p.Table(noticeTable(list.Notices...)) })
}

func noticeTable(notices ...rest.Notice) *term.Table {
	t := term.NewTable("=ID", "@AT", "=CLUE", "TEAMS", "TEXT")
	for _, n := range notices {
		t.Add(n.ID, &n.At, term.OrDash(n.Clue), term.OrDash(joinIDs(n.Teams, ",")), oneLine(n.Text))
	}
	return t
}

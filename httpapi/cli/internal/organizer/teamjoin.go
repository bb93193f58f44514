package organizer

import (
	"cmp"
	"context"
	"sync"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// joinLinks returns a function that makes the link of a join code. It asks once for the hunt's
// public address, and uses the client's if there is none. The link is empty if the code is, or if
// that request fails: the command has succeeded, and the code suffices to join.
func joinLinks(ctx context.Context, c *client.Client, hunt string) func(code string) string {
	base := sync.OnceValue(func() string {
		h, err := client.Call(ctx, c, rest.GetHunt, rest.HuntPath{Hunt: fsm.HuntID(hunt)}, nil)
		if err != nil {
			return ""
		}
		return cmp.Or(h.URL, c.Addrs[0]+"/h/"+hunt)
	})
	return func(code string) string {
		if code == "" || base() == "" {
			return ""
		}
		return base() + "/join#" + code
	}
}

// joinText prints how players join a team.
func joinText(p *term.Page, t *rest.Team, link func(code string) string) {
	if t.JoinCode != "" {
		p.Printf("\njoin code  %s\njoin link  %s\n", t.JoinCode, term.OrDash(link(t.JoinCode)))
	}
}

func teamCode(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "code HUNT TEAM",
		Short: "Replace a team's join code",
		Long: `Replace a team's join code, for example after its card was lost. Players who have
joined stay signed in. To sign them out as well, use "cairn team token".`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			t, err := client.Call(ctx, c, rest.ReplaceJoinCode,
				rest.TeamPath{Hunt: fsm.HuntID(args[0]), Team: fsm.TeamID(args[1])}, nil)
			if err != nil {
				return err
			}
			return a.Print(t, func(p *term.Page) {
				p.Printf("%s  %s\n", t.ID, t.Name)
				joinText(p, t, joinLinks(ctx, c, args[0]))
			})
		}),
	}
}

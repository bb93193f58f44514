package organizer

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func teamCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("team", "Register, change and delete teams", command.GroupHunt,
		teamAdd(a), teamImport(a), teamUpdate(a), teamAdjust(a), teamUndo(a), teamDelete(a)))
}

const kindUsage = "`KIND`: normal, test (can play before the start, never listed) or guest (listed without a rank)"

func teamAdd(a *command.App) *cobra.Command {
	var startsAt, limit, meta string
	var created bool
	c := command.NewCall(a, rest.CreateTeam, &cobra.Command{
		Use:     "add HUNT TEAM",
		Short:   "Register a team and print its token and join code",
		Example: "  cairn team add lighthouse red --name \"The Red Team\"",
	})

	c.Cmd.Bind(&c.Params.Hunt, &c.Body.ID)
	c.Cmd.KeyFlag("idempotency `KEY`; a retry with the same key returns the same token")
	f := c.Cmd.Flags()
	f.Uint32Var(&c.Body.Position, "position", 0,
		"the team's `NUMBER`, from 1, which selects its order on spread routes (default: a hash of its id)")
	f.StringVar(&c.Body.Name, "name", "", "the team's `NAME` (default: its id)")
	f.StringVar(&c.Body.Kind, "kind", "", kindUsage)
	f.StringVar(&c.Body.Division, "division", "", "leaderboard `DIVISION`")
	f.StringSliceVar(&c.Body.Categories, "categories", nil, "the `IDS` of its categories, separated by commas")
	f.StringVar(&startsAt, "starts-at", "", startsAtUsage)
	f.StringVar(&limit, "time-limit", "", timeLimitUsage)
	f.StringVar(&meta, "meta", "", "your own data about the team, as a `JSON` object")

	c.Cmd.Options = []client.Option{client.SaveCreated(&created)}
	c.Cmd.Before = func([]string) error {
		c.Body.Name = cmp.Or(c.Body.Name, string(c.Body.ID))
		if meta != "" {
			if !json.Valid([]byte(meta)) {
				return command.Usagef(`--meta must be JSON, as in '{"ticket": "T-17"}'`)
			}
			c.Body.Meta = new(json.RawMessage(meta))
		}
		if err := setOwnClock(&c.Body, startsAt, limit); err != nil {
			return command.Usagef("%v", err)
		}
		return nil
	}

	return c.Print(func(p *term.Page, made *rest.TeamCreated) {
		printWarnings(a, made.Team.Warnings)
		t := term.NewTable("=TEAM", "NAME", "=TOKEN", "STATUS")
		t.Add(made.Team.ID, made.Team.Name, made.Token, creationStatus(created))
		p.Table(t)
		joinText(p, &made.Team, joinLinks(c.Cmd.Context(), c.Cmd.Client, c.Params.Hunt))
	})
}

func creationStatus(created bool) string {
	if created {
		return "created"
	}
	return "exists"
}

func teamDelete(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.DeleteTeam, &cobra.Command{
		Use:   "delete HUNT TEAM --yes",
		Short: "Delete a team with its events and photos",
		Long: `Delete a team with its events and photos, and revoke its tokens and join code. Its ID can
be used again. To keep a team but take it off the leaderboard, use "cairn team update".`,
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Team)
	c.Cmd.KeyFlag("idempotency `KEY`; a retry with the same key does not delete a new team with this ID")
	c.Cmd.Confirm("confirm the deletion", "this permanently deletes team {TEAM} with its events and photos")
	return c.Cmd.Report("Deleted team {TEAM}.\n")
}

func teamText(p *term.Page, team *rest.Team, link func(code string) string) {
	t := term.NewTable("=TEAM", "NAME", "KIND", "STATUS", "DIVISION", "CATEGORIES", ">SCORE", ">SOLVES", "@START",
		">LIMIT", "PACK", "=JOIN CODE", "=JOIN LINK")
	t.Add(team.ID, team.Name, team.Kind, team.Status, term.OrDash(team.Division),
		term.OrDash(strings.Join(team.Categories, ",")), team.Score, team.Solves,
		team.StartsAt, term.Stopwatch(team.TimeLimit), term.OrDash(team.Pack),
		term.OrDash(team.JoinCode), term.OrDash(link(team.JoinCode)))
	p.Table(t.WithoutEmpty("CATEGORIES", "START", "LIMIT", "PACK", "JOIN CODE", "JOIN LINK"))
}

func teamUpdate(a *command.App) *cobra.Command {
	var name, kind, status, division, startsAt, limit, reason string
	var categories []string
	c := command.NewCall(a, rest.UpdateTeam, &cobra.Command{
		Use:   "update HUNT TEAM",
		Short: "Rename, reschedule, hide or disqualify a team",
		Long: `Update the given fields of a team. A hidden team can still play but appears on no
leaderboard. A disqualified team is also unlisted, and its answers are rejected. The
solves of a test team never count, and cannot be repeated if it becomes a normal team.
A new start or time limit also changes the team's elapsed time and late penalty.

If a new start, time limit or division changes results or takes open clues from the team,
the command says so and asks. Without a terminal, it applies such a change only with --yes.`,
		Example: `  cairn team update lighthouse red --name "The Redder Team"
  cairn team update lighthouse red --status disqualified --reason "plays with blue"`,
	})

	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Team)
	f := c.Cmd.Flags()
	f.StringVar(&name, "name", "", "the team's `NAME`")
	f.StringVar(&kind, "kind", "", kindUsage)
	f.StringVar(&status, "status", "", "`STATUS`: active, hidden or disqualified")
	f.StringVar(&division, "division", "", "leaderboard `DIVISION`; empty for none")
	f.StringSliceVar(&categories, "categories", nil, "the `IDS` of all its categories, separated by commas; empty for none")
	f.StringVar(&startsAt, "starts-at", "", startsAtUsage+"; empty for none")
	f.StringVar(&limit, "time-limit", "", timeLimitUsage+"; empty for none")
	f.StringVar(&reason, "reason", "", "`TEXT` that the team sees")

	// An empty value removes a field, so only the flags that were given become part of the patch.
	c.Cmd.Before = func([]string) error {
		given := func(flag string, value *string) *string {
			if f.Changed(flag) {
				return value
			}
			return nil
		}
		c.Body = rest.TeamPatch{
			Name:      given("name", &name),
			Kind:      given("kind", &kind),
			Status:    given("status", &status),
			Division:  given("division", &division),
			StartsAt:  given("starts-at", &startsAt),
			TimeLimit: given("time-limit", &limit),
		}
		if f.Changed("categories") {
			c.Body.Categories = &categories
		}
		if c.Body == (rest.TeamPatch{}) {
			return command.Usagef(
				"nothing to change: set --name, --kind, --status, --division, --categories, --starts-at or --time-limit",
			)
		}
		c.Body.Reason = reason
		return nil
	}

	return c.Print(func(p *term.Page, team *rest.Team) {
		printWarnings(a, team.Warnings)
		teamText(p, team, joinLinks(c.Cmd.Context(), c.Cmd.Client, c.Params.Hunt))
	})
}

// joinLinks returns a function that makes the link of a join code. It asks once for the hunt's
// public address, and uses the client's if there is none. The link is empty if the code is, or if
// that request fails: the command has succeeded, and the code suffices to join.
func joinLinks(ctx context.Context, c *client.Client, hunt fsm.HuntID) func(code string) string {
	base := sync.OnceValue(func() string {
		h, err := client.Call(ctx, c, rest.GetHunt, rest.HuntPath{Hunt: hunt}, nil)
		if err != nil {
			return ""
		}
		return cmp.Or(h.URL, c.Addrs[0]+"/h/"+string(hunt))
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

package organizer

import (
	"context"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func teamList(a *command.App) *cobra.Command {
	var search string
	cmd := &cobra.Command{
		Use:               "list HUNT",
		Short:             "List a hunt's teams by id",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			all, err := searchTeams(ctx, c, fsm.HuntID(args[0]), search)
			if err != nil {
				return err
			}
			return a.Print(all, func(p *term.Page) { teamsText(p, all.Teams, joinLinks(ctx, c, args[0])) })
		}),
	}
	cmd.Flags().StringVar(&search, "search", "", "list only teams whose id, name or division contains `TEXT`")
	return cmd
}

func teamsText(p *term.Page, teams []rest.Team, link func(code string) string) {
	t := term.NewTable("=TEAM", "NAME", "KIND", "STATUS", "DIVISION", ">SCORE", ">SOLVES", "@START", ">LIMIT",
		"=JOIN CODE", "=JOIN LINK")
	for i := range teams {
		team := &teams[i]
		t.Add(string(team.ID), team.Name, team.Kind, team.Status, term.OrDash(team.Division),
			term.Thousands(int(team.Score)), term.Thousands(int(team.Solves)), term.Time(team.StartsAt),
			term.Stopwatch(team.TimeLimit),
			term.OrDash(team.JoinCode), term.OrDash(link(team.JoinCode)))
	}
	p.Table(t.WithoutEmpty("START", "LIMIT", "JOIN CODE", "JOIN LINK"))
}

func teamUpdate(a *command.App) *cobra.Command {
	var name, kind, status, division, startsAt, limit, reason string
	cmd := &cobra.Command{
		Use:   "update HUNT TEAM",
		Short: "Rename, reschedule, hide or disqualify a team",
		Long: `Update the given fields of a team. A hidden team can still play but appears on no
leaderboard. A disqualified team is also unlisted, and its answers are rejected. The
solves of a test team never count, and cannot be repeated if it becomes a normal team.
A new start or time limit also changes the team's elapsed time and late penalty.`,
		Example: `  cairn team update lighthouse red --name "The Redder Team"
  cairn team update lighthouse red --status disqualified --reason "plays with blue"`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
	}
	f := cmd.Flags()
	f.StringVar(&name, "name", "", "the team's `NAME`")
	f.StringVar(&kind, "kind", "", "`KIND`: normal, or test (can play before the start, never ranked)")
	f.StringVar(&status, "status", "", "`STATUS`: active, hidden or disqualified")
	f.StringVar(&division, "division", "", "leaderboard `DIVISION`; empty for none")
	f.StringVar(&startsAt, "starts-at", "", startsAtUsage+"; empty for none")
	f.StringVar(&limit, "time-limit", "", timeLimitUsage+"; empty for none")
	f.StringVar(&reason, "reason", "", "`TEXT` for the log of the node that makes the change")
	cmd.RunE = a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
		given := func(flag string, value *string) *string {
			if f.Changed(flag) {
				return value
			}
			return nil
		}
		in := rest.TeamPatch{
			Name: given("name", &name), Kind: given("kind", &kind),
			Status: given("status", &status), Division: given("division", &division),
			StartsAt: given("starts-at", &startsAt), TimeLimit: given("time-limit", &limit),
		}
		if in == (rest.TeamPatch{}) {
			return command.Usagef(
				"nothing to change: set --name, --kind, --status, --division, --starts-at or --time-limit",
			)
		}
		in.Reason = reason
		team, err := client.Call(ctx, c, rest.UpdateTeam,
			rest.TeamPath{Hunt: fsm.HuntID(args[0]), Team: fsm.TeamID(args[1])}, in)
		if err != nil {
			return err
		}
		return a.Print(team, func(p *term.Page) { teamsText(p, []rest.Team{*team}, joinLinks(ctx, c, args[0])) })
	})
	return cmd
}

func teamToken(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:               "token HUNT TEAM",
		Short:             "Replace a team's token and join code, signing its players out",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			made, err := client.Call(ctx, c, rest.RotateTeamToken,
				rest.TeamPath{Hunt: fsm.HuntID(args[0]), Team: fsm.TeamID(args[1])}, nil)
			if err != nil {
				return err
			}
			return a.Print(made, func(p *term.Page) {
				t := term.NewTable("=TEAM", "NAME", "=TOKEN")
				t.Add(string(made.Team.ID), made.Team.Name, made.Token)
				p.Table(t)
				joinText(p, &made.Team, joinLinks(ctx, c, args[0]))
			})
		}),
	}
}

func teamHistory(a *command.App) *cobra.Command {
	var limit int
	cmd := &cobra.Command{
		Use:   "history HUNT TEAM",
		Short: "Show a team's submissions and their verdicts",
		Long: `Show a team's submissions, newest first. VERSION is the version of the hunt under which
each was judged. Rejected submissions are not listed: those to a locked clue, without
attempts left, or while the hunt was paused or over.`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if limit < 0 {
				return command.Usagef("--limit must not be negative")
			}
			all := &rest.Submissions{Submissions: []rest.Submission{}}
			err := command.Pages(func(token string) (string, error) {
				size := command.MaxPage
				if limit > 0 {
					size = min(size, limit-len(all.Submissions))
				}
				page, err := client.Call(ctx, c, rest.ListTeamSubmissions,
					rest.TeamPage{
						Hunt: fsm.HuntID(args[0]), Team: fsm.TeamID(args[1]), PageSize: size, PageToken: token,
					},
					nil)
				if err != nil {
					return "", err
				}
				all.Submissions = append(all.Submissions, page.Submissions...)
				if limit > 0 && len(all.Submissions) >= limit {
					all.NextPageToken = page.NextPageToken // older submissions exist
					return "", nil
				}
				return page.NextPageToken, nil
			})
			if err != nil {
				return err
			}
			return a.Print(all, func(p *term.Page) {
				p.Table(historyTable(all.Submissions))
				if all.NextPageToken != "" {
					p.Printf("\nOlder submissions exist: --limit 0 shows all.\n")
				}
			})
		}),
	}
	cmd.Flags().IntVarP(&limit, "limit", "n", 100, "at most `N` answers; 0: all")
	return cmd
}

func historyTable(submissions []rest.Submission) *term.Table {
	t := term.NewTable("@AT", "=CLUE", "ANSWER", "=VERDICT", ">POINTS", ">SCORE", ">VERSION", "PLAYER")
	for i := range submissions {
		s := &submissions[i]
		verdict := strings.ReplaceAll(s.Verdict, "_", " ")
		if s.Verdict == "correct" && !s.Ranked {
			verdict += ", not ranked"
		}
		t.Add(term.Time(&s.At), term.OrDash(string(s.Clue)), guessText(s.Answer, s.Media, s.Position),
			verdict+claimText(s.ClaimedAt), term.Thousands(int(s.Points)), term.Thousands(int(s.Score)),
			strconv.FormatUint(s.HuntVersion, 10), term.OrDash(s.Player))
	}
	return t
}

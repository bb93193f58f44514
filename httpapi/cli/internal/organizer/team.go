package organizer

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func teamCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("team", "Register, show and change teams", command.GroupHunt, teamAdd(a),
		teamImport(a),
		teamList(a), teamShow(a), teamHistory(a), teamUpdate(a), teamToken(a), teamCode(a), teamAdjust(a), teamUndo(a),
		teamTimeline(a), teamStart(a),
		teamReset(a), teamDelete(a)))
}

func teamAdd(a *command.App) *cobra.Command {
	var in rest.NewTeam
	var key, startsAt, limit string
	cmd := &cobra.Command{
		Use:               "add HUNT TEAM",
		Short:             "Register a team and print its token and join code",
		Example:           "  cairn team add lighthouse red --name \"The Red Team\"",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			in.ID = fsm.TeamID(args[1])
			if in.Name == "" {
				in.Name = args[1]
			}
			if err := setOwnClock(&in, startsAt, limit); err != nil {
				return command.Usagef("%v", err)
			}
			var created bool
			made, err := client.Call(ctx, c, rest.CreateTeam,
				rest.HuntPath{Hunt: fsm.HuntID(args[0])}, in, client.WithKey(key), client.SaveCreated(&created))
			if err != nil {
				return err
			}
			return a.Print(made, func(p *term.Page) {
				t := term.NewTable("=TEAM", "NAME", "=TOKEN", "STATUS")
				t.Add(string(made.Team.ID), made.Team.Name, made.Token, status(created))
				p.Table(t)
				joinText(p, &made.Team, joinLinks(ctx, c, args[0]))
			})
		}),
	}
	f := cmd.Flags()
	cmd.Flags().Uint32Var(&in.Position, "position", 0,
		"the team's `NUMBER`, from 1, which selects its order on spread routes (default: a hash of its id)")
	f.StringVar(&in.Name, "name", "", "the team's `NAME` (default: its id)")
	f.StringVar(&in.Kind, "kind", "", "`KIND`: normal, or test (can play before the start, never ranked)")
	f.StringVar(&in.Division, "division", "", "leaderboard `DIVISION`")
	f.StringVar(&startsAt, "starts-at", "", startsAtUsage)
	f.StringVar(&limit, "time-limit", "", timeLimitUsage)
	f.StringVar(&key, "key", "", "idempotency `KEY`; a retry with the same key returns the same token")
	return cmd
}

func status(created bool) string {
	if created {
		return "created"
	}
	return "exists"
}

// An import gives up after importTries consecutive attempts without progress, importPause apart.
// importRetryBudget limits the total retries of teams that failed with a transient error.
const (
	ImportTries       = 8
	importPause       = 500 * time.Millisecond
	importRetryBudget = 5 * ImportTries
)

func teamImport(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "import HUNT FILE",
		Short: "Register teams from a file and print their tokens and join codes",
		Long: `Register teams from a spreadsheet export: values separated by tabs, commas or semicolons
(or as declared by a first line "sep="), quoted as in CSV, in UTF-8 or UTF-16. The
header line names the columns "team" (the ID: a-z, 0-9, ".", "_", "-"), "name" and,
optionally, "division", "starts_at" (as in 2026-05-01T10:15:00+02:00) and "time_limit"
(as in 90m), in any order and case. Other columns are ignored with a warning.
Spaces in a name are kept; direction controls are removed with a warning. The whole file
is validated before any team is registered.

The output has one line of tab-separated values per team: team, name, token, status,
division (if any team has one), join_code and join_link. Cells are quoted where needed,
and a cell that a spreadsheet would evaluate as a formula gets a leading apostrophe.
Importing this output yields the same names; -o json prints them unescaped.

The import is safe to repeat: a team from an earlier import keeps its token and has the
status "exists". A team that was created in another way has the status "conflict".`,
		Example:           "  cairn team import lighthouse teams.csv > tokens.tsv",
		Annotations:       map[string]string{command.FreeLastArgument: ""},
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			data, err := a.ReadFile(args[1], maxTeamFile)
			if err != nil {
				return err
			}
			file := parseTeams(data)
			for _, p := range slices.Concat(file.warnings, file.problems) {
				fmt.Fprintf(a.Stderr, "%s: %s\n", args[1], term.Printable(p))
			}
			if len(file.problems) > 0 {
				return fsm.Errorf(fsm.Invalid, "%s has %s; no team was registered",
					args[1], term.Count(len(file.problems), "bad line"))
			}
			return importTeams(ctx, a, c, fsm.HuntID(args[0]), file.teams)
		}),
	}
}

// importTeams registers teams. After a failed request it continues with the first
// team that has no result.
func importTeams(ctx context.Context, a *command.App, c *client.Client, hunt fsm.HuntID, teams []rest.NewTeam) error {
	for i := range teams { // a resumed request would number its lines from 1 again
		teams[i].Position = uint32(i + 1)
	}
	out := bufio.NewWriter(a.Stdout)
	defer out.Flush()
	columns := []string{"team", "name", "token", "status"}
	if slices.ContainsFunc(teams, func(t rest.NewTeam) bool { return t.Division != "" }) {
		columns = append(columns, "division")
	}
	if !a.WantsJSON() {
		writeRow(out, append(columns, "join_code", "join_link")...) // an error recurs in Flush
	}
	link := joinLinks(ctx, c, string(hunt))
	progress := a.StatusLine()
	start := time.Now()
	done := 0
	failed := map[int]int{} // by exit code
	try := 0
	held := 0
	budget := importRetryBudget // held counts consecutive retries of the next team
	draw := func(columns int) string { return term.Bar(columns, done, len(teams), time.Since(start)) }
	result := func(line rest.TeamLine) error {
		if line.Error != nil {
			err := client.ProblemError(line.Error)
			code := command.ExitCode(err)
			if held < ImportTries && budget > 0 && (code == command.ExitUnavailable || code == command.ExitUnknown) {
				held++
				budget--   // an unavailable partition must not block the other teams
				return err // retry from this team
			}
		}
		sent := teams[done]
		done++
		if line.Error != nil {
			failed[command.ExitCode(client.ProblemError(line.Error))]++
			progress.Printf("team %s: %v", sent.ID, client.ProblemError(line.Error))
		}
		if line.Team != nil {
			warnUnchanged(progress, &sent, line.Team)
		}
		progress.Update(draw)
		if a.WantsJSON() {
			return command.WriteJSONLine(out, line)
		}
		return writeRow(out, teamRow(sent, line, len(columns), link)...)
	}
	for ; done < len(teams); try++ {
		before := done
		heldBefore := held
		err := c.CreateTeams(ctx, hunt, slices.Values(teams[done:]), result)
		if done > before || held > heldBefore { // a node responded
			try = 0
		}
		if done > before {
			held = min(held, 1)
		}
		if err != nil {
			code := command.ExitCode(err)
			transient := code == command.ExitUnavailable || code == command.ExitUnknown ||
				fsm.KindOf(err) == fsm.RateLimited
			if try >= ImportTries || ctx.Err() != nil || !transient {
				return err
			}
			progress.Printf("%v; resuming at team %d of %d", err, done+1, len(teams))
			delay.Sleep(ctx, importPause)
		}
	}
	progress.Finish(draw)
	return cmp.Or(importOutcome(len(teams), failed), out.Flush())
}

// warnUnchanged reports the values of an import that an existing team does not take.
func warnUnchanged(progress *term.StatusLine, sent *rest.NewTeam, t *rest.Team) {
	const help = ` (see "cairn team update --help")`
	if t.Name != sent.Name {
		progress.Printf("team %s already exists as %s and keeps that name"+help, sent.ID, term.Printable(t.Name))
	}
	if sent.Division != "" && t.Division != sent.Division {
		progress.Printf("team %s exists and is not moved to division %s"+help, sent.ID, term.Printable(sent.Division))
	}
	if keepsOtherClock(sent, t) {
		progress.Printf("team %s exists and keeps its start and time limit"+help, sent.ID)
	}
}

// importOutcome returns the error of an import, given the number of failed teams by exit code.
func importOutcome(all int, by map[int]int) error {
	failed := 0
	for _, n := range by {
		failed += n
	}
	switch {
	case failed == 0:
		return nil
	case failed == by[command.ExitUnavailable]:
		return fsm.Errorf(fsm.Unavailable, "%d of %d teams could not be registered now; run the same command again",
			failed, all)
	case failed == by[command.ExitUnavailable]+by[command.ExitUnknown]:
		return fsm.Errorf(fsm.OutcomeUnknown, "%d of %d teams may not be registered; run the same command again",
			failed, all)
	}
	return fsm.Errorf(fsm.Invalid, "%d of %d teams could not be registered", failed, all)
}

// teamRow returns the cells of an import's output: the first n of team, name, token, status and
// division, and then the join code and link.
func teamRow(sent rest.NewTeam, line rest.TeamLine, n int, link func(code string) string) []string {
	name := sent.Name
	division := sent.Division
	status := line.Status
	code := ""
	if line.Team != nil {
		name = line.Team.Name
		division = line.Team.Division
		code = line.Team.JoinCode
	}
	if line.Error != nil {
		status = line.Error.Code
	}
	return append([]string{string(sent.ID), name, line.Token, status, division}[:n], code, link(code))
}

func teamShow(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:               "show HUNT [TEAM]",
		Short:             "Show a team, its rank and its clues",
		Long:              "Show a team, its rank, its clock and its clues. A team token identifies the team.",
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			team, err := teamArgument(ctx, c, args)
			if err != nil {
				return err
			}
			t, err := client.Call(ctx, c, rest.GetTeam,
				rest.TeamParams{Hunt: fsm.HuntID(args[0]), Team: team, Rank: true}, nil)
			if err != nil {
				return err
			}
			return a.Print(t, func(p *term.Page) {
				teamText(p, t)
				joinText(p, t, joinLinks(ctx, c, args[0]))
			})
		}),
	}
}

func teamText(p *term.Page, t *rest.Team) {
	p.Printf("%s  %s\n\n", t.ID, t.Name)
	rank := "not ranked"
	if t.Rank > 0 {
		rank = "rank " + term.Thousands(t.Rank)
	}
	if t.DivisionRank > 0 {
		rank += " (" + term.Thousands(t.DivisionRank) + " in its division)"
	}
	p.Printf("score   %s with %s, %s\n", term.Thousands(int(t.Score)), term.Count(int(t.Solves), "solve"), rank)
	p.Printf("team    %s, %s, since %s\n", t.Kind, t.Status, term.Time(&t.Created))
	if t.Clock != nil {
		p.Printf("clock   %s\n", teamClockText(t.Clock))
	}
	if t.Penalty != "" {
		p.Printf("time    penalty %s\n", t.Penalty)
	}
	if t.Division != "" {
		p.Printf("plays   in division %s\n", t.Division)
	}
	if len(t.Route) > 0 {
		p.Printf("route   %s\n", joinClues(t.Route))
	}
	p.Printf("last    solve %s\n\n", term.Time(t.LastSolve))
	rows := term.NewTable("CLUE", "STATE", ">ATTEMPTS", ">LEFT", "SOLVED")
	for _, c := range t.Clues {
		left := "-"
		if c.AttemptsLeft != nil {
			left = strconv.FormatUint(uint64(*c.AttemptsLeft), 10)
		}
		rows.Add(string(c.ID), c.State, strconv.FormatUint(uint64(c.Attempts), 10), left, term.Time(c.SolvedAt))
	}
	p.Table(rows)
}

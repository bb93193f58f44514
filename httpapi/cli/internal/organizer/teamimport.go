package organizer

import (
	"bufio"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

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
		Example:     "  cairn team import lighthouse teams.csv > tokens.tsv",
		Annotations: map[string]string{command.FreeLastArgument: ""},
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
	link := joinLinks(ctx, c, hunt)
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
	if err := importOutcome(len(teams), failed); err != nil {
		return err
	}
	return out.Flush()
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

// keepsOtherClock reports whether an existing team differs from an imported start or time limit.
func keepsOtherClock(sent *rest.NewTeam, t *rest.Team) bool {
	want, _ := time.ParseDuration(sent.TimeLimit)
	got, _ := time.ParseDuration(t.TimeLimit)
	return want != 0 && want != got || sent.StartsAt != nil && (t.StartsAt == nil || *t.StartsAt != *sent.StartsAt)
}

package organizer

import (
	"bufio"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// importAttempts is how many requests in a row may have no result. Their backoff outlasts an election.
const importAttempts = 8

func teamImport(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "import HUNT FILE",
		Short: "Register teams from a file and print their tokens and join codes",
		Long: `Register teams from a spreadsheet export: values separated by tabs, commas or semicolons
(or as declared by a first line "sep="), quoted as in CSV, in UTF-8 or UTF-16. The
header line names the columns "team" (the ID: a-z, 0-9, ".", "_", "-"), "name" and,
optionally, "division", "categories" (IDs separated by spaces or commas), "starts_at"
(as in 2026-05-01T10:15:00+02:00) and "time_limit" (as in 90m), in any order and case.
Other columns are ignored with a warning.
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
			teams, err := readTeams(a, args[1], "no team was registered")
			if err != nil {
				return err
			}
			return importTeams(ctx, a, c, fsm.HuntID(args[0]), teams)
		}),
	}
}

// readTeams reads a file of teams, and prints its problems on stderr. outcome ends the error for a bad file.
func readTeams(a *command.App, path, outcome string) ([]rest.NewTeam, error) {
	data, err := a.ReadFile(path, maxTeamFile)
	if err != nil {
		return nil, err
	}
	file := parseTeams(data)
	for _, p := range slices.Concat(file.warnings, file.problems) {
		fmt.Fprintf(a.Stderr, "%s: %s\n", path, term.Printable(p))
	}
	if len(file.problems) > 0 {
		return nil, fsm.Errorf(fsm.Invalid, "%s has %s; %s", path, term.Count(len(file.problems), "bad line"), outcome)
	}
	return file.teams, nil
}

// importTeams registers teams, and prints their results in the file's order, even after an error.
func importTeams(ctx context.Context, a *command.App, c *client.Client, hunt fsm.HuntID, teams []rest.NewTeam) error {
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
	rejected := 0
	draw := func(columns int) string { return term.Bar(columns, done, len(teams), time.Since(start)) }
	results := make([]*rest.TeamLine, len(teams))
	c.Attempts = importAttempts
	failure := c.CreateTeams(ctx, hunt, teams, func(i int, line rest.TeamLine) error {
		results[i] = &line
		done++
		if line.Error != nil {
			rejected++
			progress.Printf("team %s: %v", teams[i].ID, client.ProblemError(line.Error))
		}
		if line.Team != nil {
			warnUnchanged(progress, &teams[i], line.Team)
			for _, w := range line.Team.Warnings {
				progress.Printf("team %s: warning: %s", teams[i].ID, term.Printable(w.Path+": "+w.Detail))
			}
		}
		progress.Update(draw)
		return nil
	})
	if failure != nil && done == 0 {
		return failure
	}
	progress.Finish(draw)

	// A team without a result gets the error that ended the import, so that the output has a row for every team.
	for i, line := range results {
		if line == nil {
			kind := fsm.KindOf(failure).Info()
			line = &rest.TeamLine{Error: &rest.Problem{
				Code: kind.Code, Status: kind.Status, Title: kind.Title, Detail: failure.Error(),
			}}
		}
		if a.WantsJSON() {
			command.WriteJSONLine(out, line) // an error recurs in Flush
		} else {
			writeRow(out, teamRow(teams[i], *line, len(columns), link)...)
		}
	}

	switch {
	case failure != nil:
		return fmt.Errorf("%d of %d teams may not be registered; run the same command again: %w",
			len(teams)-done, len(teams), failure)
	case rejected > 0:
		return fsm.Errorf(fsm.Invalid, "%d of %d teams could not be registered", rejected, len(teams))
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
	if set, _ := rules.NewCategorySet(sent.Categories); set != "" && !slices.Equal(set.IDs(), t.Categories) {
		progress.Printf("team %s exists and keeps its categories"+help, sent.ID)
	}
	if keepsOtherClock(sent, t) {
		progress.Printf("team %s exists and keeps its start and time limit"+help, sent.ID)
	}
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

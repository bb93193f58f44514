package organizer

import (
	"bufio"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/authoring/importer/roster"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/rest"
)

// importAttempts is how many requests in a row may have no result. Their backoff outlasts an election.
const importAttempts = 8

// teamImportFlags are the flags of "team import".
type teamImportFlags struct {
	choices                 schema.WrittenChoices
	firstStart, changed     string
	monthFirst, dryRun, yes bool
}

func teamImport(a *command.App) *cobra.Command {
	var flags teamImportFlags
	cmd := &cobra.Command{
		Use:   "import HUNT FILE",
		Short: "Register teams from a file and print their tokens and join codes",
		Long: `Register teams from a list of entrants: a name on each line, a table as CSV or .xlsx, or an
IOF XML 3.0 entry list or start list. If a needed column is in doubt, the command
prints the columns and fails, until --columns says what they are: name, member_of (a team
with a row for each member), given_name, family_name, division, categories, starts_at,
time_limit, id or ignore. --dry-run shows what each row became. A team without an ID gets
one from its name and its division.

No team is registered if a row has a problem. If something is unsure, the command shows
the list, and registers it only with --yes.

A table with the columns "team" (the ID: a-z, 0-9, ".", "_", "-") and "name" is read exactly
as it is written. It may also have "division", "categories", "starts_at" (as in
2026-05-01T10:15:00+02:00) and "time_limit" (as in 90m). Other columns are ignored.

The output has one line of tab-separated values per team: team, name, token, status,
division (if any team has one), join_code and join_link. Cells are quoted where needed,
and an apostrophe precedes whatever a spreadsheet could evaluate as a formula.
Importing this output yields the same names; -o json prints them unescaped.

The import is safe to repeat: a team from an earlier import keeps its token and has the
status "exists". A team that was created in another way has the status "conflict".

If a row has another division, spelling, start or limit than its team, the command asks
whether to update the team. --changed answers for all rows. So does --yes, if most rows
match a registered team; the list of a further class may well have another Anna.`,
		Example: "  cairn team import lighthouse teams.csv > tokens.tsv\n" +
			"  cairn team import lighthouse entries.xlsx --columns B=name,E=division --dry-run",
		Annotations: map[string]string{command.FreeLastArgument: ""},
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			return runTeamImport(ctx, a, c, fsm.HuntID(args[0]), args[1], flags)
		}),
	}

	f := cmd.Flags()
	addTableFlags(f, &flags.choices, "B=name,C=division")
	f.StringVar(&flags.firstStart, "first-start", "", "the `TIME` from which starts such as 0:18:00 count")
	f.BoolVar(&flags.monthFirst, "month-first", false, "read 1/2/2030 as a day in January")
	f.BoolVar(&flags.dryRun, "dry-run", false, "show what each row became, but register no team")
	f.BoolVarP(&flags.yes, "yes", "y", false, "confirm the rows that are unsure, and a change of results")
	f.StringVar(&flags.changed, "changed", "",
		"`WHAT` rows are that differ from a team: same, which updates it, or new")
	return cmd
}

func runTeamImport(
	ctx context.Context, a *command.App, c *client.Client, hunt fsm.HuntID, path string, flags teamImportFlags,
) error {
	choices, err := flags.choices.Parse(schema.RosterMeanings)
	if err != nil {
		return command.Usagef("%v", err)
	}

	if !slices.Contains([]string{"", "same", "new"}, flags.changed) {
		return command.Usagef("--changed must be same or new")
	}

	file, err := openTeamFile(a, path)
	if err != nil {
		return err
	}
	file.options.Choices = choices
	file.options.FirstStart = flags.firstStart
	file.options.MonthFirst = flags.monthFirst
	h, err := client.Call(ctx, c, rest.GetHunt, rest.HuntPath{Hunt: hunt}, nil)
	if err != nil {
		return err
	}
	file.useHunt(rosterHunt(h), h.TimeZone)
	list, err := file.read(ctx)
	if err != nil {
		return err
	}

	if err := askAboutTable(a, list.Table, list.Columns, schema.RosterMeanings); err != nil {
		return err
	}

	isRevision, err := compareWithTeams(ctx, c, h, file, list, flags)
	if err != nil {
		return err
	}
	if isRevision && flags.yes && flags.changed == "" {
		flags.changed = "same"
	}

	if flags.dryRun {
		if err := a.Print(list, func(p *term.Page) { printTeamList(p, list) }); err != nil {
			return err
		}
	}
	teams, err := file.check(a, list, "no team was registered")
	if err != nil || flags.dryRun {
		return err
	}

	if isUnsure(list) && !flags.yes {
		p := term.NewPage(term.NewScreen(a.Stderr, a.Getenv))
		printTeamList(p, list)
		_ = p.Flush() // the error below matters more
		return fsm.Errorf(fsm.Invalid, "no team was registered; check the list, then add --yes or --skip")
	}
	if err := correctTeams(ctx, a, c, hunt, list.Rows, teams, flags.changed); err != nil {
		return err
	}
	return importTeams(ctx, a, c, hunt, list.Rows, teams)
}

// rosterHunt returns what a list of entrants may refer to in a hunt.
func rosterHunt(h *rest.Hunt) roster.Hunt {
	hunt := roster.Hunt{StartsAt: h.StartsAt, EndsAt: h.EndsAt}
	for _, d := range h.Divisions {
		hunt.Divisions = append(hunt.Divisions, roster.Declared{ID: d.ID, Title: d.Title})
	}
	for _, category := range h.Categories {
		hunt.Categories = append(hunt.Categories, roster.Declared{ID: category.ID, Title: category.Title})
	}
	return hunt
}

// importTeams registers teams, and prints their results in the file's order, even after an error. teams has the
// team of each row.
func importTeams(
	ctx context.Context, a *command.App, c *client.Client, hunt fsm.HuntID,
	rows []rest.TeamImportRow, teams []rest.NewTeam,
) error {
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
		// A team that was not registered from a list, as after the import of an archive, is rejected as another team.
		if known := rows[i].Existing; line.Error != nil && known != nil && known.Team.ID == teams[i].ID {
			params := rest.TeamParams{Hunt: hunt, Team: teams[i].ID}
			if team, err := client.Call(ctx, c, rest.GetTeam, params, nil); err == nil {
				line = rest.TeamLine{Team: team, Status: "exists"}
			}
		}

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
	const help = " (--changed same updates it)"
	update := roster.UpdateOf(new(roster.Entry(t)), sent)
	if update == nil {
		return
	}

	if update.Name != nil {
		progress.Printf("team %s already exists as %s and keeps that name"+help, sent.ID, term.Printable(t.Name))
	}
	if update.Division != nil {
		progress.Printf("team %s exists and is not moved to division %s"+help, sent.ID, term.Printable(sent.Division))
	}
	if update.Categories != nil {
		progress.Printf("team %s exists and keeps its categories"+help, sent.ID)
	}
	if update.StartsAt != nil || update.TimeLimit != nil {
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

package organizer

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/authoring/importer/roster"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/rest"
)

// compareWithTeams finds the teams that the hunt already has for the rows of a list. It reports whether most rows
// have such a team, so that the list corrects an earlier list, rather than adding a further class.
func compareWithTeams(
	ctx context.Context, c *client.Client, hunt *rest.Hunt,
	file *teamFile, list *rest.TeamImport, flags teamImportFlags,
) (isRevision bool, _ error) {
	// A list of ids and names cannot register a team twice, and programs import such lists into the largest hunts.
	isID := func(c rest.ImportColumn) bool { return c.Meaning == schema.ID }
	if len(list.Columns) <= 2 && slices.ContainsFunc(list.Columns, isID) && flags.changed == "" {
		return false, nil
	}

	page, err := command.List(ctx, c, rest.ListTeams, rest.TeamsParams{Hunt: hunt.ID}, 0)
	if err != nil {
		return false, err
	}
	teams := make([]rest.NewTeam, len(page.Teams))
	for i := range teams {
		teams[i] = roster.Entry(&page.Teams[i])
	}

	// The list is read again, so that its divisions get the teams' spelling.
	if respellsDivision(list.Rows, teams) {
		file.options.Teams = teams
		again, err := file.read(ctx)
		if err != nil {
			return false, err
		}
		*list = *again
	}

	roster.Compare(list, hunt.ID, teams)
	roster.HideIDs(list, hunt.ID, teams, hunt.Solo)

	found := 0
	for _, row := range list.Rows {
		if row.Existing != nil {
			found++
		}
	}
	return 2*found > len(list.Rows), nil
}

// respellsDivision reports whether a row has a division of the teams in another spelling, such as "m21" for "M21".
func respellsDivision(rows []rest.TeamImportRow, teams []rest.NewTeam) bool {
	var spellings input.Divisions
	for i := range teams {
		spellings.Add(teams[i].Division)
	}
	return slices.ContainsFunc(rows, func(row rest.TeamImportRow) bool {
		return spellings.Spell(row.Team.Division) != row.Team.Division
	})
}

// questionAbout returns what the organizer must say about a row's existing team, or "".
func questionAbout(row rest.TeamImportRow) string {
	existing := row.Existing
	if existing == nil || (existing.Certain && existing.Update == nil) {
		return ""
	}

	was, now := existing.Team.Division, row.Team.Division
	switch {
	case existing.Certain:
		return fmt.Sprintf("Change %s to %s?", describeEntry(existing.Team), describeEntry(row.Team))
	case existing.Team.Name == row.Team.Name && was != "" && now != "" && was != now:
		return fmt.Sprintf("Has %s changed division from %s to %s?", row.Team.Name, was, now)
	}
	return fmt.Sprintf("Is %s the same team as %s?", describeEntry(row.Team), describeEntry(existing.Team))
}

// describeEntry returns a text such as "Cy Moor (M21, 90m)".
func describeEntry(t rest.NewTeam) string {
	details := slices.Concat([]string{t.Division}, t.Categories, []string{t.TimeLimit})
	if t.StartsAt != nil {
		details = append(details, term.Time(t.StartsAt))
	}
	details = slices.DeleteFunc(details, func(s string) bool { return s == "" })
	return strings.TrimSuffix(t.Name+" ("+strings.Join(details, ", ")+")", " ()")
}

// correctTeams asks about the rows that differ from their existing teams, and updates those teams. teams has the team
// of each row, and gets the existing IDs. changed is same or new to answer all questions.
func correctTeams(
	ctx context.Context, a *command.App, c *client.Client, hunt fsm.HuntID,
	rows []rest.TeamImportRow, teams []rest.NewTeam, changed string,
) error {
	var corrected []rest.TeamImportRow
	open := false
	for i, row := range rows {
		switch question := questionAbout(row); {
		case question == "", changed == "new":
		case changed == "same", a.Ask(question):
			teams[i].ID = row.Existing.Team.ID
			corrected = append(corrected, row)
		case !a.Interactive && !row.Existing.Certain: // a certain team stays as it is, and the import says so
			fmt.Fprintf(a.Stderr, "line %d: %s\n", row.Line, term.Printable(question))
			open = true
		}
	}
	if open {
		return fsm.Errorf(fsm.Conflict, "no team was registered; repeat the command with --changed same to update "+
			"these teams, with --changed new to add further teams, or in a terminal to decide for each row")
	}

	for _, row := range corrected {
		if team, update := row.Existing.Team, row.Existing.Update; update != nil {
			path := rest.TeamPath{Hunt: hunt, Team: team.ID}
			if _, err := client.Call(ctx, c, rest.UpdateTeam, path, *update); err != nil {
				return fmt.Errorf("team %s: %w", team.ID, err)
			}
			fmt.Fprintln(a.Stderr, term.Printable("Changed "+describeEntry(team)+" to "+describeEntry(row.Team)+"."))
		}
	}
	return nil
}

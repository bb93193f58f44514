package organizer

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"cairn/cluster/hunt/spreadsheet"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/internal/authoring/importer/roster"
	"cairn/httpapi/rest"
)

// maxTeamFile bounds a file of teams, in bytes: some 200,000 teams.
const maxTeamFile = 16 << 20

// teamFile is a list of entrants.
type teamFile struct {
	path    string
	data    []byte
	options roster.Options
}

func openTeamFile(a *command.App, path string) (*teamFile, error) {
	data, err := a.ReadFile(path, maxTeamFile)
	if err != nil {
		return nil, err
	}
	options := roster.Options{Now: time.Now(), MaxCells: maxTeamFile}
	return &teamFile{path: path, data: data, options: options}, nil
}

// useHunt makes the file's divisions, categories and starts refer to a hunt. Without a zone, starts are local.
func (f *teamFile) useHunt(hunt roster.Hunt, zoneName string) {
	f.options.Hunt = hunt
	if zone, err := time.LoadLocation(zoneName); err == nil && zoneName != "" {
		f.options.Now = f.options.Now.In(zone)
	}
}

func (f *teamFile) read(ctx context.Context) (*rest.TeamImport, error) {
	list, err := roster.Read(ctx, bytes.NewReader(f.data), int64(len(f.data)), f.options)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.path, err)
	}
	return list, nil
}

// check prints the notes and the problems of a list on stderr, and returns its teams if it has no problems. outcome
// ends the error for a bad file.
func (f *teamFile) check(a *command.App, list *rest.TeamImport, outcome string) (teams []rest.NewTeam, _ error) {
	printNotes(a, list.Notes)
	for _, row := range list.Rows {
		if row.Problem != "" {
			fmt.Fprintf(a.Stderr, "%s: line %d: %s\n", f.path, row.Line, term.Printable(row.Problem))
		} else {
			teams = append(teams, row.Team)
		}
	}
	if bad := len(list.Rows) - len(teams); bad > 0 {
		return nil, fsm.Errorf(fsm.Invalid, "%s has %s; %s", f.path, term.Count(bad, "bad line"), outcome)
	}
	return teams, nil
}

// isUnsure reports whether the organizer should look at a list before its teams are registered.
func isUnsure(list *rest.TeamImport) bool {
	return slices.ContainsFunc(list.Columns, func(c rest.ImportColumn) bool { return c.Unsure }) ||
		slices.ContainsFunc(list.Rows, func(r rest.TeamImportRow) bool { return r.Unsure != "" })
}

// printTeamList shows what each column and each row became.
func printTeamList(p *term.Page, list *rest.TeamImport) {
	for _, c := range list.Columns {
		p.Printf("%s\n", term.Printable(describeColumn(c)))
	}
	p.Printf("\n")

	t := term.NewTable(">LINE", "=TEAM", "NAME", "DIVISION", "CATEGORIES", "@START", "LIMIT", "=CHECK")
	for _, row := range list.Rows {
		team := row.Team
		t.Add(row.Line, team.ID, team.Name, term.OrDash(team.Division), term.OrDash(strings.Join(team.Categories, " ")),
			team.StartsAt, term.OrDash(team.TimeLimit),
			term.OrDash(cmp.Or(row.Problem, row.Unsure, questionAbout(row))))
	}
	p.Table(t.WithoutEmpty("DIVISION", "CATEGORIES", "START", "LIMIT", "CHECK"))
}

// writeRow writes a line of tab-separated values that a spreadsheet reads as text. Unlike
// csv.Writer it also quotes commas and semicolons: import dialogs may split at those too.
func writeRow(w io.Writer, cells ...string) error {
	out := make([]string, len(cells))
	for i, cell := range cells {
		cell = spreadsheet.Escape(cell, '\t')
		if strings.ContainsAny(cell, "\",;\t\r\n") || cell != strings.TrimSpace(cell) {
			cell = `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
		}
		out[i] = cell
	}
	_, err := fmt.Fprintln(w, strings.Join(out, "\t"))
	return err
}

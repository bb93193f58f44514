package results

import (
	"cmp"
	"io"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Outcomes calls each with the rows of the given teams, in their order; see standings.Service.ReadOutcomes.
type Outcomes func(teams []fsm.TeamID, each func(*view.TeamOutcomes) error) error

// WriteReport writes a line for each team, by name. The points of all clues are adjacent, so that a spreadsheet can sum
// them, and the outcomes follow. It reorders teams.
func WriteReport(w io.Writer, doc *document.Document, teams []standings.Result, rows Outcomes) error {
	t := newTable(w, doc)
	titles := clueHeaders(doc)
	header := append([]string{"name", "percent", "score", "possible", "status", "division", "team"}, titles...)
	for _, title := range titles {
		header = append(header, title+" (outcome)")
	}
	if err := t.Write(header); err != nil {
		return err
	}

	slices.SortFunc(teams, func(a, b standings.Result) int {
		return cmp.Or(cmp.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)), cmp.Compare(a.Team, b.Team))
	})
	ids := make([]fsm.TeamID, len(teams))
	for i := range teams {
		ids[i] = teams[i].Team
	}

	if err := rows(ids, func(row *view.TeamOutcomes) error { return t.Write(reportLine(doc, row)) }); err != nil {
		return err
	}
	return t.close()
}

func reportLine(doc *document.Document, row *view.TeamOutcomes) []string {
	// An absent team gets empty cells, because a zero would be taken for a grade.
	present := row.Uncounted != view.TeamAbsent
	number := func(n int64) string {
		if !present {
			return ""
		}
		return strconv.FormatInt(n, 10)
	}

	cells := make(map[fsm.ClueID]view.OutcomeCell, len(row.Cells))
	for _, cell := range row.Cells {
		cells[cell.Clue] = cell
	}
	status := row.Uncounted
	points := make([]string, len(doc.Clues))
	outcomes := make([]string, len(doc.Clues))
	for i := range doc.Clues {
		if cell, assigned := cells[doc.Clues[i].ID]; assigned && present {
			points[i] = number(cell.Points)
			outcomes[i] = cell.Outcome.String()
			if cell.Outcome == view.OutcomePending { // the percentage is not final
				points[i] = ""
				status = cmp.Or(status, outcomes[i])
			}
		}
	}

	team := []string{
		textCell(row.Name), number(row.Percent), number(row.Score), number(row.Possible),
		status, textCell(row.Division), string(row.Team),
	}
	return slices.Concat(team, points, outcomes)
}

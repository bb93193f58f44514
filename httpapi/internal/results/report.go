package results

import (
	"bytes"
	"cmp"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/collate"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/message"
	"cairn/httpapi/internal/translate"
)

// Outcomes calls each with the rows of the given teams, in their order; see standings.Service.ReadOutcomes.
type Outcomes func(teams []fsm.TeamID, each func(*view.TeamOutcomes) error) error

// englishLabels are the words that people read in place of the API's names.
var englishLabels = map[string]string{
	// Columns.
	"name":           "Team name",
	"percent":        "Percentage",
	"score":          "Total points",
	"possible":       "Possible points",
	"status":         "Team status",
	"division":       "Division",
	"team":           "Team ID",
	"outcome":        "Outcome",
	"deleted_points": "Points from deleted clues",

	// What a lesson calls some of these, and of the statuses.
	"name@lesson":           "Pupil",
	"status@lesson":         "Remark",
	"guest@lesson":          "Guest pupil",
	"hidden@lesson":         "Hidden pupil",
	"deleted_points@lesson": "Points from deleted questions",

	// Statuses of a team.
	"absent":       "Absent",
	"guest":        "Guest team",
	"hidden":       "Hidden team",
	"disqualified": "Disqualified",

	// Outcomes of a clue.
	"first":      "Right at first",
	"later":      "Right later",
	"partial":    "Partly right",
	"wrong":      "Wrong answer",
	"skipped":    "Skipped",
	"pending":    "Not judged yet",
	"unanswered": "No answer",
	"unreached":  "Never got there",
}

// Labels are the words for a report's columns, statuses and outcomes, by their names in the API. Nil keeps those names.
type Labels map[string]string

// LabelsIn returns the Labels in a language such as "de", or nil if the server has no translations for it.
func LabelsIn(language string) Labels {
	translator := translate.New(language, nil) // no label names a clue
	if translator == nil {
		return nil
	}

	labels := Labels{}
	for name, english := range englishLabels {
		labels[name], _ = translator.Text(message.Plain(english))
	}
	return labels
}

func (l Labels) of(name string) string { return cmp.Or(l[name], name) }

func (l Labels) forLesson() Labels {
	lesson := Labels{}
	for name, label := range l {
		lesson[name] = cmp.Or(l[name+"@lesson"], label)
	}
	return lesson
}

// WriteReport writes a line for each team; see reportOrder. The points of all clues are adjacent, so that a spreadsheet
// can sum them, and the outcomes follow.
func (s Sheet) WriteReport(w io.Writer, doc *document.Document, teams []standings.Result, outcomes Outcomes) error {
	labels := s.Labels
	columns := []string{"name", "percent", "score", "possible", "status", "division", "team"}
	if labels != nil && doc.Occasion == document.Lesson { // programs read the file without labels, which is unchanged
		labels = labels.forLesson()
		columns = columns[:len(columns)-1]
		if !slices.ContainsFunc(teams, func(r standings.Result) bool { return r.Division != "" }) {
			columns = columns[:len(columns)-1]
		}
	}

	var header []string
	for _, column := range columns {
		header = append(header, labels.of(column))
	}
	titles := s.clueHeaders(doc)
	header = append(header, titles...)
	if hasDeletedPoints(doc) {
		header = append(header, labels.of("deleted_points"))
	}
	for _, title := range titles {
		header = append(header, title+" ("+labels.of("outcome")+")")
	}

	positions := make(map[fsm.ClueID]int, len(doc.Clues))
	for i := range doc.Clues {
		positions[doc.Clues[i].ID] = i
	}
	rows := func(add func(row) error) error {
		return outcomes(s.reportOrder(teams), func(team *view.TeamOutcomes) error {
			return add(reportLine(doc, positions, team, labels, len(columns)))
		})
	}
	return s.write(w, table{header: header, length: len(teams), rows: rows})
}

// reportOrder returns the teams by name. The console (byDivisionAndName in admin/teams/shared.tsx) sorts by division
// first, and by the rules of its language: Émile is between Dev and Fay, and "Team 2" precedes "Team 10".
func (s Sheet) reportOrder(teams []standings.Result) []fsm.TeamID {
	type entry struct {
		division, name []byte // collation keys
		lowerName      string
		team           fsm.TeamID
	}
	entries := make([]entry, len(teams))
	collator := collate.New(s.Language, collate.Numeric)
	var buffer collate.Buffer
	key := func(text string) []byte {
		buffer.Reset()
		return bytes.Clone(collator.KeyFromString(&buffer, text))
	}
	for i, r := range teams {
		entries[i] = entry{lowerName: strings.ToLower(r.Name), team: r.Team}
		if s.followsConsole() {
			entries[i].division, entries[i].name = key(r.Division), key(r.Name)
		}
	}

	slices.SortFunc(entries, func(a, b entry) int {
		return cmp.Or(
			bytes.Compare(a.division, b.division), bytes.Compare(a.name, b.name),
			cmp.Compare(a.lowerName, b.lowerName), cmp.Compare(a.team, b.team),
		)
	})
	ids := make([]fsm.TeamID, len(entries))
	for i := range entries {
		ids[i] = entries[i].team
	}
	return ids
}

// hasDeletedPoints reports whether a team may have points from a clue that has no column.
func hasDeletedPoints(doc *document.Document) bool {
	return slices.ContainsFunc(doc.DeletedClues, func(c document.DeletedClue) bool {
		return !slices.Contains(doc.RevokedClues, string(c.ID))
	})
}

// reportLine returns the first of the columns about a team, followed by those of the clues. positions has the index
// of each clue in doc.
func reportLine(
	doc *document.Document, positions map[fsm.ClueID]int, team *view.TeamOutcomes, labels Labels, columns int,
) row {
	// An absent team gets empty cells, because a zero would be taken for a grade.
	present := team.Uncounted != view.TeamAbsent
	number := func(n int64) any { return cellIf(present, n) }

	var outcomeCells [view.ClueOutcomes]any
	for outcome := range view.ClueOutcomes {
		outcomeCells[outcome] = labels.of(outcome.String())
	}
	status := labels.of(team.Uncounted)
	pending := labels.of(view.OutcomePending.String())
	points := make(row, len(doc.Clues))
	outcomes := make(row, len(doc.Clues))
	for _, cell := range team.Cells {
		if i, exists := positions[cell.Clue]; exists && present {
			points[i] = cell.Points
			outcomes[i] = outcomeCells[cell.Outcome]
			if cell.Outcome == view.OutcomePending { // the percentage is not final
				points[i] = nil
				status = cmp.Or(status, pending)
			}
		}
	}
	if team.DeletedPending {
		status = cmp.Or(status, pending)
	}
	if hasDeletedPoints(doc) {
		points = append(points, number(team.DeletedPoints))
	}

	about := row{
		team.Name, number(team.Percent), number(team.Score), number(team.Possible),
		status, team.Division, string(team.Team),
	}
	return slices.Concat(about[:columns], points, outcomes)
}

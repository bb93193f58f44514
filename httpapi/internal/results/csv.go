// Package results writes a hunt's results for other programs: as CSV for spreadsheets, and as IOF XML for
// orienteering software. Times are in the hunt's time zone.
package results

import (
	"encoding/csv"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
)

// Plays calls each with the play of the given teams, in their order; see standings.Service.ReadPlay.
type Plays func(teams []standings.Result, each func(*standings.Play) error) error

// table is a CSV file (RFC 4180) whose values a spreadsheet reads as numbers, times and durations.
type table struct {
	*csv.Writer
	zone *time.Location
}

func newTable(w io.Writer, doc *document.Document) table {
	t := table{csv.NewWriter(w), doc.Zone()}
	t.UseCRLF = true
	return t
}

func (t table) close() error {
	t.Flush()
	return t.Error()
}

// WriteBoard writes a line for each team. The columns have the names of the fields of a leaderboard's JSON.
func WriteBoard(w io.Writer, doc *document.Document, teams []standings.Result) error {
	return writeTeams(w, doc, teams, false)
}

// WriteTeams is WriteBoard for organizers. It adds the column claimed_solves if phones' times count, or once did.
func WriteTeams(w io.Writer, doc *document.Document, teams []standings.Result) error {
	claims := doc.Clock.ClaimedTimes || slices.ContainsFunc(teams, func(r standings.Result) bool {
		return r.ClaimedSolves > 0
	})
	return writeTeams(w, doc, teams, claims)
}

func writeTeams(w io.Writer, doc *document.Document, teams []standings.Result, claims bool) error {
	teams = withIdleTeamsLast(teams)
	t := newTable(w, doc)
	header := []string{
		"rank", "team", "name", "division", "score", "solves", "elapsed", "finished_at", "last_solve_at",
		"status", "division_rank", "time_to_last_score", "time_to_last_solve", "solve_time",
	}
	if claims {
		header = append(header, "claimed_solves")
	}

	// Programs may read the columns by position, so those of later releases come last, and only if the hunt needs them.
	releaseTimes := slices.Contains(doc.Ranking, "release_time")
	if releaseTimes {
		header = append(header, "release_time")
	}
	if len(doc.Categories) > 0 {
		header = append(header, "categories")
	}
	penalties := slices.ContainsFunc(teams, func(r standings.Result) bool { return r.Penalty != 0 })
	if penalties {
		header = append(header, "penalty")
	}

	err := t.Write(header)
	for i := 0; i < len(teams) && err == nil; i++ {
		r := &teams[i]
		cells := append(teamCells(r),
			durationCell(r.Elapsed, r.FinishedAt != 0),
			t.timeCell(r.FinishedAt),
			t.timeCell(r.LastSolve),
			r.Status,
			rankCell(r.DivisionRank),
			durationCell(r.ToLastScore, r.Shown(r.ToLastScore) != 0),
			durationCell(r.ToLastSolve, r.Shown(r.ToLastSolve) != 0),
			durationCell(r.SolveTime, r.RanksSolveTime),
		)
		if claims {
			cells = append(cells, strconv.Itoa(int(r.ClaimedSolves)))
		}
		if releaseTimes {
			cells = append(cells, durationCell(r.ReleaseTime, r.HasReleaseTime))
		}
		if len(doc.Categories) > 0 {
			cells = append(cells, strings.Join(r.Categories.IDs(), " "))
		}
		if penalties {
			cells = append(cells, durationCell(r.Penalty, r.Penalty != 0))
		}
		err = t.Write(cells)
	}

	// The CSV writer remembers a failed write, so close reports it.
	return t.close()
}

// WriteClues writes a line for each team, with a column for each clue: the time of its solve, or "skipped".
func WriteClues(w io.Writer, doc *document.Document, teams []standings.Result, plays Plays) error {
	t := newTable(w, doc)
	header := []string{"rank", "team", "name", "division", "score", "solves", "status", "started_at"}
	if err := t.Write(append(header, clueHeaders(doc)...)); err != nil {
		return err
	}

	err := plays(withIdleTeamsLast(teams), func(p *standings.Play) error {
		line := append(teamCells(p.Result), p.Status, t.timeCell(p.Clock.Start))
		for i := range doc.Clues {
			if id := doc.Clues[i].ID; p.Skipped[id] {
				line = append(line, "skipped")
			} else {
				line = append(line, t.timeCell(p.Solved[id]))
			}
		}
		return t.Write(line)
	})
	if err != nil {
		return err
	}
	return t.close()
}

// clueHeaders returns the clues' titles. Those that several clues have, as on two courses, also get the id.
func clueHeaders(doc *document.Document) []string {
	clues := doc.Clues
	uses := map[string]int{}
	for i := range clues {
		uses[doc.ClueTitle(&clues[i])]++
	}

	headers := make([]string, len(clues))
	for i := range clues {
		title := doc.ClueTitle(&clues[i])
		if uses[title] > 1 {
			title = fmt.Sprintf("%s (%s)", title, clues[i].ID)
		}
		headers[i] = textCell(title)
	}
	return headers
}

// teamCells returns the columns from rank to solves.
func teamCells(r *standings.Result) []string {
	return []string{
		rankCell(r.Rank), string(r.Team), textCell(r.Name), textCell(r.Division),
		strconv.FormatInt(r.Score, 10), strconv.FormatUint(uint64(r.Solves), 10),
	}
}

func rankCell(rank int) string {
	if rank == 0 {
		return ""
	}
	return strconv.Itoa(rank)
}

// timeCell returns a local time. It has no offset, because spreadsheets would read such a time as text.
func (t table) timeCell(at fsm.Time) string {
	if at == 0 {
		return ""
	}
	return at.Std().In(t.zone).Format(time.DateTime)
}

// durationCell returns h:mm:ss.
func durationCell(d time.Duration, present bool) string {
	if !present {
		return ""
	}
	sign := ""
	if d <= -time.Second {
		sign = "-"
	}
	s := d.Abs() / time.Second
	return fmt.Sprintf("%s%d:%02d:%02d", sign, s/3600, s/60%60, s%60)
}

// formula matches where a spreadsheet could start a formula: at the start of a cell, and after a
// semicolon, which separates cells in many locales (https://owasp.org/www-community/attacks/CSV_Injection).
var formula = regexp.MustCompile(`(^|;)([\s"]*[-=+@＝＋－＠])`)

// textCell inserts the apostrophe that makes a spreadsheet read a player's text as text.
func textCell(s string) string { return formula.ReplaceAllString(s, "$1'$2") }

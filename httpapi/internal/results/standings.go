package results

import (
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/standings"
)

// Plays calls each with the play of the given teams, in their order; see standings.Service.ReadPlay.
type Plays func(teams []standings.Result, each func(*standings.Play) error) error

// WriteBoard writes a line for each team. The columns have the names of the fields of a leaderboard's JSON.
func WriteBoard(w io.Writer, doc *document.Document, teams iter.Seq[standings.Result]) error {
	return Sheet{}.writeTeams(w, doc, teams, false)
}

// WriteTeams is WriteBoard for organizers. It adds the column claimed_solves if phones' times count, or once did.
func (s Sheet) WriteTeams(w io.Writer, doc *document.Document, teams []standings.Result) error {
	claims := doc.Clock.ClaimedTimes || slices.ContainsFunc(teams, func(r standings.Result) bool {
		return r.ClaimedSolves > 0
	})
	return s.writeTeams(w, doc, slices.Values(teams), claims)
}

func (s Sheet) writeTeams(w io.Writer, doc *document.Document, teams iter.Seq[standings.Result], claims bool) error {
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
	length, penalties := 0, false
	for r := range teams {
		length++
		penalties = penalties || r.Penalty != 0
	}
	if penalties {
		header = append(header, "penalty")
	}

	zone := doc.Zone()
	rows := func(add func(row) error) error {
		for r := range s.rankedRows(teams) {
			cells := append(teamCells(&r),
				durationCell(r.Elapsed, r.FinishedAt != 0),
				timeCell(r.FinishedAt, zone),
				timeCell(r.LastSolve, zone),
				r.Status,
				rankCell(r.DivisionRank),
				durationCell(r.ToLastScore, r.Shown(r.ToLastScore) != 0),
				durationCell(r.ToLastSolve, r.Shown(r.ToLastSolve) != 0),
				durationCell(r.SolveTime, r.RanksSolveTime),
			)
			if claims {
				cells = append(cells, int64(r.ClaimedSolves))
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
			if err := add(cells); err != nil {
				return err
			}
		}
		return nil
	}
	return s.write(w, table{header: header, length: length, rows: rows})
}

// WriteClues writes a line for each team, with a column for each clue: the time of its solve, or "skipped".
func (s Sheet) WriteClues(w io.Writer, doc *document.Document, teams []standings.Result, plays Plays) error {
	zone := doc.Zone()
	rows := func(add func(row) error) error {
		return plays(slices.Collect(s.rankedRows(slices.Values(teams))), func(p *standings.Play) error {
			line := append(teamCells(p.Result), p.Status, timeCell(p.Clock.Start, zone))
			for i := range doc.Clues {
				if id := doc.Clues[i].ID; p.Skipped[id] {
					line = append(line, "skipped")
				} else {
					line = append(line, timeCell(p.Solved[id], zone))
				}
			}
			return add(line)
		})
	}

	header := []string{"rank", "team", "name", "division", "score", "solves", "status", "started_at"}
	return s.write(w, table{header: append(header, s.clueHeaders(doc)...), length: len(teams), rows: rows})
}

// clueHeaders returns the clues' titles. Those that several clues have, as on two courses, also get the id.
func (s Sheet) clueHeaders(doc *document.Document) []string {
	titleOf := doc.ClueTitle
	if s.HidesTasks {
		titleOf = doc.NeutralTitle
	}

	clues := doc.Clues
	uses := map[string]int{}
	for i := range clues {
		uses[titleOf(&clues[i])]++
	}

	headers := make([]string, len(clues))
	for i := range clues {
		title := titleOf(&clues[i])
		if uses[title] > 1 {
			title = fmt.Sprintf("%s (%s)", title, clues[i].ID)
		}
		headers[i] = title
	}
	return headers
}

// teamCells returns the columns from rank to solves.
func teamCells(r *standings.Result) row {
	return row{rankCell(r.Rank), string(r.Team), r.Name, r.Division, r.Score, int64(r.Solves)}
}

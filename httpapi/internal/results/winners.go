package results

import (
	"io"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/show"
)

// Winners calls each with the winners of a prize, in the order in which they won.
type Winners func(each func(*show.Winner) error) error

// WriteWinners writes a line for each winner. The columns have the names of the fields of a winner's JSON.
func (s Sheet) WriteWinners(w io.Writer, doc *document.Document, winners Winners) error {
	zone := doc.Zone()
	rows := func(add func(row) error) error {
		return winners(func(winner *show.Winner) error {
			var collected any
			if winner.CollectedAt != nil {
				collected = timeCell(*winner.CollectedAt, zone)
			}
			return add(row{
				int64(winner.Number), string(winner.Team), winner.TeamName, timeCell(winner.At, zone),
				winner.Code, collected, cellIf(winner.Revoked, true),
			})
		})
	}

	// The length is not known yet, but the winners of any prize fit into a workbook.
	header := []string{"number", "team", "team_name", "at", "code", "collected_at", "revoked"}
	return s.write(w, table{header: header, rows: rows})
}

package standings

import (
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
)

// Selection names the teams that are ranked among themselves: those that are in both a division and a category.
// An empty field admits all teams.
type Selection struct{ Division, Category string }

// The estimated memory of an entry in a map by Selection, of a RankedRow, and of a view.ScorePoint.
const selectionBytes, rankedRowBytes, scorePointBytes = 256, 24, 16

func (q BoardQuery) selection() Selection { return Selection{q.Division, q.Category} }

// checkCategory returns Invalid unless id is empty or a category of the hunt.
func checkCategory(doc *document.Document, id string) error {
	if id != "" && doc.Category(id) == nil {
		return input.Invalid("category", "must be the id of one of the hunt's categories")
	}
	return nil
}

// selected returns the rows of a selection with their ranks in it. With a category, b must have all rows of the
// division. Such a list is built on first use, so a category costs nothing until it is read.
func (b *Leaderboard) selected(s Selection) []RankedRow {
	// The caller chooses the division, and must not be able to fill the cache with names that no team has.
	ofDivision := b.rows[s.Division]
	if s.Category == "" || len(ofDivision) == 0 {
		return ofDivision
	}
	if known, ok := b.categories.Load(s); ok {
		return known.([]RankedRow)
	}

	var rows []RankedRow
	for _, row := range ofDivision {
		if row.Categories.Has(s.Category) {
			row.Rank = nextRank(rows, row.Row)
			rows = append(rows, row)
		}
	}
	b.categories.Store(s, rows)
	b.Count(selectionBytes + cap(rows)*rankedRowBytes)
	return rows
}

package standings

import (
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
)

// Selection names the teams that are ranked among themselves: those that are in both a division and a category.
// An empty field admits all teams.
type Selection struct{ Division, Category string }

// The estimated memory of an entry in a map by Selection, of a RankedRow, and of a view.ScorePoint.
const selectionBytes, rankedRowBytes, scorePointBytes = 256, 16, 16

func (q BoardQuery) selection() Selection { return Selection{q.Division, q.Category} }

// checkCategory returns Invalid unless id is empty or a category of the hunt.
func checkCategory(doc *document.Document, id string) error {
	if id != "" && doc.Category(id) == nil {
		return input.Invalid("category", "must be the id of one of the hunt's categories")
	}
	return nil
}

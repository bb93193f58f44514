package editor

import (
	"cmp"
	"fmt"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

// maxNamedClues limits the clues that an error names.
const maxNamedClues = 10

// checkReviews returns an error if a hunt cannot have a state and a document together, because teams would play a clue
// that an import may have misread. The catalog enforces the same rule, but cannot name the clues.
func checkReviews(state string, doc *document.Document) error {
	clues := doc.UnconfirmedClues()
	if len(clues) == 0 || !catalog.IsUnderWay(state) {
		return nil
	}

	var names []string
	for _, c := range clues[:min(len(clues), maxNamedClues)] {
		task := strings.Join(strings.Fields(cmp.Or(c.Title, c.Prompt)), " ")
		names = append(names, fmt.Sprintf("%s %.40q", c.ID, task))
	}
	if len(clues) > maxNamedClues {
		names = append(names, "…")
	}

	err := fsm.Errorf(fsm.Conflict, "an open hunt cannot have clues that an import has marked: %s. "+
		"Correct or confirm each: in the editor, by removing its field review, or in a draft with cairn hunt confirm",
		strings.Join(names, ", "))
	err.Reason = fsm.ReasonUnconfirmedClues
	return err
}

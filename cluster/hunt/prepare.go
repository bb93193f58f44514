package hunt

import (
	"fmt"
	"slices"

	"cairn/fsm/partition"
)

// rankingWithoutPoints is the ranking of a document that gives neither a ranking nor
// points, in which the default would tie all teams. It only adds tie-breakers to the
// default, so it stays right if clues get points later.
var rankingWithoutPoints = []string{"points", "last_score", "solves", "last_solve"}

// Prepare reads a document that an organizer posts, and returns it with the form in which
// it is to be stored. Beside what Parse refuses it refuses what no partition could install
// and what could not be read again. What it adds it writes into the document, so that all
// who read that see the same hunt. It replaces the document before, nil for none: a hunt that
// began without points keeps its ranking when the first clue gets some, or all teams that
// have not solved that clue would tie.
func Prepare(posted []byte, before *Document) (*Document, []byte, error) {
	d, err := Parse(posted)
	if err != nil {
		return nil, nil, err
	}
	pointless := !slices.ContainsFunc(d.Clues, func(c Clue) bool { return c.Points > 0 })
	began := before != nil && slices.Equal(before.Ranking, rankingWithoutPoints)
	if !d.chosen && (pointless || began) {
		d.Ranking = rankingWithoutPoints
	}
	if _, err := d.Rules(partition.Open); err != nil {
		return nil, nil, err
	}
	stored := d.JSON()
	if _, err := Parse(stored); err != nil { // it may be longer than what was posted
		return nil, nil, fmt.Errorf("in the form in which it is stored: %w", err)
	}
	return d, stored, nil
}

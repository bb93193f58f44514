package pairing

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/cluster/worker"
)

// ImportedHintID returns the id of an imported hint. source is its id in the imported file or, if it has none, its
// text on one line. The id is a hash, because teams see it before they take the hint.
func ImportedHintID(source string) string {
	sum := sha256.Sum256([]byte(source))
	return fmt.Sprintf("%s%x", importedHintPrefix, sum[:3])
}

const importedHintPrefix = "hint-"

// IsImportedHintID reports whether an id is a result of ImportedHintID, perhaps with a suffix that makes it unique. The
// console's ids have the same prefix, but are longer.
func IsImportedHintID(id string) bool { return importedHintID.MatchString(id) }

var importedHintID = lazyregexp.New(`^hint-[0-9a-f]{6}(-\d+)?$`)

// KeepHintIDs gives each corrected hint of d the id that it has in before, the document being replaced.
//
// Teams keep the hints that they took by id. An importer derives the id from the text, so correcting the source would
// take the hint from its buyers. A new hint with such an id therefore inherits that of a similar one which this edit
// removes. An id that an author chose is never replaced.
//
// It must be called after KeepClueIDs, and before d is shared between goroutines. It returns Unavailable if ctx ends
// first.
func KeepHintIDs(ctx context.Context, d, before *document.Document) error {
	for i := range d.Clues {
		if ctx.Err() != nil {
			return worker.ErrTimeout
		}
		if earlier := before.Clue(d.Clues[i].ID); earlier != nil {
			keepHintsOfClue(&d.Clues[i], earlier)
		}
	}
	return nil
}

func keepHintsOfClue(c, earlier *document.Clue) {
	removed := map[string][]uint16{}
	for _, h := range earlier.Hints {
		if strings.HasPrefix(h.ID, importedHintPrefix) && !hasHint(c, h.ID) {
			removed[h.ID] = bigrams(h.Text)
		}
	}
	if len(removed) == 0 {
		return
	}

	var candidates []pair
	for _, h := range c.Hints {
		if hasHint(earlier, h.ID) || h.ID != ImportedHintID(strings.Join(strings.Fields(h.Text), " ")) {
			continue
		}
		own := bigrams(h.Text)
		for _, old := range earlier.Hints {
			if similarity := dice(own, removed[old.ID]); similarity >= minCorrection {
				candidates = append(candidates, pair{from: h.ID, to: old.ID, score: similarity})
			}
		}
	}

	renamed := bestPairs(candidates)
	for i := range c.Hints {
		h := &c.Hints[i]
		h.ID = cmp.Or(renamed[h.ID], h.ID)
		h.Requires = cmp.Or(renamed[h.Requires], h.Requires)
	}
}

func hasHint(c *document.Clue, id string) bool {
	return slices.ContainsFunc(c.Hints, func(h document.Hint) bool { return h.ID == id })
}

package document

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"cairn/cluster/hunt/document/answer"
)

// ImportedHintID returns the id of an imported hint. source is its id in the imported file or, if it has none, its
// text on one line. The id is a hash, because teams see it before they take the hint.
func ImportedHintID(source string) string {
	sum := sha256.Sum256([]byte(source))
	return fmt.Sprintf("%s%x", importedHintPrefix, sum[:3])
}

const (
	importedHintPrefix = "hint-"
	// minHintSimilarity separates a corrected hint from a new one. One typo in a dozen letters stays above it.
	minHintSimilarity = 0.8
	// maxComparedBytes bounds the work of comparing two hints.
	maxComparedBytes = 256
)

// keepHintIDs gives a corrected hint the id that it has in earlier, the clue's previous version.
//
// Teams keep the hints that they took by id. An importer derives the id from the text, so correcting the source would
// take the hint from its buyers. A new hint with such an id therefore inherits that of a similar one which this edit
// removes. An id that an author chose is never replaced.
func (c *Clue) keepHintIDs(earlier *Clue) {
	removed := map[string][]uint16{}
	for _, h := range earlier.Hints {
		if strings.HasPrefix(h.ID, importedHintPrefix) && !c.hasHint(h.ID) {
			removed[h.ID] = bigrams(h.Text)
		}
	}
	if len(removed) == 0 {
		return
	}

	type candidate struct {
		from, to   string
		similarity float64
	}
	var candidates []candidate
	for _, h := range c.Hints {
		if earlier.hasHint(h.ID) || h.ID != ImportedHintID(strings.Join(strings.Fields(h.Text), " ")) {
			continue
		}
		own := bigrams(h.Text)
		for _, old := range earlier.Hints {
			if similarity := dice(own, removed[old.ID]); similarity >= minHintSimilarity {
				candidates = append(candidates, candidate{from: h.ID, to: old.ID, similarity: similarity})
			}
		}
	}

	// The hints of a clue may resemble each other, so the most similar pairs come first.
	slices.SortStableFunc(candidates, func(a, b candidate) int { return cmp.Compare(b.similarity, a.similarity) })
	renamed := map[string]string{}
	for _, pair := range candidates {
		if _, free := removed[pair.to]; free && renamed[pair.from] == "" {
			renamed[pair.from] = pair.to
			delete(removed, pair.to)
		}
	}

	for i := range c.Hints {
		h := &c.Hints[i]
		h.ID = cmp.Or(renamed[h.ID], h.ID)
		h.Requires = cmp.Or(renamed[h.Requires], h.Requires)
	}
}

func (c *Clue) hasHint(id string) bool {
	return slices.ContainsFunc(c.Hints, func(h Hint) bool { return h.ID == id })
}

// bigrams returns the sorted pairs of adjacent bytes in the letters and digits of a text.
func bigrams(text string) (pairs []uint16) {
	form := answer.Alnum.Apply(text)
	for i := 1; i < min(len(form), maxComparedBytes); i++ {
		pairs = append(pairs, uint16(form[i-1])<<8|uint16(form[i]))
	}
	slices.Sort(pairs)
	return pairs
}

// dice returns the Sørensen–Dice coefficient of two sorted lists, from 0 to 1. It is 0 if one is empty.
func dice(a, b []uint16) float64 {
	total := len(a) + len(b)
	common := 0
	for len(a) > 0 && len(b) > 0 {
		switch {
		case a[0] < b[0]:
			a = a[1:]
		case a[0] > b[0]:
			b = b[1:]
		default:
			common++
			a, b = a[1:], b[1:]
		}
	}
	return float64(2*common) / float64(max(total, 1))
}

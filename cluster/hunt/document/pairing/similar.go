package pairing

import (
	"cmp"
	"slices"

	"cairn/cluster/hunt/document/answer"
)

const (
	// minCorrection is the similarity that separates a corrected text from a new one. One typo in a dozen letters
	// stays above it.
	minCorrection = 0.8
	// maxComparedBytes bounds the work of comparing two texts.
	maxComparedBytes = 256
)

// pair says that the item with the id from may be the one that had the id to.
type pair struct {
	from, to string
	score    float64
}

// bestPairs returns the earlier id for each new one, and uses no id twice. Items may resemble each other, so the
// pairs with the highest scores come first.
func bestPairs(candidates []pair) map[string]string {
	slices.SortStableFunc(candidates, func(a, b pair) int { return cmp.Compare(b.score, a.score) })

	earlier := map[string]string{}
	taken := map[string]bool{}
	for _, p := range candidates {
		if !taken[p.to] && earlier[p.from] == "" {
			earlier[p.from] = p.to
			taken[p.to] = true
		}
	}
	return earlier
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

package answer

import (
	"slices"
	"strings"
)

// replacer is a strings.Replacer that does not copy a text in which there is nothing to replace.
type replacer struct {
	all *strings.Replacer
	// endings has the last character of each old string, in order. A text without any of them has no old string.
	endings []rune
}

// newReplacer builds a replacer from lists of old and new strings separated by spaces.
func newReplacer(lists ...string) *replacer {
	pairs := strings.Fields(strings.Join(lists, " "))
	r := &replacer{all: strings.NewReplacer(pairs...)}
	for pair := range slices.Chunk(pairs, 2) {
		r.endings = append(r.endings, last([]rune(pair[0])))
	}
	slices.Sort(r.endings)
	return r
}

// Replace returns a text with all replacements.
func (r *replacer) Replace(text string) string {
	lowest, highest := first(r.endings), last(r.endings)
	for _, c := range text {
		if lowest <= c && c <= highest && slices.Contains(r.endings, c) {
			return r.all.Replace(text)
		}
	}
	return text
}

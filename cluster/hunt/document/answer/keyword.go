package answer

import (
	"math"
	"slices"
	"strings"
	"unicode/utf8"
)

// keyword is a word of an entry whose letters a guess must have, in their order, to resemble the entry at all. Most
// wrong guesses lack them, and are rejected before they are split into tokens. The zero value rejects no guess.
//
// The test changes no verdict, because:
//
//  1. Under Loose, the letters of each reading of a guess are a subsequence of one of its folded spellings. Reading
//     drops tokens, joins them, or replaces them by digits, but adds no letter.
//  2. A keyword has no token.meaning, and a key sets meanings off by spaces. So only the text of the guess's tokens can
//     match it, and not their meanings.
//  3. compareWords and matchWords pair each word of an entry, alone or joined by asOneWord, with text of the guess.
//     That text is equal, a plural or a typo, and lacks at most the letters that losableLetters counts.
//
// A new way in which words resemble each other must be added to losableLetters.
type keyword struct {
	letters []rune
	losable int // how many of the letters a guess may lack
}

const (
	// maxLosable is enough for the longest change of an ending, from "-innen" to "-in".
	maxLosable = 3
	// maxScreenedBytes bounds the work for each entry. A longer guess would have most keywords' letters anyway.
	maxScreenedBytes = 96
	// maxScreenings limits the keywords that one guess is searched for. Beyond it the guess is split into tokens, which
	// is done only once, and so is cheaper for a clue with many entries.
	maxScreenings = 16
)

// keywordOf returns the word of an entry's reading that requires the most letters.
func (r *textReader) keywordOf(words []token, allowed tolerance) (best keyword) {
	if r.normalize != Loose { // the others normalize each token again
		return keyword{}
	}

	for i := range words {
		if words[i].kind != wordToken || words[i].meaning != "" {
			continue
		}

		losable := r.losableLetters(&words[i], allowed)
		for start := max(i-1, 0); start <= i && start+2 <= len(words); start++ {
			if joined := asOneWord(words[start : start+2]); len(joined) == 1 {
				losable = max(losable, r.losableLetters(&joined[0], allowed))
			}
		}

		required := utf8.RuneCountInString(words[i].text) - losable
		if losable <= maxLosable && required > len(best.letters)-best.losable {
			best = keyword{letters: []rune(words[i].text), losable: losable}
		}
	}
	return best
}

// losableLetters returns the most letters of a word that its typo, its plural or its singular can lack. An edit loses
// at most one letter: a swap leaves one of its two letters in order.
func (r *textReader) losableLetters(word *token, allowed tolerance) int {
	losable := allowed.editsIn(word)
	for _, l := range r.vocabulary {
		for _, rules := range [][]plural{l.plurals, l.ownPlurals} {
			for _, p := range rules {
				asSingular := lostWithEnding(word.text, p.singular, p.plural)
				asPlural := lostWithEnding(word.text, p.plural, p.singular)
				losable = max(losable, asSingular, asPlural)
			}
		}
		for singular, plural := range l.irregularPlurals {
			if word.text == singular || word.text == plural {
				return utf8.RuneCountInString(word.text)
			}
		}
	}
	return losable
}

// lostWithEnding counts the letters that a word loses if one ending replaces another. It is 0 if the word lacks the old
// ending.
func lostWithEnding(word, oldEnding, newEnding string) int {
	if !strings.HasSuffix(word, oldEnding) {
		return 0
	}
	lost, added := []rune(oldEnding), []rune(newEnding)
	for len(lost) > 0 && first(lost) == first(added) {
		lost, added = lost[1:], added[1:]
	}
	return len(lost)
}

// occursIn reports whether the letters, except at most k.losable of them, are a subsequence of a folded text.
func (k *keyword) occursIn(text []rune) bool {
	const impossible = math.MaxInt

	// ends[n] is the length of the shortest prefix of text that has the letters so far, except at most n of them.
	var ends [maxLosable + 1]int
	for _, letter := range k.letters {
		for n := k.losable; n >= 0 && ends[n] != impossible; n-- {
			end := impossible
			if i := slices.Index(text[ends[n]:], letter); i >= 0 {
				end = ends[n] + i + 1
			}
			if n > 0 { // or this letter is lost
				end = min(end, ends[n-1])
			}
			ends[n] = end
		}
		if ends[k.losable] == impossible {
			return false
		}
	}
	return true
}

// lacks reports whether no spelling of the guess has a keyword. It is also false if the search would not save work.
func (p *preparedGuess) lacks(k *keyword) bool {
	isWorthwhile := p.split == nil && p.screenings < maxScreenings && len(p.text) <= maxScreenedBytes
	if k.letters == nil || !isWorthwhile {
		return false
	}
	p.screenings++

	for i, spelling := range p.spellings.list() {
		if p.folded[i] == nil {
			p.folded[i] = appendFolded(p.reader.buffers.newRunes(len(spelling)), spelling)
		}
		if k.occursIn(p.folded[i]) {
			return false
		}
	}
	return true
}

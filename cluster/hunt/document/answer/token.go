package answer

import (
	"slices"
	"strings"
	"unicode"
)

// token is a word, a number or a symbol of a text.
type token struct {
	text string // folded. Digits keep their sign and the single marks between them: "-3.5", "10:05"
	// meaning is equal for the ways to write a number or a word: "21" for "twenty-one", and "&" for "and". It is empty
	// if the token has no other spelling.
	meaning string
	kind    tokenKind
	gap     gapKind // what precedes it

	// letters is the length of a word of an answer in which a typo can be forgiven, and otherwise 0.
	letters uint8
}

type tokenKind uint8

const (
	wordToken    tokenKind = iota
	symbolToken            // one character, or what Loose keeps of a gap
	digitsToken            // a number or several, in digits
	spelledToken           // a cardinal number in words
	ordinalToken           // in digits or in words
)

func (t *token) isCardinal() bool { return t.kind == digitsToken || t.kind == spelledToken }

// gapKind classifies the spaces and punctuation between two tokens.
type gapKind uint8

const (
	noGap    gapKind = iota
	spaceGap         // also an apostrophe or a quotation mark, as in "l'arbre"
	hyphenGap
	punctuationGap
)

func gapKindOf(gap []rune) gapKind {
	isPunctuation := func(c rune) bool { return !isSpace(c) && !strings.ContainsRune(`'"„«»`, c) }
	switch {
	case len(gap) == 1 && gap[0] == '-':
		return hyphenGap
	case slices.ContainsFunc(gap, isPunctuation):
		return punctuationGap
	}
	return spaceGap
}

// tokens splits a text, and finds the meanings of its numbers and words. groupMark is the one that separates thousands
// in an ambiguous number such as "1.250", or 0.
func (r *textReader) tokens(text string, groupMark byte) []token {
	var buf [128]rune
	tokens := splitTokens(appendFolded(buf[:0], text))

	if r.normalize != Loose {
		for i := range tokens {
			tokens[i].text = r.normalize.Apply(tokens[i].text)
		}
		tokens = slices.DeleteFunc(tokens, func(t token) bool { return t.text == "" })
	}
	if r.normalize != Letters { // which drops digits, so number words have nothing to equal
		tokens = r.vocabulary.joinNumbers(tokens, groupMark)
	}

	for i := range tokens {
		for _, l := range r.vocabulary {
			if t := &tokens[i]; t.meaning == "" {
				t.meaning = l.equivalents[t.text]
			}
		}
	}
	return tokens
}

// splitTokens splits a folded text. The tokens have everything that its Loose form has, so "AB-" is not "AB".
func splitTokens(text []rune) []token {
	tokens := make([]token, 0, 4)
	gaps := gapsOf(text)
	gap := noGap
	prefix := "" // the sign or the decimal point of the number that follows

	// The tokens of an ASCII text share its bytes.
	whole := string(text)
	part := func(start, end int) string {
		if len(whole) == len(text) {
			return whole[start:end]
		}
		return string(text[start:end])
	}

	for i, end := 0, 0; i < len(text); i = end {
		if isGap(text[i]) {
			end = gaps.end(i)
			gap = gapKindOf(text[i:end])
			if kept := keptOfGap(&gaps, i, end); unicode.IsDigit(first(text[end:])) {
				prefix = kept
			} else if kept != "" {
				tokens = append(tokens, token{text: kept, kind: symbolToken, gap: gap})
			}
			continue
		}

		var kind tokenKind
		kind, end = scanToken(text, i)
		tokens = append(tokens, token{text: prefix + part(i, end), kind: kind, gap: gap})
		gap = noGap
		prefix = ""
	}
	return tokens
}

// keptOfGap is like textGaps.appendKept, but drops the separators of a list: in "48.5, -2.25" only the sign remains.
func keptOfGap(gaps *textGaps, start, end int) string {
	before, gap, next := gaps.text[:start], gaps.text[start:end], first(gaps.text[end:])
	if gaps.formula || !unicode.IsDigit(last(before)) || !unicode.IsDigit(next) {
		return string(gaps.appendKept(nil, start, end, false))
	}

	dashSeparates := isSpace(last(gap)) && !slices.Contains(gap, ',') // "3 - 1", unlike "3 -1" and "3, - 1"
	if dashSeparates {
		return ""
	}
	return string(appendNumberPrefix(nil, before, gap, next))
}

// Kanji numerals form tokens of their own, because Japanese puts no space after a number.
const kanjiNumerals = "〇零一二三四五六七八九十百千万億"

func isKanjiNumeral(c rune) bool { return c >= '〇' && strings.ContainsRune(kanjiNumerals, c) }

// scanToken returns the kind and the end of the token that begins at start, which is no gap.
func scanToken(text []rune, start int) (kind tokenKind, end int) {
	kind = symbolToken
	continues := func(int) bool { return false }
	switch c := text[start]; {
	case unicode.IsDigit(c):
		kind = digitsToken
		continues = func(i int) bool {
			joinsDigits := strings.ContainsRune(".,'/:-", text[i]) && unicode.IsDigit(first(text[i+1:]))
			return unicode.IsDigit(text[i]) || joinsDigits
		}
	case isKanjiNumeral(c):
		kind = wordToken
		continues = func(i int) bool { return isKanjiNumeral(text[i]) }
	case isLetter(c):
		kind = wordToken
		continues = func(i int) bool { return isLetter(text[i]) && !isKanjiNumeral(text[i]) }
	}

	for end = start + 1; end < len(text) && continues(end); {
		end++
	}
	return kind, end
}

package answer

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// token is a word, a number or a symbol of a text.
type token struct {
	text string // folded. Digits keep their sign and the single marks between them: "-3.5", "10:05"
	// meaning is equal for the ways to write a number or a word: "21" for "twenty-one", and "&" for "and". It is empty
	// if the token has no other spelling.
	meaning string
	kind    tokenKind
	gap     gapKind   // what precedes it
	roles   wordRoles // in any language of the hunt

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
	case len(gap) == 1 && gap[0] == ' ':
		return spaceGap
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
	const usualTokens = 8
	var buf [128]rune
	tokens := appendTokens(r.buffers.newTokens(min(len(text), usualTokens)), appendFolded(buf[:0], text), text)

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
		t := &tokens[i]
		for _, l := range r.vocabulary {
			meaning, roles := l.lexicon.lookUp(t.text)
			t.roles |= roles
			if t.meaning == "" {
				t.meaning = meaning
			}
		}
	}
	return tokens
}

// appendTokens splits a folded text. The tokens have everything that its Loose form has, so "AB-" is not "AB". They
// share the bytes of written, the text before folding, if folding has not changed it.
func appendTokens(tokens []token, text []rune, written string) []token {
	gaps := gapsOf(text)
	gap := noGap
	prefix := "" // the sign or the decimal point of the number that follows

	// rest is text[i:] as a string, from which each gap and token is cut in turn.
	rest := encode(text, written)
	cut := func(part []rune) (head string) {
		size := 0
		for _, c := range part {
			size += utf8.RuneLen(c)
		}
		head, rest = rest[:size], rest[size:]
		return head
	}

	for i, end := 0, 0; i < len(text); i = end {
		if isGap(text[i]) {
			end = gaps.end(i)
			cut(text[i:end])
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
		part := cut(text[i:end])
		if prefix != "" {
			part = prefix + part
		}
		tokens = append(tokens, token{text: part, kind: kind, gap: gap})
		gap = noGap
		prefix = ""
	}
	return tokens
}

// encode returns string(text). It does not allocate if that equals likely.
func encode(text []rune, likely string) string {
	var buf [128]byte
	encoded := buf[:0]
	for _, c := range text {
		encoded = utf8.AppendRune(encoded, c)
	}
	if string(encoded) == likely {
		return likely
	}
	return string(encoded)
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
	end = start + 1
	switch c := text[start]; {
	case unicode.IsDigit(c):
		joinsDigits := func(i int) bool {
			return strings.ContainsRune(".,'/:-", text[i]) && unicode.IsDigit(first(text[i+1:]))
		}
		for end < len(text) && (unicode.IsDigit(text[end]) || joinsDigits(end)) {
			end++
		}
		return digitsToken, end

	case isKanjiNumeral(c):
		for end < len(text) && isKanjiNumeral(text[end]) {
			end++
		}
		return wordToken, end

	case isLetter(c):
		for end < len(text) && (isLowerASCII(text[end]) || (isLetter(text[end]) && !isKanjiNumeral(text[end]))) {
			end++
		}
		return wordToken, end
	}
	return symbolToken, end
}

func isLowerASCII(c rune) bool { return 'a' <= c && c <= 'z' }

package answer

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// appendLoose appends the Loose form of folded text, or its looseList form. The text
// alternates between characters that always count and gaps: runs of spaces and
// sentence punctuation. A gap is dropped, except for what belongs to a number or a formula.
func appendLoose(dst []byte, text []rune, list bool) []byte {
	gaps := gapsOf(text)
	for i := 0; i < len(text); {
		if !isGap(text[i]) {
			dst = utf8.AppendRune(dst, text[i])
			i++
			continue
		}

		end := gaps.end(i)
		dst = gaps.appendKept(dst, i, end, list)
		i = end
	}
	return dst
}

// textGaps is a folded text, with the facts about all of it that decide what is kept of each gap.
type textGaps struct {
	text        []rune
	significant int // the number of characters outside gaps, counted up to maxSignificant
	formula     bool
}

// maxSignificant stands for any larger count too, because only texts as short as "AB-" have rules of their own.
const maxSignificant = 3

func gapsOf(text []rune) textGaps {
	g := textGaps{text: text, formula: isFormula(text)}
	for i := 0; i < len(text) && g.significant < maxSignificant; i++ {
		if !isGap(text[i]) {
			g.significant++
		}
	}
	return g
}

// end returns the end of the gap that begins at start.
func (g *textGaps) end(start int) int {
	end := start + 1
	for end < len(g.text) && isGap(g.text[end]) {
		end++
	}
	return end
}

// appendKept appends the part of a gap that belongs to a number or a formula.
func (g *textGaps) appendKept(dst []byte, start, end int, list bool) []byte {
	before := g.text[:start]
	gap := g.text[start:end]
	after := g.text[end:]

	switch next := first(after); {
	case unicode.IsDigit(last(before)) && unicode.IsDigit(next):
		return appendSeparator(dst, gap, after, list)
	case g.formula && hasOperator(gap, next):
		return appendFormulaGap(dst, gap, next)
	case unicode.IsNumber(next) || unicode.Is(unicode.Sc, next) || next == '∞' || next == '√':
		return appendNumberPrefix(dst, before, gap, next)
	case g.significant == 1 && len(before) == 0 && last(gap) == '-', // -x
		g.significant <= 2 && len(after) == 0 && len(before) > 0 && gap[0] == '-': // AB-
		return append(dst, '-')
	}
	return dst
}

// isFormula reports whether text has an operator between two operands: 2*(x-1) and
// y = -x do, C++ and +1 555 do not.
func isFormula(text []rune) bool {
	if !slices.ContainsFunc(text, isOperator) {
		return false
	}

	operand := func(c rune) bool { return unicode.IsLetter(c) || unicode.IsNumber(c) }
	start := slices.IndexFunc(text, operand)
	if start < 0 {
		return false
	}
	text = text[start:]
	i := slices.IndexFunc(text, isOperator)
	return i >= 0 && slices.ContainsFunc(text[i:], operand)
}

func isOperator(c rune) bool {
	switch c {
	case '=', '+', '*', '^', '<', '>', '×', '÷', '≤', '≥':
		return true
	}
	return false
}

func isFormulaPunct(c rune) bool { return strings.ContainsRune("-()[]", c) }

// appendFormulaGap appends the minus signs and brackets of a gap in a formula, the
// ! of != and a leading decimal point.
func appendFormulaGap(dst []byte, gap []rune, next rune) []byte {
	for _, c := range gap {
		if isFormulaPunct(c) {
			dst = append(dst, byte(c))
		}
	}
	switch {
	case last(gap) == '!' && next == '=':
		dst = append(dst, '!')
	case last(gap) == '.' && unicode.IsDigit(next):
		dst = append(dst, "0."...)
	}
	return dst
}

// symbols are classified as punctuation by Unicode, but stand for a word or an operator.
const symbols = `#%&*/@\§¶†‡‰‱※〽`

// asciiGaps caches isSpaceOrPunctuation for the characters that make up most guesses.
var asciiGaps = func() (table [utf8.RuneSelf]bool) {
	for c := range table {
		table[c] = isSpaceOrPunctuation(rune(c))
	}
	return table
}()

func isGap(c rune) bool {
	if c < utf8.RuneSelf {
		return asciiGaps[c]
	}
	return isSpaceOrPunctuation(c)
}

func isSpaceOrPunctuation(c rune) bool {
	if isSpace(c) {
		return true
	}
	return unicode.IsPunct(c) && !strings.ContainsRune(symbols, c)
}

// hasOperator reports whether a gap of a formula, which the character next follows, has a part of an operator.
func hasOperator(gap []rune, next rune) bool {
	beginsNotEqual := last(gap) == '!' && next == '='
	return beginsNotEqual || slices.ContainsFunc(gap, isFormulaPunct)
}

// appendSeparator appends the punctuation of a gap between two digits: 3.5, 10:05, 3-2.
func appendSeparator(dst []byte, gap, after []rune, list bool) []byte {
	beforeFraction := !list && isSpace(gap[0]) && isSpace(last(gap)) && startsWithFraction(after)
	spaceCounts := list || beforeFraction
	if spaceCounts && slices.ContainsFunc(gap, isSpace) {
		dst = append(dst, ' ')
	}
	for i, c := range gap {
		endsItem := list && (c == ',' || c == ';') && isSpace(first(gap[i+1:]))
		if !isSpace(c) && !endsItem {
			dst = utf8.AppendRune(dst, c)
		}
	}
	return dst
}

// startsWithFraction distinguishes 1 1/2, where the space counts, from 1 000.
func startsWithFraction(text []rune) bool {
	i := slices.IndexFunc(text, func(c rune) bool { return !unicode.IsDigit(c) })
	return i > 0 && text[i] == '/' && unicode.IsDigit(first(text[i+1:]))
}

// appendNumberPrefix appends the sign and the leading decimal point with which a gap
// ends, if it does. The number starts with next.
func appendNumberPrefix(dst []byte, before, gap []rune, next rune) []byte {
	afterWord := unicode.IsLetter(last(before)) || unicode.IsMark(last(before))
	exponent := last(before) == 'e' && unicode.IsDigit(last(before[:len(before)-1])) // 1e-5
	unspaced := unicode.In(last(before), unicode.Han, unicode.Hiragana)              // words are not set off by spaces
	if afterWord && !exponent && !unspaced {
		for first(gap) == '-' || first(gap) == '.' { // catch-22, No.5
			gap = gap[1:]
		}
	}

	point := unicode.IsDigit(next) && last(gap) == '.' && last(gap[:len(gap)-1]) != '.' // not an ellipsis
	if point {
		gap = gap[:len(gap)-1]
	}
	for !afterWord && isSpace(last(gap)) { // "- 40" is negative, "Apollo - 13" is not
		gap = gap[:len(gap)-1]
	}

	if last(gap) == '-' {
		dst = append(dst, '-')
	}
	if point {
		dst = append(dst, "0."...)
	}
	return dst
}

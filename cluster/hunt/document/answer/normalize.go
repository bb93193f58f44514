package answer

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/lazyregexp"
)

// Normalization selects the differences between two texts that matching ignores.
// The Unicode tables are those of golang.org/x/text and the standard library.
// testdata/hunts/normalize.txt and answers.tsv list examples.
type Normalization uint8

const (
	// Loose ignores case, width, spacing, sentence punctuation, accents, the
	// script of digits and invisible characters. It keeps the sign of a number,
	// the separators between its digits, symbols, emoji, and marks that make
	// another letter. It is the default.
	Loose Normalization = iota
	// Letters is Alnum without the digits.
	Letters
	// Alnum is Loose without signs, separators, symbols and emoji.
	Alnum
	// Case is Trim with full Unicode case folding. The Turkish i's equal i.
	Case
	// Trim ignores white space and invisible characters at both ends, and the
	// difference between canonically equivalent texts (NFC).
	Trim
	// Exact compares bytes.
	Exact

	normalizationEnd

	// looseList is a second form under which a Loose answer is indexed. Loose
	// equates "1, 2" with "1,2", and "1 2" with "12", so it cannot also equate
	// "1, 2" with "1 2". This form does: it keeps the space and drops the comma.
	looseList = normalizationEnd
)

// normalizations are the names in the API, in the order of the constants.
var normalizations = [normalizationEnd]string{"loose", "letters", "alnum", "case", "trim", "exact"}

// String returns the name in the API.
func (n Normalization) String() string { return normalizations[n] }

// strictness orders normalizations from the most forgiving to the least.
func (n Normalization) strictness() int {
	return [normalizationEnd]int{Letters: 0, Alnum: 1, Loose: 2, Case: 3, Trim: 4, Exact: 5}[n]
}

// NormalizationNames returns the names in the API, indexed by Normalization.
func NormalizationNames() []string { return slices.Clone(normalizations[:]) }

var flagPattern = lazyregexp.New(`(?s)^[\pL\pN_][\pL\pM\pN_.-]*\{.*\}$`)

// DefaultFor returns the normalization of an answer that specifies none, in a hunt
// whose default is n. A flag (word{...}) gets Trim, unless n is itself meant for flags.
func (n Normalization) DefaultFor(value string) Normalization {
	if n.strictness() < Case.strictness() && strings.Contains(value, "{") && flagPattern.MatchString(trim(value)) {
		return Trim
	}
	return n
}

// Apply returns the normal form of s, which must be valid UTF-8. The form is empty
// if n ignores all of s. It is a key for comparison, not a text for display.
func (n Normalization) Apply(s string) string { return string(n.append(nil, s)) }

// appendKey appends the match key of s, which is what matching compares. It is the normal form of s or, if that is
// empty, the trimmed text, so that "?!" and "..." remain different.
func (n Normalization) appendKey(dst []byte, s string) []byte {
	if key := n.append(dst, s); len(key) > len(dst) {
		return key
	}
	return Trim.append(dst, s)
}

// append appends the normal form of s to dst. It does not allocate for a short
// ASCII text if dst has room.
func (n Normalization) append(dst []byte, s string) []byte {
	var buf [128]rune
	switch n {
	case Exact:
		return append(dst, s...)
	case Trim:
		return append(dst, norm.NFC.String(trim(s))...)
	case Case:
		return append(dst, norm.NFC.String(foldCase(norm.NFD.String(trim(s))))...)
	case Letters, Alnum:
		for _, c := range appendFolded(buf[:0], s) {
			isLetter := unicode.IsLetter(c)
			isLetterMark := !isLetter && unicode.IsMark(c) && !isSymbolMark(c)
			isKeptNumber := n == Alnum && unicode.IsNumber(c)
			if isLetter || isLetterMark || isKeptNumber {
				dst = utf8.AppendRune(dst, c)
			}
		}
		return dst
	default:
		return appendLoose(dst, appendFolded(buf[:0], s), n == looseList)
	}
}

// blackFlag starts the flags of England, Scotland and Wales, which differ only in
// the otherwise invisible tag characters that follow it (Unicode Standard Annex 51).
const blackFlag = '\U0001F3F4'

func isTag(c rune) bool { return '\U000E0020' <= c && c <= '\U000E007F' }

func isInvisible(c rune) bool {
	return c >= utf8.RuneSelf &&
		unicode.In(c, unicode.Cf, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
}

// isSpace includes the empty Braille cell, which Unicode classifies as a symbol.
func isSpace(c rune) bool { return unicode.IsSpace(c) || c == '\u2800' }

func isBlank(c rune) bool { return isSpace(c) || isInvisible(c) }

// Blank reports whether s has only white space and invisible characters.
func Blank(s string) bool { return trim(s) == "" }

// trim removes white space and invisible characters from both ends of s.
func trim(s string) string {
	s = strings.TrimLeftFunc(s, isBlank)
	trimmed := strings.TrimRightFunc(s, isBlank)
	if strings.HasSuffix(trimmed, string(blackFlag)) {
		return s[:len(s)-len(strings.TrimLeftFunc(s[len(trimmed):], isTag))]
	}
	return trimmed
}

// caseFolder is stateless and safe for concurrent use.
var caseFolder = cases.Fold()

// turkishI merges the dotted and dotless i. The language of a text is unknown, and
// I is the capital of both i and ı.
var turkishI = strings.NewReplacer("ı", "i", "i\u0307", "i")

// foldCase folds the case of decomposed text.
func foldCase(s string) string {
	if isASCII(s) {
		return strings.ToLower(s)
	}
	return turkishI.Replace(strings.Map(func(c rune) rune {
		// Cherokee folds to its capitals (CaseFolding.txt). x/text swaps the two
		// cases instead, so they would never compare equal.
		if unicode.Is(unicode.Cherokee, c) {
			return unicode.ToUpper(c)
		}
		return c
	}, caseFolder.String(s)))
}

func isASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

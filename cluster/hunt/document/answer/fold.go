package answer

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// appendFolded appends s without the differences that Loose, Alnum and Letters all
// ignore: case, width, accents, invisible characters, the script of digits, and
// variant spellings of one character. Spaces and punctuation remain.
func appendFolded(dst []rune, s string) []rune {
	folded := dst
	for _, c := range s {
		if c < utf8.RuneSelf {
			folded = appendFoldedASCII(folded, c)
			continue
		}

		var cached bool
		if folded, cached = appendCachedFold(folded, c); !cached {
			return appendFoldedInContext(dst, s)
		}
	}
	return folded
}

// appendFoldedInContext defines the result of appendFolded. It is slow, and takes any text.
func appendFoldedInContext(dst []rune, s string) []rune {
	for _, c := range variants.Replace(foldCase(foldMarksAndDigits(norm.NFKD.String(beforeDecomposition(s))))) {
		switch {
		case c < utf8.RuneSelf:
			dst = appendFoldedASCII(dst, c)
		case unicode.Is(unicode.Dash, c):
			dst = append(dst, '-')
		default:
			dst = append(dst, c)
		}
	}
	return dst
}

func appendFoldedASCII(dst []rune, c rune) []rune {
	switch {
	case 'A' <= c && c <= 'Z':
		c += 'a' - 'A'
	case c == '`':
		c = '\''
	case c == '"': // NFKD turns a double prime into two primes
		return append(dst, '\'', '\'')
	}
	return append(dst, c)
}

// beforeDecomposition removes invisible characters, and rewrites the characters
// whose compatibility decomposition would change the meaning of the text. A rule
// that depends on the preceding character must be known to foldsAlone.
func beforeDecomposition(s string) string {
	out := make([]rune, 0, len(s))
	afterLetter := false
	for _, c := range s {
		prev := last(out)
		switch {
		case isTag(c) && (prev == blackFlag || isTag(prev)): // invisible, but part of a flag
		case isInvisible(c):
			continue
		case (c == 'º' || c == '˚') && !afterLetter: // 90º, but not Nº
			c = '°'
		case c == '´':
			c = '\''
		case !unicode.IsDigit(prev): // the remaining cases apply only after a digit
		case strings.ContainsRune("⁰¹²³⁴⁵⁶⁷⁸⁹⁺⁻", c): // 10² is not 102
			out = append(out, '^')
		case '₀' <= c && c <= '₉':
			out = append(out, '_')
		case '¼' <= c && c <= '¾', '⅐' <= c && c <= '⅟': // 1½ is not 11/2
			out = append(out, ' ')
		}

		if !unicode.IsMark(c) {
			afterLetter = unicode.IsLetter(c)
		}
		out = append(out, c)
	}
	return string(out)
}

// foldMarksAndDigits removes the optional marks from decomposed text and converts
// decimal digits to ASCII.
func foldMarksAndDigits(s string) string {
	out := make([]rune, 0, len(s))
	for _, c := range s {
		prev := last(out)
		switch {
		case unicode.IsDigit(c):
			c = '0' + digitValue(c)
		case !unicode.IsMark(c):
		case isOptionalMark(prev, c):
			continue
		case isToneMark(prev) && !isToneMark(c):
			// A Thai or Lao tone and vowel look the same in either order of typing,
			// and Unicode normalization does not reorder most of them.
			out[len(out)-1] = c
			c = prev
		}
		out = append(out, c)
	}
	return string(out)
}

// digitValue relies on Unicode's guarantee that decimal digits are encoded in
// contiguous runs from 0 to 9.
func digitValue(c rune) rune {
	zero := c
	for unicode.IsDigit(zero - 1) {
		zero--
	}
	return (c - zero) % 10
}

// isOptionalMark reports whether a word is the same without this mark on base. That
// holds for accents and for the vowel points of Arabic, Hebrew and Syriac. It does
// not hold for the marks of other scripts, such as Indic and Thai vowels.
func isOptionalMark(base, mark rune) bool {
	switch {
	case mark == '\u3099' || mark == '\u309A': // kana voicing
		return false
	case isSymbolMark(mark):
		return unicode.IsLetter(base)
	case unicode.Is(unicode.Cyrillic, base) && unicode.Is(unicode.Inherited, mark):
		// A precomposed letter (й, ї, ў, ѓ) is a letter of some alphabet. The
		// exceptions are routinely written without their mark.
		letter := norm.NFC.String(string([]rune{unicode.ToLower(base), mark}))
		return utf8.RuneCountInString(letter) > 1 || strings.Contains("ёѐѝ", letter)
	}
	return unicode.In(mark, unicode.Inherited, unicode.Arabic, unicode.Hebrew, unicode.Syriac, unicode.Cyrillic)
}

// isSymbolMark reports whether c makes another symbol: the negating stroke of ≠,
// or the keycap of an emoji.
func isSymbolMark(c rune) bool { return c == '\u0338' || c == '\u20E3' }

func isToneMark(c rune) bool {
	thai := '\u0E48' <= c && c <= '\u0E4B'
	lao := '\u0EC8' <= c && c <= '\u0ECB'
	return thai || lao
}

// variants maps characters that Unicode does not decompose to what is typed for them
// on another keyboard. Its input is decomposed and case-folded.
var variants = newReplacer(
	// Latin letters with a stroke, and ligatures.
	"ø o  ł l  đ d  ð d  ħ h  ŧ t  ƀ b  ǥ g  ɨ i  ʉ u  ƶ z  æ ae  œ oe  þ th",
	// Arabic, Persian and Urdu forms of kaf, yeh, heh and alef.
	"\u06A9 \u0643  \u06CC \u064A  \u0649 \u064A  \u0629 \u0647  \u06C1 \u0647  \u06C3 \u0647  \u06D5 \u0647  \u0671 \u0627",
	// Hebrew final letters, and Yiddish ligatures.
	"\u05DA \u05DB  \u05DD \u05DE  \u05DF \u05E0  \u05E3 \u05E4  \u05E5 \u05E6",
	"\u05F0 \u05D5\u05D5  \u05F1 \u05D5\u05D9  \u05F2 \u05D9\u05D9",
	// Malayalam chillus and Bengali khanda ta, also encoded as consonant, virama, joiner.
	"\u0D7A \u0D23\u0D4D  \u0D7B \u0D28\u0D4D  \u0D7C \u0D30\u0D4D  \u0D7D \u0D32\u0D4D  \u0D7E \u0D33\u0D4D  \u0D7F \u0D15\u0D4D",
	"\u09CE \u09A4\u09CD",
	// Thai and Lao sara ae, often typed as sara e twice.
	"\u0E41 \u0E40\u0E40  \u0EC1 \u0EC0\u0EC0",
	// Apostrophes, including those that Unicode classifies as letters (Hawaiʻi).
	`‘ '  ’ '  ′ '  ʹ '  ʻ '  ʼ '  ʽ '  ʾ '  ʿ '  “ "  ” "  ʺ "  ˮ "`,
	// Separators and symbols. The Arabic tatweel only stretches a word.
	"\u066B .  \u066C ,  \u060C ,  \u061B ;  \u066A %  \u0640 _  。 .  、 ,  ∶ :  ⁄ /  ∕ /  ∗ *  〜 ~  ♯ #",
)

// first and last return an end of text, or 0 if it is empty.
func first(text []rune) rune {
	if len(text) == 0 {
		return 0
	}
	return text[0]
}

func last(text []rune) rune {
	if len(text) == 0 {
		return 0
	}
	return text[len(text)-1]
}

package answer

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A sequence is a list of numbers and single letters. Its items are compared in order, whatever separates them.

// isSequence reports whether an answer consists of numbers and single letters, or is one word that looks like a code.
func isSequence(text string, tokens []token) bool {
	if len(tokens) == 1 && tokens[0].kind == wordToken && isLetterCode(tokens[0].text, text) {
		return true
	}

	// The letter of "1,000 m" is a unit.
	isQuantity := len(tokens) == 2 && tokens[0].isCardinal() && tokens[1].kind == wordToken
	isNoItem := func(t token) bool {
		c, size := utf8.DecodeRuneInString(t.text)
		isSingleLetter := t.kind == wordToken && size == len(t.text) && unicode.IsLower(c) // a kanji is a word
		return !isSingleLetter && !t.isCardinal()
	}
	return len(tokens) > 0 && !isQuantity && !slices.ContainsFunc(tokens, isNoItem)
}

// codeAlphabets are the letters of options, of compass points in several languages, of moves, and of DNA.
var codeAlphabets = []string{"abcdef", "neswo", "udlr", "acgt"}

// isLetterCode reports whether a folded word is more likely a code. It has to guess: "BDACE" and "lrrll" are codes, but
// "PIANO" and "BBC" are words. written is the word with its capitals.
func isLetterCode(word, written string) bool {
	const minLetters = 4
	if len(word) < minLetters || !isASCII(word) {
		return false
	}

	sorted := []byte(word)
	slices.Sort(sorted)
	isOrder := strings.HasPrefix("abcdefghijklmnopqrstuvwxyz", string(sorted))
	lacksVowels := len(word) > minLetters && !strings.ContainsAny(word, vowels)
	hasCodeAlphabet := !strings.ContainsFunc(written, unicode.IsLower) &&
		slices.ContainsFunc(codeAlphabets, func(letters string) bool { return strings.Trim(word, letters) == "" })
	return isOrder || lacksVowels || hasCodeAlphabet
}

// itemSeparators are the symbols that players put between items. Loose counts them, unlike punctuation.
const itemSeparators = "/|>→"

// itemsOf returns the numbers, letters and symbols of a text, without what separates them.
func itemsOf(tokens []token) []string { return appendItems(nil, tokens) }

func appendItems(items []string, tokens []token) []string {
	for _, t := range tokens {
		switch {
		case t.kind == spelledToken:
			items = append(items, t.meaning)
		case t.kind == digitsToken:
			items = appendNumbers(items, t.text, len(tokens) == 1)
		case !strings.Contains(itemSeparators, t.text):
			items = append(items, strings.Split(t.text, "")...)
		}
	}
	return items
}

// appendNumbers appends the numbers of a digitsToken. A single point or slash belongs to its number, as in "3.5" and
// "1/2", but several separate the items of "24.12.2030". A single comma is a decimal one only among other tokens, as in
// "48,5; 2,25".
func appendNumbers(items []string, text string, isWholeText bool) []string {
	separators := " '-:"
	if isWholeText || strings.Count(text, ",") > 1 || strings.Contains(text, ".") {
		separators = " '-:,"
	}
	for _, mark := range []string{".", "/"} {
		if strings.Count(text, mark) > 1 && !strings.ContainsAny(text[1:], separators) {
			separators += mark
		}
	}

	digits, isNegative := strings.CutPrefix(text, "-")
	separates := func(c rune) bool { return strings.ContainsRune(separators, c) }
	for number := range strings.FieldsFuncSeq(digits, separates) {
		if isNegative {
			number = "-" + number
			isNegative = false
		}
		items = append(items, strings.ReplaceAll(number, ",", "."))
	}
	return items
}

func hasAdjacentNumbers(items []string) bool {
	isNumber := func(item string) bool { return strings.ContainsFunc(item, unicode.IsDigit) }
	for i := 1; i < len(items); i++ {
		if isNumber(items[i-1]) && isNumber(items[i]) {
			return true
		}
	}
	return false
}

func onlyDigits(text string) bool { return strings.TrimLeftFunc(text, unicode.IsDigit) == "" }

// joinDigits returns items without separators, if the grouping can be restored: "3142" for "3 1 4 2", but not "112" for
// "1 12". It takes three items, because "32" is not the score "3-2".
func joinDigits(items []string) (joined string, ok bool) {
	const minItems = 3
	differs := func(item string) bool { return len(item) != len(items[0]) || !onlyDigits(item) }
	if len(items) < minItems || slices.ContainsFunc(items, differs) {
		return "", false
	}
	return strings.Join(items, ""), true
}

func sequenceOfAnswer(text string, tokens []token) []reading {
	items := itemsOf(tokens)
	readings := []reading{{key: strings.Join(items, " ")}}

	// The spaces of a phone number only help to read it.
	const minPhoneDigits = 7
	if joined, ok := joinDigits(items); ok {
		readings = append(readings, reading{key: joined})
	} else if digits := Loose.Apply(text); len(digits) >= minPhoneDigits && onlyDigits(digits) {
		readings = append(readings, reading{key: digits})
	}
	return readings
}

func sequenceOfGuess(tokens []token) reading {
	var buf [8]string
	return reading{key: strings.Join(appendItems(buf[:0], tokens), " ")}
}

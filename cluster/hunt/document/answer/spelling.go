package answer

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/lazyregexp"
)

var (
	// keyboardVariants are the characters that depend on the keyboard, and not on what the writer knows.
	keyboardVariants = newReplacer("’ '  ‘ '  ʼ '  ´ '  ` '  ′ '  œ oe")
	// spelledWord ends after an apostrophe, so that an elided article (l'arbre) is a word.
	spelledWord = lazyregexp.New(`'?[\pL\pM\pN]+'?`)
)

// spelling returns a text without the differences that are no spelling mistakes: case, repeated spaces, the shape of
// apostrophes, the composition of accents, and a final period. Unlike case folding, it keeps "ß" apart from "ss".
func spelling(text string) string {
	return spellingIn(text, func(s string) string {
		return strings.ToLower(strings.ToUpper(s)) // Greek has two small sigmas
	})
}

// casedSpelling is spelling with the text's own capital letters.
func casedSpelling(text string) string { return spellingIn(text, func(s string) string { return s }) }

func spellingIn(text string, changeCase func(string) string) string {
	text = strings.Join(strings.FieldsFunc(trim(text), isSpace), " ")
	return withoutFinalStop(keyboardVariants.Replace(changeCase(norm.NFC.String(text))))
}

// withoutFinalStop removes a period that follows the last word, and so is no part of Morse or of an ellipsis.
func withoutFinalStop(text string) string {
	stop, size := utf8.DecodeLastRuneInString(text)
	if stop != '.' && stop != '。' {
		return text
	}
	rest := strings.TrimSuffix(text[:len(text)-size], " ")
	if last, _ := utf8.DecodeLastRuneInString(rest); isLetter(last) || unicode.IsNumber(last) {
		return rest
	}
	return text
}

// misspells reports whether a guess that matches the entry at an index has a mistake that StrictSpelling counts.
func (c *Guessable) misspells(index int, guess string, resemblance likeness) bool {
	if !c.StrictSpelling || index >= len(c.Answers) || c.Answers[index].Kind != Text {
		return false
	}
	a := &c.Answers[index]
	words := spelledWords(guess)
	isSpelledIn := func(key string) bool {
		if c.isSigned(&Answer{Value: key, Normalize: a.Normalize}) { // spaces do not split an expression into words
			return spelledLetters(key) == spelledLetters(guess)
		}
		return spelledAlike(key, words)
	}
	return resemblance != same || !(isSpelledIn(a.Value) || slices.ContainsFunc(a.Translations, isSpelledIn))
}

func spelledLetters(text string) string {
	return strings.Join(strings.FieldsFunc(norm.NFKC.String(spelling(text)), isNoLetter), "")
}

func spelledWords(text string) []string {
	return spelledWord.FindAllString(norm.NFKC.String(spelling(text)), -1)
}

// spelledAlike compares the words of two texts that matching has found to mean the same. The caller splits the guess,
// because it may compare one guess with many keys.
func spelledAlike(key string, guessWords []string) bool {
	keyWords := spelledWords(key)

	// A key in digits does not ask how its number or its unit is written, so "8 km" may be "eight kilometers". Only the
	// words that both texts have are compared.
	if strings.ContainsFunc(key, unicode.IsDigit) {
		spellings := map[string][]string{}
		for _, word := range keyWords {
			spellings[Letters.Apply(word)] = append(spellings[Letters.Apply(word)], word)
		}
		return !slices.ContainsFunc(guessWords, func(word string) bool {
			known := spellings[Letters.Apply(word)]
			return known != nil && !strings.ContainsFunc(word, unicode.IsDigit) && !slices.Contains(known, word)
		})
	}

	// Single letters may be joined: "A C B" is "ACB", and "U.S.A." is "USA".
	isLong := func(word string) bool { return len([]rune(word)) > 1 }
	if !slices.ContainsFunc(keyWords, isLong) || !slices.ContainsFunc(guessWords, isLong) {
		if strings.Join(keyWords, "") == strings.Join(guessWords, "") {
			return true
		}
	}

	// Matching has decided which words may be added or left out, such as articles. No word may be changed.
	return isSubsequence(keyWords, guessWords) || isSubsequence(guessWords, keyWords)
}

func isSubsequence(part, whole []string) bool {
	for _, word := range whole {
		if len(part) > 0 && part[0] == word {
			part = part[1:]
		}
	}
	return len(part) == 0
}

// spelledAnswer returns the first answer that accepts a guess with its spelling, or noMatch. Matching
// finds only the first of "café" and "cafe", but a clue may list both.
func (c *Guessable) spelledAnswer(guess string) int {
	form, words := Loose.Apply(guess), spelledWords(guess)
	for i := range c.Answers {
		a := &c.Answers[i]
		isSpelledIn := func(key string) bool { return Loose.Apply(key) == form && spelledAlike(key, words) }
		if a.Kind == Text && a.Normalize.strictness() <= Loose.strictness() && isSpelledIn(a.Value) && !c.isSigned(a) {
			return i
		}
	}
	return noMatch
}

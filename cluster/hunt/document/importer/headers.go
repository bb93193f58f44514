package importer

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Some headers do not decide what their column means. detectColumns replaces these preliminary meanings.
const (
	someAnswer    Meaning = "answer?"   // the answer, one of several, or an option of a quiz
	correctAnswer Meaning = "correct?"  // the answer, or the number of the right option
	correctMark   Meaning = "right?"    // the same, but without options it may only say yes or no
	someSolution  Meaning = "solution?" // the answer, or an explanation beside one
	someClue      Meaning = "clue?"     // the prompt, or a title beside one
	timeLimit     Meaning = "time?"     // not imported, but typical of the templates of quiz apps
)

// headerMeanings has the meaning of each name in headerNames, by its letters.
var headerMeanings = func() map[string]Meaning {
	m := map[string]Meaning{}
	for meaning, names := range headerNames {
		for name := range strings.FieldsSeq(names) {
			m[strings.Join(words(name), "")] = meaning
		}
	}
	return m
}()

// header is what the name of a column says.
type header struct {
	meaning Meaning // empty if the name is unknown
	ordinal int     // from 1, as in "Answer 2" and "Option B"; 0 if it has none
}

// maxHeader is the number of characters of a name that are examined and reported.
const maxHeader = 60

// parseHeader ignores case, accents, spaces, punctuation, numbers and a remark, so that "Hint 2 (optional)" is a hint.
func parseHeader(name string) header {
	name = norm.NFKC.String(truncate(strings.TrimSpace(name), maxHeader))
	remark := ""
	for _, start := range []string{"(", " - ", " – "} {
		if before, after, found := strings.Cut(name, start); found {
			name = before
			remark = after
		}
	}

	var h header
	letters := ""
	for i, word := range words(name) {
		if n := ordinalOf(word); n > 0 && (i > 0 || n <= maxLetterOptions) {
			h.ordinal = n
		} else if !unicode.IsDigit([]rune(word)[0]) {
			letters += word
		}
	}
	h.meaning = headerMeanings[letters]

	// The letter of an option may be joined to the name, as in "optionb".
	if runes := []rune(letters); h.meaning == "" && len(runes) > 1 {
		m := headerMeanings[string(runes[:len(runes)-1])]
		if n := ordinalOf(string(runes[len(runes)-1])); n > 0 && (m == someAnswer || m == Option) {
			h = header{m, n}
		}
	}

	switch remarked := headerMeanings[strings.Join(words(remark), "")]; {
	case isBare(name):
		h.meaning = someAnswer
	case h.meaning == Prompt && strings.HasSuffix(strings.TrimSpace(name), "#"): // the numbers of the questions
		h.meaning = ""
	case h.meaning == someAnswer && remarked == WrongOption:
		h.meaning = WrongOption
	case h.meaning == someAnswer && remarked == correctMark:
		h = header{meaning: correctAnswer}
	}
	return h
}

// isBare reports whether a name is only a letter or a number, such as "B". It may name an option, or be data.
func isBare(name string) bool {
	w := words(truncate(name, maxHeader))
	return len(w) == 1 && ordinalOf(w[0]) > 0
}

// words returns the runs of letters and the runs of digits in a text, in lower case and without accents. An Arabic word
// also loses its article, and has one spelling of its ending.
func words(text string) []string {
	var spaced strings.Builder
	inNumber := false
	for _, c := range strings.ToLower(norm.NFKD.String(text)) {
		if unicode.Is(unicode.Mn, c) {
			continue
		}
		if unicode.IsDigit(c) != inNumber {
			inNumber = !inNumber
			spaced.WriteByte(' ')
		}
		if !inNumber && !unicode.IsLetter(c) {
			c = ' '
		}
		spaced.WriteRune(c)
	}

	list := strings.Fields(arabicEndings.Replace(spaced.String()))
	for i, word := range list {
		if stem, found := strings.CutPrefix(word, "ال"); found && stem != "" {
			list[i] = stem
		}
	}
	return list
}

var arabicEndings = strings.NewReplacer("ة", "ه", "ى", "ي")

// maxLetterOptions is the number of options that can be named by a letter.
const maxLetterOptions = 8

// ordinalOf returns the position that a word stands for, from 1, or else 0.
func ordinalOf(word string) int {
	for _, sequence := range ordinals {
		if i := slices.Index(sequence, word); i >= 0 {
			return i + 1
		}
	}
	return 0
}

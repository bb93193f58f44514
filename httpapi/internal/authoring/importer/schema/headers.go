package schema

import (
	"slices"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

// Some headers do not decide what their column means. A vocabulary replaces these preliminary meanings.
const (
	SomeAnswer    Meaning = "answer?"   // the answer, one of several, or an option of a quiz
	CorrectAnswer Meaning = "correct?"  // the answer, or the number of the right option
	CorrectMark   Meaning = "right?"    // the same, but without options it may only say yes or no
	SomeSolution  Meaning = "solution?" // the answer, or an explanation beside one
	SomeClue      Meaning = "clue?"     // the prompt, or a title beside one
	SomePlace     Meaning = "place?"    // a hiding place in words: the answer, or an explanation beside one
	SomeLevel     Meaning = "level?"    // a difficulty, which may be given in points
	Unused        Meaning = "unused?"   // not imported, but a sign of a header
)

// HeaderMeanings has the meaning of each name in headerNames, by its letters.
var HeaderMeanings = IndexNames(headerNames)

// IndexNames returns a function that gives the meaning of each name by its letters, and builds that index at its first
// call. A name with an umlaut is also found as in "Loesung".
func IndexNames(lists map[Meaning]string) func() map[string]Meaning {
	return sync.OnceValue(func() map[string]Meaning {
		m := map[string]Meaning{}
		for meaning, names := range lists {
			for name := range strings.FieldsSeq(names) {
				m[strings.Join(decode.Words(name), "")] = meaning
				m[strings.Join(decode.Words(umlauts.Replace(name)), "")] = meaning
			}
		}
		return m
	})
}

var umlauts = strings.NewReplacer("ä", "ae", "ö", "oe", "ü", "ue")

// Header is what the name of a column says.
type Header struct {
	Meaning Meaning // empty if the name is unknown
	Ordinal int     // from 1, as in "Answer 2" and "Option B"; 0 if it has none
}

// MaxHeader is the number of characters of a name that are examined and reported.
const MaxHeader = 60

// SplitName returns the words of a column's name without its numbers, the position that a number or a letter in it
// stands for, and its remark. "Hint 2 (optional)" has the word "hint", the ordinal 2 and the remark "optional)".
func SplitName(name string) (nameWords []string, ordinal int, remark string) {
	name = norm.NFKC.String(decode.Truncate(strings.TrimSpace(name), MaxHeader))
	for _, start := range []string{"(", " - ", " – "} {
		if before, after, found := strings.Cut(name, start); found {
			name = before
			remark = after
		}
	}

	for i, word := range decode.Words(name) {
		if n := OrdinalOf(word); n > 0 && (i > 0 || n <= MaxLetterOptions) {
			ordinal = n
		} else if !unicode.IsDigit([]rune(word)[0]) {
			nameWords = append(nameWords, word)
		}
	}
	return nameWords, ordinal, remark
}

// ParseHeader returns what the name of a column of clues says. It ignores case, accents, spaces and punctuation.
func ParseHeader(name string) Header {
	nameWords, ordinal, remark := SplitName(name)
	letters := strings.Join(nameWords, "")
	h := Header{Meaning: HeaderMeanings()[letters], Ordinal: ordinal}

	// The letter of an option may be joined to the name, as in "optionb".
	if runes := []rune(letters); h.Meaning == "" && len(runes) > 1 {
		m := HeaderMeanings()[string(runes[:len(runes)-1])]
		isOption := m == SomeAnswer || m == Option || m == WrongOption
		if n := OrdinalOf(string(runes[len(runes)-1])); n > 0 && isOption {
			h = Header{m, n}
		}
	}

	if h.Meaning == "" {
		nameWords, _, _ = SplitName(wordStart.ReplaceAllString(decode.Truncate(name, MaxHeader), "$1 $2"))
		h.Meaning = meaningOfWords(nameWords)
	}

	switch remarked := HeaderMeanings()[strings.Join(decode.Words(remark), "")]; {
	case IsBare(name):
		h.Meaning = SomeAnswer
	case h.Meaning == Prompt && strings.HasSuffix(strings.TrimSpace(name), "#"): // the numbers of the questions
		h.Meaning = Unused
	case h.Meaning == SomeAnswer && remarked == WrongOption:
		h.Meaning = WrongOption
	case h.Meaning == SomeAnswer && remarked == CorrectMark:
		h = Header{Meaning: CorrectAnswer}
	}
	return h
}

// wordStart matches where a word begins in "correctOptionIndex".
var wordStart = lazyregexp.New(`(\p{Ll})(\p{Lu})`)

// meaningOfWords returns the meaning of a name that is composed of known words in any order, such as "Text of the right
// answer". One unknown word may change everything, as in "Your answer", so the meaning is then empty.
func meaningOfWords(words []string) Meaning {
	var parts []Meaning
	for _, word := range words {
		if !slices.Contains(fillerWords, word) {
			parts = append(parts, HeaderMeanings()[word])
		}
	}
	if len(parts) == 0 || slices.Contains(parts, "") {
		return ""
	}

	// consists reports whether the name has a word of one meaning, and otherwise only words of some others.
	consists := func(main Meaning, others ...Meaning) bool {
		isForeign := func(m Meaning) bool { return m != main && !slices.Contains(others, m) }
		return slices.Contains(parts, main) && !slices.ContainsFunc(parts, isForeign)
	}
	switch {
	case consists(CorrectMark, Option):
		return CorrectMark
	case consists(CorrectMark, SomeAnswer, SomeSolution, Option):
		return CorrectAnswer
	case consists(CorrectMark, SomeAnswer, Option, Unused): // its number
		return RightOption
	case consists(Option, SomeAnswer):
		return Option
	case consists(WrongOption, SomeAnswer, Option):
		return WrongOption
	case consists(Solution, SomeAnswer, Prompt):
		return Solution
	case consists(HintCost, Hint):
		return HintCost
	}

	// "Question image" is an image, and "Category name" a category.
	for _, m := range parts {
		isOfQuestion := m != Prompt && consists(m, Prompt)
		namesRound := m == Round && consists(m, Title)
		if m != ID && (consists(m) || isOfQuestion || namesRound) {
			return m
		}
	}
	return ""
}

// IsBare reports whether a name is only a letter or a number, such as "B". It may name an option, or be data.
func IsBare(name string) bool {
	w := decode.Words(decode.Truncate(name, MaxHeader))
	return len(w) == 1 && OrdinalOf(w[0]) > 0
}

// MaxLetterOptions is the number of options that can be named by a letter.
const MaxLetterOptions = 8

// OrdinalOf returns the position that a word stands for, from 1, or else 0.
func OrdinalOf(word string) int {
	for _, sequence := range ordinals {
		if i := slices.Index(sequence, word); i >= 0 {
			return i + 1
		}
	}
	return 0
}

// ClassCode matches the classes of sports and schools, such as W21, U12, H40E and 5a.
var ClassCode = lazyregexp.New(`^(?:\pL{1,2}[ -]?\d{1,2}[-+\pL]?|\d{1,2}[ -]?\pL)$`)

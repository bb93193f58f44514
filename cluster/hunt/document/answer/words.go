package answer

import (
	"iter"
	"math"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Words are compared one by one, after the articles and the guess's leading fillers are set aside. Any other word that
// is added or missing makes another answer: "no piano" and "piano stool" are not "piano".

// likeness is how closely a guess resembles an entry. A guess counts for the entry that it resembles most, so "the
// eggs" gets the nudge "eggs" and not the answer "egg".
type likeness uint8

const (
	unlike    likeness = iota
	contained          // the guess has the entry among other words; see extrawords.go
	misspelled
	inflected // one has the plural of a word of the other
	same
)

// wordsReading has a key without spaces, so that "ice cream" is "icecream". Numbers remain apart.
func wordsReading(words []token) reading {
	if len(words) == 1 && words[0].meaning == "" {
		return reading{key: words[0].text, words: words}
	}

	var buf [128]byte
	key := buf[:0]
	for i := range words {
		if w := &words[i]; w.meaning != "" {
			key = append(append(append(key, ' '), w.meaning...), ' ')
		} else {
			key = append(key, w.text...)
		}
	}
	return reading{key: string(key), words: words}
}

func joinWords(words []token) string {
	texts := make([]string, len(words))
	for i := range words {
		texts[i] = words[i].text
	}
	return strings.Join(texts, " ")
}

// isArticle reports whether the first of some tokens is an article. One is followed by its noun, so the A is a letter
// in "vitamin A", "A, B, C" and "A 1".
func (r *textReader) isArticle(tokens []token) bool {
	if r.keepsArticles || len(tokens) < 2 || tokens[0].roles&articleRole == 0 {
		return false
	}
	if tokens[1].gap != spaceGap || tokens[1].kind == symbolToken {
		return false
	}

	word, next := tokens[0].text, &tokens[1]
	isKey := (word == "a" || word == "la") && slices.Contains(afterNoteName, next.text)
	beforeDigits := word == "a" && next.kind == digitsToken
	return !isKey && !beforeDigits
}

// afterNoteName are the words before which A is a key in music. French and Spanish call that note La.
var afterNoteName = strings.Fields("major minor dur moll majeur mineur mayor menor")

// withoutArticles returns tokens itself if it has no article.
func (r *textReader) withoutArticles(tokens []token) []token {
	var kept []token
	for i := range tokens {
		switch isArticle := r.isArticle(tokens[i:]); {
		case isArticle && kept == nil:
			kept = append(r.buffers.newTokens(len(tokens)), tokens[:i]...)
		case !isArticle && kept != nil:
			kept = append(kept, tokens[i])
		}
	}
	if kept == nil {
		return tokens
	}
	return kept
}

// appendWords appends the readings of some words without their articles, and with them: "un" is also a number.
func (r *textReader) appendWords(readings []reading, words []token) []reading {
	if len(words) == 0 {
		return readings
	}
	if content := r.withoutArticles(words); len(content) < len(words) {
		readings = append(readings, wordsReading(content))
	}
	return append(readings, wordsReading(words))
}

func (r *textReader) startsWithPreposition(tokens []token) bool {
	return len(tokens) > 1 && tokens[1].gap == spaceGap && tokens[0].roles&prepositionRole != 0
}

// wordsOfAnswer also reads "in the fridge" as "fridge". "On time" has no article, and keeps its preposition.
func (r *textReader) wordsOfAnswer(tokens []token) []reading {
	readings := r.appendWords(nil, tokens)
	if r.startsWithPreposition(tokens) && r.isArticle(tokens[1:]) {
		place := wordsReading(r.withoutArticles(tokens[1:]))
		place.lacksPreposition = true
		readings = append(readings, place)
	}
	return readings
}

func (r *textReader) appendWordsOfGuess(readings []reading, tokens []token) []reading {
	for rest := range r.withoutFillers(tokens) {
		readings = r.appendWords(readings, rest)
		if r.startsWithPreposition(rest) {
			place := wordsReading(r.withoutArticles(rest[1:]))
			place.lacksPreposition = true
			readings = append(readings, place)
		}
	}
	return readings
}

// maxFillers is enough for "I think it is".
const maxFillers = 2

// withoutFillers yields a guess as it is, and after each of its leading fillers. The answer may begin with one too.
func (r *textReader) withoutFillers(tokens []token) iter.Seq[[]token] {
	return func(yield func([]token) bool) {
		for fillers := 0; yield(tokens) && fillers < maxFillers; fillers++ {
			length := r.fillerLength(tokens)
			if length == 0 {
				return
			}
			tokens = tokens[length:]
		}
	}
}

// fillerLength returns the number of words of the longest filler that precedes the rest of a guess, or 0.
func (r *textReader) fillerLength(tokens []token) (longest int) {
	if len(tokens) < 2 || tokens[0].roles&fillerRole == 0 {
		return 0
	}

	spells := func(t token, word string) bool { return t.text == word }
	for _, l := range r.vocabulary {
		for _, filler := range l.fillers {
			if len(filler) < len(tokens) && slices.EqualFunc(tokens[:len(filler)], filler, spells) {
				longest = max(longest, len(filler))
			}
		}
	}
	return longest
}

// allowTypos sets the letters of the words of an answer. They are counted as they were written, because folding makes
// five of "Maße". A word that touches a digit is part of a code, and one changed letter makes another Roman numeral.
func allowTypos(text string, tokens []token) {
	letters := map[string]uint8{}
	for word := range strings.FieldsFuncSeq(text, func(c rune) bool { return !isLetter(c) && !unicode.IsNumber(c) }) {
		if onlyLetters(word) && !romanNumber.MatchString(word) {
			letters[Alnum.Apply(word)] = uint8(min(utf8.RuneCountInString(norm.NFC.String(word)), math.MaxUint8))
		}
	}
	for i := range tokens {
		tokens[i].letters = letters[tokens[i].text]
	}
}

// tolerance says what counts as a typo. An edit is a wrong, missing, extra or swapped letter. The zero value
// allows none.
type tolerance struct {
	edits      int   // in all words together
	minLetters uint8 // of a word with an edit
}

var (
	// acceptedTypos make a guess correct, so they are few.
	acceptedTypos = tolerance{edits: 1, minLetters: minTypoLetters}
	// askedTypos only ask the team to check the spelling.
	askedTypos = tolerance{edits: 2, minLetters: 4}
)

// minTwoTypoLetters is the length of the shortest word that may have two edits.
const minTwoTypoLetters = 8

// editsIn returns the number of edits that a word of an answer may have.
func (t tolerance) editsIn(word *token) int {
	switch {
	case word.letters < t.minLetters:
		return 0
	case word.letters < minTwoTypoLetters:
		return min(t.edits, 1)
	}
	return t.edits
}

// compareWords compares two readings whose keys differ. The type keyword depends on which differences it accepts.
func (r *textReader) compareWords(answer, guess []token, allowed tolerance) likeness {
	for len(answer) > 0 && len(guess) > 0 && sameWord(&answer[0], &guess[0]) {
		answer, guess = answer[1:], guess[1:]
	}
	for len(answer) > 0 && len(guess) > 0 && sameWord(&answer[len(answer)-1], &guess[len(guess)-1]) {
		answer, guess = answer[:len(answer)-1], guess[:len(guess)-1]
	}

	// One side may have a space that the other lacks: "icecreams" is the plural of "ice cream".
	if len(answer) == 2 && len(guess) == 1 {
		answer = asOneWord(answer)
	} else if len(answer) == 1 && len(guess) == 2 {
		guess = asOneWord(guess)
	}
	if len(answer) != len(guess) {
		return unlike
	}

	result := same
	for i := range answer {
		switch a, g := &answer[i], &guess[i]; {
		case sameWord(a, g):
		case r.isPlural(a, g):
			result = min(result, inflected)
		case r.isPlural(g, a):
			// No rule tells the plural "eggs" from the name "Paris", so a guess without the ending counts as a typo.
			if r.notation.isNatural() {
				result = misspelled
			}
			result = min(result, inflected)
		case allowed != tolerance{} && r.areIrregularForms(a, g): // a quiz may ask for the plural, with `typos: 0`
			result = min(result, inflected)
		default:
			edits, isTypo := r.typo(a, g, allowed)
			if !isTypo {
				return unlike
			}
			allowed.edits -= edits
			result = misspelled
		}
	}
	return result
}

func sameWord(a, b *token) bool {
	sameMeaning := a.meaning != "" && a.meaning == b.meaning
	return a.text == b.text || sameMeaning
}

// minWordLetters is the length of the shortest word that has a plural, or that is joined to another. A shorter one may
// be a letter, a numeral or a unit: "5 ms" is not "5 m", and "Henry V" is no typo of "Henry".
const minWordLetters = 3

func isWholeWord(t *token) bool {
	return t.kind == wordToken && utf8.RuneCountInString(t.text) >= minWordLetters
}

// asOneWord joins two words, or returns them as they are.
func asOneWord(pair []token) []token {
	a, b := &pair[0], &pair[1]
	if !isWholeWord(a) || !isWholeWord(b) {
		return pair
	}
	return []token{{text: a.text + b.text, letters: max(a.letters, b.letters)}}
}

// isPlural reports whether many is a regular plural of one. An ordinal has one too, because "second" is also a noun.
func (r *textReader) isPlural(one, many *token) bool {
	hasPlural := one.kind == ordinalToken || isWholeWord(one)
	if !hasPlural || many.kind != wordToken || one.text[0] != many.text[0] {
		return false
	}

	applies := func(p plural) bool {
		stem, isSingular := strings.CutSuffix(one.text, p.singular)
		pluralStem, isPlural := strings.CutSuffix(many.text, p.plural)
		return isSingular && isPlural && stem == pluralStem && stem != "" &&
			(p.after == "" || strings.IndexByte(p.after, stem[len(stem)-1]) >= 0)
	}
	return r.vocabulary.any(func(l *language) bool {
		isFirst := l == r.vocabulary[0]
		byOwnRule := isFirst && slices.ContainsFunc(l.ownPlurals, applies)
		return slices.ContainsFunc(l.plurals, applies) || byOwnRule
	})
}

// areIrregularForms reports whether one word is the irregular plural of the other.
func (r *textReader) areIrregularForms(a, b *token) bool {
	return r.vocabulary.any(func(l *language) bool {
		return l.irregularPlurals[a.text] == b.text || l.irregularPlurals[b.text] == a.text
	})
}

// typo reports whether a word of a guess is a typo of one of an answer, and how many edits it has. A number is never a
// typo and has none, so "night" is not "eight".
func (r *textReader) typo(answer, guess *token, allowed tolerance) (edits int, isTypo bool) {
	lengthsDiffer := max(len(answer.text)-len(guess.text), len(guess.text)-len(answer.text)) > 2*utf8.UTFMax
	limit := allowed.editsIn(answer)
	if answer.kind != wordToken || guess.kind != wordToken || limit == 0 || lengthsDiffer {
		return 0, false
	}

	a, g := []rune(answer.text), []rune(guess.text)
	for edits = 1; !withinEdits(a, g, edits); edits++ {
		if edits == limit {
			return 0, false
		}
	}

	// In a short word, another letter usually makes another word: "noon" is no typo of "moon", but "mono" is.
	replacesLetter := answer.letters < minTypoLetters && len(a) == len(g) && !sameLetters(a, g)
	isOpposite := r.negates(answer.text, guess.text) || r.negates(guess.text, answer.text)
	return edits, !replacesLetter && !isOpposite && !areAmounts(answer.text, guess.text)
}

// areAmounts reports whether two words are both magnitudes or the like, as "millions" and "billions" are.
func areAmounts(a, b string) bool {
	return slices.Contains(changesNumber, a) && slices.Contains(changesNumber, b)
}

func sameLetters(a, b []rune) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// negates reports whether one word is the opposite of another by its prefix, as "atypical" is.
func (r *textReader) negates(opposite, word string) bool {
	prefix, found := strings.CutSuffix(opposite, word)
	return found && r.vocabulary.any(func(l *language) bool { return slices.Contains(l.negations, prefix) })
}

// withinEdits reports whether the Damerau-Levenshtein distance is at most limit. It takes up to 4^limit passes.
func withinEdits(a, b []rune, limit int) bool {
	if max(len(a)-len(b), len(b)-len(a)) > limit { // an edit changes the length by at most one
		return false
	}

	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	if len(a) == 0 || len(b) == 0 || limit == 0 {
		return max(len(a), len(b)) <= limit
	}

	swapped := len(a) > 1 && len(b) > 1 && a[0] == b[1] && a[1] == b[0]
	if swapped && withinEdits(a[2:], b[2:], limit-1) {
		return true
	}
	return withinEdits(a[1:], b[1:], limit-1) || withinEdits(a[1:], b, limit-1) || withinEdits(a, b[1:], limit-1)
}

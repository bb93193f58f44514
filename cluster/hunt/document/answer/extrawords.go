package answer

import (
	"slices"
	"strings"
)

// People answer in phrases, such as "the planet Jupiter". Such a guess is never correct, because "piano stool" has the
// same form. It is a near miss, like a typo.

// maxExtraWords limits the words of a near miss besides the answer and articles, so that one guess cannot try a long
// list of answers.
const maxExtraWords = 3

// negationWords is one list for all languages, because players mix them.
var negationWords = strings.Fields(`
	no not non never neither nor none nothing nope without except cannot cant isnt arent wasnt werent dont doesnt didnt
	nicht nichts nein nie niemals kein keine keinen keinem keiner keines weder ohne ausser
	ni nunca jamas ningun ninguno ninguna sin excepto tampoco
	ne pas jamais aucun aucune sans sauf
	لا ليس ليست غير بدون ない 以外`)

// hasExtraWords reports whether a guess contains the words of an answer, with few other words and no negation.
func (r *textReader) hasExtraWords(answer, guess []token) bool {
	// Each word may have an article. A longer guess is not searched, which bounds the work.
	if len(guess) <= len(answer) || len(guess) > 2*(len(answer)+maxExtraWords) {
		return false
	}

	for start := range min(len(guess), 2*(maxExtraWords+1)) {
		end, found := r.matchWords(answer, guess, start)
		if found && r.fewOtherWords(guess, start, end) && !r.changesAmount(guess, start, end) {
			return true
		}
	}
	return false
}

// matchWords reports whether the words of an answer begin at guess[start], and where they end.
func (r *textReader) matchWords(answer, guess []token, start int) (end int, found bool) {
	for end = start; len(answer) > 0 && end < len(guess); end++ {
		switch a, g := &answer[0], &guess[end]; {
		case sameWord(a, g), r.isPlural(a, g), r.isPlural(g, a):
			answer = answer[1:]
		case end == start || !r.isArticle(guess[end:]):
			return 0, false
		}
	}

	// "C++" does not have the word "C", and "a dog" does not have the letter "A".
	isBoundary := func(i int) bool { return i == 0 || i == len(guess) || guess[i].gap != noGap }
	return end, len(answer) == 0 && isBoundary(start) && isBoundary(end) && !r.isArticle(guess[start:])
}

// fewOtherWords reports whether the words around guess[start:end] are few enough, and have no negation.
func (r *textReader) fewOtherWords(guess []token, start, end int) bool {
	count := 0
	for i := range guess {
		word := guess[i].text
		isContractedNot := word == "t" && i > 0 && strings.HasSuffix(guess[i-1].text, "n") // "isn't"
		switch {
		case start <= i && i < end:
		case isContractedNot, slices.Contains(negationWords, word):
			return false
		case word != "s" && !r.isArticle(guess[i:]): // "it's" is one word
			count++
		}
	}
	return count <= maxExtraWords
}

// changesAmount reports whether a word beside guess[start:end] makes another amount of it: "minus 40", "8 dozen",
// "9:30 pm", or "60 hours" where the task asks for minutes.
func (r *textReader) changesAmount(guess []token, start, end int) bool {
	if start > 0 && guess[start].isCardinal() && slices.Contains(changesNumber, guess[start-1].text) {
		return true
	}
	if end == len(guess) || !guess[end-1].isCardinal() {
		return false
	}

	if slices.Contains(afterTime, guess[end].text) {
		return true
	}
	if unit, _ := cutUnit(guess[end:]); unit != nil && len(r.units) > 0 {
		return !r.taskNames(unit)
	}
	return slices.Contains(changesNumber, guess[end].text)
}

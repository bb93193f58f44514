package lists

import (
	"cmp"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// Plain text does not say where an item begins and ends. This file marks the items that the chosen layout does not
// explain: they keep some of the list's notation, or differ from the other items. What an item means is checked in
// package build, as for every format.

var (
	// leftoverOptions matches options or further items within a text.
	leftoverOptions = lazyregexp.New(`(?s)(?:^|\s)\(?(?:[aA][.):].*\s\(?[bB][.):]|1[.)] .*\s\(?2[.)] )|` +
		`(?:^|\n)A .*\sB |①`)
	joinedItem     = lazyregexp.New(`\):?\n|\n\d+ `)
	leftoverNumber = lazyregexp.New(`\s\d*[05]$`)
	leftoverPoints = pattern(`\d\s*`, build.PointsWord, `(?:\PL|$)`)
	// leftoverMarker captures the number in "3/ What" or "Clue # 3: What".
	leftoverMarker = lazyregexp.New(`^[^\pL\d]?(\d{1,3})[^\pL\d]+\pL|^\D{1,30}(\d{1,3})(?: ?[.:)–-]\s|\n)`)
	// leftoverLabel matches a sentence such as "The answer is a drum."
	leftoverLabel = pattern(`(?:^|[.?!\n])\PL*`, build.AnswerLabel, `(?:\PL|$)`)
	// foreignNotation matches the syntax of a program's file, such as YAML, HTML or a table with another delimiter.
	foreignNotation = lazyregexp.New(`(?m)^[\w"-]+ ?[:=] ?["\[{]|[{}]$|^[<\\@^/|]|</|\S[|*;~#\x60]+[\pL\d]|::`)
	// innerAnswer matches a few words that may be what a riddle asks for: in brackets, or before a colon or a dash.
	innerAnswer = lazyregexp.New(`[(\[]\pL+(?: \pL+)?[)\]]|^\pL+(?: \pL+){0,3} ?[:–—-] `)
	// finalPhrase matches a few words after the last sentence of a text.
	finalPhrase = lazyregexp.New(`[.!…] +\pL+(?: \pL+){0,2}$`)
	// severalAnswers matches an answer that may be alternatives or options, or may go on with an explanation.
	severalAnswers = lazyregexp.New(`(?i)\S(?:\s{2,}|\t|\n| (?:or|oder|ou|o|[–—-]) |: |[.!] \S+ )\S|^[:*^>#_<]|\?`)
)

// checkItems marks the items that the layout does not explain, and reports whether it explains at least half of them.
func checkItems(items []*listItem, making string) (understood bool) {
	oneLineEach := most(items, func(it *listItem) bool { return len(it.task) < 2 })
	for _, it := range items {
		it.checkNotation(making)
		it.doubt(it.joinsItems(making, oneLineEach), document.ReviewUnclear)
	}
	compareItems(items, making)
	checkBareItems(items, making, oneLineEach)

	// Without markers, one line in the wrong item makes its neighbors wrong too.
	unclear := countIf(items, func(it *listItem) bool {
		return it.row.Review == document.ReviewUnclear || it.row.Review == document.ReviewAnswerShown
	})
	understood = unclear < 2 || 2*unclear <= len(items)
	areMany := unclear > 1 && 4*unclear >= len(items)
	for _, it := range items {
		it.doubt(!understood || (areMany && it.first.role == plainLine), document.ReviewUnclear)
	}
	return understood
}

// isBare reports whether an item is nothing but a task.
func (it *listItem) isBare() bool { return !it.isAnswered() && it.row.Other[schema.Position] == nil }

// checkNotation marks an item whose texts still have options, points, an answer or the syntax of another format.
func (it *listItem) checkNotation(making string) {
	task := it.text()
	isOpen := build.AsksForExplanation.MatchString(task)

	hidesOptions := it.options == nil && leftoverOptions.MatchString(task+"\n"+it.answer)
	isProse := making == build.Quiz && it.first.role == plainLine && !decode.IsQuestion(task) && !isOpen
	isForeign := it.isBare() && (isProse || foreignNotation.MatchString(task))
	it.doubt(it.inKey || hidesOptions || isForeign || (task == "" && it.isAnswered()), document.ReviewUnclear)

	// A parenthesis at the end of a line may answer an item that was joined to this one. So may a number begin one.
	it.doubt(joinedItem.MatchString(task), document.ReviewUnclear)

	if it.isBare() {
		keepsPoints := leftoverPoints.MatchString(task) ||
			(making == build.Photos && leftoverNumber.MatchString(task))
		it.doubt(keepsPoints, document.ReviewUnclear)

		hasCaption := len(it.task) > 1 && it.first.text != "" && wordCount(it.first.text) < build.MaxPhraseWords
		mayShow := hasCaption || innerAnswer.MatchString(task) || hidingRemark.MatchString(task) ||
			leftoverLabel.MatchString(task)
		it.doubt(mayShow && making != build.Photos && making != build.Quiz, document.ReviewAnswerShown)
	} else if it.options == nil && !it.hidden && !isOpen {
		mayBeSeveral := severalAnswers.MatchString(it.answer) && withoutExplanation(it.answer) == ""
		isSentence := wordCount(cmp.Or(withoutExplanation(it.answer), it.answer)) > maxShortWords &&
			!placePhrase.MatchString(it.answer) && !build.AsksWhy.MatchString(task)
		it.doubt(mayBeSeveral || isSentence || strings.Contains(task, "|"), document.ReviewGuessedAnswer)
	}
}

// joinsItems reports whether the task has lines that could be separate items, or a heading or an answer. Only a wrapped
// sentence, a verse, and the text between a number and its answer are known to belong together.
func (it *listItem) joinsItems(making string, oneLineEach bool) bool {
	hasMarker := it.first.role != plainLine
	longest := 0
	for _, l := range it.task {
		longest = max(longest, len(l.text))
	}

	for i, l := range it.task {
		// A heading or an answer is shorter than the lines around it. An answer may end with a period.
		isPhrase := i > 0 && it.task[i-1].endsSentence() && strings.HasSuffix(l.text, ".") &&
			wordCount(l.text) <= build.MaxPhraseWords && 3*len(l.text) <= 2*longest
		isCaption := isPhrase || (l.isShort() && 2*len(l.text) <= longest)
		if i == 0 {
			if isCaption && !hasMarker {
				return true
			}
			continue
		}

		above := it.task[i-1]
		isWrapped := len(above.whole) >= minWrappedLine && !l.afterBlank && !it.isBare()
		goesOn := !above.endsSentence() && (strings.HasSuffix(above.text, ",") || l.beginsInLowerCase() || isWrapped)
		if goesOn && (!isCaption || i == len(it.task)-1) && (hasMarker || !oneLineEach) {
			continue
		}

		// Lines below a question may be its options or its answer.
		mayAnswer := above.asks() && it.options == nil &&
			(making != build.Riddles || (2*len(l.text) <= len(above.text) && !l.asks()))
		isEnclosed := hasMarker && !it.isBare()
		isVerse := (making == build.Riddles || making == "") && it.options == nil &&
			max(wordCount(above.text), wordCount(l.text)) <= maxVerseWords && !strings.HasSuffix(above.text, ":") &&
			!(l.afterBlank && it.isBare())
		if isCaption || mayAnswer || oneLineEach || !(isEnclosed || isVerse) {
			return true
		}
	}
	return false
}

// compareItems marks the items that differ from the others.
func compareItems(items []*listItem, making string) {
	manyOptions := most(items, func(it *listItem) bool { return len(it.options) > 2 })

	// The items may be numbered in a way that is not known.
	counted := 0
	perHeading := map[int]int{}
	for _, it := range items {
		m := leftoverMarker.FindStringSubmatch(it.text())
		if m != nil && decode.Digits(m[1]+m[2]) == counted+1 && it.first.role != bulletLine {
			counted++
		}
		perHeading[it.heading.number]++
	}
	keepsNumbers := counted > 1 && 2*counted >= len(items)

	// If each riddle has a heading of its own, that is more likely its answer than a round.
	headingsAnswer := len(items) > 1 && making != build.Photos && most(items, func(it *listItem) bool {
		return it.isBare() && it.heading.number > 0 && perHeading[it.heading.number] == 1
	})

	for i, it := range items {
		it.doubt(keepsNumbers, document.ReviewUnclear)
		it.doubt(headingsAnswer && it.isBare(), document.ReviewAnswerShown)

		// An option may have been missed, or all of them.
		if manyOptions && len(it.options) == 2 {
			truths, _ := build.TruthOptions(it.options[0].text)
			it.doubt(truths == nil, document.ReviewUnclear)
		}

		// Among hiding places, an answer to type is likely one too.
		it.doubt(i > 0 && items[i-1].hidden && !it.hidden && it.answer != "", document.ReviewGuessedAnswer)
	}
}

// checkBareItems marks the items that are nothing but a task, and may not even be that. Any line can be read as such an
// item: a heading, an answer, a rule of the game, or a line of a verse.
func checkBareItems(items []*listItem, making string, oneLineEach bool) {
	hasAnswers := 3*countIf(items, (*listItem).isAnswered) > len(items)
	hasPoints := most(items, func(it *listItem) bool { return it.points != "" })
	areSentences := most(items, func(it *listItem) bool { return it.first.endsSentence() })
	inLowerCase := most(items, func(it *listItem) bool { return it.first.beginsInLowerCase() })
	endWithPhrases := most(items, func(it *listItem) bool { return finalPhrase.MatchString(it.text()) })
	allWords, rhyming := 0, 0
	for i, it := range items {
		allWords += wordCount(it.text())
		if i > 0 && wordCount(it.text()) <= maxVerseWords && rhymes(items[i-1].text(), it.text()) {
			rhyming++
		}
	}
	areLinesOfVerses := making != build.Photos && oneLineEach && rhyming > 1 && 5*rhyming >= len(items)

	countsAgain := false // the numbers have begun again without a heading, as those of a key or of rules do
	for i, it := range items {
		if i > 0 && it.first.ordinal == 1 {
			countsAgain = items[i-1].first.ordinal > 1 && it.heading.number == items[i-1].heading.number
		}
		if !it.isBare() {
			continue
		}

		// The last riddle of a trail leads to the treasure, and needs no answer.
		isLast := i == len(items)-1
		it.doubt(hasAnswers && !(isLast && making == build.Riddles) && making != build.Quiz, document.ReviewNoAnswer)
		it.doubt((countsAgain && making != build.Quiz) || (hasPoints && it.points == ""), document.ReviewUnclear)
		it.doubt(endWithPhrases && making != build.Photos, document.ReviewAnswerShown)
		if it.first.role != plainLine || it.points != "" {
			continue
		}

		task := it.text()
		words := wordCount(task)
		isShort := words <= build.MaxPhraseWords && 3*words*len(items) <= allWords
		leadsGroup := it.first.afterBlank && oneLineEach && i > 0 && !isLast && !items[i+1].first.afterBlank
		runsOn := len(it.task) > 1 && i > 0 && !it.first.afterBlank // nothing shows where its verse begins
		isFragment := strings.TrimRight(task, ":,") != task || (it.first.beginsInLowerCase() && !inLowerCase)
		it.doubt(isShort || leadsGroup || runsOn || isFragment || areLinesOfVerses, document.ReviewUnclear)

		// A greeting or a farewell is prose, unlike the items between them.
		isLong := words*(len(items)-1) > 3*(allWords-words)
		isProse := isLong || (it.first.endsSentence() && !areSentences && oneLineEach && making != build.Riddles)
		it.doubt((i == 0 || isLast) && len(items) > 2 && isProse, document.ReviewUnclear)
	}
}

// rhymes reports whether two texts end with different words that have the same last two letters.
func rhymes(a, b string) bool {
	x, y := decode.Words(a), decode.Words(b)
	if len(x) == 0 || len(y) == 0 {
		return false
	}
	first, second := []rune(x[len(x)-1]), []rune(y[len(y)-1])
	return min(len(first), len(second)) > 1 && !slices.Equal(first, second) &&
		slices.Equal(first[len(first)-2:], second[len(second)-2:])
}

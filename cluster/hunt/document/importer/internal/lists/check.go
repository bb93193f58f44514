package lists

import (
	"regexp"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/importer/internal/build"
	"cairn/cluster/hunt/document/importer/internal/decode"
	"cairn/cluster/hunt/document/importer/schema"
)

// A row that was read correctly keeps none of the list's notation, and resembles the other rows. This file marks the
// items for which that is not so, whatever the reason.

var (
	// leftoverOptions matches options or further items within a text.
	leftoverOptions = regexp.MustCompile(`(?s)(?:^|\s)\(?(?:[aA][.):].*\s\(?[bB][.):]|1[.)] .*\s\(?2[.)] )|` +
		`(?:^|\n)A .*\sB |①`)
	leftoverLetter = regexp.MustCompile(`\s[a-hA-H]\)\s`)
	joinedItem     = regexp.MustCompile(`\):?\n|\n\d+ `)
	leftoverNumber = regexp.MustCompile(`\s\d*[05]$`)
	leftoverPoints = pattern(`\d\s*`, pointsWord, `(?:\PL|$)`)
	leftoverMarker = regexp.MustCompile(`^[^\pL\d]?(\d{1,3})[^\pL\d]+\pL`)
	// foreignNotation matches the syntax of a program's file, such as YAML, HTML or a table with another delimiter.
	foreignNotation = regexp.MustCompile(`(?m)^[\w"-]+ ?[:=] ?["\[{]|[{}]$|^[<\\@^/|]|</|\S[|*;~#\x60]+[\pL\d]|::`)
	// innerAnswer matches a word in brackets or before a colon, which may be what a riddle asks for.
	innerAnswer = regexp.MustCompile(`[(\[]\pL+(?: \pL+)?[)\]]|^\pL+(?: \pL+)?: `)
	// severalAnswers matches an answer that may be alternatives or options, or may go on with an explanation.
	severalAnswers = regexp.MustCompile(`(?i)\S(?:\s{2,}|\t|\n| (?:or|oder|ou|o|[–—-]) |: |[.!] \S+ )\S|^[:*^>#_<]|\?`)
)

// checkItems marks the items that the layout does not explain.
func checkItems(items []*listItem, making string) {
	for _, it := range items {
		it.checkNotation(making)
	}
	compareItems(items, making)

	// Without markers, one line in the wrong item makes its neighbors wrong too.
	isUnclear := func(it *listItem) bool {
		return it.row.Review == document.ReviewUnclear || it.row.Review == document.ReviewAnswerShown
	}
	if n := countIf(items, isUnclear); n > 1 && 4*n >= len(items) {
		for _, it := range items {
			it.doubt(it.first.role == plainLine, document.ReviewUnclear)
		}
	}
}

// IsBare reports whether an item is nothing but a task.
func (it *listItem) isBare() bool { return !it.isAnswered() && it.row.Other[schema.Position] == nil }

// checkNotation marks an item whose texts still have options, points, an answer or the syntax of another format.
func (it *listItem) checkNotation(making string) {
	task := it.text()
	isOpen := build.AsksForExplanation.MatchString(task)

	hidesOptions := (it.options == nil && leftoverOptions.MatchString(task+"\n"+it.answer)) ||
		slices.ContainsFunc(it.options, func(l listLine) bool { return leftoverLetter.MatchString(l.text) })
	isProse := making == build.Quiz && it.first.role == plainLine && !decode.IsQuestion(task) && !isOpen
	isForeign := it.isBare() && (isProse || foreignNotation.MatchString(task))
	it.misfit = it.misfit || it.inKey || hidesOptions || isForeign
	it.doubt(it.misfit || (task == "" && it.isAnswered()), document.ReviewUnclear)

	// A parenthesis at the end of a line may answer an item that was joined to this one. So may a number begin one.
	it.doubt(it.options == nil && joinedItem.MatchString(task), document.ReviewUnclear)

	// Lines below a question may be its options or its answer.
	it.doubt(it.options == nil && strings.Contains(task, "?\n") && making != build.Riddles, document.ReviewUnclear)

	if it.isBare() {
		keepsPoints := leftoverPoints().MatchString(task) ||
			(making == build.Photos && leftoverNumber.MatchString(task))
		it.doubt(keepsPoints, document.ReviewUnclear)

		hasCaption := len(it.task) > 1 && it.first.text != "" && wordCount(it.first.text) < build.MaxPhraseWords
		mayShow := hasCaption || innerAnswer.MatchString(task) || hidingRemark().MatchString(task)
		it.doubt(mayShow && making != build.Photos && making != build.Quiz, document.ReviewAnswerShown)
	} else if it.options == nil && !it.hidden && !isOpen {
		mayBeSeveral := severalAnswers.MatchString(it.answer) && !explained.MatchString(it.answer)
		it.doubt(mayBeSeveral || strings.Contains(task, "|"), document.ReviewGuessedAnswer)
	}
}

// compareItems marks the items that differ from the others.
func compareItems(items []*listItem, making string) {
	isOneLine := func(it *listItem) bool { return !strings.Contains(it.text(), "\n") }
	isLetter := func(it *listItem) bool { return it.options == nil && onlyLetters.MatchString(it.answer) }
	hasAnswers := 3*countIf(items, (*listItem).isAnswered) > len(items)
	hasPoints := most(items, func(it *listItem) bool { return it.row.Points != nil })
	manyOptions := most(items, func(it *listItem) bool { return len(it.options) > 2 })
	oneLineEach := most(items, isOneLine)
	lettersAnswer := countIf(items, isLetter) > 1
	keepsNumbers := len(items) > 1 && most(items, func(it *listItem) bool {
		m := leftoverMarker.FindStringSubmatch(it.text())
		return m != nil && decode.Digits(m[1]) == slices.Index(items, it)+1
	})
	allWords := 0
	for _, it := range items {
		allWords += wordCount(it.text())
	}

	for i, it := range items {
		task := it.text()
		unmarked := it.first.role == plainLine

		// The items may be numbered in a way that is not known.
		it.doubt(keepsNumbers && unmarked, document.ReviewUnclear)

		// A heading or a remark may have been joined to a task.
		hasGap := len(it.task) > 1 && it.task[len(it.task)-1].afterBlank
		goesOn := len(it.first.whole) >= minWrappedLine || strings.HasSuffix(it.first.text, ",")
		isWrapped := goesOn && !unmarked && !hasGap
		runsOn := unmarked && it.isBare() && i > 0 && !it.first.afterBlank // nothing shows where its verse begins
		isOdd := oneLineEach || runsOn || (hasGap && it.isBare()) || making == build.Photos
		it.doubt(!isOneLine(it) && isOdd && !isWrapped, document.ReviewUnclear)

		// An option may have been missed, or all of them.
		if manyOptions && len(it.options) == 2 {
			truths, _ := build.TruthOptions(it.options[0].text)
			it.doubt(truths == nil, document.ReviewUnclear)
		}
		it.doubt(lettersAnswer && isLetter(it), document.ReviewGuessedAnswer)

		// Among hiding places, an answer to type is likely one too.
		it.doubt(i > 0 && items[i-1].hidden && !it.hidden && it.answer != "", document.ReviewGuessedAnswer)
		if !it.isBare() {
			continue
		}

		// The last riddle of a trail leads to the treasure, and needs no answer.
		endsTrail := i == len(items)-1 && making == build.Riddles
		it.doubt(hasAnswers && !endsTrail && making != build.Quiz, document.ReviewNoAnswer)

		// A heading, an answer or a line of a verse may have been taken for a task.
		isShort := wordCount(task) <= build.MaxPhraseWords && 3*wordCount(task)*len(items) <= allWords
		leadsGroup := it.first.afterBlank && oneLineEach && i+1 < len(items) && !items[i+1].first.afterBlank && i > 0
		isFragment := unmarked && it.row.Points == nil &&
			(isShort || leadsGroup || strings.TrimRight(task, ":,") != task)
		it.doubt(isFragment || (hasPoints && it.row.Points == nil), document.ReviewUnclear)
	}
}

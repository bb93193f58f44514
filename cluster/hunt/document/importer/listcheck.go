package importer

import (
	"regexp"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
)

// No reader knows every way to write a list, but it can tell when its result does not look like one. People write all
// items of a list alike, and a row that was read correctly keeps none of the list's notation. The functions in this
// file mark the items for which that is not so, whatever the reason.

// checkItems marks the items that the chosen layout does not explain. intro is the text above them.
func checkItems(items []*listItem, intro string) {
	if len(items) == 0 {
		return
	}
	doubtOddShapes(items)
	doubtMissingAnswers(items)
	doubtLeftovers(items)

	// The introduction may have swallowed the first items.
	size := 0
	for _, it := range items {
		size += len(it.text())
	}
	lacksFirstItem := items[0].ordinal > 1 && intro != ""
	introHasItems := hasCounters(intro) && !items[0].marked
	swallowed := lacksFirstItem || len(intro) > 2*size || introHasItems
	items[0].doubt(swallowed, document.ReviewUnclear)

	// A layout that fails for half of the items is no evidence for the others.
	failed := countIf(items, func(it *listItem) bool {
		return it.row.Review == document.ReviewUnclear || it.row.Review == document.ReviewAnswerShown
	})
	for _, it := range items {
		it.doubt(failed > 1 && 2*failed >= len(items), document.ReviewUnclear)
	}
}

// doubtOddShapes marks the items that differ from the others.
func doubtOddShapes(items []*listItem) {
	// What holds for more than a share of the items, in percent, is the list's own style.
	doubtFew := func(share int, holds func(*listItem) bool) {
		odd := filter(items, holds)
		for _, it := range odd {
			it.doubt(len(items) > 2 && 100*len(odd) <= share*len(items), document.ReviewUnclear)
		}
	}
	length := func(it *listItem) int { return wordCount(it.text()) }
	usualLength := median(items, length)

	// A heading, a remark or another item may have been joined to a task.
	if 2*countIf(items, func(it *listItem) bool { return len(it.task) == 1 }) >= len(items) {
		doubtFew(35, (*listItem).hasSeveralParts)
		doubtFew(50, func(it *listItem) bool { return !it.marked && it.hasSeveralParts() })
	}
	doubtFew(25, func(it *listItem) bool { return len(it.task) > 2 && length(it) > 3*usualLength })

	// A heading, a remark or an answer may have been taken for an item, if nothing shows that it is one.
	isBare := func(it *listItem) bool { return !it.marked && !it.isAnswered() && it.row.Points == nil }
	doubtFew(50, func(it *listItem) bool {
		isShort := length(it) <= maxNameWords+1 && 4*length(it) <= usualLength
		isLongMargin := (it == items[0] || it == items[len(items)-1]) && length(it) > 3*usualLength
		return isBare(it) && (isShort || isLongMargin || endsWith(it.text(), ":："))
	})
	if most(items, isBare) {
		doubtFew(35, func(it *listItem) bool { return endsWith(it.text(), sentenceEnds) })
	}

	// So may a line without points. Between markers, it is an item whose points were missed.
	if countIf(items, func(it *listItem) bool { return it.row.Points != nil }) > 1 {
		doubtFew(60, func(it *listItem) bool { return it.row.Points == nil && !it.marked })
		doubtFew(35, func(it *listItem) bool { return it.row.Points == nil })
	}

	// An option may have been missed. True and false are always two.
	choices := filter(items, func(it *listItem) bool { return len(it.options) > 0 })
	usualOptions := median(choices, func(it *listItem) int { return len(it.options) })
	doubtFew(40, func(it *listItem) bool {
		return len(it.options) > 0 && len(it.options) < usualOptions && truthOfAnswer(it.options[0].text) == nil
	})
}

// median returns the median of a measure of the items, or 0 if there are none.
func median(items []*listItem, measure func(*listItem) int) int {
	if len(items) == 0 {
		return 0
	}
	var values []int
	for _, it := range items {
		values = append(values, measure(it))
	}
	slices.Sort(values)
	return values[len(values)/2]
}

// hasSeveralParts reports whether a task has a second line that does not continue the sentence of the first.
func (it *listItem) hasSeveralParts() bool {
	if len(it.task) < 2 || direction().MatchString(it.task[0].text) {
		return false
	}
	first, second := it.task[0].text, it.task[1].text
	return !endsWith(first, clauseEnds) && !startsInLowerCase(second) && !closingQuestion().MatchString(second)
}

// doubtMissingAnswers marks the items without an answer in a list that has answers.
func doubtMissingAnswers(items []*listItem) {
	answered := countIf(items, func(it *listItem) bool { return it.answer != "" || len(it.options) > 0 })
	if 5*answered < 2*len(items) {
		return
	}

	for i, it := range items {
		isLast := i == len(items)-1
		followsHidden := it.marked && i > 0 && items[i-1].hidden
		endsTrail := isLast && (treasureWords().MatchString(it.text()) || followsHidden)
		if it.isAnswered() || endsTrail {
			continue
		}
		it.doubt(true, document.ReviewNoAnswer)

		// Without markers, it may also be the first half of the next item.
		if !isLast && !it.marked && !endsWith(it.text(), questionMarks) && wordCount(it.text()) > maxNameWords {
			items[i+1].doubt(true, document.ReviewUnclear)
		}
	}
}

var (
	leftoverCounter = regexp.MustCompile(`(?:^|\s)\(?(?:[a-dA-D]\.?\)|\d{1,2}[.)]+)\s+\S`)
	leftoverNumber  = regexp.MustCompile(`^\(?\d{1,2}[.)]+\s`)
	innerOption     = regexp.MustCompile(`\s[a-hA-H]\)\s`)
	optionLetter    = regexp.MustCompile(`^\(?[a-dA-D][.)]?$`)
	leftoverPoints  = pattern(`\d\s*`, pointsWord, `(?:\PL|$)`)
	leftoverLabel   = pattern(`(?:^|\PL)(?:`, answerLabel, `|`, answersLabel, `)\s*(?:[:：=(–—-]|is\s|ist\s|es\s|est\s)`)
	shortBrackets   = regexp.MustCompile(`[(\[]\pL[^\s()\[\]]*(?: [^\s()\[\]]+){0,3}[)\]]`)
)

// hasCounters reports whether a text has what may be options or numbered items.
func hasCounters(text string) bool {
	counters := leftoverCounter.FindAllString(text, maxListOptions)
	return countIf(counters, func(c string) bool { return strings.ContainsAny(c[:len(c)-1], "1aA2bB") }) > 1
}

// doubtLeftovers marks the items whose texts still have the notation of a list.
func doubtLeftovers(items []*listItem) {
	isLetter := func(it *listItem) bool { return optionLetter.MatchString(it.answer) }
	letterAnswers := countIf(items, isLetter)

	for _, it := range items {
		task := it.text()
		keepsPoints := it.row.Points == nil && leftoverPoints().MatchString(task) && !isQuestion(task) &&
			!describesObject().MatchString(task)
		keepsNumber := leftoverNumber.MatchString(task) || (leftoverNumber.MatchString(it.answer) && it.key > 0)
		it.doubt(keepsPoints || keepsNumber || hasCounters(task) || hasCounters(it.answer), document.ReviewUnclear)
		it.doubt(slices.ContainsFunc(it.row.Other[Round], keyHeading().MatchString), document.ReviewUnclear)
		it.doubt(!it.isAnswered() && leftoverLabel().MatchString(task), document.ReviewAnswerShown)

		// Several answers that are letters belong to options that were not found.
		it.doubt(len(it.options) == 0 && letterAnswers > 1 && isLetter(it), document.ReviewGuessedAnswer)

		for n, l := range it.options {
			isMiscounted := l.ordinal > 0 && l.ordinal != n+1
			it.doubt(isMiscounted || innerOption.MatchString(l.text), document.ReviewUnclear)
		}
	}
}

// spacedOptions matches options that only wide gaps or bare letters separate.
var spacedOptions = regexp.MustCompile(`[\pL\pN](?:\s{2,}|\t)[\pL\pN]|^A \S.* B \S.* C \S`)

// doubtOptionsAsAnswers marks the answers without a label that may be options with only blanks between them. "Venus
// Mars Saturn" looks like a name, so it is suspicious only if most questions are followed by as many words.
func doubtOptionsAsAnswers(items []*listItem) {
	length := func(it *listItem) int { return len(strings.Fields(it.answer)) }
	usualLength := median(items, length)
	alike := filter(items, func(it *listItem) bool {
		lowerCase := countIf(strings.Fields(it.answer), startsInLowerCase)
		isSeries := length(it) == usualLength && usualLength > 2 && (lowerCase == 0 || lowerCase == usualLength)
		return isSeries && isQuestion(it.text()) && !placePhrase().MatchString(it.answer)
	})

	for _, it := range alike {
		it.doubt(len(alike) > 1 && 2*len(alike) > len(items), document.ReviewGuessedAnswer)
	}
	for _, it := range items {
		it.doubt(spacedOptions.MatchString(it.answer), document.ReviewGuessedAnswer)
	}
}

// endsInRemark reports whether a task seems to end in its author's note, which often names the hiding place. The note
// says who hid the clue or where it led, or is a single line that stands apart from a verse.
func (it *listItem) endsInRemark() bool {
	n := len(it.task)
	if n == 0 {
		return false
	}

	last := it.task[n-1]
	standsApart := n > 2 && last.gap > it.task[n-2].gap && !isQuestion(last.text) && !direction().MatchString(last.text)
	return standsApart || hidingRemark().MatchString(last.text)
}

// doubtShownAnswers marks the items of a list without answers that may have them after all, because many are written
// alike: too few to believe a style, or with parentheses in a place where no style looks for them.
func doubtShownAnswers(items []*listItem) {
	signs := []func(*listItem) bool{func(it *listItem) bool { return shortBrackets.MatchString(it.text()) }}
	for _, style := range answerStyles[:punctuatedStyles] {
		signs = append(signs, func(it *listItem) bool { return style.cut(*it) != nil })
	}

	for _, sign := range signs {
		shown := filter(items, func(it *listItem) bool { return !it.isAnswered() && sign(it) })
		for _, it := range shown {
			it.doubt(len(shown) > 2 && 3*len(shown) >= len(items), document.ReviewAnswerShown)
		}
	}
}

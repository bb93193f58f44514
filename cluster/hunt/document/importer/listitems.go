package importer

import (
	"slices"
)

// In a list without numbers or bullets, nothing says where an item begins. A few layouts are tried against the whole
// list, and the first that explains it is chosen. A layout is a place for the answers, and a unit of text.

const (
	// maxVerse is the number of lines above which a paragraph is taken for several items.
	maxVerse = 8
	// maxStanzas is the number of verses that one item may have.
	maxStanzas = 3
	// maxIntroduction is the number of paragraphs or lines that may stand above the first item.
	maxIntroduction = 3
)

// unit is the most text that an item has in a layout. It also ends with its answer.
type unit int

const (
	oneLineEach unit = iota // with the lines into which it is wrapped
	oneParagraphEach
	upToAnswer
)

// answerPlace is where a layout has the answers.
type answerPlace int

const (
	afterLabels answerPlace = iota // or after options
	inLastLine
	belowTask
	aboveTask
)

// layout is one way to divide a list without markers into items.
type layout struct {
	place     answerPlace
	hasAnswer []bool // for each line
	unit      unit
}

// unmarkedList is a list without markers, and what all layouts need to know of it.
type unmarkedList struct {
	lines []listLine
	plain []int // the lines that may begin an item
	// spacing is the number of blank lines between all lines, which text that is copied from a web page often has.
	spacing      int
	paragraphs   int
	usesCapitals bool
}

// markUnmarkedItems finds the items of a list that has no markers.
func markUnmarkedItems(lines []listLine, withAnswers bool) {
	markHeadingsOfBlocks(lines)
	list := newUnmarkedList(lines)
	if len(list.plain) == 0 {
		return
	}

	chosen, explained := layout{hasAnswer: make([]bool, len(lines))}, false
	if withAnswers {
		chosen, explained = list.chooseLayout()
	}
	if titles := list.titles(); !explained && titles != nil {
		chosen = layout{place: aboveTask, hasAnswer: titles, unit: upToAnswer}
	}

	// Nothing shows where one verse ends and the next begins.
	byLine := chosen.unit == oneLineEach && !explained
	areVerses := byLine && withAnswers && list.hasVerses()
	for _, i := range list.divide(chosen) {
		lines[i].beginItem()
		lines[i].unsure = areVerses
	}
	if byLine {
		markHeadingsOfGroups(lines)
	}
}

func newUnmarkedList(lines []listLine) unmarkedList {
	list := unmarkedList{lines: lines}
	for i, l := range lines {
		rest, place := cutPlace(l.text)
		belongsToLabel := followsBareLabel(lines, i) && !isQuestion(l.text)
		isOnlyPlace := place != "" && rest == "" && i > 0
		isValue := belongsToLabel || isOnlyPlace
		if l.role == plainLine && !isValue {
			list.plain = append(list.plain, i)
		}
	}
	if len(list.plain) < 2 {
		return list
	}

	closest := slices.MinFunc(list.plain[1:], func(i, j int) int { return lines[i].gap - lines[j].gap })
	list.spacing = lines[closest].gap
	list.paragraphs = 1 + countIf(list.plain[1:], list.opensParagraph)

	// Between single lines that all stand apart, one wider gap is an accident.
	if list.spacing > 0 && list.paragraphs == 2 {
		list.paragraphs = 1
	}

	capitals := countIf(list.plain, func(i int) bool { return !startsInLowerCase(lines[i].text) })
	list.usesCapitals = 3*capitals > len(list.plain)
	return list
}

func (list unmarkedList) opensParagraph(i int) bool {
	if i == len(list.lines) || list.lines[i].gap > list.spacing {
		return true
	}

	// A heading such as "Fridge:" may be the name of one verse, but "Indoor clues" is that of a group.
	above := list.lines[max(i-1, 0)]
	return above.role == headingLine && above.gap > list.spacing && !above.isGroupName()
}

// wraps reports whether a line continues the sentence of the line above.
func (list unmarkedList) wraps(i int) bool {
	if i == 0 || list.opensParagraph(i) {
		return false
	}
	return endsWith(list.lines[i-1].text, clauseEnds) || (list.usesCapitals && startsInLowerCase(list.lines[i].text))
}

// hasVerses reports whether many lines run on into the next, or lack the period that many others have.
func (list unmarkedList) hasVerses() bool {
	n := len(list.plain)
	finished := countIf(list.plain, func(i int) bool { return endsWith(list.lines[i].text, ".!"+questionMarks) })
	partlyFinished := n > 3 && 4*finished >= n && 3*finished <= 2*n
	return 4*countIf(list.plain, list.wraps) > n || partlyFinished
}

// titles returns which lines are titles, if each task is one line below a title of its own.
func (list unmarkedList) titles() []bool {
	if len(list.plain) < 6 || len(list.plain)%2 == 1 {
		return nil
	}

	isTitle := make([]bool, len(list.lines))
	for pair := range slices.Chunk(list.plain, 2) {
		title, task := list.lines[pair[0]], list.lines[pair[1]]
		if !title.isShortPhrase() || task.isShortPhrase() || list.wraps(pair[1]) ||
			2*wordCount(title.text) > wordCount(task.text) {
			return nil
		}
		isTitle[pair[0]] = true
	}
	return isTitle
}

// chooseLayout returns the first layout that explains the list, the one with the smallest unit first. If there is
// none, the items are paragraphs or lines, and the few labels still end them.
func (list unmarkedList) chooseLayout() (_ layout, explained bool) {
	// A few blank lines in a long list separate groups of items, and not the items.
	inParagraphs := list.paragraphs > 1 && len(list.plain) <= maxVerse*list.paragraphs

	candidates := list.answerPlaces()
	for _, c := range candidates {
		// An answer without a label is weak evidence, so it joins paragraphs only if it is a paragraph itself.
		// Otherwise a verse that ends in parentheses would swallow the verse above it.
		answers := filter(list.plain, func(i int) bool { return c.hasAnswer[i] })
		standApart := most(answers, func(i int) bool { return list.opensParagraph(i) && list.opensParagraph(i+1) })
		allowed := map[unit]bool{
			oneLineEach:      c.place == inLastLine && !inParagraphs,
			oneParagraphEach: inParagraphs,
			upToAnswer:       c.place == afterLabels || !inParagraphs || (standApart && c.place != inLastLine),
		}

		for c.unit = oneLineEach; c.unit <= upToAnswer; c.unit++ {
			if allowed[c.unit] && list.isExplainedBy(c) {
				return c, true
			}
		}
	}

	labels := candidates[0]
	isWhole := func(i int) bool {
		text := list.lines[i].text
		return endsWith(text, questionMarks) || (endsWith(text, sentenceEnds) && wordCount(text) > maxTitleWords)
	}
	if inParagraphs && !most(list.plain, isWhole) {
		labels.unit = oneParagraphEach
	}
	return labels, false
}

// divide returns the first lines of the items.
func (list unmarkedList) divide(c layout) (firsts []int) {
	explains := list.explanations(c)
	answered := false
	for i := range list.lines {
		_, begins := slices.BinarySearch(list.plain, i)
		switch {
		case !begins, i == list.plain[0], list.lines[i-1].role == headingLine:
		case c.place == belowTask && c.hasAnswer[i], c.place == aboveTask && c.hasAnswer[i-1]:
			begins = false
		case c.place == aboveTask:
			begins = c.hasAnswer[i] || (c.unit == oneParagraphEach && list.opensParagraph(i))
		case answered:
			begins = list.lines[i].gap > 0 || !explains[i] || c.unit == oneLineEach
		case c.unit == oneLineEach:
			begins = !list.wraps(i)
		default:
			begins = c.unit == oneParagraphEach && list.opensParagraph(i)
		}

		if begins {
			firsts, answered = append(firsts, i), false
		}
		answered = answered || c.hasAnswer[i]
	}
	return firsts
}

// explanations returns the lines that explain an answer if they follow one: those up to the end of their paragraph,
// unless it has another question or answer.
func (list unmarkedList) explanations(c layout) []bool {
	last := len(list.lines) - 1
	asks := func(i int) bool { return isQuestion(list.lines[i].text) }

	// Without paragraphs, a line between an answer and a question may belong to either. It belongs to the answer if
	// the first question has no such line, and the last answer has.
	between := countIf(list.plain, func(i int) bool {
		return i > 0 && i < last && c.hasAnswer[i-1] && !asks(i) && asks(i+1)
	})
	allExplained := between > 0 && asks(list.plain[0]) && c.hasAnswer[last-1] && !c.hasAnswer[last]

	explains := make([]bool, len(list.lines))
	for i := last; i >= 0; i-- {
		reachesEnd := c.unit == oneParagraphEach || allExplained
		if i < last {
			reachesEnd = list.opensParagraph(i+1) || explains[i+1] || (allExplained && asks(i+1))
		}
		explains[i] = reachesEnd && !c.hasAnswer[i] && !asks(i)
	}
	return explains
}

// isExplainedBy reports whether three quarters of the lines are in items that have a task and an answer. A short
// introduction, and a last item that may lead to the treasure, do not count.
func (list unmarkedList) isExplainedBy(c layout) bool {
	firsts := append(list.divide(c), len(list.lines))
	var good, goodLines, otherLines int
	for n := range len(firsts) - 1 {
		from, _ := slices.BinarySearch(list.plain, firsts[n])
		to, _ := slices.BinarySearch(list.plain, firsts[n+1])
		task := list.plain[from:to]
		if c.place == belowTask || c.place == aboveTask {
			task = filter(task, func(i int) bool { return !c.hasAnswer[i] })
		}

		hasAnswer := slices.Contains(c.hasAnswer[firsts[n]:firsts[n+1]], true)
		isMargin := (good == 0 && n < maxIntroduction) || n == len(firsts)-2
		switch {
		case hasAnswer && list.isOneTask(task, c):
			good, goodLines = good+1, goodLines+len(task)
		case hasAnswer || !isMargin || len(task) > maxVerse/2:
			otherLines += to - from
		}
	}
	enough := good > 1 || (good == 1 && c.place == afterLabels)
	return enough && goodLines >= 3*otherLines
}

// isOneTask reports whether lines look like one task, and not like several of which only the last has an answer.
func (list unmarkedList) isOneTask(task []int, c layout) bool {
	switch {
	case len(task) == 0 || len(task) > maxVerse*maxStanzas:
		return false
	case c.place == afterLabels:
		return true
	}

	// A task does not go on after "What am I? (clock)", whatever stands out further down.
	endsTask := func(i int) bool {
		text, answer := cutBrackets(list.lines[i].text)
		return answer != "" && endsWith(text, sentenceEnds)
	}
	if c.place == belowTask && slices.ContainsFunc(task[:len(task)-1], endsTask) {
		return false
	}

	stanzas := 1 + countIf(task[1:], list.opensParagraph)
	questions := countIf(task, func(i int) bool {
		text := list.lines[i].text
		return endsWith(text, questionMarks) && !closingQuestion().MatchString(text)
	})
	return len(task) <= maxVerse*stanzas && (c.unit != upToAnswer || questions < 2 || 2*questions <= len(task))
}

// answerPlaces returns the ways in which the list may have its answers, the most evident first.
func (list unmarkedList) answerPlaces() []layout {
	lines := list.lines
	where := func(place answerPlace, holds func(i int) bool) layout {
		c := layout{place: place, hasAnswer: make([]bool, len(lines))}
		for _, i := range list.plain {
			c.hasAnswer[i] = holds(i)
		}
		return c
	}
	within := func(cut func(string) (task, answer string)) layout {
		return where(inLastLine, func(i int) bool {
			task, answer := cut(lines[i].text)
			return task != "" && answer != ""
		})
	}

	if labeled, found := list.labeledAnswers(); found {
		return []layout{labeled}
	}

	// A title looks like an answer above its task, and so the end of the list decides where the names are.
	names := aboveTask
	last := list.plain[len(list.plain)-1]
	if list.isName(last) || (!list.isName(list.plain[0]) && list.isName(last-1)) {
		names = belowTask
	}

	// A place needs no separator, and may also have a line of its own.
	separated := within(cutSeparator)
	for i, l := range lines {
		if _, place := cutPlace(l.text); place != "" {
			separated.hasAnswer[i] = true
		}
	}

	return []layout{
		separated,
		where(belowTask, list.standsOut),
		where(inLastLine, func(i int) bool { // the parenthesis may also have a line of its own
			_, answer := cutBrackets(lines[i].text)
			return answer != ""
		}),
		within(cutAfterQuestion),
		where(belowTask, list.alternates()),
		where(belowTask, list.answersQuestion),
		where(belowTask, func(i int) bool { return i > 0 && isQuoted(lines[i].text) && !isQuoted(lines[i-1].text) }),
		where(names, list.isName),
		where(belowTask, func(i int) bool { return closingQuestion().MatchString(lines[i].text) }),
	}
}

// labeledAnswers returns the layout of labels and options, and whether the list has more of them than of separators.
func (list unmarkedList) labeledAnswers() (_ layout, found bool) {
	c := layout{place: afterLabels, hasAnswer: make([]bool, len(list.lines))}
	var labels, separators int
	for i, l := range list.lines {
		// The last option ends an item, unless an answer follows that repeats one of them.
		next := list.lines[min(i+1, len(list.lines)-1)]
		goesOn := i+1 < len(list.lines) && (next.role == optionLine || next.meaning == Answer)
		switch {
		case l.role == optionLine && !goesOn, l.meaning == Answer, l.meaning == hidingPlace:
			c.hasAnswer[i] = true
			labels++
		case l.role == plainLine && hasSeparator(l.text):
			c.hasAnswer[i] = true
			separators++
		}
	}
	return c, labels > 0 && labels >= separators
}

// standsOut reports whether a line is indented below its task, is in parentheses, or says true or false.
func (list unmarkedList) standsOut(i int) bool {
	l := list.lines[i]
	outdents := i+1 == len(list.lines) || list.lines[i+1].indent < l.indent
	indented := i > 0 && l.gap == 0 && l.indent > list.lines[i-1].indent && outdents
	shortAndIndented := indented && wordCount(l.text) <= maxHeadingWords
	return shortAndIndented || inBrackets.MatchString(l.text) || truthOfAnswer(l.text) != nil
}

// alternates returns a function that is true of every second line, if each is shorter than the line above it, and
// half of those are questions.
func (list unmarkedList) alternates() func(i int) bool {
	answers := map[int]bool{}
	questions := 0
	for n := 1; n < len(list.plain); n += 2 {
		task, answer := list.lines[list.plain[n-1]].text, list.lines[list.plain[n]].text
		if !endsWith(answer, questionMarks+clauseEnds) && wordCount(answer) < wordCount(task) {
			answers[list.plain[n]] = true
		}
		if endsWith(task, questionMarks) {
			questions++
		}
	}

	holds := 2*len(answers) == len(list.plain) && 2*questions >= len(answers)
	return func(i int) bool { return holds && answers[i] }
}

// answersQuestion reports whether a line follows a question, and is not the next line of a verse.
func (list unmarkedList) answersQuestion(i int) bool {
	l := list.lines[i]
	if i == 0 || !endsWith(list.lines[i-1].text, questionMarks) || endsWith(l.text, questionMarks+clauseEnds) {
		return false
	}

	isLast := i+1 == len(list.lines)
	endsParagraph := isLast || list.lines[i+1].gap >= l.gap
	beforeQuestion := isLast || endsWith(list.lines[i+1].text, questionMarks)
	return endsParagraph && (wordCount(l.text) <= maxHeadingWords || beforeQuestion)
}

// isName reports whether a line is a few words that do not belong to the sentences around them.
func (list unmarkedList) isName(i int) bool {
	if i < 0 || endsWith(list.lines[i].text, "!"+questionMarks+clauseEnds) {
		return false
	}

	l, isFirst := list.lines[i], i == list.plain[0]
	if list.paragraphs > 1 && list.opensParagraph(i) && list.opensParagraph(i+1) {
		return wordCount(l.text) <= maxNameWords+1
	}

	afterSentence := isFirst || (i > 0 && endsWith(list.lines[i-1].text, sentenceEnds))
	runsOn := i+1 < len(list.lines) && list.wraps(i+1)
	isSetOff := l.isShortPhrase() || list.opensParagraph(i) || i+1 == len(list.lines)
	aboveProse := i+1 < len(list.lines) && wordCount(list.lines[i+1].text) > maxTitleWords
	if aboveProse && l.isShortPhrase() {
		return wordCount(l.text) <= maxNameWords+1
	}
	beginsAnew := afterSentence || (list.spacing > 0 && !list.wraps(i))
	return beginsAnew && !runsOn && isSetOff && wordCount(l.text) <= maxNameWords
}

package importer

import (
	"slices"
	"strings"
)

// A line alone rarely says what it is: "2) Paris" may be a task, an option or an answer. The functions in this file
// give the lines of a list their roles, by what the other lines look like.

// maxListOptions is the length above which a run of lines is not the options of a question.
const maxListOptions = 8

// maxHeadingWords is the length above which a line is not a heading, and not an answer that teams could type.
const maxHeadingWords = 6

// maxTitleWords is the length above which the first line of a list is not its title.
const maxTitleWords = 12

// layOutList gives each line its role. withAnswers is false for a list of tasks that need none.
func layOutList(lines []listLine, withAnswers bool) {
	if withAnswers {
		markOptions(lines)
		markKeys(lines)
	}
	markClueLabels(lines)

	// The items and their key may be written differently, as when only the key is numbered.
	start := 0
	for end := range len(lines) + 1 {
		if end < len(lines) && lines[end].role != keyLine {
			continue
		}

		part := lines[start:end]
		switch {
		case markMarkedItems(part):
			markHeadingsBetweenItems(part)
		case start > 0:
			markEntries(part)
		default:
			markUnmarkedItems(part, withAnswers)
		}
		start = end + 1
	}
	joinHeadings(lines)
}

// markEntries makes each line of a key an entry. Its numbers do not count up if it has two columns.
func markEntries(lines []listLine) {
	numbered := most(lines, func(l listLine) bool { return l.style == "." || l.style == ")" })
	for i := range lines {
		if l := &lines[i]; l.role == plainLine && numbered {
			l.become(firstLine)
		} else if l.role == plainLine {
			l.beginItem()
		}
	}
}

// markOptions finds the runs of lines that are the options of a question.
func markOptions(lines []listLine) {
	var likely [][]listLine
	confirmed := false
	for i := 1; i < len(lines); i++ {
		run := optionRun(lines[i:])
		if len(run) < 2 {
			// Beside "Q.", the marker "A." is no option.
			if l := &lines[i]; l.style == letterStyle && l.ordinal == 1 && l.role == plainLine {
				l.become(labeledLine)
				l.meaning = Answer
			}
			continue
		}

		// A key has as many entries as there are questions above it, and is set apart from them.
		above := lines[i-1]
		isKey := above.style == run[0].style && above.ordinal == len(run) && run[0].gap > 0
		asks := above.role == plainLine && (isQuestion(above.text) || above.style == wordStyle)
		i += len(run) - 1
		answered := i+1 < len(lines) && lines[i+1].meaning == Answer
		switch {
		case len(run) > maxListOptions:
		case run[0].style == letterStyle:
			markAll(run, optionLine)
		case asks && !isKey, above.role == plainLine && answered && lines[i+1].namesOneOf(run):
			likely = append(likely, run)
			confirmed = confirmed || answered || countIf(run, listLine.isMarkedRight) == 1
		}
	}

	// Numbers and bullets are more often those of items, so one question above them does not suffice.
	if confirmed || len(likely) > 1 {
		for _, run := range likely {
			markAll(run, optionLine)
		}
	}
}

// namesOneOf reports whether an answer names one of some lines. They are then options, even below a statement.
func (l listLine) namesOneOf(lines []listLine) bool {
	var options []string
	for _, option := range lines {
		options = append(options, option.rest)
	}
	right, _ := rightOptions(strings.TrimSuffix(l.text, "."), options)
	return len(right) == 1
}

func markAll(lines []listLine, role lineRole) {
	for i := range lines {
		lines[i].become(role)
		lines[i].meaning = ""
	}
}

// optionRun returns the first lines, as far as they have the same marker, count from 1 and ask nothing.
func optionRun(lines []listLine) []listLine {
	style := lines[0].style
	if style == "" || style == wordStyle || style == bareStyle {
		return nil
	}

	for n := range lines {
		// People forget a parenthesis, as in "d Rome", and mistype a letter, as in "a) c) c)".
		l := &lines[n]
		letter, rest, _ := strings.Cut(l.text, " ")
		if style == letterStyle && n > 1 && l.style == "" && rest != "" && countOf(letter) == n+1 {
			l.style, l.ordinal, l.rest = letterStyle, n+1, rest
		}
		counts := l.ordinal == n+1 || style == bulletStyle || (style == letterStyle && n > 0 && l.ordinal > 1)

		// "Answer B: Rome" is an option only below "Answer A:".
		isLabel := l.role == labeledLine && (style != letterStyle || lines[0].role != labeledLine || l.ordinal != n+1)
		isNextQuestion := isQuestion(l.rest) && (n == 0 || style != letterStyle)
		if l.style != style || !counts || isLabel || isNextQuestion {
			return lines[:n]
		}
	}
	return lines
}

var keyHeading = pattern(`(?:^|\PL)`, answersLabel, `(?:\PL|$)`)

// markKeys finds the headings of keys, such as "Answers to round 1".
func markKeys(lines []listLine) {
	for i := 2; i < len(lines)-1; i++ {
		l, next := &lines[i], lines[i+1]
		isBareLabel := l.meaning == Answer && l.text == ""
		startsNumbers := next.ordinal == 1 && next.style != letterStyle && next.role == plainLine
		switch {
		case isBareLabel && (startsNumbers || l.plural):
			l.role = keyLine
		case (l.role == plainLine && l.style == "") || l.role == headingLine:
			isShort := wordCount(l.text) <= maxHeadingWords+2 && !isQuestion(l.text)
			endsNumbers := startsNumbers && lines[i-1].ordinal > 1 && !isQuestion(next.text)
			if keyHeading().MatchString(l.text) && (isShort || endsNumbers) {
				l.role = keyLine
			}
		}
	}
}

// markClueLabels decides whether "Clue:" introduces a hint or a task. It is a task if it has none above it.
func markClueLabels(lines []listLine) {
	isClue := func(l listLine) bool { return l.meaning == Hint && l.style == wordStyle }
	first := slices.IndexFunc(lines, isClue)
	if first < 0 {
		return
	}
	if first > 0 {
		above := lines[first-1]
		isTitle := first == 1 && titleWords().MatchString(above.text)
		isTask := above.role == plainLine && !isTitle && (lines[first].gap == 0 || above.style != "")
		if isTask || above.role == optionLine {
			return
		}
	}

	for i, l := range lines {
		if isClue(l) {
			lines[i].role, lines[i].meaning = plainLine, ""
		}
	}
}

// markMarkedItems finds the items of a list that numbers them or has bullets, and reports whether it is one.
func markMarkedItems(lines []listLine) bool {
	style := itemStyle(lines)
	if style == "" {
		return false
	}

	last := 0         // the number of the current item
	answered := false // it has a labeled answer
	indent := lines[slices.IndexFunc(lines, func(l listLine) bool { return l.style == style })].indent
	for i := range lines {
		l := &lines[i]
		mayBeAnswer := l.style == bareStyle && l.rest == "" && style != bareStyle
		isNumber := l.ordinal > 0 && l.style != letterStyle && !mayBeAnswer

		// Another style counts only where it continues the numbers, or begins a key.
		continues := isNumber && l.ordinal == last+1 && last > 0
		restarts := isNumber && l.ordinal == 1 && l.style != bareStyle && last > 1
		inStyle := l.style == style && (style != bareStyle || l.ordinal == 1 || last == 0)
		isValue := followsBareLabel(lines, i) && (l.style == bareStyle || !continues) && !isQuestion(l.text)
		isNested := l.style == bulletStyle && l.indent > indent+1

		// "Question:" below "Stop 2: The church" is a part of that item.
		if l.role == plainLine && l.style == wordStyle && l.ordinal == 0 && last > 0 && !answered {
			l.text = l.rest
			continue
		}
		answered = answered || l.meaning == Answer

		if l.role == plainLine && !isValue && !isNested && (inStyle || continues || restarts) {
			l.become(firstLine)
			last, answered = l.ordinal, false
		} else if l.role == plainLine && last > 0 && extraItem().MatchString(l.text) {
			l.role, l.ordinal = firstLine, last+1
		}
	}
	return true
}

// itemStyle returns the style of the markers with which items begin, or "" if they have none. Lines such as
// "2 - 1 = ?" only look numbered, so numbers must count.
func itemStyle(lines []listLine) string {
	evidence := map[string]int{}
	last := map[string]int{}
	var styles []string
	questions := 0 // above the first marker
	for _, l := range lines {
		switch {
		case l.role != plainLine:
		case l.style == "" && len(styles) == 0 && endsWith(l.text, questionMarks):
			questions++
		case l.style != "":
			if _, seen := last[l.style]; !seen {
				styles = append(styles, l.style)
			}
			if l.ordinal <= 1 || l.ordinal == last[l.style]+1 || l.style == wordStyle {
				evidence[l.style]++
			} else if first := styles[0]; l.ordinal == last[first]+1 && l.style != letterStyle { // as in "1." and "2-"
				evidence[first]++
				last[first]++
			}
			last[l.style] = l.ordinal
		}
	}

	// An introduction may have a few bullets or numbered rules, so the first style need not be that of the items.
	best := ""
	for _, style := range styles {
		mayReplace := best == bulletStyle || style == wordStyle
		outranks := best == "" || (evidence[style] > evidence[best] && mayReplace)
		if evidence[style] > max(questions, 1) && outranks {
			best = style
		}
	}
	return best
}

// isHeading reports whether a line is a heading wherever it stands.
func (l listLine) isHeading() bool {
	if l.role != plainLine || isQuestion(l.text) {
		return false
	}
	rest, points := cutPoints(l.text, true)
	isShortLabel := wordCount(rest) <= maxNameWords && endsWith(l.text, ":")
	onlyPoints := points != nil && (rest == "" || isShortLabel)
	isName := l.style == "" && l.isShortPhrase() && !direction().MatchString(l.text)
	namesGroup := isName && groupWords().MatchString(l.text)
	isShort := wordCount(l.text) <= maxHeadingWords+2
	return onlyPoints || namesGroup || (roundHeading().MatchString(l.text) && isShort)
}

// isShortPhrase reports whether a line is short, and is no sentence.
func (l listLine) isShortPhrase() bool {
	return wordCount(l.text) <= maxHeadingWords && !endsWith(l.text, sentenceEnds+clauseEnds+")）")
}

func (l listLine) looksLikeHeading() bool { return l.role == plainLine && l.isShortPhrase() }

// markHeadingsBetweenItems finds the headings of a list with markers.
func markHeadingsBetweenItems(lines []listLine) {
	var likely []int
	for i := range len(lines) - 1 {
		l, next := lines[i], lines[i+1]
		followsLabel := i > 0 && lines[i-1].text == ""
		if (next.role != firstLine && !next.looksLikeHeading()) || followsLabel {
			continue
		}

		// In a list that ends with an answer, the line below a question is one too.
		belowQuestion := i > 0 && lines[i-1].role == firstLine && isQuestion(lines[i-1].text)
		if belowQuestion && next.ordinal > 1 && lines[len(lines)-1].role == plainLine && !l.isHeading() {
			continue
		}

		setApart := l.gap > 0 || i == 0 || endsWith(l.text, ":") || next.ordinal == 1
		// "30 points - only one team can win these" stands between the items of a list that does not end with a remark.
		setsPoints := l.role == plainLine && leadingPoints().MatchString(l.text) && lines[0].role != firstLine &&
			lines[len(lines)-1].role == firstLine
		if setsPoints || (l.isHeading() && (setApart || lines[i-1].role == labeledLine)) {
			lines[i].role = headingLine
		} else if l.looksLikeHeading() && next.role == firstLine && setApart && i > 0 {
			likely = append(likely, i)
		}
	}

	// If most items have such a line below them, it is their answer, and the last item has one too.
	items := countIf(lines, func(l listLine) bool { return l.role == firstLine })
	if 5*len(likely) <= 2*items || lines[len(lines)-1].role != plainLine {
		for _, i := range likely {
			lines[i].role = headingLine
		}
	}
}

func followsBareLabel(lines []listLine, i int) bool {
	return i > 0 && lines[i-1].role == labeledLine && lines[i-1].text == ""
}

// beginItem makes a line the first of an item in a list without markers. It may still be the only one to have one.
func (l *listLine) beginItem() {
	isMarker := l.style == wordStyle || l.style == bulletStyle || (l.ordinal == 1 && l.style != bareStyle)
	if isMarker && !startsInLowerCase(l.rest) {
		l.text = l.rest
	}
	l.role = firstLine
}

// markHeadingsOfGroups handles a list of single lines in several groups, whose first lines may be their headings.
func markHeadingsOfGroups(lines []listLine) {
	var openers []int
	for i, l := range lines[:max(len(lines)-2, 0)] {
		afterHeading := i > 0 && lines[i-1].role == headingLine && (i > 1 || l.gap == 0)
		opensGroup := (i == 0 || l.gap > 0) && lines[i+1].gap == 0 && lines[i+2].gap == 0 && !afterHeading
		_, place := cutPlace(l.text)
		if l.role == firstLine && opensGroup && l.isShortPhrase() && !hasSeparator(l.text) && place == "" {
			openers = append(openers, i)
		}
	}

	for _, i := range openers {
		l := &lines[i]
		isShorter := 4*wordCount(l.text) <= wordCount(lines[i+1].text+" "+lines[i+2].text)
		switch {
		case isLoud(l.text) && !isLoud(lines[i+1].text), isShorter && len(openers) > 1:
			l.role = headingLine
		case (isShorter && !startsInLowerCase(l.text)) || len(openers) > 1:
			l.unsure = true
		}
	}
}

// isLoud reports whether a text is in capitals.
func isLoud(text string) bool { return text == strings.ToUpper(text) && text != strings.ToLower(text) }

func (l listLine) isGroupName() bool { return l.setsSection() || titleWords().MatchString(l.text) }

// joinHeadings makes the headings a part of their items if most have only one. They may then be the answers, which the
// name of a round would show to the teams.
func joinHeadings(lines []listLine) {
	var headings []int
	for i, l := range lines[:max(len(lines)-1, 0)] {
		opensItem := l.role == headingLine && lines[i+1].role == firstLine
		if opensItem && !l.isGroupName() {
			headings = append(headings, i)
		}
	}

	items := countIf(lines, func(l listLine) bool { return l.role == firstLine })
	if len(headings) > 1 && 5*len(headings) >= 3*items {
		for _, i := range headings {
			lines[i].role, lines[i].ordinal = firstLine, lines[i+1].ordinal
			lines[i+1].role = plainLine
		}
	}
}

// markHeadingsOfBlocks finds the title and the headings of a list without markers.
func markHeadingsOfBlocks(lines []listLine) {
	// A title is the only short line between blank ones. If there are several, they are the names of the riddles.
	alone := 0
	for i := 1; i < len(lines); i++ {
		if lines[i].gap > 0 && (i == 1 || lines[i-1].gap > 0) && lines[i-1].looksLikeHeading() {
			alone++
		}
	}

	for i, l := range lines[:max(len(lines)-1, 0)] {
		next := lines[i+1]
		isTask := next.role == labeledLine || next.role == optionLine || hasSeparator(l.text)
		if l.role != plainLine || isTask || len(lines) < 3 {
			continue
		}

		mayBeTitle := i == 0 && !endsWith(l.text, "."+questionMarks+clauseEnds) && wordCount(l.text) <= maxTitleWords
		standsAlone := l.looksLikeHeading() && next.gap > 0 && lines[2].gap == 0 && alone < 3
		isTitle := mayBeTitle && (titleWords().MatchString(l.text) || standsAlone)
		opensBlock := i == 0 || l.gap > 0
		isLoudTitle := i == 0 && isLoud(l.text) && !isLoud(next.text)
		isStem := i == 0 && endsWith(l.text, ".…") && strings.IndexAny(next.text, ".…") == 0 // "Take a photo of …"
		inVerse := !opensBlock && lines[i-1].role == plainLine && !endsWith(lines[i-1].text, sentenceEnds+")")
		introduces := opensBlock && l.looksLikeHeading() && endsWith(l.text, ":") && !strings.Contains(l.text, ",")
		fitsHeading := !inVerse || l.setsSection()
		if isTitle || isLoudTitle || isStem || introduces || (l.isHeading() && fitsHeading) {
			lines[i].role = headingLine
		}
	}
}

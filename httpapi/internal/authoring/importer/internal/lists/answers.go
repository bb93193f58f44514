package lists

import (
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// separatorStyles are the unmistakable ways to write an answer without a label: after a separator, after a question and
// a dash, or as the result of a sum. Each captures the task and the answer.
var separatorStyles = []*lazyregexp.Regexp{
	lazyregexp.New(`(?s)^(.*\S)\s*(?:\t|\||->|=>|→)\s*([^\n]+)$`),
	lazyregexp.New(`(?s)^(.*\?) [–—=-] ([^\n?]+)$`),
	lazyregexp.New(`^(\PL*\d) ?= ?(-?[\d.,/]+)$`),
}

// answerStyles are ordinary punctuation, and count only if most items of a list are written that way.
var answerStyles = []*lazyregexp.Regexp{
	truthStyle,
	lazyregexp.New(`(?s)^(.*[?？؟])\s*[(（\[]([^()\n]+)[)）\]]\.?$`),
	lazyregexp.New(`(?s)^(.*[?？؟]["”]?)(?:\s*[–—=:;,*]\s*|\s*- |\s+)([^\n?？؟]+)$`),
	lazyregexp.New(`(?s)^(.*\S)\s*[(（\[]([^()\n]+)[)）\]]\.?$`),
	lazyregexp.New(`(?s)^(.*\S) (?:[–—=]|--?) ([^\n?]+)$`),
	lazyregexp.New(`(?s)^(.*\S)\n((?:\S+ ){0,2}\S*[^\s.,!?？。])$`),
}

// afterTruth is what may follow "True" or "False", as in "False! They are mammals."
const afterTruth = `(?:\s*[.,!:(–—-][^\n]*)?`

// truthStyle captures a statement, and the verdict that follows it.
var truthStyle = lazyregexp.New(`(?is)^(.*?(?:[.!] |\n))\s*(` + truthWord + afterTruth + `)$`)

// truthAnswer captures the verdict on a statement, without its explanation.
var truthAnswer = pattern(`^(`, truthWord, `)`, afterTruth, `$`)

// isBrief reports whether the start of a text could be an answer. A verse may go on after its question mark.
func isBrief(text string) bool {
	first, _, _ := strings.Cut(text, ". ")
	return wordCount(first) <= maxShortWords || truthAnswer.MatchString(text)
}

// withoutExplanation returns the start of an answer that goes on with its explanation, or else "".
func withoutExplanation(answer string) string {
	if m := truthAnswer.FindStringSubmatch(answer); m != nil {
		return m[1]
	}
	if m := explained.FindStringSubmatch(answer); m != nil {
		return m[1] + m[2]
	}
	return ""
}

// cutAnswer returns the task and the answer of an item in a style. Both are empty if it is not written in that style.
func (it *listItem) cutAnswer(style *lazyregexp.Regexp) (task, answer string) {
	text, searched := it.text(), it.text()
	if style == separatorStyles[0] { // the bar in "S(3|4)" separates nothing
		searched = decode.Mask(text)
	}
	m := style.FindStringSubmatchIndex(searched)
	if m == nil || it.isAnswered() {
		return "", ""
	}

	task, answer = strings.TrimSpace(text[m[2]:m[3]]), text[m[4]:m[5]]
	if remark.MatchString(strings.Trim(answer, "()")) || len(decode.Words(answer)) == 0 {
		return "", ""
	}
	return task, answer
}

// findAnswers moves the answers that have no label out of their tasks.
func findAnswers(items []*listItem, making string) {
	fits := func(style *lazyregexp.Regexp) func(*listItem) bool {
		return func(it *listItem) bool {
			_, text := it.cutAnswer(style)
			return text != "" && (isBrief(text) || making == build.Quiz)
		}
	}
	take := func(it *listItem, style *lazyregexp.Regexp) bool {
		task, text := it.cutAnswer(style)
		if text != "" {
			it.setAnswer(text, it.task[len(it.task)-1])
			kept := strings.Split(task, "\n")
			it.task = it.task[:len(kept)]
			it.task[len(kept)-1].text = kept[len(kept)-1]
		}
		return text != ""
	}

	for _, it := range items {
		for _, style := range separatorStyles {
			take(it, style)
		}
	}
	open := slices.DeleteFunc(slices.Clone(items), (*listItem).isAnswered)
	usual := slices.MaxFunc(answerStyles, func(a, b *lazyregexp.Regexp) int {
		return countIf(open, fits(a)) - countIf(open, fits(b))
	})
	isUsual := most(open, fits(usual))

	// "Venus Mars Saturn" looks like a name, so it is suspicious only if most answers are as long.
	mayBeOptions := most(open, func(it *listItem) bool {
		_, text := it.cutAnswer(usual)
		return strings.Count(text, " ") >= 2 && !placePhrase.MatchString(text) && withoutExplanation(text) == ""
	})

	// A worksheet has the marks of each question in brackets, as in "Name the parts of a plant. (5)".
	mayBePoints := most(open, func(it *listItem) bool {
		return finalNumber.MatchString(it.text()) && !decode.HasDigit(finalNumber.ReplaceAllString(it.text(), ""))
	})

	// Where answers have their own lines, the words after a question mark are more likely to be the end of the task.
	hasAnswerBelow := func(it *listItem) bool {
		_, text := it.cutAnswer(usual)
		return strings.HasSuffix(it.text(), "\n"+text)
	}
	answersAreBelow := most(open, hasAnswerBelow)

	// A riddle may go on after its question mark. If most riddles do, those words are their answers.
	goesOn := func(it *listItem) bool {
		return len(it.task) == 1 && decode.IsQuestion(it.text()) && !it.task[0].asks()
	}
	answersAreLong := len(open) > 1 && most(open, goesOn)

	for _, it := range open {
		differs := answersAreBelow && !hasAnswerBelow(it)
		own := slices.IndexFunc(answerStyles, func(style *lazyregexp.Regexp) bool { return fits(style)(it) })
		switch {
		case len(it.task) > 1 && truthAnswer.MatchString(it.task[len(it.task)-1].text):
			take(it, truthStyle)
		case isUsual && take(it, usual):
			// In "Fridge - I keep your milk cold", the answer comes first.
			isReversed := wordCount(it.answer) > max(wordCount(it.text()), build.MaxPhraseWords) &&
				!decode.IsQuestion(it.text())
			isRare := 2*len(open) < len(items)
			it.doubt(isRare || mayBeOptions || mayBePoints || differs || isReversed, document.ReviewGuessedAnswer)
		case own < 0:
			it.doubt(answersAreLong && goesOn(it), document.ReviewAnswerShown)
		case isUsual || making == build.Quiz:
			it.doubt(take(it, answerStyles[own]), document.ReviewGuessedAnswer)
		default:
			it.doubt(true, document.ReviewAnswerShown)
		}
	}
}

var (
	// explained captures an answer that an explanation follows, as in "Mars. Its soil is red" and "42 km (26 miles)".
	explained = lazyregexp.New(`^(?:(.*?(?:\pL{4}|\d\d))[.!] \p{Lu}\S* \S+ .*|([^()]+) \([^()]+\)\.?)$`)
	// finalPeriod captures an answer without its Japanese quotes or the period of its sentence, but "U.S.A." has none.
	finalPeriod = lazyregexp.New(`^(?:([^.]+)[.。]|「(.*)」)$`)
)

// chooseOptions gives the row its options and the right ones among them.
func (it *listItem) chooseOptions() {
	r := &it.row
	var right []int
	for i, l := range it.options {
		text := markedEnd.ReplaceAllString(l.text, "")
		if text == "" || strings.Contains(text, "*") { // an asterisk may be the option, or a part of it
			text = l.text
		}
		if strings.LastIndex(text, "*") == 0 && len(text) > 1 {
			text = text[1:]
		}
		if it.answer != "" && strings.Contains(l.text, "*") {
			text = l.text
		}
		if l.right || text != l.text {
			right = append(right, i)
		}
		r.Options = append(r.Options, strings.TrimSpace(text))
	}
	if len(right) == len(it.options) {
		right = nil
	}

	if it.answer == "" {
		for _, i := range right {
			it.use(build.AnswerRole, it.options[i])
		}
	} else {
		keyed := it.keyedOptions()
		it.doubt(right != nil && !slices.Equal(right, keyed), document.ReviewGuessedAnswer)
		if right = keyed; right == nil {
			it.explain(it.answer, it.answerLines...)
		} else {
			it.use(build.AnswerRole, it.answerLines...)
		}
	}

	for _, i := range right {
		r.Answers = append(r.Answers, r.Options[i])
	}
	if len(right) > 1 {
		r.Kind = "checkbox"
	}
}

// keyedOptions returns the indexes of the options that the answer names by their labels, their texts, or both. The
// check of package build marks an answer that could as well name others.
func (it *listItem) keyedOptions() []int {
	options := it.row.Options
	it.key = it.answer
	byLabel, byText := build.OptionsAt(it.answer, options, false), build.OptionsWithText(it.answer, options)

	// Beside "b)", the answer "b" is a label even if an option is "B", and so is the start of "b) It is Rome".
	l := parseLine(it.answer)
	hasText := (l.role == optionLine || l.role == numberedLine) && l.text != "" && len(byLabel) == 1
	if hasText && !slices.Equal(byText, byLabel) {
		it.explain(it.answer, it.answerLines...)
	}
	isLetter := build.OnlyLetters.MatchString(it.answer) && !slices.Contains(options, it.answer)
	if byText != nil && !hasText && !(isLetter && it.options[0].role == optionLine) {
		return byText
	}

	// Unless the options have numbers, a position may count from 0.
	it.doubt(byLabel != nil && decode.IsFigure(it.answer) && it.options[0].role != numberedLine,
		document.ReviewGuessedAnswer)
	return byLabel
}

// settleOptions handles a single option, which is none, and options without letters, of which the answer repeats one.
func (it *listItem) settleOptions() {
	if len(it.options) == 1 {
		it.doubt(it.options[0].role != bulletLine, document.ReviewUnclear)
		it.task, it.options = append(it.task, it.options[0]), nil
	}

	below := slices.IndexFunc(it.task, listLine.asks) + 1
	isRight := func(l listLine) bool {
		return strings.EqualFold(l.text, it.answer) || l.right || markedEnd.MatchString(l.text)
	}
	lines := it.task[below:]
	if it.options == nil && below > 0 && len(lines) > 1 && (countIf(lines, isRight) == 1 || len(it.answer) == 1) {
		it.task, it.options = it.task[:below], lines
	}
}

// pointsNumber is a number of points, which may be a fraction.
const pointsNumber = `(\d{1,3}(?:[.,]\d{3})+|\d{1,4}(?:[.,]\d\d?)?|\d{0,4}½)`

var (
	pointsHeading = pattern(`^`, pointsNumber, `[ -]?`, build.PointsWord, `(?: each| items)?:?$`)
	pointsInTask  = pattern(`\s*[(\[（]`, pointsNumber, ` ?`, build.PointsWord, `\.?(?: each)?[)\]）]|`,
		`\s*(?:[–—:=|\t]|\B,|,\s|\s-|\.{2,})\s*`, pointsNumber, ` ?`, build.PointsWord, `\.?$|`,
		`^`, pointsNumber, ` ?`, build.PointsWord, `\s*[:–—\t-]`)
	// finalNumber matches the points of a mission, where a number cannot be an answer.
	finalNumber = lazyregexp.New(`(?:\t| [(\[]| [-–|] )(\d{1,4})[)\]]?$`)
	// finalPlace matches what may be a link to a map or a position, at the end of a line.
	finalPlace = lazyregexp.New(`(?:https?://|geo:)\S+$|\(?(?:\b[NS] ?)?-?\d+(?:[.,]\d{4}|°).*$`)
)

// cutPoints returns a text without a remark such as "(2 marks)", and those points or "".
func cutPoints(text string) (rest, points string) {
	m := pointsInTask.FindStringSubmatch(text)
	if m == nil {
		return text, ""
	}
	return strings.TrimSpace(strings.Replace(text, m[0], "", 1)), m[1] + m[2] + m[3]
}

// cutPointsAndPlace moves the points and the place of an item out of its texts. No line of its task is empty then.
func (it *listItem) cutPointsAndPlace(making string) {
	for i := range it.task {
		l := &it.task[i]
		rest, points := cutPoints(l.text)
		if m := finalNumber.FindStringSubmatch(l.text); m != nil && points == "" && making == build.Photos {
			rest, points = strings.TrimSuffix(l.text, m[0]), m[1]
		}
		if points != "" {
			l.text, it.points = rest, points
			it.use(build.PointsRole, *l)
		}

		place := finalPlace.FindString(l.text)
		if _, ok := build.FindPlace(place); ok && making != build.Quiz && it.row.Other[schema.Position] == nil {
			l.text = strings.TrimRight(strings.TrimSuffix(l.text, place), " \t|:,–—-")
			build.AddOther(&it.row, schema.Position, place)
			it.use(build.PlaceRole, *l)
		}
		l.text = strings.TrimSpace(l.text)
	}
	it.task = slices.DeleteFunc(it.task, func(l listLine) bool { return l.text == "" })

	if rest, points := cutPoints(it.answer); points != "" && rest != "" {
		it.answer, it.points = rest, points
		it.use(build.PointsRole, it.answerLines...)
	}
}

// completeRow moves the task, the options and the answer into the item's row.
func (it *listItem) completeRow() {
	r := &it.row
	r.Line = it.first.number
	r.Task = it.text()
	it.use(build.HeadingRole, it.heading)
	it.use(build.TaskRole, it.task...)
	it.use(build.OptionRole, it.options...)
	if it.first.text == "" && r.Task != "" { // "Question 1" has a line of its own
		it.use(build.TaskRole, it.first)
	}

	switch start := withoutExplanation(it.answer); {
	case len(it.options) > 0:
		it.chooseOptions()
	case it.answer == "": // teams must reach the place, if there is one
		r.Answers = r.Other[schema.Position]
		delete(r.Other, schema.Position)
	case it.hidden:
		r.Kind, r.Answers = "code", []string{strings.TrimSuffix(it.answer, ".")}
	case start != "" && wordCount(start) <= build.MaxPhraseWords:
		r.Answers = []string{start}
		if strings.Trim(it.answer, ".! ") != start {
			it.explain(it.answer, it.answerLines...)
		}
	default:
		r.Answers = []string{finalPeriod.ReplaceAllString(it.answer, "$1$2")}
	}
	if len(it.options) == 0 {
		it.use(build.AnswerRole, it.answerLines...)
	}

	if it.points != "" {
		build.AddOther(r, schema.Points, it.points)
	}
	if lines := r.Other[schema.Solution]; len(lines) > 1 {
		r.Other[schema.Solution] = []string{strings.Join(lines, "\n")}
	}
}

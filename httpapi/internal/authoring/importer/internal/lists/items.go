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
	"cairn/httpapi/rest"
)

// listItem is the lines of a list that become one row.
type listItem struct {
	first       listLine
	heading     listLine // the last one above it, if any
	task        []listLine
	options     []listLine
	answer      string
	answerLines []listLine     // where the answer was found
	key         string         // the answer, if it names options
	points      string         // as written, because they may be a fraction
	hidden      bool           // the answer is a hiding place
	closed      bool           // a label has ended the task
	inKey       bool           // it stands below a heading such as "Answers"
	row         rest.ImportRow // has the rest
	uses        []lineUse      // what has been taken from which line
}

// text returns the task.
func (it *listItem) text() string {
	var lines []string
	for _, l := range it.task {
		lines = append(lines, l.text)
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}

func (it *listItem) isAnswered() bool { return it.answer != "" || len(it.options) > 0 }

// doubt gives the item a reason for a review if the condition holds, unless it has one.
func (it *listItem) doubt(condition bool, reason string) {
	if condition {
		it.row.Review = cmp.Or(it.row.Review, reason)
	}
}

// itemStarts returns the test whether the line with an index begins an item. One of four rules applies to a whole list.
func itemStarts(all []listLine, making string) func(i int) bool {
	// A key has a layout of its own.
	lines := all
	if key := slices.IndexFunc(all, func(l listLine) bool { return l.role == keyLine }); key > 1 {
		lines = all[:key]
	}

	withRole := func(r role) int { return countIf(lines, func(l listLine) bool { return l.role == r }) }
	answers := countIf(lines, listLine.isAnswer)
	choices := countIf(lines, func(l listLine) bool { return l.role == optionLine && l.ordinal == 1 })
	questions := countIf(lines, listLine.asks)

	// 1. A marker begins each item. Numbers and bullets are options, however, if the questions stand between them.
	hasOptions := choices > 0
	for _, marker := range []role{namedLine, numberedLine, bulletLine} {
		n := withRole(marker)
		asking := countIf(lines, func(l listLine) bool { return l.role == marker && decode.IsQuestion(l.text) })
		areOptions := marker != namedLine && max(questions, answers) > 1+2*asking && n >= 2*max(questions, answers)
		areFew := 2*n < max(answers, choices) || (n == 1 && (lines[0].role != marker || withRole(numberedLine) > 1))
		if n > 0 && !areOptions && !areFew {
			return func(i int) bool { return all[i].role == marker }
		}
		hasOptions = hasOptions || areOptions
	}

	paragraphs := 1 + countIf(lines[1:], func(l listLine) bool { return l.afterBlank })
	isText := func(i int) bool { return all[i].role == plainLine || all[i].role == namedLine }

	// 2. An item ends with its answer or its options. Text that more of those follow is a wrapped line.
	if answers > 0 || hasOptions {
		spaced := paragraphs >= max(answers, choices, 2)
		return func(i int) bool {
			switch {
			case i == 0 || !isText(i):
				return isText(i)
			case all[i-1].role == labeledLine && all[i-1].text == "":
				return all[i].asks()
			case !all[i].afterBlank:
				return !isText(i-1) && (!spaced || all[i].asks()) && !continuesOptions(all[i:])
			}

			// A task may have several paragraphs, so this is a new one only if the paragraph above is more than text.
			above := i - 1
			for above > 0 && isText(above) && !all[above].afterBlank {
				above--
			}
			return !isText(above)
		}
	}

	// 3. An item is a paragraph, unless the paragraphs are groups of questions or missions.
	areGroups := questions > 2*paragraphs || 4*questions > 3*len(lines) || len(lines) > maxParagraphLines*paragraphs ||
		(making == build.Photos && len(lines) != 2*paragraphs)
	if paragraphs > 1 && 2*len(lines) >= 3*paragraphs && !areGroups {
		return func(i int) bool { return (i == 0 || all[i].afterBlank) && all[i].role != labeledLine }
	}

	// 4. An item is a line. If many are followed by a short line, that is the answer.
	mayAnswer := func(i int) bool {
		if i == 0 || decode.IsQuestion(all[i].text) || making == build.Photos {
			return false
		}
		return all[i-1].asks() || truthAnswer.MatchString(all[i].text) ||
			(all[i].isShort() && !all[i-1].isShort() && wordCount(all[i].text) <= build.MaxPhraseWords)
	}
	pairs := 0
	for i, l := range lines {
		if mayAnswer(i) && (isBrief(l.text) || making == build.Quiz) {
			pairs++
		}
	}
	alternates := 5*pairs >= 2*len(lines)
	return func(i int) bool {
		continuesVerse := i > 0 && strings.HasSuffix(all[i-1].text, ",")
		return all[i].role != labeledLine && !continuesVerse && !(alternates && mayAnswer(i))
	}
}

// continuesOptions reports whether plain lines lead to a further option, or to the letter of the right option.
func continuesOptions(lines []listLine) bool {
	for _, l := range lines {
		if l.role != plainLine {
			return (l.role == optionLine && l.ordinal > 1) || (l.isAnswer() && build.OnlyLetters.MatchString(l.text))
		}
	}
	return false
}

// gatherItems returns the items of a list, including the entries of its keys, and the lines above the first item.
func gatherItems(lines []listLine, making string) (items []*listItem, above []listLine) {
	var (
		it      *listItem
		heading listLine
		inKey   bool
	)
	begin := func(l listLine) {
		it = &listItem{first: l, task: []listLine{l}, inKey: inKey}
		it.setHeading(heading)
		items = append(items, it)
	}
	starts := itemStarts(lines, making)

	for i, l := range lines {
		switch {
		case l.role == keyLine && it != nil && len(it.options) > 0 && build.OnlyLetters.MatchString(l.text):
			it.setAnswer(l.text, l) // "Answers: a, c"
		case l.role == keyLine && len(items) > 0:
			it, inKey = nil, true
			for _, entry := range keyEntries(l, l.text) {
				begin(entry)
			}
		case l.role == headingLine, i+1 < len(lines) && l.namesGroup(lines[i+1]) && starts(i+1):
			it, heading = nil, l
		case inKey && !l.asks() && l.role != labeledLine:
			for _, entry := range keyEntries(l, bulletStart.ReplaceAllString(l.whole, "")) {
				begin(entry)
			}
		case starts(i):
			inKey = false
			begin(l)
		case len(items) == 0:
			above = append(above, l)
		case it == nil:
			begin(l)
			it.doubt(true, document.ReviewUnclear)
		default:
			it.addLine(l, lines[i-1])
		}
	}
	return items, above
}

// namesGroup reports whether a line is a few words above the first item of a group, which name a round.
func (l listLine) namesGroup(next listLine) bool {
	beginsGroup := next.ordinal == 1 || (next.role == bulletLine && !next.afterBlank)
	return l.role == plainLine && l.isShort() && l.afterBlank && beginsGroup
}

// setHeading gives the item the round and the points that a heading states.
func (it *listItem) setHeading(l listLine) {
	it.heading = l
	if m := pointsHeading.FindStringSubmatch(l.text); m != nil {
		it.points = m[1]
	} else if l.number > 0 {
		var round string
		round, it.points = cutPoints(l.text)
		build.AddOther(&it.row, schema.Round, strings.TrimRight(round, ":： "))
	}
}

func (it *listItem) setAnswer(text string, from ...listLine) { it.answer, it.answerLines = text, from }

// explain adds a text of some lines to the item's solution.
func (it *listItem) explain(text string, from ...listLine) {
	build.AddOther(&it.row, schema.Solution, text)
	it.use(build.ExplanationRole, from...)
}

// addLine adds a line other than the first. previous is the line above it.
func (it *listItem) addLine(l, previous listLine) {
	switch {
	case l.role == labeledLine:
		it.addLabeled(l)
	case previous.role == labeledLine && previous.text == "":
		previous.text, previous.joined = l.whole, []int{l.number}
		it.addLabeled(previous)
	case l.role != plainLine && l.role != namedLine && it.answer == "":
		it.doubt(l.ordinal > 0 && l.ordinal != len(it.options)+1, document.ReviewUnclear)
		it.options = append(it.options, l)
	case it.closed:
		// Text below an answer may explain it, continue it, or be a question whose number is missing.
		it.explain(l.whole, l)
		it.doubt(previous.meaning != schema.Solution, document.ReviewUnclear)
	case len(it.options) > 0 && strings.HasPrefix(l.text, "... "): // feedback, as text2qti has it
		it.explain(l.text[len("... "):], l)
	case len(it.options) > 0:
		// An option that was wrapped is long. Any other text is not known to belong to it.
		last := &it.options[len(it.options)-1]
		last.text, last.joined = last.text+" "+l.text, append(last.joined, l.number)
		it.doubt(l.afterBlank || len(previous.whole) < minWrappedLine, document.ReviewUnclear)
	default:
		it.task = append(it.task, l)
	}
}

func (it *listItem) addLabeled(l listLine) {
	it.closed = it.closed || l.isAnswer() || l.meaning == schema.Solution
	_, isPlace := build.FindPlace(l.text)

	switch {
	case strings.Trim(l.text, "_…. ") == "": // a worksheet has room to write in
	case l.meaning == schema.Position, l.meaning == hidingPlace && isPlace:
		build.AddOther(&it.row, schema.Position, l.text)
		it.use(build.PlaceRole, l)
	case l.meaning == schema.Points && (decode.HasDigit(l.text) || l.text == "½"):
		it.points = l.text
		it.use(build.PointsRole, l)
	case l.meaning == schema.Hint:
		build.AddOther(&it.row, schema.Hint, l.text)
		it.use(build.HintRole, l)
	case it.answer == "" && (l.isAnswer() || l.meaning == hidingPlace):
		it.setAnswer(l.text, l)
		it.hidden = l.meaning == hidingPlace
	default:
		// A second answer suggests that two items were read as one.
		it.doubt(l.meaning != schema.Solution, document.ReviewUnclear)
		it.explain(l.text, l)
	}
}

// entryNumber matches the number of an entry in a key, as in "1. Mars 2. Honey" and "1b, 2a".
var entryNumber = lazyregexp.New(`(?:^|[\s,;]+)(\d{1,3})(?:\.?\)|[.:]\s| ?[-–=] ?|[. ]?([a-hA-H])\b)`)

// keyEntries returns the entries of a key in the text of a line.
func keyEntries(l listLine, text string) (entries []listLine) {
	from := 0
	for _, m := range entryNumber.FindAllStringSubmatchIndex(text, -1) {
		n, last := decode.Digits(text[m[2]:m[3]]), len(entries)-1
		if m[0] > 0 && (last < 0 || n != entries[last].ordinal+1) {
			continue
		}
		if last >= 0 {
			entries[last].text = text[from:m[0]]
		}
		if from = m[1]; m[4] >= 0 {
			from = m[4]
		}
		entries = append(entries, listLine{number: l.number, ordinal: n, text: text[from:]})
	}

	if entries == nil && l.text != "" {
		return []listLine{l}
	}
	return entries
}

// applyKeys gives the entries of each key to the items that they answer, and returns the other items. A key stands
// below a heading such as "Answers", or repeats the numbers of questions and asks nothing.
func applyKeys(items []*listItem) (rest []*listItem) {
	asks := func(it *listItem) bool { return decode.IsQuestion(it.text()) || len(it.options) > 0 }
	var waiting [][]*listItem // the runs of questions that may still get a key

	for len(items) > 0 {
		n := 1
		for n < len(items) && items[n].inKey == items[0].inKey && items[n].first.ordinal != 1 {
			n++
		}
		run := items[:n]
		items = items[n:]

		repeatsNumbers := len(waiting) > 0 && len(waiting[0]) == n && n > 1 && most(waiting[0], asks) &&
			!slices.ContainsFunc(run, asks) && !most(run, (*listItem).isAnswered)
		switch {
		case len(waiting) > 0 && (run[0].inKey || repeatsNumbers):
			run, waiting = applyKey(run, waiting[0]), waiting[1:]
		case !run[0].inKey && !most(run, func(it *listItem) bool { return it.answer != "" }):
			waiting = append(waiting, run)
		}
		rest = append(rest, run...)
	}
	return rest
}

// applyKey gives each question its entry of a key, by its number or else by its position. It returns the entries that
// answer nothing.
func applyKey(key, questions []*listItem) (spare []*listItem) {
	numbered := key[0].first.ordinal > 0 && questions[0].first.ordinal > 0
	for i, entry := range key {
		if numbered {
			i = slices.IndexFunc(questions, func(it *listItem) bool { return it.first.ordinal == entry.first.ordinal })
		}
		if i < 0 || i >= len(questions) || questions[i].answer != "" {
			spare = append(spare, entry)
			continue
		}
		questions[i].answerWith(entry)
	}

	// One missing entry may have shifted all answers after it.
	for _, it := range questions {
		it.doubt(len(key) != len(questions), document.ReviewUnclear)
	}
	return spare
}

// answerWith gives the item the answer and the explanation of an entry in a key. The entry may repeat the question.
func (it *listItem) answerWith(entry *listItem) {
	text := strings.TrimLeft(strings.TrimPrefix(entry.text(), it.text()), " \t\n:=–—")
	if entry.answer != "" {
		it.setAnswer(entry.answer, entry.answerLines...)
	} else if text != "" {
		it.setAnswer(text, entry.task[len(entry.task)-1-strings.Count(text, "\n"):]...)
	}

	for _, text := range entry.row.Other[schema.Solution] {
		it.explain(text)
	}
	for _, use := range entry.uses {
		if use.role == build.ExplanationRole {
			it.uses = append(it.uses, use)
		}
	}
	it.use(build.HeadingRole, entry.heading)
}

package importer

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/message"
)

// A list is plain text as people write and publish it. It is read in five steps:
//
//  1. Each line is searched for a label or a marker (listline.go).
//  2. The lines get their roles, by the layout of the whole list (listlayout.go, listitems.go).
//  3. They are gathered into items, and a key at the end is given to the items that it answers (this file).
//  4. The answers that have no label are found, in the style that most items share (listanswers.go).
//  5. The items that this reading does not explain are marked for review (listcheck.go).
//
// Every line ends up in a row, in the title or the introduction, or in a note.

// Each line of a list is matched against many patterns, which makes a list far more costly than a table of its size.
// These limits leave room for 300 questions with four options and an answer each.
const (
	maxList      = 64 << 10 // bytes
	maxListLines = 2_000    // that are not blank; options and answers that share a line count as one each
	maxListLine  = 4_000    // characters
)

// listItem is the lines of a list that become one row.
type listItem struct {
	line     int
	ordinal  int  // its number in the list, or 0
	marked   bool // it begins with a number, a bullet or the like
	underKey bool // it is the first below the heading of a key

	task    []listLine
	options []listLine
	below   []listLine // what follows its answer or its options

	answer string
	hidden bool // the answer is a hiding place
	plural bool // its label is "Answers"
	key    int  // the line of the key that has the answer, or 0
	place  string
	row    Row // has the rest
}

// text returns the task.
func (it *listItem) text() string {
	var lines []string
	for _, l := range it.task {
		lines = append(lines, l.text)
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}

// doubt gives the item a reason for a review if the condition holds, unless it has one.
func (it *listItem) doubt(condition bool, reason string) {
	if condition {
		it.row.Review = cmp.Or(it.row.Review, reason)
	}
}

func (it *listItem) isAnswered() bool {
	return it.answer != "" || len(it.options) > 0 || it.place != ""
}

func lineName(number int) itemName { return message.New("line %d", number) }

// isList reports whether a text is a list, and not a table. Two columns without a header are both, and are read as a
// list unless only a spreadsheet would have written them so.
func (b *builder) isList(text string) bool {
	delimiter, known := findDelimiter(text, clueVocabulary)
	extension := strings.ToLower(path.Ext(b.options.Name))
	namedAsTable := extension == ".csv" || extension == ".tsv"
	if len(b.options.Columns) > 0 || (delimiter != "" && namedAsTable) {
		return false
	}

	// A word processor puts a tab after each number.
	var unmarked []string
	for line := range strings.Lines(text[:min(len(text), 8<<10)]) {
		line = strings.TrimSpace(line)
		if l := parseLine(line); l.style == bareStyle || l.style == wordStyle {
			unmarked = append(unmarked, line)
		} else if line != "" {
			unmarked = append(unmarked, l.rest)
		}
	}

	switch {
	case known > 1, excelDelimiter.MatchString(text), ankiSetting.MatchString(text):
		return false
	case delimiter == "\t" && writtenByProgram.MatchString(text):
		return false
	case known == 1: // a single word above single cells is usually the title of a list
		firstLine, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
		namesTitles := wordCount(firstLine) == 1 && parseHeader(firstLine).meaning == Title
		isHeading := !strings.Contains(firstLine, delimiter) && !namesTitles
		return isHeading || (delimiter != "\t" && !divided(unmarked, delimiter))
	case delimiter == "":
		return true
	case delimiter == "\t" || delimiter == "|":
		return !slices.ContainsFunc(unmarked, func(line string) bool {
			cells := strings.FieldsFunc(line, func(c rune) bool { return string(c) == delimiter })
			opensQuote := strings.HasPrefix(line, `"`) && strings.Count(line, `"`) == 1
			return len(cells) > 2 || opensQuote
		})
	}
	return !divided(unmarked, delimiter)
}

// divided reports whether most lines have a comma or a semicolon between cells. Verses end in one, and sentences have a
// blank after it. The commas within a link to a map, as in "Hall | geo:47.2,8.5", divide nothing.
func divided(lines []string, delimiter string) bool {
	return most(lines, func(line string) bool {
		line = strings.TrimSuffix(link.ReplaceAllString(line, "link"), delimiter)
		return strings.Count(line, delimiter) > strings.Count(line, delimiter+" ") || strings.Count(line, ";") > 1
	})
}

// convertList converts a list in plain text.
func (b *builder) convertList(text string) error {
	if len(text) > maxList {
		return fsm.Errorf(fsm.TooLarge, "the list is longer than %d KiB; split it", maxList>>10)
	}
	lines, err := splitLines(text)
	if err != nil {
		return err
	}
	if err := b.ctx.Err(); err != nil {
		return err
	}

	// In "Take a photo: the cake (no flash)", nothing is an answer.
	asksForPhoto := func(l listLine) bool { return photoWords.MatchString(l.text) && !isQuestion(l.text) }
	forPhotos := b.options.Making == Photos || (b.options.Making == "" && most(lines, asksForPhoto))
	layOutList(lines, !forPhotos)

	items, above := b.gatherItems(lines)
	items = b.applyKeys(items)
	for _, it := range items {
		it.cutPointsAndPlace(forPhotos, b.options.Making)
	}
	if forPhotos {
		takeColumnOfPoints(items)
	} else {
		spreadLastAnswer(items)
		b.takeWhereabouts(items)
		findAnswers(items)
	}

	items, above = cutIntroduction(items, above)
	b.setIntroduction(above)
	items = b.placeLinesBelow(items)
	for _, it := range items {
		it.chooseOptions()
	}
	doubtContradictedKeys(items)
	checkItems(items, b.intro)

	// "Under the bed" is no answer to type, but the place of the next sheet.
	namesPlace := func(it *listItem) bool { return placePhrase().MatchString(it.answer) }
	hidingPlaces := b.options.Making != Quiz && most(items, namesPlace)
	trueOrFalse := most(items, func(it *listItem) bool { return truthOfAnswer(it.answer) != nil })
	for _, it := range items {
		it.hidden = it.hidden || hidingPlaces
		if err := b.addListRow(it.toRow(trueOrFalse)); err != nil {
			return err
		}
	}
	return nil
}

// gatherItems returns the items of a list, and the lines above the first.
func (b *builder) gatherItems(lines []listLine) (items []*listItem, above []listLine) {
	var (
		it       *listItem
		section  Row // the round and the points that the last headings have set
		underKey bool
		early    []listLine // labels that precede their item, as a hiding place may
	)
	byOrdinal := map[int]*listItem{}
	firstItem := slices.IndexFunc(lines, func(l listLine) bool { return l.role == firstLine })
	labelsLead := firstItem > 0 && lines[firstItem-1].meaning == hidingPlace
	hasRounds := slices.ContainsFunc(lines[firstItem+1:], func(l listLine) bool { return l.role == headingLine })

	for i := 0; i < len(lines); i++ {
		l := lines[i]
		if l.role == labeledLine && l.text == "" && i+1 < len(lines) && lines[i+1].role == plainLine {
			i++
			l.text = lines[i].text
		}

		switch {
		case l.role == keyLine:
			it, underKey = nil, true
		case l.role == headingLine && (i > 0 || l.setsSection()), i == firstItem-1 && hasRounds && l.mayNameRound():
			it = nil
			section.setSection(l.text)
		case l.role == firstLine:
			it = &listItem{line: l.number, ordinal: l.ordinal, underKey: underKey, task: []listLine{l}}
			it.marked = l.style != ""
			it.doubt(l.unsure, document.ReviewUnclear)
			it.row.Points = section.Points
			for _, round := range section.Other[Round] {
				it.row.add(Round, round)
			}
			for _, label := range early {
				it.addLabeled(label)
			}
			items, byOrdinal[l.ordinal], underKey, early = append(items, it), it, false, nil
		case l.meaning == hidingPlace && labelsLead && i < len(lines)-1:
			early = append(early, l)
		case l.meaning == Answer && l.ordinal > 0 && l.style != letterStyle && byOrdinal[l.ordinal] != nil:
			byOrdinal[l.ordinal].addLabeled(l) // "Answer 3: piano" may be anywhere
		case len(items) == 0 && l.role != labeledLine:
			above = append(above, l)
		case it == nil:
			b.notes.add(lineName(l.number), "not imported, because it belongs to no clue")
		case l.role == labeledLine:
			it.addLabeled(l)
		case l.role == optionLine:
			it.options = append(it.options, l)
		case len(it.options) > 0 || (it.answer != "" && it.text() != ""):
			it.below = append(it.below, l)
		default:
			it.task = append(it.task, l)
		}
	}

	for _, l := range early {
		b.notes.add(lineName(l.number), "not imported, because it belongs to no clue")
	}
	return items, above
}

// setsSection reports whether a heading names a round or points, so that it is no title even on the first line.
func (l listLine) setsSection() bool {
	_, points := cutPoints(l.text, true)
	return points != nil || (roundHeading().MatchString(l.text) && !titleWords().MatchString(l.text))
}

func (l listLine) mayNameRound() bool {
	return l.role != labeledLine && l.isShortPhrase() && !titleWords().MatchString(l.text)
}

// setSection sets the round and the points of the items below a heading.
func (r *Row) setSection(heading string) {
	*r = Row{}
	heading, r.Points = cutPoints(heading, true)
	if heading = strings.TrimRight(heading, ":： "); heading != "" {
		r.add(Round, heading)
	}
}

func (it *listItem) addLabeled(l listLine) {
	_, place := cutPlace(l.text)
	switch {
	case strings.Trim(l.text, "_… ") == "", strings.HasPrefix(l.text, "......"): // a worksheet has room to write in
	case l.meaning == Position, l.meaning == hidingPlace && place != "":
		it.place = l.text
	case l.meaning == Points:
		_, it.row.Points = cutPoints("("+l.text+")", true)
	case l.meaning == Answer && (it.answer == "" || it.hidden), l.meaning == hidingPlace && it.answer == "":
		if it.hidden {
			it.row.add(Solution, it.answer)
		}
		it.answer, it.hidden, it.plural = l.text, l.meaning == hidingPlace, l.plural
	case l.meaning == Hint:
		it.row.add(Hint, l.text)
	default:
		// A second answer suggests that two items were read as one. A solution beside an answer explains it.
		it.doubt(l.meaning == Answer && len(it.below) > 0, document.ReviewUnclear)
		it.row.add(Solution, l.text)
	}
}

// applyKeys gives the entries of each key to the items that they answer, and returns the other items. A key is a run of
// items whose numbers begin again, or that has a heading such as "Answers".
func (b *builder) applyKeys(items []*listItem) (rest []*listItem) {
	var unanswered []itemRun // the runs that may still get a key
	for len(items) > 0 {
		// A key in two columns counts 1, 3, 2, 4.
		continues := func(n int) bool {
			ordinal := items[n].ordinal
			return ordinal == 0 || ordinal > items[n-1].ordinal || (ordinal > 1 && items[0].underKey)
		}
		n := 1
		for n < len(items) && !items[n].underKey && continues(n) {
			n++
		}
		run := newItemRun(items[:n])
		items = items[n:]

		if len(unanswered) > 0 && b.options.Making != Photos && run.isKeyOf(unanswered[0]) {
			b.applyKey(run.items, unanswered[0].items)
			unanswered = unanswered[1:]
			continue
		}

		rest = append(rest, run.items...)
		if !most(run.items, func(it *listItem) bool { return it.answer != "" }) {
			unanswered = append(unanswered, run)
		}
		for _, it := range run.items { // a key that answers nothing must not be played
			it.doubt(run.items[0].underKey && !run.asks, document.ReviewUnclear)
		}
	}
	return rest
}

// itemRun is items with rising numbers, and what tells questions from their key.
type itemRun struct {
	items []*listItem
	first string // the first task
	size  int    // the bytes of all tasks
	asks  bool   // most are questions
}

func newItemRun(items []*listItem) itemRun {
	run := itemRun{items: items, first: items[0].text()}
	run.asks = most(items, func(it *listItem) bool { return isQuestion(it.text()) || len(it.options) > 0 })
	for _, it := range items {
		run.size += len(it.text())
	}
	return run
}

// isKeyOf reports whether a run has the answers to an earlier run. Without a heading, it must be about as long, and
// have shorter items or ask nothing.
func (run itemRun) isKeyOf(questions itemRun) bool {
	n, asked := len(run.items), len(questions.items)
	sameLength := n > 1 && n >= asked-1 && n <= asked+1
	switch {
	case !sameLength && !run.items[0].underKey:
		return false
	case questions.first != "" && strings.HasPrefix(run.first, questions.first):
		return true
	}
	return !run.asks && (run.items[0].underKey || questions.asks || 2*run.size < questions.size)
}

// applyKey gives each question its entry of the key, by its number or else by its position.
func (b *builder) applyKey(key, questions []*listItem) {
	byOrdinal := map[int]*listItem{}
	for _, it := range questions {
		byOrdinal[it.ordinal] = it
	}

	fits := true
	numbered := key[0].ordinal > 0 && questions[0].ordinal > 0
	for i, entry := range key {
		it := byOrdinal[entry.ordinal]
		if !numbered {
			it = nil
			if i < len(questions) {
				it = questions[i]
			}
		}
		if it == nil || it.answer != "" {
			b.notes.add(lineName(entry.line), "not imported, because it belongs to no clue")
			fits = false
			continue
		}

		// A key may repeat the question. What follows its first line explains the answer, or ends the list.
		text := strings.TrimLeft(strings.TrimPrefix(entry.text(), it.text()), " \t\n:=–—")
		answer, explanation, _ := strings.Cut(strings.TrimPrefix(text, "- "), "\n")
		if len(entry.options) > 0 {
			answer = entry.options[0].text
		}
		it.answer, it.key = cmp.Or(entry.answer, answer), key[0].line
		for _, line := range append(entry.row.Other[Solution], explanation) {
			it.row.add(Solution, line)
		}
		it.below = append(it.below, entry.below...)
	}

	// Without numbers, one missing entry shifts all answers after it. With an entry to spare, the key may be another's.
	fits = fits && (numbered || len(key) == len(questions))
	for _, it := range questions {
		it.doubt(it.answer == "", document.ReviewNoAnswer)
		it.doubt(!fits, document.ReviewGuessedAnswer)
	}
}

// doubtContradictedKeys marks all answers from a key if one of them is none of its question's options.
func doubtContradictedKeys(items []*listItem) {
	contradicted := map[int]bool{}
	for _, it := range items {
		if it.key > 0 && len(it.options) > 0 && len(it.row.Answers) == 0 {
			contradicted[it.key] = true
		}
	}
	for _, it := range items {
		it.doubt(contradicted[it.key], document.ReviewGuessedAnswer)
	}
}

var keySeparator = regexp.MustCompile(`\s*[,;/|]\s*|\s+[–—-]\s+`)

// spreadLastAnswer handles a list in which only the last item has a label. That is a key such as "Answers: piano, comb,
// clock", and all items are in doubt unless it has an answer for each.
func spreadLastAnswer(items []*listItem) {
	hasAnswer := func(it *listItem) bool { return it.answer != "" && !it.hidden }
	if len(items) < 2 || slices.IndexFunc(items, hasAnswer) != len(items)-1 {
		return
	}

	last := items[len(items)-1]
	answers := keySeparator.Split(last.answer, len(items)+1)
	for i, it := range items {
		if len(answers) == len(items) {
			it.answer, it.key = answers[i], last.line
			it.doubt(!last.plural, document.ReviewGuessedAnswer)
		} else {
			it.doubt(last.plural, document.ReviewUnclear)
		}
	}
}

// takeColumnOfPoints reads the points of a list that was a table, as in "A red door 50".
func takeColumnOfPoints(items []*listItem) {
	hasNumber := func(it *listItem) bool {
		return it.row.Points == nil && len(it.task) == 1 && columnOfPoints().MatchString(it.task[0].text)
	}
	if len(items) < 3 || !most(items, hasNumber) {
		return
	}

	for _, it := range items {
		if hasNumber(it) {
			l := &it.task[0]
			m := columnOfPoints().FindStringSubmatchIndex(l.text)
			it.row.Points = new(int64(countOf(l.text[max(m[2], m[4]):max(m[3], m[5])])))
			l.text = l.text[:m[0]] + l.text[m[1]:]
		}
	}
}

// cutPointsAndPlace moves the points and the place of an item out of its task.
func (it *listItem) cutPointsAndPlace(forPhotos bool, making string) {
	for i := range it.task {
		l := &it.task[i]
		if rest, points := cutPoints(l.text, forPhotos); points != nil {
			l.text, l.rest, it.row.Points = rest, rest, points
		}
		if rest, place := cutPlace(l.text); place != "" && making != Quiz {
			it.doubt(it.place != "", document.ReviewUnclear)
			if it.place == "" {
				l.text, it.place = rest, place
			}
		}
	}
	it.task = slices.DeleteFunc(it.task, func(l listLine) bool { return l.text == "" })

	if rest, points := cutPoints(it.answer, false); points != nil && rest != "" {
		it.answer, it.row.Points = rest, points
	}
}

// takeWhereabouts reads "Clue 2 (under the pillow):". That is where the clue lies, and so where the clue before it
// leads.
func (b *builder) takeWhereabouts(items []*listItem) {
	where := func(it *listItem) string {
		if len(it.task) < 2 || it.task[0].style == "" {
			return ""
		}
		if text := strings.TrimRight(it.task[0].text, ": "); inBrackets.MatchString(text) {
			return strings.Trim(text, "()[]")
		}
		return ""
	}
	if !most(items, func(it *listItem) bool { return where(it) != "" && !it.isAnswered() }) {
		return
	}

	for i, it := range items {
		place := where(it)
		switch {
		case place == "":
			continue
		case i > 0 && !items[i-1].isAnswered():
			items[i-1].answer, items[i-1].hidden = place, true
		default:
			b.notes.add(lineName(it.line), "not imported: %s", quote(place))
		}
		it.task = it.task[1:]
	}
}

// cutIntroduction moves what is no clue from the start of a list without markers to the lines above its first item.
func cutIntroduction(items []*listItem, above []listLine) ([]*listItem, []listLine) {
	first := slices.IndexFunc(items, func(it *listItem) bool { return it.isAnswered() || isQuestion(it.text()) })
	if first < 0 || first > maxIntroduction || len(items[first:]) < 2 || !most(items[first:], (*listItem).isAnswered) ||
		len(items[0].task) == 0 || items[0].task[0].style != "" {
		return items, above
	}
	for _, it := range items[:first] {
		above = slices.Concat(above, it.task, it.below)
	}
	items = items[first:]

	// Without blank lines, nothing ends the introduction but that the other tasks are shorter.
	isOneLine := func(it *listItem) bool { return len(it.task) == 1 }
	if it := items[0]; len(items) > 2 && countIf(items, isOneLine) == len(items)-1 && len(it.task) > 1 {
		last := len(it.task) - 1
		if !endsWith(it.task[last-1].text, clauseEnds) && !startsInLowerCase(it.task[last].text) {
			above, it.task = append(above, it.task[:last]...), it.task[last:]
			it.doubt(true, document.ReviewUnclear)
		}
	}
	return items, above
}

// setIntroduction makes the lines above the first item the hunt's title and introduction.
func (b *builder) setIntroduction(lines []listLine) {
	if len(lines) > 0 && wordCount(lines[0].text) <= maxTitleWords && !endsWith(lines[0].text, "."+clauseEnds) {
		b.doc.Title = strings.TrimRight(lines[0].text, ":： ")
		b.notes.add(lineName(lines[0].number), "became the title of the hunt")
		lines = lines[1:]
	}

	var intro strings.Builder
	for _, l := range lines {
		intro.WriteString(strings.Repeat("\n", min(l.gap, 1)+1) + l.text)
		b.notes.add(lineName(l.number), "became the introduction, which teams read before their first clue")
	}
	b.intro = strings.TrimSpace(intro.String())
}

// placeLinesBelow decides what the lines between the end of one item and the start of the next are.
func (b *builder) placeLinesBelow(items []*listItem) (all []*listItem) {
	explained := most(items, func(it *listItem) bool { return len(it.below) > 0 })
	var directions []listLine
	for i, it := range items {
		it.takeUnlabeledOptions()

		// On a walk, the way to the next question follows this one.
		way := slices.IndexFunc(it.task, func(l listLine) bool { return direction().MatchString(l.text) })
		if way > 0 && it.task[way].gap > 0 && i < len(items)-1 {
			it.task, it.below = it.task[:way], slices.Concat(it.task[way:], it.below)
		}
		it.task, directions = slices.Concat(directions, it.task), nil
		all = append(all, it)

		for _, l := range it.below {
			isLast := i == len(items)-1
			switch stray := all[len(all)-1]; {
			case stray != it:
				stray.task = append(stray.task, l)
			case !isLast && (b.options.Making == Walk || direction().MatchString(l.text) || directions != nil):
				directions = append(directions, l)
			case endsWith(l.text, questionMarks), isLast && l.gap > 0 && !explained:
				stray = &listItem{line: l.number, task: []listLine{l}}
				stray.doubt(true, document.ReviewUnclear)
				all = append(all, stray)
			default:
				it.row.add(Solution, l.text)
				b.notes.add(lineName(l.number), "became the solution of the clue above it, which teams read afterward")
			}
		}
	}
	return all
}

// takeUnlabeledOptions handles options that have no letters, and an answer below the options that has no label.
func (it *listItem) takeUnlabeledOptions() {
	question := slices.IndexFunc(it.task, func(l listLine) bool { return isQuestion(l.text) })
	if lines := it.task[question+1:]; len(it.options) == 0 && question >= 0 && len(lines) > 1 {
		isAnswer := func(l listLine) bool {
			return strings.EqualFold(l.withoutBullet(), it.answer) || l.isMarkedRight()
		}
		if countIf(lines, isAnswer) == 1 {
			it.task, it.options = it.task[:question+1], lines
			for i, l := range lines {
				lines[i].text = l.withoutBullet()
			}
		}
	}

	if len(it.options) == 0 || it.answer != "" {
		return
	}
	var texts []string
	for _, l := range it.options {
		texts = append(texts, l.text)
	}

	// The answer may also repeat its option as the last one, or follow the last option in parentheses.
	last := &it.options[len(it.options)-1]
	if n := len(texts) - 1; n > 1 && slices.Contains(texts[:n], last.text) {
		it.answer, it.options = last.text, it.options[:n]
	} else if len(it.below) > 0 {
		if right, _ := rightOptions(it.below[0].text, texts); right != nil {
			it.answer, it.below = it.below[0].text, it.below[1:]
		}
	} else if text, key := cutBrackets(last.text); countOf(key) > 0 && countOf(key) <= len(texts) {
		last.text, it.answer = text, key
	}
}

// toRow returns the item's row. trueOrFalse says that the list consists of statements, so that "F" means false.
func (it *listItem) toRow(trueOrFalse bool) Row {
	r := &it.row
	r.Line = it.line
	r.Task = it.text()

	_, isPlace := findPlace(it.answer)
	switch truth := truthOfAnswer(it.answer); {
	case len(it.options) > 0: // the row has them already
	case it.answer == "" && it.place != "":
		r.Answers, it.place = []string{it.place}, ""
	case it.answer == "":
	case isPlace:
		r.Answers = []string{it.answer}
	case it.hidden:
		r.Kind, r.Answers = "code", []string{strings.TrimSuffix(it.answer, ".")}
	case truth != nil && (trueOrFalse || len(it.answer) > 1):
		r.Options, r.Answers = truth.options, []string{truth.right}
		if truth.rest != "" {
			r.add(Solution, it.answer)
		}
	default:
		it.setAnswers(r)
	}

	if it.place != "" {
		r.add(Position, it.place)
	}
	if solution := strings.TrimSpace(strings.Join(r.Other[Solution], "\n")); solution != "" {
		r.Other[Solution] = []string{solution}
	}
	it.doubt(r.Task == "" && !isPlace && it.answer != "", document.ReviewUnclear)
	return *r
}

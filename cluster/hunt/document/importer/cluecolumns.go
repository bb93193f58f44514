package importer

import (
	"math"
	"path"
	"regexp"
	"slices"
	"strings"

	"cairn/cluster/hunt/document/geo"
)

// This file decides what the columns of a table of clues mean.
//
// A header alone cannot tell: "Answer 1" to "Answer 4" are four accepted answers in one table, and the options of a
// quiz in the next. Accepting a wrong option spoils a hunt without anyone noticing, whereas a missing answer is
// reported. So a column becomes an Answer only if the other columns and the rows leave no doubt, or else as a guess
// that marks its clues for review.

var clueVocabulary = vocabulary{parse: parseHeader, detect: func(d *detector) {
	d.checkNames()
	d.findByForm()
	d.findPrompt()
	d.findOptions()
	d.settleNames()
	d.findAnswer()
	d.findRound()
	d.doubtFurtherKeys()
	d.doubtReversal()
}}

// detectColumns returns a column for each property of a feature. One value shows too little, so only names count.
func detectColumns(names []string, rows []row) []Column {
	d := newDetector(vocabulary{parse: parseHeader}, names, rows)
	d.set(d.with(unknown, someLevel, TimeLimit), Ignore)
	d.settleClue()
	d.settleNames()
	return d.columns
}

// checkNames takes back the meanings of names that the content contradicts.
func (d *detector) checkNames() {
	// "Question" or "Clue" may head the numbers of the rows.
	d.set(d.where(d.with(Prompt, someClue), content.countsRows), Ignore)

	// "Location" may have words: the names of places on a map, or hiding places such as "under the bed".
	inWords := func(c content) bool { return !c.isEmpty() && c.share(isPlace) == 0 && !c.most(hasDigit) }
	switch places := d.where(d.with(Position), inWords); {
	case !d.has(Lat, X, WKT):
		d.set(places, somePlace)
	case !d.has(Title):
		d.set(firstOf(places), Title)
	default:
		d.set(places, unused)
	}

	// "Difficulty" has points in the style of Jeopardy, and otherwise 1 to 3 or words.
	if !d.has(Points) {
		d.set(firstOf(d.where(d.with(someLevel), mostly(isMultipleOf(10)))), Points)
	}
	d.set(d.with(someLevel), Ignore)

	// "Key" identifies a row, but after a question it is the answer.
	for _, i := range d.with(ID) {
		followsPrompt := d.has(Prompt) && i > d.with(Prompt)[0]
		if followsPrompt && strings.EqualFold(strings.TrimSpace(d.names[i]), "key") && !d.has(someAnswer, Answer) {
			d.set([]int{i}, unknown)
		}
	}

	for _, i := range d.with(TimeLimit) {
		name := strings.ToLower(d.names[i])
		inMinutes := strings.Contains(name, "min") && !strings.Contains(name, "se")
		if inMinutes || !d.content(i).most(func(cell string) bool { return seconds(cell) > 0 }) {
			d.set([]int{i}, unused)
		}
	}
}

// findByForm recognizes the unknown columns whose cells have a form of their own.
func (d *detector) findByForm() {
	// Blooket's template marks the questions without options in a column that has no name.
	namesKind := func(cell string) bool {
		_, known := questionTypes[strings.Join(words(cell), "")]
		return known
	}
	if !d.has(Kind) && d.hasHeader {
		d.set(firstOf(d.where(d.with(unknown), mostly(namesKind))), Kind)
	}

	// A map's export has further columns of these forms, which its header names as something else.
	if d.namesSomething() {
		return
	}
	d.set(firstOf(d.where(d.with(unknown), mostly(isPicture))), Picture)
	if degrees := d.where(d.with(unknown), mostly(decimalDegrees.MatchString)); len(degrees) == 2 {
		d.guess(degrees[:1], Lat)
		d.guess(degrees[1:], Lon)
	}
	d.set(firstOf(d.where(d.with(unknown), mostly(isPlace))), Position)
	d.set(d.where(firstOf(d.with(unknown)), content.countsRows), Ignore)

	// "Clue 1", "Clue 2" and so on are titles.
	isNumbered := func(cell string) bool {
		h := parseHeader(cell)
		return hasDigit(cell) && slices.Contains([]Meaning{Prompt, someClue, Title}, h.meaning) && len(words(cell)) == 2
	}
	d.set(firstOf(d.where(d.with(unknown), mostly(isNumbered))), Title)
}

// namesSomething reports whether the header has a known name. Its other names are then in a known language too, and
// likely mean something that a hunt has no use for.
func (d *detector) namesSomething() bool {
	return slices.ContainsFunc(d.headers, func(h header) bool { return h.meaning != unknown && h.meaning != unused })
}

var decimalDegrees = regexp.MustCompile(`^-?1?\d?\d[.,]\d{4,}$`)

func hasDigit(cell string) bool { return strings.ContainsAny(cell, "0123456789") }

func isPicture(cell string) bool {
	return slices.Contains([]string{".jpg", ".jpeg", ".png", ".gif", ".webp"}, strings.ToLower(path.Ext(cell)))
}

// isPlace reports whether a cell is a position or a link to a map. Two small numbers, as in "1, 3", are neither.
func isPlace(cell string) bool {
	if isAddress(cell) {
		return strings.Contains(cell, "map")
	}
	_, err := geo.Parse(cell, nil)
	return err == nil && len(cell) > 10
}

func isMultipleOf(step float64) func(cell string) bool {
	return func(cell string) bool {
		n, ok := number(cell)
		return ok && n > 0 && n <= 1000 && math.Mod(n, step) == 0
	}
}

// settleClue decides whether "Clue" is the prompt or a title beside it.
func (d *detector) settleClue() {
	if !d.has(Title) && d.has(Prompt) {
		d.set(d.with(someClue), Title)
	}
	d.set(d.with(someClue), Prompt)
}

// findPrompt finds the column of the tasks, if no name is that of a prompt.
func (d *detector) findPrompt() {
	d.settleClue()
	if d.has(Prompt) {
		return
	}

	// Riddles are often headed "Hint", as in "Hinweis" and "Pista", or by a longer name, such as "Quiz question".
	asks := func(c content) bool { return c.isDense() && c.share(isAsking) >= 0.5 }
	mentioning := d.where(d.mentioning(headerMeanings, Prompt, someClue), content.hasWords)
	switch asking := d.where(d.with(unknown), asks); {
	case len(mentioning) > 0:
		d.set(mentioning[:1], Prompt)
	case len(asking) > 0:
		d.set(asking[:1], Prompt)
	case d.has(Title):
	case d.forMerge && d.has(ID):
		// The hunt has its tasks, so a sheet may have only ids and hints. Beside answers, those may still be riddles.
		if d.has(Answer, someAnswer) {
			d.guess(firstOf(d.with(Hint)), Prompt)
		}
	case d.has(Hint):
		d.set(d.with(Hint)[:1], Prompt)
	default:
		d.guessPrompt()
	}
}

// guessPrompt takes the column with the most text for the tasks.
func (d *detector) guessPrompt() {
	size := func(i int) int { return d.content(i).length() * len(d.content(i).cells) }
	candidates := d.where(d.with(unknown), content.isDense)
	if len(candidates) == 0 {
		return
	}
	slices.SortStableFunc(candidates, func(i, j int) int { return size(j) - size(i) })

	texts := d.where(slices.Sorted(slices.Values(candidates)), content.hasWords)
	standsOut := len(candidates) == 1 || size(candidates[0]) >= 2*size(candidates[1])
	switch hasSentences := d.content(candidates[0]).share(isSentence) >= 0.5; {
	case standsOut && hasSentences:
		d.set(candidates[:1], Prompt)
	case hasSentences:
		d.guess(candidates[:1], Prompt)
	case d.has(Position, Lat, X, WKT) && d.namesSomething(): // a place needs no task
	case len(texts) == 1 && d.namesSomething(): // such as things to find, beside their points
		d.set(texts, Prompt)
	default: // pairs of words, as on flash cards, are asked from left to right
		d.guess(firstOf(slices.Concat(texts, []int{slices.Min(candidates)})), Prompt)
	}
}

// namedOptions returns the columns whose names are those of options. certain is false for "Answer 1" and "Answer 2".
func (d *detector) namedOptions() (options []int, certain bool) {
	if d.has(Option) {
		return d.with(Option), true
	}
	numbered := slices.DeleteFunc(d.with(someAnswer), func(i int) bool { return d.headers[i].ordinal == 0 })
	if len(numbered) < 2 { // beside a key, "Answers" may have all options in one cell
		isList := func(cell string) bool { return len(splitList(cell)) > 1 }
		if lists := d.where(d.with(someAnswer), mostly(isList)); len(lists) == 1 && d.has(correctAnswer, correctMark) {
			return lists, false
		}
		return nil, false
	}

	// The first may be called "Answer 0", or just "Answer" before "Answer 2".
	before := numbered[0] - 1
	if slices.Contains(d.with(someAnswer), before) && d.has(correctAnswer, correctMark, RightOption) &&
		(d.headers[numbered[0]].ordinal == 2 || hasDigit(d.names[before])) {
		numbered = slices.Insert(numbered, 0, before)
	}
	return numbered, false
}

// namedKeys returns the columns whose names suggest that they say which option is right, the likeliest kind first.
func (d *detector) namedKeys() [][]int {
	plain := slices.DeleteFunc(d.with(someAnswer), func(i int) bool { return d.headers[i].ordinal > 0 })
	chosen := slices.DeleteFunc(d.with(Answer), func(i int) bool { return !d.chosen[i] })
	return [][]int{d.with(RightOption), chosen, d.with(correctAnswer, correctMark), plain, d.with(someSolution)}
}

// findQuiz returns the columns of a quiz's options, and the key: the column that says which one is right.
// The key is -1 if no name is that of a key, or several are.
func (d *detector) findQuiz() (options []int, key int) {
	options, certain := d.namedOptions()
	for _, keys := range d.namedKeys() {
		if len(keys) == 0 {
			continue
		}
		if len(keys) > 1 || len(options) == 0 {
			break
		}

		// Numbered answers are options only if the key refers to them in most rows.
		if v := count(d.rows, options, keys[0]); certain || 2*max(v.byPosition, v.byText) >= v.rows {
			return options, keys[0]
		}
		break
	}
	return nil, -1
}

// findOptions recognizes a quiz whose names do not show it: some columns are options if another refers to them.
func (d *detector) findOptions() {
	named, _ := d.namedOptions()
	if d.has(WrongOption) || d.findDistractors(named) {
		return
	}
	if _, key := d.findQuiz(); key >= 0 {
		return
	}

	if marks := d.findMarks(named); marks != nil {
		d.set(named, Option)
		d.set(marks, RightOption)
		return
	}

	if !d.findKey(named) {
		d.findMarkedOptions(named)
		d.findOptionsWithoutKey(named)
	}
}

// findDistractors recognizes options that are all wrong, beside an answer that is never among them.
func (d *detector) findDistractors(options []int) bool {
	keys := slices.Concat(d.namedKeys()...)
	if len(keys) == 0 {
		return false
	}
	if options == nil { // their names may be missing, or unknown but numbered, as in "Decoy 1"
		options = slices.DeleteFunc(d.optionsBeside(keys[0]), func(i int) bool {
			return isFilled(d.names[i]) && d.headers[i].ordinal == 0
		})
	}
	if len(options) < 2 || slices.Contains(options, keys[0]) || d.chosen[keys[0]] {
		return false
	}

	// With fewer or sparser columns, they may be other spellings. With more, the key was not understood.
	v := count(d.sample, options, keys[0])
	dense := d.where(options, content.isDense)
	fits := len(dense) == 3 || (len(dense) == 2 && keys[0] < options[0])
	if !fits || v.rows == 0 || v.byText > 0 || 4*v.byPosition > v.rows || d.content(keys[0]).most(isBare) {
		return false
	}
	d.set(keys[:1], Answer)

	// A key in a notation of its own, such as "II", would repeat.
	if d.has(Option) && d.content(keys[0]).distinct() > maxLetterOptions {
		d.set(options, WrongOption)
	} else {
		d.guess(options, WrongOption)
	}
	return true
}

// findKey looks for a column that refers to the named options or, if there are none, to the columns after the prompt.
func (d *detector) findKey(named []int) bool {
	// A number from 1 to 4 may also be a difficulty, so it is the last resort, above all before the prompt.
	var others, numeric, leading []int
	for _, i := range d.where(d.with(unknown, ID), content.isDense) {
		switch c := d.content(i); {
		case !c.most(isNumber):
			others = append(others, i)
		case d.has(Prompt) && i > d.with(Prompt)[0]:
			numeric = append(numeric, i)
		case !c.countsRows():
			leading = append(leading, i)
		}
	}
	numeric = append(numeric, leading...)

	for _, key := range slices.Concat(slices.Concat(d.namedKeys()...), others, numeric) {
		options := named
		if options == nil {
			options = d.optionsBeside(key)
		}
		v := count(d.sample, options, key)
		isOptionItself := v.byText == 0 && d.content(key).most(labeledKey.MatchString) // as in "A) Rome"
		if v.rows == 0 || 10*max(v.byPosition, v.byText) < 9*v.rows || isOptionItself {
			continue
		}

		onlyNumbers := slices.Contains(numeric, key) && v.byPosition > v.byText
		coversOptions := len(options) > 2 && d.content(key).distinct() >= len(options)
		mentioning := d.mentioning(headerMeanings, someAnswer, correctAnswer, correctMark, someSolution)
		d.set(options, Option)
		switch {
		case d.columns[key].Meaning == RightOption:
		case onlyNumbers && !slices.Contains(mentioning, key) && (d.namesSomething() || !coversOptions):
			d.guess([]int{key}, correctAnswer)
		default:
			d.set([]int{key}, correctAnswer)
		}

		// What stands directly before the options, and is longer than they are, is the question.
		if before := options[0] - 1; slices.Contains(d.with(Prompt), before) &&
			d.content(before).length() > d.content(options[0]).length() && !d.content(before).repeats() {
			d.columns[before].Unsure = false
		}
		return true
	}
	return false
}

// findMarkedOptions recognizes options of which the right one is marked in its own cell, as in "*Paris".
func (d *detector) findMarkedOptions(options []int) {
	if options == nil {
		options = d.optionsBeside(-1)
	}

	// Rows with one answer to type may stand between the choices.
	choices, marked := 0, 0
	for _, r := range d.sample {
		texts := slices.DeleteFunc(splitOptions(r.pick(options)), func(s string) bool { return s == "" })
		if len(texts) < 2 {
			continue
		}
		choices++
		if _, right := cutMarks(texts); right != nil {
			marked++
		}
	}
	if 2*marked > choices {
		d.set(options, Option)
	}
}

// findOptionsWithoutKey recognizes a quiz that shows its right options only by their formatting, if at all. Either its
// columns are named "A", "B" and so on, or the bold cell is in different columns from row to row.
func (d *detector) findOptionsWithoutKey(named []int) {
	if !d.has(Prompt) || d.has(Option) || len(slices.Concat(d.namedKeys()...)) > 0 {
		return
	}
	options := named
	if options == nil {
		options = d.optionsBeside(-1)
	}

	bold := content{rows: len(d.sample)}
	for _, r := range d.rows[:len(d.sample)] {
		if key := r.boldOptions(options); key != "" {
			bold.cells = append(bold.cells, key)
		}
	}
	boldVaries := bold.isDense() && bold.distinct() > 1

	lettered := slices.DeleteFunc(d.where(named, content.isDense), func(i int) bool { return !isBare(d.names[i]) })
	if boldVaries || len(lettered) > 1 {
		d.set(options, Option)
	}
}

// findMarks returns a column for each option that says whether it is right, such as "Correct 1" and "Correct 2", or
// "Points A" and "Points B".
func (d *detector) findMarks(options []int) []int {
	isMark := func(cell string) bool {
		_, known := truthOf(cell)
		return known
	}
	isRight := func(cell string) bool {
		right, _ := truthOf(cell)
		return right
	}
	hasWrong := func(c content) bool { return len(c.cells) < c.rows || c.share(isRight) < 1 }

	for _, meaning := range []Meaning{correctMark, correctAnswer, RightOption, Points, unknown} {
		marks := d.where(d.with(meaning), func(c content) bool { return c.isEmpty() || c.most(isMark) })
		if meaning == unknown { // such as "Result 1"
			marks = slices.DeleteFunc(marks, func(i int) bool { return d.headers[i].ordinal == 0 })
		}
		if len(marks) > 1 && len(marks) == len(options) && len(d.where(marks, hasWrong)) > 0 {
			return marks
		}
	}
	return nil
}

// optionsBeside returns the similar columns that follow the prompt, if there are several. The key may come before them.
func (d *detector) optionsBeside(key int) (options []int) {
	if !d.has(Prompt) {
		return nil
	}

	for i := d.with(Prompt)[0] + 1; i < len(d.columns) && len(options) < maxLetterOptions; i++ {
		free := i != key && slices.Contains([]Meaning{unknown, someAnswer}, d.columns[i].Meaning)
		if free && (options == nil || resemble(d.content(options[0]), d.content(i))) {
			options = append(options, i)
		} else if options != nil {
			break
		}
	}
	if len(options) < 2 {
		return nil
	}
	return options
}

// resemble reports whether two columns may both hold options. An explanation is much longer than the options before
// it, a topic repeats, and a key or a time limit is always a number.
func resemble(first, other content) bool {
	const slack = 4 // characters, by which short texts differ
	similarLength := other.length() <= 2*first.length()+slack && first.length() <= 3*other.length()+slack
	onlyOtherRepeats := other.repeats() && 4*first.distinct() > 3*len(first.cells)
	onlyOtherCounts := other.share(isNumber) == 1 && first.share(isNumber) < 0.5 && other.isDense()
	hasMarks := other.share(rightMark.MatchString) > 0
	return (similarLength || hasMarks) && !onlyOtherRepeats && !onlyOtherCounts
}

// settleNames replaces the preliminary meanings of names.
func (d *detector) settleNames() {
	if options, key := d.findQuiz(); key >= 0 {
		d.readAsQuiz(options, key)
	} else if marks := d.with(RightOption); len(marks) < 2 || len(marks) != len(d.with(Option)) {
		d.readAsList()
	}

	// In a quiz, a code is more likely to identify the question than to be printed on a sheet.
	if d.has(Option, WrongOption) {
		d.doubt(d.with(Code))
	}
	d.doubt(d.with(someAnswer, correctAnswer, correctMark))
	d.set(d.with(someSolution, somePlace), Solution)
	d.set(d.with(unused), Ignore)
}

// votes counts the ways in which the key of a quiz can be read.
type votes struct {
	rows       int // that have options and a key
	byPosition int // in which the key is the number or the letter of an option
	byText     int // in which it is the text of one
	conflicts  int // in which it is both, for different options
}

func count(rows []row, options []int, key int) (v votes) {
	fromZero := countsFromZero(rows, options, key)
	for _, r := range rows {
		texts := splitOptions(r.pick(options))
		if r.cell(key) == "" || !slices.ContainsFunc(texts, isFilled) {
			continue
		}

		v.rows++
		atPosition := optionsAt(r.cell(key), texts, fromZero)
		withText := optionsWithText(r.cell(key), texts)
		if atPosition != nil {
			v.byPosition++
		}
		if withText != nil {
			v.byText++
		}
		if atPosition != nil && withText != nil && !slices.Equal(atPosition, withText) {
			v.conflicts++
		}
	}
	return v
}

// readAsQuiz decides how the key is read. Among the options 3, 4, 5 and 6, the key 4 may mean the second or the last.
// A table is consistent, so the reading that fits more rows applies to all.
func (d *detector) readAsQuiz(options []int, key int) {
	d.set(options, Option)
	v := count(d.rows, options, key)

	// The templates of Kahoot, Blooket and Quizizz always have numbers.
	isTemplate := d.has(TimeLimit)
	switch {
	case d.columns[key].Meaning == RightOption:
	case v.byText > v.byPosition:
		d.set([]int{key}, Answer)
	case v.byPosition == 0 && v.rows > 0, v.byPosition == v.byText && v.conflicts > 0 && !isTemplate:
		d.doubt([]int{key})
	default:
		d.set([]int{key}, RightOption)
	}
}

// readAsList decides which columns are answers in a table without a key.
func (d *detector) readAsList() {
	// Without a key, nothing suggests that a column named "B" has answers. But "A" alone goes with "Q".
	alone := len(d.with(someAnswer)) == 1
	for _, i := range d.with(someAnswer) {
		if isBare(d.names[i]) && !(alone && strings.EqualFold(d.names[i], "A")) {
			d.set([]int{i}, Ignore)
		}
	}

	if d.has(WrongOption) {
		d.set(d.with(correctMark), correctAnswer)
	}

	// These columns show a quiz whose layout was not understood.
	some := d.with(someAnswer)
	numberedFromOne := len(some) > 1 && d.headers[some[0]].ordinal == 1 && d.has(correctAnswer)
	if d.has(Option, RightOption, correctMark) || numberedFromOne {
		d.doubt(d.with(RightOption))
		return
	}

	// That the organizer has chosen "Answer 1" as the answer says nothing about "Answer 2".
	for i, h := range d.headers {
		if d.chosen[i] && h.meaning == someAnswer {
			d.doubt(some)
		}
	}

	candidates := d.with(someAnswer, correctAnswer)
	switch {
	case len(some) == len(candidates) && len(d.where(some, content.isDense)) > 2 && !d.has(Answer) && d.hasHeader:
		// Few people list three spellings of every answer. A quiz without a key usually has the right option first.
		d.guess(some[:1], Answer)
		d.guess(some[1:], WrongOption)
	case len(candidates) == 0 && !d.has(Answer) && d.has(someSolution):
		d.set(d.with(someSolution)[:1], Answer)
	case len(candidates) == 0 && !d.has(Answer): // a riddle asks for its hiding place, but a mission only happens there
		d.guess(firstOf(d.with(somePlace)), Answer)
	case len(candidates) == 1, len(candidates) == 2 && d.secondIsRare(candidates[0], candidates[1]):
		d.set(candidates, Answer)
	case len(d.with(correctAnswer)) == 1, len(some) == 0:
		d.set(d.with(correctAnswer), Answer)
	}
}

// secondIsRare reports whether most rows with an answer have only one. The other column then has further spellings,
// because every row of a quiz needs two options.
func (d *detector) secondIsRare(first, second int) bool {
	one, both := 0, 0
	for _, r := range d.rows {
		if r.cell(first) != "" && r.cell(second) != "" {
			both++
		} else if r.cell(first) != "" {
			one++
		}
	}
	return one > 2*both
}

// findAnswer looks among the unknown columns, if no other says how a clue is solved.
func (d *detector) findAnswer() {
	leftOut := slices.ContainsFunc(d.columns, func(c Column) bool { return c.Unsure && c.Meaning == Ignore })
	if leftOut || d.has(Answer, RightOption, Option) || !d.has(Prompt) {
		return
	}

	prompt := d.with(Prompt)[0]
	asks := d.content(prompt).share(isAsking) >= 0.5
	after := d.answerCandidates(prompt)

	switch mentioning := d.mentioning(headerMeanings, someAnswer, correctAnswer, someSolution); {
	case len(mentioning) == 1:
		d.set(mentioning, Answer)
		return
	case !d.namesSomething():
	case len(mentioning) == 0 && asks && !d.has(Position, Lat, Code, Kind): // questions have answers, under any name
		d.guess(firstOf(d.where(after, content.isDense)), Answer)
		return
	default:
		d.doubt(mentioning)
		return
	}

	// Round numbers are points, unless they answer a question and nothing else does.
	points := d.where(after, func(c content) bool { return c.isDense() && c.share(isMultipleOf(5)) == 1 })
	switch {
	case d.has(Points) || len(points) == 0:
	case !asks:
		d.set(points[:1], Points)
	case points[0] != after[0]:
		d.guess(points[:1], Points)
	}

	after = d.answerCandidates(prompt)
	switch options := d.optionsBeside(-1); {
	case len(options) > 2 && d.content(options[2]).isDense(): // as in readAsList
		d.guess(options[:1], Answer)
		d.guess(options[1:], WrongOption)
	case len(after) == 1 && !d.has(Position, Lat):
		d.set(after, Answer)
	case len(after) > 0:
		d.guess(after[:1], Answer)
		d.doubt(after[1:])
	case !d.has(Position, Lat): // a glossary has the term before its definition
		terms := d.where(d.with(unknown), func(c content) bool { return c.hasWords() && !c.repeats() })
		d.guess(firstOf(terms), Answer)
	}
}

// answerCandidates returns the unknown columns after the prompt. Those that repeat, as topics and levels do, come last.
func (d *detector) answerCandidates(prompt int) []int {
	after := slices.DeleteFunc(d.with(unknown), func(i int) bool { return i < prompt })
	isLabel := func(c content) bool { return c.repeats() && !c.most(isTruth) }
	return slices.Concat(d.where(after, func(c content) bool { return !isLabel(c) }), d.where(after, isLabel))
}

// isTruth reports whether a cell is a word such as "true" or "no".
func isTruth(cell string) bool {
	_, known := truthOf(cell)
	return known && !isNumber(cell)
}

// doubtFurtherKeys asks about the unnamed columns after the key, in which Socrative lists further right options.
func (d *detector) doubtFurtherKeys() {
	for _, key := range d.with(RightOption) {
		for i := key + 1; i < len(d.columns) && d.columns[i].Meaning == unknown && !isFilled(d.names[i]); i++ {
			if c := d.content(i); c.share(isBare) == 1 && c.hasWords() == d.content(key).hasWords() {
				d.doubt([]int{i})
			}
		}
	}
}

// doubtReversal asks about answers that come before their questions and are longer. In Jeopardy, those are the tasks.
func (d *detector) doubtReversal() {
	for _, prompt := range firstOf(d.with(Prompt)) {
		isLonger := func(c content) bool { return c.most(isSentence) && c.length() > d.content(prompt).length() }
		if answers := d.where(firstOf(d.with(Answer)), isLonger); len(answers) > 0 && answers[0] < prompt {
			d.guess(answers, Answer)
		}
	}
}

// findRound recognizes topics in a table without known names, and asks about the other columns.
func (d *detector) findRound() {
	if d.namesSomething() {
		return
	}

	if !d.has(Round) {
		isTopic := func(c content) bool {
			return c.isDense() && c.repeats() && c.length() > 2 && c.hasWords() && c.isGrouped()
		}
		d.set(firstOf(d.where(d.with(unknown), isTopic)), Round)
	}
	d.doubt(d.where(d.with(unknown), content.hasWords))
}

// isGrouped reports whether equal cells follow each other.
func (c content) isGrouped() bool { return len(slices.Compact(slices.Clone(c.cells))) == c.distinct() }

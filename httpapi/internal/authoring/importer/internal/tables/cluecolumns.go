package tables

import (
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// This file decides what the columns of a table of clues mean.
//
// A header alone cannot tell: "Answer 1" to "Answer 4" are four accepted answers in one table, and the options of a
// quiz in the next. Accepting a wrong option spoils a hunt without anyone noticing, whereas a missing answer is
// reported. So a column becomes an Answer only if the other columns and the rows leave no doubt.

// ClueVocabulary is what the columns of a table of clues can mean.
var ClueVocabulary = Vocabulary{Parse: schema.ParseHeader, Detect: func(d *Layout) {
	d.readWithoutHeader()
	d.checkNames()
	d.settleClue()
	d.settleKeys()
	d.settleOptions()
	d.settleNames()
	d.leaveOutExtras()
}}

// detectColumns returns the layout of the properties of a feature. One value shows too little, so only names count.
func detectColumns(names []string, rows []Row) *Layout {
	d := newLayout(Vocabulary{Parse: schema.ParseHeader}, names, rows)
	d.Set(d.With(schema.SomeLevel, schema.TimeLimit), schema.Ignore)
	d.settleClue()
	d.settleNames()
	d.Set(d.With(Unknown), schema.Ignore)
	return d
}

// checkNames takes back the meanings of names that the content contradicts.
func (d *Layout) checkNames() {
	// "Question" or "Clue" may head the numbers of the rows.
	d.Set(d.Where(d.With(schema.Prompt, schema.SomeClue), Content.CountsRows), schema.Ignore)

	// "Location" may have the names of places on a map, or hiding places such as "under the bed".
	isPosition := func(cell string) bool { return decode.HasDigit(cell) || build.Link.MatchString(cell) }
	d.Set(d.Where(d.With(schema.Position), func(c Content) bool { return c.Share(isPosition) < 0.5 }), Unknown)

	// "Difficulty" has points in the style of Jeopardy, and otherwise 1 to 3 or words.
	if !d.Has(schema.Points) {
		d.Set(FirstOf(d.Where(d.With(schema.SomeLevel),
			Mostly(func(cell string) bool { return decode.Digits(cell) >= 10 }))), schema.Points)
	}
	d.Set(d.With(schema.SomeLevel), schema.Ignore)

	// "Key" identifies a row, but it may be the answer, and beside options it is.
	for _, i := range d.With(schema.ID) {
		switch options, _ := d.namedOptions(); {
		case !strings.EqualFold(d.Columns[i].Header, "key") || !d.Has(schema.Prompt):
		case len(options) > 1 && len(slices.Concat(d.namedKeys()...)) == 0:
			d.Set([]int{i}, schema.CorrectAnswer)
		case i > d.With(schema.Prompt)[0]:
			d.Doubt([]int{i})
		}
	}

	// Beside "Question", "Description" may explain the answer, and so give it away.
	if asking := d.Where(d.With(schema.Prompt), asks); len(asking) == 1 && !slices.Contains(d.Chosen, true) {
		d.Set(d.With(schema.Prompt), schema.Ignore)
		d.Set(asking, schema.Prompt)
	}
	d.KeepOne(schema.Prompt)

	if asking := d.Where(d.With(Unknown), asks); d.HasHeader && len(asking) == 1 &&
		!d.Has(schema.Prompt, schema.SomeClue) {
		d.Set(asking, schema.Prompt)
	}

	// Riddles are often headed "Hint", as in "Hinweis" and "Pista".
	if !d.Has(schema.Prompt, schema.SomeClue, schema.Title, schema.ID) {
		d.Set(FirstOf(d.With(schema.Hint)), schema.Prompt)
	}

	for _, i := range d.With(schema.TimeLimit) {
		name := strings.ToLower(d.Names[i])
		inMinutes := strings.Contains(name, "min") && !strings.Contains(name, "se")
		if inMinutes || !d.Content(i).most(func(cell string) bool { return build.Seconds(cell) > 0 }) {
			d.Set([]int{i}, schema.Unused)
		}
	}

	// "Type" may be a topic. Blooket's template marks the questions without options in a column that has no name.
	for _, i := range d.Where(d.With(Unknown), Mostly(isQuestionType)) {
		if name := strings.ToLower(d.Names[i]); strings.Contains(name, "typ") || d.Has(schema.TimeLimit) {
			d.Set([]int{i}, schema.Kind)
		}
	}
}

func isQuestionType(cell string) bool {
	_, known := build.ParseQuestionType(cell)
	return known
}

// settleKeys reduces the columns that may say which option is right to one, where the rows allow that.
func (d *Layout) settleKeys() {
	// In Moodle's table, "Answer 1" has the letter of one of the options "A" to "D".
	named := slices.DeleteFunc(d.With(schema.SomeAnswer), func(i int) bool { return schema.IsBare(d.Names[i]) })
	bare := slices.DeleteFunc(d.With(schema.SomeAnswer), func(i int) bool { return slices.Contains(named, i) })
	if len(bare) > 1 {
		d.Set(d.Where(named, Content.isEmpty), schema.Ignore)
		d.Set(d.Where(named, Mostly(schema.IsBare)), schema.CorrectAnswer)
	}

	// One column may have the letter of the right option, and another its text.
	options, _ := d.namedOptions()
	keys := slices.Concat(d.namedKeys()...)
	keys = slices.DeleteFunc(keys, func(i int) bool { return slices.Contains(options, i) })
	if len(options) < 2 || len(keys) != 2 {
		return
	}
	options = d.byLabel(options)
	for n, text := range keys {
		differs := func(r Row) bool {
			texts := build.SplitOptions(r.Pick(options))
			right := build.OptionsWithText(r.Cell(text), texts)
			return right == nil || !slices.Equal(right, build.OptionsAt(r.Cell(keys[1-n]), texts, false))
		}
		if !slices.ContainsFunc(d.Rows, differs) {
			d.Set([]int{text}, schema.Ignore)
			d.Set([]int{keys[1-n]}, schema.RightOption)
			return
		}
	}
}

// settleClue decides whether "Clue" is the prompt or a title beside it.
func (d *Layout) settleClue() {
	if !d.Has(schema.Title) && d.Has(schema.Prompt) {
		d.Set(d.With(schema.SomeClue), schema.Title)
	}
	d.Set(d.With(schema.SomeClue), schema.Prompt)
}

// namedOptions returns the columns whose names are those of options. certain is false for "Answer 1" and "Answer 2".
func (d *Layout) namedOptions() (options []int, certain bool) {
	if d.Has(schema.Option) {
		return d.With(schema.Option), true
	}
	numbered := slices.DeleteFunc(d.With(schema.SomeAnswer), func(i int) bool { return d.headers[i].Ordinal == 0 })
	if len(numbered) < 2 { // beside a key, "Answers" may have all options in one cell
		isList := func(cell string) bool { return len(build.SplitList(cell)) > 1 }
		if lists := d.Where(d.With(schema.SomeAnswer), Mostly(isList)); len(lists) == 1 &&
			d.Has(schema.CorrectAnswer, schema.CorrectMark) {
			return lists, false
		}
		return nil, false
	}

	// The first may be called "Answer 0", or just "Answer" before "Answer 2".
	before := numbered[0] - 1
	if slices.Contains(d.With(schema.SomeAnswer), before) &&
		d.Has(schema.CorrectAnswer, schema.CorrectMark, schema.RightOption, schema.RightIndex) &&
		(d.headers[numbered[0]].Ordinal == 2 || decode.HasDigit(d.Names[before])) {
		numbered = slices.Insert(numbered, 0, before)
	}
	return numbered, false
}

// namedKeys returns the columns whose names suggest that they say which option is right, the likeliest kind first.
func (d *Layout) namedKeys() [][]int {
	plain := slices.DeleteFunc(d.With(schema.SomeAnswer), func(i int) bool { return d.headers[i].Ordinal > 0 })
	chosen := slices.DeleteFunc(d.With(schema.Answer), func(i int) bool { return !d.Chosen[i] })
	return [][]int{
		d.With(schema.RightOption, schema.RightIndex), chosen, d.With(schema.CorrectAnswer, schema.CorrectMark),
		plain, d.With(schema.SomeSolution),
	}
}

// findQuiz returns the columns of a quiz's options, and the key: the column that says which one is right.
// The key is -1 if no name is that of a key, or several are.
func (d *Layout) findQuiz() (options []int, key int) {
	options, certain := d.namedOptions()
	for _, keys := range d.namedKeys() {
		if len(keys) == 0 {
			continue
		}
		if len(keys) > 1 || len(options) == 0 {
			break
		}

		// Beside the key, a column may have the answers to the questions without options.
		v := count(d.Rows, d.byLabel(options), keys[0])
		if v.rows == 0 && d.Columns[keys[0]].Meaning == schema.Answer {
			continue
		}

		// Numbered answers are options only if the key refers to them in most rows.
		if certain || 2*max(v.byPosition, v.byText) >= v.rows {
			return options, keys[0]
		}
		break
	}
	return nil, -1
}

// settleOptions decides about the columns that are named like options, if no single column says which is right.
func (d *Layout) settleOptions() {
	options, certain := d.namedOptions()
	if _, key := d.findQuiz(); key >= 0 || len(options) < 2 || d.Has(schema.WrongOption) {
		return
	}

	switch marks := d.findMarks(options); {
	case marks != nil:
		d.Set(options, schema.Option)
		d.Set(marks, schema.RightOption)
	case d.Has(schema.RightOption):
		d.Set(options, schema.Option)
	case len(slices.Concat(d.namedKeys()...)) > 0:
	case certain, schema.IsBare(d.Names[options[0]]): // the right option may be starred or bold
		d.Set(options, schema.Option)
	default: // "Answer 1" and "Answer 2" may also be two spellings
		d.Guess(options, schema.Option)
	}
}

// findMarks returns a column for each option that says whether it is right, such as "Correct 1" and "Correct 2", or
// "Points A" and "Points B".
func (d *Layout) findMarks(options []int) []int {
	isMark := func(cell string) bool {
		_, known := build.TruthOf(cell)
		return known
	}
	isRight := func(cell string) bool {
		right, _ := build.TruthOf(cell)
		return right
	}
	hasWrong := func(c Content) bool { return len(c.Cells) < c.Rows || c.Share(isRight) < 1 }

	for _, meaning := range []schema.Meaning{
		schema.CorrectMark, schema.CorrectAnswer, schema.RightOption,
		schema.Points,
	} {
		marks := d.Where(d.With(meaning), func(c Content) bool { return c.isEmpty() || c.most(isMark) })
		if len(marks) > 1 && len(marks) == len(options) && len(d.Where(marks, hasWrong)) > 0 {
			return marks
		}
	}
	return nil
}

// settleNames replaces the preliminary meanings of names.
func (d *Layout) settleNames() {
	d.doubtFlags()
	if options, key := d.findQuiz(); key >= 0 {
		d.readAsQuiz(options, key)
	} else if marks := d.With(schema.RightOption); len(marks) < 2 || len(marks) != len(d.With(schema.Option)) {
		d.readAsList()
	}

	// In a quiz, a code is more likely to identify the question than to be printed on a sheet.
	if d.Has(schema.Option, schema.WrongOption) {
		d.Doubt(d.With(schema.Code))
	}
	d.Doubt(d.With(schema.SomeAnswer, schema.CorrectAnswer, schema.CorrectMark))
	d.Set(d.With(schema.SomeSolution, schema.SomePlace), schema.Solution)
	d.Set(d.With(schema.Unused), schema.Ignore)
}

// doubtFlags takes "Flag" for no answer beside a column of answers. It may be that of a country, and part of the task.
func (d *Layout) doubtFlags() {
	hasAnswers := d.Has(schema.SomeAnswer, schema.CorrectAnswer, schema.CorrectMark, schema.RightOption) ||
		slices.ContainsFunc(d.With(schema.Answer), func(i int) bool { return d.Chosen[i] })
	for _, i := range d.With(schema.Answer) {
		if hasAnswers && strings.Contains(strings.ToLower(d.Names[i]), "flag") {
			d.Doubt([]int{i})
		}
	}
}

// votes counts the ways in which the key of a quiz can be read.
type votes struct {
	rows       int // that have options and a key
	byPosition int // in which the key is the number or the letter of an option
	byText     int // in which it is the text of one
	conflicts  int // in which it is both, for different options
}

func count(rows []Row, options []int, key int) (v votes) {
	fromZero := countsFromZero(rows, options, key)
	for _, r := range rows {
		texts := build.SplitOptions(r.Pick(options))
		if r.Cell(key) == "" || !slices.ContainsFunc(texts, decode.IsFilled) {
			continue
		}

		v.rows++
		atPosition := build.OptionsAt(r.Cell(key), texts, fromZero)
		withText := build.OptionsWithText(r.Cell(key), texts)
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
func (d *Layout) readAsQuiz(options []int, key int) {
	d.Set(options, schema.Option)
	options = d.byLabel(options)
	v := count(d.Rows, options, key)

	// The templates of Kahoot, Blooket and Quizizz always have numbers.
	isTemplate := d.Has(schema.TimeLimit)
	c := &d.Columns[key]
	switch {
	case c.Meaning == schema.RightIndex:
	case v.byText > v.byPosition:
		c.Meaning = schema.Answer
	case v.byPosition > v.byText:
		c.Meaning = schema.RightOption
	case c.Meaning == schema.RightOption:
	case v.byPosition == 0 && d.areDistractors(options, key):
		d.Set(options, schema.WrongOption)
		d.Set([]int{key}, schema.Answer)
	case v.byPosition == 0 && v.rows > 0, v.conflicts > 0 && !isTemplate:
		d.Guess([]int{key}, schema.Answer)
	default:
		d.Set([]int{key}, schema.RightOption)
	}

	// Programs count from 0. An "index" may do so even if no first option is right, unless a last option is.
	namesLast := func(r Row) bool { return r.Cell(key) == strconv.Itoa(len(build.SplitOptions(r.Pick(options)))) }
	mayBeIndex := indexName.MatchString(c.Header) && d.Content(key).most(decode.IsNumber) &&
		!slices.ContainsFunc(d.Rows, namesLast)
	if c.Meaning == schema.RightOption && countsFromZero(d.Rows, options, key) {
		c.Meaning = schema.RightIndex
	} else if c.Meaning == schema.RightOption && mayBeIndex {
		d.Guess([]int{key}, schema.RightOption)
	}
}

// indexName matches a name that speaks of an index, or is that of a variable, such as correctAnswer.
var indexName = lazyregexp.New(`(?i:index|idx|indice)|\(0|^[a-z]+[A-Z]`)

// areDistractors reports whether the options are only the wrong ones: no answer resembles an option or a position.
func (d *Layout) areDistractors(options []int, key int) bool {
	resembles := func(r Row) bool {
		answer := strings.Join(decode.Words(r.Cell(key)), "")
		return schema.IsBare(r.Cell(key)) || slices.ContainsFunc(r.Pick(options), func(option string) bool {
			own := strings.Join(decode.Words(option), "")
			return own != "" && (strings.Contains(own, answer) || strings.Contains(answer, own))
		})
	}
	alike := len(d.Sample) - len(slices.DeleteFunc(slices.Clone(d.Sample), resembles))
	return len(d.Sample) >= minEvidence && 5*alike < len(d.Sample)
}

// readAsList decides which columns are answers in a table without a key.
func (d *Layout) readAsList() {
	// Without a key, nothing suggests that a column named "B" has answers. But "A" alone goes with "Q".
	alone := len(d.With(schema.SomeAnswer)) == 1
	for _, i := range d.With(schema.SomeAnswer) {
		if schema.IsBare(d.Names[i]) && !(alone && strings.EqualFold(d.Names[i], "A")) {
			d.Set([]int{i}, Unknown)
		}
	}

	if d.Has(schema.WrongOption) || !d.Has(schema.SomeAnswer, schema.CorrectAnswer, schema.Answer, schema.Option) {
		d.Set(d.With(schema.CorrectMark), schema.CorrectAnswer)
	}

	// These columns show a quiz whose layout was not understood.
	some := d.With(schema.SomeAnswer)
	numberedFromOne := len(some) > 1 && d.headers[some[0]].Ordinal == 1 && d.Has(schema.CorrectAnswer)
	if d.Has(schema.Option, schema.RightOption, schema.CorrectMark) || numberedFromOne {
		d.Doubt(d.With(schema.RightOption))
		return
	}

	// That the organizer has chosen "Answer 1" as the answer says nothing about "Answer 2".
	if slices.ContainsFunc(d.With(schema.Answer), func(i int) bool { return d.Chosen[i] }) {
		d.Doubt(d.With(schema.SomeAnswer, schema.CorrectAnswer))
	}

	candidates := d.With(schema.SomeAnswer, schema.CorrectAnswer)
	switch {
	case len(candidates) == 0 && !d.Has(schema.Answer) && d.Has(schema.SomeSolution):
		d.Set(d.With(schema.SomeSolution)[:1], schema.Answer)
	case len(candidates) == 0 && !d.Has(schema.Answer):
		// A riddle asks for its hiding place, but a mission only happens there.
		d.Guess(FirstOf(d.With(schema.SomePlace)), schema.Answer)
	case len(candidates) == 1:
		d.Set(candidates, schema.Answer)
	case len(d.With(schema.CorrectAnswer)) == 1, len(some) == 0:
		d.Set(d.With(schema.CorrectAnswer), schema.Answer)
	}
}

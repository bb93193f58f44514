package importer

import (
	"cmp"
	"slices"
	"strings"
)

// Meaning is what a column of a table becomes.
type Meaning = string

// The meanings of columns. docs/organize/importing.md describes them.
const (
	Ignore      Meaning = "ignore"
	Prompt      Meaning = "prompt"
	Title       Meaning = "title"
	Answer      Meaning = "answer"       // is accepted; in a row with options, the text of the right one
	Option      Meaning = "option"       // of a choice, right or wrong
	RightOption Meaning = "right_option" // its number or letter
	WrongOption Meaning = "wrong_option" // is offered together with the Answer
	Solution    Meaning = "solution"
	Hint        Meaning = "hint"
	HintCost    Meaning = "hint_cost"
	Points      Meaning = "points"
	Attempts    Meaning = "attempts"
	Round       Meaning = "round"
	Tags        Meaning = "tags"
	Picture     Meaning = "picture"
	Files       Meaning = "files"
	Kind        Meaning = "kind"
	Code        Meaning = "code"
	Requires    Meaning = "requires"
	ID          Meaning = "id"
	Position    Meaning = "position"
	Lat         Meaning = "lat"
	Lon         Meaning = "lon"
	Radius      Meaning = "radius"
	WKT         Meaning = "wkt"
	X           Meaning = "x" // a longitude, unless it is that of a grid
	Y           Meaning = "y"
)

// Meanings lists all meanings, the usual ones first.
var Meanings = []Meaning{
	Ignore, Prompt, Title, Answer, Option, RightOption, WrongOption, Solution, Hint, HintCost, Points, Attempts, Round,
	Tags, Picture, Files, Kind, Code, Requires, ID, Position, Lat, Lon, Radius, WKT, X, Y,
}

// Column says what a column of a table became.
type Column struct {
	Letter  string // as in a spreadsheet: A to Z, then AA
	Header  string
	Example string // the start of its first value
	Meaning Meaning
	// Unsure means that the organizer should check the meaning. Such a column gives no accepted answer.
	Unsure bool
}

// ParseColumns parses a list such as "C=answer,D=wrong_option" for Options.Columns. The error is Invalid.
func ParseColumns(list string) (map[string]Meaning, error) {
	columns := map[string]Meaning{}
	for entry := range strings.FieldsFuncSeq(list, func(c rune) bool { return c == ',' || c == ' ' }) {
		letter, meaning, _ := strings.Cut(entry, "=")
		letter = strings.ToUpper(letter)
		if i := columnIndex(letter); i < 0 || i >= maxColumns || !slices.Contains(Meanings, meaning) {
			return nil, invalid("%s is not a column's letter with a meaning, as in C=answer; the meanings are %s",
				quote(entry), strings.Join(Meanings, ", "))
		}
		columns[letter] = meaning
	}
	return columns, nil
}

// columnLetter returns the name that spreadsheets give to the column with an index from 0.
func columnLetter(index int) string {
	if index < 26 {
		return string(rune('A' + index))
	}
	return columnLetter(index/26-1) + columnLetter(index%26)
}

// columnIndex is the inverse of columnLetter. It returns -1 unless the name has one to three capitals.
func columnIndex(letters string) int {
	n := 0
	for i, c := range letters {
		if c < 'A' || c > 'Z' || i == 3 {
			return -1
		}
		n = n*26 + int(c-'A') + 1
	}
	return n - 1
}

// detector decides what the columns of a table mean.
//
// A header alone cannot tell: "Answer 1" to "Answer 4" are four accepted answers in one table, and the options of a
// quiz in the next. Accepting a wrong option spoils a hunt without anyone noticing, whereas a missing answer is
// reported. So a column becomes an Answer only if the other columns and the rows leave no doubt.
type detector struct {
	columns []Column
	headers []header
	rows    []row
}

// detectColumns returns the Meaning and Unsure of a column for each name.
func detectColumns(names []string, rows []row) []Column {
	d := detector{columns: make([]Column, len(names)), rows: rows}
	for i, name := range names {
		d.headers = append(d.headers, parseHeader(name))
		d.columns[i].Meaning = cmp.Or(d.headers[i].meaning, Ignore)
	}

	if len(d.with(Title)) == 0 && len(d.with(Prompt)) > 0 {
		d.set(d.with(someClue), Title)
	}
	d.set(d.with(someClue), Prompt)

	if options, key := d.findQuiz(); key >= 0 {
		d.readAsQuiz(options, key)
	} else {
		d.readAsList(names)
	}

	// In a quiz, a code is more likely to identify the question than to be printed on a sheet.
	if len(d.with(Option, WrongOption)) > 0 {
		d.doubt(d.with(Code))
	}
	d.doubt(d.with(someAnswer, correctAnswer, correctMark))
	d.set(d.with(someSolution), Solution)
	d.set(d.with(timeLimit), Ignore)
	return d.columns
}

// with returns the indexes of the columns that have one of the meanings so far.
func (d *detector) with(meanings ...Meaning) (indexes []int) {
	for i, c := range d.columns {
		if slices.Contains(meanings, c.Meaning) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

func (d *detector) set(indexes []int, m Meaning) {
	for _, i := range indexes {
		d.columns[i].Meaning = m
	}
}

// doubt leaves columns out until the organizer says what they are.
func (d *detector) doubt(indexes []int) {
	for _, i := range indexes {
		d.columns[i] = Column{Meaning: Ignore, Unsure: true}
	}
}

// findQuiz returns the columns of a quiz's options, and the key: the column that says which one is right.
// The key is -1 if there is no such column, or several.
func (d *detector) findQuiz() (options []int, key int) {
	var numbered, plain []int
	for _, i := range d.with(someAnswer) {
		if d.headers[i].ordinal > 0 {
			numbered = append(numbered, i)
		} else {
			plain = append(plain, i)
		}
	}

	options = d.with(Option)
	named := len(options) > 0
	if !named && len(numbered) > 1 {
		options = numbered
	}

	for _, keys := range [][]int{d.with(RightOption), d.with(correctAnswer, correctMark), plain, d.with(someSolution)} {
		if len(keys) == 0 {
			continue
		}
		if len(keys) > 1 || len(options) == 0 {
			break
		}

		// Numbered answers are options only if the key refers to them in most rows.
		if v := d.count(options, keys[0]); named || 2*max(v.byPosition, v.byText) >= v.rows {
			return options, keys[0]
		}
		break
	}
	return nil, -1
}

// votes counts the ways in which the key of a quiz can be read.
type votes struct {
	rows       int // that have options and a key
	byPosition int // in which the key is the number or the letter of an option
	byText     int // in which it is the text of one
	conflicts  int // in which it is both, for different options
}

func (d *detector) count(options []int, key int) (v votes) {
	fromZero := countsFromZero(d.rows, options, key)
	for _, r := range d.rows {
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
	v := d.count(options, key)

	// The templates of Kahoot, Blooket and Quizizz always have numbers.
	isTemplate := len(d.with(timeLimit)) > 0
	switch {
	case d.columns[key].Meaning == RightOption:
	case v.byText > v.byPosition:
		d.columns[key].Meaning = Answer
	case v.byPosition == 0 && v.rows > 0, v.byPosition == v.byText && v.conflicts > 0 && !isTemplate:
		d.doubt([]int{key})
	default:
		d.columns[key].Meaning = RightOption
	}
}

// readAsList decides which columns are answers in a table without a key.
func (d *detector) readAsList(names []string) {
	// Without a key, nothing suggests that a column named "B" has answers.
	for _, i := range d.with(someAnswer) {
		if isBare(names[i]) {
			d.columns[i].Meaning = Ignore
		}
	}

	if len(d.with(WrongOption)) > 0 {
		d.set(d.with(correctMark), correctAnswer)
	}

	// These columns show a quiz whose layout was not understood.
	some := d.with(someAnswer)
	numberedFromOne := len(some) > 1 && d.headers[some[0]].ordinal == 1 && len(d.with(correctAnswer)) > 0
	if len(d.with(Option, RightOption, correctMark)) > 0 || numberedFromOne {
		d.doubt(d.with(RightOption))
		return
	}

	candidates := d.with(someAnswer, correctAnswer)
	switch {
	case len(candidates) == 0 && len(d.with(Answer)) == 0:
		if solutions := d.with(someSolution); len(solutions) > 0 {
			d.set(solutions[:1], Answer)
		}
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

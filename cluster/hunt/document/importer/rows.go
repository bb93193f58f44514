package importer

import (
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/pairing"
	"cairn/fsm"
	"cairn/fsm/message"
)

// Row is a row of a list or a table, and the clue that it became. The API's ImportRow has the same fields, and
// describes them.
type Row struct {
	Line    int                  `json:"line"`
	Clue    fsm.ClueID           `json:"clue"`
	Kind    string               `json:"kind"`
	Task    string               `json:"task"`
	Answers []string             `json:"answers"`
	Options []string             `json:"options"`
	Points  *int64               `json:"points"`
	Other   map[Meaning][]string `json:"other"`
	Review  string               `json:"review"`
	Checked bool                 `json:"checked"`
	Unsure  string               `json:"unsure"`

	UnsureSpans message.Spans `json:"-"`
}

// Kinds lists the values of Row.Kind.
var Kinds = []string{"text", "number", "choice", "checkbox", "code", "geo", "photo", "continue", "staff"}

// withoutAnswer has the kinds of row for which teams enter nothing. The answer of such a row, such as the hiding place
// of a sheet, becomes its solution.
var withoutAnswer = map[string]answer.Kind{
	"code": answer.Code, "photo": answer.Photo, "continue": answer.Continue, "staff": answer.Staff,
}

// add appends a value to the rest of the row.
func (r *Row) add(meaning Meaning, value string) {
	if r.Other == nil {
		r.Other = map[Meaning][]string{}
	}
	r.Other[meaning] = append(r.Other[meaning], value)
}

// startsWithRows matches a JSON object that has rows, and not GeoJSON or a hunt.
var startsWithRows = regexp.MustCompile(`^\s*\{\s*(?:"(?:title|intro)"\s*:\s*"(?:[^"\\]|\\.)*"\s*,\s*)*"rows"\s*:`)

// convertRows converts the rows of an earlier result, as the organizer has corrected them.
func (b *builder) convertRows(text string) error {
	if _, err := b.budget.decodeJSON(text); err != nil { // which enforces the limits
		return err
	}
	var source struct {
		Title string `json:"title"`
		Intro string `json:"intro"`
		Rows  []Row  `json:"rows"`
	}
	in := json.NewDecoder(strings.NewReader(text))
	in.DisallowUnknownFields()
	if err := in.Decode(&source); err != nil {
		return asInvalid(err)
	}

	b.doc.Title = source.Title
	b.intro = source.Intro
	for i, r := range source.Rows {
		if r.Kind != "" && !slices.Contains(Kinds, r.Kind) {
			return invalid("%s must be one of %s", "kind", strings.Join(Kinds, ", "))
		}
		r.Line = cmp.Or(r.Line, i+1)
		if err := b.addListRow(r); err != nil {
			return err
		}
	}
	return nil
}

// addListRow adds the clue for a row that does not come from a table. It is given cells, as if it did.
func (b *builder) addListRow(r Row) error {
	r.Answers = slices.DeleteFunc(r.Answers, func(s string) bool { return !isFilled(s) })
	r.Options = slices.DeleteFunc(r.Options, func(s string) bool { return !isFilled(s) })
	if !isFilled(r.Task) && len(r.Answers)+len(r.Options)+len(r.Other) == 0 {
		return nil
	}

	n := &node{}
	fields := fieldSet{cells: map[Meaning][]*node{}, asTyped: true}
	put := func(meaning Meaning, values ...string) {
		for _, value := range values[:min(len(values), maxColumns)] {
			cell := &node{name: meaning, text: value}
			n.children = append(n.children, cell)
			fields.cells[meaning] = append(fields.cells[meaning], cell)
		}
	}

	put(Prompt, r.Task)
	put(Kind, r.Kind)
	if r.Points != nil {
		put(Points, strconv.FormatInt(*r.Points, 10))
	}
	for _, meaning := range slices.Sorted(maps.Keys(r.Other)) {
		put(meaning, r.Other[meaning]...)
	}

	put(Option, r.Options...)
	var right []string
	unused := slices.Clone(r.Options) // a text that is twice among the answers means two options with that text
	for _, text := range r.Answers[:min(len(r.Answers), maxRightOptions)] {
		for _, i := range optionsWithText(text, unused) {
			right = append(right, strconv.Itoa(i+1))
			if slices.Contains(unused[i+1:], unused[i]) {
				unused[i] = ""
			}
		}
	}
	if len(right) > 0 {
		put(RightOption, strings.Join(right, ","))
	} else {
		put(Answer, r.Answers...)
	}

	b.addRow(n, fields, lineName(r.Line), r)
	return b.ctx.Err()
}

// addRow adds the clue for a row of a table or a list, whose cells are the children of n. r has what the cells do not
// say. What depends on all rows is left to completeRows.
func (b *builder) addRow(n *node, fields fieldSet, item itemName, r Row) {
	c := b.newClue(n, fields.one(ID), fields.one(Title), item)
	c.row = describeCells(fields, r)
	c.Review = r.Review

	// In a table, the answer of the kind code is the text of the code. Anywhere else it is the hiding place.
	kind := cmp.Or(b.options.Kind, r.Kind)
	own, needsNoAnswer := withoutAnswer[kind]
	if needsNoAnswer || kind == "text" || kind == "number" {
		fields.dropOptions()
	}
	var unentered []string
	if needsNoAnswer {
		unentered = fields.each(Answer, "")
		c.row.Answers = unentered
		fields.replace(Answer)
		fields.replace(Kind)
	} else if kind != "" {
		fields.replace(Kind, kind)
	}

	// The answer may be in a column that was not understood.
	c.needsAnswer = kind != "" || len(c.row.Options) > 0 ||
		slices.ContainsFunc(fields.unsure, func(cell *node) bool { return isFilled(cell.text) })

	var p place
	isStop := b.takePlace(c, &p, fields, kind)
	b.applyFields(c, &p, fields)
	if needsNoAnswer && !c.HasKind(own) {
		c.Answers = append(c.Answers, answer.Answer{Kind: own})
	}
	c.Solution = paragraphs(layoutLines(escape(strings.Join(unentered, "; "))), c.Solution)
	b.addPlace(c, p)

	// A stop has a sheet too, for a phone that cannot find its position.
	if isStop || (kind == "geo" && len(c.Answers) == 0) {
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Code})
		if c.Location == nil {
			c.Review = document.ReviewNoPlace
			c.defaulted("answers")
		}
	}
	b.notes.unread(n, wholeSource)
}

// describeCells returns r with the content of its cells, without marking them as read.
func describeCells(fields fieldSet, r Row) *Row {
	texts := func(meanings ...Meaning) (list []string) {
		for _, meaning := range meanings {
			for _, cell := range fields.cells[meaning] {
				list = append(list, strings.TrimSpace(cell.text))
			}
		}
		return list
	}
	filled := func(list []string) []string { return slices.DeleteFunc(list, func(s string) bool { return s == "" }) }

	r.Task = strings.Join(filled(texts(Prompt)), "\n\n")
	if r.Options == nil {
		r.Options = filled(slices.Concat(splitOptions(texts(Option)), texts(WrongOption)))
	}
	if r.Answers == nil {
		r.Answers = filled(texts(Answer))
	}
	if len(filled(texts(Points))) > 0 {
		r.Points = new(int64(0)) // the clue has the number
	}

	// Blank cells are kept among filled ones, because the nth cost belongs to the nth hint.
	r.Other = nil
	own := []Meaning{Prompt, Answer, Option, RightOption, WrongOption, Points, Kind}
	for meaning := range fields.cells {
		if values := texts(meaning); !slices.Contains(own, meaning) && slices.ContainsFunc(values, isFilled) {
			for _, value := range values {
				r.add(meaning, value)
			}
		}
	}
	return &r
}

// replace replaces the cells with a meaning. The former cells count as read.
func (r fieldSet) replace(meaning Meaning, values ...string) {
	for _, cell := range r.cells[meaning] {
		cell.read = true
	}
	r.cells[meaning] = nil
	for _, value := range values {
		r.cells[meaning] = append(r.cells[meaning], &node{name: meaning, text: value})
	}
}

// dropOptions turns a choice into a question whose answers are the texts of the right options.
func (r fieldSet) dropOptions() {
	options := splitOptions(r.inOrder(Option))
	answers := r.each(Answer, "")
	for _, i := range optionsAt(r.rightOption(len(options)), options, r.fromZero) {
		answers = append(answers, options[i])
	}

	if len(answers) > 0 {
		r.replace(Answer, answers...)
		r.replace(RightOption)
	}
	r.replace(Option)
	r.replace(WrongOption)
}

// takePlace reads a link in the place of a position, and a place in the place of an answer. It reports whether the
// answer was a place, which teams must then reach.
func (b *builder) takePlace(c *clue, p *place, fields fieldSet, kind string) (isStop bool) {
	take := func(meaning Meaning, text string) bool {
		found, ok := findPlace(text)
		if !ok {
			return false
		}

		fields.replace(meaning)
		c.Review = cmp.Or(found.review, c.Review)
		if found.point != nil {
			p.points = append(p.points, *found.point)
		}
		return true
	}

	if position := c.row.Other[Position]; len(position) == 1 && link.MatchString(position[0]) {
		take(Position, position[0])
	}

	if len(c.row.Answers) != 1 || len(c.row.Options) > 0 {
		return false
	}

	// A quiz may ask for coordinates, which teams then type.
	text := c.row.Answers[0]
	mayBePlace := kind == "geo" || (kind == "" && (b.options.Making != Quiz || link.MatchString(text)))
	return mayBePlace && take(Answer, text)
}

// completeRows decides what depends on all rows: what is being made, what a row without an answer becomes, the ids,
// and the hunt's settings.
func (b *builder) completeRows() {
	b.making = cmp.Or(b.options.Making, b.guessMaking())

	var tasks []string
	answered := 0
	for _, c := range b.clues {
		tasks = append(tasks, c.Prompt)
		if len(c.Answers) > 0 && !c.HasKind(answer.Code) {
			answered++
		}
	}

	for i, id := range pairing.ImportedClueIDs(tasks) {
		c := b.clues[i]
		switch {
		case fsm.ValidID(string(c.row.Clue)) && c.row.Clue != c.ID:
			c.ID = fsm.ClueID(b.clueIDs.unique(string(c.row.Clue), ""))
		case c.row.Clue == "" && c.key == "" && (c.Prompt != "" || c.Title == ""):
			c.ID = fsm.ClueID(b.clueIDs.unique(string(id), ""))
		}

		if b.options.Points > 0 || c.row.Points == nil {
			c.Points = cmp.Or(int64(b.options.Points), defaultPoints)
		}
		if b.options.Points == 0 && c.row.Points == nil {
			c.defaulted("points")
		}
		if len(c.Answers) == 0 {
			b.answerPlainRow(c, 2*answered > len(b.clues))
		}
		c.Review = cmp.Or(c.Review, c.suspicion())
		if c.row.Checked {
			c.Review = ""
		}
	}

	b.doc.Intro = b.finalMarkdown(wholeSource, layoutLines(escape(b.intro)))
	b.applyDefaults()
}

// answerPlainRow decides how teams solve a row that has no answer. mostAnswered says that most other rows have one.
func (b *builder) answerPlainRow(c *clue, mostAnswered bool) {
	kind := defaultsOf[b.making].plain
	review := defaultsOf[b.making].plainReview

	// A riddle for a hiding place may well be a question. Among questions with answers, it is one that lacks its own.
	expectsAnswers := mostAnswered || b.making == Walk
	if c.needsAnswer || (isQuestion(c.row.Task) && expectsAnswers) {
		kind = answer.Staff
		review = document.ReviewNoAnswer
	}

	c.Answers = []answer.Answer{{Kind: kind}}
	c.defaulted("answers")
	c.Review = cmp.Or(c.Review, review)
	c.lacksAnswer = kind == answer.Staff
}

func isQuestion(task string) bool { return strings.ContainsAny(task, "?？؟") }

// answerBetweenQuestions matches two questions that were read as one, as in "Sky? (blue) Sea?"
var answerBetweenQuestions = regexp.MustCompile(`\?\s*(?:\([^()?]+\)|[^\s?]+(?: [^\s?]+)?\.\s)[^?]+\?`)

// offersAlternatives matches a task that names its answer on purpose, as in "Which is larger, Mars or Earth?"
var offersAlternatives = regexp.MustCompile(`(?i)\s(or|oder|o|ou|أم|أو)\s|どちら|どっち`)

const (
	// minShownAnswer is the number of bytes below which an answer, such as "8" or "no", is in a task by coincidence.
	minShownAnswer = 3
	// maxTypedWords is the length above which no team will type an answer word for word.
	maxTypedWords = 12
	// maxSearchedTask is the number of characters of a task in which its answer is searched for.
	maxSearchedTask = 2000
)

// suspicion returns a reason to review a clue whose row was understood, or "".
func (c *clue) suspicion() string {
	task := truncate(c.row.Task, maxSearchedTask)
	if labelInTask().MatchString(task) || answerBetweenQuestions.MatchString(task) {
		return document.ReviewAnswerShown
	}

	if lostPicture.MatchString(task) {
		return document.ReviewUnclear
	}

	taskWords := " " + strings.Join(words(task), " ") + " "
	for _, a := range c.Answers {
		own := strings.Join(words(truncate(a.Value, maxPosition)), " ")
		isShown := len(own) >= minShownAnswer && strings.Contains(taskWords, " "+own+" ")
		switch {
		case a.Kind != answer.Text:
		case link.MatchString(a.Value), lostPicture.MatchString(a.Value), strings.Count(a.Value, " ") >= maxTypedWords:
			return document.ReviewGuessedAnswer
		case isShown && !offersAlternatives.MatchString(task):
			return document.ReviewAnswerShown
		}
	}
	return ""
}

// describeRows returns what each row became in the valid document.
func (b *builder) describeRows(doc *document.Document) (rows []Row) {
	for i, c := range b.clues {
		final := &doc.Clues[i]
		r := *c.row
		r.Clue = final.ID
		r.Points = &final.Points
		r.Review = final.Review
		r.describeAnswers(final)
		if c.optionsInPrompt && len(r.Options) == 0 { // they would be lost if the row were sent back
			r.Task = paragraphs(r.Task, strings.Join(c.row.Options, "\n"))
		}
		if c.lacksAnswer { // staff award it for now, but it is meant to have one
			r.Kind = "text"
			if len(r.Options) > 0 {
				r.Kind = "choice"
			}
		}

		unsure := document.ExplainReview(r.Review)
		r.Unsure, r.UnsureSpans = unsure.Text, unsure.Spans
		rows = append(rows, r)
	}
	return rows
}

// describeAnswers sets the row's kind, and its answers and options if the clue has any.
func (r *Row) describeAnswers(c *document.Clue) {
	var options, entered []string
	for _, option := range c.Choices {
		options = append(options, option.Text)
	}
	for _, a := range c.Answers {
		switch a.Kind {
		case answer.Text, answer.Number:
			entered = append(entered, a.Value)
		case answer.Choice:
			for _, option := range c.Choices {
				if slices.Contains(strings.Split(a.Value, ","), option.ID) {
					entered = append(entered, option.Text)
				}
			}
		case answer.Code:
			// The code that a table has in the place of an answer is not a hiding place.
			if a.Value != "" && slices.Contains(r.Answers, a.Value) {
				r.Answers = nil
				r.add(Code, a.Value)
			}
		default:
		}
	}
	if entered != nil {
		r.Answers = entered
		r.Options = options
	}

	switch first := c.Answers[0]; {
	case first.Multiple:
		r.Kind = "checkbox"
	case first.Kind == answer.Code && c.Review == document.ReviewNoPlace:
		r.Kind = "geo"
	default:
		r.Kind = first.Kind.String()
	}
}

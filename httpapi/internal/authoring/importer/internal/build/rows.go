package build

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/pairing"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/rest"
)

// Kinds lists the values of rest.ImportRow.Kind.
var Kinds = []string{"text", "number", "choice", "checkbox", "code", "geo", "photo", "open", "continue", "staff"}

// withoutAnswer has the kinds of row that compare no guess with an answer. The answer of such a row, such as the hiding
// place of a sheet or a model answer, becomes its solution.
var withoutAnswer = map[string]answer.Kind{
	"code": answer.Code, "photo": answer.Photo, "open": answer.Open, "continue": answer.Continue, "staff": answer.Staff,
}

// AddOther appends a value to the field Other of a row.
func AddOther(r *rest.ImportRow, meaning schema.Meaning, value string) {
	if r.Other == nil {
		r.Other = map[schema.Meaning][]string{}
	}
	r.Other[meaning] = append(r.Other[meaning], value)
}

// StartsWithRows matches a JSON object that has rows, and not GeoJSON or a hunt.
var StartsWithRows = lazyregexp.New(`^\s*\{\s*(?:"(?:title|intro)"\s*:\s*"(?:[^"\\]|\\.)*"\s*,\s*)*"rows"\s*:`)

// ConvertRows converts the rows of an earlier result, as the organizer has corrected them.
func (b *Builder) ConvertRows(text string) error {
	if _, err := b.Budget.DecodeJSON(text); err != nil { // which enforces the limits
		return err
	}
	var source struct {
		Title string           `json:"title"`
		Intro string           `json:"intro"`
		Rows  []rest.ImportRow `json:"rows"`
	}
	in := json.NewDecoder(strings.NewReader(text))
	in.DisallowUnknownFields()
	if err := in.Decode(&source); err != nil {
		// The text of this error names Go types, which mean nothing to the sender.
		if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			return decode.Invalid("%s has a value of the wrong type; send rows in the form that an import returns",
				wrong.Field)
		}
		return decode.AsInvalid(err)
	}

	b.Doc.Title = source.Title
	b.Intro = source.Intro
	for i, r := range source.Rows {
		if r.Kind != "" && !slices.Contains(Kinds, r.Kind) {
			return decode.Invalid("%s must be one of %s", "kind", strings.Join(Kinds, ", "))
		}
		r.Line = cmp.Or(r.Line, i+1)
		if r.Review == reviewNoKey || r.Review == reviewBadOptions { // it gets that again unless it was corrected
			r.Review = ""
		}
		if err := b.addWithCells(r, FieldSet{corrected: true}); err != nil {
			return err
		}
	}
	return nil
}

// AddListRow adds the clue for an item of a list. key is what names its right options there, if anything does.
func (b *Builder) AddListRow(r rest.ImportRow, key string) error {
	return b.addWithCells(r, FieldSet{listKey: key})
}

// addWithCells adds the clue for a row that does not come from a table. It is given cells, as if it did.
func (b *Builder) addWithCells(r rest.ImportRow, fields FieldSet) error {
	r.Answers = slices.DeleteFunc(r.Answers, func(s string) bool { return !decode.IsFilled(s) })
	r.Options = slices.DeleteFunc(r.Options, func(s string) bool { return !decode.IsFilled(s) })
	if !decode.IsFilled(r.Task) && len(r.Answers)+len(r.Options)+len(r.Other) == 0 {
		return nil
	}

	n := &decode.Node{}
	fields.Cells, fields.AsTyped, fields.Settled = map[schema.Meaning][]*decode.Node{}, true, true
	put := func(meaning schema.Meaning, values ...string) {
		for _, value := range values[:min(len(values), schema.MaxColumns)] {
			cell := &decode.Node{Name: meaning, Text: value}
			n.Children = append(n.Children, cell)
			fields.Cells[meaning] = append(fields.Cells[meaning], cell)
		}
	}

	put(schema.Prompt, r.Task)
	put(schema.Kind, r.Kind)
	if r.Points != nil {
		put(schema.Points, strconv.FormatInt(*r.Points, 10))
	}
	for _, meaning := range slices.Sorted(maps.Keys(r.Other)) {
		put(meaning, r.Other[meaning]...)
	}

	put(schema.Option, r.Options...)
	var right []string
	unused := slices.Clone(r.Options) // a text that is twice among the answers means two options with that text
	for _, text := range r.Answers[:min(len(r.Answers), maxRightOptions)] {
		for _, i := range OptionsWithText(text, unused) {
			right = append(right, strconv.Itoa(i+1))
			if slices.Contains(unused[i+1:], unused[i]) {
				unused[i] = ""
			}
		}
	}
	switch isChoice := len(r.Options) > 0 && (r.Kind == "choice" || r.Kind == "checkbox"); {
	case len(right) > 0:
		put(schema.RightOption, strings.Join(right, ","))
	case isChoice: // an answer that is none of its options must not turn it into a question to type
		r.Answers = nil
	default:
		put(schema.Answer, r.Answers...)
	}

	b.AddRow(n, fields, decode.LineName(r.Line), r)
	return b.Ctx.Err()
}

// AddRow adds the clue for a row of a table or a list, whose cells are the children of n. r has what the cells do not
// say. What depends on all rows is left to completeRows.
func (b *Builder) AddRow(n *decode.Node, fields FieldSet, item decode.ItemName, r rest.ImportRow) {
	c := b.NewClue(n, fields.One(schema.ID), fields.One(schema.Title), item)
	c.row = describeCells(fields, r)
	c.Review = cmp.Or(storedReviews[r.Review], r.Review)

	// The console shows rows without the numbers of their lines.
	if c.Item == item && decode.IsFilled(c.row.Task) {
		c.Item = decode.Named(decode.Quote(decode.OneLine(decode.Truncate(c.row.Task, maxSearchedTask))))
		n.Item = c.Item
	}

	if b.Options.Points > 0 {
		fields.Replace(schema.Points)
	}

	// In a table, the answer of the kind code is the text of the code. Anywhere else it is the hiding place.
	kind := cmp.Or(b.Options.Kind, r.Kind)
	if (kind == "" && b.isOpenQuestion(c.row, fields)) || b.needsJudge(kind, c.row, fields) {
		kind = "open"
		c.Note("became an open question, which you judge; its answer is shown as the solution")
	}
	own, needsNoAnswer := withoutAnswer[kind]
	if needsNoAnswer || kind == "text" || kind == "number" {
		fields.dropOptions()
	}
	var unentered []string
	if needsNoAnswer {
		unentered = fields.each(schema.Answer)
		c.row.Answers = unentered
		fields.Replace(schema.Answer)
		fields.Replace(schema.Kind)
	} else if kind != "" {
		fields.Replace(schema.Kind, kind)
	}

	// The answer may be in a column that was not understood.
	c.needsAnswer = kind != "" || len(c.row.Options) > 0 ||
		slices.ContainsFunc(fields.Unsure, func(cell *decode.Node) bool { return decode.IsFilled(cell.Text) })

	c.mayAnswer = len(fields.Cells[schema.Answer]) > 0

	var p Place
	isStop := b.takePlace(c, &p, fields, kind)
	b.ApplyFields(c, &p, fields)
	if needsNoAnswer && !c.HasKind(own) {
		c.Answers = append(c.Answers, answer.Answer{Kind: own})
	}
	c.Solution = Paragraphs(layoutLines(Escape(strings.Join(unentered, "; "))), c.Solution)
	b.AddPlace(c, p)

	// A stop has a sheet too, for a phone that cannot find its position.
	if isStop || (kind == "geo" && len(c.Answers) == 0) {
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Code})
		if c.Location == nil {
			c.Review = document.ReviewNoPlace
			c.Defaulted("answers")
		}
	}
}

// isOpenQuestion reports whether the answer of a row is a model, which no team would type word for word.
func (b *Builder) isOpenQuestion(r *rest.ImportRow, fields FieldSet) bool {
	if kind, _ := ParseQuestionType(fields.One(schema.Kind)); kind != Unspecified || len(r.Options) > 0 {
		return kind == openTask
	}

	task := decode.Truncate(r.Task, maxSearchedTask)
	if len(r.Answers) == 0 {
		return b.Options.Making == Quiz && AsksForExplanation.MatchString(task)
	}
	isSentence := strings.Count(r.Answers[0], " ") >= MaxPhraseWords
	return isSentence && (AsksForExplanation.MatchString(task) || AsksWhy.MatchString(task))
}

// needsJudge reports whether a question of a lesson needs several typed answers. Teams would learn the verdict on each
// at once, which would make the whole lesson practice and no test.
func (b *Builder) needsJudge(kind string, r *rest.ImportRow, fields FieldSet) bool {
	isTyped := (kind == "" || kind == "text") && len(r.Options) == 0
	isLesson := b.Options.Occasion == document.Lesson || b.Options.IntoLesson
	return isLesson && isTyped && answersNeeded(r.Task, fields.answers()) > 0
}

// describeCells returns r with the content of its cells, without marking them as read.
func describeCells(fields FieldSet, r rest.ImportRow) *rest.ImportRow {
	texts := func(meanings ...schema.Meaning) (list []string) {
		for _, meaning := range meanings {
			for _, cell := range fields.Cells[meaning] {
				list = append(list, strings.TrimSpace(cell.Text))
			}
		}
		return list
	}
	filled := func(list []string) []string { return slices.DeleteFunc(list, func(s string) bool { return s == "" }) }

	r.Task = strings.Join(filled(texts(schema.Prompt)), "\n\n")
	if r.Options == nil {
		r.Options = filled(slices.Concat(SplitOptions(texts(schema.Option)), texts(schema.WrongOption)))
	}
	if r.Answers == nil {
		r.Answers = filled(texts(schema.Answer))
	}
	r.Points = nil // until they have been read

	// Blank cells are kept among filled ones, because the nth cost belongs to the nth hint.
	r.Other = nil
	own := []schema.Meaning{
		schema.Prompt, schema.Answer, schema.Option, schema.RightOption, schema.WrongOption,
		schema.Points, schema.Kind,
	}
	if !strings.ContainsAny(strings.Join(r.Answers, ""), ";|/\n") { // the row reads the same without a separator
		own = append(own, schema.Separator)
	}
	for meaning := range fields.Cells {
		if values := texts(meaning); !slices.Contains(own, meaning) && slices.ContainsFunc(values, decode.IsFilled) {
			for _, value := range values {
				AddOther(&r, meaning, value)
			}
		}
	}
	return &r
}

// Replace replaces the cells with a meaning. The former cells count as read.
func (r FieldSet) Replace(meaning schema.Meaning, values ...string) {
	for _, cell := range r.Cells[meaning] {
		cell.Read = true
	}
	r.Cells[meaning] = nil
	for _, value := range values {
		r.Cells[meaning] = append(r.Cells[meaning], &decode.Node{Name: meaning, Text: value})
	}
}

// dropOptions turns a choice into a question whose answers are the texts of the right options.
func (r FieldSet) dropOptions() {
	options := r.options(schema.Option)
	answers := r.each(schema.Answer)
	if key := r.rightOption(len(options)); key != "" {
		for _, i := range r.readKey(options, key).right {
			answers = append(answers, options[i])
		}
	}

	if len(answers) > 0 {
		r.Replace(schema.Answer, answers...)
		r.Replace(schema.RightOption)
	}
	for _, cell := range r.Cells[schema.Option] {
		cell.Read = slices.Contains(answers, cell.Str()) // the others are reported
	}
	delete(r.Cells, schema.Option)
	delete(r.Cells, schema.WrongOption)
}

// takePlace reads a link in the place of a position, and a place in the place of an answer. It reports whether the
// answer was a place, which teams must then reach.
func (b *Builder) takePlace(c *Clue, p *Place, fields FieldSet, kind string) (isStop bool) {
	take := func(meaning schema.Meaning, text string) bool {
		found, ok := FindPlace(text)
		if !ok {
			return false
		}

		fields.Replace(meaning)
		c.Review = cmp.Or(found.review, c.Review)
		if found.point != nil {
			p.Points = append(p.Points, *found.point)
		}
		return true
	}

	if position := c.row.Other[schema.Position]; len(position) == 1 && Link.MatchString(position[0]) {
		take(schema.Position, position[0])
	}

	if len(c.row.Answers) != 1 || len(c.row.Options) > 0 {
		return false
	}

	// A quiz may ask for coordinates, which teams then type.
	text := c.row.Answers[0]
	mayBePlace := kind == "geo" || (kind == "" && (b.Options.Making != Quiz || Link.MatchString(text)))
	return mayBePlace && take(schema.Answer, text)
}

// completeRows decides what depends on all rows: what is being made, what a row without an answer becomes, the ids,
// and the hunt's settings.
func (b *Builder) completeRows() {
	b.making = cmp.Or(b.Options.Making, b.guessMaking())

	var tasks []string
	answered := 0
	for _, c := range b.Clues {
		tasks = append(tasks, c.Prompt)
		if len(c.Answers) > 0 && !c.HasKind(answer.Code) {
			answered++
		}
	}

	points := cmp.Or(int64(b.Options.DefaultPoints), b.unstatedPoints())
	isFarTooFew := b.Options.DefaultPoints == 0 && !b.Options.ForMerge && points > 0 && b.usuallyHasManyPoints()
	notation := b.notation()
	for i, id := range pairing.ImportedClueIDs(tasks) {
		c := b.Clues[i]
		switch {
		case fsm.ValidID(string(c.row.Clue)) && c.row.Clue != c.ID:
			c.ID = fsm.ClueID(b.ClueIDs.Unique(string(c.row.Clue), ""))
		case c.row.Clue == "" && c.Key == "" && (c.Prompt != "" || c.Title == ""):
			c.ID = fsm.ClueID(b.ClueIDs.Unique(string(id), ""))
		}

		if b.Options.Points > 0 || c.row.Points == nil {
			c.Points, c.statedPoints = cmp.Or(int64(b.Options.Points), points), 0
		}
		if b.Options.Points == 0 && c.row.Points == nil {
			c.Defaulted("points")
			c.doubt(isFarTooFew && len(c.Answers) > 0, document.ReviewUnclear)
			if points == 1 && b.Options.DefaultPoints == 0 && !b.Options.ForMerge {
				c.Note("got 1 point, because it states none and other rows have only a few")
			}
		}
		if len(c.Answers) == 0 {
			b.answerPlainRow(c, answered)
		}
		c.readNumbers(notation)

		// Some tables have a row for each option of a question.
		repeatsTask := c.Prompt != "" && c.Title == "" && i > 0 && tasks[i-1] == c.Prompt
		if repeatsTask && b.Preview != nil && c.HasKind(answer.Text) {
			c.Review, b.Clues[i-1].Review = document.ReviewUnclear, document.ReviewUnclear
		}
	}

	b.Doc.Intro = b.finalMarkdown(decode.WholeSource, layoutLines(Escape(b.Intro)))
	b.scalePoints()
	b.applyOptions()
}

// unstatedPoints returns the points of a row that has none. On a test where only some questions say "(2 marks)", the
// others are worth one mark.
func (b *Builder) unstatedPoints() int64 {
	if b.Options.Occasion == document.Party { // the children find a treasure together
		return 0
	}

	if b.making == Quiz && slices.ContainsFunc(b.Clues, (*Clue).hasFewPoints) && !b.usuallyHasManyPoints() {
		return 1
	}

	hasPoints := func(c *Clue) bool { return c.row.Points != nil }
	isTimed := func(c *Clue) bool { return c.timeLimit > 0 }
	pointsFall := b.order() == FixedOrder && !b.Options.ForMerge && slices.ContainsFunc(b.Clues, isTimed)
	if pointsFall && !slices.ContainsFunc(b.Clues, hasPoints) {
		return timedPoints
	}
	return DefaultPoints
}

// answerPlainRow decides how teams solve a row that has no answer. answered counts the rows that have one.
func (b *Builder) answerPlainRow(c *Clue, answered int) {
	kind := plainRows[b.making].kind
	review := plainRows[b.making].review

	// A riddle for a hiding place may well be a question. Among questions with answers, it is one that lacks its own.
	// So is any row beside them, or with a blank cell for its answer, if riddles are only a guess.
	expectsAnswers := 2*answered > len(b.Clues) || b.making == Walk
	mayBeQuiz := b.Options.Making == "" && b.making == Riddles && (3*answered >= len(b.Clues) || c.mayAnswer)
	if c.needsAnswer || mayBeQuiz || (decode.IsQuestion(c.row.Task) && expectsAnswers) {
		kind = answer.Staff
		review = document.ReviewNoAnswer
	}

	c.Answers = []answer.Answer{{Kind: kind}}
	c.Defaulted("answers")
	c.Review = cmp.Or(c.Review, review)
	c.lacksAnswer = kind == answer.Staff
}

// describeRows returns what each row became in the valid document.
func (b *Builder) describeRows(doc *document.Document) (rows []rest.ImportRow) {
	for i, c := range b.Clues {
		final := &doc.Clues[i]
		r := *c.row
		r.Clue = final.ID
		r.Points = &final.Points
		describeAnswers(&r, final)
		if c.optionsInPrompt && len(r.Options) == 0 { // they would be lost if the row were sent back
			r.Task = Paragraphs(r.Task, strings.Join(c.row.Options, "\n"))
		}
		if c.lacksAnswer { // staff award it for now, but it is meant to have one
			r.Kind = "text"
		}
		if c.lacksKey() {
			r.Kind = "choice"
		}

		unsure := explainReview(r.Review)
		r.Unsure, r.UnsureSpans = unsure.Text, unsure.Spans
		rows = append(rows, r)
	}
	return rows
}

// describeAnswers sets the row's kind, and its answers and options if the clue has any.
func describeAnswers(r *rest.ImportRow, c *document.Clue) {
	var options, entered []string
	for _, option := range c.Choices {
		options = append(options, option.Text)
		if isRightChoice(c, option) {
			entered = append(entered, option.Text)
		}
	}
	for _, a := range c.Answers {
		switch a.Kind {
		case answer.Text, answer.Number:
			entered = append(entered, a.Value)
		case answer.Code:
			// The code that a table has in the place of an answer is not a hiding place.
			if a.Value != "" && slices.Contains(r.Answers, a.Value) {
				r.Answers = nil
				AddOther(r, schema.Code, a.Value)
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

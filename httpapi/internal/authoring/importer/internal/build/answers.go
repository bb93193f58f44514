package build

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// QuestionType is what the column Kind says about a row.
type QuestionType int

const (
	Unspecified QuestionType = iota // one of the options if there are any, and else a text
	TypedText
	TypedNumber
	scannedCode
	allOptions // teams must select all that are right
	photoTask
	staffTask
	openTask
)

// ParseQuestionType reads a cell of the column Kind.
func ParseQuestionType(name string) (kind QuestionType, known bool) {
	kind, known = questionTypes[strings.Join(decode.Words(decode.Truncate(name, schema.MaxHeader)), "")]
	return kind, known
}

// readAnswers sets a clue's answers, and its choices if it has options.
func (c *Clue) readAnswers(r FieldSet) {
	options := r.options(schema.Option)
	hasOptions := slices.ContainsFunc(options, decode.IsFilled)
	wrong := slices.DeleteFunc(r.options(schema.WrongOption), func(s string) bool { return s == "" })
	key := r.rightOption(len(options))
	values := r.answers()
	if len(wrong) > 0 && r.One(schema.Separator) == "" { // an option may well contain a semicolon
		values = r.each(schema.Answer, "|", "\n")
	}

	name := r.One(schema.Kind)
	kind, known := ParseQuestionType(name)
	if !known && name != "" {
		report := c.Lost
		if hasOptions || len(wrong) > 0 { // they show what the row is
			report = c.Note
		}
		report("the kind %s was ignored; the kinds are text, number, code, photo, staff, geo, choice and checkbox",
			decode.Quote(strings.ToLower(name)))
	}
	isSingle := kind == Unspecified && len(options) > 1 && decode.IsFilled(options[0]) &&
		!slices.ContainsFunc(options[1:], decode.IsFilled)

	// If teams typed "true" or "false", they could try both.
	if len(values) == 1 && !hasOptions && len(wrong) == 0 && kind == Unspecified {
		text := values[0]
		if !decode.IsQuestion(c.Prompt) { // a question may ask for a letter
			text = cmp.Or(map[string]string{"T": "True", "F": "False"}[strings.ToUpper(text)], text)
		}
		if both, right := TruthOptions(text); both != nil {
			values, wrong = []string{both[right]}, []string{both[1-right]}
		}
	}

	switch {
	case kind == photoTask:
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Photo})
	case kind == staffTask:
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Staff})
	}

	switch {
	case (kind == TypedText || isSingle) && key == "" && len(values) == 0:
		// Quizizz and Blooket list the accepted answers of such a question in the columns of the options. One option is
		// no choice in any table.
		values = slices.DeleteFunc(options, func(s string) bool { return s == "" })
	case hasOptions:
		// An answer that is none of the options is kept to be typed, because they may be parts of the question.
		if c.readChoice(r, options, wrong, key, kind) {
			values = nil
		}
	case len(wrong) > 0:
		// The right option always comes first in such a table, so the options are sorted.
		options = slices.Compact(slices.Sorted(slices.Values(slices.Concat(values, wrong))))
		var right []int
		for _, value := range values[:min(len(values), maxRightOptions)] {
			right = append(right, slices.Index(options, value))
		}
		c.addChoices(r, options, right, kind)
		values = nil
	case key != "" && OptionsAt(key, slices.Repeat([]string{"?"}, max(len(options), 1)), r.FromZero) == nil:
		values = append(values, key) // a question without options, among others that have them
	case key != "":
		c.Note("%s was not accepted as the answer, because it may be the number of a missing option", decode.Quote(key))
	}

	c.addTypedAnswers(r, values, kind)

	// A clue of the kind code that has none gets a generated one.
	if code := r.One(schema.Code); code != "" || (kind == scannedCode && len(c.Answers) == 0) {
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Code, Value: code})
	}
}

// keyReading is what the key of a choice can mean. Its lists have indexes of options.
type keyReading struct {
	key     string // as it is written
	byLabel []int  // the options whose letters or numbers it has
	byText  []int  // the options whose texts it has
	right   []int  // the reading that was taken
}

// readKey reads the key of a row, or else its answer.
func (r FieldSet) readKey(options []string, key string) keyReading {
	k := keyReading{key: cmp.Or(key, strings.Join(r.each(schema.Answer), "\n"))}
	k.byLabel, k.byText = OptionsAt(k.key, options, r.FromZero), OptionsWithText(k.key, options)
	if k.byText == nil && key == "" {
		k.byText = OptionsWithText(strings.Join(r.answers(), "\n"), options)
	}

	// Among the keys B, A and C, the key 2 is no label if an option has that text.
	isUsualLabel := key != "" && k.byLabel != nil && r.Lettered != decode.HasDigit(key[:1])
	if k.right = k.byText; isUsualLabel || k.byText == nil {
		k.right = k.byLabel
	}
	return k
}

// readChoice makes the clue a choice. It reports whether the column Answer, which may stand beside a key or in its
// place, names options.
func (c *Clue) readChoice(r FieldSet, options, wrong []string, key string, kind QuestionType) (answerIsOption bool) {
	read := r.readKey(options, key)
	right := read.right
	if read.key == "" {
		options, right = CutMarks(options)
	}

	if r.listKey != "" {
		read = keyReading{r.listKey, OptionsAt(r.listKey, options, false), OptionsWithText(r.listKey, options), right}
	} else if r.Settled {
		read = keyReading{}
	}
	c.source.keyReading, c.source.isNumbered = read, r.Numbered
	c.addChoices(r, append(options, wrong...), right, kind)

	if answered := OptionsWithText(r.One(schema.Answer), options); key != "" && answered != nil {
		c.doubt(!slices.Equal(answered, right), document.ReviewGuessedAnswer)
		return true
	}
	return key == "" && right != nil
}

// options returns the texts of the options with a meaning.
func (r FieldSet) options(meaning schema.Meaning) []string {
	cells := r.inOrder(meaning)
	switch separator := r.One(schema.Separator); {
	case len(cells) != 1 || separator == "":
	case separator == schema.NoSeparator && meaning == schema.WrongOption:
		return cells
	case separator != schema.NoSeparator && strings.Contains(cells[0], separator) &&
		strings.IndexAny(cells[0], "[{") != 0:
		cells = splitAt(cells[0], separator)
	}
	return SplitOptions(cells)
}

// answers returns the texts of the answers, which semicolons or the chosen separator divide.
func (r FieldSet) answers() (values []string) {
	separator := r.One(schema.Separator)
	for _, cell := range r.each(schema.Answer) {
		switch {
		case separator == schema.NoSeparator:
			values = append(values, cell)
		case strings.HasPrefix(cell, "[") && listElement.MatchString(cell):
			values = append(values, SplitList(cell)...)
		default:
			values = append(values, splitAt(cell, cmp.Or(separator, ";"))...)
		}
	}
	return values
}

// splitAt returns the parts of a text that are not blank. A separator is content if it stands in brackets, begins the
// text as in ";-)", or separates nothing as in "i++;".
func splitAt(text, separator string) (parts []string) {
	text = strings.TrimSpace(text)
	for part := range decode.Split(text, separator) {
		if part != "" && len(parts) < schema.MaxColumns {
			parts = append(parts, part)
		}
	}
	if text != "" && (len(parts) < 2 || strings.HasPrefix(text, separator)) {
		return []string{text}
	}
	return parts
}

// splitAll returns the parts of some texts between any of the separators.
func splitAll(texts []string, separators ...string) (parts []string) {
	for _, text := range texts {
		if len(separators) > 0 {
			parts = append(parts, splitAll(splitAt(text, separators[0]), separators[1:]...)...)
		} else if decode.IsFilled(text) {
			parts = append(parts, strings.TrimSpace(text))
		}
	}
	return parts
}

// TruthOptions returns the two options for an answer such as "true" or "Faux", and the index of that answer. They are
// nil for any other answer.
func TruthOptions(text string) (options []string, right int) {
	for _, list := range truthWords {
		if i := slices.IndexFunc(list, func(word string) bool { return strings.EqualFold(word, text) }); i >= 0 {
			return list[:2], i % 2
		}
	}
	return nil, 0
}

// namesLabel matches an option such as "both A and B", which depends on the order of the others.
var namesLabel = lazyregexp.New(`(?i)(?:^|[ (])[a-f1-6ابجد](?:$|[ ,)&と])`)

// neutralOrder returns the indexes of options in an order that says nothing about the answer. Many sheets list the
// right option first. Shuffling hides that, but options in a natural order, such as rising numbers, are not shuffled,
// and neither are options that end with "none of the above".
func neutralOrder(options []string) (order []int) {
	var ordinary, referring []int
	var texts []string // of the ordinary options
	for i, text := range options {
		order = append(order, i)
		if document.RefersToOthers(text) {
			referring = append(referring, i)
		} else if text != "" {
			ordinary = append(ordinary, i)
			texts = append(texts, text)
		}
	}

	// Numbers are compared by value, so that 9 is before 10.
	byText := func(i, j int) int {
		return cmp.Or(cmp.Compare(decode.Digits(options[i]), decode.Digits(options[j])),
			strings.Compare(options[i], options[j]))
	}
	switch natural := document.NaturalOrder(texts); {
	case slices.ContainsFunc(referring, func(i int) bool { return namesLabel.MatchString(options[i]) }):
	case len(referring) > 0:
		slices.SortStableFunc(ordinary, byText)
		slices.SortStableFunc(referring, byText)
		return append(ordinary, referring...)
	case natural != nil:
		order = nil
		for _, i := range natural {
			order = append(order, ordinary[i])
		}
	}
	return order
}

// rightOption returns the key of a row. If each option has a column that says whether it is right, the key lists the
// numbers of the right ones.
func (r FieldSet) rightOption(options int) string {
	if len(r.Cells[schema.RightOption]) != options || options < 2 { // Socrative has a column for each right option
		return strings.Join(r.each(schema.RightOption), ",")
	}

	var numbers []string
	for i, mark := range r.inOrder(schema.RightOption) {
		if right, _ := TruthOf(mark); right {
			numbers = append(numbers, strconv.Itoa(i+1))
		}
	}
	return strings.Join(numbers, ",")
}

// TruthOf reads a cell that says whether an option is right. Points above zero say so too.
func TruthOf(cell string) (right, known bool) {
	if points, ok := decode.Number(cell); ok {
		return points > 0, true
	}
	cell = strings.ToLower(cell)
	right = slices.Contains(truths[true], cell)
	return right, right || slices.Contains(truths[false], cell)
}

// punctuatedNumber matches a part of a number such as 1,000, 2.5, 3/4 or 9:30.
var punctuatedNumber = lazyregexp.New(`\d[,./:]\d`)

// addTypedAnswers adds the answers that a row lists.
func (c *Clue) addTypedAnswers(r FieldSet, values []string, t QuestionType) {
	c.source.answers = values
	if c.Require = answersNeeded(c.source.task, values); c.Require > 0 {
		c.Note("teams must give %d of its answers, one after another", c.Require)
	}

	switch separator := r.One(schema.Separator); {
	case len(values) == 0, separator == schema.NoSeparator:
	case separator != "":
		numbers := punctuatedNumber.FindAllString(r.One(schema.Answer), schema.MaxColumns)
		c.doubt(strings.Contains(strings.Join(numbers, ""), separator), document.ReviewGuessedAnswer)
		values = splitAll(values, "\n")
	case len(values) == 1 && t == Unspecified && len(splitAt(values[0], ",")) > 1 && !decode.IsFigure(values[0]):
		c.doubt(true, document.ReviewGuessedAnswer)
		c.Note("teams must type all of its answer; if the commas separate several answers, use semicolons instead")
	case !r.corrected && !strings.Contains(r.One(schema.Answer), "://"):
		// These signs divide "blue|azure", but not "ls | wc". The check marks either, because a fragment solves it.
		values = splitAll(values, "|", "//", "\n")
	}

	for _, value := range values {
		kind := answer.Text
		switch t {
		case TypedNumber:
			kind = answer.Number
		case scannedCode:
			kind = answer.Code
		default:
		}
		c.Answers = append(c.Answers, answer.Answer{
			Kind: kind, Value: value, Normalize: answer.Loose.DefaultFor(value),
		})
	}
}

// notation returns how the source writes numbers. It is empty if no clue needs it.
func (b *Builder) notation() answer.Notation {
	if !slices.ContainsFunc(b.Clues, func(c *Clue) bool { return c.HasKind(answer.Number) }) {
		return ""
	}
	if code := cmp.Or(b.Options.Language, b.guessLanguage()); code != "" {
		return document.NotationOf(code)
	}
	return answer.AnyGroups
}

// readNumbers converts the values of the clue's number answers, which are as the source has them, to plain numbers.
func (c *Clue) readNumbers(notation answer.Notation) {
	for i := range c.Answers {
		a := &c.Answers[i]
		if a.Kind != answer.Number {
			continue
		}

		// A workbook or a program writes a decimal point in every language, but no trailing zeros. A workbook's cell
		// may show such zeros, and its value is then a further answer.
		whole := notation.AsThousands(a.Value)
		short := strings.TrimSuffix(strings.TrimRight(a.Value, "0"), ".")
		mayBePlain := whole != "" && strings.Contains(a.Value, ".")
		switch {
		case whole != "" && notation == answer.AnyGroups:
			a.Value = whole
			c.Review = cmp.Or(c.Review, document.ReviewGuessedAnswer)
		case mayBePlain && short == a.Value:
			c.Review = cmp.Or(c.Review, document.ReviewGuessedAnswer)
		case mayBePlain && slices.ContainsFunc(c.Answers, func(b answer.Answer) bool { return b.Value == short }):
			a.Value = short
		default:
			a.Value = notation.Plain(a.Value)
		}
	}
}

// addChoices makes the clue a choice among the options that are not blank. right has indexes of options.
func (c *Clue) addChoices(r FieldSet, options []string, right []int, t QuestionType) {
	c.source.right = right

	// A choice needs a right option. Without one, the options stay in the prompt, so that they are not lost.
	if len(right) == 0 {
		if t != staffTask { // a poll has none
			c.Review = document.ReviewUnclear
		}
		c.Note("has no right option; without one, its options are only listed in the task")
		var list []string
		for _, text := range options[:min(len(options), schema.MaxColumns)] {
			if text != "" {
				list = append(list, "- "+Escape(decode.OneLine(text)))
			}
		}
		c.Prompt = Paragraphs(c.Prompt, strings.Join(list, "\n"))
		c.optionsInPrompt = true
		c.Defaulted("prompt")
		return
	}

	c.source.options = options

	// Kahoot's templates, which have time limits, accept any right option. Other tables may mean either.
	asked, _ := countAsked(c.source.task)
	isOpen := t == Unspecified && r.One(schema.Kind) == ""
	mayNeedAll := isOpen && len(right) > 1 && c.timeLimit == 0
	if (isOpen && (asksForAll.MatchString(c.source.task) || (asked > 1 && asked == len(right)))) ||
		(mayNeedAll && asksInPlural.MatchString(c.source.task)) {
		t = allOptions
	}
	c.doubt(mayNeedAll && t != allOptions, document.ReviewGuessedAnswer)

	// Teams see the ids, so those depend only on the position.
	var ids []string
	for position, i := range neutralOrder(options) {
		id := strings.ToLower(schema.ColumnLetter(position))
		if options[i] != "" {
			c.Choices = append(c.Choices, document.Choice{ID: id, Text: decode.OneLine(options[i])})
		}
		if slices.Contains(right, i) {
			ids = append(ids, id)
		}
	}

	if t == allOptions {
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Choice, Value: strings.Join(ids, ","), Multiple: true})
	} else {
		for _, id := range ids {
			c.Answers = append(c.Answers, answer.Answer{Kind: answer.Choice, Value: id})
		}
		if len(ids) > 1 {
			c.Note("has several right options, and any one of them solves it")
		}
	}
}

// inOrder returns the text of each cell with a meaning. Blank ones are included, because they count as positions.
func (r FieldSet) inOrder(meaning schema.Meaning) (texts []string) {
	for _, f := range r.Cells[meaning] {
		f.Read = true
		if !f.List {
			texts = append(texts, f.Str())
			continue
		}
		for _, element := range f.Values() {
			texts = append(texts, element.Str())
		}
	}
	return texts
}

// SplitOptions returns the options in a row's cells, without labels such as "A)". If there is only one column for
// them, it has a list.
func SplitOptions(cells []string) []string {
	inOneCell := len(cells) == 1
	if inOneCell {
		cells = SplitList(cells[0])
		if !slices.ContainsFunc(cells, func(cell string) bool { return !letteredOption.MatchString(cell) }) {
			slices.Sort(cells) // each goes where its letter says
		}
	}

	cells = withoutPlaceholders(cells)

	// Only labels that count the options are removed, so that "A cat" and "A dog" keep their articles. A letter without
	// punctuation is a label only in a list, and not even there in "A major|B major".
	bare := make([]string, len(cells))
	distinct := map[string]bool{}
	for i, cell := range cells {
		m := optionLabel.FindStringSubmatch(cell)
		if cell == "" {
			continue
		}
		if m == nil || schema.OrdinalOf(strings.ToLower(m[1]+m[2])) != i+1 {
			return cells
		}
		if !inOneCell && strings.TrimSpace(m[0]) == m[1] {
			return cells
		}
		bare[i] = cell[len(m[0]):]
		distinct[bare[i]] = true
	}
	if len(distinct) < 2 {
		return cells
	}
	return bare
}

// withoutPlaceholders blanks the cells that stand for no option. One dash may be an option, but two are not.
func withoutPlaceholders(cells []string) []string {
	first := slices.IndexFunc(cells, placeholder.MatchString)
	if first < 0 || !slices.Contains(cells[first+1:], cells[first]) {
		return cells
	}

	options := make([]string, len(cells))
	for i, cell := range cells {
		if cell != cells[first] {
			options[i] = cell
		}
	}
	return options
}

var (
	// optionLabel matches "A) ", "(a) ", "B " or "1. ". A number needs its punctuation, or "1 km" would have a label.
	optionLabel = lazyregexp.New(`^\(?(?:([A-Ha-h])(?: ?(?:[).:]|->)\s*|\s+(?:- )?)|(\d)[).:]\s+)`)
	// letteredOption matches a label that is no initial and no article.
	letteredOption = lazyregexp.New(`^\(?[A-Ha-h]\)`)
	// placeholder matches what people and programs write into a cell that has nothing.
	placeholder = lazyregexp.New(`(?i)^(?:[-–—]+|n/a|null|nan)$`)
	// innerLabel matches the start of the next option in "a) Rome b) Paris".
	innerLabel = lazyregexp.New(`[,;]?\s+(\(?[B-Hb-h]\))`)
	// objectKey matches the label of an option in {"A": "Rome", "B": "Paris"}.
	objectKey = lazyregexp.New(`["']\w["']\s*:`)
	// listElement matches a quoted element of a list that a program has written, such as ['Rome', "Paris"].
	listElement = lazyregexp.New(`"(.*?)"\s*[,\]]|'(.*?)'\s*[,\]]`)
)

// SplitList returns the elements of a list in one cell.
func SplitList(cell string) (list []string) {
	if cell == "{}" || cell == "[]" {
		return nil
	}
	if strings.HasPrefix(cell, "{") && strings.HasSuffix(cell, "}") && objectKey.MatchString(cell) {
		cell = "[" + objectKey.ReplaceAllString(cell[1:len(cell)-1], "") + "]"
	}
	if strings.HasPrefix(cell, "[") && strings.HasSuffix(cell, "]") {
		for _, m := range listElement.FindAllStringSubmatch(cell, schema.MaxColumns) {
			list = append(list, m[1]+m[2])
		}
		if len(list) > 0 {
			return list
		}
	}

	if optionLabel.MatchString(cell) && !strings.Contains(cell, "|") {
		cell = innerLabel.ReplaceAllString(cell, "\n$1")
	}
	for _, separator := range []string{"|", "\n", ";", " / ", ", ", "、", ","} {
		if list = splitAt(cell, separator); len(list) > 1 {
			return list
		}
	}
	return []string{strings.TrimSpace(cell)}
}

// rightMark matches how an option is marked as right in its own cell: "*Paris", "Paris ✓" or "Paris (correct)".
var rightMark = lazyregexp.New(`^[*✓✔]\s*([^*]+)$|^([^*]+?)\s*(?:[*✓✔]|\((?i:correct|richtig|correcta)\))$`)

// CutMarks removes the mark of the right option, if exactly one has it, and returns its index.
func CutMarks(options []string) (bare []string, right []int) {
	bare = slices.Clone(options)
	for i, option := range options {
		if m := rightMark.FindStringSubmatch(option); m != nil {
			bare[i] = m[1] + m[2]
			right = append(right, i)
		}
	}
	if len(right) != 1 {
		return options, nil
	}
	return bare, right
}

var (
	// labeledKey captures the label of a key such as "B) Paris", and the start of the text after it.
	labeledKey = lazyregexp.New(`^\(?(\pL|\d)(?:[).:]| -)\s+(\S)`)
	// OnlyLetters matches a key such as "b" or "a and c".
	OnlyLetters = lazyregexp.New(`(?i)^\(?[a-h]\)?(?:(?:, ?| and | und | et | y | & )[a-h]\)?)*\.?$`)
	conjunction = lazyregexp.New(`(?i)\)? (?:and|und|et|y|&) `)
)

// OptionsAt returns the indexes of the options that a key such as "2", "B", "Option 2" or "1,3" refers to. It returns
// nil if the key is anything else, or refers to a blank option. Such keys occur in real files: SheetJS 0.18 saves the
// CSV cell "1,3" as the number 13.
func OptionsAt(key string, options []string, fromZero bool) (indexes []int) {
	key = conjunction.ReplaceAllString(key, ",")
	if m := labeledKey.FindStringSubmatch(key); m != nil {
		key = m[1]
	}
	if len(key) > schema.MaxHeader || strings.HasPrefix(key, "-") {
		return nil
	}

	// Any punctuation separates. Where the comma is the decimal sign, a spreadsheet stores 1,3 as the number 1.3.
	for _, word := range decode.Words(key) {
		if m := schema.HeaderMeanings()[word]; m == schema.Option || m == schema.SomeAnswer {
			continue
		}

		// A key may repeat the name of its option's column, as in "optionB".
		i := schema.OrdinalOf(word) - 1
		if h := schema.ParseHeader(word); i < 0 && (h.Meaning == schema.Option || h.Meaning == schema.SomeAnswer) {
			i = h.Ordinal - 1
		}
		isNumeral := word == "0" || (i >= 0 && word[0] <= '9')
		if fromZero && isNumeral {
			i++
		}
		if i < 0 || i >= len(options) || options[i] == "" {
			return nil
		}
		indexes = append(indexes, i)
	}
	slices.Sort(indexes)
	return slices.Compact(indexes)
}

// maxRightOptions limits the texts in one key, each of which is compared with every option.
const maxRightOptions = 12

// OptionsWithText returns the indexes of the options that a key repeats, or nil. Case matters only if options differ
// in nothing else, as in a question on spelling. The same goes for a period at the end.
func OptionsWithText(key string, options []string) (indexes []int) {
	find := func(text string) int {
		text = strings.TrimSpace(text)
		if text == "" {
			return -1
		}
		if i := slices.Index(options, text); i >= 0 {
			return i
		}
		return slices.IndexFunc(options, func(option string) bool {
			return option != "" && strings.EqualFold(strings.TrimSuffix(option, "."), strings.TrimSuffix(text, "."))
		})
	}
	if i := find(key); i >= 0 {
		return []int{i}
	}
	if i := find(key[len(optionLabel.FindString(key)):]); i >= 0 {
		return []int{i}
	}

	for _, separator := range []string{"\n", "|", ";", ", "} {
		indexes = nil
		texts := splitAt(key, separator)
		for _, text := range texts[:min(len(texts), maxRightOptions)] {
			indexes = append(indexes, find(text))
		}
		if !slices.Contains(indexes, -1) {
			return slices.Compact(slices.Sorted(slices.Values(indexes)))
		}
	}
	return nil
}

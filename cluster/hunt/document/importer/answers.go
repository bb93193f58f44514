package importer

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
)

// questionType is what the column Kind says about a row.
type questionType int

const (
	unspecified questionType = iota // one of the options if there are any, and else a text
	typedText
	typedNumber
	scannedCode
	allOptions // teams must select all that are right
	photoTask
	staffTask
)

func parseQuestionType(name string) (kind questionType, known bool) {
	kind, known = questionTypes[strings.Join(words(truncate(name, maxHeader)), "")]
	return kind, known
}

// readAnswers sets a clue's answers, and its choices if it has options.
func (c *clue) readAnswers(r fieldSet) {
	name := r.one(Kind)
	kind, known := parseQuestionType(name)
	if !known && name != "" {
		c.note("the kind %s was ignored; the kinds are text, number, code, photo, staff, geo, choice and checkbox",
			quote(strings.ToLower(name)))
	}

	options := splitOptions(r.inOrder(Option))
	hasOptions := slices.ContainsFunc(options, isFilled)
	isSingle := kind == unspecified && len(options) > 1 && isFilled(options[0]) &&
		!slices.ContainsFunc(options[1:], isFilled)
	wrong := slices.DeleteFunc(splitOptions(r.inOrder(WrongOption)), func(s string) bool { return s == "" })
	key := r.rightOption(len(options))
	values := r.each(Answer, "|\n")
	if !hasOptions && len(wrong) == 0 {
		values = splitAnswers(values)
	}

	switch {
	case kind == photoTask:
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Photo})
	case kind == staffTask:
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Staff})
	}

	switch {
	case (kind == typedText || isSingle) && key == "" && len(values) == 0:
		// Quizizz and Blooket list the accepted answers of such a question in the columns of the options. One option is
		// no choice in any table.
		values = slices.DeleteFunc(options, func(s string) bool { return s == "" })
	case hasOptions && key != "":
		right := optionsAt(key, options, r.fromZero)
		if right == nil {
			right = optionsWithText(key, options)
		}
		c.addChoices(append(options, wrong...), right, kind)
	case hasOptions:
		right := optionsWithText(r.one(Answer), options)
		if right == nil {
			right = optionsAt(r.one(Answer), options, false)
		}
		if len(values) == 0 {
			options, right = cutMarks(options)
		}
		c.addChoices(append(options, wrong...), right, kind)

		// An answer that is none of the options is kept to be typed, because they may be parts of the question.
		if right != nil {
			values = nil
		}
	case len(wrong) > 0:
		// The right option always comes first in such a table, so the options are sorted.
		options = slices.Sorted(slices.Values(slices.Concat(values, wrong)))
		c.addChoices(options, optionsWithText(strings.Join(values, "|"), options), kind)
		values = nil
	case key != "" && optionsAt(key, slices.Repeat([]string{"?"}, max(len(options), 1)), r.fromZero) == nil:
		values = append(values, key) // a question without options, among others that have them
	case key != "":
		c.note("%s was not accepted as the answer, because it may be the number of a missing option", quote(key))
	}

	c.addTypedAnswers(values, kind)
	if len(values) == 1 && kind == unspecified && commaInWords.MatchString(values[0]) {
		c.Review = cmp.Or(c.Review, document.ReviewGuessedAnswer)
		c.note("teams must type all of its answer; if the commas separate several answers, use semicolons instead")
	}

	// Each line is an answer, but what follows a blank line is more likely to explain one.
	if len(values) > 1 && strings.Contains(r.one(Answer), "\n\n") {
		c.Review = cmp.Or(c.Review, document.ReviewGuessedAnswer)
	}

	// A clue of the kind code that has none gets a generated one.
	if code := r.one(Code); code != "" || (kind == scannedCode && len(c.Answers) == 0) {
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Code, Value: code})
	}
}

// commaInWords matches an answer that may be a list of alternatives, as "2, two" is, and "Paris, France" is not.
var commaInWords = regexp.MustCompile(`^[^{]*\pL[^{]*,[^{]*$|^[^{]*,[^{]*\pL[^{]*$`)

// rightOption returns the key of a row. If each option has a column that says whether it is right, the key lists the
// numbers of the right ones.
func (r fieldSet) rightOption(options int) string {
	if len(r.cells[RightOption]) != options || options < 2 {
		return r.one(RightOption)
	}

	var numbers []string
	for i, mark := range r.inOrder(RightOption) {
		if right, _ := truthOf(mark); right {
			numbers = append(numbers, strconv.Itoa(i+1))
		}
	}
	return strings.Join(numbers, ",")
}

// truthOf reads a cell that says whether an option is right. Points above zero say so too.
func truthOf(cell string) (right, known bool) {
	if points, ok := number(cell); ok {
		return points > 0, true
	}
	cell = strings.ToLower(cell)
	right = slices.Contains(truths[true], cell)
	return right, right || slices.Contains(truths[false], cell)
}

// splitAnswers separates answers at semicolons and as in "9//nine", except within a flag such as ctf{a;b}.
func splitAnswers(values []string) (answers []string) {
	for _, value := range values {
		if strings.Contains(value, "{") || strings.Trim(value, "; ") == "" {
			answers = append(answers, value)
			continue
		}
		for part := range strings.SplitSeq(doubleSlash.ReplaceAllString(value, "$1;$2"), ";") {
			if isFilled(part) {
				answers = append(answers, strings.TrimSpace(part))
			}
		}
	}
	return answers
}

// doubleSlash matches two slashes between words or numbers, but not those of https://example.org.
var doubleSlash = regexp.MustCompile(`([\pL\d]) *// *([\pL\d])`)

func (c *clue) addTypedAnswers(values []string, t questionType) {
	for _, value := range values {
		kind := answer.Text
		switch t {
		case typedNumber:
			kind = answer.Number
			value = strings.Replace(value, ",", ".", 1)
		case scannedCode:
			kind = answer.Code
		default:
		}
		c.Answers = append(c.Answers, answer.Answer{
			Kind: kind, Value: value, Normalize: answer.Loose.DefaultFor(value),
		})
	}
}

// addChoices makes the clue a choice among the options that are not blank. right has indexes of options.
func (c *clue) addChoices(options []string, right []int, t questionType) {
	// A choice needs a right option. Without one, the options stay in the prompt, so that they are not lost.
	if len(right) == 0 {
		if t != staffTask { // a poll has none
			c.Review = document.ReviewUnclear
		}
		c.note("its options became part of the prompt, because it does not say which one is right")
		var list []string
		for _, text := range options[:min(len(options), maxColumns)] {
			if text != "" {
				list = append(list, "- "+escape(oneLine(text)))
			}
		}
		c.Prompt = paragraphs(c.Prompt, strings.Join(list, "\n"))
		c.optionsInPrompt = true
		c.defaulted("prompt")
		return
	}

	// Teams see the ids, so those depend only on the position.
	id := func(i int) string { return strings.ToLower(columnLetter(i)) }
	for i, text := range options {
		if text != "" {
			c.Choices = append(c.Choices, document.Choice{ID: id(i), Text: oneLine(text)})
		}
	}

	var ids []string
	for _, i := range right {
		ids = append(ids, id(i))
	}
	if t == allOptions {
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Choice, Value: strings.Join(ids, ","), Multiple: true})
	} else {
		for _, id := range ids {
			c.Answers = append(c.Answers, answer.Answer{Kind: answer.Choice, Value: id})
		}
		if len(ids) > 1 {
			c.note("has several right options, and any one of them solves it")
		}
	}

	// Without a limit, a team could try every option. A wrong one must not hold up the rest of the quiz.
	if c.Attempts.Limit.Value == 0 {
		c.Attempts.Limit.Value = 1
		c.defaulted("attempts", "attempts.limit")
	}
	c.Attempts.Then = "continue"
	c.defaulted("attempts.then")
}

// inOrder returns the text of each cell with a meaning. Blank ones are included, because they count as positions.
func (r fieldSet) inOrder(meaning Meaning) (texts []string) {
	for _, f := range r.cells[meaning] {
		f.read = true
		if !f.list {
			texts = append(texts, f.str())
			continue
		}
		for _, element := range f.values() {
			texts = append(texts, element.str())
		}
	}
	return texts
}

// splitOptions returns the options in a row's cells, without labels such as "A)". If there is only one column for
// them, it has a list.
func splitOptions(cells []string) []string {
	inOneCell := len(cells) == 1
	if inOneCell {
		cells = splitList(cells[0])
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
		if m == nil || ordinalOf(strings.ToLower(m[1]+m[2])) != i+1 {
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
	optionLabel = regexp.MustCompile(`^\(?(?:([A-Ha-h])(?:[).:]\s*|\s+(?:- )?)|(\d)[).:]\s+)`)
	// placeholder matches what people and programs write into a cell that has nothing.
	placeholder = regexp.MustCompile(`(?i)^(?:[-–—]+|n/a|null|nan)$`)
	// innerLabel matches the start of the next option in "a) Rome b) Paris".
	innerLabel = regexp.MustCompile(`[,;]?\s+(\(?[B-Hb-h]\))`)
	// listElement matches a quoted element of a list that a program has written, such as ['Rome', "Paris"].
	listElement = regexp.MustCompile(`"(.*?)"\s*[,\]]|'(.*?)'\s*[,\]]`)
)

// splitList returns the elements of a list in one cell.
func splitList(cell string) (list []string) {
	if strings.HasPrefix(cell, "[") && strings.HasSuffix(cell, "]") {
		for _, m := range listElement.FindAllStringSubmatch(cell, maxColumns) {
			list = append(list, m[1]+m[2])
		}
		if len(list) > 1 {
			return list
		}
	}

	if optionLabel.MatchString(cell) && !strings.Contains(cell, "|") {
		cell = innerLabel.ReplaceAllString(cell, "\n$1")
	}
	for _, separator := range []string{"|", "\n", ";", " / ", ", ", "、", ","} {
		if list = strings.SplitN(cell, separator, maxColumns); len(list) > 1 {
			break
		}
	}
	for i := range list {
		list[i] = strings.TrimSpace(list[i])
	}
	return list
}

// rightMark matches how an option is marked as right in its own cell: "*Paris", "Paris ✓" or "Paris (correct)".
var rightMark = regexp.MustCompile(`^[*✓✔]\s*([^*]+)$|^([^*]+?)\s*(?:[*✓✔]|\((?i:correct|richtig|correcta)\))$`)

// cutMarks removes the mark of the right option, if exactly one has it, and returns its index.
func cutMarks(options []string) (bare []string, right []int) {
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

// labeledKey matches a key that repeats its option after the letter, as in "B) Paris".
var labeledKey = regexp.MustCompile(`^(\pL|\d)[).:]\s+\S`)

// optionsAt returns the indexes of the options that a key such as "2", "B", "Option 2" or "1,3" refers to. It returns
// nil if the key is anything else, or refers to a blank option.
func optionsAt(key string, options []string, fromZero bool) (indexes []int) {
	if m := labeledKey.FindStringSubmatch(key); m != nil {
		key = m[1]
	}
	if len(key) > maxHeader || strings.HasPrefix(key, "-") {
		return nil
	}

	// Any punctuation separates. Where the comma is the decimal sign, a spreadsheet stores 1,3 as the number 1.3.
	for _, word := range words(key) {
		if m := headerMeanings[word]; m == Option || m == someAnswer {
			continue
		}

		// A key may repeat the name of its option's column, as in "optionB".
		i := ordinalOf(word) - 1
		if h := parseHeader(word); i < 0 && (h.meaning == Option || h.meaning == someAnswer) {
			i = h.ordinal - 1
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

// optionsWithText returns the indexes of the options that a key repeats, or nil. Case matters only if options differ
// in nothing else, as in a question on spelling. The same goes for a period at the end.
func optionsWithText(key string, options []string) (indexes []int) {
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

	for _, text := range strings.SplitN(strings.ReplaceAll(key, "\n", "|"), "|", maxRightOptions) {
		i := find(text)
		if i < 0 {
			return nil
		}
		indexes = append(indexes, i)
	}
	slices.Sort(indexes)
	return slices.Compact(indexes)
}

// countsFromZero reports whether a table numbers its options from 0, as programs do: a key is 0, and none is too high
// for that.
func countsFromZero(rows []row, options []int, key int) (hasZero bool) {
	for _, r := range rows {
		texts := splitOptions(r.pick(options))
		if optionsAt(r.cell(key), texts, false) != nil && optionsAt(r.cell(key), texts, true) == nil {
			return false
		}
		hasZero = hasZero || (r.cell(key) == "0" && optionsWithText("0", texts) == nil)
	}
	return hasZero
}

package importer

import (
	"cmp"
	"regexp"
	"slices"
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

// readAnswers sets a clue's answers, and its choices if it has options.
func (c *clue) readAnswers(r fieldSet) {
	name := r.one(Kind)
	kind, known := questionTypes[strings.Join(words(truncate(name, maxHeader)), "")]
	if !known && name != "" {
		c.note("the kind %s was ignored; the kinds are text, number, code, photo, staff, geo, choice and checkbox",
			quote(strings.ToLower(name)))
	}

	options := splitOptions(r.inOrder(Option))
	hasOptions := slices.ContainsFunc(options, isFilled)
	wrong := slices.DeleteFunc(splitOptions(r.inOrder(WrongOption)), func(s string) bool { return s == "" })
	key := r.one(RightOption)
	values := r.each(Answer, "|\n")

	switch {
	case kind == photoTask:
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Photo})
	case kind == staffTask:
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Staff})
	}

	switch {
	case kind == typedText && key == "" && len(values) == 0:
		// Quizizz and Blooket list the accepted answers of such a question in the columns of the options.
		values = slices.DeleteFunc(options, func(s string) bool { return s == "" })
	case hasOptions && key != "":
		right := optionsAt(key, options, r.fromZero)
		if right == nil {
			right = optionsWithText(key, options)
		}
		c.addChoices(append(options, wrong...), right, kind)
	case hasOptions:
		c.addChoices(append(options, wrong...), optionsWithText(r.one(Answer), options), kind)
		values = nil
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

	// A clue of the kind code that has none gets a generated one.
	if code := r.one(Code); code != "" || kind == scannedCode && len(c.Answers) == 0 {
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Code, Value: code})
	}
}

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
		c.note("its options became part of the prompt, because it does not say which one is right")
		var list []string
		for _, text := range options[:min(len(options), maxColumns)] {
			if text != "" {
				list = append(list, "- "+escape(oneLine(text)))
			}
		}
		c.Prompt = paragraphs(c.Prompt, strings.Join(list, "\n"))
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
	c.Attempts.Limit.Value = cmp.Or(c.Attempts.Limit.Value, 1)
	c.Attempts.Then = "continue"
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

// splitOptions returns the options in a row's cells. If there is only one column for them, it has a list.
func splitOptions(cells []string) []string {
	if len(cells) != 1 {
		return cells
	}
	for _, separator := range []string{"|", "\n", ";"} {
		if list := strings.SplitN(cells[0], separator, maxColumns); len(list) > 1 {
			for i := range list {
				list[i] = strings.TrimSpace(list[i])
			}
			return list
		}
	}
	return cells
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

		i := ordinalOf(word) - 1
		if fromZero && (word == "0" || i >= 0 && word[0] <= '9') {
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
// in nothing else, as in a question on spelling.
func optionsWithText(key string, options []string) (indexes []int) {
	find := func(text string) int {
		text = strings.TrimSpace(text)
		if text == "" {
			return -1
		}
		if i := slices.Index(options, text); i >= 0 {
			return i
		}
		return slices.IndexFunc(options, func(option string) bool { return strings.EqualFold(option, text) })
	}
	if i := find(key); i >= 0 {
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
		hasZero = hasZero || r.cell(key) == "0" && optionsWithText("0", texts) == nil
	}
	return hasZero
}

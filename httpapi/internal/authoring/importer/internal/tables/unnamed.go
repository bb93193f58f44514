package tables

import (
	"slices"
	"strings"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// This file decides about the columns of clues whose names say nothing. The organizer is asked only if such a column
// may hold a task, an answer or an option.

// minEvidence is the number of rows from which their content can decide what a column means.
const minEvidence = 3

func asks(c Content) bool { return c.Share(isAsking) > 0.5 }

// calculation matches a task such as "15+15" or "3 x 4 =".
var calculation = lazyregexp.New(`^[\d ().,]+(?:[-−+*×x/÷:][\d ().,]+)+(?:= ?)?$`)

// areCalculations reports whether all cells are calculations, and not dates, times, ranges or sizes.
func areCalculations(c Content) bool {
	return c.Share(calculation.MatchString) == 1 && strings.ContainsAny(strings.Join(c.Cells, ""), "+*×÷=")
}

// readWithoutHeader recognizes the two layouts that need no header: a question and its answer, and a question, its
// options and the text or the letter of the right option. A number could be points, or count from 0.
func (d *Layout) readWithoutHeader() {
	numbers := d.Where(FirstOf(d.With(Unknown)), Content.CountsRows)
	columns := d.With(Unknown)[len(numbers):]
	if d.HasHeader || len(columns) < 2 || len(d.Rows) < minEvidence || slices.Contains(d.Chosen, true) {
		return
	}

	task, options, key := columns[0], columns[1:len(columns)-1], columns[len(columns)-1]
	lacksKey := func(r Row) bool {
		byLetter := !decode.HasDigit(r.Cell(key)) && build.OptionsAt(r.Cell(key), r.Pick(options), false) != nil
		return !byLetter && build.OptionsWithText(r.Cell(key), r.Pick(options)) == nil
	}
	isQuiz := len(options) > 1 && !slices.ContainsFunc(d.Sample, lacksKey)
	areQuestions := isAsking(d.Rows[0].Cell(task)) && asks(d.Content(task))
	isList := len(options) == 0 && (areQuestions || areCalculations(d.Content(task)))
	if d.isPlain = isQuiz || isList; d.isPlain {
		d.Set(numbers, schema.Ignore)
		d.Set([]int{task}, schema.Prompt)
		d.Set(options, schema.Option)
		d.Set([]int{key}, schema.CorrectAnswer)
	}
}

// leaveOutExtras ignores the unknown columns, such as "Remarks", of a table that has its tasks and their answers.
func (d *Layout) leaveOutExtras() {
	keys := d.With(schema.Answer, schema.RightOption, schema.RightIndex, schema.Code)
	hasQuestions := len(d.Where(d.With(schema.Prompt), asks)) > 0
	isMap := d.Has(schema.Position, schema.Lat, schema.WKT, schema.X) && !hasQuestions
	if !isMap && (!d.Has(schema.Prompt) || len(keys) == 0) {
		return
	}

	// Answers such as "B" refer to options, which may be in the unknown columns.
	unknown := d.With(Unknown)
	isChoice := d.Has(schema.Option, schema.WrongOption)
	if !isChoice && len(unknown) > 1 && len(d.Where(keys, Mostly(schema.IsBare))) > 0 {
		return
	}

	for _, i := range unknown {
		fillsGap := func(r Row) bool { return r.Cell(i) != "" && !slices.ContainsFunc(r.Pick(keys), decode.IsFilled) }
		hasAnswer := func(r Row) bool { return r.Cell(i) != "" && slices.Contains(r.Pick(keys), r.Cell(i)) }
		isOften := func(test func(Row) bool, oneIn int) bool {
			return oneIn*(len(d.Sample)-len(slices.DeleteFunc(slices.Clone(d.Sample), test))) > len(d.Content(i).Cells)
		}
		words, ordinal, _ := schema.SplitName(d.Names[i])

		switch {
		case !hasQuestions && asks(d.Content(i)):
		case len(keys) > 0 && isOften(fillsGap, 2):
		case !isChoice && (isOften(hasAnswer, 6) || slices.ContainsFunc(words, namesAnswers)):
		case (ordinal > 0 || len(words) == 0) && !isMap && d.mayBeOption(i):
		default:
			d.Set([]int{i}, schema.Ignore)
		}
	}
}

// namesAnswers reports whether a word of a column's name is about answers, as in "Second answer".
func namesAnswers(word string) bool {
	m := schema.HeaderMeanings()[word]
	return m == schema.SomeAnswer || m == schema.Option || m == schema.WrongOption || m == schema.CorrectMark
}

// mayBeOption reports whether a column continues the options, or follows the answer in a table that has no options.
func (d *Layout) mayBeOption(column int) bool {
	options := d.With(schema.Option, schema.WrongOption)
	return len(options) == 0 || slices.Contains(options, column-1) || slices.Contains(options, column+1)
}

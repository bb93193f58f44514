package document

import (
	"cmp"
	"slices"
	"strings"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/lazyregexp"
)

// maxShownAnswers is the length, in bytes, after which an ellipsis replaces the answers of a clue's further parts.
// The size of the file does not bound that length, because every part may repeat the texts of the same choices.
const maxShownAnswers = 4 << 10

// SolutionOf returns the Markdown that teams see as the solution of a clue: the written one, or with show_answers the
// first accepted answer that can be shown. A clue that needs several parts has an answer for each. A mark can
// replace them all.
func (d *Document) SolutionOf(c *Clue) string {
	if i := slices.IndexFunc(c.Marks, func(m answer.Mark) bool { return m.Right && m.Solution }); i >= 0 {
		return escapeMarkdown(c.Marks[i].Answer)
	}
	if c.Solution != "" || !d.ShowAnswers {
		return c.Solution
	}

	isMarkedWrong := c.WrongMarks()
	var lines []string
	size := 0
	for _, part := range c.Alternatives() {
		if size > maxShownAnswers {
			lines = append(lines, "…")
			break
		}
		for _, i := range part.Answers {
			a, text := &c.Answers[i], d.shownAnswer(c, i)
			isWrongNumber := a.Kind == answer.Number && isMarkedWrong(d.notation().Format(a.Value))
			if text != "" && !isMarkedWrong(a.Value) && !isWrongNumber {
				lines = append(lines, escapeMarkdown(text))
				size += len(text)
				break
			}
		}
	}

	// An organizer may have corrected the key by marking it wrong, and another answer right.
	if i := slices.IndexFunc(c.Marks, func(m answer.Mark) bool { return m.Right }); i >= 0 && lines == nil {
		return escapeMarkdown(c.Marks[i].Answer)
	}
	return strings.Join(lines, "  \n") // two spaces are a line break
}

// WrongMarks returns a function that reports whether a mark makes a text wrong.
func (c *Clue) WrongMarks() func(text string) bool {
	if len(c.Marks) == 0 {
		return func(string) bool { return false }
	}

	markOf := (&answer.Guessable{Answers: c.Answers, Marks: c.Marks}).MarkOf()
	return func(text string) bool {
		mark := markOf(text)
		return mark != nil && !mark.Right
	}
}

// derivedSolutionSize returns at least the length of a solution that show_answers derives, and is quicker than that.
func (d *Document) derivedSolutionSize(c *Clue) int {
	marked := 0
	for _, mark := range c.Marks {
		marked = max(marked, 2*len(mark.Answer))
	}
	if c.Solution != "" || !d.ShowAnswers {
		return marked
	}

	const separator = 3
	choices := 0
	for _, choice := range c.Choices {
		choices += len(choice.Text)
	}
	choices = min(choices, maxChoiceTexts) + separator*len(c.Choices)

	total, longest := 0, 0
	for i := range c.Answers {
		size := choices
		if c.Answers[i].Kind != answer.Choice {
			size = len(d.shownAnswer(c, i))
		}
		total += size
		longest = max(longest, size)
	}

	// Escaping can double a text.
	return marked + 2*min(total, maxShownAnswers+longest) + separator*len(c.Answers)
}

// shownAnswer returns answer i of a clue as plain text in the document's language, or "" if it must not be shown.
//
// A code stays on its sheet for later runs, a pattern is no answer that a player could give, and an answer by team is
// that team's secret. The remaining kinds have no text.
func (d *Document) shownAnswer(c *Clue, i int) string {
	switch a := &c.Answers[i]; a.Kind {
	case answer.Text:
		path := under(at(under(at("clues", d.clueIndex()[c.ID]), "answers"), i), "value")
		return cmp.Or(d.original().translations[path].in(d.language), a.Value)
	case answer.Number:
		return d.FormatNumber(a.Value)
	case answer.Choice:
		return d.ChoiceTexts(c.ID, a.Value)
	case answer.Coordinates:
		if a.Center != nil { // a draft may lack it
			return a.Center.String()
		}
	default:
	}
	return ""
}

var (
	// inlineSyntax matches a character that may start formatting, a formula, an entity or a placeholder.
	inlineSyntax = lazyregexp.New("[\\\\*_`\\[<~$&|{]")
	// blockSyntax matches the start of a line that would be a heading, a quotation, a rule or an item of a list.
	blockSyntax = lazyregexp.New(`^(\d*)([#>+=-]|[.)](?: |$))`)
)

// escapeMarkdown returns the Markdown that is rendered as a line of plain text.
func escapeMarkdown(text string) string {
	return blockSyntax.ReplaceAllString(inlineSyntax.ReplaceAllString(strings.TrimSpace(text), `\$0`), `$1\$2`)
}

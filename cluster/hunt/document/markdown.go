package document

import (
	"errors"
	"strings"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/message"
)

// Limits of Markdown. Nodes and players' browsers both parse it, and neither can interrupt the
// parser, so a linear scan checks each text first. Exceeding a limit is Invalid.
const (
	maxMarkerColumn   = 100       // of a line's last list or quotation marker; bounds their nesting
	maxTextComplexity = 32 << 20  // of one text; see measureMarkdown
	maxHuntComplexity = 512 << 20 // of all texts of a document
)

const (
	formatting        = "*_~`[]<>"
	elementComplexity = 256 // of a line, a marker, a formatting character or a table cell
)

var (
	errNested = message.Errorf("has a list or a quotation that is indented by more than %d columns; indent it less",
		maxMarkerColumn)
	errComplex = errors.New("has too much formatting; divide it with empty lines, or attach long code as a file")

	blockMarkers = lazyregexp.New(`^(?:[ \t]*(?:>|(?:[-+*]|\d{1,9}[.)])[ \t]))+`)
)

// CheckMarkdown returns an error if a text is too complex to parse. The error continues a sentence
// about the text. It takes linear time.
func CheckMarkdown(text string) error {
	_, err := measureMarkdown(text)
	return err
}

// measureMarkdown returns the complexity of a text, or the error of CheckMarkdown. Complexity
// estimates the work of rendering: each element has a fixed cost, a formatting character may apply
// to its whole paragraph, and a reference stands for its definition. Code counts like other text,
// because only a parser can tell them apart.
func measureMarkdown(text string) (complexity int64, err error) {
	var p paragraph
	var definitionSize int64
	for line := range strings.Lines(text) {
		if strings.Trim(line, " \t\r\n") == "" {
			complexity += p.complexity()
			p = paragraph{}
		}
		// CommonMark also ends a line at a lone carriage return.
		for part := range strings.SplitSeq(strings.TrimRight(line, "\r\n"), "\r") {
			if err := p.addLine(part); err != nil {
				return 0, err
			}
		}
		if p.defines {
			definitionSize = max(definitionSize, p.size)
		}
	}

	// At worst, each opening bracket is a reference that expands to the largest definition.
	complexity += p.complexity() + definitionSize*int64(strings.Count(text, "["))
	if complexity > maxTextComplexity {
		return 0, errComplex
	}
	return complexity, nil
}

// paragraph has the counts of the lines between two empty ones.
type paragraph struct {
	size, lines, markers, formatting, columns int64

	defines bool // it may contain a link reference definition
}

func (p *paragraph) addLine(line string) error {
	markers := blockMarkers.FindString(line)
	if len(markers)+3*strings.Count(markers, "\t") > maxMarkerColumn { // a tab has up to four columns
		return errNested
	}
	p.size += int64(len(line))
	p.lines++
	p.markers += int64(len(strings.Fields(markers)))
	p.columns = max(p.columns, int64(strings.Count(line, "|")))
	p.defines = p.defines || strings.Contains(line, "]:")
	for i := range len(formatting) {
		p.formatting += int64(strings.Count(line, formatting[i:i+1]))
	}
	return nil
}

func (p *paragraph) complexity() int64 {
	elements := p.lines + p.markers + p.formatting + p.lines*p.columns
	return elements*elementComplexity + p.formatting*p.size
}

// checkMarkdown checks the complexity of each text, and of all together.
func (v *validator) checkMarkdown() {
	var total int64
	check := func(path string, text *string) {
		complexity, err := measureMarkdown(*text)
		if err != nil {
			v.problem(path, "%v", err)
		}
		total += complexity
	}
	each(v.doc, "markdown", check)
	each(v.doc, "reply", check)
	if total > maxHuntComplexity {
		v.problem("clues", "have too much formatting in all their texts together; attach the longest ones as files")
	}
}

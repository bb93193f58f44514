package document

import (
	"cmp"
	"slices"
	"strconv"

	"cairn/cluster/hunt/document/internal/display"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm"
	"cairn/fsm/message"
)

// maxProblems caps the problems reported, so that a malicious document cannot cause a large
// response.
const maxProblems = 100

// shownProblems is the number of problems included in the error message.
const shownProblems = 5

// Problem is one error or warning about a document.
type Problem struct {
	Path   string          // as in clues[3].unlock.all[0]; empty for the whole document
	Detail message.Message // what is wrong and, unless obvious, how to fix it
	Line   int             // 1-based source line; 0 if unknown
	Kind   ProblemKind
}

// ProblemKind marks the problems that some code treats differently from the others.
type ProblemKind uint8

// The kinds of problem.
const (
	OtherProblem ProblemKind = iota
	UnknownField             // an object has a field that its type lacks
	Cycle                    // clues need each other
	Unreachable              // a clue can never be unlocked, and is on no cycle itself
	Mistake                  // a valid setting that cannot do what its author means; see package lint
)

// String formats the problem on one line.
func (p Problem) String() string { return p.Message().Text }

// Message returns the detail, after the line and the path if the problem has them.
func (p Problem) Message() message.Message {
	m := p.Detail
	if p.Path != "" {
		m = message.New("%s: %s", p.Path, m)
	}
	if p.Line > 0 {
		m = message.New("line %d: %s", p.Line, m)
	}
	return m
}

// Problems lists up to 100 problems of one document, ordered by line.
type Problems []Problem

func (p *Problems) add(line int, path, format string, args ...any) {
	p.addKind(OtherProblem, line, path, format, args...)
}

func (p *Problems) addKind(kind ProblemKind, line int, path, format string, args ...any) {
	if len(*p) < maxProblems {
		*p = append(*p, Problem{Path: path, Detail: message.New(format, args...), Line: line, Kind: kind})
	}
}

// hasRelated reports whether there is a problem at, above or below path. If so, another problem at
// path is most likely a consequence of it.
func (p Problems) hasRelated(path string) bool {
	return slices.ContainsFunc(p, func(q Problem) bool { return within(q.Path, path) || within(path, q.Path) })
}

// err returns nil if there are no problems.
func (p Problems) err() error {
	if len(p) == 0 {
		return nil
	}
	slices.SortStableFunc(p, func(a, b Problem) int { return a.Line - b.Line })
	return &Error{Problems: p}
}

// Error reports an invalid hunt document. It wraps an *fsm.Error of kind Invalid with the same
// text.
type Error struct{ Problems Problems }

func (e *Error) Error() string { return e.Message().Text }

// Message implements message.Carrier.
func (e *Error) Message() message.Message {
	count := len(e.Problems)
	var shown []message.Message
	for _, p := range e.Problems[:min(count, shownProblems)] {
		shown = append(shown, p.Message())
	}
	list := message.Join("%s; %s", shown)
	if count > shownProblems {
		list = message.New("%s; and %d more", list, count-shownProblems)
	}

	switch {
	case count == 1:
		return message.New("the hunt has a problem: %s", list)
	case count < maxProblems:
		return message.New("the hunt has %d problems: %s", count, list)
	}
	return message.New("the hunt has %d problems or more: %s", count, list)
}

// Unwrap returns the error as an *fsm.Error of kind Invalid.
func (e *Error) Unwrap() error { return fsm.Errorf(fsm.Invalid, "%v", e) }

var listElement = lazyregexp.New(`(\w+)\[(\d+)\]`)

// elementNames are the formats that name an element of a list by its number.
var elementNames = map[string]string{
	"answers":    "answer %d",
	"categories": "category %d",
	"choices":    "choice %d",
	"divisions":  "division %d",
	"hints":      "hint %d",
	"nudges":     "nudge %d",
	"prizes":     "giveaway %d",
	"rounds":     "round %d",
	"stations":   "station %d",
}

// InWords names the list element at a path for use in a message: clues[2].answers[0] is `answer 1 of clue "Tower"`, or
// "answer 1 of clue 3" if the clue has no title.
func (d *Document) InWords(path string) message.Message {
	var parts []message.Message
	for _, m := range slices.Backward(listElement.FindAllStringSubmatch(path, -1)) {
		index, _ := strconv.Atoi(m[2]) // at wrote it
		switch {
		case m[1] != "clues":
			parts = append(parts, message.New(cmp.Or(elementNames[m[1]], "element %d"), index+1))
		case d.Clues[index].Title != "":
			parts = append(parts, message.New("clue %s", d.Clues[index].name()))
		default: // a translation would take any other argument after "clue" for an id
			parts = append(parts, message.New("clue %s", message.Verbatim(strconv.Itoa(index+1))))
		}
	}
	return message.Join("%s of %s", parts)
}

// name returns the clue's quoted title or first words for a message to its author, or its id if it has neither. Unlike
// ClueTitle it caches nothing, because an importer goes on editing the document.
func (c *Clue) name() string {
	if c.Title != "" {
		return display.Quote(c.Title)
	}
	if words := FirstWords(c.Prompt, titleWidth); words != "" {
		return display.Quote(words)
	}
	return string(c.ID)
}

// clueName is Clue.name for an id, which the document may lack.
func (d *Document) clueName(id fsm.ClueID) string {
	for i := range d.Clues {
		if d.Clues[i].ID == id {
			return d.Clues[i].name()
		}
	}
	return string(id)
}

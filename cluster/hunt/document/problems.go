package document

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cairn/fsm"
)

// maxProblems caps the problems reported, so that a malicious document cannot cause a large
// response.
const maxProblems = 100

// shownProblems is the number of problems included in the error message.
const shownProblems = 5

// Problem is one error or warning about a document.
type Problem struct {
	Path   string // as in clues[3].unlock.all[0]; empty for the whole document
	Detail string // what is wrong and, unless obvious, how to fix it
	Line   int    // 1-based source line; 0 if unknown
}

// String formats the problem on one line.
func (p Problem) String() string {
	out := p.Detail
	if p.Path != "" {
		out = p.Path + ": " + out
	}
	if p.Line > 0 {
		out = fmt.Sprintf("line %d: %s", p.Line, out)
	}
	return out
}

// Problems lists up to 100 problems of one document, ordered by line.
type Problems []Problem

func (p *Problems) add(line int, path, format string, args ...any) {
	if len(*p) < maxProblems {
		*p = append(*p, Problem{Path: path, Detail: fmt.Sprintf(format, args...), Line: line})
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

func (e *Error) Error() string {
	var b strings.Builder
	if n := len(e.Problems); n == 1 {
		b.WriteString("the hunt has a problem: ")
	} else if n < maxProblems {
		fmt.Fprintf(&b, "the hunt has %d problems: ", n)
	} else {
		fmt.Fprintf(&b, "the hunt has %d problems or more: ", n)
	}

	for i, p := range e.Problems {
		if i == shownProblems {
			fmt.Fprintf(&b, "; and %d more", len(e.Problems)-i)
			break
		}
		if i > 0 {
			b.WriteString("; ")
		}
		b.WriteString(p.String())
	}
	return b.String()
}

// Unwrap returns the error as an *fsm.Error of kind Invalid.
func (e *Error) Unwrap() error { return fsm.Errorf(fsm.Invalid, "%s", e.Error()) }

var listElement = regexp.MustCompile(`(\w+)\[(\d+)\]`)

// elementNames are the formats that name an element of a list by its number.
var elementNames = map[string]string{
	"answers":    "answer %d",
	"categories": "category %d",
	"choices":    "choice %d",
	"clues":      "clue %d",
	"divisions":  "division %d",
	"hints":      "hint %d",
	"nudges":     "near miss %d",
	"prizes":     "prize %d",
	"rounds":     "round %d",
	"stations":   "station %d",
}

// inWords names the list element at a path for use in a message: clues[2].answers[0] is `answer 1 of clue "Tower"`, or
// "answer 1 of clue 3" if the clue has no title.
func (d *Document) inWords(path string) string {
	var parts []string
	for _, m := range slices.Backward(listElement.FindAllStringSubmatch(path, -1)) {
		index, _ := strconv.Atoi(m[2]) // at wrote it
		if m[1] == "clues" && d.Clues[index].Title != "" {
			parts = append(parts, "clue "+d.Clues[index].name())
		} else {
			parts = append(parts, fmt.Sprintf(cmp.Or(elementNames[m[1]], "element %d"), index+1))
		}
	}
	return strings.Join(parts, " of ")
}

// name returns the clue's quoted title for use in a message, or its id if it has none.
func (c *Clue) name() string {
	if c.Title == "" {
		return string(c.ID)
	}
	return quote(c.Title)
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

// quote quotes user input, truncated for use in a message.
func quote(s string) string {
	const shown = 64
	if len(s) > shown {
		s = strings.ToValidUTF8(s[:shown], "") + "…"
	}
	return fmt.Sprintf("%q", s)
}

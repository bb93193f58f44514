package document

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document/internal/display"
	"cairn/fsm"
	"cairn/fsm/message"
)

// Draft is a document that is being edited: its syntax is correct, but it may have any other
// problem. It is immutable.
type Draft struct {
	root     *node
	unstated Defaults // see reading
	margin   bool     // see Document.AllowMargin
}

// ParseDraft parses JSON. The error is TooLarge, or an *Error with the syntax error.
func ParseDraft(ctx context.Context, data []byte) (*Draft, error) {
	root, err := parseTree(ctx, data, readJSON)
	return &Draft{root: root}, err
}

// ParseDraftYAML is ParseDraft for YAML.
func ParseDraftYAML(ctx context.Context, data []byte) (*Draft, error) {
	root, err := parseTree(ctx, data, readYAML)
	return &Draft{root: root}, err
}

// ID returns the id that the draft has, which need not be valid.
func (d *Draft) ID() fsm.HuntID {
	if id := d.root.child("id"); id != nil {
		return fsm.HuntID(id.text)
	}
	return ""
}

// Editing returns the draft as the edit of a hunt that has the given defaults. Otherwise a draft is that of a new hunt.
func (d *Draft) Editing(defaults Defaults) *Draft { return &Draft{d.root, defaults, d.margin} }

// WithMargin returns a draft that Check treats as [Document.AllowMargin] describes.
func (d *Draft) WithMargin() *Draft { return &Draft{d.root, d.unstated, true} }

// FilledJSON is [Document.FilledJSON] for as much of the draft as can be read.
func (d *Draft) FilledJSON() []byte {
	doc, _ := readDocument(d.root, d.unstated)
	return doc.FilledJSON()
}

// Check returns the problems that would keep the draft from being stored. If there are none, it
// returns the document. The problems have the lines of the draft's source.
func (d *Draft) Check(ctx context.Context) (doc *Document, errs Problems) {
	doc, err := decode(ctx, d.root, reading{unstated: d.unstated})
	if err == nil {
		doc.hasMargin = d.margin
		err = doc.checkStorable()
	}

	if bad, ok := errors.AsType[*Error](err); ok {
		for i, p := range bad.Problems {
			bad.Problems[i].Line = cmp.Or(p.Line, d.root.lineOf(p.Path))
		}
		return nil, bad.Problems
	} else if err != nil {
		return nil, Problems{{Detail: message.Of(err)}}
	}
	return doc, nil
}

// Locate returns the problems with the lines that their paths have in the draft's source.
func (d *Draft) Locate(problems Problems) Problems {
	problems = slices.Clone(problems)
	for i, p := range problems {
		problems[i].Line = d.root.lineOf(p.Path)
	}
	return problems
}

// JSON returns the draft as it was written, including unknown fields. A number that JSON cannot
// express exactly becomes a string.
func (d *Draft) JSON() []byte { return writeJSON(d.root, survivesFloat) }

// YAML is JSON in the form of a hunt file.
func (d *Draft) YAML() []byte {
	if d.root.kind != objectNode || len(d.root.keys) == 0 {
		return d.JSON()
	}
	return writeYAML(d.root)
}

// survivesFloat reports whether a literal is a JSON number that a client can hold in a float64
// without a loss of digits.
func survivesFloat(literal string) bool {
	f, err := strconv.ParseFloat(literal, 64)
	if err != nil || !json.Valid([]byte(literal)) {
		return false
	}
	if strings.Contains(literal, ".") {
		literal = strings.TrimSuffix(strings.TrimRight(literal, "0"), ".")
	}
	return formatFloat(f) == literal
}

// Clue returns a valid document that has only the given clue, with the fields that determine how
// a guess is matched. A problem elsewhere in the draft therefore does not prevent trying a guess.
// The error is NotFound, or an *Error whose paths are those of the draft.
func (d *Draft) Clue(ctx context.Context, id fsm.ClueID) (*Document, error) {
	index, clue, err := d.clue(id)
	if err != nil {
		return nil, err
	}

	decodeWith := func(ofHunt, ofClue []string) (*Document, error) {
		root := d.root.only(slices.Concat(ofHunt, matcherFields[Document](), []string{"defaults", "occasion"})...)
		reduced := clue.only(append(ofClue, matcherFields[Clue]()...)...)
		root.set("clues", node{kind: listNode, elems: []node{reduced}})
		return decode(ctx, &root, reading{unstated: d.unstated})
	}

	// The attempts decide what a near miss gets, and the prompt names units. Most guesses depend on neither, so both
	// are left out while they have a problem.
	doc, err := decodeWith([]string{"attempts"}, []string{"attempts", "prompt"})
	if err != nil {
		doc, err = decodeWith(nil, nil)
	}

	// The clue is the first of the reduced document, but may have another index in the draft.
	if bad, ok := errors.AsType[*Error](err); ok {
		for i := range bad.Problems {
			p := &bad.Problems[i]
			p.Path = strings.Replace(p.Path, "clues[0]", at("clues", index), 1)
		}
	}
	return doc, err
}

// Preview returns as much of the document and one of its clues as can be decoded. They are not
// validated, so they are fit for display only. The error is NotFound.
func (d *Draft) Preview(id fsm.ClueID) (*Document, *Clue, error) {
	index, _, err := d.clue(id)
	if err != nil {
		return nil, nil, err
	}
	doc, _ := readDocument(d.root, d.unstated)
	clue := &doc.Clues[index]
	if l := clue.Location; l != nil && l.Show == ShowArea {
		l.Center = cmp.Or(l.Center, l.Point) // Generate chooses it when the hunt is stored
	}
	return doc, clue, nil
}

// Allowance returns a clue's limit of attempts and the number of parts that solve it. Zero means
// no limit, or no parts.
func (d *Document) Allowance(c *Clue) (attempts, parts uint32) {
	return d.attemptLimit(c), c.partsRule().Needed
}

func (d *Draft) clue(id fsm.ClueID) (index int, clue *node, err error) {
	if clues := d.root.child("clues"); clues != nil && clues.kind == listNode {
		for i := range clues.elems {
			if n := clues.elems[i].child("id"); n != nil && n.text == string(id) {
				return i, &clues.elems[i], nil
			}
		}
	}
	return 0, nil, fsm.Errorf(fsm.NotFound, "the document has no clue %s", display.Quote(string(id)))
}

// only returns a copy of an object without its other fields.
func (n *node) only(fields ...string) node {
	out := node{kind: objectNode, line: n.line}
	for _, name := range fields {
		if child := n.child(name); child != nil {
			out.set(name, *child)
		}
	}
	return out
}

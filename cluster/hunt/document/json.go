package document

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"cairn/fsm"
)

// Parse parses a hunt from JSON. It returns TooLarge beyond MaxDocument, and otherwise an *Error
// that lists every problem in the document.
func Parse(data []byte) (*Document, error) {
	return ParseContext(context.Background(), data)
}

// ParseContext is like Parse, but returns Unavailable if ctx ends first. Use it for a client's input.
func ParseContext(ctx context.Context, data []byte) (*Document, error) {
	return parse(ctx, data, readJSON, false)
}

// ParseStored parses a document that Prepare accepted earlier. It skips the checks that depend on
// normalization, which changes with the Unicode tables and between releases. An answer that has
// become blank, or a nudge that now equals an answer, must not make a running hunt unreadable.
func ParseStored(data []byte) (*Document, error) {
	return parse(context.Background(), data, readJSON, true)
}

// errInterrupted replaces the error of a context, which would mean that the outcome is unknown.
var errInterrupted = fsm.Errorf(fsm.Unavailable,
	"the hunt could not be checked in time; repeat the request with a longer timeout, or simplify the hunt")

// treeReader returns either a tree or a syntax error.
type treeReader func(context.Context, []byte) (*node, *Problem)

// parse decodes and validates a document. For accepted, see Document.validate.
func parse(ctx context.Context, data []byte, syntax treeReader, accepted bool) (*Document, error) {
	root, err := parseTree(ctx, data, syntax)
	if err != nil {
		return nil, err
	}
	return decode(ctx, root, accepted)
}

func parseTree(ctx context.Context, data []byte, syntax treeReader) (*node, error) {
	if len(data) > MaxDocument {
		return nil, fsm.Errorf(fsm.TooLarge, "the hunt has %d bytes; at most %d are allowed", len(data), MaxDocument)
	}
	if bytes.HasPrefix(data, []byte("PK\x03\x04")) {
		return nil, Problems{
			{Detail: "is a zip archive, not a hunt file; pass an export to cairn hunt create -f or POST /v1/archives"},
		}.err()
	}
	if !utf8.Valid(data) {
		return nil, Problems{{Detail: "is not valid UTF-8"}}.err()
	}
	root, problem := syntax(ctx, data)
	if ctx.Err() != nil {
		return nil, errInterrupted
	}
	if problem != nil {
		return nil, Problems{*problem}.err()
	}
	return root, nil
}

func decode(ctx context.Context, root *node, accepted bool) (*Document, error) {
	r := reader{}
	d := r.document(root)
	if root.kind == objectNode {
		for _, p := range d.validate(ctx, accepted) {
			// An invalid part of a condition counts as satisfied, so it is not the cause of a cycle.
			if !r.explains(p.Path) || strings.HasPrefix(p.Detail, cycleDetail) {
				r.problems.add(root.lineOf(p.Path), p.Path, "%s", p.Detail)
			}
		}
	}
	if ctx.Err() != nil {
		return nil, errInterrupted
	}
	if err := r.problems.err(); err != nil {
		return nil, err
	}
	return d, nil
}

// readJSON checks the syntax of the whole input first, because json.Decoder.Token gives less
// precise errors and does not detect trailing data.
func readJSON(_ context.Context, data []byte) (*node, *Problem) {
	var whole json.RawMessage
	if err := json.Unmarshal(data, &whole); err != nil {
		return nil, jsonProblem(data, err)
	}
	b := jsonBuilder{data: data, dec: json.NewDecoder(bytes.NewReader(data)), line: 1}
	b.dec.UseNumber()
	var root node
	if p := b.value(&root, 1); p != nil {
		return nil, p
	}
	return &root, nil
}

func jsonProblem(data []byte, err error) *Problem {
	syntax, ok := errors.AsType[*json.SyntaxError](err)
	if !ok {
		return &Problem{Detail: "is not JSON: " + err.Error()}
	}
	detail := "is not JSON: " + syntax.Error()
	if strings.Contains(detail, "unexpected end") {
		detail = "is not JSON: unexpected end of input"
	}
	seen := data[:min(int(syntax.Offset), len(data))]
	return &Problem{Detail: detail, Line: 1 + bytes.Count(seen, []byte("\n"))}
}

// jsonBuilder builds a tree from syntactically valid JSON.
type jsonBuilder struct {
	data   []byte
	dec    *json.Decoder
	off    int // offset up to which lines are counted
	line   int
	values int
}

// value reads one value into n.
func (b *jsonBuilder) value(n *node, depth int) *Problem {
	token, err := b.dec.Token()
	if err != nil {
		return &Problem{Detail: "is not JSON: " + err.Error(), Line: b.line}
	}
	end := int(b.dec.InputOffset())
	b.line += bytes.Count(b.data[b.off:end], []byte("\n"))
	b.off = end
	n.line = b.line
	b.values++
	if p := checkTreeSize(b.values, depth, b.line); p != nil {
		return p
	}
	switch v := token.(type) {
	case bool:
		n.kind = boolNode
		n.boolean = v
	case json.Number:
		n.kind = numberNode
		n.text = v.String()
	case string:
		n.kind = textNode
		n.text = v
		if strings.ContainsAny(v, "\uFDD0\uFDD1\uFDD2\uFDD3") { // YAML could not express the document
			return &Problem{Detail: "the noncharacters U+FDD0 to U+FDD3 are not allowed", Line: b.line}
		}
	case json.Delim:
		n.kind = listNode
		if v == '{' {
			n.kind = objectNode
		}
		return b.inside(n, depth)
	}
	return nil
}

// inside reads the rest of a list or object whose opening token was read.
func (b *jsonBuilder) inside(n *node, depth int) *Problem {
	for b.dec.More() {
		if n.kind == objectNode {
			var key node
			if p := b.value(&key, depth); p != nil {
				return p
			}
			n.keys = append(n.keys, key.text)
		}
		n.elems = append(n.elems, node{})
		if p := b.value(&n.elems[len(n.elems)-1], depth+1); p != nil {
			return p
		}
	}
	if _, err := b.dec.Token(); err != nil {
		return &Problem{Detail: "is not JSON: " + err.Error(), Line: b.line}
	}
	return nil
}

// checkTreeSize rejects a tree that is too large or too deep to traverse.
func checkTreeSize(values, depth, line int) *Problem {
	switch {
	case values > MaxValues:
		return &Problem{Detail: fmt.Sprintf("has too many values; a hunt has at most %d", MaxValues), Line: line}
	case depth > MaxNesting:
		return &Problem{Detail: fmt.Sprintf("is nested too deeply; at most %d levels", MaxNesting), Line: line}
	}
	return nil
}

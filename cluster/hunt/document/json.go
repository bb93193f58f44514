package document

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"strconv"
	"strings"

	"cairn/fsm/message"
)

// LooksLikeJSON reports whether a hunt without a file extension or media type is meant as JSON: it is an object whose
// first name is in double quotes. YAML may begin with a brace too, as in {id: park}. A syntax error later in the text
// does not make it YAML, so that its author gets the error of the intended format.
func LooksLikeJSON(data []byte) bool {
	rest, isObject := bytes.CutPrefix(bytes.TrimSpace(data), []byte("{"))
	rest = bytes.TrimSpace(rest)
	return isObject && (len(rest) == 0 || rest[0] == '"' || rest[0] == '}')
}

func readJSON(_ context.Context, data []byte) (*node, *Problem) { return buildJSON(data, false) }

// readStoredJSON is readJSON for a stored document. It keeps the meta of each clue as text, which it becomes anyway. As
// a tree, a list of digits would take fifty times as much memory.
func readStoredJSON(_ context.Context, data []byte) (*node, *Problem) { return buildJSON(data, true) }

// buildJSON checks the syntax of the whole input first, because reading the tokens of one value does
// not detect trailing data.
func buildJSON(data []byte, stored bool) (*node, *Problem) {
	if !json.Valid(data) {
		return nil, jsonProblem(data, json.Unmarshal(data, new(json.RawMessage)))
	}

	// The first request of an idle hunt waits for this, and json.Decoder.Token is slower than jsontext.
	// With these options, jsontext accepts all that json.Valid does.
	dec := jsontext.NewDecoder(bytes.NewBuffer(data),
		jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	b := jsonBuilder{data: data, dec: dec, line: 1, stored: stored}
	var root node
	if p := b.value(&root, 1); p != nil {
		return nil, p
	}
	return &root, nil
}

// endsEarly reports whether the input has ended within a value. Package json says that only in the error's text: the
// offset is the same for a wrong last character.
func endsEarly(err *json.SyntaxError) bool { return strings.Contains(err.Error(), "unexpected end") }

func jsonProblem(data []byte, err error) *Problem {
	syntax, ok := errors.AsType[*json.SyntaxError](err)
	if !ok {
		return &Problem{Detail: message.New("is not JSON: %s", err)}
	}
	detail := message.New("is not JSON: %s", syntax)
	if endsEarly(syntax) {
		detail = message.Plain("is not JSON: unexpected end of input")
	}
	seen := data[:min(int(syntax.Offset), len(data))]
	return &Problem{Detail: detail, Line: 1 + bytes.Count(seen, []byte("\n"))}
}

// jsonBuilder builds a tree from syntactically valid JSON.
type jsonBuilder struct {
	data   []byte
	dec    *jsontext.Decoder
	off    int // offset up to which lines are counted
	line   int
	values int

	stored  bool   // see readStoredJSON
	section string // the field of the root that is being read
}

// value reads one value into n.
func (b *jsonBuilder) value(n *node, depth int) *Problem {
	token, err := b.dec.ReadToken()
	if err != nil {
		return &Problem{Detail: message.New("is not JSON: %s", err), Line: b.line}
	}

	end := int(b.dec.InputOffset())
	b.line += bytes.Count(b.data[b.off:end], []byte("\n"))
	b.off = end
	n.line = b.line

	b.values++
	if p := checkTreeSize(b.values, depth, b.line); p != nil {
		return p
	}

	switch token.Kind() {
	case 't', 'f':
		n.kind = boolNode
		n.boolean = token.Bool()
	case '0':
		n.kind = numberNode
		n.text = token.String() // as it is written
	case '"':
		n.kind = textNode
		n.text = token.String()
		// The YAML parser reserves these characters (see yamlMask), so such a document could not be exported.
		// ContainsAny is slow, so their first byte is searched for first.
		if strings.Contains(n.text, "\xEF") && strings.ContainsAny(n.text, "\uFDD0\uFDD1\uFDD2\uFDD3") {
			return &Problem{Detail: message.Plain("the noncharacters U+FDD0 to U+FDD3 are not allowed"), Line: b.line}
		}
	case '[':
		n.kind = listNode
		return b.elements(n, depth)
	case '{':
		n.kind = objectNode
		return b.elements(n, depth)
	}
	return nil
}

// elements reads the rest of a list or object whose opening token was read.
func (b *jsonBuilder) elements(n *node, depth int) *Problem {
	for b.dec.PeekKind() != ']' && b.dec.PeekKind() != '}' {
		if n.kind == objectNode {
			var key node
			if p := b.value(&key, depth); p != nil {
				return p
			}
			n.keys = append(n.keys, key.text)

			const rootDepth, clueDepth = 1, 3
			if depth == rootDepth {
				b.section = key.text
			}
			if b.stored && b.section == "clues" && depth == clueDepth && key.text == "meta" {
				n.elems = append(n.elems, b.verbatim())
				continue
			}
		}
		n.elems = append(n.elems, node{})
		if p := b.value(&n.elems[len(n.elems)-1], depth+1); p != nil {
			return p
		}
	}
	if _, err := b.dec.ReadToken(); err != nil {
		return &Problem{Detail: message.New("is not JSON: %s", err), Line: b.line}
	}
	return nil
}

// verbatim reads one value as a literal, like the result of writeMeta.
func (b *jsonBuilder) verbatim() node {
	text, _ := b.dec.ReadValue() // the syntax has been checked
	if string(text) == "null" {
		return node{}
	}
	return numberOf(string(text))
}

// checkTreeSize rejects a tree that is too large or too deep to traverse.
func checkTreeSize(values, depth, line int) *Problem {
	switch {
	case values > MaxValues:
		return &Problem{Detail: message.New("has too many values; a hunt has at most %d", MaxValues), Line: line}
	case depth > MaxNesting:
		return &Problem{Detail: message.New("is nested too deeply; at most %d levels", MaxNesting), Line: line}
	}
	return nil
}

// writeJSON writes a tree without white space. If bare is not nil, the numbers that it rejects
// become strings.
func writeJSON(root *node, bare func(number string) bool) []byte {
	w := &jsonWriter{bare: bare}
	w.encoder = json.NewEncoder(&w.out)
	w.encoder.SetEscapeHTML(false) // Markdown stays readable
	w.value(root)
	return w.out.Bytes()
}

type jsonWriter struct {
	out     bytes.Buffer
	encoder *json.Encoder
	bare    func(number string) bool
}

func (w *jsonWriter) value(n *node) {
	switch {
	case n.kind == nullNode:
		w.out.WriteString("null")
	case n.kind == boolNode:
		w.out.WriteString(strconv.FormatBool(n.boolean))
	case n.kind == listNode:
		w.collection('[', n, ']')
	case n.kind == objectNode:
		w.collection('{', n, '}')
	case n.kind == numberNode && (w.bare == nil || w.bare(n.text)):
		w.out.WriteString(n.text)
	default:
		w.quote(n.text)
	}
}

func (w *jsonWriter) collection(opening byte, n *node, closing byte) {
	w.out.WriteByte(opening)
	for i := range n.elems {
		if i > 0 {
			w.out.WriteByte(',')
		}
		if n.kind == objectNode {
			w.quote(n.keys[i])
			w.out.WriteByte(':')
		}
		w.value(&n.elems[i])
	}
	w.out.WriteByte(closing)
}

func (w *jsonWriter) quote(s string) {
	if err := w.encoder.Encode(s); err != nil {
		panic("document: a string cannot be encoded: " + err.Error())
	}
	w.out.Truncate(w.out.Len() - 1) // the encoder's trailing newline
}

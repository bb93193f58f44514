package document

import (
	"slices"
	"strconv"
	"strings"
)

// node is a JSON or YAML value. It keeps its line number so that validation can report where a
// problem is.
type node struct {
	kind    nodeKind
	line    int
	text    string   // string value or number literal
	boolean bool     // boolean value
	keys    []string // object keys in source order, including duplicates
	elems   []node   // list elements or object values
}

// count returns the number of values in the tree.
func (n *node) count() int {
	values := 1
	for i := range n.elems {
		values += n.elems[i].count()
	}
	return values
}

type nodeKind uint8

const (
	nullNode nodeKind = iota
	boolNode
	numberNode
	textNode
	listNode
	objectNode
)

func (k nodeKind) String() string {
	return [...]string{"null", "true or false", "a number", "a string", "a list", "an object"}[k]
}

func textOf(s string) node { return node{kind: textNode, text: s} }

func numberOf(literal string) node { return node{kind: numberNode, text: literal} }

func integerOf(n int) node { return numberOf(strconv.Itoa(n)) }

// set replaces a field of an object, or appends it.
func (n *node) set(field string, value node) {
	if child := n.child(field); child != nil {
		*child = value
		return
	}
	n.keys = append(n.keys, field)
	n.elems = append(n.elems, value)
}

// find returns the value at a path without indexes, or nil.
func (n *node) find(path string) *node {
	for name := range strings.SplitSeq(path, ".") {
		if n = n.child(name); n == nil {
			break
		}
	}
	return n
}

// remove removes the value at a path without indexes, which must exist.
func (n *node) remove(path string) {
	if name, rest, nested := strings.Cut(path, "."); nested {
		n.child(name).remove(rest)
	} else {
		*n = n.without(name)
	}
}

func (n node) json() string { return string(writeJSON(&n, nil)) }

// lineOf returns the line of the value at path. For a missing value it returns the line of the
// closest existing ancestor.
func (n *node) lineOf(path string) int {
	for path != "" {
		step, rest := cutStep(path)
		child := n.child(step)
		if child == nil {
			break
		}
		n = child
		path = rest
	}
	return n.line
}

// cutStep cuts "a[0].b" into "a" and "[0].b", and "[0].b" into "[0]" and "b".
func cutStep(path string) (step, rest string) {
	if path[0] == '[' {
		end := strings.IndexByte(path, ']') + 1
		return path[:end], strings.TrimPrefix(path[end:], ".")
	}
	if i := strings.IndexAny(path, ".["); i >= 0 {
		return path[:i], strings.TrimPrefix(path[i:], ".")
	}
	return path, ""
}

// child returns the child selected by step, which is a field name or a bracketed index.
func (n *node) child(step string) *node {
	if strings.HasPrefix(step, "[") {
		i, err := strconv.Atoi(strings.Trim(step, "[]"))
		if err != nil || n.kind != listNode || i >= len(n.elems) {
			return nil
		}
		return &n.elems[i]
	}
	for i, key := range n.keys {
		if key == step {
			return &n.elems[i]
		}
	}
	return nil
}

// under joins a path and the name of a field.
func under(path, field string) string {
	if path == "" {
		return field
	}
	return path + "." + field
}

// at joins a path and an index.
func at(path string, i int) string { return path + "[" + strconv.Itoa(i) + "]" }

// within reports whether the path inner equals outer or is nested in it. The empty root path
// contains no other path, so that an unknown top-level field does not suppress other problems.
func within(inner, outer string) bool {
	rest, ok := strings.CutPrefix(inner, outer)
	return ok && (rest == "" || rest[0] == '.' || rest[0] == '[')
}

// without returns a copy of an object that lacks some fields. Any other value is returned as it is.
func (n *node) without(fields ...string) node {
	if n.kind != objectNode {
		return *n
	}
	out := node{kind: objectNode, line: n.line}
	for i, key := range n.keys {
		if !slices.Contains(fields, key) {
			out.keys = append(out.keys, key)
			out.elems = append(out.elems, n.elems[i])
		}
	}
	return out
}

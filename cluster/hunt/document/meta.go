package document

import (
	"encoding/json"
	"slices"

	"cairn/cluster/hunt/document/internal/display"
)

const (
	// maxMeta limits the bytes of JSON that a hunt or a clue passes on to apps.
	maxMeta = 4 << 10
	// maxMetaKey keeps a field name, with its escapes, within YAML's limit of 1,024 characters.
	maxMetaKey = 200
)

func init() {
	define(format[string]{name: "json", read: readMeta, write: writeMeta, schema: "type: null"})
	define(format[string]{name: "object", read: readObject, write: writeMeta, schema: "type: object"})
}

// readObject is readMeta for a value that must be an object.
func readObject(in inputValue, to *string) {
	if in.kind != objectNode {
		in.problem("must be an object with fields, such as the id of a booking")
		return
	}
	readMeta(in, to)
}

// readMeta reads any value as compact JSON.
func readMeta(in inputValue, to *string) {
	data := writeJSON(in.node, nil)
	if len(data) > maxMeta {
		in.problem("has more than %d bytes as JSON", maxMeta)
		return
	}
	checkJSON(in)
	*to = string(data)
}

func writeMeta(w *writer, meta *string) node {
	if w.short {
		return *literalTree(*meta)
	}
	return numberOf(*meta) // written verbatim
}

// checkJSON reports what would not survive the conversion between JSON and YAML.
func checkJSON(in inputValue) {
	if in.kind == numberNode && !json.Valid([]byte(in.text)) {
		in.problem("is %s, which is not a number in JSON; use plain digits or quotes", display.Quote(in.text))
	}
	for i, key := range in.keys {
		line := in.elems[i].line
		if slices.Contains(in.keys[:i], key) {
			in.problems.add(line, in.path, "has the field %s twice", display.Quote(key))
		}
		if len(key) > maxMetaKey {
			in.problems.add(line, in.path, "has a field name of more than %d bytes", maxMetaKey)
		}
	}
	for i := range in.elems {
		checkJSON(inputValue{node: &in.elems[i], path: in.path, problems: in.problems})
	}
}

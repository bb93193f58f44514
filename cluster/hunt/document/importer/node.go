package importer

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/message"
)

// node is an XML element or attribute, a JSON or YAML value, or a row or cell of a table. Methods
// that return a node or its text mark it as read. All accept a nil node, which is an absent one.
type node struct {
	name     string // without a namespace; empty for an element of a list
	text     string // of a scalar, as written; empty for null
	children []*node
	list     bool
	literal  bool // text is a JSON number or boolean

	read    bool
	ignored bool            // nothing in it is reported
	item    itemName        // if set, the name under which its unread descendants are reported
	label   message.Message // if set, the name is not from the source, and is the text of this message
}

// all returns the children that have one of the names.
func (n *node) all(names ...string) (found []*node) {
	for i := 0; n != nil && i < len(n.children); i++ {
		if c := n.children[i]; slices.Contains(names, c.name) {
			c.read = true
			found = append(found, c)
		}
	}
	return found
}

// peek returns the first child with the name, without marking it.
func (n *node) peek(name string) *node {
	for i := 0; n != nil && i < len(n.children); i++ {
		if n.children[i].name == name {
			return n.children[i]
		}
	}
	return nil
}

// get follows a path of names.
func (n *node) get(path ...string) *node {
	for _, name := range path {
		n = n.peek(name)
		if n != nil {
			n.read = true
		}
	}
	return n
}

// raw returns the text at a path.
func (n *node) raw(path ...string) string {
	n = n.get(path...)
	if n == nil {
		return ""
	}
	return n.text
}

// str returns the text at a path, without the white space at its ends.
func (n *node) str(path ...string) string { return strings.TrimSpace(n.raw(path...)) }

// values returns the elements of a list. Any other value that is not empty is a list of itself.
func (n *node) values() []*node {
	switch {
	case n.empty():
		return nil
	case n.list:
		return n.all("")
	}
	return []*node{n}
}

// ignore excludes children from the report. It is for syntax, and for data that has its own note.
func (n *node) ignore(names ...string) {
	for _, c := range n.all(names...) {
		c.ignored = true
	}
}

func (n *node) empty() bool {
	if n == nil {
		return true
	}
	return strings.TrimSpace(n.text) == "" && !slices.ContainsFunc(n.children, func(c *node) bool { return !c.empty() })
}

// json returns the value for encoding/json.
func (n *node) json() any {
	switch {
	case n.literal:
		return json.RawMessage(n.text)
	case n.list:
		list := make([]any, len(n.children))
		for i, c := range n.children {
			list[i] = c.json()
		}
		return list
	case len(n.children) > 0:
		object := map[string]any{}
		for _, c := range n.children {
			object[c.name] = c.json()
		}
		return object
	}
	return n.text
}

// budget counts what an import has parsed, over all of its files.
type budget struct{ bytes, nodes int }

func (b *budget) read(r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, int64(MaxText-b.bytes)+1))
	if err != nil {
		return nil, invalid("the source cannot be read: %v", err)
	}
	return data, b.spend(len(data))
}

func (b *budget) spend(bytes int) error {
	b.bytes += bytes
	if b.bytes > MaxText {
		return fsm.Errorf(fsm.TooLarge, "the source has more than %d MiB of text", MaxText>>20)
	}
	return nil
}

// add appends a new node to parent.
func (b *budget) add(parent *node, name string, depth int) (*node, error) {
	b.nodes++
	switch {
	case b.nodes > MaxNodes:
		return nil, fsm.Errorf(fsm.TooLarge, "the source has more than %d values; remove its tracks, or split it",
			MaxNodes)
	case depth > MaxDepth:
		return nil, fsm.Errorf(fsm.TooLarge, "the source is nested more than %d levels deep", MaxDepth)
	}
	n := &node{name: name}
	parent.children = append(parent.children, n)
	return n, nil
}

func (b *budget) decodeJSON(text string) (*node, error) {
	if err := json.Unmarshal([]byte(text), new(json.RawMessage)); err != nil {
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			return nil, invalid("the JSON is malformed in line %d: %v",
				1+strings.Count(text[:syntax.Offset], "\n"), err)
		}
		return nil, invalid("the JSON is malformed: %v", err)
	}
	dec := json.NewDecoder(strings.NewReader(text))
	dec.UseNumber()
	var top node
	if err := b.jsonValue(dec, &top, "", 0); err != nil {
		return nil, err
	}
	return top.children[0], nil
}

// jsonValue reads one value of valid JSON, so the decoder cannot fail.
func (b *budget) jsonValue(dec *json.Decoder, parent *node, name string, depth int) error {
	n, err := b.add(parent, name, depth)
	if err != nil {
		return err
	}

	switch token, _ := dec.Token(); v := token.(type) {
	case string:
		n.text = v
	case json.Number, bool:
		text, _ := json.Marshal(v)
		n.text = string(text)
		n.literal = true
	case json.Delim:
		n.list = v == '['
		for dec.More() {
			var key json.Token = ""
			if !n.list {
				key, _ = dec.Token()
			}
			if err := b.jsonValue(dec, n, key.(string), depth+1); err != nil {
				return err
			}
		}
		_, _ = dec.Token() // the closing bracket
	}
	return nil
}

// decodeYAML keeps scalars as they are written, so that the flag 0042 is not read as a number.
func (b *budget) decodeYAML(ctx context.Context, text string) (*node, error) {
	if len(text) > document.MaxRemoteYAML { // the budget applies only after parsing
		return nil, invalid("the file exceeds %d MiB", document.MaxRemoteYAML>>20)
	}
	docs, syntax := document.ParseYAMLNodesContext(ctx, []byte(text))
	if syntax != nil {
		problem := message.New("the YAML is malformed in line %d: %s", syntax.Line, syntax.Msg)
		return nil, invalid("%s", syntax.WithAdvice(problem))
	}
	if len(docs) != 1 {
		return nil, invalid("the file has %d YAML documents instead of one", len(docs))
	}
	var top node
	if err := b.yamlValue(docs[0], &top, "", 0); err != nil {
		return nil, err
	}
	return top.children[0], nil
}

func (b *budget) yamlValue(from *yaml.Node, parent *node, name string, depth int) error {
	n, err := b.add(parent, name, depth)
	if err != nil {
		return err
	}

	if from.Kind == yaml.AliasNode {
		from = from.Alias
	}
	if from.Tag == "!!null" {
		return nil
	}

	n.text = from.Value
	n.list = from.Kind == yaml.SequenceNode
	// Aliases can repeat a text any number of times, so it is charged each time that it is used.
	if err := b.spend(len(n.text)); err != nil {
		return err
	}

	// The content of a mapping alternates between keys and values.
	for i := 0; i < len(from.Content); i++ {
		key := ""
		if !n.list {
			key = from.Content[i].Value
			i++
		}
		if err := b.yamlValue(from.Content[i], n, key, depth+1); err != nil {
			return err
		}
	}
	if !n.list {
		n.children = mergeKeys(n.children)
	}
	return nil
}

// mergeKeys expands "<<", and resolves repeated keys as ctfcli's parser does: the last one wins.
// The others are kept after it, so that they are reported.
func mergeKeys(fields []*node) (merged []*node) {
	var inherited []*node
	last := map[string]*node{}
	seen := map[string]bool{}
	for _, f := range fields {
		last[f.name] = f
	}

	for _, f := range fields {
		switch {
		case f.name == "<<":
			for _, source := range f.values() {
				inherited = append(inherited, source.children...)
			}
		case last[f.name] != f:
			f.name += " (repeated)"
			fallthrough
		default:
			merged = append(merged, f)
			seen[f.name] = true
		}
	}

	// A mapping's own fields take precedence over those that it merges.
	for _, f := range inherited {
		if !seen[f.name] {
			merged = append(merged, f)
			seen[f.name] = true
		}
	}
	return merged
}

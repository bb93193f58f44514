package decode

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

// Node is an XML element or attribute, a JSON or YAML value, or a row or cell of a table. Methods
// that return a node or its text mark it as read. All accept a nil node, which is an absent one.
type Node struct {
	Name     string // without a namespace; empty for an element of a list
	Text     string // of a scalar, as written; empty for null
	Children []*Node
	List     bool
	literal  bool // text is a JSON number or boolean

	Read    bool
	Ignored bool            // nothing in it is reported
	Item    ItemName        // if set, the name under which its unread descendants are reported
	Label   message.Message // if set, the name is not from the source, and is the text of this message
}

// All returns the children that have one of the names.
func (n *Node) All(names ...string) (found []*Node) {
	for i := 0; n != nil && i < len(n.Children); i++ {
		if c := n.Children[i]; slices.Contains(names, c.Name) {
			c.Read = true
			found = append(found, c)
		}
	}
	return found
}

// Peek returns the first child with the name, without marking it.
func (n *Node) Peek(name string) *Node {
	for i := 0; n != nil && i < len(n.Children); i++ {
		if n.Children[i].Name == name {
			return n.Children[i]
		}
	}
	return nil
}

// Get follows a path of names.
func (n *Node) Get(path ...string) *Node {
	for _, name := range path {
		n = n.Peek(name)
		if n != nil {
			n.Read = true
		}
	}
	return n
}

// Raw returns the text at a path.
func (n *Node) Raw(path ...string) string {
	n = n.Get(path...)
	if n == nil {
		return ""
	}
	return n.Text
}

// Str returns the text at a path, without the white space at its ends.
func (n *Node) Str(path ...string) string { return strings.TrimSpace(n.Raw(path...)) }

// Values returns the elements of a list. Any other value that is not empty is a list of itself.
func (n *Node) Values() []*Node {
	switch {
	case n.Empty():
		return nil
	case n.List:
		return n.All("")
	}
	return []*Node{n}
}

// Ignore excludes children from the report. It is for syntax, and for data that has its own note.
func (n *Node) Ignore(names ...string) {
	for _, c := range n.All(names...) {
		c.Ignored = true
	}
}

// Empty reports whether neither the node nor its descendants have any text.
func (n *Node) Empty() bool {
	if n == nil {
		return true
	}
	return strings.TrimSpace(n.Text) == "" && !slices.ContainsFunc(n.Children, func(c *Node) bool { return !c.Empty() })
}

// JSON returns the value for encoding/json.
func (n *Node) JSON() any {
	switch {
	case n.literal:
		return json.RawMessage(n.Text)
	case n.List:
		list := make([]any, len(n.Children))
		for i, c := range n.Children {
			list[i] = c.JSON()
		}
		return list
	case len(n.Children) > 0:
		object := map[string]any{}
		for _, c := range n.Children {
			object[c.Name] = c.JSON()
		}
		return object
	}
	return n.Text
}

// Budget counts what an import has parsed, over all of its files.
type Budget struct{ bytes, nodes int }

// Read returns the content of a file. The error is TooLarge once all files exceed MaxText.
func (b *Budget) Read(r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, int64(MaxText-b.bytes)+1))
	if err != nil {
		return nil, Invalid("the source cannot be read: %v", err)
	}
	return data, b.spend(len(data))
}

func (b *Budget) spend(bytes int) error {
	b.bytes += bytes
	if b.bytes > MaxText {
		return fsm.Errorf(fsm.TooLarge, "the source has more than %d MiB of text", MaxText>>20)
	}
	return nil
}

// add appends a new node to parent.
func (b *Budget) add(parent *Node, name string, depth int) (*Node, error) {
	b.nodes++
	switch {
	case b.nodes > MaxNodes:
		return nil, fsm.Errorf(fsm.TooLarge, "the source has more than %d values; remove its tracks, or split it",
			MaxNodes)
	case depth > MaxDepth:
		return nil, fsm.Errorf(fsm.TooLarge, "the source is nested more than %d levels deep", MaxDepth)
	}
	n := &Node{Name: name}
	parent.Children = append(parent.Children, n)
	return n, nil
}

// DecodeJSON returns the tree of a JSON text. The error is Invalid or TooLarge.
func (b *Budget) DecodeJSON(text string) (*Node, error) {
	if err := json.Unmarshal([]byte(text), new(json.RawMessage)); err != nil {
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			return nil, Invalid("the JSON is malformed in line %d: %v",
				1+strings.Count(text[:syntax.Offset], "\n"), err)
		}
		return nil, Invalid("the JSON is malformed: %v", err)
	}
	dec := json.NewDecoder(strings.NewReader(text))
	dec.UseNumber()
	var top Node
	if err := b.jsonValue(dec, &top, "", 0); err != nil {
		return nil, err
	}
	return top.Children[0], nil
}

// DecodeList returns a list of the texts between separators; see Split. The error is TooLarge.
func (b *Budget) DecodeList(text, separator string) (*Node, error) {
	list := &Node{List: true}
	for part := range Split(text, separator) {
		n, err := b.add(list, "", 0)
		if err != nil {
			return nil, err
		}
		n.Text = part
	}
	return list, nil
}

// jsonValue reads one value of valid JSON, so the decoder cannot fail.
func (b *Budget) jsonValue(dec *json.Decoder, parent *Node, name string, depth int) error {
	n, err := b.add(parent, name, depth)
	if err != nil {
		return err
	}

	switch token, _ := dec.Token(); v := token.(type) {
	case string:
		n.Text = v
	case json.Number, bool:
		text, _ := json.Marshal(v)
		n.Text = string(text)
		n.literal = true
	case json.Delim:
		n.List = v == '['
		for dec.More() {
			var key json.Token = ""
			if !n.List {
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

// DecodeYAML keeps scalars as they are written, so that the flag 0042 is not read as a number.
func (b *Budget) DecodeYAML(ctx context.Context, text string) (*Node, error) {
	if len(text) > document.MaxRemoteYAML { // the budget applies only after parsing
		return nil, Invalid("the file exceeds %d MiB", document.MaxRemoteYAML>>20)
	}
	docs, syntax := document.ParseYAMLNodesContext(ctx, []byte(text))
	if syntax != nil {
		problem := message.New("the YAML is malformed in line %d: %s", syntax.Line, syntax.Msg)
		return nil, Invalid("%s", syntax.WithAdvice(problem))
	}
	if len(docs) != 1 {
		return nil, Invalid("the file has %d YAML documents instead of one", len(docs))
	}
	var top Node
	if err := b.yamlValue(docs[0], &top, "", 0); err != nil {
		return nil, err
	}
	return top.Children[0], nil
}

func (b *Budget) yamlValue(from *yaml.Node, parent *Node, name string, depth int) error {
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

	n.Text = from.Value
	n.List = from.Kind == yaml.SequenceNode
	// Aliases can repeat a text any number of times, so it is charged each time that it is used.
	if err := b.spend(len(n.Text)); err != nil {
		return err
	}

	// The content of a mapping alternates between keys and values.
	for i := 0; i < len(from.Content); i++ {
		key := ""
		if !n.List {
			key = from.Content[i].Value
			i++
		}
		if err := b.yamlValue(from.Content[i], n, key, depth+1); err != nil {
			return err
		}
	}
	if !n.List {
		n.Children = mergeKeys(n.Children)
	}
	return nil
}

// mergeKeys expands "<<", and resolves repeated keys as ctfcli's parser does: the last one wins.
// The others are kept after it, so that they are reported.
func mergeKeys(fields []*Node) (merged []*Node) {
	var inherited []*Node
	last := map[string]*Node{}
	seen := map[string]bool{}
	for _, f := range fields {
		last[f.Name] = f
	}

	for _, f := range fields {
		switch {
		case f.Name == "<<":
			for _, source := range f.Values() {
				inherited = append(inherited, source.Children...)
			}
		case last[f.Name] != f:
			f.Name += " (repeated)"
			fallthrough
		default:
			merged = append(merged, f)
			seen[f.Name] = true
		}
	}

	// A mapping's own fields take precedence over those that it merges.
	for _, f := range inherited {
		if !seen[f.Name] {
			merged = append(merged, f)
			seen[f.Name] = true
		}
	}
	return merged
}

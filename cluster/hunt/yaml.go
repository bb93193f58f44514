package hunt

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"cairn/cluster/yamldoc"
)

// ParseYAML reads a hunt from YAML: the same document in another syntax, read
// as strictly. One document a file; no anchors, aliases, merge keys and tags, so
// that what is read is what is written. A text that looks like a number, true,
// false or null needs quotes. The errors are those of Parse.
func ParseYAML(data []byte) (*Document, error) {
	return parse(data, readYAML, (*Document).Validate)
}

func readYAML(data []byte) (*node, *Problem) {
	docs, err := yamldoc.Parse(data)
	switch {
	case err != nil:
		return nil, &Problem{Detail: "is not YAML: " + err.Msg, Line: err.Line}
	case len(docs) == 0:
		return nil, &Problem{Detail: "is empty"}
	case len(docs) > 1:
		return nil, &Problem{Detail: "is more than one YAML document", Line: docs[1].Line}
	}
	var b yamlBuilder
	for line := range strings.Lines(strings.TrimPrefix(string(data), "\ufeff")) {
		b.lines = append(b.lines, []rune(line))
	}
	var root node
	if p := b.value(&root, docs[0], 1); p != nil {
		return nil, p
	}
	return &root, nil
}

// yamlBuilder makes a tree from a parsed document.
type yamlBuilder struct {
	lines  [][]rune // of the source; columns count characters
	values int
}

// source returns the rest of a line from a column on. Both count from 1.
func (b *yamlBuilder) source(line, column int) []rune {
	if line > len(b.lines) || column > len(b.lines[line-1]) {
		return nil
	}
	return b.lines[line-1][column-1:]
}

func (b *yamlBuilder) value(n *node, from *yaml.Node, depth int) *Problem {
	n.line = from.Line
	b.values++
	if p := tooMuch(b.values, depth, n.line); p != nil {
		return p
	}
	if feature := b.unsupported(from); feature != "" {
		return &Problem{Detail: fmt.Sprintf("YAML's %q is not supported in a hunt; write the value out", feature), Line: n.line}
	}
	switch from.Kind {
	case yaml.SequenceNode:
		n.kind, n.elems = listNode, make([]node, len(from.Content))
		for i, element := range from.Content {
			if p := b.value(&n.elems[i], element, depth+1); p != nil {
				return p
			}
		}
		return nil
	case yaml.MappingNode:
		return b.fields(n, from.Content, depth)
	default:
		return b.scalar(n, from)
	}
}

// unsupported returns the indicator of a YAML feature that n uses and hunts exclude.
func (b *yamlBuilder) unsupported(n *yaml.Node) string {
	switch {
	case n.Anchor != "":
		return "&"
	case n.Kind == yaml.AliasNode:
		return "*"
	case n.Tag == "!!merge":
		return "<<"
	case n.Style&yaml.TaggedStyle != 0, first(b.source(n.Line, n.Column)) == '!': // a lone ! leaves no trace in n
		return "!"
	}
	return ""
}

// fields reads alternating keys and values. Duplicate keys are reported by reader.
func (b *yamlBuilder) fields(n *node, from []*yaml.Node, depth int) *Problem {
	n.kind = objectNode
	n.keys, n.elems = make([]string, len(from)/2), make([]node, len(from)/2)
	for i := range n.keys {
		var key node
		if p := b.value(&key, from[2*i], depth); p != nil {
			return p
		}
		if key.kind != textNode {
			return &Problem{Detail: "a field's name must be a plain word", Line: key.line}
		}
		n.keys[i] = key.text
		if p := b.value(&n.elems[i], from[2*i+1], depth+1); p != nil {
			return p
		}
	}
	return nil
}

func (b *yamlBuilder) scalar(n *node, from *yaml.Node) *Problem {
	switch from.Tag {
	case "!!null":
		n.kind = nullNode
	case "!!bool":
		n.kind, n.truth, n.text = boolNode, strings.EqualFold(from.Value, "true"), from.Value
	case "!!int", "!!float":
		n.kind, n.text = numberNode, from.Value
	default: // timestamps too
		n.kind, n.text = textNode, from.Value
		if from.Style == 0 {
			return b.misread(from)
		}
	}
	return nil
}

// misread finds unquoted texts that YAML reads differently from their author: one that
// a number sign cuts short ("Room #5"), and one that absorbs the next element of its
// list because that element's dash is indented too far.
func (b *yamlBuilder) misread(n *yaml.Node) *Problem {
	text, line, source := []rune(n.Value), n.Line, b.source(n.Line, n.Column)
	for len(text) > len(source) || !slices.Equal(text, source[:len(text)]) { // it continues on the next line
		consumed := len([]rune(strings.TrimRight(string(source), " \t\r\n")))
		if line++; consumed > len(text) || line > len(b.lines) {
			return nil
		}
		text, source = skipSpace(text[consumed:]), skipSpace(b.source(line, 1))
		if first(source) == '-' && first(source[1:]) == ' ' {
			return &Problem{Detail: "this text goes on over a line that begins with a dash; put the dash below the others, or the text in quotes", Line: line}
		}
	}
	if rest := skipSpace(source[len(text):]); len(rest) > 1 && rest[0] == '#' && !strings.ContainsRune(" \t\r\n#", rest[1]) {
		return &Problem{Line: line, Detail: fmt.Sprintf("the text ends before %s, which YAML takes for a comment; "+
			"put the text in quotes, or a blank behind the # of a comment", quote(strings.TrimSpace(string(rest))))}
	}
	return nil
}

func skipSpace(text []rune) []rune {
	for len(text) > 0 && strings.ContainsRune(" \t\r\n", text[0]) {
		text = text[1:]
	}
	return text
}

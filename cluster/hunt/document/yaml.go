package document

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"cairn/cluster/hunt/document/internal/display"
	"cairn/cluster/hunt/plaintext"
	"cairn/fsm/message"
)

// MaxRemoteYAML limits the bytes of YAML that a server parses for a client. It is lower than
// MaxDocument, because the parser needs about 100 times the size of its input in the worst case.
const MaxRemoteYAML = 2 << 20

func readYAML(ctx context.Context, data []byte) (*node, *Problem) {
	docs, err := ParseYAMLNodesContext(ctx, data)
	switch {
	case err != nil:
		return nil, &Problem{Detail: err.WithAdvice(message.New("is not YAML: %s", err.Msg)), Line: err.Line}
	case len(docs) == 0:
		return nil, &Problem{Detail: message.Plain("is empty")}
	case len(docs) > 1:
		return nil, &Problem{Detail: message.Plain("is more than one YAML document"), Line: docs[1].Line}
	}

	var b yamlBuilder
	for line := range strings.Lines(string(plaintext.Unicode(data))) {
		b.lines = append(b.lines, []rune(line))
	}
	var root node
	if p := b.value(&root, docs[0], 1); p != nil {
		return nil, p
	}
	return &root, nil
}

// yamlBuilder builds a tree from a parsed YAML document.
type yamlBuilder struct {
	lines  [][]rune // of the source; columns count characters
	values int
}

// source returns a line from the given column on. Both are 1-based.
func (b *yamlBuilder) source(line, column int) []rune {
	if line > len(b.lines) || column > len(b.lines[line-1]) {
		return nil
	}
	return b.lines[line-1][column-1:]
}

func (b *yamlBuilder) value(n *node, from *yaml.Node, depth int) *Problem {
	n.line = from.Line
	b.values++
	if p := checkTreeSize(b.values, depth, n.line); p != nil {
		return p
	}
	if feature := b.unsupported(from); feature != "" {
		return &Problem{
			Detail: message.New("YAML's %q is not supported in a hunt; write the value out", feature), Line: n.line,
		}
	}

	switch from.Kind {
	case yaml.SequenceNode:
		n.kind = listNode
		n.elems = make([]node, len(from.Content))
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
	case n.Style&yaml.TaggedStyle != 0, firstRune(b.source(n.Line, n.Column)) == '!': // a lone ! leaves no trace in n
		return "!"
	}
	return ""
}

// fields reads alternating keys and values. Duplicate keys are kept, and reported by inputValue.variant.
func (b *yamlBuilder) fields(n *node, from []*yaml.Node, depth int) *Problem {
	n.kind = objectNode
	n.keys = make([]string, len(from)/2)
	n.elems = make([]node, len(from)/2)
	for i := range n.keys {
		var key node
		if p := b.value(&key, from[2*i], depth); p != nil {
			return p
		}
		if key.kind != textNode {
			return &Problem{Detail: message.Plain("a field's name must be a plain word"), Line: key.line}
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
		n.kind = boolNode
		n.boolean = strings.EqualFold(from.Value, "true")
		n.text = from.Value
	case "!!int", "!!float":
		n.kind = numberNode
		n.text = from.Value
	default: // timestamps too
		n.kind = textNode
		n.text = from.Value
		if from.Style == 0 && json.Valid([]byte(n.text)) { // a number beyond the range of float64
			n.kind = numberNode
		} else if from.Style == 0 {
			return b.checkUnquoted(from)
		}
	}
	return nil
}

// checkUnquoted detects two common mistakes in unquoted strings: a number sign that starts a comment
// ("Room #5"), and a string that absorbs the next list element because that element's dash is
// indented too far.
func (b *yamlBuilder) checkUnquoted(n *yaml.Node) *Problem {
	text := []rune(n.Value)
	line := n.Line
	source := b.source(n.Line, n.Column)

	// The value of a string that spans lines has lost its line breaks. Consume it line by line, until what remains of
	// it is at the start of source.
	for len(text) > len(source) || !slices.Equal(text, source[:len(text)]) {
		consumed := len([]rune(strings.TrimRight(string(source), " \t\r\n")))
		line++
		if consumed > len(text) || line > len(b.lines) {
			return nil
		}
		text = skipSpace(text[consumed:])
		source = skipSpace(b.source(line, 1))
		if firstRune(source) == '-' && firstRune(source[1:]) == ' ' {
			return &Problem{
				Detail: message.Plain("this text continues on a line that starts with a dash; " +
					"align the dash with the others, or quote the text"),
				Line: line,
			}
		}
	}

	// A comment usually has a space after its number sign. Without one, it is probably the rest of the text.
	rest := skipSpace(source[len(text):])
	if len(rest) > 1 && rest[0] == '#' && !strings.ContainsRune(" \t\r\n#", rest[1]) {
		return &Problem{Line: line, Detail: message.New("the text ends before %s, which YAML treats as a comment; "+
			"quote the text, or add a space after the # if it is a comment",
			display.Quote(strings.TrimSpace(string(rest))))}
	}
	return nil
}

func skipSpace(text []rune) []rune {
	for len(text) > 0 && strings.ContainsRune(" \t\r\n", text[0]) {
		text = text[1:]
	}
	return text
}

// firstRune returns the first character of text, or 0.
func firstRune(text []rune) rune {
	if len(text) == 0 {
		return 0
	}
	return text[0]
}

package document

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"cairn/cluster/hunt/lazyregexp"
)

// yamlWidth is the column beyond which a list or object is spread over lines, and a text is folded.
const yamlWidth = 100

// maxIndentation limits the bytes of indentation in a file. Five million short lines at a depth of 60 would otherwise
// take 600 MB. Beyond the limit, each value is written on one line.
const maxIndentation = MaxRemoteYAML

// writeYAML writes a tree whose root is an object. It need not be a valid document.
//
// The library's encoder is not used, because it cannot choose a style by line length, and escapes
// emoji and every text that has a space at the end of a line.
func writeYAML(root *node) []byte {
	var w yamlWriter
	w.fields(root, 0)
	return w.Bytes()
}

type yamlWriter struct {
	bytes.Buffer
	indentation int // bytes that reserveLines has granted
}

// reserveLines reports whether a value may be spread over that many lines; see maxIndentation.
func (w *yamlWriter) reserveLines(lines, indent int) bool {
	if w.indentation+lines*indent > maxIndentation {
		return false
	}
	w.indentation += lines * indent
	return true
}

// line writes a value after its key or dash, and ends the line.
func (w *yamlWriter) line(value string) {
	w.Grow(len(value) + 2)
	w.WriteByte(' ')
	w.WriteString(value)
	w.WriteByte('\n')
}

func (w *yamlWriter) indent(columns int) { w.WriteString(strings.Repeat(" ", columns)) }

// fields writes an object in block style. The caller has indented its first line.
func (w *yamlWriter) fields(n *node, indent int) {
	for i, key := range n.keys {
		if i > 0 {
			w.indent(indent)
		}
		name := yamlScalar(key, false)
		value := &n.elems[i]
		if indent == 0 && (key == "rounds" || key == "clues") && value.kind == listNode && len(value.elems) > 0 {
			w.section(key, value)
			continue
		}
		w.WriteString(name + ":")
		if !w.inline(value, indent, yamlWidth-indent-len(name)-2) {
			w.WriteByte('\n')
			w.indent(indent + 2)
			w.block(value, indent+2)
		}
	}
}

// section writes the rounds or the clues, always in block style, with an empty line between clues.
func (w *yamlWriter) section(name string, list *node) {
	w.WriteString("\n" + name + ":\n")
	for i := range list.elems {
		if i > 0 && name == "clues" {
			w.WriteByte('\n')
		}
		w.WriteString("  -")
		if len(list.elems[i].keys) > 0 || !w.inline(&list.elems[i], 2, yamlWidth) {
			w.WriteByte(' ')
			w.block(&list.elems[i], 4)
		}
	}
}

// block writes a list or an object in block style. The caller has indented its first line.
func (w *yamlWriter) block(n *node, indent int) {
	if n.kind == objectNode {
		w.fields(n, indent)
		return
	}
	for i := range n.elems {
		if i > 0 {
			w.indent(indent)
		}
		w.WriteByte('-')
		if !w.inline(&n.elems[i], indent, yamlWidth-indent-2) {
			w.WriteByte(' ')
			w.block(&n.elems[i], indent+2)
		}
	}
}

// inline writes a value after its key or dash. It returns false, having written nothing, for a list
// or object that needs more than width columns.
func (w *yamlWriter) inline(n *node, indent, width int) bool {
	if n.kind == textNode {
		w.text(n.text, indent+2, width)
		return true
	}

	flow, fits := flowWithin(n, width)
	if !fits {
		if len(n.elems) > 0 && w.reserveLines(len(n.elems), indent+2) {
			return false
		}
		flow = appendFlow(nil, n)
	}
	w.line(string(flow))
	return true
}

// flowWithin returns a value in flow style, if that has at most width columns and no text of several lines.
func flowWithin(n *node, width int) (flow []byte, fits bool) {
	// Each enclosing value asks again, so a large value must be recognized without writing it.
	if bytesLeft(n, yamlWidth*utf8.UTFMax) < 0 {
		return nil, false
	}
	flow = appendFlow(nil, n)
	return flow, utf8.RuneCount(flow) <= width && !bytes.Contains(flow, []byte(`\n`))
}

// bytesLeft subtracts a lower bound of a value's size from limit. It stops once the result is negative.
func bytesLeft(n *node, limit int) int {
	limit -= len(n.text)
	for i := 0; i < len(n.elems) && limit >= 0; i++ {
		if n.kind == objectNode {
			limit -= len(n.keys[i])
		}
		limit = bytesLeft(&n.elems[i], limit-1)
	}
	return limit
}

// appendFlow appends a value in flow style.
func appendFlow(b []byte, n *node) []byte {
	switch n.kind {
	case nullNode:
		return append(b, "null"...)
	case boolNode:
		return strconv.AppendBool(b, n.boolean)
	case numberNode:
		return append(b, n.text...)
	case textNode:
		return append(b, yamlScalar(n.text, true)...)
	}

	brackets := "[]"
	if n.kind == objectNode {
		brackets = "{}"
	}
	b = append(b, brackets[0])
	for i := range n.elems {
		if i > 0 {
			b = append(b, ", "...)
		}
		if n.kind == objectNode {
			b = append(b, yamlScalar(n.keys[i], true)+": "...)
		}
		b = appendFlow(b, &n.elems[i])
	}
	return append(b, brackets[1])
}

// text writes several lines as a literal block, one long line as a folded block, and anything else,
// including what a block cannot hold, as a scalar on one line.
func (w *yamlWriter) text(s string, indent, width int) {
	body, final := strings.CutSuffix(s, "\n")
	header := "|"
	lines := strings.SplitSeq(body, "\n")
	count := 1 + strings.Count(body, "\n")
	if count == 1 && utf8.RuneCountInString(body) > width {
		header = ">"
		folded := fold(body, max(yamlWidth-indent, yamlWidth/2))
		lines, count = slices.Values(folded), len(folded)
	}

	// A block takes its indentation from its first line, keeps at most one final line break, and has no escapes.
	isOneLine := count == 1 && !final
	startsWithSpace := strings.TrimLeft(body, " \t\n") != body
	needsQuotes := body == "" || startsWithSpace || strings.HasSuffix(body, "\n") || needsEscapes(body, "\t\n")
	if isOneLine || needsQuotes || !w.reserveLines(count, indent) {
		w.line(yamlScalar(s, false))
		return
	}

	if !final {
		header += "-"
	}
	w.line(header)
	for line := range lines {
		if line != "" {
			w.indent(indent)
		}
		w.WriteString(line + "\n")
	}
}

// fold breaks a line at single spaces into lines of at most width characters, where possible.
func fold(s string, width int) (lines []string) {
	start := 0
	column := 0
	space := 0
	for i, c := range s {
		if c == ' ' && i > 0 && i+1 < len(s) && s[i-1] > ' ' && s[i+1] > ' ' {
			space = i
		}
		column++
		if column > width && space > start {
			lines = append(lines, s[start:space])
			start = space + 1
			column = utf8.RuneCountInString(s[space:i])
		}
	}
	return append(lines, s[start:])
}

var (
	// notPlain matches what a reader of YAML 1.1 or 1.2 takes for another type, or what begins like syntax.
	notPlain = lazyregexp.New(`(?i)^((y|n|yes|no|on|off|true|false|null|\d[-+.:_\da-fxo]*)$|[^\pL\pN])`)
	// maskEscape matches the escapes that ParseYAMLNodes rejects wherever they appear.
	maskEscape = lazyregexp.New(`\\((u|U0000)(?i:FDD[0-3]))`)
)

// yamlScalar returns a string on one line, with the least quoting that preserves it.
func yamlScalar(s string, inFlow bool) string {
	switch {
	case needsEscapes(s, ""):
		// Every escape that Go uses for valid UTF-8 has the same meaning in YAML.
		quoted := strconv.Quote(s)
		// A text such as \uFDD0 would be rejected even with its backslash doubled, so that is written in hexadecimal.
		if maskEscape.MatchString(s) {
			return strings.ReplaceAll(quoted, `\\`, `\x5c`)
		}
		return quoted
	case isPlain(s) && !(inFlow && strings.ContainsAny(s, ",[]{}?")):
		return s
	case strings.ContainsAny(s, `"\`):
		return "'" + strings.ReplaceAll(s, "'", "''") + "'"
	default:
		return `"` + s + `"`
	}
}

// isPlain reports whether a string needs no quotes in block style. A pattern would search a long text far more slowly.
func isPlain(s string) bool {
	hasSyntax := strings.TrimRight(s, " :") != s || strings.Contains(s, ": ") || strings.Contains(s, " #")
	return s != "" && !hasSyntax && !notPlain.MatchString(s)
}

// needsEscapes reports whether s has a character, other than the allowed ones, that YAML forbids or
// takes for a line break, or that changes the direction of text and so could disguise the rest of its line.
func needsEscapes(s, allowed string) bool {
	return maskEscape.MatchString(s) || strings.ContainsFunc(s, func(c rune) bool {
		isControl := unicode.IsControl(c) && !strings.ContainsRune(allowed, c)
		setsDirection := c >= utf8.RuneSelf && unicode.Is(unicode.Bidi_Control, c)
		return isControl || setsDirection || strings.ContainsRune("\u2028\u2029\ufeff\ufffe\uffff", c)
	})
}

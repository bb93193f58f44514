// Package yamldoc parses YAML into the syntax trees of go.yaml.in/yaml/v3, for hunt
// files and configuration files. It adds the line of a syntax error, and reads
// question marks and Unicode line separators as YAML 1.2 does.
package yamldoc

import (
	"context"
	"errors"
	"io"
	"regexp"
	"sort"
	"strings"

	"go.yaml.in/yaml/v3"
)

// SyntaxError describes input that is not YAML.
type SyntaxError struct {
	Line int    // from 1
	Msg  string // does not quote the surrounding lines, which may hold secrets
}

// The library rejects {prompt: Who?}, and takes three more characters for line
// breaks, dropping the spaces around them. These four are replaced by Unicode
// noncharacters while it parses. That rules out explicit keys ("? key").
var (
	mask     = strings.NewReplacer("?", "\uFDD0", "\u0085", "\uFDD1", "\u2028", "\uFDD2", "\u2029", "\uFDD3")
	unmask   = strings.NewReplacer("\uFDD0", "?", "\uFDD1", "\u0085", "\uFDD2", "\u2028", "\uFDD3", "\u2029")
	reserved = regexp.MustCompile(`[\x{FDD0}-\x{FDD3}]|\\(u|U0000)(?i:FDD[0-3])`)

	errorPrefix = regexp.MustCompile(`^yaml: (line \d+: )?`)
)

// Parse returns the root node of each document in data that is not empty. Aliases
// are not expanded, and duplicate keys are kept. The library limits nesting to 10,000
// levels; the caller limits the size of data.
func Parse(data []byte) ([]*yaml.Node, *SyntaxError) {
	return ParseContext(context.Background(), data)
}

// ParseContext is like Parse, but stops searching for the line of an error if ctx ends.
func ParseContext(ctx context.Context, data []byte) ([]*yaml.Node, *SyntaxError) {
	text := string(data)
	if at := reserved.FindStringIndex(text); at != nil {
		return nil, &SyntaxError{
			Line: 1 + strings.Count(text[:at[0]], "\n"),
			Msg:  "the noncharacters U+FDD0 to U+FDD3 are not allowed",
		}
	}
	text = mask.Replace(text)
	roots, err := parse(text)
	if err != nil {
		return nil, locate(ctx, text, err)
	}
	for _, root := range roots {
		restore(root)
	}
	return roots, nil
}

func parse(text string) (roots []*yaml.Node, err error) {
	decoder := yaml.NewDecoder(strings.NewReader(text))
	for {
		var doc yaml.Node
		if err := decoder.Decode(&doc); errors.Is(err, io.EOF) {
			return roots, nil
		} else if err != nil {
			return nil, err
		}
		if root := doc.Content[0]; root.Tag != "!!null" || root.Value != "" {
			roots = append(roots, root)
		}
	}
}

func restore(n *yaml.Node) {
	n.Value = unmask.Replace(n.Value)
	for _, child := range n.Content {
		restore(child)
	}
}

// locate finds the line of err as the shortest prefix of text that fails the same way.
// The library's own line is the start of the enclosing collection, which may be the
// list of all clues.
func locate(ctx context.Context, text string, err error) *SyntaxError {
	end := sort.Search(len(text), func(i int) bool {
		if ctx.Err() != nil {
			return true
		}
		rest, _, _ := strings.Cut(text[i:], "\n")
		_, prefixErr := parse(text[:min(i+len(rest)+1, len(text))])
		return prefixErr != nil && prefixErr.Error() == err.Error()
	})
	e := &SyntaxError{Line: 1 + strings.Count(text[:end], "\n"), Msg: errorPrefix.ReplaceAllString(err.Error(), "")}
	switch {
	case strings.HasPrefix(strings.TrimLeft(text[end:], " "), "\t"):
		e.Msg += "; this line is indented with a tab: use spaces"
	case e.Msg == "did not find expected key", e.Msg == "did not find expected '-' indicator":
		e.Msg += "; check the indentation and the quotes of this line"
	case e.Msg == "mapping values are not allowed in this context":
		e.Msg += "; put a text that contains a colon in quotes, or check the indentation of this line"
	case strings.HasPrefix(e.Msg, "unknown anchor"): // the message quotes the value
		e.Msg = "unknown alias; put a text that starts with * in quotes"
	}
	return e
}

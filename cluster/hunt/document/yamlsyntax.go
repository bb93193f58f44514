package document

import (
	"context"
	"errors"
	"io"
	"sort"
	"strings"

	"go.yaml.in/yaml/v3"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/message"
)

// This file parses YAML into the syntax trees of go.yaml.in/yaml/v3, for hunt files and configuration files. It adds
// the line of a syntax error, and reads question marks and Unicode line separators as YAML 1.2 does.
//
// Version 4 of the library reports that line itself, but reads some valid hunt files differently: it rejects the
// choices [+, -], and takes the first element of [Name:, Age] for an object.

// YAMLSyntaxError describes input that is not YAML.
type YAMLSyntaxError struct {
	Line int    // from 1
	Msg  string // does not quote the surrounding lines, which may hold secrets

	advice string // a format that appends advice to a message, or ""
}

// WithAdvice appends what to do about the error, if that is known, to a message that quotes Msg.
func (e *YAMLSyntaxError) WithAdvice(m message.Message) message.Message {
	if e.advice == "" {
		return m
	}
	return message.New(e.advice, m)
}

// The library rejects {prompt: Who?}, and takes three more characters for line
// breaks, dropping the spaces around them. These four are replaced by Unicode
// noncharacters while it parses. That rules out explicit keys ("? key").
var (
	yamlMask     = strings.NewReplacer("?", "\uFDD0", "\u0085", "\uFDD1", "\u2028", "\uFDD2", "\u2029", "\uFDD3")
	yamlUnmask   = strings.NewReplacer("\uFDD0", "?", "\uFDD1", "\u0085", "\uFDD2", "\u2028", "\uFDD3", "\u2029")
	yamlReserved = lazyregexp.New(`[\x{FDD0}-\x{FDD3}]|\\(u|U0000)(?i:FDD[0-3])`)

	yamlErrorPrefix = lazyregexp.New(`^yaml: (line \d+: )?`)
)

// ParseYAMLNodes returns the root node of each document in data that is not empty. Aliases
// are not expanded, and duplicate keys are kept. The library limits nesting to 10,000
// levels; the caller limits the size of data.
func ParseYAMLNodes(data []byte) ([]*yaml.Node, *YAMLSyntaxError) {
	return ParseYAMLNodesContext(context.Background(), data)
}

// ParseYAMLNodesContext is like ParseYAMLNodes, but stops searching for the line of an error if ctx ends.
func ParseYAMLNodesContext(ctx context.Context, data []byte) ([]*yaml.Node, *YAMLSyntaxError) {
	text := string(data)
	if at := yamlReserved.FindStringIndex(text); at != nil {
		return nil, &YAMLSyntaxError{
			Line: 1 + strings.Count(text[:at[0]], "\n"),
			Msg:  "the noncharacters U+FDD0 to U+FDD3 are not allowed",
		}
	}

	text = yamlMask.Replace(text)
	roots, err := decodeYAML(text)
	if err != nil {
		return nil, locateYAMLError(ctx, text, err)
	}
	for _, root := range roots {
		unmaskTree(root)
	}
	return roots, nil
}

func decodeYAML(text string) (roots []*yaml.Node, err error) {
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

func unmaskTree(n *yaml.Node) {
	n.Value = yamlUnmask.Replace(n.Value)
	for _, child := range n.Content {
		unmaskTree(child)
	}
}

// locateYAMLError finds the line of err as the shortest prefix of text that fails the same way.
// The library's own line is the start of the enclosing collection, which may be the
// list of all clues.
func locateYAMLError(ctx context.Context, text string, err error) *YAMLSyntaxError {
	end := sort.Search(len(text), func(i int) bool {
		if ctx.Err() != nil {
			return true
		}
		rest, _, _ := strings.Cut(text[i:], "\n")
		_, prefixErr := decodeYAML(text[:min(i+len(rest)+1, len(text))])
		return prefixErr != nil && prefixErr.Error() == err.Error()
	})

	e := &YAMLSyntaxError{
		Line: 1 + strings.Count(text[:end], "\n"),
		Msg:  yamlErrorPrefix.ReplaceAllString(err.Error(), ""),
	}
	// The library's syntax errors have no type or code, so only their texts distinguish them.
	switch {
	case strings.HasPrefix(strings.TrimLeft(text[end:], " "), "\t"):
		e.advice = "%s; this line is indented with a tab: use spaces"
	case e.Msg == "did not find expected key", e.Msg == "did not find expected '-' indicator":
		e.advice = "%s; check the indentation and the quotes of this line"
	case e.Msg == "mapping values are not allowed in this context":
		e.advice = "%s; put a text that contains a colon in quotes, or check the indentation of this line"
	case strings.HasPrefix(e.Msg, "unknown anchor"): // the message quotes the value
		e.Msg = "unknown alias"
		e.advice = "%s; put a text that starts with * in quotes"
	}
	return e
}

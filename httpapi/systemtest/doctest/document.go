// Package doctest reads the repository's Markdown documents for the tests that keep them true.
// docs/CONTRIBUTING.md describes the conventions for authors.
//
// The checks live next to what they check:
//
//   - this package: links, make targets, metric names, dependencies and the API reference;
//   - httpapi/cli: the syntax of every documented command, and the command reference;
//   - httpapi/internal/dashboards: the reference of metrics and alerts;
//   - httpapi/systemtest/e2e: runs the shell blocks against real processes.
package doctest

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"

	"cairn/httpapi/internal/help"
)

// Root is the repository's directory, relative to that of the running test.
var Root = findRoot()

func findRoot() string {
	const maxDepth = 8
	dir := "."
	for range maxDepth {
		if _, err := os.Stat(path.Join(dir, "go.mod")); err == nil {
			return dir
		}
		dir = path.Join(dir, "..")
	}
	return "." // a subprocess of a test, which reads no documents
}

// Document is a parsed Markdown file.
type Document struct {
	Path    string // relative to Root, with slashes
	Blocks  []Code // fenced and indented
	Spans   []Code
	Links   []Link // including images
	Anchors map[string]bool
}

// Code is a code block or a code span.
type Code struct {
	Line     int
	Language string // of a fenced block
	Text     string
}

// Link is the destination of a link or an image.
type Link struct {
	Line   int
	Target string
}

// At formats a position in the document.
func (d *Document) At(line int) string { return fmt.Sprintf("%s:%d", d.Path, line) }

// Load parses every document of the repository.
func Load(t testing.TB) []*Document {
	t.Helper()

	var docs []*Document
	err := fs.WalkDir(os.DirFS(Root), ".", func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && path != "." && skipped(e.Name()):
			return fs.SkipDir
		case !strings.HasSuffix(path, ".md"):
			return nil
		}
		source, err := os.ReadFile(filepath.Join(Root, path))
		docs = append(docs, Parse(path, source))
		return err
	})

	if err != nil || len(docs) == 0 {
		t.Fatalf("found %d documents: %v", len(docs), err)
	}
	return docs
}

// skipped reports whether a directory holds only generated, foreign or test files.
func skipped(dir string) bool {
	return dir[0] == '.' || dir == "node_modules" || dir == "testdata" || dir == "test-results" ||
		dir == "dist" || dir == "bin"
}

// Parse parses one document as GitHub renders it.
func Parse(path string, source []byte) *Document {
	d := &Document{Path: path, Anchors: map[string]bool{}}
	parser := goldmark.New(goldmark.WithExtensions(extension.Table)).Parser()
	root := parser.Parse(text.NewReader(source))

	offset := 0 // of the latest node that has a position
	line := func() int { return 1 + bytes.Count(source[:offset], []byte("\n")) }
	ast.Walk(root, func(n ast.Node, entering bool) (ast.WalkStatus, error) { // the walker returns no error
		if !entering {
			return ast.WalkContinue, nil
		}

		// Only texts and blocks have a position. A link or a code span takes that of its text.
		if t, ok := n.(*ast.Text); ok {
			offset = t.Segment.Start
		} else if t, ok := n.FirstChild().(*ast.Text); ok {
			offset = t.Segment.Start
		} else if n.Type() == ast.TypeBlock && n.Lines().Len() > 0 {
			offset = n.Lines().At(0).Start
		}

		switch n := n.(type) {
		case *ast.FencedCodeBlock:
			d.Blocks = append(d.Blocks, Code{line(), string(n.Language(source)), string(n.Lines().Value(source))})
		case *ast.CodeBlock:
			d.Blocks = append(d.Blocks, Code{Line: line(), Text: string(n.Lines().Value(source))})
		case *ast.CodeSpan:
			d.Spans = append(d.Spans, Code{Line: line(), Text: plainText(n, source)})
		case *ast.Link:
			d.Links = append(d.Links, Link{line(), string(n.Destination)})
		case *ast.Image:
			d.Links = append(d.Links, Link{line(), string(n.Destination)})
		case *ast.Heading:
			d.addAnchor(plainText(n, source))
		}
		return ast.WalkContinue, nil
	})
	return d
}

func plainText(n ast.Node, source []byte) string {
	if t, ok := n.(*ast.Text); ok {
		return strings.ReplaceAll(string(t.Value(source)), "\n", " ")
	}
	var b strings.Builder
	for c := n.FirstChild(); c != nil; c = c.NextSibling() {
		b.WriteString(plainText(c, source))
	}
	return b.String()
}

// addAnchor adds a heading's anchor. As on GitHub, repeated headings are numbered from 1.
func (d *Document) addAnchor(heading string) {
	base := Anchor(heading)
	anchor := base
	for i := 1; d.Anchors[anchor]; i++ {
		anchor = fmt.Sprintf("%s-%d", base, i)
	}
	d.Anchors[anchor] = true
}

// Anchor returns the fragment that GitHub assigns to a heading.
func Anchor(heading string) string { return help.Anchor(heading) }

// Package help serves the project's documents as web pages, so that the console's help matches the program's
// version and needs no internet.
//
// A document's URL is its path in the directory docs, including ".md". Its relative links and pictures therefore work
// as they do in the source.
package help

import (
	"bytes"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"
)

// mediaTypes lists the kinds of file that are served.
var mediaTypes = map[string]string{
	".md":   "text/html; charset=utf-8",
	".webp": "image/webp",
	".svg":  "image/svg+xml",
	".sh":   "text/plain; charset=utf-8",
}

// policy allows no script, and nothing from another origin.
const policy = "default-src 'none'; style-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; " +
	"frame-ancestors 'none'"

// Config configures a Site.
type Config struct {
	// Files is the directory docs, or a part of it. Nil means that there are no documents.
	Files fs.FS
	// Prefix is the path under which browsers reach the node, without a trailing slash.
	Prefix string
	// Stylesheet is the path of the style sheet below Prefix, or "" if the pages are not built.
	Stylesheet string
}

// Site serves documents and their pictures. It is safe for concurrent use.
type Site struct {
	conf Config

	// contents has what was served, by file. Anyone may request a document, so each is rendered only once. Its size
	// is bounded by that of the files.
	mu       sync.Mutex
	contents map[string][]byte
}

// New returns a Site.
func New(conf Config) *Site { return &Site{conf: conf, contents: map[string][]byte{}} }

// Serve responds with a file such as "organize/results.md". It returns false, and writes nothing, if there is none.
func (s *Site) Serve(w http.ResponseWriter, r *http.Request, name string) (found bool, err error) {
	if !s.has(name) {
		return false, nil
	}
	content, err := s.content(name)
	if err != nil {
		return true, fmt.Errorf("render %s: %w", name, err)
	}

	h := w.Header()
	h.Set("Content-Type", mediaTypes[path.Ext(name)])
	h.Set("Content-Security-Policy", policy)
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-cache")
	r.Header.Del("Range") // the files are small, and many ranges would make a response costly
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
	return true, nil
}

// has reports whether a file is served. The examples are not, because their pictures are clues.
func (s *Site) has(name string) bool {
	if s.conf.Files == nil || mediaTypes[path.Ext(name)] == "" || strings.HasPrefix(name, "examples/") {
		return false
	}
	_, err := fs.Stat(s.conf.Files, name)
	return err == nil
}

func (s *Site) content(name string) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if content, ok := s.contents[name]; ok {
		return content, nil
	}

	content, err := fs.ReadFile(s.conf.Files, name)
	if err == nil && path.Ext(name) == ".md" {
		content, err = s.render(name, content)
	}
	if err == nil {
		s.contents[name] = content
	}
	return content, err
}

var page = template.Must(template.New("").Parse(`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{{.Title}} · Cairn</title>
<link rel="icon" href="{{.Prefix}}/icons/64.png">
{{with .Stylesheet}}<link rel="stylesheet" href="{{$.Prefix}}/{{.}}">{{end}}
</head>
<body>
<header><nav><a href="{{.Prefix}}/admin">Cairn</a> <a href="{{.Prefix}}/docs/README.md">All help</a></nav></header>
<main>
{{.Body}}</main>
</body>
</html>
`))

// focusable lets a keyboard scroll what is wider than a phone. Text cannot contain these tags, because it is escaped.
var focusable = strings.NewReplacer("<table>", `<table tabindex="0">`, "<pre>", `<pre tabindex="0">`)

// render returns a document as a page. HTML in the source is omitted.
func (s *Site) render(name string, source []byte) ([]byte, error) {
	// The policy allows no style attribute, which is the default for the alignment of a column.
	tables := extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))
	markdown := goldmark.New(goldmark.WithExtensions(tables))
	root := markdown.Parser().Parse(text.NewReader(source))

	title := nameHeadings(root, source)
	s.unlinkMissing(root, path.Dir(name))

	var body, out bytes.Buffer
	if err := markdown.Renderer().Render(&body, source, root); err != nil {
		return nil, err
	}
	err := page.Execute(&out, struct {
		Config
		Title string
		Body  template.HTML
	}{s.conf, title, template.HTML(focusable.Replace(body.String()))})
	return out.Bytes(), err
}

// nameHeadings gives each heading its Anchor, and returns the text of the first.
func nameHeadings(root ast.Node, source []byte) (title string) {
	repeats := map[string]int{}
	for _, heading := range nodesOf(root, ast.KindHeading) {
		var words strings.Builder
		for _, t := range nodesOf(heading, ast.KindText) {
			words.Write(t.(*ast.Text).Value(source))
		}
		if title == "" {
			title = words.String()
		}

		anchor := Anchor(words.String())
		id := anchor
		if n := repeats[anchor]; n > 0 {
			id = fmt.Sprintf("%s-%d", anchor, n)
		}
		repeats[anchor]++
		heading.SetAttributeString("id", []byte(id))
	}
	return title
}

// unlinkMissing replaces each link to a file that is not served, such as source code, with its text. dir is that of
// the document.
func (s *Site) unlinkMissing(root ast.Node, dir string) {
	for _, link := range nodesOf(root, ast.KindLink) {
		target, err := url.Parse(string(link.(*ast.Link).Destination))
		if err == nil && (target.IsAbs() || target.Path == "" || s.has(path.Join(dir, target.Path))) {
			continue
		}

		parent := link.Parent()
		for link.HasChildren() {
			parent.InsertBefore(parent, link, link.FirstChild())
		}
		parent.RemoveChild(parent, link)
	}
}

// nodesOf returns the nodes of a kind below root, in the order of the source.
func nodesOf(root ast.Node, kind ast.NodeKind) (nodes []ast.Node) {
	for child := root.FirstChild(); child != nil; child = child.NextSibling() {
		if child.Kind() == kind {
			nodes = append(nodes, child)
		}
		nodes = append(nodes, nodesOf(child, kind)...)
	}
	return nodes
}

// Anchor returns the fragment that links to a heading, as GitHub derives it.
func Anchor(heading string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-', r == '_', unicode.IsLetter(r), unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, heading)
}

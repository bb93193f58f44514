package document

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	gtext "github.com/yuin/goldmark/text"
)

// activeElement matches the start of an element that would run code. The player app removes them.
var activeElement = regexp.MustCompile(`(?i)<(iframe|script|embed|object)[\s/>]`)

// activeElementIn returns the name of the first such element outside of code, or "".
func activeElementIn(markdown string) string {
	if !activeElement.MatchString(markdown) || CheckMarkdown(markdown) != nil {
		return ""
	}

	// The element may be only an example in a code block, which takes the parser to find out.
	source := []byte(markdown)
	root := goldmark.DefaultParser().Parse(gtext.NewReader(source))
	var html []byte
	_ = ast.Walk(root, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if block, ok := n.(*ast.HTMLBlock); ok && entering {
			html = append(html, block.Lines().Value(source)...)
		} else if inline, ok := n.(*ast.RawHTML); ok && entering {
			html = append(html, inline.Segments.Value(source)...)
		}
		return ast.WalkContinue, nil
	})

	if m := activeElement.FindSubmatch(html); m != nil {
		return strings.ToLower(string(m[1]))
	}
	return ""
}

// warnPages reports interactive content that teams may not get.
func (d *Document) warnPages(ctx context.Context, w *Problems) {
	check := func(path string, markdown *string) {
		if ctx.Err() != nil {
			return
		}
		if name := activeElementIn(*markdown); name != "" {
			w.add(0, path,
				"the player app leaves out <%s>; give the clue an interactive page, or link to the other site", name)
		}
	}
	each(d, "markdown", check)
	each(d, "reply", check)

	if i := slices.IndexFunc(d.Clues, func(c Clue) bool { return c.Page != "" }); i >= 0 && d.Offline != "" {
		w.add(0, under(at("clues", i), "page"), "needs a signal, because phones do not store interactive pages")
	}
}

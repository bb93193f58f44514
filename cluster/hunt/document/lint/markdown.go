package lint

import (
	"context"
	"slices"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	gtext "github.com/yuin/goldmark/text"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/internal/display"
	"cairn/cluster/hunt/lazyregexp"
)

// strayField is a field at the start of a line of text. Indented too far in YAML,
// it becomes part of the text above it, where teams can read it.
var strayField = lazyregexp.New(`(?m)^(retain|solution|points|answers|nudges|attempts|hints|unlock|skip|closes_at|prompt|title|round|` +
	`ending|arrive|after|secret|` +
	`location|choices|require|registration|after_end|starts_at|ends_at|finish_clue|normalize|ranking|rounds|clues): `)

func warnStrayField(w *report, path, text string) {
	if field := strayField.FindStringSubmatch(text); field != nil {
		w.add(path, `teams can read the line "%s: …"; if that is a field, it is indented too far`, field[1])
	}
}

// starInWord matches asterisks that follow a letter or a digit. Scripts without blanks, such as Japanese, are left out,
// because all of their emphasis stands inside a run of letters.
var starInWord = lazyregexp.New(`[\p{Latin}\p{Greek}\p{Cyrillic}\d]\*+[\pL\d]`)

// warnInnerEmphasis reports emphasis that begins inside a word or a number. Its asterisks were probably meant to be
// seen: Markdown shows 2*3*4 as 234.
func warnInnerEmphasis(w *report, path, markdown string) {
	// Most texts have no such asterisk, and need not be parsed.
	stars := map[int]bool{} // by the position of the first letter or digit after them
	for _, match := range starInWord.FindAllStringIndex(markdown, -1) {
		stars[match[0]+strings.LastIndexByte(markdown[match[0]:match[1]], '*')+1] = true
	}
	if len(stars) == 0 {
		return
	}

	// Only the parser knows whether an asterisk has a partner, or is in code.
	root := goldmark.DefaultParser().Parse(gtext.NewReader([]byte(markdown)))
	_ = ast.Walk(root, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		first, isText := n.FirstChild().(*ast.Text)
		if entering && n.Kind() == ast.KindEmphasis && isText && stars[first.Segment.Start] {
			w.add(path, "has asterisks inside a word or a number, which teams will not see; "+
				"put a backslash before each one that belongs to the text")
			return ast.WalkStop, nil
		}
		return ast.WalkContinue, nil
	})
}

// imageWithSpace matches an image whose file name has a space, which CommonMark treats as plain text.
var imageWithSpace = lazyregexp.New(`!\[[^\]\n]*\]\(([^\s()<"]+(?: +[^\s()"]+)+\.\w+)\)`)

// warnLinks reports images and links that will not work in the player app.
func warnLinks(ctx context.Context, w *report, d *document.Document) {
	eachText(d, document.MarkdownText, func(path, markdown string) {
		if ctx.Err() != nil {
			return
		}
		if m := imageWithSpace.FindStringSubmatch(markdown); m != nil {
			w.reject(path,
				"the image %s is shown as text because its name has a space; put the name between < and >, or "+
					"rename the file", display.Quote(m[1]))
		}
		for _, l := range document.LinksIn(markdown) {
			isExternal := !strings.HasPrefix(l.Destination, "media:") && !strings.HasPrefix(l.Destination, "data:")
			switch {
			case l.File != "":
				w.reject(path,
					"%s is a relative path; upload the file, or give a full web address",
					display.Quote(l.Destination))
			case l.Use == document.UseImage && isExternal:
				w.add(path,
					"the player app does not load the image %s from another site; add the picture "+
						"to the hunt instead", display.Quote(l.Destination))
			}
		}
	})

	eachText(d, document.ReplyText, func(path, markdown string) {
		if ctx.Err() != nil {
			return
		}
		for _, l := range document.LinksIn(markdown) {
			isImage := l.Use == document.UseImage && !strings.HasPrefix(l.Destination, "data:")
			if l.File != "" || isImage || strings.HasPrefix(l.Destination, "media:") {
				w.reject(path, "a reply cannot show the file %s; put it in the task of a clue that this one unlocks",
					display.Quote(l.Destination))
			}
		}
	})
}

// activeElement matches the start of an element that would run code. The player app removes them.
var activeElement = lazyregexp.New(`(?i)<(iframe|script|embed|object)[\s/>]`)

// activeElementIn returns the name of the first such element outside of code, or "".
func activeElementIn(markdown string) string {
	if !activeElement.MatchString(markdown) || document.CheckMarkdown(markdown) != nil {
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
func warnPages(ctx context.Context, w *report, d *document.Document) {
	check := func(path, markdown string) {
		if ctx.Err() != nil {
			return
		}
		if name := activeElementIn(markdown); name != "" {
			w.add(path,
				"the player app leaves out <%s>; give the clue an interactive page, or link to the other site", name)
		}
	}
	eachText(d, document.MarkdownText, check)
	eachText(d, document.ReplyText, check)

	if i := slices.IndexFunc(d.Clues, func(c document.Clue) bool { return c.Page != "" }); i >= 0 && d.Offline != "" {
		w.add(under(at("clues", i), "page"), "needs a signal, because phones do not store interactive pages")
	}
}

// eachText visits the texts of one kind. Each text is followed by its translations, whose paths end with their
// languages.
func eachText(d *document.Document, kind document.TextKind, visit func(path, text string)) {
	for _, t := range d.Texts(kind) {
		visit(t.Path, t.In(t.Language))
		for _, code := range d.Languages {
			if code != t.Language && t.In(code) != "" {
				visit(under(t.Path, code), t.In(code))
			}
		}
	}
}

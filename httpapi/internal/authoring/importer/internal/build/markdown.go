package build

import (
	"cmp"
	"slices"
	"strings"

	"golang.org/x/net/html"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

// Paragraphs joins the texts that are not blank, leaving out repetitions.
func Paragraphs(texts ...string) string {
	if len(texts[0]) > document.MaxText {
		// It will be cut off; appending to it again and again would take quadratic time.
		return texts[0]
	}
	var kept []string
	for _, text := range texts {
		text = strings.TrimRight(text, " \t\r\n")
		if text != "" && !slices.Contains(kept, text) {
			kept = append(kept, text)
		}
	}
	return strings.Join(kept, "\n\n")
}

var (
	// markup matches what Markdown would interpret inside a line. An underscore inside a word is plain.
	markup = lazyregexp.New("[\\\\*`\\[\\]<~]|\\b_+|_+\\b|&[#\\w]+;")
	// blockStart matches what would start a heading, a quotation, a list or a rule. Lists with a
	// hyphen or a number are kept, because they mean the same in plain text, but Morse may begin with a dash.
	blockStart = lazyregexp.New(`(?m)^(?:[#>+]|[-=][-=.·/ ]*$)`)
	// leadingNumber matches a year or a day at the start of a text, as in "1984. Who won?" A list would begin with 1.
	leadingNumber = lazyregexp.New(`^([2-9]|\d\d+)([.)]\s)`)
	htmlTag       = lazyregexp.New(`(?i)<(?:br|p|div|span|img|a|b|i|u|em|strong|font|center|table|ul|ol|h[1-6]|html)(?:\s[^<>]*)?/?>`)
	lineBreaks    = lazyregexp.New(`[ \t\r]*\n[ \t\r\n]*`)
	spaces        = lazyregexp.New(`[ \t\r\n\f]+`)
)

// layoutLines turns single line breaks into hard ones, and more into the end of a paragraph.
func layoutLines(s string) string {
	s = lineBreaks.ReplaceAllStringFunc(strings.TrimSpace(s), func(run string) string {
		if strings.Count(run, "\n") == 1 {
			return "  \n"
		}
		return "\n\n"
	})
	s = leadingNumber.ReplaceAllString(s, `$1\$2`)
	return blockStart.ReplaceAllString(s, `\$0`)
}

// Escape returns Markdown that shows a text as it was typed.
func Escape(s string) string {
	return markup.ReplaceAllStringFunc(s, func(match string) string {
		if match[0] == '_' { // the gap of a question, in which every underscore needs its own backslash
			return strings.Repeat(`\_`, len(match))
		}
		return `\` + match
	})
}

var unsafeInLink = strings.NewReplacer(" ", "%20", "(", "%28", ")", "%29", "<", "%3C", ">", "%3E", `\`, "/", "\n", "",
	"\r", "", "\t", "")

// MarkdownLink returns a link in Markdown.
func MarkdownLink(text, target string) string {
	return "[" + Escape(decode.OneLine(text)) + "](" + unsafeInLink.Replace(strings.TrimSpace(target)) + ")"
}

// FromText converts a description whose format has only plain text.
func (b *Builder) FromText(item decode.ItemName, s string) string {
	if htmlTag.MatchString(s) {
		b.Notes.Add(item, "what looks like HTML was kept as it is typed")
	}
	return layoutLines(Escape(s))
}

// FromText is Builder.FromText for a text of the clue. It marks the clue if a program may have written the text as
// HTML all the same.
func (c *Clue) FromText(s string) string {
	if htmlTag.MatchString(s) {
		c.Lost("what looks like HTML was kept as it is typed")
	}
	return layoutLines(Escape(s))
}

// Markdown converts a description whose format has HTML, but which may also be plain text with line breaks.
func (b *Builder) Markdown(item decode.ItemName, s string) string {
	if htmlTag.MatchString(s) {
		return b.FromHTML(item, s)
	}
	return layoutLines(Escape(s))
}

// HTMLBreaks is what the start or the end of an element becomes.
var HTMLBreaks = map[string]string{
	"p": "\n\n", "div": "\n\n", "center": "\n\n", "blockquote": "\n\n", "hr": "\n\n", "table": "\n\n", "ul": "\n\n",
	"ol": "\n\n", "dl": "\n\n",
	"h1": "\n\n", "h2": "\n\n", "h3": "\n\n", "h4": "\n\n", "h5": "\n\n", "h6": "\n\n",
}

// HTMLStarts is what the start of an element becomes.
var HTMLStarts = map[string]string{"br": "\n", "li": "\n- ", "tr": "\n", "dt": "\n", "dd": "\n", "td": " ", "th": " "}

// FromHTML keeps the text, paragraphs, lists, links and pictures of HTML. Emphasis stays HTML, which
// Markdown allows, because asterisks do not work next to spaces and punctuation.
func (b *Builder) FromHTML(item decode.ItemName, s string) string {
	var out strings.Builder
	var href string // of the open link
	hidden := false // in a script or a style
	preformatted := false
	closeLink := func() {
		if href != "" {
			out.WriteString(MarkdownLink("", href)[1:]) // its [ and its text have been written
		}
	}

	for tokens := html.NewTokenizer(strings.NewReader(s)); tokens.Next() != html.ErrorToken; {
		t := tokens.Token()
		end := t.Type == html.EndTagToken
		switch {
		case t.Type == html.TextToken && hidden, t.Type == html.DoctypeToken:
		case t.Type == html.TextToken && preformatted:
			out.WriteString(Escape(t.Data))
		case t.Type == html.TextToken:
			out.WriteString(Escape(spaces.ReplaceAllString(t.Data, " ")))
		case t.Type == html.CommentToken:
			b.Notes.Add(item, "HTML comments were left out")
		case slices.Contains(unsupportedElements, t.Data):
			hidden = t.Type == html.StartTagToken && (t.Data == "script" || t.Data == "style")
			b.Notes.Add(item, "the HTML element %s was left out", t.Data)
		case slices.Contains([]string{"b", "strong", "i", "em", "u", "s", "sub", "sup", "code"}, t.Data):
			out.WriteString(html.Token{Type: t.Type, Data: t.Data}.String())
		case t.Data == "img" && attribute(t, "src") != "":
			out.WriteString("!" + MarkdownLink(cmp.Or(attribute(t, "alt"), attribute(t, "title")), attribute(t, "src")))
		case t.Data == "a":
			closeLink()
			href = attribute(t, "href")
			if href != "" {
				out.WriteByte('[')
			}
		case t.Data == "pre":
			preformatted = !end
			out.WriteString("\n\n")
		case end:
			out.WriteString(HTMLBreaks[t.Data])
		default:
			out.WriteString(HTMLBreaks[t.Data] + HTMLStarts[t.Data])
			if t.Data == "table" || t.Data == "font" || attribute(t, "style") != "" {
				b.Notes.Add(item, "the tables, colors and fonts of HTML became plain text")
			}
		}
	}

	closeLink()
	return layoutLines(out.String())
}

func attribute(t html.Token, name string) string {
	if i := slices.IndexFunc(t.Attr, func(a html.Attribute) bool { return a.Key == name }); i >= 0 {
		return t.Attr[i].Val
	}
	return ""
}

// unsupportedElements are the HTML elements that have no equivalent in Markdown.
var unsupportedElements = []string{"script", "style", "iframe", "object", "embed", "video", "audio", "svg", "form"}

// PictureName matches the name of a picture's file.
var PictureName = lazyregexp.New(`(?i)[^\s"'=]+\.(?:jpe?g|png|gif|webp|svg)`)

// lostPicture matches what remains of a picture in a cell of HTML, or in a list in Markdown.
var lostPicture = lazyregexp.New(`\[` + PictureName.String() + `\]|!\[.*\]\(`)

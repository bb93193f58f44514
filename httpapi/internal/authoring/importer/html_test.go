package importer

import (
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
)

func TestPlainCellsKeepTheirHTML(t *testing.T) {
	const quiz, choice = "Question,Answer\n", "Question,Option A,Option B,Answer\n"
	checkLastRows(t, Options{}, map[string]string{
		quiz + "What does <b>x</b> show?,bold":          "What does <b>x</b> show? = bold !unclear",
		quiz + "What does <br> do?,break":               "What does <br> do? = break !unclear",
		quiz + "Who wrote &quot;Up&quot;?,Ada":          "Who wrote &quot;Up&quot;? = Ada !unclear",
		quiz + "Square?,x<sup>2</sup>":                  "Square? = x<sup>2</sup> !unclear",
		choice + "<p>Fish?</p>,<p>Cod</p>,Cow,A":        "choice: <p>Fish?</p> [<p>Cod</p>/Cow] = <p>Cod</p> !unclear",
		"Question\tAnswer\n<b>Who</b> won?\t<i>Ada</i>": "<b>Who</b> won? = <i>Ada</i> !unclear",

		// No program has written these as HTML.
		quiz + "What does <b>x</b> show in HTML?,bold": "What does <b>x</b> show in HTML? = bold",
		quiz + "Bold in HTML?,<b>x</b>":                "Bold in HTML? = <b>x</b>",
		quiz + "<p>Sky?</p>,blue\nWhat is <b>?,bold":   "What is <b>? = bold",
	})
}

func TestPlainSourcesKeepTheirHTML(t *testing.T) {
	const typed, escaped = "What does <b>x</b> &amp; show?", `What does \<b>x\</b> \&amp; show?`
	waypoint := func(content string) string {
		return `<gpx xmlns:g="http://www.groundspeak.com/cache/1/0"><wpt lat="50" lon="8"><name>A</name>` +
			strings.ReplaceAll(content, "TEXT", "<![CDATA["+typed+"]]>") + `</wpt></gpx>`
	}

	for name, source := range map[string]string{
		"table":    "question,answer\n" + typed + ",bold",
		"list":     "1. " + typed + "\nAnswer: bold",
		"rows":     `{"rows": [{"task": "` + typed + `", "answers": ["bold"]}]}`,
		"waypoint": waypoint("<desc>TEXT</desc>"),
		"comment":  waypoint("<cmt>TEXT</cmt>"),
		"geocache": waypoint(`<g:cache><g:long_description html="False">TEXT</g:long_description></g:cache>`),
	} {
		if got := mustRead(t, source).Document.Clues[0].Prompt; got != escaped {
			t.Errorf("%s: got %q", name, got)
		}
	}

	if got := mustRead(t, waypoint("<desc>TEXT</desc>")).Document.Clues[0].Review; got != document.ReviewUnclear {
		t.Errorf("a waypoint with tags has the mark %q", got)
	}
}

func TestDeclaredHTMLKeepsItsMeaning(t *testing.T) {
	r := mustRead(t, "#html:true\nQuestion,Answer,Hint,Solution\n"+
		"<p>Is <b>a&lt;b</b>?<br>See <a href=https://example.org>this</a></p>,<p>O&#039;Hara</p>,<i>Look</i>,x<sup>2</sup>")

	c := r.Document.Clues[0]
	for got, want := range map[string]string{
		c.Prompt:        "Is <b>a\\<b</b>?  \nSee [this](https://example.org)",
		accepted(r):     "O'Hara",
		c.Hints[0].Text: "<i>Look</i>",
		c.Solution:      "x<sup>2</sup>",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if c.Review != "" {
		t.Errorf("the clue is marked %s", c.Review)
	}
}

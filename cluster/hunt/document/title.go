package document

import (
	"cmp"
	"fmt"
	"html"
	"strings"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	ghtml "github.com/yuin/goldmark/renderer/html"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm"
)

// This file names the clues that have no title. The names are never stored, so they follow each edit.

// ClueTitle returns the name of a clue for readers who may see its task: its title, or else the first words of the
// task. If the task has no words, as when it is only a picture, the name is an id of the author's choice, or else
// NeutralTitle.
func (d *Document) ClueTitle(c *Clue) string {
	if words := d.derivedTexts(c).firstWords; words != "" {
		return words
	}
	return d.NeutralTitle(c)
}

// titleFromTask returns what ClueTitle takes from the task of a clue without a title, or "".
func (c *Clue) titleFromTask() string {
	switch words := FirstWords(c.Prompt, titleWidth); {
	case strings.Trim(words, "… ") != "": // the ellipsis may stand for a placeholder, such as {{answer}}
		return words
	case IsGeneratedID(c.ID):
		return ""
	}
	return string(c.ID)
}

// numberedClue has a format for each language of the player app.
var numberedClue = map[string]string{
	"ar": "اللغز %d", "de": "Aufgabe %d", "en": "Clue %d", "es": "Prueba %d", "fr": "Énigme %d", "ja": "問題%d",
}

var generatedID = lazyregexp.New(`^(clue|line|row)-`)

// IsGeneratedID reports whether an id has the form of those that the console and the importers give to clues.
func IsGeneratedID(id fsm.ClueID) bool { return generatedID.MatchString(string(id)) }

// NeutralTitle returns a name that reveals nothing of a clue's task: its title, or else its position in the document,
// as in "Clue 17". A clue that is nothing but an id of its author's choice, such as the control "31", has that id.
func (d *Document) NeutralTitle(c *Clue) string {
	onlyID := c.Prompt == "" && !IsGeneratedID(c.ID)
	if c.Title != "" || onlyID {
		return cmp.Or(c.Title, string(c.ID))
	}

	language, _, _ := strings.Cut(d.Language(), "-")
	return fmt.Sprintf(cmp.Or(numberedClue[language], numberedClue["en"]), d.clueIndex()[c.ID]+1)
}

const (
	// titleWidth limits a title that is taken from a task. It counts Latin letters.
	titleWidth = 60

	// FirstWords parses only as much of a text as is within both of these limits, which bound its time.
	firstWordsBytes      = 1 << 10
	firstWordsComplexity = 64 << 10 // see measureMarkdown
)

var (
	// The HTML is reduced to text and never served, so it need not be safe.
	plainMarkdown = goldmark.New(
		goldmark.WithExtensions(extension.Table, extension.Strikethrough),
		goldmark.WithRendererOptions(ghtml.WithUnsafe()),
	)

	// notText matches a comment, a spoiler or a tag. The text may end within the first two.
	notText = lazyregexp.New(`(?is)<!--.*?(-->|$)|<details.*?(</details>|$)|</?[a-z][^>]*>`)

	withoutPlaceholders = strings.NewReplacer(answerPlaceholder, "…", teamPlaceholder, "…")
)

// FirstWords returns the beginning of a Markdown text as one line of plain text, without pictures. If that is wider
// than width Latin letters, it is cut after a word, and ends with an ellipsis.
//
// The console names the clues of an unsaved draft in the same way. testdata/first-words.json has the cases of both.
func FirstWords(markdown string, width int) string {
	source := withoutPlaceholders.Replace(simpleBeginning(markdown))
	var rendered strings.Builder
	_ = plainMarkdown.Convert([]byte(source), &rendered) // a Builder cannot fail

	text := notText.ReplaceAllString(strings.ReplaceAll(rendered.String(), "<br", "\n<br"), "")
	return shorten([]rune(strings.Join(strings.Fields(html.UnescapeString(text)), " ")), width)
}

// simpleBeginning returns a beginning of a text that is cheap to render. Its length alone does not ensure that: a table
// with 100 columns and 300 short rows has 30,000 cells in one KiB.
func simpleBeginning(markdown string) string {
	for size := min(len(markdown), firstWordsBytes); ; size /= 2 {
		if complexity, err := measureMarkdown(markdown[:size]); err == nil && complexity <= firstWordsComplexity {
			return strings.ToValidUTF8(markdown[:size], "")
		}
	}
}

// shorten cuts a text at the last end of a word that fits. If that would lose more than half of the width, as in a long
// cipher text or in Thai, it cuts after the last whole character instead.
func shorten(text []rune, width int) string {
	var used, wordEnd, characterEnd int
	for i, r := range text {
		const joiner = '\u200d' // of the parts of an emoji
		continuesCharacter := unicode.IsMark(r) || r == joiner || (i > 0 && text[i-1] == joiner)
		if continuesCharacter {
			continue
		}

		characterEnd = i
		if used >= width/2 && endsWord(text[i-1], r) {
			wordEnd = i
		}

		used++
		if r >= '\u2e80' { // Chinese, Japanese, Korean and most emoji are twice as wide
			used++
		}
		if used > width {
			return strings.TrimRight(string(text[:cmp.Or(wordEnd, characterEnd)]), " ,;:.-–—、。，") + "…"
		}
	}
	return string(text)
}

// endsWord reports whether a word ends between two characters. Japanese has no spaces, but its particles and endings
// are written in hiragana.
func endsWord(last, next rune) bool {
	afterHiragana := unicode.Is(unicode.Hiragana, last) && unicode.In(next, unicode.Han, unicode.Katakana)
	return next == ' ' || strings.ContainsRune("、。，！？", last) || afterHiragana
}

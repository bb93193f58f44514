package document

import (
	"cmp"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document/answer"
)

// TextKind is a kind of text that may be given by language. Its value is the name of the text's format.
type TextKind string

// The kinds of text that callers tell apart. The other kinds are titles and labels.
const (
	MarkdownText TextKind = "markdown" // such as a task or a hint
	ReplyText    TextKind = "reply"    // to an answer or a nudge; Markdown that cannot show files
	AnswerText   TextKind = "value"    // of a text answer or nudge
)

// Text is a text of a document, in all of its languages.
type Text struct {
	Path     string // of its field, as in Problem
	Language string // the first of the hunt's languages that has the text; empty if the hunt lists no languages

	value string // in Language
	rest  translated
}

// In returns the text in a language, or "" if that is missing.
func (t *Text) In(code string) string {
	if code == t.Language {
		return t.value
	}
	return t.rest.in(code)
}

// Texts returns the texts of the given kinds in canonical order. Without kinds, it returns all that can be translated.
func (d *Document) Texts(kinds ...TextKind) (texts []Text) {
	formats := slices.DeleteFunc(slices.Clone(textFormats), func(format string) bool {
		return len(kinds) > 0 && !slices.Contains(kinds, TextKind(format))
	})

	d = d.original()
	walk(d, formats, func(path, format string, value, parent reflect.Value) {
		if TextKind(format) == AnswerText && pointerTo[answer.Answer](parent).Kind != answer.Text {
			return
		}
		rest := d.translations[path]
		language := cmp.Or(rest.language, d.Language())
		texts = append(texts, Text{Path: path, Language: language, value: value.String(), rest: rest})
	})
	return texts
}

// TextKeys returns a key for each text, by its path. A key has the ids of elements where they have any, so that it
// survives most edits. For example, clues[3].answers[0].reply may have the key clues/oak/answers/#1/reply.
func (d *Document) TextKeys() map[string]string {
	root := d.tree(writer{})
	keys := map[string]string{}
	for _, t := range d.Texts() {
		keys[t.Path] = textKey(root, t.Path)
	}
	return keys
}

func textKey(n *node, path string) string {
	var steps []string
	for path != "" && n != nil {
		step, rest := cutStep(path)
		n = n.child(step)
		if i, err := strconv.Atoi(strings.Trim(step, "[]")); err == nil {
			step = "#" + strconv.Itoa(i+1)
			// If the element is itself the text, a field "id" is its translation into Indonesian.
			if id := n.child("id"); id != nil && rest != "" {
				step = id.text
			}
		}
		steps = append(steps, step)
		path = rest
	}
	return strings.Join(steps, "/")
}

// TextEdit changes the translations of a document.
type TextEdit struct {
	Languages []string // are added to those of the hunt
	Texts     []EditedText
	Outdated  []OutdatedTranslation // replaces Document.Outdated, unless it is empty
}

// EditedText is the new value of a text in one language.
type EditedText struct {
	Path     string // must be that of a Text of the document
	Language string
	Value    string
}

// JSONWith returns the JSON of an edited copy of the document, which must have languages. The result is not validated.
func (d *Document) JSONWith(edit TextEdit) []byte {
	root := d.tree(writer{})
	languages := root.child("languages")
	for _, code := range edit.Languages {
		languages.elems = append(languages.elems, textOf(code))
	}

	for _, t := range edit.Texts {
		n := root.textAt(t.Path)
		if n.kind == textNode { // it has had only the default language so far
			*n = node{kind: objectNode, keys: []string{d.Languages[0]}, elems: []node{*n}}
		}
		n.set(t.Language, textOf(t.Value))
	}

	if len(edit.Outdated) > 0 {
		list := node{kind: listNode}
		for i := range edit.Outdated {
			list.elems = append(list.elems, new(writer).object(&edit.Outdated[i]))
		}
		root.set("outdated_translations", list)
	}
	return writeJSON(root, nil)
}

// MaxOutdated limits the translations that are marked as outdated. Later ones in the document are not marked.
const MaxOutdated = 2_000

// OutdatedTranslation is a translation that was written for an earlier form of its original, which is the text in
// the default language.
type OutdatedTranslation struct {
	// A hash of the translation and of its current original. The entry has no effect once either has changed.
	ID string `field:"id,required" as:"id"`
	// The text's row in the file for translators, for information.
	Row string `field:"row" as:"line"`
	// The translation's language, for information.
	Language string `field:"language" as:"name"`
	// Confirms that the translation is still correct. The server then removes the entry.
	Checked bool `field:"checked"`
}

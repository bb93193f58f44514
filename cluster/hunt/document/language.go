package document

import (
	"reflect"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/language"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/internal/display"
	"cairn/fsm"
)

// MaxLanguages limits the languages of a hunt. A node keeps a copy of the list of clues for each.
const MaxLanguages = 12

// maxLanguageTag is the length of a tag that RFC 5646, section 4.4.1, asks to support.
const maxLanguageTag = 35

// textFormats are the formats whose values may be given by language. Of the format value, only that of a text
// answer may.
var textFormats = []string{"title", "label", "markdown", "reply", "value"}

// translation is a text in one language.
type translation struct{ language, text string }

// translated is the rest of a text that is given by language. Its field has the text in the first of the hunt's
// languages that has one, so code that ignores languages sees an ordinary string.
type translated struct {
	language string        // of the field
	others   []translation // in the order of the hunt's languages
}

func init() {
	define(format[string]{name: "language", check: checkLanguage, schema: "examples: [de, pt-BR]"})
}

// CanonicalLanguage returns the usual spelling of a BCP 47 tag, or "" if it names no language.
func CanonicalLanguage(code string) string {
	if len(code) > maxLanguageTag {
		return ""
	}
	tag, err := language.Parse(code)
	if base, _, _ := tag.Raw(); err != nil || base == (language.Base{}) {
		return ""
	}
	return tag.String()
}

func checkLanguage(v *validator, path string, code *string) {
	if v.stored { // the registry of languages changes between releases
		return
	}
	switch canonical := CanonicalLanguage(*code); {
	case canonical == "":
		v.problem(path, "%s is not the code of a language, such as de or pt-BR", display.Quote(*code))
	case canonical != *code:
		v.problem(path, "must be written as %s", canonical)
	case path != at("languages", slices.Index(v.doc.Languages, *code)):
		v.problem(path, "%s is listed twice", *code)
	}
}

// textReader collects the translations of a document that is being read.
type textReader struct {
	languages    []string
	translations map[string]translated // by path
}

// newTextReader looks ahead to the languages, which may follow the texts.
func newTextReader(root *node) *textReader {
	r := &textReader{}
	if list := root.child("languages"); list != nil {
		for _, code := range list.elems[:min(len(list.elems), MaxLanguages)] {
			r.languages = append(r.languages, code.text)
		}
	}
	return r
}

// isByLanguage reports whether a value is an object that starts with one of the hunt's languages.
func (in inputValue) isByLanguage() bool {
	return in.texts != nil && len(in.keys) > 0 && slices.Contains(in.texts.languages, in.keys[0])
}

// readText reads a string, or an object with a string for some of the hunt's languages.
func readText(in inputValue, to *string) { readTextAt(in, in.path, to) }

// readTextAt is readText for a shorthand, whose field has another path than the input.
func readTextAt(in inputValue, path string, to *string) {
	if in.kind != objectNode || in.texts == nil {
		readString(in, to)
		return
	}
	languages := in.texts.languages
	if len(languages) == 0 {
		in.problem("must be a single text, because the hunt lists no languages")
		return
	}

	// The texts are collected in the order of the hunt's languages, whatever their order in the source.
	texts := make([]translation, len(languages))
	for i, code := range in.keys {
		value := inputValue{node: &in.elems[i], path: under(in.path, code), problems: in.problems}
		switch j := slices.Index(languages, code); {
		case j < 0:
			in.problem("has a text in %s, which is not one of the hunt's languages", display.Quote(code))
		case texts[j].language != "":
			value.problem("is given twice")
		default:
			texts[j].language = code
			readString(value, &texts[j].text)
		}
	}
	texts = slices.DeleteFunc(texts, func(t translation) bool { return t.text == "" })
	if len(texts) == 0 {
		return
	}

	// The field gets the first text. If that is the only one and is in the default language, it is an ordinary string.
	*to = texts[0].text
	if len(texts) == 1 && texts[0].language == languages[0] {
		return
	}
	if in.texts.translations == nil {
		in.texts.translations = map[string]translated{}
	}
	in.texts.translations[path] = translated{language: texts[0].language, others: slices.Clone(texts[1:])}
}

// readTextAnswer reads the value of the text answer at path.
func readTextAnswer(in inputValue, path string, a *answer.Answer) {
	path = under(path, "value")
	readTextAt(in, path, &a.Value)
	if in.isByLanguage() {
		for _, t := range in.texts.translations[path].others {
			a.Translations = append(a.Translations, t.text)
		}
	}
}

// translatable lets a format of strings take a text by language, and checks each translation like the text.
func translatable(f format[string]) format[string] {
	check := f.check
	f.read = readText
	f.check = func(v *validator, path string, text *string) {
		check(v, path, text)
		for _, t := range v.doc.translations[path].others {
			check(v, under(path, t.language), &t.text)
		}
	}
	return f
}

// writeTranslations replaces the strings of the document's tree that have translations by objects.
func (d *Document) writeTranslations(root *node) {
	for path, t := range d.translations {
		n := root.textAt(path)
		if n == nil {
			continue
		}
		byLanguage := node{kind: objectNode}
		byLanguage.set(t.language, *n)
		for _, other := range t.others {
			byLanguage.set(other.language, textOf(other.text))
		}
		*n = byLanguage
	}
}

// textAt returns the text at a path of a written document, or nil. It expands the short form of an answer.
func (n *node) textAt(path string) *node {
	for path != "" && n != nil {
		if path == "value" && n.kind == textNode {
			*n = node{kind: objectNode, keys: []string{"value"}, elems: []node{*n}}
		}
		step, rest := cutStep(path)
		n = n.child(step)
		path = rest
	}
	return n
}

// Language returns the language of the document's texts, or "" if the hunt lists none.
func (d *Document) Language() string {
	if d.language == "" && len(d.Languages) > 0 {
		return d.Languages[0]
	}
	return d.language
}

// Retitle replaces the title in all languages, unless it is empty or the present one. It modifies the document.
func (d *Document) Retitle(title string) {
	if title != "" && title != d.Title {
		d.Title = title
		delete(d.translations, "title")
	}
}

// original returns the document that has all languages.
func (d *Document) original() *Document {
	if d.source != nil {
		return d.source
	}
	return d
}

// In returns the document with its texts in one of its languages, or else in the default one. A text without that
// translation stays as it is, and so do answers and their replies; see Replies. A translation has the pictures of its
// original; see withUploadsOf.
//
// The result shares memory with d, and must not be modified. Its JSON, YAML and Media are those of all languages.
func (d *Document) In(code string) *Document {
	d = d.original()
	if slices.Index(d.Languages, code) <= 0 {
		return d
	}

	// Only the exported fields are copied, because the others include caches and their sync.Once.
	out := &Document{source: d, language: code}
	root := reflect.ValueOf(out).Elem()
	for f, value := range reflect.ValueOf(d).Elem().Fields() {
		if f.IsExported() {
			root.FieldByIndex(f.Index).Set(value)
		}
	}

	copied := map[string]bool{}
	for path, t := range d.translations {
		text := t.in(code)
		if text == "" || isOfAnswer(path) {
			continue
		}

		field := unshare(root, path, copied)
		shown := withUploadsOf(field.String(), text)
		if shown != text {
			out.ownTextBytes += len(shown)
		}
		field.SetString(shown)
	}
	return out
}

// InAllLanguages returns the text of the field at a path, followed by its translations. It is nil for an empty text.
func (d *Document) InAllLanguages(path, text string) []string {
	if text == "" {
		return nil
	}
	texts := []string{text}
	for _, t := range d.original().translations[path].others {
		texts = append(texts, t.text)
	}
	return texts
}

func isOfAnswer(path string) bool {
	return strings.Contains(path, ".answers[") || strings.Contains(path, ".nudges[")
}

// in returns one of the other texts, or "".
func (t translated) in(code string) string {
	for _, other := range t.others {
		if other.language == code {
			return other.text
		}
	}
	return ""
}

// unshare returns the value at a path of a shallow copy, after copying the lists and pointers that lead to it.
// copied has the paths of those that were copied before.
func unshare(value reflect.Value, path string, copied map[string]bool) reflect.Value {
	for rest := path; rest != ""; {
		if prefix := path[:len(path)-len(rest)]; !copied[prefix] {
			copied[prefix] = true
			switch value.Kind() {
			case reflect.Slice:
				value.Set(reflect.AppendSlice(reflect.Zero(value.Type()), value))
			case reflect.Pointer:
				clone := reflect.New(value.Type().Elem())
				clone.Elem().Set(value.Elem())
				value.Set(clone)
			}
		}

		value = reflect.Indirect(value)
		var step string
		step, rest = cutStep(rest)
		if i, err := strconv.Atoi(strings.Trim(step, "[]")); err == nil {
			value = value.Index(i)
			continue
		}
		fields := fieldsOf(value.Type())
		value = fields[slices.IndexFunc(fields, func(f *field) bool { return f.name == step })].get(value)
	}
	return value
}

// Reply identifies a reply as a team's journal has it, which is in the default language.
type Reply struct {
	Clue  fsm.ClueID
	Nudge bool
	Text  string
}

// Replies returns the translations of the replies into the document's language. Of equal ones, the first counts.
func (d *Document) Replies() map[Reply]string {
	replies := map[Reply]string{}
	add := func(path string, list []answer.Answer, key Reply) {
		// The loop runs backward, so that the first of equal replies overwrites the others.
		for i := len(list) - 1; i >= 0; i-- {
			key.Text = list[i].Reply
			if key.Text == "" {
				continue
			}
			if text := d.original().translations[under(at(path, i), "reply")].in(d.language); text != "" {
				replies[key] = text
			}
		}
	}

	for i := range d.Clues {
		c := &d.Clues[i]
		add(under(at("clues", i), "answers"), c.Answers, Reply{Clue: c.ID})
		add(under(at("clues", i), "nudges"), c.Nudges, Reply{Clue: c.ID, Nudge: true})
	}
	return replies
}

package translate

import (
	"embed"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode"
)

// source is the language of the formats.
const source = "en"

// quotation is the format whose translation has a language's quotation marks.
const quotation = "“%s”"

// kind says how an argument is translated.
type kind uint8

const (
	phrase   kind = iota // a message is translated, and a word or a quotation is copied
	clueID               // the argument after "clue" is replaced by the clue's title
	freeText             // anything is copied
)

// entry is an English format and its translations.
type entry struct {
	kinds        []kind // by argument
	english      template
	translations map[string]template // by language; nil if all languages use the English format
}

// verbs matches a verb of a format, or an escaped percent sign.
var verbs = regexp.MustCompile(`%%|%[-+#.\d]*[a-zA-Z]`)

// keyOf returns the key of the messages that a format produces; see message.Message.Split.
func keyOf(format string) string {
	return verbs.ReplaceAllStringFunc(format, func(verb string) string {
		if verb == "%%" {
			return verb
		}
		return "%s"
	})
}

// newEntry returns the entry for a key, without translations.
func newEntry(key string) *entry {
	e := &entry{}
	literal, from := "", 0
	for _, at := range verbs.FindAllStringIndex(key, -1) {
		literal += key[from:at[0]]
		from = at[1]
		if key[at[0]:at[1]] == "%%" {
			literal += "%"
			continue
		}

		k := phrase
		if strings.HasSuffix(literal, "clue ") {
			k = clueID
		}
		e.english.literals = append(e.english.literals, literal)
		e.english.args = append(e.english.args, len(e.kinds))
		e.kinds = append(e.kinds, k)
		literal = ""
	}
	e.english.literals = append(e.english.literals, literal+key[from:])
	return e
}

func (e *entry) translation(language string) (template, bool) {
	if language == source || e.translations == nil {
		return e.english, true
	}
	t, ok := e.translations[language]
	return t, ok
}

// template is a translation.
type template struct {
	literals []string // the texts before, between and after the placeholders
	args     []int    // by placeholder: the index of its argument
}

// placeholder matches {1} and {1, text}.
var placeholder = regexp.MustCompile(`\{([1-9])(, text)?\}`)

// add adds a translation, unless it has an argument that the format lacks.
func (e *entry) add(language, translation string) {
	t := template{literals: placeholder.Split(translation, -1)}
	for _, found := range placeholder.FindAllStringSubmatch(translation, -1) {
		position, _ := strconv.Atoi(found[1])
		if position > len(e.kinds) {
			return
		}
		t.args = append(t.args, position-1)
		if found[2] != "" {
			e.kinds[position-1] = freeText
		}
	}
	e.translations[language] = t
}

func (t template) fill(args []string) string {
	var b strings.Builder
	for i, literal := range t.literals {
		b.WriteString(literal)
		if i < len(t.args) {
			b.WriteString(args[t.args[i]])
		}
	}
	return b.String()
}

// index has the translations of all languages. It does not change once it is loaded.
type index struct {
	languages map[string]bool
	byKey     map[string]*entry
}

// find returns the entry for a key, or nil. A key that only joins its arguments, such as "%s (%s)", needs no entry
// unless a language has other punctuation.
func (x *index) find(key string) *entry {
	if e := x.byKey[key]; e != nil {
		return e
	}
	if strings.Contains(key, "%s") && !hasWords(key) {
		return newEntry(key)
	}
	return nil
}

func hasWords(format string) bool {
	return strings.ContainsFunc(verbs.ReplaceAllString(format, ""), unicode.IsLetter)
}

//go:embed translations/*.json
var files embed.FS

// readFiles returns the translations by language and format.
func readFiles() map[string]map[string]string {
	all := map[string]map[string]string{}
	entries, _ := files.ReadDir("translations")
	for _, entry := range entries {
		var translations map[string]string
		data, _ := files.ReadFile("translations/" + entry.Name())
		if err := json.Unmarshal(data, &translations); err != nil {
			panic(fmt.Sprintf("decode the embedded translations in %s: %v", entry.Name(), err))
		}
		all[strings.TrimSuffix(entry.Name(), ".json")] = translations
	}
	return all
}

var loadIndex = sync.OnceValue(func() *index {
	x := &index{languages: map[string]bool{source: true}, byKey: map[string]*entry{}}
	for language, translations := range readFiles() {
		x.languages[language] = translations[quotation] != ""
		for format, translation := range translations {
			key := keyOf(format)
			if x.byKey[key] == nil {
				x.byKey[key] = newEntry(key)
				x.byKey[key].translations = map[string]template{}
			}
			x.byKey[key].add(language, translation)
		}
	}
	return x
})

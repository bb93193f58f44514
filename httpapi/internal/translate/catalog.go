package translate

import (
	"cmp"
	"embed"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// source is the language of the formats.
const source = "en"

// quotation is the format whose translation has a language's quotation marks.
const quotation = "“%s”"

// kind says what an argument can be. The kinds that allow less come first.
type kind uint8

const (
	number   kind = iota // the argument of %d, %f or %g
	clueID               // a word or a quotation after "clue"
	phrase               // a word, a quotation, or a message
	freeText             // anything
)

// message is an English format and its translations.
type message struct {
	format       string
	literals     []string // the texts before, between and after the arguments
	kinds        []kind   // by argument
	translations map[string]template
}

// verbs matches what stands for one argument. Adjacent verbs are one, because a text does not show where they meet.
var verbs = regexp.MustCompile(`%%|(?:%[-+#.\d\[\]]*[a-zA-Z])+`)

func parseFormat(format string) *message {
	m := &message{format: format, translations: map[string]template{}}
	literal, from := "", 0
	for _, at := range verbs.FindAllStringIndex(format, -1) {
		verb := format[at[0]:at[1]]
		literal += format[from:at[0]]
		from = at[1]
		if verb == "%%" {
			literal += "%"
			continue
		}

		k := phrase
		if strings.Count(verb, "%") == 1 && strings.ContainsAny(verb, "dfg") {
			k = number
		} else if strings.HasSuffix(literal, "clue ") {
			k = clueID
		}
		m.literals = append(m.literals, literal)
		m.kinds = append(m.kinds, k)
		literal = ""
	}
	m.literals = append(m.literals, literal+format[from:])

	english := template{literals: m.literals}
	for i := range m.kinds {
		english.args = append(english.args, i)
	}
	m.translations[source] = english
	return m
}

// template is a translation.
type template struct {
	literals []string // the texts before, between and after the placeholders
	args     []int    // by placeholder: the index of its argument
}

// placeholder matches {1} and {1, text}.
var placeholder = regexp.MustCompile(`\{([1-9])(, text)?\}`)

// add adds a translation, unless it has an argument that the format lacks.
func (m *message) add(language, translation string) {
	t := template{literals: placeholder.Split(translation, -1)}
	for _, found := range placeholder.FindAllStringSubmatch(translation, -1) {
		position, _ := strconv.Atoi(found[1])
		if position > len(m.kinds) {
			return
		}
		t.args = append(t.args, position-1)
		if found[2] != "" {
			m.kinds[position-1] = freeText
		}
	}
	m.translations[language] = t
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

// catalog has the messages of all languages. It does not change once it is loaded.
type catalog struct {
	languages map[string]bool
	byFormat  map[string]*message
	// byInitial lists the messages whose texts can begin with a byte. Those with the most literal text come first.
	byInitial [256][]*message
}

func (c *catalog) candidates(text string) []*message {
	if text == "" {
		return nil
	}
	return c.byInitial[text[0]]
}

//go:embed catalog/*.json
var files embed.FS

// readFiles returns the translations by language and format.
func readFiles() map[string]map[string]string {
	all := map[string]map[string]string{}
	entries, _ := files.ReadDir("catalog")
	for _, entry := range entries {
		var translations map[string]string
		data, _ := files.ReadFile("catalog/" + entry.Name())
		if err := json.Unmarshal(data, &translations); err != nil {
			panic(fmt.Sprintf("decode the embedded translations in %s: %v", entry.Name(), err))
		}
		all[strings.TrimSuffix(entry.Name(), ".json")] = translations
	}
	return all
}

var loadCatalog = sync.OnceValue(func() *catalog {
	c := &catalog{languages: map[string]bool{source: true}, byFormat: map[string]*message{}}
	for language, translations := range readFiles() {
		c.languages[language] = translations[quotation] != ""
		for format, translation := range translations {
			if c.byFormat[format] == nil {
				c.byFormat[format] = parseFormat(format)
			}
			c.byFormat[format].add(language, translation)
		}
	}

	length := func(m *message) int { return len(strings.Join(m.literals, "")) }
	bySpecificity := func(a, b *message) int {
		return cmp.Or(length(b)-length(a), slices.Compare(a.kinds, b.kinds), cmp.Compare(a.format, b.format))
	}
	for _, m := range slices.SortedFunc(maps.Values(c.byFormat), bySpecificity) {
		// Quotations are arguments. As a message, this format would also match two of them with the text between.
		if m.format == quotation {
			continue
		}
		for initial := range c.byInitial {
			if start := m.literals[0]; start == "" || int(start[0]) == initial {
				c.byInitial[initial] = append(c.byInitial[initial], m)
			}
		}
	}
	return c
})

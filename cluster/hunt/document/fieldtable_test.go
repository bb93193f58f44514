package document

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestFieldTableIsCurrent generates the table of all fields in hunt-file.md, from the fields' tags and comments and
// from fillDefaults.
func TestFieldTableIsCurrent(t *testing.T) {
	g := tableGenerator{first: map[reflect.Type]string{}}
	g.schemaGenerator = schemaGenerator{t: t, comments: readComments(t)}
	g.object("", reflect.TypeFor[Document]())

	const header = "| field | default | in a new hunt |\n|---|---|---|\n"
	before, table, found := bytes.Cut(readReference(t), []byte(header))
	if !found {
		t.Fatalf("hunt-file.md lacks the header of the table:\n%s", header)
	}
	_, after, _ := bytes.Cut(table, []byte("\n\n"))
	golden(t, "../../../docs/organize/hunt-file.md", fmt.Appendf(nil, "%s%s%s\n%s", before, header, &g.rows, after))
}

// latestDefaults returns what fillDefaults does to each field, in words, by the field's path without indexes.
func latestDefaults() map[string]string {
	root := literalTree(`{"clues":[{}],"prizes":[{}]}`)
	doc, _ := readDocument(root, FirstDefaults)
	prefixes := map[reflect.Type]string{reflect.TypeFor[Clue](): "clues", reflect.TypeFor[Prize](): "prizes"}

	words := map[string]string{}
	observe := func(owner reflect.Type, path, value string, c condition) {
		text := "`" + strings.NewReplacer(`"`, "", ":", ": ").Replace(value) + "`"
		if parts := slices.DeleteFunc(c.parts[:], func(s string) bool { return s == "" }); len(parts) > 0 {
			text += " if " + strings.Join(parts, ", and ")
		}
		path = under(prefixes[owner], path)
		words[path] = strings.TrimPrefix(words[path]+"; "+text, "; ")
	}
	fillDefaults(&filler{doc: doc, source: root, observe: observe}, doc)
	return words
}

// latestDefaultOf returns a sentence for the schema about what fillDefaults does to a field, or "".
func latestDefaultOf(of *field) string {
	var values []string
	latest := latestDefaults()
	for _, path := range slices.Sorted(maps.Keys(latest)) {
		t := reflect.TypeFor[Document]()
		var f *field
		for name := range strings.SplitSeq(path, ".") {
			f, _ = lookUp(reflect.New(t).Elem(), name)
			t = innermost(f.codec).typ
		}
		if f == of {
			values = append(values, latest[path])
		}
	}
	if values == nil {
		return ""
	}
	return " A new hunt has " + strings.Join(values, ", and ") + "."
}

type tableGenerator struct {
	schemaGenerator

	rows  strings.Builder
	first map[reflect.Type]string // the path at which the table lists the fields of a struct
}

// object adds the rows of a struct's fields. A struct that the table already has gets only the rows that differ.
func (g *tableGenerator) object(path string, t reflect.Type) {
	latest := latestDefaults()
	earlier, isRepeated := g.first[t]
	if !isRepeated {
		g.first[t] = path
	}

	var withoutDefault []string
	for _, f := range fieldsOf(declaringType(t)) {
		where := under(path, f.name)
		base := g.defaultOf(declaringType(t), f)
		if isRepeated {
			if latest[where] != "" {
				fmt.Fprintf(&g.rows, "| `%s` | as `%s` | %s |\n", where, under(earlier, f.name), latest[where])
			}
			continue
		}

		inner := innermost(f.codec).typ
		hasFields := inner.Kind() == reflect.Struct && len(fieldsOf(declaringType(inner))) > 0
		if other, listed := g.first[inner]; hasFields && listed {
			base = strings.TrimPrefix(base+"; ", "none; ") + "has the fields of `" + other + "`"
		}
		if inner == reflect.TypeFor[Cooldown]() { // unlike other objects, it applies even if it is left out
			base = "the values below"
		}
		if strings.Contains(strings.ToLower(g.description(declaringType(t), f)), "the server maintains") {
			base, hasFields = "set by the server", false
		}

		if base != "none" || latest[where] != "" {
			fmt.Fprintf(&g.rows, "| `%s` | %s | %s |\n", where, base, latest[where])
		} else if !hasFields { // an object is named by the rows of its fields
			withoutDefault = append(withoutDefault, "`"+where+"`")
		}
		if hasFields {
			g.object(where, inner)
		}
	}
	if len(withoutDefault) > 0 {
		fmt.Fprintf(&g.rows, "| %s | none |  |\n", strings.Join(withoutDefault, ", "))
	}
}

var statedDefault = regexp.MustCompile(`(?:The default is|By default,?) (.+?)(?:\.\s|\.$|, and a |, which |; )`)

// defaultOf returns the value that a field has under FirstDefaults, in words.
func (g *schemaGenerator) defaultOf(t reflect.Type, f *field) string {
	stated := statedDefault.FindStringSubmatch(g.description(t, f))
	switch kind := f.codec.typ.Kind(); {
	case f.required:
		return "required"
	case stated != nil && (kind != reflect.Bool || strings.Contains(stated[1], " if ")):
		return stated[1]
	case kind == reflect.Bool:
		value := f.codec.write(new(writer), reflect.New(f.codec.typ).Elem())
		return "`" + cmp.Or(value.text, value.json()) + "`"
	case f.initial.IsValid():
		return "`" + f.tag.Get("default") + "`"
	}
	return "none"
}

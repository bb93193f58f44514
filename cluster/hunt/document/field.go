package document

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"cairn/cluster/hunt/document/internal/display"
	"cairn/fsm/game/rules"
)

// field is a struct field that is part of a document. It is declared by these tags:
//
//	field     its name, then any of the options
//	            required  it must be set
//	            always    it is written even if it is zero
//	            none      the word none is its zero value, with which an author declines a default
//	            inline    its own fields appear in its place; it is a pointer without a name
//	as        the name of its format, or of that of its elements; see define
//	enum      the words for false and true, or those that a string may be
//	min, max  the range of an integer or a duration, as literals or names from limits
//	items     the most elements of a list, likewise. A max or items of "-" leaves the check to code
//	advice    completes the message about a zero integer or a duration that is too long
//	missing   replaces the message about a required field that is not set
//	default   its value if it is absent, as JSON. Such a field must reject its zero value
//	with      another field that must be present exactly if this one is
//	follows   the field after which it stands, if that is not where it is declared
//	kinds     in a union, the values of the field "kind" that have it; by default all
//	use       "matcher" or "service" if it is not compiled into the rules; its own fields inherit that
//	level     the feature level that introduced it; see package feature
//	schema    JSON Schema keywords, as YAML, for what code checks
//
// Its doc comment is its description in the schema, so it addresses organizers. A field that is
// zero or has its default is not written, except as fill.go describes. A new field therefore
// changes the stored form only of the documents that use it.
//
// The fields of an embedded struct, such as rules.ClueSettings, count as fields of the struct that embeds it.
type field struct {
	name     string
	index    []int // as for reflect.Value.FieldByIndex
	tag      reflect.StructTag
	codec    *codec
	inline   bool // it belongs to a struct behind a pointer, which may be nil
	required bool
	always   bool
	none     bool
	with     string
	kinds    []string
	initial  reflect.Value // the default; invalid if there is none
}

// limits are the constants that tags refer to. A limit that no code needs is a literal in its tag.
var limits = map[string]int64{
	"MaxAnswers":        maxAnswers,
	"MaxBonuses":        rules.MaxBonuses,
	"MaxCategories":     rules.MaxCategories,
	"MaxChoices":        maxChoices,
	"MaxClues":          rules.MaxClues,
	"MaxCooldownAfter":  rules.MaxCooldownAfter,
	"MaxDeletedChoices": MaxDeletedChoices,
	"MaxReleases":       rules.MaxReleases,
	"MaxDivisions":      rules.MaxDivisions,
	"MaxGrace":          int64(rules.MaxGrace),
	"MaxHints":          rules.MaxHints,
	"MaxKeys":           rules.MaxKeys,
	"MaxLanguages":      MaxLanguages,
	"MaxOutdated":       MaxOutdated,
	"MaxPoints":         rules.MaxPoints,
	"MaxPrizeCount":     rules.MaxPrizeCount,
	"MaxPrizes":         rules.MaxPrizes,
	"MaxRounds":         MaxRounds,
	"MaxStops":          rules.MaxStops,
	"MaxTeams":          MaxTeams,
}

// limit returns the value of the tag min, max or items, or 0 if it has none.
func limit(tag reflect.StructTag, key string) int64 {
	text := tag.Get(key)
	if text == "" || text == "-" {
		return 0
	}
	if n, ok := limits[text]; ok {
		return n
	}
	if n, err := strconv.ParseInt(text, 0, 64); err == nil {
		return n
	}
	if d, err := time.ParseDuration(text); err == nil {
		return int64(d)
	}
	panic("document: unknown limit in " + tag)
}

var fieldCache sync.Map // from reflect.Type to []*field

// fieldsOf returns the fields of a struct in their canonical order, which is that of their
// declaration except for the tag "follows". It panics if a tag is invalid.
func fieldsOf(t reflect.Type) []*field {
	if cached, ok := fieldCache.Load(t); ok {
		return cached.([]*field)
	}

	var fields []*field
	for declared := range t.Fields() {
		switch name := declared.Tag.Get("field"); {
		case name == "" && declared.Anonymous:
			for inner := range declared.Type.Fields() {
				inner.Index = slices.Concat(declared.Index, inner.Index)
				fields = append(fields, newField(inner))
			}
		case name == "":
		case name == ",inline":
			for inner := range declared.Type.Elem().Fields() {
				inner.Index = slices.Concat(declared.Index, inner.Index)
				// The inner field inherits the outer one's tags, such as level. Its own take precedence, because
				// StructTag.Get returns the first match.
				inner.Tag += " " + declared.Tag
				f := newField(inner)
				f.inline = true
				fields = append(fields, f)
			}
		default:
			fields = append(fields, newField(declared))
		}
	}

	fields = inCanonicalOrder(fields)
	fieldCache.Store(t, fields)
	return fields
}

// inCanonicalOrder moves each field that has the tag "follows" behind the field that the tag names.
func inCanonicalOrder(declared []*field) []*field {
	fields := slices.Clone(declared)
	for _, f := range declared {
		name := f.tag.Get("follows")
		isFollowed := func(other *field) bool { return other.name == name }
		if !slices.ContainsFunc(fields, isFollowed) { // a DeletedClue has only some of the fields of a Clue
			continue
		}

		fields = slices.DeleteFunc(fields, func(other *field) bool { return other == f })
		fields = slices.Insert(fields, slices.IndexFunc(fields, isFollowed)+1, f)
	}
	return fields
}

func newField(declared reflect.StructField) *field {
	tag := declared.Tag
	words := strings.Split(tag.Get("field"), ",")
	f := &field{
		name:     words[0],
		index:    declared.Index,
		tag:      tag,
		codec:    newCodec(declared.Type, tag),
		required: slices.Contains(words[1:], "required"),
		always:   slices.Contains(words[1:], "always"),
		none:     slices.Contains(words[1:], "none"),
		with:     tag.Get("with"),
		kinds:    strings.Fields(tag.Get("kinds")),
	}

	if text := tag.Get("default"); text != "" {
		f.initial = reflect.New(declared.Type).Elem()
		var problems Problems
		f.codec.read(inputValue{node: literalTree(text), problems: &problems}, f.initial)
		if len(problems) > 0 {
			panic("document: invalid default in " + tag)
		}
	}
	return f
}

// literalTree parses JSON, and takes anything else for a string without its quotes.
func literalTree(text string) *node {
	root, problem := readJSON(context.Background(), []byte(text))
	if problem != nil {
		return new(textOf(text))
	}
	return root
}

// get returns the field's value in a struct. It is invalid if the field belongs to a nil inline.
func (f *field) get(object reflect.Value) reflect.Value {
	if f.inline && object.Field(f.index[0]).IsNil() {
		return reflect.Value{}
	}
	return object.FieldByIndex(f.index)
}

// allocate is like get, but creates a nil inline.
func (f *field) allocate(object reflect.Value) reflect.Value {
	if !f.get(object).IsValid() {
		inline := object.Field(f.index[0])
		inline.Set(reflect.New(inline.Type().Elem()))
	}
	return f.get(object)
}

// isUnset reports whether a value is zero, an empty list, or a struct that has only defaults.
func isUnset(value reflect.Value) bool {
	switch {
	case !value.IsValid() || value.IsZero():
		return true
	case value.Kind() == reflect.Slice:
		return value.Len() == 0
	case value.Kind() != reflect.Struct:
		return false
	}

	// Some members are not fields of the document, such as Clock.Enabled, but still make the struct count as set. So
	// the fields that have their defaults are cleared in a copy, which must then be zero as a whole.
	rest := reflect.New(value.Type()).Elem()
	rest.Set(value)
	for _, f := range fieldsOf(value.Type()) {
		if !f.inline && f.isDefault(f.get(rest)) {
			f.get(rest).SetZero()
		}
	}
	return rest.IsZero()
}

// isDefault reports whether the field need not be written.
func (f *field) isDefault(value reflect.Value) bool {
	if isUnset(value) {
		return true
	}
	return f.initial.IsValid() && reflect.DeepEqual(value.Interface(), f.initial.Interface())
}

// setDefaults sets the fields of a struct that have a default, including those of nested structs.
func setDefaults(object reflect.Value) {
	for _, f := range fieldsOf(object.Type()) {
		if f.initial.IsValid() {
			f.allocate(object).Set(f.initial)
		} else if value := f.get(object); value.Kind() == reflect.Struct {
			setDefaults(value)
		}
	}
}

// object reads an object into the struct that to points to.
func (in inputValue) object(to any) { in.variant(to, "") }

// variant is like object for a union, of which it accepts only the fields of one kind.
func (in inputValue) variant(to any, kind string) {
	object := reflect.ValueOf(to).Elem()
	setDefaults(object)
	if !in.expect(objectNode) {
		return
	}

	fields := fieldsOf(object.Type())
	known := slices.DeleteFunc(slices.Clone(fields), func(f *field) bool {
		return len(f.kinds) > 0 && !slices.Contains(f.kinds, kind)
	})

	seen := make([]bool, len(known))
	for i, key := range in.keys {
		value := inputValue{
			node:     &in.elems[i],
			path:     under(in.path, key),
			parent:   to,
			problems: in.problems,
			texts:    in.texts,
		}
		switch j := slices.IndexFunc(known, func(f *field) bool { return f.name == key }); {
		case j < 0:
			in.problems.addKind(UnknownField, value.line, in.path,
				"unknown field %s; known fields: %v", display.Quote(key), fieldNames(known))
		case seen[j]:
			value.problem("is given twice")
		case known[j].none && value.text == "none":
			seen[j] = true
		default:
			seen[j] = true
			known[j].codec.read(value, known[j].allocate(object))
		}
	}

	for _, f := range fields {
		if f.with != "" && in.has(f.name) != in.has(f.with) {
			in.problem("needs both %s and %s", f.name, f.with)
		}
	}
}

// fieldNames formats as the sorted names of the fields. As a Stringer, it does no work for a problem that is
// discarded because there are too many.
type fieldNames []*field

func (fields fieldNames) String() string {
	var names []string
	for _, f := range fields {
		names = append(names, f.name)
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// object writes the struct that from points to. It keeps the named fields even if they have their
// defaults.
func (w *writer) object(from any, keep ...string) node {
	object := reflect.ValueOf(from).Elem()
	out := node{kind: objectNode}
	for _, f := range fieldsOf(object.Type()) {
		value := f.get(object)
		kept := value.IsValid() && (f.always || slices.Contains(keep, f.name))
		if !kept && f.isDefault(value) {
			continue
		}
		out.set(f.name, f.codec.write(w, value))
	}
	return out
}

// write returns the tree of one of the field's values.
func (f *field) write(w *writer, value reflect.Value) node {
	if f.none && value.IsZero() {
		return textOf("none")
	}
	return f.codec.write(w, value)
}

// checkFields checks each field of a struct by itself.
func (v *validator) checkFields(path string, object reflect.Value) {
	for _, f := range fieldsOf(object.Type()) {
		switch value := f.get(object); {
		case f.required && isUnset(value):
			v.problem(under(path, f.name), "%s", cmp.Or(f.tag.Get("missing"), "is missing"))
		case f.initial.IsValid(), value.IsValid() && !value.IsZero():
			f.codec.check(v, under(path, f.name), value)
		}
	}
}

// each calls visit, in canonical order, for the values of the named format in the struct that root
// points to. It skips fields that are not set. In a Document, each text is followed by its
// translations, whose paths end with their languages.
func each[T any](root any, format string, visit func(path string, value *T)) {
	var translations map[string]translated
	if d, ok := root.(*Document); ok {
		root = d.original()
		translations = d.original().translations
	}

	walk(root, []string{format}, func(path, _ string, value, _ reflect.Value) {
		visit(path, pointerTo[T](value))
		others := translations[path].others
		for i := range others {
			visit(under(path, others[i].language), any(&others[i].text).(*T))
		}
	})
}

// walk is like each for several formats, without translations. parent is the struct that has the value.
func walk(root any, formats []string, visit func(path, format string, value, parent reflect.Value)) {
	wanted := func(format string) bool { return slices.Contains(formats, format) }
	var descend func(c *codec, path string, value, parent reflect.Value)
	descend = func(c *codec, path string, value, parent reflect.Value) {
		switch {
		case wanted(c.format):
			visit(path, c.format, value, parent)
		case value.Kind() == reflect.Pointer:
			descend(c.elem, path, value.Elem(), parent)
		case value.Kind() == reflect.Slice:
			for i := range value.Len() {
				descend(c.elem, at(path, i), value.Index(i), parent)
			}
		case c.elem != nil: // an OrNone
			descend(c.elem, path, value.Field(0), parent)
		default:
			for _, f := range c.fields {
				if slices.ContainsFunc(f.codec.contains, wanted) && !isUnset(f.get(value)) {
					descend(f.codec, under(path, f.name), f.get(value), value)
				}
			}
		}
	}

	object := reflect.ValueOf(root).Elem()
	descend(&codec{fields: fieldsOf(object.Type())}, "", object, object)
}

// matcherFields returns the names of the fields of T that determine how a guess is matched.
func matcherFields[T any]() (names []string) {
	for _, f := range fieldsOf(reflect.TypeFor[T]()) {
		if f.name == "id" || f.tag.Get("use") == "matcher" {
			names = append(names, f.name)
		}
	}
	return names
}

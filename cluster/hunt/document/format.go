package document

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"cairn/cluster/hunt/document/answer"
)

// format describes the values of T where the Go type and the tags do not suffice: shorthands,
// unions, and checks that involve several fields. Each part is optional.
type format[T any] struct {
	// name is what a field's tag "as" selects. Without one, the format applies to every T.
	name string
	// read replaces the default. It reports what is wrong with the source, such as types and syntax.
	read func(in inputValue, to *T)
	// write replaces the default.
	write func(w *writer, from *T) node
	// check reports what is wrong with a value that is set, after its fields or elements were checked.
	check func(v *validator, path string, value *T)
	// schema has JSON Schema keywords, as YAML. For a struct, anyOf lists the forms other than the
	// object. $def names a definition that fields share.
	schema string
}

// codec is a format with its defaults, for the type and the tags of one field.
type codec struct {
	typ    reflect.Type
	read   func(in inputValue, to reflect.Value)
	write  func(w *writer, from reflect.Value) node
	check  func(v *validator, path string, value reflect.Value)
	schema string

	format   string   // the name, if any
	contains []string // the names of all formats at and below this one
	elem     *codec   // of a list, a pointer or an OrNone
	fields   []*field // of a struct
}

// definition is a format without its type parameter.
type definition struct {
	name  string
	typ   reflect.Type
	apply func(*codec)
}

var definitions []definition

// define registers a format. It must be called from init.
func define[T any](f format[T]) {
	definitions = append(definitions, definition{f.name, reflect.TypeFor[T](), f.apply})
}

// apply overrides the parts of a codec that the format has. Its check runs after the codec's, and does not replace it.
func (f format[T]) apply(c *codec) {
	c.schema = f.schema
	if f.name != "" {
		c.format = f.name
		c.contains = append(slices.Clip(c.contains), f.name)
	}

	if f.read != nil {
		c.read = func(in inputValue, to reflect.Value) { f.read(in, pointerTo[T](to)) }
	}
	if f.write != nil {
		c.write = func(w *writer, from reflect.Value) node { return f.write(w, pointerTo[T](from)) }
	}
	if f.check != nil {
		checkParts := c.check
		c.check = func(v *validator, path string, value reflect.Value) {
			checkParts(v, path, value)
			f.check(v, path, pointerTo[T](value))
		}
	}
}

// pointerTo returns the address of a value that has the same underlying type as T.
func pointerTo[T any](value reflect.Value) *T {
	if p, ok := value.Addr().Interface().(*T); ok {
		return p
	}
	return value.Addr().Convert(reflect.TypeFor[*T]()).Interface().(*T)
}

// newCodec returns the codec of a field or of its elements. A type that contains itself needs a
// format and no tags, as Condition has.
func newCodec(t reflect.Type, tag reflect.StructTag) *codec {
	c := &codec{typ: t, check: func(*validator, string, reflect.Value) {}}
	switch kind := t.Kind(); {
	case kind == reflect.Struct && t.Implements(reflect.TypeFor[orNone]()):
		c.initOrNone(tag)
	case kind == reflect.Struct:
		c.initStruct()
	case kind == reflect.Pointer:
		c.initPointer(tag)
	case kind == reflect.Slice:
		c.initList(tag)
	case t == reflect.TypeFor[time.Duration]():
		durationFormat(tag).apply(c)
	case kind == reflect.Int:
		integerFormat[int](tag).apply(c)
	case kind == reflect.Int64:
		integerFormat[int64](tag).apply(c)
	case kind == reflect.Bool:
		boolFormat(strings.Fields(tag.Get("enum"))).apply(c)
	case kind == reflect.String:
		stringFormat("", strings.Fields(tag.Get("enum"))).apply(c)
	}

	// A registered format overrides these defaults. It is selected by the type, or by the tag "as".
	for _, d := range definitions {
		byType := d.name == "" && d.typ == t
		byName := d.name != "" && d.name == tag.Get("as") &&
			reflect.PointerTo(t).ConvertibleTo(reflect.PointerTo(d.typ))
		if byType || byName {
			d.apply(c)
		}
	}

	if c.read == nil || c.write == nil {
		panic(fmt.Sprintf("document: no format for the %v in %s", t, tag))
	}
	return c
}

func (c *codec) initStruct() {
	c.fields = fieldsOf(c.typ)
	for _, f := range c.fields {
		c.contains = append(c.contains, f.codec.contains...)
	}
	c.read = func(in inputValue, to reflect.Value) { in.object(to.Addr().Interface()) }
	c.write = func(w *writer, from reflect.Value) node { return w.object(from.Addr().Interface()) }
	c.check = (*validator).checkFields
}

// initPointer distinguishes an absent field from one that is zero or {}.
func (c *codec) initPointer(tag reflect.StructTag) {
	c.elem = newCodec(c.typ.Elem(), tag)
	c.contains = c.elem.contains
	c.read = func(in inputValue, to reflect.Value) {
		to.Set(reflect.New(c.elem.typ))
		c.elem.read(in, to.Elem())
	}
	c.write = func(w *writer, from reflect.Value) node { return c.elem.write(w, from.Elem()) }
	c.check = func(v *validator, path string, value reflect.Value) { c.elem.check(v, path, value.Elem()) }
}

// OrNone is a setting that the word none turns off, even where it would be inherited.
type OrNone[T any] struct {
	Value T
	None  bool
}

// orNone identifies the instances of OrNone.
type orNone interface{ isNone() bool }

func (o OrNone[T]) isNone() bool { return o.None }

func (c *codec) initOrNone(tag reflect.StructTag) {
	const value, none = 0, 1 // the fields of OrNone
	c.elem = newCodec(c.typ.Field(value).Type, tag)
	c.contains = c.elem.contains

	c.read = func(in inputValue, to reflect.Value) {
		if in.text == "none" {
			to.Field(none).SetBool(true)
			return
		}
		c.elem.read(in, to.Field(value))
	}
	c.write = func(w *writer, from reflect.Value) node {
		if from.Field(none).Bool() {
			return textOf("none")
		}
		return c.elem.write(w, from.Field(value))
	}
	c.check = func(v *validator, path string, setting reflect.Value) {
		if !setting.Field(none).Bool() {
			c.elem.check(v, path, setting.Field(value))
		}
	}
}

// initList keeps an invalid element in its place, so that the paths of the others remain correct.
func (c *codec) initList(tag reflect.StructTag) {
	c.elem = newCodec(c.typ.Elem(), tag)
	c.contains = c.elem.contains

	c.read = func(in inputValue, to reflect.Value) {
		if !in.expect(listNode) {
			return
		}
		to.Set(reflect.MakeSlice(c.typ, len(in.elems), len(in.elems)))
		for i := range in.elems {
			c.elem.read(in.element(i), to.Index(i))
		}
	}

	c.write = func(w *writer, from reflect.Value) node {
		list := node{kind: listNode, elems: make([]node, from.Len())}
		for i := range list.elems {
			list.elems[i] = c.elem.write(w, from.Index(i))
		}
		return list
	}

	most := int(limit(tag, "items"))
	noun := "elements"
	if c.elem.typ.Kind() == reflect.Int64 {
		noun = "values"
	}
	c.check = func(v *validator, path string, list reflect.Value) {
		if most != 0 && list.Len() > most {
			v.problem(path, "has %d %s; at most %d are allowed", list.Len(), noun, most)
			return
		}
		for i := 0; i < list.Len() && !v.stopped(); i++ {
			c.elem.check(v, at(path, i), list.Index(i))
		}
	}
}

// inputValue is a value that is being read.
type inputValue struct {
	*node
	path     string
	parent   any // points to the struct that has the value as a field
	problems *Problems
	texts    *textReader // nil outside a document
}

func (in inputValue) problem(format string, args ...any) {
	in.problems.add(in.line, in.path, format, args...)
}

func (in inputValue) has(field string) bool { return in.child(field) != nil }

func (in inputValue) element(i int) inputValue {
	return inputValue{node: &in.elems[i], path: at(in.path, i), problems: in.problems, texts: in.texts}
}

// expect reports a value of another kind, and returns false for it.
func (in inputValue) expect(kind nodeKind) bool {
	switch {
	case in.kind == kind:
		return true
	case in.kind == nullNode:
		in.problem("has no value; give one or leave it out")
	case in.kind == textNode && in.text == "": // an emptied field of a form
		in.problem("is empty; it must be %v", kind)
	case kind == textNode && in.text != "":
		in.problem("is %v; it must be a string: put it in quotes", in.kind)
	default:
		in.problem("is %v; it must be %v", in.kind, kind)
	}
	return false
}

// writer has the settings for converting a document to a tree.
type writer struct {
	doc       *Document            // for the defaults that depend on stations; nil if there is none
	short     bool                 // for a hunt file, which has more shorthands than the canonical form
	normalize answer.Normalization // the hunt's default
}

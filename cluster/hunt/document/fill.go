package document

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"cairn/fsm/feature"
)

// This file applies the values of defaults.go to a document that has just been read, and leaves them out again when
// the document is written. A parsed document therefore has the values in force, while its stored form has only what
// the organizer wrote. If an edit turns a choice into a text answer, the clue's one attempt goes with the choice.

// setting is a field that the writer cannot treat by its value alone. Either a default has filled it, so it is left
// out, or the author has written its zero value, which must stay because a default could replace it.
type setting struct {
	path   string // within the hunt, the clue or the giveaway, such as "clock.start"
	filled string // the default as JSON, or "" if the author has written the field
}

// condition says whether a default applies.
type condition struct {
	holds bool
	parts [2]string // the same in words, for the table of fields
}

var always = condition{holds: true}

func when(holds bool, words string) condition { return condition{holds, [2]string{words}} }

func (c condition) and(holds bool, words string) condition {
	return condition{c.holds && holds, [2]string{c.parts[0], words}}
}

// alternatives formats words as in "`a`, `b` or `c`".
func alternatives(words []string) string {
	last := len(words) - 1
	if last == 0 {
		return "`" + words[0] + "`"
	}
	return "`" + strings.Join(words[:last], "`, `") + "` or `" + words[last] + "`"
}

// filler is the state of one call of fillDefaults.
type filler struct {
	doc    *Document
	source *node

	// observe, if set, is called for every default, whether it applies or not.
	observe func(owner reflect.Type, path, value string, c condition)
}

// target is the hunt, a clue or a giveaway whose fields are being filled.
type target struct {
	*filler
	object   reflect.Value
	written  *node
	settings *[]setting
}

func (f *filler) hunt() target {
	return target{f, reflect.ValueOf(f.doc).Elem(), f.source, &f.doc.settings}
}

func (f *filler) clue(i int) target {
	c := &f.doc.Clues[i]
	return target{f, reflect.ValueOf(c).Elem(), &f.source.child("clues").elems[i], &c.settings}
}

func (f *filler) prize(i int) target {
	p := &f.doc.Prizes[i]
	return target{f, reflect.ValueOf(p).Elem(), &f.source.child("prizes").elems[i], &p.settings}
}

// huntSets reports whether the hunt has a value that its clues inherit, from the author or from a default.
func (f *filler) huntSets(path string) bool {
	_, value := lookUp(reflect.ValueOf(f.doc).Elem(), path)
	return !value.IsZero()
}

// set gives a field a value, unless the author has written the field or the condition does not hold. value is JSON,
// or a word without its quotes. If several calls for one field apply, the first wins.
func (t target) set(path, value string, c condition) {
	if t.observe != nil {
		t.observe(t.object.Type(), path, value, c)
	}
	isWritten := t.written.find(path) != nil
	if (!isWritten && !c.holds) || t.has(path) {
		return
	}

	f, to := lookUp(t.object, path)
	if isWritten {
		if f.isDefault(to) {
			*t.settings = append(*t.settings, setting{path: path})
		}
		return
	}

	// The object that has the field is a default too, if the author has not written it.
	if parent, _, nested := strings.Cut(path, "."); nested && t.written.child(parent) == nil && !t.has(parent) {
		*t.settings = append(*t.settings, setting{parent, "{}"})
		t.doc.Clock.Enabled = t.doc.Clock.Enabled || parent == "clock"
	}
	f.codec.read(inputValue{node: literalTree(value), problems: new(Problems)}, to)
	*t.settings = append(*t.settings, setting{path, f.write(new(writer), to).json()})
}

func (t target) has(path string) bool {
	return slices.ContainsFunc(*t.settings, func(s setting) bool { return s.path == path })
}

// lookUp returns the field at a path without indexes, and its value in a struct.
func lookUp(object reflect.Value, path string) (f *field, value reflect.Value) {
	value = object
	for name := range strings.SplitSeq(path, ".") {
		fields := fieldsOf(value.Type())
		f = fields[slices.IndexFunc(fields, func(f *field) bool { return f.name == name })]
		value = f.get(value)
	}
	return f, value
}

// objectWithout is object for a struct whose fields have defaults. It leaves out those that still have their default,
// and keeps the zero values that differ from it.
func (w *writer) objectWithout(from any, settings []setting, keep ...string) node {
	out := w.object(from, keep...)
	object := reflect.ValueOf(from).Elem()

	// An object precedes its fields in the list, and is left out only once they have been.
	for _, s := range slices.Backward(settings) {
		f, value := lookUp(object, s.path)
		switch written := out.find(s.path); {
		case written != nil && written.json() == s.filled:
			out.remove(s.path)
		case written == nil && f.canWriteUnset():
			out.insert(object.Type(), s.path, f.write(w, value))
		}
	}
	return out
}

// canWriteUnset reports whether the value that the field has without a default has a spelling, such as false or none.
func (f *field) canWriteUnset() bool {
	kind := f.codec.typ.Kind()
	return f.none || f.initial.IsValid() || kind == reflect.Bool || kind == reflect.Int64
}

// insert adds a field to the tree of a struct of type t, at its canonical position. The objects above it are added too.
func (n *node) insert(t reflect.Type, path string, value node) {
	name, rest, nested := strings.Cut(path, ".")
	fields := fieldsOf(t)
	position := func(key string) int { return slices.IndexFunc(fields, func(f *field) bool { return f.name == key }) }

	if n.child(name) == nil {
		compare := func(key string, wanted int) int { return position(key) - wanted }
		i, _ := slices.BinarySearchFunc(n.keys, position(name), compare)
		n.keys = slices.Insert(n.keys, i, name)
		n.elems = slices.Insert(n.elems, i, node{kind: objectNode})
	}
	if nested {
		n.child(name).insert(fields[position(name)].codec.typ, rest, value)
	} else {
		*n.child(name) = value
	}
}

// DefaultsInForce returns the version of the defaults that the document has, whether it states that version or not.
func (d *Document) DefaultsInForce() Defaults { return cmp.Or(d.original().inForce, LatestDefaults) }

// PinDefaults makes the document state the version of its defaults, so that a new hunt which is made from it plays as
// this one does. It must be called before the document is shared between goroutines.
func (d *Document) PinDefaults() { d.Defaults = d.DefaultsInForce() }

// WriteField makes a document that a program builds state a field of the hunt even if its value is zero, so that no
// default replaces that value.
func (d *Document) WriteField(name string) { d.settings = append(d.settings, setting{path: name}) }

// SameHuntDefaults reports whether the defaults of two documents have filled the same fields of the hunt with the same
// values. It ignores clues and giveaways.
func (d *Document) SameHuntDefaults(other *Document) bool {
	return slices.Equal(d.settings, other.settings)
}

// eachTarget visits the hunt, its clues and its giveaways.
func (d *Document) eachTarget(visit func(object reflect.Value, settings *[]setting)) {
	visit(reflect.ValueOf(d).Elem(), &d.settings)
	for i := range d.Clues {
		visit(reflect.ValueOf(&d.Clues[i]).Elem(), &d.Clues[i].settings)
	}
	for i := range d.Prizes {
		visit(reflect.ValueOf(&d.Prizes[i]).Elem(), &d.Prizes[i].settings)
	}
}

// SpellOutDefaults turns the document into one with FirstDefaults that writes the values of its present defaults. It
// drops the values that a cluster at the given feature level cannot store.
//
// It must be called before the document is shared between goroutines.
func (d *Document) SpellOutDefaults(level feature.Level) {
	d.eachTarget(func(object reflect.Value, settings *[]setting) {
		for _, s := range *settings {
			f, value := lookUp(object, s.path)
			isTooNew := limit(f.tag, "level") > int64(level) || feature.Check(value.Interface(), level) != nil
			if isTooNew && s.filled != "" && value.Kind() != reflect.Struct { // a struct's fields are listed too
				value.SetZero()
			}
		}
		*settings = nil
	})
	d.Defaults, d.inForce = FirstDefaults, FirstDefaults
}

// DropDefaultsVersion is SpellOutDefaults for a document that may be sent to a node of version 2.1, which rejects the
// field defaults. A newer node may get it too, so the hunt's zero values stay written if the older node can read them.
func (d *Document) DropDefaultsVersion() {
	const level = 6
	zeros := slices.DeleteFunc(slices.Clone(d.settings), func(s setting) bool {
		f, _ := lookUp(reflect.ValueOf(d).Elem(), s.path)
		return s.filled != "" || f.none || limit(f.tag, "level") > level
	})
	d.SpellOutDefaults(level)
	d.Defaults, d.settings = 0, zeros
}

// FilledJSON returns the values that the document has only by its defaults, in the form of a document. A clue or a
// giveaway that has such values appears with its id.
func (d *Document) FilledJSON() []byte {
	d = d.original()
	root := filledTree(d.settings)
	root.set("defaults", integerOf(int(d.DefaultsInForce())))

	clues, prizes := node{kind: listNode}, node{kind: listNode}
	add := func(list *node, id string, settings []setting) {
		if element := filledTree(settings); len(element.keys) > 0 {
			element.set("id", textOf(id))
			list.elems = append(list.elems, element)
		}
	}
	for i := range d.Clues {
		add(&clues, string(d.Clues[i].ID), d.Clues[i].settings)
	}
	for i := range d.Prizes {
		add(&prizes, d.Prizes[i].ID, d.Prizes[i].settings)
	}
	root.set("clues", clues)
	root.set("prizes", prizes)
	return writeJSON(&root, nil)
}

func filledTree(settings []setting) node {
	out := node{kind: objectNode}
	for _, s := range settings {
		if s.filled == "" {
			continue
		}
		parent, name, nested := strings.Cut(s.path, ".")
		if !nested {
			out.set(s.path, *literalTree(s.filled))
			continue
		}
		if out.child(parent) == nil {
			out.set(parent, node{kind: objectNode})
		}
		out.child(parent).set(name, *literalTree(s.filled))
	}
	return out
}

// InForceYAML returns the document as a hunt file that states every switch of the hunt, and every value of its
// defaults. It must be called before the document is shared between goroutines.
func (d *Document) InForceYAML() []byte {
	d.PinDefaults()
	d.eachTarget(func(_ reflect.Value, settings *[]setting) {
		for i := range *settings {
			(*settings)[i].filled = ""
		}
	})
	for _, f := range fieldsOf(reflect.TypeFor[Document]()) {
		// The server sets claims_accepted, and a file that states it would undo that.
		if f.codec.typ.Kind() == reflect.Bool && f.name != "claims_accepted" {
			d.settings = append(d.settings, setting{path: f.name})
		}
	}

	// These values decide results too. A hunt without a clock gets none of its fields, which would give it one.
	d.explicitRanking = true
	d.Solutions = cmp.Or(d.Solutions, "on_close")
	d.settings = append(d.settings, setting{path: "registration"})
	if d.Clock.Enabled {
		d.Clock.Grace = d.Grace()
		d.settings = append(d.settings, setting{path: "clock.start"}, setting{path: "clock.grace"})
	}
	return d.YAML()
}

package document

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// declaringType returns the struct whose tags declare the fields of t.
func declaringType(t reflect.Type) reflect.Type {
	if t == reflect.TypeFor[Condition]() {
		return reflect.TypeFor[conditionFields]()
	}
	return t
}

// innermost returns the codec of the elements of any lists and pointers.
func innermost(c *codec) *codec {
	for c.elem != nil {
		c = c.elem
	}
	return c
}

// declaration is a field of the document.
type declaration struct {
	*field
	parent reflect.Type
	use    string // its own, or inherited
}

func (d declaration) String() string {
	return fmt.Sprintf("the field %s of %s", d.name, d.parent.Name())
}

func declarations() (all []declaration) {
	seen := map[reflect.Type]bool{}
	var visit func(t reflect.Type, use string)
	visit = func(t reflect.Type, use string) {
		if t.Kind() != reflect.Struct || seen[t] {
			return
		}
		seen[t] = true
		for _, f := range fieldsOf(t) {
			d := declaration{field: f, parent: t, use: cmp.Or(f.tag.Get("use"), use)}
			all = append(all, d)
			visit(declaringType(innermost(f.codec).typ), d.use)
		}
	}
	visit(reflect.TypeFor[Document](), "")
	return all
}

func readReference(t *testing.T) []byte {
	reference, err := os.ReadFile("../../../docs/organize/hunt-file.md")
	if err != nil {
		t.Fatal(err)
	}
	return reference
}

// referenceExamples returns the YAML blocks of the reference.
func referenceExamples(t *testing.T) (sources [][]byte) {
	for _, block := range bytes.Split(readReference(t), []byte("```yaml\n"))[1:] {
		block, _, _ = bytes.Cut(block, []byte("```\n"))
		sources = append(sources, block)
	}
	return sources
}

// eachSourceField calls visit for each field in a tree of the given type, with the fields that lead to it.
func eachSourceField(n *node, t reflect.Type, path []*field, visit func(path []*field, value *node)) {
	if n.kind == listNode {
		for i := range n.elems {
			eachSourceField(&n.elems[i], t, path, visit)
		}
	}
	if t.Kind() != reflect.Struct {
		return
	}
	for _, f := range fieldsOf(declaringType(t)) {
		if value := n.child(f.name); value != nil {
			visit(append(path, f), value)
			eachSourceField(value, innermost(f.codec).typ, append(path, f), visit)
		}
	}
}

// changesRules reports whether the rules change if a value in a document's tree is replaced.
func changesRules(root *node, f *field, value *node) bool {
	d, _ := readDocument(root, LatestDefaults)
	original := *value
	defer func() { *value = original }()
	others := []string{"null", "true", "7", "7m", string(d.Clues[len(d.Clues)-1].ID)}
	return slices.ContainsFunc(append(others, strings.Fields(f.tag.Get("enum"))...), func(other string) bool {
		*value = *literalTree(other)
		changed, _ := readDocument(root, LatestDefaults)
		return !reflect.DeepEqual(changed.Compile(rules.Open), d.Compile(rules.Open))
	})
}

// TestFieldsAreDocumentedAndCompiled checks that the examples of the reference are valid and use
// every field, and that the rules of some example depend on each field that has no other use.
func TestFieldsAreDocumentedAndCompiled(t *testing.T) {
	documented := map[*field]bool{}
	compiled := map[*field]bool{}
	for _, source := range referenceExamples(t) {
		if _, err := ParseYAML(source); err != nil {
			t.Fatalf("%v in:\n%s", err, source)
		}
		root, _ := readYAML(t.Context(), source)
		eachSourceField(root, reflect.TypeFor[Document](), nil, func(path []*field, value *node) {
			f := path[len(path)-1]
			documented[f] = true
			if changesRules(root, f, value) {
				for _, f := range path {
					compiled[f] = true
				}
			}
		})
	}
	reference := string(readReference(t))
	for _, d := range declarations() {
		// Alternatives that exclude each other may have rows in a table instead of examples.
		inTable := d.use != "" && strings.Contains(reference, "| `"+d.name+": ")
		switch {
		case d.name == "part_id", d.name == "center", d.parent.Name() == "Point": // the server sets them
		case (d.name == "review" || d.name == "unconfirmed") && d.parent.Name() == "Clue": // likewise; it would warn
		case strings.HasPrefix(d.parent.Name(), "Deleted"): // likewise
		case !documented[d.field] && !inTable:
			t.Errorf("%v is in no example of docs/organize/hunt-file.md", d)
		case d.use == "" && !compiled[d.field]:
			t.Errorf("%v changes the rules of no example: compile it, or declare its use", d)
		}
	}
}

var validTag = regexp.MustCompile(`^( ?(field:"[a-z_]*(,required|,always|,none|,inline)*"|use:"(matcher|service)"|` +
	`json:",omitempty"|` + // keeps the offline packs of hunts without the field as they were
	`(as|enum|min|max|items|advice|missing|default|with|follows|kinds|schema|cbor|level):"(\\.|[^"\\])+"))+$`)

func TestDeclarations(t *testing.T) {
	for _, d := range declarations() {
		if !validTag.MatchString(string(d.tag)) {
			t.Errorf("%v has an unknown tag or option: %s", d, d.tag)
		}
		if name := d.tag.Get("as"); name != "" && !slices.Contains(d.codec.contains, name) {
			t.Errorf("%v: there is no format %s for its type", d, name)
		}
		if d.codec.typ.Kind() == reflect.Slice && d.tag.Get("items") == "" {
			t.Errorf("%v has no limit: add the tag items", d)
		}
		// An inline field is written only if its struct is present.
		if d.tag.Get("level") != "" && (d.initial.IsValid() || (d.always && !d.inline) || d.required) {
			t.Errorf("%v would make documents need its level that do not set it", d)
		}
		if d.tag.Get("level") != "" && d.parent == reflect.TypeFor[conditionFields]() {
			t.Errorf("%v is not kept in a Document: give the level to its operator", d)
		}
		c := innermost(d.codec)
		limited := c.schema != "" || d.tag.Get("as") != "" || d.tag.Get("max") == "-"
		if kind := c.typ.Kind(); !limited && kind != reflect.Struct && kind != reflect.Bool {
			t.Errorf("%v has no limit: add the tag as, enum or, for an integer, max", d)
		}
		if d.initial.IsValid() && limit(d.tag, "min") == 0 {
			v := &validator{ctx: t.Context(), doc: New()}
			d.codec.check(v, d.name, reflect.New(d.codec.typ).Elem())
			if len(v.problems) == 0 {
				t.Errorf("%v accepts zero, which would be stored as its default: make it a pointer", d)
			}
		}
	}
}

// TestUnsetFieldsAreNotStored protects upgrades: an older node cannot parse a document that has a
// new field. Never add to the exceptions.
func TestUnsetFieldsAreNotStored(t *testing.T) {
	exceptions := map[string]string{
		"LatePenalty": "points", "Point": "lat lon", "Scoring": "curve minimum decay",
	}
	for _, d := range declarations() {
		object := reflect.New(d.parent).Elem()
		setDefaults(object)
		written := newCodec(d.parent, "").write(&writer{}, object)
		if written.child(d.name) != nil && !slices.Contains(strings.Fields(exceptions[d.parent.Name()]), d.name) {
			t.Errorf("%v is written although it is not set", d)
		}
	}
}

// TestTags covers combinations of tags and types that no field has yet.
func TestTags(t *testing.T) {
	type page struct {
		Texts []string `field:"texts" as:"markdown" items:"2"`
		Mode  string   `field:"mode" enum:"fast slow" default:"fast"`
	}
	type settings struct {
		Page  page           `field:"page"`
		Other OrNone[page]   `field:"other"`
		Count int            `field:"count" min:"2" max:"5" default:"3"`
		Wait  *time.Duration `field:"wait"`
	}
	for source, want := range map[string]string{
		`{}`: `{}`,
		`{"page":{"texts":[],"mode":"fast"},"count":3}`: `{}`,
		`{"wait":0,"other":"none"}`:                     `{"other":"none","wait":"0"}`,
		`{"other":{"texts":["a"]},"count":2}`:           `{"other":{"texts":["other.texts[0]"]},"count":2}`,
		`{"count":1}`:                                   "count: must be from 2 to 5; leave it out for the default",
		`{"page":{"mode":"x"}}`:                         "page.mode: must be one of fast, slow",
		`{"page":{"texts":["a","b","c"]}}`:              "page.texts: has 3 elements; at most 2 are allowed",
	} {
		var s settings
		v := &validator{ctx: t.Context(), doc: New()}
		inputValue{node: literalTree(source), problems: &v.problems}.object(&s)
		v.checkFields("", reflect.ValueOf(&s).Elem())
		each(&s, "markdown", func(path string, text *string) { *text = path })
		got := string(writeJSON(new(new(writer).object(&s)), nil))
		for _, p := range v.problems {
			got = p.Path + ": " + p.Detail.Text
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", source, got, want)
		}
	}
}

func TestStoredDocumentFailsAsInternal(t *testing.T) {
	for _, stored := range []string{`{"id":"h","newer":1}`, `{"id":`, strings.Repeat(" ", MaxDocument+1)} {
		_, err := ParseStored([]byte(stored))
		if err == nil || fsm.KindOf(err) != fsm.Internal {
			t.Errorf("%.30q: got %v, want an internal error", stored, err)
		}
	}
}

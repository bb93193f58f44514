package randomhunt

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
)

// schema has the keywords of JSON Schema that the generator uses.
type schema struct {
	Ref        string `json:"$ref"`
	AnyOf      []*schema
	Type       any // a name, or a list of names
	Enum       []any
	Examples   []any
	Properties map[string]*schema
	Required   []string
	Items      *schema
	MinItems   int
	Minimum    *float64
	Maximum    *float64
}

var definitions = sync.OnceValue(func() map[string]*schema {
	var root struct {
		Defs map[string]*schema `json:"$defs"`
	}
	if err := json.Unmarshal(document.Schema(), &root); err != nil {
		panic(err)
	}
	return root.Defs
})

// field is a place in the schema: a field, or one of its alternatives or elements.
type field struct {
	*schema
	key string // in JSON, such as "cost"
	// name joins the enclosing object's definition and the key, such as "Hint.cost". It indexes the tables of samples.
	name string
	// definition is the name of the schema, such as "Hint" or "Duration". An unnamed schema has the field's name.
	definition string
}

func huntSchema() field { return field{name: "Hunt"}.with(&schema{Ref: "HuntDocument"}) }

// with returns the same field with another schema, whose reference it resolves.
func (f field) with(s *schema) field {
	f.schema = s
	f.definition = f.name
	if s.Ref != "" {
		name := path.Base(s.Ref)
		f.schema = definitions()[name]
		f.definition = strings.TrimSuffix(strings.Replace(name, "Document", "", 1), "Fields")
	}
	return f
}

func (f field) field(key string) field {
	return field{key: key, name: f.definition + "." + key}.with(f.Properties[key])
}

// fields returns the fields of an object, sorted.
func (f field) fields() (list []field) {
	for _, key := range slices.Sorted(maps.Keys(f.Properties)) {
		list = append(list, f.field(key))
	}
	return list
}

// walk calls visit for a value and for all values in it. For an object, the field has the alternative that it matches.
func (f field) walk(value any, visit func(f field, value any)) {
	object, isObject := value.(Object)
	for _, s := range f.AnyOf {
		alternative := f.with(s)
		matches := isObject && alternative.Properties != nil
		for key := range object {
			matches = matches && alternative.Properties[key] != nil
		}
		if _, isList := value.([]any); matches || (isList && alternative.Items != nil) {
			f = alternative
		}
	}

	visit(f, value)
	if list, isList := value.([]any); isList && f.Items != nil {
		for _, element := range list {
			f.with(f.Items).walk(element, visit)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(object)) {
		if f.Properties[key] != nil {
			f.field(key).walk(object[key], visit)
		}
	}
}

// draw returns a small value of a field's type. It may be invalid in the hunt.
func (g *Generator) draw(f field) any {
	if options := samples[f.name]; options != nil {
		return clone(pick(g, options...))
	}

	switch {
	case f.definition == "Answer":
		return g.drawAnswer()
	case f.definition == "ID" && f.key == "id":
		g.ids++
		return fmt.Sprint(strings.ToLower(strings.TrimSuffix(f.name, ".id")), "-", g.ids)
	case f.definition == "ID" || referenceKinds[f.key] != "":
		return g.drawReference(f.key)
	case f.definition == "Duration":
		return pick(g, "1m", "2m", "5m", "20m")
	case f.definition == "Time":
		return (g.Start + fsm.Time((time.Duration(5+g.Rand.IntN(40)) * time.Minute).Microseconds())).String()
	case f.definition == "Translations":
		return Object{"en": pick(g, words...), "de": pick(g, words...)}
	case f.AnyOf != nil:
		return g.draw(f.with(pick(g, f.AnyOf...)))
	case f.Enum != nil:
		return pick(g, f.Enum...)
	case f.Examples != nil:
		return pick(g, f.Examples...)
	case f.Properties != nil:
		return g.drawObject(f)
	case f.Items != nil:
		return g.drawList(f)
	case f.Type == "boolean":
		return g.Rand.IntN(2) == 0
	case f.Type == "integer" || f.Type == "number":
		n := float64(1 + g.Rand.IntN(3))
		if f.Maximum != nil {
			n = min(n, *f.Maximum)
		}
		if f.Minimum != nil {
			n = max(n, *f.Minimum)
		}
		return n
	}
	return pick(g, words...)
}

func (g *Generator) drawObject(f field) Object {
	object := Object{}
	keys := slices.Clone(f.Required)
	if options := bases[f.definition]; options != nil {
		object = clone(pick(g, options...))
		keys = append(keys, slices.Sorted(maps.Keys(object))...)
	} else if len(keys) == 0 {
		// An empty object is seldom valid. Further fields are added later, one by one.
		if inner := pick(g, f.fields()...); g.chance(inner.name) > 0 {
			keys = append(keys, inner.key)
		}
	}

	for _, key := range keys {
		if object[key] == nil {
			object[key] = g.draw(f.field(key))
		}
	}
	return object
}

func (g *Generator) drawList(f field) (list []any) {
	length := 1 + g.Rand.IntN(2)
	if options := lengths[f.name]; options != nil {
		length = pick(g, options...)
	}
	for range max(length, f.MinItems) {
		list = append(list, g.draw(f.with(f.Items)))
	}
	return list
}

// drawReference returns an id that the hunt has. A field such as "round" or "rounds" gets the id of a round. Any other
// field gets the id of a clue, or sometimes the id of any object.
func (g *Generator) drawReference(key string) any {
	byKind := map[string][]any{}
	huntSchema().walk(g.hunt, func(f field, value any) {
		if f.key == "id" {
			kind := strings.ToLower(strings.TrimSuffix(f.name, ".id"))
			byKind[kind] = append(byKind[kind], value)
			byKind["any"] = append(byKind["any"], value)
		}
	})

	for _, kind := range []string{strings.TrimSuffix(key, "s"), referenceKinds[key], pick(g, "clue", "clue", "any")} {
		if ids := byKind[kind]; ids != nil {
			return pick(g, ids...)
		}
	}
	return "none"
}

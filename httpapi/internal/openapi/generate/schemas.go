package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

const schemaPrefix = "#/components/schemas/"

// schemas collects the schemas that operations refer to.
type schemas struct {
	source    *source
	registry  huma.Registry
	isRequest map[reflect.Type]bool   // has the types of all bodies, events and messages
	composed  map[string]*huma.Schema // by name: those that no Go type has
}

func newSchemas(source *source) *schemas {
	registry := huma.NewMapRegistry(schemaPrefix, func(t reflect.Type, hint string) string {
		for t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		return cmp.Or(source.name(t), hint)
	})
	registry.RegisterTypeAlias(reflect.TypeFor[fsm.Time](), reflect.TypeFor[time.Time]())
	return &schemas{source, registry, map[reflect.Type]bool{}, map[string]*huma.Schema{}}
}

// of returns the schema of a body's Value, which is not nil.
func (s *schemas) of(value any) *huma.Schema {
	switch value.(type) {
	case rest.Document:
		return &huma.Schema{Ref: schemaPrefix + "HuntDocument"}
	case rest.BatchResult:
		return &huma.Schema{AnyOf: []*huma.Schema{s.of(rest.Submission{}), s.of(rest.BatchError{})}}
	}

	t := reflect.TypeOf(value)
	if _, known := s.isRequest[t]; !known {
		s.isRequest[t] = false
	}
	return s.registry.Schema(t, true, "")
}

// ofEvents returns the schema of a server-sent event: an object with the event's fields, in which "event" selects
// the type of "data". The data alone would not do, because nothing in it tells the types apart.
func (s *schemas) ofEvents(stream events) *huma.Schema {
	union := &huma.Schema{
		Description:   "A server-sent event, with its data parsed as JSON. Ignore the types that you do not know.",
		Discriminator: &huma.Discriminator{PropertyName: "event", Mapping: map[string]string{}},
	}

	for _, name := range slices.Sorted(maps.Keys(stream)) {
		data := s.of(stream[name])
		data.Description = "The event's data."
		variant := s.compose("Streamed"+strings.ToUpper(name[:1])+name[1:], &huma.Schema{
			Type:        "object",
			Description: "A server-sent event of the type " + name + ".",
			Required:    []string{"event", "data"},
			Properties: map[string]*huma.Schema{
				"event": {Type: "string", Enum: []any{name}, Description: "The event's type."},
				"id":    {Type: "string", Description: "Send the last one as Last-Event-ID to resume the stream."},
				"data":  data,
			},
		})
		union.OneOf = append(union.OneOf, variant)
		union.Discriminator.Mapping[name] = variant.Ref
	}
	return s.compose("ServerEvent", union)
}

// compose adds a schema that no Go type has, and returns a reference to it.
func (s *schemas) compose(name string, schema *huma.Schema) *huma.Schema {
	s.composed[name] = schema
	return &huma.Schema{Ref: schemaPrefix + name}
}

// refNames returns the name that a schema refers to, or those that its alternatives do.
func refNames(schema *huma.Schema) (names []string) {
	for _, s := range append([]*huma.Schema{schema}, schema.AnyOf...) {
		if s.Ref != "" {
			names = append(names, strings.TrimPrefix(s.Ref, schemaPrefix))
		}
	}
	return names
}

// markRequest notes the type of a request's body, in which unknown fields are an error.
func (s *schemas) markRequest(value any) {
	if value != nil { // a file has no type
		s.isRequest[reflect.TypeOf(value)] = true
	}
}

// closedTypes returns the types whose schemas forbid unknown fields: the bodies of requests, and the objects within
// them that the server decodes strictly. An object that a response has too stays open, because responses gain fields.
func (s *schemas) closedTypes() map[reflect.Type]bool {
	closed, inResponses := map[reflect.Type]bool{}, map[reflect.Type]bool{}
	for t, isRequest := range s.isRequest {
		if isRequest {
			addStructs(closed, t)
		} else {
			addStructs(inResponses, t)
		}
	}

	maps.DeleteFunc(closed, func(t reflect.Type, _ bool) bool {
		return pipeline.IgnoresUnknownFields(t) || (inResponses[t] && !s.isRequest[t])
	})

	// The server rejects the unknown fields of a mark. But its released schema is open, and to close it counts as
	// incompatible.
	delete(closed, reflect.TypeFor[rest.AnswerMark]())
	return closed
}

// addStructs adds the struct types that occur in the JSON of t to a set, at any depth.
func addStructs(set map[reflect.Type]bool, t reflect.Type) {
	switch kind := t.Kind(); {
	case kind == reflect.Pointer, kind == reflect.Slice, kind == reflect.Map:
		addStructs(set, t.Elem())
	case kind == reflect.Struct && !set[t]:
		set[t] = true
		for f := range t.Fields() {
			if jsonName(f) != "-" {
				addStructs(set, f.Type)
			}
		}
	}
}

// finish describes the collected schemas, and adds those of a hunt's document.
func (s *schemas) finish() {
	all, closed := s.registry.Map(), s.closedTypes()
	for name, schema := range all {
		t := s.registry.TypeFromRef(schemaPrefix + name)
		schema.Description = s.source.describeType(t)
		schema.AdditionalProperties = nil
		if closed[t] {
			schema.AdditionalProperties = false
		}
		s.describeFields(schema, t)
	}

	for _, more := range []map[string]*huma.Schema{s.composed, documentSchemas()} {
		for name, schema := range more {
			if all[name] != nil {
				panic("openapi: two schemas are named " + name)
			}
			all[name] = schema
		}
	}
}

// documentSchemas returns the definitions in the JSON Schema of a hunt's document, in a form that generators read.
func documentSchemas() map[string]*huma.Schema {
	var hunt struct {
		Defs map[string]map[string]any `json:"$defs"`
	}
	err := json.Unmarshal(bytes.ReplaceAll(document.Schema(), []byte("#/$defs/"), []byte(schemaPrefix)), &hunt)
	if err != nil {
		panic(err)
	}

	// An answer may be an object of fields or an object of translations. ogen rejects a whole document that uses a
	// union of two such objects, unless each use names a Go type. It cannot declare a named type as any.
	clue := hunt.Defs["DocumentClue"]["properties"].(map[string]any)
	for _, field := range []string{"answers", "nudges"} {
		list := clue[field].(map[string]any)
		list["items"] = map[string]any{"allOf": []any{list["items"]}, "x-ogen-type": "any"}
	}

	schemas := map[string]*huma.Schema{}
	for name, keywords := range hunt.Defs {
		splitTypeLists(keywords)
		schemas[name] = &huma.Schema{Extensions: keywords}
	}
	return schemas
}

// keywordsOfType are the keywords of JSON Schema that constrain only the values of one type.
var keywordsOfType = map[any][]string{
	"array":   {"items", "minItems", "maxItems"},
	"integer": {"minimum", "maximum"},
	"string":  {"minLength", "maxLength", "pattern"},
}

// splitTypeLists rewrites each list of types in a schema and its properties as anyOf, which means the same. ogen
// rejects such a list.
func splitTypeLists(schema map[string]any) {
	properties, _ := schema["properties"].(map[string]any)
	for _, property := range properties {
		splitTypeLists(property.(map[string]any))
	}

	types, isList := schema["type"].([]any)
	if !isList {
		return
	}
	var alternatives []any
	for _, name := range types {
		alternative := map[string]any{"type": name}
		for _, keyword := range keywordsOfType[name] {
			if value, ok := schema[keyword]; ok {
				alternative[keyword] = value
				delete(schema, keyword)
			}
		}
		alternatives = append(alternatives, alternative)
	}
	delete(schema, "type")
	schema["anyOf"] = alternatives
}

// describeFields completes the properties that are fields of t, or of a type that t embeds.
func (s *schemas) describeFields(schema *huma.Schema, t reflect.Type) {
	for f := range t.Fields() {
		if f.Anonymous && jsonName(f) != "-" {
			s.describeFields(schema, f.Type)
		}
		p := schema.Properties[jsonName(f)]
		if p == nil {
			continue
		}

		if name := f.Tag.Get("schema"); name != "" { // the type of raw JSON
			*p = huma.Schema{Ref: schemaPrefix + name}
		}
		for _, value := range s.source.constants[s.source.key(f.Type)] {
			p.Enum = append(p.Enum, value)
		}
		p.Description = s.source.describeField(t, f.Name)
		for ; p != nil; p = p.Items {
			p.Nullable = false // an empty list is [], and anything else is absent

			// huma adds the limit of a uint16. The released documents lack it, and a new limit counts as incompatible.
			if p.Maximum != nil && *p.Maximum == math.MaxUint16 {
				p.Maximum = nil
			}
		}
	}
}

func jsonName(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return name
}

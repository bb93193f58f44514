package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"reflect"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

const schemaPrefix = "#/components/schemas/"

// schemas collects the schemas that operations refer to.
type schemas struct {
	source   *source
	registry huma.Registry
	requests map[reflect.Type]bool
}

func newSchemas(source *source) *schemas {
	registry := huma.NewMapRegistry(schemaPrefix, func(t reflect.Type, hint string) string {
		for t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		return cmp.Or(source.name(t), hint)
	})
	registry.RegisterTypeAlias(reflect.TypeFor[fsm.Time](), reflect.TypeFor[time.Time]())
	return &schemas{source, registry, map[reflect.Type]bool{}}
}

// of returns the schema of a body's Value, which is not nil.
func (s *schemas) of(value any) *huma.Schema {
	switch value := value.(type) {
	case rest.Document:
		return &huma.Schema{Ref: schemaPrefix + "HuntDocument"}
	case rest.BatchResult:
		return s.of(oneOf{rest.Submission{}, rest.BatchError{}})
	case oneOf:
		union := &huma.Schema{}
		for _, alternative := range value {
			union.AnyOf = append(union.AnyOf, s.of(alternative))
		}
		return union
	}
	return s.registry.Schema(reflect.TypeOf(value), true, "")
}

// markRequest notes the type of a request's body, in which unknown fields are an error.
func (s *schemas) markRequest(value any) { s.requests[reflect.TypeOf(value)] = true }

// finish describes the collected schemas, and adds those of a hunt's document.
func (s *schemas) finish() {
	all := s.registry.Map()
	for name, schema := range all {
		t := s.registry.TypeFromRef(schemaPrefix + name)
		schema.Description = s.source.describeType(t)
		schema.AdditionalProperties = nil
		if s.requests[t] {
			schema.AdditionalProperties = false
		}
		s.describeFields(schema, t)
	}

	var hunt struct {
		Defs map[string]map[string]any `json:"$defs"`
	}
	err := json.Unmarshal(bytes.ReplaceAll(document.Schema(), []byte("#/$defs/"), []byte(schemaPrefix)), &hunt)
	if err != nil {
		panic(err)
	}
	for name, keywords := range hunt.Defs {
		if all[name] != nil {
			panic("openapi: two schemas are named " + name)
		}
		all[name] = &huma.Schema{Extensions: keywords}
	}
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
		}
	}
}

func jsonName(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return name
}

package document

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// TestSchemaIsCurrent derives the schema from the fields' types, tags and comments.
func TestSchemaIsCurrent(t *testing.T) {
	g := schemaGenerator{t: t, comments: readComments(t), defs: keywords{}}
	root := g.define("HuntDocument", g.describedObject(reflect.TypeFor[Document]()))
	root["$schema"] = "https://json-schema.org/draft/2020-12/schema"
	root["title"] = "Cairn hunt"
	root["$defs"] = g.defs
	keepPublished(g.defs)
	out, err := json.MarshalIndent(root, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	golden(t, "schema.json", append(out, '\n'))
}

// keywords is a JSON Schema.
type keywords = map[string]any

var jsonTypes = map[reflect.Kind]string{
	reflect.Bool: "boolean", reflect.String: "string", reflect.Float64: "number", reflect.Slice: "array",
	reflect.Int: "integer", reflect.Int64: "integer", reflect.Uint32: "integer",
}

// unnamed are the structs that the schema describes in place, without a definition.
var unnamed = []string{"Choice", "File", "LatePenalty", "Point", "Skip"}

type schemaGenerator struct {
	t        *testing.T
	comments map[string]string // by package.Type and package.Type.Field
	defs     keywords
}

func (g *schemaGenerator) parse(source string) keywords {
	s := keywords{}
	if err := yaml.Unmarshal([]byte(source), &s); err != nil {
		g.t.Fatalf("the schema %q: %v", source, err)
	}
	return s
}

// define adds a definition, and returns a reference to it.
func (g *schemaGenerator) define(name string, s keywords) keywords {
	g.defs[name] = s
	return keywords{"$ref": "#/$defs/" + name}
}

func (g *schemaGenerator) value(c *codec) keywords {
	s := g.parse(c.schema)
	_, typed := s["type"]
	switch kind := c.typ.Kind(); {
	case typed:
	case kind == reflect.Pointer:
		return g.value(c.elem)
	case kind == reflect.Struct && c.elem != nil:
		return keywords{"anyOf": []any{g.value(c.elem), g.parse(enumSchema([]string{"none"}))}}
	case kind == reflect.Struct:
		return g.structure(c.typ, s)
	case s["anyOf"] == nil:
		s["type"] = jsonTypes[kind]
	}
	if s["type"] == nil {
		delete(s, "type")
	}
	if s["type"] == "array" && s["items"] == nil {
		s["items"] = g.value(c.elem)
	}
	if name, ok := s["$def"].(string); ok {
		delete(s, "$def")
		return g.define(name, s)
	}
	if slices.Contains(textFormats, c.format) {
		return g.byLanguage(s)
	}
	return s
}

// byLanguage adds the form with translations to the schema of a text.
func (g *schemaGenerator) byLanguage(s keywords) keywords {
	forms, union := s["anyOf"].([]any)
	if !union {
		forms = []any{keywords{"type": "string"}}
	}
	delete(s, "type")
	s["anyOf"] = append(forms, g.define("Translations", g.parse(`
description: A text in some of the hunt's languages, by their codes.
type: object
propertyNames: {pattern: "^[a-z]{2,3}(-|$)"}
additionalProperties: {type: string}`)))
	return s
}

// structure describes a struct as an object, or as a union of that and the forms in s.
func (g *schemaGenerator) structure(t reflect.Type, s keywords) keywords {
	forms, union := s["anyOf"].([]any)
	if slices.Contains(unnamed, t.Name()) {
		if union {
			return keywords{"anyOf": append(forms, g.object(t))}
		}
		return g.object(t)
	}
	name := "Document" + t.Name()
	_, defined := g.defs[name]
	if defined {
		return keywords{"$ref": "#/$defs/" + name}
	}
	ref := g.define(name, s) // first, because a condition refers to itself
	object := g.describedObject(declaringType(t))
	if union {
		s["anyOf"] = append(forms, g.define(name+"Fields", object))
	} else {
		maps.Copy(s, object)
	}
	return ref
}

var typeComment = regexp.MustCompile(`^\w+ (?:is|are) (.)(.*)`)

// describedObject adds the first paragraph of the struct's comment, without its subject.
func (g *schemaGenerator) describedObject(t reflect.Type) keywords {
	m := typeComment.FindStringSubmatch(g.comments[t.String()])
	if m == nil {
		g.t.Fatalf("%v needs a comment that starts with %q", t, t.Name()+" is")
	}
	s := g.object(t)
	s["description"] = strings.ToUpper(m[1]) + m[2]
	return s
}

func (g *schemaGenerator) object(t reflect.Type) keywords {
	properties := keywords{}
	s := keywords{"type": "object", "additionalProperties": false, "properties": properties}
	if blank, ok := t.FieldByName("_"); ok {
		maps.Copy(s, g.parse(blank.Tag.Get("schema")))
	}
	var required []string
	for _, f := range fieldsOf(t) {
		property := g.value(f.codec)
		if words, isEnum := property["enum"].([]any); f.none && isEnum {
			property["enum"] = append(words, "none")
		} else if f.none && property["type"] != "string" {
			property = keywords{"anyOf": []any{property, g.parse(enumSchema([]string{"none"}))}}
		}
		property["description"] = g.description(t, f) + latestDefaultOf(f)
		if most := limit(f.tag, "items"); most != 0 {
			property["maxItems"] = most
		}
		if f.required {
			required = append(required, f.name)
			s["required"] = required
		}
		if f.required && property["type"] == "array" {
			property["minItems"] = 1
		}
		maps.Copy(property, g.parse(f.tag.Get("schema")))
		properties[f.name] = property
	}
	return s
}

// description returns a field's comment. That of an inline introduces those of its fields.
func (g *schemaGenerator) description(t reflect.Type, f *field) string {
	outer := t.Field(f.index[0])
	text := g.comments[t.String()+"."+outer.Name]
	if outer.Anonymous && !f.inline {
		text = g.comments[outer.Type.String()+"."+t.FieldByIndex(f.index).Name]
	}
	if f.inline {
		inner := g.comments[outer.Type.Elem().String()+"."+t.FieldByIndex(f.index).Name]
		if text != "" {
			inner = " " + strings.ToLower(inner[:1]) + inner[1:]
		}
		text += inner
	}
	if text == "" {
		g.t.Errorf("%v.%s needs a comment, which is its description", t, outer.Name)
	}
	return text
}

// readComments returns the comments of structs and their fields, with each paragraph on one line.
func readComments(t *testing.T) map[string]string {
	comments := map[string]string{}
	unwrap := strings.NewReplacer("\n\n", "\n", "\n", " ")
	add := func(name string, doc *ast.CommentGroup) {
		comments[name] = unwrap.Replace(strings.TrimSpace(doc.Text()))
	}
	own, _ := filepath.Glob("*.go")
	nested, _ := filepath.Glob("*/*.go")
	shared, _ := filepath.Glob("../../../fsm/game/rules/*.go")
	for _, path := range slices.Concat(own, nested, shared) {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			decl, ok := decl.(*ast.GenDecl)
			if !ok || decl.Tok != token.TYPE {
				continue
			}
			spec := decl.Specs[0].(*ast.TypeSpec)
			name := file.Name.Name + "." + spec.Name.Name
			add(name, decl.Doc)
			for n := range ast.Preorder(spec) {
				if f, ok := n.(*ast.Field); ok && len(f.Names) == 1 {
					add(name+"."+f.Names[0].Name, f.Doc)
				}
			}
		}
	}
	return comments
}

// keepPublished undoes the ways in which the derived schema differs from the published one, which
// omits some limits and orders some words differently. A new field needs no entry.
func keepPublished(defs keywords) {
	find := func(path string) keywords {
		s := defs
		for step := range strings.SplitSeq(path, ".") {
			if properties, ok := s["properties"].(keywords); ok {
				s = properties
			}
			s = s[step].(keywords)
		}
		return s
	}
	for path, keyword := range map[string]string{
		"HuntDocument.registration_code":    "maxLength",
		"DocumentAnswerFields.part":         "maxLength",
		"DocumentClock.late_penalty.points": "maximum",
		"DocumentClue.choices.items.id":     "$ref",
		"DocumentClue.choices.items.text":   "maxLength",
		"DocumentClue.files":                "maxItems",
		"DocumentClue.first_solves.items":   "maximum",
		"DocumentClue.hints":                "maxItems",
		"DocumentClue.tags.items":           "maxLength",
		"DocumentCooldown.after":            "maximum",
		"DocumentMap.attribution":           "maxLength",
		"DocumentRound.open":                "maximum",
		"DocumentScoring.decay":             "maximum",
		"DocumentScoring.values.items":      "maximum",
	} {
		delete(find(path), keyword)
	}
	find("DocumentClue.choices.items.id")["type"] = "string"
	find("DocumentClue.choices.items")["required"] = []string{"id"}
	// The derived schema lists the default first.
	for path, position := range map[string]int{"HuntDocument.state": 1, "HuntDocument.reveal": 1, "Normalization": 2} {
		words := find(path)["enum"].([]any)
		find(path)["enum"] = slices.Insert(words[1:], position, words[0])
	}
}

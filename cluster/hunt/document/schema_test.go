package document

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"cairn/cluster/hunt/document/answer"
)

func compileSchema(t *testing.T) *jsonschema.Schema {
	t.Helper()
	source, err := jsonschema.UnmarshalJSON(bytes.NewReader(Schema()))
	c := jsonschema.NewCompiler()
	c.AssertFormat()
	if err := errors.Join(err, c.AddResource("hunt.schema.json", source)); err != nil {
		t.Fatal(err)
	}
	return c.MustCompile("hunt.schema.json")
}

// validateYAML checks a document as an editor does.
func validateYAML(schema *jsonschema.Schema, source []byte) error {
	docs, syntax := ParseYAMLNodes(source)
	if syntax != nil {
		return errors.New(syntax.Msg)
	}
	var value any
	if err := docs[0].Decode(&value); err != nil {
		return err
	}
	encoded, err := json.Marshal(value) // turns YAML's timestamps into strings
	if err != nil {
		return err
	}
	if value, err = jsonschema.UnmarshalJSON(bytes.NewReader(encoded)); err != nil {
		return err
	}
	return schema.Validate(value)
}

func TestSchemaAcceptsExamples(t *testing.T) {
	files, err := filepath.Glob("../../../docs/examples/*/hunt.yaml")
	if err != nil || len(files) == 0 {
		t.Fatal(err, files)
	}
	sources := referenceExamples(t)
	for _, name := range files {
		source, _ := os.ReadFile(name)
		sources = append(sources, source)
	}
	schema := compileSchema(t)
	for _, source := range sources {
		doc, err := ParseYAML(source)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(validateYAML(schema, source), validateYAML(schema, doc.JSON())); err != nil {
			t.Errorf("%s: %v", doc.ID, err)
		}
	}
	for _, wrong := range []string{
		"{title: a}", "{id: A}", "{id: a, titel: a}", "{id: a, clues: [{id: b, answers: [42]}]}",
		"{id: a, clock: {limit: 90}}",
	} {
		if validateYAML(schema, []byte(wrong)) == nil {
			t.Errorf("%s was accepted", wrong)
		}
	}
}

// TestSchema puts an unknown field into each object of the schema. The parser's error must list
// exactly the fields that the schema has there.
func TestSchema(t *testing.T) {
	var walk func(s *jsonschema.Schema, before, after string)
	objects := 0
	walk = func(s *jsonschema.Schema, before, after string) {
		for _, alternative := range append(slices.Clone(s.AnyOf), s.Ref) {
			if alternative != nil {
				walk(alternative, before, after)
			}
		}
		if s.Items2020 != nil {
			walk(s.Items2020, before+"[", "]"+after)
		}
		if s.Properties == nil || s.Properties["solved"] != nil { // a condition's error lists forms, not fields
			return
		}
		objects++
		probes := []string{`{"unknown":0}`}
		if s.Properties["kind"] != nil {
			for _, kind := range answer.KindNames() {
				probes = append(probes, `{"unknown":0,"kind":"`+kind+`"}`)
			}
		}
		known := map[string]bool{}
		for _, probe := range probes {
			_, err := Parse([]byte(before + probe + after))
			for _, p := range err.(*Error).Problems {
				if _, list, ok := strings.Cut(p.Detail.Text, "known fields: "); ok {
					for name := range strings.SplitSeq(list, ", ") {
						known[name] = true
					}
				}
			}
		}
		got, want := slices.Sorted(maps.Keys(s.Properties)), slices.Sorted(maps.Keys(known))
		if !slices.Equal(got, want) {
			t.Errorf("at %s the schema has\n%v, the parser\n%v", before, got, want)
		}
		for name, p := range s.Properties {
			walk(p, before+`{"`+name+`":`, "}"+after)
		}
	}
	walk(compileSchema(t), "", "")
	if objects < 15 {
		t.Errorf("only %d objects were compared", objects)
	}
}

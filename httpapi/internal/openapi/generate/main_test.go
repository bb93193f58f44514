package main

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"cairn/httpapi/rest"
)

func TestDocumentIsCurrent(t *testing.T) {
	committed, err := os.ReadFile("../openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(generate("../../../.."), committed) {
		t.Error("openapi.json is out of date; run: make docs")
	}
}

func TestNestedSchemasAreClosed(t *testing.T) {
	var doc struct {
		Components struct{ Schemas map[string]map[string]any }
	}
	committed, err := os.ReadFile("../openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(committed, &doc); err != nil {
		t.Fatal(err)
	}

	for name, want := range map[string]bool{
		"ItemDecision": true,
		"HuntStart":    true,
		"LateActions":  false, // the server ignores its unknown fields
		"Position":     false, // responses have it too
	} {
		schema := doc.Components.Schemas[name]
		if closed := schema["additionalProperties"] == false; schema == nil || closed != want {
			t.Errorf("%s: closed is %t, want %t", name, closed, want)
		}
	}
}

// TestEveryFieldIsTagged protects the types that are both the game's and the API's. Package json sends and
// accepts any exported field that has no tag, so a field that was added for the game's own use would be
// disclosed to teams, or be set by them.
func TestEveryFieldIsTagged(t *testing.T) {
	seen := map[reflect.Type]bool{}
	for _, op := range rest.Operations() {
		bodies := []reflect.Type{op.Out}
		if !op.TakesFile {
			bodies = append(bodies, op.In)
		}
		for _, v := range slices.AppendSeq([]any{op.Sends, op.Receives}, maps.Values(op.Events)) {
			bodies = append(bodies, reflect.TypeOf(v))
		}

		for _, body := range bodies {
			for _, name := range untagged(body, seen) {
				t.Errorf(`%s, which %s exposes, needs a tag: json:"NAME", or json:"-" to keep it private`, name, op.ID)
			}
		}
	}
}

func TestUntaggedFieldsAreFound(t *testing.T) {
	type inner struct{ Secret string }
	type embedded struct{ Trusted bool }
	type body struct {
		embedded
		List    []*inner                  `json:"list"`
		Unnamed int                       `json:",omitempty"`
		Hidden  struct{ Unreachable int } `json:"-"`
	}

	got := strings.Join(untagged(reflect.TypeFor[body](), map[reflect.Type]bool{}), " ")
	if want := "main.embedded.Trusted main.inner.Secret main.body.Unnamed"; got != want {
		t.Errorf("found %s, want %s", got, want)
	}
}

// untagged returns the fields that JSON reaches from t, and that have no name in a tag.
func untagged(t reflect.Type, seen map[reflect.Type]bool) (names []string) {
	if t == nil || seen[t] {
		return nil
	}
	seen[t] = true

	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return untagged(t.Elem(), seen)
	case reflect.Struct:
		for f := range t.Fields() {
			if jsonName(f) == "-" || (!f.IsExported() && !f.Anonymous) {
				continue
			}
			if jsonName(f) == "" && !f.Anonymous {
				names = append(names, t.String()+"."+f.Name)
			}
			names = append(names, untagged(f.Type, seen)...)
		}
	}
	return names
}

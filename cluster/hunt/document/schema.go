package document

import (
	_ "embed"
	"encoding/json"

	"go.yaml.in/yaml/v3"
)

//go:embed schema.yaml
var schemaSource []byte

// Schema returns the JSON Schema (draft 2020-12) of a document. It describes every field and its
// type. A document that it accepts may still be invalid, for example by naming an unknown clue.
func Schema() []byte {
	var schema map[string]any
	if err := yaml.Unmarshal(schemaSource, &schema); err != nil {
		panic(err) // the source is part of the program
	}
	out, err := json.MarshalIndent(schema, "", " ")
	if err != nil {
		panic(err)
	}
	return append(out, '\n')
}

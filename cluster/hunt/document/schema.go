package document

import _ "embed"

// schemaJSON is generated, because a running program cannot read the comments that describe the fields.
//
//go:generate go test -run TestSchemaIsCurrent -update
//go:embed schema.json
var schemaJSON string

// Schema returns the JSON Schema (draft 2020-12) of a document. It describes every field and its
// type. A document that it accepts may still be invalid, for example by naming an unknown clue.
func Schema() []byte { return []byte(schemaJSON) }

package openapi

import (
	_ "embed"
	"encoding/json"
)

// Example holds the bodies of one real exchange. Those that are not JSON are absent.
type Example struct {
	Request  json.RawMessage `json:"request,omitempty"`
	Response json.RawMessage `json:"response,omitempty"`
}

// examples is recorded by TestExamples of package httpapi, which fails if the API behaves otherwise.
//
//go:embed examples.json
var examples []byte

// readExamples returns the examples by operation id.
func readExamples() (byID map[string]Example) {
	if err := json.Unmarshal(examples, &byID); err != nil {
		panic(err)
	}
	return byID
}

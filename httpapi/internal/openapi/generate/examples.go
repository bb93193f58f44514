package main

import (
	_ "embed"
	"encoding/json"

	"cairn/httpapi/internal/openapi"
)

// examples is recorded by TestExamples in systemtest/handlers, which fails if the API behaves otherwise.
//
//go:embed examples.json
var examples []byte

// readExamples returns the examples by operation id.
func readExamples() (byID map[string]openapi.Example) {
	if err := json.Unmarshal(examples, &byID); err != nil {
		panic(err)
	}
	return byID
}

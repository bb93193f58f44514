// Package openapi holds the API's OpenAPI 3.1 document (https://spec.openapis.org/oas/v3.1.0).
//
// The program in the directory generate writes openapi.json from the endpoints of package rest, and from the
// comments of their types. The file is committed, so a plain "go build" needs no generator, and the binary
// needs no Go source. A test fails if it is out of date.
package openapi

import (
	"cmp"
	_ "embed"
	"encoding/json"
)

//go:generate go run ./generate

//go:embed openapi.json
var generated []byte

// Node holds the parts of the document that differ between nodes.
type Node struct {
	Version string
	Prefix  string   // the path below which the API is served, or ""
	Hidden  []string // paths that the node does not serve
}

// object is a JSON object whose values are not decoded.
type object map[string]json.RawMessage

// Document returns the document as a node serves it.
func Document(n Node) []byte {
	doc := decode(generated)

	info := decode(doc["info"])
	info["version"] = encode(n.Version)
	doc["info"] = encode(info)
	doc["servers"] = encode([]map[string]string{{"url": cmp.Or(n.Prefix, "/"), "description": "This node."}})

	paths := decode(doc["paths"])
	for _, path := range n.Hidden {
		delete(paths, path)
	}
	doc["paths"] = encode(paths)

	return append(encode(doc), '\n')
}

// decode and encode panic on an error, because their input is part of the program.
func decode(data []byte) (o object) {
	if err := json.Unmarshal(data, &o); err != nil {
		panic(err)
	}
	return o
}

func encode(v any) []byte {
	data, err := json.MarshalIndent(v, "", " ")
	if err != nil {
		panic(err)
	}
	return data
}

// Example holds the bodies of one real exchange. Those that are not JSON are absent. TestExamples of package
// httpapi records one for each operation, and fails if the API later behaves otherwise.
type Example struct {
	Request  json.RawMessage `json:"request,omitempty"`
	Response json.RawMessage `json:"response,omitempty"`
}

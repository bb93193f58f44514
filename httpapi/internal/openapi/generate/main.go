// Generate writes openapi.json in the current directory; run it with "go generate ./httpapi/internal/openapi".
//
// Operations come from the endpoints of package rest, schemas from the types of their bodies, and descriptions
// from the comments of those types. Each fact is thus written once, beside its declaration.
package main

import (
	"log"
	"os"
)

func main() {
	const module = "../../.."
	if err := os.WriteFile("openapi.json", generate(module), 0o666); err != nil {
		log.Fatal(err)
	}
}

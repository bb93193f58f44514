// Package rest declares the REST API: each [Endpoint] beside its parameters and bodies. The server, the
// Go client, the CLI and the OpenAPI document all derive from these declarations, so they cannot
// disagree. In a body, an absent value is omitted, never null; an empty list is [].
//
// The endpoints and the types of their parameters and bodies are stable for other programs. Where a
// type is an alias, use its name in this package, because the package that declares it may change.
// See the Go packages section of fsm/feature/DESIGN.md.
package rest

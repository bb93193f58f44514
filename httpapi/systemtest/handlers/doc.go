// Package handlers tests the handlers of package httpapi from outside, with HTTP requests. Behind them are the real
// game service and state machines, in memory and without Raft (package internal/apitest).
//
// Start with harness_test.go, which sends a request and checks its response against the OpenAPI document. Most other
// files test the feature that they are named after. Two cover every endpoint: roles_test.go says who may call it, and
// examples_test.go records its example for the OpenAPI document.
//
// The flag -update rewrites the expected responses in testdata/golden. The hunts in testdata/console are written by
// the tests of the pages; see console_test.go.
package handlers

// Package rest declares the REST API: each [Endpoint] beside its parameters and bodies. The server, the
// Go client, the CLI and the OpenAPI document all derive from these declarations, so they cannot
// disagree. In a body, an absent value is omitted, never null; an empty list is [].
//
// The endpoints and the types of their parameters and bodies are stable for other programs. Where a
// type is an alias, use its name in this package, because the package that declares it may change.
// See the Go packages section of docs/internals/compatibility.md.
package rest

import "cairn/fsm"

// Beginnings of the details of problems for which the command line has its own advice.
const (
	DetailStarting       = "this node is starting: "
	DetailAdminElsewhere = "this node serves the administration of the cluster only at its --admin address; " +
		"use that address"
)

// Problem is an RFC 9457 problem+json body.
type Problem struct {
	Type          string       `json:"type"`                      // a URN that ends in the code
	Title         string       `json:"title"`                     // the code's meaning, in English
	Status        int          `json:"status"`                    // the response's HTTP status
	Code          string       `json:"code"`                      // the stable name of the error, which programs should test
	Detail        string       `json:"detail,omitempty"`          // what is wrong and what to do, in English
	Errors        []FieldError `json:"errors,omitempty"`          // for invalid: the fields that are wrong
	RetryAfterMS  int64        `json:"retry_after_ms,omitempty"`  // milliseconds to wait before a retry
	AvailableAt   *fsm.Time    `json:"available_at,omitempty"`    // for hint_not_available and skip_not_available: when the wait ends
	NextAttemptAt *fsm.Time    `json:"next_attempt_at,omitempty"` // for cooldown: when the wait ends
}

// FieldError is an error or a warning about one part of a request.
type FieldError struct {
	Path   string `json:"path,omitempty"` // the field, such as clues[2].points; absent for the request as a whole
	Detail string `json:"detail"`         // what is wrong and what to do
}

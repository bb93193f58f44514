// Package problem turns errors into responses in the format of RFC 9457.
package problem

import (
	"encoding/json"
	"errors"
	"net/http"
	"strconv"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/message"
	"cairn/httpapi/rest"
)

// InvalidError lists the invalid fields of a request.
type InvalidError struct {
	Fields []rest.FieldError
	// Summary has the kind Invalid, and joins the messages of all fields. It is built once, because every errors.As
	// unwraps the error again.
	Summary *fsm.Error
}

func (e *InvalidError) Error() string { return e.Summary.Msg }
func (e *InvalidError) Unwrap() error { return e.Summary }

// Message implements message.Carrier.
func (e *InvalidError) Message() message.Message { return e.Summary.Message() }

// InvalidFields returns the *InvalidError for a list of fields.
func InvalidFields(fields ...rest.FieldError) error {
	joined := message.Join("%s; %s", show.List(fields, (*rest.FieldError).Message))
	return &InvalidError{Fields: fields, Summary: fsm.Errorf(fsm.Invalid, "%v", joined)}
}

// Invalid returns the error for one invalid field, whose detail is that of message.New.
func Invalid(path, format string, args ...any) error {
	return InvalidFields(show.NewFieldError(path, message.New(format, args...)))
}

// Of is show.ProblemOf, with the invalid fields of an InvalidError or a document.
func Of(err error) *rest.Problem {
	p := show.ProblemOf(err)
	p.Errors = append(p.Errors, fieldErrors(err)...)
	return p
}

func fieldErrors(err error) []rest.FieldError {
	if e, ok := errors.AsType[*InvalidError](err); ok {
		return e.Fields
	}
	e, ok := errors.AsType[*document.Error](err)
	if !ok {
		return nil
	}
	fields := make([]rest.FieldError, len(e.Problems))
	for i, p := range e.Problems {
		fields[i] = show.NewFieldError(p.Path, p.Detail)
	}
	return fields
}

// Write responds with p.
func Write(w http.ResponseWriter, p *rest.Problem) {
	h := w.Header()
	h.Del("ETag") // these described the response that failed
	h.Del("Content-Encoding")
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Type", "application/problem+json")
	if p.RetryAfterMS > 0 {
		h.Set("Retry-After", strconv.FormatInt((p.RetryAfterMS+999)/1000, 10))
	}
	if p.Status == http.StatusUnauthorized {
		h.Set("WWW-Authenticate", `Bearer realm="cairn"`)
	}

	body, err := json.Marshal(p)
	if err != nil {
		panic(err) // a Problem has only strings and numbers
	}
	w.WriteHeader(p.Status)
	w.Write(append(body, '\n'))
}

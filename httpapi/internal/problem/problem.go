// Package problem turns errors into responses in the format of RFC 9457.
package problem

import (
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// defaultRetry is the retry delay of a retryable error that has none.
const defaultRetry = time.Second

// InvalidError lists the invalid fields of a request.
type InvalidError struct{ Fields []rest.FieldError }

func (e *InvalidError) Error() string {
	msg := ""
	for i, f := range e.Fields {
		if i > 0 {
			msg += "; "
		}
		if f.Path != "" {
			msg += f.Path + ": "
		}
		msg += f.Detail
	}
	return msg
}

// Unwrap makes the error's kind Invalid.
func (e *InvalidError) Unwrap() error { return fsm.Errorf(fsm.Invalid, "%s", e.Error()) }

// Invalid returns the error for one invalid field.
func Invalid(path, detail string) error {
	return &InvalidError{[]rest.FieldError{{Path: path, Detail: detail}}}
}

// Of returns the response body for err. It discloses only the message of an *fsm.Error,
// because other errors are not written for users.
func Of(err error) *rest.Problem {
	kind := fsm.KindOf(err)
	detail := ""
	var after time.Duration
	var at fsm.Time
	switch e, ok := errors.AsType[*fsm.Error](err); {
	case kind == fsm.Internal:
		detail = "internal error; the node's log has details under this request's id"
	case kind.Redirects():
		kind = fsm.Unavailable
		detail = "the partition is changing its leader or configuration; retry"
	case ok:
		detail = e.Msg
		after = e.After
		at = e.At
	default: // a context error
		detail = "the request timed out and may have been applied; retry with the same Idempotency-Key"
	}
	k := kind.Info()
	if after <= 0 && (k.Status == http.StatusTooManyRequests || k.Status == http.StatusServiceUnavailable) {
		after = defaultRetry
	}
	p := &rest.Problem{
		Type:         "urn:cairn:problem:" + kind.String(),
		Title:        k.Title,
		Status:       k.Status,
		Code:         kind.String(),
		Detail:       detail,
		Errors:       fieldErrors(err),
		RetryAfterMS: int64((after + time.Millisecond - 1) / time.Millisecond),
	}
	if at == 0 {
		return p
	}
	if kind == fsm.Cooldown || kind == fsm.NotThere {
		p.NextAttemptAt = &at
	} else {
		p.AvailableAt = &at
	}
	return p
}

func fieldErrors(err error) []rest.FieldError {
	if e, ok := errors.AsType[*InvalidError](err); ok {
		return e.Fields
	}
	if e, ok := errors.AsType[*input.FieldError](err); ok {
		return []rest.FieldError{{Path: e.Path, Detail: e.Detail}}
	}
	e, ok := errors.AsType[*document.Error](err)
	if !ok {
		return nil
	}
	fields := make([]rest.FieldError, len(e.Problems))
	for i, p := range e.Problems {
		fields[i] = rest.FieldError{Path: p.Path, Detail: p.Detail}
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

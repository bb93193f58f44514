package httpapi

import (
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// defaultRetry is the retry delay of a retryable error that has none.
const defaultRetry = time.Second

// invalidError lists the invalid fields of a request.
type invalidError struct{ fields []rest.FieldError }

func (e *invalidError) Error() string {
	msg := ""
	for i, f := range e.fields {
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
func (e *invalidError) Unwrap() error { return fsm.Errorf(fsm.Invalid, "%s", e.Error()) }

// invalid returns the error for one invalid field.
func invalid(path, detail string) error {
	return &invalidError{[]rest.FieldError{{Path: path, Detail: detail}}}
}

// problem returns the response body for err. It discloses only the message of an *fsm.Error,
// because other errors are not written for users.
func problem(err error) *rest.Problem {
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
	if kind == fsm.Cooldown {
		p.NextAttemptAt = optionalTime(at)
	} else {
		p.AvailableAt = optionalTime(at)
	}
	return p
}

func fieldErrors(err error) []rest.FieldError {
	if e, ok := errors.AsType[*invalidError](err); ok {
		return e.fields
	}
	if e, ok := errors.AsType[*input.FieldError](err); ok {
		return []rest.FieldError{{Path: e.Path, Detail: e.Detail}}
	}
	e, ok := errors.AsType[*document.Error](err)
	if !ok {
		return nil
	}
	return convert(e.Problems, restProblem)
}

// problem returns the body for the error of a request or of a stream's line. It logs an internal
// error with the request id.
func (c *call) problem(err error) *rest.Problem {
	if e, ok := errors.AsType[*fsm.Error](err); ok && e.Kind == fsm.Overloaded && e.After == 0 {
		err = admission.Reject(e.Msg)
	}
	if fsm.KindOf(err) == fsm.Internal {
		c.log().Error("request failed", "error", err)
	}
	return problem(err)
}

// writeError writes the response for err.
func (c *call) writeError(err error) {
	if c.route.Method == http.MethodGet && fsm.KindOf(err) == fsm.OutcomeUnknown {
		// A read has no outcome that could be unknown.
		err = fsm.Errorf(fsm.Unavailable, "the read timed out; retry")
	}
	p := c.problem(err)
	if fsm.KindOf(err).Public().Info().Transient && c.r.Header.Get(rest.KeyHeader) != "" { // the key was not looked up
		p.Detail += "; retry with the same Idempotency-Key, because an earlier attempt may have been applied"
	}
	writeProblem(c.w, p)
}

func writeProblem(w http.ResponseWriter, p *rest.Problem) {
	h := w.Header()
	h.Del("ETag") // these described the response that failed
	h.Del("Content-Encoding")
	h["Cache-Control"] = noStore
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

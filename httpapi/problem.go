package httpapi

import (
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// defaultRetry is the retry delay of a retryable error that has none.
const defaultRetry = time.Second

// kinds maps each error kind to HTTP. If retry is set, the response always has a Retry-After
// header. Stale and NotLeader are internal to the cluster and are reported as Unavailable.
var kinds = [fsm.Kinds]struct {
	status int
	title  string
	retry  bool
}{
	fsm.Internal:             {http.StatusInternalServerError, "Internal error", false},
	fsm.Invalid:              {http.StatusBadRequest, "The request is not valid", false},
	fsm.Unauthenticated:      {http.StatusUnauthorized, "Authentication required", false},
	fsm.Forbidden:            {http.StatusForbidden, "The token does not allow this", false},
	fsm.ClueLocked:           {http.StatusForbidden, "The clue is locked", false},
	fsm.NotFound:             {http.StatusNotFound, "Not found", false},
	fsm.Conflict:             {http.StatusConflict, "Conflict with the current state", false},
	fsm.HuntNotOpen:          {http.StatusConflict, "The hunt is not open", false},
	fsm.HuntPaused:           {http.StatusConflict, "The hunt is paused", false},
	fsm.HuntOver:             {http.StatusConflict, "The hunt is over", false},
	fsm.AttemptsExhausted:    {http.StatusConflict, "No attempts left", false},
	fsm.PreconditionFailed:   {http.StatusPreconditionFailed, "Precondition failed", false},
	fsm.PreconditionRequired: {http.StatusPreconditionRequired, "If-Match required", false},
	fsm.TooLarge:             {http.StatusRequestEntityTooLarge, "Too large", false},
	fsm.KeyReused:            {http.StatusUnprocessableEntity, "The idempotency key belongs to another request", false},
	fsm.HintNotAvailable:     {http.StatusConflict, "The hint is not available yet", false},
	fsm.PoorFix:              {http.StatusConflict, "The position is not accurate enough", false},
	fsm.NotThere:             {http.StatusConflict, "Too far from the clue's location", false},
	fsm.SkipNotAvailable:     {http.StatusConflict, "The clue cannot be skipped now", false},
	fsm.ClueClosed:           {http.StatusConflict, "The clue is closed", false},
	fsm.WouldFinish:          {http.StatusConflict, "The code would end the team's play", false},
	fsm.BudgetExceeded:       {http.StatusConflict, "The hunt's storage budget is used up", false},
	fsm.Cooldown:             {http.StatusTooManyRequests, "Wait before the next attempt", true},
	fsm.RateLimited:          {http.StatusTooManyRequests, "Too many requests", true},
	fsm.Overloaded:           {http.StatusServiceUnavailable, "Overloaded; the request was not applied", true},
	fsm.Unavailable:          {http.StatusServiceUnavailable, "Unavailable; the request was not applied", true},
	fsm.OutcomeUnknown:       {http.StatusGatewayTimeout, "Outcome unknown; retry with the same key", false},
	fsm.Stale:                {http.StatusServiceUnavailable, "Unavailable; the request was not applied", true},
	fsm.NotLeader:            {http.StatusServiceUnavailable, "Unavailable; the request was not applied", true},
	fsm.Moved:                {http.StatusServiceUnavailable, "Unavailable; the request was not applied", true},
}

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
	k := kinds[kind]
	if k.retry && after <= 0 {
		after = defaultRetry
	}
	p := &rest.Problem{
		Type:         "urn:cairn:problem:" + kind.String(),
		Title:        k.title,
		Status:       k.status,
		Code:         kind.String(),
		Detail:       detail,
		Errors:       fieldErrors(err),
		RetryAfterMS: int64((after + time.Millisecond - 1) / time.Millisecond),
	}
	switch kind {
	case fsm.HintNotAvailable, fsm.SkipNotAvailable:
		p.AvailableAt = optionalTime(at)
	case fsm.Cooldown:
		p.NextAttemptAt = optionalTime(at)
	}
	return p
}

func fieldErrors(err error) []rest.FieldError {
	if e, ok := errors.AsType[*invalidError](err); ok {
		return e.fields
	}
	if e, ok := errors.AsType[*hunt.FieldError](err); ok {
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
	if c.route.method == http.MethodGet && fsm.KindOf(err) == fsm.OutcomeUnknown {
		// A read has no outcome that could be unknown.
		err = fsm.Errorf(fsm.Unavailable, "the read timed out; retry")
	}
	p := c.problem(err)
	switch fsm.KindOf(err) {
	case fsm.Overloaded, fsm.RateLimited, fsm.Unavailable, fsm.NotLeader, fsm.Stale, fsm.Moved:
		if c.r.Header.Get(keyHeader) != "" { // the key was not looked up
			p.Detail += "; retry with the same Idempotency-Key, because an earlier attempt may have been applied"
		}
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

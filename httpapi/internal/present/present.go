// Package present converts what a team sees to the bodies of package rest. The server and the offline engine of
// phones share it, so it imports neither net/http nor the services.
package present

import (
	"errors"
	"time"

	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Time returns nil for the zero Time.
func Time(t fsm.Time) *fsm.Time {
	if t == 0 {
		return nil
	}
	return &t
}

// Duration returns "" for zero.
func Duration(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}

// List maps a slice. The result is never nil, so it encodes as a JSON array.
func List[From, To any](list []From, f func(*From) To) []To {
	out := make([]To, len(list))
	for i := range list {
		out[i] = f(&list[i])
	}
	return out
}

// defaultRetry is the retry delay of a retryable error that has none.
const defaultRetry = time.Second

// Problem returns the response body for err. It discloses only the message of an *fsm.Error,
// because other errors are not written for users.
func Problem(err error) *rest.Problem {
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
	const tooManyRequests, serviceUnavailable = 429, 503
	k := kind.Info()
	if after <= 0 && (k.Status == tooManyRequests || k.Status == serviceUnavailable) {
		after = defaultRetry
	}
	p := &rest.Problem{
		Type:         "urn:cairn:problem:" + kind.String(),
		Title:        k.Title,
		Status:       k.Status,
		Code:         kind.String(),
		Detail:       detail,
		RetryAfterMS: int64((after + time.Millisecond - 1) / time.Millisecond),
	}
	if e, ok := errors.AsType[*input.FieldError](err); ok {
		p.Errors = []rest.FieldError{{Path: e.Path, Detail: e.Detail}}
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

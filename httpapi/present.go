package httpapi

import (
	"encoding/json"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// This file converts between the service's types and those of package rest.

// optionalTime returns nil for the zero Time.
func optionalTime(t fsm.Time) *fsm.Time {
	if t == 0 {
		return nil
	}
	return &t
}

// optionalDuration returns "" for zero.
func optionalDuration(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}

// attemptsLeft returns nil if there is no limit.
func attemptsLeft(limit, spent uint32) *uint32 {
	if limit == 0 {
		return nil
	}
	left := limit - min(spent, limit)
	return &left
}

func restProblem(p *document.Problem) rest.FieldError {
	return rest.FieldError{Path: p.Path, Detail: p.Detail}
}

// convert maps a slice. The result is never nil, so it encodes as a JSON array.
func convert[From, To any](list []From, f func(*From) To) []To {
	out := make([]To, len(list))
	for i := range list {
		out[i] = f(&list[i])
	}
	return out
}

// timeOrZero returns 0 for an absent parameter.
func timeOrZero(t time.Time) fsm.Time {
	if t.IsZero() {
		return 0
	}
	return fsm.TimeOf(t)
}

func appendJSON(b []byte, v any) []byte {
	out, err := json.Marshal(v)
	if err != nil {
		panic(err) // the types of package rest always encode
	}
	return append(b, out...)
}

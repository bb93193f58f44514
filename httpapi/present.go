package httpapi

import (
	"encoding/json"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/internal/present"
	"cairn/httpapi/rest"
)

// This file converts between the service's types and those of package rest.

func restProblem(p *document.Problem) rest.FieldError {
	return rest.FieldError{Path: p.Path, Detail: p.Detail}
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

// Short names for the conversions that most handlers use.

func optionalTime(t fsm.Time) *fsm.Time                        { return present.Time(t) }
func optionalDuration(d time.Duration) string                  { return present.Duration(d) }
func convert[From, To any](list []From, f func(*From) To) []To { return present.List(list, f) }

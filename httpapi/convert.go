package httpapi

import (
	"encoding/json"
	"time"

	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

// This file converts between the service's types and those of package rest.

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
	if b == nil {
		return out
	}
	return append(b, out...)
}

// profile returns a team without its clues, as the caller may see it.
func (c *call) profile(t *view.Team) rest.Team { return teams.ShowProfile(c.session, t) }

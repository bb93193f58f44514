package auth

import (
	"fmt"

	"github.com/oklog/ulid/v2"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
)

// NewAct starts the audit record of an act that no API request has caused, such as a join.
func NewAct(now fsm.Time, by audit.Actor) audit.Act {
	return audit.Act{Key: audit.Key{At: now, ID: ulid.Make().String()}, Actor: by}
}

// tokenAct describes an act on a token. It belongs to the token's hunt, whose organizers see it.
func tokenAct(act audit.Act, action string, t catalog.Token) audit.Act {
	detail := t.Role
	if t.Name != "" {
		detail += " " + t.Name
	}
	if t.Expires != 0 {
		detail += fmt.Sprint(", expires ", t.Expires)
	}
	if t.Limited {
		detail += fmt.Sprint(", uses ", t.Uses)
	}
	act.Hunt = fsm.HuntRef{ID: t.Hunt}
	return act.Describe(action, "token/"+t.ID, detail)
}

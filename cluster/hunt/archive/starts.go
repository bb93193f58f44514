package archive

import (
	"encoding/json"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/message"
)

// maxStartWarnings limits the teams that the warnings of one import name.
const maxStartWarnings = 20

// startCheck finds the teams whose start staff have put after a solve. Version 1.2 counted such a solve as taking no
// time, which could win the hunt. Now the team has no time, so this is the one case in which an import changes a rank.
type startCheck struct {
	team              fsm.TeamID
	start, firstSolve fsm.Time // of that team, so far
	found             []fsm.TeamID
}

// observe must see the lines of each team in order.
func (c *startCheck) observe(l *line) {
	if l.Team != c.team {
		c.team, c.start, c.firstSolve = l.Team, 0, 0
	}
	for _, event := range l.Events {
		if text, ok := event["starts_at"]; ok {
			c.start = 0
			_ = json.Unmarshal(text, &c.start) // parseEvent reports a malformed time
		}
		if c.firstSolve == 0 && string(event["type"]) == `"solved"` {
			c.firstSolve = l.At
		}
	}

	// A later line may correct the start again.
	if n := len(c.found); n > 0 && c.found[n-1] == c.team {
		c.found = c.found[:n-1]
	}
	if c.firstSolve != 0 && c.firstSolve < c.start {
		c.found = append(c.found, c.team)
	}
}

func (c *startCheck) warnings() (all document.Problems) {
	for _, team := range c.found[:min(len(c.found), maxStartWarnings)] {
		all = append(all, document.Problem{Path: "results", Detail: message.New(
			"team %s has a solve from before its start, so it has no time and its rank may differ from the "+
				"exported one; correct its start to give it a time", team)})
	}
	return all
}

package archive

import (
	"encoding/json"

	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/message"
)

// This file only reads stored data: archives of version 1, which Cairn 1.x wrote. It finds what an import of such an
// archive loses. The rules convert its events, and package document its prizes.

// HuntWarnings says what h, which was created from the archive, has lost by moving from Cairn 1.x. The archive does not
// record whether the hunt had an owner or was a later run, so the first warning is always given.
func (a *Archive) HuntWarnings(h *compiled.Hunt) document.Problems {
	if a.Version != 1 {
		return nil
	}

	all := document.Problems{{Path: "archive", Detail: message.New(
		"an archive of Cairn 1.x lacks the hunt's owner, colleagues, judges, screens, webhooks, announcements and " +
			"other runs. If the hunt was a later run, print its station sheets again, because they lead to the " +
			"first run",
	)}}
	if a.PrintedID != "" && a.PrintedID != h.ID {
		all = append(all, document.Problem{Path: "id", Detail: message.New(
			"the printed sheets lead to %s, but the hunt's id is now %s; print them again, or have an admin import "+
				"the archive under its own id", a.PrintedID, h.ID,
		)})
	}
	if a.Schedule != nil && (a.Schedule.State == "open" || a.Schedule.State == "paused") {
		all = append(all, document.Problem{Path: "clues", Detail: message.New(
			"an archive of Cairn 1.x lacks earlier unlock conditions; if you have changed any during play, " +
				"unlock the clues that teams had through them",
		)})
	}
	return all
}

// dropRankOfPrize deletes the two fields that only the win of a prize by rank had. The event stays even if its prize is
// dropped, because other events refer to a team's lines by their numbers.
func dropRankOfPrize(eventType string, fields *members) {
	if eventType == "prize" {
		fields.take("rank")
		fields.take("list")
	}
}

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
		if text := event.get("starts_at"); text != nil {
			c.start = 0
			_ = json.Unmarshal(text, &c.start) // parseEvent reports a malformed time
		}
		if c.firstSolve == 0 && string(event.get("type")) == `"solved"` {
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
				"exported one; correct its start to give it a time", team,
		)})
	}
	return all
}

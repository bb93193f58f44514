package archive

import (
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/fsm/message"
)

// HuntWarnings says what h, which was created from the archive, has lost by moving from Cairn 1.x. The archive does not
// record whether the hunt had an owner or was a later run, so the first warning is always given.
func (a *Archive) HuntWarnings(h *compiled.Hunt) document.Problems {
	if a.Version != 1 {
		return nil
	}

	all := document.Problems{{Path: "archive", Detail: message.New(
		"an archive of Cairn 1.x lacks the hunt's owner, colleagues, judges, screens, webhooks, announcements and " +
			"other runs. If the hunt was a later run, print its station sheets again, because they lead to the " +
			"first run")}}
	if a.PrintedID != "" && a.PrintedID != h.ID {
		all = append(all, document.Problem{Path: "id", Detail: message.New(
			"the printed sheets lead to %s, but the hunt's id is now %s; print them again, or have an admin import "+
				"the archive under its own id", a.PrintedID, h.ID)})
	}
	if a.Schedule != nil && (a.Schedule.State == "open" || a.Schedule.State == "paused") {
		all = append(all, document.Problem{Path: "clues", Detail: message.New(
			"an archive of Cairn 1.x lacks earlier unlock conditions; if you have changed any during play, " +
				"unlock the clues that teams had through them")})
	}
	return all
}

// Warnings says what the organizer of h has to do or to know after the import of its results.
func (r *Restored) Warnings(h *compiled.Hunt) (all document.Problems) {
	warn := func(path string, detail message.Message) {
		all = append(all, document.Problem{Path: path, Detail: detail})
	}

	if r.Teams > 0 {
		warn("teams", message.New("the teams have new join codes, so their old cards do not work; print new cards"))
	}
	if r.Overdue > 0 {
		warn("teams", message.New("the date for erasing personal data has passed, so it is kept for only seven more "+
			"days (teams: %d)", r.Overdue))
	}
	if r.Teams > 0 && h.Document.Privacy.Retain.Period > 0 && !r.KeptPeriods {
		warn("teams", message.New("the period for which the teams' personal data is kept starts again now; "+
			"if you have promised an earlier date, erase the data then"))
	}

	for i := range h.Document.Prizes {
		if p := &h.Document.Prizes[i]; p.Rule().Count == 0 {
			warn("prizes", message.New("giveaway %s has no codes, because an archive lacks them; add them again in "+
				"their old order, including those that were issued", p.ID))
		}
	}
	if h.HasPrizes {
		warn("prizes", message.New("no team can win a giveaway until you resume it"))
	}
	return all
}

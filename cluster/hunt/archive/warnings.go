package archive

import (
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/fsm/message"
)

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

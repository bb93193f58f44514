package compiled

import (
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/rules"
)

// freezeLead is how long before a freeze reads begin to ignore the play after its start. Until the freeze that changes
// no result, but neither a slow read nor a clock that is behind can then show later play.
const freezeLead = fsm.Time((cache.FetchTimeout + 5*time.Second) / time.Microsecond)

// Freeze is the interval in which only organizers see the effect of play. It is zero if there is none.
type Freeze struct{ From, until fsm.Time }

// FreezeOf combines a hunt's document with its last freeze or reveal. That command applies only as
// long as the document's freeze_at is the one that it overrode, so an edit of anything else keeps it.
func FreezeOf(entry *catalog.Hunt, doc *Summary) Freeze {
	f := Freeze{doc.freezeAt, fsm.Never}
	if entry.Freeze.Set && entry.Freeze.Replaces == doc.freezeAt {
		f.From = entry.Freeze.At
	}

	state, _ := document.ParseState(entry.State)
	revealedAtEnd := doc.revealAtEnd && state == rules.Closed
	switch {
	case f.From == 0 || revealedAtEnd:
		return Freeze{}
	case doc.revealAtEnd && doc.EndsAt != 0:
		f.until = doc.EndsAt
		if doc.grace != 0 { // answers can still count
			f.until = entry.Pauses.Add(doc.EndsAt, doc.grace)
		}
	}
	return f
}

// FreezeInterval returns the freeze that applies to this version.
func (h *Hunt) FreezeInterval() Freeze { return FreezeOf(&h.Hunt, h.Summary) }

// Visibility is the part of a hunt's play that a reader may see. The zero value is all of it.
type Visibility struct {
	Cutoff fsm.Time // see game.Valuation
	Frozen bool
}

// At returns what everyone but organizers may see at a time.
func (f Freeze) At(now fsm.Time) Visibility {
	if f.From == 0 || now < f.From-freezeLead || now >= f.until {
		return Visibility{}
	}
	return Visibility{f.From, now >= f.From}
}

// Next returns when the hunt is next frozen or revealed by the passage of time, or fsm.Never.
func (f Freeze) Next(now fsm.Time) fsm.Time {
	switch {
	case now < f.From:
		return f.From
	case now < f.until:
		return f.until
	}
	return fsm.Never
}

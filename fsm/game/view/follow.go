package view

import (
	"cmp"

	"cairn/fsm"
	"cairn/fsm/feature"
)

// Cursor is how far a client has followed the events of a range of slots. The client has all events before At. Of the
// events at that time, or in its Window, it has those up to Team and Seq, in the order of teams, their Window.Epoch
// and journal positions. A team's deletion has the position 0.
type Cursor struct {
	At   fsm.Time   `cbor:"1,keyasint,omitempty"`
	Team fsm.TeamID `cbor:"2,keyasint,omitempty"`
	Seq  uint32     `cbor:"3,keyasint,omitempty"`
	// Rewind is the number of the hunt's last fsm.Rewind that At reflects.
	Rewind uint64 `cbor:"4,keyasint,omitempty"`
	Window Window `cbor:"5,keyasint,omitempty" level:"7"`
}

// Window is the period that ListEvents has begun to read, and has not finished. ListMilestones sets only its Epoch.
type Window struct {
	Until fsm.Time `cbor:"1,keyasint,omitempty"` // its end, exclusive

	// A reset of the cursor's team changes its Epoch, and numbers its remaining records again. Kept is then the
	// position that corresponds to the cursor's Seq.
	Epoch uint32 `cbor:"2,keyasint,omitempty"`
	Kept  uint32 `cbor:"3,keyasint,omitempty"`
}

// Compare returns -1, 0 or 1 as k precedes, equals or follows other. Neither may be from ListEvents. It ignores Rewind,
// so both cursors must reflect the same rewind, which is the repair of recorded times after a clock was ahead.
func (k Cursor) Compare(other Cursor) int {
	return cmp.Or(
		cmp.Compare(k.At, other.At),
		cmp.Compare(k.Team, other.Team),
		cmp.Compare(k.Window.Epoch, other.Window.Epoch),
		cmp.Compare(k.Seq, other.Seq),
	)
}

// RangeCursor is a position in the events of a range of slots.
type RangeCursor struct {
	Slots fsm.Range `cbor:"1,keyasint,omitempty"`
	After Cursor    `cbor:"2,keyasint,omitempty"`
}

// RangePage is what the pages of ListEvents and ListMilestones have in common. Either query returns a page for each
// cursor's slots in the partition, and the cursors' ranges must be disjoint. Following Next yields each event once, on
// any replica and across splits.
type RangePage struct {
	Slots fsm.Range `cbor:"1,keyasint,omitempty"`
	Next  Cursor    `cbor:"3,keyasint,omitempty"` // where to continue once the page has been handled
	// Waiting is set if the partition has events at its log time. They are withheld, because a later command may still
	// add another that sorts before them. A Tick for the team that Waiting names advances the log time, and so releases
	// the events of the whole partition. Only the partition's first page therefore names a team.
	Waiting fsm.TeamID `cbor:"4,keyasint,omitempty"`
}

// WaitingTeam returns Waiting, for code that handles both kinds of page.
func (p RangePage) WaitingTeam() fsm.TeamID { return p.Waiting }

// ListEvents returns the entries of all teams' timelines that follow the cursors. It reads a period team by team, so
// that a backlog takes linear time. Limit applies to all pages together.
type ListEvents struct {
	Cursors []RangeCursor `cbor:"1,keyasint,omitempty"`
	Limit   int           `cbor:"2,keyasint,omitempty"`
	Team    fsm.TeamID    `cbor:"3,keyasint,omitempty"` // unless it is empty, only this team's events are read
}

func (ListEvents) Number() Number[[]Events]    { return 200 }
func (q ListEvents) InRange() bool             { return validLimit(q.Limit) }
func (ListEvents) FeatureLevel() feature.Level { return 7 }

// Events is a page of ListEvents.
type Events struct {
	RangePage
	List []Event `cbor:"2,keyasint,omitempty"`
	More bool    `cbor:"5,keyasint,omitempty"` // further events may be ready
	// Rewritten means that an import, a restore, accepted claims or a rewind has changed events before the cursor. The
	// page is empty, and only a zero cursor can read on.
	Rewritten bool   `cbor:"6,keyasint,omitempty"`
	Version   uint64 `cbor:"7,keyasint,omitempty"` // of the rules that the scores follow; 0 if none is installed
	// Departed counts the partition's visitors that were deleted, which leaves no event. Only its first page has it.
	Departed int `cbor:"8,keyasint,omitempty"`
}

// Event is an entry of a team's timeline, or the team's deletion.
type Event struct {
	Team  fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Entry Entry      `cbor:"2,keyasint,omitempty"`
	// Kept is the entry's position among those that a reset keeps, or 0 if a reset discards it. Unlike Entry.Seq, it
	// never changes.
	Kept uint32 `cbor:"3,keyasint,omitempty"`
	// Revises means that the event may have changed the team's entries before the cursor, as an erasure does.
	Revises bool `cbor:"4,keyasint,omitempty"`
	// ImportedAt is when a guess was recorded that an import has dated in the past, or 0.
	ImportedAt fsm.Time `cbor:"5,keyasint,omitempty"`
}

// ListMilestones returns the few events that other systems are notified of, in the order of their times. Limit applies
// to each page. A milestone from an archive may be dated before the cursor, and is then missed.
type ListMilestones struct {
	Cursors []RangeCursor `cbor:"1,keyasint,omitempty"`
	Limit   int           `cbor:"2,keyasint,omitempty"`
	// Results adds the records that may have changed their team's result or status; see Milestone.Change.
	Results bool `cbor:"3,keyasint,omitempty" level:"7"`
}

func (ListMilestones) Number() Number[[]Milestones] { return 23 }
func (q ListMilestones) InRange() bool              { return validLimit(q.Limit) }

// Milestones is a page of ListMilestones.
type Milestones struct {
	RangePage
	List []Milestone `cbor:"2,keyasint,omitempty"` // in order
}

// Milestone is a record that has a solve, a new inbox item, or a change of its team's result.
type Milestone struct {
	Cursor `cbor:"1,keyasint,omitempty"`
	Name   string     `cbor:"2,keyasint,omitempty"` // of the team; empty if it has been deleted
	Test   bool       `cbor:"3,keyasint,omitempty"` // it is a test team
	Clue   fsm.ClueID `cbor:"4,keyasint,omitempty"`
	// SolvedAt is zero unless it is a new solve; earlier than At after a review or a rejudge.
	SolvedAt fsm.Time `cbor:"5,keyasint,omitempty"`
	Finish   bool     `cbor:"6,keyasint,omitempty"` // the solve is of the finish clue
	Item     string   `cbor:"7,keyasint,omitempty"` // the kind of the inbox item that it created, or ""
	ItemID   string   `cbor:"8,keyasint,omitempty"` // of that item
	// Change is the record's entry in the timeline, if ListMilestones.Results is set and the result has changed.
	Change *Entry `cbor:"9,keyasint,omitempty"`
}

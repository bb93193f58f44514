package game

import (
	"cmp"
	"fmt"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// voidedEvent is what the queries of query_follow.go need of a record that a reset or a deletion has voided.
type voidedEvent struct {
	// The epoch and the entry's Seq are the event's position among all events of its team's id. A deletion has Seq 0 in
	// the epoch that it begins.
	epoch uint32
	entry view.Entry // with the points of that time; Text, Player and Media are not stored

	importedAt fsm.Time // see view.Event
	keptBefore uint32   // how many earlier records of the team a reset keeps
	kept       bool     // a reset keeps this record
	revises    bool     // see hunt.revisesEntries
	changes    bool     // see record.changesResult

	milestone view.Milestone // as milestoneOf returns it; Name is not stored
}

// loggedAt returns the log time of the command that added the event.
func (e *voidedEvent) loggedAt() fsm.Time { return max(e.entry.At, e.importedAt) }

// compare returns -1, 0 or 1 as e precedes, has or follows a position.
func (e *voidedEvent) compare(epoch, seq uint32) int {
	return cmp.Or(cmp.Compare(e.epoch, epoch), cmp.Compare(e.entry.Seq, seq))
}

// voidedEvents is the data of a cell: the events of one epoch.
type voidedEvents struct {
	rewind uint64 // the number of the last fsm.Rewind that the times reflect
	list   []voidedEvent
}

// code must take much less room than the records did, because organizers reset and delete teams to free memory. A
// guess takes about 15 bytes.
func (v *voidedEvents) code(c *wire.Codec) {
	wire.Unsigned(c, &v.rewind)

	words := wordTable{numbers: map[string]uint32{}}
	var previous fsm.Time
	wire.List(c, &v.list, partition.MaxRecords+1, func(c *wire.Codec, e *voidedEvent) {
		entry, m := &e.entry, &e.milestone
		wire.Unsigned(c, &e.epoch)
		wire.Unsigned(c, &entry.Seq)
		wire.Unsigned(c, &e.keptBefore)

		elapsed := entry.At - previous
		wire.Signed(c, &elapsed)
		entry.At = previous + elapsed
		previous = entry.At

		b := c.Bitmap()
		b.Flag(&e.kept)
		b.Flag(&e.revises)
		b.Flag(&e.changes)
		b.Flag(&m.Test)
		b.Flag(&m.Finish)
		b.Flag(&entry.InGrace)
		b.Flag(&entry.AfterFinish)
		wire.Sparse(&b, &e.importedAt, wire.Signed)
		b.End()

		b = c.Bitmap()
		wire.Sparse(&b, (*string)(&entry.Type), words.code)
		wire.Sparse(&b, &entry.Detail, words.code)
		wire.Sparse(&b, (*string)(&entry.Clue), words.code)
		wire.Sparse(&b, &entry.Points, wire.Signed)
		wire.Sparse(&b, &entry.Score, wire.Signed)
		wire.Sparse(&b, (*string)(&m.Clue), words.code)
		wire.Sparse(&b, &m.SolvedAt, wire.Signed)
		wire.Sparse(&b, &m.Item, words.code)
		b.End()

		b = c.Bitmap()
		wire.Sparse(&b, &m.ItemID, words.code)
		wire.Sparse(&b, &entry.Item, words.code)
		wire.Sparse(&b, &entry.Form, wire.Unsigned)
		wire.Sparse(&b, &entry.Adjustment, wire.Unsigned)
		wire.Sparse(&b, &entry.Value, wire.Signed)
		wire.Sparse(&b, &entry.Penalty, wire.Signed)
		wire.Sparse(&b, &entry.LatePoints, wire.Signed)
		wire.Sparse(&b, &entry.Before, words.code)
		b.End()

		b = c.Bitmap()
		wire.Sparse(&b, &entry.ClaimedAt, wire.Signed)
		wire.Sparse(&b, &entry.GuessedAt, wire.Signed)
		wire.Sparse(&b, &entry.PlayedAt, wire.Signed)
		b.End()
	})
}

// wordTable codes strings that repeat. A string's first occurrence is 0 and its bytes, and the others are its number,
// from 1.
type wordTable struct {
	words   []string
	numbers map[string]uint32
}

func (t *wordTable) code(c *wire.Codec, word *string) {
	number := t.numbers[*word] // 0 when decoding, because no word is empty
	wire.Unsigned(c, &number)
	c.Require(int(number) <= len(t.words), "unknown word")
	switch {
	case number == 0:
		wire.String(c, word)
		t.words = append(t.words, *word)
		t.numbers[*word] = uint32(len(t.words))
	case int(number) <= len(t.words):
		*word = t.words[number-1]
	}
}

// rewindOfVoided decodes only the first field of a cell of voided events.
func rewindOfVoided(cell partition.Cell) uint64 { return wire.NewReader(cell.Data).Uvarint() }

func mustDecodeVoided(cell partition.Cell) []voidedEvent {
	var events voidedEvents
	if err := unmarshal(cell.Data, &events); err != nil {
		panic(fmt.Sprintf("game: the cell %s does not decode: %v", cell.Name, err))
	}
	return events.list
}

package state

import (
	"sort"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// mark is what Fold notes about a record in the journal's index, so that rules and queries find the record without
// decoding the whole journal. The bits above the flags hold the hash of a submission's answer.
type mark uint32

const (
	MarkSubmission mark = 1 << iota
	MarkScore           // the record changes the score under some rules
	MarkMilestone       // the record has a new solve, or an item for the judges

	// MarkKept means that the record remains when its team is reset. In a submission, the bit belongs to the hash.
	MarkKept

	markFlags = MarkSubmission | MarkScore | MarkMilestone
)

// AnswerMark returns the mark of a submission, before its consequences are known: MarkSubmission, and a hash of the
// clue and of the answer's digest.
func AnswerMark(clue uint32, digest uint64) mark {
	return mark(uint32(digest>>32)^uint32(digest)^clue*0x9e3779b1)&^markFlags | MarkSubmission
}

// Answer returns what AnswerMark has contributed to m.
func (m mark) Answer() mark { return m &^ (MarkScore | MarkMilestone) }

// MarkLast adds m to the mark of the journal's newest record, while that record is being folded (applied to the team).
func (t *Team) MarkLast(m mark) { t.Journal.MarkLast(uint32(m)) }

// Mark returns the mark of record i, counting from 0.
func (t *Team) Mark(i int) mark { return mark(t.Journal.Mark(i)) }

// Marked appends to seqs the journal positions, from 1, of the records that have a flag, and returns the result.
func (t *Team) Marked(flag mark, seqs []uint32) []uint32 {
	for i := range t.Journal.Len() {
		if t.Mark(i)&flag != 0 {
			seqs = append(seqs, uint32(i+1))
		}
	}
	return seqs
}

// IsSubmission reports whether the journal has a submission at a position, counting from 1.
func (t *Team) IsSubmission(seq uint32) bool {
	return seq > 0 && int64(seq) <= int64(t.Journal.Len()) && t.Mark(int(seq-1))&MarkSubmission != 0
}

// IsKept reports whether a reset of the team keeps the record at a journal position, from 1.
func (t *Team) IsKept(seq uint32) bool {
	return t.Mark(int(seq-1))&(MarkSubmission|MarkKept) == MarkKept
}

// CountKept returns how many of the first n records a reset keeps. After a reset, they are the journal's first records.
func (t *Team) CountKept(n uint32) (kept uint32) {
	for i := range n {
		if t.IsKept(i + 1) {
			kept++
		}
	}
	return kept
}

// RecordTime returns the time of the record at a journal position, from 1. It decodes only the record's first field.
func (t *Team) RecordTime(seq uint32) fsm.Time {
	r := wire.Reader{B: t.Journal.At(int(seq - 1)).Data}
	return fsm.Time(r.Varint())
}

// LastSubmission returns the greatest position up to seq that holds a submission, or 0.
func (t *Team) LastSubmission(seq uint32) uint32 {
	for seq > 0 && !t.IsSubmission(seq) {
		seq--
	}
	return seq
}

// RecordsBefore returns the length of the longest prefix of the journal whose submissions all precede position p of the
// hunt's feed of submissions. For a nil p, that is the whole journal. Only submissions are compared, because the times
// of other records may be out of order.
func (t *Team) RecordsBefore(p *view.FeedPosition) uint32 {
	if p == nil || t.LastEvent < p.At {
		return uint32(t.Journal.Len())
	}
	return uint32(sort.Search(t.Journal.Len(), func(i int) bool {
		seq := t.LastSubmission(uint32(i + 1))
		return seq != 0 && view.FeedPosition{At: t.RecordTime(seq), Team: t.ID, Seq: seq}.Compare(*p) >= 0
	}))
}

package game

// mark is what Fold notes about a record in the journal's index, so that rules and queries find
// it without decoding the others. The bits above the flags hold the hash of a submission's answer.
type mark uint32

const (
	markSubmission mark = 1 << iota
	markScore           // the record changes the score under some rules
	markMilestone       // see Milestone

	markFlags = markSubmission | markScore | markMilestone
)

// answerMark returns the mark of a submission, before its consequences are known.
func answerMark(clue uint32, digest uint64) mark {
	return mark(uint32(digest>>32)^uint32(digest)^clue*0x9e3779b1)&^markFlags | markSubmission
}

// answer returns what answerMark has contributed to m.
func (m mark) answer() mark { return m &^ (markScore | markMilestone) }

// markLast adds m to the mark of the record that is being folded.
func (t *team) markLast(m mark) { t.journal.MarkLast(uint32(m)) }

// mark returns the mark of record i, counting from 0.
func (t *team) mark(i int) mark { return mark(t.journal.Mark(i)) }

// marked appends the journal positions, from 1, of the records that have a flag.
func (t *team) marked(flag mark, seqs []uint32) []uint32 {
	for i := range t.journal.Len() {
		if t.mark(i)&flag != 0 {
			seqs = append(seqs, uint32(i+1))
		}
	}
	return seqs
}

// isSubmission reports whether the journal has a submission at a position, counting from 1.
func (t *team) isSubmission(seq uint32) bool {
	return seq > 0 && int64(seq) <= int64(t.journal.Len()) && t.mark(int(seq-1))&markSubmission != 0
}

package game

import (
	"iter"
	"math"
	"slices"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// progress is a team's state of one clue.
type progress struct {
	clue     uint32
	attempts uint32 // incorrect answers

	strikes    uint32 // see Cooldown
	lastStrike uint32 // journal position, from 1

	solved   bool
	ranked   bool // the solve counts under the installed rules
	solvedAt fsm.Time
	award    int64 // under the installed rules
	accepted acceptances

	rareProgress
}

// rareProgress is the part of a progress that is zero if a team has only sent answers. A new field
// belongs here, unless progressRow gets it too.
type rareProgress struct {
	granted int64 // attempts that organizers added to the limit

	forcedAt  fsm.Time
	skippedAt fsm.Time
	forced    bool // unlocked by an organizer
	skipped   bool

	practice  bool     // see solved
	solvedBy  uint32   // the adjustment that granted the solve, or 0
	claimedAt fsm.Time // see solved

	pending uint32 // journal position, from 1, of the latest photo that was queued for review
}

// recorded returns p without what is derived from the rules, for a copy that outlasts them.
func (p progress) recorded() progress {
	p.ranked = false
	p.award = 0
	return p
}

// progressRow is the stored form of a progress. A partition has about one per submission, so it
// takes 24 bytes and has no pointers for the garbage collector to follow.
type progressRow struct {
	// These fields are always valid, so scores and statistics need nothing else.
	solvedAt       fsm.Time
	award          int32 // at most MaxPoints, plus a bonus
	clue           uint16
	solved, ranked bool
	adjusted       bool // an organizer granted the solve

	overflows bool // the other fields are in progressTable.overflow instead

	attempts, strikes    uint8
	lastStrike, accepted uint16 // journal positions
}

// Bytes of a progressRow and of a progress. They are constants because they affect the results of commands.
const (
	rowSize      = 24
	progressSize = 120
)

// row returns p's stored form.
func (p *progress) row() progressRow {
	r := progressRow{
		solvedAt: p.solvedAt, award: int32(p.award), clue: uint16(p.clue), solved: p.solved, ranked: p.ranked,
		adjusted: p.solvedBy != 0,
	}
	r.overflows = p.rareProgress != rareProgress{} || p.accepted.several != nil || p.accepted.single.part != 0 ||
		max(p.attempts, p.strikes) > math.MaxUint8 || max(p.lastStrike, p.accepted.single.seq) > math.MaxUint16
	if !r.overflows {
		r.attempts = uint8(p.attempts)
		r.strikes = uint8(p.strikes)
		r.lastStrike = uint16(p.lastStrike)
		r.accepted = uint16(p.accepted.single.seq)
	}
	return r
}

// progressTable holds a team's progress on the clues that it has played.
type progressTable struct {
	rows     []progressRow // ordered by clue number
	overflow []progress    // likewise; without ranked and award
}

// get returns the progress on a clue, which is zero except for its number if there is none.
func (pt *progressTable) get(clue uint32) progress {
	if i, ok := pt.search(clue); ok {
		return pt.expand(&pt.rows[i])
	}
	return progress{clue: clue}
}

// search is a binary search without the calls of a comparison function, which would triple its cost.
func (pt *progressTable) search(clue uint32) (i int, found bool) {
	for end := len(pt.rows); i < end; {
		if middle := (i + end) / 2; uint32(pt.rows[middle].clue) < clue {
			i = middle + 1
		} else {
			end = middle
		}
	}
	return i, i < len(pt.rows) && uint32(pt.rows[i].clue) == clue
}

func (pt *progressTable) searchOverflow(clue uint32) (int, bool) {
	return slices.BinarySearchFunc(pt.overflow, clue, func(p progress, n uint32) int { return int(p.clue) - int(n) })
}

func (pt *progressTable) expand(r *progressRow) (p progress) {
	countSteps(1)
	if r.overflows {
		i, _ := pt.searchOverflow(uint32(r.clue))
		p = pt.overflow[i]
	} else {
		p.clue = uint32(r.clue)
		p.solved = r.solved
		p.solvedAt = r.solvedAt
		p.attempts = uint32(r.attempts)
		p.strikes = uint32(r.strikes)
		p.lastStrike = uint32(r.lastStrike)
		p.accepted.single.seq = uint32(r.accepted)
	}
	p.ranked = r.ranked
	p.award = int64(r.award)
	return p
}

// attempts is a faster expand(r).attempts.
func (pt *progressTable) attempts(r *progressRow) uint32 {
	if r.overflows {
		return pt.expand(r).attempts
	}
	return uint32(r.attempts)
}

// set replaces the progress on p's clue.
func (pt *progressTable) set(p progress) {
	row := p.row()
	if i, found := pt.search(p.clue); found {
		pt.rows[i] = row
	} else {
		pt.rows = slices.Insert(partition.Grow(pt.rows, 1), i, row)
	}
	switch i, found := pt.searchOverflow(p.clue); {
	case found && row.overflows:
		pt.overflow[i] = p.recorded()
	case found:
		pt.overflow = slices.Delete(pt.overflow, i, i+1)
	case row.overflows:
		pt.overflow = slices.Insert(pt.overflow, i, p.recorded())
	}
}

// all yields the progress in the order of clue numbers. The caller may set the one that it was given.
func (pt *progressTable) all() iter.Seq[progress] {
	return func(yield func(progress) bool) {
		for i := range pt.rows {
			if !yield(pt.expand(&pt.rows[i])) {
				return
			}
		}
	}
}

func (pt *progressTable) len() int { return len(pt.rows) }

// size returns the bytes of the entries.
func (pt *progressTable) size() int { return rowSize*len(pt.rows) + progressSize*len(pt.overflow) }

func (pt *progressTable) clone() progressTable {
	return progressTable{slices.Clone(pt.rows), slices.Clone(pt.overflow)}
}

// acceptance refers to a submission that solved a clue or a part of it.
type acceptance struct {
	seq  uint32 // position in the team's journal, from 1
	part uint32
}

// acceptances is an immutable list, oldest first and without repetitions.
// A list of one needs no allocation.
type acceptances struct {
	single  acceptance
	several []acceptance
}

func acceptancesOf(list []acceptance) acceptances {
	switch len(list) {
	case 0:
		return acceptances{}
	case 1:
		return acceptances{single: list[0]}
	}
	return acceptances{several: list}
}

// list returns a slice that must not be modified.
func (l acceptances) list() []acceptance {
	if l.single.seq != 0 {
		return []acceptance{l.single}
	}
	countSteps(len(l.several))
	return l.several
}

func (l acceptances) len() int {
	if l.single.seq != 0 {
		return 1
	}
	return len(l.several)
}

// hasAccepted reports whether the submission at a journal position, from 1, counts for the clue.
func (p progress) hasAccepted(seq uint32) bool {
	_, found := slices.BinarySearchFunc(p.accepted.several, acceptance{seq: seq}, acceptance.compare)
	return found || p.accepted.single.seq == seq
}

// with returns the list followed by a.
func (l acceptances) with(a acceptance) acceptances {
	if l.len() == 0 {
		return acceptances{single: a}
	}
	return acceptances{several: slices.Concat(l.list(), []acceptance{a})}
}

func (t *team) progress(clue uint32) progress {
	if clue == noClue {
		return progress{clue: noClue, strikes: t.codeStrikes, lastStrike: t.lastCodeStrike}
	}
	return t.clues.get(clue)
}

// setProgress stores p and updates the statistics.
func (h *hunt) setProgress(t *team, p progress) {
	if p.clue == noClue {
		t.codeStrikes = p.strikes
		t.lastCodeStrike = p.lastStrike
		return
	}
	before := t.clues.get(p.clue)
	size := t.clues.size()
	t.clues.set(p)
	if t.clues.size() != size { // the later entries have moved
		t.addWork(size / bytesPerWork)
	}
	t.addWork(p.accepted.len() / 4)
	if t.competes() {
		h.countProgress(t, &before, &p)
	}
}

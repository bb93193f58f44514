package state

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// Progress is a team's state of one clue.
type Progress struct {
	Clue     uint32
	Attempts uint32 // incorrect answers

	Strikes    uint32 // see Cooldown
	LastStrike uint32 // journal position, from 1

	Solved   bool
	Ranked   bool // the solve counts under the installed rules
	SolvedAt fsm.Time
	Award    int64 // under the installed rules
	Accepted Acceptances

	rareProgress
}

// rareProgress is the part of a Progress that is zero if a team has only sent answers. A new field belongs here, unless
// it is added to ProgressRow too.
type rareProgress struct {
	ForcedAt  fsm.Time
	SkippedAt fsm.Time
	Forced    bool // unlocked by an organizer, or kept from past gates
	Skipped   bool

	Admissions uint16 // the AdjustArrive adjustments in effect
	Arrival    uint32 // journal position, from 1, of the team's own arrival

	// Granted counts the attempts that organizers added to the limit, which are at most 10,000 times 10,000.
	Granted int32

	Practice    bool // solved by a test team, so never ranked
	Offline     bool // the solve was played at PlayedAt, before it was received
	AfterFinish bool // the solve was received after the team's finish, which it moves
	KeepsFinish bool // the solve never moves the finish; only from archives of version 1
	// AcceptedLate means that an Offline solve meets deadlines by PlayedAt, however late it was received; see
	// Queued.ArrivedAt.
	AcceptedLate bool
	Grant        Grant
	Timed        bool     // it counts for ByLastScore although it is not GrantPlay; false for a grant of version 2.0
	SolvedBy     uint32   // the adjustment that granted the solve, or 0
	PlayedAt     fsm.Time // the played time if Offline; else the claim that met a deadline, or 0; see PlayedTime

	ReplacedAt fsm.Time // the played time of a void solve that the team has replaced, or 0; see void.go

	// AssumedRelease is the time from which a solve is timed if it precedes the clue's release, as when staff enter
	// results from paper. It is when the team would have got the clue, or AtStart if the team would not have got it.
	// Timing the solve from the release would give it an unearned time of 0.
	AssumedRelease fsm.Time

	Pending   uint32   // journal position, from 1, of the latest photo that was queued for review
	Spent     uint32   // journal position, from 1, of the wrong answer after which the team went on; see SpendsAt
	PendingAt fsm.Time // of the first photo that was queued for review, whatever became of it; or 0
}

// Grant says how a solve counts. Values are stored: append only.
type Grant uint8

const (
	// GrantPlay is the team's own solve, a repair with a time, or a clue that staff judged while the team played.
	GrantPlay Grant = iota
	// GrantCorrection is a solve that staff granted without a played time. It is ranked whenever it was made, makes the
	// team late only if it is the finish, and is not hidden by a freeze. In a tie it has the time of the grant; see
	// Progress.Timed.
	GrantCorrection
	// GrantJudged is a clue that staff judged while the team could not play. It counts like a correction, but a
	// freeze hides it.
	GrantJudged
	Grants // the number of values
)

// String returns the name in archives.
func (g Grant) String() string { return [...]string{"play", "correction", "judged"}[g] }

// Recorded returns p without what is derived from the rules, for a copy that outlasts them.
func (p Progress) Recorded() Progress {
	p.Ranked = false
	p.Award = 0
	return p
}

// ClearSolve makes the clue unsolved.
func (p *Progress) ClearSolve() {
	p.Solved = false
	p.Practice = false
	p.Offline = false
	p.AfterFinish = false
	p.KeepsFinish = false
	p.AcceptedLate = false
	p.Ranked = false
	p.SolvedAt = 0
	p.Award = 0
	p.SolvedBy = 0
	p.Grant = GrantPlay
	p.Timed = false
	p.AssumedRelease = AtStart
}

// ClearGuesses removes the guesses that are accepted or await a judge.
func (p *Progress) ClearGuesses() {
	p.Accepted = Acceptances{}
	p.Pending = 0
}

// ProgressRow is the stored form of a Progress. A partition has about one row per submission, so a row takes 24 bytes
// and has no pointers for the garbage collector to follow.
type ProgressRow struct {
	// These fields are always valid, so scores and statistics need nothing else.
	SolvedAt       fsm.Time
	Award          int32 // at most MaxPoints, plus a bonus
	Clue           uint16
	Solved, Ranked bool
	Grant          Grant

	overflows bool // the other fields are in ProgressTable.overflow instead

	attempts, strikes    uint8
	lastStrike, accepted uint16 // journal positions
}

// Bytes of a ProgressRow and of a Progress. They are constants because they affect the results of commands.
const (
	rowSize      = 24
	ProgressSize = 152
)

// Row returns p's stored form.
func (p *Progress) Row() ProgressRow {
	r := ProgressRow{
		SolvedAt: p.SolvedAt,
		Award:    int32(p.Award),
		Clue:     uint16(p.Clue),
		Solved:   p.Solved,
		Ranked:   p.Ranked,
		Grant:    p.Grant,
	}

	r.overflows = p.rareProgress != rareProgress{} || p.Accepted.several != nil || p.Accepted.single.Part != 0 ||
		max(p.Attempts, p.Strikes) > math.MaxUint8 || max(p.LastStrike, p.Accepted.single.Seq) > math.MaxUint16
	if !r.overflows {
		r.attempts = uint8(p.Attempts)
		r.strikes = uint8(p.Strikes)
		r.lastStrike = uint16(p.LastStrike)
		r.accepted = uint16(p.Accepted.single.Seq)
	}
	return r
}

// ProgressTable holds a team's progress on the clues that it has played.
type ProgressTable struct {
	Rows     []ProgressRow // ordered by clue number
	overflow []Progress    // likewise; without ranked and award
}

// Get returns the progress on a clue. If the team has not played the clue, only the field Clue is set.
func (pt *ProgressTable) Get(clue uint32) Progress {
	if i, ok := pt.Search(clue); ok {
		return pt.expand(&pt.Rows[i])
	}
	return Progress{Clue: clue}
}

// Search returns the index of a clue's row, or where the row would be inserted, and whether it exists. The binary
// search is written out, because the calls of a comparison function would triple its cost.
func (pt *ProgressTable) Search(clue uint32) (i int, found bool) {
	for end := len(pt.Rows); i < end; {
		if middle := (i + end) / 2; uint32(pt.Rows[middle].Clue) < clue {
			i = middle + 1
		} else {
			end = middle
		}
	}
	return i, i < len(pt.Rows) && uint32(pt.Rows[i].Clue) == clue
}

func (pt *ProgressTable) searchOverflow(clue uint32) (int, bool) {
	return slices.BinarySearchFunc(pt.overflow, clue, func(p Progress, n uint32) int { return int(p.Clue) - int(n) })
}

// expand returns the full Progress of a row of the table.
func (pt *ProgressTable) expand(r *ProgressRow) (p Progress) {
	CountSteps(1)
	if r.overflows {
		i, _ := pt.searchOverflow(uint32(r.Clue))
		p = pt.overflow[i]
	} else {
		p.Clue = uint32(r.Clue)
		p.Solved = r.Solved
		p.SolvedAt = r.SolvedAt
		p.Attempts = uint32(r.attempts)
		p.Strikes = uint32(r.strikes)
		p.LastStrike = uint32(r.lastStrike)
		p.Accepted.single.Seq = uint32(r.accepted)
	}
	p.Ranked = r.Ranked
	p.Award = int64(r.Award)
	return p
}

// Attempts is a faster expand(r).Attempts.
func (pt *ProgressTable) Attempts(r *ProgressRow) uint32 {
	if r.overflows {
		return pt.expand(r).Attempts
	}
	return uint32(r.attempts)
}

// Set replaces the progress on p's clue.
func (pt *ProgressTable) Set(p Progress) {
	row := p.Row()
	if i, found := pt.Search(p.Clue); found {
		pt.Rows[i] = row
	} else {
		pt.Rows = slices.Insert(partition.Grow(pt.Rows, 1), i, row)
	}
	switch i, found := pt.searchOverflow(p.Clue); {
	case found && row.overflows:
		pt.overflow[i] = p.Recorded()
	case found:
		pt.overflow = slices.Delete(pt.overflow, i, i+1)
	case row.overflows:
		pt.overflow = slices.Insert(pt.overflow, i, p.Recorded())
	}
}

// All yields the progress on each played clue, in the order of clue numbers. During the loop, the caller may call Set
// for the current clue.
func (pt *ProgressTable) All() iter.Seq[Progress] {
	return func(yield func(Progress) bool) {
		for i := range pt.Rows {
			if !yield(pt.expand(&pt.Rows[i])) {
				return
			}
		}
	}
}

func (pt *ProgressTable) Len() int { return len(pt.Rows) }

// Size returns the bytes of the entries.
func (pt *ProgressTable) Size() int { return rowSize*len(pt.Rows) + ProgressSize*len(pt.overflow) }

func (pt *ProgressTable) Clone() ProgressTable {
	return ProgressTable{slices.Clone(pt.Rows), slices.Clone(pt.overflow)}
}

// Acceptance refers to a submission that solved a clue or a part of it.
type Acceptance struct {
	Seq  uint32 // position in the team's journal, from 1
	Part uint32
}

// Acceptances is an immutable list, oldest first and without repetitions. A list with one element needs no allocation.
type Acceptances struct {
	single  Acceptance
	several []Acceptance
}

func AcceptancesOf(list []Acceptance) Acceptances {
	switch len(list) {
	case 0:
		return Acceptances{}
	case 1:
		return Acceptances{single: list[0]}
	}
	return Acceptances{several: list}
}

// List returns a slice that must not be modified.
func (l Acceptances) List() []Acceptance {
	if l.single.Seq != 0 {
		return []Acceptance{l.single}
	}
	CountSteps(len(l.several))
	return l.several
}

func (l Acceptances) Len() int {
	if l.single.Seq != 0 {
		return 1
	}
	return len(l.several)
}

// Last returns the journal position of the newest acceptance, or 0 if the list is empty.
func (l Acceptances) Last() uint32 {
	if n := len(l.several); n > 0 {
		return l.several[n-1].Seq
	}
	return l.single.Seq
}

// HasAccepted reports whether the submission at a journal position, from 1, counts for the clue.
func (p Progress) HasAccepted(seq uint32) bool {
	_, found := slices.BinarySearchFunc(p.Accepted.several, Acceptance{Seq: seq}, Acceptance.Compare)
	return found || p.Accepted.single.Seq == seq
}

// With returns the list followed by a.
func (l Acceptances) With(a Acceptance) Acceptances {
	if l.Len() == 0 {
		return Acceptances{single: a}
	}
	return Acceptances{several: slices.Concat(l.List(), []Acceptance{a})}
}

// Progress returns a copy of t's progress on a clue, given its number. For NoClue, it has the strikes that t has earned
// by scanning codes that belong to no unlocked clue.
func (t *Team) Progress(clue uint32) Progress {
	if clue == NoClue {
		return Progress{Clue: NoClue, Strikes: t.CodeStrikes, LastStrike: t.LastCodeStrike}
	}
	return t.Clues.Get(clue)
}

func (p Progress) HasPart(id uint32) bool {
	return slices.ContainsFunc(p.Accepted.List(), func(a Acceptance) bool { return a.Part == id })
}

// hasAnyPart is false for the accepted guess of a clue without parts, which remains if a move suspends the solve.
func (p Progress) hasAnyPart() bool {
	return slices.ContainsFunc(p.Accepted.List(), func(a Acceptance) bool { return a.Part != 0 })
}

// RestoreGuesses is called when staff undo their revocation of a solve (an AdjustUnsolve), and gives the clue its
// guesses back. was is the progress before the revocation. The guesses that the team has sent since are kept.
func (p *Progress) RestoreGuesses(was Progress) {
	accepted := slices.Concat(was.Accepted.List(), p.Accepted.List())
	slices.SortStableFunc(accepted, Acceptance.Compare)
	accepted = slices.CompactFunc(accepted, func(a, b Acceptance) bool { return a.Seq == b.Seq })
	p.Accepted = AcceptancesOf(accepted)
	p.Pending = max(p.Pending, was.Pending)
}

func (a Acceptance) Compare(b Acceptance) int { return cmp.Compare(a.Seq, b.Seq) }

// Counts reports whether p is a solve that a frozen leaderboard shows. cutoff is the start of the freeze, or Never.
// Counts does not check that the solve is ranked.
func (p *ProgressRow) Counts(cutoff fsm.Time) bool {
	return p.Solved && (p.SolvedAt < cutoff || p.Grant == GrantCorrection)
}

// NoClue is the clue number of a code that belongs to no unlocked clue. Such codes
// are counted in Team.CodeStrikes.
const NoClue = rules.MaxClueIDs

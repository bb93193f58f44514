package view

import (
	"cmp"
	"slices"
	"time"

	"cairn/fsm"
)

// ProgressFilter selects the teams of a progress report.
type ProgressFilter struct {
	Division string `cbor:"1,keyasint,omitempty"` // empty for all
	// NotBack keeps only the teams that have started and have not solved the finish clue,
	// and orders them by their deadline.
	NotBack bool `cbor:"2,keyasint,omitempty"`
}

// ProgressKey is a team's position in a progress report. It is comparable across partitions.
type ProgressKey struct {
	Order int64      `cbor:"1,keyasint,omitempty"` // smaller is first
	Team  fsm.TeamID `cbor:"2,keyasint,omitempty"`
}

// Compare orders keys as a report lists them.
func (k ProgressKey) Compare(other ProgressKey) int {
	return cmp.Or(cmp.Compare(k.Order, other.Order), cmp.Compare(k.Team, other.Team))
}

// ProgressTotals counts the teams of a division, whether or not a report lists them.
type ProgressTotals struct {
	Clocks  [ClockStates]int `cbor:"1,keyasint,omitzero"`
	NotBack int              `cbor:"2,keyasint,omitempty"`
}

// AddTeam counts a team.
func (p *ProgressTotals) AddTeam(clock *Clock, notBack bool) {
	// Without a clock a team may play on after the finish, so its clock still runs. Staff are not waiting for it.
	if clock.Finished {
		p.Clocks[ClockFinished]++
	} else {
		p.Clocks[clock.State]++
	}
	if notBack {
		p.NotBack++
	}
}

// Add adds other's counts.
func (p *ProgressTotals) Add(other ProgressTotals) {
	for state, n := range other.Clocks {
		p.Clocks[state] += n
	}
	p.NotBack += other.NotBack
}

// ProgressScan is the result of one step of a scan over a partition's teams.
type ProgressScan struct {
	Keys   []ProgressKey  `cbor:"1,keyasint,omitempty"` // of the teams that match: the first Limit, in order
	Totals ProgressTotals `cbor:"2,keyasint,omitzero"`
	Next   fsm.TeamID     `cbor:"3,keyasint,omitempty"` // the last team that was scanned; empty at the end
	// NextChange is when a team's clock next changes its state if there is no event until then; zero if no clock does.
	NextChange fsm.Time `cbor:"4,keyasint,omitempty"`
	// Rows has the TeamProgress of the first of Keys, if ScanProgress.Rows asked for them. They are in the tagged
	// encoding, so that the caller decodes only those that it needs.
	Rows [][]byte `cbor:"5,keyasint,omitempty"`

	// These count some teams of Totals again. A team is in at most one of these counts, the first that applies.
	Test   ProgressTotals `cbor:"192,keyasint,omitzero"`  // the test teams
	Absent ProgressTotals `cbor:"190,keyasint,omitzero"`  // the teams that have neither joined nor played
	Done   int            `cbor:"191,keyasint,omitempty"` // teams whose clock runs, with nothing left to answer
}

// Sooner returns the new value of a NextChange that is next so far, given another change at time at. That is the
// earlier of the two, where a next of 0 means no change yet. It ignores at if that is fsm.Never or not after now.
func Sooner(next, at, now fsm.Time) fsm.Time {
	if at <= now || at == fsm.Never {
		return next
	}
	return min(cmp.Or(next, at), at)
}

// TeamProgress is one row of a progress report.
type TeamProgress struct {
	Team    Team           `cbor:"1,keyasint,omitzero"` // with its Clock, and without Clues and Meta
	Stuck   time.Duration  `cbor:"2,keyasint,omitempty"`
	NotBack bool           `cbor:"3,keyasint,omitempty"`
	Clues   []ClueProgress `cbor:"4,keyasint,omitempty"` // the unlocked clues, in the hunt's order

	// The latest submission that had a position. All three fields are zero if no submission had a position.
	Position     Position   `cbor:"5,keyasint,omitempty"`
	PositionAt   fsm.Time   `cbor:"6,keyasint,omitempty"`
	PositionClue fsm.ClueID `cbor:"7,keyasint,omitempty"`

	// NextChange is when a clue next unlocks or closes if there is no event until then; zero if no clue does.
	NextChange fsm.Time `cbor:"8,keyasint,omitempty"`

	Absent bool `cbor:"190,keyasint,omitempty"` // it has neither joined nor played
	Done   bool `cbor:"191,keyasint,omitempty"` // its clock runs although it has nothing left to answer
}

// ClueProgress is one cell of a progress report.
type ClueProgress struct {
	ID         fsm.ClueID `cbor:"1,keyasint,omitempty"`
	State      ClueState  `cbor:"2,keyasint,omitempty"`
	UnlockedAt fsm.Time   `cbor:"3,keyasint,omitempty"`
	// DoneAt is the time of the solve, or else of the skip or of the answer that spent the clue; otherwise zero.
	DoneAt  fsm.Time `cbor:"4,keyasint,omitempty"`
	Guessed bool     `cbor:"5,keyasint,omitempty"` // the team's own guess solved it
	// OpenFor is unpaused time. It is 0 unless the clue is open and the team is playing.
	OpenFor   time.Duration `cbor:"6,keyasint,omitempty"`
	Attempts  uint32        `cbor:"7,keyasint,omitempty"` // incorrect answers
	Exhausted bool          `cbor:"8,keyasint,omitempty"` // it is open or spent, and no attempt is left
	Hints     uint32        `cbor:"9,keyasint,omitempty"` // taken

	Away      bool     `cbor:"15,keyasint,omitempty"` // see UnlockedClue
	ArrivedAt fsm.Time `cbor:"16,keyasint,omitempty"` // of the team's own scan or check-in; zero without either

	Excused uint32 `cbor:"17,keyasint,omitempty"` // the Attempts that count as right since a rejudge

	ZeroMark bool `cbor:"18,keyasint,omitempty"` // a judge has given no points, and the team has no other try
}

// ClueState is a team's state of an unlocked clue.
type ClueState uint8

const (
	ClueOpen    ClueState = iota
	CluePending           // a photo awaits a judge
	ClueSolved
	ClueSkipped
	ClueClosed
	ClueSpent // no attempt is left, and the team has gone on
)

// String returns the state's name in the API, where a spent clue is an open one with a flag.
func (s ClueState) String() string {
	return nameOf(s, "open", "pending", "solved", "skipped", "closed", "open")
}

// FirstKeys sorts keys, and returns at most limit.
func FirstKeys(keys []ProgressKey, limit int) []ProgressKey {
	slices.SortFunc(keys, ProgressKey.Compare)
	return keys[:min(len(keys), limit)]
}

// ScanProgress evaluates some of the teams whose ids follow After. It counts them, and returns their positions in the
// progress report.
type ScanProgress struct {
	Filter ProgressFilter `cbor:"1,keyasint,omitempty"`
	After  fsm.TeamID     `cbor:"2,keyasint,omitempty"`
	Teams  int            `cbor:"3,keyasint,omitempty"` // to evaluate; fewer if the hunt has many clues
	Limit  int            `cbor:"4,keyasint,omitempty"` // of the keys
	// Rows is the most keys whose rows are returned too, and HomeRows replaces it in the hunt's home partition.
	// There are no rows if the scan takes further steps.
	Rows     int `cbor:"5,keyasint,omitempty"`
	HomeRows int `cbor:"6,keyasint,omitempty"`
}

func (ScanProgress) Number() Number[ProgressScan] { return 19 }
func (q ScanProgress) InRange() bool              { return validLimit(q.Limit) && min(q.Rows, q.HomeRows) >= 0 }

// ListProgress returns a row for each of Teams that the partition has. Unlike GetTeam it evaluates unlocks at
// Scope.Now, because nothing is played from a report.
type ListProgress struct {
	Teams []fsm.TeamID `cbor:"1,keyasint,omitempty"`
}

func (ListProgress) Number() Number[[]TeamProgress] { return 20 }
func (q ListProgress) InRange() bool                { return validLimit(len(q.Teams)) }

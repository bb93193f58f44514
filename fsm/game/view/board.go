package view

import (
	"cmp"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// RankKey orders teams lexicographically; smaller is better, and equal keys share a rank. The first element is a
// Placing, and each further element is one criterion of the ranking. Unused elements are zero.
type RankKey [1 + rules.MaxCriteria]int64

// Placing says whether a team on a leaderboard has a rank, or else why not. Rows follow in this order.
type Placing uint8

const (
	Ranked      Placing = iota
	OverTime            // the team was later than rules.Clock.LateMax
	NotFinished         // see rules.Hunt.FinishRequired
	GuestPlacing
)

// String returns the status in the API, which is empty for a team with a rank.
func (p Placing) String() string { return nameOf(p, "", "over_time", "not_finished", "guest") }

// Placing returns the key's first element, which says whether the team has a rank, or else why not.
func (k RankKey) Placing() Placing { return Placing(k[0]) }

// Rank returns the rank of a team with this key, given the number of teams whose keys are strictly better. It returns 0
// for a team without a rank, such as a guest.
func (k RankKey) Rank(better int) int {
	if k.Placing() != Ranked {
		return 0
	}
	return better + 1
}

// Less reports whether k ranks strictly before o.
func (k RankKey) Less(o RankKey) bool { return slices.Compare(k[:], o[:]) < 0 }

// Place is a position on a leaderboard. Rows are ordered by key, then by team id.
type Place struct {
	Key  RankKey    `cbor:"1,keyasint,omitzero"`
	Team fsm.TeamID `cbor:"2,keyasint,omitempty"`
}

// Less reports whether p is listed before o.
func (p Place) Less(o Place) bool {
	for i := range p.Key {
		if p.Key[i] != o.Key[i] {
			return p.Key[i] < o.Key[i]
		}
	}
	return p.Team < o.Team
}

// Compare is Less as a three-way comparison.
func (p Place) Compare(o Place) int {
	if p.Key != o.Key {
		return slices.Compare(p.Key[:], o.Key[:])
	}
	return cmp.Compare(p.Team, o.Team)
}

// Row is one team on a leaderboard.
type Row struct {
	Place      `cbor:"1,keyasint,omitzero"`
	Name       string        `cbor:"2,keyasint,omitempty"`
	Division   string        `cbor:"3,keyasint,omitempty"`
	Score      int64         `cbor:"4,keyasint,omitempty"`
	Solves     uint32        `cbor:"5,keyasint,omitempty"`
	FinishedAt fsm.Time      `cbor:"6,keyasint,omitempty"`
	LastSolve  fsm.Time      `cbor:"7,keyasint,omitempty"`
	Elapsed    time.Duration `cbor:"8,keyasint,omitempty"` // valid if FinishedAt is set
	Unlisted   bool          `cbor:"9,keyasint,omitempty"` // no solve and no score; not set by GetBoard
	Times      `cbor:"10,keyasint,omitempty"`

	ClaimedSolves uint32 `cbor:"11,keyasint,omitempty"` // see Team
	ZeroMarks     uint32 `cbor:"12,keyasint,omitempty"` // the Solves for which a judge has given no points

	Categories rules.CategorySet `cbor:"120,keyasint,omitempty"` // see Team
}

// Times are the times of a team that the ranking compares, other than its finish. A time is 0 unless the hunt ranks by
// it.
type Times struct {
	ToLastScore time.Duration `cbor:"1,keyasint,omitempty"`
	ToLastSolve time.Duration `cbor:"2,keyasint,omitempty"`
	SolveTime   time.Duration `cbor:"3,keyasint,omitempty"`
	// RanksSolveTime distinguishes a SolveTime of 0 from a SolveTime that is not set.
	RanksSolveTime bool `cbor:"4,keyasint,omitempty"`
	// HasReleaseTime does the same for ReleaseTime.
	HasReleaseTime bool          `cbor:"121,keyasint,omitempty"`
	ReleaseTime    time.Duration `cbor:"120,keyasint,omitempty"`

	// Penalty is the team's time penalty, which is negative for a credit. It is 0 unless the hunt counts it in all
	// times. The ranking then adds it to Row.FinishedAt too.
	Penalty time.Duration `cbor:"150,keyasint,omitempty"`
}

// Shown returns ToLastScore or ToLastSolve for display. It returns 0 for imported play that precedes the team's start,
// whose time only orders the teams. A time that a credit has made negative is shown.
func (t *Times) Shown(sinceStart time.Duration) time.Duration {
	if sinceStart < min(t.Penalty, 0) {
		return 0
	}
	return sinceStart
}

// Page is one partition's share of a leaderboard page.
//
// To merge the pages that all partitions returned for one cursor, sort their rows
// by Place and keep the first limit. Row i is then at position sum(Before)+i, and
// its rank is one more than the position of the first row with the same key. Rows
// with the cursor's key have rank sum(Better)+1.
type Page struct {
	Rows   []Row `cbor:"1,keyasint,omitempty"`
	Before int   `cbor:"2,keyasint,omitempty"` // rows at or before the cursor
	Better int   `cbor:"3,keyasint,omitempty"` // rows whose key is strictly better than the cursor's
	Total  int   `cbor:"4,keyasint,omitempty"` // all rows
	// AsOf is the time of the partition's latest ranked solve, charge or correction; zero before the first.
	AsOf fsm.Time `cbor:"5,keyasint,omitempty"`
	// Version is that of the rules that define the keys; zero if the hunt is not installed.
	Version uint64 `cbor:"6,keyasint,omitempty"`
	// Divisions names the divisions of the partition's teams that have a row, listed or not: the first MaxDivisions in
	// sorted order.
	Divisions []string `cbor:"7,keyasint,omitempty"`
	// Sizes has all divisions of the teams that GetBoard.Count selects, sorted by name.
	Sizes []DivisionSize `cbor:"8,keyasint,omitempty"`
}

// MaxDivisions limits the names in Page.Divisions.
const MaxDivisions = rules.MaxDivisions

// FirstDivisions sorts names in place, and returns the first MaxDivisions distinct names.
func FirstDivisions(names []string) []string {
	slices.Sort(names)
	names = slices.Compact(names)
	return names[:min(len(names), MaxDivisions)]
}

// Valuation holds what a partition cannot derive from its own teams: the values of dynamic
// clues and the winners of bonuses, which depend on the solves in all partitions, and the
// freeze. It is an argument of queries and is never stored, so Apply does no work for it.
type Valuation struct {
	// Cutoff, unless it is 0, hides from leaderboards, ranks and counts what teams did at or
	// after that time. Corrections count whenever they were made.
	Cutoff fsm.Time    `cbor:"1,keyasint,omitempty"`
	Clues  []ClueValue `cbor:"2,keyasint,omitempty"` // any other clue is worth its points

	// NextBonuses has, as its Value, the bonus that the next solve of a clue earns. Only a Trial uses it.
	NextBonuses []ClueValue `cbor:"3,keyasint,omitempty"`
}

// ClueValue is what a ranked solve of a clue is worth.
type ClueValue struct {
	ID      fsm.ClueID `cbor:"1,keyasint,omitempty"`
	Value   int64      `cbor:"2,keyasint,omitempty"`
	Bonuses []Bonus    `cbor:"3,keyasint,omitempty"` // in addition to Value
}

// Bonus is the reward of one of a clue's first solves.
type Bonus struct {
	Team   fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Points int64      `cbor:"2,keyasint,omitempty"`
}

// ClueSolves are the ranked solves of one clue by competing teams.
type ClueSolves struct {
	ID    fsm.ClueID   `cbor:"1,keyasint,omitempty"`
	Count int          `cbor:"2,keyasint,omitempty"`
	First []FirstSolve `cbor:"3,keyasint,omitempty"` // the solves that may earn a bonus, in order
}

// FirstSolve is one of the earliest ranked solves of a clue.
type FirstSolve struct {
	At   fsm.Time   `cbor:"1,keyasint,omitempty"`
	Team fsm.TeamID `cbor:"2,keyasint,omitempty"`
}

// Compare orders solves by time, then by team id.
func (f FirstSolve) Compare(o FirstSolve) int {
	if f.At != o.At {
		return cmp.Compare(f.At, o.At)
	}
	return cmp.Compare(f.Team, o.Team)
}

// Stats are a hunt's counts in one partition. Except for Registered, they exclude
// test, guest, hidden and disqualified teams.
type Stats struct {
	Registered  int           `cbor:"1,keyasint,omitempty"`
	Teams       int           `cbor:"2,keyasint,omitempty"`
	Submissions [Verdicts]int `cbor:"3,keyasint,omitzero"`
	// Clues are in the hunt's order, followed by removed clues that have counts.
	Clues []ClueStats `cbor:"4,keyasint,omitempty"`
}

// ClueStats are the counts of one clue.
type ClueStats struct {
	ID         fsm.ClueID `cbor:"1,keyasint,omitempty"`
	Solved     int        `cbor:"2,keyasint,omitempty"` // unranked solves too
	Ranked     int        `cbor:"3,keyasint,omitempty"`
	Attempts   int        `cbor:"4,keyasint,omitempty"`
	FirstSolve fsm.Time   `cbor:"5,keyasint,omitempty"` // of the earliest ranked solve
	FirstTeam  fsm.TeamID `cbor:"6,keyasint,omitempty"` // of that solve, or empty; the smaller id wins a tie
}

// BoardScan is one step of a scan over a partition's teams.
type BoardScan struct {
	Page `cbor:"1,keyasint,omitempty"` // Total counts its rows; AsOf and Divisions may cover only its teams
	Next fsm.TeamID                    `cbor:"2,keyasint,omitempty"` // where to continue; empty at the end
}

// GetBoard returns a page of the listed teams, which are the teams with a ranked solve or a score. With Unlisted, it
// returns a second page with the other teams that have a row.
type GetBoard struct {
	Division string `cbor:"1,keyasint,omitempty"` // empty for the overall leaderboard
	After    *Place `cbor:"2,keyasint,omitempty"` // nil for the top
	Limit    int    `cbor:"3,keyasint,omitempty"`
	Unlisted bool   `cbor:"4,keyasint,omitempty"`

	Count DivisionCount `cbor:"5,keyasint,omitempty"` // sets Sizes of the first page
}

// DivisionCount selects the teams that Page.Sizes counts. The zero value counts none.
type DivisionCount uint8

const (
	// CountRows counts the teams that have a row, listed or not. It visits every division.
	CountRows DivisionCount = iota + 1
	// CountTeams counts all teams, and visits each.
	CountTeams
)

// DivisionSize is a number of teams in a division.
type DivisionSize struct {
	Name  string `cbor:"1,keyasint,omitempty"`
	Teams int    `cbor:"2,keyasint,omitempty"`
}

func (GetBoard) Number() Number[[]Page] { return 11 }
func (q GetBoard) InRange() bool        { return validLimit(q.Limit) }

// ScanBoard returns the rows of the Limit teams whose ids follow After, in the order of their ids.
type ScanBoard struct {
	Unlisted bool       `cbor:"1,keyasint,omitempty"` // includes the teams that have neither a solve nor a score
	After    fsm.TeamID `cbor:"2,keyasint,omitempty"`
	Limit    int        `cbor:"3,keyasint,omitempty"`
}

func (ScanBoard) Number() Number[BoardScan] { return 12 }
func (q ScanBoard) InRange() bool           { return validLimit(q.Limit) }

// CountBetter counts the listed teams whose key is strictly better than that of Place. The sum over all partitions
// gives a team's rank. It excludes the place's own team, whose key may have improved since it was read.
type CountBetter struct {
	Place Place `cbor:"1,keyasint,omitzero"`
}

func (CountBetter) Number() Number[int] { return 13 }

// ListSolves returns the count and the first solves of each clue that has solves in the partition. A Valuation is
// computed from the results of all partitions. It takes time linear in the clues or, with a Cutoff other than 0, in the
// solves.
type ListSolves struct {
	Cutoff fsm.Time `cbor:"1,keyasint,omitempty"`
}

func (ListSolves) Number() Number[[]ClueSolves] { return 14 }

// GetStats returns a hunt's statistics.
type GetStats struct{}

func (GetStats) Number() Number[Stats] { return 15 }

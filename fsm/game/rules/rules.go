// Package rules holds the part of a hunt's document that partitions need, and the limits of the game.
// Nothing here depends on a team; package game applies the rules to teams.
package rules

import (
	"iter"
	"slices"
	"time"

	"cairn/fsm"
)

// Hunt is the part of a hunt's document that partitions need. It contains no
// prompts and no answers.
type Hunt struct {
	HuntSettings

	State        State       `cbor:"1,keyasint,omitempty"`
	Registration bool        `cbor:"5,keyasint,omitempty"` // teams may register themselves
	Ranking      []Criterion `cbor:"6,keyasint,omitempty"`
	Clock        Clock       `cbor:"8,keyasint,omitempty"`
	// Pauses come from the catalog, so they are the same in every partition.
	Pauses       fsm.Pauses    `cbor:"9,keyasint,omitempty"`
	Rewind       fsm.Rewind    `cbor:"10,keyasint,omitempty"` // also from the catalog
	Retain       time.Duration `cbor:"11,keyasint,omitempty"` // how long personal data is kept; 0 means forever
	Routes       []Route       `cbor:"12,keyasint,omitempty"`
	Clues        []Clue        `cbor:"13,keyasint,omitempty"`
	CodeCooldown Cooldown      `cbor:"14,keyasint,omitempty"` // of codes that belong to no unlocked clue
	// Budget is the bytes that all partitions together may use; 0 means unlimited.
	Budget int64 `cbor:"15,keyasint,omitempty"`
	// StartKeys is the number of keys that each team begins with.
	StartKeys uint32 `cbor:"95,keyasint,omitempty"`
	// Visitors admits teams without a name, which are deleted when they are idle.
	Visitors bool `cbor:"50,keyasint,omitempty"`
	// OfflineAll means that phones hold every clue, answer and hint.
	OfflineAll bool `cbor:"61,keyasint,omitempty"`

	// Opened is when the hunt was created or last left draft without play. It comes from the catalog.
	Opened fsm.Time `cbor:"16,keyasint,omitempty"`
	// FinishRequired means that a team that has not finished has no rank, once play has ended.
	FinishRequired bool         `cbor:"17,keyasint,omitempty"`
	Divisions      []Division   `cbor:"19,keyasint,omitempty"` // empty if a team's division may be any text
	Revoked        []fsm.ClueID `cbor:"20,keyasint,omitempty"` // removed clues whose solves and charges do not count

	// Deleted are the clues that no team can play any longer. Past play on them counts as before, unless they are
	// Revoked. They have no unlock condition and no round.
	Deleted []Clue `cbor:"21,keyasint,omitempty"`

	// Categories are the sorted ids of the categories that teams can be in.
	Categories []string `cbor:"120,keyasint,omitempty"`

	Prizes []Prize `cbor:"80,keyasint,omitempty"`
	// Recovered is the version that the hunt got at its last restore or recovery, after which the ledgers of its prizes
	// must be reconciled. It comes from the catalog; see catalog.Hunt.
	Recovered uint64 `cbor:"81,keyasint,omitempty"`

	// These two come from the fields of the same names in catalog.Hunt. Returned is 0 if overdue data gets no grace.
	Returned fsm.Time `cbor:"170,keyasint,omitempty" level:"7"`
	Closed   fsm.Time `cbor:"171,keyasint,omitempty" level:"7"`
}

// Division is a declared group of teams.
type Division struct {
	ID     string        `cbor:"1,keyasint,omitempty"`
	Rounds []string      `cbor:"2,keyasint,omitempty"` // sorted; its teams play only these rounds. Empty for all
	Limit  time.Duration `cbor:"3,keyasint,omitempty"` // replaces Clock.Limit unless it is 0
}

// HasRound reports whether the division's teams have the clues of a round. A division that lists no rounds has all
// rounds, and every division has the clues that are in no round, for which round is empty.
func (d *Division) HasRound(round string) bool {
	_, listed := slices.BinarySearch(d.Rounds, round)
	return listed || round == "" || len(d.Rounds) == 0
}

func (r *Hunt) validDivisions() bool {
	return len(r.Divisions) <= MaxDivisions && !slices.ContainsFunc(r.Divisions, func(d Division) bool {
		return !fsm.ValidID(d.ID) || !validDurations(d.Limit) || len(d.Rounds) > MaxRounds || !slices.IsSorted(d.Rounds)
	})
}

// AllClues yields the clues, and then the deleted clues.
func (r *Hunt) AllClues() iter.Seq[*Clue] {
	return func(yield func(*Clue) bool) {
		for _, list := range [][]Clue{r.Clues, r.Deleted} {
			for i := range list {
				if !yield(&list[i]) {
					return
				}
			}
		}
	}
}

// anyClue reports whether a clue or a deleted clue has a property.
func (r *Hunt) anyClue(has func(Clue) bool) bool {
	return slices.ContainsFunc(r.Clues, has) || slices.ContainsFunc(r.Deleted, has)
}

// Ranks reports whether the ranking has a criterion.
func (r *Hunt) Ranks(by Criterion) bool { return slices.Contains(r.Ranking, by) }

// RanksPenalties reports whether some criterion of the ranking includes the teams' time penalties.
func (r *Hunt) RanksPenalties() bool {
	isTime := func(by Criterion) bool { return by != ByPoints && by != BySolves }
	if r.PenaltiesInAllTimes {
		return slices.ContainsFunc(r.Ranking, isTime)
	}
	return r.Ranks(ByElapsed) || r.Ranks(BySolveTime)
}

// HasTimeDecay reports whether the points of some clue fall with time.
func (r *Hunt) HasTimeDecay() bool {
	return r.anyClue(func(c Clue) bool { return c.TimeDecay != nil })
}

// UsesKeys reports whether teams get or spend keys.
func (r *Hunt) UsesKeys() bool {
	return r.StartKeys > 0 || slices.ContainsFunc(r.Clues, func(c Clue) bool { return c.KeyCost+c.GivesKeys > 0 })
}

// validRoutes reports whether the routes are within their limits and have distinct rounds.
func (r *Hunt) validRoutes() bool {
	size := map[string]int{}
	for i := range r.Clues {
		size[r.Clues[i].Round]++
	}
	seen := map[string]bool{}
	for _, route := range r.Routes {
		if !route.Valid() || seen[route.Round] || size[route.Round] > MaxStops {
			return false
		}
		seen[route.Round] = true
	}
	return len(r.Routes) <= MaxRoutes
}

// Validate returns an Invalid error if the rules exceed a limit or are
// inconsistent. It does not detect cycles among unlock conditions.
func (r *Hunt) Validate() error {
	switch {
	case r.State > Closed:
		return fsm.Errorf(fsm.Invalid, "unknown state %d", r.State)
	case len(r.Clues) > MaxClues:
		return fsm.Errorf(fsm.Invalid, "%d clues exceed the limit of %d", len(r.Clues), MaxClues)
	case len(r.Ranking) > MaxCriteria:
		return fsm.Errorf(fsm.Invalid, "%d ranking criteria exceed the limit of %d", len(r.Ranking), MaxCriteria)
	case r.FinishClue != "" && !fsm.ValidID(string(r.FinishClue)):
		return fsm.Errorf(fsm.Invalid, "finish_clue is not a valid id")
	case r.Retain < 0 || r.Retain > MaxRetain:
		return fsm.Errorf(fsm.Invalid, "the retention period is out of range")
	case r.StartKeys > MaxKeys:
		return fsm.Errorf(fsm.Invalid, "teams start with more than %d keys", MaxKeys)
	case !r.validRoutes():
		return fsm.Errorf(fsm.Invalid, "a route is repeated or out of range")
	case !r.Clock.valid() || !r.Pauses.Valid():
		return fsm.Errorf(fsm.Invalid, "the clock or the pauses are out of range")
	case !r.validDivisions():
		return fsm.Errorf(fsm.Invalid, "a division is out of range")
	case !r.validCategories():
		return fsm.Errorf(fsm.Invalid, "a category is out of range")
	case !validDurations(r.TimePrecision) || max(len(r.Revoked), len(r.Deleted)) > MaxClues:
		return fsm.Errorf(fsm.Invalid, "the precision or the number of deleted clues is out of range")
	case !validDurations(r.ReleaseGrace):
		return fsm.Errorf(fsm.Invalid, "release_grace is out of range")
	case !r.validPrizes():
		return fsm.Errorf(fsm.Invalid, "a prize is repeated or out of range")
	case !r.Rewind.Valid():
		return fsm.Errorf(fsm.Invalid, "the rewind is out of range")
	case r.CodeCooldown.validate() != nil:
		return fsm.Errorf(fsm.Invalid, "the cooldown of unknown codes is out of range")
	}

	for i, c := range r.Ranking {
		if c >= criterionEnd || slices.Contains(r.Ranking[:i], c) {
			return fsm.Errorf(fsm.Invalid, "ranking criterion %d is unknown or repeated", i+1)
		}
	}

	seen := make(map[fsm.ClueID]bool, len(r.Clues))
	conds := NewCondValidator(len(r.Clues), MaxConds+len(r.Deleted))
	for c := range r.AllClues() {
		switch {
		case !fsm.ValidID(string(c.ID)):
			return fsm.Errorf(fsm.Invalid, "clue %d has no valid id", len(seen)+1)
		case seen[c.ID]:
			return fsm.Errorf(fsm.Invalid, "duplicate clue %s", c.ID)
		}
		seen[c.ID] = true
		if err := c.validate(conds); err != nil {
			return fsm.Errorf(fsm.Invalid, "clue %s: %s", c.ID, err)
		}
	}
	return nil
}

// Ended reports whether the hunt's scheduled end has passed.
func (r *Hunt) Ended(at fsm.Time) bool { return r.EndsAt != 0 && at >= r.EndsAt }

// Over reports whether the hunt accepts no more play at the given time: it is closed, or its scheduled end has passed
// and it allows no unranked play afterwards.
func (r *Hunt) Over(at fsm.Time) bool {
	stoppedAtEnd := r.Ended(at) && !r.UnrankedAfterEnd
	return r.State == Closed || stoppedAtEnd
}

// State is the organizer's switch for a hunt.
type State uint8

const (
	Open State = iota // the schedule decides
	Draft
	Paused
	Closed
)

// Criterion is one element of a hunt's ranking. For a criterion that is a time, earlier is better, and teams without
// such a time come last. With PenaltiesInAllTimes, every such time includes the team's time penalties.
type Criterion uint8

const (
	ByPoints Criterion = iota
	BySolves
	ByFinish
	ByLastSolve // measured from the team's start
	ByLastScore // likewise, of the team's last solve that earned points
	ByElapsed   // from the team's start to its finish, plus its time penalties
	BySolveTime // the sum of the times from the team's start to each solve, plus its time penalties
	// ByReleaseTime is the sum of the times from the unlock of each solved clue to its solve.
	ByReleaseTime

	criterionEnd
)

// MaxCriteria limits the length of a ranking. It is the length of the rank keys that nodes exchange, so it
// must not grow with a new criterion.
const MaxCriteria = 6

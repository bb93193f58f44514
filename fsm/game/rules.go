package game

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"cairn/fsm"
)

// Limits of a hunt's rules.
const (
	MaxClues  = 2_000
	MaxPoints = 1_000_000 // of one clue

	MaxBonuses = 100 // of one clue

	// MaxDuration limits a wait or a time penalty.
	MaxDuration = 30 * 24 * time.Hour
)

// Rules is the part of a hunt's document that partitions need. It contains no
// prompts and no answers.
type Rules struct {
	State        State
	Starts, Ends fsm.Time // zero means unbounded
	Unranked     bool     // after Ends, submissions are recorded without points instead of being rejected
	Registration bool     // teams may register themselves
	Ranking      []Criterion
	Finish       fsm.ClueID // empty if the hunt has no finish clue
	Clock        ClockRule
	Pauses       fsm.Pauses    // from the catalog, so they are the same in every partition
	Rewind       fsm.Rewind    // likewise
	Retain       time.Duration // how long personal data is kept; 0 means forever
	Routes       []RouteRule
	Clues        []ClueRule
	CodeCooldown Cooldown // of codes that belong to no unlocked clue
	Budget       int64    // bytes that all partitions together may use; 0 means unlimited
}

// ClueRule holds the rules of one clue.
type ClueRule struct {
	ID       fsm.ClueID
	Round    string // empty if the clue is in no round
	Points   int64
	Limit    uint32 // of incorrect answers; 0 means unlimited
	Unlock   Cond   // includes the round's condition
	Cooldown Cooldown
	Hints    []HintRule
	Parts    PartsRule
	Closes   fsm.Time  // zero if the clue never closes
	Skip     *SkipRule // nil if the clue cannot be skipped

	// Dynamic values and bonuses are applied on reading; see Valuation.
	MaxDecay int64  // Points minus the lowest value, which solves keep if the clue is removed
	Bonuses  uint32 // the number of first solves that earn one
}

func (r *Rules) code(c *codec) {
	unsigned(c, &r.State)
	signed(c, &r.Starts)
	signed(c, &r.Ends)
	boolean(c, &r.Unranked)
	boolean(c, &r.Registration)
	list(c, &r.Ranking, MaxCriteria, unsigned)
	text(c, &r.Finish)
	r.Clock.code(c)
	signed(c, &r.Retain)
	list(c, (*[]fsm.Pause)(&r.Pauses), fsm.MaxPauses, codePause)
	codeRewind(c, &r.Rewind)
	values(c, &r.Routes, MaxRoutes)
	conds := 0
	list(c, &r.Clues, MaxClues, func(c *codec, clue *ClueRule) {
		text(c, &clue.ID)
		text(c, &clue.Round)
		signed(c, &clue.Points)
		unsigned(c, &clue.Limit)
		clue.Unlock.code(c, MaxDepth, &conds)
		clue.Cooldown.code(c)
		values(c, &clue.Hints, MaxHints)
		clue.Parts.code(c)
		signed(c, &clue.Closes)
		optional(c, &clue.Skip, func(c *codec, skip *SkipRule) { skip.code(c) })
		signed(c, &clue.MaxDecay)
		unsigned(c, &clue.Bonuses)
	})
	r.CodeCooldown.code(c)
	signed(c, &r.Budget)
}

// Validate returns an Invalid error if the rules exceed a limit or are
// inconsistent. It does not detect cycles among unlock conditions.
func (r *Rules) Validate() error {
	switch {
	case r.State > Closed:
		return fsm.Errorf(fsm.Invalid, "unknown state %d", r.State)
	case len(r.Clues) > MaxClues:
		return fsm.Errorf(fsm.Invalid, "%d clues exceed the limit of %d", len(r.Clues), MaxClues)
	case len(r.Ranking) > MaxCriteria:
		return fsm.Errorf(fsm.Invalid, "%d ranking criteria exceed the limit of %d", len(r.Ranking), MaxCriteria)
	case r.Finish != "" && !fsm.ValidID(string(r.Finish)):
		return fsm.Errorf(fsm.Invalid, "finish_clue is not a valid id")
	case r.Retain < 0 || r.Retain > MaxRetain:
		return fsm.Errorf(fsm.Invalid, "the retention period is out of range")
	case !r.validRoutes():
		return fsm.Errorf(fsm.Invalid, "a route is repeated or out of range")
	case !r.Clock.valid() || !r.Pauses.Valid():
		return fsm.Errorf(fsm.Invalid, "the clock or the pauses are out of range")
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
	conds := condValidator{clues: len(r.Clues), anchors: map[uint16]bool{}}
	for i := range r.Clues {
		c := &r.Clues[i]
		switch {
		case !fsm.ValidID(string(c.ID)):
			return fsm.Errorf(fsm.Invalid, "clue %d has no valid id", i+1)
		case seen[c.ID]:
			return fsm.Errorf(fsm.Invalid, "duplicate clue %s", c.ID)
		}
		seen[c.ID] = true
		if err := c.validate(&conds); err != nil {
			return fsm.Errorf(fsm.Invalid, "clue %s: %s", c.ID, err)
		}
	}
	return nil
}

func (c *ClueRule) validate(conds *condValidator) error {
	switch {
	case c.Round != "" && !fsm.ValidID(c.Round):
		return fmt.Errorf("round is not a valid id")
	case c.Skip != nil && !c.Skip.valid():
		return fmt.Errorf("the cost, penalty or after of the skip is out of range")
	case c.Points < 0 || c.Points > MaxPoints:
		return fmt.Errorf("points are outside 0..%d", MaxPoints)
	case c.MaxDecay < 0 || c.MaxDecay > c.Points || c.Bonuses > MaxBonuses:
		return fmt.Errorf("the decay or the number of bonuses is out of range")
	}
	return cmp.Or(conds.validate(&c.Unlock, MaxDepth), c.Cooldown.validate(), validateHints(c.Hints),
		c.Parts.validate())
}

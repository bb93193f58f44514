package rules

import (
	"slices"
	"time"

	"cairn/fsm"
)

// Limits of a hunt's rules.
const (
	MaxClues  = 2_000
	MaxPoints = 1_000_000 // of one clue

	MaxBonuses = 1_000 // of one clue

	MaxKeys = 10_000 // at the start, of one clue, or of one adjustment

	MaxDivisions = 100
	MaxRounds    = 500

	// MaxDuration limits a wait or a time penalty.
	MaxDuration = 30 * 24 * time.Hour
)

func validDurations(list ...time.Duration) bool {
	return slices.Min(list) >= 0 && slices.Max(list) <= MaxDuration
}

func validPrice(cost int64, penalty time.Duration) bool {
	return cost >= 0 && cost <= MaxPoints && validDurations(penalty)
}

// MaxClueIDs limits the distinct clue ids in all versions of one incarnation.
const MaxClueIDs = 1 << 16

// MaxRetain is the longest Hunt.Retain.
const MaxRetain = 3650 * 24 * time.Hour

// MaxName limits the bytes of a team's name, its division and a player's name.
const MaxName = 800

// MaxMeta limits the bytes of a team's metadata.
const MaxMeta = 4 << 10

// Size limits in bytes.
const (
	MaxAnswer = 4_000 // of a raw answer
	MaxReply  = 2_000 // of the reply to a correct answer or a nudge
)

// Limits of guesses and of clues that need several answers.
const (
	MaxMediaID = 64  // bytes
	MaxParts   = 100 // of one clue
	MaxTargets = 256 // clues that one code can solve
)

// Limits on what a team's players can store. They leave room in the journal for
// changes by organizers.
const (
	MaxSubmissions = 10_000  // submissions of one team
	MaxHistory     = 8 << 20 // bytes

	// A self-registered team may store OpenQuota bytes, plus SolveQuota for each
	// ranked solve; a typical submission takes 100. Together with the hunt's
	// max_teams, this bounds the memory that anonymous clients can consume.
	OpenQuota  = 48 << 10
	SolveQuota = 8 << 10
)

// MaxMessage limits the bytes of a question, and of the text of a decision.
const MaxMessage = 4_000

// MaxTime is the end of the year 9999. It keeps sums of imported times far from overflow.
const MaxTime fsm.Time = 253_402_300_799_999_999

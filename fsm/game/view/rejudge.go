package view

import (
	"math"

	"cairn/fsm"
)

// ScanGuesses returns a page of the teams' recorded guesses, in the order of the teams' ids. The caller matches them
// with the hunt's current answers, as for a rejudge after an answer was corrected.
type ScanGuesses struct {
	Purpose ScanPurpose `cbor:"1,keyasint,omitempty"`
	// Clue, if it is set, selects only this clue's guesses and the codes that were sent without a clue.
	Clue    fsm.ClueID `cbor:"2,keyasint,omitempty"`
	Team    fsm.TeamID `cbor:"3,keyasint,omitempty"` // the first team
	After   uint32     `cbor:"4,keyasint,omitempty"` // records of that team to skip; see WholeTeam
	Until   fsm.TeamID `cbor:"5,keyasint,omitempty"` // the last team; empty for all
	Version uint64     `cbor:"6,keyasint,omitempty"` // of the hunt; the partition must have it, except for ScanWrong

	// Accepted makes ScanWrong include the accepted guesses.
	Accepted bool `cbor:"260,keyasint,omitempty"`

	// Arrivals adds the codes without a clue that counted only as an arrival. After an edit they may solve a clue.
	Arrivals bool `cbor:"180,keyasint,omitempty"`
}

func (ScanGuesses) Number() Number[GuessPage] { return 22 }
func (q ScanGuesses) InRange() bool           { return q.Purpose <= ScanWrong }

// ScanPurpose selects the guesses of a scan. Photos are never included: staff judge them.
type ScanPurpose uint8

const (
	ScanAll   ScanPurpose = iota
	ScanGains             // omits the guesses that were made after their clue was solved
	ScanWrong             // only the typed guesses that named a clue and are not accepted
)

// WholeTeam as ScanGuesses.After starts with the team that follows ScanGuesses.Team.
const WholeTeam = math.MaxUint32

// GuessPage is the response to ScanGuesses.
type GuessPage struct {
	Teams []TeamGuesses `cbor:"1,keyasint,omitempty"` // including those without guesses
	More  bool          `cbor:"2,keyasint,omitempty"` // the scan continues after the Mark of the last team
}

// TeamGuesses are consecutive guesses of a team, oldest first.
type TeamGuesses struct {
	Team    fsm.TeamID      `cbor:"1,keyasint,omitempty"`
	Guesses []RecordedGuess `cbor:"2,keyasint,omitempty"`
	Mark    Mark            `cbor:"3,keyasint,omitempty"`

	Uncounted bool `cbor:"240,keyasint,omitempty"` // for ScanWrong: the team does not count for statistics
}

// Mark identifies the last record of a journal that a scan has read. A reset makes the journal start again, so the
// position alone could name another record. The record's time rules that out.
type Mark struct {
	Seq uint32   `cbor:"1,keyasint,omitempty"` // from 1
	At  fsm.Time `cbor:"2,keyasint,omitempty"`
}

// RecordedGuess is the input of matching a submission again.
type RecordedGuess struct {
	Seq      uint32     `cbor:"1,keyasint,omitempty"` // position in the journal, from 1
	Clue     fsm.ClueID `cbor:"2,keyasint,omitempty"` // empty for a code that was sent without a clue
	Answer   string     `cbor:"3,keyasint,omitempty"`
	Position Position   `cbor:"4,keyasint,omitempty"`
	// AcceptedFor lists the clues that the guess has solved, or has found a part of. It omits the clues that were
	// removed from the hunt, because a rejudge leaves their solves as they are.
	AcceptedFor []fsm.ClueID `cbor:"5,keyasint,omitempty"`
	// Free marks an answer that was sent from the wrong location. Such an answer used no attempt and cost nothing,
	// although the clue limits attempts or charges for them.
	Free bool `cbor:"6,keyasint,omitempty"`
	// At is set only for ScanWrong.
	At fsm.Time `cbor:"7,keyasint,omitempty"`
}

// ClueChange is the effect of a Rejudge.
type ClueChange struct {
	Changed bool       `cbor:"1,keyasint,omitempty"` // otherwise the other fields are zero
	Team    fsm.TeamID `cbor:"2,keyasint,omitempty"`
	Name    string     `cbor:"3,keyasint,omitempty"`
	Clue    fsm.ClueID `cbor:"4,keyasint,omitempty"`
	Before  Completion `cbor:"5,keyasint,omitempty"`
	After   Completion `cbor:"6,keyasint,omitempty"`
	// At is the time of the solve, or else of the latest part; zero if the team has no solve and no part.
	At     fsm.Time `cbor:"7,keyasint,omitempty"`
	Answer string   `cbor:"8,keyasint,omitempty"` // of the guess at that time, abbreviated
	// Points is the change of the score, without dynamic values, bonuses and the late penalty.
	Points int64 `cbor:"9,keyasint,omitempty"`
	// WrongAnswer is an accepted answer that no longer matches, abbreviated. The node that has matched it sets it.
	WrongAnswer string `cbor:"-"`
}

// Completion is how far a team has come with a clue. Values are stored: append only.
type Completion uint8

const (
	CompletionNone    Completion = iota
	CompletionPartial            // the team has some of the parts that the clue needs
	CompletionSolved
)

// String returns the state's name in the API.
func (s Completion) String() string { return nameOf(s, "unsolved", "partial", "solved") }

// Span is the result of GetSpan.
type Span struct {
	Until fsm.TeamID `cbor:"1,keyasint,omitempty"` // empty if the scan reaches the end first
	Total int        `cbor:"2,keyasint,omitempty"` // all teams of the partition
}

// GetSpan finds the end of one step of a rejudge. It returns the team at which a scan that starts behind After has read
// the given number of teams or of records, whichever comes first.
type GetSpan struct {
	After   fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Teams   int        `cbor:"2,keyasint,omitempty"`
	Records int        `cbor:"3,keyasint,omitempty"`
}

func (GetSpan) Number() Number[Span] { return 21 }

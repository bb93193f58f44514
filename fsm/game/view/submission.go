package view

import (
	"cmp"

	"cairn/fsm"
)

// Submission is a recorded answer.
type Submission struct {
	Number   uint32       `cbor:"1,keyasint,omitempty"` // position among the team's submissions, from 1
	Key      string       `cbor:"2,keyasint,omitempty"`
	Verdict  Verdict      `cbor:"3,keyasint,omitempty"`
	Clue     fsm.ClueID   `cbor:"4,keyasint,omitempty"` // empty for a code that belongs to no unlocked clue
	At       fsm.Time     `cbor:"5,keyasint,omitempty"`
	Version  uint64       `cbor:"6,keyasint,omitempty"`  // of the rules that it was judged by
	Points   int64        `cbor:"7,keyasint,omitempty"`  // awarded, or charged if negative
	Score    int64        `cbor:"8,keyasint,omitempty"`  // of the team afterwards
	Solves   uint32       `cbor:"9,keyasint,omitempty"`  // ranked solves of the team afterwards
	Attempts uint32       `cbor:"10,keyasint,omitempty"` // spent on the clue afterwards
	Limit    uint32       `cbor:"11,keyasint,omitempty"` // of Attempts; 0 means unlimited
	Reply    string       `cbor:"12,keyasint,omitempty"`
	Unlocked []fsm.ClueID `cbor:"13,keyasint,omitempty"` // by its solve, in the hunt's order
	Ranked   bool         `cbor:"14,keyasint,omitempty"`
	Replayed bool         `cbor:"15,keyasint,omitempty"` // this is the response to a retry
	Answer   string       `cbor:"16,keyasint,omitempty"`
	Player   string       `cbor:"17,keyasint,omitempty"`

	// NextAttemptAt is the end of the cooldown that the guess started; zero if it started no cooldown.
	NextAttemptAt fsm.Time `cbor:"18,keyasint,omitempty"`
	ClaimedAt     fsm.Time `cbor:"19,keyasint,omitempty"` // when the client says that the guess was made

	Position Position `cbor:"20,keyasint,omitempty"`
	Media    string   `cbor:"21,keyasint,omitempty"`
	Distance uint64   `cbor:"22,keyasint,omitempty"` // see Submit.Distance
	Found    uint32   `cbor:"23,keyasint,omitempty"` // parts of the clue afterwards; zero if the clue has no parts
	Needed   uint32   `cbor:"24,keyasint,omitempty"` // likewise
	InGrace  bool     `cbor:"25,keyasint,omitempty"` // it was received after a deadline, and met it by ClaimedAt
	PlayedAt fsm.Time `cbor:"26,keyasint,omitempty"` // the played time, if it is also the counted time

	Prizes []TeamPrize `cbor:"80,keyasint,omitempty"` // of a solved clue, as they are now; only in a command's result

	// Saved means that the verdict is withheld, and VerdictPending stands in for it; see WithoutVerdict.
	Saved bool `cbor:"160,keyasint,omitempty"`

	// Accepted and Revoked are those of FeedRow. Only ListSubmissions sets them.
	Accepted bool `cbor:"190,keyasint,omitempty"`
	Revoked  bool `cbor:"191,keyasint,omitempty"`

	// Delta is the guess's partition.Change.Delta, so that the phone that has guessed can get its changes along with
	// the verdict. It is only in a command's result, and not in that of a retry.
	Delta string `cbor:"-"`
}

// The replies to a team's first near miss at a clue, whose verdict is VerdictNudge. They are stored, so they must not
// change.
const (
	TypoReply       = "Almost: check the spelling"
	ExtraWordsReply = "Almost: give only the answer"
)

// HasExtraWords reports whether the guess was nudged because it has the answer among other words.
func (s *Submission) HasExtraWords() bool {
	return s.Verdict == VerdictNudge && s.Reply == ExtraWordsReply
}

// IsTypo reports whether the guess was nudged because of a typo.
func (s *Submission) IsTypo() bool { return s.Verdict == VerdictNudge && s.Reply == TypoReply }

// Verdict classifies a recorded submission. Values are stored: append only.
type Verdict uint8

const (
	VerdictIncorrect Verdict = iota // the only verdict that spends an attempt
	VerdictCorrect
	VerdictNudge
	VerdictDuplicate // equivalent to an earlier incorrect answer, found part or photo
	VerdictAlreadySolved
	VerdictPartial  // found a part of a clue that needs more
	VerdictPending  // a photo awaits a judge
	VerdictPoorFix  // the position missed the location by less than its accuracy
	VerdictNotThere // the position is missing, or too far from the clue's location
	VerdictArrived  // the team is at the clue, and has its task
	verdictEnd
)

// String returns the verdict's name in the API.
func (v Verdict) String() string {
	return nameOf(v,
		"incorrect", "correct", "nudge", "duplicate", "already_solved", "partial", "pending", "poor_fix", "not_there",
		"arrived")
}

// Verdicts is the number of verdicts.
const Verdicts = int(verdictEnd)

// Degree is the number of units of a Position in one degree.
const Degree = 1_000_000_000

// Position is a point on WGS84 as a player's device reported it. The state
// machine stores positions and never computes with them.
type Position struct {
	Valid    bool   `cbor:"1,keyasint,omitempty"` // false: there is no position, and the other fields are zero
	Lat      int64  `cbor:"2,keyasint,omitempty"` // in units of 1/Degree
	Lon      int64  `cbor:"3,keyasint,omitempty"` // likewise
	Accuracy uint64 `cbor:"4,keyasint,omitempty"` // millimeters
}

// Rounded returns p to six decimals of a degree, or about 11 cm, which is all that is stored.
func (p Position) Rounded() Position {
	const step = Degree / 1_000_000
	round := func(n int64) int64 { return (n + n%step) / step * step } // half away from zero
	p.Lat = round(p.Lat)
	p.Lon = round(p.Lon)
	return p
}

func (p *Position) InRange() bool {
	return p.Lat >= -90*Degree && p.Lat <= 90*Degree && p.Lon >= -180*Degree && p.Lon <= 180*Degree
}

// FeedPosition is the position of a submission in the feed. It is the same in every partition table.
type FeedPosition struct {
	At   fsm.Time   `cbor:"1,keyasint,omitempty"`
	Team fsm.TeamID `cbor:"2,keyasint,omitempty"`
	Seq  uint32     `cbor:"3,keyasint,omitempty"` // in the team's journal, from 1
}

// Compare is negative if p is older than other, which means later in the feed.
func (p FeedPosition) Compare(other FeedPosition) int {
	if p.At != other.At {
		return cmp.Compare(p.At, other.At)
	}
	return cmp.Or(cmp.Compare(p.Team, other.Team), cmp.Compare(p.Seq, other.Seq))
}

// FeedFilter selects submissions. Zero fields select all.
type FeedFilter struct {
	Clue    fsm.ClueID    `cbor:"1,keyasint,omitempty"`
	Team    fsm.TeamID    `cbor:"2,keyasint,omitempty"`
	Verdict *Verdict      `cbor:"3,keyasint,omitempty"`
	Since   fsm.Time      `cbor:"4,keyasint,omitempty"` // inclusive
	Before  *FeedPosition `cbor:"5,keyasint,omitempty"` // exclusive
}

// FeedRow is a submission in the feed.
type FeedRow struct {
	Position   FeedPosition `cbor:"1,keyasint,omitempty"`
	TeamName   string       `cbor:"2,keyasint,omitempty"`
	Submission Submission   `cbor:"3,keyasint,omitempty"`

	// A submission keeps the verdict that its team received. These fields say that the verdict no longer holds.
	Accepted bool `cbor:"4,keyasint,omitempty"` // it did not count, and counts now
	Revoked  bool `cbor:"5,keyasint,omitempty"` // it solved its clue or found a part, and no longer counts
}

// FeedPage is a range of the feed.
type FeedPage struct {
	Rows []FeedRow `cbor:"1,keyasint,omitempty"`
	// Next is the oldest position that was examined, or nil if there are no more submissions.
	// Rows has every selected submission down to it.
	Next *FeedPosition `cbor:"2,keyasint,omitempty"`
}

// ListSubmissions returns a team's submissions with numbers less than Below, newest first. It returns
// fewer than Limit if their texts are long; there are more unless the last number is 1.
type ListSubmissions struct {
	Team  fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Below uint32     `cbor:"2,keyasint,omitempty"` // 0 starts at the newest
	Limit int        `cbor:"3,keyasint,omitempty"`

	AsTeam bool `cbor:"160,keyasint,omitempty"` // leaves out the verdicts that the team may not know yet
}

func (ListSubmissions) Number() Number[[]Submission] { return 5 }
func (q ListSubmissions) InRange() bool              { return validLimit(q.Limit) }

// ListFeed returns the submissions of all teams, newest first. It returns fewer than Limit if their
// texts are long, or if it has examined many.
type ListFeed struct {
	Filter FeedFilter `cbor:"1,keyasint,omitempty"`
	Answer string     `cbor:"2,keyasint,omitempty"` // a part of the answer, in any case; empty selects all
	Limit  int        `cbor:"3,keyasint,omitempty"`
}

func (ListFeed) Number() Number[FeedPage] { return 6 }
func (q ListFeed) InRange() bool          { return q.Filter.Verdict == nil || *q.Filter.Verdict < verdictEnd }

// WasSubmitted reports whether a team has recorded a submission with an idempotency key, even if a reset or a deletion
// has since discarded that record. It fails if the team does not exist or the token was revoked.
type WasSubmitted struct {
	Team       fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Generation uint32     `cbor:"2,keyasint,omitempty"` // of the team's token; 0 for an organizer
	Key        string     `cbor:"3,keyasint,omitempty"`
}

func (WasSubmitted) Number() Number[bool] { return 7 }

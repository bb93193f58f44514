package view

import (
	"encoding/binary"
	"time"

	"github.com/cespare/xxhash/v2"

	"cairn/fsm"
	"cairn/fsm/wire"
)

// Entry is one record of a team's journal, as the team may see it.
type Entry struct {
	Seq        uint32     `cbor:"1,keyasint,omitempty"` // position in the timeline, from 1
	At         fsm.Time   `cbor:"2,keyasint,omitempty"`
	Type       EntryType  `cbor:"3,keyasint,omitempty"`
	Detail     string     `cbor:"4,keyasint,omitempty"` // a verdict, a status, a hint's or prize's id, or a kind of adjustment or action
	Clue       fsm.ClueID `cbor:"5,keyasint,omitempty"`
	Text       string     `cbor:"6,keyasint,omitempty"`  // the abbreviated answer, or the organizer's reason
	Player     string     `cbor:"7,keyasint,omitempty"`  // abbreviated
	Media      string     `cbor:"8,keyasint,omitempty"`  // the id of a submitted photo
	Adjustment uint32     `cbor:"9,keyasint,omitempty"`  // id of the adjustment that was made or undone
	Value      int64      `cbor:"10,keyasint,omitempty"` // of that adjustment, or the keys paid for a purchase
	Points     int64      `cbor:"11,keyasint,omitempty"` // change of the score
	Score      int64      `cbor:"12,keyasint,omitempty"` // afterwards
	// Penalty is the change of the team's time penalty.
	Penalty time.Duration `cbor:"13,keyasint,omitempty"`
	// LatePoints is the change of the late penalty, which Points includes.
	LatePoints int64    `cbor:"14,keyasint,omitempty"`
	ClaimedAt  fsm.Time `cbor:"15,keyasint,omitempty"` // see Submission
	// Item is the id of the inbox item that a question or a submission created, or that a decision
	// concerns. The Type of a decision is question_answered, question_dismissed, question_reopened,
	// photo_accepted, photo_rejected or photo_reopened, and its Value is the bonus. Hiding a photo is item_hidden,
	// and showing it again item_unhidden.
	Item string `cbor:"16,keyasint,omitempty"`
	Form Form   `cbor:"40,keyasint,omitempty"` // of that item, if it is of KindPhoto

	// Of a rejudge, whose Detail is the clue's new state and whose Text is the decisive guess.
	Before    string   `cbor:"17,keyasint,omitempty"`
	GuessedAt fsm.Time `cbor:"18,keyasint,omitempty"`

	InGrace  bool     `cbor:"19,keyasint,omitempty"` // see Submission
	PlayedAt fsm.Time `cbor:"20,keyasint,omitempty"` // see Adjustment and Submission

	AfterFinish bool `cbor:"21,keyasint,omitempty"` // a guess that was received in the grace period of the finish
}

// Abbreviate shortens a player's text to 64 bytes, so that players cannot make a page of the timeline large.
// ListSubmissions returns the full text.
func Abbreviate(s string) string { return AbbreviateTo(s, 64) }

// AbbreviateTo returns s if it has at most limit bytes. Otherwise it returns the whole characters that fit in limit
// bytes, followed by an ellipsis.
func AbbreviateTo(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	end := limit
	for end > 0 && s[end]&0xc0 == 0x80 { // a UTF-8 continuation byte
		end--
	}
	return s[:end] + "…"
}

// EntryType says what an Entry records. The OpenAPI document lists the constants below.
type EntryType string

// The types of entries.
const (
	EntryRegistered        EntryType = "registered"
	EntryJoined            EntryType = "joined"
	EntryUpdated           EntryType = "updated"
	EntryStarted           EntryType = "started"
	EntryTokenRotated      EntryType = "token_rotated"
	EntryJoinCodeReplaced  EntryType = "join_code_replaced"
	EntryPackStored        EntryType = "pack_stored"
	EntrySubmission        EntryType = "submission"
	EntryHint              EntryType = "hint"
	EntrySkip              EntryType = "skip"
	EntryPurchase          EntryType = "purchase"
	EntryAdjustment        EntryType = "adjustment"
	EntryUndo              EntryType = "undo"
	EntryRejudged          EntryType = "rejudged"
	EntryLate              EntryType = "late"
	EntryLateAccepted      EntryType = "late_accepted"
	EntryLateDismissed     EntryType = "late_dismissed"
	EntryReset             EntryType = "reset"
	EntryDeleted           EntryType = "deleted" // only in a hunt's timeline
	EntryErased            EntryType = "erased"
	EntryExpired           EntryType = "expired"
	EntryQuestion          EntryType = "question"
	EntryQuestionAnswered  EntryType = "question_answered"
	EntryQuestionDismissed EntryType = "question_dismissed"
	EntryQuestionReopened  EntryType = "question_reopened"
	EntryPhotoAccepted     EntryType = "photo_accepted"
	EntryPhotoRejected     EntryType = "photo_rejected"
	EntryPhotoReopened     EntryType = "photo_reopened"
	EntryPhotoWithdrawn    EntryType = "photo_withdrawn"
	EntryItemHidden        EntryType = "item_hidden"
	EntryItemUnhidden      EntryType = "item_unhidden"
	EntryPrizeWon          EntryType = "prize_won"
	EntryPrizeMissed       EntryType = "prize_missed"
	EntryPrizeCollected    EntryType = "prize_collected"
	EntryPrizeUncollected  EntryType = "prize_uncollected"
	EntryPrizeHeld         EntryType = "prize_held"
	EntryPrizeRevoked      EntryType = "prize_revoked"
)

// Tail is a range of a team's timeline, with what a subscriber needs to continue.
type Tail struct {
	Generation uint32 `cbor:"1,keyasint,omitempty"` // of the valid token; 0 if the team has never existed
	// Epoch counts the deletions and resets of the team; each starts a new timeline.
	Epoch   uint32  `cbor:"2,keyasint,omitempty"`
	Len     uint32  `cbor:"3,keyasint,omitempty"` // of the whole timeline
	Entries []Entry `cbor:"4,keyasint,omitempty"`
	Team    *Team   `cbor:"5,keyasint,omitempty"` // as GetTeam returns it; see TailRange.WithTeam
	Digest  Digest  `cbor:"6,keyasint,omitempty"` // up to the last of Entries; see TailRange.Verify

	// WithheldUntil is set if the timeline lacks verdicts; see TailRange.AsTeam. It is the scheduled time at which the
	// team gets them, or fsm.Never.
	WithheldUntil fsm.Time `cbor:"160,keyasint,omitempty"`
}

// Digest is a hash of the first entries of a timeline, as they were shown. An edit of the hunt, a change of values, an
// erasure or a reset can change past entries, and a subscriber detects that by the digest. The digest of no entries is
// 0.
type Digest uint64

// Append returns the digest of d's entries followed by more.
func (d Digest) Append(more []Entry) Digest {
	for i := range more {
		d = Digest(xxhash.Sum64(binary.LittleEndian.AppendUint64(wire.Marshal(&more[i]), uint64(d))))
	}
	return d
}

// ScorePoint is a team's score from a point in time on.
type ScorePoint struct {
	At    fsm.Time `cbor:"1,keyasint,omitempty" json:"at"`    // when the score changed
	Score int64    `cbor:"2,keyasint,omitempty" json:"score"` // the new score
}

// Adjustment is the result of Adjust and Undo. Reason, At, Points and Score are
// those of the request, so for Undo they describe the reversal.
type Adjustment struct {
	ID       uint32         `cbor:"1,keyasint,omitempty"` // unique within the team, from 1
	Kind     AdjustmentKind `cbor:"2,keyasint,omitempty"`
	Clue     fsm.ClueID     `cbor:"3,keyasint,omitempty"`
	Value    int64          `cbor:"4,keyasint,omitempty"`
	Reason   string         `cbor:"5,keyasint,omitempty"`
	At       fsm.Time       `cbor:"6,keyasint,omitempty"`
	Points   int64          `cbor:"7,keyasint,omitempty"`  // the change of Score
	Score    int64          `cbor:"8,keyasint,omitempty"`  // of the team afterwards
	Undone   bool           `cbor:"9,keyasint,omitempty"`  // this is the result of Undo
	Replayed bool           `cbor:"10,keyasint,omitempty"` // this is the response to a retry
	PlayedAt fsm.Time       `cbor:"11,keyasint,omitempty"` // the past time that the organizer gave, or 0
}

// AdjustmentKind is the type of an organizer's correction. Values are stored:
// append only.
type AdjustmentKind uint8

const (
	AdjustPoints        AdjustmentKind = iota // adds Value points, which may be negative
	AdjustTime                                // adds the duration Value, which may be negative, to the time penalty
	AdjustAttempts                            // raises the clue's attempt limit by Value
	AdjustCooldownReset                       // clears the strikes of the clue, or of all clues
	AdjustUnlock                              // unlocks the clue regardless of its condition
	AdjustSolve                               // solves the clue, or moves its solve to an earlier time
	AdjustUnsolve                             // revokes the solve, parts and pending photo; Conflict without any
	AdjustArrive                              // gives the team the clue's task without a scan or a check-in
	AdjustKeys                                // adds Value keys, which may be negative
	AdjustFastForward                         // shortens a test team's running timers by the duration Value
	AdjustmentKinds                           // the number of kinds
)

// String returns the kind's name in the API.
func (k AdjustmentKind) String() string {
	return nameOf(k, "points", "time", "attempts", "cooldown_reset", "unlock", "solve", "unsolve", "arrive", "keys",
		"fast_forward")
}

// TakesDuration reports whether the value of such an adjustment is a duration, in nanoseconds.
func (k AdjustmentKind) TakesDuration() bool { return k == AdjustTime || k == AdjustFastForward }

// ParseAdjustmentKind is the inverse of String.
func ParseAdjustmentKind(name string) (AdjustmentKind, bool) {
	for k := range AdjustmentKinds {
		if k.String() == name {
			return k, true
		}
	}
	return 0, false
}

// ListTimeline returns the entries that follow position After, in the order in which they were recorded.
// It returns fewer than Limit only at the end.
type ListTimeline struct {
	Team  fsm.TeamID `cbor:"1,keyasint,omitempty"`
	After uint32     `cbor:"2,keyasint,omitempty"`
	Limit int        `cbor:"3,keyasint,omitempty"`

	AsTeam bool `cbor:"160,keyasint,omitempty"` // see TailRange
}

func (ListTimeline) Number() Number[[]Entry] { return 8 }
func (q ListTimeline) InRange() bool         { return validLimit(q.Limit) }

// ListTails returns one Tail for each range.
type ListTails struct {
	Ranges []TailRange `cbor:"1,keyasint,omitempty"` // at most MaxTails
}

// TailRange asks for up to Limit entries that follow position After.
type TailRange struct {
	Team     fsm.TeamID `cbor:"1,keyasint,omitempty"`
	After    uint32     `cbor:"2,keyasint,omitempty"`
	Limit    int        `cbor:"3,keyasint,omitempty"`
	WithTeam bool       `cbor:"4,keyasint,omitempty"` // sets Tail.Team
	// Verify sets Tail.Digest, and checks that the entries up to After, which the caller has already, still have
	// Digest. If they do not, the range starts at the first entry instead. The check takes time linear in After, and is
	// made only if the range reaches the end of the timeline.
	Verify bool   `cbor:"5,keyasint,omitempty"`
	Digest Digest `cbor:"6,keyasint,omitempty"`
	// AsTeam asks for the timeline that the team itself may see. While its verdicts are withheld, that has only the
	// results of Entry.WithoutVerdict, numbered without gaps. Its positions then differ from those of the journal.
	AsTeam bool `cbor:"160,keyasint,omitempty"`
}

func (ListTails) Number() Number[[]Tail] { return 9 }
func (q ListTails) InRange() bool        { return len(q.Ranges) <= MaxTails }

// ListScores returns the changes of a team's score on the leaderboard, oldest first. If there are more
// than Limit, which is at least 2, it returns an even sample with the first and the last.
type ListScores struct {
	Team  fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Limit int        `cbor:"2,keyasint,omitempty"`
}

func (ListScores) Number() Number[[]ScorePoint] { return 10 }
func (q ListScores) InRange() bool              { return validLimit(q.Limit) }

package rest

import (
	"encoding/json"
	"strconv"
	"time"

	"cairn/fsm"
)

// NewHint is a request to take a hint.
type NewHint struct {
	Clue   fsm.ClueID `json:"clue"`
	Hint   string     `json:"hint"`
	Player string     `json:"player,omitempty"`
}

// TakenHint is the response to NewHint. Cost and Penalty are what this request was
// charged: nothing if the team already had the hint, or if it was free.
type TakenHint struct {
	Clue     fsm.ClueID `json:"clue"`
	Hint     string     `json:"hint"`
	Text     string     `json:"text"`
	Cost     int64      `json:"cost"`
	Penalty  string     `json:"penalty,omitempty"` // a Go duration
	Score    int64      `json:"score"`
	Replayed bool       `json:"replayed"`
}

// NewAdjustment is an organizer's correction of a team. The kinds attempts, unlock,
// solve and unsolve need a clue; cooldown_reset without one applies to all clues.
// Value is an integer for points and attempts, a Go duration such as "-5m" for
// time, and absent otherwise; see IntValue and DurationValue.
type NewAdjustment struct {
	Kind   string          `json:"kind" enum:"points,time,attempts,cooldown_reset,unlock,solve,unsolve"`
	Clue   fsm.ClueID      `json:"clue,omitempty"`
	Value  json.RawMessage `json:"value,omitempty" doc:"An integer for points and attempts; a duration such as \"-5m\" for time."`
	Reason string          `json:"reason"`
}

// IntValue returns the Value of an adjustment of points or attempts.
func IntValue(n int64) json.RawMessage { return strconv.AppendInt(nil, n, 10) }

// DurationValue returns the Value of an adjustment of time.
func DurationValue(d time.Duration) json.RawMessage { return AppendString(nil, d.String()) }

// Adjustment is the response to NewAdjustment, and to undoing an adjustment. Points
// is the change of the score that the request caused.
type Adjustment struct {
	ID       string          `json:"id"`
	Kind     string          `json:"kind"`
	Clue     fsm.ClueID      `json:"clue,omitempty"`
	Value    json.RawMessage `json:"value,omitempty"`
	Reason   string          `json:"reason,omitempty"`
	At       fsm.Time        `json:"at"`
	Points   int64           `json:"points"`
	Score    int64           `json:"score"`
	Undone   bool            `json:"undone"`
	Replayed bool            `json:"replayed"`
}

// Event is one entry of a team's timeline. Points and Penalty are its effect on the
// team's score and time, and Score is the score afterwards. Answer and Player are
// abbreviated to 64 bytes.
type Event struct {
	Seq        uint32          `json:"seq"`
	At         fsm.Time        `json:"at"`
	Type       string          `json:"type" enum:"registered,updated,started,token_rotated,join_code_replaced,submission,hint,skip,adjustment,undo"`
	Clue       fsm.ClueID      `json:"clue,omitempty"`
	Verdict    string          `json:"verdict,omitempty"`
	Answer     string          `json:"answer,omitempty"`
	Media      string          `json:"media,omitempty"` // the id of a submitted photo
	Hint       string          `json:"hint,omitempty"`
	Player     string          `json:"player,omitempty"`
	Adjustment string          `json:"adjustment,omitempty"` // the id of the one that was made or undone
	Kind       string          `json:"kind,omitempty"`
	Value      json.RawMessage `json:"value,omitempty"`
	Reason     string          `json:"reason,omitempty"`
	Points     int64           `json:"points"`
	Penalty    string          `json:"penalty,omitempty"` // a Go duration
	Score      int64           `json:"score"`

	// LatePoints is the change of the late penalty, which Points includes. It is negative if the penalty shrank.
	LatePoints int64     `json:"late_points,omitempty"`
	ClaimedAt  *fsm.Time `json:"claimed_at,omitempty"` // present if the guess was on time only by its claim
}

// Timeline is a page of a team's events, oldest first.
type Timeline struct {
	Events        []Event `json:"events"`
	NextPageToken string  `json:"next_page_token,omitempty"`
}

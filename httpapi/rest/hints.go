package rest

import (
	"encoding/json"
	"strconv"
	"time"

	"cairn/fsm"
)

// Endpoints for hints, adjustments and timelines.
var (
	TakeHint = declare[TeamPath, NewHint, TakenHint](Operation{
		ID: "takeHint", Method: "POST", Path: teamPath + "/hints", Access: AccessTeam,
		Summary: "Take a hint; the team is charged once",
		Errors: []fsm.Kind{
			fsm.HuntNotOpen, fsm.HuntPaused, fsm.HuntOver, fsm.ClueLocked, fsm.HintNotAvailable,
			fsm.NotArrived, fsm.Conflict,
			fsm.AttemptsExhausted, fsm.KeyReused, fsm.BudgetExceeded,
		},
		Keyed:     true,
		Localized: true,
	})
	AdjustTeam = declare[TeamPath, NewAdjustment, Adjustment](Operation{
		ID: "adjustTeam", Method: "POST", Path: teamPath + "/adjustments", Access: AccessOrganize,
		Summary:  "Adjust a team's score, time, attempts or clues",
		Doc:      "It is accepted in every state of the hunt, and the team sees it in its timeline.",
		Errors:   []fsm.Kind{fsm.Conflict, fsm.KeyReused, fsm.BudgetExceeded},
		Statuses: createdOnce, Keyed: true,
	})
	UndoAdjustment = declare[UndoAdjustmentParams, None, Adjustment](Operation{
		ID: "undoAdjustment", Method: "DELETE", Path: teamPath + "/adjustments/{adjustment}", Access: AccessOrganize,
		Summary: "Undo an adjustment",
		Doc:     "The adjustment stays in the timeline, followed by its undo.",
		Errors:  []fsm.Kind{fsm.Conflict, fsm.KeyReused, fsm.BudgetExceeded},
		Keyed:   true,
	})
	GetTimeline = declare[TeamPage, None, Timeline](Operation{
		ID: "getTimeline", Method: "GET", Path: teamPath + "/timeline", Access: AccessTeam,
		Summary: "List a team's events and their effects, oldest first",
	})
)

// UndoAdjustmentParams are the parameters of UndoAdjustment.
type UndoAdjustmentParams struct {
	Hunt       fsm.HuntID `path:"hunt"`
	Team       fsm.TeamID `path:"team"`
	Adjustment string     `path:"adjustment"` // Id of an adjustment.
	// The reason, which the team sees in its timeline.
	Reason string `query:"reason"`
}

// NewHint is a request to take a hint.
type NewHint struct {
	Clue   fsm.ClueID `json:"clue"`             // the clue's id
	Hint   string     `json:"hint"`             // the hint's id
	Player string     `json:"player,omitempty"` // who asked; the default is the name given when joining

	ClaimedAt *fsm.Time `json:"claimed_at,omitempty"` // when it was taken offline; ignored without a valid contact
	Contact   string    `json:"contact,omitempty"`    // as in a submission
	Phone     string    `json:"phone,omitempty"`      // as in a submission
}

// TakenHint is the response to NewHint. Cost and Penalty are what this request was
// charged: nothing if the team already had the hint, or if it was free.
type TakenHint struct {
	Clue     fsm.ClueID `json:"clue"`              // the clue's id
	Hint     string     `json:"hint"`              // the hint's id
	Text     string     `json:"text"`              // Markdown
	Cost     int64      `json:"cost"`              // points charged for this request
	Penalty  string     `json:"penalty,omitempty"` // time charged for this request, as a duration
	Score    int64      `json:"score"`             // the team's score afterwards
	Replayed bool       `json:"replayed"`          // this is the stored response to an earlier request with the same key
}

// NewAdjustment is an organizer's correction of a team. The kinds attempts, unlock, arrive,
// solve and unsolve need a clue; cooldown_reset without one applies to all clues.
// Value is an integer for points, keys and attempts, a duration such as "-5m" for
// time, and absent otherwise.
type NewAdjustment struct {
	Kind   string          `json:"kind" enum:"points,time,attempts,cooldown_reset,unlock,solve,unsolve,arrive,keys"` // what to change
	Clue   fsm.ClueID      `json:"clue,omitempty"`                                                                   // required by attempts, unlock, arrive, solve and unsolve; without it, cooldown_reset applies to all clues
	Value  json.RawMessage `json:"value,omitempty"`                                                                  // an integer for points, keys and attempts, a duration such as "-5m" for time, and otherwise absent
	Reason string          `json:"reason"`                                                                           // shown in the team's timeline

	// At is for solve and unlock: the past time at which it happened. The solve then counts as play at that time,
	// and replaces a later solve of the clue.
	At *fsm.Time `json:"at,omitempty"`
}

// IntValue returns the Value of an adjustment of points or attempts.
func IntValue(n int64) json.RawMessage { return strconv.AppendInt(nil, n, 10) }

// DurationValue returns the Value of an adjustment of time.
func DurationValue(d time.Duration) json.RawMessage { return strconv.AppendQuote(nil, d.String()) }

// Adjustment is the response to NewAdjustment, and to undoing an adjustment. Points
// is the change of the score that the request caused.
type Adjustment struct {
	ID       string          `json:"id"`                  // unique in the team
	Kind     string          `json:"kind"`                // as in the request
	Clue     fsm.ClueID      `json:"clue,omitempty"`      // as in the request
	Value    json.RawMessage `json:"value,omitempty"`     // as in the request
	Reason   string          `json:"reason,omitempty"`    // as in the request
	At       fsm.Time        `json:"at"`                  // when the request took effect
	PlayedAt *fsm.Time       `json:"played_at,omitempty"` // the at of the request
	Points   int64           `json:"points"`              // the change of the score that the request caused
	Score    int64           `json:"score"`               // the team's score afterwards
	Undone   bool            `json:"undone"`              // it has been undone
	Replayed bool            `json:"replayed"`            // this is the stored response to an earlier request with the same key
}

// Event is one entry of a team's timeline. Points and Penalty are its effect on the
// team's score and time, and Score is the score afterwards. Answer and Player are
// abbreviated to 64 bytes.
type Event struct {
	Seq        uint32          `json:"seq"`                                                                                                                                                                                                                                                                                                                               // its position in the timeline, from 1
	At         fsm.Time        `json:"at"`                                                                                                                                                                                                                                                                                                                                // when it happened
	Type       string          `json:"type" enum:"registered,updated,started,token_rotated,join_code_replaced,pack_stored,submission,hint,skip,purchase,adjustment,undo,rejudged,reset,erased,expired,question,question_answered,question_dismissed,question_reopened,photo_accepted,photo_rejected,photo_reopened,prize_won,prize_missed,prize_collected,prize_revoked"` // what happened
	Clue       fsm.ClueID      `json:"clue,omitempty"`                                                                                                                                                                                                                                                                                                                    // the id of the clue that it concerns
	Verdict    string          `json:"verdict,omitempty"`                                                                                                                                                                                                                                                                                                                 // the verdict of a submission
	Answer     string          `json:"answer,omitempty"`                                                                                                                                                                                                                                                                                                                  // the first 64 bytes of a submitted answer
	Media      string          `json:"media,omitempty"`                                                                                                                                                                                                                                                                                                                   // the id of a submitted photo
	Hint       string          `json:"hint,omitempty"`                                                                                                                                                                                                                                                                                                                    // the id of a hint that was taken
	Player     string          `json:"player,omitempty"`                                                                                                                                                                                                                                                                                                                  // the first 64 bytes of the player's name
	Adjustment string          `json:"adjustment,omitempty"`                                                                                                                                                                                                                                                                                                              // the id of the adjustment that was made or undone
	Kind       string          `json:"kind,omitempty"`                                                                                                                                                                                                                                                                                                                    // the kind of that adjustment
	Value      json.RawMessage `json:"value,omitempty"`                                                                                                                                                                                                                                                                                                                   // the value of that adjustment
	Reason     string          `json:"reason,omitempty"`                                                                                                                                                                                                                                                                                                                  // the explanation that staff gave
	Points     int64           `json:"points"`                                                                                                                                                                                                                                                                                                                            // its effect on the score
	Penalty    string          `json:"penalty,omitempty"`                                                                                                                                                                                                                                                                                                                 // its effect on the elapsed time, as a duration
	Score      int64           `json:"score"`                                                                                                                                                                                                                                                                                                                             // the team's score afterwards

	// LatePoints is the change of the late penalty, which Points includes. It is negative if the penalty shrank.
	LatePoints int64     `json:"late_points,omitempty"`
	ClaimedAt  *fsm.Time `json:"claimed_at,omitempty"` // when the client said that the guess, hint or skip was made
	InGrace    bool      `json:"in_grace,omitempty"`   // the guess was on time only by that claim
	PlayedAt   *fsm.Time `json:"played_at,omitempty"`  // the past time that an adjustment names, or the claimed time at which a guess, hint or skip counts

	Item  string `json:"item,omitempty"`  // the id of the inbox item that a question or a submitted photo created, or that a decision concerns
	Text  string `json:"text,omitempty"`  // a question, its answer, or a comment on an accepted photo; plain text
	Bonus int64  `json:"bonus,omitempty"` // of an accepted photo; negative if reopening it takes the bonus back
	// Form is present if a submission, or the photo of a decision, is a video or an open answer.
	Form string `json:"form,omitempty" enum:"video,text"`

	// Before is the team's state of the clue before a rejudge.
	Before string `json:"before,omitempty" enum:"unsolved,partial,solved"`
	// After is its state afterwards. If both are solved, the solve has moved to another guess.
	After string `json:"after,omitempty" enum:"unsolved,partial,solved"`
	// GuessedAt is the time of the guess that a rejudge counts as the solve, or as the latest part.
	GuessedAt *fsm.Time `json:"guessed_at,omitempty"`

	KeyCost int64 `json:"key_cost,omitempty"` // the keys paid for a purchase

	AfterFinish bool `json:"after_finish,omitempty"` // the guess arrived within the grace period after the team's finish

	Prize string `json:"prize,omitempty"` // the id of the prize that was won, missed, collected or taken back
}

// Timeline is a page of a team's events, oldest first.
type Timeline struct {
	Events        []Event `json:"events"`                    // oldest first
	NextPageToken string  `json:"next_page_token,omitempty"` // pass it as page_token for the next page; absent on the last
}

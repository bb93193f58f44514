package rest

import (
	"encoding/json"
	"strconv"
	"time"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Endpoints for hints, adjustments and timelines.
var (
	TakeHint = declareMove[NewHint, TakenHint](Operation{
		ID: "takeHint", Path: teamPath + "/hints",
		Summary:   "Take a hint; the team is charged once",
		Localized: true,
		Sample:    `{"clue": "$open_clue", "hint": "$hint"}`,
	})
	AdjustTeam = declare[TeamPath, NewAdjustment, Adjustment](Operation{
		ID: "adjustTeam", Method: "POST", Path: teamPath + "/adjustments", Access: permission.Organize,
		Summary: "Adjust a team's score, time, attempts or clues",
		Doc: "It is accepted in every state of the hunt, and the team sees it in its timeline. It needs a " +
			"confirmation if `at` precedes the hunt or the team, or if the ranking ignores the time that it adds.",
		Errors:   []fsm.Kind{fsm.Conflict, fsm.KeyReused, fsm.BudgetExceeded},
		Statuses: createdOnce, Keyed: true, Confirmable: true,
		Sample: `{"kind": "points", "value": 5, "reason": "Helped another team"}`,
	})
	UndoAdjustment = declare[UndoAdjustmentParams, None, Adjustment](Operation{
		ID: "undoAdjustment", Method: "DELETE", Path: teamPath + "/adjustments/{adjustment}",
		Access:  permission.Organize,
		Summary: "Undo an adjustment",
		Doc:     "The adjustment stays in the timeline, followed by its undo.",
		Errors:  []fsm.Kind{fsm.Conflict, fsm.KeyReused, fsm.BudgetExceeded},
		Keyed:   true,
	})
	GetTimeline = declare[TeamPage, None, Timeline](Operation{
		ID: "getTimeline", Method: "GET", Path: teamPath + "/timeline", Access: permission.TeamResults,
		Summary:    "List a team's events and their effects, oldest first",
		ForReaders: true,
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
type NewHint = game.TakeHint

// TakenHint is the response to NewHint. Cost and Penalty are what this request was
// charged: nothing if the team already had the hint, or if it was free.
type TakenHint = view.HintResult

// NewAdjustment is an organizer's correction of a team. The kinds attempts, unlock, arrive,
// solve and unsolve need a clue; cooldown_reset without one applies to all clues.
// Value is an integer for points, keys and attempts, a duration such as "-5m" for
// time and fast_forward, and absent otherwise. A fast_forward lets that much time pass for the running timers of a
// test team, and cannot be undone.
type NewAdjustment struct {
	Kind   string          `json:"kind" enum:"points,time,attempts,cooldown_reset,unlock,solve,unsolve,arrive,keys,fast_forward"` // what to change
	Clue   fsm.ClueID      `json:"clue,omitempty"`                                                                                // required by attempts, unlock, arrive, solve and unsolve; without it, cooldown_reset applies to all clues
	Value  json.RawMessage `json:"value,omitempty"`                                                                               // an integer for points, keys and attempts, a duration such as "-5m" for time and fast_forward, and otherwise absent
	Reason string          `json:"reason"`                                                                                        // shown in the team's timeline

	// At is for solve and unlock: the past time at which it happened. The solve then counts as play at that time,
	// and replaces a later solve of the clue.
	At *fsm.Time `json:"at,omitempty"`
}

// IntValue returns the Value of an adjustment of points or attempts.
func IntValue(n int64) json.RawMessage { return strconv.AppendInt(nil, n, 10) }

// DurationValue returns the Value of an adjustment of time.
func DurationValue(d time.Duration) json.RawMessage { return strconv.AppendQuote(nil, d.String()) }

// Adjustment is the response to NewAdjustment, and to undoing an adjustment. Points
// is the change of the score, with charges and the late penalty, but at initial values and without bonuses.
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

	// Results is the effect on all teams, with dynamic values and bonuses. Its places always include this team if
	// it changes. The effect is unknown in a hunt of more than 2,000 teams or under load. A replayed response lacks it.
	Results *ResultsChange `json:"results,omitempty"`
}

// Timeline is a page of a team's events, oldest first.
type Timeline struct {
	Events        []Event `json:"events"`                    // oldest first
	NextPageToken string  `json:"next_page_token,omitempty"` // pass it as page_token for the next page; absent on the last
}

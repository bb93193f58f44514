package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints that make several changes as one request.
var (
	ChangeHunt = declare[HuntPath, HuntChange, HuntChanged](Operation{
		ID: "changeHunt", Method: "POST", Path: huntPath + "/changes", Access: permission.Organize,
		Summary: "Make several changes of a hunt and its teams at once",
		Doc: "Every field is optional. All are checked first, so a rejection changes nothing, and one confirmation " +
			"covers them all. The hunt's state, settings, freeze and pause change atomically. Teams change after play " +
			"stops or before it opens, and the notice is sent last.\n\nThe server finishes even if the client " +
			"disconnects. After an unknown outcome, repeat the request " +
			"with the same `Idempotency-Key`: it makes the steps that are missing.",
		Errors: []fsm.Kind{
			fsm.Conflict, fsm.KeyReused, fsm.TooLarge, fsm.BudgetExceeded, fsm.HuntNotOpen, fsm.HuntPaused,
		},
		Keyed: true, Confirmable: true, Fresh: true, MaxBody: MaxBatch, Stepwise: true,
		Sample: `{"state": "paused", "reason": "Thunderstorm", "notice": "Please go indoors."}`,
	})
	DecideInboxItems = declare[HuntPath, NewDecisions, None](Operation{
		ID: "decideInboxItems", Method: "POST", Path: huntPath + "/inbox:decide", Access: permission.Judge,
		Summary: "Accept or reject several photos",
		Doc: "All decisions are checked first, so a rejection changes nothing. The server then finishes even if the " +
			"client disconnects. A retry with the same `Idempotency-Key` makes the decisions that are missing.",
		Errors: []fsm.Kind{fsm.Conflict, fsm.KeyReused, fsm.BudgetExceeded},
		Keyed:  true, Fresh: true, MaxBody: MaxBatch,
		Sample: `{"decisions": []}`,
	})
)

// HuntChange is a request to make several changes.
type HuntChange struct {
	State  string `json:"state,omitempty" enum:"draft,open,paused,closed"` // as in setHuntState
	Reason string `json:"reason,omitempty"`                                // for the state; only organizers see it
	Pause  *Pause `json:"pause,omitempty"`                                 // a past pause to enter, as in addPause
	Freeze bool   `json:"freeze,omitempty"`                                // freezes the leaderboard now, unless it is frozen

	Start             *HuntStart `json:"start,omitempty"`                       // sets the document's starts_at
	Reveal            string     `json:"reveal,omitempty" enum:"manual,at_end"` // sets the document's reveal
	CloseRegistration bool       `json:"close_registration,omitempty"`          // also removes the registration code

	Shift       string       `json:"shift,omitempty"`        // moves the teams' own starts by a duration, as in shiftTeams
	UpdateTeams []TeamUpdate `json:"update_teams,omitempty"` // as in updateTeam
	AddTeams    []NewTeam    `json:"add_teams,omitempty"`    // as in importTeams; a team whose id exists stays as it is
	ResetTeams  []fsm.TeamID `json:"reset_teams,omitempty"`  // as in resetTeam
	Reset       bool         `json:"reset,omitempty"`        // discards all play, as in resetHunt; the hunt must be or become a draft

	ClaimedTimes bool               `json:"claimed_times,omitempty"` // as in acceptClaimedTimes
	LatePlay     []TeamLateDecision `json:"late_play,omitempty"`     // as in decideLatePlay

	Notice string `json:"notice,omitempty"` // Markdown that is sent to all teams, as in sendNotice
}

// HuntStart gives a hunt another start.
type HuntStart struct {
	At        fsm.Time `json:"at"`                   // the new start
	MoveTimes bool     `json:"move_times,omitempty"` // moves the document's other times with it, as in rescheduleHunt
	// AssumedStart stands in for the old start if the document has none. Without either, no other time moves.
	AssumedStart fsm.Time `json:"assumed_start,omitempty"`
	TimeZone     string   `json:"time_zone,omitempty"` // becomes the document's time_zone if it has none
}

// TeamUpdate changes one team.
type TeamUpdate struct {
	Team  fsm.TeamID `json:"team"`  // the team's id
	Patch TeamPatch  `json:"patch"` // the fields to change
}

// TeamLateDecision accepts or dismisses late actions of one team.
type TeamLateDecision struct {
	Team     fsm.TeamID `json:"team"`                           // the team's id
	Decision string     `json:"decision" enum:"accept,dismiss"` // a dismissed action can still be accepted
	Actions  []uint32   `json:"actions"`                        // their ids
	// AcceptMedia are files of the accepted actions. Those that would then wait for a judge are accepted too.
	AcceptMedia []string `json:"accept_media,omitempty"`
}

// HuntChanged is the response to HuntChange. Its counts leave out what an earlier attempt has done.
type HuntChanged struct {
	Hunt       Hunt         `json:"hunt"`        // after the change
	AddedTeams int          `json:"added_teams"` // how many of add_teams did not exist
	LatePlay   LateDecision `json:"late_play"`   // the sum for all teams
}

// NewDecisions is a request to decide on several items of the inbox.
type NewDecisions struct {
	Decisions []ItemDecision `json:"decisions"` // one for each item
}

// ItemDecision has either accept or reject.
type ItemDecision struct {
	Item   string         `json:"item"`             // the item's id
	Accept *NewAcceptance `json:"accept,omitempty"` // as in acceptPhoto
	Reject *NewRejection  `json:"reject,omitempty"` // as in rejectInboxItem
}

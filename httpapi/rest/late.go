package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Endpoints for play that arrives too late, and for previews of the results.
var (
	GetLatePlay = declare[HuntPath, None, LatePlay](Operation{
		ID: "getLatePlay", Method: "GET", Path: huntPath + "/late_play", Access: permission.Organize,
		Summary: "List the play that arrived too late, and the phones that have not reported",
		Doc: "A guess, hint or skip that a phone had queued is rejected if it arrives after the grace period, or after " +
			"the hunt was closed. If it claims a time before the deadline, it is kept without a verdict until staff " +
			"accept or dismiss it. After a restore, the solves that phones sent again are listed too, unless they " +
			"count at their claimed times, and so are those that missed the grace period in a hunt that lets teams " +
			"play on. So are the delayed solves that count at their received times in a hunt that counts claimed " +
			"times. Every request scans all teams.",
		Stepwise: true,
	})
	DecideLatePlay = declare[TeamPath, NewLateDecision, LateDecision](Operation{
		ID: "decideLatePlay", Method: "POST", Path: teamPath + "/late_play", Access: permission.Organize,
		Summary: "Accept or dismiss late actions of a team; repeating it has no effect",
		Doc: "Accepted actions are judged in the order of their claimed times, by the hunt's current version, and " +
			"meet deadlines by those times. They rank as the play of all other teams does: at their received times, " +
			"unless the hunt counts claimed times. A guess is rejected if its cooldown would have lasted past the " +
			"deadline. With a listed solve, the team also pays for the wrong answers, hints and skips that missed " +
			"the grace period. If the request fails halfway, repeat it.",
		Errors:     []fsm.Kind{fsm.HuntNotOpen, fsm.HuntPaused, fsm.Conflict, fsm.BudgetExceeded},
		Idempotent: true, MaxBody: MaxBody,
		Sample: `{"decision": "accept", "actions": [3]}`,
	})
	AcceptClaimedTimes = declare[HuntPath, None, AcceptedClaims](Operation{
		ID: "acceptClaimedTimes", Method: "POST", Path: huntPath + "/claimed_times", Access: permission.Organize,
		Summary: "Count the queued play of all teams at its claimed times; repeating it has no effect",
		Doc: "This applies to play that has arrived, and sets the hunt's `claims_accepted` for play that has not. " +
			"**A phone can fake its times, and this cannot be undone,** so preview it first. Late play still counts " +
			"only if it is accepted, before or afterwards. If the request fails halfway, repeat it.",
		Errors:     []fsm.Kind{fsm.Conflict},
		Idempotent: true, Fresh: true, Stepwise: true,
	})
	ReportPhone = declareMove[game.ReportPhone, view.PhoneReport](Operation{
		ID: "reportPhone", Path: teamPath + "/reports",
		Summary: "Report that a phone is connected and has nothing left to send",
		Doc: "In a hunt with `offline`, the player app sends this every minute while it is open, and once more when " +
			"the team's play is over. Staff then see which phones may still hold play.",
		Sample: `{"phone": "f3Jq8xZb", "player": "Ada"}`,
	})
	PreviewResults = declare[HuntPath, NewResultsPreview, ResultsPreview](Operation{
		ID: "previewResults", Method: "POST", Path: huntPath + "/results/preview", Access: permission.Organize,
		Summary:    "Show the places that a rejudge, late play or claimed times would change",
		Doc:        "Nothing is changed. The places ignore a freeze, and follow dynamic values and bonuses.",
		Errors:     []fsm.Kind{fsm.Conflict},
		Idempotent: true, MaxBody: maxPreviewBody, Fresh: true, Stepwise: true,
		Sample: `{"rejudge": {"clue": "$open_clue", "accept": "cast iron"}}`,
	})
)

// maxPreviewBody fits the ids of all actions in a LatePlay.
const maxPreviewBody = 64 << 10

// MaxPreviewRows limits each list of a ResultsPreview.
const MaxPreviewRows = 1000

// LatePlay is what may still change a hunt's results because of phones without a signal.
type LatePlay struct {
	// Teams have late actions that staff have not accepted. Those with undecided ones come first, and at most 100 are
	// listed: decide on these to see the next.
	Teams []view.LateTeam `json:"teams"`
	// Undecided is the number of teams, listed or not, that have an action which is neither accepted nor dismissed.
	Undecided int `json:"undecided"`
	// ClaimedTimes is true if accepted play counts at its claimed times. Otherwise it counts at its received times.
	ClaimedTimes bool `json:"claimed_times,omitempty"`

	// Phones is the number of phones that have ever reported.
	Phones int `json:"phones"`
	// Silent counts those that have not reported for two minutes or, if their team's play is over, since then.
	Silent int `json:"silent"`
	// SilentPhones are the 100 of them that have been silent longest.
	SilentPhones []view.SilentPhone `json:"silent_phones"`

	// Implausible has one solve for each of at most 100 teams. It counts at a claimed time that is less than a second
	// after the clue's unlock, or the phone has named a time that is provably too early.
	Implausible []view.ImplausibleSolve `json:"implausible"`
}

// NewLateDecision is a request to accept or dismiss late actions.
type NewLateDecision struct {
	Decision string   `json:"decision" enum:"accept,dismiss"` // a dismissed action can still be accepted
	Actions  []uint32 `json:"actions"`                        // their ids; those that name nothing to decide are ignored
}

// LateDecision is the effect of a NewLateDecision. A dismissal has none.
type LateDecision struct {
	Counted  int `json:"counted"`  // actions that now count, right or wrong
	Rejected int `json:"rejected"` // actions that would have been rejected with a signal too
}

// AcceptedClaims is the effect of accepting the claimed times of all teams.
type AcceptedClaims struct {
	Teams int `json:"teams"` // the number of teams whose play was moved to its claimed times
}

// NewResultsPreview describes one correction. Exactly one of rejudge and late_play must be present, except that
// claimed_times needs no late_play.
type NewResultsPreview struct {
	Rejudge  *NewRejudge   `json:"rejudge,omitempty"`  // its dry_run and page_token are ignored
	LatePlay []LateActions `json:"late_play,omitzero"` // the late actions to accept, of at most 100 teams

	// ClaimedTimes also counts the queued play of all teams at its claimed times, as acceptClaimedTimes does.
	ClaimedTimes bool `json:"claimed_times,omitempty"`
}

// LateActions names some late actions of a team.
type LateActions struct {
	Team    fsm.TeamID `json:"team"`    // the team's id
	Actions []uint32   `json:"actions"` // the ids of its late actions
}

// ResultsPreview is the effect that a correction would have. Each list has at most 1,000 elements.
type ResultsPreview struct {
	// Places are the teams whose score, time, rank or division would change, in the order of the new leaderboard.
	Places      []PlaceChange `json:"places"`
	TotalPlaces int           `json:"total_places"` // the number of such teams
	// Changes are the solves that would begin or cease to count, or move in time, ordered by team. They have no answer.
	Changes      []RejudgeChange `json:"changes"`
	TotalChanges int             `json:"total_changes"` // the number of such solves
}

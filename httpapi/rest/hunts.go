package rest

import (
	"time"

	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
)

// Endpoints for hunts.
var (
	CreateHunt = declare[*NewHuntParams, Document, Hunt](Operation{
		ID: "createHunt", Method: "POST", Path: "/v1/hunts", Access: permission.Create,
		Summary: "Create a hunt; repeating it with the same document has no effect",
		Doc: "The body is JSON or YAML. Another document under an existing id is a conflict. Upload files " +
			"afterwards, under the ids that the document names. The id of a creator's hunt gets a random suffix, so " +
			"use the one in the response.",
		Errors:   []fsm.Kind{fsm.Conflict, fsm.BudgetExceeded},
		Statuses: createdOnce, Idempotent: true, MaxBody: MaxHuntBody,
		Sample: "$document",
	})
	ListHunts = declare[HuntsParams, None, Hunts](Operation{
		ID: "listHunts", Method: "GET", Path: "/v1/hunts", Access: permission.List,
		Summary: "List the hunts visible to the token",
		Doc: "Filters are combined. One page looks at no more than 100,000 hunts, or 10,000 with a search, so it can " +
			"be empty and still have a next_page_token.",
		Localized:  true,
		ForReaders: true,
	})
	GetHunt = declare[HuntPath, None, Hunt](Operation{
		ID: "getHunt", Method: "GET", Path: huntPath, Access: permission.Preview,
		Summary:  "Get a hunt; organizers also get its document",
		Doc:      "The ETag identifies the version, for If-Match of an edit.",
		Statuses: cacheable, Headers: []string{"If-None-Match"}, Fresh: true, BigScreen: true,
		Localized:  true,
		ForReaders: true,
	})
	ReplaceHunt = declare[HuntPath, Document, Hunt](Operation{
		ID: "replaceHunt", Method: "PUT", Path: huntPath, Access: permission.Organize,
		Summary: "Replace a hunt's document",
		Doc: "The body is JSON or YAML. Once this has returned, no guess is judged by an older version.\n\nAn edit " +
			"that would judge past guesses differently needs `revoke` or `confirm`, unless it only adds answers. " +
			"After an unknown outcome, repeat a request with `revoke`: it makes the changes that are missing.",
		Errors:  []fsm.Kind{fsm.Conflict, fsm.PreconditionFailed, fsm.PreconditionRequired, fsm.BudgetExceeded},
		Headers: []string{"If-Match"}, MaxBody: MaxHuntBody, Fresh: true,
		Confirmable: true, Revocable: true, Stepwise: true,
		Sample: "$document",
	})
	SetHuntState = declare[HuntPath, HuntState, Hunt](Operation{
		ID: "setHuntState", Method: "POST", Path: huntPath + "/state", Access: permission.Organize,
		Summary:     "Set a hunt's state to draft, open, paused or closed",
		Doc:         "Repeating it has no effect. Closing needs a confirmation while phones may need the grace period.",
		Errors:      []fsm.Kind{fsm.Conflict},
		Fresh:       true,
		Confirmable: true,
		Sample:      `{"state": "paused", "reason": "Thunderstorm"}`,
	})
	AddPause = declare[HuntPath, Pause, Hunt](Operation{
		ID: "addPause", Method: "POST", Path: huntPath + "/pauses", Access: permission.Organize,
		Summary: "Enter a past pause",
		Doc: "No team's clock counts the interval. Guesses made in it still count, and unlocked clues stay " +
			"unlocked. Pauses that overlap are merged, so repeating it has no effect.",
		Errors: []fsm.Kind{fsm.Conflict}, Idempotent: true,
		Confirmable: true,
		Sample:      `{"from": "2020-05-01T14:10:00Z", "until": "2020-05-01T14:25:00Z"}`,
	})
	RemovePause = declare[RemovePauseParams, None, Hunt](Operation{
		ID: "removePause", Method: "DELETE", Path: huntPath + "/pauses", Access: permission.Organize,
		Summary:     "Let the clocks count a past interval again",
		Errors:      []fsm.Kind{fsm.Conflict},
		Confirmable: true,
	})
	DeleteHunt = declare[HuntPath, None, None](Operation{
		ID: "deleteHunt", Method: "DELETE", Path: huntPath, Access: permission.Organize,
		Summary: "Delete a hunt and its teams",
		Doc: "This cannot be undone; `trashHunt` can. The id can be used again, and the new hunt shares nothing " +
			"with the old one.",
		Fresh: true,
	})
	GetBudget = declare[HuntRead, None, Budget](Operation{
		ID: "getBudget", Method: "GET", Path: huntPath + "/budget", Access: permission.Organize,
		Summary: "Get the storage budget and its use",
		Doc:     "A new hunt has 64 MiB. Deleting, resetting and erasing work even if the budget is used up.",
		Fresh:   true,
	})
	SetBudget = declare[HuntPath, NewBudget, Budget](Operation{
		ID: "setBudget", Method: "PUT", Path: huntPath + "/budget", Access: permission.Admin,
		Summary: "Set the storage budget",
		Doc: "A change increments the hunt's version. A budget below the present use stops play, and deletes " +
			"nothing.",
		Sample: `{"bytes": 268435456}`,
	})
	GetHuntTime = declare[HuntPath, None, HuntTime](Operation{
		ID: "getHuntTime", Method: "GET", Path: huntPath + "/time", Access: permission.Organize,
		Summary: "Compare a hunt's time with the clock",
		Doc:     "A hunt's time does not follow the server's clock backward, so it stays ahead after a wrong clock.",
	})
	RepairHuntTime = declare[HuntPath, None, HuntTime](Operation{
		ID: "repairHuntTime", Method: "POST", Path: huntPath + "/time/repair", Access: permission.Organize,
		Summary: "Repair a hunt's time",
		Doc: "Moves a hunt that is ahead back to the present, with all events that are dated in the future. They " +
			"keep their order. Check the server's clock first: this cannot be undone. Repeating it has no effect.",
		Idempotent: true,
	})
)

// Hunt is a hunt's public view. Rounds are those that every team has from the start,
// and none before it. Organizers get all rounds, and Document.
type Hunt = show.Overview

// NewHuntParams are the parameters of CreateHunt. They may be nil.
type NewHuntParams struct {
	// The names of up to 100 teams to create with the hunt, separated by commas. Their ids are team-1, team-2 and so
	// on. A repetition adds those that are missing, unless the hunt has been changed.
	Teams string `query:"teams"`
}

// RemovePauseParams are the parameters of RemovePause.
type RemovePauseParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	// The start of the interval.
	From time.Time `query:"from"`
	// Its end.
	Until time.Time `query:"until"`
}

// Hunts is a page of hunts.
type Hunts struct {
	Hunts         []Hunt `json:"hunts"`                     // in order of id
	NextPageToken string `json:"next_page_token,omitempty"` // pass it as page_token for the next page; absent on the last
}

// HuntState is a request to change a hunt's state.
type HuntState struct {
	State  string `json:"state" enum:"draft,open,paused,closed"` // draft hides all clues, paused stops all clocks, and closed shows the solutions
	Reason string `json:"reason,omitempty"`                      // a note that only organizers see
}

// Budget is a hunt's storage budget: the memory that one copy of its document, notices and teams may take.
// The content of uploaded files has quotas of its own.
type Budget struct {
	Bytes     int64 `json:"bytes"`      // the budget
	UsedBytes int64 `json:"used_bytes"` // an estimate that includes indexes
	// Percent, from 0 to 100, is how much of its share the fullest partition uses. The largest teams
	// stop playing at 75, new teams are rejected at 90, and all play stops at 95.
	Percent int  `json:"percent"`
	Low     bool `json:"low"` // percent is at least 50, or 75 with visitors, so an admin should raise the budget
}

// NewBudget is a request to set a hunt's storage budget.
type NewBudget struct {
	Bytes int64 `json:"bytes"` // from 1 MiB to 1 TiB
}

// HuntTime compares a hunt's time with the server's clock.
type HuntTime struct {
	Now     fsm.Time `json:"now"`                // the server's clock
	LogTime fsm.Time `json:"log_time,omitempty"` // the latest time given to a request of the hunt; absent before the first
	// Ahead is true if log_time is more than a minute after now. The hunt's timers then stand still.
	Ahead bool `json:"ahead"`
	// MovedBackSeconds is how far this request has moved log_time back. It is absent if nothing was repaired.
	MovedBackSeconds int64 `json:"moved_back_seconds,omitempty"`
}

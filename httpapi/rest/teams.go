package rest

import (
	"encoding/json"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Endpoints for teams.
var (
	CreateTeam = declare[HuntPath, NewTeam, TeamCreated](Operation{
		ID: "createTeam", Method: "POST", Path: huntPath + "/teams", Access: permission.Register,
		Summary: "Register a team",
		Doc: "The response has the team's token and join code. A start or a time limit that would run before the " +
			"hunt has begun needs a confirmation.",
		Errors: []fsm.Kind{
			fsm.Conflict, fsm.KeyReused, fsm.HuntOver, fsm.HuntNotOpen, fsm.BudgetExceeded, game.NameTaken,
		},
		Headers:  []string{JoinHeader, StateHeader, StartHeader},
		Statuses: createdOnce, Keyed: true, Confirmable: true, MaxBody: MaxBody,
		Sample: `{"name": "The Red Foxes"}`,
	})
	ImportTeams = declare[HuntPath, NewTeam, TeamLine](Operation{
		ID: "importTeams", Method: "POST", Path: huntPath + "/teams:batch", Access: permission.Organize,
		Summary: "Import teams",
		Doc:     "Each line has one result line, in the same order.",
		Keyed:   true, Batch: true, Fresh: true,
		Sample: `{"id": "jays", "name": "The Blue Jays"}`,
	})
	GetStarts = declare[HuntPath, None, Starts](Operation{
		ID: "getStarts", Method: "GET", Path: huntPath + "/starts", Access: permission.Organize,
		Summary: "Summarize the own starts of the teams that have not played",
	})
	ShiftTeams = declare[HuntPath, Shift, Shifted](Operation{
		ID: "shiftTeams", Method: "POST", Path: huntPath + "/teams:shift", Access: permission.Organize,
		Summary: "Move the own starts of all teams that have not played",
		Doc:     "Each team moves once for an `Idempotency-Key`, so a retry moves the teams that a failure left out.",
		Errors:  []fsm.Kind{fsm.Conflict, fsm.KeyReused, fsm.BudgetExceeded},
		Keyed:   true, Confirmable: true, Stepwise: true,
		Sample: `{"by": "30m"}`,
	})
	ListTeams = declare[TeamsParams, None, Teams](Operation{
		ID: "listTeams", Method: "GET", Path: huntPath + "/teams", Access: permission.Results,
		Summary:    "List teams by id",
		ForReaders: true,
	})
	GetTeam = declare[TeamParams, None, Team](Operation{
		ID: "getTeam", Method: "GET", Path: teamPath, Access: permission.TeamResults,
		Summary:    "Get a team and its progress",
		ForReaders: true,
	})
	UpdateTeam = declare[TeamPath, TeamPatch, Team](Operation{
		ID: "updateTeam", Method: "PATCH", Path: teamPath, Access: permission.Organize,
		Summary: "Change a team",
		Doc: "Fields that are absent keep their values. A move to another division is a conflict if the team has " +
			"skipped or bought a clue that it could not have reached there.",
		Errors:      []fsm.Kind{fsm.BudgetExceeded, fsm.Conflict},
		MaxBody:     MaxBody,
		Confirmable: true,
		Sample:      `{"name": "The Red Foxes", "meta": {"class": "7b"}, "reason": "Added the class"}`,
	})
	RotateTeamToken = declare[TeamPath, None, TeamCreated](Operation{
		ID: "rotateTeamToken", Method: "POST", Path: teamPath + "/token", Access: permission.Organize,
		Summary: "Rotate a team's token and join code, revoking the old ones",
		Doc:     "All of the team's players are signed out.",
		Errors:  []fsm.Kind{fsm.Conflict, fsm.KeyReused, fsm.BudgetExceeded},
		Keyed:   true,
	})
	DeleteTeam = declare[TeamPath, None, None](Operation{
		ID: "deleteTeam", Method: "DELETE", Path: teamPath, Access: permission.Organize,
		Summary: "Delete a team",
		Doc: "Its events and photos are deleted, and its tokens and join code are revoked. The id may be used " +
			"again, for a team that shares nothing with this one. A retry with the same `Idempotency-Key` does " +
			"not delete that new team.",
		Keyed: true,
	})
	ResetTeam = declare[TeamPath, None, Team](Operation{
		ID: "resetTeam", Method: "POST", Path: teamPath + "/reset", Access: permission.Organize,
		Summary: "Clear a team's play",
		Doc: "Its guesses, solves, hints, skips, adjustments, questions and photos are deleted, and so is a start " +
			"that it took itself. It keeps its profile, token and join code. A retry of a request that preceded " +
			"the reset is a conflict.",
		Keyed: true,
	})
)

// Starts are the starts that organizers have given to teams that have not played.
type Starts = view.Starts

// Shift is a request to move starts.
type Shift struct {
	By string `json:"by"` // a duration, such as 30m or -1h
}

// Shifted is the response to Shift.
type Shifted struct {
	Teams int `json:"teams"` // how many starts have moved for this key
	// Warnings say if the hunt's end now cuts short the last start.
	Warnings []FieldError `json:"warnings,omitempty"`
}

// TeamsParams are the parameters of ListTeams.
type TeamsParams struct {
	Hunt        fsm.HuntID  `path:"hunt"`
	Search      string      `query:"search"`
	PageSize    int         `query:"page_size"`
	PageToken   string      `query:"page_token"`
	Consistency Consistency `query:"consistency"`
}

// TeamParams are the parameters of GetTeam.
type TeamParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	Team fsm.TeamID `path:"team"`
	// Whether to add the team's rank and division_rank.
	Rank        bool        `query:"rank"`
	View        string      `query:"view"`
	Consistency Consistency `query:"consistency"`
}

// NewTeam registers a team.
type NewTeam struct {
	ID       fsm.TeamID `json:"id,omitempty"`                            // generated if absent; only organizers may set it
	Name     string     `json:"name,omitempty"`                          // required, except of a visitor; at most 200 characters, and need not be unique
	Kind     string     `json:"kind,omitempty" enum:"normal,test,guest"` // default normal; a test team may play before the start, and nothing that it does counts; a guest is listed without a rank
	Division string     `json:"division,omitempty"`                      // teams of a division also have a leaderboard of their own
	// Categories are the ids of up to 10 of the hunt's categories. Only organizers may set them.
	Categories []string `json:"categories,omitempty"`
	// Position, from 1, selects the team's order in rounds with order: spread. Only organizers
	// may set it. The default is the line number in a batch, and otherwise a hash of the id.
	Position         uint32 `json:"position,omitempty"`
	RegistrationCode string `json:"registration_code,omitempty"` // required of a team that registers itself, if the hunt has one
	// CheckName rejects a team that registers itself with name_taken if another team has its name, in any case. It
	// guards against a mistake, and guarantees nothing: it misses a registration at the same moment, and has no
	// effect in a hunt with more than 1,000 teams.
	CheckName bool `json:"check_name,omitempty"`

	StartsAt  *fsm.Time `json:"starts_at,omitempty"`  // replaces the hunt's start for this team; only organizers may set it
	TimeLimit string    `json:"time_limit,omitempty"` // a duration that replaces the hunt's limit; only organizers may set it

	// Meta is a JSON object of at most 4 KiB. Only organizers may set it, and only they and readers see it.
	Meta *json.RawMessage `json:"meta,omitempty"`
}

// TeamCreated is the response to NewTeam and to a token rotation. Token and the join code are
// absent when a self-registration is replayed after more than 10 minutes.
type TeamCreated struct {
	Team  Team   `json:"team"`            // with its join code
	Token string `json:"token,omitempty"` // the team's bearer token

	// Joined is the result of the join that Cairn-Join asks for. If it is absent, join with the team's code.
	Joined *Joined `json:"joined,omitempty"`
}

// TeamLine is one result line of teams:batch. Results are in the order of the request.
type TeamLine struct {
	Team   *Team    `json:"team,omitempty"`                         // absent after an error
	Token  string   `json:"token,omitempty"`                        // the team's bearer token
	Status string   `json:"status,omitempty" enum:"created,exists"` // whether this request or an earlier one created the team
	Error  *Problem `json:"error,omitempty"`                        // why the line failed
}

// Teams is a page of teams.
type Teams struct {
	Teams         []Team `json:"teams"`                     // in order of id
	NextPageToken string `json:"next_page_token,omitempty"` // pass it as page_token for the next page; absent on the last
}

// TeamPatch changes the fields that are present.
type TeamPatch struct {
	Name     *string          `json:"name,omitempty"`                                     // at most 200 characters
	Kind     *string          `json:"kind,omitempty" enum:"normal,test,guest"`            // as at registration
	Status   *string          `json:"status,omitempty" enum:"active,hidden,disqualified"` // a hidden team plays unranked, and a disqualified one cannot play
	Division *string          `json:"division,omitempty"`                                 // an empty string removes it
	Meta     *json.RawMessage `json:"meta,omitempty"`                                     // a JSON object that only organizers and readers see
	Reason   string           `json:"reason,omitempty"`                                   // shown in the team's timeline, unless the request sets meta and no status

	// Categories replace all that the team has; an empty list removes them. At most 10 of the hunt's.
	Categories *[]string `json:"categories,omitempty"`

	StartsAt  *string `json:"starts_at,omitempty"`  // the team's own start, in RFC 3339; an empty string removes it
	TimeLimit *string `json:"time_limit,omitempty"` // the team's own limit, as a duration; an empty string removes it
}

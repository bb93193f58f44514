package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for sessions.
var (
	GetWhoAmI = declare[SessionParams, None, WhoAmI](Operation{
		ID: "whoAmI", Method: "GET", Path: "/v1/whoami", Access: permission.Token,
		Summary:   "Get the principal of the token",
		BigScreen: true, CookieOnly: true,
		ForReaders: true,
	})
	JoinTeam = declare[HuntPath, Join, Joined](Operation{
		ID: "joinTeam", Method: "POST", Path: huntPath + "/join", Access: permission.Open,
		Summary:    "Join a team with its join code, and sign the browser in",
		Doc:        "Failed attempts are rate limited.",
		Errors:     []fsm.Kind{fsm.Forbidden, fsm.HuntOver},
		Headers:    []string{StateHeader, StartHeader},
		Idempotent: true,
		Localized:  true,
		Sample:     `{"code": "$join_code", "player": "Ada"}`,
	})
	FindHunt = declare[None, HuntSearch, FoundHunt](Operation{
		ID: "findHunt", Method: "POST", Path: "/v1/hunts:find", Access: permission.Open,
		Summary: "Find the hunt that a join code belongs to",
		Doc: "It searches all hunts that are not closed, also for a generated registration code. " +
			"A wrong code counts toward the same rate limit as in joining.",
		Errors:     []fsm.Kind{fsm.Forbidden, fsm.NotFound},
		Idempotent: true,
		Sample:     `{"code": "$join_code"}`,
	})
	ReplaceJoinCode = declare[TeamPath, None, Team](Operation{
		ID: "replaceJoinCode", Method: "POST", Path: teamPath + "/join_code", Access: permission.Organize,
		Summary: "Replace a team's join code; its players stay signed in",
		Errors:  []fsm.Kind{fsm.Conflict, fsm.KeyReused, fsm.BudgetExceeded},
		Keyed:   true,
	})
	SignIn = declare[None, NewSession, WhoAmI](Operation{
		ID: "signIn", Method: "POST", Path: "/v1/session", Access: permission.Open,
		Summary: "Sign a browser in with a token",
		Doc: "A team's token is stored in an HttpOnly cookie. Any other is exchanged for a session, which is no " +
			"bearer token, and ends with sign-out, with its token, or after 30 days without use.",
		Errors:  []fsm.Kind{fsm.Unauthenticated, fsm.Forbidden},
		Headers: []string{SessionKeyHeader},
		Sample:  `{"token": "$token"}`,
	})
	SignOut = declare[SessionParams, None, None](Operation{
		ID: "signOut", Method: "DELETE", Path: "/v1/session", Access: permission.Open,
		Summary: "Sign a browser out and revoke its session; the token stays valid",
		Errors:  []fsm.Kind{fsm.Forbidden},
	})
)

// SessionParams are the parameters of GetWhoAmI and SignOut.
type SessionParams struct {
	// Selects the cookie of the browser's team in this hunt, instead of the organizer's cookie.
	Hunt fsm.HuntID `query:"hunt"`
}

// WhoAmI describes the token of the request.
type WhoAmI struct {
	Role      string     `json:"role" enum:"admin,organizer,creator,reader,judge,display,team"` // what the token may do
	Hunt      fsm.HuntID `json:"hunt,omitempty"`                                                // absent if the token is for all hunts
	Team      fsm.TeamID `json:"team,omitempty"`                                                // the id of a team token's team
	Player    string     `json:"player,omitempty"`                                              // the name given when joining
	ExpiresAt *fsm.Time  `json:"expires_at,omitempty"`                                          // absent if the token does not expire

	Name    string `json:"name,omitempty"`     // the token's name, if it has one
	TokenID string `json:"token_id,omitempty"` // the id under which the token is listed; absent for a team
	// Invited is true if the token began as an invitation. An invited organizer of one hunt can invite only judges.
	Invited bool `json:"invited,omitempty"`
	// Proof is derived from the request's Cairn-Session-Key. As the query parameter proof, it replaces
	// that header in a link to a download. It grants nothing without the session's cookie.
	Proof string `json:"proof,omitempty"`
	// Desktop is true for an admin of a node that was started without flags. getSite then reports disruptions.
	Desktop bool `json:"desktop,omitempty"`
	// SingleNode is true for an admin of a cluster that has one node.
	SingleNode bool `json:"single_node,omitempty"`

	Owner string    `json:"owner,omitempty"` // of a creator, or the reader of an owner's hunts: the owner's id
	Quota *Quota    `json:"quota,omitempty"` // of a creator: what it may have
	Use   *OwnerUse `json:"use,omitempty"`   // of a creator: what it has
}

// Join is a request to join a team.
type Join struct {
	Code string `json:"code"` // the team's join code; case, spaces and hyphens are ignored
	// Player is recorded with this player's moves unless a move names another.
	Player string `json:"player,omitempty"`
	// DryRun looks up the team without signing in. It also takes the hunt's registration code.
	DryRun bool `json:"dry_run,omitempty"`
}

// Joined is the response to Join. Token is absent after a dry run.
type Joined struct {
	Team    Team    `json:"team,omitzero"`    // absent after a dry run with the registration code
	Token   string  `json:"token,omitempty"`  // the player's bearer token; absent after a dry run
	Title   string  `json:"title"`            // the hunt's title
	Solo    bool    `json:"solo,omitempty"`   // each team is one person
	Privacy Privacy `json:"privacy,omitzero"` // what to tell the player after a dry run, since a private hunt cannot be read yet

	Occasion    string `json:"occasion,omitempty" enum:"party,lesson,photos,walk"` // it chooses the words of the pages
	Leaderboard string `json:"leaderboard,omitempty" enum:"none"`                  // present if only organizers get ranks

	Languages []string `json:"languages,omitempty"` // those that the hunt is written in; the first is the default
	Language  string   `json:"language,omitempty"`  // the one that was chosen for this response
	Brand     Brand    `json:"brand,omitzero"`      // absent if the hunt has Cairn's look

	// State is the team's whole state, if a header asks for it. It is absent after a dry run, and if it cannot be
	// read at once. A socket then brings it.
	State *Changes `json:"state,omitempty"`
}

// NewSession is a request to sign a browser in.
type NewSession struct {
	Token string `json:"token"` // a bearer token of any role but join
}

// HuntSearch is a request to find a team's hunt.
type HuntSearch struct {
	Code string `json:"code"` // the team's join code
}

// FoundHunt is the response to HuntSearch.
type FoundHunt struct {
	Hunt fsm.HuntID `json:"hunt"` // the id of the hunt
}

package rest

// Join is a request to join a team.
type Join struct {
	Code string `json:"code"` // the team's join code; case, spaces and hyphens are ignored
	// Player is recorded with this player's moves unless a move names another.
	Player string `json:"player,omitempty"`
	// DryRun looks up the team without signing in.
	DryRun bool `json:"dry_run,omitempty"`
}

// Joined is the response to Join. Token is absent after a dry run.
type Joined struct {
	Team    Team    `json:"team"`             // after a dry run, only its id and name are set
	Token   string  `json:"token,omitempty"`  // the player's bearer token; absent after a dry run
	Title   string  `json:"title"`            // the hunt's title
	Privacy Privacy `json:"privacy,omitzero"` // what to tell the player after a dry run, since a private hunt cannot be read yet
}

// NewSession is a request to sign a browser in.
type NewSession struct {
	Token string `json:"token"` // a bearer token of any role but join
}

package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for tokens.
var (
	CreateToken = declare[None, NewToken, TokenCreated](Operation{
		ID: "createToken", Method: "POST", Path: "/v1/tokens", Access: permission.Admin,
		Summary: "Create an admin, organizer, creator, reader, judge, display or join token",
		Doc: "The secret cannot be retrieved later. A creator's token needs the `name` of a new owner, or the id of " +
			"an existing `owner`.\n\nA reader reads the results, timelines and teams of one `hunt`, of one `owner`'s " +
			"hunts, or of all hunts. It changes nothing, and gets no answers, codes, tokens, photos or names of " +
			"players.",
		Errors:   []fsm.Kind{fsm.Conflict, fsm.NotFound},
		Statuses: created, GrantsAccess: true, Keyed: true,
		Sample: `{"role": "organizer", "all_hunts": true, "ttl": "720h"}`,
	})
	ListTokens = declare[Page, None, Tokens](Operation{
		ID: "listTokens", Method: "GET", Path: "/v1/tokens", Access: permission.Admin,
		Summary: "List tokens, without their secrets",
	})
	RevokeToken = declare[TokenPath, None, None](Operation{
		ID: "revokeToken", Method: "DELETE", Path: "/v1/tokens/{id}", Access: permission.Admin,
		Summary: "Revoke a token",
		Doc:     "Its sessions end, and so do the invitations, judge and display tokens and webhooks that it created.",
		Errors:  []fsm.Kind{fsm.Conflict},
	})
	CreateJudge = declare[HuntPath, NewHuntToken, TokenCreated](Operation{
		ID: "createJudge", Method: "POST", Path: huntPath + "/judges", Access: permission.Organize,
		Summary: "Create a token for a judge of the hunt",
		Doc: "A judge can use the hunt's inbox, and otherwise sees only what a spectator sees. The link " +
			"`/admin#token=TOKEN` signs a browser in. A hunt can have 200 judges, whose tokens end with it and " +
			"with the token that created them.",
		Errors:   []fsm.Kind{fsm.TooLarge},
		Statuses: created, Fresh: true, GrantsAccess: true, Keyed: true,
		Sample: `{"name": "Grace", "ttl": "12h"}`,
	})
	ListJudges = declare[HuntPath, None, Judges](Operation{
		ID: "listJudges", Method: "GET", Path: huntPath + "/judges", Access: permission.Organize,
		Summary: "List the hunt's judges, oldest first",
		Doc:     "The list has no secrets, and includes expired tokens.",
	})
	RevokeJudge = declare[JudgePath, None, None](Operation{
		ID: "revokeJudge", Method: "DELETE", Path: huntPath + "/judges/{judge}", Access: permission.Organize,
		Summary: "Revoke a judge's token",
		Doc:     "No node accepts the token once this returns. The judge's decisions remain in effect.",
		Errors:  []fsm.Kind{fsm.NotFound},
	})
	CreateDisplay = declare[HuntPath, NewHuntToken, TokenCreated](Operation{
		ID: "createDisplay", Method: "POST", Path: huntPath + "/displays", Access: permission.Organize,
		Summary: "Create a token that shows the hunt's big screen",
		Doc: "It reads the hunt's summary, leaderboard and score history as a spectator does, even if the hunt is " +
			"private, and nothing else. The link `/h/HUNT/board#token=TOKEN` signs a screen in. A hunt can have " +
			"200, which end with it and with the token that created them.",
		Errors:   []fsm.Kind{fsm.TooLarge},
		Statuses: created, Fresh: true, GrantsAccess: true, Keyed: true,
		Sample: `{"name": "Assembly hall"}`,
	})
	ListDisplays = declare[HuntPath, None, Displays](Operation{
		ID: "listDisplays", Method: "GET", Path: huntPath + "/displays", Access: permission.Organize,
		Summary: "List the hunt's display tokens, oldest first",
	})
	RevokeDisplay = declare[DisplayPath, None, None](Operation{
		ID: "revokeDisplay", Method: "DELETE", Path: huntPath + "/displays/{display}", Access: permission.Organize,
		Summary: "Revoke a display token",
		Errors:  []fsm.Kind{fsm.NotFound},
	})
)

// TokenPath names a token.
type TokenPath struct {
	ID string `path:"id"` // Id of a token.
}

// JudgePath names a judge's token.
type JudgePath struct {
	Hunt  fsm.HuntID `path:"hunt"`
	Judge string     `path:"judge"` // Id of a judge's token.
}

// DisplayPath names a display token.
type DisplayPath struct {
	Hunt    fsm.HuntID `path:"hunt"`
	Display string     `path:"display"` // Id of a display token.
}

// NewToken is a request to create a token. TTL is a duration; the default is no expiry for
// admin and organizer tokens, and 24h for join tokens.
type NewToken struct {
	Role string     `json:"role" enum:"admin,organizer,creator,reader,judge,display,join"` // a join token admits a node to the cluster
	Hunt fsm.HuntID `json:"hunt,omitempty"`                                                // restricts the token to one hunt
	TTL  string     `json:"ttl,omitempty"`                                                 // a duration; the default is 24h for a join token, and otherwise no expiry
	Uses uint32     `json:"uses,omitempty"`                                                // how many nodes a join token admits; unlimited if absent

	Name  string `json:"name,omitempty"`  // says who or what has the token; at most 100 bytes
	Owner string `json:"owner,omitempty"` // the existing owner that a creator signs in as, or whose hunts a reader reads

	// AllHunts confirms that an organizer gets every hunt. Once the cluster has owners, an organizer needs it or
	// a hunt.
	AllHunts bool `json:"all_hunts,omitempty"`
}

// Token is a token without its secret, which only TokenCreated carries.
type Token struct {
	ID        string     `json:"id"`                   // identifies the token, to revoke it
	Role      string     `json:"role"`                 // what the token may do
	Hunt      fsm.HuntID `json:"hunt,omitempty"`       // absent if the token is for all hunts
	Created   fsm.Time   `json:"created_at"`           // when it was issued
	ExpiresAt *fsm.Time  `json:"expires_at,omitempty"` // absent if the token does not expire
	UsesLeft  *uint32    `json:"uses_left,omitempty"`  // absent if its uses are unlimited

	Name    string `json:"name,omitempty"`     // says who or what has the token
	FromKey bool   `json:"from_key,omitempty"` // created with a node's data directory, directly or through other tokens
	Account string `json:"account,omitempty"`  // identifies a person who signs in through the identity provider

	Owner string `json:"owner,omitempty"` // the id of a creator's or reader's owner, or of the owner of its hunt

	CreatedBy  string      `json:"created_by,omitempty"` // the id of the token that it ends with, if any
	Dependents *Dependents `json:"dependents,omitempty"` // in the list of all tokens; absent if there are none

	AcceptBy   *fsm.Time `json:"accept_by,omitempty"`   // when its invitation expires; absent once that is accepted
	AcceptedAt *fsm.Time `json:"accepted_at,omitempty"` // when its invitation was accepted
}

// TokenCreated is the response to NewToken. The secret cannot be retrieved later.
type TokenCreated struct {
	Token
	Secret string `json:"token"` // the bearer token itself
}

// Tokens is a page of tokens.
type Tokens struct {
	Tokens        []Token `json:"tokens"`                    // in order of id
	NextPageToken string  `json:"next_page_token,omitempty"` // pass it as page_token for the next page; absent on the last
}

// NewHuntToken is a request to create a token for a judge or a display.
type NewHuntToken struct {
	Name string `json:"name"`          // shown to other staff, as with a judge's claims and decisions; at most 100 bytes
	TTL  string `json:"ttl,omitempty"` // the time until the token expires, such as "24h"; at the latest, it expires with its creator's
}

// Judges lists the judges of a hunt.
type Judges struct {
	Judges []Token `json:"judges"` // their tokens, oldest first
}

// Displays lists the display tokens of a hunt.
type Displays struct {
	Displays []Token `json:"displays"` // oldest first
}

// Dependents counts what a token has created that ends when it is revoked or expires.
type Dependents struct {
	Judges   int `json:"judges"`   // judge tokens
	Displays int `json:"displays"` // display tokens
	Webhooks int `json:"webhooks"` // of all hunts

	Organizers int `json:"organizers,omitempty"` // invited organizers, whose own dependents end too
}

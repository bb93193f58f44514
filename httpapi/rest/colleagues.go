package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for the colleagues of a hunt: its invited organizers, and its judges.
var (
	InviteColleague = declare[HuntPath, NewInvitation, Invitation](Operation{
		ID: "inviteColleague", Method: "POST", Path: huntPath + "/colleagues", Access: permission.Organize,
		Summary: "Invite an organizer or judge to the hunt, with a link that works once",
		Doc: "The colleague's access ends with the hunt, and with the token that invited them. A hunt can have 50 " +
			"invited organizers, who can invite only judges.",
		Errors:   []fsm.Kind{fsm.TooLarge, fsm.Conflict},
		Statuses: created, Fresh: true, GrantsAccess: true, Keyed: true,
		Sample: `{"name": "Alan", "role": "judge"}`,
	})
	ListColleagues = declare[HuntPath, None, Colleagues](Operation{
		ID: "listColleagues", Method: "GET", Path: huntPath + "/colleagues", Access: permission.Organize,
		Summary: "List the hunt's invited organizers and its judges, oldest first",
		Doc:     "The list has no secrets, and includes invitations that are open or have expired.",
	})
	RevokeColleague = declare[ColleaguePath, None, None](Operation{
		ID: "revokeColleague", Method: "DELETE", Path: huntPath + "/colleagues/{colleague}",
		Access:  permission.Organize,
		Summary: "Withdraw an invitation, or end a colleague's access",
		Doc: "The judge tokens, display tokens and webhooks that the colleague created end too. An invited " +
			"organizer cannot revoke another.",
		Errors: []fsm.Kind{fsm.NotFound},
	})
	AcceptInvitation = declare[None, Acceptance, AcceptedInvitation](Operation{
		ID: "acceptInvitation", Method: "POST", Path: "/v1/invitations:accept", Access: permission.Open,
		Summary: "Exchange an invitation for a token",
		Doc: "Only the first request succeeds. Until the invitation expires, a retry with the same nonce " +
			"returns the same token.",
		Errors:     []fsm.Kind{fsm.NotFound},
		Idempotent: true,
		Sample:     `{"invitation": "$invitation", "nonce": "T4kq9ZrW2mXv7LcB1nYs8D"}`,
	})
)

// ColleaguePath names a colleague's token.
type ColleaguePath struct {
	Hunt      fsm.HuntID `path:"hunt"`
	Colleague string     `path:"colleague"` // Id of a colleague's token.
}

// NewInvitation is a request to invite a colleague.
type NewInvitation struct {
	Name string `json:"name"`                        // shown to other staff and in the audit log; at most 100 bytes
	Role string `json:"role" enum:"organizer,judge"` // a judge can use only the inbox
	// TTL is the time within which the link must be used. The default is 168h, and the most is 720h.
	TTL string `json:"ttl,omitempty"`
}

// Invitation is the response to NewInvitation. Its secret cannot be retrieved later.
type Invitation struct {
	Token
	Secret string `json:"invitation"` // no bearer token; it can only be accepted
	URL    string `json:"url"`        // the link to send, which has the secret in its fragment
	// SharesCodes is present if an organizer is invited to a hunt that has other runs. That person sees the answers
	// and station codes, which those runs use too.
	SharesCodes bool `json:"shares_codes,omitempty"`
}

// Colleagues lists the invited organizers and the judges of a hunt.
type Colleagues struct {
	Colleagues []Token `json:"colleagues"` // their tokens, oldest first
}

// Acceptance is a request to accept an invitation.
type Acceptance struct {
	Invitation string `json:"invitation"`        // its secret
	Nonce      string `json:"nonce"`             // at least 22 random characters, to be kept secret
	DryRun     bool   `json:"dry_run,omitempty"` // only describe the invitation
}

// AcceptedInvitation is the response to Acceptance.
type AcceptedInvitation struct {
	Token
	Secret string `json:"token,omitempty"` // the colleague's bearer token; absent after a dry run
	Title  string `json:"title"`           // the hunt's title; empty for a creator's invitation
}

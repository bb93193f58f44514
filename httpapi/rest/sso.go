package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints with which the console signs staff in through an OpenID Connect provider.
var (
	GetIdentityProvider = declare[None, None, IdentityProvider](Operation{
		ID: "getIdentityProvider", Method: "GET", Path: "/v1/session/oidc", Access: permission.Open,
		Summary: "Get the identity provider through which staff can sign in",
	})
	StartSignIn = declare[None, SignInOptions, SignInRedirect](Operation{
		ID: "startSignIn", Method: "POST", Path: "/v1/session/oidc:start", Access: permission.Open,
		Summary: "Start a sign-in at the identity provider",
		Doc: "It stores nothing, and requires a session key. The provider sends the browser back to " +
			"`/admin/signin`, with a code and the state.",
		Errors:     []fsm.Kind{fsm.Forbidden, fsm.NotFound},
		Headers:    []string{SessionKeyHeader},
		Idempotent: true,
		Sample:     "{}",
	})
	FinishSignIn = declare[None, SignInCode, SignedIn](Operation{
		ID: "finishSignIn", Method: "POST", Path: "/v1/session/oidc:finish", Access: permission.Open,
		Summary: "Exchange the identity provider's code for a session of 12 hours",
		Doc: "Any node accepts it, within 15 minutes of the start and with the same session key. A person with " +
			"neither a role nor an invitation is `forbidden`. The problem's `errors` may then say what the provider " +
			"has left in doubt, under the path `claim`, `overage`, `email`, `email_verified`, `email_host` or " +
			"`userinfo`. After any error, start again.",
		Errors:  []fsm.Kind{fsm.Unauthenticated, fsm.Forbidden, fsm.NotFound, fsm.Conflict, fsm.TooLarge},
		Headers: []string{SessionKeyHeader},
		Sample:  `{"code": "EXAMPLE", "state": "EXAMPLE"}`,
	})
)

// IdentityProvider describes the node's OpenID Connect provider.
type IdentityProvider struct {
	Issuer string `json:"issuer,omitempty"` // its URL; absent if there is none
}

// SignInOptions is a request to start a sign-in.
type SignInOptions struct {
	Prompt bool `json:"prompt,omitempty"` // the provider asks for credentials even if it has a session
}

// SignInRedirect is the response to SignInOptions.
type SignInRedirect struct {
	URL   string `json:"url"`   // the provider's page, to which the browser must go
	State string `json:"state"` // the provider returns it unchanged
}

// SignInCode is a request to finish a sign-in.
type SignInCode struct {
	Code       string     `json:"code"`                 // from the provider's redirect
	State      string     `json:"state"`                // from the same redirect
	Invitation string     `json:"invitation,omitempty"` // the secret of an invitation, to accept with this account
	Hunt       fsm.HuntID `json:"hunt,omitempty"`       // selects among the account's invitations; by default the newest
}

// SignedIn is the response to SignInCode.
type SignedIn struct {
	WhoAmI
	Hunts []fsm.HuntID `json:"hunts,omitempty"` // those that an invited person can sign in to, newest first
}

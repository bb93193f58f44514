package sso

import (
	"fmt"
	"slices"
	"strings"
)

// Doubt is a reason why a rule may have failed to match a person whom it was meant for.
type Doubt struct {
	Code   string // identifies the reason for the console, which has its own texts
	Detail string
}

// The doubts are shown to the person, so they do not depend on whether a rule names that person.
var (
	doubtUnstated = Doubt{"email_verified", "the provider did not say whether the email address is verified, so " +
		"rules on email do not match; if people cannot choose their addresses there, set --oidc-trust-email"}
	doubtUnverified = Doubt{"email", "the provider says that the email address is not verified, so rules on email " +
		"do not match; verify it there"}
	doubtNotHosted = Doubt{"email_host", "Google does not host the email address, which may since have changed " +
		"hands, so rules on email do not match; use an account of Gmail or Workspace, or set --oidc-trust-email"}
	doubtUserInfo = Doubt{"userinfo", "the provider's UserInfo endpoint failed, so only the claims of the ID token " +
		"were used, without --oidc-trust-email"}
)

// The codes of the doubts that name a claim.
const (
	codeOverage = "overage"
	codeClaim   = "claim"
)

// undecided returns why the claims cannot decide one of the rules, none of which has matched. It returns the zero value
// if they decide all. all has the merged claims of signed and info.
//
// Many providers omit a claim that would be empty, but they also omit it when its mapper or scope is switched off. An
// absent claim therefore does not show that a person has left a group.
func undecided(rules []string, all, signed, info claims) (doubt Doubt) {
	for _, rule := range slices.Backward(rules) { // so that the highest role's claim is named
		name, _, _ := strings.Cut(rule, "=")
		switch {
		case signed.withholds(name) || info.withholds(name):
			return Doubt{codeOverage, fmt.Sprintf("the provider has left out the claim %q, as Entra does above 200 "+
				"groups; use rules on app roles, or send only the groups that are assigned to the application", name)}
		case all.lookup(name) == nil || all.lookup(name) == "":
			doubt = Doubt{codeClaim, fmt.Sprintf("the provider sent no claim %q in the ID token or in UserInfo, "+
				"so rules on it do not match; it may need a mapper there, or --oidc-scopes", name)}
		case info.matches(rule):
			doubt = Doubt{codeClaim, fmt.Sprintf("the ID token and UserInfo disagree about the claim %q", name)}
		}
	}
	return doubt
}

// withholds reports whether the provider has a claim's value, but only refers to it (OpenID Connect Core 1.0, section
// 5.6.2). hasgroups is Entra's shorter form of that.
func (c claims) withholds(name string) bool {
	referred, _ := c["_claim_names"].(map[string]any)
	outer, _, _ := strings.Cut(name, ".")
	hasGroups := name == "groups" && c.matches("hasgroups=true")
	return referred[name] != nil || referred[outer] != nil || hasGroups
}

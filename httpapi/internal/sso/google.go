package sso

import "strings"

// googleIssuer is the issuer of all Google accounts, private or of a Workspace.
const googleIssuer = "https://accounts.google.com"

// prompt returns the value of the parameter prompt that lets a person use another account. Google's "OpenID Connect"
// lists only none, consent and select_account, and many other providers do not implement select_account.
func (c Config) prompt() string {
	if c.Issuer == googleIssuer {
		return "select_account"
	}
	return "login"
}

// vouchesFor reports whether the provider's verification of the address in source still holds.
//
// Anyone can create a Google account with an address elsewhere, such as an employer's, and it stays verified after
// the mailbox has passed to another person. By "Verify the Google ID token on your server side", Google is
// authoritative only for Gmail, and for a Workspace, which has the claim hd.
func (c Config) vouchesFor(source claims) bool {
	email, _ := source["email"].(string)
	_, domain, _ := strings.Cut(email, "@")
	gmail := sameAddress(domain, "gmail.com") || sameAddress(domain, "googlemail.com")
	return c.Issuer != googleIssuer || gmail || source["hd"] != nil
}

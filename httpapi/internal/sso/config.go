package sso

import (
	"cmp"
	"errors"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// Config names a provider, and the users that get a role. The zero value disables sign-in.
type Config struct {
	// Issuer is the provider's URL, exactly as its tokens state it.
	Issuer string
	// ClientID and ClientSecret identify Cairn to the provider.
	ClientID     string
	ClientSecret string `json:"-"`
	// Scopes are requested in addition to openid, email and profile.
	Scopes []string
	// Admins, Organizers and Creators are rules of the form CLAIM=VALUE. Any one that matches gives the role, and
	// the first role counts. Creators may also have the rule Anyone.
	Admins, Organizers, Creators []string
	// TrustEmail takes an address as verified if the provider does not say whether it is.
	TrustEmail bool
}

// Anyone is the rule that matches every person whom the provider signs in.
const Anyone = "*"

// Validate returns an error, which names the flag, if c is not usable at the given public URL.
func (c Config) Validate(publicURL string) error {
	rules := slices.Concat(c.Admins, c.Organizers)
	if c.Issuer == "" {
		if c.ClientID != "" || c.ClientSecret != "" || c.TrustEmail || len(rules)+len(c.Creators)+len(c.Scopes) > 0 {
			return errors.New("the other --oidc flags need --oidc-issuer")
		}
		return nil
	}

	switch {
	case !secureURL(c.Issuer) || strings.ContainsAny(c.Issuer, "?#"):
		return errors.New("--oidc-issuer must be an https URL without credentials or a query; http is for localhost")
	case c.ClientID == "":
		return errors.New("--oidc-issuer needs --oidc-client-id")
	case c.ClientSecret == "":
		return errors.New("--oidc-issuer needs --oidc-client-secret-file or CAIRN_OIDC_CLIENT_SECRET")
	case publicURL == "":
		return errors.New("--oidc-issuer needs --public-url, to which the provider sends browsers back")
	}

	creators := slices.DeleteFunc(slices.Clone(c.Creators), func(rule string) bool { return rule == Anyone })
	return cmp.Or(
		checkRules("--oidc-admins", c.Admins),
		checkRules("--oidc-organizers", c.Organizers),
		checkRules("--oidc-creators", creators),
	)
}

// secureURL reports whether a URL has HTTPS or stays on this machine, and has no credentials.
func secureURL(raw string) bool {
	u, err := url.Parse(raw)
	if err != nil || u.Host == "" || u.User != nil {
		return false
	}
	addr, _ := netip.ParseAddr(u.Hostname())
	local := u.Hostname() == "localhost" || addr.IsLoopback()
	localHTTP := u.Scheme == "http" && local
	return u.Scheme == "https" || localHTTP
}

package cli

import (
	"github.com/spf13/pflag"

	"cairn/httpapi/cli/internal/command"
)

// oidcFlags declares the flags with which staff sign in through an identity provider.
func oidcFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	f.StringVar(&cfg.OIDC.Issuer, "oidc-issuer", "",
		"let staff sign in through the OpenID Connect provider at `URL`; the same on all nodes")
	f.StringVar(&cfg.OIDC.ClientID, "oidc-client-id", "", "`ID` under which Cairn is registered at that provider")
	f.StringVar(&cfg.OIDCSecretFile, "oidc-client-secret-file", "",
		"`FILE` with that client's secret (or set CAIRN_OIDC_CLIENT_SECRET)")
	f.StringSliceVar(&cfg.OIDC.Scopes, "oidc-scopes", nil,
		"request `SCOPE[,SCOPE...]` in addition to openid, email and profile")
	f.StringSliceVar(&cfg.OIDC.Admins, "oidc-admins", nil,
		"people with any `CLAIM=VALUE[,...]` are admins, such as groups=ops (default: none)")
	f.StringSliceVar(&cfg.OIDC.Organizers, "oidc-organizers", nil,
		"people with any `CLAIM=VALUE[,...]` organize all hunts (default: none)")
	f.StringSliceVar(&cfg.OIDC.Creators, "oidc-creators", nil,
		"people with any `CLAIM=VALUE[,...]` create hunts of their own; * is anyone (default: none)")
	f.BoolVar(&cfg.OIDC.TrustEmail, "oidc-trust-email", false,
		"take addresses as verified if the provider does not say; only if people cannot choose theirs")

	// A group can have an LDAP name, such as CN=Events,DC=example.
	for _, rules := range []string{"oidc-admins", "oidc-organizers", "oidc-creators"} {
		f.Lookup(rules).Annotations = map[string][]string{command.WholeItems: nil}
	}
}

// readOIDC reads the client's secret, and validates the settings of the identity provider.
func (c *ServeConfig) readOIDC(getenv func(string) string) (err error) {
	if c.OIDC.ClientSecret, err = readSecret("oidc-client-secret", c.OIDCSecretFile, getenv); err != nil {
		return err
	}
	return c.OIDC.Validate(c.Site.PublicURL)
}

package sso

import (
	"log/slog"
	"strings"
	"testing"
)

// The claims are shaped as in Entra's "ID token claims reference" (overage, hasgroups, no email_verified), and as
// Keycloak's UserRealmRoleMappingMapper leaves them by default (no realm_access).
func TestMissingClaimsAreIncomplete(t *testing.T) {
	const (
		overage = `"_claim_names": {"groups": "src1"}, "_claim_sources": {"src1": {"endpoint": "https://graph.test"}}`
		ada     = `"email": "ada@example.org"`
	)
	for _, tt := range []struct{ rule, signed, info, role, doubt, detail string }{
		{"groups=events", overage, "", "creator", "overage", "app roles"},
		{"groups=events", "", overage, "creator", "overage", `"groups"`},
		{"groups=events", `"hasgroups": true`, "", "creator", "overage", `"groups"`},
		{"groups=events", overage + `, "groups": ["other"]`, "", "creator", "overage", `"groups"`},
		{"groups=events", "", "", "creator", "claim", `"groups"`},
		{"groups=events", `"groups": null`, "", "creator", "claim", `"groups"`},
		{"groups=events", `"groups": ""`, "", "creator", "claim", `"groups"`},
		{"groups=events", `"groups": []`, `"groups": ["events"]`, "creator", "claim", "disagree"},
		{"realm_access.roles=events", `"realm_access": {}`, "", "creator", "claim", `"realm_access.roles"`},
		{"email=ada@example.org", "", "", "creator", "claim", `"email"`},
		{"email=ada@example.org", ada, "", "creator", "email_verified", ""},
		{"email=ada@example.org", ada + `, "email_verified": false`, "", "creator", "email", ""},

		// These claims decide the rule.
		{"groups=events", `"groups": []`, "", "creator", "", ""},
		{"groups=events", `"groups": ["other"]`, "", "creator", "", ""},
		{"groups=events", overage, `"groups": ["events"]`, "organizer", "", ""},
		{"groups=events", `"groups": null`, `"groups": ["events"]`, "organizer", "", ""},
		{"roles=events", overage + `, "roles": ["other"]`, "", "creator", "", ""},
	} {
		var log strings.Builder
		c := New(Config{Organizers: []string{tt.rule}, Creators: []string{Anyone}},
			slog.New(slog.NewTextHandler(&log, nil)))

		p := c.identify("1", parseClaims(t, tt.signed), parseClaims(t, tt.info), false)

		if p.Role != tt.role || p.Incomplete != (tt.doubt != "") || p.Doubt.Code != tt.doubt ||
			!strings.Contains(p.Doubt.Detail, tt.detail) {
			t.Errorf("%s with {%s} and {%s}: got %+v", tt.rule, tt.signed, tt.info, p)
		}
		if tt.doubt == "overage" && !strings.Contains(log.String(), "level=WARN") {
			t.Errorf("{%s} and {%s}: an overage logged no warning: %s", tt.signed, tt.info, &log)
		}
	}
}

// The claims and the values of prompt are those of Google's "OpenID Connect" and "Verify the Google ID token on your
// server side".
func TestGoogle(t *testing.T) {
	const verified = `, "email_verified": true`
	conf := Config{Issuer: googleIssuer, Admins: []string{"email=ada@example.org", "email=ada@gmail.com"}}
	if conf.prompt() != "select_account" || (Config{}).prompt() != "login" {
		t.Errorf("the prompts are %s for Google, and otherwise %s", conf.prompt(), Config{}.prompt())
	}

	for _, tt := range []struct{ claims, without, trusted string }{
		{`"email": "ada@gmail.com"` + verified, "admin", "admin"},
		{`"email": "ada@example.org", "hd": "example.org"` + verified, "admin", "admin"},
		{`"email": "ada@example.org"` + verified, "email_host", "admin"},
		{`"email": "ada@example.org", "email_verified": false`, "email", "email"},
	} {
		for trust, want := range map[bool]string{false: tt.without, true: tt.trusted} {
			conf.TrustEmail = trust
			c := New(conf, slog.New(slog.DiscardHandler))
			p := c.identify("1", parseClaims(t, tt.claims), parseClaims(t, tt.claims), false)
			if p.Role+p.Doubt.Code != want {
				t.Errorf("{%s} with trust %t: got %+v, want %s", tt.claims, trust, p, want)
			}
		}
	}
}

func TestRulesThatNeverMatch(t *testing.T) {
	for rules, want := range map[string]string{ // separated by |
		"groups=CN=Events|OU=Groups|DC=example|DC=org": "LDAP",
		"groups=ops|memberOf=cn=events| dc=example":    "LDAP",
		"groups=a| groups=b":                           "spaces",
		"groups = a":                                   "spaces",
		"groups=a,groups=b":                            "its own",
		"groups=a|b":                                   "CLAIM=VALUE",
		"email=*@example.org":                          "whole address",
		"email=@example.org":                           "whole address",
		"email=example.org":                            "whole address",

		"groups=CN=Events,OU=Groups,DC=example,DC=org|ou=staff": "",
		"ou=staff|ou=teachers":                       "",
		"groups=Sales, Europe|email=ada@example.org": "",
	} {
		conf := Config{Issuer: googleIssuer, ClientID: "a", ClientSecret: "b", Creators: strings.Split(rules, "|")}
		err := conf.Validate("https://example.org")
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", rules, err, want)
		}
	}
}

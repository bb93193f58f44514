package sso

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"cairn/httpapi/internal/sso/ssotest"
)

var browser = Browser{Key: []byte("one"), RedirectURL: "https://hunt.example.org/admin/signin"}

type fixture struct {
	*Client
	provider *ssotest.Provider
	logged   strings.Builder
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{provider: ssotest.Start(browser.RedirectURL)}
	t.Cleanup(f.provider.Close)
	f.Client = New(Config{
		Issuer: f.provider.Issuer, ClientID: ssotest.ClientID, ClientSecret: ssotest.ClientSecret,
		Admins: []string{"email=ada@example.org"}, Organizers: []string{"groups=ada-group", "groups=bo-group"},
	}, slog.New(slog.NewTextHandler(&f.logged, nil)))
	return f
}

func (f *fixture) login(t *testing.T, user string) (state, code string) {
	t.Helper()
	url, state, err := f.Start(t.Context(), browser, false)
	if err != nil {
		t.Fatal(err, f.logged.String())
	}
	return state, f.provider.Login(t, url, user)
}

func (f *fixture) finish(t *testing.T, what, state, code string, want error) Person {
	t.Helper()
	person, err := f.Finish(t.Context(), browser, state, code)
	if err != want {
		t.Errorf("%s: got %v, want %v\n%s", what, err, want, &f.logged)
	}
	return person
}

func TestRolesFromClaims(t *testing.T) {
	f := newFixture(t)
	for _, tt := range []struct{ user, name, role string }{
		{"ada", "ada@example.org", "admin"},
		{"bo", "bo@example.org", "organizer"},
		{"cy", "cy@example.org", ""},
		{"mallory", "mallory (", ""},
	} {
		state, code := f.login(t, tt.user)
		if p := f.finish(t, tt.user, state, code, nil); p.Role != tt.role || !strings.HasPrefix(p.Name, tt.name) {
			t.Errorf("%s is %+v", tt.user, p)
		}
	}
	f.provider.Tamper.Store(new(func(token string) string {
		return f.provider.Resign(token, claims{"email": "ada@example.org"})
	}))
	state, code := f.login(t, "cy")
	if p := f.finish(t, "two addresses", state, code, nil); p.Role != "" {
		t.Errorf("the verification of one address counted for another: %+v", p)
	}
}

func TestCodeIsBoundToItsSignIn(t *testing.T) {
	f := newFixture(t)
	state, code := f.login(t, "ada")
	other := Browser{Key: []byte("two"), RedirectURL: browser.RedirectURL}
	if _, err := f.Finish(t.Context(), other, state, code); err != errState {
		t.Errorf("another browser: %v", err)
	}
	f.finish(t, "no state", "", code, errState)
	f.finish(t, "an extended state", "9"+state, code, errState)
	f.now = func() time.Time { return time.Now().Add(stateLifetime) }
	f.finish(t, "too late", state, code, errState)
	f.now = time.Now

	_, stolen := f.login(t, "bo")
	f.finish(t, "an injected code", state, stolen, errRejected)
	if !strings.Contains(f.logged.String(), "invalid_grant") {
		t.Errorf("PKCE did not stop the injected code: %s", &f.logged)
	}
	f.finish(t, "the first use", state, code, nil)
	f.finish(t, "a reused code", state, code, errRejected)
}

func TestForgedIDTokens(t *testing.T) {
	f := newFixture(t)
	try := func(what string, want error, tamper func(string) string) {
		f.provider.Tamper.Store(&tamper)
		state, code := f.login(t, "cy")
		f.finish(t, what, state, code, want)
	}
	for _, tt := range []struct {
		changes claims
		want    error
	}{
		{claims{"aud": []string{"other", ssotest.ClientID}}, nil},
		{claims{"aud": "other"}, errRejected},
		{claims{"aud": []string{"other", ssotest.ClientID}, "azp": "other"}, errRejected},
		{claims{"iss": "https://other.example.org"}, errRejected},
		{claims{"exp": 1}, errRejected},
		{claims{"nonce": "other"}, errRejected},
		{claims{"nonce": nil}, errRejected},
		{claims{"sub": ""}, errRejected},
		{claims{"sub": "ada"}, errUnavailable},
	} {
		try(fmt.Sprint(tt.changes), tt.want, func(token string) string { return f.provider.Resign(token, tt.changes) })
	}
	try("no token", errRejected, func(string) string { return "" })
	try("no signature", errRejected, func(token string) string {
		return base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none"}`)) + "." + strings.Split(token, ".")[1] + "."
	})
	try("a wrong signature", errRejected, func(token string) string {
		forged := f.provider.Resign(token, claims{"groups": "bo-group"})
		return forged[:strings.LastIndex(forged, ".")] + token[strings.LastIndex(token, "."):]
	})
}

func TestProviderOutage(t *testing.T) {
	f := newFixture(t)
	f.provider.Down.Store(true)
	if _, _, err := f.Start(t.Context(), browser, false); err != errUnavailable {
		t.Errorf("start: %v", err)
	}
	f.provider.Down.Store(false)
	state, code := f.login(t, "ada")
	f.provider.Down.Store(true)
	f.finish(t, "down", state, code, errUnavailable)
	f.provider.Down.Store(false)
	f.conf.ClientSecret += "-wrong"
	f.finish(t, "a wrong secret", state, code, errUnavailable)
	log := f.logged.String()
	if strings.Contains(log, ssotest.ClientSecret) || !strings.Contains(log, "invalid_client") {
		t.Errorf("the log must have the cause, and no secret: %s", log)
	}
}

func TestDiscoveryIsChecked(t *testing.T) {
	for _, tt := range []struct {
		endpoint string
		want     error
	}{
		{"https://example.org/auth", nil},
		{"http://example.org/auth", errUnavailable},
		{"javascript://localhost/%0aalert(1)", errUnavailable},
		{"https://example.org/" + strings.Repeat("x", maxResponse), errUnavailable},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprintf(w, `{"issuer": "http://%s", "authorization_endpoint": %q}`, r.Host, tt.endpoint)
		}))
		c := New(Config{Issuer: server.URL}, slog.New(slog.DiscardHandler))
		if _, _, err := c.Start(t.Context(), browser, false); err != tt.want {
			t.Errorf("%.40s: %v", tt.endpoint, err)
		}
		server.Close()
	}
}

func TestClaims(t *testing.T) {
	var c claims
	err := json.Unmarshal([]byte(`{"hd": "example.org", "staff": true, "groups": [{}, "ops"], "name": "a\u202eb",
		"realm": {"roles": ["a=b"]}, "https://example.org/roles": {"lead": {}, "owner": false}}`), &c)
	if err != nil {
		t.Fatal(err)
	}
	for rule, want := range map[string]bool{
		"hd=example.org": true, "hd=example": false, "staff=true": true, "groups=ops": true, "groups=Ops": false,
		"realm.roles=a=b": true, "hd.x=example.org": false, "missing=false": false,
		"https://example.org/roles=lead": true, "https://example.org/roles=owner": false,
	} {
		if c.matches(rule) != want {
			t.Errorf("%s: want %v", rule, want)
		}
	}
	p := Config{Issuer: "a"}.person("1", c)
	other := Config{Issuer: "b"}.person("1", c)
	if p.Role != "" || !strings.HasPrefix(p.Name, "account (") || p.Account == other.Account {
		t.Errorf("got %+v and %+v", p, other)
	}
}

func TestValidate(t *testing.T) {
	const issuer = "https://id.example.org"
	for want, conf := range map[string]Config{
		"need --oidc-issuer":  {Admins: []string{"a=b"}},
		"https URL":           {Issuer: "http://id.example.org"},
		"without credentials": {Issuer: "https://a:b@id.example.org"},
		"--oidc-client-id":    {Issuer: issuer},
		"client-secret-file":  {Issuer: issuer, ClientID: "a"},
		"CLAIM=VALUE":         {Issuer: issuer, ClientID: "a", ClientSecret: "b", Organizers: []string{"groups="}},
	} {
		if err := conf.Validate("https://example.org"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", conf, err, want)
		}
	}
	if (Config{Issuer: issuer, ClientID: "a", ClientSecret: "b"}).Validate("") == nil {
		t.Error("without a public URL, the Host header would choose the redirect")
	}
}

package sso

import (
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// intercept lets respond replace the provider's responses to a path. With a status of 0, the request goes on.
func (f *fixture) intercept(path string, respond func(*http.Request) (status int, body string)) {
	next := f.http.Transport
	f.http.Transport = roundTripper(func(r *http.Request) (*http.Response, error) {
		if r.URL.Path != path {
			return next.RoundTrip(r)
		}
		status, body := respond(r)
		if status == 0 {
			return next.RoundTrip(r)
		}
		w := httptest.NewRecorder()
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		io.WriteString(w, body)
		return w.Result(), nil
	})
}

func TestClientAuthentication(t *testing.T) {
	f := newFixture(t)
	var requests string
	var rejected string // the method that the provider does not accept
	var spendsCodes, spent bool
	f.intercept("/oauth/token", func(r *http.Request) (int, string) {
		method := "post "
		if _, _, ok := r.BasicAuth(); ok {
			method = "basic "
		}
		requests += method

		switch {
		case spent:
			return 400, `{"error": "invalid_grant"}`
		case method == rejected:
			spent = spendsCodes
			return 401, `{"error": "invalid_client"}`
		}
		return 0, ""
	})

	for _, step := range []struct {
		what, rejected     string
		spends, forgedCode bool
		requests           string
		want               error
	}{
		{"a forged code", "", false, true, "basic ", errRejected},
		{"the header is rejected", "basic ", false, false, "basic post ", nil},
		{"the form is remembered", "basic ", false, false, "post ", nil},
		{"a forged code changes nothing", "basic ", false, true, "post ", errRejected},
		{"the first request spends the code", "post ", true, false, "post basic ", errRejected},
		{"the next sign-in works", "post ", true, false, "basic ", nil},
	} {
		requests, rejected, spendsCodes, spent = "", step.rejected, step.spends, false
		state, code := f.login(t, "ada")
		if step.forgedCode {
			code = "forged"
		}
		if f.finish(t, step.what, state, code, step.want); requests != step.requests {
			t.Errorf("%s: the requests were %q, want %q", step.what, requests, step.requests)
		}
	}
}

// Whoever has a code can make its exchange fail, for example by redeeming it in another attempt.
func TestRejectedCodeDoesNotChangeAMethodThatWorks(t *testing.T) {
	f := newFixture(t)
	var responses []string
	var lastWasBasic bool
	f.intercept("/oauth/token", func(r *http.Request) (int, string) {
		if _, _, lastWasBasic = r.BasicAuth(); len(responses) == 0 {
			return 0, ""
		}
		code := responses[0]
		responses = responses[1:]
		return 400, `{"error": "` + code + `"}`
	})
	signIn := func(what string, want error) {
		state, code := f.login(t, "ada")
		f.finish(t, what, state, code, want)
	}

	signIn("the first sign-in", nil)
	responses = []string{"invalid_request", "invalid_grant"}
	signIn("a request that spends its code", errRejected)
	if signIn("the next sign-in", nil); !lastWasBasic {
		t.Error("the method has changed")
	}
}

func TestUserInfoVariants(t *testing.T) {
	f := newFixture(t)
	var status int
	var body string
	f.intercept("/userinfo", func(*http.Request) (int, string) { return status, body })
	f.provider.Tamper.Store(new(func(token string) string {
		return f.provider.Resign(token, claims{"groups": "bo-group"})
	}))

	for _, tt := range []struct {
		status     int
		body, role string
		incomplete bool
	}{
		{401, "the secret token", "organizer", true},
		{200, "<html>", "organizer", true},
		{200, `{"email": "ada@example.org", "email_verified": true}`, "organizer", true},
		{200, `{"sub": "cy", "email": "ada@example.org", "email_verified": null}`, "organizer", true},
		{200, `{"sub": "cy", "email": "cy@example.org", "email_verified": true}`, "organizer", false},
		{200, `{"sub": "cy", "email": "ada@example.org", "email_verified": true, "profile": {}}`, "admin", false},
	} {
		status, body = tt.status, tt.body
		state, code := f.login(t, "cy")
		if p := f.finish(t, body, state, code, nil); p.Role != tt.role || p.Incomplete != tt.incomplete {
			t.Errorf("%d %s: got %+v", status, body, p)
		}
	}
	if log := f.logged.String(); !strings.Contains(log, "status 401") || strings.Contains(log, "secret token") {
		t.Errorf("the log must have the status, and not the body: %s", log)
	}
}

func parseClaims(t *testing.T, members string) (c claims) {
	t.Helper()
	if err := json.Unmarshal([]byte("{"+members+"}"), &c); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestEmailVerification(t *testing.T) {
	const (
		ada    = `"email": "ada@example.org"`
		failed = "failed" // in place of the claims of UserInfo
	)
	for _, tt := range []struct {
		signed, info     string
		without, trusted string // the role or the doubt, without and with TrustEmail
	}{
		{ada + `, "email_verified": true`, "", "admin", "admin"},
		{"", ada + `, "email_verified": "true"`, "admin", "admin"},
		{ada, ada + `, "email_verified": true`, "admin", "admin"},
		{ada, "", "email_verified", "admin"},
		{"", ada + `, "email_verified": null`, "email_verified", "admin"},
		{ada + `, "email_verified": false`, ada, "email", "email"},
		{ada, `"email_verified": false`, "email", "email"},
		{ada + `, "email_verified": "false"`, "", "email", "email"},
		{ada + `, "email_verified": 0`, "", "email", "email"},
		{ada + `, "email_verified": true`, failed, "admin", "admin"},
		{ada, failed, "email_verified", "userinfo"},
	} {
		for trust, want := range map[bool]string{false: tt.without, true: tt.trusted} {
			var log strings.Builder
			c := New(Config{Admins: []string{"email=ada@example.org"}, TrustEmail: trust},
				slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug})))
			p := c.identify("1", parseClaims(t, tt.signed), parseClaims(t, strings.TrimPrefix(tt.info, failed)),
				tt.info == failed)

			got := p.Role
			if got == "" {
				got = p.Doubt.Code
			}
			explained := p.Role != "" || strings.Contains(log.String(), p.Doubt.Detail)
			if got != want || !explained || !strings.Contains(log.String(), "[email") {
				t.Errorf("{%s} and {%s} with trust %t: got %+v, want %s\n%s", tt.signed, tt.info, trust, p, want, &log)
			}
		}
	}
}

func TestCaseAndNumbers(t *testing.T) {
	c := parseClaims(t, `"email": "Kim@Example.org", "name": "Kim", "id": 9007199254740993, "gids": [7, 100]`)
	for rule, want := range map[string]bool{
		"email=kim@example.ORG": true, "email=\u212aim@example.org": false, "name=kim": false,
		"id=9007199254740993": true, "id=9007199254740992": false, "gids=100": true, "gids=10": false,
	} {
		if c.matches(rule) != want {
			t.Errorf("%s: want %v", rule, want)
		}
	}

	// An owner's hunts belong to the account, on which the address has no influence.
	account := func(subject, email string) string { return Config{}.person(subject, claims{"email": email}).Account }
	if kim := account("kim", "kim@a.org"); kim != account("kim", "Kim@a.org") || kim == account("Kim", "kim@a.org") {
		t.Error("an account must depend on the exact subject, and not on the address")
	}
}

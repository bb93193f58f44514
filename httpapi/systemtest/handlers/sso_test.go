package handlers

import (
	"fmt"
	"net/url"
	"testing"

	"cairn/httpapi"
	"cairn/httpapi/internal/openapi"
	"cairn/httpapi/internal/sso"
	"cairn/httpapi/internal/sso/ssotest"
	"cairn/httpapi/rest"
)

const (
	signInURL  = "https://hunt.example.org/admin/signin"
	startPath  = "/v1/session/oidc:start"
	finishPath = "/v1/session/oidc:finish"
)

func newServerWithProvider(t *testing.T) (*server, *ssotest.Provider) {
	provider := ssotest.Start(signInURL)
	t.Cleanup(provider.Close)
	return newServer(t, func(cfg *httpapi.Config) {
		cfg.Site.PublicURL = "https://hunt.example.org"
		cfg.SeparateAdmin = true
		cfg.OIDC = sso.Config{
			Issuer: provider.Issuer, ClientID: ssotest.ClientID, ClientSecret: ssotest.ClientSecret,
			Organizers: []string{"groups=everyone"},
		}
	}), provider
}

// signInExamples returns the examples that need a provider, without its address and the random values.
func signInExamples(t *testing.T) map[string]openapi.Example {
	s, provider := newServerWithProvider(t)
	var to rest.SignInRedirect
	s.must(t, &to, "POST", startPath, "", "{}", rest.SessionKeyHeader, sessionKey)
	body := fmt.Sprintf(`{"code": %q, "state": %q}`, provider.Login(t, to.URL, "ada"), to.State)
	finished := s.must(t, nil, "POST", finishPath, "", body, rest.SessionKeyHeader, sessionKey)
	return map[string]openapi.Example{
		rest.GetIdentityProvider.ID: {Response: exampleOf(`{"issuer": "https://id.example.org"}`)},
		rest.StartSignIn.ID: {
			Request:  exampleOf("{}"),
			Response: exampleOf(`{"url": "https://id.example.org/auth?state=EXAMPLE", "state": "EXAMPLE"}`),
		},
		rest.FinishSignIn.ID: {
			Request: exampleOf(`{"code": "EXAMPLE", "state": "EXAMPLE"}`), Response: exampleOf(finished.body),
		},
	}
}

func TestSignInRedirectIsFixed(t *testing.T) {
	s, _ := newServerWithProvider(t)
	adminPort := &server{s.Handler.(*httpapi.Handler).Admin, s.cluster}
	for port, want := range map[*server]string{s: signInURL, adminPort: "http://example.com/admin/signin"} {
		var to rest.SignInRedirect
		port.must(t, &to, "POST", startPath, "", "{}", rest.SessionKeyHeader, sessionKey,
			"Origin", "http://example.com", "X-Forwarded-Host", "evil.example")
		u, err := url.Parse(to.URL)
		if err != nil || u.Query().Get("redirect_uri") != want || u.Query().Get("code_challenge_method") != "S256" {
			t.Errorf("got %s, want PKCE and a redirect to %s", to.URL, want)
		}
	}
}

func TestSignInNeedsKeyAndOrigin(t *testing.T) {
	s, _ := newServerWithProvider(t)
	for path, body := range map[string]string{startPath: "{}", finishPath: `{"code": "a", "state": "b"}`} {
		if a := s.do(t, "POST", path, "", body); a.status != 400 {
			t.Errorf("%s without a key: %d", path, a.status)
		}
		a := s.do(t, "POST", path, "", body, rest.SessionKeyHeader, sessionKey, "Origin", "https://evil.example")
		if a.status != 403 {
			t.Errorf("%s from another site: %d", path, a.status)
		}
		for i := 0; i < 1000 && a.status != 429; i++ {
			a = s.do(t, "POST", path, "", body, rest.SessionKeyHeader, sessionKey)
		}
		if a.status != 429 {
			t.Errorf("%s has no rate limit", path)
		}
	}
}

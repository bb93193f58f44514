// Package ssotest runs the OpenID Connect provider of github.com/zitadel/oidc for tests.
package ssotest

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/zitadel/oidc/v3/example/server/exampleop"
	"github.com/zitadel/oidc/v3/example/server/storage"
	"github.com/zitadel/oidc/v3/pkg/crypto"
	"github.com/zitadel/oidc/v3/pkg/oidc"
	"github.com/zitadel/oidc/v3/pkg/op"
)

// The credentials of the only client, and of every user.
const (
	ClientID     = "cairn"
	ClientSecret = "client-secret-for-tests"
	Password     = "password"
)

// Provider accepts any user NAME, who has the verified address NAME@example.org and is in the group
// NAME-group. The exception is mallory, who has ada's address without verification.
type Provider struct {
	Issuer string
	// Down makes every request fail with a page that quotes its credentials.
	Down atomic.Bool
	// Tamper, if set, replaces each ID token that is issued.
	Tamper atomic.Pointer[func(idToken string) string]

	server  *httptest.Server
	handler http.Handler
	store   store
}

// Start runs a provider on localhost, which browsers regard as another site than 127.0.0.1. It disables the
// default logger, to which the provider writes.
func Start(redirectURLs ...string) *Provider {
	clients := map[string]*storage.Client{ClientID: storage.WebClient(ClientID, ClientSecret, redirectURLs...)}
	p := &Provider{store: store{storage.NewStorageWithClients(users{}, clients)}}
	p.server = httptest.NewUnstartedServer(http.HandlerFunc(p.serve))
	p.Issuer = "http://" + strings.Replace(p.server.Listener.Addr().String(), "127.0.0.1", "localhost", 1)
	p.handler = exampleop.SetupServer(p.Issuer, p.store, slog.New(slog.DiscardHandler), false)
	p.server.Start()
	return p
}

// Close stops the provider.
func (p *Provider) Close() { p.server.Close() }

func (p *Provider) serve(w http.ResponseWriter, r *http.Request) {
	if p.Down.Load() {
		_, secret, _ := r.BasicAuth()
		http.Error(w, "cannot serve "+secret, http.StatusBadGateway)
		return
	}
	tamper := p.Tamper.Load()
	if tamper == nil || r.URL.Path != "/oauth/token" {
		p.handler.ServeHTTP(w, r)
		return
	}
	recorded := httptest.NewRecorder()
	p.handler.ServeHTTP(recorded, r)
	var response oidc.AccessTokenResponse
	check(json.Unmarshal(recorded.Body.Bytes(), &response))
	response.IDToken = (*tamper)(response.IDToken)
	w.Header().Set("Content-Type", "application/json")
	check(json.NewEncoder(w).Encode(response))
}

// Resign returns an ID token with changed claims and a valid signature.
func (p *Provider) Resign(idToken string, changes map[string]any) string {
	payload, err := base64.RawURLEncoding.DecodeString(strings.Split(idToken, ".")[1])
	check(err)
	var claims map[string]any
	check(json.Unmarshal(payload, &claims))
	maps.Copy(claims, changes)
	key, err := p.store.SigningKey(context.Background())
	check(err)
	signer, err := op.SignerFromKey(key)
	check(err)
	signed, err := crypto.Sign(claims, signer)
	check(err)
	return signed
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// Login opens an authorization URL, fills in the provider's form, and returns the code of its redirect.
func (p *Provider) Login(t testing.TB, authURL, user string) string {
	t.Helper()
	browser := *p.server.Client()
	browser.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if !strings.HasPrefix(r.URL.String(), p.Issuer+"/") {
			return http.ErrUseLastResponse
		}
		return nil
	}
	form, err := browser.Get(authURL)
	if err != nil {
		t.Fatal(err)
	}
	form.Body.Close()
	resp, err := browser.PostForm(p.Issuer+"/login/username", url.Values{
		"id": {form.Request.URL.Query().Get("authRequestID")}, "username": {user}, "password": {Password},
	})
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	back, err := resp.Location()
	if err != nil || !back.Query().Has("code") {
		t.Fatalf("the provider rejected %s: %s, %v", authURL, form.Status, back)
	}
	return back.Query().Get("code")
}

type users struct{}

func (users) ExampleClientID() string { return storage.ServiceUserID }

func (u users) GetUserByUsername(name string) *storage.User { return u.GetUserByID(name) }

func (users) GetUserByID(id string) *storage.User {
	user := &storage.User{ID: id, Username: id, Password: Password, Email: id + "@example.org", EmailVerified: true}
	if id == "mallory" {
		user.Email = "ada@example.org"
		user.EmailVerified = false
	}
	return user
}

// store adds groups to the UserInfo endpoint.
type store struct{ *storage.Storage }

func (s store) SetUserinfoFromToken(ctx context.Context, info *oidc.UserInfo, token, subject, origin string) error {
	info.AppendClaims("groups", []string{"everyone", subject + "-group"})
	return s.Storage.SetUserinfoFromToken(ctx, info, token, subject, origin)
}

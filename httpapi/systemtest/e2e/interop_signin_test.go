//go:build full

package e2e

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"cairn/httpapi/internal/sso/ssotest"
	"cairn/httpapi/rest"
)

const (
	signInOrigin   = "https://hunt.example.org"
	signInRedirect = signInOrigin + "/admin/signin"
	// awkwardSecret has the characters that change when a secret is encoded for the header.
	awkwardSecret = "a+secret/with=signs"
)

type jsonObject = map[string]any

// startWithIssuer waits for an identity provider, and starts a node that uses it.
func startWithIssuer(t *testing.T, issuer string, flags ...string) *cluster {
	t.Helper()
	eventually(t, startWithin, "the provider serves", func() error {
		return getOK(http.DefaultClient, issuer+"/.well-known/openid-configuration")
	})
	secretFile := writeTo(t, filepath.Join(t.TempDir(), "secret"), []byte(awkwardSecret))
	return start(t, 1, append(flags, "--partitions=1", "--public-url", signInOrigin, "--oidc-issuer", issuer,
		"--oidc-client-id=cairn", "--oidc-client-secret-file", secretFile)...)
}

// newProviderBrowser returns a client that keeps cookies, and follows redirects until they lead back to the console.
func newProviderBrowser() *http.Client {
	jar, _ := cookiejar.New(nil)
	return &http.Client{Jar: jar, CheckRedirect: func(r *http.Request, _ []*http.Request) error {
		if strings.HasPrefix(r.URL.String(), signInOrigin) {
			return http.ErrUseLastResponse
		}
		return nil
	}}
}

// authorize starts a sign-in, and opens the provider's URL with further parameters.
func (b *staffBrowser) authorize(atProvider *http.Client, parameters string) rest.SignInCode {
	b.t.Helper()
	var to rest.SignInRedirect
	b.call(200, "POST", "/session/oidc:start", rest.SignInOptions{}, &to)
	resp, err := atProvider.Get(to.URL + "&" + parameters)
	failOn(b.t, err)
	resp.Body.Close()
	back, err := resp.Location()
	if err != nil || !back.Query().Has("code") {
		b.t.Fatalf("the provider responded to %s with %s, %v", resp.Request.URL, resp.Status, back)
	}
	return rest.SignInCode{State: to.State, Code: back.Query().Get("code")}
}

func (b *staffBrowser) wantRole(code rest.SignInCode, role string) {
	b.t.Helper()
	if who := b.finish(200, code); who.Role != role {
		b.t.Errorf("signed in as %+v, want the role %s", who, role)
	}
}

// wantDoubt expects a rejection that names the given doubt, or no doubt if it is empty.
func (b *staffBrowser) wantDoubt(code rest.SignInCode, doubt string) {
	b.t.Helper()
	var p rest.Problem
	b.call(403, "POST", "/session/oidc:finish", code, &p)
	got := ""
	for _, e := range p.Errors {
		got += e.Path
	}
	if got != doubt {
		b.t.Errorf("got %+v, want the doubt %q", p, doubt)
	}
}

// Glewlwyd does not decode the secret in the header, and sends no email_verified.
func TestInteropSignInGlewlwyd(t *testing.T) {
	interop(t)
	g := startGlewlwyd(t)
	ada := g.signIn("ada")
	g.send(ada, "PUT", "/auth/grant/cairn", jsonObject{"scope": "openid"})
	const proceed = "g_continue" // what the provider's own page adds once the user has signed in

	c := startWithIssuer(t, g.api+"/oidc", "--oidc-admins=email=ada@example.org")
	b := &staffBrowser{cluster: c, key: rand.Text()}
	b.wantDoubt(b.authorize(ada, proceed), "email_verified")
	c.awaitLog(0, "set --oidc-trust-email")

	c = startWithIssuer(t, g.api+"/oidc", "--oidc-admins=email=ada@example.org", "--oidc-trust-email")
	b = &staffBrowser{cluster: c, key: rand.Text()}
	code := b.authorize(ada, proceed)
	b.wantRole(code, "admin")
	b.finish(401, code) // a reused code
	b.wantRole(b.authorize(ada, proceed), "admin")
}

type glewlwyd struct {
	t   *testing.T
	api string
}

const glewlwydConfig = `port=%[1]s
bind_address="127.0.0.1"
external_url="http://127.0.0.1:%[1]s"
login_url="login.html"
api_prefix="api"
log_mode="console"
log_level="WARNING"
cookie_secure=0
admin_scope="g_admin"
profile_scope="g_profile"
user_module_path="/usr/lib/glewlwyd/user"
client_module_path="/usr/lib/glewlwyd/client"
user_auth_scheme_module_path="/usr/lib/glewlwyd/scheme"
plugin_module_path="/usr/lib/glewlwyd/plugin"
hash_algorithm="SHA512"
database={ type="sqlite3"; path=%[2]q; };
`

// startGlewlwyd runs Debian's Glewlwyd with the client cairn and the user ada.
func startGlewlwyd(t *testing.T) glewlwyd {
	program, dir, addr := needProgram(t, "glewlwyd"), t.TempDir(), unusedAddr(t)
	database := filepath.Join(dir, "db")
	const schema = "/usr/share/dbconfig-common/data/glewlwyd/install/sqlite3"
	if out, err := exec.Command(needProgram(t, "sqlite3"), database, ".read "+schema).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	_, port, _ := net.SplitHostPort(addr)
	config := writeTo(t, filepath.Join(dir, "conf"), fmt.Appendf(nil, glewlwydConfig, port, database))
	runUntilEnd(t, exec.Command(program, "--config-file", config))
	eventually(t, startWithin, "Glewlwyd serves", func() error {
		return getOK(http.DefaultClient, "http://"+addr+"/config")
	})

	key, err := rsa.GenerateKey(rand.Reader, 2048)
	failOn(t, err)
	public, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	failOn(t, err)
	asPEM := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}

	g := glewlwyd{t, "http://" + addr + "/api"}
	admin := g.signIn("admin")
	g.send(admin, "POST", "/mod/plugin/", jsonObject{"module": "oidc", "name": "oidc", "parameters": jsonObject{
		"iss":                    g.api + "/oidc",
		"jwt-type":               "rsa",
		"jwt-key-size":           "256",
		"key":                    asPEM("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key)),
		"cert":                   asPEM("PUBLIC KEY", public),
		"access-token-duration":  3600, // if this default is omitted, UserInfo rejects every token
		"jwks-show":              true,
		"auth-type-code-enabled": true,
		"pkce-allowed":           true,
		"email-claim":            "mandatory",
	}})
	g.send(admin, "POST", "/client/", jsonObject{
		"client_id":                  "cairn",
		"confidential":               true,
		"client_secret":              awkwardSecret,
		"redirect_uri":               []string{signInRedirect},
		"authorization_type":         []string{"code"},
		"token_endpoint_auth_method": []string{"client_secret_basic", "client_secret_post"},
		"scope":                      []string{},
	})
	g.send(admin, "POST", "/user/", jsonObject{
		"username": "ada", "password": "password", "email": "Ada@Example.org", "scope": []string{"openid", "g_profile"},
	})
	return g
}

func (g glewlwyd) signIn(user string) *http.Client {
	browser := newProviderBrowser()
	g.send(browser, "POST", "/auth/", jsonObject{"username": user, "password": "password"})
	return browser
}

func (g glewlwyd) send(browser *http.Client, method, path string, in jsonObject) {
	g.t.Helper()
	body, _ := json.Marshal(in)
	req, err := http.NewRequest(method, g.api+path, bytes.NewReader(body))
	failOn(g.t, err)
	req.Header.Set("Content-Type", "application/json")
	resp, err := browser.Do(req)
	failOn(g.t, err)
	defer resp.Body.Close()
	if text, _ := io.ReadAll(resp.Body); resp.StatusCode != http.StatusOK {
		g.t.Fatalf("%s %s: %s: %s", method, path, resp.Status, text)
	}
}

// startOIDCProvider runs testdata/oidc-provider.mjs with further metadata of the client, and returns its issuer.
func startOIDCProvider(t *testing.T, client jsonObject) string {
	dir, addr := t.TempDir(), unusedAddr(t)
	install := exec.Command(needProgram(t, "npm"), "install", "--prefix", dir, "--ignore-scripts", "--no-audit",
		"oidc-provider@9.16.1")
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	script, err := os.ReadFile("testdata/oidc-provider.mjs")
	failOn(t, err)

	client["client_id"] = "cairn"
	client["client_secret"] = awkwardSecret
	client["redirect_uris"] = []string{signInRedirect}
	metadata, _ := json.Marshal(client)
	_, port, _ := net.SplitHostPort(addr)
	path := writeTo(t, filepath.Join(dir, "provider.mjs"), script)
	runUntilEnd(t, exec.Command(needProgram(t, "node"), path, port, string(metadata)))
	return "http://" + addr
}

func TestInteropSignInOIDCProvider(t *testing.T) {
	interop(t)
	for name, client := range map[string]jsonObject{
		"basic": {},
		"post, signed UserInfo": {
			"token_endpoint_auth_method": "client_secret_post", "userinfo_signed_response_alg": "RS256",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := startWithIssuer(t, startOIDCProvider(t, client), "--oidc-trust-email",
				"--oidc-admins=email=kim@example.org", "--oidc-organizers=department=42",
				"--oidc-creators=department=7")
			b := &staffBrowser{cluster: c, key: rand.Text()}

			// as takes the claims of the ID token and of UserInfo. The latter fails if they are null.
			as := func(subject, signed, info string) rest.SignInCode {
				hint := fmt.Sprintf(`{"sub": %q, "id_token": %s, "userinfo": %s}`, subject, signed, info)
				return b.authorize(newProviderBrowser(), "login_hint="+url.QueryEscape(hint))
			}
			b.wantRole(as("1", `{}`, `{"email": "Kim@Example.org", "email_verified": true}`), "admin")
			b.wantRole(as("2", `{}`, `{"email": "kim@example.org", "email_verified": null}`), "admin")
			b.wantRole(as("3", `{"email": "kim@example.org", "email_verified": true}`, `null`), "admin")
			b.wantDoubt(as("4", `{"email": "kim@example.org"}`, `{"email_verified": false}`), "email")
			b.wantDoubt(as("5", `{"email": "kim@example.org"}`, `null`), "userinfo")
			b.wantDoubt(as("6", `{"email": "\u212aim@example.org", "email_verified": true}`,
				`{"department": 1}`), "")
			b.wantDoubt(as("6", `{"email": "lee@example.org", "email_verified": true}`, `{}`), "claim")

			// While UserInfo fails, an admin does not become a creator, which would end its session.
			b.wantRole(as("7", `{"department": 7}`, `{"email": "kim@example.org"}`), "admin")
			b.wantDoubt(as("7", `{"department": 7}`, `null`), "userinfo")
			b.call(200, "GET", "/tokens", nil, nil)
			b.wantRole(as("8", `{}`, `{"department": 42}`), "organizer")

			// Hunts belong to the subject, whatever its address.
			b.wantRole(as("bo", `{"department": 7, "email": "bo@example.org"}`, `{}`), "creator")
			var hunt rest.Hunt
			b.call(201, "POST", "/hunts", json.RawMessage(smallHunt), &hunt)
			b.wantRole(as("Bo", `{"department": 7, "email": "Bo@example.org"}`, `{}`), "creator")
			b.call(403, "GET", "/hunts/"+string(hunt.ID)+"/teams", nil, nil)
			b.wantRole(as("bo", `{"department": 7, "email": "BO@example.org"}`, `null`), "creator")
			b.call(200, "GET", "/hunts/"+string(hunt.ID)+"/teams", nil, nil)
		})
	}
}

// Above 200 groups, Entra omits the claim, and sends _claim_names or hasgroups ("ID token claims reference").
func TestGroupOverageRevokesNothing(t *testing.T) {
	parallel(t)
	provider := ssotest.Start(signInRedirect)
	t.Cleanup(provider.Close)
	secretFile := writeTo(t, filepath.Join(t.TempDir(), "secret"), []byte(ssotest.ClientSecret))
	c := start(t, 1, "--partitions=1", "--public-url", signInOrigin, "--oidc-issuer", provider.Issuer,
		"--oidc-client-id", ssotest.ClientID, "--oidc-client-secret-file", secretFile,
		"--oidc-organizers=groups=events", "--oidc-creators=*")
	b := &staffBrowser{cluster: c, key: rand.Text()}
	with := func(claims jsonObject) rest.SignInCode {
		provider.Tamper.Store(new(func(token string) string { return provider.Resign(token, claims) }))
		var to rest.SignInRedirect
		b.call(200, "POST", "/session/oidc:start", rest.SignInOptions{}, &to)
		return rest.SignInCode{State: to.State, Code: provider.Login(t, to.URL, "ada")}
	}

	b.wantRole(with(jsonObject{"groups": []string{"events"}}), "organizer")
	var hunt rest.Hunt
	b.call(201, "POST", "/hunts", json.RawMessage(smallHunt), &hunt)
	b.call(201, "POST", "/hunts/"+string(hunt.ID)+"/judges", rest.NewHuntToken{Name: "Bo"}, nil)
	hasJudge := func() bool { return strings.Contains(c.mustSend("GET", "/v1/tokens", ""), `"judge"`) }

	b.wantDoubt(with(jsonObject{"hasgroups": true}), "overage")
	b.wantDoubt(with(jsonObject{
		"_claim_names":   jsonObject{"groups": "src1"},
		"_claim_sources": jsonObject{"src1": jsonObject{"endpoint": provider.Issuer + "/getMemberObjects"}},
	}), "overage")
	c.awaitLog(0, "use rules on app roles")
	if !hasJudge() {
		t.Fatal("an overage has revoked the judge")
	}

	b.wantRole(with(jsonObject{"groups": []string{"other"}}), "creator")
	if hasJudge() {
		t.Error("the judge has outlasted the organizer's role")
	}
}

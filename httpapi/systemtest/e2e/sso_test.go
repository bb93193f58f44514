//go:build full

package e2e

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cairn/httpapi/internal/sso/ssotest"
	"cairn/httpapi/rest"
)

// staffBrowser is a console whose requests alternate between two nodes.
type staffBrowser struct {
	*cluster
	provider    *ssotest.Provider
	key, cookie string
	node        int
}

func (b *staffBrowser) call(want int, method, path string, in, out any) {
	b.t.Helper()
	var body []byte
	if in != nil {
		body, _ = json.Marshal(in)
	}
	b.node = (1 - b.node) % b.Nodes()
	status, header, response := b.send(b.node, method, "/v1"+path, "", bytes.NewReader(body),
		rest.SessionKeyHeader, b.key, "Cookie", b.cookie)
	if status != want || (out != nil && json.Unmarshal(response, out) != nil) {
		b.t.Fatalf("%s %s: %d %s, want %d", method, path, status, response, want)
	}
	if cookie, err := http.ParseSetCookie(header.Get("Set-Cookie")); err == nil {
		b.cookie = cookie.Name + "=" + cookie.Value
	}
}

func (b *staffBrowser) login(user, invitation string) rest.SignInCode {
	b.t.Helper()
	var to rest.SignInRedirect
	b.call(200, "POST", "/session/oidc:start", rest.SignInOptions{}, &to)
	return rest.SignInCode{State: to.State, Code: b.provider.Login(b.t, to.URL, user), Invitation: invitation}
}

func (b *staffBrowser) finish(want int, code rest.SignInCode) (who rest.SignedIn) {
	b.t.Helper()
	b.call(want, "POST", "/session/oidc:finish", code, &who)
	return who
}

// startProvider returns an identity provider, and the flags of nodes at which its user ada is an admin.
func startProvider(t *testing.T) (*ssotest.Provider, []string) {
	provider := ssotest.Start("https://hunt.example.org/admin/signin")
	t.Cleanup(provider.Close)
	secretFile := filepath.Join(t.TempDir(), "secret")
	failOn(t, os.WriteFile(secretFile, []byte(ssotest.ClientSecret+"\n"), 0o600))
	return provider, []string{
		"--public-url=https://hunt.example.org", "--oidc-issuer", provider.Issuer, "--oidc-client-id", ssotest.ClientID,
		"--oidc-client-secret-file", secretFile, "--oidc-admins=email=ada@example.org",
	}
}

// signInStaff signs in an admin, and a colleague who is invited to a hunt.
func (c *cluster) signInStaff(provider *ssotest.Provider, hunt string) {
	ada := &staffBrowser{cluster: c, provider: provider, key: rand.Text()}
	ada.finish(200, ada.login("ada", ""))
	var invitation rest.Invitation
	ada.call(201, "POST", "/hunts/"+hunt+"/colleagues", rest.NewInvitation{Name: "Cy", Role: "judge"}, &invitation)
	cy := &staffBrowser{cluster: c, provider: provider, key: rand.Text()}
	cy.finish(200, cy.login("cy", invitation.Secret))
}

func TestSingleSignOn(t *testing.T) {
	parallel(t)
	provider, flags := startProvider(t)
	provider.Down.Store(true)
	flags = append(flags, "--log-level=debug", "--debug", "127.0.0.1:0", "--oidc-organizers=groups=bo-group")
	c := start(t, 3, flags...)
	newBrowser := func() *staffBrowser { return &staffBrowser{cluster: c, provider: provider, key: rand.Text()} }
	bo := newBrowser()
	cy := newBrowser()
	mallory := newBrowser()
	bo.call(503, "POST", "/session/oidc:start", rest.SignInOptions{}, nil)
	provider.Down.Store(false)

	code := bo.login("bo", "")
	mallory.finish(401, code)
	organizer := bo.finish(200, code)
	bo.finish(401, code)
	bo.finish(401, mallory.login("mallory", ""))
	bo.call(403, "GET", "/tokens", nil, nil)
	bo.call(201, "POST", "/hunts", json.RawMessage(`{"id":"attic","clues":[{"id":"box","answers":["x"]}]}`), nil)

	var invitation rest.Invitation
	bo.call(201, "POST", "/hunts/attic/colleagues", rest.NewInvitation{Name: "Cy", Role: "organizer"}, &invitation)
	cy.finish(403, cy.login("cy", ""))
	cy.finish(200, cy.login("cy", invitation.Secret))
	mallory.finish(404, mallory.login("mallory", invitation.Secret))
	mallory.finish(403, mallory.login("mallory", ""))
	replaced := *cy
	if who := cy.finish(200, cy.login("cy", "")); who.Hunt != "attic" || who.Name != "cy@example.org" {
		t.Errorf("the colleague returned as %+v", who)
	}
	replaced.call(401, "GET", "/whoami", nil, nil)
	bo.call(204, "DELETE", "/hunts/attic/colleagues/"+invitation.ID, nil, nil)
	cy.call(401, "GET", "/whoami", nil, nil)
	cy.finish(403, cy.login("cy", ""))

	ada := newBrowser()
	ada.finish(200, ada.login("ada", ""))
	provider.Down.Store(true)
	ada.call(204, "DELETE", "/tokens/"+organizer.TokenID, nil, nil)
	bo.call(401, "GET", "/whoami", nil, nil)
	var log rest.AuditLog
	ada.call(200, "GET", "/audit", nil, &log)
	var acts []string
	for _, r := range log.Records {
		if name, ok := strings.CutSuffix(r.Actor.Name, "@example.org"); ok {
			acts = append(acts, name+" "+r.Action)
		}
	}
	slices.Sort(acts)
	if want := []string{
		"ada token.revoke", "ada token.sign_in", "bo hunt.create", "bo token.invite", "bo token.revoke",
		"bo token.sign_in", "cy token.accept", "cy token.sign_in", "cy token.sign_in",
	}; !slices.Equal(acts, want) {
		t.Errorf("the audit log has %q", acts)
	}
	checkClientSecretIsHidden(t, c)
}

func checkClientSecretIsHidden(t *testing.T, c *cluster) {
	path := filepath.Join(t.TempDir(), "bundle.tar.gz")
	c.mustCLI("debug", "bundle", "--to", path, "--debug", c.DebugURL(0), "--data", c.Data(0))
	gzipped, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	archive, err := gzip.NewReader(bytes.NewReader(gzipped))
	if err != nil {
		t.Fatal(err)
	}
	bundle, err := io.ReadAll(archive)
	if err != nil {
		t.Fatal(err)
	}
	help := runCommand(t, []string{"CAIRN_OIDC_CLIENT_SECRET=" + ssotest.ClientSecret}, "serve", "--help")
	for name, text := range map[string]string{
		"bundle": string(bundle), "help": help.stdout, "log": c.logSince(0, 0) + c.logSince(1, 0),
	} {
		if text == "" || strings.Contains(text, ssotest.ClientSecret) {
			t.Errorf("the %s is empty, or has the client's secret", name)
		}
	}
}

package handlers

import (
	"crypto/rand"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const (
	keyHeader  = "Cairn-Session-Key"
	sessionKey = "0123456789abcdef0123456789abcdef"
)

// signIn returns the cookie of a new session.
func (s *server) signIn(t *testing.T, token string, headers ...string) string {
	t.Helper()
	return s.must(t, nil, "POST", "/v1/session", "", `{"token":"`+token+`"}`, headers...).cookie(t)
}

func (s *server) newToken(t *testing.T, path, creator, body string) (made rest.TokenCreated) {
	t.Helper()
	s.must(t, &made, "POST", path, creator, body)
	return made
}

func TestStaffSession(t *testing.T) {
	s := newRealServer(t)
	token := s.newToken(t, "/v1/tokens", apitest.Admin, `{"role":"organizer"}`)
	whoAmI := func(cookie string) response { return s.do(t, "GET", "/v1/whoami", "", "", "Cookie", cookie) }
	laptop := s.signIn(t, token.Secret)
	phone := s.signIn(t, token.Secret)
	whoAmI(laptop).is(t, 200, "a session")
	whoAmI("cairn_staff="+token.Secret).is(t, 401, "a token as a cookie")
	secret := strings.TrimPrefix(laptop, "cairn_staff=")
	s.do(t, "GET", "/v1/whoami", secret, "").is(t, 401, "a session as a bearer token")
	s.do(t, "POST", "/v1/session", "", `{"token":"`+secret+`"}`).is(t, 401, "a session of a session")

	s.must(t, nil, "DELETE", "/v1/session", "", "", "Cookie", laptop)
	whoAmI(laptop).is(t, 401, "a copy after sign-out")
	whoAmI(phone).is(t, 200, "another browser")

	again := s.signIn(t, token.Secret, "Cookie", phone)
	whoAmI(phone).is(t, 401, "a replaced session")
	s.must(t, nil, "DELETE", "/v1/tokens/"+token.ID, apitest.Admin, "")
	whoAmI(again).is(t, 401, "a session of a revoked token")
}

func TestSignInsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		for range 60 {
			s.signIn(t, apitest.OfMaze)
		}
		s.do(t, "POST", "/v1/session", "", `{"token":"`+apitest.OfMaze+`"}`).is(t, 429, "one more")
		s.signIn(t, apitest.Admin)
	})
}

// TestCookieAloneIsNotEnough plays a server on another port, which has received the console's cookie.
func TestCookieAloneIsNotEnough(t *testing.T) {
	w := newMatrixWorld(t, false)
	cookie := w.signIn(t, apitest.Admin, keyHeader, sessionKey)
	bodies := bodiesOf(t, false)
	_, rows := parseMatrix(t)
	for _, r := range rows {
		if r.open() || (r.reads() && (r.path == "/v1/whoami" || strings.Contains(r.path, "/media/"))) {
			continue
		}
		send := func(headers ...string) response {
			return w.do(unchecked{t}, r.method, withFileIDs(r.path), "", bodies[r.String()], headers...)
		}
		anonymous := send().status
		send("Cookie", cookie).is(t, anonymous, r.String())
		send("Cookie", cookie, keyHeader, "x"+sessionKey).is(t, anonymous, r.String()+" with a wrong key")
	}
	var who rest.WhoAmI
	w.must(t, &who, "GET", "/v1/whoami", "", "", "Cookie", cookie)
	if who.Proof != "" {
		t.Error("the cookie yields the proof")
	}

	keyless := w.signIn(t, apitest.Admin)
	for _, path := range []string{
		"/v1/tokens", "/v1/cluster/backups",
		"/v1/hunts/maze/judges", "/v1/hunts/maze/displays", "/v1/hunts/maze/webhooks",
	} {
		a := w.do(t, "POST", path, "", bodies["POST "+path], "Cookie", keyless, keyHeader, sessionKey)
		a.is(t, 403, path+" with a session that has no key")
	}
}

func TestLinkRunsNoExport(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	const export = "/v1/hunts/maze/export?results=true"
	var who rest.WhoAmI
	a := s.must(t, &who, "POST", "/v1/session", "", `{"token":"`+apitest.Admin+`"}`, keyHeader, sessionKey)
	if c := a.setCookie(t); c.SameSite != http.SameSiteStrictMode || !c.HttpOnly {
		t.Errorf("the cookie is %s", c)
	}
	// Links from another site, another port, a mail program and a hunt's text, and any link over plain HTTP.
	for site, want := range map[string]int{
		"cross-site": 403, "same-site": 403, "none": 401, "same-origin": 401, "": 401,
	} {
		s.do(t, "GET", export, "", "", "Cookie", a.cookie(t), "Sec-Fetch-Site", site).is(t, want, "a link: "+site)
	}
	s.do(t, "GET", export+"&proof="+who.Proof, "", "", "Cookie", a.cookie(t)).is(t, 200, "the console's link")
	s.do(t, "GET", export+"&proof="+who.Proof, "", "").is(t, 401, "that link in another browser")
	s.do(t, "DELETE", "/v1/hunts/maze?proof="+who.Proof, "", "", "Cookie", a.cookie(t)).is(t, 401, "a write")
}

func TestDependentsEndWithTheirCreator(t *testing.T) {
	s := newRealServer(t)
	s.withMaze(t)
	creator := s.newToken(t, "/v1/tokens", apitest.Admin, `{"role":"organizer","ttl":"1h"}`)
	dependents := []rest.TokenCreated{
		s.newToken(t, "/v1/hunts/maze/judges", creator.Secret, `{"name":"Ada"}`),
		s.newToken(t, "/v1/hunts/maze/judges", creator.Secret, `{"name":"Bo","ttl":"2h"}`),
		s.newToken(t, "/v1/hunts/maze/displays", creator.Secret, `{"name":"Hall"}`),
	}
	cookie := s.signIn(t, dependents[0].Secret)
	other := s.judge(t, "maze", "Cy")
	for _, token := range []string{creator.Secret, apitest.Admin} {
		s.must(t, nil, "POST", "/v1/hunts/maze/webhooks", token, `{"url":"https://example.org/hook"}`)
	}
	list := s.must(t, nil, "GET", "/v1/tokens", apitest.Admin, "").body
	if !strings.Contains(list, `"dependents":{"judges":2,"displays":1,"webhooks":1}`) {
		t.Errorf("the list does not count the dependents: %s", list)
	}

	s.must(t, nil, "DELETE", "/v1/tokens/"+creator.ID, apitest.Admin, "")
	for _, d := range dependents {
		if d.ExpiresAt == nil || *d.ExpiresAt != *creator.ExpiresAt {
			t.Errorf("%s expires at %v, and its creator at %v", d.Name, d.ExpiresAt, creator.ExpiresAt)
		}
		s.do(t, "GET", "/v1/whoami", d.Secret, "").is(t, 401, d.Name)
	}
	s.do(t, "GET", "/v1/whoami", "", "", "Cookie", cookie).is(t, 401, "a judge's session")
	s.do(t, "GET", "/v1/whoami", other.Secret, "").is(t, 200, "the judge of another token")
	var hooks rest.Webhooks
	s.must(t, &hooks, "GET", "/v1/hunts/maze/webhooks", apitest.Admin, "")
	if len(hooks.Webhooks) != 1 {
		t.Errorf("%d webhooks remain, want the admin's", len(hooks.Webhooks))
	}
}

func TestWebhookExpiresWithItsCreator(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		creator := s.newToken(t, "/v1/tokens", apitest.Admin, `{"role":"organizer","ttl":"1h"}`)
		var hook rest.Webhook
		s.must(t, &hook, "POST", "/v1/hunts/maze/webhooks", creator.Secret, `{"url":"https://receiver.invalid/hook"}`)
		var reads atomic.Int64
		s.cluster.Fault = func(op string) error {
			if op == "Scatter" {
				reads.Add(1)
			}
			return nil
		}
		polls := func() bool {
			// A wrong guess wakes the webhook, and sends nothing.
			s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/submissions", red, `{"clue":"gate","answer":"`+rand.Text()+`"}`)
			reads.Store(0)
			s.cluster.Game().Webhooks.Maintain(t.Context())
			time.Sleep(time.Minute)
			synctest.Wait()
			return reads.Load() > 0
		}
		if !polls() {
			t.Error("the webhook does not read events")
		}
		s.advance(time.Hour)
		if polls() {
			t.Error("the webhook still reads events")
		}
		a := s.must(t, nil, "GET", "/v1/hunts/maze/webhooks", apitest.Admin, "")
		if !strings.Contains(a.body, "expired") {
			t.Errorf("the list does not explain it: %s", a.body)
		}

		s.must(t, nil, "POST", "/v1/hunts/maze/webhooks/"+hook.ID+"/takeover", apitest.Admin, "")
		if !polls() {
			t.Error("the webhook does not continue after a takeover")
		}
	})
}

func TestJudgeBonusIsBounded(t *testing.T) {
	h := newTestHunt(t, `"clues":[{"id":"pose","points":40,"answers":[{"kind":"photo"}]}]`, "red", "blue")
	judge := h.judge(t, "h", "Ada").Secret
	accept := "/v1/hunts/h/inbox/" + h.sendPhoto("red", "pose", 1) + "/accept"
	h.do(t, "POST", accept, judge, `{"bonus":41}`).is(t, 400, "more than the clue's points")
	h.do(t, "POST", accept, judge, `{"bonus":40}`).is(t, 200, "the clue's points")
	h.post(nil, "/inbox/"+h.sendPhoto("blue", "pose", 2)+"/accept", apitest.Organizer, `{"bonus":41}`)
	h.wantBoard("1 blue 81", "2 red 80")
}

// interruptedBody calls a function before it is read.
type interruptedBody struct {
	io.Reader
	before func()
}

func (b interruptedBody) Read(p []byte) (int, error) {
	b.before()
	return b.Reader.Read(p)
}

// TestRevokedWhileBodyArrives revokes a token between the headers of each request and its body.
func TestRevokedWhileBodyArrives(t *testing.T) {
	bodies := bodiesOf(t, true)
	_, rows := parseMatrix(t)
	for _, r := range rows {
		for column, revocation := range map[string]row{
			"admin": {method: "DELETE", path: "/v1/tokens/tk-admin"},
			"own":   {method: "POST", path: "/v1/hunts/maze/teams/red/token"},
		} {
			if bodies[r.String()] == "" || r.want[column] != "y" || r.want["none"] == "y" {
				continue
			}
			w := newMatrixWorld(t, true)
			revoke := sync.OnceFunc(func() { w.do(t, revocation.method, revocation.path, apitest.Admin, "") })
			req := httptest.NewRequest(r.method, r.path, interruptedBody{strings.NewReader(bodies[r.String()]), revoke})
			req.ContentLength = int64(len(bodies[r.String()]))
			req.Header.Set("Authorization", "Bearer "+w.tokens[column])
			req.Header.Set("If-Match", "*")
			out := httptest.NewRecorder()
			w.ServeHTTP(out, req)
			if !strings.Contains(out.Body.String(), `"code":"unauthenticated"`) {
				t.Errorf("%s as %s: %d %.200s", r, column, out.Code, out.Body)
			}
		}
	}
}

func TestDisplayIsFrozen(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		display := s.newToken(t, "/v1/hunts/maze/displays", apitest.OfMaze, `{"name":"Hall"}`).Secret
		s.answer(t, "red", red, "gate", "friend")
		s.advance(time.Minute)
		s.must(t, nil, "POST", "/v1/hunts/maze/freeze", apitest.Organizer, "")
		s.advance(time.Minute)
		screen := s.subscribe(display, "")
		s.answer(t, "blue", blue, "gate", "friend")
		s.must(t, nil, "POST", "/v1/hunts/maze/notices", apitest.Organizer, `{"text":"Lunch"}`)
		expire()
		screen.expect("hunt open", "notice Lunch")

		staff := s.signIn(t, apitest.Admin)
		both := staff + "; " + s.signIn(t, display, "Cookie", staff)
		var board rest.Leaderboard
		s.must(t, &board, "GET", "/v1/hunts/maze/leaderboard?consistency=strong", "", "", "Cookie", both)
		for _, rows := range []string{
			rowsText(board.Leaderboard), rowsText(screen.boards[len(screen.boards)-1].Leaderboard),
		} {
			if rows != "1 red 10; " {
				t.Errorf("the display sees %s", rows)
			}
		}
		s.do(t, "GET", "/v1/tokens", "", "", "Cookie", both).is(t, 200, "the console in the same browser")
	})
}

// A tunnel such as "ssh -R" looks exactly like a client on this machine. nginx without settings sends HTTP/1.0.
func TestMetricsAreNotPublic(t *testing.T) {
	clientPort := newServer(t).Handler
	adminPort := newServer(t, func(c *httpapi.Config) { c.SeparateAdmin = true }).Handler.(*httpapi.Handler).Admin
	for name, tt := range map[string]struct {
		edit          func(*http.Request)
		client, admin int
	}{
		"this machine":    {func(*http.Request) {}, 401, 200},
		"another machine": {func(r *http.Request) { r.RemoteAddr = "192.0.2.1:1" }, 401, 200},
		"forwarded":       {func(r *http.Request) { r.Header.Set("X-Forwarded-For", "::1") }, 401, 401},
		"HTTP/1.0":        {func(r *http.Request) { r.ProtoMinor = 0 }, 401, 401},
		"a token through a proxy": {func(r *http.Request) {
			r.Header.Set("X-Forwarded-For", "::1")
			r.Header.Set("Authorization", "Bearer "+apitest.Admin)
		}, 200, 200},
	} {
		status := func(port http.Handler) int {
			r := httptest.NewRequest("GET", "http://127.0.0.1:8080/metrics", nil)
			r.RemoteAddr = "127.0.0.1:1"
			tt.edit(r)
			w := httptest.NewRecorder()
			port.ServeHTTP(w, r)
			return w.Code
		}
		if client, admin := status(clientPort), status(adminPort); client != tt.client || admin != tt.admin {
			t.Errorf("%s: the ports gave %d and %d, want %d and %d", name, client, admin, tt.client, tt.admin)
		}
	}
}

// WebKit's tracking prevention deletes local storage, and keeps the server's cookies. The console then makes a new key.
func TestLostSessionKeyIsNamed(t *testing.T) {
	s := newServer(t)
	signedIn := s.must(t, nil, "POST", "/v1/session", "", `{"token": "`+apitest.Admin+`"}`, keyHeader, sessionKey)
	cookie, _, _ := strings.Cut(signedIn.header.Get("Set-Cookie"), ";")
	whoAmI := func() string {
		a := s.do(t, "GET", "/v1/whoami", "", "", "Cookie", cookie, keyHeader, sessionKey+"new")
		a.is(t, 401, "another key")
		return a.body
	}

	if body := whoAmI(); !strings.Contains(body, `"reason":"session_key"`) {
		t.Errorf("a valid session: %s", body)
	}

	s.must(t, nil, "DELETE", "/v1/session", "", "", "Cookie", cookie)
	if body := whoAmI(); strings.Contains(body, "session_key") {
		t.Errorf("a session that has ended: %s", body)
	}
}

func TestOrganizerOfAllOwnersIsExplicit(t *testing.T) {
	s := newServer(t)
	s.do(t, "POST", "/v1/tokens", apitest.Admin, `{"role":"organizer"}`).is(t, 201, "without owners")

	s.creator(t, "Ada")

	for body, status := range map[string]int{
		`{"role":"organizer"}`:                                400,
		`{"role":"organizer","all_hunts":true}`:               201,
		`{"role":"organizer","hunt":"maze"}`:                  201,
		`{"role":"organizer","hunt":"maze","all_hunts":true}`: 400,
		`{"role":"admin","all_hunts":true}`:                   400,
	} {
		s.do(t, "POST", "/v1/tokens", apitest.Admin, body).is(t, status, body)
	}
}

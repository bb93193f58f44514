package handlers

import (
	"fmt"
	"net/http"
	"net/netip"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/site"
	"cairn/httpapi/rest"
)

func (s *server) joinCode(t *testing.T, hunt, team string) string {
	t.Helper()
	var out rest.Team
	s.must(t, &out, "GET", "/v1/hunts/"+hunt+"/teams/"+team, apitest.Organizer, "")
	return out.JoinCode
}

func (s *server) join(t *testing.T, hunt, code string, headers ...string) response {
	t.Helper()
	return s.do(t, "POST", "/v1/hunts/"+hunt+"/join", "", `{"code":"`+code+`","player":"Ada"}`, headers...)
}

// setCookie returns the one cookie that a response sets.
func (a response) setCookie(t *testing.T) *http.Cookie {
	t.Helper()
	c, err := http.ParseSetCookie(a.header.Get("Set-Cookie"))
	if err != nil {
		t.Fatalf("no cookie in %d %s: %v", a.status, a.body, err)
	}
	return c
}

// cookie returns that cookie as a browser sends it.
func (a response) cookie(t *testing.T) string {
	t.Helper()
	c := a.setCookie(t)
	return c.Name + "=" + c.Value
}

func (a response) is(t *testing.T, status int, what string) {
	t.Helper()
	if a.status != status {
		t.Errorf("%s: %d, want %d: %s", what, a.status, status, a.body)
	}
}

const guess = `{"clue":"gate","answer":"x"}`

func TestJoin(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	code := s.joinCode(t, "maze", "red")
	if !regexp.MustCompile(`^\w{4}-\w{4}-\w{4}$`).MatchString(code) || code == s.joinCode(t, "maze", "blue") {
		t.Fatalf("the code is %q", code)
	}
	var joined rest.Joined
	dry := s.must(t, &joined, "POST", "/v1/hunts/maze/join", "", `{"code":"`+code+`","dry_run":true}`)
	if joined.Team.Name != "Team red" || joined.Title == "" || joined.Token != "" ||
		dry.header.Get("Set-Cookie") != "" {
		t.Errorf("a dry run: %s %v", dry.body, dry.header)
	}
	s.must(t, nil, "PATCH", "/v1/hunts/maze/teams/red", apitest.Organizer, `{"meta":{"note":"for staff"}}`)
	a := s.join(t, "maze", strings.ToLower(strings.ReplaceAll(code, "-", " ")))
	a.decode(t, &joined)
	c := a.setCookie(t)
	if c.Value != joined.Token || !c.HttpOnly || c.Secure || c.SameSite != http.SameSiteLaxMode || c.Path != "/" ||
		c.MaxAge < 30*86400 {
		t.Errorf("the cookie is %s", c)
	}
	if joined.Team.Meta != nil {
		t.Errorf("a player sees the organizers' notes: %s", a.body)
	}
	var who rest.WhoAmI
	s.must(t, &who, "GET", "/v1/whoami?hunt=maze", "", "", "Cookie", a.cookie(t))
	if who != (rest.WhoAmI{Role: "team", Hunt: "maze", Team: "red", Player: "Ada"}) {
		t.Errorf("whoami: %+v", who)
	}
	s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/submissions", "", guess, "Cookie", a.cookie(t))
	var history rest.Submissions
	s.must(t, &history, "GET", "/v1/hunts/maze/teams/red/submissions", joined.Token, "")
	if history.Submissions[0].Player != "Ada" {
		t.Errorf("the guess is not recorded with the player's name: %+v", history)
	}
	s.do(t, "GET", "/v1/hunts/maze/teams/blue", "", "", "Cookie", a.cookie(t)).is(t, 403, "another team")
	s.join(t, "maze", "7KQ2").is(t, 400, "a short code")
	s.join(t, "maze", s.joinCode(t, "maze", "blue")[:5]+code[5:]).is(t, 404, "the secret with another slot")
}

func TestReplacingJoinCodes(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, maze)
	create := func() (code string) {
		var made rest.TeamCreated
		s.must(t, &made, "POST", "/v1/hunts/maze/teams", apitest.Organizer, `{"id":"red","name":"Red"}`, "Idempotency-Key", "k")
		return made.Team.JoinCode
	}
	first := create()
	cookie := s.join(t, "maze", first).cookie(t)
	var second, retried rest.Team
	s.must(t, &second, "POST", "/v1/hunts/maze/teams/red/join_code", apitest.Organizer, "", "Idempotency-Key", "k")
	s.must(t, &retried, "POST", "/v1/hunts/maze/teams/red/join_code", apitest.Organizer, "", "Idempotency-Key", "k")
	if retried.JoinCode != second.JoinCode || create() != "" {
		t.Errorf("a retry returns %q after %q, and the creation's retry %q",
			retried.JoinCode, second.JoinCode, create())
	}
	s.join(t, "maze", first).is(t, 404, "the replaced code")
	s.join(t, "maze", second.JoinCode).is(t, 200, "the new code")
	s.do(t, "GET", "/v1/whoami?hunt=maze", "", "", "Cookie", cookie).is(t, 200, "a session after a new code")

	var third rest.TeamCreated
	s.must(t, &third, "POST", "/v1/hunts/maze/teams/red/token", apitest.Organizer, "", "Idempotency-Key", "k")
	s.join(t, "maze", second.JoinCode).is(t, 404, "the code before a rotation")
	s.join(t, "maze", third.Team.JoinCode).is(t, 200, "the code of a rotation")
	s.do(t, "GET", "/v1/whoami?hunt=maze", "", "", "Cookie", cookie).is(t, 401, "a session after a rotation")
}

func TestJoinHidesPrivateHunts(t *testing.T) {
	limited := func(c *httpapi.Config) { c.Limits.Join = 1 }
	synctest.Test(t, func(t *testing.T) {
		with, without := newServer(t, limited), newServer(t, limited)
		with.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, secret)
		with.team(t, "secret", "red")
		code := with.joinCode(t, "secret", "red")
		with.join(t, "secret", code).is(t, 200, "the right code")
		for i := range 15 { // through both quotas
			wrong := code[:5] + "0000-0000"
			a := with.join(t, "secret", wrong, "X-Request-Id", "r")
			b := without.join(t, "secret", wrong, "X-Request-Id", "r")
			if fmt.Sprint(a) != fmt.Sprint(b) || a.status < 400 {
				t.Fatalf("attempt %d:\nprivate %v\nmissing %v", i, a, b)
			}
		}
	})
}

func TestJoinLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, func(c *httpapi.Config) { c.Limits.Join = 120 })
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, maze)
		codes := make([]string, 100)
		for i := range codes {
			s.team(t, "maze", fmt.Sprint("t", i))
			codes[i] = s.joinCode(t, "maze", fmt.Sprint("t", i))
		}
		// An attacker guesses at one team's code, which is also how a rival would try to lock it out.
		var limited atomic.Int64
		var guesses sync.WaitGroup
		for i := range 1000 {
			guesses.Go(func() {
				if s.join(t, "maze", fmt.Sprintf("%s0000-%04d", codes[0][:5], i)).status == 429 {
					limited.Add(1)
				}
			})
		}
		synctest.Wait()
		for _, code := range codes {
			s.join(t, "maze", code).is(t, 200, "a phone at the same address")
		}
		if n := limited.Load(); n != 0 {
			t.Errorf("%d guesses beyond the limit were not delayed", n)
		}
		guesses.Wait()
		if n := limited.Load(); n != 1000-240 {
			t.Errorf("%d guesses were rate limited", n)
		}
	})
}

func TestTwoCookies(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	s.do(t, "POST", "/v1/session", "", `{"token":"nonsense"}`).is(t, 401, "an unknown token")
	both := s.join(t, "maze", s.joinCode(t, "maze", "red")).cookie(t) + "; " +
		s.must(t, nil, "POST", "/v1/session", "", `{"token":"`+apitest.OfMaze+`"}`).cookie(t)
	for path, want := range map[string]string{
		"/v1/whoami": `"organizer"`, "/v1/whoami?hunt=maze": `"red"`, "/v1/hunts/maze?session=staff": `"document"`,
		"/v1/hunts/maze/stats": `"teams":2`, "/v1/hunts/maze/teams/blue": `"blue"`,
	} {
		if a := s.must(t, nil, "GET", path, "", "", "Cookie", both); !strings.Contains(a.body, want) {
			t.Errorf("%s lacks %s: %s", path, want, a.body)
		}
	}
	if a := s.must(t, nil, "GET", "/v1/hunts/maze", "", "", "Cookie", both); strings.Contains(a.body, "friend") {
		t.Error("the player app gets the answers")
	}
	s.do(t, "GET", "/v1/whoami?hunt=lake", "", "", "Cookie", both).is(t, 401, "a hunt that was not joined")
	s.do(t, "GET", "/v1/whoami", "", "", "Cookie", both, "Authorization", "Basic YTpi").is(t, 200,
		"behind a proxy with a password")
	s.do(t, "GET", "/v1/whoami", "nonsense", "", "Cookie", both).is(t, 401, "an invalid bearer token")
	for path, name := range map[string]string{
		"/v1/session": "cairn_staff", "/v1/session?hunt=maze": "cairn_team_maze",
	} {
		if c := s.must(t, nil, "DELETE", path, "", "").setCookie(t); c.Name != name || c.MaxAge >= 0 {
			t.Errorf("DELETE %s sets %s", path, c)
		}
	}
	a := s.must(t, nil, "GET", "/v1/hunts/maze/leaderboard", "", "", "Cookie", both)
	if a.header.Get("Cache-Control") != "private, no-cache" || !strings.Contains(a.header.Get("Vary"), "Cookie") {
		t.Errorf("a shared cache may store the response: %v", a.header)
	}
}

func TestTeamSessionWithoutHunt(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	cookie := s.must(t, nil, "POST", "/v1/session", "", `{"token":"`+red+`"}`).cookie(t)
	var who rest.WhoAmI
	s.must(t, &who, "GET", "/v1/whoami", "", "", "Cookie", "cairn_team_gone=nonsense; "+cookie)
	if who.Team != "red" {
		t.Errorf("whoami: %+v", who)
	}
	s.do(t, "GET", "/v1/whoami?session=staff", "", "", "Cookie", cookie).is(t, 401, "the staff session of a player")
	if c := s.must(t, nil, "DELETE", "/v1/session?session=staff", "", "", "Cookie", cookie).setCookie(
		t,
	); c.Name != "cairn_staff" {
		t.Errorf("signing out of the console deletes %s", c.Name)
	}
	for cookies, name := range map[string]string{cookie: "cairn_team_maze", cookie + "; cairn_staff=x": "cairn_staff"} {
		a := s.must(t, nil, "DELETE", "/v1/session", "", "", "Cookie", cookies)
		if c := a.setCookie(t); c.Name != name || c.MaxAge >= 0 || len(a.header.Values("Set-Cookie")) != 1 {
			t.Errorf("signing out sets %q, want to delete %s", a.header.Values("Set-Cookie"), name)
		}
	}
}

func TestStaleCookie(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/token", apitest.Organizer, "")
	s.do(t, "POST", "/v1/session", "", `{"token":"`+red+`"}`).is(t, 401, "a session for a revoked token")
	for _, token := range []string{red, "cairn_t_forged", "nonsense"} {
		cookie := "cairn_staff=nonsense; cairn_team_maze=" + token
		for _, path := range []string{"/v1/hunts", "/v1/hunts/maze", "/v1/hunts/maze/leaderboard"} {
			s.do(t, "GET", path, "", "", "Cookie", cookie).is(t, 200, path)
		}
		s.do(t, "POST", "/v1/hunts/maze/teams", "", `{"name":"New"}`, "Cookie", cookie).is(t, 201, "registering")
		s.join(t, "maze", s.joinCode(t, "maze", "red"), "Cookie", cookie).is(t, 200, "joining again")
		s.do(t, "DELETE", "/v1/session?hunt=maze", "", "", "Cookie", cookie).is(t, 204, "signing out")
		s.do(t, "GET", "/v1/hunts/maze/teams/red/clues", "", "", "Cookie", cookie).is(t, 401, "reading clues")
		s.do(t, "POST", "/v1/hunts/maze/teams/red/submissions", "", guess, "Cookie", cookie).is(t, 401, "guessing")
	}
}

func TestCrossOriginWrites(t *testing.T) {
	const app = "https://app.example.org"
	for _, tt := range []struct {
		name            string
		site            site.Config
		headers         []string
		write, joinWith int // statuses
	}{
		{"same origin", site.Config{}, []string{"Sec-Fetch-Site", "same-origin"}, 200, 200},
		{"same origin over plain HTTP", site.Config{}, []string{"Origin", "http://example.com"}, 200, 200},
		{"cross-site", site.Config{}, []string{"Sec-Fetch-Site", "cross-site", "Origin", app}, 403, 403},
		{"a sibling host", site.Config{}, []string{"Sec-Fetch-Site", "same-site", "Origin", app}, 403, 403},
		{"a form over plain HTTP", site.Config{}, []string{"Origin", "null"}, 403, 403},
		{
			"a proxy that replaces Host",
			site.Config{PublicURL: "http://School.example:80/hunt"},
			[]string{"Origin", "http://school.example"},
			200, 200,
		},
		{
			"a listed origin",
			site.Config{CORS: []string{app}},
			[]string{"Sec-Fetch-Site", "same-site", "Origin", app},
			200, 200,
		},
		{
			"any origin",
			site.Config{CORS: []string{"*"}},
			[]string{"Sec-Fetch-Site", "cross-site", "Origin", app},
			403, 200,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newServer(t, func(c *httpapi.Config) { c.Site = tt.site })
			red, _ := s.withMaze(t)
			const path = "/v1/hunts/maze/teams/red/submissions"
			s.do(t, "POST", path, "", guess, append(tt.headers, "Cookie", "cairn_team_maze="+red)...).is(t,
				tt.write, "a cookie")
			s.do(t, "POST", path, red, guess, tt.headers...).is(t, 200, "a bearer token")
			join := s.join(t, "maze", s.joinCode(t, "maze", "red"), tt.headers...)
			join.is(t, tt.joinWith, "joining")
			for _, a := range []response{
				join, s.do(t, "POST", "/v1/session", "", `{"token":"`+red+`"}`, tt.headers...), s.do(t, "DELETE", "/v1/session", "", "", tt.headers...),
			} {
				if set := a.header.Get("Set-Cookie"); (set != "") != (tt.write == 200) {
					t.Errorf("%d with the cookie %q", a.status, set)
				}
			}
		})
	}
}

func TestSecureCookie(t *testing.T) {
	for name, tt := range map[string]struct {
		url, public, proxy string
		want               bool
	}{
		"TLS":                {url: "https://example.com", want: true},
		"a public URL":       {public: "https://example.com", want: true},
		"a trusted proxy":    {proxy: "192.0.2.0/24", want: true},
		"an untrusted proxy": {proxy: "10.0.0.0/8"},
	} {
		s := newServer(t, func(c *httpapi.Config) {
			c.Site.PublicURL = tt.public
			if tt.proxy != "" {
				c.Limits.Proxies = []netip.Prefix{netip.MustParsePrefix(tt.proxy)}
			}
		})
		a := s.must(t, nil, "POST", tt.url+"/v1/session", "", `{"token":"`+apitest.Admin+`"}`, "X-Forwarded-Proto", "https")
		c := a.setCookie(t)
		hsts := a.header.Get("Strict-Transport-Security")
		if c.Secure != tt.want || (c.Name == "__Host-cairn_staff") != tt.want || (hsts != "") != tt.want {
			t.Errorf("%s: cookie %s, HSTS %q", name, c, hsts)
		}
		whoAmI := func(cookie string) response {
			return s.do(t, "GET", tt.url+"/v1/whoami", "", "", "Cookie", cookie, "X-Forwarded-Proto", "https")
		}
		whoAmI(a.cookie(t)).is(t, 200, name)
		if tt.want {
			whoAmI("cairn_staff="+c.Value).is(t, 401, name+", without the prefix")
		}
	}
}

func TestPlayersShareTheTeamsRateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, func(c *httpapi.Config) { c.Limits.Team = 1 })
		red, _ := s.withMaze(t)
		cookie := s.join(t, "maze", s.joinCode(t, "maze", "red")).cookie(t)
		for range 5 {
			s.must(t, nil, "GET", "/v1/whoami", red, "")
		}
		s.do(t, "GET", "/v1/whoami?hunt=maze", "", "", "Cookie", cookie).is(t, 429, "another token of the team")
	})
}

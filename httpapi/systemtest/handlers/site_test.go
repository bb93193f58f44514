package handlers

import (
	"strings"
	"testing"

	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/site"
	"cairn/httpapi/rest"
)

func TestPathPrefix(t *testing.T) {
	for _, sent := range []string{"", "/games/cairn"} { // a proxy may strip the prefix or not
		s := newServer(t, func(c *httpapi.Config) { c.Site.PublicURL = "https://example.org/games/cairn/" })
		var hunt rest.Hunt
		a := s.must(t, &hunt, "POST", sent+"/v1/hunts", apitest.Organizer, maze)
		if hunt.URL != "https://example.org/games/cairn/h/maze" ||
			a.header.Get("Location") != "/games/cairn/v1/hunts/maze" {
			t.Errorf("the hunt is at %s and %s", hunt.URL, a.header.Get("Location"))
		}
		var made rest.TeamCreated
		a = s.must(t, &made, "POST", sent+"/v1/hunts/maze/teams", apitest.Organizer, `{"id":"red","name":"Red"}`)
		if got := a.header.Get("Location"); got != "/games/cairn/v1/hunts/maze/teams/red" {
			t.Errorf("the team is at %s", got)
		}
		if c := s.must(t, nil, "POST", sent+"/v1/hunts/maze/join", "", `{"code":"`+made.Team.JoinCode+`"}`).setCookie(t); c.Path != "/games/cairn/" {
			t.Errorf("the cookie is %s", c)
		}
		var doc struct{ Servers []struct{ URL string } }
		s.must(t, &doc, "GET", sent+"/openapi.json", "", "")
		if doc.Servers[0].URL != "/games/cairn" {
			t.Errorf("the servers are %v", doc.Servers)
		}
		if a := s.do(t, "PUT", sent+"/v1/hunts", "", ""); a.status != 405 || a.header.Get("Allow") == "" {
			t.Errorf("a wrong method: %d %v", a.status, a.header)
		}
		if got := s.do(t, "GET", "/games/cairn", "", "").header.Get("Location"); got != "/games/cairn/" {
			t.Errorf("the bare prefix redirects to %q", got)
		}
		s.do(t, "GET", "/games/cairnv1/hunts", "", "").is(t, 404, "a path that only begins like the prefix")
	}
}

func TestInvalidSites(t *testing.T) {
	for _, url := range []string{
		"example.org", "ftp://example.org", "https://", "https://u:p@example.org", "https://example.org/?",
		"https://example.org/#x",
		"https://example.org/a b", "https://example.org/a;b", "https://example.org//a", "https://example.org/../a",
		"https://example.org/v1", "https://example.org/h/x",
	} {
		if (site.Config{PublicURL: url}).Validate() == nil {
			t.Errorf("the public URL %q is accepted", url)
		}
	}
	for _, origins := range []string{
		"example.org", "https://example.org/app", "https://*.example.org", "null", "* https://example.org",
	} {
		if (site.Config{CORS: strings.Fields(origins)}).Validate() == nil {
			t.Errorf("the origins %q are accepted", origins)
		}
	}
}

func TestCORS(t *testing.T) {
	const app = "https://app.example.org"
	for _, tt := range []struct{ allowed, origin, credentials string }{
		{"", "", ""}, {"https://other.example.org", "", ""}, {app + "/", app, "true"}, {"*", "*", ""},
	} {
		s := newServer(t, func(c *httpapi.Config) { c.Site.CORS = strings.Fields(tt.allowed) })
		s.withMaze(t)
		preflight := s.do(t, "OPTIONS", "/v1/hunts/maze/teams/red", "", "", "Origin", app,
			"Access-Control-Request-Method", "PATCH", "Access-Control-Request-Headers",
			"authorization,content-type,idempotency-key")
		board := s.do(t, "GET", "/v1/hunts/maze/leaderboard", "", "", "Origin", app)
		failed := s.do(t, "GET", "/v1/whoami", "", "", "Origin", app)
		for _, a := range []response{preflight, board, failed} {
			if a.header.Get("Access-Control-Allow-Origin") != tt.origin ||
				a.header.Get("Access-Control-Allow-Credentials") != tt.credentials {
				t.Errorf("with %q: %d %v", tt.allowed, a.status, a.header)
			}
		}
		if tt.origin != "" && (!strings.Contains(failed.header.Get("Access-Control-Expose-Headers"), "Retry-After") ||
			board.header.Get("Vary") != "Origin") {
			t.Errorf("with %q: %v and %v", tt.allowed, failed.header, board.header)
		}

		// An app needs these to name and to verify a download.
		for _, name := range []string{"Content-Disposition", "Repr-Digest"} {
			if tt.origin != "" && !strings.Contains(board.header.Get("Access-Control-Expose-Headers"), name) {
				t.Errorf("with %q, %s is not exposed", tt.allowed, name)
			}
		}
	}
}

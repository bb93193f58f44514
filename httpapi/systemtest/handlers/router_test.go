package handlers

import (
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
)

func TestRouter(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	for _, tt := range []struct {
		method, path string
		status       int
		allow        string
	}{
		{"GET", "/v1/hunts/maze/teams/red", 200, ""},
		{"HEAD", "/v1/hunts/maze/teams/red", 200, ""},
		{"GET", "/v1/hunts/maze/teams/green", 404, ""}, // not the previous request's parameter
		{"GET", "/v1/hunts/maze%2Fteams%2Fred", 404, ""},
		{"GET", "/v1/nothing", 404, ""},
		{"BREW", "/v1/nothing", 404, ""},
		{"BREW", "/v1/hunts", 405, "GET POST"},
		{"HEAD", "/v1/hunts/maze/teams:batch", 405, "POST"},
	} {
		a := s.do(t, tt.method, tt.path, apitest.Organizer, "")
		if allow := strings.Join(a.header["Allow"], " "); a.status != tt.status || allow != tt.allow {
			t.Errorf("%s %s: status %d, Allow %q", tt.method, tt.path, a.status, allow)
		}
	}
}

// TestDocumentHeaders checks that every response that a browser could display is restricted.
func TestDocumentHeaders(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	const path, body = "/v1/hunts/maze/teams/red/submissions", `{"clue":"gate","answer":"x"}`
	for _, tt := range []struct {
		method, authorization string
		restricted            bool
	}{
		{"GET", "", true},
		{"GET", "Bearer " + red, true},
		{"POST", "", true},
		{"POST", "Basic eDp4", true},
		{"POST", "Bearer " + red, false},
	} {
		h := s.do(t, tt.method, path, "", body, "Authorization", tt.authorization).header
		lacksPolicy := h.Get("Referrer-Policy") != "no-referrer" ||
			!strings.Contains(h.Get("Content-Security-Policy"), "default-src 'none'")
		if (tt.restricted && lacksPolicy) ||
			h.Get("X-Content-Type-Options") != "nosniff" || h.Get("Cache-Control") != "no-store" {
			t.Errorf("%s with %.10q: %v", tt.method, tt.authorization, h)
		}
	}
}

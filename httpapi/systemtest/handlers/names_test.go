package handlers

import (
	"fmt"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
)

// TestNamesAreCleaned: every route that sets a name strips direction controls, and rejects a
// name without a visible character.
func TestNamesAreCleaned(t *testing.T) {
	for _, tt := range []struct{ method, path, body, stored string }{
		{"POST", "/teams", `{"id":"new","name":"%s"}`, "/teams/new"},
		{"POST", "/teams", `{"id":"new","name":"New","division":"%s"}`, "/teams/new"},
		{"POST", "/teams:batch", `{"id":"new","name":"%s"}`, "/teams/new"},
		{"POST", "/teams:batch", `{"id":"new","name":"New","division":"%s"}`, "/teams/new"},
		{"PATCH", "/teams/red", `{"name":"%s"}`, "/teams/red"},
		{"PATCH", "/teams/red", `{"division":"%s"}`, "/teams/red"},
		{"POST", "/teams/red/submissions", `{"clue":"gate","answer":"x","player":"%s"}`, "/teams/red/submissions"},
	} {
		s := newServer(t)
		s.withMaze(t)
		for _, blank := range []string{"\u202e", " \u2066\u200b"} {
			if a := s.do(t, tt.method, "/v1/hunts/maze"+tt.path, apitest.Organizer, fmt.Sprintf(tt.body, blank)); !strings.Contains(a.body, `"code":"invalid"`) {
				t.Errorf("%s %s %s with %+q: %s", tt.method, tt.path, tt.body, blank, a.body)
			}
		}
		s.must(t, nil, tt.method, "/v1/hunts/maze"+tt.path, apitest.Organizer, fmt.Sprintf(tt.body, "\u202eOw\u200fls"))
		if a := s.must(t, nil, "GET", "/v1/hunts/maze"+tt.stored, apitest.Organizer, ""); !strings.Contains(a.body, `"Owls"`) {
			t.Errorf("%s %s %s stored %s", tt.method, tt.path, tt.body, a.body)
		}
	}
}

package problem

import (
	"net/http/httptest"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// TestUnknownKindHasAResponse checks an error kind that only a later release knows.
func TestUnknownKindHasAResponse(t *testing.T) {
	if p := Of(fsm.Errorf(fsm.Kind(255), "from a newer node")); p.Status != 500 || p.Code != "internal" {
		t.Errorf("%+v", p)
	}
}

// TestEveryKindHasAResponse checks the status, title and Retry-After of every error kind, and that
// internal details do not leak.
func TestEveryKindHasAResponse(t *testing.T) {
	for _, kind := range fsm.Kinds() {
		p := Of(fsm.Errorf(kind, "the detail"))
		if p.Status < 400 || p.Title == "" || p.Detail == "" {
			t.Errorf("%s: %+v", kind, p)
		}
		if p.Status == 503 || p.Status == 429 {
			if p.RetryAfterMS == 0 {
				t.Errorf("%s does not say when to try again", kind)
			}
		}
		switch kind {
		case fsm.Stale, fsm.NotLeader, fsm.Moved:
			if p.Code != "unavailable" {
				t.Errorf("%s left the cluster as %s", kind, p.Code)
			}
		case fsm.Internal:
			if strings.Contains(p.Detail, "the detail") {
				t.Errorf("leaked an internal detail: %s", p.Detail)
			}
		default:
			if p.Code != kind.String() || p.Detail != "the detail" {
				t.Errorf("%s: %+v", kind, p)
			}
		}
	}
}

// TestProblemInstead checks that an error response drops the headers of the response that it
// replaces.
func TestProblemInstead(t *testing.T) {
	w := httptest.NewRecorder()
	w.Header().Set("ETag", `"x"`)
	w.Header().Set("Content-Encoding", "gzip")
	w.Header().Set("Cache-Control", "no-cache")
	Write(w, &rest.Problem{Status: 503})
	if h := w.Header(); h.Get("ETag")+h.Get("Content-Encoding") != "" || h.Get("Cache-Control") != "no-store" {
		t.Errorf("%v", h)
	}
}

package handlers

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const (
	markedClues    = `"clues":[{"id":"sky","prompt":"Color of the sky?","answers":["blue"],"review":"unclear"}]`
	confirmedClues = `"clues":[{"id":"sky","prompt":"Color of the sky?","answers":["blue"]}]`
	openState      = `{"state":"open"}`
)

func (s *server) wantUnconfirmed(t *testing.T, method, path, body, clue string) {
	t.Helper()
	a := s.do(t, method, path, apitest.Organizer, body, "If-Match", "*")
	hasReason := strings.Contains(a.body, `"reason":"unconfirmed_clues"`)
	if a.status != http.StatusConflict || !hasReason || !strings.Contains(a.body, "marked: "+clue) {
		t.Errorf("%s %s %s: got %d %s", method, path, body, a.status, a.body)
	}
}

// derivedHunts makes a run, a copy and an import of a hunt, and returns their paths.
func (s *server) derivedHunts(t *testing.T, id string) []string {
	var run, copied rest.Hunt
	s.must(t, &run, "POST", "/v1/hunts/"+id+"/runs", apitest.Organizer, "{}", "Idempotency-Key", "run-"+id)
	s.must(t, &copied, "POST", "/v1/hunts/"+id+"/copies", apitest.Organizer, "{}", "Idempotency-Key", "copy-"+id)
	archive := s.must(t, nil, "GET", "/v1/hunts/"+id+"/export", apitest.Organizer, "").body
	s.must(t, nil, "POST", "/v1/archives?id=imported", apitest.Organizer, archive)
	return []string{"/v1/hunts/" + string(run.ID), "/v1/hunts/" + string(copied.ID), "/v1/hunts/imported"}
}

func TestUnconfirmedMarkKeepsAHuntFromOpening(t *testing.T) {
	s := newServer(t)
	for _, state := range []string{"", `"state":"open",`, `"state":"paused",`, `"starts_at":"2130-01-01T00:00:00Z",`} {
		s.wantUnconfirmed(t, "POST", "/v1/hunts", testDocument(state+markedClues), "sky")
	}

	// An open hunt takes no mark, and a draft keeps its mark when it is saved again.
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, testDocument(confirmedClues))
	s.wantUnconfirmed(t, "PUT", "/v1/hunts/h", testDocument(markedClues), "sky")
	s.must(t, nil, "POST", "/v1/hunts/h/state", apitest.Organizer, `{"state":"draft"}`)
	for range 2 {
		s.must(t, nil, "PUT", "/v1/hunts/h", apitest.Organizer, testDocument(markedClues), "If-Match", "*")
	}
	for _, path := range append(s.derivedHunts(t, "h"), "/v1/hunts/h") {
		s.wantUnconfirmed(t, "POST", path+"/state", openState, "sky")
		s.wantUnconfirmed(t, "POST", path+"/state", `{"state":"paused"}`, "sky")
		s.must(t, nil, "POST", path+"/state", apitest.Organizer, `{"state":"closed"}`)
		s.wantUnconfirmed(t, "POST", path+"/state", openState, "sky")
	}

	// It is enough to remove the field review from the stored document.
	stored := strings.Replace(markedClues, `"review":"unclear"`, `"unconfirmed":true`, 1)
	s.must(t, nil, "PUT", "/v1/hunts/h", apitest.Organizer, testDocument(stored), "If-Match", "*")
	s.must(t, nil, "POST", "/v1/hunts/h/state", apitest.Organizer, openState)
}

func TestMarksOfVersion21AreConfirmed(t *testing.T) {
	// That version's archive differs only in the field unconfirmed.
	source := newServer(t)
	source.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, testDocument(`"state":"draft",`+markedClues))
	files := unzip(t, source.must(t, nil, "GET", "/v1/hunts/h/export", apitest.Organizer, "").body)
	files["hunt.yaml"] = regexp.MustCompile(`(,|\n +) ?unconfirmed: true`).ReplaceAllString(files["hunt.yaml"], "")
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/archives", apitest.Organizer, rezip(files))

	for _, path := range append(s.derivedHunts(t, "h"), "/v1/hunts/h") {
		s.must(t, nil, "POST", path+"/state", apitest.Organizer, openState)
	}

	// The open hunt can be edited with its mark, but takes no other mark.
	edited := strings.Replace(markedClues, "Color", "Shade", 1)
	s.must(t, nil, "PUT", "/v1/hunts/h", apitest.Organizer, testDocument(edited), "If-Match", "*")
	added := strings.Replace(edited, "}]", `},{"id":"sea","answers":["blue"],"review":"unclear"}]`, 1)
	s.wantUnconfirmed(t, "PUT", "/v1/hunts/h", testDocument(added), "sea")
}

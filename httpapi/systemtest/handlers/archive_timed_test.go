package handlers

import (
	"encoding/json"
	"os"
	"slices"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// timedRow is a row of a leaderboard in testdata/compat/1.2.0-timed.
type timedRow struct {
	Rank, Score int
	Team        string
	ReleaseTime string `json:"release_time"`
}

// importTimed imports an archive of that directory, and returns the leaderboard that version 1.2.0 gave.
func importTimed(t *testing.T, name string) (s *server, want []timedRow) {
	read := func(extension string) []byte {
		content, err := os.ReadFile("../../../testdata/compat/1.2.0-timed/" + name + extension)
		if err != nil {
			t.Fatal(err)
		}
		return content
	}
	if err := json.Unmarshal(read(".json"), &want); err != nil {
		t.Fatal(err)
	}

	afterExport := time.Date(2027, 1, 2, 21, 0, 0, 0, time.UTC)
	s = newServerFrom(t, fsm.TimeOf(afterExport))
	s.must(t, nil, "POST", "/v1/archives?results=true", apitest.Organizer, string(read(".zip")))
	return s, want
}

// TestMovingKeepsTimedResults converts archives that do not state when teams got their clues. An archive of the
// converted hunt must carry those times.
func TestMovingKeepsTimedResults(t *testing.T) {
	for _, name := range []string{"decay", "edited", "release", "removed"} {
		s, want := importTimed(t, name)
		archive := s.must(t, nil, "GET", "/v1/hunts/"+name+"/export?results=true", apitest.Organizer, "").body
		s.must(t, nil, "POST", "/v1/archives?results=true&id=copy", apitest.Organizer, archive)

		for _, hunt := range []string{name, "copy"} {
			var got struct{ Leaderboard []timedRow }
			body := s.must(t, nil, "GET", "/v1/hunts/"+hunt+"/leaderboard", apitest.Organizer, "").body
			if err := json.Unmarshal([]byte(body), &got); err != nil || !slices.Equal(got.Leaderboard, want) {
				t.Errorf("%s as %s: %v\n got %v\nwant %v", name, hunt, err, got.Leaderboard, want)
			}
		}
	}
}

// A rejudge had opened the clue "next" for the team t4, which has not answered it.
func TestMovingKeepsTimeOfOpenClue(t *testing.T) {
	s, _ := importTimed(t, "decay")
	var list rest.Clues
	s.must(t, &list, "GET", "/v1/hunts/decay/teams/t4/clues", apitest.Organizer, "")

	const want = "2027-01-02T19:46:57.934709Z" // as version 1.2.0 showed it
	if next := list.Clues[2]; next.ID != "next" || next.TimeDecay.CountsFrom.String() != want {
		t.Errorf("the clue is %s, and should count from %s", asJSON(next), want)
	}
}

package httpapi_test

import (
	"testing"

	"cairn/httpapi/apitest"
)

// mazeArchive returns an archive of maze with the results of one team, gray.
func mazeArchive(t testing.TB) string {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, maze)
	s.must(t, nil, "POST", "/v1/hunts/maze/teams/gray/submissions", s.team(t, "maze", "gray"), `{"clue":"gate","answer":"friend"}`)
	return s.must(t, nil, "GET", "/v1/hunts/maze/export?results=true", apitest.Organizer, "").body
}

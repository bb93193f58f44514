package handlers

import (
	"net/url"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// TestUnknownParameters sends every row of the matrix with a parameter that it does not have, and with a value that
// its enumerations do not have.
func TestUnknownParameters(t *testing.T) {
	w := newMatrixWorld(t, true)
	bodies := bodiesOf(t, true)
	_, rows := parseMatrix(t)
	for _, r := range rows {
		op := operationAt(r.method, r.path)
		if op == nil || !strings.HasPrefix(r.path, "/v1/") || strings.Contains(r.path, "nowhere") ||
			strings.Contains(r.path, "/oidc") { // the world has no identity provider
			continue
		}
		path, _, _ := strings.Cut(withFileIDs(r.path), "?")
		send := func(query string) response {
			return w.do(unchecked{t}, op.Method, path+"?"+query, apitest.Admin, bodies[r.String()], "If-Match", "*")
		}

		a := send("divison=acme")
		if a.status != 400 || !strings.Contains(a.body, `"path":"divison"`) {
			t.Errorf("%s: %d %s", r, a.status, a.body)
			continue
		}
		for _, p := range op.AllParams() {
			if !p.InPath && !strings.Contains(a.body, p.Name) {
				t.Errorf("%s: the error does not name %s: %s", r, p.Name, a.body)
			}
			if p.Enum == nil || op == rest.GetBrandPicture.Operation { // the row names no picture of the brand
				continue
			}
			if a := send(p.Name + "=other"); a.status != 400 {
				t.Errorf("%s with %s=other: %d %.200s", r, p.Name, a.status, a.body)
			}
		}
	}
}

func TestQueriesThatWouldBeIgnored(t *testing.T) {
	s := newServer(t, withPages)
	s.withMaze(t)
	for query, want := range map[string]string{
		"/stats?division=acme": "division: is not a parameter of this request, " +
			"which takes consistency",
		"/judges?page_size=1":                   "page_size: is not a parameter of this request, which takes no query",
		"/leaderboard?Division=acme":            "Division: is not a parameter",
		"/leaderboard?hunt=other":               "hunt: is not a parameter",
		"/leaderboard?division=a&division=b":    "division: must not be repeated with another value",
		"/leaderboard?division=100%":            "the query is malformed",
		"/leaderboard?division=a;include=all":   "the query is malformed",
		"/leaderboard?" + url.QueryEscape("é="): "é=: is not a parameter",
	} {
		var problem rest.Problem
		s.do(t, "GET", "/v1/hunts/maze"+query, apitest.Organizer, "").decode(t, &problem)
		if problem.Code != "invalid" || !strings.HasPrefix(problem.Detail, want) {
			t.Errorf("%s: %+v", query, problem)
		}
	}

	for _, path := range []string{
		"/v1/hunts/maze/stats?lang=de&session=staff&proof=p", "/v1/hunts/maze/leaderboard?include=all&include=all",
		"/h/maze?utm_source=mail", "/readyz?probe=1",
	} {
		s.must(t, nil, "GET", path, apitest.Organizer, "")
	}
}

// A backend whose variable is unset must not get the hunts or the events of its other customers.
func TestEmptyFiltersAreRejected(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	for path, name := range map[string]string{
		"/v1/hunts?meta=":               "meta",
		"/v1/hunts?meta":                "meta",
		"/v1/hunts?series=":             "series",
		"/v1/hunts?state=&order=newest": "state",
		"/v1/hunts/maze/timeline?team=": "team",
	} {
		a := s.do(t, "GET", path, apitest.Organizer, "")
		if a.status != 400 || !strings.Contains(a.body, name+": must not be empty") {
			t.Errorf("%s: %d %s", path, a.status, a.body)
		}
	}

	for _, path := range []string{
		"/v1/hunts?search=&owner=&order=&page_token=", "/v1/hunts/maze/timeline?page_token=",
		rest.ListHunts.URL(rest.HuntsParams{}), rest.GetHuntTimeline.URL(rest.HuntTimelineParams{Hunt: "maze"}),
	} {
		s.must(t, nil, "GET", path, apitest.Organizer, "")
	}
}

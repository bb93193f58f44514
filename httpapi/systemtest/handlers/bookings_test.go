package handlers

import (
	"fmt"
	"net/url"
	"strings"
	"sync"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const cityHunt = `{"id":"city","public":true,"meta":{"product":"private-tour"},"offline":"sealed",
	"clues":[{"id":"a","points":1,"answers":["x"]}]}`

func newShop(t *testing.T) *server {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, cityHunt)
	return s
}

// wantHunts checks the ids in a list, which it reads one by one.
func (s *server) wantHunts(t *testing.T, token, query, want string) {
	t.Helper()
	var ids []string
	for page := (rest.Hunts{}); ; {
		next := page.NextPageToken
		page = rest.Hunts{}
		s.must(t, &page, "GET", "/v1/hunts?page_size=1&page_token="+next+"&"+query, token, "")
		for _, h := range page.Hunts {
			ids = append(ids, string(h.ID))
		}
		if page.NextPageToken == "" {
			break
		}
	}
	if got := strings.Join(ids, " "); got != want {
		t.Errorf("%s: got %q, want %q", query, got, want)
	}
}

func TestBookingTakesTwoCalls(t *testing.T) {
	s := newShop(t)
	run := s.runAgain(t, "city", `{"state":"open","meta":{"booking":"private-1"}}`)
	var red rest.TeamCreated
	s.must(t, &red, "POST", "/v1/hunts/city-2/teams", apitest.Organizer,
		`{"id":"red","name":"Red","meta":{"ticket": "private-2"}}`)
	if string(run.Meta) != `{"booking":"private-1"}` || string(red.Team.Meta) != `{"ticket":"private-2"}` {
		t.Errorf("the run has the meta %s, and the team %s", run.Meta, red.Team.Meta)
	}
	s.must(t, nil, "POST", "/v1/hunts/city-2/teams/red/submissions", red.Token, `{"clue":"a","answer":"x"}`)

	for _, path := range []string{
		"", "/city-2", "/city-2/leaderboard", "/city-2/teams/red", "/city-2/teams/red/changes",
		"/city-2/teams/red/timeline", "/city-2/teams/red/pack", "/city-2/teams/red/checkpoint",
	} {
		if body := s.must(t, nil, "GET", "/v1/hunts"+path, red.Token, "").body; strings.Contains(body, "private-") {
			t.Errorf("%s shows meta to a team: %s", path, body)
		}
	}

	// What is made from a booking must not name its customer.
	var copied rest.Hunt
	s.must(t, &copied, "POST", "/v1/hunts/city-2/copies", apitest.Organizer, "")
	if next := s.runAgain(t, "city-2", ""); next.Meta != nil || next.State != "draft" || copied.Meta != nil {
		t.Errorf("the next run is %s with the meta %s, and the copy has %s", next.State, next.Meta, copied.Meta)
	}
}

func TestBookingRejectsBadInput(t *testing.T) {
	s := newShop(t)
	large := `{"meta":{"a":"` + strings.Repeat("x", 4<<10) + `"}`
	for _, r := range []struct{ path, body, field string }{
		{"/city/runs", `{"state":"sold"}`, "state"},
		{"/city/runs", `{"meta":"B-1"}`, "meta"},
		{"/city/runs", large + `}`, "meta"},
		{"/city/teams", `{"name":"T","meta":[1]}`, "meta"},
		{"/city/teams", large + `,"name":"T"}`, "meta"},
		{"", `{"id":"other","meta":[1],"clues":[{"id":"a","answers":["x"]}]}`, "meta"},
	} {
		a := s.do(t, "POST", "/v1/hunts"+r.path, apitest.Organizer, r.body)
		if a.status != 400 || !strings.Contains(a.body, `"path":"`+r.field+`"`) {
			t.Errorf("%s %.40s: %d %s", r.path, r.body, a.status, a.body)
		}
	}
	s.do(t, "POST", "/v1/hunts/city/teams", "", `{"name":"T","meta":{}}`).is(t, 403, "a player's meta")

	s.runAgain(t, "city", `{"meta":{"booking":1}}`, "Idempotency-Key", "k")
	retry := func(body string) response {
		return s.do(t, "POST", "/v1/hunts/city/runs", apitest.Organizer, body, "Idempotency-Key", "k")
	}
	retry(`{"meta":{"booking": 1}}`).is(t, 200, "a retry")
	retry(`{"meta":{"booking":2}}`).is(t, 422, "another booking under the same key")
}

func TestMetaOutlastsResetErasureAndArchive(t *testing.T) {
	s := newShop(t)
	s.must(t, nil, "POST", "/v1/hunts/city/teams:batch", apitest.Organizer, `{"id":"red","name":"Red","meta":{"n":1}}`)
	s.must(t, nil, "POST", "/v1/hunts/city/teams/red/reset", apitest.Organizer, "")
	s.must(t, nil, "POST", "/v1/hunts/city/erase", apitest.Organizer, `{"nicknames":true}`)
	archive := s.must(t, nil, "GET", "/v1/hunts/city/export?results=true", apitest.Organizer, "").body
	s.must(t, nil, "DELETE", "/v1/hunts/city", apitest.Organizer, "")

	s.must(t, nil, "POST", "/v1/archives?results=true", apitest.Organizer, archive)
	var red rest.Team
	if s.must(t, &red, "GET", "/v1/hunts/city/teams/red", apitest.Organizer, ""); string(red.Meta) != `{"n":1}` {
		t.Errorf("the team has the meta %s", red.Meta)
	}
	s.wantHunts(t, apitest.Organizer, "meta=product:private-tour", "city")
}

func TestListHuntsFilters(t *testing.T) {
	s := newShop(t)
	s.withMaze(t)
	s.runAgain(t, "city", `{"state":"open","name":"Müller Wedding","meta":{"customer":"acme","n":7,"url":"a:b"}}`)
	s.runAgain(t, "city", `{"state":"closed","meta":{"customer":"acme","paid":true}}`)
	s.runAgain(t, "city", `{"meta":{"customer":"acme corp","nested":{"customer":"acme"}}}`)

	for query, want := range map[string]string{
		"state=open":                           "city city-2 maze",
		"state=closed":                         "city-3",
		"series=city":                          "city city-2 city-3 city-4",
		"series=city&state=open&order=newest":  "city-2 city",
		"meta=customer:acme":                   "city-2 city-3",
		"meta=customer:acme&state=closed":      "city-3",
		"meta=customer:Acme":                   "",
		"meta=customer:acme+corp":              "city-4",
		"meta=n:7":                             "city-2",
		"meta=paid:true":                       "city-3",
		"meta=url:a:b":                         "city-2",
		"search=" + url.QueryEscape("MÜLLER "): "city-2",
	} {
		s.wantHunts(t, apitest.Organizer, query, want)
	}

	// The runs are public, but their names and meta are not.
	for _, token := range []string{"", apitest.OfMaze} {
		s.wantHunts(t, token, "series=city", "city city-2 city-3")
		s.wantHunts(t, token, "meta=customer:acme", "")
		s.wantHunts(t, token, "search=wedding", "")
	}
	s.wantHunts(t, s.reader(t, `"hunt":"city-3"`), "meta=customer:acme", "city-3")

	edited := strings.Replace(cityHunt, "private-tour", "walk", 1)
	s.must(t, nil, "PUT", "/v1/hunts/city", apitest.Organizer, edited, "If-Match", "*")
	s.wantHunts(t, apitest.Organizer, "meta=product:private-tour", "")
	s.wantHunts(t, apitest.Organizer, "meta=product:walk", "city")

	for _, query := range []string{"state=sold", "meta=acme", "series=A+B"} {
		s.do(t, "GET", "/v1/hunts?"+query, apitest.Organizer, "").is(t, 400, query)
	}
}

func TestSearchFindsRunThatWasStoredWithoutLabels(t *testing.T) {
	s := newShop(t)
	s.runAgain(t, "city", `{"name":"Wedding"}`)
	run, _ := s.cluster.Metadata().State().Hunt("city-2")
	run.Listing.Labels = nil
	edit := &catalog.PutHunt{
		Now: apitest.Start, Hunt: run.ID, IfVersion: run.Version, Hash: run.Hash, Listing: run.Listing,
	}
	if _, err := s.cluster.Metadata().Propose(t.Context(), edit); err != nil {
		t.Fatal(err)
	}
	s.wantHunts(t, apitest.Organizer, "search=wedd", "city-2")
	s.wantHunts(t, apitest.Organizer, "search=party", "")
}

// Bookings without meta have equal documents, so a second booking could be taken for a retry of the first.
func TestConcurrentBookingsGetTheirOwnRuns(t *testing.T) {
	s := newRealServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, cityHunt)

	responses := make([]response, 24)
	var bookings sync.WaitGroup
	for i := range responses {
		body := []string{`{}`, fmt.Sprintf(`{"meta":{"n":%d}}`, i)}[i%2]
		bookings.Go(func() {
			responses[i] = s.do(unchecked{t}, "POST", "/v1/hunts/city/runs", apitest.Organizer, body)
		})
	}
	bookings.Wait()

	sold := map[fsm.HuntID]bool{}
	for _, a := range responses {
		var run rest.Hunt
		if a.decode(t, &run); a.status != 201 || sold[run.ID] {
			t.Errorf("%d %.300s", a.status, a.body)
		}
		sold[run.ID] = true
	}
}

func TestTitleNamesTheLimit(t *testing.T) {
	s := newShop(t)
	for range 2 * catalog.MaxCreatedHunts {
		s.runAgain(t, "city", `{"state":"open"}`)
	}
	wantLimit := func(a response, reason, title string) {
		t.Helper()
		var p rest.Problem
		if a.decode(t, &p); p.Code != "budget_exceeded" || p.Reason != reason || p.Title != title {
			t.Errorf("%d %s", a.status, a.body)
		}
	}

	for range catalog.MaxCreatedHunts - 1 {
		s.must(t, nil, "POST", "/v1/hunts/city/copies", apitest.Organizer, "")
	}
	wantLimit(s.do(t, "POST", "/v1/hunts/city/copies", apitest.Organizer, ""),
		"token_hunts", "The token's limit of hunts is reached")

	ada := s.creator(t, "Ada").Secret
	s.must(t, nil, "PATCH", "/v1/cluster/quota", apitest.Admin, `{"hunts":1}`)
	wantLimit(s.do(t, "POST", s.ownHunt(t, ada, secret)+"/runs", ada, ""), "quota", "The owner's quota is used up")
}

package handlers

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

// TestPrivateHuntLooksMissing sends the same requests to a server with a private
// hunt and to one without it. Status, headers and body must be equal.
func TestPrivateHuntLooksMissing(t *testing.T) {
	for _, settings := range []string{`"state": "open"`, `"public": true, "state": "draft"`} {
		limits := func(c *httpapi.Config) { c.Limits = pipeline.Limits{Register: 100} }
		with, without := newServer(t, limits), newServer(t, limits)
		red, _ := with.withMaze(t)
		without.withMaze(t)
		with.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, strings.Replace(secret, `"public": false`, settings, 1))
		with.team(t, "secret", "spy")
		for _, r := range []struct{ method, path, body, key string }{
			{"GET", "", "", ""},
			{"GET", "/leaderboard", "", ""},
			{"GET", "/leaderboard?consistency=strong", "", ""},
			{"GET", "/leaderboard?page_size=0", "", ""},
			{"GET", "/stats", "", ""},
			{"GET", "/teams/spy", "", ""},
			{"POST", "/teams", `{"name":"T"}`, ""},
			{"POST", "/teams", `{"name":"T","kind":"test"}`, ""},
			{"POST", "/teams", `{"name":"T"}`, "short"},
			{"POST", "/teams", `{"name":"T","id":"spy","registration_code":"no"}`, longKey("k")},
			{"POST", "/teams", `{`, longKey("k")},
			{"POST", "/teams/spy/submissions", `{"clue":"one","answer":"x"}`, ""},
		} {
			for _, token := range []string{"", red, apitest.OfMaze} {
				headers := []string{"Idempotency-Key", r.key, "X-Request-Id", "1"}
				private := with.do(t, r.method, "/v1/hunts/secret"+r.path, token, r.body, headers...)
				missing := without.do(t, r.method, "/v1/hunts/secret"+r.path, token, r.body, headers...)
				for _, a := range []response{private, missing} {
					if a.header.Get("Idempotency-Key") != "" {
						a.header.Set("Idempotency-Key", "random")
					}
				}
				if !reflect.DeepEqual(private, missing) {
					t.Errorf("%+v with token %q:\nprivate %+v\nmissing %+v", r, token, private, missing)
				}
			}
		}
	}
}

func TestHuntsArePrivateByDefault(t *testing.T) {
	for settings, public := range map[string]bool{
		`"state": "open"`:                  false,
		`"registration": "open"`:           false,
		`"public": true, "state": "draft"`: false,
		`"public": true`:                   true,
	} {
		s := newServer(t)
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, strings.Replace(secret, `"public": false`, settings, 1))
		s.team(t, "secret", "spy")
		if body := s.must(t, nil, "GET", "/v1/hunts", "", "").body; strings.Contains(body, "secret") != public {
			t.Errorf("with %s, the list is %s", settings, body)
		}
		for _, path := range []string{"/leaderboard?include=all", "/leaderboard/history", "/notices"} {
			if a := s.do(t, "GET", "/v1/hunts/secret"+path, "", ""); (a.status != 404) != public {
				t.Errorf("with %s, %s is %d %s", settings, path, a.status, a.body)
			}
		}
	}
}

func TestTeamOfDraftReadsNoOtherNames(t *testing.T) {
	for state, listed := range map[string]bool{"draft": false, "open": true} {
		s := newServer(t)
		doc := strings.Replace(secret, `"public": false`, `"state": "`+state+`"`, 1)
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, doc)
		s.team(t, "secret", "pupils")
		stranger := s.team(t, "secret", "stranger")
		body := s.must(t, nil, "GET", "/v1/hunts/secret/leaderboard?include=all", stranger, "").body
		if strings.Contains(body, "pupils") != listed {
			t.Errorf("in the state %s, the leaderboard is %s", state, body)
		}
	}
}

func TestOpenRegistrationShowsOnlyTheTitle(t *testing.T) {
	s := newServer(t)
	doc := strings.Replace(maze, `"public": true`, `"registration_code": "open sesame now"`, 1)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, doc)
	var got rest.Hunt
	s.must(t, &got, "GET", "/v1/hunts/maze", "", "")
	want := rest.Hunt{
		ID: "maze", Title: "The maze", State: "open", Version: 1, Registration: "code", Preview: true,
		Ranking: []string{}, Rounds: []rest.Round{},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if a := s.do(t, "POST", teamsPath, "", `{"name":"T","registration_code":"no"}`); a.status != 403 {
		t.Errorf("a wrong code: %d %s", a.status, a.body)
	}
}

func TestLockedClueLooksMissing(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	submit := func(clue, answer string) string {
		a := s.do(t, "POST", teamsPath+"/red/submissions", red, fmt.Sprintf(`{"clue":%q,"answer":%q}`, clue, answer))
		return fmt.Sprint(a.status, strings.ReplaceAll(a.body, clue, "CLUE"))
	}
	for _, answer := range []string{"heart", "wrong", " "} {
		if locked, missing := submit("core", answer), submit("void", answer); locked != missing {
			t.Errorf("locked: %s\nmissing: %s", locked, missing)
		}
	}
}

func TestMetaIsForOrganizers(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	s.must(t, nil, "PATCH", teamsPath+"/red", apitest.Organizer, `{"meta":{"note":"suspect"}}`)
	for token, want := range map[string]bool{red: false, apitest.Organizer: true} {
		if body := s.must(t, nil, "GET", teamsPath+"/red", token, "").body; strings.Contains(body, "suspect") != want {
			t.Errorf("token %s: %s", token, body)
		}
	}
}

func TestDisqualifiedTeamReadsNoClues(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	s.must(t, nil, "PATCH", teamsPath+"/red", apitest.Organizer, `{"status":"disqualified"}`)
	if a := s.do(t, "GET", teamsPath+"/red/clues", red, ""); a.status != 403 {
		t.Errorf("clues: %d %s", a.status, a.body)
	}
	if body := s.must(t, nil, "GET", teamsPath+"/red", red, "").body; strings.Contains(body, "gate") {
		t.Errorf("team: %s", body)
	}
	body := s.must(t, nil, "GET", teamsPath+"/red/clues", apitest.Organizer, "").body
	if !strings.Contains(body, "gate") {
		t.Errorf("for an organizer: %s", body)
	}
}

func TestLockedRoundsAreHidden(t *testing.T) {
	s := newServer(t)
	now := apitest.Start
	s.cluster.Clock = func() fsm.Time { return now }
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"h","public":true,"starts_at":"2026-06-01T00:00:00Z",
		"rounds":[{"id":"first"},{"id":"locked","unlock":"a"},{"id":"indirect"}],
		"clues":[{"id":"a","round":"first","answers":["x"]},{"id":"b","round":"locked","answers":["x"]},
			{"id":"c","round":"indirect","answers":["x"],"unlock":"b"}]}`)
	red := s.team(t, "h", "red")
	check := func(path, token, want string, headers ...string) response {
		t.Helper()
		var out struct {
			Rounds []rest.Round
			Hunts  []rest.Hunt
		}
		a := s.must(t, &out, "GET", path, token, "", headers...)
		if len(out.Hunts) > 0 {
			out.Rounds = out.Hunts[0].Rounds
		}
		var got []string
		for _, r := range out.Rounds {
			got = append(got, r.Title)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s with token %q: rounds %q, want %q", path, token, got, want)
		}
		return a
	}
	before := check("/v1/hunts/h", "", "")
	check("/v1/hunts", "", "")
	check("/v1/hunts/h", apitest.Organizer, "first locked indirect")

	now += 365 * 24 * 3600e6
	s.must(t, nil, "POST", "/v1/hunts/h/teams/red/submissions", red, `{"clue":"a","answer":"x"}`)
	check("/v1/hunts/h", "", "first", "If-None-Match", before.header.Get("ETag"))
	check("/v1/hunts", red, "first")
	check("/v1/hunts/h/teams/red/clues", red, "first locked")
}

// TestWideBodyIsCheap uses allocations as a measure of CPU time: walking a list
// element by element allocates for each one.
func TestWideBodyIsCheap(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	for body, want := range map[string]int{
		`{"clue":"gate","answer":[` + strings.Repeat("1,", 8000) + `1]}`:    400,
		`{"clue":"gate","answer":[` + strings.Repeat("1,", 500_000) + `1]}`: 413,
		`{` + strings.Repeat(`"a":1,`, 2700) + `"a":1}`:                     400,
	} {
		allocations := testing.AllocsPerRun(1, func() {
			if a := s.do(t, "POST", teamsPath+"/red/submissions", red, body); a.status != want {
				t.Errorf("%.40s: %d, want %d", body, a.status, want)
			}
		})
		if allocations > 2000 {
			t.Errorf("%.40s: %v allocations", body, allocations)
		}
	}
	// The largest valid submission fits even if every character is escaped.
	const escaped = `\ud83d\ude00`
	s.must(t, nil, "POST", teamsPath+"/red/submissions", red,
		`{"clue":"gate","answer":"`+strings.Repeat(escaped, 1000)+`","player":"`+strings.Repeat(escaped, 200)+`"}`)
}

func TestOnlyATestTeamPlaysADraft(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"h","state":"draft","clues":[
		{"id":"a","prompt":"riddle","answers":["x"]},
		{"id":"b","prompt":"later","unlock":{"after":"1h"},"answers":["y"]}]}`)
	tokens := map[string]string{"red": s.team(t, "h", "red"), "crew": s.team(t, "h", "crew")}
	s.must(t, nil, "PATCH", "/v1/hunts/h/teams/crew", apitest.Organizer, `{"kind":"test"}`)

	for team, token := range tokens {
		path := "/v1/hunts/h/teams/" + team
		isTest := team == "crew"
		for what, worked := range map[string]bool{
			"guess": s.do(t, "POST", path+"/submissions", token, `{"clue":"a","answer":"x"}`).status < 300,
			"fast-forward": s.do(t, "POST", path+"/adjustments", apitest.Organizer,
				`{"kind":"fast_forward","value":"1h","reason":"trying"}`).status < 300,
			"timed clue": strings.Contains(s.do(t, "GET", path+"/clues", token, "").body, "later"),
			"no card": !strings.Contains(
				s.must(t, nil, "GET", "/v1/hunts/h/sheets/cards", apitest.Organizer, "").body, "Team "+team,
			),
		} {
			if worked != isTest {
				t.Errorf("team %s, %s: %v", team, what, worked)
			}
		}
	}
}

package handlers

import (
	"fmt"
	"net/http/httptest"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

const teamsPath = "/v1/hunts/maze/teams"

// longKey pads a key to the length that a self-registration needs.
func longKey(key string) string { return fmt.Sprintf("%022s", key) }

// edit replaces the maze's document by one with other registration settings.
func (s *server) edit(t *testing.T, settings string) {
	t.Helper()
	s.must(t, nil, "PUT", "/v1/hunts/maze", apitest.Organizer, strings.Replace(maze, `"registration": "open"`, settings, 1), "If-Match", "*")
}

func TestRegistrationKey(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	for _, tt := range []struct {
		token, key string
		want       int
	}{
		{"", "1", 400},
		{"", strings.Repeat("k", 21), 400},
		{red, "1", 400},
		{"", strings.Repeat("k", 22), 201},
		{"", "", 201},
		{apitest.Organizer, "1", 201},
	} {
		if a := s.do(t, "POST", teamsPath, tt.token, `{"name":"T"}`, "Idempotency-Key", tt.key); a.status != tt.want {
			t.Errorf("token %q, key %q: %d %s, want %d", tt.token, tt.key, a.status, a.body, tt.want)
		}
	}
}

func TestSelfRegistrationCannotChooseItsID(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	for _, token := range []string{"", red} {
		if a := s.do(t, "POST", teamsPath, token, `{"id":"mine","name":"T"}`); a.status != 403 {
			t.Errorf("%d %s", a.status, a.body)
		}
	}
}

// TestGeneratedIDIsKeyed checks that a team's id cannot be computed from its
// registration without the cluster's secret.
func TestGeneratedIDIsKeyed(t *testing.T) {
	id := func(secret string) fsm.TeamID {
		s := newServer(t)
		s.cluster.Secret = secret
		s.withMaze(t)
		var out rest.TeamCreated
		s.must(t, &out, "POST", teamsPath, "", `{"name":"T"}`, "Idempotency-Key", longKey("k"))
		return out.Team.ID
	}
	if a, again, b := id("a"), id("a"), id("b"); a != again || a == b {
		t.Errorf("ids with the same secret: %s and %s; with another: %s", a, again, b)
	}
}

func TestRegistrationReplayWindow(t *testing.T) {
	s := newServer(t)
	now := s.cluster.Now()
	s.cluster.Clock = func() fsm.Time { return now }
	s.withMaze(t)
	register := func(token string) (out rest.TeamCreated) {
		s.must(t, &out, "POST", teamsPath, token, `{"name":"T"}`, "Idempotency-Key", longKey("k"))
		return out
	}
	first, organizers := register(""), register(apitest.Organizer)
	s.must(t, nil, "PATCH", teamsPath+"/"+string(first.Team.ID), apitest.Organizer, `{"meta":{"note":"suspect"}}`)
	now += fsm.Time((10 * time.Minute).Microseconds())
	if got := register(""); got.Token != first.Token || got.Team.JoinCode == "" || got.Team.Meta != nil {
		t.Errorf("after 10 minutes: %+v", got)
	}
	now++
	if got := register(""); got.Token != "" || got.Team.JoinCode != "" || got.Team.ID != first.Team.ID {
		t.Errorf("after more than 10 minutes: %+v", got)
	}
	if got := register(apitest.Organizer); got.Token != organizers.Token {
		t.Errorf("an organizer's replay: %+v", got)
	}
}

func TestMaxTeams(t *testing.T) {
	for settings, want := range map[string]int64{
		`"registration": "open", "max_teams": 10`: 10,
		`"registration": "open"`:                  500,
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newServer(t)
			s.withMaze(t)
			s.edit(t, settings)
			s.must(t, nil, "PATCH", teamsPath+"/red", apitest.Organizer, `{"status":"disqualified"}`) // it still takes memory
			s.must(t, nil, "POST", teamsPath, "", `{"name":"T"}`, "Idempotency-Key", longKey("first"))
			var teams atomic.Int64
			teams.Store(3)
			for range 2 { // with a cached count, and with a new one
				var wg sync.WaitGroup
				for range want {
					wg.Go(func() {
						if a := s.do(t, "POST", teamsPath, "", `{"name":"T"}`); a.status == 201 {
							teams.Add(1)
						} else if a.status != 409 {
							t.Errorf("%d %s", a.status, a.body)
						}
					})
				}
				wg.Wait()
				time.Sleep(2 * time.Second)
			}
			if teams.Load() != want {
				t.Errorf("%s: %d teams", settings, teams.Load())
			}
			s.must(t, nil, "POST", teamsPath, "", `{"name":"T"}`, "Idempotency-Key", longKey("first"))
			s.must(t, nil, "POST", teamsPath, apitest.Organizer, `{"name":"T"}`)
		})
	}
}

func TestRegistrationCode(t *testing.T) {
	s := newServer(t, func(c *httpapi.Config) { c.Limits = pipeline.Limits{Register: 1} }) // a burst of 2
	s.withMaze(t)
	s.edit(t, `"registration": "open", "registration_code": "Class 7b"`)
	for _, step := range []struct {
		body string
		want int
	}{
		{`{"name":"T"}`, 403},
		{`{"name":"T","registration_code":"Class 7"}`, 403},
		{`{"name":"T","registration_code":"Class 7b"}`, 201},
		{`{"name":"T","registration_code":"class 7B "}`, 201},
		{`{"name":"T","registration_code":"guess"}`, 403},
		{`{"name":"T","registration_code":"Class 7b"}`, 429},
	} {
		if a := s.do(t, "POST", teamsPath, "", step.body); a.status != step.want {
			t.Errorf("%s: %d %s, want %d", step.body, a.status, a.body, step.want)
		}
	}
	if body := s.must(t, nil, "GET", "/v1/hunts/maze", "", "").body; strings.Contains(body, "7b") {
		t.Errorf("the public view has the code: %s", body)
	}
}

func TestRegistrationAfterTheEnd(t *testing.T) {
	for settings, want := range map[string]int{
		`"registration": "open", "ends_at": "2021-01-01T00:00:00Z"`:                          409,
		`"registration": "open", "ends_at": "2021-01-01T00:00:00Z", "after_end": "unranked"`: 201,
	} {
		s := newServer(t)
		s.withMaze(t)
		s.edit(t, settings)
		if a := s.do(t, "POST", teamsPath, "", `{"name":"T"}`); a.status != want {
			t.Errorf("%s: %d %s", settings, a.status, a.body)
		}
		s.must(t, nil, "POST", "/v1/hunts/maze/state", apitest.Organizer, `{"state":"closed"}`)
		if a := s.do(t, "POST", teamsPath, "", `{"name":"T"}`); a.code(t) != "hunt_over" {
			t.Errorf("closed: %d %s", a.status, a.body)
		}
		s.must(t, nil, "POST", teamsPath, apitest.Organizer, `{"name":"T"}`) // to import a past hunt
	}
}

// TestPrivateCodeIsRateLimited checks that no response depends on a guessed code
// unless the guess was charged to the limit of wrong codes.
func TestPrivateCodeIsRateLimited(t *testing.T) {
	s := newServer(t, func(c *httpapi.Config) { c.Limits = pipeline.Limits{Register: 1} }) // a burst of 2
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, strings.Replace(maze, `"public": true`, `"registration_code": "4711"`, 1))
	status := func(name, code string) int {
		return s.do(t, "POST", teamsPath, "", fmt.Sprintf(`{"name":%q,"registration_code":%q}`, name, code)).status
	}
	got := fmt.Sprint(status("", "1"), status("", "4711"), status("T", "4711"), status("T", "1"))
	for range 50 {
		status("T", "2")
	}
	got += fmt.Sprint(" ", status("T", "4711"))
	if want := "400 400 201 403 429"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// registerFrom returns the status of a registration in the maze.
func (s *server) registerFrom(address, code string) int {
	r := httptest.NewRequest("POST", teamsPath, strings.NewReader(`{"name":"T","registration_code":"`+code+`"}`))
	r.RemoteAddr = address + ":1"
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	return w.Code
}

func TestShortRegistrationCode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.withMaze(t)
		s.edit(t, `"registration": "open", "registration_code": "0711"`)
		statuses := map[int]int{}
		for i := range 24 * 60 {
			statuses[s.registerFrom(elsewhere, fmt.Sprintf("%04d", i))]++
			time.Sleep(time.Minute)
		}
		if statuses[403] > 100 || statuses[403]+statuses[429] != 24*60 {
			t.Errorf("a day of guesses got the statuses %v", statuses)
		}
		for i := range 100 {
			if status := s.registerFrom(school, "0711"); status != 201 {
				t.Fatalf("team %d at another address: %d", i, status)
			}
		}
		s.edit(t, `"registration": "open", "registration_code": "0712"`)
		if status := s.registerFrom(elsewhere, "0712"); status != 201 {
			t.Errorf("after a change of the code: %d", status)
		}
	})
}

// TestSchoolMistypesTheCode registers 400 pupils from one address, of whom one in four first mistypes the code.
func TestSchoolMistypesTheCode(t *testing.T) {
	for _, tt := range []struct {
		code, typo string
		earlyTypos int // before the first pupil has registered
	}{
		{"otters", "oters", 0},
		{"otters", "7KQ2-M9XD-40TB", 200}, // a join code is entered in the same field
		{"springfield-otters", "springfield-oters", 200},
	} {
		s := newServer(t)
		s.withMaze(t)
		s.edit(t, `"registration": "open", "registration_code": "`+tt.code+`"`)

		for range tt.earlyTypos {
			s.registerFrom(school, tt.typo)
		}
		for pupil := range 400 {
			if pupil%4 == 0 {
				s.registerFrom(school, tt.typo)
			}
			if status := s.registerFrom(school, tt.code); status != 201 {
				t.Fatalf("%+v: pupil %d gets %d", tt, pupil, status)
			}
		}
	}
}

func TestWrongCodesStayLimited(t *testing.T) {
	for _, tt := range []struct {
		code, guess string
		limit       int
	}{
		{"0711", "%04d", 50},
		{"0711", "%04d          ", 50}, // spaces do not make a guess long
		{"springfield-otters", "springfield-%d", 1000},
	} {
		s := newServer(t)
		s.withMaze(t)
		s.edit(t, `"registration": "open", "registration_code": "`+tt.code+`"`)
		for range 20 { // these cannot be saved up for later guesses
			s.registerFrom(school, tt.code)
		}

		checked := 0
		for checked <= tt.limit && s.registerFrom(school, fmt.Sprintf(tt.guess, checked)) == 403 {
			checked++
		}
		if checked != tt.limit {
			t.Errorf("%+v: %d guesses were checked", tt, checked)
		}
	}
}

func TestGeneratedRegistrationCode(t *testing.T) {
	s := newServer(t, func(c *httpapi.Config) { c.Limits.Register = 1 })
	s.withMaze(t)
	set := func(code string) string {
		s.edit(t, `"registration": "open", "registration_code": "`+code+`"`)
		var out struct{ Document map[string]any }
		s.must(t, &out, "GET", "/v1/hunts/maze", apitest.Organizer, "")
		return out.Document["registration_code"].(string)
	}
	code := set("generate")
	if again := set("generate"); len(code) != 14 || again != code {
		t.Fatalf("the code is %s, and %s after an edit", code, again)
	}
	for range 200 {
		if status := s.registerFrom(school, "generate"); status != 403 {
			t.Fatalf("a wrong code: %d", status)
		}
	}
	if status := s.registerFrom(school, strings.ToLower(strings.ReplaceAll(code, "-", " "))); status != 201 {
		t.Errorf("the correct code from the same address: %d", status)
	}
	set("revoked")
	if set("generate") == code {
		t.Error("a revoked code has returned")
	}
}

func TestRegistrationChecksTheName(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	for _, tt := range []struct {
		key, body string
		want      int
	}{
		{"1", `{"name":"Night Owls","check_name":true}`, 201},
		{"1", `{"name":"Night Owls","check_name":true}`, 200}, // a retry finds its own team
		{"2", `{"name":"night owls","check_name":true}`, 409},
		{"5", `{"name":" night \u00a0owls","check_name":true}`, 409},
		{"3", `{"name":"Owls","check_name":true}`, 201},
		{"4", `{"name":"Night Owls"}`, 201},
	} {
		a := s.do(t, "POST", teamsPath, "", tt.body, rest.KeyHeader, longKey(tt.key))
		if a.status != tt.want || strings.Contains(a.body, `"name_taken"`) != (tt.want == 409) {
			t.Errorf("%s: %d %s, want %d", tt.body, a.status, a.body, tt.want)
		}
	}
}

func TestFindHuntByRegistrationCode(t *testing.T) {
	const code = "7KQ2-M9XD-40TB"
	s := newServer(t)
	create := func(id, code string) {
		const doc = `{"id":%q,"registration":"open","registration_code":%q,"clues":[{"id":"a","answers":["x"]}]}`
		s.must(t, nil, "POST", "/v1/hunts", apitest.Admin, fmt.Sprintf(doc, id, code))
	}
	want := func(status int, text string) {
		t.Helper()
		a := s.do(t, "POST", "/v1/hunts:find", "", `{"code":"`+code+`"}`)
		if a.status != status || !strings.Contains(a.body, text) {
			t.Errorf("got %d %s, want %d with %q", a.status, a.body, status, text)
		}
	}

	// A hunt is found however many are newer.
	create("wedding", code)
	for i := range teams.MaxSearchedHunts {
		create(fmt.Sprint("later-", i), "generate")
	}
	want(200, "wedding")

	// Its own runs share the code.
	s.must(t, nil, "POST", "/v1/hunts/wedding/runs", apitest.Admin, `{}`, rest.KeyHeader, longKey("run"))
	want(200, "wedding")

	// Another hunt that copies the code does not get the guests.
	create("impostor", code)
	want(200, "wedding")

	// An admin can give a hunt a code that no hunt has. If its first hunt returns, neither gets the guests.
	s.must(t, nil, "DELETE", "/v1/hunts/wedding-2", apitest.Admin, "")
	s.must(t, nil, "POST", "/v1/hunts/wedding/trash", apitest.Admin, "")
	create("moved", code)
	want(200, "moved")
	s.must(t, nil, "POST", "/v1/hunts/wedding/untrash", apitest.Admin, "")
	want(404, "several hunts")

	// Nor does the other hunt get the latecomers of a hunt that has stopped the joining, or has just been closed.
	s.must(t, nil, "PUT", "/v1/hunts/wedding", apitest.Admin, `{"id":"wedding","clues":[{"id":"a","answers":["x"]}]}`,
		"If-Match", "*")
	want(404, "several hunts")
	s.must(t, nil, "POST", "/v1/hunts/wedding/state", apitest.Admin, `{"state":"closed"}`)
	want(404, "several hunts")
}

func TestCopiedRegistrationCodeLeadsNowhere(t *testing.T) {
	s := newServer(t)
	ada, eve := s.creator(t, "Ada").Secret, s.creator(t, "Eve").Secret
	lesson := func(id, registration, code string) string {
		const doc = `{"id":%q,"registration":%q,"registration_code":%q,"clues":[{"id":"a","answers":["x"]}]}`
		return strings.Replace(fmt.Sprintf(doc, id, registration, code), `"registration_code":"",`, "", 1)
	}
	save := func(token, hunt, registration, code string) (warned bool) {
		t.Helper()
		a := s.must(t, nil, "PUT", hunt, token, lesson(path.Base(hunt), registration, code), "If-Match", "*")
		return strings.Contains(a.body, "not generated for it")
	}
	codeOf := func(hunt string) string {
		t.Helper()
		var out struct{ Document map[string]any }
		s.must(t, &out, "GET", hunt, apitest.Admin, "")
		return out.Document["registration_code"].(string)
	}
	leads := func(when, code, hunt string) {
		t.Helper()
		a := s.do(t, "POST", "/v1/hunts:find", "", `{"code":"`+code+`"}`)
		want := `"not_found"`
		if hunt != "" {
			want = `"` + path.Base(hunt) + `"`
		}
		if !strings.Contains(a.body, want) {
			t.Errorf("%s: got %d %s, want %q", when, a.status, a.body, hunt)
		}
	}

	original := s.ownHunt(t, ada, lesson("rivers", "open", "generate"))
	code := codeOf(original)

	// A new hunt from the lesson's file has a code of its own, also if the request is repeated.
	copied := s.ownHunt(t, eve, lesson("new", "open", code))
	leads("a hunt from the file", codeOf(copied), copied)
	if again := s.ownHunt(t, eve, lesson("new", "open", code)); again != copied {
		t.Errorf("the repetition has created %s", again)
	}

	// Eve writes the code into that hunt and into an old one, keeps it through an edit, and adds a run.
	save(eve, copied, "open", code)
	edited := s.ownHunt(t, eve, lesson("old", "open", "generate"))
	if !save(eve, edited, "closed", code) || !save(eve, edited, "open", "generate") {
		t.Error("a copied code got no warning")
	}
	save(apitest.Admin, edited, "open", code)
	s.must(t, nil, "POST", copied+"/runs", eve, `{}`, rest.KeyHeader, longKey("eve"))
	leads("beside the copies", code, original)

	// An imported archive has a code of its own.
	var imported rest.ArchiveImport
	s.must(t, &imported, "POST", rest.ImportArchive.Path, eve, s.must(t, nil, "GET", original+"/export", ada, "").body)
	leads("the import", codeOf("/v1/hunts/"+string(imported.Hunt)), string(imported.Hunt))

	save(ada, original, "closed", "")
	leads("after joining was closed", code, "")
	save(ada, original, "open", "generate")
	leads("after joining was opened again", code, original)

	// A run finds its way back to the series' first code, although no run has its hash any more.
	var second rest.Hunt
	first := s.ownHunt(t, ada, lesson("lakes", "open", "generate"))
	printed := codeOf(first)
	s.must(t, &second, "POST", first+"/runs", ada, `{}`, rest.KeyHeader, longKey("lakes"))
	next := "/v1/hunts/" + string(second.ID)
	save(ada, first, "closed", "")
	save(ada, next, "open", "chosen-code")
	save(ada, next, "open", printed)
	leads("the printed code", printed, next)

	// A code that has replaced another stays the series' own while registration is closed, and in the next run.
	save(ada, original, "open", "leaked-code")
	save(ada, original, "open", "generate")
	leads("after the code was changed", code, "")
	code = codeOf(original)
	save(eve, edited, "open", code)
	if save(ada, original, "closed", code) || save(ada, original, "open", code) {
		t.Error("the hunt's own code got a warning")
	}
	var run rest.Hunt
	s.must(t, &run, "POST", original+"/runs", ada, `{}`, rest.KeyHeader, longKey("ada"))
	s.must(t, nil, "DELETE", original, apitest.Admin, "")
	leads("the next run", code, string(run.ID))

	s.must(t, nil, "DELETE", "/v1/hunts/"+string(run.ID), apitest.Admin, "")
	leads("after the deletion", code, "")
}

func TestRegistrationCodeInPlaceOfJoinCode(t *testing.T) {
	withRally(t, func(t *testing.T, h *testHunt) {
		lookUp := func(code string) int {
			return h.do(t, "POST", "/v1/hunts/h/join", "", `{"dry_run":true,"code":"`+code+`"}`).status
		}
		find := func(code string) int { return h.do(t, "POST", "/v1/hunts:find", "", `{"code":"`+code+`"}`).status }
		onScreen := func(who string) string {
			var screen rest.Screen
			h.get(&screen, "/screen", h.tokens[who])
			return screen.RegistrationCode
		}

		h.edit(`"public":true,"registration":"open","registration_code":"generate",` + rallyClues)
		code := onScreen("display")
		if onScreen("red") != "" || onScreen("the public") != "" {
			t.Error("a screen that is not signed in gets the code")
		}
		if lookUp(code) != 200 || find(strings.ToLower(code)) != 200 {
			t.Errorf("the code %q is not recognized", code)
		}

		h.edit(`"registration_code":"generate",` + rallyClues)
		if lookUp(code) != 404 || find(code) != 404 || onScreen("display") != "" {
			t.Error("the code is in use although registration is closed")
		}

		// A chosen code cannot be guessed faster by looking it up than by registering.
		h.edit(`"registration":"open","registration_code":"0711",` + rallyClues)
		if status := lookUp("0711"); status != 200 {
			t.Errorf("a chosen code gets %d", status)
		}
		for i := range 50 {
			lookUp(fmt.Sprint(i))
		}
		if status := lookUp("0711"); status != 429 {
			t.Errorf("after 50 wrong codes, the status is %d", status)
		}
	})
}

func TestEachClassHasItsOwnCode(t *testing.T) {
	s := newServer(t)
	setState := func(id, state string) {
		t.Helper()
		s.must(t, nil, "POST", "/v1/hunts/"+id+"/state", apitest.Admin, `{"state":"`+state+`"}`)
	}
	create := func(path, body string) (code string) {
		t.Helper()
		var out struct{ Document map[string]any }
		s.must(t, &out, "POST", path, apitest.Admin, body, rest.KeyHeader, longKey(fmt.Sprint(len(path))))
		return out.Document["registration_code"].(string)
	}
	// leads checks the home page, a link to the first class with the code, and the code typed on that class's page.
	leads := func(when, code, want string) {
		t.Helper()
		for field, path := range map[string]string{
			"code":              "/v1/hunts:find",
			"registration_code": "/v1/hunts/bio/runs:find",
			"join_code":         "/v1/hunts/bio/runs:find",
		} {
			a := s.do(t, "POST", path, "", fmt.Sprintf(`{%q:%q}`, field, code))
			isGone := want == "bio" && strings.Contains(when, "closed") && a.status == 404
			if !isGone && !strings.Contains(a.body, `"`+want+`"`) {
				t.Errorf("%s, by %s: got %s, want %s", when, field, a.body, want)
			}
		}
	}

	first := create("/v1/hunts", `{"id":"bio","occasion":"lesson","registration":"open","registration_code":"generate",
		"clues":[{"id":"a","answers":["x"]}]}`)
	second := create("/v1/hunts/bio/runs", `{}`)
	if again := create("/v1/hunts/bio/runs", `{}`); second == first || again != second {
		t.Fatalf("the codes are %s, %s and, when repeated, %s", first, second, again)
	}
	if a := s.do(t, "POST", "/v1/hunts:find", "", `{"code":"`+second+`"}`); !strings.Contains(a.body, `"bio-2"`) {
		t.Errorf("before the second class starts, its code leads to %s", a.body)
	}

	setState("bio-2", "open")
	leads("while both are open", first, "bio")
	leads("while both are open", second, "bio-2")
	if a := s.do(t, "POST", "/v1/hunts/bio/runs:find", "", `{}`); !strings.Contains(a.body, `"bio"`) {
		t.Errorf("the first class's address leads to %s", a.body)
	}

	// A class keeps its code when another class's file is saved into it.
	third := create("/v1/hunts/bio-2/runs", `{}`)
	saveSecond := func(occasion string) string {
		t.Helper()
		return s.do(t, "PUT", "/v1/hunts/bio-3", apitest.Admin, `{"id":"bio-3","occasion":"`+occasion+`",
			"registration":"open","registration_code":"`+second+`","clues":[{"id":"a","answers":["x"]}]}`,
			"If-Match", "*").body
	}
	if saved := saveSecond("lesson"); !strings.Contains(saved, third) || !strings.Contains(saved, "another class") {
		t.Errorf("the third class has the code %s, and with the second's file becomes %s", third, saved)
	}

	// Version 2.0.0 gave a run the code of the one before, as other occasions still do. Edits keep that code, and it
	// leads to the newest run that has it.
	saveSecond("party")
	saveSecond("lesson")
	setState("bio-3", "open")
	leads("with a shared code", second, "bio-3")

	setState("bio", "closed")
	leads("after the first is closed", first, "bio")
}

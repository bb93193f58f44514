package handlers

import (
	"fmt"
	"path"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const schoolYard = `{"id":"yard","stations":[{"id":"oak","code":"7KQ4-M9XD"},{"id":"gate","code":"the-old-gate"}],
	"clues":[{"id":"oak","points":1,"answers":[{"kind":"code","station":"oak"}]}]}`

func (s *server) runAgain(t *testing.T, hunt, body string, headers ...string) (run rest.Hunt) {
	t.Helper()
	s.must(t, &run, "POST", "/v1/hunts/"+hunt+"/runs", apitest.Organizer, body, headers...)
	return run
}

func TestRunShiftsTimesAndKeepsFiles(t *testing.T) {
	s := newServer(t)
	var first rest.Hunt
	s.must(t, &first, "POST", "/v1/hunts", apitest.Organizer, strings.ReplaceAll(`{"id":"yard","state":"draft",
		"description":"![](media:`+mediaID("plan")+`)","registration":"open","registration_code":"generate",
		"starts_at":"DAY10:00:00Z","ends_at":"DAY18:00:00Z","freeze_at":"DAY17:00:00Z",
		"rounds":[{"id":"r","unlock":{"at":"DAY11:00:00Z"}}],
		"clues":[{"id":"a","round":"r","answers":[{"kind":"code"}],"closes_at":"DAY16:00:00Z",
		"unlock":{"all":[{"after":"1m"},{"at":"DAY12:00:00Z"}]},"hints":[{"id":"h","text":"?","at":"DAY13:00:00Z"}]}]}`,
		"DAY", "2020-01-01T"))
	s.must(t, nil, "POST", "/v1/hunts/yard/media", apitest.Organizer, "plan")

	run := s.runAgain(t, "yard", `{"starts_at":"2031-02-03T10:00:00Z"}`)
	want := strings.NewReplacer("2020-01-01", "2031-02-03", `"yard"`, `"yard-2"`).Replace(string(first.Document))
	if string(run.Document) != want || run.Series != "yard" || run.Run != 2 {
		t.Errorf("run %d of %s is\n%s, want\n%s", run.Run, run.Series, run.Document, want)
	}

	// A draft and a copy move in the same way.
	var draft rest.Rescheduled
	s.must(t, &draft, "POST", "/v1/hunts:reschedule", apitest.Organizer,
		`{"starts_at":"2031-02-03T10:00:00Z","document":`+string(first.Document)+`}`)
	if string(draft.Document) != strings.Replace(want, `"yard-2"`, `"yard"`, 1) || draft.OtherTimes != 6 {
		t.Errorf("the rescheduled draft has %d other times in\n%s", draft.OtherTimes, draft.Document)
	}
	var copied rest.Hunt
	s.must(t, &copied, "POST", "/v1/hunts/yard/copies", apitest.Organizer, `{"starts_at":"2031-02-03T10:00:00Z"}`)
	if strings.Count(string(copied.Document), "2031-02-03T") != 7 {
		t.Errorf("the copy is\n%s", copied.Document)
	}

	for range 2 {
		run = s.runAgain(t, "yard", "", rest.KeyHeader, "k")
		if age := s.cluster.Now() - run.StartsAt; run.ID != "yard-3" || age < 0 || age > 120e6 {
			t.Errorf("the third run is %s, and starts at %v", run.ID, run.StartsAt)
		}
	}
	s.must(t, nil, "DELETE", "/v1/hunts/yard", apitest.Organizer, "")
	if a := s.must(t, nil, "GET", "/v1/hunts/yard-3/media/"+mediaID("plan"), apitest.Organizer, ""); a.body != "plan" {
		t.Errorf("the file is %q", a.body)
	}
}

func TestSheetsLeadToTheNewestOpenRun(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, schoolYard)
	wantRun := func(code, want string) {
		t.Helper()
		field := "station_code"
		if len(code) == len("7KQ2-M9XD-40TB") {
			field = "join_code"
		}
		var found rest.FoundRun
		s.must(t, &found, "POST", "/v1/hunts/yard/runs:find", "", `{"`+field+`":"`+code+`"}`)
		if string(found.Hunt) != want {
			t.Errorf("the code %q leads to %s, want %s", code, found.Hunt, want)
		}
	}
	openRun := func(id string) {
		s.must(t, nil, "POST", "/v1/hunts/"+id+"/state", apitest.Organizer, `{"state":"open"}`)
	}
	s.runAgain(t, "yard", "")
	wantRun("7KQ4-M9XD", "yard") // the new run is a draft
	openRun("yard-2")
	s.runAgain(t, "yard-2", `{"id":"later","starts_at":"2090-01-01T00:00:00Z"}`)
	openRun("later")
	s.must(t, nil, "DELETE", "/v1/hunts/yard", apitest.Organizer, "")
	wantRun("7KQ4-M9XD", "yard-2")

	var team rest.TeamCreated
	s.must(t, &team, "POST", "/v1/hunts/later/teams", apitest.Organizer, `{"name":"Owls"}`)
	wantRun(team.Team.JoinCode, "later")
	for _, guess := range []string{"", "7KQ4-M9XE", "the-old-gate", "7KQ2-M9XD-40TB"} {
		wantRun(guess, "yard") // as for a hunt that does not exist
	}

	sheets := s.must(t, nil, "GET", "/v1/hunts/yard-2/sheets/stations", apitest.Organizer, "").body
	if !regexp.MustCompile(`/h/yard[^-]`).MatchString(sheets) {
		t.Error("the sheets do not link to the series")
	}
	scan := s.must(t, nil, "POST", "/v1/hunts/yard-2/teams/red/submissions", s.team(t, "yard-2", "red"),
		`{"answer":"https://example.org/h/yard/c#7KQ4-M9XD"}`)
	if !strings.Contains(scan.body, `"verdict":"correct"`) {
		t.Errorf("a scan of the first run's sheet: %s", scan.body)
	}
}

func TestOpeningAnOlderRunWarnsOfTheNewerRun(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, schoolYard)
	s.runAgain(t, "yard", "")

	for _, step := range []struct {
		run, state string
		warns      bool
	}{
		{"yard", "open", false}, // the newer run is a draft
		{"yard", "closed", false},
		{"yard-2", "open", false},
		{"yard", "open", true},
		{"yard-2", "closed", false},
		{"yard", "open", false},
	} {
		a := s.must(t, nil, "POST", "/v1/hunts/"+step.run+"/state", apitest.Organizer, `{"state":"`+step.state+`"}`)
		if strings.Contains(a.body, "run 2 is under way") != step.warns {
			t.Errorf("%+v: %s", step, a.body)
		}
	}
}

func TestFindRunChargesWrongJoinCodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, func(c *httpapi.Config) { c.Limits.Join = 1 })
		s.withMaze(t)
		find := func(hunt, code string) response {
			return s.do(t, "POST", "/v1/hunts/"+hunt+"/runs:find", "", `{"join_code":"`+code+`"}`)
		}
		const wrong = "7KQ2-M9XD-40TB"
		find("maze", wrong).is(t, 200, "the first wrong code")
		find("none", wrong).is(t, 200, "the second, for a missing hunt")
		find("maze", wrong).is(t, 429, "the third")
		s.join(t, "maze", wrong).is(t, 429, "joining with it")
		find("maze", s.joinCode(t, "maze", "red")).is(t, 200, "a correct code")
	})
}

func TestSeriesCannotBeCaptured(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, schoolYard)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, secret)
	run := s.runAgain(t, "yard", "")
	s.must(t, nil, "DELETE", "/v1/hunts/yard", apitest.Organizer, "")
	var copied rest.Hunt
	s.must(t, &copied, "POST", "/v1/hunts", apitest.Organizer,
		strings.Replace(string(run.Document), "yard-2", "copy", 1))
	for path, body := range map[string]string{
		"": schoolYard, "/secret/runs": `{"id":"yard"}`, "/yard-2/runs": `{"id":"copy"}`,
	} {
		if a := s.do(t, "POST", "/v1/hunts"+path, apitest.Organizer, body); a.status != 409 {
			t.Errorf("POST %s %s: %d %s", path, body, a.status, a.body)
		}
	}
	if copied.Series != "" {
		t.Error("a copy of the document has joined the series")
	}
}

// setCodes gives a hunt one prize with the given codes.
func (s *server) setCodes(t *testing.T, hunt, codes string) response {
	t.Helper()
	body := `{"id":"` + hunt + `",` + withPrize(`"codes":[`+codes+`]`) + `}`
	return s.do(t, "PUT", "/v1/hunts/"+hunt, apitest.Organizer, body, "If-Match", "*")
}

func TestRunsShareNoVoucher(t *testing.T) {
	// Two runs come to share a code, because the later run is restored after the first run has taken that code.
	h := newPrizeHunt(t, twoVouchers)
	h.runAgain(t, "h", "")
	h.runAgain(t, "h", "")
	h.setCodes(t, "h", `"SECRET-2"`).is(t, 200, "giving up a code")
	h.setCodes(t, "h-3", `"SECRET-1"`).is(t, 200, "taking that code")
	backup := h.extract(t, "h-3")
	h.must(t, nil, "DELETE", "/v1/hunts/h-3", apitest.Admin, "")
	h.setCodes(t, "h", `"SECRET-1","SECRET-2"`).is(t, 200, "taking the code of a deleted run")
	if a := h.do(t, "POST", restores, apitest.Admin, backup); !strings.Contains(a.body, `"shares_codes":true`) {
		t.Fatalf("the restore does not report the shared code: %s", a.body)
	}
	h.solve("red", "won SECRET-1")

	for _, code := range []string{"SECRET-1", "SECRET-2", "secret-1 "} {
		a := h.setCodes(t, "h-2", `"NEW","`+code+`"`)
		a.is(t, 400, "the first run's code "+code)
		if !strings.Contains(a.body, "prizes[0].codes[1]") || strings.Contains(a.body, "SECRET") {
			t.Errorf("the error should have the code's position, and no code: %s", a.body)
		}
	}
	h.setCodes(t, "h-3", `"SECRET-1","THIRD"`).is(t, 200, "an edit that keeps a shared code")
	h.setCodes(t, "h", `"SECRET-1","THIRD"`).is(t, 400, "a later run's code")

	h.setCodes(t, "h", `"SECRET-2"`).is(t, 409, "giving up a code that was issued")
	h.setCodes(t, "h", `"SECRET-1"`).is(t, 200, "giving up an unused code")
	h.setCodes(t, "h-2", `"SECRET-2"`).is(t, 200, "taking over that code")
}

func TestConcurrentEditsShareNoVoucher(t *testing.T) {
	h := newPrizeHunt(t, twoVouchers)
	h.runAgain(t, "h", "")
	h.runAgain(t, "h", "")

	// The second edit commits after the first has compared its codes.
	h.cluster.Fault = func(op string) error {
		if op == "PutHunt" {
			h.cluster.Fault = nil
			h.setCodes(t, "h-3", `"NEW"`).is(t, 200, "the edit that commits first")
		}
		return nil
	}
	h.setCodes(t, "h-2", `"NEW"`).is(t, 503, "the edit that was overtaken")
	h.setCodes(t, "h-2", `"NEW"`).is(t, 400, "its retry")
}

func TestJoinCodeFindsItsHunt(t *testing.T) {
	s := newServer(t)
	create := func(id string) {
		s.must(t, nil, "POST", "/v1/hunts", apitest.Admin, `{"id":"`+id+`","clues":[{"id":"a","answers":["x"]}]}`)
	}
	setState := func(id, state string) {
		s.must(t, nil, "POST", "/v1/hunts/"+id+"/state", apitest.Organizer, `{"state":"`+state+`"}`)
	}
	want := func(code string, status int) {
		t.Helper()
		a := s.do(t, "POST", "/v1/hunts:find", "", `{"code":"`+code+`"}`)
		if a.status != status || strings.Contains(a.body, "secret") != (status == 200) {
			t.Errorf("%s: %d %s, want %d", code, a.status, a.body, status)
		}
	}
	want("7KQ2-M9XD-40TB", 404)

	create("secret")
	var created rest.TeamCreated
	s.must(t, &created, "POST", "/v1/hunts/secret/teams", apitest.Organizer, `{"name":"Owls"}`)
	code := created.Team.JoinCode
	for i := range teams.MaxSearchedHunts - 1 {
		create(fmt.Sprint("later-", i))
	}
	want(strings.ToLower(code), 200)
	want("7KQ2-M9XD-40TB", 404)
	want("owls", 400)

	// A hunt is found however many are newer.
	create("last")
	want(code, 200)

	// While a partition is unavailable, only recent hunts are searched. The newest has displaced the oldest of them.
	failSearchOfAll := func() {
		s.cluster.Fault = func(op string) error {
			if op != "Scatter" {
				return nil
			}
			s.cluster.Fault = nil
			return fsm.Errorf(fsm.Unavailable, "injected")
		}
	}
	failSearchOfAll()
	want(code, 503)
	setState("last", "closed")
	failSearchOfAll()
	want(code, 200)

	setState("secret", "closed")
	want(code, 404)
}

func TestHuntsFromOneFileWarnOfTheirVouchers(t *testing.T) {
	s := newRealServer(t)
	ada, bo := s.creator(t, "Ada").Secret, s.creator(t, "Bo").Secret
	file := func(id, code string) string { return `{"id":"` + id + `",` + withPrize(`"codes":["`+code+`"]`) + `}` }
	wantWarning := func(a response, other string) {
		t.Helper()
		warns := strings.Contains(a.body, "voucher codes")
		if a.status >= 300 || warns != (other != "") || (warns && !strings.Contains(a.body, "hunt "+other+" has")) {
			t.Errorf("want a warning about %q: %d %s", other, a.status, a.body)
		}
	}

	// Only the hunts of one owner are compared, or those without an owner.
	spring := path.Base(s.ownHunt(t, ada, file("spring", "CODE-1")))
	wantWarning(s.do(t, "POST", "/v1/hunts", ada, file("fall", "code-1")), spring)
	wantWarning(s.do(t, "POST", "/v1/hunts", bo, file("fall", "CODE-1")), "")
	wantWarning(s.do(t, "POST", "/v1/hunts", apitest.Admin, file("one", "CODE-1")), "")
	wantWarning(s.do(t, "POST", "/v1/hunts", apitest.Admin, file("two", "CODE-1")), "one")

	// An edit warns the owner, but a colleague must not learn the codes of her other hunts.
	s.ownHunt(t, ada, file("winter", "CODE-2"))
	hunt := s.ownHunt(t, ada, file("summer", "CODE-3"))
	guest := s.accept(t, s.invite(t, hunt, ada, "organizer").Secret)
	wantWarning(s.do(t, "PUT", hunt, guest, file(path.Base(hunt), "CODE-1"), "If-Match", "*"), "")
	a := s.do(t, "PUT", hunt, ada, file(path.Base(hunt), "CODE-2"), "If-Match", "*")
	if !strings.Contains(a.body, "hunt winter-") {
		t.Errorf("the owner's edit has no warning: %s", a.body)
	}
}

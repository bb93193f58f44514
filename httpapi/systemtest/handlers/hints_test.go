package handlers

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const (
	cave = `{"id":"cave","public":true,"starts_at":"2026-01-01T00:00:00Z","clues":[
	{"id":"pool","points":10,"answers":["water"],"attempts":{"cooldown":{"after":2,"base":"30s","factor":2,"max":"5m"}},"hints":[
		{"id":"now","text":"It is wet.","cost":3,"penalty":"2m"},
		{"id":"later","text":"H2O.","cost":5,"after":"1h"}]},
	{"id":"lake","points":20,"answers":["deep"],"unlock":"pool","hints":[{"id":"h","text":"Dive.","cost":1}]}]}`
	cavers = "/v1/hunts/cave/teams/red"
)

// newCave returns a server with the hunt "cave", the token of its team "red", and a
// function that advances the cluster's clock, which otherwise stands still.
func newCave(t *testing.T) (s *server, red string, advance func(time.Duration)) {
	s, now := newServer(t), afterStart(0)
	s.cluster.Clock = func() fsm.Time { return now }
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, cave)
	return s, s.team(t, "cave", "red"), func(d time.Duration) { now += fsm.Time(d.Microseconds()) }
}

// afterStart returns the time d after the start of newCave's clock.
func afterStart(d time.Duration) fsm.Time {
	return apitest.Start + fsm.Time((time.Second + d).Microseconds())
}

func (s *server) takeHint(t *testing.T, token, clue, hint string, headers ...string) (out rest.TakenHint) {
	t.Helper()
	s.must(t, &out, "POST", cavers+"/hints", token, fmt.Sprintf(`{"clue":%q,"hint":%q}`, clue, hint), headers...)
	return out
}

func TestHintIsChargedOnce(t *testing.T) {
	s, red, _ := newCave(t)
	if body := s.must(t, nil, "GET", cavers+"/clues", red, "").body; strings.Contains(body, "wet") {
		t.Errorf("the text is shown before the hint is taken: %s", body)
	}
	want := rest.TakenHint{
		Clue: "pool", Hint: "now", Text: "It is wet.", Cost: 3, Penalty: fsm.Duration(2 * time.Minute), Score: -3,
	}
	first := s.takeHint(t, red, "pool", "now", "Idempotency-Key", "k")
	if want.Receipt = first.Receipt; first != want || first.Receipt == "" {
		t.Errorf("got %+v, want %+v with a receipt", first, want)
	}
	want.Replayed = true
	if got := s.takeHint(t, red, "pool", "now", "Idempotency-Key", "k"); got != want {
		t.Errorf("retry: got %+v, want %+v", got, want)
	}
	if got := s.takeHint(t, red, "pool", "now"); got.Cost != 0 || got.Score != -3 || got.Text != want.Text {
		t.Errorf("with a new key: %+v", got)
	}
	golden(t, "clues_with_hints", s.must(t, nil, "GET", cavers+"/clues", red, "").body)
	var team rest.Team
	s.must(t, &team, "GET", cavers, red, "")
	if team.Penalty != "2m0s" || !slices.Equal(team.Clues[0].HintsTaken, []string{"now"}) {
		t.Errorf("team: %+v", team)
	}
}

func TestHintNotAvailable(t *testing.T) {
	s, red, advance := newCave(t)
	var p rest.Problem
	a := s.do(t, "POST", cavers+"/hints", red, `{"clue":"pool","hint":"later"}`)
	a.decode(t, &p)
	if a.status != 409 || p.Code != "hint_not_available" || p.AvailableAt == nil ||
		*p.AvailableAt != afterStart(time.Hour) {
		t.Errorf("too early: %d %s", a.status, a.body)
	}
	advance(time.Hour)
	if got := s.takeHint(t, red, "pool", "later"); got.Text != "H2O." || got.Cost != 5 {
		t.Errorf("after an hour: %+v", got)
	}
	s.must(t, nil, "POST", cavers+"/submissions", red, `{"clue":"pool","answer":"water"}`)
	if got := s.takeHint(t, red, "pool", "now"); got.Cost != 0 || got.Score != 5 {
		t.Errorf("after the solve: %+v", got)
	}
}

func TestHintRejections(t *testing.T) {
	s, red, _ := newCave(t)
	for body, want := range map[string]string{
		`{"clue":"lake","hint":"h"}`:    "clue_locked",
		`{"clue":"none","hint":"h"}`:    "clue_locked", // a team cannot probe for clues
		`{"clue":"pool","hint":"none"}`: "not_found",
		`{"clue":"pool","hint":""}`:     "invalid",
		`{"hint":"now"}`:                "invalid",
	} {
		if a := s.do(t, "POST", cavers+"/hints", red, body); a.code(t) != want {
			t.Errorf("%s: %d %s, want %s", body, a.status, a.body, want)
		}
	}
	s.must(t, nil, "POST", cavers+"/token", apitest.Organizer, "")
	if a := s.do(t, "POST", cavers+"/hints", red, `{"clue":"pool","hint":"now"}`); a.status != 401 {
		t.Errorf("with a revoked token: %d %s", a.status, a.body)
	}
}

// TestNoHintsBeforeTheStart checks that closing a hunt, which makes hints free, does
// not reveal those of a hunt that never began.
func TestNoHintsBeforeTheStart(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, strings.Replace(cave, "2026-01-01", "2090-01-01", 1))
	red := s.team(t, "cave", "red")
	for _, state := range []string{"open", "closed"} {
		s.must(t, nil, "POST", "/v1/hunts/cave/state", apitest.Organizer, `{"state":"`+state+`"}`)
		if a := s.do(t, "POST", cavers+"/hints", red, `{"clue":"pool","hint":"now"}`); a.code(t) != "hunt_not_open" {
			t.Errorf("%s: %d %s", state, a.status, a.body)
		}
	}
}

// TestHintsAfterTheEnd checks that the clue list shows the terms that apply after
// ends_at, although no write has followed it.
func TestHintsAfterTheEnd(t *testing.T) {
	for afterEnd, available := range map[string]fsm.Time{"reject": afterStart(0), "unranked": afterStart(time.Hour)} {
		s, red, advance := newCave(t)
		ending := fmt.Sprintf(`"ends_at":%q,"after_end":%q,"clues"`, afterStart(time.Minute), afterEnd)
		s.must(t, nil, "PUT", "/v1/hunts/cave", apitest.Organizer, strings.Replace(cave, `"clues"`, ending, 1), "If-Match", "*")
		advance(time.Minute)
		s.cluster.Tick()
		var list struct {
			Clues []struct {
				Hints []struct {
					Cost        int64
					Penalty     string
					AvailableAt fsm.Time `json:"available_at"`
				}
			}
		}
		a := s.must(t, nil, "GET", cavers+"/clues", red, "")
		if err := json.Unmarshal([]byte(a.body), &list); err != nil {
			t.Fatal(err)
		}
		h := list.Clues[0].Hints
		if h[0].Cost != 0 || h[0].Penalty != "" || h[1].Cost != 0 || h[1].AvailableAt != available {
			t.Errorf("%s: %s", afterEnd, a.body)
		}
	}
}

// TestHintOfNewerVersion checks that a node whose catalog lags returns the text of a
// hint that an edit has just added.
func TestHintOfNewerVersion(t *testing.T) {
	s, red, _ := newCave(t)
	old := s.cluster.Metadata().State()
	s.must(t, nil, "PUT", "/v1/hunts/cave", apitest.Organizer, strings.Replace(cave, `"now"`, `"new"`, 1), "If-Match", "*")
	s.cluster.Lag(old)
	if got := s.takeHint(t, red, "pool", "new"); got.Text != "It is wet." {
		t.Errorf("got %+v", got)
	}
}

func TestCooldown(t *testing.T) {
	s, red, advance := newCave(t)
	guess := func(text string) response {
		return s.do(t, "POST", cavers+"/submissions", red, `{"clue":"pool","answer":"`+text+`"}`)
	}
	var second rest.Submission
	guess("a")
	guess("b").decode(t, &second)
	if second.NextAttemptAt == nil || *second.NextAttemptAt != afterStart(30*time.Second) {
		t.Errorf("the second wrong answer: %+v", second)
	}
	advance(10 * time.Second)
	var p rest.Problem
	a := guess("water")
	a.decode(t, &p)
	if a.status != 429 || p.Code != "cooldown" || a.header.Get("Retry-After") != "20" ||
		p.NextAttemptAt == nil || *p.NextAttemptAt != afterStart(30*time.Second) {
		t.Errorf("during the cooldown: %d %v %s", a.status, a.header, a.body)
	}
	if body := s.must(t, nil, "GET", cavers+"/clues", red, "").body; !strings.Contains(body, "next_attempt_at") {
		t.Errorf("the clue list lacks the cooldown: %s", body)
	}
	if a := s.must(t, nil, "POST", "/v1/hunts/cave/submissions:batch", apitest.Organizer,
		batchLine("k", "red", "pool", "c")); !strings.Contains(a.body, "incorrect") {
		t.Errorf("an import during the cooldown: %s", a.body)
	}
	advance(time.Hour)
	s.takeHint(t, red, "pool", "now") // a command, so that the cluster's time advances
	if body := s.must(t, nil, "GET", cavers, red, "").body; strings.Contains(body, "next_attempt_at") {
		t.Errorf("a cooldown that has ended is shown: %s", body)
	}
	if a := guess("water"); a.status != 200 {
		t.Errorf("after the cooldown: %d %s", a.status, a.body)
	}
}

func TestAdjustmentsAndTimeline(t *testing.T) {
	s, red, _ := newCave(t)
	org := apitest.Organizer
	s.must(t, nil, "PATCH", cavers, org, `{"division":"x","meta":{"note":"suspect"},"reason":"suspect"}`)
	s.must(t, nil, "POST", cavers+"/submissions", red, `{"clue":"pool","answer":"ice","player":"Ada"}`)
	s.takeHint(t, red, "pool", "now")
	for _, step := range []struct {
		method, path, key, body string
		status                  int
		score                   int64
	}{
		{"POST", "", "a", `{"kind":"points","value":7,"reason":"costume"}`, 201, 4},
		{"POST", "", "a", `{"kind":"points","value":7,"reason":"costume"}`, 200, 4},
		{"POST", "", "b", `{"kind":"time","value":"-90s","reason":"late train"}`, 201, 4},
		{"POST", "", "c", `{"kind":"solve","clue":"pool","reason":"the pool was dry"}`, 201, 14},
		{"DELETE", "/1?reason=wrong+team", "", "", 200, 7},
		{"DELETE", "/1", "", "", 200, 7},
	} {
		var got rest.Adjustment
		a := s.must(t, &got, step.method, cavers+"/adjustments"+step.path, org, step.body, "Idempotency-Key", step.key)
		if a.status != step.status || got.Score != step.score || got.Undone != (step.method == "DELETE") {
			t.Errorf("%+v: %d %s", step, a.status, a.body)
		}
	}
	var whole rest.Timeline
	body := s.must(t, &whole, "GET", cavers+"/timeline", red, "").body
	golden(t, "timeline", body)
	if strings.Contains(body, "suspect") {
		t.Errorf("the team sees the organizers' notes: %s", body)
	}
	var paged []rest.Event
	for token, more := "", true; more; more = token != "" {
		var page rest.Timeline
		s.must(t, &page, "GET", cavers+"/timeline?page_size=2&page_token="+token, red, "")
		paged, token = append(paged, page.Events...), page.NextPageToken
	}
	if !reflect.DeepEqual(paged, whole.Events) {
		t.Errorf("in pages: %+v, want %+v", paged, whole.Events)
	}
}

func TestAdjustmentRejections(t *testing.T) {
	s, _, _ := newCave(t)
	for body, want := range map[string]int{
		`{"kind":"gift","reason":"r"}`:                    400,
		`{"kind":"points","value":1}`:                     400,
		`{"kind":"points","value":1,"reason":""}`:         400,
		`{"kind":"points","reason":"r"}`:                  400,
		`{"kind":"points","value":"1m","reason":"r"}`:     400,
		`{"kind":"points","value":1.5,"reason":"r"}`:      400,
		`{"kind":"time","value":60,"reason":"r"}`:         400,
		`{"kind":"unlock","reason":"r"}`:                  400,
		`{"kind":"unlock","clue":"none","reason":"r"}`:    404,
		`{"kind":"unsolve","clue":"pool","reason":"why"}`: 409,
	} {
		if a := s.do(t, "POST", cavers+"/adjustments", apitest.Organizer, body); a.status != want {
			t.Errorf("%s: %d %s, want %d", body, a.status, a.body, want)
		}
	}
	for _, id := range []string{"1", "0", "x", "4294967297"} {
		if a := s.do(t, "DELETE", cavers+"/adjustments/"+id, apitest.Organizer, ""); a.status != 404 {
			t.Errorf("undo %s: %d %s", id, a.status, a.body)
		}
	}
}

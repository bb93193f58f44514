package handlers

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func (h *testHunt) rejudge(body string) (step rest.Rejudge) {
	h.t.Helper()
	h.must(h.t, &step, "POST", "/v1/hunts/h/rejudge", apitest.Organizer, body)
	return step
}

// wantRejudge runs a rejudge that needs one step, and compares its changes, as
// "team clue before after answer points".
func (h *testHunt) wantRejudge(body string, want ...string) []rest.RejudgeChange {
	h.t.Helper()
	step := h.rejudge(body)
	var got []string
	for _, c := range step.Changes {
		got = append(got, fmt.Sprintf("%s %s %s %s %s %d", c.Team, c.Clue, c.Before, c.After, c.Answer, c.Points))
	}
	if !slices.Equal(got, want) || !step.Done || step.Progress.Teams != len(h.tokens) {
		h.t.Fatalf("rejudge %s:\n got %q, %+v, done: %v\nwant %q", body, got, step.Progress, step.Done, want)
	}
	return step.Changes
}

const choiceAnswers = `"choices":[{"id":"x","text":"X"},{"id":"y","text":"Y"},{"id":"z","text":"Z"}],"answers":[{"kind":"choice","value":`

func circleAnswer(kind string, lat, radius float64) string {
	return fmt.Sprintf(`"answers":[{"kind":%q,"lat":%v,"lon":8,"radius_m":%v}]`, kind, lat, radius)
}

func checkInAt(lat float64) string {
	return fmt.Sprintf(`"position":{"lat":%v,"lon":8,"accuracy_m":5}`, lat)
}

func partAnswers(require string, values ...string) string {
	return fmt.Sprintf(`"require":%s,"answers":["%s"]`, require, strings.Join(values, `","`))
}

func TestRevokeKeepsWhatItCannotJudge(t *testing.T) {
	h := newTestHunt(t, `"clues":[{"id":"typed","points":1,"answers":["x"]},{"id":"removed","points":2,"answers":["x"]},
		{"id":"vague","points":4,`+circleAnswer("geo", 50, 25)+`},{"id":"photo","points":8,"answers":[{"kind":"photo","review":"after"}]},
		{"id":"wrong","points":16,"answers":["x"]}]`, "red")
	var upload struct{ ID string }
	h.post(&upload, "/media", h.tokens["red"], photo(1))
	for _, guess := range []string{`"typed","answer":"x"`, `"removed","answer":"x"`, `"vague",` + positionAt(50, 8, 20), `"photo","media":"` + upload.ID + `"`, `"wrong","answer":"x"`} {
		h.post(nil, "/teams/red/submissions", h.tokens["red"], `{"clue":`+guess+`}`)
	}
	h.edit(`"clues":[{"id":"typed","points":1,"answers":["x"],"location":{"lat":50,"lon":8,"required_within_m":50}},
		{"id":"vague","points":4,"answers":[{"kind":"geo","lat":50,"lon":8,"max_accuracy_m":10}]},{"id":"photo","points":8,"answers":["x"]},
		{"id":"wrong","points":16,"answers":[{"kind":"number","value":1}]}]`)
	h.wantRejudge(`{"revoke":true,"clue":"typed"}`)
	h.wantRejudge(`{"revoke":true}`, "red wrong solved unsolved  -16")
	h.wantBoard("1 red 15")
}

func TestRejudgeNamesRightAnswersWithoutAPosition(t *testing.T) {
	h := newTestHunt(t, `"clues":[{"id":"oak","points":3,"answers":["x"]}]`, "red", "blue", "green")
	h.guess("red", "oak", "y")
	h.guess("blue", "oak", "x")
	h.guess("green", "oak", "z")
	h.edit(`"clues":[{"id":"oak","points":3,"answers":["x","y"],"location":{"lat":50,"lon":8,"required_within_m":50}}]`)

	for _, body := range []string{`{"dry_run":true}`, `{"revoke":true}`} {
		step := h.rejudge(body)
		named := step.WithoutPosition
		if len(step.Changes) != 0 || len(named) != 1 || named[0].Team != "red" || named[0].Points != 3 {
			t.Errorf("rejudge %s changes %+v, and names %+v", body, step.Changes, named)
		}
	}

	h.post(nil, "/teams/red/adjustments", apitest.Organizer, `{"kind":"solve","clue":"oak","reason":"seen there"}`)
	if named := h.rejudge(`{}`).WithoutPosition; len(named) != 0 {
		t.Errorf("after the grant, the rejudge names %+v", named)
	}
}

func TestRejudgeOfACodeAtTheWrongClue(t *testing.T) {
	const clues = `"clues":[{"id":"oak","points":1,"answers":[{"kind":"code","value":"%s"}]},
		{"id":"well","points":2,"answers":[{"kind":"code","value":"%s"}],"location":{"lat":50,"lon":8,"required_within_m":50}}]`
	h := newTestHunt(t, fmt.Sprintf(clues, "7KQ2M9XD40TB", "8RT3N0YE51VC"), "red", "blue")
	h.post(nil, "/teams/red/submissions", h.tokens["red"], `{"answer":"7KQ2M9XD40TB",`+checkInAt(50)+`}`)
	h.post(nil, "/teams/blue/submissions", h.tokens["blue"], `{"answer":"7KQ2M9XD40TB",`+checkInAt(51)+`}`)
	h.edit(fmt.Sprintf(clues, "8RT3N0YE51VC", "7KQ2M9XD40TB"))
	h.rejudge(`{"revoke":true}`)
	h.wantBoard("1 red 2") // blue was too far from the well
}

// A guess without a position cannot be checked against a new place, but its answer may be wrong at any place.
func TestRevokeOfAWrongAnswerWithoutAPosition(t *testing.T) {
	h := newTestHunt(t, `"clues":[{"id":"oak","points":1,"answers":["x"]}]`, "red")
	h.guess("red", "oak", "x")
	h.edit(`"clues":[{"id":"oak","points":1,"answers":["y"],"location":{"lat":50,"lon":8,"required_within_m":50}}]`)
	h.wantRejudge(`{"revoke":true}`, "red oak solved unsolved  -1")
}

func TestAccept(t *testing.T) {
	h := newTestHunt(t, `"clues":[{"id":"flag","answers":["f{a}"],"nudges":[{"value":"f{b}","reply":"No."},{"value":"f{c}","reply":"No."}]},
		{"id":"parts",`+partAnswers(`"all"`, "x", "y")+`},{"id":"choice",`+choiceAnswers+`"x"}]}]`, "red", "blue")
	h.guess("red", "flag", "f{b}")
	h.guess("blue", "flag", "fb")
	for body, want := range map[string]int{
		`{"accept":"x"}`: 400, `{"clue":"flag","accept":" "}`: 400, `{"clue":"parts","accept":"z"}`: 400, `{"clue":"choice","accept":"q"}`: 400,
		`{"clue":"absent"}`: 404, `{"page_token":"x"}`: 400,
	} {
		if r := h.do(t, "POST", "/v1/hunts/h/rejudge", apitest.Organizer, body); r.status != want {
			t.Errorf("%s: %d %s, want %d", body, r.status, r.body, want)
		}
	}
	h.wantStatus(t, 400, "POST", "/v1/hunts/h/rejudge?dry_run=true", apitest.Organizer, `{"clue":"flag","accept":"f{b}"}`)
	h.wantRejudge(`{"clue":"flag","accept":"f{b}"}`, "red flag unsolved solved f{b} 0")
	if v := h.rejudge(`{"clue":"flag","accept":" f{b}"}`).HuntVersion; v != 2 {
		t.Errorf("accepting an answer again led to version %d", v)
	}
	if s := h.guess("blue", "flag", "f{c}"); s.Verdict != "nudge" {
		t.Errorf("the other nudge: %+v", s)
	}
}

// TestRejudgeSteps covers a rejudge of more than one step, with a failure and an edit on the way.
func TestRejudgeSteps(t *testing.T) {
	const teams, fields = 4_500, `"clues":[{"id":"a","points":1,"answers":["x"]}]`
	h := newTestHunt(t, fields)
	var registrations, guesses strings.Builder
	for i := range teams {
		fmt.Fprintf(&registrations, `{"id":"t%d","name":"T"}`+"\n", i)
		guesses.WriteString(batchLine("k", fmt.Sprint("t", i), "a", "y"))
	}
	h.post(nil, "/teams:batch", apitest.Organizer, registrations.String())
	h.post(nil, "/submissions:batch", apitest.Organizer, guesses.String())

	changed := map[fsm.TeamID]int{}
	next := func(token string) rest.Rejudge {
		step := h.rejudge(`{"clue":"a","accept":"y","page_token":"` + token + `"}`)
		for _, c := range step.Changes {
			changed[c.Team]++
		}
		return step
	}
	var commands atomic.Int32
	h.cluster.Fault = func(op string) error {
		if op == "Rejudge" && commands.Add(1) == 100 {
			return fsm.Errorf(fsm.Unavailable, "no leader")
		}
		return nil
	}
	failed := next("")
	if failed.Done || failed.Progress != (rest.RejudgeProgress{Teams: 0, Total: teams}) || len(failed.Changes) == 0 {
		t.Fatalf("a step that failed halfway: %d changes, %+v, done: %v",
			len(failed.Changes), failed.Progress, failed.Done)
	}
	step := next(failed.NextPageToken)
	if r := h.do(t, "POST", "/v1/hunts/h/rejudge", apitest.Organizer, `{"page_token":"`+step.NextPageToken+`"}`); r.status != http.StatusBadRequest {
		t.Errorf("the token of another rejudge: %d %s", r.status, r.body)
	}
	h.post(nil, "/state", apitest.Organizer, `{"state":"closed"}`)
	r := h.do(t, "POST", "/v1/hunts/h/rejudge", apitest.Organizer, `{"clue":"a","accept":"y","page_token":"`+step.NextPageToken+`"}`)
	if r.status != http.StatusConflict {
		t.Errorf("continuing after an edit: %d %s", r.status, r.body)
	}
	for step = next(""); !step.Done; {
		step = next(step.NextPageToken)
	}
	n := slices.Max(slices.Collect(maps.Values(changed)))
	if len(changed) != teams || n != 1 || step.Progress.Teams != teams {
		t.Errorf("%d teams changed, up to %d times each; progress %+v", len(changed), n, step.Progress)
	}
}

// TestEditDuringStep edits the hunt between the scan and the commands.
func TestEditDuringStep(t *testing.T) {
	h := newTestHunt(t, `"clues":[{"id":"a","points":1,"answers":["x"]}]`, "red")
	h.guess("red", "a", "y")
	h.cluster.Fault = func(op string) error {
		if op == "Rejudge" {
			h.edit(`"clues":[{"id":"a","points":1,"answers":["z"]}]`)
		}
		return nil
	}
	if r := h.do(t, "POST", "/v1/hunts/h/rejudge", apitest.Organizer, `{"clue":"a","accept":"y"}`); r.status != http.StatusConflict {
		t.Errorf("got %d %s", r.status, r.body)
	}
	h.wantBoard()
}

func TestRejudgeReachesTheTeam(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		s.answer(t, "red", red, "gate", "pal")
		stream := s.subscribe(red, "")
		stream.events = nil
		s.must(t, nil, "POST", "/v1/hunts/maze/rejudge", apitest.Organizer, `{"clue":"gate","accept":"pal"}`)
		stream.close()
		if !slices.Contains(stream.events, "team 3") {
			t.Errorf("the stream has the events %q", stream.events)
		}
		var timeline rest.Timeline
		s.must(t, &timeline, "GET", teamsPath+"/red/timeline", red, "")
		guess, e := timeline.Events[1], timeline.Events[2]
		if e.Type != "rejudged" || e.Before != "unsolved" || e.After != "solved" || e.Answer != "pal" ||
			e.Points != 10 || *e.GuessedAt != guess.At {
			t.Errorf("the timeline has %+v", e)
		}
	})
}

func TestRejudgeMovesTheFirstSolve(t *testing.T) {
	h := newTestHunt(t, `"clues":[{"id":"a","points":100,"scoring":{"values":[100,80]},"first_solves":[5],"answers":["x"]}]`, "red", "blue")
	h.guess("red", "a", "y")
	h.guess("blue", "a", "x")
	h.wantBoard("1 blue 105")
	h.wantRejudge(`{"clue":"a","accept":"y"}`, "red a unsolved solved y 100")
	h.wantBoard("1 red 85", "2 blue 80")
}

package handlers

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"cairn/fsm/game/rules"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const outdoors = `{"id":"out","attempts":{"cooldown":{"after":4}},"clues":[
	{"id":"pier","points":1,"location":{},"answers":[{"kind":"geo","lat":47.20575,"lon":8.5},{"kind":"code"}]},
	{"id":"hidden","location":{"show":"area"},"answers":[{"kind":"geo","lat":47.123456,"lon":8.654321,"radius_m":17}]},
	{"id":"oak","location":{"lat":47.234567,"lon":8.543219,"show":"none","required_within_m":40},"answers":["acorn"]},
	{"id":"sum","answers":[{"kind":"number","value":8642},{"kind":"regex","value":"secret.*"}],"tags":["math"],"meta":{"room":1}},
	{"id":"quiz","choices":[{"id":"a","text":"Ash"},{"id":"b","text":"Birch"}],"answers":[{"kind":"choice","value":["b"]}]},
	{"id":"flag","points":2,"require":"all","answers":["crimson","ivory"]},
	{"id":"pose","points":4,"answers":[{"kind":"photo"}]},
	{"id":"song","answers":[{"kind":"staff"}]},
	{"id":"vault","unlock":"song","location":{"lat":47.3,"lon":8.5,"required_within_m":40},"answers":[{"kind":"code","value":"VAULT-77"}]}]}`

// walker plays the hunt outdoors as one team.
type walker struct {
	*server
	t           *testing.T
	path, token string
}

func newWalker(t *testing.T, s *server, team string) walker {
	return walker{s, t, "/v1/hunts/out/teams/" + team, s.team(t, "out", team)}
}

// send submits a guess, and checks its verdict or error code.
func (w walker) send(body, want string, headers ...string) (out rest.Submission, raw string) {
	w.t.Helper()
	a := w.do(w.t, "POST", w.path+"/submissions", w.token, body, headers...)
	var p rest.Problem
	a.decode(w.t, &p)
	a.decode(w.t, &out)
	if cmp.Or(out.Verdict, p.Code) != want {
		w.t.Errorf("%s: got %d %s, want %s", body, a.status, a.body, want)
	}
	return out, a.body
}

func (w walker) clue(id string) rest.Clue {
	w.t.Helper()
	var list rest.Clues
	w.must(w.t, &list, "GET", w.path+"/clues", w.token, "")
	for _, c := range list.Clues {
		if string(c.ID) == id {
			return c
		}
	}
	w.t.Fatalf("clue %s is not listed", id)
	return rest.Clue{}
}

func (w walker) adjust(kind, clue string) {
	w.t.Helper()
	w.must(w.t, nil, "POST", w.path+"/adjustments", apitest.Organizer, fmt.Sprintf(`{"kind":%q,"clue":%q,"reason":"judged"}`, kind, clue))
}

func goOutdoors(t *testing.T) (walker, rest.Hunt) {
	s := newServer(t)
	var h rest.Hunt
	s.must(t, &h, "POST", "/v1/hunts", apitest.Organizer, outdoors)
	return newWalker(t, s, "red"), h
}

func positionAt(lat, lon, accuracy float64) string {
	return fmt.Sprintf(`"position":{"lat":%v,"lon":%v,"accuracy_m":%v}`, lat, lon, accuracy)
}

func TestBadGuessesAreNotRecorded(t *testing.T) {
	w, _ := goOutdoors(t)
	for body, want := range map[string]string{
		`{}`:                           "invalid",
		`{"clue":"pier"}`:              "invalid",
		`{"clue":"quiz","answer":"c"}`: "invalid",
		`{"clue":"song","answer":"x"}`: "invalid",
		`{"clue":"hidden","answer":"47.123456, 8.654321"}`:                     "invalid",
		`{"answer":"https://example.org/menu"}`:                                "invalid",
		`{"clue":"pier","position":{"lat":NaN,"lon":8.5,"accuracy_m":5}}`:      "invalid",
		`{"clue":"pier","position":{"lat":null,"lon":8.5,"accuracy_m":5}}`:     "invalid",
		`{"clue":"pier","position":{"lat":1e999,"lon":8.5,"accuracy_m":5}}`:    "invalid",
		`{"clue":"pier","position":{"lat":47.20575,"lng":8.5,"accuracy_m":5}}`: "invalid",
		`{"clue":"pier","position":{"lat":47.20575,"lon":8.5}}`:                "invalid",
		`{"clue":"pier",` + positionAt(91, 8.5, 5) + `}`:                       "invalid",
		`{"clue":"pier",` + positionAt(47, 8.5, -1) + `}`:                      "invalid",
		`{` + positionAt(47.20575, 8.5, 5) + `}`:                               "invalid",
		`{"clue":"sum",` + positionAt(47, 8, 5) + `}`:                          "invalid",
		`{"clue":"pose","media":"` + mediaID("never uploaded") + `"}`:          "invalid",
		`{"clue":"pier",` + positionAt(47.20575, 8.5, 50.5) + `}`:              "poor_fix",
		`{"clue":"oak","answer":"acorn"}`:                                      "not_there",
		`{"clue":"oak","answer":"acorn",` + positionAt(47.2, 8.5, 5) + `}`:     "not_there",
		`{"clue":"oak","answer":"acorn",` + positionAt(47.2, 8.5, 90) + `}`:    "poor_fix",
		`{"clue":"vault","answer":"VAULT-77"}`:                                 "clue_locked",
		`{"clue":"vault",` + positionAt(47, 8, 900) + `}`:                      "clue_locked",
	} {
		if _, raw := w.send(body, want); strings.Contains(raw, " m from") {
			t.Errorf("%s reveals a distance: %s", body, raw)
		}
	}
	if got, _ := w.send(`{"clue":"oak","answer":"acorn",`+positionAt(47.2348, 8.5432, 50)+`}`, "correct"); got.Submission != "3" || got.Attempts != 0 {
		t.Errorf("only the two guesses that were not_there are recorded, without attempts: %+v", got)
	}
}

func TestCheckIns(t *testing.T) {
	w, _ := goOutdoors(t)
	miss := `{"clue":"pier",` + positionAt(47.206, 8.5005, 5) + `}`
	for range 2 { // the second is a retry
		if _, raw := w.send(miss, "not_there", "Idempotency-Key", "k"); !strings.Contains(raw, "you are 47 m from") {
			t.Errorf("got %s", raw)
		}
	}
	w.send(miss, "not_there")
	w.send(`{"clue":"pier",`+positionAt(47.20575, 8.5, 5)+`}`, "key_reused", "Idempotency-Key", "k")
	// The center of the area is random. A miss by 28 m is near enough to count wherever the center lies.
	nearMiss := `{"clue":"hidden",` + positionAt(47.123706, 8.654321, 5) + `}`
	if got, _ := w.send(nearMiss, "incorrect"); got.DistanceM != 0 {
		t.Errorf("a hidden place is %v m away", got.DistanceM)
	}
	w.send(nearMiss, "duplicate")
	w.send(`{"clue":"pier","answer":"WRONG",`+positionAt(47.20575, 8.5, 5)+`}`, "incorrect")
	w.send(`{"clue":"pier",`+positionAt(47.205751234, 8.5, 4.5)+`}`, "correct")
	var history rest.Submissions
	w.must(t, &history, "GET", w.path+"/submissions", w.token, "")
	want := rest.Position{Lat: 47.205751, Lon: 8.5, AccuracyM: 4.5}
	got, accepted := history.Submissions[0].Position, w.clue("pier").Accepted
	if *got != want || len(accepted) != 1 || *accepted[0].Position != want {
		t.Errorf("the history has %+v and the clue %+v, want %+v", got, accepted, want)
	}
}

func TestCodesWithoutAClue(t *testing.T) {
	red, h := goOutdoors(t)
	blue := newWalker(t, red.server, "blue")
	for i, code := range []string{"VAULT-77", "vault 77", "A", "B", "C"} {
		locked, _ := red.send(fmt.Sprintf(`{"answer":%q}`, code), "incorrect", "Idempotency-Key", fmt.Sprint(i))
		unknown, _ := blue.send(fmt.Sprintf(`{"answer":%q}`, strings.ReplaceAll(code, "77", "78")), "incorrect", "Idempotency-Key", fmt.Sprint(i))
		if (locked.NextAttemptAt != nil) != (i == 4) || (unknown.NextAttemptAt != nil) != (i == 4) {
			t.Errorf("code %d: the cooldowns end at %v and %v", i, locked.NextAttemptAt, unknown.NextAttemptAt)
		}
		locked.At, locked.NextAttemptAt = unknown.At, unknown.NextAttemptAt
		a, _ := json.Marshal(locked)
		b, _ := json.Marshal(unknown)
		if string(a) != string(b) || locked.Clue != "" {
			t.Errorf("a locked clue's code gets %s, and an unknown one %s", a, b)
		}
	}
	var doc struct {
		Clues []struct{ Answers []json.RawMessage }
	}
	var code struct{ Value string }
	if json.Unmarshal(h.Document, &doc) != nil || json.Unmarshal(doc.Clues[0].Answers[1], &code) != nil ||
		code.Value == "" {
		t.Fatalf("the document has no generated code: %s", h.Document)
	}
	red.send(`{"answer":"`+code.Value+`"}`, "cooldown")
	red.send(`{"clue":"pier","answer":"`+strings.ToLower(code.Value)+`"}`, "correct")

	again := red.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, outdoors)
	if again.status != http.StatusOK {
		t.Errorf("creating the hunt again: %d", again.status)
	}
	red.must(t, nil, "PUT", "/v1/hunts/out", apitest.Organizer, strings.Replace(outdoors, "acorn", "leaf", 1),
		"If-Match", again.header.Get("ETag"))
	if got, _ := newWalker(t, red.server, "green").send(`{"answer":"https://hunt.example/h/out/c#`+code.Value+`"}`, "correct"); got.Clue != "pier" {
		t.Errorf("after an edit, the station's link gets %+v", got)
	}
}

func TestPartsAndPhotos(t *testing.T) {
	w, _ := goOutdoors(t)
	w.send(`{"clue":"flag","answer":"ivory"}`, "partial")
	if got, _ := w.send(`{"clue":"flag","answer":"Ivory"}`, "duplicate"); *got.Parts != (rest.Parts{Found: 1, Needed: 2}) || got.Attempts != 0 {
		t.Errorf("a repeated part gets %+v", got)
	}
	etag := w.must(t, nil, "GET", "/v1/hunts/out", apitest.Organizer, "").header.Get("ETag")
	w.must(t, nil, "PUT", "/v1/hunts/out", apitest.Organizer, strings.Replace(outdoors, `"crimson","ivory"`, `"white","crimson"`, 1), "If-Match", etag)
	w.send(`{"clue":"flag","answer":"white"}`, "duplicate")
	w.send(`{"clue":"flag","answer":"crimson"}`, "correct")

	guess := func(n int) string { return `{"clue":"pose","media":"` + mediaID(photo(n)) + `"}` }
	w.must(t, nil, "POST", "/v1/hunts/out/media", w.token, photo(1))
	w.must(t, nil, "POST", "/v1/hunts/out/media", w.token, photo(2))
	newWalker(t, w.server, "blue").send(guess(1), "invalid") // another team's upload
	if got, _ := w.send(guess(1), "pending"); got.Score != 2 || w.clue("pose").State != "pending" {
		t.Errorf("got %+v and the state %s", got, w.clue("pose").State)
	}
	w.adjust("unsolve", "pose")
	w.send(guess(1), "duplicate")
	if w.clue("pose").State != "open" {
		t.Errorf("a rejected photo leaves the clue %s", w.clue("pose").State)
	}
	w.send(guess(2), "pending")
	w.adjust("solve", "pose")
	if c := w.clue("pose"); c.State != "solved" || len(c.Accepted) != 1 || c.Accepted[0].Media != mediaID(photo(2)) {
		t.Errorf("after acceptance the clue is %+v", c)
	}
}

func TestClueListHasNoSecrets(t *testing.T) {
	w, _ := goOutdoors(t)
	body := w.must(t, nil, "GET", w.path+"/clues", w.token, "").body
	for _, secret := range []string{"47.123456", "8.654321", `"radius_m":17`, "47.234567", "8.543219", "8642", "regex", "secret", "crimson", "acorn", "vault", `"value":"`, `"value":[`} {
		if strings.Contains(body, secret) {
			t.Errorf("the list contains %s: %s", secret, body)
		}
	}
	for id, want := range map[string]string{
		"pier":   `"kinds":["geo","code"],"location":{"show":"exact","lat":47.20575,"lon":8.5,"radius_m":25},"max_accuracy_m":50`,
		"hidden": `"radius_m":150}`,
		"oak":    `"location":{"show":"none","required_within_m":40},"max_accuracy_m":50`,
		"sum":    `"kinds":["number","text"],"tags":["math"],"meta":{"room":1}`,
		"quiz":   `"choices":[{"id":"a","text":"Ash"},{"id":"b","text":"Birch"}],"multiple":true`,
		"flag":   `"parts":{"found":0,"needed":2}`,
	} {
		if got, err := json.Marshal(w.clue(id)); err != nil || !strings.Contains(string(got), want) {
			t.Errorf("clue %s is %s (%v), want %s in it", id, got, err, want)
		}
	}
}

func TestNoFinish(t *testing.T) {
	const clues = `"finish_clue":"home","clues":[
		{"id":"gate","answers":[{"kind":"code","value":"GATE-CODE-1"}]},
		{"id":"home","unlock":"gate","attempts":{"limit":1},"require":"all",
		 "answers":[{"kind":"code","value":"HOME-CODE-1"},{"kind":"code","value":"HOME-CODE-2"}]}]}`
	guarded := func(code string) string { return `{"answer":"` + code + `","no_finish":true}` }
	approach := func(settings string) walker {
		s := newServer(t)
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"out",`+settings+clues)
		w := newWalker(t, s, "red")
		if settings != "" {
			s.must(t, nil, "POST", w.path+"/start", w.token, "{}")
		}
		if got, _ := w.send(guarded("HOME-CODE-2"), "incorrect"); got.Clue != "" {
			t.Errorf("the code of a locked clue is recognized: %+v", got)
		}
		w.send(guarded("GATE-CODE-1"), "correct")
		w.send(guarded("HOME-CODE-1"), "partial")
		return w
	}
	approach("").send(guarded("HOME-CODE-2"), "correct") // without a clock, the finish does not end play

	w := approach(`"clock":{"start":"team"},`)
	w.send(`{"clue":"home","answer":"HOME-CODE-2","no_finish":true}`, "invalid")
	w.send(guarded("HOME-CODE-2"), "would_finish", "Idempotency-Key", "k")
	if got, _ := w.send(`{"answer":"HOME-CODE-2"}`, "correct", "Idempotency-Key", "k"); got.Submission != "4" || got.Attempts != 0 || got.Replayed {
		t.Errorf("the rejected code was recorded: %+v", got)
	}
	w.send(guarded("HOME-CODE-2"), "already_solved")
}

// TestUnrecordedRejectionsRevealNothing sends guesses that are rejected without a record, from the hidden place and
// from elsewhere. Any difference would let a team search for the place without a trace or a cooldown.
func TestUnrecordedRejectionsRevealNothing(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"out","attempts":{"cooldown":"none"},"clues":[
		{"id":"hidden","location":{"show":"none"},"answers":[{"kind":"geo","lat":47,"lon":8}]},
		{"id":"quiz","location":{"lat":47,"lon":8,"show":"none","required_within_m":40},
		 "choices":[{"id":"a","text":"Ash"},{"id":"b","text":"Birch"}],"answers":[{"kind":"choice","value":["b"]}]},
		{"id":"filler","answers":["x"]}]}`)
	w := newWalker(t, s, "red")
	here, elsewhere := positionAt(47, 8, 5), positionAt(47.1, 8, 5)

	w.send(`{"clue":"quiz","answer":"c",`+here+`}`, "invalid")
	w.send(`{"clue":"quiz","answer":"c",`+elsewhere+`}`, "invalid")

	// Close to its quota, a team may no longer repeat itself. A miss at a new place is no repetition.
	w.send(`{"clue":"hidden",`+elsewhere+`}`, "incorrect")
	for i := range rules.MaxSubmissions * 3 / 4 {
		w.send(fmt.Sprintf(`{"clue":"filler","answer":"%d"}`, i), "incorrect")
	}
	w.send(`{"clue":"filler","answer":"0"}`, "attempts_exhausted")
	w.send(`{"clue":"hidden",`+elsewhere+`}`, "attempts_exhausted")
	w.send(`{"clue":"hidden",`+positionAt(47.2, 8, 5)+`}`, "incorrect")
	w.send(`{"clue":"hidden",`+here+`}`, "correct")
}

// An organizer may decide on a photo by an adjustment, as with "cairn team adjust". The photo then no longer waits.
func TestAdjustmentDecidesAWaitingPhoto(t *testing.T) {
	h := newTestHunt(t, `"clues":[{"id":"pose","points":5,"answers":[{"kind":"photo"}]}]`, "red")

	for i, kind := range []string{"unsolve", "solve"} {
		item := h.sendPhoto("red", "pose", i+1)
		h.wantInbox("state=open", 1, item+" open")

		h.post(nil, "/teams/red/adjustments", apitest.Organizer, `{"kind":"`+kind+`","clue":"pose","reason":"seen"}`)
		h.wantInbox("state=open", 0)
	}
	h.wantBoard("1 red 5")
}

func TestStaffGiveMoreAttempts(t *testing.T) {
	withTimedHunt(t, `"clues":[{"id":"a","attempts":{"limit":1},"answers":["x"]}]`, func(_ *testing.T, h *timedHunt) {
		h.add("red")
		h.guess("red", "a", "wrong")
		h.wantText(h.play("red", "/submissions", `{"clue":"a","answer":"x"}`), "attempts_exhausted")

		h.adjust("red", `"kind":"attempts","clue":"a","value":3`)

		h.wantText(h.get(nil, "/teams/red/clues", h.tokens["red"]), `"attempts_left":3`)
		h.wantText(h.play("red", "/submissions", `{"clue":"a","answer":"x"}`), `"verdict":"correct"`)
	})
}

// The app tests the location and the camera, checks in by itself, and reads the prizes only if these fields say so.
func TestPhoneLearnsWhatTheHuntUses(t *testing.T) {
	const checkIn = `"clues":[{"id":"a","location":{"show":"exact"},"answers":[{"kind":"geo","lat":47,"lon":8}]}]`
	const word = `"clues":[{"id":"a","answers":["x"]}]`
	for hunt, want := range map[string][]string{
		word:                              nil,
		checkIn:                           {"uses_location"},
		`"auto_check_in":true,` + checkIn: {"uses_location", "auto_check_in"},
		`"auto_check_in":true,"finish_clue":"a",` + checkIn:    {"uses_location"},
		`"clues":[{"id":"a","answers":[{"kind":"code"}]}]`:     {"uses_camera"},
		`"prizes":[{"id":"mug","clue":"a","count":1}],` + word: {"has_prizes"},
	} {
		h := newTestHunt(t, hunt, "red")
		seen := h.get(nil, "/teams/red/changes", h.tokens["red"]).body

		for _, field := range []string{"uses_location", "uses_camera", "auto_check_in", "has_prizes"} {
			if got := strings.Contains(seen, `"`+field+`":true`); got != slices.Contains(want, field) {
				t.Errorf("with %s, %s is %t", hunt, field, got)
			}
		}
	}
}

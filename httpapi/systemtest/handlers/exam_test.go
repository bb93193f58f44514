package handlers

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/cryptotest"
	"time"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// TestVerdictsAfterEnd plays each seed twice. The pupil sends the same requests at the same times, but the lesson has
// other keys, and the teacher marks differently. The two pupils thus differ only in being right, and everything that
// they receive before the end must be the same, byte for byte.
func TestVerdictsAfterEnd(t *testing.T) {
	differentScores := 0
	for seed := range uint64(4) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			first, second := sitExam(t, seed, 0), sitExam(t, seed, 1)
			if len(first.received) != len(second.received) {
				t.Errorf("the pupils got %d and %d responses", len(first.received), len(second.received))
			}
			for i := range min(len(first.received), len(second.received)) {
				if first.received[i] != second.received[i] {
					t.Fatalf("one pupil got\n%s\nand the other\n%s", first.received[i], second.received[i])
				}
			}
			if first.score != second.score {
				differentScores++
			}
		})
	}
	if differentScores < 3 {
		t.Errorf("only %d seeds give the pupils different scores, so the comparison shows little", differentScores)
	}
}

// examQuestion is a clue of the exam. In its fields, $key is one of keys.
type examQuestion struct {
	id, fields string
	keys       []string
	guesses    []string // besides the keys
}

var examQuestions = []examQuestion{
	{
		id: "text", keys: []string{"Jupiter", "Saturn"}, guesses: []string{"Jupitre", "Mars", "it is Saturn I think"},
		fields: `"answers":[{"value":"$key","reply":"Well done"}],"nudges":[{"value":"Mars","reply":"Larger"}],
			"after":"It is $key.","hints":[{"id":"h","text":"A planet","cost":1},{"id":"i","text":"Gas","after":"30s"}]`,
	},
	{
		id: "number", keys: []string{"8", "6"}, guesses: []string{"eight", "six", "8 legs", "many"},
		fields: `"answers":[{"kind":"number","value":"$key"}],"closes_at":"$closes",
			"attempts":{"cost":1,"penalty":"1m","cooldown":{"after":1}}`,
	},
	{
		id: "choice", keys: []string{"a", "b"},
		fields: `"choices":[{"id":"a","text":"Oxygen"},{"id":"b","text":"Helium"}],
			"answers":[{"kind":"choice","value":"$key"}],"skip":{"cost":1}`,
	},
	{
		id: "typo", keys: []string{"Iceland", "Ireland"}, guesses: []string{"Icelnad"},
		fields: `"answers":["$key"],"solution":"![map](media:$solution)"`,
	},
	{id: "essay", keys: []string{"So"}, fields: `"answers":[{"kind":"open"}],"hints":[{"id":"h","text":"?","cost":1}]`},
	{id: "note", keys: []string{"Done"}, fields: `"round":"talk","answers":[{"kind":"open","review":"after"}]`},
	{id: "drawing", keys: []string{"a photo"}, fields: `"answers":[{"kind":"photo"}]`},
	{id: "oral", keys: []string{"Listen"}, fields: `"round":"talk","answers":[{"kind":"staff"}]`},
}

// exam is one play of a seed.
type exam struct {
	*pipeServer
	same     *rand.Rand // draws what both plays have in common
	variant  int
	settings string
	start    fsm.Time
	token    string
	display  string // the token of the board, which the pupil can see
	values   apitest.SampleValues
	requests int

	phone, poller *phone
	events        *subscriber

	received []string // by the pupil, before the end
	score    int64
}

const (
	examPath  = "/v1/hunts/maze"
	pupilPath = examPath + "/teams/ada"
)

func sitExam(t *testing.T, seed uint64, variant int) *exam {
	cryptotest.SetGlobalRandom(t, seed) // codes, tokens and the aliases of choices
	e := &exam{same: rand.New(rand.NewPCG(seed, 0)), variant: variant}
	withStreams(t, 1, func(t *testing.T, p *pipeServer, _, _ string) {
		e.pipeServer = p
		ctx, stopPolling := context.WithCancel(t.Context())
		defer settle()
		defer stopPolling()
		e.begin(ctx)

		// The id of a question to the teacher counts the team's records, so the pupil asks before any marking.
		e.useEveryRoute()
		e.play(slices.Concat(examQuestions, e.someQuestions(4)))
		e.useEveryRoute("askQuestion")
		e.mark()
		e.play(slices.Concat(e.someQuestions(4), examQuestions))
		e.useEveryRoute("askQuestion")

		// Neither the pupil's time limit nor the grace period is the end.
		e.waitUntil(61 * time.Second)
		e.play(e.someQuestions(2))
		e.useEveryRoute("askQuestion")
		e.waitUntil(81 * time.Second)
		e.useEveryRoute("askQuestion")
		e.noteStreams()

		if seed%2 == 0 {
			e.organize("POST", "/state", `{"state":"closed"}`)
		}
		e.waitUntil(92 * time.Second)
		e.wantResults()
	})
	return e
}

// document returns the lesson. Each edit moves on to other keys.
func (e *exam) document(edits int) string {
	var clues []string
	for i, q := range examQuestions {
		key := q.keys[(e.variant+edits*i)%len(q.keys)]
		fields := strings.NewReplacer("$key", key, "$solution", mediaID(photo(1)),
			"$closes", e.after(70*time.Second).String()).Replace(q.fields)
		clues = append(clues, fmt.Sprintf(`{"id":%q,"title":%[1]q,"points":%d,%s}`, q.id, 2<<i, fields))
	}
	return fmt.Sprintf(`{"id":"maze","occasion":"lesson","public":true,"ending":"The largest is %s.",%s
		"ends_at":"%v","clock":{"limit":"60s","grace":"10s"},"rounds":[{"id":"talk"}],"clues":[%s]}`,
		examQuestions[0].keys[e.variant], e.settings, e.after(80*time.Second), strings.Join(clues, ","))
}

func (e *exam) after(d time.Duration) fsm.Time { return e.start + fsm.Time(d.Microseconds()) }

// begin replaces the maze by the lesson, and connects the pupil in every way.
func (e *exam) begin(ctx context.Context) {
	e.useBubbleTime()
	e.start = e.cluster.Now()
	for _, setting := range []string{`"order":"fixed",`, `"spelling":"loose",`} {
		if e.same.IntN(2) == 0 {
			e.settings += setting
		}
	}
	e.organize("DELETE", "", "")
	e.must(e.t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"maze","clues":[{"id":"a","answers":["x"]}]}`)
	e.organize("POST", "/media", photo(1))
	e.organize("PUT", "", e.document(0))

	e.token = e.team(e.t, "maze", "ada")
	e.display = e.newToken(e.t, examPath+"/displays", apitest.Organizer, `{"name":"Board"}`).Secret
	e.values = apitest.SampleValues{
		"hunt": "maze", "team": "ada", "token": e.token, "join_code": e.joinCode(e.t, "maze", "ada"),
		"clue": "text", "open_clue": "oral", "answer": "Listen", "hint": "h", "skippable_clue": "text",
		"offered_clue": "text", "media": mediaID(photo(1)), "picture": mediaID(photo(1)), "file": "none",
		"pack": "none", "invitation": "none", "photo": photo(2),
	}
	e.phone = e.pipeServer.phone("maze", "ada", e.token).connect()
	e.poller = e.pipeServer.phone("maze", "ada", e.token).poll(ctx)
	e.events = e.subscribe(e.token, "")
}

func (e *exam) waitUntil(d time.Duration) { e.elapse(e.after(d).Std().Sub(e.cluster.Now().Std())) }

// send makes a request with the pupil's token, and notes the whole response.
func (e *exam) send(method, path, body, key string) {
	a := e.do(e.t, method, path, e.token, body, rest.KeyHeader, key)
	a.header.Del("X-Request-Id")
	e.received = append(e.received, fmt.Sprintln(method, path, body, "=>", a.status, a.header, a.body))
	settle()
}

func (e *exam) newKey() string {
	e.requests++
	return fmt.Sprint("key-", e.requests)
}

func (e *exam) someQuestions(n int) (questions []examQuestion) {
	for range n {
		questions = append(questions, examQuestions[e.same.IntN(len(examQuestions))])
	}
	return questions
}

// play makes random moves at each of the questions. The last is always a guess.
func (e *exam) play(questions []examQuestion) {
	for _, q := range questions {
		answers := slices.Concat(q.keys, q.keys, q.guesses)
		answer := answers[e.same.IntN(len(answers))]
		for _, c := range e.phone.state.Clues {
			if string(c.ID) == q.id && c.Choices != nil {
				answer = c.Choices[slices.Index(q.keys, answer)].ID
			}
		}

		guess := fmt.Sprintf(`{"clue":%q,"answer":%q}`, q.id, answer)
		if q.id == "drawing" {
			drawing := photo(3 + e.requests)
			e.send("POST", examPath+"/media", drawing, "")
			guess = fmt.Sprintf(`{"clue":%q,"media":%q}`, q.id, mediaID(drawing))
		}

		switch e.same.IntN(4) {
		case 0, 1:
			e.send("POST", pupilPath+"/hints", fmt.Sprintf(`{"clue":%q,"hint":"h"}`, q.id), e.newKey())
		case 2:
			e.send("POST", pupilPath+"/skips", fmt.Sprintf(`{"clue":%q}`, q.id), e.newKey())
		}
		if key := e.newKey(); e.same.IntN(3) == 0 {
			e.phone.send(rest.ClientMessage{Submit: &rest.Submit{Key: key, Guess: []byte(guess)}})
		} else {
			e.send("POST", pupilPath+"/submissions", guess, key)
			e.send("POST", pupilPath+"/submissions", guess, key) // a replay
		}
	}
}

// mark does what a teacher does during the lesson. All of it depends on the variant.
func (e *exam) mark() {
	var inbox rest.Inbox
	e.must(e.t, &inbox, "GET", examPath+"/inbox?kind=photo", apitest.Organizer, "")
	for _, item := range inbox.Inbox {
		e.organize("POST", "/inbox/"+item.ID+[]string{"/accept", "/reject"}[e.variant], "{}")
	}
	if e.variant == 0 {
		e.organize("POST", "/teams/ada/adjustments", `{"kind":"solve","clue":"oral","reason":"Well said"}`)
		e.organize("POST", "/teams/ada/adjustments", `{"kind":"points","value":1,"reason":"Nearly right"}`)
	}

	e.organize("PUT", "", e.document(1))
	e.organize("POST", "/rejudge", `{"revoke":true}`)
	e.elapse(2 * time.Second)
}

// useEveryRoute sends the sample request of each operation that admits a team. A new operation is thus included, or
// fails the test until its sample has values here.
func (e *exam) useEveryRoute(except ...string) {
	staffOnly := []permission.Level{
		permission.Admin, permission.Judge, permission.Organize, permission.Results, permission.Create,
	}
	except = append(except, "streamEvents", "openSocket") // see noteStreams
	for _, op := range rest.Operations() {
		isForTeams := !slices.Contains(staffOnly, op.Access) && strings.HasPrefix(op.Path, "/v1/")
		if !isForTeams || slices.Contains(except, op.ID) {
			continue
		}

		body, err := e.values.Body(op)
		if err != nil {
			e.t.Fatal(err)
		}
		params, err := e.values.Params(op)
		if err != nil {
			e.t.Fatal(err)
		}
		path := op.Path
		for _, name := range slices.Sorted(maps.Keys(params)) {
			path = strings.ReplaceAll(path, "{"+name+"}", params[name])
		}
		e.send(op.Method, path, body, e.newKey())
	}
	e.elapse(2 * time.Second) // shared reads expire
	e.send("GET", pupilPath+"/clues", "", "")
	e.send("GET", pupilPath+"?rank=true", "", "")
	e.send("GET", pupilPath+"/timeline?page_size=2", "", "")
	board := e.must(e.t, nil, "GET", examPath+"/screen", e.display, "")
	e.received = append(e.received, board.body)
	e.requireFresh(e.phone, "during the test")
}

// eventJitter matches the part of an event stream that is random.
var eventJitter = regexp.MustCompile(`retry: \d+`)

func (e *exam) noteStreams() {
	for _, m := range slices.Concat(e.phone.take(), e.poller.take()) {
		e.received = append(e.received, asJSON(m))
	}
	stream := eventJitter.ReplaceAllString(e.events.received.String(), "")
	e.received = append(e.received, strings.Split(stream, "\n\n")...)
	if !strings.Contains(stream, `"verdict":"saved"`) {
		e.t.Errorf("the event stream has no saved answer: %s", stream)
	}
	e.events.events = nil
}

// wantResults checks that the end has brought the pupil, without a request, what the teacher could see all along.
func (e *exam) wantResults() {
	var team rest.Team
	var timeline rest.Timeline
	e.must(e.t, &team, "GET", pupilPath, apitest.Organizer, "")
	e.must(e.t, &timeline, "GET", pupilPath+"/timeline?page_size=1000", apitest.Organizer, "")
	e.score = team.Score

	for _, f := range []*phone{e.phone, e.poller} {
		e.requireFresh(f, "after the end")
		got := f.state
		if got.Team.VerdictsWithheld || got.Team.Score != team.Score || len(got.Timeline) != len(timeline.Events) {
			e.t.Errorf("after the end the phone has %s, and the teacher %s", asJSON(got), asJSON(team))
		}
		if got.Clues[0].Solution == "" || got.Ending == "" {
			e.t.Errorf("after the end the phone lacks a solution or the ending: %s", asJSON(got))
		}
	}
	if !slices.Contains(e.events.events, "reset") {
		e.t.Errorf("after the end the event stream has %q, and no reset", e.events.events)
	}
}

const planetTest = `"occasion":"lesson","ends_at":"@60m","clues":[{"id":"planet","points":1,"answers":["Jupiter"]}]`

func TestStaffSeeVerdictsAtOnce(t *testing.T) {
	withTimedHunt(t, planetTest, func(t *testing.T, h *timedHunt) {
		h.add("ada", `teacher,"kind":"test"`)
		if got := h.guess("ada", "planet", "Jupiter"); got.Verdict != "saved" || got.Score != 0 {
			t.Errorf("a pupil got %+v", got)
		}
		h.wantText(h.play("ada", "/submissions", `{"clue":"planet","answer":"Saturn"}`), "is saved")
		h.wantText(h.get(nil, "/teams/ada", h.tokens["ada"]), `"verdicts_withheld":true`, `"state":"saved"`, `"score":0`)

		h.wantText(h.organize("GET", "/teams/ada", ""), `"state":"solved"`, `"score":1`)
		h.wantText(h.organize("GET", "/teams/ada/submissions", ""), `"verdict":"correct"`)
		h.wantText(h.organize("GET", "/teams/ada/timeline", ""), `"verdict":"correct"`)
		if got := h.guess("teacher", "planet", "Jupiter"); got.Verdict != "correct" {
			t.Errorf("a test team got %+v", got)
		}
	})
}

func TestReopenedTestWithholdsVerdictsAgain(t *testing.T) {
	withTimedHunt(t, planetTest, func(t *testing.T, h *timedHunt) {
		h.add("ada")
		h.guess("ada", "planet", "Saturn")
		h.at("61m")
		h.wantText(h.get(nil, "/teams/ada/submissions", h.tokens["ada"]), `"verdict":"incorrect"`)
		h.wantText(h.get(nil, "/teams/ada/clues", h.tokens["ada"]), `"solution":"Jupiter"`)

		longer := strings.Replace(planetTest, "@60m", "@90m", 1)
		h.wantText(h.try("PUT", "", testDocument(longer)), "changes_results", `"kind":"solutions"`)
		h.update(longer)
		if a := h.get(nil, "/teams/ada/clues", h.tokens["ada"]); strings.Contains(a.body, "Jupiter") {
			t.Errorf("the reopened test shows its solution: %s", a.body)
		}
		h.wantText(h.get(nil, "/teams/ada/submissions", h.tokens["ada"]), `"verdict":"saved"`)
	})
}

func TestEditThatRevealsVerdictsAsks(t *testing.T) {
	withTimedHunt(t, planetTest, func(t *testing.T, h *timedHunt) {
		practice := testDocument(planetTest + `,"attempts":{"limit":2}`)
		if a := h.try("PUT", "", practice); a.needsConfirmation() {
			t.Errorf("an edit before the first pupil got %s", a.body)
		}

		h.update(planetTest)
		h.add("ada")
		h.wantText(h.try("PUT", "", practice), "changes_results", "the test would become practice")
	})
}

func TestValidationSaysWhyALessonIsPractice(t *testing.T) {
	var out rest.Validation
	newServer(t).must(t, &out, "POST", "/v1/hunts:validate", apitest.Organizer,
		`{"id":"h","occasion":"lesson","clues":[{"id":"a","title":"Planet","answers":["x"],"attempts":{"limit":2}}]}`,
		rest.LanguageHeader, "de")

	p := out.RevealsVerdicts
	if p == nil || p.Path != "clues[0].attempts" || !strings.Contains(p.Detail, "mehrere Versuche") {
		t.Errorf("the reason is %+v", p)
	}
}

func TestTrialOfATestGivesNoNudge(t *testing.T) {
	s := newServer(t)
	for verdicts, want := range map[string]string{``: "incorrect", `"verdicts":"at_once",`: "nudge"} {
		var out rest.Trial
		s.must(t, &out, "POST", "/v1/hunts:try", apitest.Organizer, `{"clue":"a","answer":"Mars","document":{"id":"h",
			"occasion":"lesson",`+verdicts+`
			"clues":[{"id":"a","answers":["x"],"nudges":[{"value":"Mars","reply":"No"}]}]}}`)
		if out.Verdict != want {
			t.Errorf("with %q the verdict is %s, want %s", verdicts, out.Verdict, want)
		}
	}
}

package handlers

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// putKeys edits the hunt without confirming anything that the query does not.
func (h *testHunt) putKeys(query, fields string) response {
	h.t.Helper()
	return h.do(h.t, "PUT", "/v1/hunts/h"+query, apitest.Organizer, testDocument(fields), "If-Match", "*")
}

// wantKeyQuestion requires that a request asks about a key, and compares the changes as "team clue after".
func (h *testHunt) wantKeyQuestion(a response, want ...string) *rest.ResultsChange {
	h.t.Helper()
	var p rest.Problem
	if a.decode(h.t, &p); !a.needsConfirmation() || p.Results.Rejudge == nil {
		h.t.Fatalf("no question about the key: %d %s", a.status, a.body)
	}
	h.wantRejudged(p.Results.Rejudge, false, want)
	return p.Results
}

// wantSaved requires that an edit has succeeded, with the changes that it has applied or offers.
func (h *testHunt) wantSaved(a response, applied bool, want ...string) {
	h.t.Helper()
	var hunt rest.Hunt
	if a.decode(h.t, &hunt); a.status != 200 || (hunt.Rejudge != nil) != (applied || want != nil) {
		h.t.Fatalf("got %d %s, want the changes %q", a.status, a.body, want)
	}
	if hunt.Rejudge != nil {
		h.wantRejudged(hunt.Rejudge, applied, want)
	}
}

func (h *testHunt) wantRejudged(r *rest.Rejudged, applied bool, want []string) {
	h.t.Helper()
	var got []string
	for _, c := range r.Changes {
		got = append(got, fmt.Sprint(c.Team, " ", c.Clue, " ", c.After))
	}
	if !slices.Equal(got, want) || r.Total != len(want) || r.Applied != applied || r.Unknown {
		h.t.Fatalf("the changes are %q in %+v, want %q", got, r, want)
	}
}

// wantScores compares the scores of teams, as "team score".
func (h *testHunt) wantScores(want ...string) {
	h.t.Helper()
	for _, each := range want {
		id, _, _ := strings.Cut(each, " ")
		var team rest.Team
		h.must(h.t, &team, "GET", "/v1/hunts/h/teams/"+id+"?consistency=strong", apitest.Organizer, "")
		if got := fmt.Sprint(id, " ", team.Score); got != each {
			h.t.Errorf("got %s, want %s", got, each)
		}
	}
}

// capitals returns a hunt whose first clue has the given fields.
func capitals(first string) string {
	return `"clues":[{"id":"au","points":10,` + first + `},{"id":"pe","points":1,"answers":["Lima"]}]`
}

const sydney, canberra = `"answers":["Sydney"]`, `"answers":["Canberra"]`

func TestEditOfAKeyAsksWhatIsMeant(t *testing.T) {
	const (
		oneAttempt = `"attempts":{"limit":1,"then":"continue"},`
		lesson     = `"occasion":"lesson","order":"fixed",`
		choice     = oneAttempt + `"shuffle":false,` + choiceAnswers
		number     = `"answers":[{"kind":"number","value":%d}]`
	)
	for name, tt := range map[string]struct{ hunt, before, after, right, wrong string }{
		"a text":      {"", sydney, canberra, "Canberra", "Sydney"},
		"an old hunt": {`"defaults":1,`, sydney, canberra, "Canberra", "Sydney"},
		"one attempt": {lesson, oneAttempt + sydney, oneAttempt + canberra, "Canberra", "Sydney"},
		"a choice":    {lesson, choice + `"x"}]`, choice + `"y"}]`, "y", "x"},
		"a number":    {"", fmt.Sprintf(number, 7), fmt.Sprintf(number, 8), "8", "7"},
		"a mark": {
			"", sydney, sydney + `,"marks":[{"answer":"Canberra","right":true},{"answer":"Sydney"}]`,
			"Canberra", "Sydney",
		},
	} {
		for _, answer := range []string{"revoke", "confirm"} {
			t.Run(name+"/"+answer, func(t *testing.T) {
				h := newTestHunt(t, tt.hunt+capitals(tt.before), "right", "wrong")
				for team, guess := range map[string]string{"right": tt.right, "wrong": tt.wrong} {
					h.guess(team, "au", guess)
					h.guess(team, "pe", "Lima")
				}
				corrected := tt.hunt + capitals(tt.after)
				changes := []string{"right au solved", "wrong au unsolved"}

				effect := h.wantKeyQuestion(h.putKeys("", corrected), changes...)
				if p := effect.Places; len(p) != 2 || p[0].Team != "right" || p[0].After.Score != 11 ||
					p[1].After.Score != 1 || effect.WithoutRevoke != nil {
					t.Errorf("the effect is %+v", effect)
				}
				h.wantScores("right 1", "wrong 11")

				if answer == "confirm" {
					h.wantSaved(h.putKeys("?confirm=true", corrected), false)
					h.wantScores("right 1", "wrong 11")
					return
				}
				h.wantSaved(h.putKeys("?revoke=true", corrected), true, changes...)
				h.wantScores("right 11", "wrong 1")
			})
		}
	}
}

func TestEditOfMatchingAsks(t *testing.T) {
	h := newTestHunt(t, capitals(sydney), "red")
	h.guess("red", "pe", "lima")
	exact := `"normalize":"exact",` + capitals(sydney)
	h.wantKeyQuestion(h.putKeys("", exact), "red pe unsolved")
	h.wantSaved(h.putKeys("?revoke=true", exact), true, "red pe unsolved")
}

func TestEditOfPartsIsPreviewedUnderItsOwnRules(t *testing.T) {
	h := newTestHunt(t, capitals(partAnswers(`"all"`, "Perth", "Auckland")), "right", "wrong")
	for team, second := range map[string]string{"right": "Darwin", "wrong": "Auckland"} {
		h.guess(team, "au", "Perth")
		h.guess(team, "au", second)
	}
	corrected := strings.Replace(capitals(partAnswers(`"all"`, "Perth", "Darwin")), `"points":10`, `"points":20`, 1)

	effect := h.wantKeyQuestion(h.putKeys("", corrected), "right au solved", "wrong au partial")
	if other := effect.WithoutRevoke; effect.Places[0].After.Score != 20 || other.Places[0].Team != "wrong" {
		t.Errorf("the effect is %+v, and without revoke %+v", effect, other)
	}
	h.wantSaved(h.putKeys("?revoke=true", corrected), true, "right au solved", "wrong au partial")
	h.wantScores("right 20", "wrong 0")
}

func TestCorrectedCodeCountsTheLaterScans(t *testing.T) {
	const trail = `"order":"fixed","clues":[{"id":"oak","points":1,"answers":[{"kind":"code","value":"%s"}]},
		{"id":"elm","points":2,"answers":[{"kind":"code","value":"ELMELMELMELM"}]}]`
	h := newTestHunt(t, fmt.Sprintf(trail, "TYPOTYPOTYPO"), "red")
	for _, code := range []string{"OAKOAKOAKOAK", "ELMELMELMELM"} {
		h.post(nil, "/teams/red/submissions", h.tokens["red"], `{"answer":"`+code+`"}`)
	}
	corrected := fmt.Sprintf(trail, "OAKOAKOAKOAK")
	h.wantKeyQuestion(h.putKeys("", corrected), "red oak solved", "red elm solved")
	h.wantSaved(h.putKeys("?revoke=true", corrected), true, "red oak solved", "red elm solved")
}

func TestEditThatJudgesNoGuessDifferentlyIsSaved(t *testing.T) {
	h := newTestHunt(t, capitals(sydney), "red")
	h.must(t, nil, "POST", "/v1/hunts/h/teams", apitest.Organizer, `{"id":"tester","name":"T","kind":"test"}`)
	h.post(nil, "/teams/tester/submissions", apitest.Organizer, `{"clue":"au","answer":"Canberra"}`)
	h.guess("red", "au", "Sydney")
	h.wantSaved(h.putKeys("?confirm=true", capitals(`"answers":["Perth"]`)), false)

	// The solve of red was kept on purpose, and the guess of a test team is no result.
	h.wantSaved(h.putKeys("", capitals(canberra)), false)

	h.cluster.Fault = func(op string) error {
		if op == "GetPlay" || op == "ScanGuesses" {
			t.Errorf("an edit of the title has sent %s", op)
		}
		return nil
	}
	h.wantSaved(h.putKeys("", `"title":"Capitals",`+capitals(canberra)), false)
}

func TestAddedAnswerIsSavedAndOffersTheRejudge(t *testing.T) {
	h := newTestHunt(t, capitals(`"answers":["Perth"]`), "early", "right")
	h.guess("early", "au", "Perth")
	h.guess("right", "au", "Canberra")
	h.wantSaved(h.putKeys("?confirm=true", capitals(sydney)), false)

	both := capitals(`"answers":["Canberra","Sydney"]`)
	h.wantSaved(h.putKeys("", both), false, "right au solved")
	h.wantScores("early 10", "right 0")

	h.wantSaved(h.putKeys("?revoke=true", capitals(`"answers":["Canberra","Sydney","ACT"]`)), true, "right au solved")
	h.wantScores("early 10", "right 10")
}

func TestTranslatedAnswerIsAKey(t *testing.T) {
	h := newTestHunt(t, `"languages":["en"],`+capitals(`"answers":["Munich"]`), "right", "wrong")
	h.guess("right", "au", "Monaco di Baviera")
	h.guess("wrong", "au", "Firenze")
	texts := h.must(t, nil, "GET", "/v1/hunts/h/texts", apitest.Organizer, "").body
	line := texts[strings.LastIndex(texts[:strings.Index(texts, "Munich")], "\n")+1:]
	key, _, _ := strings.Cut(line, ",")
	translate := func(query, text string) response {
		return h.do(t, "POST", "/v1/hunts/h/texts"+query, apitest.Organizer, "key,it\n"+key+","+text)
	}

	h.wantSaved(translate("", "Firenze"), false, "wrong au solved")
	h.rejudge(`{}`)
	h.wantKeyQuestion(translate("", "Monaco di Baviera"), "right au solved", "wrong au unsolved")
	h.wantSaved(translate("?revoke=true", "Monaco di Baviera"), true, "right au solved", "wrong au unsolved")
}

func TestRetryCompletesACorrection(t *testing.T) {
	for name, sameVersion := range map[string]bool{"the same request": true, "the file again": false} {
		t.Run(name, func(t *testing.T) {
			h := newTestHunt(t, capitals(sydney), "right", "wrong")
			h.guess("right", "au", "Canberra")
			h.guess("wrong", "au", "Sydney")
			h.guess("wrong", "pe", "Lima")

			// The other clue's answer has leaked, so its verdict must survive the correction and the retry.
			withKey := func(key string) string { return strings.Replace(capitals(key), "Lima", "Cusco", 1) }
			etag := h.putKeys("?confirm=true", withKey(sydney)).header.Get("ETag")
			correct := func() response {
				return h.do(t, "PUT", "/v1/hunts/h?revoke=true", apitest.Organizer, testDocument(withKey(canberra)),
					"If-Match", etag)
			}

			var commands atomic.Int32
			h.cluster.Fault = func(op string) error {
				if op == "Rejudge" && commands.Add(1) > 1 {
					return fsm.Errorf(fsm.Unavailable, "no leader")
				}
				return nil
			}
			if a := correct(); a.code(t) != "outcome_unknown" || !strings.Contains(a.body, "the edit is saved") {
				t.Fatalf("an interrupted correction: %d %s", a.status, a.body)
			}

			h.cluster.Fault = nil
			if !sameVersion {
				etag = "*"
			}
			if a := correct(); a.status != 200 {
				t.Fatalf("the retry: %d %s", a.status, a.body)
			}
			h.wantSaved(correct(), true)
			h.wantScores("right 10", "wrong 1")
		})
	}
}

func TestRevokeConfirmsNoErasure(t *testing.T) {
	withTimedHunt(t, `"ends_at":"@10m",`+capitals(`"answers":["x"]`), func(t *testing.T, h *timedHunt) {
		h.add("red")
		h.at("1m").solve("au", "red")
		erasing := `"ends_at":"@10m","privacy":{"retain":"24h"},` + capitals(canberra)

		effect := h.wantQuestion(h.at("72h").try("PUT", "?revoke=true", testDocument(erasing)))
		if !effect.Warning || effect.Rejudge != nil {
			t.Errorf("the effect is %+v", effect)
		}
	})
}

func TestPlainRejudgeAsksAboutWrongAnswers(t *testing.T) {
	for query, scores := range map[string][]string{
		"?confirm=true": {"right 10", "wrong 10"},
		"?revoke=true":  {"right 10", "wrong 0"},
	} {
		h := newTestHunt(t, capitals(sydney), "both", "right", "wrong")
		h.guess("right", "au", "Canberra")
		h.guess("wrong", "au", "Sydney")
		h.guess("both", "au", "Canberra")
		h.guess("both", "au", "Sydney")
		h.edit(capitals(canberra))
		rejudge := func(query, body string) response {
			return h.do(t, "POST", "/v1/hunts/h/rejudge"+query, apitest.Organizer, body)
		}

		// This team's solve moves to its right answer anyway.
		if a := rejudge("", `{"team":"both"}`); a.status != 200 {
			t.Errorf("a rejudge that leaves no wrong answer: %d %s", a.status, a.body)
		}
		h.wantKeyQuestion(rejudge("", `{}`), "right au solved", "wrong au unsolved")
		h.wantScores("right 0", "wrong 10")

		rejudge(query, `{}`)
		h.wantScores(scores...)
	}
}

func TestMovingToOtherDefaultsAsks(t *testing.T) {
	const clues = `"clues":[{"id":"a","points":1,"answers":["x-1"]}]`
	h := newTestHunt(t, `"defaults":1,"matching":"forgiving",`+clues, "red")
	h.guess("red", "a", "x1")
	moved := `"defaults":2,"matching":"forgiving",` + clues
	h.wantKeyQuestion(h.putKeys("", moved), "red a unsolved")
	h.wantSaved(h.putKeys("?revoke=true", moved), true, "red a unsolved")
}

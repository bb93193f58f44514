package handlers

import (
	"encoding/json"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
)

// wantPending checks that a response names one feature, and says what to do about it.
func wantPending(t *testing.T, a response, feature string) {
	t.Helper()
	want := feature + " needs feature level 3, but the cluster is at level 2: do without it, or upgrade every node " +
		`and run "cairn operator finalize", which rules out a rollback`
	var problem struct{ Detail string }
	if json.Unmarshal([]byte(a.body), &problem) != nil || a.status != 409 || problem.Detail != want {
		t.Errorf("got %d %s, want a conflict about %s", a.status, a.body, feature)
	}
}

func TestLevelErrorsNameTheFieldOfADocument(t *testing.T) {
	const clue = `"clues":[{"id":"a","answers":["yes"]}]`
	const quiz = `"attempts":{"limit":1,"then":"continue"}`
	s := newServer(t)
	s.cluster.Level = 2
	for feature, fields := range map[string]string{
		"the field order":               clue + `,"order":"fixed"`,
		"the field matching":            clue + `,"matching":"forgiving","languages":["en"]`,
		"the field categories":          clue + `,"categories":[{"id":"young"}]`,
		"the field attempts.then":       clue + "," + quiz,
		"the ranking by release_time":   clue + `,"ranking":["points","release_time"]`,
		"the field prizes.per_address":  clue + `,"prizes":[{"id":"mug","clue":"a","count":1,"per_address":1}]`,
		"the field clues.tie_break":     `"clues":[{"id":"a","answers":["yes"],"tie_break":false}]`,
		"the field clues.attempts.then": `"clues":[{"id":"a","answers":["y"],` + quiz + `}]`,
	} {
		wantPending(t, s.do(t, "POST", "/v1/hunts", apitest.Organizer, testDocument(fields)), feature)
	}
}

func TestLevelErrorsNameTheFeatureOfARequest(t *testing.T) {
	h := newPrizeHunt(t, `"count":1`)
	h.solve("red", "won")
	h.cluster.Level = 2

	const hunt = "/v1/hunts/h"
	for _, tt := range []struct{ method, path, body, feature string }{
		{"POST", hunt + "/trash", "", "the trash"},
		{"POST", hunt + "/reset", `{}`, "going back to draft"},
		{"POST", hunt + "/results/preview", `{"rejudge":{}}`, "a preview of the results"},
		{"POST", hunt + "/teams/red/reports", `{"phone":"p"}`, "a phone's report"},
		{"POST", hunt + "/teams/red/late_play", `{"decision":"accept","actions":[1]}`, "late play"},
		{"POST", hunt + "/teams/red/late_play", `{"decision":"dismiss","actions":[1]}`, "late play"},
		{
			"POST", hunt + "/teams/red/adjustments", `{"kind":"fast_forward","value":"5m","reason":"a test"}`,
			"the adjustment fast_forward",
		},
		{"POST", hunt + "/prizes/mug/awards", `{"team":"blue"}`, "awarding a prize"},
		{"POST", hunt + "/prizes/mug/approve", `{}`, "a limit of wins per address"},
		{"POST", hunt + "/prizes/mug/winners/red/uncollect", "", "undoing the collection of a prize"},
		{"PATCH", "/v1/cluster/quota", `{"hunts":5}`, "a quota"},
		{"PATCH", "/v1/cluster/site", `{"address_search":true}`, "changing the server's settings"},
	} {
		t.Run(tt.feature, func(t *testing.T) {
			wantPending(t, h.do(t, tt.method, tt.path, apitest.Admin, tt.body), tt.feature)
		})
	}
}

// playedWhenFinalized returns a hunt of a finalized cluster, in which a phone has joined, reported and solved a clue.
func playedWhenFinalized(t *testing.T, fields string) *testHunt {
	h := newTestHunt(t, fields, "red")
	h.cluster.Finalize()
	code := joinCode.FindStringSubmatch(h.get(nil, "/teams/red", apitest.Organizer).body)[1]
	h.post(nil, "/join", "", `{"code":"`+code+`"}`)
	h.post(nil, "/teams/red/reports", h.tokens["red"], `{"phone":"p"}`)
	h.guess("red", "a", "yes")
	return h
}

func TestHuntOfAFinalizedClusterNeedsOnlyItsOwnFeatures(t *testing.T) {
	const clue = `"clues":[{"id":"a","points":7,"answers":["yes"]}]`
	ways := map[string]func(from *testHunt, to *server) response{
		"restore": func(from *testHunt, to *server) response {
			return to.do(t, "POST", restores, apitest.Admin, from.extract(t, "h"))
		},
		"import": func(from *testHunt, to *server) response {
			archive := from.get(nil, "/export?results=true", apitest.Organizer).body
			return to.do(t, "POST", "/v1/archives?results=true", apitest.Admin, archive)
		},
	}
	for name, move := range ways {
		to := newServer(t)
		to.cluster.Level = 2

		wantPending(t, move(playedWhenFinalized(t, clue+`,"order":"fixed"`), to), "the field order")
		to.do(t, "GET", "/v1/hunts/h", apitest.Admin, "").is(t, 404, "a hunt that was rejected")

		from := playedWhenFinalized(t, clue)
		from.post(nil, "/teams", apitest.Organizer, `{"id":"blue","name":"Blue","division":"young"}`)
		to.cluster.Clock = func() fsm.Time { return from.cluster.Now() + 1000 }
		if a := move(from, to); a.status >= 300 {
			t.Fatalf("%s: %d %s", name, a.status, a.body)
		}
		team := to.must(t, nil, "GET", "/v1/hunts/h/teams/red", apitest.Admin, "").body
		if !strings.Contains(team, `"score":7`) || strings.Contains(team, "joined_at") {
			t.Errorf("%s: the team is %s", name, team)
		}
	}
}

// A feature can be in a journal without being in the document. Version 1.0.0 could not read that journal.
func TestRestoreChecksTheLevelOfJournals(t *testing.T) {
	from := playedWhenFinalized(t, `"clues":[{"id":"a","answers":["yes"]}]`)
	from.post(nil, "/teams", apitest.Organizer, `{"name":"Trial","kind":"test"}`)
	to := newServer(t)
	to.cluster.Level = 2

	wantPending(t, to.do(t, "POST", restores, apitest.Admin, from.extract(t, "h")), "a test team that ignores dates")
	to.do(t, "GET", "/v1/hunts/h", apitest.Admin, "").is(t, 404, "a hunt that was rejected")
}

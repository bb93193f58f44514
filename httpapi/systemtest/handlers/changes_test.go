package handlers

import (
	"context"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// snapshot returns what a change can alter of the hunt, its teams and its notices.
func (h *timedHunt) snapshot() string {
	return h.try("GET", "", "").body + h.try("GET", "/teams", "").body + h.try("GET", "/notices", "").body
}

// failing makes an operation of the cluster fail until the returned function is called.
func (h *timedHunt) failing(op string) (repair func()) {
	h.cluster.Fault = func(called string) error {
		if called == op {
			return fsm.Errorf(fsm.Unavailable, "no leader")
		}
		return nil
	}
	return func() { h.cluster.Fault = nil }
}

// postponement gives race another start, moves the teams' starts along, adds a team and announces all of it.
const postponement = `{"state":"open","start":{"at":"@1h","move_times":true},"shift":"1h",
	"add_teams":[{"name":"Owls"}],"update_teams":[{"team":"red","patch":{"name":"Foxes"}}],"notice":"An hour later"}`

func (h *timedHunt) wantPostponed() {
	h.t.Helper()
	h.wantText(h.try("GET", "", ""), `"state":"open"`, `"starts_at":"@1h"`, `"ends_at":"@4h"`)
	h.wantText(h.try("GET", "/teams/red", ""), `"name":"Foxes"`, `"starts_at":"@70m"`)
	if all := h.snapshot(); strings.Count(all, "An hour later") != 1 || strings.Count(all, "Owls") != 1 {
		h.t.Errorf("want one notice and one new team: %s", all)
	}
}

func withDraft(t *testing.T, test func(t *testing.T, h *timedHunt)) {
	withTimedHunt(t, `"state":"draft","ends_at":"@3h",`+race, func(t *testing.T, h *timedHunt) {
		h.add(`red,"starts_at":"@10m"`)
		test(t, h)
	})
}

func TestRejectedChangeChangesNothing(t *testing.T) {
	withDraft(t, func(t *testing.T, h *timedHunt) {
		before := h.snapshot()
		for field, want := range map[string]string{
			`"notice":" "`:                              "must not be empty",
			`"start":{"at":"@5h"}`:                      "ends_at",
			`"pause":{"from":"@1h","until":"@2h"}`:      "is in the future",
			`"reveal":"never"`:                          "must be manual or at_end",
			`"reset":true`:                              "only in a draft",
			`"reset_teams":["blue"]`:                    "blue",
			`"add_teams":[{"name":"Owls"},{"name":""}]`: "add_teams[1].name",
			`"add_teams":[{"id":"a","name":"A"},{"id":"a","name":"B"}]`:        "a is listed twice",
			`"add_teams":[{"name":"Owls","categories":["u12"]}]`:               "categories",
			`"update_teams":[{"team":"blue","patch":{"name":"B"}}]`:            "has no team blue",
			`"update_teams":[{"team":"red","patch":{"starts_at":"noon"}}]`:     "update_teams[0].patch.starts_at",
			`"update_teams":[{"team":"red","patch":{"starts_at":"@-30m"}}]`:    "changes_results",
			`"late_play":[{"team":"blue","decision":"accept","actions":[1]}]`:  "blue",
			`"late_play":[{"team":"red","decision":"postpone","actions":[1]}]`: "late_play[0].decision",
		} {
			a := h.try("POST", "/changes", `{"state":"open","freeze":true,"shift":"5m",`+field+`}`)
			h.wantText(a, want)
			if a.status < 400 || a.status >= 500 || h.snapshot() != before {
				t.Fatalf("with %s the status is %d, and the hunt is %s", field, a.status, h.snapshot())
			}
		}
	})
}

func TestRetryCompletesAChange(t *testing.T) {
	for _, op := range []string{"PatchTeam", "CreateTeam", "ChangeHunt"} {
		withDraft(t, func(t *testing.T, h *timedHunt) {
			repair := h.failing(op)
			h.wantText(h.try("POST", "/changes", postponement, rest.KeyHeader, "k"), "outcome_unknown")
			repair()
			h.wantText(h.try("GET", "", ""), `"state":"draft"`, `"starts_at":"@0m"`)

			for range 2 {
				h.try("POST", "/changes", postponement, rest.KeyHeader, "k").is(t, 200, "the retry after "+op)
				h.wantPostponed()
			}
		})
	}
}

func TestChangeOutlastsItsClient(t *testing.T) {
	withDraft(t, func(t *testing.T, h *timedHunt) {
		ctx, disconnect := context.WithCancel(t.Context())
		h.cluster.Fault = func(op string) error {
			if op == "ShiftStart" {
				disconnect()
			}
			return nil
		}

		body := strings.NewReader(withTimes(postponement))
		r := httptest.NewRequestWithContext(ctx, "POST", "/v1/hunts/h/changes", body)
		r.Header.Set("Authorization", "Bearer "+apitest.Organizer)
		r.Header.Set("Content-Type", "application/json")
		h.ServeHTTP(httptest.NewRecorder(), r)
		h.wantPostponed()
	})
}

func TestEarlierStartMovesTheTeamsUnasked(t *testing.T) {
	withDraft(t, func(t *testing.T, h *timedHunt) {
		h.try("POST", "/changes", `{"state":"open","start":{"at":"@-1h"},"shift":"-1h"}`).is(t, 200, "starting now")
		h.wantText(h.try("GET", "/teams/red", ""), `"starts_at":"@-50m"`)
		h.wantText(h.try("GET", "", ""), `"ends_at":"@3h"`)
	})
}

func TestEndingAndReopeningAreAtomic(t *testing.T) {
	withTimedHunt(t, `"reveal":"at_end",`+race, func(t *testing.T, h *timedHunt) {
		h.add("red")
		h.at("0m").start("red")
		h.at("10m").solve("a", "red")

		const end = `{"state":"closed","freeze":true,"reveal":"manual"}`
		before := h.snapshot()
		repair := h.failing("ChangeHunt")
		h.try("POST", "/changes", end).is(t, 503, "ending without a controller")
		repair()
		if h.snapshot() != before {
			t.Errorf("a part of the change is saved: %s", h.snapshot())
		}

		h.at("20m").try("POST", "/changes", end).is(t, 200, "ending")
		h.wantText(h.try("GET", "", ""), `"state":"closed"`, `"frozen":true`)
		h.wantText(h.do(t, "GET", "/v1/audit?action=hunt.set_state", apitest.Admin, ""),
			"closed, with hunt.update, hunt.freeze")

		h.at("50m").organize("POST", "/changes", `{"state":"open","pause":{"from":"@20m","until":"@50m"}}`)
		h.at("80m").solve("home", "red")
		h.wantRows(apitest.Organizer, "", "1 red 100 50m0s")

		h.organize("POST", "/changes", `{"state":"draft","reset":true}`)
		if hunt := h.try("GET", "", "").body; strings.Contains(hunt, `"frozen":true`) {
			t.Errorf("the draft is frozen: %s", hunt)
		}
		h.wantText(h.try("GET", "/teams/red", ""), `"score":0`)
	})
}

func TestOneConfirmationCoversAllTeams(t *testing.T) {
	withTimedHunt(t, race, func(t *testing.T, h *timedHunt) {
		h.add(`red,"starts_at":"@0m"`, `blue,"starts_at":"@0m"`, "green")
		h.at("30m").solve("home", "red", "blue")

		before := h.snapshot()
		const plan = `{"update_teams":[{"team":"green","patch":{"starts_at":"@40m"}},
			{"team":"red","patch":{"starts_at":"@5m"}},{"team":"blue","patch":{"starts_at":"@10m"}}]}`
		h.wantText(h.try("POST", "/changes", plan), "changes_results", `"team":"red"`, `"team":"blue"`)
		if h.snapshot() != before {
			t.Errorf("a start was saved without the confirmation: %s", h.snapshot())
		}

		h.organize("POST", "/changes", plan)
		h.wantText(h.try("GET", "/teams/blue", ""), `"starts_at":"@10m"`)
		h.wantText(h.organize("POST", "/changes", `{"reset_teams":["red"]}`), `"state":"open"`)
		h.wantText(h.try("GET", "/teams/red", ""), `"solves":0`)
		h.wantText(h.try("GET", "/teams/blue", ""), `"solves":1`)
	})
}

func TestClassListClosesJoiningUntilTheNextClass(t *testing.T) {
	withTimedHunt(t, `"occasion":"lesson","clues":[{"id":"a","answers":["x"]}]`, func(t *testing.T, h *timedHunt) {
		const list = `{"add_teams":[{"id":"ada","name":"Ada"}],"close_registration":true}`
		h.wantText(h.organize("POST", "/changes", list), `"added_teams":1`)
		h.wantText(h.organize("POST", "/changes", list), `"added_teams":0`)

		var hunt, run rest.Hunt
		h.get(&hunt, "", apitest.Organizer)
		if hunt.Registration != "closed" || strings.Contains(string(hunt.Document), "registration_code") {
			t.Errorf("joining is %s: %s", hunt.Registration, hunt.Document)
		}
		h.organize("POST", "/runs", `{"open_registration":true}`).decode(t, &run)
		if run.Registration != "code" || !strings.Contains(string(run.Document), "registration_code") {
			t.Errorf("the next class's joining is %s: %s", run.Registration, run.Document)
		}
	})
}

func TestLatePhotosAreAddedAndAccepted(t *testing.T) {
	const hunt = `"offline":"all","clues":[{"id":"pose","points":10,"answers":[{"kind":"photo"}]}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add("red")
		h.post(nil, "/media", h.tokens["red"], photo(1))
		h.at("20m").setState("closed")
		file := mediaID(photo(1))
		h.at("3h").play("red", "/submissions", `{"clue":"pose","media":"`+file+`","claimed_at":"@10m"}`)

		const format = `{"late_play":[{"team":"red","decision":"accept","actions":%s,"accept_media":[%q]}]}`
		change := fmt.Sprintf(format, h.wantLate("red guess pose after solutions"), file)
		h.wantText(h.organize("POST", "/changes", change), `"counted":1`)
		h.wantText(h.organize("POST", "/changes", change), `"counted":0`)
		h.wantText(h.try("GET", "/teams/red", ""), `"score":10`)
	})
}

func TestSeveralDecisionsAreAllMadeOrNone(t *testing.T) {
	h := newTestHunt(t, rallyClues, "red", "blue")
	h.guess("red", "motto", "Onward")
	h.guess("blue", "motto", "Upward")
	decide := func(second string) response {
		body := `{"decisions":[{"item":"red.2","accept":{"bonus":1}},` + second + `]}`
		return h.do(t, "POST", "/v1/hunts/h/inbox:decide", apitest.Organizer, body, rest.KeyHeader, "k")
	}

	decide(`{"item":"blue.2","accept":{"points":99}}`).is(t, 400, "too many points")
	decide(`{"item":"blue.9","reject":{}}`).is(t, 404, "a missing item")
	decide(`{"item":"red.2","reject":{}}`).is(t, 400, "an item twice")
	decide(`{"item":"blue.2"}`).is(t, 400, "no decision")
	h.wantGallery("", "blue.2 text open Upward", "red.2 text open Onward")

	for range 2 {
		decide(`{"item":"blue.2","reject":{}}`).is(t, 204, "valid decisions")
		h.wantGallery("", "blue.2 text rejected Upward", "red.2 text accepted Onward")
	}
}

func TestHuntIsCreatedWithItsTeams(t *testing.T) {
	s := newServer(t)
	create := func(teams, fields string) response {
		return s.do(t, "POST", "/v1/hunts?teams="+teams, apitest.Organizer, testDocument(fields))
	}
	const clues = `"clues":[{"id":"a","answers":["x"]}]`

	create("Owls,%20", clues).is(t, 400, "a blank name")
	create("Owls", `"divisions":[{"id":"short","limit":"1h"}],`+clues).is(t, 400, "a team without its division")
	s.do(t, "GET", "/v1/hunts/h", apitest.Organizer, "").is(t, 404, "the hunt after the rejections")

	create("Owls,Foxes", clues).is(t, 201, "a hunt with teams")
	create("Owls,Foxes", clues).is(t, 200, "a retry")
	create("Larks,Jays,Crows", clues).is(t, 200, "the same document for another event")
	var list rest.Teams
	s.must(t, &list, "GET", "/v1/hunts/h/teams", apitest.Organizer, "")
	var got []string
	for _, team := range list.Teams {
		got = append(got, string(team.ID)+" "+team.Name)
	}
	if want := []string{"team-1 Owls", "team-2 Foxes"}; !slices.Equal(got, want) {
		t.Errorf("the teams are %q, want %q", got, want)
	}
}

package httpapi_test

import (
	"slices"
	"strings"
	"testing"

	"cairn/cluster/hunt/archive"
	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const restores = "/v1/cluster/restores"

// extract returns what "cairn backup restore-hunt" would send for a backup that is taken now.
func (s *server) extract(t testing.TB, id fsm.HuntID) string {
	var out strings.Builder
	if err := archive.WriteExtract(&out, s.cluster.HuntBackup(id)); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// fairExtract returns the extract of a hunt that no other server has.
func fairExtract(t testing.TB) string {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"spring-fair","clues":[{"id":"a","answers":["a"]}]}`)
	return s.extract(t, "spring-fair")
}

func TestRestoredPrizesAreNotIssuedTwice(t *testing.T) {
	h := newPrizeHunt(t, `"codes":["C-1","C-2","C-3","C-4"]`)
	h.solve("red", "won C-1")
	h.solve("blue", "won C-2")
	h.expect(204, "DELETE", "/teams/blue", "")
	extract := h.extract(t, "h")
	h.solve("green", "won C-3")
	h.expect(204, "DELETE", "", "")
	h.must(t, nil, "POST", restores, apitest.Admin, extract)
	h.expect(201, "POST", "/teams", `{"id":"blue","name":"Another"}`)
	for team := range h.tokens {
		h.tokens[team] = apitest.Organizer
	}
	h.solve("pink", "pending")
	h.heal()
	h.heal()
	h.want("red", "won C-1")
	h.want("blue", "")
	h.want("pink", "pending")
	h.expect(200, "POST", "/prizes/mug/resume", `{"skip":1}`)
	h.want("pink", "won C-4")
}

func TestInterruptedRestore(t *testing.T) {
	for _, failing := range []string{"RestoreTeam", "PutBlob", "AddNotice", "AdvanceHunt"} {
		h := newPrizeHunt(t, twoVouchers)
		h.solve("red", "won SECRET-1")
		h.expect(201, "POST", "/notices", `{"text":"Lunch"}`)
		h.must(t, nil, "POST", "/v1/hunts/h/media", apitest.Organizer, "a map")
		read := func() (bodies []string) {
			for _, path := range []string{
				"/teams/red/timeline", "/notices", "/prizes/mug/winners", "/media/" + mediaID("a map"),
			} {
				bodies = append(bodies, h.get(nil, path, apitest.Organizer).body)
			}
			return bodies
		}
		h.heal()
		want := read()
		join := `{"code":"` + joinCode.FindStringSubmatch(h.get(nil, "/teams/red", apitest.Organizer).body)[1] + `"}`
		extract := h.extract(t, "h")
		creator := h.cluster.Metadata().State().Tenant("h")
		expect := func(status int, method, path, token, body string) {
			t.Helper()
			if a := h.do(t, method, path, token, body); a.status != status {
				t.Fatalf("%s: %s %s: %d %s, want %d", failing, method, path, a.status, a.body, status)
			}
		}
		expect(409, "POST", restores, apitest.Admin, extract)
		expect(400, "POST", restores, apitest.Admin, extract[:len(extract)/2])
		for range 2 { // an unfinished hunt can be deleted
			h.expect(204, "DELETE", "", "")
			h.cluster.Fault = func(op string) error {
				if op == failing {
					return fsm.Errorf(fsm.Conflict, "injected")
				}
				return nil
			}
			expect(409, "POST", restores, apitest.Admin, extract)
			h.heal()
			expect(404, "GET", "/v1/hunts/h", "", "")
			expect(404, "POST", "/v1/hunts/h/join", "", join)
			h.expect(404, "POST", "/teams", `{"id":"new","name":"New"}`)
			h.expect(404, "POST", "/teams/red/submissions", `{"clue":"a","answer":"no"}`)
		}
		var first, second rest.RestoredHunt
		h.must(t, &first, "POST", restores, apitest.Admin, extract)
		h.heal()
		if got := read(); !slices.Equal(got, want) || h.cluster.Metadata().State().Tenant("h") != creator {
			t.Errorf("%s: the hunt has another creator, or\n%s\nwant\n%s", failing, got, want)
		}
		expect(401, "GET", "/v1/hunts/h/teams/red", h.tokens["red"], "")
		expect(200, "POST", "/v1/hunts/h/join", "", join)
		h.expect(204, "DELETE", "/teams/red", "")
		h.must(t, &second, "POST", restores, apitest.Admin, extract)
		h.expect(404, "GET", "/teams/red", "")
		if !first.Restored || first.Teams != 5 || first.Files != 1 || second.Restored {
			t.Errorf("%s: restored %+v, and then %+v", failing, first, second)
		}
	}
}

func TestRestoredRunKeepsItsPlace(t *testing.T) {
	h := newPrizeHunt(t, `"count":1`)
	h.expect(201, "POST", "/runs", `{}`)
	first, second := h.extract(t, "h"), h.extract(t, "h-2")
	h.expect(204, "DELETE", "", "")
	h.must(t, nil, "POST", restores, apitest.Admin, first)
	if runs := h.cluster.Metadata().State().Runs("h"); len(runs) != 2 || runs[0].ID != "h-2" {
		t.Errorf("the runs are %+v", runs)
	}
	h.expect(204, "DELETE", "", "")
	h.expect(204, "DELETE", "-2", "")
	h.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, testDocument(withPrize(`"count":1`)))
	if a := h.do(t, "POST", restores, apitest.Admin, second); a.status != 409 {
		t.Errorf("a run joined the series of another hunt: %d %s", a.status, a.body)
	}
	h.expect(201, "POST", "/runs", `{"id":"other"}`)
	h.expect(204, "DELETE", "", "")
	for _, extract := range []string{first, second} {
		if a := h.do(t, "POST", restores, apitest.Admin, extract); a.status != 409 {
			t.Errorf("the sheets lead to a run of another hunt: %d %s", a.status, a.body)
		}
	}
	h.must(t, nil, "DELETE", "/v1/hunts/other", apitest.Organizer, "")
	h.must(t, nil, "POST", restores, apitest.Admin, second)
	h.must(t, nil, "POST", restores, apitest.Admin, first)
}

// What a phone needs in order to send again what a restore has lost.
func TestPlayAfterARestore(t *testing.T) {
	withTimedHunt(t, offlineRace("all", "claimed"), func(t *testing.T, h *timedHunt) {
		h.add("red", "blue")
		phone := h.at("5m").disconnect("red", "a")
		restore := func() (restoredAt string) {
			extract := h.extract(t, "h")
			h.must(t, nil, "DELETE", "/v1/hunts/h", apitest.Organizer, "")
			h.must(t, nil, "POST", restores, apitest.Admin, extract)
			h.tokens["red"] = apitest.Organizer

			var hunt struct {
				RestoredAt string `json:"restored_at"`
			}
			h.get(&hunt, "", "")
			return hunt.RestoredAt
		}
		h.at("20m")
		first := restore()
		h.at("30m")
		second := restore()

		// A client that has missed the last restore is stopped, whatever it sends.
		for _, known := range []string{"never", first} {
			for _, path := range []string{"/submissions", "/hints", "/skips", "/purchases", "/start"} {
				h.wantText(h.play("red", path, `{}`, rest.RestoredHeader, known), "precondition_failed")
			}
		}
		wrong := `{"clue":"home","answer":"no"}`
		h.wantText(h.play("red", "/submissions", wrong, rest.RestoredHeader, "soon"), "must be the hunt's restored_at")
		h.wantText(h.play("red", "/submissions", wrong, rest.RestoredHeader, second), "clue_locked")

		// The proof of contact from before both restores still makes a claimed time count.
		phone.guess("gate", "x", "@10m", `"verdict":"correct"`, `"played_at":"@10m"`)

		// An erasure finds nothing of blue, but its phones may hold something. It leaves one event for them.
		for range 2 {
			h.must(t, nil, "POST", "/v1/hunts/h/erase", apitest.Organizer, `{"teams":["blue"]}`)
		}
		timeline := h.get(nil, "/teams/blue/timeline", apitest.Organizer).body
		if n := strings.Count(timeline, `"erased"`); n != 1 {
			t.Errorf("the timeline has %d erasures, want 1: %s", n, timeline)
		}
	})
}

package handlers

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"maps"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/archive"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/partition"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const restores = "/v1/cluster/restores"

// extract returns what "cairn backup restore-hunt" would send for a backup that is taken now.
func (s *server) extract(t testing.TB, id fsm.HuntID) string {
	var out strings.Builder
	if err := archive.WriteExtract(&out, s.cluster.HuntBackup(id), false); err != nil {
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

// TestOvertakenRestoreSucceeds completes a restore by a second request, while the first is storing its team.
func TestOvertakenRestoreSucceeds(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"h","clues":[{"id":"a","answers":["a"]}]}`)
	s.must(t, nil, "POST", "/v1/hunts/h/teams", apitest.Organizer, `{"id":"red","name":"Red"}`)
	extract := s.extract(t, "h")
	s.must(t, nil, "DELETE", "/v1/hunts/h", apitest.Organizer, "")

	var overtaken atomic.Bool
	s.cluster.Fault = func(op string) error {
		if op == "RestoreTeam" && !overtaken.Swap(true) {
			s.must(t, nil, "POST", restores, apitest.Admin, extract)
		}
		return nil
	}
	s.must(t, nil, "POST", restores, apitest.Admin, extract)
	s.must(t, nil, "GET", "/v1/hunts/h/teams/red", apitest.Organizer, "")
	if !overtaken.Load() {
		t.Error("no request has overtaken the first")
	}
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
	h.expect(400, "POST", "/prizes/mug/resume", `{}`)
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
		want[2] = strings.Replace(want[2], `"SECRET-1"`, `"SECRET-1","warnings":["restored"]`, 1)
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

// removalHunt has teams with a nickname and a photo each. It returns the photos' ids and the join codes.
func removalHunt(h *timedHunt, teams ...string) (photos, codes map[string]string) {
	photos, codes = map[string]string{}, map[string]string{}
	h.add(teams...)
	for _, team := range teams {
		var picture bytes.Buffer
		pixels := image.NewGray(image.Rect(0, 0, len(team), 1))
		copy(pixels.Pix, team)
		if err := png.Encode(&picture, pixels); err != nil {
			h.t.Fatal(err)
		}
		var uploaded struct{ ID string }
		h.must(h.t, &uploaded, "POST", "/v1/hunts/h/media", h.tokens[team], picture.String(),
			"Content-Type", "image/png")
		h.post(nil, "/teams/"+team+"/submissions", h.tokens[team],
			`{"clue":"selfie","media":"`+uploaded.ID+`","player":"Ada"}`)

		var shown rest.Team
		h.get(&shown, "/teams/"+team, apitest.Organizer)
		photos[team], codes[team] = uploaded.ID, shown.JoinCode
	}
	return photos, codes
}

// wantKept compares which of a team's nickname, photo and join code a hunt has.
func (h *timedHunt) wantKept(team, photo, code, want string) {
	h.t.Helper()
	got := audit.Details(
		audit.Flag(strings.Contains(h.try("GET", "/teams/"+team+"/timeline", "").body, "Ada"), "nickname"),
		audit.Flag(h.try("GET", "/media/"+photo, "").status == 200, "photo"),
		audit.Flag(h.do(h.t, "POST", "/v1/hunts/h/join", "", `{"code":"`+code+`","dry_run":true}`).status == 200, "code"),
	)
	if got != want {
		h.t.Errorf("%s has %q, want %q", team, got, want)
	}
}

func (h *timedHunt) deleteAndRestore(extract string) rest.Removals {
	h.t.Helper()
	h.organize("DELETE", "", "")
	var r rest.RestoredHunt
	h.must(h.t, &r, "POST", restores, apitest.Admin, extract)
	return r.Removals
}

const selfie = `"clues":[{"id":"selfie","answers":[{"kind":"photo"}]}]`

func TestRestoreKeepsRemovals(t *testing.T) {
	withTimedHunt(t, selfie, func(t *testing.T, h *timedHunt) {
		want := map[string]string{
			"kept":    "nickname, photo, code",
			"early":   "nickname, photo, code",
			"erased":  "code",
			"unnamed": "photo, code",
			"reset":   "code",
			"deleted": "",
			"card":    "nickname, photo",
			"token":   "nickname, photo",
			"file":    "nickname, code",
		}
		photos, codes := removalHunt(h, slices.Sorted(maps.Keys(want))...)
		var early rest.Team
		h.organize("POST", "/teams/early/join_code", "").decode(t, &early) // at the very time of the backup
		codes["early"] = early.JoinCode
		extract := h.extract(t, "h")

		h.at("10m")
		h.organize("POST", "/erase", `{"teams":["erased"]}`)
		h.organize("POST", "/erase", `{"teams":["unnamed"],"nicknames":true}`)
		h.organize("POST", "/teams/reset/reset", "")
		h.organize("DELETE", "/teams/deleted", "")
		h.organize("POST", "/teams/card/join_code", "")
		h.organize("POST", "/teams/token/token", "")
		h.organize("DELETE", "/media/"+photos["file"], "")

		// The first attempt stores the journals and then fails.
		h.at("20m").organize("DELETE", "", "")
		h.cluster.Fault = func(op string) error {
			if op == "PutBlob" {
				return fsm.Errorf(fsm.Conflict, "injected")
			}
			return nil
		}
		h.wantText(h.do(t, "POST", restores, apitest.Admin, extract), "injected")
		h.cluster.Fault = nil
		for range 2 { // the response may be lost
			h.wantText(h.do(t, "POST", restores, apitest.Admin, extract),
				`"removals":{"complete":true,"erased_teams":2,"reset_teams":1,`,
				`"deleted_teams":1,"deleted_files":4,"new_join_codes":["card","token"],"decisions":0,"undone":{}}`)
		}
		for team, kept := range want {
			h.wantKept(team, photos[team], codes[team], kept)
		}

		// Phones discard what precedes these events, so they must have their original times.
		for team, event := range map[string]string{"erased": "erased", "reset": "reset"} {
			h.tokens[team] = apitest.Organizer
			if last := h.lastEvent(team); string(last.Type) != event || last.At != timeAt("10m") {
				t.Errorf("the timeline of %s ends with %+v", team, last)
			}
		}
		var card rest.Team
		h.get(&card, "/teams/card", apitest.Organizer)
		h.wantKept("card", photos["card"], card.JoinCode, "nickname, photo, code")

		// A second restore of the backup keeps what was erased after the first one too.
		h.at("30m").organize("POST", "/erase", `{"nicknames":true}`)
		h.deleteAndRestore(extract)
		h.wantKept("kept", photos["kept"], codes["kept"], "photo, code")
		h.wantKept("deleted", photos["deleted"], codes["deleted"], "")

		// What happens to an unrelated hunt with the same id does not count.
		h.organize("DELETE", "", "")
		h.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, testDocument(selfie))
		h.add("kept")
		h.organize("DELETE", "/teams/kept", "")
		if r := h.deleteAndRestore(extract); !r.Complete || r.DeletedTeams != 1 {
			t.Errorf("after an unrelated hunt: %+v", r)
		}
		h.wantKept("kept", photos["kept"], codes["kept"], "photo, code")
		if r := h.deleteAndRestore(extract); r.Complete {
			t.Errorf("it is unknown which hunt the last restore brought back, but: %+v", r)
		}
	})
}

func TestRestoreKeepsDecisions(t *testing.T) {
	const judged = `"clues":[{"id":"selfie","points":10,"answers":[{"kind":"photo"}]}]`
	for _, hunt := range []string{judged, `"photos":{"at_once":true},` + judged} {
		withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
			teams := []string{"rejected", "reversed", "bonus", "cheat", "hidden", "pardoned", "adjusted"}
			removalHunt(h, teams...)
			h.organize("POST", "/inbox/reversed.2/accept", `{}`)
			extract := h.extract(t, "h")

			h.at("10m").organize("POST", "/inbox/rejected.2/reject", `{"reason":"Blurred"}`)
			h.organize("POST", "/inbox/reversed.2/reopen", "")
			h.organize("POST", "/inbox/reversed.2/reject", `{}`)
			h.organize("POST", "/inbox/bonus.2/accept", `{"bonus":3}`)
			h.organize("PATCH", "/teams/cheat", `{"status":"disqualified"}`)
			h.organize("PATCH", "/teams/hidden", `{"status":"hidden"}`)
			h.organize("PATCH", "/teams/pardoned", `{"status":"disqualified"}`)
			h.organize("PATCH", "/teams/pardoned", `{"status":"active"}`)
			results := func() (all []string) {
				for _, id := range teams {
					var team rest.Team
					var item rest.InboxItem
					h.get(&team, "/teams/"+id, apitest.Organizer)
					h.get(&item, "/inbox/"+id+".2", apitest.Organizer)
					all = append(all, fmt.Sprintln(id, team.Status, team.Score, item.State))
				}
				return all
			}
			want := results()

			// These acts cannot be repeated. The last is about a photo that the backup lacks.
			h.organize("POST", "/teams/adjusted/adjustments", `{"kind":"points","value":5,"reason":"Fair play"}`)
			h.organize("PATCH", "/teams/adjusted", `{"name":"Polite"}`)
			h.update(`"title":"Edited",` + hunt)
			removalHunt(h, "late")
			h.organize("POST", "/inbox/late.2/reject", `{}`)

			r := h.at("20m").deleteAndRestore(extract)
			if got := results(); !slices.Equal(got, want) {
				t.Errorf("the restored teams are\n%s\nwant\n%s", got, want)
			}
			const undone = "map[hunt.update:1 inbox.reject:1 team.adjust:1 team.create:1 team.update:1]"
			if r.Decisions != 8 || fmt.Sprint(r.Undone) != undone {
				t.Errorf("the restore reports %+v", r)
			}

			// The repeated records are like any others.
			archive := h.get(nil, "/export?results=true", apitest.Organizer).body
			h.must(t, nil, "POST", "/v1/archives?results=true&id=copy", apitest.Organizer, archive)
		})
	}
}

func TestRestoreRepeatsAMarkOfZero(t *testing.T) {
	withTimedHunt(t, `"clues":[{"id":"selfie","points":10,"answers":[{"kind":"photo"}]}]`,
		func(t *testing.T, h *timedHunt) {
			removalHunt(h, "red")
			extract := h.extract(t, "h")
			h.at("1m").organize("POST", "/inbox/red.2/accept", `{"points":0}`)

			removals := h.at("10m").deleteAndRestore(extract)
			var red rest.Team
			h.get(&red, "/teams/red", apitest.Organizer)
			if red.Score != 0 || removals.Decisions != 1 {
				t.Errorf("red has %d points, and the restore reports %+v", red.Score, removals)
			}
		})
}

func TestRestoreRepeatsEveryHiding(t *testing.T) {
	withTimedHunt(t, `"photos":{"at_once":true},`+selfie, func(t *testing.T, h *timedHunt) {
		removalHunt(h, "red")
		extract := h.extract(t, "h")
		for i, action := range []string{"hide", "unhide", "hide"} {
			h.at(fmt.Sprint(i+1, "m")).organize("POST", "/inbox/red.2/"+action, "")
		}

		removals := h.at("10m").deleteAndRestore(extract)
		var item rest.InboxItem
		h.get(&item, "/inbox/red.2", apitest.Organizer)
		if !item.Hidden || len(removals.Undone) != 0 {
			t.Errorf("the photo is %+v, and the restore reports %+v", item, removals)
		}
	})
}

func TestRestoredHuntOfSuspendedOwnerIsPaused(t *testing.T) {
	s := newServer(t)
	ada := s.creator(t, "Ada")
	hunt := s.ownHunt(t, ada.Secret, maze)
	extract := s.extract(t, fsm.HuntID(path.Base(hunt)))
	s.must(t, nil, "DELETE", hunt, apitest.Admin, "")
	wantState := func(want string) {
		t.Helper()
		var h rest.Hunt
		if s.must(t, &h, "GET", hunt, apitest.Admin, ""); h.State != want {
			t.Errorf("the hunt is %s, want %s", h.State, want)
		}
	}

	s.must(t, nil, "PATCH", "/v1/owners/"+ada.Owner, apitest.Admin, `{"suspended":true}`)
	s.must(t, nil, "POST", restores, apitest.Admin, extract)
	wantState("paused")

	s.must(t, nil, "PATCH", "/v1/owners/"+ada.Owner, apitest.Admin, `{"suspended":false}`)
	wantState("open")
}

func TestRestoreKeepsAnExpiry(t *testing.T) {
	withTimedHunt(t, `"privacy":{"retain":"1h"},`+selfie, func(t *testing.T, h *timedHunt) {
		oldPhotos, oldCodes := removalHunt(h.at("0m"), "old")
		photos, codes := removalHunt(h.at("50m"), "active")
		extract := h.extract(t, "h")

		ref := fsm.HuntRef{ID: "h", Incarnation: h.cluster.HuntBackup("h").Entry.Incarnation}
		act := &audit.Act{
			Key: audit.Key{At: timeAt("70m"), ID: "1"}, Hunt: ref, Action: "hunt.expire",
			Detail: document.Retention{Period: time.Hour}.AuditDetail(),
		}
		envelope := partition.Envelope{Hunt: "h", Incarnation: ref.Incarnation, Team: "old", Act: act}
		expire := call.Encode(admission.Bulk, &game.Expire{Envelope: envelope, Now: timeAt("70m")})
		if _, err := h.at("70m").cluster.Propose(t.Context(), expire); err != nil {
			t.Fatal(err)
		}

		h.at("80m").deleteAndRestore(extract)
		h.wantKept("old", oldPhotos["old"], oldCodes["old"], "")
		h.wantKept("active", photos["active"], codes["active"], "nickname, photo, code")
	})
}

// A scan that is sent again must not count for a clue that a timer has unlocked in the meantime.
func TestScanCountsOnlyForItsFirstClue(t *testing.T) {
	withTimedHunt(t, `"stations":[{"id":"a","code":"post-code-a"}],"clues":[
		{"id":"later","unlock":{"at":"@10m"},"answers":[{"kind":"code","station":"a"}]},
		{"id":"first","answers":[{"kind":"code","station":"a"}]}]`, func(_ *testing.T, h *timedHunt) {
		h.at("20m").add("red")
		scan := func(clue string) response {
			return h.play("red", "/submissions", `{"answer":"post-code-a","counted_for":"`+clue+`"}`)
		}
		h.wantText(scan("-"), `"verdict":"incorrect"`)
		h.wantText(scan("first"), `"verdict":"correct"`, `"clue":"first"`)
		h.wantText(scan("first"), `"verdict":"already_solved"`)
		h.wantText(scan("No clue"), "must be the id of a clue")

		// Otherwise a team could send the finish early, play on, and wait for a rejudge.
		h.wantRejudge(`{}`)
		h.wantRejudge(`{"revoke":true}`)
	})
}

// lostAction is an action that a phone keeps, with the receipt from its response.
type lostAction struct{ path, key, fields, receipt string }

func (h *timedHunt) playAndKeep(team, path, fields string) lostAction {
	h.t.Helper()
	key := fmt.Sprint("key-", int64(h.now))
	var result map[string]any
	h.play(team, path, "{"+fields+"}", "Idempotency-Key", key).decode(h.t, &result)
	receipt, _ := result["receipt"].(string)
	return lostAction{path, key, fields, receipt}
}

// resend claims a time that is too early, which must gain nothing.
func (h *timedHunt) resend(team string, a lostAction) response {
	h.t.Helper()
	body := fmt.Sprintf(`{%s,"claimed_at":"@1s","contact":%q}`, a.fields, a.receipt)
	return h.do(h.t, "POST", "/v1/hunts/h/teams/"+team+a.path, apitest.Organizer, withTimes(body),
		"Idempotency-Key", a.key)
}

const raceWithPenalties = `"starts_at":"@0m","clock":{"limit":"1h"},"ranking":["points","elapsed"],
	"finish_clue":"home","attempts":{"penalty":"1m"},"clues":[
	{"id":"gate","points":10,"answers":["x"],"skip":{"cost":4}},
	{"id":"home","points":20,"unlock":"gate","answers":["x"],"hints":[{"id":"h","text":"Up.","cost":2}]}]`

func TestReceiptsRestoreTheResults(t *testing.T) {
	for _, restoredAt := range []string{"30m", "3h"} { // before and after the teams' time has run out
		withTimedHunt(t, raceWithPenalties, func(t *testing.T, h *timedHunt) {
			h.add("red", "blue")
			extract := h.at("0m").extract(t, "h")

			lost := map[string][]lostAction{}
			for i, team := range []string{"red", "blue"} {
				for j, action := range [][2]string{
					{"/skips", `"clue":"gate"`},
					{"/hints", `"clue":"home","hint":"h"`},
					{"/submissions", `"clue":"home","answer":"wrong"`},
					{"/submissions", `"clue":"home","answer":"x"`},
				} {
					h.at(fmt.Sprint(1+10*i+j, "m"))
					lost[team] = append(lost[team], h.playAndKeep(team, action[0], action[1]))
				}
			}
			want := h.scoresAndTimes()

			h.at(restoredAt).deleteAndRestore(extract)
			for _, team := range []string{"blue", "red"} {
				for _, action := range lost[team] {
					h.resend(team, action)
				}
			}
			if got := h.scoresAndTimes(); got != want || strings.Contains(want, "nil") {
				t.Errorf("after a restore at %s the results are %s, want %s", restoredAt, got, want)
			}
		})
	}
}

func TestReceiptsAwaitTheFirstStart(t *testing.T) {
	withTimedHunt(t, `"clock":{"start":"team"},"clues":[{"id":"a","answers":["x"]}]`, func(t *testing.T, h *timedHunt) {
		h.add("red")
		extract := h.at("0m").extract(t, "h")
		h.at("1m").play("red", "/start", "{}")
		solve := h.at("9m").playAndKeep("red", "/submissions", `"clue":"a","answer":"x"`)
		h.at("30m").deleteAndRestore(extract)

		h.post(nil, "/teams/red/start", apitest.Organizer, "{}")
		h.wantText(h.at("31m").resend("red", solve), `"hunt_not_open"`)

		h.must(t, nil, "PATCH", "/v1/hunts/h/teams/red", apitest.Organizer, withTimes(`{"starts_at":"@1m"}`))
		h.wantText(h.resend("red", solve), `"played_at":"@9m"`)
	})
}

// TestReceiptsOfTwoPhones lets a solve and a paid hint arrive in the opposite of their true order.
func TestReceiptsOfTwoPhones(t *testing.T) {
	const clues = `"clues":[{"id":"a","points":10,"answers":["x"],"hints":[{"id":"h","text":"Up.","cost":3}]}]`
	const takeHint, solve = `"clue":"a","hint":"h"`, `"clue":"a","answer":"x"`
	withTimedHunt(t, clues, func(t *testing.T, h *timedHunt) {
		h.add("helped", "unaided")
		extract := h.at("0m").extract(t, "h")
		hint := h.at("1m").playAndKeep("helped", "/hints", takeHint)
		helped := h.at("2m").playAndKeep("helped", "/submissions", solve)
		unaided := h.at("3m").playAndKeep("unaided", "/submissions", solve)
		h.at("30m").deleteAndRestore(extract)

		h.resend("helped", helped)
		h.wantText(h.resend("helped", hint), `"score":7`)

		h.tokens["unaided"] = apitest.Organizer
		h.at("31m").playAndKeep("unaided", "/hints", takeHint)
		h.wantText(h.at("32m").resend("unaided", unaided), `"played_at":"@3m"`, `"score":10`)
	})
}

// A quiz goes on after the last wrong attempt, so later solves depend on all attempts.
func TestReceiptsOfLimitedAttempts(t *testing.T) {
	const quiz = `"ends_at":"@1h","order":"fixed","clues":[
		{"id":"a","answers":["x"],"attempts":{"limit":2,"then":"continue"}},{"id":"b","points":10,"answers":["x"]}]`
	withTimedHunt(t, quiz, func(t *testing.T, h *timedHunt) {
		h.add("red")
		extract := h.at("0m").extract(t, "h")
		first := h.at("1m").playAndKeep("red", "/submissions", `"clue":"a","answer":"one"`)
		second := h.at("2m").playAndKeep("red", "/submissions", `"clue":"a","answer":"two"`)
		solve := h.at("3m").playAndKeep("red", "/submissions", `"clue":"b","answer":"x"`)

		h.at("3h").deleteAndRestore(extract)
		h.resend("red", first)
		h.resend("red", second)
		h.wantText(h.resend("red", solve), `"score":10`)
	})
}

// TestReplayGetsReceiptOnlyForItsRecord repeats keys after an erasure, when the partition cannot compare the guesses.
func TestReplayGetsReceiptOnlyForItsRecord(t *testing.T) {
	const hunt = `"attempts":{"limit":3},"clues":[{"id":"word","answers":["x"]},
		{"id":"place","answers":[{"kind":"geo","lat":47,"lon":8,"radius_m":50}]}]`
	const here, there = `"position":{"lat":48,"lon":8,"accuracy_m":5}`, `"position":{"lat":47,"lon":8,"accuracy_m":5}`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add("red")
		receipt := func(key, fields string) string {
			var result rest.Submission
			a := h.play("red", "/submissions", "{"+fields+"}", "Idempotency-Key", key)
			a.is(t, 200, fields)
			a.decode(t, &result)
			return result.Receipt
		}

		// An honest retry gets the receipt that its phone has missed, even with a position that the clue ignores.
		h.at("1m")
		for key, fields := range map[string]string{
			"check-in": `"clue":"place",` + here,
			"answer":   `"clue":"word","answer":"wrong",` + here,
		} {
			if first, retry := receipt(key, fields), receipt(key, fields); first == "" || retry != first {
				t.Errorf("the %s has the receipt %q, and its retry %q", key, first, retry)
			}
		}

		h.at("2m").organize("POST", "/erase", `{"teams":["red"],"positions":true}`)
		if forged := receipt("check-in", `"clue":"place",`+there); forged != "" {
			t.Errorf("a check-in that was never made has the receipt %q", forged)
		}
	})
}

func TestReceiptCoversOneGuess(t *testing.T) {
	withTimedHunt(t, raceWithPenalties, func(t *testing.T, h *timedHunt) {
		h.add("red", "blue", "green", "pink")
		extract := h.at("0m").extract(t, "h")
		const right = `"clue":"gate","answer":"x"`
		genuine := h.at("1m").playAndKeep("red", "/submissions", right)

		corrected := h.playAndKeep("green", "/submissions", `"clue":"gate","answer":"wrong"`)
		corrected.fields = right
		backdated := h.at("2m").playAndKeep("pink", "/submissions", right)
		_, mac, _ := strings.Cut(backdated.receipt, ".")
		backdated.receipt = fmt.Sprint(int64(timeAt("1m")), ".", mac)

		h.at("30m").deleteAndRestore(extract)
		h.wantText(h.resend("red", genuine), `"played_at":"@1m"`)
		for team, forged := range map[string]lostAction{"blue": genuine, "green": corrected, "pink": backdated} {
			got := h.resend(team, forged).body
			if strings.Contains(got, "played_at") || !strings.Contains(got, `"correct"`) {
				t.Errorf("the guess of %s must count at its received time: %s", team, got)
			}
		}
	})
}

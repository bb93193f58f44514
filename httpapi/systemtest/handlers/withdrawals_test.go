package handlers

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const (
	missions = `"clues":[{"id":"cake","points":10,"answers":[{"kind":"photo"}]},
		{"id":"dance","points":1,"answers":[{"kind":"photo"}]}]`
	wedding = `"occasion":"photos","photos":{"album":true,"slideshow":true,"at_once":true},` + missions
)

func withdrawal(clue string, n int) string {
	return fmt.Sprintf(`{"clue":%q,"media":%q}`, clue, mediaID(photo(n)))
}

func (h *testHunt) withdraw(team, clue string, n int) {
	h.t.Helper()
	h.post(nil, "/teams/"+team+"/withdrawals", h.tokens[team], withdrawal(clue, n))
}

// wantFile checks whether the organizers can download a photo, and whether their exports have or name it.
func (h *testHunt) wantFile(n int, want bool) {
	h.t.Helper()
	id := mediaID(photo(n))
	if status := h.do(h.t, "GET", "/v1/hunts/h/media/"+id, apitest.Organizer, "").status; (status == 200) != want {
		h.t.Errorf("the download of photo %d has the status %d", n, status)
	}
	for _, path := range []string{"/photos.zip?all=true", "/export?results=true"} {
		found := false
		for _, content := range unzip(h.t.(*testing.T), h.get(nil, path, apitest.Organizer).body) {
			found = found || content == photo(n) || strings.Contains(content, id)
		}
		if found != want {
			h.t.Errorf("%s has photo %d: %v, want %v", path, n, found, want)
		}
	}
}

func TestWithdrawnPhotoLeavesEverything(t *testing.T) {
	withRally(t, func(t *testing.T, h *testHunt) {
		h.edit(wedding)
		h.sendForAlbum("red", "cake", photo(1))
		h.sendForAlbum("blue", "cake", photo(2))
		h.wantShared("display", "12")
		h.wantFile(1, true)

		const path = "/v1/hunts/h/teams/red/withdrawals"
		h.wantStatus(t, 403, "POST", path, h.tokens["blue"], withdrawal("cake", 1), "Idempotency-Key", "k")
		h.wantStatus(t, 404, "POST", path, h.tokens["red"], withdrawal("cake", 2), "Idempotency-Key", "k")
		h.wantStatus(t, 204, "POST", path, h.tokens["red"], withdrawal("cake", 1), "Idempotency-Key", "k")

		h.wantShared("display", "2")
		h.wantAlbum("blue", "2")
		h.wantGallery("", "blue.2 open")
		h.wantFile(1, false)
		if last := h.lastEvent("red"); last.Type != "photo_withdrawn" || last.Points != -10 || last.Score != 0 {
			t.Errorf("the timeline ends with %+v", last)
		}

		// The same picture is a new photo, which a delayed retry leaves alone.
		h.sendForAlbum("red", "cake", photo(1))
		h.wantStatus(t, 204, "POST", path, h.tokens["red"], withdrawal("cake", 1), "Idempotency-Key", "k")
		h.wantAlbum("blue", "12")

		log := h.audit(t, apitest.Organizer, "hunt=h&action=team.withdraw_photo").Records
		if len(log) != 1 || log[0].Actor != (rest.AuditActor{Role: "team"}) || log[0].Target != "team/red" {
			t.Errorf("the audit log has %+v", log)
		}
	})
}

func TestWithdrawalOvertakesItsSubmission(t *testing.T) {
	withRally(t, func(t *testing.T, h *testHunt) {
		const team = "/v1/hunts/h/teams/red"
		red := h.tokens["red"]
		h.edit(wedding)
		h.post(nil, "/media", red, photo(1))

		for range 2 { // the second request is a retry
			h.wantStatus(t, 204, "POST", team+"/withdrawals", red, withdrawal("cake", 1), "Idempotency-Key", "k")
		}

		delayed := fmt.Sprintf(`{"clue":"cake","media":%q,"album":true,"shared":true}`, mediaID(photo(1)))
		h.wantStatus(t, 400, "POST", team+"/submissions", red, delayed, "Idempotency-Key", "s")
		h.wantShared("display", "")
		h.wantAlbum("blue", "")
		h.wantFile(1, false)

		// The guest can still send the same picture later.
		h.sendForAlbum("red", "cake", photo(1))
		h.wantShared("display", "1")
	})
}

func TestWithdrawalKeepsAFileThatIsStillUsed(t *testing.T) {
	withRally(t, func(_ *testing.T, h *testHunt) {
		h.edit(wedding)
		h.sendForAlbum("red", "cake", photo(1))
		h.sendForAlbum("red", "dance", photo(1))
		h.sendForAlbum("blue", "cake", photo(1))

		h.withdraw("red", "cake", 1)
		h.get(nil, "/media/"+mediaID(photo(1)), h.tokens["red"])
		h.withdraw("red", "dance", 1)
		h.wantAlbum("blue", "1")
		h.withdraw("blue", "cake", 1)
		h.wantFile(1, false)
	})
}

func TestWithdrawalDuringAFreezeAndAfterTheEnd(t *testing.T) {
	withRally(t, func(_ *testing.T, h *testHunt) {
		h.edit(wedding)
		h.sendForAlbum("red", "cake", photo(1))
		h.sendForAlbum("red", "dance", photo(2))
		h.advance(time.Minute)

		h.post(nil, "/freeze", apitest.Organizer, "{}")
		h.advance(time.Minute)
		h.withdraw("red", "cake", 1)
		h.wantShared("display", "2")

		h.enterState("closed")
		h.withdraw("red", "dance", 2)
		h.wantAlbum("gray", "")
	})
}

func TestReplacementOfAHiddenPhotoStaysHidden(t *testing.T) {
	withRally(t, func(t *testing.T, h *testHunt) {
		h.edit(wedding)
		h.decide(h.sendForAlbum("red", "cake", photo(1)), "hide")
		h.withdraw("red", "cake", 1)
		second := h.sendForAlbum("red", "cake", photo(2))
		h.wantShared("display", "")

		// So it does in an archive.
		archive := h.get(nil, "/export?results=true", apitest.Organizer).body
		h.must(t, nil, "POST", "/v1/archives?id=copy&results=true", apitest.Admin, archive)
		var copied rest.Gallery
		h.must(t, &copied, "GET", "/v1/hunts/copy/gallery", apitest.Admin, "")
		if len(copied.Gallery) != 1 || !copied.Gallery[0].Hidden {
			t.Errorf("the imported hunt has %+v", copied.Gallery)
		}

		h.decide(second, "unhide")
		h.wantShared("display", "2")
	})
}

func TestWithdrawalsAreOnlyForPhotoHunts(t *testing.T) {
	for fields, allowed := range map[string]bool{
		wedding:                            true,
		missions:                           false,
		`"finish_clue":"dance",` + wedding: false,
		`"clock":{"start":"hunt","late_penalty":{"points":5,"per":"1m"}},` + wedding: false,
		`"attempts":{"cost":20,"only_if_solved":true},` + wedding:                    false,
	} {
		withRally(t, func(t *testing.T, h *testHunt) {
			h.edit(fields)
			h.sendPhoto("red", "cake", 1)

			var hunt rest.Hunt
			h.get(&hunt, "", h.tokens["red"])
			a := h.do(t, "POST", "/v1/hunts/h/teams/red/withdrawals", h.tokens["red"], withdrawal("cake", 1),
				"Idempotency-Key", "k")
			if hunt.Privacy.Withdrawals != allowed || (a.status == 204) != allowed {
				t.Errorf("%s: the hunt has %+v, and a withdrawal gets %d", fields, hunt.Privacy, a.status)
			}
		})
	}
}

func TestRestoreRepeatsAWithdrawal(t *testing.T) {
	withTimedHunt(t, `"occasion":"photos","photos":{"at_once":true},`+selfie, func(t *testing.T, h *timedHunt) {
		photos, codes := removalHunt(h, "red", "blue")
		extract := h.extract(t, "h")
		h.at("1m").post(nil, "/teams/red/withdrawals", h.tokens["red"], `{"clue":"selfie","media":"`+photos["red"]+`"}`)

		removals := h.at("10m").deleteAndRestore(extract)
		h.wantKept("red", photos["red"], codes["red"], "nickname, code")
		h.wantKept("blue", photos["blue"], codes["blue"], "nickname, photo, code")
		var red rest.Team
		h.get(&red, "/teams/red", apitest.Organizer)
		if red.Solves != 0 || removals.DeletedFiles != 1 || len(removals.Undone) != 0 {
			t.Errorf("red has %d solves, and the restore reports %+v", red.Solves, removals)
		}
	})
}

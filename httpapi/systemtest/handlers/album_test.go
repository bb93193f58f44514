package handlers

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const albumRally = `"photos":{"album":true,"slideshow":true},` + rallyClues

// sendForAlbum is sendPhoto by a phone that has told its player of the album.
func (h *testHunt) sendForAlbum(team, clue, content string) string {
	h.t.Helper()
	h.post(nil, "/media", h.tokens[team], content)
	h.post(nil, "/teams/"+team+"/submissions", h.tokens[team],
		fmt.Sprintf(`{"clue":%q,"media":%q,"album":true,"shared":true}`, clue, mediaID(content)))
	return h.lastEvent(team).Item
}

// wantAlbum checks which of the photos 1 to 9 a team gets: in its list, in its zip, as files and as thumbnails.
func (h *testHunt) wantAlbum(team, want string) {
	h.t.Helper()
	expire()
	token := h.tokens[team]

	var list string
	for next, more := "", true; more; more = next != "" {
		var page rest.Album
		list += h.get(&page, "/teams/"+team+"/album?page_size=2&page_token="+next, token).body
		next = page.NextPageToken
	}
	zipped := slices.Collect(maps.Values(unzip(h.t.(*testing.T), h.get(nil, "/teams/"+team+"/album.zip", token).body)))
	serves := func(n int, query string) bool {
		return h.do(h.t, "GET", "/v1/hunts/h/photos/"+mediaID(photo(n))+query, token, "").status != 404
	}

	for way, has := range map[string]func(int) bool{
		"list":       func(n int) bool { return strings.Count(list, mediaID(photo(n))) == 1 },
		"zip":        func(n int) bool { return slices.Contains(zipped, photo(n)) },
		"files":      func(n int) bool { return serves(n, "") },
		"thumbnails": func(n int) bool { return serves(n, "?thumbnail=true") },
	} {
		var got string
		for n := 1; n <= 9; n++ {
			if has(n) {
				got += fmt.Sprint(n)
			}
		}
		if got != want {
			h.t.Errorf("%s gets the photos %q in its %s, want %q", team, got, way, want)
		}
	}
}

// withAlbum starts with three accepted photos: 1 of red and 2 of blue for the first clue, and 3 of red for the second.
func withAlbum(t *testing.T, test func(t *testing.T, h *testHunt, first string)) {
	withRally(t, func(t *testing.T, h *testHunt) {
		h.edit(albumRally)
		first := h.sendForAlbum("red", "pose", photo(1))
		h.decide(first, "accept")
		h.decide(h.sendForAlbum("blue", "pose", photo(2)), "accept")
		h.decide(h.sendForAlbum("red", "jump", photo(3)), "accept")
		test(t, h, first)
	})
}

func (h *testHunt) enterState(state string) {
	h.t.Helper()
	h.post(nil, "/state", apitest.Organizer, `{"state":"`+state+`"}`)
}

func TestAlbumOpensAtTheEnd(t *testing.T) {
	withAlbum(t, func(_ *testing.T, h *testHunt, _ string) {
		h.sendForAlbum("blue", "jump", photo(4)) // it counts, but no judge has seen it
		h.decide(h.sendForAlbum("green", "pose", photo(5)), "reject")
		wantPlay := func() {
			h.t.Helper()
			h.wantAlbum("red", "123")
			h.wantAlbum("blue", "12")
			h.wantAlbum("gray", "")
		}
		wantPlay()
		h.enterState("paused")
		wantPlay()

		h.enterState("closed")
		h.wantAlbum("gray", "123")
		h.enterState("open")
		wantPlay()

		// A queued photo can still count during the grace period.
		end := h.cluster.Now().Std().Add(time.Hour).Format(time.RFC3339)
		h.edit(`"ends_at":"` + end + `","clock":{"grace":"10m"},` + albumRally)
		h.advance(65 * time.Minute)
		wantPlay()
		h.advance(10 * time.Minute)
		h.wantAlbum("gray", "123")
	})
}

func TestAlbumStaysClosedInAPause(t *testing.T) {
	withAlbum(t, func(_ *testing.T, h *testHunt, _ string) {
		end := h.cluster.Now().Std().Add(time.Hour).Format(time.RFC3339)
		h.edit(`"ends_at":"` + end + `",` + albumRally)
		h.enterState("paused")
		h.advance(2 * time.Hour)
		h.wantAlbum("gray", "")
	})
}

func TestAlbumDownloadSkipsPhotoThatWasJustErased(t *testing.T) {
	withAlbum(t, func(t *testing.T, h *testHunt, _ string) {
		h.wantAlbum("blue", "12") // the list is now cached
		h.post(nil, "/erase", apitest.Organizer, `{"teams":["red"],"photos":true}`)

		// Red's photo is the first. Unlike a real cluster, this one still has its content.
		h.cluster.Fault = func(op string) error {
			if op != "OpenBlob" {
				return nil
			}
			h.cluster.Fault = nil
			return fsm.Errorf(fsm.Unavailable, "no node has a copy")
		}
		if files := unzip(t, h.get(nil, "/teams/blue/album.zip", h.tokens["blue"]).body); len(files) != 1 {
			t.Errorf("the zip has %q", slices.Sorted(maps.Keys(files)))
		}
	})
}

func TestAlbumIsOnlyForTheHuntsTeams(t *testing.T) {
	withAlbum(t, func(t *testing.T, h *testHunt, _ string) {
		h.edit(`"photos":{"album":true},` + rallyClues)
		h.enterState("closed")
		h.wantAlbum("gray", "123")

		h.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, photoHunt("g"))
		h.post(nil, "/teams/gray/token", apitest.Organizer, "")
		id := mediaID(photo(1))
		paths := []string{
			"/photos/" + id, "/photos/" + id + "?thumbnail=true", "/media/" + id,
			"/teams/gray/album", "/teams/gray/album.zip",
		}
		for who, token := range map[string]string{
			"the public":             "",
			"a display":              h.tokens["display"],
			"a team of another hunt": h.team(t, "g", "gray"),
			"a revoked token":        h.tokens["gray"],
		} {
			for _, path := range paths {
				if a := h.do(t, "GET", "/v1/hunts/h"+path, token, ""); a.status < 401 || a.status > 404 {
					t.Errorf("%s gets %d for %s", who, a.status, path)
				}
			}
		}

		// A phone loads these URLs with nothing but its cookie.
		cookie := h.must(t, nil, "POST", "/v1/session", "", `{"token":"`+h.tokens["blue"]+`"}`).cookie(t)
		for _, path := range []string{"/photos/" + id, "/teams/blue/album.zip"} {
			a := h.must(t, nil, "GET", "/v1/hunts/h"+path, "", "", "Cookie", cookie)
			if !strings.Contains(a.header.Get("Cache-Control"), "no-store") {
				t.Errorf("%s may be cached: %v", path, a.header)
			}
		}
	})
}

func TestAlbumLeavesOutEarlierPhotos(t *testing.T) {
	withRally(t, func(_ *testing.T, h *testHunt) {
		h.decide(h.sendPhoto("red", "pose", 1), "accept")
		judgedLater := h.sendForAlbum("blue", "pose", photo(2)) // the hunt has no album yet

		h.edit(albumRally)
		h.decide(judgedLater, "accept")
		h.decide(h.sendPhoto("green", "pose", 3), "accept") // it was queued before the edit
		h.decide(h.sendForAlbum("red", "jump", photo(4)), "accept")
		h.enterState("closed")
		h.wantAlbum("gray", "4")

		// The feed shares earlier photos only with the teams that have solved their clue.
		h.edit(`"photos":{"album":true,"feed":true},` + rallyClues)
		h.wantAlbum("gray", "4")
		h.edit(rallyClues)
		h.wantAlbum("gray", "")
	})
}

func TestAlbumExclusions(t *testing.T) {
	withAlbum(t, func(t *testing.T, h *testHunt, first string) {
		const org = apitest.Organizer
		h.post(nil, "/freeze", org, "")
		h.decide(h.sendForAlbum("green", "pose", photo(4)), "accept")
		h.decide(h.sendForAlbum("gray", "pose", photo(5)), "accept")
		h.enterState("closed")
		h.wantAlbum("blue", "123")
		h.post(nil, "/reveal", org, "")
		h.wantAlbum("blue", "12345")

		h.must(t, nil, "PATCH", "/v1/hunts/h/teams/gray", org, `{"status":"disqualified","reason":"x"}`)
		h.wantAlbum("gray", "")
		h.wantAlbum("blue", "1234")
		for _, change := range []string{`"status":"hidden"`, `"status":"active","kind":"test"`} {
			h.must(t, nil, "PATCH", "/v1/hunts/h/teams/green", org, `{`+change+`,"reason":"x"}`)
			h.wantAlbum("blue", "123")
		}
		h.post(nil, "/teams/red/adjustments", org, `{"kind":"unsolve","clue":"jump","reason":"x"}`)
		h.wantAlbum("blue", "12")
		h.decide(first, "reopen")
		h.wantAlbum("blue", "2")
		h.post(nil, "/erase", org, `{"photos":true}`)
		h.wantAlbum("red", "")
	})
}

func TestHiddenPhoto(t *testing.T) {
	withAlbum(t, func(t *testing.T, h *testHunt, first string) {
		h.edit(`"photos":{"album":true,"feed":true,"slideshow":true},` + rallyClues)
		h.decide(first, "hide", "hide", "reopen", "accept")
		h.wantAlbum("blue", "2")
		h.wantShared("blue", "2")
		h.wantShared("display", "23")
		h.wantBoard("1 red 11", "2 blue 10")
		h.get(nil, "/media/"+mediaID(photo(1)), h.tokens["red"])

		// An archive keeps both what is hidden and what was sent for the album.
		imported := &testHunt{server: newServer(t), t: t}
		imported.advance(time.Hour)
		archive := h.get(nil, "/export?results=true", apitest.Organizer).body
		imported.must(t, nil, "POST", "/v1/archives?results=true", apitest.Organizer, archive)
		var item rest.InboxItem
		imported.get(&item, "/inbox/"+first, apitest.Organizer)
		if !item.Hidden || !item.Album {
			t.Errorf("the imported photo is %+v", item)
		}

		for range game.MaxHideChanges / 2 {
			h.decide(first, "unhide")
			h.wantAlbum("blue", "12")
			h.decide(first, "hide")
		}
		h.do(t, "POST", "/v1/hunts/h/inbox/"+first+"/unhide", apitest.Organizer, "").is(t, 413, "one change too many")
	})
}

func TestHidingCoversTheSamePictureAtAnotherClue(t *testing.T) {
	withAlbum(t, func(t *testing.T, h *testHunt, _ string) {
		h.decide(h.sendForAlbum("green", "pose", photo(4)), "accept")
		second := h.sendForAlbum("green", "jump", photo(4))
		h.decide(second, "accept", "hide")

		h.wantAlbum("red", "123")
		h.wantShared("display", "123")
		for query, want := range map[string]int{"?team=green": 0, "?clue=pose": 2, "?team=green&all=true": 2} {
			if files := unzip(t, h.get(nil, "/photos.zip"+query, apitest.Organizer).body); len(files) != want {
				t.Errorf("photos.zip%s has %d files, want %d", query, len(files), want)
			}
		}

		h.decide(second, "unhide")
		h.wantShared("display", "1234")
	})
}

func TestPhotoStaysHiddenAfterRestore(t *testing.T) {
	withAlbum(t, func(t *testing.T, h *testHunt, first string) {
		extract := h.extract(t, "h")
		h.decide(first, "hide")
		h.decide(h.sendForAlbum("green", "pose", photo(4)), "hide") // the backup lacks this photo
		h.must(t, nil, "DELETE", "/v1/hunts/h", apitest.Organizer, "")
		h.must(t, nil, "POST", restores, apitest.Admin, extract)

		var blue rest.TeamCreated
		h.post(&blue, "/teams/blue/token", apitest.Organizer, "")
		h.tokens["blue"] = blue.Token
		h.wantAlbum("blue", "2")
	})
}

func TestAlbumFollowsRetention(t *testing.T) {
	withAlbum(t, func(t *testing.T, h *testHunt, _ string) {
		began, start := h.cluster.Now().Std(), time.Now()
		h.cluster.Clock = func() fsm.Time { return fsm.TimeOf(began.Add(time.Since(start))) }
		h.edit(`"privacy":{"retain":"1d"},` + albumRally)
		h.enterState("closed")
		h.wantAlbum("gray", "123")

		(&agingHunt{testHunt: h}).wait(2 * day)
		h.do(t, "GET", "/v1/hunts/h/teams/gray/album.zip", h.tokens["gray"], "").is(t, 401, "an expired team")
		h.tokens["new"] = h.team(t, "h", "new")
		h.wantAlbum("new", "")
	})
}

func TestAlbumHasAcceptedLatePlay(t *testing.T) {
	withAlbum(t, func(t *testing.T, h *testHunt, _ string) {
		h.post(nil, "/media", h.tokens["green"], photo(4))
		queued := fmt.Sprintf(`{"clue":"pose","media":%q,"album":true,"shared":true,"claimed_at":%q}`,
			mediaID(photo(4)), h.cluster.Now())
		h.advance(time.Minute)
		h.enterState("closed")
		h.wantWaitingPhotos(false)
		h.do(t, "POST", "/v1/hunts/h/teams/green/submissions", h.tokens["green"], queued)
		h.wantWaitingPhotos(true)

		late := h.lastEvent("green").Seq
		h.post(nil, "/teams/green/late_play", apitest.Organizer,
			fmt.Sprintf(`{"decision":"accept","actions":[%d]}`, late))
		h.wantAlbum("gray", "123")
		h.wantWaitingPhotos(true) // now for a judge
		h.decide(fmt.Sprint("green.", late+1), "accept")
		h.wantAlbum("gray", "1234")
		h.wantWaitingPhotos(false)
	})
}

func TestAlbumDoesNotWaitForPhotosThatStaffLeftOut(t *testing.T) {
	withAlbum(t, func(t *testing.T, h *testHunt, _ string) {
		unjudged := h.sendForAlbum("blue", "jump", photo(5))
		h.wantWaitingPhotos(false) // before the end
		h.post(nil, "/media", h.tokens["green"], photo(4))
		queued := fmt.Sprintf(`{"clue":"pose","media":%q,"album":true,"claimed_at":%q}`,
			mediaID(photo(4)), h.cluster.Now())
		h.advance(time.Minute)
		h.enterState("closed")
		h.do(t, "POST", "/v1/hunts/h/teams/green/submissions", h.tokens["green"], queued)

		h.decide(unjudged, "hide")
		h.post(nil, "/teams/green/late_play", apitest.Organizer,
			fmt.Sprintf(`{"decision":"dismiss","actions":[%d]}`, h.lastEvent("green").Seq))
		h.wantWaitingPhotos(false)
	})
}

func (h *testHunt) wantWaitingPhotos(want bool) {
	h.t.Helper()
	expire()
	if body := h.get(nil, "/teams/gray/album", h.tokens["gray"]).body; strings.Contains(body, `"waiting"`) != want {
		h.t.Errorf("the album is %s, want waiting photos: %v", body, want)
	}
}

func TestSlowAlbumDownloadSkipsHiddenPhoto(t *testing.T) {
	withAlbum(t, func(t *testing.T, h *testHunt, _ string) {
		last := h.sendForAlbum("green", "pose", photo(4))
		h.decide(last, "accept")
		expire()

		h.cluster.Fault = func(op string) error {
			if op == "OpenBlob" {
				h.decide(last, "hide")
				expire()
			}
			return nil
		}
		files := unzip(t, h.get(nil, "/teams/red/album.zip?clue=pose", h.tokens["red"]).body)

		want := map[string]string{"Team red - Pose high low.png": photo(1), "Team blue - Pose high low.png": photo(2)}
		if !maps.Equal(files, want) {
			t.Errorf("the zip has %q", slices.Sorted(maps.Keys(files)))
		}
	})
}

func TestAlbumThumbnailIsDrawnOnce(t *testing.T) {
	withAlbum(t, func(t *testing.T, h *testHunt, _ string) {
		var wide bytes.Buffer
		if err := png.Encode(&wide, image.NewGray(image.Rect(0, 0, 800, 200))); err != nil {
			t.Fatal(err)
		}
		item := h.sendForAlbum("green", "pose", wide.String())
		h.decide(item, "accept")
		expire()

		path := "/photos/" + mediaID(wide.String()) + "?thumbnail=true"
		opened := h.cluster.Calls("OpenBlob")
		for _, team := range []string{"red", "blue"} {
			config, _, err := image.DecodeConfig(strings.NewReader(h.get(nil, path, h.tokens[team]).body))
			if err != nil || config.Width != 384 {
				t.Errorf("%s got %+v, %v", team, config, err)
			}
		}
		if h.cluster.Calls("OpenBlob") != opened+1 {
			t.Error("the thumbnail was drawn twice")
		}

		h.decide(item, "hide")
		expire()
		h.do(t, "GET", "/v1/hunts/h"+path, h.tokens["red"], "").is(t, 404, "the cached thumbnail of a hidden photo")
	})
}

func TestPhotosAtOnce(t *testing.T) {
	withRally(t, func(t *testing.T, h *testHunt) {
		h.edit(`"photos":{"album":true,"slideshow":true,"at_once":true},` + rallyClues)
		h.sendForAlbum("red", "pose", photo(1))
		hidden := h.sendForAlbum("blue", "pose", photo(2))
		rejected := h.sendForAlbum("green", "pose", photo(3))
		h.wantAlbum("red", "123")
		h.wantAlbum("gray", "")

		h.post(nil, "/inbox/"+hidden+"/hide", apitest.Organizer, "")
		h.decide(rejected, "reject")
		h.wantAlbum("red", "1")

		var screen rest.Screen
		if h.get(&screen, "/screen", h.tokens["display"]); len(screen.Photos) != 1 {
			t.Errorf("the slideshow has %+v", screen.Photos)
		}
		for query, want := range map[string]int{"": 1, "?all=true": 3} {
			if files := unzip(t, h.get(nil, "/photos.zip"+query, apitest.Organizer).body); len(files) != want {
				t.Errorf("photos.zip%s has %d files, want %d", query, len(files), want)
			}
		}

		h.edit(albumRally)
		h.wantAlbum("red", "")

		const forAnyone = `{"id":"g","registration":"open","registration_code":"none","photos":{"at_once":true}}`
		a := h.do(t, "POST", "/v1/hunts", apitest.Organizer, forAnyone)
		if !strings.Contains(a.body, "photos.at_once") {
			t.Errorf("without a registration code: %d %s", a.status, a.body)
		}
	})
}

package handlers

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const rallyClues = `"clues":[{"id":"pose","title":"Pose: high/low?","points":10,"answers":[{"kind":"photo"}]},
	{"id":"jump","points":1,"unlock":"pose","answers":[{"kind":"photo","review":"after"}]},
	{"id":"cheer","points":2,"answers":[{"kind":"video"}]},{"id":"motto","points":4,"answers":[{"kind":"open"}]},
	{"id":"poem","points":8,"answers":[{"kind":"open","review":"after"}]}]`

// clip has the header, the track and a frame of a WebM file.
const clip = "\x1a\x45\xdf\xa3\x80\x83\x81\x01\xa3\x85frame"

func (h *testHunt) decide(item string, actions ...string) {
	h.t.Helper()
	for _, action := range actions {
		h.post(nil, "/inbox/"+item+"/"+action, apitest.Organizer, "")
	}
}

// wantGallery reads one item at a time, and compares it as "id form state text".
func (h *testHunt) wantGallery(query string, want ...string) {
	h.t.Helper()
	var got []string
	for token, more := "", true; more; more = token != "" {
		var page rest.Gallery
		h.get(&page, "/gallery?page_size=1&page_token="+token+"&"+query, apitest.Organizer)
		for _, it := range page.Gallery {
			got = append(got, strings.Join(strings.Fields(fmt.Sprintln(it.ID, it.Form, it.State, it.Text)), " "))
		}
		token = page.NextPageToken
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("?%s: the gallery is %q, want %q", query, got, want)
	}
}

func TestOpenAndVideoAnswers(t *testing.T) {
	h := newTestHunt(t, rallyClues, "red")
	red := h.tokens["red"]
	var video rest.Media
	h.post(&video, "/media", red, clip+"\x12\x54\xc3\x67\x88+47+008/")
	if a := h.get(nil, "/media/"+video.ID, red); strings.Contains(a.body, "+47") || !strings.HasPrefix(a.body, clip) {
		t.Errorf("the stored video is %q", a.body)
	}
	h.post(nil, "/media", red, photo(1))
	send := func(clue, id string) response {
		return h.do(t, "POST", "/v1/hunts/h/teams/red/submissions", red, `{"clue":"`+clue+`","media":"`+id+`"}`)
	}
	send("pose", video.ID).is(t, 400, "a video in place of a photo")
	send("cheer", mediaID(photo(1))).is(t, 400, "a photo in place of a video")
	h.do(t, "POST", "/v1/hunts/h/media", red, clip+"\xe7\x82\xea\x60\xa3\x85frame").is(t, 413, "a long video")
	send("cheer", video.ID).is(t, 200, "a video")
	h.guess("red", "motto", "Ever\nupward")
	h.guess("red", "poem", "Roses")
	h.wantBoard("1 red 8")
	h.decide("red.2", "accept")
	h.decide("red.3", "accept")
	h.decide("red.4", "reject")
	if s := h.guess("red", "poem", "Roses "); s.Verdict != "duplicate" {
		t.Errorf("a rejected answer is %s when it is sent again", s.Verdict)
	}
	h.wantRejudge(`{"revoke":true}`)
	h.wantBoard("1 red 6")

	imported := &testHunt{server: newServer(t), t: t}
	imported.advance(time.Hour)
	archive := h.get(nil, "/export?results=true", apitest.Organizer).body
	imported.must(t, nil, "POST", "/v1/archives?results=true", apitest.Organizer, archive)
	imported.wantGallery("", "red.2 video accepted", "red.3 text accepted Ever upward", "red.4 text rejected Roses")
	imported.get(nil, "/media/"+video.ID, apitest.Organizer)

	h.post(nil, "/erase", apitest.Organizer, `{"photos":true}`)
	h.wantGallery("", "red.2 video accepted", "red.3 text accepted", "red.4 text rejected")
	h.wantBoard("1 red 6")
	left := fmt.Sprint(unzip(t, h.get(nil, "/export?results=true", apitest.Organizer).body))
	for _, personal := range []string{"upward", "Roses", video.ID} {
		if strings.Contains(left, personal) {
			t.Errorf("the erasure has left %s", personal)
		}
	}
}

func TestGalleryAndZip(t *testing.T) {
	h := newTestHunt(t, rallyClues, "a", "b", "c")
	for team, name := range map[string]string{"a": "../Füchse", "b": "FÜCHSE*", "c": "???"} {
		h.must(t, nil, "PATCH", "/v1/hunts/h/teams/"+team, apitest.Organizer, `{"reason":"x","name":"`+name+`"}`)
	}
	h.decide(h.sendPhoto("c", "pose", 3), "reject")
	h.decide(h.sendPhoto("a", "pose", 1), "accept")
	h.sendPhoto("b", "pose", 2)
	h.guess("b", "motto", "Onward")
	h.wantGallery("", "a.3 accepted", "b.3 open", "b.4 text open Onward", "c.3 rejected")
	h.wantGallery("team=b&clue=pose", "b.3 open")

	wantZip := func(query string, want map[string]string) {
		t.Helper()
		if got := unzip(t, h.get(nil, "/photos.zip"+query, apitest.Organizer).body); !maps.Equal(got, want) {
			t.Errorf("photos.zip%s has %q", query, got)
		}
	}
	wantZip("", map[string]string{
		"Füchse - Pose high low.png":     photo(1),
		"FÜCHSE - Pose high low (2).png": photo(2),
		"FÜCHSE - motto.txt":             "Onward\n",
	})
	wantZip("?team=c&all=true", map[string]string{"c - Pose high low.png": photo(3)})
	h.must(t, nil, "DELETE", "/v1/hunts/h/media/"+mediaID(photo(1)), apitest.Organizer, "")
	wantZip("?team=a", nil)
}

// wantShared checks which of the photos 1 to 9 a team's feed or the screen lists, and that exactly those can be read.
func (h *testHunt) wantShared(viewer, want string) {
	h.t.Helper()
	expire()
	path := "/teams/" + viewer + "/feed"
	if viewer == "display" || viewer == "public" {
		path = "/screen"
	}
	list := h.get(nil, path, h.tokens[viewer]).body
	var listed, readable string
	for n := 1; n <= 9; n++ {
		id := mediaID(photo(n))
		if strings.Contains(list, id) {
			listed += fmt.Sprint(n)
		}
		if h.do(h.t, "GET", "/v1/hunts/h/photos/"+id, h.tokens[viewer], "").status != 404 {
			readable += fmt.Sprint(n)
		}
	}
	if listed != want || readable != want {
		h.t.Errorf("%s sees the photos %q and can read %q, want %q", viewer, listed, readable, want)
	}
}

func withRally(t *testing.T, test func(t *testing.T, h *testHunt)) {
	synctest.Test(t, func(t *testing.T) {
		defer expire()
		h := newTestHunt(t, rallyClues, "red", "blue", "green", "gray")
		h.tokens["display"] = h.newToken(t, "/v1/hunts/h/displays", apitest.Organizer, `{"name":"Hall"}`).Secret
		test(t, h)
	})
}

func TestSharedPhotos(t *testing.T) {
	withRally(t, func(t *testing.T, h *testHunt) {
		const org = apitest.Organizer
		want := func(slideshow, feed string) {
			t.Helper()
			h.wantShared("display", slideshow)
			h.wantShared("blue", feed)
			h.wantShared("gray", "") // its photo is not judged
			h.wantShared("public", "")
		}
		first := h.sendPhoto("red", "pose", 1)
		h.decide(first, "accept")
		h.decide(h.sendPhoto("blue", "pose", 2), "accept")
		counted := h.sendPhoto("red", "jump", 3)
		h.sendPhoto("gray", "pose", 9)
		want("", "")
		h.edit(`"photos":{"slideshow":true},` + rallyClues)
		want("12", "")
		h.edit(`"photos":{"feed":true},` + rallyClues)
		want("", "12")
		h.edit(`"photos":{"slideshow":true,"feed":true},` + rallyClues)
		h.decide(counted, "accept")
		want("123", "12")

		h.post(nil, "/freeze", org, "")
		h.decide(h.sendPhoto("green", "pose", 4), "accept")
		want("123", "12")
		h.post(nil, "/reveal", org, "")
		want("1234", "124")

		h.must(t, nil, "PATCH", "/v1/hunts/h/teams/green", org, `{"status":"hidden","reason":"x"}`)
		want("123", "12")
		h.post(nil, "/teams/red/adjustments", org, `{"kind":"unsolve","clue":"jump","reason":"x"}`)
		want("12", "12")
		h.decide(first, "reopen", "reject")
		want("2", "2")
		h.post(nil, "/teams/red/adjustments", org, `{"kind":"solve","clue":"pose","reason":"x"}`)
		h.wantShared("red", "2")
		h.must(t, nil, "PATCH", "/v1/hunts/h/teams/red", org, `{"status":"disqualified","reason":"x"}`)
		h.wantShared("red", "")
		h.post(nil, "/teams/red/token", org, "")
		h.do(t, "GET", "/v1/hunts/h/photos/"+mediaID(photo(2)), h.tokens["red"], "").is(t, 401, "a revoked token")
		h.post(nil, "/erase", org, `{"photos":true}`)
		want("", "")
	})
}

func TestSlideshowAndFeedLeaveOutEarlierPhotos(t *testing.T) {
	withRally(t, func(_ *testing.T, h *testHunt) {
		// Red's phone has shown no notice, because the hunt did not share photos yet.
		h.post(nil, "/media", h.tokens["red"], photo(1))
		h.post(nil, "/teams/red/submissions", h.tokens["red"], `{"clue":"pose","media":"`+mediaID(photo(1))+`"}`)
		h.decide(h.lastEvent("red").Item, "accept")

		h.edit(`"photos":{"slideshow":true,"feed":true},` + rallyClues)
		h.decide(h.sendPhoto("blue", "pose", 2), "accept")

		h.wantShared("display", "2")
		h.wantShared("blue", "2")
	})
}

// TestSlideshowAfterPlaying checks the big screen of an organizer whose browser is also signed in as a team.
func TestSlideshowAfterPlaying(t *testing.T) {
	withRally(t, func(t *testing.T, h *testHunt) {
		h.edit(`"photos":{"slideshow":true},` + rallyClues)
		h.decide(h.sendPhoto("red", "pose", 1), "accept")
		expire()

		signIn := func(token string) string {
			return h.must(t, nil, "POST", "/v1/session", "", `{"token":"`+token+`"}`).cookie(t)
		}
		cookies := signIn(h.tokens["blue"]) + "; " + signIn(apitest.Organizer)

		id := mediaID(photo(1))
		screen := h.must(t, nil, "GET", "/v1/hunts/h/screen?session=screen", "", "", "Cookie", cookies)
		if !strings.Contains(screen.body, id) {
			t.Errorf("the screen lacks the photo: %s", screen.body)
		}
		h.must(t, nil, "GET", "/v1/hunts/h/photos/"+id+"?session=screen", "", "", "Cookie", cookies)
	})
}

func TestScreenRevealsNothing(t *testing.T) {
	withRally(t, func(t *testing.T, h *testHunt) {
		want := func(token, want string) {
			t.Helper()
			expire()
			var screen rest.Screen
			h.get(&screen, "/screen", token)
			var got []string
			for _, n := range screen.Notices {
				got = append(got, n.Text)
			}
			for _, s := range screen.Solves {
				got = append(got, fmt.Sprint(s.Team, ":", s.Clue, ":", s.ClueTitle))
			}
			if strings.Join(got, " ") != want {
				t.Errorf("the screen has %q, want %q", got, want)
			}
		}
		for _, notice := range []string{`"Lunch"`, `"Higher","clue":"jump"`, `"Call us","teams":["red"]`} {
			h.post(nil, "/notices", apitest.Organizer, `{"text":`+notice+`}`)
		}
		h.decide(h.sendPhoto("red", "pose", 1), "accept")
		h.sendPhoto("red", "jump", 2)
		h.guess("gray", "poem", "Roses")
		h.must(t, nil, "PATCH", "/v1/hunts/h/teams/gray", apitest.Organizer, `{"status":"hidden","reason":"x"}`)
		h.post(nil, "/freeze", apitest.Organizer, "")
		h.guess("blue", "poem", "Violets")
		want(h.tokens["display"], "Lunch red:: red:pose:Pose: high/low?")
		want(apitest.Organizer, "Lunch red:: red:pose:Pose: high/low?")
		want("", "Lunch red:: red::")

		h.post(nil, "/reveal", apitest.Organizer, "")
		h.must(t, nil, "PATCH", "/v1/hunts/h/teams/green", apitest.Organizer,
			fmt.Sprintf(`{"starts_at":%q,"reason":"x"}`, h.cluster.Now().Std().Add(time.Hour).Format(time.RFC3339)))
		want(h.tokens["display"], "Lunch blue:: red:: red::")
		h.post(nil, "/state", apitest.Organizer, `{"state":"closed"}`)
		want(h.tokens["display"], "Lunch blue:poem:poem red:: red:pose:Pose: high/low?")
		h.edit(`"leaderboard":"none",` + rallyClues)
		want(h.tokens["display"], "Lunch")
	})
}

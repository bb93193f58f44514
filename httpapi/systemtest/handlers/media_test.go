package handlers

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"image"
	"image/png"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt"
	"cairn/cluster/hunt/media"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// photo returns a picture without metadata that differs for each n.
func photo(n int) string {
	var out bytes.Buffer
	if err := png.Encode(&out, image.NewGray(image.Rect(0, 0, n, 1))); err != nil {
		panic(err)
	}
	return out.String()
}

func mediaID(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }

// newGallery creates a hunt in which each place refers to a file whose content is the place's name.
func newGallery(t *testing.T, settings string) (s *server, red, blue string) {
	doc := `{"id":"g","public":true,` + settings + `"description":"![](media:DESCRIPTION)","map":{"pmtiles":"MAP"},
	"rounds":[{"id":"late","description":"![](media:ROUND)","unlock":"one"}],
	"clues":[
		{"id":"one","prompt":"![](media:PROMPT)","solution":"![](media:SOLUTION)","answers":["x"],"hints":[{"id":"h","text":"[h](media:HINT)"}]},
		{"id":"a","answers":[{"kind":"photo"}]},
		{"id":"two","round":"late","files":[{"name":"Plan ä.txt","media":"FILE"}],"answers":[{"kind":"photo"}]}]}`
	places := strings.Fields("DESCRIPTION MAP ROUND PROMPT SOLUTION HINT FILE UNUSED")
	for _, place := range places {
		doc = strings.Replace(doc, place, mediaID(place), 1)
	}
	s = newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, doc)
	for _, place := range places {
		s.must(t, nil, "POST", "/v1/hunts/g/media", apitest.Organizer, place)
	}
	return s, s.team(t, "g", "red"), s.team(t, "g", "blue")
}

func (s *server) wantVisible(t *testing.T, who, token, want string) {
	t.Helper()
	var got []string
	for place := range strings.FieldsSeq("DESCRIPTION MAP PROMPT HINT ROUND FILE SOLUTION UNUSED MISSING") {
		switch a := s.do(t, "GET", "/v1/hunts/g/media/"+mediaID(place), token, ""); {
		case a.status == http.StatusOK && a.body == place:
			got = append(got, place)
		case a.status != http.StatusNotFound:
			t.Errorf("%s, %s: %d %s", who, place, a.status, a.body)
		}
	}
	if strings.Join(got, " ") != want {
		t.Errorf("%s can download %v, want %s", who, got, want)
	}
}

func TestFilesFollowTheirText(t *testing.T) {
	s, red, blue := newGallery(t, "")
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, lake)
	s.wantVisible(t, "anonymous", "", "DESCRIPTION")
	s.wantVisible(t, "a team of another hunt", s.team(t, "lake", "red"), "DESCRIPTION")
	s.wantVisible(t, "an organizer", apitest.Organizer, "DESCRIPTION MAP PROMPT HINT ROUND FILE SOLUTION UNUSED")
	s.wantVisible(t, "a new team", red, "DESCRIPTION MAP PROMPT")
	s.must(t, nil, "POST", "/v1/hunts/g/teams/red/hints", red, `{"clue":"one","hint":"h"}`)
	s.wantVisible(t, "after a hint", red, "DESCRIPTION MAP PROMPT HINT")
	s.must(t, nil, "POST", "/v1/hunts/g/teams/red/submissions", red, `{"clue":"one","answer":"x"}`)
	s.wantVisible(t, "after a solve", red, "DESCRIPTION MAP PROMPT HINT ROUND FILE")
	s.wantVisible(t, "the other team", blue, "DESCRIPTION MAP PROMPT")
	s.must(t, nil, "POST", "/v1/hunts/g/state", apitest.Organizer, `{"state":"closed"}`)
	s.wantVisible(t, "after the end", blue, "DESCRIPTION MAP PROMPT SOLUTION")
	s.must(t, nil, "PATCH", "/v1/hunts/g/teams/blue", apitest.Organizer, `{"status":"disqualified","reason":"x"}`)
	s.wantVisible(t, "a disqualified team", blue, "DESCRIPTION MAP")

	s.must(t, nil, "POST", "/v1/hunts/g/media?team=red", apitest.Organizer, photo(1))
	s.must(t, nil, "POST", "/v1/hunts/g/teams/red/token", apitest.Organizer, "")
	for _, content := range []string{"MAP", "PROMPT", photo(1)} {
		if a := s.do(t, "GET", "/v1/hunts/g/media/"+mediaID(content), red, ""); a.status != http.StatusUnauthorized {
			t.Errorf("%.6q with a revoked token: %d", content, a.status)
		}
	}

	s, red, _ = newGallery(t, `"state":"draft",`)
	s.wantVisible(t, "anonymous, in a draft", "", "")
	s.wantVisible(t, "a team, in a draft", red, "DESCRIPTION MAP")
}

func TestPictureOfAChoiceComesWithItsClue(t *testing.T) {
	s := newServer(t)
	oak := mediaID(photo(1))
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"g","order":"fixed","shuffle":true,"clues":[
		{"id":"one","answers":["x"]},
		{"id":"leaf","answers":[{"kind":"choice","value":"a"}],
			"choices":[{"id":"a","text":"Oak","image":"`+oak+`"},{"id":"b","text":"Elm"}]}]}`)
	s.must(t, nil, "POST", "/v1/hunts/g/media", apitest.Organizer, photo(1))
	red, blue := s.team(t, "g", "red"), s.team(t, "g", "blue")

	s.must(t, nil, "POST", "/v1/hunts/g/teams/red/submissions", red, `{"clue":"one","answer":"x"}`)

	if a := s.do(t, "GET", "/v1/hunts/g/teams/red/clues", red, ""); !strings.Contains(a.body, `"image":"`+oak) {
		t.Errorf("the clues lack the picture: %s", a.body)
	}
	for token, want := range map[string]int{red: http.StatusOK, blue: http.StatusNotFound} {
		if a := s.do(t, "GET", "/v1/hunts/g/media/"+oak, token, ""); a.status != want {
			t.Errorf("the download has status %d, want %d", a.status, want)
		}
	}
}

func TestTranslationHasThePictureOfItsOriginal(t *testing.T) {
	s := newServer(t)
	oak := mediaID(photo(1))
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"g","languages":["en","de"],"clues":[
		{"id":"tree","prompt":{"en":"Which tree? ![](media:`+oak+`)","de":"Welcher Baum?"},"answers":["x"]}]}`)
	s.must(t, nil, "POST", "/v1/hunts/g/media", apitest.Organizer, photo(1))
	red := s.team(t, "g", "red")

	a := s.must(t, nil, "GET", "/v1/hunts/g/teams/red/clues", red, "", "Accept-Language", "de")
	if !strings.Contains(a.body, `Welcher Baum?\n\n![](media:`+oak) {
		t.Errorf("the German task lacks the picture: %s", a.body)
	}
	s.must(t, nil, "GET", "/v1/hunts/g/media/"+oak, red, "", "Accept-Language", "de")
}

func TestFileOfAVersionThatTheNodeLacks(t *testing.T) {
	s, red, _ := newGallery(t, "")
	before := s.cluster.Metadata().State()
	s.must(t, nil, "PUT", "/v1/hunts/g", apitest.Organizer, `{"id":"g","clues":[{"id":"one","prompt":"media:`+mediaID("UNUSED")+`","answers":["x"]}]}`, "If-Match", "*")
	s.cluster.Lag(before)
	s.must(t, nil, "GET", "/v1/hunts/g/media/"+mediaID("UNUSED"), red, "")
}

func TestFilesOfNotices(t *testing.T) {
	s, red, blue := newGallery(t, "")
	send := func(content, audience string) {
		s.must(t, nil, "POST", "/v1/hunts/g/notices", apitest.Organizer, `{"text":"![](media:`+mediaID(content)+`)"`+audience+`}`)
	}
	send("SOLUTION", `,"clue":"two"`)
	send("HINT", "")
	before := s.cluster.Metadata().State()
	send("UNUSED", `,"teams":["red"]`)
	s.cluster.Lag(before)
	s.must(t, nil, "GET", "/v1/hunts/g/media/"+mediaID("UNUSED"), red, "")
	s.wantVisible(t, "anonymous", "", "DESCRIPTION HINT")
	s.wantVisible(t, "the addressed team", red, "DESCRIPTION MAP PROMPT HINT UNUSED")
	s.must(t, nil, "POST", "/v1/hunts/g/teams/blue/submissions", blue, `{"clue":"one","answer":"x"}`)
	s.wantVisible(t, "the team that has the clue", blue, "DESCRIPTION MAP PROMPT HINT ROUND FILE SOLUTION")

	s.must(t, nil, "POST", "/v1/hunts/g/media", red, photo(1))
	send(photo(1), "")
	s.must(t, nil, "GET", "/v1/hunts/g/media/"+mediaID(photo(1)), red, "")
	if a := s.do(t, "GET", "/v1/hunts/g/media/"+mediaID(photo(1)), blue, ""); a.status != http.StatusNotFound {
		t.Errorf("another team's photo in a notice: %d", a.status)
	}
}

func TestRangesAndCaching(t *testing.T) {
	s, _, _ := newGallery(t, "")
	path, etag := "/v1/hunts/g/media/"+mediaID("DESCRIPTION"), `"`+mediaID("DESCRIPTION")+`"`
	for _, tt := range []struct {
		method, header, value string
		status, opens         int
		body                  string
	}{
		{"GET", "Range", "bytes=2-4", 206, 1, "SCR"},
		{"GET", "Range", "bytes=0-16383", 206, 1, "DESCRIPTION"}, // the first request of a PMTiles reader
		{"GET", "Range", "bytes=-3", 206, 1, "ION"},
		{"GET", "Range", "bytes=0-0,2-2", 200, 1, "DESCRIPTION"},
		{"GET", "If-None-Match", etag, 304, 0, ""},
		{"GET", "If-None-Match", strings.TrimSuffix(etag, `"`) + `-gzip"`, 304, 0, ""},
		{"HEAD", "Accept", "*/*", 200, 0, ""},
	} {
		before := s.cluster.Calls("OpenBlob")
		a := s.do(t, tt.method, path, "", "", tt.header, tt.value)
		opens := s.cluster.Calls("OpenBlob") - before
		if a.status != tt.status || a.body != tt.body || opens != tt.opens {
			t.Errorf("%+v: got %d %q after %d opens", tt, a.status, a.body, opens)
		}
		cache := a.header.Get("Cache-Control")
		if a.header.Get("ETag") != etag || !strings.HasPrefix(cache, "private") ||
			!strings.Contains(cache, "immutable") {
			t.Errorf("%+v: headers %v", tt, a.header)
		}
	}
	a := s.do(t, "GET", path, "", "", "Range", "bytes=11-")
	if a.status != http.StatusRequestedRangeNotSatisfiable ||
		strings.Contains(a.header.Get("Cache-Control"), "immutable") {
		t.Errorf("a range beyond the end: %d %v", a.status, a.header)
	}
	got := s.must(t, nil, "GET", "/v1/hunts/g/media/"+mediaID("FILE"), apitest.Organizer, "").header.Get(
		"Content-Disposition",
	)
	if got != "inline; filename*=utf-8''Plan%20%C3%A4.txt" {
		t.Errorf("Content-Disposition: %s", got)
	}
}

func TestUploadsCannotRunScript(t *testing.T) {
	s, _, _ := newGallery(t, "")
	for content, want := range map[string]string{
		"<!DOCTYPE html><script>1</script>":                 "application/octet-stream attachment",
		`<?xml version="1.0"?><html xmlns="x"/>`:            "application/octet-stream attachment",
		`<?xml version="1.0"?><!-- x --> <svg onload="1"/>`: "image/svg+xml attachment",
		"alert(1)":                "text/plain; charset=utf-8 inline",
		"%PDF-1.7":                "application/pdf attachment",
		"ID3\x03\x00":             "audio/mpeg inline",
		"\x00asm\x01\x00\x00\x00": "application/octet-stream attachment",
		photo(1):                  "image/png inline",
	} {
		s.must(t, nil, "POST", "/v1/hunts/g/media", apitest.Organizer, content, "Content-Type", "text/html")
		h := s.must(t, nil, "GET", "/v1/hunts/g/media/"+mediaID(content), apitest.Organizer, "").header
		if got := h.Get("Content-Type") + " " + h.Get("Content-Disposition"); got != want {
			t.Errorf("%q is served as %s, want %s", content, got, want)
		}
		policy := h.Get("Content-Security-Policy")
		if h.Get("X-Content-Type-Options") != "nosniff" || !strings.HasPrefix(policy, "sandbox ") ||
			strings.Contains(policy, "script") {
			t.Errorf("%q: headers %v", content, h)
		}
	}
}

func TestBadPhotos(t *testing.T) {
	s, red, _ := newGallery(t, "")
	for _, tt := range []struct {
		body         io.Reader
		code, detail string
	}{
		{strings.NewReader(""), "invalid", "empty"},
		{strings.NewReader("<svg/>"), "invalid", "not a photo"},
		{strings.NewReader("\x00\x00\x00\x18ftypheic\x00\x00\x00\x00"), "invalid", "HEIC"},
		{strings.NewReader(photo(1)[:50]), "invalid", "incomplete"},
		{strings.NewReader("\xff\xd8\xff<script>"), "invalid", "damaged"},
		{strings.NewReader(photo(1) + strings.Repeat("x", media.MaxPhoto)), "too_large", "10 MiB"},
		// of unknown length
		{io.MultiReader(strings.NewReader(photo(1) + strings.Repeat("x", media.MaxPhoto))), "too_large", "10 MiB"},
		{
			io.MultiReader(strings.NewReader(photo(1)), iotest.ErrReader(io.ErrUnexpectedEOF)),
			"unavailable", "interrupted",
		},
	} {
		r, w := httptest.NewRequest("POST", "/v1/hunts/g/media", tt.body), httptest.NewRecorder()
		r.Header.Set("Authorization", "Bearer "+red)
		before := s.cluster.Calls("PutBlob")
		s.ServeHTTP(w, r)
		a := response{w.Code, w.Header(), w.Body.String()}
		if a.code(t) != tt.code || !strings.Contains(a.body, tt.detail) || s.cluster.Calls("PutBlob") != before {
			t.Errorf("got %s, want %s with %q and nothing stored", a.body, tt.code, tt.detail)
		}
	}
}

// deadlineRecorder accepts read deadlines, as a connection does.
type deadlineRecorder struct{ *httptest.ResponseRecorder }

func (deadlineRecorder) SetReadDeadline(time.Time) error { return nil }

// TestRejectedPhotoIsRead checks that a client that sends the whole body first can receive the error.
func TestRejectedPhotoIsRead(t *testing.T) {
	s, red, _ := newGallery(t, "")
	for token, status := range map[string]int{
		red: http.StatusRequestEntityTooLarge, "nonsense": http.StatusUnauthorized,
	} {
		body := bytes.NewReader(make([]byte, media.MaxPhoto+1))
		r, w := httptest.NewRequest("POST", "/v1/hunts/g/media", body), deadlineRecorder{httptest.NewRecorder()}
		r.Header.Set("Authorization", "Bearer "+token)
		s.ServeHTTP(w, r)
		if w.Code != status || (body.Len() == 0) != (token == red) {
			t.Errorf("got %d with %d bytes unread, want %d, and the body read only for a team",
				w.Code, body.Len(), status)
		}
	}
}

func TestPhotoLifecycle(t *testing.T) {
	s, red, blue := newGallery(t, "")
	var m rest.Media
	for range 2 {
		s.must(t, &m, "POST", "/v1/hunts/g/media", red, photo(1)+"53.55N 9.99E")
		if want := (rest.Media{ID: mediaID(photo(1)), Type: "image/png", Size: int64(len(photo(1)))}); m != want {
			t.Fatalf("got %+v, want the picture without its trailer: %+v", m, want)
		}
	}
	path := "/v1/hunts/g/media/" + m.ID
	for team, token := range map[string]string{"red": red, "blue": blue} {
		s.must(t, nil, "POST", "/v1/hunts/g/teams/"+team+"/submissions", token, `{"clue":"one","answer":"x"}`)
		if a := s.do(t, "POST", "/v1/hunts/g/teams/"+team+"/submissions", token, `{"clue":"two","media":"`+m.ID+`"}`); (a.status == http.StatusOK) != (team == "red") {
			t.Errorf("%s submits red's photo: %d %s", team, a.status, a.body)
		}
	}
	s.must(t, nil, "POST", "/v1/hunts/g/media", blue, photo(1))
	if a := s.do(t, "DELETE", "/v1/hunts/g/media/"+mediaID("MAP"), apitest.Organizer,
		""); a.status != http.StatusConflict {
		t.Errorf("deleting a file in use: %d", a.status)
	}
	s.must(t, nil, "DELETE", path, apitest.Organizer, "")
	for _, token := range []string{red, blue, apitest.Organizer} {
		if a := s.do(t, "GET", path, token, ""); a.status != http.StatusNotFound {
			t.Errorf("after deletion: %d", a.status)
		}
	}
	s.must(t, nil, "DELETE", "/v1/hunts/g", apitest.Organizer, "")
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"g","clues":[{"id":"one","answers":["x"]}]}`)
	s.wantVisible(t, "the organizer of a new hunt with the same id", apitest.Organizer, "")
	a := s.do(t, "POST", "/v1/hunts/g/media?team=red", apitest.Organizer, photo(1))
	if a.status != http.StatusNotFound {
		t.Errorf("a photo for a missing team: %d %s", a.status, a.body)
	}
}

func TestSelfRegisteredTeamHasASmallQuota(t *testing.T) {
	s, _, _ := newGallery(t, `"registration":"open",`)
	var created rest.TeamCreated
	s.must(t, &created, "POST", "/v1/hunts/g/teams", "", `{"name":"Anyone"}`)
	const quota = 200
	for n := range quota {
		s.must(t, nil, "POST", "/v1/hunts/g/media", created.Token, photo(n+1))
		s.submitPhoto(t, string(created.Team.ID), created.Token, n+1).is(t, 200, "a guess")
	}
	if a := s.do(t, "POST", "/v1/hunts/g/media", created.Token, photo(quota+1)); a.code(t) != "too_large" {
		t.Errorf("beyond the quota: %d %s", a.status, a.body)
	}
	s.must(t, nil, "POST", "/v1/hunts/g/media", created.Token, photo(1)) // a retry
	s.must(t, &created, "POST", "/v1/hunts/g/teams/"+string(created.Team.ID)+"/token", apitest.Organizer, "")
	s.must(t, nil, "POST", "/v1/hunts/g/media", created.Token, photo(quota+1))

	s.withMaze(t)
	s.must(t, &created, "POST", "/v1/hunts/maze/teams", "", `{"name":"Anyone"}`)
	if a := s.do(t, "POST", "/v1/hunts/maze/media", created.Token, photo(1)); a.code(t) != "clue_locked" {
		t.Errorf("in a hunt without a photo clue: %d %s", a.status, a.body)
	}
}

// TestPhotoQuotaOfAHunt fills a quota of four photos, of which self-registered teams may use three.
func TestPhotoQuotaOfAHunt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.NewWith(hunt.Config{PhotoQuota: int64(4 * len(photo(1)))})
		s := &server{httpapi.New(httpapi.Config{Cluster: c}), c}
		for _, id := range []string{"g", "other"} {
			s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"`+id+`","registration":"open","clues":[{"id":"a","answers":[{"kind":"photo"}]}]}`)
		}
		red, blue := s.team(t, "g", "red"), s.team(t, "g", "blue")
		var open rest.TeamCreated
		s.must(t, &open, "POST", "/v1/hunts/g/teams", "", `{"name":"Anyone"}`)
		teams := map[string]string{red: "red", blue: "blue", open.Token: string(open.Team.ID)}
		accept := func(token string, n int) {
			t.Helper()
			s.must(t, nil, "POST", "/v1/hunts/g/media", token, photo(n))
			s.submitPhoto(t, teams[token], token, n).is(t, 200, "a guess")
			time.Sleep(time.Minute)
		}
		reject := func(token string, n int) {
			t.Helper()
			a := s.do(t, "POST", "/v1/hunts/g/media", token, photo(n))
			if a.status != http.StatusRequestEntityTooLarge || !strings.Contains(a.body, "no space left") {
				t.Errorf("photo %d: %d %s", n, a.status, a.body)
			}
		}
		s.must(t, nil, "POST", "/v1/hunts/g/media", apitest.Organizer,
			strings.Repeat("an organizer's file does not count", 100))
		accept(open.Token, 1)
		// Uploads that no guess names are bounded, and take no space from the invited teams.
		s.must(t, nil, "POST", "/v1/hunts/g/media", open.Token, photo(6))
		s.must(t, nil, "POST", "/v1/hunts/g/media", open.Token, photo(7))
		reject(open.Token, 8)
		accept(red, 2)
		s.setTime(t, time.Hour)
		c.Game().Hooks().Maintain(t.Context())
		accept(red, 3)
		reject(open.Token, 8)
		accept(blue, 4)
		reject(blue, 5)
		time.Sleep(time.Minute) // the node's cached usage expires, and the partitions are read again
		reject(red, 5)
		s.must(t, nil, "POST", "/v1/hunts/other/media", s.team(t, "other", "red"), photo(5))

		s.must(t, nil, "DELETE", "/v1/hunts/g/media/"+mediaID(photo(4)), apitest.Organizer, "")
		time.Sleep(time.Minute)
		accept(red, 5)
	})
}

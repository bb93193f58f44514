package handlers

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func TestSecretsAreNotStored(t *testing.T) {
	s := newServer(t)
	token, _ := s.withMaze(t)
	get := func(path string) string {
		return s.must(t, nil, "GET", "/v1/hunts/maze"+path, apitest.Organizer, "").body
	}
	for _, content := range []string{token, get(""), get("/export"), get("/teams"), get("/sheets/cards")} {
		a := s.do(t, "POST", "/v1/hunts/maze/media", apitest.Organizer, content)
		if !strings.Contains(a.body, "is not published") || a.code(t) != "invalid" {
			t.Errorf("%.40q: got %d %s", content, a.status, a.body)
		}
		a = s.do(t, "GET", "/v1/hunts/maze/media/"+mediaID(content), apitest.Organizer, "")
		if a.status != http.StatusNotFound {
			t.Errorf("%.40q was stored", content)
		}
	}
}

func TestUploadedPicturesAreCleaned(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	const path = "/v1/hunts/maze/media?picture=true"
	var m rest.Media
	s.must(t, &m, "POST", path, apitest.Organizer, photo(1)+"GPS")
	if m.ID != mediaID(photo(1)) {
		t.Error("the picture kept its metadata")
	}
	if a := s.do(t, "POST", path, apitest.Organizer, "\x00\x00\x00\x18ftypavif"); a.code(t) != "invalid" {
		t.Errorf("AVIF: got %d %s", a.status, a.body)
	}

	for _, damaged := range []string{"\x00PNG, but no longer", "\x89PNG\r\n\x1a\n\x00\x00"} {
		if a := s.do(t, "POST", path, apitest.Organizer, damaged); !strings.Contains(a.body, "is damaged") {
			t.Errorf("%q: got %d %s", damaged, a.status, a.body)
		}
	}
}

func TestArchivedPicturesAreCleaned(t *testing.T) {
	shown := photo(1) + "GPS"
	puzzle := photo(2) + "GPS"
	from := newServer(t)
	from.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, fmt.Sprintf(`{"id":"h","clues":[{"id":"a","answers":["x"],
		"prompt":"![](media:%s) <img src='media:%s'>","files":[{"name":"p.png","media":"%[2]s"}]}]}`,
		mediaID(shown), mediaID(puzzle)))
	from.must(t, nil, "POST", "/v1/hunts/h/media", apitest.Organizer, shown)
	from.must(t, nil, "POST", "/v1/hunts/h/media", apitest.Organizer, puzzle)
	exported := from.must(t, nil, "GET", "/v1/hunts/h/export", apitest.Organizer, "").body

	to := newServer(t)
	for range 2 {
		to.must(t, nil, "POST", "/v1/archives", apitest.Organizer, exported)
	}
	red := to.team(t, "h", "red")
	for _, content := range []string{photo(1), photo(2), puzzle} {
		to.must(t, nil, "GET", "/v1/hunts/h/media/"+mediaID(content), red, "")
	}
	a := to.do(t, "GET", "/v1/hunts/h/media/"+mediaID(shown), apitest.Organizer, "")
	if a.status != http.StatusNotFound {
		t.Errorf("the original picture: %d", a.status)
	}
}

func TestUploadedDownloadsAreCleaned(t *testing.T) {
	tagged, scan := photo(1)+"GPS", "II*\x00\x08\x00\x00\x00\x00\x00"
	for _, c := range []struct{ name, settings, query, file, want string }{
		{"a new hunt", "", "", tagged, photo(1)},
		{"a hunt that keeps it", `"keep_metadata":true,`, "", tagged, tagged},
		{"an older hunt", `"defaults":1,`, "", tagged, tagged},
		{"an older hunt that asks", `"defaults":1,"keep_metadata":false,`, "", tagged, photo(1)},
		{"an upload that keeps it", "", "?keep_metadata=true", tagged, tagged},
		{"a named file", `"intro":"[Map](media:` + mediaID(tagged) + `)",`, "", tagged, tagged},
		{"a scan without a position", "", "", scan, scan},
		{"a scan with a position", "", "", scan + "<exif:GPSLatitude>47,12N", ""},
	} {
		s := newServer(t)
		hunt := `{"id":"h",` + c.settings + `"clues":[{"id":"a","answers":["x"]}]}`
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, hunt)

		a := s.do(t, "POST", "/v1/hunts/h/media"+c.query, apitest.Organizer, c.file)
		isRejected := c.want == "" && a.status == 400
		if !isRejected && !strings.Contains(a.body, mediaID(c.want)) {
			t.Errorf("%s: %d %s", c.name, a.status, a.body)
		}
	}
}

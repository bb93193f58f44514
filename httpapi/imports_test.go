package httpapi_test

import (
	"archive/zip"
	"bytes"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// TestImportedHuntIsPlayable follows the console: import, create the hunt, upload its files, play.
func TestImportedHuntIsPlayable(t *testing.T) {
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	for name, content := range map[string]string{
		"a/challenge.yml": "name: Cipher\nauthor: Kim\nvalue: 100\nflags: ['flag{x}']\nfiles: " +
			"[cipher.txt]\ndescription: '![](key.jpg)'",
		"a/cipher.txt": "synt{k}",
		"a/key.jpg":    photo(1),
	} {
		w, _ := z.Create(name)
		w.Write([]byte(content))
	}
	z.Close()
	s := newServer(t)
	var im rest.Import
	s.must(t, &im, "POST", "/v1/imports?name=Autumn.zip", apitest.Organizer, archive.String())
	if im.Format != "ctfcli" || len(im.Files) != 2 || len(im.Notes) != 1 || im.Notes[0].Item != "Cipher" ||
		im.Notes[0].Detail != "not imported: author" {
		t.Fatalf("got %+v", im)
	}
	if doc, err := document.ParseYAML([]byte(im.YAML)); err != nil || !bytes.Equal(doc.JSON(), im.Document) {
		t.Fatalf("the YAML differs from the document: %v\n%s\n%s", err, im.YAML, im.Document)
	}
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, string(im.Document))
	red := s.team(t, "autumn", "red")
	for _, f := range im.Files {
		var m rest.Media
		s.must(t, &m, "POST", "/v1/hunts/autumn/media", apitest.Organizer, string(f.Data))
		if m.ID != f.ID {
			t.Errorf("%s has the id %s, but its upload has %s", f.Path, f.ID, m.ID)
		}
		s.must(t, nil, "GET", "/v1/hunts/autumn/media/"+f.ID, red, "")
	}
	var result rest.Submission
	s.must(t, &result, "POST", "/v1/hunts/autumn/teams/red/submissions", red, `{"clue":"cipher","answer":"flag{x}"}`)
	if result.Points != 100 {
		t.Errorf("got %+v, want 100 points", result)
	}
}

func TestImportRejects(t *testing.T) {
	s := newServer(t)
	for query, body := range map[string]string{"": "<html/>", "?course=Long": "title\nGate\n"} {
		if r := s.do(t, "POST", "/v1/imports"+query, apitest.Organizer, body); r.status != 400 {
			t.Errorf("%s %s: got %d, want 400", query, body, r.status)
		}
	}
	r := s.do(t, "POST", "/v1/imports", apitest.Organizer, strings.Repeat(" ", 64<<20+1), "Expect", "100-continue")
	if r.status != 413 {
		t.Errorf("a large file: got %d, want 413", r.status)
	}
}

func TestExportNamesAnArchiveWithResults(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	for query, want := range map[string]string{"": "maze.zip", "?results=true": "maze-results.zip"} {
		response := s.must(t, nil, "GET", "/v1/hunts/maze/export"+query, apitest.Organizer, "")
		if got := response.header.Get("Content-Disposition"); got != `attachment; filename="`+want+`"` {
			t.Errorf("Content-Disposition is %q, want the name %s", got, want)
		}
	}
}

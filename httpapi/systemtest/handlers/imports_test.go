package handlers

import (
	"archive/zip"
	"bytes"
	"fmt"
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

// TestImportKeepsSolvesWithTheirQuestions inserts a row above one that a team has solved.
func TestImportKeepsSolvesWithTheirQuestions(t *testing.T) {
	s := newServer(t)
	var first, second rest.Import
	s.must(t, &first, "POST", "/v1/imports?name=q.txt&making=quiz", apitest.Organizer, "Sky? (blue)")
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, string(first.Document))
	red := s.team(t, "q", "red")
	submit := func(row rest.ImportRow, answer string) (result rest.Submission) {
		body := fmt.Sprintf(`{"clue": %q, "answer": %q}`, row.Clue, answer)
		s.must(t, &result, "POST", "/v1/hunts/q/teams/red/submissions", red, body)
		return result
	}
	submit(first.Rows[0], "blue")

	const sheet = "question,answer,points\nSnow?,white,7\nSky?,blue,10\n"
	var updated rest.Hunt
	s.must(t, &second, "POST", "/v1/imports?hunt=q", apitest.Organizer, sheet)
	s.must(t, &updated, "PUT", "/v1/hunts/q", apitest.Organizer, string(second.Document), "If-Match", "*")

	if second.Rows[1].Clue != first.Rows[0].Clue {
		t.Errorf("the solved row had the id %s, and now has %s", first.Rows[0].Clue, second.Rows[1].Clue)
	}
	if result := submit(second.Rows[0], "white"); result.Points != 7 {
		t.Errorf("the new row: got %+v, want 7 points", result)
	}

	// Otherwise a stranger could test guesses at the hunt's tasks and answers.
	s.do(t, "POST", "/v1/imports?hunt=q", s.creator(t, "Ada").Secret, sheet).is(t, 403, "another owner's hunt")
}

// TestUpdateRecognizesRowsOfFreshImport puts an import that does not name the hunt into one with the ids of version
// 1.1.0. It does so twice, because the hunt then has some of the import's ids.
func TestUpdateRecognizesRowsOfFreshImport(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer,
		`{"id": "q", "clues": [{"id": "line-2", "prompt": "Sky?", "answers": ["blue"]}]}`)

	var fresh rest.Import
	s.must(t, &fresh, "POST", "/v1/imports?name=q.csv", apitest.Organizer, "question,answer\nSnow?,white\nSky?,blue\n")
	for range 2 {
		var updated rest.Hunt
		s.must(t, &updated, "PUT", "/v1/hunts/q", apitest.Organizer, string(fresh.Document), "If-Match", "*")

		for _, want := range []string{
			fmt.Sprintf(`"id":%q,"prompt":"Snow?"`, fresh.Rows[0].Clue), `"id":"line-2","prompt":"Sky?"`,
		} {
			if !bytes.Contains(updated.Document, []byte(want)) {
				t.Errorf("%s lacks %s", updated.Document, want)
			}
		}
	}
}

func TestImportTranslatesWhatIsUnsure(t *testing.T) {
	var im rest.Import
	newServer(t).must(t, &im, "POST", "/v1/imports?making=quiz&young=true&points=5", apitest.Organizer, "Sky?",
		rest.LanguageHeader, "de")
	if row := im.Rows[0]; *row.Points != 5 || !strings.HasPrefix(row.Unsure, "Es wurde keine Antwort gefunden") {
		t.Errorf("got %+v", row)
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

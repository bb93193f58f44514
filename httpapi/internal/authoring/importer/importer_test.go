package importer

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
)

var update = flag.Bool("update", false, "rewrite the expected results in testdata/imports")

const examples = "../../../../testdata/imports/"

// example returns the source files of an example, and the archive that also has its expected result.
func example(t testing.TB, name string) ([]txtar.File, *txtar.Archive) {
	t.Helper()
	a, err := txtar.ParseFile(examples + name + ".txtar")
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(slices.Clone(a.Files), func(f txtar.File) bool {
		return strings.HasPrefix(f.Name, "want ")
	}), a
}

func exampleNames(t testing.TB) []string {
	names, _ := filepath.Glob(examples + "*.txtar")
	if len(names) == 0 {
		t.Fatal("no examples found")
	}
	for i, name := range names {
		names[i] = strings.TrimSuffix(filepath.Base(name), ".txtar")
	}
	return names
}

func zipOf(t testing.TB, files ...txtar.File) []byte {
	t.Helper()
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for _, f := range files {
		w, err := z.Create(f.Name)
		if err != nil {
			t.Fatal(err)
		}
		w.Write(f.Data)
	}
	z.Close()
	return out.Bytes()
}

func read(data []byte, o Options) (*Result, error) {
	return Read(context.Background(), bytes.NewReader(data), int64(len(data)), o)
}

func mustRead(t *testing.T, text string) *Result {
	t.Helper()
	r, err := read([]byte(text), Options{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func report(r *Result) string {
	out := "format " + r.Format + "\n"
	for _, f := range r.Files {
		out += "file " + f.Path + "\n"
	}
	for _, n := range r.Notes {
		out += NoteText(n) + "\n"
	}
	return out
}

// checkResult checks what holds for every import: the hunt file reads back, the files are below
// files/, and the server accepts the document once they are loaded.
func checkResult(t *testing.T, r *Result) {
	t.Helper()
	again, err := document.ParseYAML(r.Document.YAML())
	if err != nil || !bytes.Equal(again.JSON(), r.Document.JSON()) {
		t.Fatalf("the hunt file does not read back: %v\n%s", err, r.Document.YAML())
	}
	for _, f := range r.Files {
		if !filepath.IsLocal(f.Path) || !strings.HasPrefix(f.Path, "files/") || strings.Contains(f.Path, "/.") {
			t.Fatalf("a file has the path %q", f.Path)
		}
	}
	if _, err := r.Load(1 << 20); err != nil {
		if strings.Contains(err.Error(), "cannot be used") || fsm.KindOf(err) == fsm.TooLarge {
			return // a damaged or large attachment
		}
		t.Fatal(err)
	}
	if _, _, err := document.Prepare(r.Document.JSON(), nil); err != nil {
		t.Fatal(err)
	}
}

// TestExamples imports the files of each example, as a zip archive if there are several.
func TestExamples(t *testing.T) {
	for _, name := range exampleNames(t) {
		t.Run(name, func(t *testing.T) {
			files, archive := example(t, name)
			data, o := files[0].Data, Options{Name: files[0].Name}
			if _, columns, chosen := strings.Cut(string(archive.Comment), "\ncolumns: "); chosen {
				o.Choices = choose(t, schema.WrittenChoices{Columns: strings.TrimSpace(columns)}).Choices
			}
			if len(files) > 1 {
				data, o.Name = zipOf(t, files...), name+".zip"
			}
			r, err := read(data, o)
			if err != nil {
				t.Fatal(err)
			}
			got := txtar.Format(&txtar.Archive{Comment: archive.Comment, Files: append(files,
				txtar.File{Name: "want hunt.yaml", Data: r.Document.YAML()}, txtar.File{
					Name: "want report", Data: []byte(report(r)),
				})})
			if *update {
				if err := os.WriteFile(examples+name+".txtar", got, 0o644); err != nil {
					t.Fatal(err)
				}
			} else if !bytes.Equal(got, txtar.Format(archive)) {
				t.Errorf("got\n%s\n%s", r.Document.YAML(), report(r))
			}
			checkResult(t, r)
		})
	}
}

func TestExportKeepsSecrets(t *testing.T) {
	files, _ := example(t, "ctfd")
	r := mustRead(t, string(zipOf(t, files...)))
	uploads, err := r.Load(1 << 20)
	if err != nil || len(uploads) != 2 {
		t.Fatalf("got %d uploads, %v; want 2", len(uploads), err)
	}
	if all := fmt.Sprintf("%s %s %s", r.Document.JSON(), report(r), uploads); strings.Contains(all, "SECRET") {
		t.Errorf("a secret was imported: %s", all)
	}
	if _, err := mustRead(t, string(zipOf(t, files...))).Load(8); fsm.KindOf(err) != fsm.TooLarge {
		t.Errorf("attachments over the limit: got %v, want TooLarge", err)
	}
}

func TestTreeIsConfined(t *testing.T) {
	dir := t.TempDir()
	tree := filepath.Join(dir, "tree")
	err := errors.Join(
		os.MkdirAll(filepath.Join(tree, "b"), 0o755),
		os.WriteFile(filepath.Join(dir, "secret.md"), []byte("name: SECRET\nflags: [x]"), 0o644),
		os.WriteFile(filepath.Join(tree, "inside"), []byte("inside"), 0o644),
		os.WriteFile(filepath.Join(tree, "challenge.yml"),
			[]byte("name: a\nflags: [x]\ndescription: '[x](out.md)'\nsolution: out.md\n"+
				"files: [../secret.md, out.md, up/secret.md, "+filepath.Join(dir, "secret.md")+", b, in]"), 0o644),
		os.Symlink("../secret.md", filepath.Join(tree, "out.md")),
		os.Symlink("../../secret.md", filepath.Join(tree, "b", "challenge.yml")),
		os.Symlink("..", filepath.Join(tree, "up")),
		os.Symlink("inside", filepath.Join(tree, "in")),
	)
	root, rootErr := os.OpenRoot(tree)
	if err = errors.Join(err, rootErr); err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	r, err := ReadTree(t.Context(), root.FS(), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Files) != 1 || len(r.Document.Clues) != 1 || strings.Contains(string(r.Document.JSON()), "SECRET") {
		t.Fatalf("got %s\n%s", r.Document.JSON(), report(r))
	}
	f, err := r.Files[0].Open()
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if data, _ := io.ReadAll(f); string(data) != "inside" {
		t.Errorf("a link inside the tree gives %q", data)
	}
	for _, item := range []string{"(secret.md)", "(out.md)", "(b)", "b/challenge.yml", "solution was left out"} {
		if !strings.Contains(report(r), item) {
			t.Errorf("no note has %s:\n%s", item, report(r))
		}
	}
}

// TestNoStrayLinks checks that a hunt never refers to a file that the import did not attach.
func TestNoStrayLinks(t *testing.T) {
	for _, prompt := range []string{
		"[a](x.txt)", "[a](b(c(d)))", "[a](<b\\>c>)", "> [a](\n> x.txt)", "[a]\n\n[a]: x.txt",
	} {
		r := mustRead(t, "name: a\nflags: [x]\ndescription: "+strconv.Quote(prompt))
		if uploads, err := r.Load(0); err != nil || len(uploads) > 0 || len(r.Notes) == 0 {
			t.Errorf("%q became %q: %v\n%s", prompt, r.Document.Clues[0].Prompt, err, report(r))
		}
	}
}

func TestComplexTextIsCutOff(t *testing.T) {
	r := mustRead(t, `name: a
flags: [x]
description: "Go north.\n`+strings.Repeat(" ", 99)+`- Then east."`)
	checkResult(t, r)
	if !strings.HasPrefix(r.Document.Clues[0].Prompt, "Go north.") || !strings.Contains(report(r), "cut off") {
		t.Errorf("got %s\n%s", r.Document.JSON(), report(r))
	}
}

func TestImportPublishesNoSecrets(t *testing.T) {
	r := mustRead(t, string(zipOf(t, txtar.Parse([]byte(`
-- challenge.yml --
name: a
flags: [x]
description: "![](map.svg) [](.env)"
solution: notes.txt
files: [notes.txt, .git/config, challenge.yml]
-- map.svg --
<svg><metadata>SECRET</metadata></svg>
-- .env --
SECRET
-- .git/config --
SECRET
-- notes.txt --
cairn_a_SECRET0123456789abcdef
`)).Files...)))
	uploads, err := r.Load(1 << 20)
	all := fmt.Sprintf("%s %s %s", r.Document.JSON(), report(r), uploads)
	if err != nil || len(uploads) != 1 || strings.Contains(all, "SECRET") {
		t.Errorf("got %s, %v", all, err)
	}
}

func TestSelectCourse(t *testing.T) {
	files, _ := example(t, "iof-courses")
	r, err := read(files[0].Data, Options{Course: "score"})
	if err != nil {
		t.Fatal(err)
	}
	d := r.Document
	if len(d.Clues) != 4 || d.FinishClue != "finish" || !d.Clock.TeamStart || d.Clue("32").Points != 20 ||
		d.Clue("finish").Unlock.Clue != "start" ||
		!slices.Equal(d.Ranking, []string{"points", "elapsed"}) ||
		!slices.Equal(r.Courses, []string{"Score", "Mixed", "Free"}) {
		t.Errorf("got the courses %q and\n%s", r.Courses, d.YAML())
	}
	if _, err := read(files[0].Data, Options{Course: "Long"}); err == nil ||
		!strings.Contains(err.Error(), `"Score"; "Mixed"; "Free"`) {
		t.Errorf("an unknown course: got %v", err)
	}
}

// TestEncodings checks that a table and a map read the same however they were saved.
func TestEncodings(t *testing.T) {
	const table = "Title,Answer\nCafé,\"5\"\" nail\"\n"
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(
		strings.ReplaceAll(table, ",", "\t"),
	)
	legacy, _ := charmap.Windows1252.NewEncoder().String(table)
	const kml = `<kml><Placemark><name>Café</name><ExtendedData><Data name="answer"><value>5" nail</value></Data></ExtendedData></Placemark></kml>`
	declared, _ := charmap.Macintosh.NewEncoder().String(`<?xml version="1.0" encoding="macintosh"?>` + kml)
	for _, text := range []string{
		table, "\ufeff" + table, utf16, legacy, declared, "\ufeff" + kml,
		strings.ReplaceAll(table, "\n", "\r\n"), strings.ReplaceAll(table, "\n", "\r"),
		"sep=;\n" + strings.ReplaceAll(table, ",", ";"),
		" TITLE |answer_1\nCafé|5\" nail",
		string(zipOf(t, txtar.File{Name: "caf\x82.csv", Data: []byte(table)})),
	} {
		r := mustRead(t, text)
		got := strings.Replace(string(r.Document.JSON()), `"points":10,`, "", 1) // which only a table has
		if !strings.HasSuffix(got, `"clues":[{"id":"cafe","title":"Café","answers":["5\" nail"]}]}`) ||
			(len(r.Notes) > 0) != (text == legacy) {
			t.Errorf("%q: got %s\n%s", text, got, report(r))
		}
	}
}

func TestRejected(t *testing.T) {
	laughs := "name: a\nflags: &a0 [x,x,x,x,x,x,x,x]\n"
	for i := range 9 {
		laughs += fmt.Sprintf("k%d: &a%[1]d [%s]\n", i+1, strings.Repeat(fmt.Sprintf("*a%d,", i), 8))
	}
	for _, tt := range []struct {
		text string
		kind fsm.Kind
		want string
	}{
		{" \n", fsm.Invalid, "empty"},
		{"question,answer\n" + strings.Repeat("q,x\n", 2001), fsm.TooLarge, "more than 2000 clues"},
		{"name,flag\n" + strings.Repeat("q,x\n", 2001), fsm.TooLarge, "more than 2000 clues"},
		{"question,answer\nq,x" + strings.Repeat(",y", 255), fsm.TooLarge, "more than 256 columns"},
		{"\x89PNG\x00", fsm.Invalid, "format is unknown"},
		{"title,answer\n\"a,b\nc,d\n", fsm.Invalid, "line 2"},
		{"title,answer\n", fsm.Invalid, "nothing that can become a clue"},
		{"<html/>", fsm.Invalid, `root element "html"`},
		{"<gpx>\n<wpt>", fsm.Invalid, "line 2"},
		{"<gpx/><gpx/>", fsm.Invalid, "one root element"},
		{"<gpx><trk/></gpx>", fsm.Invalid, "tracks were not imported"},
		{`<CourseData><IOFVersion version="2.0.3"/></CourseData>`, fsm.Invalid, "IOF XML 3.0"},
		{`{"id":"h","clues":[]}`, fsm.Invalid, "a hunt already"},
		{"{\n\"type\":}", fsm.Invalid, "line 2"},
		{`{"type":"FeatureCollection","crs":{"properties":{"name":"EPSG:2056"}}}`, fsm.Invalid, "WGS84"},
		{string(zipOf(t, txtar.File{Name: "content.xml"})), fsm.Invalid, "save it as CSV"},
		{decode.CompoundFileSignature, fsm.Invalid, "without a password"},
		{string(zipOf(t, txtar.File{Name: "../challenge.yml"})), fsm.Invalid, "outside the archive"},
		{string(zipOf(t)), fsm.Invalid, "found no"},
		{
			string(zipOf(t, txtar.File{Name: "doc.kml", Data: make([]byte, decode.MaxText+1)})), fsm.TooLarge,
			"MiB of text",
		},
		{strings.Repeat("<a>", decode.MaxDepth+2), fsm.TooLarge, "nested"},
		{strings.Repeat("[", decode.MaxDepth+2) + strings.Repeat("]", decode.MaxDepth+2), fsm.TooLarge, "nested"},
		{"name: a\nflags: &a [*a]", fsm.TooLarge, "nested"},
		{
			string(zipOf(t, txtar.File{
				Name: "challenge.yml", Data: []byte("name: a\n" + strings.Repeat("#\n", 1<<20)),
			})), fsm.Invalid, "exceeds 2 MiB",
		},
		{laughs, fsm.TooLarge, "values"},
	} {
		_, err := read([]byte(tt.text), Options{})
		if err == nil || fsm.KindOf(err) != tt.kind || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%.40q: got %v, want %v with %q", tt.text, err, tt.kind, tt.want)
		}
	}
}

// TestLimitsAreReported checks that what exceeds the limits of a hunt is named, and that repeated notes are merged.
func TestLimitsAreReported(t *testing.T) {
	text := "title,answer,prompt,level\n" + strings.Repeat("é", 300) + ",x," +
		strings.Repeat("é", document.MaxText) + "\n"
	for i := range rules.MaxClues - 1 {
		text += fmt.Sprintf("c%d,x,,y\n", i)
	}
	r := mustRead(t, text)
	if len(r.Notes) != 3 || len(r.Notes[2].Items) != rules.MaxClues-1 {
		t.Fatalf("got\n%s", report(r))
	}
	for _, want := range []string{
		"title was shortened", "text was cut off", "c9 and 1989 more: not imported: level",
	} {
		if !strings.Contains(report(r), want) {
			t.Errorf("no note has %q:\n%s", want, report(r))
		}
	}
}

func TestStableIDs(t *testing.T) {
	ids := func(titles ...string) map[string]fsm.ClueID {
		byTitle := map[string]fsm.ClueID{}
		for _, c := range mustRead(t, "title\n"+strings.Join(titles, "\n")).Document.Clues {
			byTitle[c.Title] = c.ID
		}
		return byTitle
	}
	titles := []string{
		"Задача 1", "Вопрос 1", "東京", "大阪", "🎲", "1", strings.Repeat("long ", 30) + "a",
		strings.Repeat("long ", 30) + "b",
	}
	forward := ids(titles...)
	slices.Reverse(titles)
	if backward := ids(titles...); !reflect.DeepEqual(forward, backward) {
		t.Errorf("ids depend on the order: %v and %v", forward, backward)
	}
}

// TestHintIDs checks that a team which has taken a hint never gets another one by an edit of the source.
func TestHintIDs(t *testing.T) {
	ctfd := func(rows string) string {
		return string(zipOf(t,
			txtar.File{Name: "db/challenges.json", Data: []byte(`{"results":[{"id":1,"name":"a"}]}`)},
			txtar.File{Name: "db/hints.json", Data: []byte(`{"results":[` + rows + `]}`)}))
	}
	// The edit deletes the first hint and adds one. A hint with an id of its own also changes its text.
	for before, after := range map[string]string{
		"name: a\nflags: [x]\nhints: [one, two]": "name: a\nflags: [x]\nhints: [{content: two, cost: 5}, three]",
		"name: a\nflags: [x]\nhints: [{title: Hint, content: one}, {key: k, content: two}]": "name: a\nflags: [x]\n" +
			"hints: [{key: k, content: Two.}, {title: Hint, content: three}]",
		"title,hint 1,hint 2\na,one,two": "title,hint 1,hint 2\na,two,three",
		ctfd(`{"id":1,"challenge_id":1,"content":"one"},{"id":2,"challenge_id":1,"content":"two"}`): ctfd(
			`{"id":2,"challenge_id":1,"content":"Two."},{"id":3,"challenge_id":1,"content":"three"}`,
		),
	} {
		was := mustRead(t, before).Document.Clues[0].Hints
		is := mustRead(t, after).Document.Clues[0].Hints
		if is[0].ID != was[1].ID || is[1].ID == was[0].ID || is[1].ID == was[1].ID {
			t.Errorf("the hints %+v became %+v", was, is)
		}
	}
}

func TestHintRequirements(t *testing.T) {
	const source = `name: a
flags: [x]
hints:
  - {key: c, content: three, requirements: [b, a]}
  - {key: a, content: one}
  - {key: b, content: two, requirements: [a]}
`
	r := mustRead(t, source)
	hints := r.Document.Clues[0].Hints
	if hints[0].Requires != hints[2].ID || hints[1].Requires != "" || hints[2].Requires != hints[1].ID ||
		len(r.Notes) > 0 {
		t.Errorf("got %+v\n%s", hints, report(r))
	}
	if r := mustRead(t, strings.Replace(source, "[a]", "[]", 1)); !strings.Contains(report(r), "requires several") {
		t.Errorf("a requirement was lost without a note:\n%s", report(r))
	}
	checkResult(t, mustRead(t, strings.Replace(source, "one", "one, requirements: [c]", 1))) // a cycle
}

func TestPositionColumns(t *testing.T) {
	for _, text := range []string{
		"X,Y,name\n8.5,47.20575,Gate",
		"name;POINT_X;POINT_Y\nGate;8,5;47,20575",
		"X,Y,name,lat,lon\n680412,228856,Gate,47.20575,8.5",
		"X,Y,name,WKT\n680412,228856,Gate,POINT (8.5 47.20575)",
		"name,location\nGate,point(8.5 47.20575)",
	} {
		r := mustRead(t, text)
		if got := string(r.Document.JSON()); !strings.Contains(got, `[{"kind":"geo","lat":47.20575,"lon":8.5}]`) {
			t.Errorf("%q: got %s\n%s", text, got, report(r))
		}
	}
}

// FuzzRead checks that any file is either rejected with a reason, or becomes a valid hunt.
func FuzzRead(f *testing.F) {
	for _, name := range exampleNames(f) {
		files, _ := example(f, name)
		for _, file := range files {
			f.Add(file.Data)
		}
		f.Add(zipOf(f, files...))
	}
	f.Fuzz(fuzzOne)
}

// FuzzTree mutates the files of a tree, which FuzzRead cannot do through an archive's checksums.
// Its input has the name of each file, a line feed, the content and a separator.
func FuzzTree(f *testing.F) {
	const separator = "\x1c"
	for _, name := range []string{"ctfcli", "ctfd", "kmz", "kmz-gdal"} {
		files, _ := example(f, name)
		tree := ""
		for _, file := range files {
			tree += file.Name + "\n" + string(file.Data) + separator
		}
		f.Add(tree)
	}
	f.Fuzz(func(t *testing.T, tree string) {
		var files []txtar.File
		for file := range strings.SplitSeq(tree, separator) {
			if name, content, ok := strings.Cut(file, "\n"); ok && len(name) <= 1000 && !strings.HasSuffix(name, "/") {
				files = append(files, txtar.File{Name: name, Data: []byte(content)})
			}
		}
		fuzzOne(t, zipOf(t, files...))
	})
}

func fuzzOne(t *testing.T, data []byte) {
	r, err := read(data, Options{})
	switch kind := fsm.KindOf(err); {
	case err == nil:
		checkResult(t, r)
	case kind != fsm.Invalid && kind != fsm.TooLarge, strings.Contains(err.Error(), "cannot be converted"):
		t.Fatalf("%v: %v", kind, err)
	}
}

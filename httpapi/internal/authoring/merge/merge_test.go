package merge_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/rogpeppe/go-internal/txtar"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/internal/authoring/importer"
	"cairn/httpapi/internal/authoring/merge"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// parse reads the fields of a hunt, in which PICTURE stands for a media id.
func parse(t *testing.T, fields string) *document.Document {
	t.Helper()
	fields = strings.NewReplacer("PICTURE", strings.Repeat("a", 64), "\n", " ").Replace(fields)
	d, err := document.ParseYAML([]byte("{id: h, " + fields + "}"))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func into(t *testing.T, hunt *document.Document, source string, answers merge.Answers) (*merge.Result, error) {
	in := strings.NewReader(source)
	r := must(importer.Read(t.Context(), in, in.Size(), importer.Options{ForMerge: true}))
	return r.MergeInto(t.Context(), hunt.JSON(), answers)
}

// TestCases runs testdata/imports/merge/cases.txtar, which describes its format.
func TestCases(t *testing.T) {
	for _, file := range must(txtar.ParseFile("../../../../testdata/imports/merge/cases.txtar")).Files {
		t.Run(file.Name, func(t *testing.T) {
			parts := strings.Split(string(file.Data)+"\n\n", "\n\n")
			hunt, source, want := parts[0], parts[1], parts[0]
			var answers merge.Answers
			var wantAsked, asked []string
			for line := range strings.Lines(parts[2]) {
				line = strings.TrimSuffix(line, "\n")
				if from, to, ok := strings.Cut(line, " =>"); ok && strings.Contains(want, from) {
					want = strings.Replace(want, from, strings.TrimSpace(to), 1)
				} else if id, ok := strings.CutPrefix(line, "yes "); ok {
					answers.Yes = append(answers.Yes, id)
				} else {
					wantAsked = append(wantAsked, strings.TrimPrefix(line, "asks "))
				}
			}

			r, err := into(t, parse(t, hunt), source, answers)
			if err != nil {
				t.Fatal(err)
			}

			if got, want := string(r.Document.JSON()), string(parse(t, want).JSON()); got != want {
				t.Errorf("\n got %s\nwant %s", got, want)
			}
			for _, q := range r.Questions {
				if q.Answer == "" {
					asked = append(asked, q.ID)
				}
			}
			if !slices.Equal(asked, wantAsked) {
				t.Errorf("asked %q, want %q", asked, wantAsked)
			}
			if again := must(into(t, r.Document, source, answers)); again.Changes != nil {
				t.Errorf("a second import changes %+v", again.Changes)
			}
		})
	}
}

func TestIdentity(t *testing.T) {
	hunt := parse(t, `clues: [
		{id: line-2, title: Question 1, prompt: "What is the capital of Austria?", answers: [Vienna]},
		{id: line-3, title: Question 2, prompt: "How many legs has a spider?", answers: ["8"]},
		{id: wren, prompt: Name this bird, answers: [wren]},
		{id: owl, prompt: Name this bird, answers: [owl]}],
		deleted_clues: [{id: gone, prompt: "Which pet purrs?", answers: [cat]}]`)
	const (
		plain  = "question,answer\n"
		withID = "id,question,answer\n"
		vienna = "What is the capital of Austria?,Vienna"
	)

	for _, tt := range []struct{ name, source, yes, no, want string }{
		{"inserted", plain + "Snow?,white\n" + vienna, "", "", "new line-2"},
		{"moved", plain + "Name this bird,owl\nName this bird,wren\n" + vienna, "", "", "owl wren line-2"},
		{"answer corrected", plain + "What is the capital of Austria?,Wien", "", "", "line-2"},
		{"task corrected", plain + "How many legs has a spidder?,8", "", "", "line-3"},
		{"similar", plain + "What is the capital of Australia?,Canberra", "", "", "new line-2?"},
		{"same answer", plain + "Half of sixteen?,8", "", "", "new line-3?"},
		{"repeated task", plain + "Name this bird,owl\nName this bird,crow", "", "", "owl new wren?"},
		{"confirmed", plain + "Half of sixteen?,8", "same", "", "line-3"},
		{"denied", plain + "Half of sixteen?,8", "same", "same:line-3", "new"},
		{"restored with a typo", plain + "Which pet purs?,cat", "", "", "gone"},
		{"a list", "1) Which pet purrs?\nAnswer: cat\n2) Name this bird\nAnswer: owl", "", "", "gone owl"},
		{"only titles", "title,points\nQuestion 2,5", "", "", "line-3"},
		{"id renamed", withID + "austria," + vienna, "", "", "line-2"},
		{"rewritten under its id", withID + "owl,Snow?,white", "", "", "owl"},
		{"renumbered", withID + "line-2,Snow?,white\nline-3," + vienna, "", "", "new line-2"},
		{"restored under another id", withID + "pet,Which pet purrs?,cat", "", "", "gone"},
		{"id of a deleted clue reused", withID + "gone,Snow?,white", "", "", "new gone?"},
	} {
		r := must(into(t, hunt, tt.source, merge.Answers{Yes: []string{tt.yes}, No: []string{tt.no}}))

		var got []string
		for _, id := range r.IDs {
			if hunt.ClueOrDeleted(id) == nil {
				id = "new"
			}
			got = append(got, string(id))
		}
		for _, q := range r.Questions {
			if q.Kind == merge.Same && q.Answer == "" {
				got = append(got, string(q.Clue)+"?")
			}
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: got %q, want %s", tt.name, got, tt.want)
		}
	}
}

func TestNewChoiceGetsOneAttempt(t *testing.T) {
	const sheet = "id,question,option 1,option 2,correct\na,Sky?,blue,red,1\nb,Blood?,red,blue,1"
	for version := 1; version <= 2; version++ {
		hunt := parse(t, fmt.Sprintf(`defaults: %d, clues: [{id: a, prompt: "Sky?", answers: [blue]}]`, version))

		d := must(into(t, hunt, sheet, merge.Answers{})).Document

		for i := range d.Clues {
			if attempts, _ := d.Allowance(&d.Clues[i]); attempts != 1 || d.Clues[i].Attempts.Then != "continue" {
				t.Errorf("clue %d has %d attempts in %s", i, attempts, d.JSON())
			}
		}
		if isWritten := strings.Contains(string(d.JSON()), "attempts"); isWritten != (version == 1) {
			t.Errorf("got %s", d.JSON())
		}
	}
}

func TestRestoredWithAnotherKey(t *testing.T) {
	hunt := parse(t, `clues: [{id: a, prompt: "Sky?", answers: [blue]}],
		deleted_clues: [{id: b, prompt: "Capital of Australia?", answers: [sydney]}]`)

	r := must(into(t, hunt, "question,answer\nSky?,blue\nCapital of Australia?,Canberra", merge.Answers{}))

	const want = "[{restored b Capital of Australia?   } {changed b Capital of Australia? answers sydney canberra}]"
	if got := fmt.Sprint(r.Changes); got != want {
		t.Errorf("\n got %s\nwant %s", got, want)
	}
}

// TestUnchangedSources imports the sample of every format, edits the hunt, and imports the sample into it.
func TestUnchangedSources(t *testing.T) {
	for _, name := range must(filepath.Glob("../../../../testdata/imports/*.txtar")) {
		tree := fstest.MapFS{}
		for _, file := range txtar.Parse(must(os.ReadFile(name))).Files {
			tree[file.Name] = &fstest.MapFile{Data: file.Data}
		}
		read := func(o importer.Options) *importer.Result {
			r := must(importer.ReadTree(t.Context(), tree, o))
			upload := func(file string, _ document.Use) (string, error) { return fmt.Sprintf("%064x", len(file)), nil }
			return must(r, r.Document.ResolveMedia(upload))
		}

		for _, order := range []string{importer.FixedOrder, importer.FreeOrder} {
			hunt := read(importer.Options{Order: order}).Document
			hunt.Title = "Edited"
			for i := range hunt.Clues {
				c := &hunt.Clues[i]
				c.Review = ""
				c.After = "Well done"
				c.Prompt += "\n\n![](https://example.org/a.png)"
			}
			stored := must(hunt, hunt.Generate(t.Context(), nil, []byte("secret"))).JSON()

			r, err := read(importer.Options{ForMerge: true}).MergeInto(t.Context(), stored, merge.Answers{})
			if err != nil {
				t.Errorf("%s: %v", name, err)
			} else if string(r.Document.JSON()) != string(stored) || r.Questions != nil {
				t.Errorf("%s in a %s order: changes %+v, asks %+v", name, order, r.Changes, r.Questions)
			}
		}
	}
}

func TestRemovalThatBreaksTheHuntIsRejected(t *testing.T) {
	hunt := parse(t, `clues: [{id: a, unlock: {after: 1m, since: b}, answers: [x]},
		{id: b, unlock: {after: 1h}, answers: [z]}]`)

	_, err := into(t, hunt, "id,answer\na,x", merge.Answers{Yes: []string{merge.Remove}})

	if fsm.KindOf(err) != fsm.Invalid || !strings.Contains(err.Error(), "unlock.since") {
		t.Errorf("got %v", err)
	}
}

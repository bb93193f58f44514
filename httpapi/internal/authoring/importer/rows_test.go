package importer

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/lint"
	"cairn/fsm"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/schema"
)

func mustReadWith(t *testing.T, text string, o Options) *Result {
	t.Helper()
	r, err := read([]byte(text), o)
	if err != nil {
		t.Fatalf("%q: %v", text, err)
	}
	checkResult(t, r)
	return r
}

// rowsOf describes each row on a line, as in `choice: Sky? [blue/red] = blue {hint=up} 5p !unclear`. It leaves out the
// kind text and the default points, and writes a line break as a slash.
func rowsOf(r *Result) string {
	var lines []string
	for _, row := range r.Rows {
		line := strings.TrimPrefix(row.Kind+": ", "text: ") + strings.ReplaceAll(row.Task, "\n", " / ")
		if len(row.Options) > 0 {
			line += " [" + strings.Join(row.Options, "/") + "]"
		}
		if len(row.Answers) > 0 {
			line += " = " + strings.Join(row.Answers, "; ")
		}
		for _, meaning := range schema.Meanings {
			for _, value := range row.Other[meaning] {
				line += fmt.Sprintf(" {%s=%s}", meaning, strings.ReplaceAll(value, "\n", " / "))
			}
		}
		if *row.Points != build.DefaultPoints {
			line += fmt.Sprintf(" %dp", *row.Points)
		}
		if row.Review != "" {
			line += " !" + row.Review
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

func TestDefaults(t *testing.T) {
	const table = "Question\tAnswer\tHint\nWhat has keys?\tpiano\tmusic\nThe treasure is under the bed"
	for _, tt := range []struct {
		options              Options
		last                 string
		ordered, skips, asks bool
	}{
		{Options{Making: build.Riddles}, "code", true, false, true},
		{Options{Making: build.Riddles, Young: true, Order: build.FreeOrder}, "code", false, false, false},
		{Options{Making: build.Quiz}, "text no_answer", false, false, true},
		{Options{Making: build.Quiz, Order: build.FixedOrder}, "text no_answer", true, false, true},
		{Options{Making: build.Photos}, "photo", false, false, true},
		{Options{Making: build.Walk}, "geo no_place", true, false, true},
		{Options{}, "text no_answer", false, false, true},
		{Options{Occasion: document.Party, DefaultPoints: 10}, "code", true, false, false},
		{Options{Occasion: document.Lesson}, "text no_answer", false, false, true},
		{Options{Occasion: document.PhotoHunt}, "photo", false, false, true},
		{Options{Occasion: document.Walk}, "geo no_place", true, true, true},
		{Options{Occasion: document.Walk, Order: build.FreeOrder}, "geo no_place", false, false, true},
	} {
		tt.options.Language = "de"
		r := mustReadWith(t, table, tt.options)

		d := r.Document
		last := strings.TrimSpace(r.Rows[1].Kind + " " + d.Clues[1].Review)
		if last != tt.last || d.Ordered != tt.ordered || (d.Skip != nil) != tt.skips || d.AskOnTypo != tt.asks {
			t.Errorf("%+v: the last row is %q in\n%s", tt.options, last, d.YAML())
		}
		first := d.Clues[0]
		if !d.Forgiving || d.Occasion != tt.options.Occasion || d.Languages[0] != "de" || first.Points != 10 ||
			first.Title != "" {
			t.Errorf("%+v: got\n%s", tt.options, d.YAML())
		}

		isReview := func(w document.Problem) bool { return w.Path == "clues[1].review" }
		if warns := slices.ContainsFunc(lint.Warnings(t.Context(), d), isReview); warns != (r.Rows[1].Unsure != "") {
			t.Errorf("%+v: the warnings are %v, but the row says %q",
				tt.options, lint.Warnings(t.Context(), d), r.Rows[1].Unsure)
		}
	}
}

func TestUnknownOptions(t *testing.T) {
	for _, o := range []Options{
		{Occasion: "x"}, {Making: "x"}, {Order: "x"}, {Kind: "x"}, {Points: -1}, {Language: "?"},
	} {
		if _, err := read([]byte("question,answer\nSky?,blue"), o); err == nil || fsm.KindOf(err) != fsm.Invalid {
			t.Errorf("%+v: got %v, want Invalid", o, err)
		}
	}
}

func TestOptionsAreShuffled(t *testing.T) {
	r := mustReadWith(t, "question,option 1,option 2,option 3,correct\n"+
		"Sky?,blue,red,green,1\nBlood?,red,blue,green,1\nFlag?,red,blue,All of the above,3", Options{})

	if d := r.Document; !d.Shuffles(&d.Clues[0]) || !d.Shuffles(&d.Clues[1]) || d.Shuffles(&d.Clues[2]) {
		t.Errorf("only the last clue should keep its order:\n%s", d.YAML())
	}
}

func TestOptionsInVariedPositionsAreNotShuffled(t *testing.T) {
	r := mustReadWith(t, "question,option 1,option 2,option 3,correct\n"+
		"Sky?,blue,red,green,1\nBlood?,blue,red,green,2\nGrass?,blue,red,green,3", Options{})

	if r.Document.Shuffle {
		t.Errorf("got\n%s", r.Document.YAML())
	}
}

func TestImportWritesNoDefault(t *testing.T) {
	const quiz = "question,option 1,option 2,correct\nSky?,blue,red,1"
	for _, occasion := range []string{document.Party, document.Lesson, document.PhotoHunt, document.Walk} {
		r := mustReadWith(t, quiz, Options{Occasion: occasion, Points: 5})

		want := `{"id":"hunt","defaults":2,"title":"hunt","occasion":"` + occasion + `","clues":[`
		if got := string(r.Document.JSON()); !strings.HasPrefix(got, want) || strings.Contains(got, "attempts") {
			t.Errorf("got %s", got)
		}
	}
}

// TestImportDuringUpgrade checks that the result means the same to a node with either version of the defaults.
func TestImportDuringUpgrade(t *testing.T) {
	const quiz = "question,option 1,option 2,correct\nSky?,blue,red,1"
	d := mustReadWith(t, quiz, Options{Occasion: document.Walk, Order: build.FreeOrder, Young: true}).Document

	d.DropDefaultsVersion()

	for _, defaults := range []document.Defaults{document.FirstDefaults, document.LatestDefaults} {
		got, err := defaults.Parse(t.Context(), d.JSON())
		if err != nil {
			t.Fatal(err)
		}
		attempts, _ := got.Allowance(&got.Clues[0])
		if got.Defaults != 0 || got.Ordered || got.AskOnTypo || !got.Forgiving || !got.Shuffle || attempts != 1 {
			t.Errorf("with version %d: got %s", defaults, d.JSON())
		}
	}
}

func TestKindAndPointsForAll(t *testing.T) {
	const table = "question,option 1,option 2,correct,points\nCold and white?,fridge,oven,1,5"
	for kind, want := range map[string]string{
		"photo": "photo: Cold and white? [fridge/oven] = fridge 20p",
		"code":  "code: Cold and white? [fridge/oven] = fridge 20p",
		"text":  "Cold and white? = fridge 20p",
	} {
		r := mustReadWith(t, table, Options{Kind: kind, Points: 20})
		if got := rowsOf(r); got != want || len(r.Document.Clues[0].Answers) != 1 {
			t.Errorf("got %s, want %s, in\n%s", got, want, r.Document.YAML())
		}
	}
}

// TestRowsCanBeSentBack checks that the rows of a result are all that is needed to get its hunt again.
func TestRowsCanBeSentBack(t *testing.T) {
	for _, source := range []string{
		"question,answer,hint 1,hint 2,cost 1,cost 2,round,points\n" +
			"Sky?,blue|azure,,Look up,1,2,Air,0\nSea?,wet,,,,,Water,",
		"question,option 1,option 2,option 3,correct,kind\nOdd?,3,1,2,\"1,2\",checkbox\nSky?,red,blue,,2,",
		"question,option 1,option 2,option 3,correct\nFun?,Yes,Yes,No,\"1,2\"",
		"title,task,kind,answer,position\nGate,Scan it,code,ABC123,\nWell,Go there,,,\"47.2, 8.5\"\nEnd,Smile,photo,,",
		"task,answer\nHall,https://maps.app.goo.gl/x\nPark,\"https://www.google.com/maps/@47.2,8.4,10z\"",
	} {
		first := mustReadWith(t, source, Options{Making: build.Quiz})
		body, _ := json.Marshal(map[string]any{"rows": first.Rows})

		second := mustReadWith(t, string(body), Options{Making: build.Quiz})
		if !bytes.Equal(first.Document.JSON(), second.Document.JSON()) {
			t.Errorf("%s\nbecame\n%s", first.Document.YAML(), second.Document.YAML())
		}
	}
}

// TestRowsOfWrongType checks that the error names the field as the sender wrote it, and no Go type.
func TestRowsOfWrongType(t *testing.T) {
	tests := []struct{ rows, field string }{
		{`{}`, "rows"},
		{`["Sky?"]`, "rows.0"},
		{`[{"clue": 1}]`, "rows.0.clue"},
		{`[{"points": 1.5}]`, "rows.0.points"},
		{`[{"answers": "blue"}]`, "rows.0.answers"},
	}
	for _, tt := range tests {
		_, err := read([]byte(`{"rows": `+tt.rows+`}`), Options{})
		want := tt.field + " has a value of the wrong type; send rows in the form that an import returns"
		if fsm.KindOf(err) != fsm.Invalid || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%s: got %v, want Invalid: %s", tt.rows, err, want)
		}
	}
}

func TestCorrectedRows(t *testing.T) {
	r := mustReadWith(t, `{"title": "Party", "rows": [
		{"task": "2*3", "answers": ["six"]},
		{"task": " "},
		{"task": "Look up"},
		{"task": "Say piano", "answers": ["piano"]},
		{"task": "Say piano", "answers": ["piano"], "checked": true},
		{"task": "Cold", "answers": ["fridge"], "kind": "code"},
		{"task": "Sky", "kind": "text"}]}`, Options{Making: build.Riddles})

	want := "2*3 = six\ncode: Look up\nSay piano = piano !answer_shown\nSay piano = piano\n" +
		"code: Cold = fridge\nSky !no_answer"
	if got := rowsOf(r); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if d := r.Document; d.Title != "Party" || d.Clues[0].Prompt != `2\*3` || d.Clues[4].Solution != "fridge" ||
		d.Clues[4].Answers[0].Value != "" {
		t.Errorf("got\n%s", d.YAML())
	}

	if empty := mustReadWith(t, `{"rows": []}`, Options{Making: build.Walk}); !empty.Document.Ordered {
		t.Errorf("a hunt without rows lacks its settings:\n%s", empty.Document.YAML())
	}
}

func TestIDsRevealNoAnswer(t *testing.T) {
	id := func(rows string) fsm.ClueID { return mustRead(t, "question,answer\n"+rows).Rows[0].Clue }
	if id("Sky?,blue\nSea?,wet") != id("Sky?,red\nSea?,dry") {
		t.Error("an id depends on the answers, and so can confirm a guess")
	}
	if id("Sky?,blue\nSea?,wet") == id("Sky?,blue\nSun?,wet") {
		t.Error("an id depends on its task alone, and so can confirm a guess at the task")
	}
}

func TestRowKeepsOptionsThatAreNoChoice(t *testing.T) {
	columns := map[string]schema.Meaning{"B": schema.Answer, "C": schema.Option}
	r := mustReadWith(t, "question,answer,options\nWhich songs?,two carols,Bells|Snow",
		Options{Choices: schema.Choices{Columns: columns}})

	if got, want := rowsOf(r), "Which songs? /  / Bells / Snow = two carols !unclear"; got != want {
		t.Errorf("the row is %q, want %q", got, want)
	}
}

func TestTaskThatBeginsWithAYearIsNoList(t *testing.T) {
	r := mustReadWith(t, `{"rows": [{"task": "1984. Who wrote it?", "answers": ["Orwell"]}]}`, Options{})

	if got, want := r.Document.Clues[0].Prompt, `1984\. Who wrote it?`; got != want {
		t.Errorf("the prompt is %q, want %q", got, want)
	}
}

func TestDefaultPoints(t *testing.T) {
	r := mustReadWith(t, "Sky? (blue)\nSea? (20 marks) (wet)", Options{DefaultPoints: 1})

	if got, want := rowsOf(r), "Sky? = blue 1p\nSea? = wet 20p"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestChoiceWithoutKey(t *testing.T) {
	const choice = `"task": "Fish?", "kind": "choice", "options": ["Cod", "Cow"]`
	for row, want := range map[string]string{
		choice + `, "checked": true`:                        "choice: Fish? [Cod/Cow] !no_key",
		choice + `, "answers": ["Eel"]`:                     "choice: Fish? [Cod/Cow] !no_key",
		choice + `, "answers": ["Cod"], "review": "no_key"`: "choice: Fish? [Cod/Cow] = Cod",
	} {
		r := mustReadWith(t, `{"rows": [{`+row+`}]}`, Options{Making: build.Quiz})

		if got := rowsOf(r); got != want {
			t.Errorf("%s became %q, want %q", row, got, want)
		}
		clue := r.Document.Clues[0]
		if isChoice := len(clue.Choices) == 2; isChoice == (clue.Review == document.ReviewNoAnswer) {
			t.Errorf("%s should be a choice, or else wait for its answer:\n%s", row, r.Document.YAML())
		}
	}
}

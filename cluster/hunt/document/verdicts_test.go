package document_test

import (
	"fmt"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
)

// TestLessonIsATestUnlessASettingRevealsVerdicts checks each setting twice: it makes a lesson practice by default, and
// it is rejected together with after_end.
func TestLessonIsATestUnlessASettingRevealsVerdicts(t *testing.T) {
	const text = `"answers":["x"]`
	for _, tt := range []struct{ hunt, clue, path string }{
		{``, text, ""},
		{`"order":"fixed",`, `"answers":[{"kind":"open"}]`, ""},
		{``, `"answers":[{"kind":"staff"}]`, ""},
		{`"attempts":{"then":"stop"},`, text + `,"unlock":{"after":"5m"},"hints":[{"id":"h","text":"y"}]`, ""},

		{`"leaderboard":"shown",`, text, "leaderboard"},
		{`"solutions":"on_solve",`, text, "solutions"},
		{`"solutions":"on_finish",`, text, "solutions"},
		{`"offline":"all",`, text, "offline"},
		{`"prizes":[{"id":"p","title":"Pen","clue":"b","count":1}],`, text, "prizes"},
		{`"finish_clue":"b",`, text, "finish_clue"},
		{`"photos":{"feed":true},`, `"answers":[{"kind":"photo"}]`, "photos"},
		{`"rounds":[{"id":"r","unlock":"a"}],`, text + `,"round":"r"`, "rounds[0].unlock"},
		{``, text + `,"unlock":{"any":[{"score":1},{"after":"5m"}]}`, "clues[1].unlock"},
		{`"keys":{"start":1},`, text + `,"key_cost":1`, "clues[1].unlock"},
		{``, `"answers":["x","y"],"require":"all"`, "clues[1].require"},
		{``, `"answers":[{"kind":"code"}]`, "clues[1].answers"},
		{``, `"answers":[{"kind":"geo","lat":50,"lon":8}]`, "clues[1].answers"},
		{``, text + `,"attempts":{"limit":2}`, "clues[1].attempts"},
		{`"attempts":{"limit":"none"},`, text, "clues[0].attempts"},
		{`"order":"fixed","attempts":{"then":"stop"},`, text, "clues[0].attempts"},
		{`"order":"fixed",`, `"answers":[{"kind":"open","review":"after"}]`, "clues[1].answers"},
		{``, text + `,"first_solves":[1]`, "clues[1].points"},
		{`"order":"fixed",`, `"answers":[{"kind":"staff"}]`, "clues[1].answers"},
	} {
		source := func(verdicts string) []byte {
			const lesson = `{"id":"h","occasion":"lesson",%s%s"clues":[{"id":"a","points":1,%s},{"id":"b",%s}]}`
			return fmt.Appendf(nil, lesson, verdicts, tt.hunt, text, tt.clue)
		}

		doc, err := document.Parse(source(""))
		if err != nil {
			t.Errorf("%s: %v", source(""), err)
			continue
		}
		path := ""
		if p := doc.RevealsVerdicts(); p != nil {
			path = p.Path
		}
		if path != tt.path || doc.VerdictsAfterEnd != (tt.path == "") {
			t.Errorf("%s: a test: %v, because of %q; want %q", source(""), doc.VerdictsAfterEnd, path, tt.path)
		}

		_, err = document.Parse(source(`"verdicts":"after_end",`))
		advises := err != nil && strings.Contains(err.Error(), "or show the verdicts at once")
		if (tt.path == "" && err != nil) || (tt.path != "" && !advises) {
			t.Errorf("%s with after_end: %v", source(""), err)
		}
	}
}

func TestPracticeAndOlderLessonsAnswerAtOnce(t *testing.T) {
	const lesson = `{"id":"h","occasion":"lesson",%s,"clues":[{"id":"a","answers":["x"]}]}`
	const older = `"defaults":1,"leaderboard":"none","attempts":{"limit":1}`
	for _, setting := range []string{`"verdicts":"at_once"`, older} {
		doc, err := document.Parse(fmt.Appendf(nil, lesson, setting))
		if err != nil {
			t.Fatal(err)
		}
		doc.PinDefaults()
		stored, err := document.ParseStored(doc.JSON())
		if err != nil || doc.VerdictsAfterEnd || stored.VerdictsAfterEnd {
			t.Errorf("a lesson with %s is a test: %s, %v", setting, doc.JSON(), err)
		}
	}
}

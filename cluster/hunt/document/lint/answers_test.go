package lint

import (
	"fmt"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
)

func TestWarningOfAnotherNumber(t *testing.T) {
	for answer, want := range map[string]string{
		"Apollo 13":                              "",
		"{value: Apollo 13, typos: 1}":           "",
		"{value: Apollo 13, normalize: letters}": `also accepts "apollo"`,
		"Henry V":                                "",
		"{value: Henry V, typos: 1}":             "",
		"{value: Leo X, typos: 1}":               "",
	} {
		doc, err := document.ParseYAML([]byte("{id: h, clues: [{id: a, answers: [" + answer + "]}]}"))
		if err != nil {
			t.Fatal(err)
		}
		got := Warnings(t.Context(), doc)
		found := len(got) == 1 && strings.Contains(got[0].Detail.Text, want)
		if (want == "" && len(got) > 0) || (want != "" && !found) {
			t.Errorf("%s: got %v, want %q", answer, got, want)
		}
	}
}

func TestAnswersThatAreRejected(t *testing.T) {
	for answer, want := range map[string]string{
		"{value: a, part: first}":                        "require all",
		"{kind: geo, lat: 1, lon: 1, max_accuracy_m: 5}": "allow at least",
		"{kind: number, value: 100.000}":                 "write either 100000 or 100",
		"{kind: number, value: 2.500}":                   "write either 2500 or 2.5",
		"{kind: number, value: 3.142}":                   "",
		`"100.000"`:                                      "",
	} {
		source := "languages: [de], clues: [{id: a, answers: [" + answer + "]}]}"
		errs, _ := Check(t.Context(), mustParse(t, "{id: h, "+source))
		if (len(errs) > 0) != (want != "") || !strings.Contains(fmt.Sprint(errs), want) {
			t.Errorf("%s: got %v, want %q", answer, errs, want)
		}
		if errs, _ := Check(t.Context(), mustParse(t, "{id: h, defaults: 1, "+source)); len(errs) > 0 {
			t.Errorf("%s in an older hunt: got %v", answer, errs)
		}
	}
}

func TestOldCodes(t *testing.T) {
	const old = "7K3M-9QXD"
	current := answer.NewCheckedCode([answer.CodeBytes]byte{1, 2, 3})

	for _, tt := range []struct {
		offline, code string
		want          int
	}{
		{"sealed", old, 1},
		{"sealed", current, 0},
		{"all", old, 0},
	} {
		d := mustParse(t, "{id: h, offline: "+tt.offline+", stations: [{id: s, code: "+tt.code+"}]}")
		if got := OldCodes(d); len(got) != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}

func TestWarningOfASecondTeam(t *testing.T) {
	for solutions, want := range map[string]bool{"on_solve": true, "on_finish": true, "on_close": false} {
		d := mustParse(t, "{id: h, registration: open, show_answers: true, solutions: "+solutions+
			", attempts: {limit: 1, then: continue}, clues: [{id: q, answers: [Oslo]}]}")

		warnings := Warnings(t.Context(), d)
		if strings.Contains(fmt.Sprint(warnings), "second team") != want {
			t.Errorf("%s has the warnings %v", solutions, warnings)
		}
	}
}

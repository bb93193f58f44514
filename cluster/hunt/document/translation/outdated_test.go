package translation_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/lint"
	"cairn/cluster/hunt/document/translation"
)

// storeTranslated returns the stored form of a hunt in German and English that replaces before.
func storeTranslated(t *testing.T, before *document.Document, fields string) *document.Document {
	t.Helper()
	d, err := document.ParseYAML([]byte("{id: h, languages: [de, en], " + fields + "}"))
	if err != nil {
		t.Fatal(err)
	}
	return store(t, before, d)
}

func store(t *testing.T, before, d *document.Document) *document.Document {
	t.Helper()
	translation.MarkOutdated(d, before)
	return mustParse(t, string(d.JSON()))
}

func describeIssues(d *document.Document) string {
	var list []string
	for _, issue := range translation.Issues(d) {
		list = append(list, issue.Path+" "+issue.Language)
	}
	return strings.Join(list, ", ")
}

func TestOutdatedTranslations(t *testing.T) {
	const (
		oak    = "{de: Eiche, en: oak}"
		ash    = "{de: Esche, en: ash}"
		stale  = "{de: Weide, en: oak}"
		first  = "clues[0].answers[0].value en"
		second = "clues[0].answers[1].value en"
	)
	for name, tt := range map[string]struct {
		versions []string // the answers of each
		want     string
	}{
		"changed original":     {[]string{oak, stale}, first},
		"both changed":         {[]string{oak, "{de: Weide, en: willow}"}, ""},
		"changed translation":  {[]string{oak, "{de: Eiche, en: oak tree}"}, ""},
		"the same file again":  {[]string{oak, stale, stale}, first},
		"changed twice":        {[]string{oak, stale, "{de: Ulme, en: oak}"}, first},
		"translated later":     {[]string{oak, stale, "{de: Weide, en: willow}"}, ""},
		"reordered":            {[]string{oak + "," + ash, ash + "," + oak}, ""},
		"changed and moved":    {[]string{oak + "," + ash, ash + "," + stale}, second},
		"moved after the mark": {[]string{oak, stale, ash + "," + stale}, second},
		"an added synonym":     {[]string{oak, oak + ", {de: Stieleiche, en: oak}"}, ""},
		"a removed synonym":    {[]string{oak + ", {de: Stieleiche, en: oak}", oak}, ""},
	} {
		var d *document.Document
		for _, answers := range tt.versions {
			d = storeTranslated(t, d, "clues: [{id: a, answers: ["+answers+"]}]")
		}
		if got := describeIssues(d); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
		warned := strings.Contains(fmt.Sprint(lint.Warnings(t.Context(), d)), "has changed since")
		if warned != (tt.want != "") {
			t.Errorf("%s: the warnings are %v", name, lint.Warnings(t.Context(), d))
		}
	}
}

func TestOutdatedTranslationIsConfirmed(t *testing.T) {
	title := func(de string) string { return "title: {de: " + de + ", en: Yard}" }
	marked := storeTranslated(t, storeTranslated(t, nil, title("Hoff")), title("Hof"))
	checked := ", outdated_translations: [{id: '" + marked.Outdated[0].ID + "', checked: true}]"

	d := storeTranslated(t, marked, title("Hof")+checked)
	if d = storeTranslated(t, d, title("Hof")); len(d.Outdated) != 0 {
		t.Errorf("the confirmation has left %v", d.Outdated)
	}
	if d = storeTranslated(t, d, title("Garten")+checked); describeIssues(d) != "title en" {
		t.Error("a confirmation that remains in the file has hidden a later change")
	}
}

func TestOutdatedTranslationsInCSV(t *testing.T) {
	marked := storeTranslated(t, storeTranslated(t, nil, "title: {de: Hoff, en: Yard}"), "title: {de: Hof, en: Yard}")
	exported, _ := translation.Export(marked, ',')
	if !bytes.HasSuffix(exported, []byte("key,de,en,status\r\ntitle,Hof,Yard,outdated: en\r\n")) {
		t.Fatalf("the export is %q", exported)
	}

	for file, outdated := range map[string]bool{
		string(exported): true,
		"key,de,en,status\ntitle,Hof,Court,outdated: en": false,
		"key,de,en,status\ntitle,Hof,Yard,":              false,
		"key,de,en,status\ntitle,Hof,,":                  true,
		"key,de,en\ntitle,Hof,Yard":                      true,
		"key,de,en,status\ntitle,Hoff,Yard,":             true, // exported before the edit
		"key,de,en\ntitle,Hoff,Court":                    true, // a new translation of the old original
	} {
		result, err := translation.Import(t.Context(), marked, []byte(file))
		if err != nil {
			t.Fatal(err)
		}
		d := store(t, marked, mustParse(t, string(result.JSON)))
		if (describeIssues(d) == "title en") != outdated || (!outdated && result.Changed != 1) {
			t.Errorf("%q: %d changes, and the issues %q", file, result.Changed, describeIssues(d))
		}
	}
}

func TestUntranslatedAnswers(t *testing.T) {
	for clue, want := range map[string]string{
		"answers: [Eiche]":                                     "clues[0].answers[0].value en",
		"answers: [{en: oak}]":                                 "clues[0].answers[0].value de",
		"answers: [Stieleiche, {de: Eiche, en: oak}]":          "",
		"answers: [{de: Goethe, en: Goethe}], nudges: [Faust]": "",
		"answers: ['1984', 'flag{x}', {kind: code}]":           "",
		"answers: [{de: Eiche, en: oak}, Esche], require: all": "clues[0].answers[1].value en",
	} {
		d := storeTranslated(t, nil, "clues: [{id: a, "+clue+"}]")
		warned := strings.Contains(fmt.Sprint(lint.Warnings(t.Context(), d)), "must answer in another language")
		if got := describeIssues(d); got != want || warned != (want != "") {
			t.Errorf("%s: got %q and the warnings %v, want %q", clue, got, lint.Warnings(t.Context(), d), want)
		}
	}
}

package document

import (
	"fmt"
	"strings"
	"testing"
)

func TestShownAnswers(t *testing.T) {
	const choices = "choices: [{id: a, text: {en: Tin, de: Zinn}}, {id: b, text: Wax}, {id: c, text: Lead}], "
	for _, c := range []struct{ clue, english, german string }{
		{"solution: It has keys., answers: [piano]", "It has keys.", "It has keys."},
		{"answers: [{en: piano, de: Klavier}, keyboard]", "piano", "Klavier"},
		{"answers: [{kind: number, value: 12.5, tolerance: 1}]", "12.5", "12,5"},
		{choices + "answers: [{kind: choice, value: a}]", "Tin", "Zinn"},
		{choices + "answers: [{kind: choice, value: [c, a]}]", "Tin, Lead", "Zinn, Lead"},
		{"require: all, answers: [{value: red, part: p}, {value: ruby, part: p}, blue]", "red  \nblue", "red  \nblue"},
		{"answers: [{kind: regex, value: 'ow+l'}, owl]", "owl", "owl"},
		{`answers: ["1. *a* <b>"]`, `1\. \*a\* \<b>`, `1\. \*a\* \<b>`},
		{"answers: [{kind: code, value: ABCD1234}]", "", ""},
		{"answers: [{kind: regex, value: 'ow+l'}]", "", ""},
		{"secret: a-long-enough-secret, answers: [{kind: per_team, template: 'flag{%s}'}]", "", ""},
		{"answers: [{kind: geo, lat: 1, lon: 2}]", "", ""},
		{"answers: [{kind: continue}]", "", ""},
	} {
		d := parseValid(t, "{id: h, languages: [en, de], show_answers: true, clues: [{id: q, "+c.clue+"}]}")
		for language, want := range map[string]string{"en": c.english, "de": c.german} {
			in := d.In(language)
			if got := in.ClueContent(&in.Clues[0]).Solution; got != want {
				t.Errorf("%s: the solution in %s is %q, want %q", c.clue, language, got, want)
			}
		}
	}
}

func TestRepeatedChoicesAreBounded(t *testing.T) {
	// Part n selects the first n choices, whose texts are longer in the second language.
	long := strings.Repeat("*", 190)
	var choices, ids, parts []string
	for i := range 50 {
		ids = append(ids, fmt.Sprint("c", i))
		choices = append(choices, fmt.Sprintf("{id: c%d, text: {en: t%[1]d, de: '%[1]d%s'}}", i, long))
		parts = append(parts, "{kind: choice, value: ["+strings.Join(ids, ",")+"]}")
	}
	d := parseValid(t, "{id: h, languages: [en, de], show_answers: true, clues: [{id: q, require: all, "+
		"choices: ["+strings.Join(choices, ",")+"], answers: ["+strings.Join(parts, ",")+"]}]}")

	guess := d.In("de").ChoiceTexts("q", strings.Join(ids, ","))
	if len(guess) > maxChoiceTexts || !strings.HasSuffix(guess, "*, …") {
		t.Errorf("the texts of a guess have %d bytes", len(guess))
	}

	cached := 0
	for _, language := range d.Languages {
		in := d.In(language)
		cached += len(in.ClueContent(&in.Clues[0]).Solution)
	}
	if counted := d.DerivedMemory(); cached > counted || counted > 6*maxShownAnswers {
		t.Errorf("the solutions have %d bytes, and %d are counted", cached, counted)
	}
}

func TestAnswersAreHiddenByDefault(t *testing.T) {
	d := parseValid(t, "{id: h, clues: [{id: q, prompt: What has keys?, answers: [piano]}]}")
	if solution := d.ClueContent(&d.Clues[0]).Solution; solution != "" {
		t.Errorf("the solution is %q", solution)
	}
}

// Comparing each answer with each mark would let one organizer keep a node busy for minutes.
func TestSolutionReadsEachMarkOnce(t *testing.T) {
	const n = 200
	var answers, marks []string
	for i := range n {
		answers = append(answers, fmt.Sprint("word", i))
		marks = append(marks, fmt.Sprintf("{answer: word%d}", i))
	}
	d := parseValid(t, fmt.Sprintf("{id: h, show_answers: true, clues: [{id: q, answers: [%s, last], marks: [%s]}]}",
		strings.Join(answers, ", "), strings.Join(marks, ", ")))

	var solution string
	allocations := testing.AllocsPerRun(1, func() { solution = d.SolutionOf(&d.Clues[0]) })

	if solution != "last" || allocations > n*n/2 {
		t.Errorf("the solution is %q, after %v allocations", solution, allocations)
	}
}

package rehearsal

import (
	"fmt"
	"strings"
	"testing"

	"cairn/httpapi/rest"
)

// quiz returns a hunt with a question for each letter, which is the id of its right option.
func quiz(fields, options, rightOptions string) string {
	var clues []string
	for i, right := range rightOptions {
		clues = append(clues, fmt.Sprintf("{id: q%d, %s, answers: [{kind: choice, value: %c}]}", i, options, right))
	}
	return "id: h\n" + fields + "\nclues: [" + strings.Join(clues, ", ") + "]"
}

func TestTeamThatPressesOneOption(t *testing.T) {
	const (
		three    = "choices: [{id: a, text: Ant}, {id: b, text: Bee}, {id: c, text: Cat}]"
		two      = "choices: [{id: a, text: Ant}, {id: b, text: Bee}]"
		detailed = "choices: [{id: a, text: Ant}, {id: b, text: A bee that has lost its sting}, {id: c, text: Cat}]"
	)
	// Each question lists the option r at another position.
	byID := "id: h\nclues:"
	for i := range 6 {
		options := []string{"{id: r, text: Ant}", "{id: x, text: Bee}", "{id: y, text: Cat}"}
		options[0], options[i%3] = options[i%3], options[0]
		byID += fmt.Sprintf("\n- {id: q%d, choices: [%s], answers: [{kind: choice, value: r}]}", i,
			strings.Join(options, ", "))
	}

	for _, tt := range []struct{ name, hunt, path, text string }{
		{"always first", quiz("", three, "aaaaaaaaaa"), "shuffle", "presses option 1 solves 10 of 10"},
		{"mostly second", quiz("", three, "bbbbabbcbb"), "shuffle", "presses option 2 solves 8 of 10"},
		{"always last", quiz("", three, "cccc"), "shuffle", "presses the last option solves 4 of 4"},
		{"varied", quiz("", three, "abcaabcbac"), "", ""},
		{"luck explains it", quiz("", two, "aaaab"), "", ""},
		{"shuffled", quiz("shuffle: true", three, "aaaaaaaaaa"), "", ""},
		{"shuffled by the clues", quiz("", "shuffle: true, "+three, "aaaaaaaaaa"), "", ""},
		{
			"turned off by the clues",
			quiz("shuffle: true", "shuffle: false, "+three, "aaaa"), "clues[0].shuffle", "4 of 4",
		},
		{"longest", quiz("shuffle: true", detailed, "bbbbb"), "clues[0].choices", "longest option solves 5 of 5"},
		{"by id", byID, "shuffle", `the id "r" solves 6 of 6`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := rehearseFully(t, tt.hunt, nil)

			if tt.path == "" && len(got.Findings) == 0 {
				return
			}
			if summary(got) != "guessable_options "+tt.path || !strings.Contains(got.Findings[0].Text, tt.text) {
				t.Errorf("got %+v, want %q at %q", got.Findings, tt.text, tt.path)
			}
		})
	}
}

func TestTeamThatCopiesFromTheTask(t *testing.T) {
	passage := strings.Repeat("The house had many rooms. ", 15) + "A piano stood in the hall. What stood in the hall?"
	for _, tt := range []struct {
		prompt, answer string
		copied         string // empty if the task gives nothing away
	}{
		{"What has keys but no door?\nAnswer: Piano.", "piano", "Piano"},
		{"What has keys? (piano)", "piano", "piano"},
		{"What has keys? - **a piano**", "piano", "a piano"},
		{"Look at the grand piano in the hall. What has keys?", "grand piano", "grand piano"},
		{"Was hat Tasten? Lösung: Klavier", "Klavier", "Klavier"},
		{"![A piano](https://example.org/x.png) What is this?", "piano", "piano"},
		{"How many legs has a spider? Eight.", "8", "Eight"},
		{"Is it red or blue? The answer is blue.", "blue", "blue"},
		{"Which is a fruit?\na) oak\nb) plum\nA: plum", "plum", "plum"},
		{passage + "\n\nSolution: piano", "piano", "piano"},

		{"Is it red or blue?", "blue", ""},
		{"¿Es rojo o azul?", "azul", ""},
		{"True or false: bats lay eggs.", "false", ""},
		{"Find the odd one out: apple, hammer, pear.", "hammer", ""},
		{"Which is a fruit?\n- oak\n- plum", "plum", ""},
		{"Which is a fruit?\n* oak tree in a park\n* plum", "plum", ""},
		{"Which is a fruit? a) oak b) plum", "plum", ""},
		{"Which is a fruit?\noak\nplum\nfir", "plum", ""},
		{"Which is a fruit?\nA: plum\nB: oak\nC: fir", "plum", ""},
		{"Do bats fly? Answer: yes, no or maybe", "yes", ""},
		{"What is 4 divided by 2?", "2", ""},
		{"3. What is one plus two?", "3", ""},
		{"Which one comes first when you count?", "1", ""},
		{"[Listen](https://example.org/piano) and name the instrument.", "piano", ""},
		{"What does a pianist play?", "piano", ""},
		{passage, "piano", ""},
	} {
		const format = `{"id": "h", "matching": "forgiving", "clues": [{"id": "a", "prompt": %q, "answers": [%q]}]}`

		got := rehearseFully(t, fmt.Sprintf(format, tt.prompt, tt.answer), nil)

		if tt.copied == "" && len(got.Findings) == 0 {
			continue
		}
		if summary(got) != "answer_shown clues[0].prompt" ||
			!strings.Contains(got.Findings[0].Text, "copying “"+tt.copied+"”") {
			t.Errorf("%q: got %+v, want %q to be copied", tt.prompt, got.Findings, tt.copied)
		}
	}
}

func TestTeamThatCopiesFromOtherTexts(t *testing.T) {
	const (
		piano  = "answers: [piano]"
		choice = "choices: [{id: a, text: Oak}, {id: b, text: Plum}], answers: [{kind: choice, value: b}]"
	)
	for _, tt := range []struct{ name, hunt, path string }{
		{"the title", "clues: [{id: a, title: The piano, " + piano + "}]", "clues[0].title"},
		{"a title that is a number", "clues: [{id: a, title: '3', answers: ['3']}]", ""},
		{
			"a translation",
			"languages: [en, de]; clues: [{id: a, prompt: {en: Keys, de: 'Tasten? Klavier'}, " +
				"answers: [{value: {en: piano, de: Klavier}}]}]",
			"clues[0].prompt",
		},
		{"a hint", "clues: [{id: a, hints: [{id: h, text: 'Answer: piano'}], " + piano + "}]", ""},
		{"a strict matcher", "matching: strict; clues: [{id: a, prompt: 'Answer: pianos', " + piano + "}]", ""},
		{
			"a pattern",
			"clues: [{id: a, prompt: 'Keys? piano', answers: [{kind: regex, value: 'pian.'}]}]", "clues[0].prompt",
		},
		{"a pattern for any text", "clues: [{id: a, prompt: Your name, answers: [{kind: regex, value: '.+'}]}]", ""},
		{"the options of a choice", "clues: [{id: a, prompt: 'Oak? Plum?', " + choice + "}]", ""},
		{"the id of an option", "clues: [{id: a, prompt: 'Answer: b', " + choice + "}]", "clues[0].prompt"},
		{"the text of an option", "clues: [{id: a, prompt: 'Answer: plum', " + choice + "}]", "clues[0].prompt"},
		{"a key in the intro", "intro: 'Answers: 1. towel, 2. piano'; clues: [{id: a, " + piano + "}]", "intro"},
		{
			"an earlier task",
			"order: fixed; clues: [{id: a, prompt: 'Answer: piano', X}, {id: b, " + piano + "}]", "clues[0].prompt",
		},
		{"a later task", "order: fixed; clues: [{id: a, " + piano + "}, {id: b, prompt: 'Answer: piano', X}]", ""},
		{
			"a mention in another task",
			"clues: [{id: a, prompt: Who built the first piano, X}, {id: b, " + piano + "}]", "",
		},
		{"a reward", "order: fixed; clues: [{id: a, after: 'Answer: piano', X}, {id: b, " + piano + "}]", ""},
	} {
		want := ""
		if tt.path != "" {
			want = "answer_shown " + tt.path
		}

		if got := rehearse(t, expand("id: h; "+tt.hunt), nil); summary(got) != want {
			t.Errorf("%s: got %+v, want %q", tt.name, got.Findings, want)
		}
	}
}

func TestLongTextsLeaveTheOtherChecksComplete(t *testing.T) {
	prompt := fmt.Sprintf(`,"prompt":%q`, "Answers: "+strings.Repeat("one; two; ", 5000))
	doc := parse(t, generate("", 50, func(int) string { return prompt }))

	got, err := Run(t.Context(), doc, nil)

	if want := "play mishaps ranking unsolved_clue"; err != nil || !got.Incomplete || checked(got) != want {
		t.Errorf("got %+v, %v; want an incomplete result with the checks %s", got, err, want)
	}
}

func TestTeamThatCannotSolveOneClue(t *testing.T) {
	const (
		hint    = "hints: [{id: h, text: t}]"
		riddles = "clues: [{id: a, points: 10, X}, {id: b, points: 10, X}, {id: z, points: 10, X}]"
		walk    = "clues: [{id: a, points: 10, AT(00)}, {id: b, points: 10, AT(01)}, {id: z, points: 10, AT(00)}]"
		trail   = "clues: [{id: a, " + hint + ", X}, {id: b, CODE}, {id: z, CODE}]"
		newHunt = "order: fixed; skip: {after: 5m}; "
	)
	for _, tt := range []struct {
		name, hunt string
		finding    string // a part of its text, if there is one
		advice     string // a part of the check's text, if that has any
	}{
		{"riddles in a row", "order: fixed; " + riddles, "such as “a”", ""},
		{"a walk", "FINISH; order: fixed; " + walk, "such as “a”", ""},
		{"a chain", "clues: [{id: a, skip: {}, X}, {id: b, unlock: a, X}, {id: z, unlock: b, X}]", "such as “b”", ""},
		{"any order", riddles, "", ""},
		{
			"two clues at a time",
			"rounds: [{id: r, open: 2}]; " + strings.ReplaceAll(riddles, "points", "round: r, points"), "", "",
		},
		{"a timer", "clues: [{id: a, X}, {id: z, unlock: {any: [a, {after: 10m}]}, X}]", "", ""},
		{"a wrong answer leads on", "order: fixed; attempts: {limit: 1, then: continue}; " + riddles, "", ""},
		{"only the last clue", "order: fixed; clues: [{id: a, answers: [{kind: continue}]}, {id: z, X}]", "", ""},

		{"a new quiz", newHunt + riddles, "", ""},
		{
			"a new quiz against the clock",
			newHunt + "FINISH; ranking: [points, elapsed]; clock: {start: team}; " + riddles, "", "",
		},
		{"a new walk", newHunt + "FINISH; ranking: [points, elapsed]; clock: {start: team}; " + walk, "", ""},

		{"hints", "order: fixed; clues: [{id: a, " + hint + ", X}, {id: z, X}]", "", "hints of a clue such as “a”"},
		{"hiding places", "order: fixed; " + trail, "", "without a hint, such as “b”"},
		{"hiding places for visitors", "registration: visitors; order: fixed; " + trail, "such as “b”", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := rehearseFully(t, expand("id: h; "+tt.hunt), nil)

			asWanted := len(got.Findings) == 0
			if tt.finding != "" {
				asWanted = summary(got) == "no_way_on skip" && strings.Contains(got.Findings[0].Text, tt.finding)
			}
			if !asWanted {
				t.Errorf("got %+v, want %q", got.Findings, tt.finding)
			}
			check := got.Checked[len(got.Checked)-1]
			if (check == unsolvedCheck) != (tt.advice == "") || !strings.Contains(check.Text, tt.advice) {
				t.Errorf("the check is %+v, want the advice %q", check, tt.advice)
			}
		})
	}
}

func checked(r *rest.Rehearsal) string {
	var codes []string
	for _, c := range r.Checked {
		codes = append(codes, c.Code)
	}
	return strings.Join(codes, " ")
}

func TestResultListsOnlyWhatWasChecked(t *testing.T) {
	const choice = "choices: [{id: a, text: A}, {id: b, text: B}], answers: [{kind: choice, value: a}]"
	for _, tt := range []struct {
		hunt  string
		teams []expectedTeam
		want  string
	}{
		{"clues: []", nil, ""},
		{"clues: [{id: a, PHOTO}]", nil, "play mishaps ranking unsolved_clue"},
		{"clues: [{id: a, " + choice + "}]", nil, "play mishaps ranking same_option copying unsolved_clue"},
		{
			"offline: all; clues: [{id: a, CODE}]",
			make([]expectedTeam, crowd), "play mishaps offline ranking unsolved_clue crowding",
		},
		// No team gets to the end, so there is nothing to compare a mishap with.
		{
			"FINISH; clock: {limit: 1h}; clues: [{id: a, X}, {id: z, unlock: {after: 2h}, X}]",
			nil, "play ranking copying",
		},
	} {
		if got := checked(rehearse(t, expand("id: h; "+tt.hunt), tt.teams)); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.hunt, got, tt.want)
		}
	}
}

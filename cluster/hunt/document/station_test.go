package document

import (
	"fmt"
	"strings"
	"testing"

	"cairn/fsm/game/rules"
)

func TestProblemsOfPlacesPricesAndCourses(t *testing.T) {
	const post = "stations: [{id: s}]\n"
	answers := func(list string) string { return "clues: [{id: a, answers: [" + list + "]}]" }
	hints := func(list string) string { return "clues: [{id: a, answers: [x], hints: [" + list + "]}]" }
	for _, tt := range [][2]string{
		{"time_zone: Berlin", "time_zone: must be the name of a time zone"},
		{"time_zone: Local", "time_zone: must be the name of a time zone"},
		{"time_zone: ../../etc/passwd", "time_zone: must be the name of a time zone"},
		{"time_precision: 1us", "time_precision: must be at least 1ms"},
		{"time_precision: 25h", "time_precision: must be at most 24h"},
		{"place_requires: all", "place_requires: must be"},
		{"place_requires: finish", "finish_clue: is missing, but only teams that reach the finish get a place"},
		{"clock: {late_penalty: {max: 30m}}", "needs both the points and the time"},
		{"clock: {late_penalty: {points: 1, per: 1m, max: 0s}}", "clock.late_penalty.max: must be at least 1s"},
		{"attempts: {cost: -1}", "attempts.cost: is -1"},
		{"attempts: {penalty: -1m}", "attempts.penalty: must"},
		{"attempts: {penalty: 721h}", "attempts.penalty: is 721h"},
		{"attempts: {only_if_solved: maybe}", "attempts.only_if_solved: is a string"},
		{hints("{id: h, text: t, at: noon}"), "clues[0].hints[0].at: is not a time"},
		{hints("{id: h, text: t, requires: g}"), "clues[0].hints[0].requires: the clue has no hint"},
		{hints("{id: h, text: t, requires: h}"), "require each other"},
		{hints("{id: h, text: t, requires: g}, {id: g, text: t, requires: h}"), "require each other"},
		{"revoked_clues: [A B]", "revoked_clues[0]: is not the id of a clue"},
		{"revoked_clues: [a]\n" + answers("x"), "revoked_clues[0]: names a clue that the hunt still has"},
		{"divisions: [{title: Open}]", "divisions[0].id"},
		{"divisions: [{id: d}, {id: d}]", "divisions[1].id"},
		{"divisions: [{id: d, rounds: [r]}]", "divisions[0].rounds[0]"},
		{"divisions: [{id: d, limit: 0s}]", "divisions[0].limit: must be at least 1s"},
		{"divisions: [" + many(rules.MaxDivisions+1, "{id: d%d}") + "]", "divisions: has 101 elements"},
		{"stations: [" + many(rules.MaxClues+1, "{id: s%d}") + "]", "stations: has 2001 elements"},
		{"stations: [{id: s}, {id: s}]", "stations[1].id"},
		{"stations: [{id: s, lat: 47}]", "stations[0]"},
		{"stations: [{id: s, lat: 91, lon: 8}]", "stations[0].lat"},
		{"stations: [{id: s, code: 'https://example.org'}]", "not be a link"},
		{"stations: [{id: s, code: " + strings.Repeat("x", 65) + "}]", "stations[0].code: is longer than 64 bytes"},
		{"stations: [{id: s, code: OAK}, {id: t, code: 0ak}]", "stations[1].code: is the same code as station 1"},
		{"stations: [{id: s, code: OAK}]\n" + answers("{kind: code, value: oak}"), "is the same code as"},
		{answers("{kind: code, station: s}"), "clues[0].answers[0].station: there is no station"},
		{post + answers("{kind: code, station: s, value: x}"), "cannot be combined with a shared station"},
		{post + answers("{value: x, station: s}"), `unknown field "station"`},
		{post + answers("{kind: code, station: s}, {kind: code, station: s}"), "answers[1].station: is named twice"},
		{
			post + "clues: [{id: a, answers: [x], nudges: [{kind: code, station: s}]}]",
			"a nudge cannot name a station",
		},
		{post + "clues: [{id: a, location: {}, answers: [{kind: code, station: s}]}]", "needs coordinates"},
		{
			post + "clues: [" + many(rules.MaxTargets+1, "{id: c%d, answers: [{kind: code, station: s}]}") + "]",
			"stations[0]: is named by too many answers",
		},
	} {
		if _, err := ParseYAML([]byte("id: h\n" + tt[0])); !strings.Contains(fmt.Sprint(err), tt[1]) {
			t.Errorf("%.100s: got %v, want %q", tt[0], err, tt[1])
		}
	}
}

// courses returns a hunt with the most stations and divisions, in which each clue names several stations.
func courses(stationsPerClue int) []byte {
	var clues []string
	for i := range rules.MaxClues {
		var answers []string
		for j := range stationsPerClue {
			answers = append(answers, fmt.Sprintf(`{"kind":"code","station":"s%d"}`, (i+j)%rules.MaxClues))
		}
		clues = append(clues, fmt.Sprintf(`{"id":"c%d","round":"r%d","require":"all","answers":[%s]}`,
			i, i%MaxRounds, strings.Join(answers, ",")))
	}
	return fmt.Appendf(nil, `{"id":"h","stations":[%s],"divisions":[%s],"rounds":[%s],"clues":[%s]}`,
		many(rules.MaxClues, `{"id":"s%[1]d","code":"`+strings.Repeat("x", maxStationCode-4)+`%[1]d",`+
			`"lat":47.1%04[1]d,"lon":8.5}`),
		many(rules.MaxDivisions, `{"id":"d%d","rounds":[`+many(MaxRounds, `"r%d"`)+`]}`),
		many(MaxRounds, `{"id":"r%d"}`), strings.Join(clues, ","))
}

func TestLargestCoursesCompile(t *testing.T) {
	d, err := Parse(courses(2))
	if err != nil {
		t.Fatal(err)
	}
	if compiled, err := d.Rules(rules.Open); err != nil || compiled.Validate() != nil {
		t.Errorf("the rules are not valid: %v", err)
	}
}

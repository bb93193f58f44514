package lint

import (
	"testing"

	"cairn/cluster/hunt/document"
)

// TestMistakesRejectOnlyNewHunts has a hunt for each finding that rejects.
func TestMistakesRejectOnlyNewHunts(t *testing.T) {
	const (
		clue    = "clues: [{id: a, answers: [piano]}]"
		perTeam = `answers: [{kind: per_team, template: "f{%s}"}]`
		hour    = "starts_at: 2030-01-01T10:00:00Z, ends_at: 2030-01-01T11:00:00Z, "
	)
	withClue := func(fields string) string { return "clues: [{id: a, answers: [piano], " + fields + "}]" }

	for _, tt := range []struct{ path, fields string }{
		{"clock.late_penalty", hour + "clock: {limit: 1h, late_penalty: {points: 1, per: 1m}}, " + clue},
		{"clock.offline_times", "clock: {offline_times: claimed}, " + clue},
		{"clock.offline_times", "offline: all, finish_clue: a, " + withClue("points: 9, time_decay: {over: 9s}")},
		{"release_grace", "release_grace: 1h, " + clue},
		{"map.tiles", "map: {tiles: 'https://example.org/{z}/{x}/{y}?k={key}'}, " + clue},
		{"order", "order: fixed, rounds: [{id: r}], " + withClue("round: r")},
		{"clues[0].teaser", withClue("teaser: Music")},
		{"clues[0].attempts.then", withClue("attempts: {then: continue}")},
		{"clues[0].prompt", withClue(`prompt: "![tree](old oak.jpg)"`)},
		{"clues[0].prompt", withClue(`prompt: "[map](map.pdf)"`)},
		{"clues[0].answers[0].reply", `clues: [{id: a, answers: [{value: piano, reply: "![](a.jpg)"}]}]`},
		{"clues[0].location", withClue("location: {lat: 0, lon: 0}")},
		{"clues[0].secret", "clues: [{id: a, secret: short, " + perTeam + "}]"},
		{
			"clues[1].secret", "clues: [{id: a, secret: sixteen-characters, " + perTeam + "}, " +
				"{id: b, secret: sixteen-characters, " + perTeam + "}]",
		},
		{
			"clues[0].answers[0]",
			"clues: [{id: a, location: {lat: 1, lon: 2}, answers: [{kind: coordinates, lat: 1, lon: 2}]}]",
		},
		{
			"clues[0].answers[0]",
			"clues: [{id: a, location: {lat: 1, lon: 2, required_within_m: 20}, answers: [{kind: geo, lat: 1.01, lon: 2}]}]",
		},
		{"photos", "registration: visitors, photos: {album: true}, " + clue},
	} {
		errs, _ := Check(t.Context(), mustParse(t, "{id: h, "+tt.fields+"}"))
		if len(errs) != 1 || errs[0].Path != tt.path {
			t.Errorf("%s: got %v, want an error at %s", tt.fields, errs, tt.path)
		}

		errs, warnings := Check(t.Context(), mustParse(t, "{id: h, defaults: 1, "+tt.fields+"}"))
		if len(errs) > 0 || len(warnings) == 0 {
			t.Errorf("%s: an older hunt has the errors %v and the warnings %v", tt.fields, errs, warnings)
		}
	}
}

func TestVisitorsCanShareWithoutACode(t *testing.T) {
	d := mustParse(t, "{id: h, registration: visitors, registration_code: none, photos: {album: true}}")
	posted, err := document.Parse(d.JSON())
	if err != nil {
		t.Fatal(err)
	}
	if got := Warnings(t.Context(), posted); len(got) > 0 {
		t.Errorf("got %v", got)
	}
}

func TestSettingsThatUndoADefault(t *testing.T) {
	const (
		choice = "choices: [{id: a, text: Oslo}, {id: b, text: Bergen}], answers: [{kind: choice, value: a}]"
		parts  = "clues: [{id: a, require: all, answers: [red, white]}]"
	)
	for fields, want := range map[string]string{
		"attempts: {limit: 3}, clues: [{id: a, " + choice + "}]":          "clues[0].attempts",
		"attempts: {limit: 3, cost: 5}, clues: [{id: a, " + choice + "}]": "",
		"clues: [{id: a, attempts: {limit: 3}, " + choice + "}]":          "",
		"occasion: lesson, " + parts:                                      "clues[0].require",
		"occasion: lesson, verdicts: at_once, " + parts:                   "",
	} {
		got := ""
		for _, w := range Warnings(t.Context(), mustParse(t, "{id: h, "+fields+"}")) {
			got += w.Path
		}
		if got != want {
			t.Errorf("%s: got warnings at %q, want %q", fields, got, want)
		}
	}
}

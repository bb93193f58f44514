package handlers

import (
	"crypto/rand"
	"net/http"
	"slices"
	"testing"
	"time"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// wantClues compares the ids of the clues that a team has, and returns its list.
func (h *timedHunt) wantClues(team string, want ...string) (list rest.Clues) {
	h.t.Helper()
	h.get(&list, "/teams/"+team+"/clues", h.tokens[team])
	var got []string
	for _, c := range list.Clues {
		got = append(got, string(c.ID))
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("%s has the clues %q, want %q", team, got, want)
	}
	return list
}

// A round may have the id that the rules would otherwise give to the clues outside rounds.
func TestOrderWithoutARound(t *testing.T) {
	const hunt = `"order":"fixed","finish_clue":"cake","rounds":[{"id":"order"},{"id":"extra"}],
		"divisions":[{"id":"small","rounds":["order"]}],"clues":[
		{"id":"cake","answers":["x"]},{"id":"one","answers":["x"]},{"id":"two","answers":["x"]},
		{"id":"bonus","round":"order","answers":["x"]},{"id":"hard","round":"extra","answers":["x"]}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add(`red,"division":"small"`)
		if list := h.wantClues("red", "one", "bonus"); list.Clues[0].Round != "" || len(list.Rounds) != 1 {
			t.Errorf("the team sees a round that the hunt lacks: %+v", list)
		}
		h.wantText(h.must(t, nil, "GET", "/v1/hunts/h", h.tokens["red"], ""), `"ordered_clues":3`)
		h.solve("one", "red")
		h.wantClues("red", "one", "two", "bonus")
		h.solve("two", "red")
		h.wantClues("red", "one", "two", "cake", "bonus")

		cycle := `"order":"fixed","clues":[{"id":"a","unlock":"b","answers":["x"]},{"id":"b","answers":["x"]}]`
		h.wantText(h.try("PUT", "", testDocument(cycle)), "on the hunt's route, a clue needs those before it")
	})
}

func TestQuiz(t *testing.T) {
	quiz := func(first string) string {
		return `"order":"fixed","on_typo":"accept","solutions":"on_solve","ending":"Bye",
			"attempts":{"limit":1,"then":"continue"},"clues":[
			{"id":"legs","points":1,"solution":"Count.","answers":["` + first + `"]},
			{"id":"keys","points":1,"solution":"Play.","answers":["piano"]}]`
	}
	withTimedHunt(t, quiz("6"), func(t *testing.T, h *timedHunt) {
		h.add("red", "blue")
		if s := h.guess("red", "legs", "eight"); s.Verdict != "incorrect" || len(s.Unlocked) != 1 {
			t.Errorf("the wrong answer got %+v", s)
		}
		list := h.wantClues("red", "legs", "keys")
		if c := list.Clues[0]; !c.Spent || c.Solution == "" || list.Clues[1].Solution != "" || list.Ending != "" {
			t.Errorf("after a wrong answer, the team sees %+v", list)
		}
		h.guess("red", "keys", "a piano")
		if list := h.wantClues("red", "legs", "keys"); list.Ending != "Bye" {
			t.Errorf("the quiz has not ended: %+v", list)
		}
		h.wantText(h.organize("GET", "/teams/red", ""), `"complete":true`)
		h.guess("blue", "legs", "six")
		h.guess("blue", "keys", "the pinao")
		h.wantText(h.organize("GET", "/progress", ""), `"exhausted":true,"spent":true`, `"done":2`)

		// The answer was wrong. Correcting it moves one point, and takes no later question away.
		h.update(quiz("8"))
		h.organize("POST", "/rejudge", `{"revoke":true}`)
		h.wantText(h.organize("GET", "/teams/red", ""), `"score":2`)
		h.wantText(h.organize("GET", "/teams/blue", ""), `"score":1`)
		h.wantText(h.play("blue", "/submissions", `{"clue":"legs","answer":"8"}`), "attempts_exhausted")

		archive := h.organize("GET", "/export?results=true", "").body
		h.must(t, nil, "POST", "/v1/archives?id=copy&results=true", apitest.Organizer, archive)
		h.wantText(h.must(t, nil, "GET", "/v1/hunts/copy/teams/blue/clues", apitest.Organizer, ""), `"spent":true`)
	})
}

// choice returns the id that a team has for the choice with a text.
func (h *timedHunt) choice(team, clue, text string) string {
	h.t.Helper()
	var list rest.Clues
	h.get(&list, "/teams/"+team+"/clues", h.tokens[team])
	for _, c := range list.Clues {
		i := slices.IndexFunc(c.Choices, func(choice rest.Choice) bool { return choice.Text == text })
		if string(c.ID) == clue && i >= 0 {
			return c.Choices[i].ID
		}
	}
	h.t.Fatalf("%s has no choice %q at the clue %s", team, text, clue)
	return ""
}

func TestShuffledQuiz(t *testing.T) {
	quiz := func(right string) string {
		return `"shuffle":true,"show_answers":true,"attempts":{"limit":1},"clues":[{"id":"q","points":1,
			"prompt":"The capital of *Norway*?","answers":[{"kind":"choice","value":"` + right + `"}],
			"choices":[{"id":"a","text":"Bergen"},{"id":"b","text":"Oslo"},{"id":"c","text":"Alta"}]}]`
	}
	withTimedHunt(t, quiz("a"), func(t *testing.T, h *timedHunt) {
		h.add("red")
		h.wantText(h.play("red", "/submissions", `{"clue":"q","answer":"a"}`), "the clue has no choice")
		h.guess("red", "q", h.choice("red", "q", "Oslo"))
		lists := []string{"/wrong_answers", "/submissions", "/teams/red/submissions", "/teams/red/timeline"}
		for _, list := range lists {
			h.wantText(h.organize("GET", list, ""), `"answer_text":"Oslo"`)
		}

		// The corrected file has no aliases either. The team keeps its order, and its guess now counts.
		before := h.wantClues("red", "q").Clues[0]
		h.update(quiz("b"))
		h.wantText(h.organize("POST", "/rejudge", `{}`), `"after":"solved"`, `"answer_text":"Oslo"`)
		after := h.wantClues("red", "q").Clues[0]
		if !slices.Equal(before.Choices, after.Choices) || after.Title != "The capital of Norway?" {
			t.Errorf("the clue was %+v, and is %+v", before, after)
		}

		for _, step := range [][2]string{{"closed", "Oslo"}, {"open", ""}} {
			h.setState(step[0])
			if got := h.wantClues("red", "q").Clues[0].Solution; got != step[1] {
				t.Errorf("while the hunt is %s, the solution is %q", step[0], got)
			}
		}
	})
}

func TestTaskDoesNotNameAClueForThoseWithoutIt(t *testing.T) {
	const hunt = `"keys":{"start":1},"stations":[{"id":"oak","code":"OLD-OAK-TREE"}],"clues":[
		{"id":"free","prompt":"Who hoots?","answers":["x"]},
		{"id":"away","prompt":"Who barks?","arrive":{"station":"oak"},"answers":["x"]},
		{"id":"sale","prompt":"Who moos?","key_cost":1,"answers":["x"]}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add("red", "blue")
		list := h.wantClues("red", "free", "away")
		if list.Clues[1].Title != "Clue 2" || list.Offers[0].Title != "Clue 3" {
			t.Errorf("the team sees %+v", list)
		}

		// The other team, which has yet to arrive, can look at the big screen.
		h.play("blue", "/submissions", `{"answer":"OLD-OAK-TREE"}`)
		h.solve("away", "blue")
		h.solve("free", "blue")
		h.at("5s")
		h.wantText(h.organize("GET", "/screen", ""), `"clue_title":"Who hoots?"`, `"clue_title":"Clue 2"`)
	})
}

func TestTrialsFollowTheHuntsMatching(t *testing.T) {
	s := newServer(t)
	for settings, want := range map[string]string{
		`"matching":"forgiving","languages":["de"]`: "correct",
		`"matching":"forgiving"`:                    "incorrect",
		`"matching":"strict","languages":["de"]`:    "incorrect",
	} {
		var trial rest.Trial
		s.must(t, &trial, "POST", "/v1/hunts:try", apitest.Organizer, `{"clue":"a","answer":"die acht",`+
			`"document":{"id":"h",`+settings+`,"clues":[{"id":"a","answers":["8"]}]}}`)
		if trial.Verdict != want {
			t.Errorf("%s: got %+v, want %s", settings, trial, want)
		}
	}
}

func TestTyposCostNothing(t *testing.T) {
	h := newTestHunt(t, `"matching":"forgiving","attempts":{"limit":1,"cost":1,"cooldown":{"after":1}},
		"clues":[{"id":"a","points":5,"answers":["Iceland"]}]`, "red")

	for _, typo := range []string{"Ireland", "Icelnad", "Ireland"} {
		if got := h.guess("red", "a", typo); got.Verdict != "nudge" || !got.Typo || got.Attempts != 0 {
			t.Errorf("%s got %+v", typo, got)
		}
	}
	if got := h.guess("red", "a", "Iceland"); got.Verdict != "correct" || got.Score != 5 {
		t.Errorf("the corrected answer got %+v", got)
	}
}

func TestFirstTypoIsNudged(t *testing.T) {
	h := newTestHunt(t, `"matching":"forgiving","misses":"charged","clues":[{"id":"a","points":5,"answers":["Iceland"]}]`,
		"red")

	first := h.guess("red", "a", "Ireland")
	if first.Verdict != "nudge" || !first.Typo || first.Reply != "Almost: check the spelling" || first.Attempts != 0 {
		t.Errorf("the first typo got %+v", first)
	}
	if second := h.guess("red", "a", "Icelnad"); second.Verdict != "incorrect" || second.Typo {
		t.Errorf("the second typo got %+v", second)
	}

	// The organizer can still accept a typo.
	if changes := h.rejudge(`{"clue":"a","accept":"Icelnad"}`).Changes; len(changes) != 1 {
		t.Errorf("accepting the second typo changed %+v", changes)
	}
}

func TestNearMissIsNoFreeAttempt(t *testing.T) {
	const quiz = `"matching":"forgiving","on_typo":"ask","attempts":{"cooldown":{"after":5}},"clues":[
		{"id":"free","answers":["Australia"],"attempts":{"cooldown":"none"}},
		{"id":"limit","answers":["Australia"],"attempts":{"cooldown":"none","limit":1}},
		{"id":"cost","answers":["Australia"],"attempts":{"cooldown":"none","cost":1}},
		{"id":"penalty","answers":["Australia"],"attempts":{"cooldown":"none","penalty":"1m"}},
		{"id":"cooldown","answers":["Australia"]}]`
	h := newTestHunt(t, quiz, "red", "blue")

	if got := h.guess("red", "free", "surely Australia"); got.Verdict != "nudge" || !got.ExtraWords || got.Typo {
		t.Errorf("the first near miss got %+v", got)
	}
	if got := h.guess("red", "free", "perhaps Australia"); got.Verdict != "incorrect" {
		t.Errorf("the second near miss got %+v", got)
	}

	for _, clue := range []string{"limit", "cost", "penalty", "cooldown"} {
		for team, guess := range map[string]string{"red": "Austria", "blue": "surely Australia"} {
			if got := h.guess(team, clue, guess); got.Verdict != "incorrect" || got.Attempts != 1 || got.Reply != "" {
				t.Errorf("%q with a %s got %+v", guess, clue, got)
			}
		}
	}
}

func TestJoined(t *testing.T) {
	withTimedHunt(t, `"registration":"open","clues":[{"id":"a","answers":["x"]}]`, func(t *testing.T, h *timedHunt) {
		h.add("phone", "paper", "absent")
		h.solve("a", "paper")
		var own rest.TeamCreated
		h.must(t, &own, "POST", "/v1/hunts/h/teams", "", `{"name":"Own"}`, "Idempotency-Key", rand.Text())
		if own.Team.JoinedAt == nil {
			t.Errorf("a team that has registered itself is %+v", own.Team)
		}

		var team rest.Team
		h.get(&team, "/teams/phone", apitest.Organizer)
		join := func(at, fields string) rest.Team {
			var joined rest.Joined
			h.at(at).post(&joined, "/join", "", `{"code":"`+team.JoinCode+`"`+fields+`}`)
			return joined.Team
		}
		if got := join("1m", `,"dry_run":true`); got.JoinedAt != nil {
			t.Errorf("a look at the code has joined: %+v", got)
		}
		first := join("2m", "").JoinedAt
		h.organize("POST", "/teams/phone/reset", "")
		if again := join("3m", "").JoinedAt; first == nil || again == nil || *again != *first {
			t.Errorf("the team joined at %v, and then at %v", first, again)
		}

		var report rest.Progress
		h.get(&report, "/progress", apitest.Organizer)
		if report.Totals.Playing != 4 || report.Absent != (rest.ProgressTotals{Teams: 1, Playing: 1}) {
			t.Errorf("of %+v, %+v are absent", report.Totals, report.Absent)
		}
	})
}

func TestTestTeamsAreCountedApart(t *testing.T) {
	withTimedHunt(t, `"clues":[{"id":"a","answers":["x"]}]`, func(t *testing.T, h *timedHunt) {
		h.organize("POST", "/state", `{"state":"draft"}`)
		h.add("red", `trial,"kind":"test"`, `unused,"kind":"test"`)
		h.solve("a", "trial")

		var report rest.Progress
		h.get(&report, "/progress", apitest.Organizer)
		if report.Test != (rest.ProgressTotals{Teams: 2, Playing: 2}) || report.Absent.Teams != 1 || report.Done != 0 {
			t.Errorf("%+v are test teams, %+v are absent, and %d are done", report.Test, report.Absent, report.Done)
		}
		for _, row := range report.Progress {
			if hasClues := len(row.Clues) > 0; hasClues != (row.Kind == "test") {
				t.Errorf("in a draft, %s has the clues %+v", row.Team, row.Clues)
			}
		}
	})
}

func TestOnlyProvedPlacesAreShown(t *testing.T) {
	const hunt = `"clues":[{"id":"hall","location":{"lat":47,"lon":8},"answers":["x"]},
		{"id":"well","answers":[{"kind":"geo","lat":47.1,"lon":8}]}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add("red")
		checkIn := func() *rest.CheckIn {
			var report rest.Progress
			h.get(&report, "/progress", apitest.Organizer)
			return report.Progress[0].CheckIn
		}
		h.solve("hall", "red")
		if got := checkIn(); got != nil {
			t.Errorf("a typed answer shows %+v", got)
		}
		h.play("red", "/submissions", `{"clue":"well","position":{"lat":47.2,"lon":8,"accuracy_m":5}}`)
		if got := checkIn(); got == nil || !got.Missed {
			t.Errorf("a missed check-in shows %+v", got)
		}
		h.play("red", "/submissions", `{"clue":"well","position":{"lat":47.1,"lon":8,"accuracy_m":5}}`)
		if got := checkIn(); got == nil || got.Missed {
			t.Errorf("a check-in shows %+v", got)
		}
	})
}

func TestSharedDeadline(t *testing.T) {
	const hunt = `"state":"draft","clock":{"start":"hunt","limit":"1h"},"clues":[{"id":"a","answers":["x"]}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		left := func(at string) time.Duration {
			time.Sleep(time.Minute) // the cached result expires
			var screen rest.Screen
			h.at(at).get(&screen, "/screen", apitest.Organizer)
			if screen.Deadline == 0 {
				return 0
			}
			return screen.Deadline.Std().Sub(timeAt(at).Std()).Round(time.Second)
		}
		h.add("red", "blue", "green", "gray", `tester,"kind":"test"`)
		h.at("0s").setState("open")
		if got := left("10m"); got != 50*time.Minute {
			t.Errorf("%v are left after the start", got)
		}

		h.setState("paused")
		h.at("15m").setState("open")
		if got := left("20m"); got != 45*time.Minute {
			t.Errorf("%v are left after a pause", got)
		}

		h.organize("PATCH", "/teams/red", `{"time_limit":"2h"}`)
		if got := left("30m"); got != 0 {
			t.Errorf("%v are left, although one team has more time", got)
		}
	})
}

func TestResetOfAllPlay(t *testing.T) {
	const hunt = `"order":"fixed","clues":[{"id":"a","points":1,"answers":["x"]},{"id":"b","answers":["x"]}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add("red", "blue")
		h.solve("a", "red", "blue")
		h.organize("POST", "/freeze", `{}`)
		if a := h.try("POST", "/reset", `{}`); a.status != http.StatusConflict {
			t.Errorf("the reset of an open hunt got %d %s", a.status, a.body)
		}

		h.at("1m").setState("draft")
		h.wantText(h.organize("POST", "/reset", `{}`, "Idempotency-Key", "k"), `{"teams":2,"done":true}`)
		if opened := h.at("2m").setState("open"); opened.Frozen {
			t.Error("the freeze of the trial remains")
		}
		h.wantClues("red", "a")
		h.wantText(h.organize("GET", "/teams/blue", ""), `"score":0`)

		// A retry that arrives after the real start discards nothing.
		h.solve("a", "red")
		h.wantText(h.try("POST", "/reset", `{}`, "Idempotency-Key", "k"), "only in a draft")
		h.wantClues("red", "a", "b")
	})
}

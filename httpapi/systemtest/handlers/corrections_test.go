package handlers

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// These tests check that what staff have corrected shows in the lists that they and the teams read afterwards.

func TestReasonOfADisqualification(t *testing.T) {
	withTimedHunt(t, `"clues":[{"id":"a","answers":["x"]}]`, func(t *testing.T, h *timedHunt) {
		const shown = `"reason":"Max took a taxi","points":0,"score":0,"status":"disqualified"`
		h.add("red")

		h.organize("PATCH", "/teams/red", `{"status":"disqualified","meta":{"car":7},"reason":"Max took a taxi"}`)

		h.wantText(h.get(nil, "/teams/red/timeline", h.tokens["red"]), shown)
		archive := h.get(nil, "/export?results=true", apitest.Organizer).body
		h.must(t, nil, "POST", "/v1/archives?results=true&id=copy", apitest.Organizer, archive)
		h.wantText(h.must(t, nil, "GET", "/v1/hunts/copy/teams/red/timeline", apitest.Organizer, ""), shown)

		// The reason may name a player, so it is erased with the nicknames.
		h.organize("POST", "/erase", `{"photos":true,"positions":true,"questions":true}`)
		h.wantText(h.try("GET", "/teams/red/timeline", ""), shown)
		h.organize("POST", "/erase", `{"nicknames":true}`)
		timeline := h.try("GET", "/teams/red/timeline", "")
		h.wantText(timeline, `"status":"disqualified"`)
		if strings.Contains(timeline.body, "Max") {
			t.Errorf("after the erasure, the timeline is %s", timeline.body)
		}
	})
}

// wantGuesses compares the guesses of all teams, newest first.
func (h *timedHunt) wantGuesses(want ...string) {
	h.t.Helper()
	var list rest.HuntSubmissions
	h.get(&list, "/submissions", apitest.Organizer)

	var got []string
	for _, s := range list.Submissions {
		text := fmt.Sprint(s.Team, " ", s.Answer, " ", s.Verdict)
		if s.Accepted {
			text += " accepted"
		}
		if s.Revoked {
			text += " revoked"
		}
		got = append(got, text)
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("the guesses are %q, want %q", got, want)
	}
}

func TestGuessesSayThatTheirVerdictHasChanged(t *testing.T) {
	clues := func(key string) string { return `"clues":[{"id":"a","points":10,"answers":["` + key + `"]}]` }
	withTimedHunt(t, clues("1887"), func(_ *testing.T, h *timedHunt) {
		h.add("owls", "foxes", "cats")
		h.at("1m").guess("owls", "a", "1889")
		h.at("2m").guess("foxes", "a", "1887")
		h.at("3m").guess("cats", "a", "1900")
		h.wantGuesses("cats 1900 incorrect", "foxes 1887 correct", "owls 1889 incorrect")

		h.update(clues("1889"))
		h.organize("POST", "/rejudge", `{"revoke":true}`)
		h.wantGuesses("cats 1900 incorrect", "foxes 1887 correct revoked", "owls 1889 incorrect accepted")
		h.wantText(h.try("GET", "/progress", ""), `"attempts":1,"excused":1`)

		// A second correction restores the verdicts that the teams received.
		h.update(clues("1887"))
		h.organize("POST", "/rejudge", `{"revoke":true}`)
		h.wantGuesses("cats 1900 incorrect", "foxes 1887 correct", "owls 1889 incorrect")

		h.adjust("foxes", `"kind":"unsolve","clue":"a"`)
		h.wantGuesses("cats 1900 incorrect", "foxes 1887 correct revoked", "owls 1889 incorrect")
		h.organize("DELETE", "/teams/foxes/adjustments/1", "")
		h.adjust("foxes", `"kind":"solve","clue":"a","at":"@90s"`)
		h.wantGuesses("cats 1900 incorrect", "foxes 1887 correct", "owls 1889 incorrect")
	})
}

func TestScanThatARejudgeAccepts(t *testing.T) {
	clues := func(code string) string {
		return `"clues":[{"id":"a","points":10,"answers":[{"kind":"code","value":"` + code + `"}]}]`
	}
	withTimedHunt(t, clues("GATE-CODE"), func(_ *testing.T, h *timedHunt) {
		h.add("owls")
		h.at("1m").play("owls", "/submissions", `{"answer":"POND-CODE"}`)

		h.update(clues("POND-CODE"))
		h.organize("POST", "/rejudge", `{}`)

		h.wantGuesses("owls POND-CODE incorrect accepted")
	})
}

func TestSolveBeforeTheTeamWasAddedAsks(t *testing.T) {
	withTimedHunt(t, `"clues":[{"id":"a","points":10,"answers":["x"]}]`, func(t *testing.T, h *timedHunt) {
		solveAt := func(at string) response {
			return h.try("POST", "/teams/foxes/adjustments", `{"kind":"solve","clue":"a","reason":"r","at":"`+at+`"}`)
		}
		h.at("13h").add("foxes")
		h.at("14h")

		// The organizer has entered 03:00 in place of 15:00.
		mistyped := solveAt("@90m")

		if !mistyped.needsConfirmation() {
			t.Errorf("the response is %d %s", mistyped.status, mistyped.body)
		}
		h.wantText(mistyped, "the time @90m is before the team was added at @13h")
		h.wantPlaces()
		h.wantText(solveAt("@13h30m"), `"score":10`)
	})
}

func TestPupilsWithEqualMarksShareARank(t *testing.T) {
	const lesson = `"occasion":"lesson","clues":[{"id":"a","points":1,"answers":["x"]}]`
	for name, c := range map[string]struct {
		settings string
		ranks    []int
	}{
		"a new lesson":      {lesson, []int{1, 1}},
		"an older lesson":   {`"defaults":1,` + lesson, []int{1, 2}},
		"a written ranking": {`"ranking":["points","last_score"],` + lesson, []int{1, 2}},
	} {
		t.Run(name, func(t *testing.T) {
			withTimedHunt(t, c.settings, func(t *testing.T, h *timedHunt) {
				h.add("ada", "ben")
				h.at("1m").guess("ada", "a", "x")
				h.at("9m").guess("ben", "a", "x")

				var board rest.Leaderboard
				h.get(&board, "/leaderboard?consistency=strong", apitest.Organizer)

				if got := []int{board.Leaderboard[0].Rank, board.Leaderboard[1].Rank}; !slices.Equal(got, c.ranks) {
					t.Errorf("the ranks are %d, want %d", got, c.ranks)
				}
			})
		})
	}
}

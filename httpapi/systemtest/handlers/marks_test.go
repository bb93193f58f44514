package handlers

import (
	"fmt"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func (h *timedHunt) mark(clue, answer string, right bool) {
	h.t.Helper()
	h.organize("POST", "/rejudge", fmt.Sprintf(`{"clue":%q,"mark":{"answer":%q,"right":%t}}`, clue, answer, right))
}

// wantAnswers compares the answers of the first clue, as "answer credited/teams", and the number of differing ones.
func (h *timedHunt) wantAnswers(want string, differing int) {
	h.t.Helper()
	var report rest.Report
	h.get(&report, "/report?consistency=strong", apitest.Organizer)

	var got []string
	for _, a := range report.Clues[0].Answers {
		got = append(got, fmt.Sprintf("%s %d/%d", a.Answer, a.Credited, a.Teams))
	}
	if strings.Join(got, ", ") != want || report.Differing != differing {
		h.t.Errorf("got %q with %d differing, want %q with %d", got, report.Differing, want, differing)
	}
}

func TestMarkingByAnswer(t *testing.T) {
	const lesson = `"matching":"forgiving","attempts":{"limit":1,"then":"continue"},
		"clues":[{"id":"a","points":1,"answers":["où"]}]`
	withTimedHunt(t, lesson, func(t *testing.T, h *timedHunt) {
		h.add("ada", "ben", "cem", "dan", "eve", "fay", "gus")
		h.organize("POST", "/freeze", "")
		sent := map[string]string{"ada": "où", "ben": "ou", "cem": "Ou.", "dan": "where", "eve": "wheres"}
		for team, answer := range sent {
			h.guess(team, "a", answer)
		}
		h.wantAnswers("ou 2/2, où 1/1, where 0/1, wheres 0/1", 1)

		// A mark changes no other spelling, and applies to later guesses.
		h.mark("a", "ou", false)
		h.mark("a", "where", true)
		h.guess("fay", "a", "OU")
		h.guess("gus", "a", "Where")
		h.wantAnswers("ou 0/3, where 2/2, où 1/1, wheres 0/1", 1)

		// Neither a rejection nor an undone acceptance gives an attempt.
		h.mark("a", "where", false)
		for _, team := range []string{"ben", "dan", "gus"} {
			h.at("1m")
			h.wantText(h.play(team, "/submissions", `{"clue":"a","answer":"où"}`), "attempts_exhausted")
		}

		h.mark("a", "ou", true)
		h.wantAnswers("ou 3/3, where 0/2, où 1/1, wheres 0/1", 1)
		if document := h.organize("GET", "", "").body; strings.Contains(document, `"marks"`) {
			t.Errorf("undone marks have left something: %s", document)
		}
	})
}

func TestMarkingAfterACorrectedKey(t *testing.T) {
	clues := func(key string) string {
		return `"on_typo":"accept","clues":[{"id":"a","points":1,"answers":["` + key + `"]}]`
	}
	withTimedHunt(t, clues("Sydney"), func(t *testing.T, h *timedHunt) {
		h.add("ada", "ben", "cem")
		h.guess("ada", "a", "Canberra")
		h.guess("ben", "a", "Sydney")
		h.guess("cem", "a", "Sidney")

		// The report shows what counts, and not what a rejudge would make of it.
		h.update(clues("Canberra"))
		h.wantAnswers("Canberra 0/1, Sidney 1/1, Sydney 1/1", 2)
		h.mark("a", "Sydney", false)
		h.wantAnswers("Canberra 0/1, Sidney 1/1, Sydney 0/1", 1)
		h.mark("a", "Canberra", true)
		h.wantAnswers("Canberra 1/1, Sidney 1/1, Sydney 0/1", 1)
	})
}

func TestACorrectedKeyPrevailsOverAnEarlierMark(t *testing.T) {
	clues := func(key string) string {
		return `"matching":"forgiving","clues":[{"id":"a","points":1,"answers":["` + key + `"],
			"marks":[{"answer":"cat"},{"answer":"kitten","right":true}]}]`
	}
	withTimedHunt(t, clues("cats"), func(t *testing.T, h *timedHunt) {
		h.add("ada", "ben")
		h.update(clues("Cat"))
		h.guess("ada", "a", "cat")
		h.guess("ben", "a", "kitten")
		h.wantReport("ada 100%: first 1", "ben 100%: first 1")

		// A file that brings the mark back cannot be told from one whose author means it.
		h.wantText(h.try("PUT", "?confirm=true", testDocument(clues("Cat"))), "is marked wrong")
	})
}

func TestMarkingNumbersAndParts(t *testing.T) {
	const clues = `"clues":[{"id":"flag","points":1,"require":"all","answers":["red","white"]},
		{"id":"pi","points":1,"answers":[{"kind":"number","value":"3.14","tolerance":"0.1"}]}]`
	withTimedHunt(t, clues, func(t *testing.T, h *timedHunt) {
		h.add("ada", "ben")
		h.guess("ada", "flag", "white")
		h.guess("ada", "flag", "crimson")
		h.guess("ada", "pi", "3")
		h.guess("ben", "pi", "3.1")

		h.wantText(h.try("POST", "/rejudge", `{"clue":"flag","mark":{"answer":"crimson","right":true}}`), "say which")
		h.organize("POST", "/rejudge", `{"clue":"flag","mark":{"answer":"crimson","right":true,"instead_of":"red"}}`)
		h.mark("pi", "3", true)
		h.mark("pi", "3.1", false)
		h.wantReport("ada 100%: first 1, first 1", "ben 0%: unanswered 0, wrong 0")

		h.mark("flag", "white", false)
		h.wantAnswers("crimson 1/1, white 0/1", 2)
	})
}

func TestMarkedSolution(t *testing.T) {
	const clues = `"show_answers":true,"clues":[{"id":"a","points":1,"answers":["Sydney"]}]`
	withTimedHunt(t, clues, func(t *testing.T, h *timedHunt) {
		h.add("ada")
		h.guess("ada", "a", "Perth")
		h.setState("closed")
		wantSolution := func(text string) {
			t.Helper()
			if got := h.wantClues("ada", "a").Clues[0].Solution; got != text {
				t.Errorf("the solution is %q, want %q", got, text)
			}
		}

		h.mark("a", "Canberra", true)
		wantSolution("Sydney")
		h.organize("POST", "/rejudge", `{"clue":"a","mark":{"answer":"ACT","right":true,"solution":true}}`)
		wantSolution("ACT")

		h.mark("a", "ACT", false)
		h.mark("a", "Sydney", false)
		wantSolution("Canberra")
	})
}

// A misspelled "right" must not be read as false, which would take solves away.
func TestMarkWithAnUnknownField(t *testing.T) {
	withTimedHunt(t, `"clues":[{"id":"a","points":1,"answers":["Sydney"]}]`, func(_ *testing.T, h *timedHunt) {
		response := h.try("POST", "/rejudge", `{"clue":"a","mark":{"answer":"Sydney","correct":true}}`)
		h.wantText(response, "mark.correct")
	})
}

func TestMarkingCapitalLetters(t *testing.T) {
	clues := func(key, marks string) string {
		return `"occasion":"lesson","clues":[{"id":"a","points":1,"answers":["` + key + `"]` + marks + `}]`
	}
	withTimedHunt(t, clues("CO", ""), func(_ *testing.T, h *timedHunt) {
		h.add("ada", "ben", "cem", "dan", "eve")
		for team, answer := range map[string]string{"ada": "CO", "ben": "Co", "cem": "co", "dan": "CO."} {
			h.guess(team, "a", answer)
		}
		h.wantAnswers("CO 2/2, Co 1/1, co 1/1", 2)
		h.wantText(h.try("GET", "/report", ""), `"answer":"Co","teams":1,"credited":1,"differs":true,"match_case":true`)

		// The mark leaves the other capital letters alone, and applies to later guesses.
		h.organize("POST", "/rejudge", `{"clue":"a","mark":{"answer":"Co","right":false,"match_case":true}}`)
		h.guess("eve", "a", "Co.")
		h.wantAnswers("CO 2/2, Co 0/2, co 1/1", 1)

		// It does not outlast a key that is corrected to it.
		h.update(clues("Co", `,"marks":[{"answer":"Co","match_case":true}]`))
		h.organize("POST", "/rejudge", `{"clue":"a"}`)
		h.wantAnswers("CO 2/2, Co 2/2, co 1/1", 2)
	})
}

func TestOrdinaryCapitalLettersNeedNoLook(t *testing.T) {
	const clues = `"show_answers":true,"clues":[{"id":"a","points":1,"answers":["Sydney","harbor","où"]}]`
	withTimedHunt(t, clues, func(_ *testing.T, h *timedHunt) {
		sent := []string{"Sydney", "sydney", "harbor", "Harbor", "canberra", "Canberra", "CANBERRA", "Où"}
		for i, answer := range sent {
			h.add(fmt.Sprint("pupil", i))
			h.guess(fmt.Sprint("pupil", i), "a", answer)
		}

		h.wantAnswers("Canberra 0/3, harbor 2/2, Où 1/1, Sydney 1/1, sydney 1/1", 0)
	})
}

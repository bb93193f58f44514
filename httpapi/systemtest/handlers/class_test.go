package handlers

import (
	"fmt"
	"testing"
	"time"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const quizLesson = `"occasion":"lesson","leaderboard":"none","public":true,"show_answers":true,"clues":[
	{"id":"planet","title":"Planet","prompt":"Which is largest?","answers":["Jupiter"]}]`

func TestBoardOfLesson(t *testing.T) {
	withTimedHunt(t, quizLesson, func(t *testing.T, h *timedHunt) {
		display := h.newToken(t, "/v1/hunts/h/displays", apitest.Organizer, `{"name":"Board"}`).Secret
		want := func(token, want string) {
			t.Helper()
			time.Sleep(2 * time.Second) // a read is reused
			var screen rest.Screen
			if h.get(&screen, "/screen", token); fmt.Sprint(screen.Class) != want {
				t.Errorf("the board has %v, want %s", screen.Class, want)
			}
		}

		h.add("ada", "ben", "cem", "dan", "eve", "fay", `teacher,"kind":"test"`)
		h.organize("POST", "/teams", `{"id":"away","name":"Away"}`)
		h.at("1m").guess("ada", "planet", "Jupiter")
		for _, pupil := range []string{"ben", "cem", "dan", "teacher"} {
			h.guess(pupil, "planet", "Saturn")
		}
		h.guess("eve", "planet", "Something rude")
		h.guess("fay", "planet", "Ben's head")

		want(display, "&{6 6 [ada ben cem dan eve fay] []}")
		h.setState("closed")
		want(display, "&{6 0 [] [{Which is largest? Jupiter 1 0 5 0 0 [{Saturn 3 false}]}]}")
		want(apitest.Organizer,
			"&{6 0 [] [{Which is largest? Jupiter 1 0 5 0 0 [{Saturn 3 false} {Something rude 1 true}]}]}")
		want(h.tokens["ada"], "<nil>")
		want("", "<nil>")
	})
}

func TestPupilHasFinishedWhileAnAnswerWaits(t *testing.T) {
	const essay = `"occasion":"lesson","leaderboard":"none","clues":[{"id":"why","answers":[{"kind":"open"}]}]`
	withTimedHunt(t, essay, func(t *testing.T, h *timedHunt) {
		h.add("ada", "ben")
		h.at("1m").guess("ada", "why", "Because")

		var screen rest.Screen
		if h.get(&screen, "/screen", apitest.Organizer); screen.Class.Finished != 1 {
			t.Errorf("the board has %v, want one who has finished", screen.Class)
		}
	})
}

func TestGradesOfLesson(t *testing.T) {
	withTimedHunt(t, quizLesson, func(t *testing.T, h *timedHunt) {
		h.add("ada")
		h.at("1m").guess("ada", "planet", "Jupiter")

		h.wantText(h.organize("GET", "/results?format=report&labels=en", ""),
			"Pupil,Percentage,Total points,Possible points,Remark,Planet,Planet (Outcome)\r\n",
			"ada,100,0,0,,0,Right at first\r\n")
		h.wantText(h.organize("GET", "/results?format=report", ""), "name,percent,score,possible,status,division,team,")
	})
}

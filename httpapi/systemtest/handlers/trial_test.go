package handlers

import (
	"testing"

	"cairn/httpapi/rest"
)

// A test team plays before the start, and an ordinary team then makes the same moves.
func TestTrialHasTheScoreOfAnOrdinaryTeam(t *testing.T) {
	const hunt = `"starts_at":"@0s","clues":[
		{"id":"a","points":100,"first_solves":[20],"answers":["x"],"attempts":{"cost":3},
			"hints":[{"id":"before","text":"t","cost":7},{"id":"after","text":"t","cost":11}]},
		{"id":"b","points":50,"answers":["x"],"skip":{"cost":5},"hints":[{"id":"after","text":"t","cost":13}]}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add(`trial,"kind":"test"`, "red")
		play := func(team string) (shown rest.Team) {
			for _, move := range [][2]string{
				{"/submissions", `{"clue":"a","answer":"wrong"}`},
				{"/hints", `{"clue":"a","hint":"before"}`},
				{"/submissions", `{"clue":"a","answer":"x"}`},
				{"/hints", `{"clue":"a","hint":"after"}`},
				{"/skips", `{"clue":"b"}`},
				{"/hints", `{"clue":"b","hint":"after"}`},
			} {
				h.post(nil, "/teams/"+team+move[0], h.tokens[team], move[1])
			}
			h.get(&shown, "/teams/"+team+"?consistency=strong", h.tokens[team])
			return shown
		}

		trial := play("trial")
		h.wantText(h.get(nil, "/teams/trial/clues", h.tokens["trial"]), `"bonus":20`)
		h.at("1m")
		red := play("red")

		const want = 100 + 20 - 3 - 7 - 5
		if red.Score != want || red.Trial != nil {
			t.Errorf("the ordinary team has %d points and the trial %+v, want %d and none", red.Score, red.Trial, want)
		}
		if trial.Score != 0 || trial.Trial == nil || trial.Trial.Score != want || trial.Trial.Solves != 1 {
			t.Errorf("the test team has %d points and the trial %+v, want 0 and %d", trial.Score, trial.Trial, want)
		}
	})
}

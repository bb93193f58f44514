package handlers

import (
	"fmt"
	"testing"

	"cairn/httpapi/internal/apitest"
)

// scoresAndTimes describes the leaderboard, in its order.
func (h *timedHunt) scoresAndTimes() string {
	var board struct{ Leaderboard []map[string]any }
	h.get(&board, "/leaderboard?consistency=strong", apitest.Organizer)
	var rows []any
	for _, r := range board.Leaderboard {
		rows = append(rows, []any{r["team"], r["score"], r["elapsed"]})
	}
	return fmt.Sprint(rows)
}

func (h *timedHunt) wantScoresAndTimes(want string) {
	h.t.Helper()
	if got := h.scoresAndTimes(); got != want {
		h.t.Errorf("the results are %s, want %s", got, want)
	}
}

const (
	raceWithoutClock = `"finish_clue":"home",
		"clues":[{"id":"home","points":10,"answers":["x"]},{"id":"a","points":10,"answers":["x"]}]`
	solveHome = `"clue":"home","answer":"x"`
)

func TestReopeningKeepsTheStartOfPlay(t *testing.T) {
	withTimedHunt(t, `"ranking":["elapsed"],"clock":{"start":"hunt"},`+raceWithoutClock, func(_ *testing.T, h *timedHunt) {
		reopen := func(at string) {
			h.organize("POST", "/state", `{"state":"draft"}`)
			h.at(at).organize("POST", "/state", `{"state":"open"}`)
		}
		h.add("red", "blue", "tester")
		h.organize("PATCH", "/teams/tester", `{"kind":"test"}`)

		// A test team's play keeps nothing.
		h.at("1m").playAndKeep("tester", "/submissions", solveHome)
		reopen("10m")
		h.at("11m").playAndKeep("red", "/submissions", solveHome)
		h.wantScoresAndTimes("[[red 10 1m0s]]")

		// Red's play keeps the start for blue too.
		reopen("20m")
		h.at("21m").playAndKeep("blue", "/submissions", solveHome)
		h.wantScoresAndTimes("[[red 10 1m0s] [blue 10 11m0s]]")

		h.organize("POST", "/teams/red/reset", "")
		h.organize("POST", "/teams/blue/reset", "")
		reopen("30m")
		h.at("32m").playAndKeep("blue", "/submissions", solveHome)
		h.wantScoresAndTimes("[[blue 10 2m0s]]")
	})
}

func TestEditOfAPlayedDraftKeepsOpenClues(t *testing.T) {
	const clues = `"clues":[{"id":"a","answers":["x"]},{"id":"c","answers":["x"]},
		{"id":"b","points":100,"time_decay":{"over":"100m"},"answers":["x"],"unlock":%q}]`
	withTimedHunt(t, fmt.Sprintf(clues, "a"), func(_ *testing.T, h *timedHunt) {
		h.add("red")
		h.at("10m").solve("a", "red")

		h.at("11m").setState("draft")
		h.update(fmt.Sprintf(clues, "c"))
		h.setState("open")

		h.at("30m").solve("b", "red")
		h.wantScoresAndTimes("[[red 80 <nil>]]")
	})
}

func TestReceiptKeepsAFinishWithoutAClock(t *testing.T) {
	withTimedHunt(t, `"starts_at":"@0m","ranking":["finish"],`+raceWithoutClock, func(_ *testing.T, h *timedHunt) {
		h.add("red", "blue")
		h.at("0m").organize("POST", "/state", `{"state":"draft"}`)
		ofDraft := h.extract(t, "h")
		h.organize("POST", "/state", `{"state":"open"}`)
		ofOpenHunt := h.extract(t, "h")
		red := h.at("1m").playAndKeep("red", "/submissions", solveHome)
		blue := h.at("2m").playAndKeep("blue", "/submissions", solveHome)
		further := h.at("3m").playAndKeep("red", "/submissions", `"clue":"a","answer":"x"`)

		for _, extract := range []string{ofOpenHunt, ofDraft} {
			h.at("30m").deleteAndRestore(extract)
			h.organize("POST", "/state", `{"state":"open"}`)
			h.resend("blue", blue)
			h.resend("red", red)
			h.resend("red", further)
			h.wantScoresAndTimes("[[red 20 1m0s] [blue 10 2m0s]]")
		}
	})
}

const raceWithKeys = `"clock":{"start":"team"},"ends_at":"@1h","keys":{"start":3},"finish_clue":"home","clues":[
	{"id":"a","points":5,"answers":["x"]},
	{"id":"gate","key_cost":1,"answers":["x"],"skip":{"cost":4}},
	{"id":"home","points":100,"time_decay":{"over":"100m"},"unlock":"gate","answers":["x"],
	 "hints":[{"id":"h","text":"Up.","cost":2}]}]`

func TestReceiptsOfMoves(t *testing.T) {
	for _, tt := range []struct {
		restoredAt string
		repeated   bool // a teammate makes the moves again before the phone with the receipts is back
	}{{"30m", false}, {"30m", true}, {"3h", false}} {
		withTimedHunt(t, raceWithKeys, func(t *testing.T, h *timedHunt) {
			h.add("red")
			extract := h.at("0m").extract(t, "h")
			moves := []lostAction{
				h.at("1m").playAndKeep("red", "/start", `"player":"Ada"`),
				h.at("2m").playAndKeep("red", "/purchases", `"clue":"gate"`),
				h.at("3m").playAndKeep("red", "/skips", `"clue":"gate"`),
				h.at("4m").playAndKeep("red", "/hints", `"clue":"home","hint":"h"`),
			}
			solve := h.at("5m").playAndKeep("red", "/submissions", `"clue":"a","answer":"x"`)
			finish := h.at("13m").playAndKeep("red", "/submissions", solveHome)
			h.wantScoresAndTimes("[[red 89 12m0s]]")

			h.at(tt.restoredAt).deleteAndRestore(extract)
			h.tokens["red"] = apitest.Organizer
			for _, move := range moves {
				if tt.repeated {
					h.playAndKeep("red", move.path, move.fields)
				}
			}

			// The solve is on another phone, which returns after the finish.
			for _, action := range append(moves, finish, solve) {
				h.resend("red", action)
			}
			h.wantScoresAndTimes("[[red 89 12m0s]]")
			h.wantText(h.try("GET", "/teams/red", ""), `"keys":2`)
		})
	}
}

func TestMovesNeedTheirOwnReceipts(t *testing.T) {
	withTimedHunt(t, raceWithKeys, func(t *testing.T, h *timedHunt) {
		h.add("red", "blue")
		extract := h.at("0m").extract(t, "h")
		start := h.at("1m").playAndKeep("red", "/start", `"player":"Ada"`)
		purchase := h.playAndKeep("red", "/purchases", `"clue":"gate"`)
		h.at("3h").deleteAndRestore(extract)

		h.wantText(h.resend("blue", start), "hunt_over")
		h.wantText(h.resend("red", start), `"starts_at":"@1m"`)
		purchase.receipt = start.receipt
		h.wantText(h.resend("red", purchase), "hunt_over")
	})
}

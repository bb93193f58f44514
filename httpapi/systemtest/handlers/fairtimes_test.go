package handlers

import (
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
)

// penalizedClues has a time penalty for a hint, a wrong answer and a skip.
const penalizedClues = `"starts_at":"@0m","clues":[
	{"id":"a","points":10,"answers":["x"],"hints":[{"id":"h","text":"t","penalty":"10m"}]},
	{"id":"b","points":10,"answers":["x"],"attempts":{"penalty":"20m"},"skip":{"penalty":"5m"}}]`

func TestPenaltiesCountInEveryTime(t *testing.T) {
	for _, key := range []string{"last_score", "last_solve", "release_time", "solve_time", "finish", "elapsed"} {
		t.Run(key, func(t *testing.T) {
			// Only a ranking by the finish needs a finish clue, with which every row also has an elapsed time.
			hunt := penalizedClues + `,"ranking":["points","` + key + `"]`
			if key == "finish" || key == "elapsed" {
				hunt += `,"finish_clue":"a"`
			}
			withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
				h.add("clean", "helper", "hinted", "skipped", "wrong")
				h.at("1m").play("hinted", "/hints", takeHint)
				h.play("skipped", "/skips", `{"clue":"b"}`)
				h.solve("a", "hinted", "skipped", "wrong")
				h.at("2m").solve("a", "clean")
				h.at("3m").solve("a", "helper")

				h.guess("wrong", "b", "no") // after the team's last solve
				h.wantText(h.try("POST", "/teams/helper/adjustments", `{"reason":"r","kind":"time","value":"-10m"}`),
					`"undone":false`)

				h.wantPlaces("1 helper 10 -7m0s", "2 clean 10 2m0s", "3 skipped 10 6m0s", "4 hinted 10 11m0s",
					"5 wrong 10 21m0s")
				h.wantText(h.try("GET", "/leaderboard", ""), `"penalty":"-10m0s"`, `"penalty":"20m0s"`)
				h.wantText(h.try("GET", "/leaderboard?format=csv", ""), ",penalty", "-0:07:00", "-0:10:00")
			})
		})
	}
}

func TestCreditGivesNoTimeToATeamWithoutASolve(t *testing.T) {
	withTimedHunt(t, penalizedClues, func(_ *testing.T, h *timedHunt) {
		h.add("idle", "solver")
		h.at("30m").solve("a", "solver")
		h.adjust("idle", `"kind":"points","value":10`)
		h.adjust("idle", `"kind":"time","value":"-1h"`)
		h.wantPlaces("1 solver 10 30m0s", "2 idle 10")
	})
}

func TestFreezeHidesAPenalty(t *testing.T) {
	withTimedHunt(t, penalizedClues+`,"freeze_at":"@10m"`, func(_ *testing.T, h *timedHunt) {
		h.add("first", "second")
		h.at("1m").solve("a", "first")
		h.at("2m").solve("a", "second")
		h.at("11m").guess("first", "b", "no")

		h.wantRows(h.tokens["second"], "", "1 first 10 1m0s", "2 second 10 2m0s")
		h.wantRows(apitest.Organizer, "", "1 second 10 2m0s", "2 first 10 21m0s")
	})
}

func TestIgnoredTimeAdjustmentAsks(t *testing.T) {
	for _, hunt := range []string{
		penalizedClues + `,"defaults":1`,
		penalizedClues + `,"ranking":["points"]`,
	} {
		withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
			h.add("helper")
			h.at("30m").solve("a", "helper")

			a := h.try("POST", "/teams/helper/adjustments", `{"reason":"r","kind":"time","value":"-10m"}`)
			h.wantQuestion(a)
			h.wantText(a, "ignores added time")
			h.wantText(h.adjust("helper", `"kind":"time","value":"-10m"`), `"id":"1"`)
		})
	}
}

const oneTimedClue = `"clues":[{"id":"a","points":10,"answers":["x"]}]`

func TestNoClockRunsBeforeItIsStarted(t *testing.T) {
	for name, hunt := range map[string]string{
		"limit":    `"clock":{"limit":"1h"}`,
		"division": `"divisions":[{"id":"kids","limit":"1h"}]`,
		"elapsed":  `"ranking":["points","elapsed"],"finish_clue":"a"`,
	} {
		t.Run(name, func(t *testing.T) {
			withTimedHunt(t, oneTimedClue+","+hunt, func(_ *testing.T, h *timedHunt) {
				h.add(`early,"division":"kids"`, `given,"division":"kids","starts_at":"@12h"`)
				h.at("12h").add(`late,"division":"kids"`)

				h.wantText(h.play("early", "/submissions", `{"clue":"a","answer":"x"}`), `"reason":"start_clock"`)
				h.start("early", "late")
				h.at("12h10m").solve("a", "early")
				h.at("12h20m").solve("a", "late")
				h.at("12h30m").solve("a", "given")

				h.wantPlaces("1 early 10 10m0s", "2 late 10 20m0s", "3 given 10 30m0s")
			})
		})
	}
}

func TestRegisteringLateGainsNothingWithoutAClock(t *testing.T) {
	const hunt = `"clues":[{"id":"a","points":100,"answers":["x"],"time_decay":{"over":"100m"}}]`
	withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
		h.add("early")
		h.at("0m").add("late")
		h.at("10m").solve("a", "early", "late")
		h.wantPlaces("1 early 30 1h10m0s", "1 late 30 1h10m0s")
	})
}

func TestLimitThatIsAddedDuringPlay(t *testing.T) {
	const clues = `"clues":[{"id":"a","points":10,"answers":["x"]},{"id":"b","points":10,"answers":["x"]}]`
	withTimedHunt(t, clues, func(_ *testing.T, h *timedHunt) {
		h.add("red")
		h.at("0m").solve("a", "red")

		first := h.update(clues + `,"clock":{"limit":"2h"}`)
		if again := h.update(clues + `,"clock":{"limit":"2h"}`); string(again.Document) != string(first.Document) {
			t.Errorf("the same edit has changed %s to %s", first.Document, again.Document)
		}

		h.at("10m").solve("b", "red")
		h.wantText(h.try("GET", "/teams/red", ""), `"deadline":"@1h"`)
	})

	// Before any play, the teams get the default.
	withTimedHunt(t, clues, func(_ *testing.T, h *timedHunt) {
		h.add("red")
		h.at("12h").update(clues + `,"clock":{"limit":"2h"}`)
		h.start("red")
		h.wantText(h.try("GET", "/teams/red", ""), `"deadline":"@14h"`)
	})
}

func TestTimeBeforeTheHuntAsks(t *testing.T) {
	withTimedHunt(t, oneTimedClue, func(_ *testing.T, h *timedHunt) {
		h.add("red", `own,"starts_at":"@5m"`)
		h.at("0m").add("late")
		h.at("1h")

		for _, r := range [][3]string{
			{"POST", "/teams/red/adjustments", `{"reason":"r","kind":"solve","clue":"a","at":"@-7h"}`},
			{"POST", "/teams/red/adjustments", `{"reason":"r","kind":"unlock","clue":"a","at":"@-7h"}`},
			{"POST", "/teams/late/adjustments", `{"reason":"r","kind":"solve","clue":"a","at":"@-10m"}`},
			{"PATCH", "/teams/red", `{"starts_at":"@-7h"}`},
			{"POST", "/teams", `{"name":"New","starts_at":"@-7h"}`},
			{"POST", "/teams:shift", `{"by":"-12h"}`},
			{"POST", "/pauses", `{"from":"@-7h","until":"@-6h"}`},
		} {
			a := h.try(r[0], r[1], r[2])
			h.wantQuestion(a)
			h.wantText(a, "check the date, the hour and the time zone")
		}
		h.wantText(h.try("POST", "/teams:batch", `{"name":"Listed","starts_at":"@-7h"}`,
			"Content-Type", "application/x-ndjson"), "is before the start of the hunt")
		h.wantPlaces()

		// A time during the hunt needs no confirmation, and an earlier time counts once it is confirmed.
		h.wantText(h.try("POST", "/teams/late/adjustments", `{"reason":"r","kind":"solve","clue":"a","at":"@10m"}`),
			`"score":10`)
		h.adjust("red", `"kind":"solve","clue":"a","at":"@-7h"`)
		h.wantPlaces("1 red 10", "2 late 10 1h10m0s")
	})
}

func TestTimeBeforeAScheduledHunt(t *testing.T) {
	const grant = `{"reason":"r","kind":"solve","clue":"a","at":"@-30m"}`

	// The race was run on paper, and is entered afterwards.
	withTimedHunt(t, oneTimedClue+`,"starts_at":"@-5h"`, func(_ *testing.T, h *timedHunt) {
		h.wantText(h.try("POST", "/teams", `{"id":"red","name":"Red","starts_at":"@-4h"}`), `"token"`)
		h.wantText(h.try("POST", "/teams/red/adjustments", strings.Replace(grant, "30m", "3h", 1)), `"score":10`)
		h.wantQuestion(h.try("POST", "/teams", `{"name":"Early","starts_at":"@-6h"}`))
	})

	// The hunt was still a draft after its scheduled start.
	withTimedHunt(t, oneTimedClue+`,"starts_at":"@-50m","state":"draft"`, func(_ *testing.T, h *timedHunt) {
		h.add("red")
		h.at("0m").setState("open")
		h.wantQuestion(h.try("POST", "/teams/red/adjustments", grant))
	})
}

func TestOwnLimitWithoutAStartAsks(t *testing.T) {
	withTimedHunt(t, oneTimedClue, func(_ *testing.T, h *timedHunt) {
		h.add("red")
		h.wantQuestion(h.try("POST", "/teams", `{"name":"New","time_limit":"1h"}`))
		h.wantQuestion(h.try("PATCH", "/teams/red", `{"time_limit":"1h"}`))
		h.wantText(h.try("PATCH", "/teams/red", `{"time_limit":"1h","starts_at":"@0m"}`), `"deadline":"@1h"`)
	})
}

const closeHunt = `{"state":"closed"}`

func TestClosingAsksDuringAGracePeriod(t *testing.T) {
	const clues = `"starts_at":"@0m","clues":[{"id":"home","answers":["x"]},{"id":"a","points":10,"answers":["x"]`
	for deadline, hunt := range map[string]string{
		"end":    clues + `}],"clock":{"grace":"30m"},"ends_at":"@1h"`,
		"limit":  clues + `}],"clock":{"grace":"30m","limit":"1h"}`,
		"clue":   clues + `,"closes_at":"@1h"}],"clock":{"grace":"30m"}`,
		"finish": clues + `}],"clock":{"grace":"30m"},"finish_clue":"home"`,
	} {
		t.Run(deadline, func(t *testing.T) {
			withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
				h.add("red")
				if h.at("1h"); deadline == "finish" {
					h.solve("home", "red")
				}

				a := h.at("1h1s").try("POST", "/state", closeHunt)
				h.wantQuestion(a)
				h.wantText(a, "(teams: 1)")

				h.at("1h10m")
				h.wantText(h.play("red", "/submissions", `{"clue":"a","answer":"x","claimed_at":"@50m"}`), `"score":10`)
				h.wantText(h.at("1h30m").try("POST", "/state", closeHunt), `"state":"closed"`)
			})
		})
	}
}

func TestClosingAsksWhileAPhoneIsAway(t *testing.T) {
	const hunt = oneTimedClue + `,"offline":"all","ends_at":"@1h"`
	report := func(h *timedHunt) { h.wantText(h.play("red", "/reports", `{"phone":"p"}`), `"at"`) }

	withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
		h.add("red")
		report(h.at("10m"))
		h.wantQuestion(h.at("20m").try("POST", "/state", closeHunt))
		h.wantQuestion(h.at("1h1m").try("POST", "/state", closeHunt))

		report(h)
		h.wantText(h.try("POST", "/state", closeHunt), `"state":"closed"`)
	})

	withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
		h.add("red")
		h.wantText(h.at("1h1m").try("POST", "/state?confirm=true", closeHunt), `"state":"closed"`)
		h.wantText(h.try("POST", "/state", closeHunt), `"state":"closed"`)
	})
}

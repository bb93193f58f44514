package handlers

import (
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
)

const takeHint = `{"clue":"a","hint":"h"}`

func TestFreeHintIsChargedIfPlayGoesOn(t *testing.T) {
	const hunt = `"ranking":["points"],"ends_at":"@3h",
		"clues":[{"id":"a","points":100,"answers":["x"],"closes_at":"@4h","hints":[{"id":"h","text":"t","cost":40}]}]`
	for name, stop := range map[string]func(*timedHunt){
		"ends_at":   func(h *timedHunt) { h.update(strings.Replace(hunt, "@3h", "@1h", 1)) },
		"closes_at": func(h *timedHunt) { h.update(strings.Replace(hunt, "@4h", "@1h", 1)) },
		"closed":    func(h *timedHunt) { h.setState("closed") },
	} {
		t.Run(name, func(t *testing.T) {
			withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
				h.add("buyer", "waiter")
				h.wantText(h.at("10m").play("buyer", "/hints", takeHint), `"cost":40`)
				stop(h.at("1h"))
				h.wantText(h.at("70m").play("waiter", "/hints", takeHint), `"cost":0`)
				h.wantPlaces("1 buyer -40")
				h.update(hunt)
				h.setState("open")
				h.at("80m").solve("a", "buyer", "waiter")
				h.wantPlaces("1 buyer 60", "1 waiter 60")
			})
		})
	}
}

func TestLoweredPricesApplyToThePast(t *testing.T) {
	const hunt = `"ranking":["points"],"attempts":{"cost":1},"clues":[{"id":"b","answers":["x"],"skip":{"cost":20}},
		{"id":"a","points":1000,"answers":["x"],"hints":[{"id":"h","text":"t","cost":300}]}]`
	withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
		h.add("red")
		h.wantText(h.at("1m").play("red", "/submissions", `{"clue":"a","answer":"y"}`), `"points":-1,"score":-1`)
		h.at("2m").play("red", "/hints", takeHint)
		h.play("red", "/skips", `{"clue":"b"}`)
		h.at("3m").solve("a", "red")
		h.wantPlaces("1 red 679")
		h.update(strings.NewReplacer(`"cost":1}`, `"cost":2}`, `:20}`, `:10}`, `:300}`, `:100}`).Replace(hunt))
		h.wantPlaces("1 red 889") // the wrong answer still costs 1
		h.update(hunt)
		h.wantPlaces("1 red 679")
		h.wantRejudge(`{"clue":"a","accept":"y"}`, "red a solved solved y 301")
		h.wantPlaces("1 red 980")
	})
}

func TestHintRequiresAnotherOrATime(t *testing.T) {
	const hunt = `"clues":[{"id":"a","answers":["x"],
		"hints":[{"id":"first","text":"1","at":"@30m"},{"id":"h","text":"2","requires":"first"}]}]`
	withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
		const first = `{"clue":"a","hint":"first"}`
		h.add("red")
		h.wantText(h.at("29m").play("red", "/hints", first), `"code":"hint_not_available"`, `"available_at":"@30m"`)
		h.wantText(h.at("30m").play("red", "/hints", takeHint), `"code":"hint_not_available"`, "hint first")
		h.wantText(h.try("GET", "/teams/red/clues", ""), `"requires":"first"`)
		h.wantText(h.play("red", "/hints", first), `"text":"1"`)
		h.wantText(h.play("red", "/hints", takeHint), `"text":"2"`)
	})
}

func TestDeletedClueKeepsOrLosesItsPoints(t *testing.T) {
	const rest = `"ranking":["points"],"clues":[{"id":"b","points":1,"answers":["x"]}`
	withTimedHunt(t, rest+`,{"id":"a","points":50,"answers":["x"],"hints":[{"id":"h","text":"t","cost":10}]}]`,
		func(_ *testing.T, h *timedHunt) {
			h.add("red")
			h.at("1m").play("red", "/hints", takeHint)
			h.at("2m").solve("a", "red")
			h.solve("b", "red")
			h.update(rest + `]`)
			h.wantPlaces("1 red 41")
			h.update(rest + `],"revoked_clues":["a"]`)
			h.wantPlaces("1 red 1")
			h.wantText(h.try("GET", "/teams/red", ""), `"solves":1,`)
			h.update(rest + `]`)
			h.wantPlaces("1 red 41")
		})
}

func TestTestTeamReachesAScore(t *testing.T) {
	const hunt = `"starts_at":"@0m","clues":[{"id":"a","points":10,"answers":["x"]},
		{"id":"b","answers":["x"],"unlock":{"score":10}}]`
	withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
		h.add(`us,"kind":"test"`)
		h.wantClues("us", "a")
		h.solve("a", "us")
		h.solve("b", "us")
		h.wantRows(apitest.Organizer, "include=all")
	})
}

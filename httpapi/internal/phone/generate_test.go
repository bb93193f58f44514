package phone_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/httpapi/internal/phone"
	"cairn/httpapi/rest"
)

// All hunts have the same codes, because each costs two slow derivations. The last station has a chosen one.
var (
	stationCodes = []string{code(1), code(2), code(3), "old oak tree"}
	ownCode      = code(4)
	unknownCode  = code(5)
)

func code(n byte) string { return answer.NewCheckedCode([answer.CodeBytes]byte{n, 17, n, 99, n}) }

// generator makes random hunts, and actions that fit the latest.
type generator struct {
	*rand.Rand
	guesses map[fsm.ClueID][]phone.Action // that make progress
	claimed bool                          // actions count at their claimed times
}

func pick[T any](g *generator, options ...T) T { return options[g.IntN(len(options))] }

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

// maybe sets a field in one of n cases.
func (g *generator) maybe(n int, o object, field string, values ...any) {
	if g.oneIn(n) {
		o[field] = pick(g, values...)
	}
}

func clueID(i int) fsm.ClueID { return fsm.ClueID(fmt.Sprint("clue-", i)) }

func translated(text string) object { return object{"en": text, "de": text + " auf Deutsch"} }

// hunt returns a document, which may be invalid.
func (g *generator) hunt(mode string, now fsm.Time) object {
	const minute = 60_000_000
	g.guesses = map[fsm.ClueID][]phone.Action{}
	var stations, clues []object
	for i, code := range stationCodes {
		stations = append(stations, object{"id": fmt.Sprint("s", i), "code": code})
	}
	for i := range 2 + g.IntN(6) {
		clues = append(clues, g.clue(i, mode, now+10*minute))
	}
	route := object{
		"id": "round-a", "description": "A route", "order": pick(g, "fixed", "spread"), "open": pick(g, 1, 1, 2),
	}
	h := object{
		"id": "walk", "offline": mode, "languages": []string{"en", "de"}, "stations": stations, "clues": clues,
		"intro": translated("Intro"), "ending": translated("Ending"), "rounds": []object{route, {"id": "round-b"}},
		"solutions": pick(g, "on_close", "on_finish", "on_solve"), "auto_check_in": g.oneIn(2),
	}
	g.maybe(2, h, "finish_clue", clueID(len(clues)-1))
	g.maybe(6, h, "ends_at", now+15*minute)
	g.maybe(2, h, "after_end", "unranked")
	g.maybe(5, h, "order", "fixed")
	g.maybe(2, h, "matching", "forgiving")
	g.maybe(2, h, "on_typo", "ask")
	g.maybe(5, h, "divisions", []object{{"id": "short", "rounds": []string{"round-a"}}, {"id": "long"}})
	g.maybe(2, h, "attempts", object{"cooldown": "none"}, object{"cooldown": object{"after": 1, "base": "20s"}})
	g.maybe(2, h, "clock", object{"start": "team"}, object{"start": "team", "limit": "15m"},
		object{"start": "team", "limit": "5m", "late_penalty": object{"points": 1, "per": "1m"}})
	if g.claimed {
		clock := object{"offline_times": "claimed", "grace": "1h"}
		chosen, _ := h["clock"].(object)
		maps.Copy(clock, chosen)
		h["clock"] = clock
	}
	return h
}

func (g *generator) clue(i int, mode string, later fsm.Time) object {
	id := clueID(i)
	c := object{"id": id, "points": 5 + g.IntN(20)}
	for _, field := range []string{"title", "directions", "prompt", "after", "solution"} {
		c[field] = translated(fmt.Sprint(field, " ", i))
	}
	answers := []object{g.answer(id, mode)}
	for g.oneIn(3) {
		answers = append(answers, g.answer(id, mode))
		g.maybe(2, c, "require", "all", 2)
	}
	c["answers"] = answers
	if slices.ContainsFunc(answers, func(a object) bool { return a["kind"] == "choice" }) {
		c["choices"] = []object{{"id": "a", "text": "A"}, {"id": "b", "text": "B"}}
	}
	place := object{"lat": 50, "lon": 8, "show": pick(g, "exact", "area", "none")}
	g.maybe(3, place, "required_within_m", 60)
	g.maybe(3, c, "location", place)
	switch g.IntN(6) {
	case 0:
		n := g.IntN(len(stationCodes))
		c["arrive"] = object{"station": fmt.Sprint("s", n)}
		g.accept(id, rest.NewSubmission{Answer: stationCodes[n]})
	case 1:
		c["arrive"] = object{"within_m": 40}
		c["location"] = place
		g.accept(id, rest.NewSubmission{Clue: id})
	}
	if i > 0 {
		g.maybe(2, c, "unlock", g.condition(i, later))
	}
	g.maybe(2, c, "round", "round-a", "round-a", "round-b")
	g.maybe(4, c, "nudges", []object{{"value": "almost", "reply": translated("Nearly")}})
	g.maybe(3, c, "attempts", object{"limit": 2}, object{"cost": 2}, object{"penalty": "1m", "only_if_solved": true},
		object{"limit": 1, "then": "continue"})
	g.maybe(4, c, "skip", object{"cost": 3}, object{"after": "2m", "penalty": "5m"})
	g.maybe(10, c, "closes_at", later)
	g.maybe(2, c, "hints", []object{
		{"id": id + "-z", "text": translated("First"), "cost": 1},
		{"id": id + "-a", "text": "Second", "cost": 2, "after": "1m", "requires": id + "-z"},
	})
	return c
}

func (g *generator) accept(id fsm.ClueID, guess rest.NewSubmission) {
	g.guesses[id] = append(g.guesses[id], phone.Action{Guess: &guess})
}

func (g *generator) answer(id fsm.ClueID, mode string) object {
	type option struct {
		answer object
		guess  string
	}
	n := g.IntN(len(stationCodes))
	o := option{object{"kind": "code", "station": fmt.Sprint("s", n)}, stationCodes[n]}
	if g.oneIn(4) || (mode == "all" && g.oneIn(2)) {
		o = pick(g,
			option{object{"kind": "code", "value": ownCode}, ownCode},
			option{object{"kind": "code", "value": "4711"}, string(id) + "/4711"},
			option{object{"value": object{"en": "Café", "de": "Straße"}}, pick(g, "CAFE", "strasse")},
			option{object{"value": "elephant", "typos": 1}, pick(g, "elefhant", "big elephant")},
			option{object{"value": "2.5 km"}, pick(g, "2.50", "2,5 Kilometer")},
			option{object{"kind": "regex", "value": "ab+c"}, "abbc"},
			option{object{"kind": "number", "value": "3.14", "tolerance": "0.01"}, "3,141"},
			option{object{"kind": "choice", "value": "b"}, "b"},
			option{object{"kind": "geo", "lat": 50, "lon": 8}, ""},
			option{object{"kind": "coordinates", "lat": 50, "lon": 8}, "50.0, 8.0"},
			option{object{"kind": "continue"}, "continue"},
			option{object{"kind": "open"}, "a poem"},
			option{object{"kind": "photo", "review": pick(g, "before", "after")}, ""},
		)
	}
	g.maybe(2, o.answer, "reply", translated("Reply to "+o.guess))
	if o.answer["kind"] == "photo" {
		g.guesses[id] = append(g.guesses[id], phone.Action{Guess: &rest.NewSubmission{Clue: id}, Upload: "photo"})
		return o.answer
	}
	g.accept(id, rest.NewSubmission{Clue: id, Answer: o.guess})
	if o.answer["kind"] == "code" {
		g.accept(id, rest.NewSubmission{Answer: "https://example.org/h/walk/c#" + o.guess, NoFinish: g.oneIn(2)})
	}
	return o.answer
}

// condition names only the first n clues.
func (g *generator) condition(n int, later fsm.Time) object {
	clue := clueID(g.IntN(n))
	switch g.IntN(8) {
	case 0, 1:
		of := []object{g.condition(n, later), g.condition(n, later), {"solved": clue}}
		return pick(g, object{"all": of}, object{"any": of}, object{"at_least": 2, "of": of})
	case 2, 3:
		return pick(g, object{"score": 10}, object{"at_least": 1 + g.IntN(n)}, object{"at": later},
			object{"at_least": 1, "round": "round-a"}, object{"after": "3m"}, object{"after": "1m", "since": clue},
			object{"after": "2m", "since_unlock": clue})
	}
	return object{"solved": clue}
}

// action prefers the open clues.
func (g *generator) action(clues []rest.Clue) phone.Action {
	id := clueID(g.IntN(len(g.guesses)))
	open := slices.DeleteFunc(slices.Clone(clues), func(c rest.Clue) bool { return c.State != "open" })
	if len(open) > 0 && !g.oneIn(5) {
		id = pick(g, open...).ID
	}
	a := pick(g, g.guesses[id]...)
	a.Guess = new(*a.Guess)
	switch g.IntN(12) {
	case 0, 1:
		return phone.Action{Hint: &rest.NewHint{Clue: id, Hint: string(id) + pick(g, "-a", "-z")}}
	case 2:
		return phone.Action{Skip: &rest.NewSkip{Clue: id}}
	case 3, 4, 5:
		text := pick(g, "wrong", "almost", "almost", "7", "a", " ", "wifi:x", unknownCode, pick(g, stationCodes...))
		a = phone.Action{Guess: &rest.NewSubmission{Clue: pick(g, id, id, ""), Answer: text}}
	}
	a.Guess.Player = pick(g, "", "Ann")
	if !g.oneIn(6) {
		a.Guess.Position = &rest.Position{
			Lat: pick(g, 50, 50, 50, 50.0005, 50.01), Lon: 8, AccuracyM: pick(g, 5.0, 5, 40, 40, 500),
		}
	}
	return a
}

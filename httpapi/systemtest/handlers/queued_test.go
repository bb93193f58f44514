package handlers

import (
	"fmt"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// offlineRace returns a hunt with two branches and the default grace period.
func offlineRace(mode, times string) string {
	return fmt.Sprintf(`"offline":%q,"clock":{"limit":"2h","offline_times":%q},
	"public":true,"starts_at":"@0m","ranking":["points","elapsed"],"finish_clue":"home","attempts":{"cost":1},"clues":[
	{"id":"gate","points":10,"answers":["x"]},
	{"id":"oak","points":20,"unlock":"gate","answers":["x"],"hints":[{"id":"h","text":"Up.","cost":2}]},
	{"id":"well","points":30,"unlock":"gate","answers":["x"],"skip":{"cost":4}},
	{"id":"mill","points":40,"unlock":"well","answers":["x"]},
	{"id":"home","points":1,"unlock":"oak","answers":["x"]}]`, mode, times)
}

// offlinePhone sends a team's queued actions.
type offlinePhone struct {
	h                 *timedHunt
	team, id, contact string
}

// disconnect returns a phone whose last contact is now.
func (h *timedHunt) disconnect(team, id string) offlinePhone {
	h.t.Helper()
	var checkpoint rest.Checkpoint
	h.get(&checkpoint, "/teams/"+team+"/checkpoint", h.tokens[team])
	return offlinePhone{h, team, id, checkpoint.Contact}
}

// send sends an action twice, as after a lost response, and requires that the response contains each text.
func (p offlinePhone) send(path, fields, claimed string, want ...string) response {
	p.h.t.Helper()
	body := fmt.Sprintf(`{%s,"claimed_at":%q,"contact":%q,"phone":%q}`, fields, claimed, p.contact, p.id)
	key := mediaID(body)
	p.h.wantText(p.h.play(p.team, path, body, "Idempotency-Key", key), want...)
	again := p.h.play(p.team, path, body, "Idempotency-Key", key)
	p.h.wantText(again, want...)
	return again
}

func (p offlinePhone) guess(clue, answer, claimed string, want ...string) response {
	p.h.t.Helper()
	return p.send("/submissions", fmt.Sprintf(`"clue":%q,"answer":%q`, clue, answer), claimed, want...)
}

func TestQueuedPlayNeedsAValidStamp(t *testing.T) {
	withTimedHunt(t, offlineRace("all", "claimed"), func(t *testing.T, h *timedHunt) {
		h.add("red", "blue")
		foreign := h.at("5m").disconnect("blue", "a").contact
		phone := h.disconnect("red", "a")
		at, mac, _ := strings.Cut(phone.contact, ".")
		h.at("30m")
		for _, stamp := range []string{foreign, "1." + mac, at + ".", at, "+" + phone.contact, "junk", ""} {
			forged := offlinePhone{h, "red", "a", stamp}
			if a := forged.guess("gate", "x", "@10m", `"at":"@30m"`); strings.Contains(a.body, "played_at") {
				t.Errorf("the stamp %q was accepted: %s", stamp, a.body)
			}
		}
		phone.guess("gate", "x", "@10m", `"played_at":"@10m"`)
		phone.id = strings.Repeat("a", 65)
		phone.guess("oak", "x", "@11m", "must have at most 64 bytes")
	})
}

func TestQueuedPlayWithAWrongClock(t *testing.T) {
	withTimedHunt(t, offlineRace("sealed", "claimed"), func(_ *testing.T, h *timedHunt) {
		h.add("red")
		phone := h.at("5m").disconnect("red", "a")
		h.at("30m")
		phone.guess("gate", "x", "1970-01-01T00:00:01Z", `"played_at":"@5m"`)
		phone.guess("oak", "x", "@20m", `"played_at":"@20m"`)
		phone.guess("well", "x", "@10m", `"played_at":"@20m"`)
		phone.guess("mill", "x", "9999-12-31T23:59:59Z", `"correct"`)
		phone.guess("home", "x", "@21m", `"correct"`)
		h.wantPlaces("1 red 101 30m0s")
	})
}

func TestQueuedPlayOfTwoPhones(t *testing.T) {
	finisher := func(p offlinePhone) {
		p.guess("gate", "x", "@6m", `"verdict"`)
		p.send("/hints", `"clue":"oak","hint":"h"`, "@10m", "Up.")
		p.guess("oak", "x", "@15m", `"correct"`)
		p.guess("home", "x", "@30m", `"correct"`)
	}
	teammate := func(p offlinePhone) {
		p.guess("gate", "x", "@5m", `"verdict"`)
		p.guess("well", "y", "@11m", `"incorrect"`)
		p.send("/skips", `"clue":"well"`, "@12m", `"cost":4`)
		p.guess("mill", "x", "@20m", `"correct"`)
	}
	for _, tt := range []struct{ mode, times, elapsed string }{
		{"sealed", "arrival", "1h9m0s"},
		{"all", "arrival", "1h9m0s"},
		{"sealed", "claimed", "30m0s"},
		{"all", "claimed", "30m0s"},
	} {
		t.Run(tt.mode+" "+tt.times, func(t *testing.T) {
			withTimedHunt(t, offlineRace(tt.mode, tt.times), func(_ *testing.T, h *timedHunt) {
				h.add("blue", "red")
				h.at("1m")
				red := []offlinePhone{h.disconnect("red", "a"), h.disconnect("red", "b"), h.disconnect("red", "c")}
				blue := []offlinePhone{h.disconnect("blue", "a"), h.disconnect("blue", "b")}
				h.at("40m")
				finisher(red[0])
				teammate(blue[1])
				h.at("69m")
				teammate(red[1])
				finisher(blue[0])
				h.at("70m")
				red[2].guess("well", "x", "@7m", "hunt_over")
				h.wantPlaces("1 blue 64 "+tt.elapsed, "1 red 64 "+tt.elapsed)
			})
		})
	}
}

func TestQueuedPlayAfterTheLimit(t *testing.T) {
	for _, times := range []string{"arrival", "claimed"} {
		withTimedHunt(t, offlineRace("sealed", times), func(_ *testing.T, h *timedHunt) {
			h.add("red")
			phone := h.at("1m").disconnect("red", "a")
			h.at("149m")
			phone.guess("gate", "x", "@5m", `"correct"`)
			phone.guess("well", "x", "@6m", `"correct"`)
			h.at("150m")
			phone.id = "new"
			phone.guess("mill", "x", "@7m", "hunt_over")
			h.wantPlaces("1 red 40")
		})
	}
}

func TestQueuedPlayAfterChanges(t *testing.T) {
	doc := offlineRace("all", "claimed")
	withGate := func(answers string) string {
		return strings.Replace(doc, `10,"answers":["x"]`, `15,"answers":`+answers, 1)
	}
	for name, test := range map[string]func(h *timedHunt, phone offlinePhone){
		"edit": func(h *timedHunt, phone offlinePhone) {
			h.update(withGate(`["y"]`))
			phone.guess("gate", "x", "@5m", `"incorrect"`)
			phone.guess("oak", "x", "@6m", "clue_locked")
			h.wantPlaces("1 red -1")
			h.at("30m").update(withGate(`["x"]`))
			h.organize("POST", "/rejudge", `{}`)
			h.wantText(h.organize("GET", "/teams/red", ""), `"score":15`, `"last_solve_at":"@5m"`)
		},
		"rejudge": func(h *timedHunt, phone offlinePhone) {
			h.guess("red", "gate", "y")
			h.at("30m").update(withGate(`["x","y"]`))
			h.organize("POST", "/rejudge", `{}`)
			phone.guess("gate", "x", "@5m", "already_solved")
			phone.guess("oak", "x", "@6m", `"played_at":"@6m"`)
			h.wantPlaces("1 red 35")
		},
		"pause": func(h *timedHunt, phone offlinePhone) {
			h.setState("paused")
			h.at("29m")
			phone.guess("gate", "x", "@5m", "hunt_paused")
			h.at("30m").setState("open")
			h.at("40m")
			phone.guess("gate", "x", "@5m", `"played_at":"@5m"`)
			phone.guess("oak", "x", "@25m", `"played_at":"@30m"`)
			phone.guess("home", "x", "@35m", `"correct"`)
			h.wantPlaces("1 red 31 25m0s")
		},
		"reset": func(h *timedHunt, phone offlinePhone) {
			h.organize("POST", "/teams/red/reset", "")
			h.at("30m")
			phone.guess("gate", "x", "@5m", "before the team was reset")
			withoutContact := `{"clue":"gate","answer":"x","claimed_at":"@5m"}`
			h.wantText(h.play("red", "/submissions", withoutContact), "before the team was reset")
			phone.send("/hints", `"clue":"oak","hint":"h"`, "@6m", "before the team was reset")
			phone.send("/skips", `"clue":"well"`, "@7m", "before the team was reset")
			phone.guess("oak", "x", "@21m", "clue_locked")
			phone.guess("gate", "x", "@22m", `"played_at":"@22m"`)
			h.wantPlaces("1 red 10")
		},
		"freeze": func(h *timedHunt, phone offlinePhone) {
			h.organize("POST", "/freeze", `{}`)
			h.at("30m")
			phone.guess("gate", "x", "@5m", `"correct"`)
			phone.guess("oak", "x", "@25m", `"correct"`)
			h.wantRows(h.tokens["red"], "") // both have arrived during the freeze
			h.wantRows(apitest.Organizer, "", "1 red 30")
		},
	} {
		t.Run(name, func(t *testing.T) {
			withTimedHunt(t, doc, func(_ *testing.T, h *timedHunt) {
				h.add("red")
				phone := h.at("1m").disconnect("red", "a")
				test(h.at("20m"), phone)
			})
		})
	}
}

func TestQueuedPlayIsMarkedForStaff(t *testing.T) {
	withTimedHunt(t, offlineRace("all", "claimed"), func(t *testing.T, h *timedHunt) {
		h.add("red")
		phone := h.at("1m").disconnect("red", "a")
		h.at("20m")
		phone.guess("gate", "x", "@5m", `"correct"`)
		h.wantText(h.organize("GET", "/teams/red", ""), `"claimed_solves":1`)
		h.wantText(h.organize("GET", "/results", ""), ",claimed_solves\r\n", ",1\r\n")
		if e := h.lastEvent("red"); e.PlayedAt == nil || *e.PlayedAt != timeAt("5m") {
			t.Errorf("the timeline has %+v", e)
		}
		expire()
		for _, query := range []string{"", "?format=csv"} {
			a := h.must(t, nil, "GET", "/v1/hunts/h/leaderboard"+query, "", "")
			if strings.Contains(a.body, "claimed") {
				t.Errorf("the public sees %s", a.body)
			}
		}
	})
}

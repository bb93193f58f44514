package handlers

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func (h *timedHunt) latePlay() (report rest.LatePlay) {
	h.t.Helper()
	h.get(&report, "/late_play", apitest.Organizer)
	return report
}

// wantLate compares the listed actions, each as its team, type, clue and marks. It returns their ids as JSON.
func (h *timedHunt) wantLate(want ...string) string {
	h.t.Helper()
	var got []string
	var ids []uint32
	for _, team := range h.latePlay().Teams {
		for _, a := range team.Actions {
			line := fmt.Sprint(team.Team, " ", a.Type, " ", a.Clue)
			if a.AfterSolutions {
				line += " after solutions"
			}
			if a.Dismissed {
				line += " dismissed"
			}
			got = append(got, line)
			ids = append(ids, a.ID)
		}
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("the late play is %q, want %q", got, want)
	}
	list, _ := json.Marshal(ids)
	return string(list)
}

// wantPreview compares the changed places, each as its team, ranks and scores.
func (h *timedHunt) wantPreview(body string, want ...string) (preview rest.ResultsPreview) {
	h.t.Helper()
	h.organize("POST", "/results/preview", body).decode(h.t, &preview)
	var got []string
	for _, p := range preview.Places {
		got = append(got, fmt.Sprintf("%s %d%s>%d%s %d>%d",
			p.Team, p.Before.Rank, p.Before.Status, p.After.Rank, p.After.Status, p.Before.Score, p.After.Score))
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("the preview of %s has %q, want %q", body, got, want)
	}
	return preview
}

func (h *timedHunt) decideLate(team, decision, ids string) response {
	h.t.Helper()
	return h.organize("POST", "/teams/"+team+"/late_play", fmt.Sprintf(`{"decision":%q,"actions":%s}`, decision, ids))
}

func TestLatePlayAfterTheGracePeriod(t *testing.T) {
	for _, times := range []string{"arrival", "claimed"} {
		withTimedHunt(t, offlineRace("all", times), func(t *testing.T, h *timedHunt) {
			h.add("red", "blue")
			phone := h.at("1m").disconnect("red", "a")
			h.at("10m").solve("gate", "blue")

			h.at("3h")
			const late = `"late":true`
			phone.guess("gate", "no", "@4m", "hunt_over", late)
			phone.guess("gate", "x", "@5m", "hunt_over", late)
			phone.send("/hints", `"clue":"oak","hint":"h"`, "@6m", late)
			phone.guess("oak", "x", "@7m", late)
			phone.send("/skips", `"clue":"well"`, "@8m", late)
			phone.guess("nowhere", "x", "@8m", late)
			phone.guess("home", "x", "@9m", late)
			phone.guess("mill", "x", "@10m", late) // after its own finish
			if a := phone.guess("mill", "x", "@121m", "hunt_over"); strings.Contains(a.body, late) {
				t.Errorf("play after the limit was kept: %s", a.body)
			}
			h.wantPlaces("1 blue 10")

			ids := h.wantLate("red guess gate", "red guess gate", "red hint oak", "red guess oak", "red skip well",
				"red guess nowhere", "red guess home", "red guess mill")
			preview := h.wantPreview(`{"late_play":[{"team":"red","actions":`+ids+`}]}`, "red 2>1 0>24", "blue 1>2 10>10")
			if preview.TotalChanges != 3 {
				t.Errorf("the changes are %+v", preview.Changes)
			}
			h.wantPlaces("1 blue 10")

			h.decideLate("red", "dismiss", ids)
			if report := h.latePlay(); report.Undecided != 0 || !report.Teams[0].Actions[0].Dismissed {
				t.Errorf("after a dismissal: %+v", report)
			}

			// The phones learn of each decision from the team's timeline.
			h.wantText(h.get(nil, "/teams/red/changes", h.tokens["red"]), `"type":"late_dismissed"`)
			h.wantText(h.decideLate("red", "accept", ids), `"counted":6,"rejected":2`)
			h.wantText(h.get(nil, "/teams/red/changes", h.tokens["red"]), `"type":"late_accepted"`)
			h.wantText(h.decideLate("red", "accept", ids), `"counted":0,"rejected":0`)
			h.wantLate()
			h.wantPlaces("1 red 24 "+map[string]string{"arrival": "3h0m0s", "claimed": "9m0s"}[times], "2 blue 10")

			// The phone's own retry gets the verdict, and a rejudge finds nothing to change.
			phone.guess("oak", "x", "@7m", `"verdict":"correct"`)
			h.wantRejudge(`{"revoke":true}`)

			h.organize("POST", "/claimed_times", "")
			h.wantPlaces("1 red 24 9m0s", "2 blue 10")
			phone.guess("oak", "x", "@7m", `"played_at":"@7m"`)
			h.wantRejudge(`{"revoke":true}`)
		})
	}
}

func TestLatePlayAfterTheEnd(t *testing.T) {
	const hunt = `"starts_at":"@0m","privacy":{"retain":"7d"},"clues":[{"id":"a","points":10,"answers":["x"]},
		{"id":"b","points":20,"unlock":"a","answers":[{"kind":"photo"}]},
		{"id":"c","points":40,"answers":[{"kind":"code","value":"post-code-c"}]}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add("red", "blue")
		h.at("30m").setState("closed")
		expiry := h.try("GET", "/retention", "").body

		// Without offline play a phone has no stamp, and only says when it was.
		h.at("2h")
		upload := "/v1/hunts/h/media?team=red"
		h.wantText(h.do(t, "POST", upload, h.tokens["red"], examplePhoto), "hunt_over")
		var photo rest.Media
		h.must(t, &photo, "POST", upload+withTimes("&claimed_at=@6m"), h.tokens["red"], examplePhoto)
		for _, guess := range []string{
			`"clue":"a","answer":"x","claimed_at":"@5m"`,
			`"clue":"b","media":"` + photo.ID + `","claimed_at":"@6m"`,
			`"answer":"post-code-c","claimed_at":"@7m"`,
		} {
			h.wantText(h.play("red", "/submissions", "{"+guess+"}"), `"late":true`)
		}
		h.wantText(h.play("blue", "/submissions", `{"clue":"a","answer":"x"}`), "hunt_over")
		if got := h.try("GET", "/retention", "").body; got != expiry {
			t.Errorf("the retention was %s, and is %s", expiry, got)
		}

		h.at("5h") // an upload that nothing names would have expired
		ids := h.wantLate("red guess a after solutions", "red guess b after solutions", "red guess  after solutions")
		h.wantText(h.decideLate("red", "accept", ids), `"counted":3`)
		h.wantText(h.try("GET", "/teams/red", ""), `"score":50,`, `"solved_at":"@2h"`)
		h.wantText(h.try("GET", "/inbox", ""), photo.ID)
	})
}

// A phone sends its play again if the hunt is reopened. It then counts once, and nothing is left to decide.
func TestLatePlayThatIsSentAgain(t *testing.T) {
	withTimedHunt(t, offlineRace("all", "claimed"), func(_ *testing.T, h *timedHunt) {
		h.add("red")
		phone := h.at("1m").disconnect("red", "a")
		h.at("10m").setState("closed")
		h.at("20m")
		phone.guess("gate", "x", "@5m", `"late":true`)
		ids := h.wantLate("red guess gate after solutions")

		h.setState("open")
		phone.guess("gate", "x", "@5m", `"verdict":"correct"`)
		h.wantLate()
		h.wantText(h.decideLate("red", "accept", ids), `"counted":0`)
		h.wantPlaces("1 red 10")
	})
}

func TestClaimedTimesCanBeAcceptedAfterARestore(t *testing.T) {
	withTimedHunt(t, offlineRace("sealed", "arrival"), func(t *testing.T, h *timedHunt) {
		h.add("red")
		phone := h.at("1m").disconnect("red", "a")
		extract := h.at("30m").extract(t, "h")
		h.must(t, nil, "DELETE", "/v1/hunts/h", apitest.Organizer, "")
		h.must(t, nil, "POST", restores, apitest.Admin, extract)
		h.tokens["red"] = apitest.Organizer

		h.at("31m")
		phone.guess("gate", "no", "@4m", `"incorrect"`)
		phone.guess("gate", "x", "@5m", `"correct"`)
		phone.send("/hints", `"clue":"oak","hint":"h"`, "@6m", `"cost":2`)
		phone.guess("oak", "x", "@7m", `"correct"`)
		phone.guess("home", "x", "@9m", `"correct"`)
		h.wantPlaces("1 red 28 31m0s")

		// The wrong answer and the hint still cost their points.
		h.wantLate("red solve gate", "red solve oak", "red solve home")
		h.wantText(h.organize("POST", "/claimed_times", ""), `"teams":1`)
		h.wantPlaces("1 red 28 9m0s")
		h.wantLate()
	})
}

// What a team sends after the end with a false time must not earn it a place by default.
func TestLatePlayOfACheat(t *testing.T) {
	const hunt = `"starts_at":"@0m","ends_at":"@60m","clues":[{"id":"a","points":10,"answers":["x"]},
		{"id":"b","points":20,"answers":["x"],"hints":[{"id":"h","text":"It is x.","cost":9}]},
		{"id":"n","points":40,"answers":["7"],"attempts":{"cooldown":{"after":1,"base":"20m","max":"20m"}}}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add("red", "blue")
		h.at("10m").solve("a", "blue")
		h.at("20m").solve("a", "red")
		h.at("9h")
		claim := func(clue string, answer any) response {
			return h.play("red", "/submissions", fmt.Sprintf(`{"clue":%q,"answer":"%v","claimed_at":"@1m"}`, clue, answer))
		}

		// It repeats an answer, to make its solve earlier.
		claim("a", "x")
		h.decideLate("red", "accept", h.wantLate("red guess a"))
		h.wantPlaces("1 blue 10 10m0s", "2 red 10 20m0s")

		// It tries more answers than the cooldown would have allowed in the hunt's hour.
		for answer := range 8 {
			claim("n", answer)
		}
		ids := h.wantLate(slices.Repeat([]string{"red guess n"}, 8)...)
		h.wantText(h.decideLate("red", "accept", ids), `"counted":3,"rejected":5`)

		// It reads a hint that has become free.
		h.wantText(h.play("red", "/hints", `{"clue":"b","hint":"h"}`), `"cost":0`)
		claim("b", "x")
		h.wantLate("red guess b after solutions")

		// It sends as much as it can, so that nothing could be accepted.
		for i := 0; strings.Contains(claim("a", fmt.Sprint(i, strings.Repeat("🗿", 990))).body, `"late":true`); i++ {
			if i > game.MaxLateBytes/3900 {
				t.Fatal("the size of late play is not limited")
			}
		}
	})
}

func TestLatePlayInAHuntThatGoesOnUnranked(t *testing.T) {
	const hunt = `"starts_at":"@0m","ends_at":"@60m","after_end":"unranked","offline":"all","attempts":{"cost":1},
		"clock":{"offline_times":"arrival"},"clues":[{"id":"a","points":10,"answers":["x"]},{"id":"b","points":20,"answers":["x"]}]`
	withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
		h.add("red", "blue")
		phone := h.at("1m").disconnect("red", "a")
		h.at("10m").solve("a", "blue")

		h.at("5h").add("new")
		phone.guess("b", "no", "@4m", `"incorrect"`)
		phone.guess("b", "x", "@5m", `"correct"`, `"ranked":false`)
		phone.guess("a", "x", "@61m", `"correct"`, `"ranked":false`)
		h.wantText(h.play("new", "/submissions", `{"clue":"b","answer":"x","claimed_at":"@5m"}`), `"correct"`)

		h.wantText(h.decideLate("red", "accept", h.wantLate("red solve b")), `"counted":1`)
		h.wantPlaces("1 red 19 5h0m0s", "2 blue 10 10m0s")
		h.wantLate()

		// The claim of the team that registered after the end remains unbelieved.
		h.organize("POST", "/claimed_times", "")
		h.wantPlaces("1 red 19 5m0s", "2 blue 10 10m0s")
	})
}

// shortRace has no offline play, so its phones claim times without a contact.
const shortRace = `"ranking":["elapsed"],"finish_clue":"a","clock":{"grace":"10s"},"starts_at":"@0s","ends_at":"@10s",
	"clues":[{"id":"a","answers":["x"]}]`

func (h *timedHunt) finishAt(team, claimed string) response {
	h.t.Helper()
	return h.play(team, "/submissions", fmt.Sprintf(`{"clue":"a","answer":"x","claimed_at":"@%s"}`, claimed))
}

func TestLatePlayDoesNotBeatAFasterTeam(t *testing.T) {
	withTimedHunt(t, shortRace, func(t *testing.T, h *timedHunt) {
		h.add("fast", "slow", "away")
		h.at("11s").finishAt("fast", "5s")
		h.at("22s").finishAt("slow", "8s")
		h.at("33s").finishAt("away", "2s")
		h.wantLate("away guess a", "slow guess a")

		// Neither the time nor the order of the decisions matters.
		h.at("1h").decideLate("away", "accept", "[2]")
		h.at("2h").decideLate("slow", "accept", "[2]")
		h.wantPlaces("1 fast 0 11s", "2 slow 0 22s", "3 away 0 33s")

		// An archive keeps the received times, and the claims.
		archive := h.try("GET", "/export?results=true", "").body
		h.organize("DELETE", "", "")
		h.must(t, nil, "POST", "/v1/archives?results=true", apitest.Organizer, archive)
		h.wantRows(apitest.Organizer, "", "1 fast 0 11s", "2 slow 0 22s", "3 away 0 33s")

		h.wantPreview(`{"claimed_times":true}`, "away 3>1 0>0", "fast 1>2 0>0", "slow 2>3 0>0")
		h.wantText(h.organize("POST", "/claimed_times", ""), `"teams":3`)
		h.wantRows(apitest.Organizer, "", "1 away 0 2s", "2 fast 0 5s", "3 slow 0 8s")
		h.wantRejudge(`{"revoke":true}`)
	})
}

func TestClaimedTimesApplyWheneverPlayArrives(t *testing.T) {
	withTimedHunt(t, shortRace, func(t *testing.T, h *timedHunt) {
		h.add("before", "after", "late")
		h.at("11s").finishAt("before", "5s")

		// The request is interrupted, which the report shows until it is repeated.
		h.cluster.Fault = func(op string) error {
			if op == "AcceptClaims" {
				return fsm.Errorf(fsm.Unavailable, "no quorum")
			}
			return nil
		}
		h.wantText(h.try("POST", "/claimed_times", ""), "unavailable")
		h.cluster.Fault = nil
		h.at("12s").finishAt("after", "6s")
		h.wantLate("before solve a")
		h.wantText(h.organize("POST", "/claimed_times", ""), `"teams":1`)
		h.wantText(h.organize("POST", "/claimed_times", ""), `"teams":0`)

		// An edit with the organizer's original file keeps the decision.
		h.update(shortRace + `,"title":"Race"`)
		h.at("1h").finishAt("late", "7s")
		h.decideLate("late", "accept", h.wantLate("late guess a"))
		h.wantPlaces("1 before 0 5s", "2 after 0 6s", "3 late 0 7s")

		for _, path := range []string{"/copies", "/runs"} {
			var copied rest.Hunt
			h.organize("POST", path, "{}").decode(t, &copied)
			a := h.must(t, nil, "GET", "/v1/hunts/"+string(copied.ID), apitest.Organizer, "")
			if strings.Contains(a.body, "claims_accepted") {
				t.Errorf("%s has kept the decision: %s", path, a.body)
			}
		}
	})
}

func TestSilentPhones(t *testing.T) {
	withTimedHunt(t, offlineRace("sealed", "arrival"), func(t *testing.T, h *timedHunt) {
		report := func(player string) {
			h.wantText(h.play("red", "/reports", fmt.Sprintf(`{"phone":%q,"player":%[1]q}`, player)), `"at":`)
		}
		want := func(players ...string) {
			t.Helper()
			var got []string
			for _, phone := range h.latePlay().SilentPhones {
				got = append(got, phone.Player)
			}
			if !slices.Equal(got, players) {
				t.Errorf("the silent phones are %q, want %q", got, players)
			}
		}

		h.add("red")
		h.at("1m")
		report("Ada")
		report("Bo")
		want()
		h.at("20m")
		report("Bo")
		want("Ada")

		// Once play is over, a phone that has reported since holds nothing, however long ago that was.
		h.at("21m").setState("closed")
		want("Ada", "Bo")
		h.at("22m")
		report("Ada")
		h.at("5h")
		want("Bo")

		h.organize("POST", "/erase", `{"nicknames":true}`)
		want()
	})
}

func TestClaimBeforeAFreeze(t *testing.T) {
	withTimedHunt(t, offlineRace("all", "claimed"), func(t *testing.T, h *timedHunt) {
		h.add("honest", "away", "cheat")
		away := h.at("68ms").disconnect("away", "a")
		cheat := h.disconnect("cheat", "a")
		h.at("10m").solve("gate", "honest")
		h.at("20m").organize("POST", "/freeze", "{}")

		h.at("30m")
		away.guess("gate", "x", "@5m", `"correct"`)
		cheat.guess("gate", "x", "@0m", `"correct"`)
		h.wantRows(h.tokens["honest"], "", "1 honest 10")
		if got := h.latePlay().Implausible; len(got) != 1 || got[0].Team != "cheat" {
			t.Errorf("the implausible solves are %+v", got)
		}

		h.organize("POST", "/reveal", "")
		h.wantRows(h.tokens["honest"], "", "1 away 10", "1 cheat 10", "1 honest 10")
	})
}

// Accepting an answer lowers the clue's value for everybody, and takes a bonus away from another team.
func TestPreviewOfARejudge(t *testing.T) {
	const hunt = `"starts_at":"@0m","ranking":["points"],"clues":[{"id":"b","points":70,"answers":["x"]},
		{"id":"a","scoring":{"values":[100,50]},"first_solves":[5],"answers":["x"]}]`
	withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
		h.add("early", "first", "other", "idle")
		h.at("1m").guess("early", "a", "y")
		h.at("2m").solve("a", "first")
		h.solve("b", "other")

		h.wantPreview(`{"rejudge":{}}`)
		h.wantPreview(`{"rejudge":{"clue":"a","accept":"y"}}`, "other 2>1 70>70", "early 3>2 0>55", "first 1>3 105>50")
		h.wantPlaces("1 first 105", "2 other 70")
		h.rejudge(`{"clue":"a","accept":"y"}`)
		h.wantPlaces("1 other 70", "2 early 55", "3 first 50")
	})
}

func TestPreviewOfAMove(t *testing.T) {
	withTimedHunt(t, twoCourses, func(t *testing.T, h *timedHunt) {
		h.run("quick", "short", 1, "a f")
		h.run("slow", "long", 7, "a b c f")
		h.setState("closed")

		effect := h.wantQuestion(h.try("PATCH", "/teams/quick", `{"division":"long"}`))
		if len(effect.Places) != 2 {
			t.Fatalf("the effect is %+v", effect)
		}
		slow, quick := effect.Places[0].After, effect.Places[1].After
		if slow.Rank != 1 || quick.Status != "not_finished" || quick.Division != "long" || quick.Solves != 0 {
			t.Errorf("the effect is %+v", effect)
		}
		h.wantResults("1 quick 2, 2 slow 4")

		if a := h.try("PATCH", "/teams/quick", `{"division":"none"}`); a.status != 400 {
			t.Errorf("an unknown division: %d %s", a.status, a.body)
		}
		if a := h.try("PATCH", "/teams/nobody", `{"division":"long"}`); a.status != 404 {
			t.Errorf("an unknown team: %d %s", a.status, a.body)
		}
	})
}

func TestPreviewOfAMoveShowsTheWinnerThatDrops(t *testing.T) {
	withTimedHunt(t, twoCourses, func(t *testing.T, h *timedHunt) {
		h.run("quick", "short", 1, "a f")
		for i := range 22 {
			h.run(fmt.Sprint("slow", i), "short", 3+2*i, "a f")
		}

		effect := h.wantQuestion(h.try("PATCH", "/teams/quick", `{"division":"long"}`))
		if effect.Teams != 23 || len(effect.Places) != 20 || effect.Places[19].Team != "quick" {
			t.Errorf("the effect is %+v", effect)
		}
	})
}

func TestPreviewNeedsOneCorrection(t *testing.T) {
	withTimedHunt(t, twoCourses, func(t *testing.T, h *timedHunt) {
		for _, body := range []string{
			`{}`,
			`{"rejudge":{},"late_play":[]}`,
			`{"late_play":[{"team":"red","action":[1]}]}`,
		} {
			if a := h.try("POST", "/results/preview", body); a.status != 400 {
				t.Errorf("%s: %d %s", body, a.status, a.body)
			}
		}
	})
}

func TestLatePlayCannotPreventARejection(t *testing.T) {
	const fields = `"offline":"all","clock":{"offline_times":"arrival"},
		"clues":[{"id":"motto","points":5,"answers":[{"kind":"open","review":"after"}]},
		{"id":"next","points":7,"unlock":"motto","answers":["x"]}]`
	withTimedHunt(t, fields, func(_ *testing.T, h *timedHunt) {
		h.add("red")
		h.at("1m").guess("red", "motto", "Onward")
		phone := h.disconnect("red", "a")
		h.at("10m").setState("closed")
		h.at("20m")
		phone.guess("next", "junk", "@5m", `"late":true`)
		h.decideLate("red", "dismiss", h.wantLate("red guess next after solutions"))
		phone.guess("next", "more junk", "@6m", `"late":true`)

		var inbox rest.Inbox
		h.get(&inbox, "/inbox?kind=photo", apitest.Organizer)
		h.wantStatus(200, h.try("POST", "/inbox/"+inbox.Inbox[0].ID+"/reject", `{}`), "")
	})
}

func TestRejectionWaitsForLatePlay(t *testing.T) {
	const fields = `"offline":"all","clock":{"offline_times":"arrival"},
		"clues":[{"id":"motto","points":5,"answers":[{"kind":"open","review":"after"}]},
		{"id":"next","points":7,"unlock":"motto","answers":["x"]}]`
	withTimedHunt(t, fields, func(_ *testing.T, h *timedHunt) {
		h.add("red")
		h.at("1m").guess("red", "motto", "Onward")
		phone := h.disconnect("red", "a")
		h.at("10m").setState("closed")
		h.at("20m")
		phone.guess("next", "x", "@5m", `"late":true`)

		var inbox rest.Inbox
		h.get(&inbox, "/inbox?kind=photo", apitest.Organizer)
		reject := "/inbox/" + inbox.Inbox[0].ID + "/reject"
		h.wantStatus(409, h.try("POST", reject, `{}`), "late play")

		h.decideLate("red", "accept", h.wantLate("red guess next after solutions"))
		h.wantStatus(200, h.try("POST", reject, `{}`), "")
		h.wantPlaces("1 red 7 1h20m0s")
	})
}

package handlers

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func TestNotFinishingAvoidsNoPenalty(t *testing.T) {
	withTimedHunt(t, race, func(t *testing.T, h *timedHunt) {
		h.add("back", "out", "absent")
		h.at("0m").start("back", "out")
		h.at("30m").solve("a", "back", "out")
		h.at("80m30s").solve("home", "back")
		h.wantPlaces("1 out 100", "2 back 58 1h20m30s")

		h.at("3h").setState("closed")
		h.wantPlaces("1 back 58 1h20m30s", "not_finished out 100")
		h.wantRows(apitest.Organizer, "include=all",
			"1 back 58 1h20m30s", "not_finished out 100", "not_finished absent 0")
		h.update(race + `,"place_requires":"nothing"`)
		h.wantPlaces("1 out 100", "2 back 58 1h20m30s")
		h.update(race)
		h.setState("open")
		h.wantPlaces("1 out 100", "2 back 58 1h20m30s")
	})
}

// limitedRace ends by itself, and has a limit of lateness.
var limitedRace = `"ends_at":"@3h",` + strings.Replace(race, `"per":"1m"}`, `"per":"1m","max":"30m"},"grace":"5m"`, 1)

func TestPlacesFollowTheEndWithoutClosing(t *testing.T) {
	withTimedHunt(t, limitedRace, func(t *testing.T, h *timedHunt) {
		h.add(`fast,"division":"old"`, `edge,"division":"young"`, `over,"division":"young"`,
			`out1,"division":"young"`, `out2,"division":"old"`, `visitor,"kind":"guest","division":"young"`)
		teams := []string{"fast", "edge", "over", "out1", "out2", "visitor"}
		h.at("0m").start(teams...)
		h.at("10m").solve("a", teams...)
		h.at("20m").solve("home", "visitor")
		h.at("50m").solve("home", "fast")
		h.at("90m").solve("home", "edge")
		h.at("90m1s").solve("home", "over")
		const (
			fast  = "fast 100 50m0s"
			edge  = "edge 40 1h30m0s"
			over  = "over 38 1h30m1s"
			guest = "guest visitor 100 20m0s"
		)

		h.at("3h4m59s")
		h.wantPlaces("1 "+fast, "2 out1 100", "2 out2 100", "4 "+edge, "over_time "+over, guest)
		h.at("3h5m")
		h.wantPlaces("1 "+fast, "2 "+edge, "over_time "+over, "not_finished out1 100", "not_finished out2 100", guest)
		for _, token := range []string{apitest.Organizer, h.tokens["fast"]} {
			h.wantRows(token, "division=young", "1 "+edge, "over_time "+over, "not_finished out1 100", guest)
		}
		var team rest.Team
		h.get(&team, "/teams/out1?rank=true", h.tokens["out1"])
		var feed rest.CTFtimeFeed
		h.get(&feed, "/leaderboard?format=ctftime", "")
		if team.DivisionRank != 0 || len(feed.Standings) != 2 {
			t.Errorf("a team without a place has the division rank %d, and the feed is %+v", team.DivisionRank, feed)
		}

		h.update(strings.Replace(limitedRace, "@3h", "@4h", 1))
		h.wantPlaces("1 "+fast, "2 out1 100", "2 out2 100", "4 "+edge, "over_time "+over, guest)
	})
}

func TestFreezeHidesStatuses(t *testing.T) {
	for _, end := range []string{"open", "closed"} {
		withTimedHunt(t, limitedRace+`,"freeze_at":"@40m"`, func(t *testing.T, h *timedHunt) {
			h.add("back", "out", "over")
			h.at("0m").start("back", "out", "over")
			h.at("10m").solve("a", "back", "out", "over")
			h.at("50m").solve("home", "back")
			h.at("100m").solve("home", "over")
			h.at("4h").setState(end)
			final := []string{"1 back 100 50m0s", "over_time over 20 1h40m0s", "not_finished out 100"}
			h.wantRows(h.tokens["back"], "", "1 back 100", "1 out 100", "1 over 100")
			h.wantRows(apitest.Organizer, "", final...)
			h.organize("POST", "/reveal", "")
			h.wantRows(h.tokens["back"], "", final...)
		})
	}
}

func TestStreamsSendTheLossOfAPlace(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		s.useBubbleTime()
		end := fsm.TimeOf(s.cluster.Now().Std().Add(time.Minute))
		s.organize("PUT", "", fmt.Sprintf(`{"id":"maze","public":true,"ends_at":%q,"ranking":["points"],
			"finish_clue":"home","place_requires":"finish","clock":{"grace":"10s"},
			"clues":[{"id":"a","points":5,"answers":["x"]},{"id":"home","points":1,"answers":["x"]}]}`, end))
		s.answer(t, "red", red, "a", "x")
		s.answer(t, "blue", blue, "home", "x")
		spectator := s.subscribe("", "")
		defer spectator.close()
		f := s.phone("maze", "red", red).connect()
		f.send(rest.ClientMessage{Watch: &rest.Watch{Size: 10}})
		want := func(rank int, status string, order ...fsm.TeamID) {
			t.Helper()
			s.requireFresh(f, "with the status "+status)
			sent := spectator.boards[len(spectator.boards)-1].Leaderboard
			own := sent[slices.Index(order, "red")]
			if own.Team != "red" || own.Rank != rank || own.Status != status || asJSON(f.rows) != asJSON(sent) {
				t.Errorf("the spectator has %s, and the phone %s", asJSON(sent), asJSON(f.rows))
			}
			if f.board.Rank != rank || f.state.Team.PlaceStatus != status {
				t.Errorf("the phone has the rank %d and the team %+v", f.board.Rank, f.state.Team)
			}
		}
		s.elapse(65 * time.Second)
		want(1, "", "red", "blue")
		s.elapse(10 * time.Second)
		want(0, "not_finished", "blue", "red")
	})
}

func TestGuestTakesNoValueOrBonus(t *testing.T) {
	const hunt = `"ranking":["points"],"registration":"open","clues":[{"id":"a","points":100,"first_solves":[7],
		"scoring":{"curve":"linear","minimum":10,"decay":30},"answers":["x"]}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add(`visitor,"kind":"guest"`, "red")
		h.at("1m").solve("a", "visitor")
		h.at("2m").solve("a", "red")
		h.wantPlaces("1 red 107", "guest visitor 100")
		h.wantText(h.try("GET", "/stats", ""), `"teams":1,`)
		h.organize("PATCH", "/teams/visitor", `{"kind":"normal"}`)
		h.wantPlaces("1 visitor 77", "2 red 70")
		h.wantText(h.do(t, "POST", "/v1/hunts/h/teams", "", `{"name":"N","kind":"guest"}`), `"code":"forbidden"`)
	})
}

func TestTiesAreBrokenByTheTimeFromEachStart(t *testing.T) {
	const clue = `"starts_at":"@0m","clues":[{"id":"a","points":10,"answers":["x"]}]`
	for name, tt := range map[string]struct{ fields, slow, fast string }{
		"team clocks": {`"clock":{"start":"team"},`, "slow", "fast"},
		"start list":  {``, `slow,"starts_at":"@0m"`, `fast,"starts_at":"@20m"`},
		"last_solve":  {`"ranking":["solves","last_solve"],`, "slow", `fast,"starts_at":"@20m"`},
	} {
		t.Run(name, func(t *testing.T) {
			withTimedHunt(t, tt.fields+clue, func(_ *testing.T, h *timedHunt) {
				h.add(tt.slow, tt.fast)
				if name == "team clocks" {
					h.at("0m").start("slow")
				}
				h.at("8m45s").solve("a", "slow")
				if name == "team clocks" {
					h.at("20m").start("fast")
				}
				h.at("20m23s").solve("a", "fast")
				h.wantPlaces("1 fast 10 23s", "2 slow 10 8m45s")
			})
		})
	}
}

func TestRegisteringLateGainsNoTime(t *testing.T) {
	withTimedHunt(t, `"state":"draft","clues":[{"id":"a","points":10,"answers":["x"]}]`, func(_ *testing.T, h *timedHunt) {
		h.add("early")
		h.at("0m").setState("open")
		h.at("9m").solve("a", "early")
		h.at("20m").add("late")
		h.at("21m").solve("a", "late")
		h.wantPlaces("1 early 10 9m0s", "2 late 10 21m0s")
	})
}

// The contest has no starts_at, so its copy depends on the time at which it was opened.
func TestProgrammingContest(t *testing.T) {
	const contest = `"state":"draft","ranking":["solves","solve_time"],"time_precision":"1m",
		"attempts":{"cooldown":"none","penalty":"20m","only_if_solved":true},
		"clues":[{"id":"a","answers":["x"]},{"id":"b","answers":["x"]},{"id":"c","answers":["x"]}]`
	withTimedHunt(t, contest, func(t *testing.T, h *timedHunt) {
		h.add("careful", "hasty", "equal", "single", "none")
		h.at("0m").setState("open")
		h.at("30s").solve("a", "single")
		h.at("1m").guess("hasty", "a", "first")
		h.guess("hasty", "a", "second")
		h.guess("hasty", "a", "second") // a duplicate
		h.guess("careful", "c", "never solved")
		h.guess("none", "a", "never solved")
		h.at("5m59s").solve("a", "hasty")
		h.guess("hasty", "a", "after the solve")
		h.at("10m59s").solve("b", "hasty")
		h.at("20m1s").solve("a", "equal")
		h.at("20m59s").solve("a", "careful")
		h.at("30m1s").solve("b", "equal")
		h.at("30m59s").solve("b", "careful")
		want := []string{"1 careful 0 50m0s", "1 equal 0 50m0s", "3 hasty 0 55m0s", "4 single 0 0s"}
		h.wantPlaces(want...)
		h.wantText(h.try("GET", "/teams/none/clues", ""), `"wrong_answer":{"cost":0,"penalty":"20m0s","only_if_solved":true}`)

		h.at("5h").setState("closed")
		var copied rest.Leaderboard
		other := newServerFrom(t, timeAt("48h"))
		other.cluster.Tick()
		other.must(t, nil, "POST", "/v1/archives?results=true", apitest.Organizer,
			h.organize("GET", "/export?results=true", "").body)
		other.must(t, &copied, "GET", "/v1/hunts/h/leaderboard?consistency=strong", apitest.Organizer, "")
		if got := places(copied.Leaderboard); !slices.Equal(got, want) {
			t.Errorf("the copy has %q", got)
		}

		h.update(strings.Replace(contest, "20m", "10m", 1))
		h.wantPlaces("1 hasty 0 35m0s", "2 careful 0 50m0s", "2 equal 0 50m0s", "4 single 0 0s")
		h.update(strings.Replace(contest, "true", "false", 1))
		h.wantPlaces(want...) // the wrong answers were given on the condition of a solve
	})
}

func TestFreezeHidesAStaffClue(t *testing.T) {
	const hunt = `"ranking":["points"],"ends_at":"@2h","freeze_at":"@1h","clues":[{"id":"a","points":1,"answers":["x"]},
		{"id":"song","points":50,"answers":[{"kind":"staff"}]}]`
	for _, granted := range []string{"90m", "3h"} {
		withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
			h.add("red", "blue")
			h.at("1m").solve("a", "red", "blue")
			h.at(granted).adjust("red", `"kind":"solve","clue":"song"`)
			h.wantRows(h.tokens["blue"], "", "1 blue 1", "1 red 1")
			h.wantRows(apitest.Organizer, "", "1 red 51", "2 blue 1")
			h.organize("POST", "/reveal", "")
			h.wantPlaces("1 red 51", "2 blue 1")
		})
	}
}

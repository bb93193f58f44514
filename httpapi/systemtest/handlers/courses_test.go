package handlers

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// loop visits post 31 twice.
const loop = `"starts_at":"@0m","ranking":["solves","last_solve"],"rounds":[{"id":"r","order":"fixed"}],
	"stations":[{"id":"31","code":"POST-THIRTY-ONE","lat":47.2,"lon":8.5},{"id":"32","code":"POST-THIRTY-TWO"}],
	"clues":[{"id":"out","round":"r","location":{},"answers":[{"kind":"code","station":"31"}]},
	{"id":"turn","round":"r","answers":[{"kind":"code","station":"32"}]},
	{"id":"back","round":"r","answers":[{"kind":"code","station":"31"}]}]`

// wantScan sends a code without a clue, and compares the verdict and the clue.
func (h *timedHunt) wantScan(team, code, want string) {
	h.t.Helper()
	var s rest.Submission
	h.post(&s, "/teams/"+team+"/submissions", h.tokens[team], fmt.Sprintf(`{"answer":%q}`, code))
	if got := strings.TrimSpace(s.Verdict + " " + string(s.Clue)); got != want {
		h.t.Errorf("%s scans %s: %s, want %s", team, code, got, want)
	}
}

func TestStationInALoop(t *testing.T) {
	withTimedHunt(t, loop, func(t *testing.T, h *timedHunt) {
		h.add("red")
		clues := h.at("1m").get(nil, "/teams/red/clues", h.tokens["red"])
		h.wantText(clues, `"lat":47.2,"lon":8.5`)
		if seen := clues.body + h.get(nil, "", h.tokens["red"]).body; strings.Contains(seen, "THIRTY") {
			t.Errorf("a team sees a code: %s", seen)
		}
		h.wantScan("red", "POST-THIRTY-TWO", "incorrect")
		h.at("90s").wantScan("red", "post thirty one", "correct out")
		h.at("2m").wantScan("red", "POST-THIRTY-ONE", "already_solved out")
		h.at("3m").wantScan("red", "POST-THIRTY-TWO", "correct turn")
		h.wantRejudge(`{"revoke":true}`)
		h.at("4m").wantScan("red", "https://example.org/h/h/c#POST-THIRTY-ONE", "correct back")
		h.wantRejudge(`{"revoke":true}`)
		h.wantPlaces("1 red 0 4m0s")
	})
}

func TestRejudgeOfAStationInALoop(t *testing.T) {
	// All clues are open, so each of the two scans could count for both.
	unordered := strings.Replace(loop, `,"order":"fixed"`, "", 1)
	withTimedHunt(t, strings.Replace(unordered, "POST-THIRTY-ONE", "MISPRINTED", 1), func(_ *testing.T, h *timedHunt) {
		h.add("once", "twice")
		h.at("1m").wantScan("once", "POST-THIRTY-ONE", "incorrect")
		h.wantScan("twice", "POST-THIRTY-ONE", "incorrect")
		h.at("5m").play("twice", "/submissions", `{"answer":"POST-THIRTY-ONE"}`)
		h.update(unordered)
		for range 2 {
			h.rejudge(`{}`)
			h.wantText(h.try("GET", "/teams/once", ""), `"solves":1,`)
			h.wantPlaces("1 twice 0 5m0s", "2 once 0 1m0s")
		}
	})
}

func TestRejudgeFollowsALoop(t *testing.T) {
	withTimedHunt(t, strings.Replace(loop, "POST-THIRTY-ONE", "MISPRINTED", 1), func(_ *testing.T, h *timedHunt) {
		h.add("red")
		for i, code := range []string{"ONE", "TWO", "ONE"} {
			h.at(fmt.Sprint(i+1, "m")).play("red", "/submissions", `{"answer":"POST-THIRTY-`+code+`"}`)
		}
		h.update(loop)
		h.rejudge(`{}`)
		h.wantText(h.try("GET", "/teams/red", ""), `"solves":3,`)
		h.wantPlaces("1 red 0 3m0s")
	})
}

// twoCourses have the first station and the finish in common.
const twoCourses = `"starts_at":"@0m","ranking":["elapsed"],"finish_clue":"home","place_requires":"finish",
	"stations":[{"id":"a","code":"post-code-a"},{"id":"b","code":"post-code-b"},{"id":"c","code":"post-code-c"},
		{"id":"f","code":"post-code-f"}],
	"divisions":[{"id":"short","rounds":["short"]},{"id":"long","rounds":["long"]}],
	"rounds":[{"id":"short","order":"fixed"},{"id":"long","order":"fixed"}],
	"clues":[{"id":"s1","round":"short","answers":[{"kind":"code","station":"a"}]},
	{"id":"l1","round":"long","answers":[{"kind":"code","station":"a"}]},
	{"id":"l2","round":"long","answers":[{"kind":"code","station":"b"}]},
	{"id":"l3","round":"long","answers":[{"kind":"code","station":"c"}]},
	{"id":"home","unlock":{"any":["s1","l3"]},"answers":[{"kind":"code","station":"f"}]}]`

// run registers a team in a division, and lets it scan a station each minute, from the given one on.
func (h *timedHunt) run(team, division string, minute int, stations string) {
	h.t.Helper()
	var created rest.TeamCreated
	h.post(&created, "/teams", apitest.Organizer, fmt.Sprintf(`{"id":%q,"name":%[1]q,"division":%q}`, team, division))
	h.tokens[team] = created.Token
	for i, station := range strings.Fields(stations) {
		h.at(fmt.Sprint(minute+i, "m")).play(team, "/submissions", `{"answer":"post-code-`+station+`"}`)
	}
}

// wantResults compares the rank or the status of each team on the leaderboard, and its solves.
func (h *timedHunt) wantResults(want string) {
	h.t.Helper()
	var board struct {
		Leaderboard []struct {
			Rank, Solves int
			Team, Status string
		}
	}
	h.get(&board, "/leaderboard?consistency=strong", apitest.Organizer)

	var rows []string
	for _, row := range board.Leaderboard {
		rows = append(rows, fmt.Sprint(cmp.Or(row.Status, fmt.Sprint(row.Rank)), " ", row.Team, " ", row.Solves))
	}
	if got := strings.Join(rows, ", "); got != want {
		h.t.Errorf("the results are %q, want %q", got, want)
	}
}

func TestMovedTeamIsRankedByItsNewCourse(t *testing.T) {
	withTimedHunt(t, twoCourses, func(t *testing.T, h *timedHunt) {
		move := func(team, division string) {
			h.must(t, nil, "PATCH", "/v1/hunts/h/teams/"+team, apitest.Organizer, `{"division":"`+division+`"}`)
		}
		h.run("quick", "short", 1, "a f")
		h.run("misfiled", "short", 3, "a b c f") // it has run the long course
		h.run("slow", "long", 7, "a b c f")
		h.post(nil, "/state", apitest.Organizer, `{"state":"closed"}`)

		move("quick", "long")
		move("misfiled", "long")
		h.wantResults("1 slow 4")

		h.rejudge(`{"team":"misfiled"}`)
		h.wantResults("1 misfiled 4, 2 slow 4")
		h.rejudge(`{}`)
		h.wantResults("1 misfiled 4, 2 slow 4, not_finished quick 1")

		move("quick", "short")
		h.wantResults("1 quick 2, 2 misfiled 4, 3 slow 4")

		for body, want := range map[string]int{
			`{"team":"nobody"}`: 404, `{"team":"No one"}`: 400, `{"team":"slow","clue":"l1","accept":"x"}`: 400,
		} {
			if a := h.try("POST", "/rejudge", body); a.status != want {
				t.Errorf("%s: %d %s", body, a.status, a.body)
			}
		}
	})
}

func TestRejudgeFollowsACorrectedCourse(t *testing.T) {
	withTimedHunt(t, twoCourses, func(_ *testing.T, h *timedHunt) {
		h.run("early", "long", 1, "c a f") // out of order
		h.run("late", "long", 4, "a c f")  // station b has been stolen
		h.update(strings.Replace(twoCourses, `{"id":"l2","round":"long","answers":[{"kind":"code","station":"b"}]},`, "", 1))
		h.post(nil, "/state", apitest.Organizer, `{"state":"closed"}`)

		h.rejudge(`{}`)
		h.wantResults("1 late 3, not_finished early 1")
		h.wantRejudge(`{"revoke":true}`)
	})
}

func TestGeneratedStationCodeSurvivesEdits(t *testing.T) {
	generated := strings.Replace(loop, `"code":"POST-THIRTY-ONE",`, "", 1)
	withTimedHunt(t, generated, func(t *testing.T, h *timedHunt) {
		var before struct {
			Document struct{ Stations []struct{ Code string } }
		}
		h.get(&before, "", apitest.Organizer)
		h.update(strings.NewReplacer(`"out"`, `"renamed"`, "47.2", "47.3").Replace(generated))
		h.add("red")
		h.at("1m").wantScan("red", before.Document.Stations[0].Code, "correct renamed")
		h.wantText(h.try("GET", "/teams/red/clues", ""), `"lat":47.3`)
	})
}

func TestDivisionsHaveTheirCoursesAndLimits(t *testing.T) {
	const hunt = `"public":false,"registration":"open","starts_at":"@0m","ranking":["solves"],"clock":{"limit":"1h"},
		"divisions":[{"id":"short","title":"Short course","rounds":["s"],"limit":"30m"},{"id":"long","rounds":["l"]}],
		"stations":[{"id":"31","code":"POST-THIRTY-ONE"}],"rounds":[{"id":"s"},{"id":"l"}],
		"clues":[{"id":"s1","round":"s","answers":[{"kind":"code","station":"31"}]},
		{"id":"l1","round":"l","answers":[{"kind":"code","station":"31"}]},{"id":"all","answers":["x"]}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.wantText(h.get(nil, "", ""),
			`"divisions":[{"id":"short","title":"Short course","limit":"30m0s"},{"id":"long","title":"long"}]`)
		const choices = "must be one of the hunt's divisions: short, long"
		for _, body := range []string{`{"name":"N"}`, `{"name":"N","division":"medium"}`} {
			h.wantText(h.do(t, "POST", "/v1/hunts/h/teams", "", body), choices)
			h.wantText(h.try("POST", "/teams:batch", body+"\n"), choices)
		}
		h.wantText(h.do(t, "POST", "/v1/hunts/h/teams", "", `{"name":"N","division":"long"}`), `"token"`)
		h.add(`kid,"division":"short"`, `pro,"division":"long"`)
		h.wantText(h.try("PATCH", "/teams/kid", `{"division":""}`), choices)

		h.at("1m").wantClues("kid", "s1", "all")
		h.wantClues("pro", "l1", "all")
		h.wantText(h.play("kid", "/submissions", `{"clue":"l1","answer":"POST-THIRTY-ONE"}`), `"code":"clue_locked"`)
		h.wantScan("kid", "POST-THIRTY-ONE", "correct s1")
		h.wantScan("pro", "POST-THIRTY-ONE", "correct l1")
		h.wantText(h.at("30m").play("kid", "/submissions", `{"clue":"all","answer":"x"}`), `"code":"hunt_over"`)
		h.solve("all", "pro")
		h.rejudge(`{}`)
		h.wantRows(apitest.Organizer, "division=short", "1 kid 0")
		h.wantText(h.try("GET", "/teams/kid", ""), `"solves":1,`)

		h.organize("PATCH", "/teams/kid", `{"division":"long"}`)
		h.wantScan("kid", "POST-THIRTY-ONE", "correct l1")
	})
}

func TestWaitingPhotoLetsTheRouteGoOn(t *testing.T) {
	const hunt = `"ranking":["points"],"rounds":[{"id":"r","order":"fixed"}],"clues":[
		{"id":"pose","round":"r","points":10,"answers":[{"kind":"photo"}]},{"id":"next","round":"r","answers":["x"]}]`
	withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
		h.add("red")
		h.at("1m").wantClues("red", "pose")
		item := h.sendPhoto("red", "pose", 1)
		h.wantClues("red", "pose", "next")
		h.organize("POST", "/inbox/"+item+"/reject", `{}`)
		h.at("2m").solve("next", "red")
		h.wantPlaces("1 red 0")
	})
}

func TestMissWithinItsAccuracySpendsNothing(t *testing.T) {
	const hunt = `"ranking":["points","last_score"],"starts_at":"@0m",
		"attempts":{"limit":3,"cost":1,"cooldown":{"after":1,"base":"1m"}},
		"clues":[{"id":"a","points":10,"answers":[{"kind":"geo","lat":47.2,"lon":8.5,"radius_m":25}]}]`
	north := func(meters, accuracy float64) string {
		return `{"clue":"a",` + positionAt(47.2+meters/111_175, 8.5, accuracy) + `}`
	}
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add("near", "far", "paper")
		h.at("1m")
		for i, meters := range []float64{27, 30, 32, 27} { // the last is a retry
			h.wantText(h.play("near", "/submissions", north(meters, 40), "Idempotency-Key", fmt.Sprint(i%3)),
				`"code":"poor_fix"`)
		}
		h.wantText(h.try("GET", "/teams/near/clues", ""), `"attempts_left":3`)
		h.wantText(h.try("GET", "/stats", ""), `"poor_fix":3`)
		h.wantText(h.try("GET", "/submissions?verdict=poor_fix", ""), `"submission":"3"`)
		if n := h.metric(t, `cairn_submissions_total{verdict="poor_fix"}`); n != "4" {
			t.Errorf("the metric counts %s", n)
		}
		h.wantText(h.play("far", "/submissions", north(70, 40)), `"verdict":"incorrect"`, `"next_attempt_at":"@2m"`)
		h.wantText(h.at("2m").try("POST", "/submissions:batch", `{"key":"k","team":"paper",`+north(30, 40)[1:]+"\n"),
			`"verdict":"poor_fix"`)

		h.at("9m").update(strings.Replace(hunt, ":25", ":35", 1))
		h.rejudge(`{}`)
		h.wantPlaces("1 near 10 1m0s", "2 paper 10 2m0s", "3 far -1")
	})
}

func TestWalkToAPinCostsNothing(t *testing.T) {
	const hunt = `"starts_at":"@0m","attempts":{"limit":2,"cost":1,"cooldown":{"after":1,"base":"1m"}},"clues":[
		{"id":"pin","points":10,"location":{"show":"exact"},"answers":[{"kind":"geo","lat":47.2,"lon":8.5}]},
		{"id":"arrive","points":10,"location":{"lat":47.2,"lon":8.5},"arrive":{"within_m":30},"answers":["x"]},
		{"id":"near","points":10,"location":{"lat":47.2,"lon":8.5,"required_within_m":30},"answers":["x"]},
		{"id":"hidden","points":10,"answers":[{"kind":"geo","lat":47.2,"lon":8.5}]}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		send := func(clue, answer string, lat float64) response {
			return h.play("red", "/submissions", `{"clue":"`+clue+`",`+answer+positionAt(lat, 8.5, 5)+`}`)
		}
		h.add("red")
		h.at("1m")

		for _, lat := range []float64{47.204, 47.203, 47.202, 47.201} {
			h.wantText(send("pin", "", lat), `"code":"not_there"`, "m from this clue's place")
			h.wantText(send("arrive", "", lat), `"code":"not_there"`)
			h.wantText(send("near", `"answer":"x",`, lat), `"code":"not_there"`)
		}
		h.wantText(send("pin", "", 47.2), `"verdict":"correct"`, `"attempts":0`, `"score":10`)
		h.wantText(send("arrive", "", 47.2), `"verdict":"arrived"`)
		h.wantText(send("near", `"answer":"x",`, 47.2), `"verdict":"correct"`, `"score":20`)

		h.wantText(send("hidden", "", 47.201), `"verdict":"incorrect"`, `"score":19`, `"next_attempt_at":"@2m"`)
	})
}

func TestGuessFromTooFarCanBeRejudged(t *testing.T) {
	const hunt = `"starts_at":"@0m","misses":"charged","attempts":{"limit":1,"cooldown":{"after":1,"base":"1m"}},
		"clues":[{"id":"a","points":10,"answers":["x"],"location":{"lat":47.2,"lon":8.5,"required_within_m":40}}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		guess := func(team, answer string, lat float64) response {
			return h.play(team, "/submissions", fmt.Sprintf(`{"clue":"a","answer":%q,%s}`, answer, positionAt(lat, 8.5, 5)))
		}
		h.add("right", "wrong")
		h.at("1m")
		h.wantText(guess("right", "x", 47.21), `"code":"not_there"`, `"next_attempt_at":"@2m"`)
		h.wantText(guess("right", "x", 47.2), `"code":"cooldown"`)
		h.wantText(guess("wrong", "y", 47.21), `"code":"not_there"`)
		h.at("2m")
		h.wantText(guess("wrong", "y", 47.2), `"verdict":"incorrect"`)
		if a := h.get(nil, "/wrong_answers", apitest.Organizer); strings.Contains(a.body, `"answer":"x"`) {
			t.Errorf("the right answer is listed as wrong: %s", a.body)
		}
		h.wantRejudge(`{}`)

		h.update(strings.Replace(hunt, "47.2,", "47.21,", 1))
		h.wantRejudge(`{}`, "right a unsolved solved x 10")
		h.wantPlaces("1 right 10 1m0s")
	})
}

func TestGuessesFromTooFarDoNotEscapeTheLimit(t *testing.T) {
	const hunt = `"starts_at":"@0m","attempts":{"limit":1,"cooldown":{"after":9,"base":"1m"}},
		"clues":[{"id":"a","points":10,"answers":["x"],"location":{"lat":47.2,"lon":8.5,"required_within_m":40}}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add("first", "second")
		h.at("1m")
		for _, g := range [][2]string{{"first", "x"}, {"first", "y"}, {"second", "y"}, {"second", "x"}} {
			body := fmt.Sprintf(`{"clue":"a","answer":%q,%s}`, g[1], positionAt(47.21, 8.5, 5))
			h.wantText(h.play(g[0], "/submissions", body), `"code":"not_there"`)
		}
		h.update(strings.Replace(hunt, "47.2,", "47.21,", 1))
		h.wantRejudge(`{}`, "first a unsolved solved x 10")
	})
}

func TestOnlyOrganizersNameUndeclaredDivisions(t *testing.T) {
	h := newTestHunt(t, `"registration":"open"`)
	register := func(token, body string) response { return h.do(t, "POST", "/v1/hunts/h/teams", token, body) }

	register(apitest.Organizer, `{"name":"A","division":"junior"}`).is(t, 201, "an organizer's division")
	for _, division := range []string{"junior", "Junior", "junior "} {
		register("", `{"name":"B","division":"`+division+`"}`).is(t, 400, "a player's division "+division)
	}
	register("", `{"name":"B"}`).is(t, 201, "a player without a division")
}

// The skip would unlock the finish without the long course.
func TestMoveDoesNotCarryASkipPastTheCourse(t *testing.T) {
	const home = `{"id":"home","unlock":{"any":["s1","l3"]},`
	withTimedHunt(t, strings.Replace(twoCourses, home,
		`{"id":"last","unlock":{"any":["s1","l3"]},"skip":{},"answers":["x"]},{"id":"home","unlock":"last",`, 1,
	), func(_ *testing.T, h *timedHunt) {
		h.run("quick", "short", 1, "a")
		h.at("2m").play("quick", "/skips", `{"clue":"last"}`)
		h.at("3m").wantScan("quick", "post-code-f", "correct home")
		h.wantText(h.try("PATCH", "/teams/quick", `{"division":"long"}`), "conflict", "has skipped clue last")

		h.adjust("quick", `"kind":"unlock","clue":"last","at":"@2m"`)
		h.organize("PATCH", "/teams/quick", `{"division":"long"}`)
	})
}

// Each case corrects a hunt in which a team has scanned the stations b, a, b and b, at the place of b.
func TestRejudgeOfScans(t *testing.T) {
	hunt := func(clues string) string {
		clues = regexp.MustCompile(`@([a-c])`).ReplaceAllString(clues, `"answers":[{"kind":"code","station":"$1"}]`)
		return `"stations":[{"id":"a","code":"post-code-a"},{"id":"b","code":"post-code-b","lat":50,"lon":8},
			{"id":"c","code":"post-code-c"}],"clues":` + clues
	}
	for name, tt := range map[string]struct{ wrong, right, want string }{
		"a scan that was only an arrival solves a clue": {
			`[{"id":"task","arrive":{"station":"b"},"answers":["x"]},{"id":"post",@c}]`,
			`[{"id":"task","arrive":{"station":"b"},"answers":["x"]},{"id":"post",@b}]`,
			"post 3m0s",
		},
		"a scan is the arrival that a later one needs": {
			`[{"id":"stolen",@c},{"id":"post","unlock":"stolen","arrive":{"station":"a"},@b}]`,
			`[{"id":"post","arrive":{"station":"a"},@b}]`,
			"post 3m0s",
		},
		"a scan at a locked clue has kept its position": {
			`[{"id":"stolen",@c},{"id":"post","unlock":"stolen","location":{"required_within_m":50},@b}]`,
			`[{"id":"post","location":{"required_within_m":50},@b}]`,
			"post 1m0s",
		},
		"a revoked clue unlocks nothing": {
			`[{"id":"extra",@a},{"id":"first",@c},{"id":"post","unlock":{"at_least":1},@b}]`,
			`[{"id":"first",@c},{"id":"post","unlock":{"at_least":1},@b}],"revoked_clues":["extra"]`,
			"",
		},
	} {
		t.Run(name, func(t *testing.T) {
			withTimedHunt(t, hunt(tt.wrong), func(t *testing.T, h *timedHunt) {
				h.add("red")
				for i, station := range []string{"b", "a", "b", "b"} {
					scan := `{"answer":"post-code-` + station + `","position":{"lat":50,"lon":8,"accuracy_m":5}}`
					a := h.at(fmt.Sprint(i+1, "m")).play("red", "/submissions", scan)
					if strings.Contains(a.body, "incorrect") && strings.Contains(a.body, "position") {
						t.Errorf("the response shows that the code is real: %s", a.body)
					}
				}
				h.wantRejudge(`{"revoke":true}`)

				h.update(hunt(tt.right))
				h.rejudge(`{"revoke":true}`)
				h.wantRejudge(`{"revoke":true}`)
				var team rest.Team
				h.get(&team, "/teams/red", apitest.Organizer)
				var got []string
				for _, c := range team.Clues {
					if c.SolvedAt != nil {
						after := time.Duration(*c.SolvedAt-timeAt("0m")) * time.Microsecond
						got = append(got, fmt.Sprint(c.ID, " ", after))
					}
				}
				if strings.Join(got, ", ") != tt.want {
					t.Errorf("the solves are %q, want %q", got, tt.want)
				}
			})
		})
	}
}

// A clue that has a station's code already cannot use it, so it must not reject the scan for missing its place.
func TestFoundPartTakesNoScan(t *testing.T) {
	withTimedHunt(t, `"stations":[{"id":"a","code":"post-code-a"},{"id":"b","code":"post-code-b"}],"clues":[
		{"id":"both","require":"all","location":{"lat":50,"lon":8,"required_within_m":60},
		 "answers":[{"kind":"code","station":"a"},{"kind":"code","station":"b"}]},
		{"id":"next","answers":[{"kind":"code","station":"a"}]}]`, func(_ *testing.T, h *timedHunt) {
		h.at("0m").add("red")
		scan := func(accuracy string) response {
			return h.play("red", "/submissions",
				`{"answer":"post-code-a","position":{"lat":50,"lon":8,"accuracy_m":`+accuracy+`}}`)
		}
		h.wantText(scan("5"), `"verdict":"partial"`, `"clue":"both"`)
		h.wantText(scan("500"), `"verdict":"correct"`, `"clue":"next"`)
	})
}

package handlers

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const day = 24 * time.Hour

const personalClues = `"clues":[{"id":"pose","points":10,"answers":[{"kind":"photo"}]},
	{"id":"pier","points":5,"answers":[{"kind":"geo","lat":47.2,"lon":8.5}]},
	{"id":"word","answers":["kelp"],"hints":[{"id":"h","text":"Weed"}],"skip":{}},
	{"id":"sign","unlock":"word","answers":[{"kind":"code","value":"7KQ2M9XD40TB"}],
	 "location":{"lat":47.2,"lon":8.5,"required_within_m":50}}]`

// personalTraces are the strings that playPersonally leaves, by kind.
func personalTraces() map[string][]string {
	return map[string][]string{
		"photos": {mediaID(photo(1)), "Nice hat"}, "positions": {"47.200012"},
		"nicknames": {"Matilda"}, "questions": {"I feel ill", "Your father"},
	}
}

func (h *testHunt) playPersonally(team string) {
	h.t.Helper()
	send := func(path, fields string) {
		h.post(nil, "/teams/"+team+path, h.tokens[team], `{"player":"Matilda",`+fields+`}`)
	}
	h.post(nil, "/media", h.tokens[team], photo(1))
	send("/submissions", `"clue":"pose","media":"`+mediaID(photo(1))+`"`)
	send("/requests", `"text":"I feel ill"`)
	send("/submissions", `"clue":"pier",`+positionAt(47.200012, 8.5, 5))
	send("/hints", `"clue":"word","hint":"h"`)
	send("/skips", `"clue":"word"`)
	h.post(nil, "/inbox/"+team+".2/reject", apitest.Organizer, `{"reason":"Nice hat"}`)
	h.post(nil, "/inbox/"+team+".3/answer", apitest.Organizer, `{"text":"Your father is coming"}`)
}

// wantErased checks which kinds are missing from a team's history.
func (h *testHunt) wantErased(team, kinds string) {
	h.t.Helper()
	var all string
	for _, path := range []string{"/submissions", "/timeline", "/requests", "/clues"} {
		all += h.get(nil, "/teams/"+team+path, apitest.Organizer).body
	}
	for kind, traces := range personalTraces() {
		for _, trace := range traces {
			if want := kinds != "all" && kinds != kind; strings.Contains(all, trace) != want {
				h.t.Errorf("team %s has %q: %t, want %t", team, trace, !want, want)
			}
		}
	}
}

func TestEraseByKindAndTeam(t *testing.T) {
	for kind := range personalTraces() {
		h := newTestHunt(t, personalClues, "red", "blue")
		h.playPersonally("red")
		h.playPersonally("blue")
		for body, status := range map[string]int{
			`{"teams":[]}`: 400, `{"teams":["blue"],"photos":false}`: 400, `{"teams":["blue","typo"]}`: 404,
		} {
			h.wantStatus(t, status, "POST", "/v1/hunts/h/erase", apitest.Organizer, body)
		}
		h.post(nil, "/erase", apitest.Organizer, `{"teams":["red"],"`+kind+`":true}`)
		h.wantErased("red", kind)
		h.wantErased("blue", "none")
		h.post(nil, "/erase", apitest.Organizer, `{"teams":["blue"]}`)
		h.wantErased("blue", "all")
		if e := h.lastEvent("blue"); e.Type != "erased" || e.Score != 5 {
			t.Errorf("the last event is %+v", e)
		}
	}
}

func TestPhotosAreNotCached(t *testing.T) {
	h := newTestHunt(t, personalClues, "red")
	h.playPersonally("red")
	for path, token := range map[string]string{"/media/": h.tokens["red"], "/inbox/red.2/media/": apitest.Organizer} {
		got := h.get(nil, path+mediaID(photo(1)), token).header.Get("Cache-Control")
		if !strings.Contains(got, "no-store") {
			t.Errorf("%s has Cache-Control: %s", path, got)
		}
	}
}

func TestOnlyUsedPositionsAreStored(t *testing.T) {
	h := newTestHunt(t, personalClues, "red")
	for i, tt := range []struct {
		guess  string
		stored bool
	}{
		{`"clue":"pier"`, true},
		{`"answer":"7KQ2M9XD40TB"`, false}, // or the history would show that a locked clue has this code
		{`"clue":"word","answer":"kelp"`, false},
		{`"answer":"7KQ2M9XD40TB"`, true},
	} {
		body := `{` + tt.guess + `,` + positionAt(47.200012789, 8.5, 5) + `}`
		for range 2 {
			h.must(t, nil, "POST", "/v1/hunts/h/teams/red/submissions", h.tokens["red"], body,
				"Idempotency-Key", fmt.Sprint(i))
		}
		var list rest.Submissions
		h.get(&list, "/teams/red/submissions", apitest.Organizer)
		if p := list.Submissions[0].Position; (p != nil) != tt.stored || (p != nil && p.Lat != 47.200013) {
			t.Errorf("guess %d has the position %+v", i, p)
		}
	}
}

// agingHunt is a hunt in virtual time, in which team red has played and team idle has not.
type agingHunt struct {
	*testHunt
	skew  time.Duration // of the cluster's clock
	codes map[string]string
}

func withAgingHunt(t *testing.T, settings string, test func(*agingHunt)) {
	synctest.Test(t, func(t *testing.T) {
		h := &agingHunt{testHunt: newTestHunt(t, settings+personalClues, "red", "idle"), codes: map[string]string{}}
		start := time.Now()
		h.cluster.Clock = func() fsm.Time { return fsm.TimeOf(apitest.Start.Std().Add(time.Since(start) + h.skew)) }
		for id := range h.tokens {
			var team rest.Team
			h.get(&team, "/teams/"+id, apitest.Organizer)
			h.codes[id] = team.JoinCode
		}
		h.playPersonally("red")
		test(h)
	})
}

// wait lets time pass without requests.
func (h *agingHunt) wait(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		time.Sleep(10 * time.Minute)
		h.cluster.Tick()
		h.cluster.Game().Hooks().Maintain(h.t.Context())
	}
}

func (h *agingHunt) join(team string) int {
	return h.do(h.t, "POST", "/v1/hunts/h/join", "", `{"code":"`+h.codes[team]+`"}`).status
}

// wantExpired checks that the code and the token of exactly these teams are rejected.
func (h *agingHunt) wantExpired(teams string) {
	h.t.Helper()
	for id, token := range h.tokens {
		want := "200 200"
		if strings.Contains(teams, id) {
			want = "404 401"
		}
		if got := fmt.Sprint(h.join(id), h.do(h.t, "GET", "/v1/hunts/h/teams/"+id, token, "").status); got != want {
			h.t.Errorf("the code and the token of team %s get %s, want %s", id, got, want)
		}
	}
}

const tenDays = `"privacy":{"retain":"10d"},`

// A player must be able to read the notice before joining, also where the hunt is otherwise hidden.
func TestPrivacyNoticeOfAPrivateHunt(t *testing.T) {
	const hunt = `"public":false,"registration":"open","privacy":{"notice":"Ask Ms. Okafor.","retain":"7d"},
		"clues":[{"id":"a","answers":["x"]}]`
	const notice = `"privacy":{"notice":"Ask Ms. Okafor.","retain":"7d"}`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add("red")
		lookAtCard := `{"dry_run":true,"code":"` + h.joinCode(t, "h", "red") + `"}`

		h.wantText(h.get(nil, "", ""), notice)
		h.wantText(h.must(t, nil, "POST", "/v1/hunts/h/join", "", lookAtCard), notice)
	})
}

func TestRetention(t *testing.T) {
	withAgingHunt(t, tenDays, func(h *agingHunt) {
		h.wait(9 * day)
		var last rest.Submission
		h.post(&last, "/teams/red/submissions", h.tokens["red"], `{"clue":"pier",`+positionAt(47.2, 8.5, 5)+`}`)
		var r rest.Retention
		h.get(&r, "/retention", apitest.Organizer)
		if r.Scheduled != 1 || r.First.Std().Sub(last.At.Std()) != 10*day {
			t.Errorf("the retention is %+v after play at %v", r, last.At)
		}

		// The console's list of hunts asks only for the erasures that are near.
		for margin, want := range map[time.Duration]int{-day: 0, day: 1} {
			var near rest.Retention
			h.get(&near, "/retention?until="+fsm.TimeOf(r.First.Std().Add(margin)).String(), apitest.Organizer)
			if int(near.Scheduled) != want {
				t.Errorf("until %v after the erasure, the retention is %+v, want %d teams", margin, near, want)
			}
		}

		h.wait(9 * day)
		h.wantExpired("")
		h.wantErased("red", "none")
		h.wait(2 * day)
		h.wantExpired("red")
		h.wantErased("red", "all")
		h.wantStatus(t, 404, "GET", "/v1/hunts/h/media/"+mediaID(photo(1)), apitest.Organizer, "")
		var team rest.Team
		h.get(&team, "/teams/red", apitest.Organizer)
		if team.Name != "Team red" || team.Score != 5 || team.JoinCode != "" {
			t.Errorf("the expired team is %+v", team)
		}
		h.post(nil, "/teams/red/reset", apitest.Organizer, "")

		h.post(nil, "/state", apitest.Organizer, `{"state":"paused"}`)
		h.wait(20 * day)
		h.post(nil, "/state", apitest.Organizer, `{"state":"closed"}`)
		h.wait(9 * day)
		h.wantExpired("red")
		h.wait(2 * day)
		h.wantExpired("red idle")

		h.post(&team, "/teams/red/join_code", apitest.Organizer, "")
		h.codes["red"] = team.JoinCode
		h.wait(9 * day)
		if status := h.join("red"); status != 200 {
			t.Errorf("a new code gets %d", status)
		}
		h.wait(2 * day)
		h.wantExpired("red idle")
	})
}

func TestRetentionErasesNameOfOnePerson(t *testing.T) {
	withAgingHunt(t, `"solo":true,`+tenDays, func(h *agingHunt) {
		h.must(h.t, nil, "PATCH", "/v1/hunts/h/teams/red", apitest.Organizer, `{"name":"Ada Lovelace"}`)

		h.wait(11 * day)

		h.wantExpired("red")
		for _, path := range []string{"/teams/red", "/teams/red/timeline", "/leaderboard"} {
			body := h.get(nil, path, apitest.Organizer).body
			if strings.Contains(body, "Lovelace") || strings.Contains(body, "Team red") {
				t.Errorf("%s still has a name: %s", path, body)
			}
		}
	})
}

// An id outlives its team in the audit log, so it must not contain a name.
func TestIDsOfAListContainNoName(t *testing.T) {
	h := newTestHunt(t, personalClues, "red")

	var list rest.TeamImport
	url := rest.ReadRoster.URL(rest.ReadRosterParams{Hunt: "h"})
	h.must(t, &list, "POST", url, apitest.Organizer, "Name\nTeam red\nGrace Hopper\n", "Content-Type", "text/csv")

	if list.Rows[0].Team.ID != "red" || strings.Contains(string(list.Rows[1].Team.ID), "hopper") {
		t.Errorf("the list has the rows %+v", list.Rows)
	}
}

func TestErasureOfNicknamesErasesNameOfOnePerson(t *testing.T) {
	for _, solo := range []bool{false, true} {
		withAgingHunt(t, fmt.Sprintf(`"solo":%t,`, solo)+tenDays, func(h *agingHunt) {
			for _, kind := range []string{"photos", "nicknames"} {
				h.must(h.t, nil, "POST", "/v1/hunts/h/erase", apitest.Organizer, `{"`+kind+`":true}`)

				erased := !strings.Contains(h.get(nil, "/teams/red", apitest.Organizer).body, "Team red")
				if want := solo && kind == "nicknames"; erased != want {
					t.Errorf("solo %t, after erasing %s: name erased = %t, want %t", solo, kind, erased, want)
				}
			}
		})
	}
}

func TestRetentionCountsFromEnd(t *testing.T) {
	end := fmt.Sprintf(`"ends_at":%q,`, apitest.Start.Std().Add(20*day).Format(time.RFC3339))
	withAgingHunt(t, tenDays+end, func(h *agingHunt) {
		h.wait(29 * day)
		h.wantExpired("")
		h.wait(2 * day)
		h.wantExpired("red idle")
		expired := h.get(nil, "/export?results=true", apitest.Organizer).body
		h.must(t, nil, "POST", "/v1/archives?results=true&id=expired", apitest.Organizer, expired)
	})
}

func TestWrongClockErasesNothing(t *testing.T) {
	withAgingHunt(t, tenDays, func(h *agingHunt) {
		for range 2 { // at the start of the process, and later
			h.skew = 365 * day
			h.guess("idle", "word", "kelp") // advances the log time
			h.wait(50 * time.Minute)
			h.skew = 0
			h.wait(day)
			h.wantErased("red", "none")
		}
		h.skew = 11 * day // a laptop was suspended
		h.wait(2 * time.Hour)
		h.wantErased("red", "all")
	})
}

// setClock sets the offset of the cluster's clock, which may move it backward.
func (h *agingHunt) setClock(skew time.Duration) {
	h.skew = skew
	h.cluster.SetBack()
}

func TestPeriodsStartAgainAfterSlowClock(t *testing.T) {
	for name, use := range map[string]func(*agingHunt){
		"play":    func(h *agingHunt) { h.guess("idle", "word", "kelp") },
		"closing": func(h *agingHunt) { h.post(nil, "/state", apitest.Organizer, `{"state":"closed"}`) },
	} {
		t.Run(name, func(t *testing.T) {
			withAgingHunt(t, tenDays, func(h *agingHunt) {
				h.wait(8 * day)
				h.setClock(-365 * day)
				use(h)
				h.wait(2 * time.Hour)
				h.setClock(-30 * day) // a first attempt at a correction
				h.wait(2 * time.Hour)

				h.setClock(0)
				h.wait(10*day - time.Hour)
				h.wantErased("red", "none")
				h.wait(2 * time.Hour)
				h.wantErased("red", "all")
			})
		})
	}
}

func TestSlowClockKeepsDatesOfUnusedHunt(t *testing.T) {
	withAgingHunt(t, tenDays, func(h *agingHunt) {
		h.wait(9 * day)
		h.setClock(-365 * day)
		h.wait(time.Hour)
		h.wantErased("red", "none")

		h.setClock(0)
		h.wait(day)
		h.wantErased("red", "all")
	})
}

func TestUploadOutlivesClockCorrection(t *testing.T) {
	withAgingHunt(t, "", func(h *agingHunt) {
		h.setClock(-365 * day)
		h.post(nil, "/media", h.tokens["idle"], photo(2))

		h.setClock(0)
		h.wait(10 * time.Minute)
		h.post(nil, "/teams/idle/submissions", h.tokens["idle"], `{"clue":"pose","media":"`+mediaID(photo(2))+`"}`)
	})
}

func TestPauseRevivesNoLapsedCard(t *testing.T) {
	endsAt := apitest.Start.Std().Add(day).Format(time.RFC3339)
	withAgingHunt(t, `"ends_at":"`+endsAt+`",`, func(h *agingHunt) {
		h.wait(92 * day)
		h.post(nil, "/state", apitest.Organizer, `{"state":"paused"}`)
		h.post(nil, "/state", apitest.Organizer, `{"state":"open"}`)
		if h.join("red") == 200 {
			t.Error("the card works again")
		}
	})
}

func TestCardsLapseWithoutRetention(t *testing.T) {
	withAgingHunt(t, "", func(h *agingHunt) {
		h.post(nil, "/state", apitest.Organizer, `{"state":"closed"}`)
		h.wait(89 * day)
		h.wantExpired("")
		h.wait(2 * day)
		if h.join("red") == 200 {
			t.Error("the card still works")
		}
		h.wantErased("red", "none")
	})
}

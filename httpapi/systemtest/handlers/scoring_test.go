package handlers

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const dynamicClues = `"clues":[
	{"id":"a","scoring":{"values":[500,400,300,0]},"first_solves":[30,20],"answers":["apple"],"hints":[{"id":"h","text":"x","cost":7,"penalty":"1m"}]},
	{"id":"b","points":100,"scoring":{"curve":"linear","minimum":80,"decay":15},"answers":["pear"],"skip":{"cost":3}},
	{"id":"c","points":50,"answers":["plum"]}]`

// expire lets the caches expire. It requires a synctest bubble.
func expire() { time.Sleep(2 * time.Second) }

func (h *testHunt) get(out any, path, token string) response {
	h.t.Helper()
	return h.must(h.t, out, "GET", "/v1/hunts/h"+path, token, "")
}

// wantValues compares a team's clues, as "id value solved bonus".
func (h *testHunt) wantValues(team string, want ...string) {
	h.t.Helper()
	var clues rest.Clues
	h.get(&clues, "/teams/"+team+"/clues?consistency=strong", h.tokens[team])
	var got []string
	for _, c := range clues.Clues {
		got = append(got, fmt.Sprint(c.ID, " ", c.Value, " ", c.Solved, " ", c.Bonus))
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("%s sees %q, want %q", team, got, want)
	}
}

// checkAgreement compares every view of the scores that a token can get with its whole leaderboard.
func (h *testHunt) checkAgreement(token string) {
	h.t.Helper()
	expire()
	var whole, top rest.Leaderboard
	var history rest.History
	h.get(&whole, "/leaderboard?paginate=false", token)
	h.get(&top, "/leaderboard", token)
	h.get(&history, "/leaderboard/history?top=20", token)
	for _, query := range []string{"", "&consistency=strong"} {
		var paged []rest.Row
		for page := ""; ; {
			var b rest.Leaderboard
			h.get(&b, "/leaderboard?page_size=2&page_token="+page+query, token)
			if paged, page = append(paged, b.Leaderboard...), b.NextPageToken; page == "" {
				break
			}
		}
		if rowsText(paged) != rowsText(whole.Leaderboard) || rowsText(top.Leaderboard) != rowsText(paged) {
			h.t.Errorf("the pages%s are %s and the top is %s, want %s",
				query, rowsText(paged), rowsText(top.Leaderboard), rowsText(whole.Leaderboard))
		}
	}
	for i, row := range whole.Leaderboard {
		var team rest.Team
		reader := h.tokens[string(row.Team)]
		if token == apitest.Organizer {
			reader = token
		}
		h.get(&team, "/teams/"+string(row.Team)+"?rank=true", reader)
		points := append([]rest.ScorePoint{{}}, history.History[i].Points...)
		if team.Rank != row.Rank || (!whole.Frozen && team.Score != row.Score) ||
			points[len(points)-1].Score != row.Score {
			h.t.Errorf("the row is %+v, but the team has rank %d, score %d and the history %v",
				row, team.Rank, team.Score, points)
		}
	}
}

func rowsText(rows []rest.Row) (text string) {
	for _, r := range rows {
		text += fmt.Sprint(r.Rank, " ", r.Team, " ", r.Score, "; ")
	}
	return text
}

func TestDynamicValues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHunt(t, dynamicClues, "red", "blue", "green", "gray", "crew")
		h.must(t, nil, "PATCH", "/v1/hunts/h/teams/crew", apitest.Organizer, `{"kind":"test"}`)
		h.guess("crew", "a", "apple")
		h.wantValues("crew", "a 500 0 30", "b 100 0 0", "c 50 0 0") // it sees the bonus, which red still gets
		for _, team := range []string{"red", "blue", "green"} {
			h.advance(time.Second)
			h.guess(team, "a", "apple")
			h.guess(team, "b", "pear")
		}
		h.wantBoard("1 red 410", "2 blue 400", "3 green 380")
		h.wantValues("blue", "a 300 3 20", "b 80 3 0", "c 50 0 0")
		h.checkAgreement(h.tokens["red"])

		var stats rest.Stats
		h.get(&stats, "/stats", apitest.Organizer)
		if stats.Clues[0].Value != 300 || stats.Clues[0].Solved != 3 || stats.Clues[2].Value != 50 {
			t.Errorf("the statistics are %+v", stats.Clues)
		}

		var hidden rest.Team
		h.must(t, nil, "PATCH", "/v1/hunts/h/teams/red", apitest.Organizer, `{"status":"hidden"}`)
		h.wantBoard("1 blue 515", "2 green 505")
		h.must(t, &hidden, "PATCH", "/v1/hunts/h/teams/red", apitest.Organizer, `{"name":"Red"}`)
		if hidden.Score != 485 {
			t.Errorf("the hidden team has %d points, want the values without a bonus", hidden.Score)
		}
		h.must(t, nil, "PATCH", "/v1/hunts/h/teams/red", apitest.Organizer, `{"status":"active"}`)

		h.edit(strings.Replace(dynamicClues, "[30,20]", "[0,0,5]", 1))
		h.wantBoard("1 green 385", "2 red 380", "3 blue 380")
		h.checkAgreement(apitest.Organizer)

		h.edit(`"clues":[{"id":"a","scoring":{"values":[500,400,300,0]},"answers":["apple"]}]`) // b keeps its minimum
		h.guess("gray", "a", "apple")
		h.wantBoard("1 red 80", "2 blue 80", "3 green 80", "4 gray 0")
	})
}

// TestValuesOutlastAnOutage checks that a team can read its clues while another partition is down.
func TestValuesOutlastAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHunt(t, dynamicClues, "red")
		h.guess("red", "a", "apple")
		h.wantValues("red", "a 500 1 30", "b 100 0 0", "c 50 0 0")
		expire()
		h.cluster.Fault = func(op string) error {
			if op == "Scatter" {
				return fsm.Errorf(fsm.Unavailable, "no leader")
			}
			return nil
		}
		var team rest.Team
		h.get(&team, "/teams/red", h.tokens["red"])
		if team.Score != 530 {
			t.Errorf("the score is %d, want the last known one", team.Score)
		}
		if a := h.do(t, "GET", "/v1/hunts/h/teams/red?consistency=strong", h.tokens["red"], ""); a.status != 503 {
			t.Errorf("a strong read: %d %s", a.status, a.body)
		}
		expire()
	})
}

// TestTeamWithoutRankInAnOutage checks that a team can be read while its rank cannot.
func TestTeamWithoutRankInAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHunt(t, `"clues":[{"id":"a","answers":["apple"]}]`, "red")
		h.guess("red", "a", "apple")
		expire()
		h.cluster.Fault = func(op string) error {
			if op == "Scatter" {
				return fsm.Errorf(fsm.Unavailable, "no leader")
			}
			return nil
		}
		for _, token := range []string{h.tokens["red"], apitest.Organizer} {
			var team rest.Team
			h.get(&team, "/teams/red?rank=true", token)
			if team.Solves != 1 || team.Rank != 0 || !team.RankUnavailable {
				t.Errorf("got %+v, want one solve and an unavailable rank", team)
			}
			if a := h.do(t, "GET", "/v1/hunts/h/teams/red?rank=true&consistency=strong", token, ""); a.status != 503 {
				t.Errorf("a strong read: %d %s", a.status, a.body)
			}
		}
		expire()
	})
}

func TestFreezeAndReveal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHunt(t, dynamicClues, "red", "blue")
		wantPublic := func(frozen bool, want string) {
			t.Helper()
			expire()
			var hunt rest.Hunt
			var public, projector rest.Leaderboard
			h.get(&hunt, "", "")
			h.get(&public, "/leaderboard", "")
			h.get(&projector, "/leaderboard?view=public&consistency=strong", apitest.Organizer)
			if hunt.Frozen != frozen || public.Frozen != frozen || rowsText(public.Leaderboard) != want ||
				rowsText(projector.Leaderboard) != want {
				t.Errorf("got %+v and %+v, want frozen %t and %s", public, projector, frozen, want)
			}

			graph := h.get(nil, "/leaderboard/history?view=public", apitest.Organizer).body
			if strings.Contains(graph, `"blue"`) != strings.Contains(want, "blue") {
				t.Errorf("the projector's graph is %s, want the teams of %s", graph, want)
			}
		}
		h.guess("red", "a", "apple")
		h.advance(time.Minute)
		h.post(nil, "/freeze", apitest.Organizer, "")
		h.guess("blue", "a", "apple")
		h.guess("blue", "b", "pear")
		h.advance(time.Minute)
		h.post(nil, "/freeze", apitest.Organizer, "") // does not move the freeze
		h.edit(`"title":"Edited",` + dynamicClues)
		wantPublic(true, "1 red 530; ")
		h.wantBoard("1 blue 520", "2 red 430")
		h.wantValues("blue", "a 500 1 0", "b 100 0 0", "c 50 0 0")
		var blue rest.Team
		h.get(&blue, "/teams/blue?rank=true", h.tokens["blue"])
		if blue.Score != 600 || blue.Solves != 2 || blue.Rank != 0 {
			t.Errorf("the team sees %+v, want its solves at the frozen values and no rank", blue)
		}

		h.post(nil, "/teams/red/adjustments", apitest.Organizer, `{"kind":"points","value":-30,"reason":"penalty"}`)
		wantPublic(true, "1 red 500; ")
		h.checkAgreement(h.tokens["red"])
		h.post(nil, "/reveal", apitest.Organizer, "")
		wantPublic(false, "1 blue 520; 2 red 400; ")

		at := func(d time.Duration) string { return fmt.Sprintf("%q", fsm.TimeOf(h.cluster.Now().Std().Add(d))) }
		scheduled := `"freeze_at":` + at(time.Hour) + `,"ends_at":` + at(2*time.Hour) + `,"reveal":"at_end",` + dynamicClues
		h.edit(scheduled)
		wantPublic(false, "1 blue 520; 2 red 400; ")
		h.advance(time.Hour)
		h.guess("red", "c", "plum")
		wantPublic(true, "1 blue 520; 2 red 400; ")
		h.advance(time.Hour)
		wantPublic(false, "1 blue 520; 2 red 450; ")

		manual := strings.Replace(scheduled, "at_end", "manual", 1)
		h.edit(manual)
		wantPublic(true, "1 blue 520; 2 red 400; ")
		h.post(nil, "/reveal", apitest.Organizer, "")
		h.edit(manual)
		wantPublic(false, "1 blue 520; 2 red 450; ")
	})
}

// play makes random moves, of which the rules may reject some. The watcher makes none.
func (h *testHunt) play(t *rapid.T, teams *[]string) {
	for range rapid.IntRange(0, 25).Draw(t, "moves") {
		h.advance(time.Duration(rapid.IntRange(0, 3).Draw(t, "minutes")) * time.Minute)
		if len(*teams) == 0 || rapid.IntRange(0, 7).Draw(t, "registers") == 0 {
			var created rest.TeamCreated
			h.keys++
			body := fmt.Sprintf(`{"id":"t%d","name":"New","division":"d%d"}`, h.keys, rapid.IntRange(0, 3).Draw(t, "division"))
			h.must(h.t, &created, "POST", "/v1/hunts/h/teams", apitest.Organizer, body)
			*teams, h.tokens[string(created.Team.ID)] = append(*teams, string(created.Team.ID)), created.Token
			h.post(nil, "/teams/"+string(created.Team.ID)+"/start", created.Token, "{}")
		}
		team := rapid.SampledFrom(*teams).Draw(t, "team")
		path, body, _ := strings.Cut(rapid.SampledFrom([]string{
			`submissions {"clue":"a","answer":"apple"}`, `submissions {"clue":"b","answer":"pear"}`, `submissions {"clue":"c","answer":"plum"}`,
			`submissions {"clue":"a","answer":"no"}`, `hints {"clue":"a","hint":"h"}`, `skips {"clue":"b"}`,
		}).Draw(t, "move"), " ")
		h.keys++
		h.do(h.t, "POST", "/v1/hunts/h/teams/"+team+"/"+path, h.tokens[team], body,
			"Idempotency-Key", fmt.Sprint("key-", h.keys))
	}
}

// TestCorrectionOfLaterPlayChangesNoByte: even a new as_of would show that the play took place.
func TestCorrectionOfLaterPlayChangesNoByte(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const clues = `"clues":[{"id":"pose","points":10,"answers":[{"kind":"photo","review":"after"}]},{"id":"word","points":1,"answers":["kelp"]}]`
		h := newTestHunt(t, clues, "watcher", "red", "blue")
		h.guess("watcher", "word", "kelp")
		h.advance(time.Minute)
		h.post(nil, "/freeze", apitest.Organizer, "")
		h.guess("red", "word", "coral")
		h.guess("blue", "word", "kelp")
		photo := h.sendPhoto("red", "pose", 1)
		h.edit(strings.Replace(clues, `"kelp"`, `"kelp","coral"`, 1))
		views := func() string {
			expire()
			return h.get(nil, "/leaderboard?include=all", "").body + h.get(nil, "/leaderboard/history", "").body
		}
		before := views()
		correct := func(path, body string, visible bool) {
			h.advance(time.Minute)
			h.post(nil, path, apitest.Organizer, body)
			if after := views(); (after != before) != visible {
				t.Errorf("POST %s: the public views were\n%s\nand are\n%s", path, before, after)
			}
		}
		const unsolve = `{"kind":"unsolve","clue":"word","reason":"r"}`
		correct("/inbox/"+photo+"/reject", "", false)
		correct("/rejudge", "{}", false)
		correct("/teams/blue/adjustments", unsolve, false)
		h.wantBoard("1 watcher 1", "2 red 1")
		correct("/teams/watcher/adjustments", unsolve, true)
		expire()
	})
}

// advance moves the cluster's clock, which is not that of the bubble, by at least a millisecond.
func (s *server) advance(d time.Duration) {
	usual, to := s.cluster.Clock, fsm.TimeOf(s.cluster.Now().Std().Add(max(d, time.Millisecond)))
	s.cluster.Clock = func() fsm.Time { return to }
	s.cluster.Tick()
	s.cluster.Clock = usual
}

// TestFreezeSendsNoEvents checks that not even the arrival of an event shows later play.
func TestFreezeSendsNoEvents(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		s.answer(t, "red", red, "gate", "friend")
		freezeAt := fmt.Sprintf(`{"at":%q}`, fsm.TimeOf(s.cluster.Now().Std().Add(time.Minute)))
		s.must(t, nil, "POST", "/v1/hunts/maze/freeze", apitest.Organizer, freezeAt)
		spectator, rival := s.subscribe("", ""), s.subscribe(red, "")
		wantLast := func(sub *subscriber, frozen bool, want string) {
			t.Helper()
			expire()
			synctest.Wait()
			if last := sub.boards[len(sub.boards)-1]; last.Frozen != frozen || rowsText(last.Leaderboard) != want {
				t.Errorf("the last leaderboard is %+v, want frozen %t and %s", last, frozen, want)
			}
		}
		wantLast(spectator, false, "1 red 10; ")
		s.advance(time.Minute)
		time.Sleep(time.Minute)
		wantLast(spectator, true, "1 red 10; ")
		spectator.expect("hunt open", "hunt open")

		sent := len(spectator.boards) + len(rival.boards)
		s.answer(t, "blue", blue, "gate", "friend")
		organizer := s.subscribe(apitest.OfMaze, "")
		wantLast(organizer, false, "1 red 10; 2 blue 10; ")
		s.answer(t, "blue", blue, "core", "heart")
		s.team(t, "maze", "late")
		wantLast(organizer, false, "1 blue 30; 2 red 10; ")

		// A big screen asks for the public view, because an organizer may have signed its browser in.
		projector := s.follow(s.request(apitest.OfMaze, "", "view=public"))
		wantLast(projector, true, "1 red 10; ")

		spectator.expect()
		if len(spectator.boards)+len(rival.boards) != sent {
			t.Errorf("later play sent events: %+v and %+v", spectator.boards, rival.boards)
		}

		s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/adjustments", apitest.Organizer, `{"kind":"points","value":1,"reason":"x"}`, "Idempotency-Key", "k")
		wantLast(spectator, true, "1 red 11; ")
		s.must(t, nil, "POST", "/v1/hunts/maze/reveal", apitest.Organizer, "")
		wantLast(rival, false, "1 blue 30; 2 red 11; ")
		for _, sub := range []*subscriber{spectator, rival, organizer, projector} {
			sub.close()
		}
	})
}

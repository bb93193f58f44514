package handlers

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// race is a score event. In documents, bodies and paths of a timedHunt, @90m stands for timeAt("90m").
const race = `"starts_at":"@0m","ranking":["points","elapsed"],"finish_clue":"home",
	"clock":{"start":"team","limit":"60m","late_penalty":{"points":2,"per":"1m"}},
	"clues":[{"id":"a","points":100,"answers":["x"]},{"id":"home","answers":["x"]}]`

// timeAt returns the time that follows 10:00 on the day of a timedHunt by a duration.
func timeAt(offset string) fsm.Time {
	d, err := time.ParseDuration(offset)
	if err != nil {
		panic(err)
	}
	return fsm.TimeOf(time.Date(2026, 6, 1, 10, 0, 0, 0, time.UTC).Add(d))
}

var timeOffset = regexp.MustCompile(`@-?\d[0-9hms.]*`)

func withTimes(text string) string {
	return timeOffset.ReplaceAllStringFunc(text, func(offset string) string { return timeAt(offset[1:]).String() })
}

// timedHunt is a testHunt whose clock stands still between calls of at. It is created an hour before 10:00.
type timedHunt struct {
	*testHunt
	now fsm.Time
}

// withTimedHunt runs test in a bubble, in which caches can expire.
func withTimedHunt(t *testing.T, fields string, test func(t *testing.T, h *timedHunt)) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute) // a shared read continues after its requests have ended
		h := &timedHunt{testHunt: &testHunt{server: newServer(t), t: t, tokens: map[string]string{}}}
		h.cluster.Clock = func() fsm.Time { return h.now }
		h.at("-1h")
		h.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, testDocument(withTimes(fields)))
		test(t, h)
	})
}

func (h *timedHunt) at(offset string) *timedHunt {
	h.now = timeAt(offset)
	h.cluster.Tick()
	return h
}

// try sends an organizer's request for a path below the hunt.
func (h *timedHunt) try(method, path, body string, headers ...string) response {
	h.t.Helper()
	return h.do(h.t, method, "/v1/hunts/h"+withTimes(path), apitest.Organizer, withTimes(body),
		append(headers, "If-Match", "*")...)
}

// organize is try for a request that must succeed. It confirms the change if it is asked to.
func (h *timedHunt) organize(method, path, body string, headers ...string) response {
	h.t.Helper()
	a := h.try(method, path, body, headers...)
	if a.needsConfirmation() {
		a = h.try(method, apitest.Confirmed(path), body, headers...)
	}
	if a.status >= 300 {
		h.t.Fatalf("%s %s %s: %d %s", method, path, body, a.status, a.body)
	}
	return a
}

// wantText requires that a response contains each text.
func (h *timedHunt) wantText(a response, texts ...string) {
	h.t.Helper()
	for _, text := range texts {
		if !strings.Contains(a.body, withTimes(text)) {
			h.t.Errorf("the response lacks %s: %d %s", text, a.status, a.body)
		}
	}
}

func (h *timedHunt) update(fields string) (updated rest.Hunt) {
	h.t.Helper()
	h.organize("PUT", "", testDocument(fields)).decode(h.t, &updated)
	return updated
}

func (h *timedHunt) setState(state string) (updated rest.Hunt) {
	h.t.Helper()
	h.organize("POST", "/state", fmt.Sprintf(`{"state":%q}`, state)).decode(h.t, &updated)
	return updated
}

// add registers teams. Each is an id, which a comma and further fields may follow.
func (h *timedHunt) add(teams ...string) {
	h.t.Helper()
	for _, team := range teams {
		id, _, _ := strings.Cut(team, ",")
		var made rest.TeamCreated
		h.organize("POST", "/teams", fmt.Sprintf(`{"id":%q,"name":%q%s}`, id, id, team[len(id):])).decode(h.t, &made)
		h.tokens[id] = made.Token
	}
}

// play sends a team's own request for a path below the team.
func (h *timedHunt) play(team, path, body string, headers ...string) response {
	h.t.Helper()
	return h.do(h.t, "POST", "/v1/hunts/h/teams/"+team+path, h.tokens[team], withTimes(body), headers...)
}

func (h *timedHunt) start(teams ...string) {
	h.t.Helper()
	for _, team := range teams {
		h.post(nil, "/teams/"+team+"/start", h.tokens[team], "")
	}
}

func (h *timedHunt) solve(clue string, teams ...string) {
	h.t.Helper()
	for _, team := range teams {
		if s := h.guess(team, clue, "x"); s.Verdict != "correct" {
			h.t.Fatalf("%s did not solve %s: %+v", team, clue, s)
		}
	}
}

func (h *timedHunt) adjust(team, fields string) response {
	h.t.Helper()
	return h.organize("POST", "/teams/"+team+"/adjustments", `{"reason":"r",`+fields+`}`)
}

// places returns each row as its rank or status, team, score, and the times that it has.
func places(rows []rest.Row) (texts []string) {
	for _, r := range rows {
		place := r.Status
		if r.Rank != 0 {
			place += fmt.Sprint(r.Rank)
		}
		line := fmt.Sprintln(place, r.Team, r.Score, r.Elapsed, r.SolveTime, r.TimeToLastScore, r.TimeToLastSolve,
			r.ReleaseTime)
		texts = append(texts, strings.Join(strings.Fields(line), " "))
	}
	return texts
}

// wantRows compares a leaderboard with want, as a whole and in pages, cached and strong.
func (h *timedHunt) wantRows(token, query string, want ...string) []rest.Row {
	h.t.Helper()
	expire()
	var rows []rest.Row
	for _, way := range []string{"paginate=false", "page_size=2", "page_size=2&consistency=strong"} {
		rows = nil
		for path := "/leaderboard?" + way + "&" + query; ; {
			var page rest.Leaderboard
			h.get(&page, path, token)
			rows = append(rows, page.Leaderboard...)
			if page.NextPageToken == "" {
				break
			}
			path = "/leaderboard?" + way + "&" + query + "&page_token=" + page.NextPageToken
		}
		if got := places(rows); !slices.Equal(got, want) {
			h.t.Errorf("with %s&%s the leaderboard is %q, want %q", way, query, got, want)
		}
	}
	return rows
}

// wantPlaces compares the leaderboard of a hunt that is not frozen, and what else shows a rank or a score.
func (h *timedHunt) wantPlaces(want ...string) {
	h.t.Helper()
	rows := h.wantRows(apitest.Organizer, "", want...)
	var history rest.History
	var list rest.Teams
	h.get(&history, "/leaderboard/history?top=20", apitest.Organizer)
	h.get(&list, "/teams", apitest.Organizer)
	for i, row := range rows {
		for _, token := range []string{apitest.Organizer, h.tokens[string(row.Team)]} {
			var team rest.Team
			h.get(&team, "/teams/"+string(row.Team)+"?rank=true", token)
			if team.Rank != row.Rank || team.PlaceStatus != row.Status || team.Score != row.Score {
				h.t.Errorf("the row is %+v, but the team is %+v", row, team)
			}
		}
		listed := list.Teams[slices.IndexFunc(list.Teams, func(t rest.Team) bool { return t.ID == row.Team })]
		points := append([]rest.ScorePoint{{}}, history.History[i].Points...)
		last := h.lastEvent(string(row.Team))
		if listed.PlaceStatus != row.Status || points[len(points)-1].Score != row.Score || last.Score != row.Score {
			h.t.Errorf("the row is %+v, but the list has %+v, the history %v and the timeline %+v",
				row, listed, points, last)
		}
	}
}

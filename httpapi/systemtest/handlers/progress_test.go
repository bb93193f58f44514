package handlers

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const ridge = `{"id":"ridge","finish_clue":"hut","clock":{"start":"team","limit":"2h"},"clues":[
	{"id":"oak","points":10,"answers":[{"kind":"code","value":"OAK-CODE-1234"}],"location":{"lat":47.1,"lon":8.1},
	 "hints":[{"id":"h","text":"Look up."}],"attempts":{"limit":2},"skip":{}},
	{"id":"well","points":10,"answers":[{"kind":"geo","lat":47.2,"lon":8.2}],"unlock":"oak"},
	{"id":"view","answers":["lake"],"unlock":{"after":"30m","since":"well"}},
	{"id":"hut","answers":["soup"],"unlock":"view"}]}`

// ridgeHunt is a server with the hunt "ridge", whose clocks a test sets.
type ridgeHunt struct {
	*server
	t   *testing.T
	now fsm.Time
}

func newRidge(t *testing.T, teams ...string) *ridgeHunt {
	h := &ridgeHunt{server: newServer(t), t: t, now: afterStart(0)}
	h.cluster.Clock = func() fsm.Time { return h.now }
	h.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, ridge)
	for _, id := range teams {
		h.team(t, "ridge", id)
	}
	return h
}

func (h *ridgeHunt) at(minutes int) {
	h.now = afterStart(time.Duration(minutes) * time.Minute)
	h.cluster.Tick()
}

func (h *ridgeHunt) post(path, body string) {
	h.t.Helper()
	h.must(h.t, nil, "POST", "/v1/hunts/ridge/"+path, apitest.Organizer, body)
}

// expect compares the rows of a report, each as "team clock stuck clue:state... @check-in".
func (h *ridgeHunt) expect(query string, want ...string) (report rest.Progress) {
	h.t.Helper()
	h.must(h.t, &report, "GET", "/v1/hunts/ridge/progress"+query, apitest.Organizer, "")
	var got []string
	for _, row := range report.Progress {
		line := fmt.Sprint(row.Team, " ", row.Clock.State, " ", row.Stuck)
		for _, c := range row.Clues {
			line += fmt.Sprintf(" %s:%s", c.Clue, c.State)
		}
		if c := row.CheckIn; c != nil {
			line += fmt.Sprintf(" @%s:%s:%v,%v", c.Source, c.Clue, *c.Lat, *c.Lon)
		}
		got = append(got, strings.Join(strings.Fields(line), " "))
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("progress%s:\ngot  %q\nwant %q", query, got, want)
	}
	return report
}

// A console reads the report again at next_change, and otherwise only after an event.
func TestProgressNamesItsNextChange(t *testing.T) {
	h := newRidge(t, "bee")
	expect := func(when string, minutes int) {
		t.Helper()
		var report rest.Progress
		h.must(t, &report, "GET", "/v1/hunts/ridge/progress", apitest.Organizer, "")
		got, want := report.NextChange, afterStart(time.Duration(minutes)*time.Minute)
		if (got == nil) != (minutes == 0) || (got != nil && *got != want) {
			t.Errorf("%s, next_change is %v, want minute %d", when, got, minutes)
		}
	}

	expect("before the start", 0)
	h.post("teams/bee/start", "")
	expect("with a running clock", 120)

	h.at(10)
	h.post("teams/bee/submissions", `{"answer":"OAK-CODE-1234"}`)
	h.post("teams/bee/submissions", `{"clue":"well","position":{"lat":47.2,"lon":8.2,"accuracy_m":5}}`)
	expect("while a clue waits for its time", 40)
	h.at(40)
	expect("once that clue is open", 120)
	h.at(120)
	expect("when the time is over", 0)
}

func TestProgressFollowsPlay(t *testing.T) {
	h := newRidge(t, "ant", "bee", "cat")
	h.post("teams/bee/start", "")
	h.at(5)
	h.post("teams/ant/start", "")
	h.post("teams/ant/hints", `{"clue":"oak","hint":"h"}`)
	h.post("teams/ant/submissions", `{"clue":"oak","answer":"one"}`)
	h.post("teams/ant/submissions", `{"clue":"oak","answer":"two"}`)
	h.at(10)
	report := h.expect("", "bee running 10m0s oak:open", "ant running 5m0s oak:open", "cat ready")
	if c := report.Progress[1].Clues[0]; c.Attempts != 2 || !c.Exhausted || c.Hints != 1 || c.OpenFor != "5m0s" {
		t.Errorf("ant's cell is %+v", c)
	}

	h.post("teams/bee/submissions", `{"answer":"OAK-CODE-1234"}`)
	h.at(12)
	h.post("state", `{"state":"paused"}`)
	h.at(20)
	h.expect("", "ant paused 7m0s oak:open", "bee paused 2m0s oak:solved well:open @station:oak:47.1,8.1",
		"cat waiting")

	h.post("state", `{"state":"open"}`)
	h.post("teams/ant/skips", `{"clue":"oak"}`)
	h.post("teams/ant/submissions", `{"clue":"well","position":{"lat":47.3,"lon":8.3,"accuracy_m":5}}`)
	h.post("teams/bee/submissions", `{"clue":"well","position":{"lat":47.2,"lon":8.2,"accuracy_m":5}}`)
	h.at(40) // waiting for a timed unlock is not being stuck
	h.expect("?limit=2", "ant running 20m0s oak:skipped well:open @position:well:47.3,8.3",
		"bee running oak:solved well:solved @position:well:47.2,8.2")
	h.at(53)
	report = h.expect("?limit=2", "ant running 33m0s oak:skipped well:open @position:well:47.3,8.3",
		"bee running 3m0s oak:solved well:solved view:open @position:well:47.2,8.2")
	want := (rest.ProgressTotals{Teams: 3, Waiting: 1, Playing: 2, NotBack: 2})
	if report.Totals != want || !report.More {
		t.Errorf("totals are %+v and more is %v, want %+v and true", report.Totals, report.More, want)
	}

	h.post("erase", `{"positions":true}`)
	h.expect("?limit=2", "ant running 33m0s oak:skipped well:open",
		"bee running 3m0s oak:solved well:solved view:open @station:oak:47.1,8.1")
	h.post("teams/bee/reset", "")
	h.expect("", "ant running 33m0s oak:skipped well:open", "bee ready", "cat ready")
}

func TestProgressListsTeamsThatAreNotBack(t *testing.T) {
	h := newRidge(t, "ant", "bee", "cat", "doe")
	h.post("teams", `{"id":"tester","name":"Tester","kind":"test"}`)
	h.must(t, nil, "PATCH", "/v1/hunts/ridge/teams/ant", apitest.Organizer, `{"division":"junior"}`)
	for _, id := range []string{"bee", "cat", "tester"} {
		h.post("teams/"+id+"/start", "")
	}
	h.at(30)
	h.post("teams/ant/start", "")
	h.post("teams/cat/adjustments", `{"kind":"solve","clue":"hut","reason":"came back"}`)
	h.at(130)
	report := h.expect("?not_back=true", "bee over oak:open", "ant running 1h40m0s oak:open")
	want := (rest.ProgressTotals{Teams: 5, Waiting: 1, Playing: 1, Finished: 1, Over: 2, NotBack: 2})
	if report.Totals != want || report.More {
		t.Errorf("totals are %+v and more is %v, want %+v and false", report.Totals, report.More, want)
	}
	if n := h.expect("?division=junior", "ant running 1h40m0s oak:open").Totals.Teams; n != 1 {
		t.Errorf("the division has %d teams", n)
	}
	for _, query := range []string{"limit=0", "limit=501", "not_back=perhaps"} {
		r := h.do(t, "GET", "/v1/hunts/ridge/progress?"+query, apitest.Organizer, "")
		if r.status != http.StatusBadRequest {
			t.Errorf("%s: %d %s", query, r.status, r.body)
		}
	}
}

// With 2,000 clues, a scan takes several steps and a report holds only 20 teams.
func TestProgressIsBounded(t *testing.T) {
	h := newRidge(t)
	clues := make([]string, 2000)
	for i := range clues {
		clues[i] = fmt.Sprintf(`{"id":"c%d","answers":["x"]}`, i)
	}
	h.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"wide","clues":[`+strings.Join(clues, ",")+`]}`)
	const teams = 70
	var want []fsm.TeamID
	for i := range teams {
		id := fmt.Sprintf("t%02d", i*37%teams) // so that the order of registration is not that of the ids
		h.team(t, "wide", id)
		want = append(want, fsm.TeamID(id))
		h.at(i + 1)
	}
	var report rest.Progress
	h.must(t, &report, "GET", "/v1/hunts/wide/progress", apitest.Organizer, "")
	var got []fsm.TeamID
	for _, row := range report.Progress {
		got = append(got, row.Team)
	}
	if !slices.Equal(got, want[:20]) || !report.More || report.Totals.Playing != teams {
		t.Errorf("got teams %v, more %v and totals %+v; want teams %v", got, report.More, report.Totals, want[:20])
	}
}

func TestFinishWithoutAClockCountsAsFinished(t *testing.T) {
	h := newTestHunt(t, `"finish_clue":"a","clues":[{"id":"a","answers":["yes"]}]`, "red", "blue")
	h.guess("red", "a", "yes")

	var report rest.Progress
	h.get(&report, "/progress", apitest.Organizer)
	if want := (rest.ProgressTotals{Teams: 2, Playing: 1, Finished: 1, NotBack: 1}); report.Totals != want {
		t.Errorf("the totals are %+v, want %+v", report.Totals, want)
	}
	for _, row := range report.Progress { // the console's grid relies on this
		if (row.Clock.Elapsed != "") != (row.Team == "red") {
			t.Errorf("the clock of %s is %+v", row.Team, row.Clock)
		}
	}
}

package handlers

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const (
	harbor = `{"id":"harbor","registration":"open","finish_clue":"pier","clock":{"grace":"5m"},"rounds":[
	{"id":"walk","description":"Follow your route.","order":"spread"},
	{"id":"extra","description":"Hidden at first.","unlock":{"at_least":2,"round":"walk"}}],"clues":[
	{"id":"crane","round":"walk","points":10,"answers":["x"],"skip":{"after":"10m","cost":4,"penalty":"5m"}},
	{"id":"ferry","round":"walk","points":10,"answers":["x"],"closes_at":"2026-01-02T05:04:06Z"},
	{"id":"market","round":"walk","points":10,"answers":["x"]},
	{"id":"pier","round":"walk","answers":["x"]},
	{"id":"knot","round":"extra","answers":["x"]},
	{"id":"bell","answers":["x"],"unlock":{"after":"1h"}}]}`
	sailors = "/v1/hunts/harbor/teams/red"
)

// harborHunt is a server with the hunt "harbor" and its team "red", which has the first route.
type harborHunt struct {
	*server
	red string
	now fsm.Time // of the partition's leader
}

func newHarbor(t *testing.T) *harborHunt {
	h := &harborHunt{server: newServer(t), now: afterStart(0)}
	h.cluster.Clock = func() fsm.Time { return h.now }
	h.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, harbor)
	var created rest.TeamCreated
	h.must(t, &created, "POST", "/v1/hunts/harbor/teams", apitest.Organizer, `{"id":"red","name":"Red","position":1}`)
	h.red = created.Token
	return h
}

// at sets the clocks to d after the start, without a write to the partition.
func (h *harborHunt) at(d time.Duration) {
	h.now = afterStart(d)
	h.cluster.Tick()
}

// states returns the team's clues as "id:state", and the list.
func (h *harborHunt) states(t *testing.T, query string) (string, rest.Clues) {
	t.Helper()
	var list rest.Clues
	h.must(t, &list, "GET", sailors+"/clues"+query, h.red, "")
	var words []string
	for _, c := range list.Clues {
		words = append(words, fmt.Sprintf("%s:%s", c.ID, c.State))
	}
	return strings.Join(words, " "), list
}

func TestSkip(t *testing.T) {
	h := newHarbor(t)
	golden(t, "clues_on_a_route", h.must(t, nil, "GET", sailors+"/clues", h.red, "").body)
	var p rest.Problem
	a := h.do(t, "POST", sailors+"/skips", h.red, `{"clue":"crane"}`)
	a.decode(t, &p)
	if a.status != 409 || p.Code != "skip_not_available" || p.AvailableAt == nil ||
		*p.AvailableAt != afterStart(10*time.Minute) {
		t.Errorf("too early: %d %s", a.status, a.body)
	}
	h.at(10 * time.Minute)
	charged := rest.Skip{
		Clue: "crane", Cost: 4, Penalty: fsm.Duration(5 * time.Minute), Score: -4, Unlocked: []fsm.ClueID{"ferry"},
	}
	replayed := charged
	replayed.Replayed = true
	for i, want := range []rest.Skip{charged, replayed, {Clue: "crane", Score: -4, Unlocked: []fsm.ClueID{}}} {
		var got rest.Skip
		h.must(t, &got, "POST", sailors+"/skips", h.red, `{"clue":"crane","player":"ann"}`, "Idempotency-Key", fmt.Sprint("phone-", i/2))
		if want.Receipt = got.Receipt; !reflect.DeepEqual(got, want) || got.Receipt == "" {
			t.Errorf("request %d: got %+v, want %+v with a receipt", i+1, got, want)
		}
	}
	got, list := h.states(t, "")
	if got != "crane:skipped ferry:open" || *list.Rounds[0].Solved != 1 || list.Clues[0].Skip != nil {
		t.Errorf("after the skip: %s, %+v", got, list)
	}
	for _, c := range [][3]string{
		{"/submissions", `{"clue":"crane","answer":"x"}`, "clue_closed"},
		{"/skips", `{"clue":"ferry"}`, "skip_not_available"},
		{"/skips", `{"clue":"market"}`, "clue_locked"},
		{"/skips", `{}`, "invalid"},
	} {
		if a := h.do(t, "POST", sailors+c[0], h.red, c[1]); a.code(t) != c[2] {
			t.Errorf("%v: %d %s", c, a.status, a.body)
		}
	}
	var timeline rest.Timeline
	h.must(t, &timeline, "GET", sailors+"/timeline", h.red, "")
	want := rest.Event{
		Seq: 2, At: h.now, Type: "skip", Clue: "crane", Player: "ann", Points: -4, Penalty: "5m0s", Score: -4,
	}
	if !reflect.DeepEqual(timeline.Events[1:], []rest.Event{want}) {
		t.Errorf("timeline: %+v", timeline.Events)
	}
}

// TestTimedUnlockInAQuietPartition checks that reads show a timed unlock without a write by a
// team, and only once a submission would find it too.
func TestTimedUnlockInAQuietPartition(t *testing.T) {
	for _, query := range []string{"", "?consistency=stale"} {
		h := newHarbor(t)
		h.at(time.Hour - time.Microsecond)
		if got, list := h.states(t, query); got != "crane:open" || *list.NextChangeAt != afterStart(time.Hour) ||
			h.cluster.Calls("Tick") != 0 {
			t.Errorf("before: %s, %+v, %d ticks", got, list, h.cluster.Calls("Tick"))
		}
		h.at(time.Hour + time.Minute)
		h.cluster.Intercept = func(*partition.Command) *partition.Result {
			return &partition.Result{Err: fsm.Errorf(fsm.Unavailable, "no quorum")}
		}
		if got, list := h.states(t, query); got != "crane:open" || *list.NextChangeAt != afterStart(time.Hour) {
			t.Errorf("while the log time cannot advance: %s, %+v", got, list)
		}
		h.cluster.Intercept = nil
		for range 2 {
			got, list := h.states(t, query)
			if got != "crane:open bell:open" || *list.Clues[1].UnlockedAt != afterStart(time.Hour) ||
				h.cluster.Calls("Tick") != 1 {
				t.Errorf("after: %s, %+v, %d ticks", got, list, h.cluster.Calls("Tick"))
			}
		}
		h.now = afterStart(time.Minute) // a new leader whose clock is behind
		h.must(t, nil, "POST", sailors+"/submissions", h.red, `{"clue":"bell","answer":"x"}`)
	}
}

func TestClosingClue(t *testing.T) {
	for late, want := range map[time.Duration]int{4 * time.Minute: 200, 5 * time.Minute: 409} {
		h := newHarbor(t)
		h.must(t, nil, "POST", sailors+"/submissions", h.red, `{"clue":"crane","answer":"x"}`)
		h.at(90 * time.Minute)
		if _, list := h.states(t, ""); *list.NextChangeAt != afterStart(2*time.Hour) {
			t.Errorf("the next change is at %v", list.NextChangeAt)
		}
		h.at(2*time.Hour + late)
		if got, _ := h.states(t, ""); got != "crane:solved ferry:closed market:open bell:open" {
			t.Errorf("after the closing: %s", got)
		}
		if a := h.do(t, "POST", sailors+"/submissions", h.red, `{"clue":"ferry","answer":"x"}`); a.status != 409 || a.code(t) != "clue_closed" {
			t.Errorf("without a claim: %d %s", a.status, a.body)
		}
		body := fmt.Sprintf(`{"clue":"ferry","answer":"x","claimed_at":"%v"}`, afterStart(time.Hour))
		a := h.do(t, "POST", sailors+"/submissions", h.red, body)
		if a.status != want || (want == 200 && !strings.Contains(a.body, `"in_grace":true`)) {
			t.Errorf("queued offline, and %v late: %d %s", late, a.status, a.body)
		}
	}
}

func TestRouteIsForOrganizers(t *testing.T) {
	h := newHarbor(t)
	h.must(t, nil, "POST", "/v1/hunts/harbor/teams:batch", apitest.Organizer, `{"id":"a","name":"A"}`+"\n"+`{"id":"b","name":"B"}`+"\n")
	for team, want := range map[string][]fsm.ClueID{
		"a": {"crane", "ferry", "market", "pier"}, "b": {"ferry", "market", "crane", "pier"},
	} {
		var got rest.Team
		h.must(t, &got, "GET", "/v1/hunts/harbor/teams/"+team, apitest.Organizer, "")
		if !slices.Equal(got.Route, want) {
			t.Errorf("team %s has the route %v, want %v", team, got.Route, want)
		}
	}
	for _, path := range []string{sailors, sailors + "/clues", "/v1/hunts/harbor"} {
		body := h.must(t, nil, "GET", path, h.red, "").body
		if strings.Contains(body, "market") || strings.Contains(body, "extra") {
			t.Errorf("%s shows the team what is locked: %s", path, body)
		}
	}
	if a := h.do(t, "POST", "/v1/hunts/harbor/teams", "", `{"name":"Mine","position":2}`); a.status != 403 {
		t.Errorf("a team chose its own route: %d %s", a.status, a.body)
	}
}

package handlers

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/hunt/hunttest"
	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/partition"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// timelineClient follows the timeline of a timedHunt in pages of two events.
type timelineClient struct {
	*timedHunt
	query, token string
	ids          map[string]bool
}

func (h *timedHunt) follow(query string) *timelineClient {
	return &timelineClient{timedHunt: h, query: query, ids: map[string]bool{}}
}

// want reads to the end, and compares what is new. An event is written as "TEAM SEQ TYPE SCORE".
func (c *timelineClient) want(want ...string) (bodies string) {
	c.t.Helper()
	c.now++
	var got []string
	for more := true; more; {
		var page rest.HuntTimeline
		bodies += c.get(&page, "/timeline?page_size=2&page_token="+c.token+c.query, apitest.Organizer).body
		if page.Restarted {
			got = append(got, "restarted")
			clear(c.ids)
		}
		for _, e := range page.Events {
			got = append(got, fmt.Sprintln(e.Team, e.Seq, e.Type, e.Score))
			if c.ids[e.ID] {
				c.t.Errorf("the id of %+v is not new", e)
			}
			c.ids[e.ID] = true
		}
		for _, team := range page.ChangedTeams {
			got = append(got, "changed "+string(team))
		}
		if page.ScoresChanged {
			got = append(got, "scores")
		}
		c.token, more = page.NextPageToken, page.HasMore
	}

	for i := range got {
		got[i] = strings.TrimSpace(got[i])
	}
	if !slices.Equal(got, want) || c.token == "" {
		c.t.Errorf("got %q and the token %q, want %q", got, c.token, want)
	}
	return bodies
}

const twoRiddles = `"clues":[{"id":"a","points":10,"answers":["x","y"]},{"id":"b","points":20,"answers":["x"]}]`

func TestTimelineHasEveryChange(t *testing.T) {
	withTimedHunt(t, twoRiddles, func(t *testing.T, h *timedHunt) {
		c := h.follow("")
		c.want()
		h.add("red", "blue")
		h.guess("red", "a", "y")
		h.solve("b", "red", "blue")
		c.want("blue 1 registered 0", "blue 2 submission 20", "red 1 registered 0", "red 2 submission 10",
			"red 3 submission 30")

		// A poll that finds nothing writes nothing.
		h.cluster.Intercept = func(cmd *partition.Command) *partition.Result {
			t.Errorf("an empty poll has proposed a command of kind %d", cmd.Kind)
			return nil
		}
		c.want()
		h.cluster.Intercept = nil

		h.adjust("blue", `"kind":"points","value":5`)
		h.organize("PATCH", "/teams/blue", `{"status":"hidden"}`)
		c.want("blue 3 adjustment 25", "blue 4 updated 25")

		h.update(strings.Replace(twoRiddles, `,"y"`, "", 1))
		h.organize("POST", "/rejudge", `{"revoke":true}`)
		c.want("red 4 rejudged 20", "scores")

		// A reset uses positions again, and the events that it keeps keep their ids.
		h.organize("POST", "/teams/blue/reset", "")
		h.solve("a", "blue")
		c.want("blue 3 reset 0", "blue 4 submission 10")
		fresh := h.follow("&team=blue")
		fresh.want("blue 1 registered 0", "blue 2 submission 20", "blue 3 adjustment 25", "blue 4 updated 25",
			"blue 3 reset 0", "blue 4 submission 10")
		for id := range fresh.ids {
			if !c.ids[id] {
				t.Errorf("a later client gets an event under another id, %s", id)
			}
		}

		h.organize("DELETE", "/teams/blue", "")
		h.organize("DELETE", "/teams/red", "")
		h.add("red")
		c.want("blue 0 deleted 0", "red 0 deleted 0", "red 1 registered 0")
	})
}

func TestReaderGetsChangedScoresOfAllTeams(t *testing.T) {
	const clues = `"clues":[{"id":"a","points":%d,"answers":["x"],"scoring":{"curve":"linear","minimum":1,"decay":10}}]`
	withTimedHunt(t, fmt.Sprintf(clues, 100), func(t *testing.T, h *timedHunt) {
		var reader struct {
			Token string `json:"token"`
		}
		h.must(t, &reader, "POST", "/v1/tokens", apitest.Admin, `{"role":"reader","name":"Warehouse"}`)
		h.add("active", "hidden", "disqualified", "test")
		h.organize("PATCH", "/teams/test", `{"kind":"test"}`)
		h.organize("POST", "/freeze", `{}`)
		h.at("1m")
		h.solve("a", "active", "hidden", "disqualified", "test")
		h.organize("PATCH", "/teams/hidden", `{"status":"hidden"}`)
		h.organize("PATCH", "/teams/disqualified", `{"status":"disqualified"}`)
		h.update(fmt.Sprintf(clues, 500))
		h.at("2m") // the timeline withholds the events of the current instant

		var list rest.Teams
		h.get(&list, "/teams?consistency=strong&page_token=", reader.Token)
		scores := map[fsm.TeamID]int64{}
		for _, team := range list.Teams {
			scores[team.ID] = team.Score
		}
		var page rest.HuntTimeline
		h.get(&page, "/timeline", reader.Token)
		lastEvents := map[fsm.TeamID]int64{}
		for _, e := range page.Events {
			lastEvents[e.Team] = e.Score
		}

		// The play of a test team does not count.
		want := map[fsm.TeamID]int64{"active": 500, "hidden": 500, "disqualified": 500, "test": 0}
		if !maps.Equal(scores, want) || !maps.Equal(lastEvents, want) {
			t.Errorf("the list has %v and the timeline %v, want %v", scores, lastEvents, want)
		}
	})
}

func TestTimelineKeepsVoidedEvents(t *testing.T) {
	withTimedHunt(t, twoRiddles, func(t *testing.T, h *timedHunt) {
		c := h.follow("")
		c.want()
		h.add("red", "blue")
		h.solve("a", "red")
		h.play("blue", "/submissions", `{"clue":"a","answer":"y","player":"Ada"}`)
		h.organize("PATCH", "/teams/red", `{"name":"Foxes"}`)
		h.organize("POST", "/teams/red/reset", "")
		h.organize("DELETE", "/teams/blue", "")
		bodies := c.want("blue 1 registered 0", "blue 2 submission 10", "blue 0 deleted 0",
			"red 1 registered 0", "red 2 submission 10", "red 3 updated 10", "red 3 reset 0")
		if strings.Contains(bodies, "Ada") || strings.Contains(bodies, `"y"`) {
			t.Errorf("the texts of a deleted team remain: %s", bodies)
		}

		// The events are removed after a week, once the clock has held for an hour.
		for _, offset := range []string{"170h", "172h"} {
			h.at(offset)
			h.cluster.Game().Hooks().Maintain(t.Context())
			time.Sleep(2 * time.Hour)
		}
		h.follow("").want("blue 0 deleted 0", "red 1 registered 0", "red 2 updated 0", "red 3 reset 0")

		h.organize("DELETE", "", "")
		if a := h.try("GET", "/timeline?page_token="+c.token, ""); a.status != 404 {
			t.Errorf("a deleted hunt: %d %s", a.status, a.body)
		}
	})
}

func TestTimelineOfThePast(t *testing.T) {
	withTimedHunt(t, twoRiddles, func(t *testing.T, h *timedHunt) {
		c := h.follow("")
		h.add("red")
		h.at("1h")
		h.add("blue")
		c.want("blue 1 registered 0", "red 1 registered 0")

		// The same backdated guess is a new event after a reset.
		for _, want := range [][]string{{"red 2 submission 10"}, {"red 2 reset 0", "red 3 submission 10"}} {
			line := fmt.Sprintf(`{"key":"k%d","team":"red","clue":"a","answer":"x","at":"@10m"}`, len(want))
			if len(want) > 1 {
				h.organize("POST", "/teams/red/reset", "")
			}
			h.wantText(h.organize("POST", "/submissions:batch", line), "correct")
			c.want(want...)
		}

		// While the clock is behind, the event waits.
		h.at("59m50s")
		h.solve("b", "blue")
		c.want()
		h.at("1h1s")
		c.want("blue 2 submission 20")
	})
}

func TestTimelineSaysWhatToReadAgain(t *testing.T) {
	falling := `"clues":[{"id":"a","points":100,"answers":["x"],"scoring":{"curve":"linear","minimum":1,"decay":10}}]`
	withTimedHunt(t, falling, func(t *testing.T, h *timedHunt) {
		c := h.follow("")
		h.add("red", "blue")
		h.play("red", "/submissions", `{"clue":"a","answer":"x","player":"Ada"}`)
		c.want("blue 1 registered 0", "red 1 registered 0", "red 2 submission 100")

		h.solve("a", "blue")
		c.want("blue 2 submission 90", "scores")
		c.want()

		h.organize("POST", "/erase", `{"nicknames":true}`)
		c.want("red 3 erased 90", "changed red")
		again := h.follow("&team=red").want("red 1 registered 0", "red 2 submission 90", "red 3 erased 90")
		if strings.Contains(again, "Ada") {
			t.Errorf("the nickname remains: %s", again)
		}

		archive, extract := h.get(nil, "/export?results=true", apitest.Organizer).body, h.extract(t, "h")
		h.organize("DELETE", "/teams/blue", "")
		c.want("blue 0 deleted 0", "scores")
		h.must(t, nil, "POST", "/v1/archives?results=true", apitest.Organizer, archive)
		c.want("restarted", "blue 1 registered 0", "blue 2 submission 90", "red 1 registered 0",
			"red 2 submission 90", "red 3 erased 90")

		// A restore repeats the deletion of a team.
		h.organize("DELETE", "", "")
		h.must(t, nil, "POST", restores, apitest.Admin, extract)
		c.want("restarted", "blue 0 deleted 0", "red 1 registered 0", "red 2 submission 100", "red 3 erased 100")
		c.want()

		// The token of one list, or of a hunt that was replaced, is of no use in another.
		h.wantText(h.try("GET", "/timeline?team=red&page_token="+c.token, ""), "page_token")
		h.organize("DELETE", "", "")
		h.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, testDocument(falling))
		if a := h.try("GET", "/timeline?page_token="+c.token, ""); a.status != 400 {
			t.Errorf("the token of a deleted hunt: %d %s", a.status, a.body)
		}
	})
}

func TestWebhookReportsChangedTeams(t *testing.T) {
	t.Parallel()
	s, receiver := newWebhookServer(feature.Latest), hunttest.StartWebhookReceiver(t)
	organize := func(method, path, body string) {
		t.Helper()
		if a := s.doConfirming(t, method, "/v1/hunts"+path, apitest.Organizer, body); a.status >= 300 {
			t.Fatalf("%s %s: %d %s", method, path, a.status, a.body)
		}
	}
	organize("POST", "", `{"id":"h","clues":[{"id":"a","points":10,"first_solves":[3],"answers":["x"],
		"hints":[{"id":"tip","text":"Up.","cost":2}]}]}`)
	var hook rest.Webhook
	s.must(t, &hook, "POST", "/v1/hunts/h/webhooks", apitest.Organizer,
		`{"url":"`+receiver.URL+`","events":["team.changed"]}`)
	receiver.Accept(t, hook.Secret)

	var got []string
	await := func(want ...string) {
		t.Helper()
		s.cluster.Game().Hooks().Maintain(t.Context())
		bodies, _ := receiver.Await(t, len(got)+len(want))
		before := len(got)
		for _, body := range bodies[before:] {
			var e rest.WebhookEvent
			if err := json.Unmarshal([]byte(body), &e); err != nil || e.Data.Score == nil {
				t.Fatalf("%v: %s", err, body)
			}
			got = append(got, strings.TrimSpace(fmt.Sprintln(e.Data.Change, *e.Data.Score, e.Data.Status)))
		}
		if !slices.Equal(got[before:], want) {
			t.Fatalf("got %q, want %q", got[before:], want)
		}
	}

	s.team(t, "h", "red")
	organize("PATCH", "/h/teams/red", `{"name":"The Reds"}`)
	organize("POST", "/h/teams/red/submissions", `{"clue":"a","answer":"wrong"}`)
	organize("POST", "/h/teams/red/hints", `{"clue":"a","hint":"tip"}`)
	organize("POST", "/h/teams/red/submissions", `{"clue":"a","answer":"x"}`)
	organize("POST", "/h/teams/red/adjustments", `{"kind":"points","value":4,"reason":"r"}`)
	await("hint -2", "submission 11", "adjustment 15")

	organize("POST", "/h/teams/red/adjustments", `{"kind":"unsolve","clue":"a","reason":"r"}`)
	organize("PATCH", "/h/teams/red", `{"status":"disqualified"}`)
	await("adjustment 2", "updated 2 disqualified")
	organize("POST", "/h/teams/red/reset", "")
	await("reset 0")
	organize("DELETE", "/h/teams/red", "")
	await("deleted 0")
}

func TestTimelineAwaitsTheUpgrade(t *testing.T) {
	s := newWebhookServer(6)
	s.withMaze(t)

	for _, a := range []response{
		s.do(t, "GET", "/v1/hunts/maze/timeline", apitest.Organizer, ""),
		s.do(t, "POST", "/v1/hunts/maze/webhooks", apitest.Organizer,
			`{"url":"http://127.0.0.1:1","events":["team.changed"]}`),
	} {
		if a.status != 409 || !strings.Contains(a.body, "needs feature level 7") {
			t.Errorf("at level 6: %d %s", a.status, a.body)
		}
	}
}

// BenchmarkTimeline reads a hunt's timeline through the handler, in the largest pages. The teams have played at the
// same time, and every fourth guess is right. Run it with -cpu 1 to include the garbage collector.
func BenchmarkTimeline(b *testing.B) {
	for _, size := range [][2]int{{200, 100}, {2_000, 100}, {20_000, 10}} {
		teams, each := size[0], size[1]
		b.Run(fmt.Sprintf("teams=%d/events=%d", teams, teams*each), func(b *testing.B) {
			s := playedHunt(b, teams, each-1)
			for b.Loop() {
				if n := readTimeline(b, s); n != teams*each {
					b.Fatalf("read %d events", n)
				}
			}
			b.ReportMetric(float64(b.N*teams*each)/b.Elapsed().Seconds(), "events/s")
		})
	}
}

func playedHunt(b *testing.B, teams, guesses int) *server {
	s, t := newServer(b), unchecked{b}
	now := apitest.Start
	s.cluster.Clock = func() fsm.Time { now++; return now }
	var clues []string
	for i := range guesses/4 + 1 {
		clues = append(clues, fmt.Sprintf(`{"id":"c%d","points":10,"answers":["x"]}`, i))
	}
	s.must(t, nil, "POST", "/v1/hunts", apitest.Admin, fmt.Sprintf(
		`{"id":"h","max_teams":%d,"attempts":{"cooldown":"none"},"clues":[%s]}`, teams, strings.Join(clues, ","),
	))

	batch := func(path string, line func(team int) string) {
		var lines strings.Builder
		for team := range teams {
			lines.WriteString(line(team) + "\n")
		}
		s.must(t, nil, "POST", "/v1/hunts/h/"+path, apitest.Admin, lines.String())
	}
	batch("teams:batch", func(team int) string { return fmt.Sprintf(`{"id":"t%d","name":"Team %[1]d"}`, team) })
	for n := range guesses {
		answer := []string{"a wrong answer", "another one", "a third", "x"}[n%4]
		batch("submissions:batch", func(team int) string {
			return fmt.Sprintf(`{"key":"%d","team":"t%d","clue":"c%d","answer":%q}`, n, team, n/4, answer)
		})
	}
	return s
}

// readTimeline returns the number of events. It decodes only the end of each page, which leaves the server's work.
func readTimeline(b *testing.B, s *server) (events int) {
	for page := (rest.HuntTimeline{HasMore: true}); page.HasMore; {
		r := httptest.NewRequest("GET", "/v1/hunts/h/timeline?page_size=1000&page_token="+page.NextPageToken, nil)
		r.Header.Set("Authorization", "Bearer "+apitest.Admin)
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)

		list, end, _ := strings.Cut(w.Body.String(), `"next_page_token"`)
		if err := json.Unmarshal([]byte(`{"next_page_token"`+end), &page); err != nil {
			b.Fatalf("%v: %.200s", err, list)
		}
		events += strings.Count(list, `"seq":`)
	}
	return events
}

package handlers

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt"
	"cairn/cluster/hunt/hunttest"
	"cairn/cluster/hunt/webhook"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// newWebhookServer returns a server whose webhooks may reach loopback.
func newWebhookServer(level feature.Level) *server {
	c := apitest.NewAt(level, hunt.Config{WebhookNetworks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	return &server{httpapi.New(httpapi.Config{Cluster: c}), c}
}

// awaitWebhook returns the hunt's first webhook once it satisfies ready.
func (s *server) awaitWebhook(t *testing.T, hunt string, ready func(rest.Webhook) bool) rest.Webhook {
	t.Helper()
	var list rest.Webhooks
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		list = rest.Webhooks{}
		s.must(t, &list, "GET", "/v1/hunts/"+hunt+"/webhooks", apitest.Organizer, "")
		if ready(list.Webhooks[0]) {
			return list.Webhooks[0]
		}
	}
	t.Fatalf("the webhook remains %+v", list.Webhooks[0])
	return rest.Webhook{}
}

func TestWebhookRetriesInOrder(t *testing.T) {
	t.Parallel()
	s, receiver := newWebhookServer(feature.Latest), hunttest.StartWebhookReceiver(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"h","finish_clue":"c","clues":[
		{"id":"a","answers":["x"]},{"id":"b","answers":["x"]},{"id":"c","answers":["x"]}]}`)
	red := s.team(t, "h", "red")
	guess := func(clue, answer string) {
		s.must(t, nil, "POST", "/v1/hunts/h/teams/red/submissions", red, `{"clue":"`+clue+`","answer":"`+answer+`"}`)
	}
	guess("a", "x") // before the webhook
	s.team(t, "h", "blue")
	var hook rest.Webhook
	s.must(t, &hook, "POST", "/v1/hunts/h/webhooks", apitest.Organizer, `{"url":"`+receiver.URL+`"}`)
	guess("b", "wrong")
	guess("b", "x")
	guess("b", "x")
	s.must(t, nil, "POST", "/v1/hunts/h/teams/red/requests", red, `{"clue":"c","text":"Where?"}`)
	guess("c", "x")
	s.cluster.Game().Hooks().Maintain(t.Context())

	failing := s.awaitWebhook(t, "h", func(w rest.Webhook) bool { return w.Failure != "" })
	if !strings.Contains(failing.Failure, "503") || failing.FailingSince == nil || failing.Secret != "" ||
		failing.Delivered != 0 {
		t.Errorf("while the receiver is down: %+v", failing)
	}
	receiver.Accept(t, hook.Secret)
	s.awaitWebhook(t, "h", func(w rest.Webhook) bool { return w.Delivered == 4 && w.Failure == "" })
	bodies, repeats := receiver.Await(t, 4)
	var got []string
	for _, body := range bodies {
		var e rest.WebhookEvent
		decoder := json.NewDecoder(strings.NewReader(body))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&e); err != nil {
			t.Fatalf("%v: %s", err, body)
		}
		got = append(got,
			strings.TrimSpace(fmt.Sprintln(e.Type, e.Data.Hunt, e.Data.TeamName, e.Data.Clue, e.Data.Kind)))
	}
	want := []string{
		"clue.solved h Team red b", "inbox.created h Team red c question", "clue.solved h Team red c",
		"team.finished h Team red c",
	}
	if !slices.Equal(got, want) || repeats != 0 {
		t.Errorf("got %q and %d repeats, want %q", got, repeats, want)
	}
}

// A receiver that was down gets the events of teams that have since been reset or deleted.
func TestWebhookOutlastsResetAndDeletion(t *testing.T) {
	t.Parallel()
	s, receiver := newWebhookServer(feature.Latest), hunttest.StartWebhookReceiver(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"h","clues":[{"id":"a","answers":["x"]}]}`)
	var hook rest.Webhook
	s.must(t, &hook, "POST", "/v1/hunts/h/webhooks", apitest.Organizer, `{"url":"`+receiver.URL+`"}`)
	for _, team := range []string{"blue", "red"} {
		token := s.team(t, "h", team)
		s.must(t, nil, "POST", "/v1/hunts/h/teams/"+team+"/submissions", token, `{"clue":"a","answer":"x"}`)
	}
	s.must(t, nil, "POST", "/v1/hunts/h/teams/red/reset", apitest.Organizer, "")
	s.must(t, nil, "DELETE", "/v1/hunts/h/teams/blue", apitest.Organizer, "")

	receiver.Accept(t, hook.Secret)
	s.cluster.Game().Hooks().Maintain(t.Context())
	bodies, repeats := receiver.Await(t, 2)

	var got []string
	for _, body := range bodies {
		var e rest.WebhookEvent
		if err := json.Unmarshal([]byte(body), &e); err != nil {
			t.Fatalf("%v: %s", err, body)
		}
		got = append(got, fmt.Sprintf("%s %s %q", e.Type, e.Data.Team, e.Data.TeamName))
	}
	if want := []string{`clue.solved blue ""`, `clue.solved red "Team red"`}; !slices.Equal(got, want) || repeats != 0 {
		t.Errorf("got %q and %d repeats, want %q", got, repeats, want)
	}
}

// TestWebhookBacklog reads several pages, in which all solves have the same time.
func TestWebhookBacklog(t *testing.T) {
	t.Parallel()
	s, receiver := newWebhookServer(feature.Latest), hunttest.StartWebhookReceiver(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, maze)
	var hook rest.Webhook
	s.must(t, &hook, "POST", "/v1/hunts/maze/webhooks", apitest.Organizer, `{"url":"`+receiver.URL+`","events":["clue.solved"]}`)
	receiver.Accept(t, hook.Secret)
	const teams = 10*webhook.PageSize + 1 // over two pages for each of the eight cursors
	clock := s.cluster.Clock
	s.cluster.Clock = func() fsm.Time { return 0 } // the log time stands still
	for i := range teams {
		id := fmt.Sprint("t", i)
		token := s.team(t, "maze", id)
		s.must(t, nil, "POST", "/v1/hunts/maze/teams/"+id+"/submissions", token, `{"clue":"gate","answer":"friend"}`)
		s.must(t, nil, "POST", "/v1/hunts/maze/teams/"+id+"/submissions", token, `{"clue":"door","answer":"open"}`)
	}
	s.cluster.Clock = clock
	s.cluster.Game().Hooks().Maintain(t.Context())
	s.awaitWebhook(t, "maze", func(w rest.Webhook) bool { return w.Delivered >= 2*teams })
	if bodies, repeats := receiver.Await(t, 2*teams); len(bodies) != 2*teams || repeats != 0 {
		t.Errorf("%d events and %d repeats, want %d and none", len(bodies), repeats, 2*teams)
	}
}

// TestWebhookAcrossUpgrade delivers while an older node could still lead the controller, and then finalizes.
func TestWebhookAcrossUpgrade(t *testing.T) {
	t.Parallel()
	s, receiver := newWebhookServer(catalog.DeliveriesLevel-1), hunttest.StartWebhookReceiver(t)
	red, blue := s.withMaze(t)
	var hook rest.Webhook
	s.must(t, &hook, "POST", "/v1/hunts/maze/webhooks", apitest.Organizer, `{"url":"`+receiver.URL+`"}`)
	receiver.Accept(t, hook.Secret)
	s.cluster.Game().Hooks().Maintain(t.Context())
	const solve = `{"clue":"gate","answer":"friend"}`
	s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/submissions", red, solve)
	s.awaitWebhook(t, "maze", func(w rest.Webhook) bool { return w.Delivered == 1 })

	meta := s.cluster.Metadata()
	h, _ := meta.State().Hunt("maze")
	if d := meta.State().Delivery(hook.ID, h.Incarnation); d.Cursors != nil || d.Woken != 0 {
		t.Errorf("an older node cannot read %+v", d)
	}

	member := meta.State().Members()[0]
	member.Level = catalog.DeliveriesLevel
	for _, cmd := range []controller.Command{
		&controller.AddMember{Now: meta.Now(), Member: member}, &table.SetFeatureLevel{Level: member.Level},
	} {
		if _, err := meta.Propose(t.Context(), cmd); err != nil {
			t.Fatal(err)
		}
	}
	rests := func(rest.Webhook) bool { return len(slices.Collect(meta.State().PendingWebhooks())) == 0 }
	s.awaitWebhook(t, "maze", rests)

	s.must(t, nil, "POST", "/v1/hunts/maze/teams/blue/submissions", blue, solve)
	if bodies, repeats := receiver.Await(t, 2); len(bodies) != 2 || repeats != 0 {
		t.Errorf("got %q and %d repeats", bodies, repeats)
	}
}

func TestWebhookRequests(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, lake)
	const path, public = "/v1/hunts/maze/webhooks", `{"url":"https://example.org/hook"}`
	var first, retried rest.Webhook
	s.must(t, &first, "POST", path, apitest.OfMaze, public, "Idempotency-Key", "k")
	s.must(t, &retried, "POST", path, apitest.OfMaze, public, "Idempotency-Key", "k")
	if first.Secret == "" || first.Secret != retried.Secret || first.ID != retried.ID {
		t.Errorf("created %+v, retried %+v", first, retried)
	}
	for _, step := range []struct {
		method, path, body string
		status             int
	}{
		{"POST", path, `{"url":"https://example.org/other"}`, 422},
		{"POST", path, `{"url":"http://192.168.1.1/"}`, 400},
		{"POST", path, `{"url":"https://example.org","events":[]}`, 400},
		{"POST", path, `{"url":"https://example.org","events":["solve"]}`, 400},
		{"DELETE", "/v1/hunts/lake/webhooks/" + first.ID, "", 404},
		{"DELETE", path + "/" + first.ID, "", 204},
		{"DELETE", path + "/" + first.ID, "", 404},
	} {
		a := s.do(t, step.method, step.path, apitest.Organizer, step.body, "Idempotency-Key", "k")
		if a.status != step.status {
			t.Errorf("%s %s %s: %d %s, want %d", step.method, step.path, step.body, a.status, a.body, step.status)
		}
	}
	for range 10 {
		s.must(t, nil, "POST", path, apitest.OfMaze, public)
	}
	if a := s.do(t, "POST", path, apitest.OfMaze, public); a.status != 413 {
		t.Errorf("an eleventh webhook: %d %s", a.status, a.body)
	}
}

func TestWebhookForAllRunsNeedsAllRuns(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	const path, allRuns = "/v1/hunts/maze/webhooks", `{"url":"https://example.org/private","all_runs":true}`
	s.do(t, "POST", path, apitest.OfMaze, allRuns).is(t, 403, "an organizer of one run")
	var hook rest.Webhook
	s.must(t, &hook, "POST", path, apitest.Organizer, allRuns, "Idempotency-Key", "k")
	s.do(t, "POST", path, apitest.Organizer, `{"url":"https://example.org/private"}`, "Idempotency-Key", "k").
		is(t, 422, "the same key for one run")

	if list := s.must(t, nil, "GET", path, apitest.OfMaze, "").body; strings.Contains(list, "private") {
		t.Errorf("an organizer of one run sees %s", list)
	}
	s.do(t, "DELETE", path+"/"+hook.ID, apitest.OfMaze, "").is(t, 404, "its deletion")
	s.do(t, "POST", path+"/"+hook.ID+"/takeover", apitest.OfMaze, "").is(t, 404, "its takeover")

	// A later run has the webhook, and a copy does not.
	s.must(t, nil, "POST", "/v1/hunts/maze/runs", apitest.Organizer, `{"id":"later"}`)
	s.must(t, nil, "POST", "/v1/hunts/maze/copies", apitest.Organizer, `{"id":"copy"}`)
	for hunt, want := range map[string]int{"maze": 1, "later": 1, "copy": 0} {
		var list rest.Webhooks
		s.must(t, &list, "GET", "/v1/hunts/"+hunt+"/webhooks", apitest.Organizer, "")
		if len(list.Webhooks) != want || (want == 1 && !list.Webhooks[0].AllRuns) {
			t.Errorf("%s has %+v", hunt, list.Webhooks)
		}
	}
	s.must(t, nil, "DELETE", "/v1/hunts/later/webhooks/"+hook.ID, apitest.Organizer, "")
}

func TestWebhookTakeover(t *testing.T) {
	s := newRealServer(t)
	s.withMaze(t)
	old := s.newToken(t, "/v1/tokens", apitest.Admin, `{"role":"organizer"}`)
	next := s.newToken(t, "/v1/tokens", apitest.Admin, `{"role":"organizer"}`)
	const path = "/v1/hunts/maze/webhooks"
	var kept, taken rest.Webhook
	s.must(t, &kept, "POST", path, old.Secret, `{"url":"https://kept.invalid","all_runs":true}`)
	s.must(t, nil, "POST", path, old.Secret, `{"url":"https://left.invalid","all_runs":true}`)
	remaining := func() []rest.Webhook {
		var list rest.Webhooks
		s.must(t, &list, "GET", path, apitest.Admin, "")
		return list.Webhooks
	}

	s.must(t, &taken, "POST", path+"/"+kept.ID+"/takeover", next.Secret, "")
	s.must(t, nil, "DELETE", "/v1/tokens/"+old.ID, apitest.Admin, "")
	if list := remaining(); len(list) != 1 || list[0].ID != kept.ID || taken.Secret != "" {
		t.Errorf("the takeover has returned %+v, and %+v remain", taken, list)
	}
	acts := summarize(s.audit(t, apitest.Admin, ""))
	if !slices.Contains(acts, next.ID+" webhook.take_over maze webhook/"+kept.ID+" 1") {
		t.Errorf("the audit log has %q", acts)
	}

	s.must(t, nil, "DELETE", "/v1/tokens/"+next.ID, apitest.Admin, "")
	if list := remaining(); len(list) != 0 {
		t.Errorf("%+v outlive the new token", list)
	}
}

// TestRestingRunsCostNothing counts the requests and allocations of a minute at rest. All runs have been delivered.
func TestRestingRunsCostNothing(t *testing.T) {
	work := func(runs int) (allocations uint64) {
		synctest.Test(t, func(t *testing.T) {
			s := newServer(t)
			s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, maze)
			var hook rest.Webhook
			s.must(t, &hook, "POST", "/v1/hunts/maze/webhooks", apitest.Organizer,
				`{"url":"https://receiver.invalid","all_runs":true}`)

			meta := s.cluster.Metadata()
			first, _ := meta.State().Hunt("maze")
			for i := range runs {
				id := fmt.Sprint("run-", i)
				res, err := meta.Propose(t.Context(), &catalog.CreateHunt{
					Now: meta.Now(), Hunt: fsm.HuntID(id), Hash: first.Hash, State: "closed",
					RunOf: first.Incarnation, RunKey: id,
				})
				if err == nil {
					stored, _ := meta.State().Webhook(hook.ID)
					_, err = meta.Propose(t.Context(), &catalog.SetWebhookProgress{
						ID: hook.ID, Progress: stored.Progress,
						Hunts: []catalog.HuntProgress{{Hunt: res.Hunt.Incarnation, Finished: true}},
					})
				}
				if err != nil {
					t.Fatal(err)
				}
			}
			s.cluster.Fault = func(op string) error {
				t.Errorf("%s at rest, with %d runs", op, runs)
				return nil
			}

			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			for range 30 {
				s.cluster.Game().Webhooks.Maintain(t.Context())
				time.Sleep(2 * time.Second)
			}
			runtime.ReadMemStats(&after)
			allocations = after.Mallocs - before.Mallocs
		})
		return allocations
	}

	none, many := work(0), work(10_000)
	t.Logf("%d allocations without runs, and %d with 10,000", none, many)
	if many > none+10_000 { // goroutines of earlier tests may allocate too
		t.Errorf("%d allocations without runs, and %d with 10,000", none, many)
	}
}

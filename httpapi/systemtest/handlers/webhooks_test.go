package handlers

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/hunt"
	"cairn/cluster/hunt/hunttest"
	"cairn/cluster/hunt/webhook"
	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// newWebhookServer returns a server whose webhooks may reach loopback.
func newWebhookServer() *server {
	c := apitest.NewWith(hunt.Config{WebhookNetworks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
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
	s, receiver := newWebhookServer(), hunttest.StartWebhookReceiver(t)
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

// TestWebhookBacklog reads several pages, in which all solves have the same time.
func TestWebhookBacklog(t *testing.T) {
	t.Parallel()
	s, receiver := newWebhookServer(), hunttest.StartWebhookReceiver(t)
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

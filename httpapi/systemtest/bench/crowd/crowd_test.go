//go:build full

package crowd

import (
	"context"
	"encoding/json"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"
	"go.uber.org/goleak"

	"cairn/httpapi"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// recorder serves the API with TLS, and records what a phone sends in the notation of testdata/requests.json.
type recorder struct {
	t       *testing.T
	api     http.Handler
	backend string // the same API without TLS, to which sockets are relayed

	mu    sync.Mutex
	sent  []string
	conns map[net.Conn]int // with the major version of HTTP
}

type connKey struct{}

func (r *recorder) record(sent string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sent = append(r.sent, sent)
}

func (r *recorder) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	r.mu.Lock()
	r.conns[req.Context().Value(connKey{}).(net.Conn)] = req.ProtoMajor
	r.mu.Unlock()
	r.record(req.Method + " /" + path.Base(req.URL.Path))
	if req.Header.Get("Upgrade") == "" {
		r.api.ServeHTTP(w, req)
		return
	}
	front, err := websocket.Accept(w, req, nil)
	if err != nil {
		r.t.Error(err)
		return
	}
	defer front.CloseNow()
	back, _, err := websocket.Dial(r.t.Context(), r.backend+req.RequestURI,
		&websocket.DialOptions{HTTPHeader: http.Header{"Authorization": {"Bearer " + req.Cookies()[0].Value}}})
	if err != nil {
		r.t.Error(err)
		return
	}
	defer back.CloseNow()
	go relay(back, front, func([]byte) {})
	relay(front, back, func(message []byte) {
		var fields map[string]any
		if err := json.Unmarshal(message, &fields); err != nil {
			r.t.Error(err)
		}
		for name := range fields {
			r.record(name)
		}
	})
}

func relay(from, to *websocket.Conn, observe func([]byte)) {
	for {
		kind, message, err := from.Read(context.Background())
		if err != nil {
			return
		}
		observe(message)
		if to.Write(context.Background(), kind, message) != nil {
			return
		}
	}
}

// TestRequestsOfTheApp checks a phone against the file that httpapi/web/e2e/sync.spec.ts checks the app against.
func TestRequestsOfTheApp(t *testing.T) {
	ctx := t.Context()
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	await := func(what string, condition func() bool) {
		t.Helper()
		if !until(ctx, waitLimit, condition) {
			t.Fatalf("timed out waiting for %s", what)
		}
	}
	file, err := os.ReadFile("testdata/requests.json")
	check(nil, err)
	var expected map[string][]string
	check(nil, json.Unmarshal(file, &expected))

	api := httpapi.New(httpapi.Config{Cluster: apitest.New()})
	backend := httptest.NewUnstartedServer(nil)
	backend.Config = pipeline.Server("", api)
	backend.Start()
	defer backend.Close()
	r := &recorder{t: t, api: api, backend: backend.URL, conns: map[net.Conn]int{}}
	front := httptest.NewUnstartedServer(r)
	front.Config.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		return context.WithValue(ctx, connKey{}, conn)
	}
	front.EnableHTTP2 = true
	front.StartTLS()
	defer front.Close()

	admin, err := client.New([]string{backend.URL}, apitest.Admin)
	check(nil, err)
	defer admin.HTTP.CloseIdleConnections()
	doc, err := Document(true, time.Time{})
	check(nil, err)
	check(client.Call(ctx, admin, rest.CreateHunt, nil, doc))
	hunt := rest.HuntPath{Hunt: Hunt}
	created, err := client.Call(ctx, admin, rest.CreateTeam, hunt, rest.NewTeam{ID: "otters", Name: "Otters"})
	check(nil, err)

	c := New(ctx, []string{front.URL})
	defer c.Close()
	phase := c.Begin()
	p := c.newPhone(&team{hunt: Hunt, id: "otters", code: created.Team.JoinCode})
	occasion := func(name string) {
		t.Helper()
		want := slices.Sorted(slices.Values(expected[name])) // two connections have no common order
		delete(expected, name)
		await(name, func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			if len(r.sent) < len(want) {
				return false
			}
			slices.Sort(r.sent)
			if !slices.Equal(r.sent, want) {
				t.Errorf("%s: the phone sent %q, and the app %q", name, r.sent, want)
			}
			r.sent = nil
			return true
		})
	}

	check(nil, p.join())
	occasion("join")

	if p.cluesAt.Load() != nil {
		t.Error("the phone has clues before the start")
	}
	check(client.Call(ctx, admin, rest.SetHuntState, hunt, rest.HuntState{State: "open"}))
	await("the clues", func() bool { return p.cluesAt.Load() != nil })
	occasion("start")

	p.submit(&guess{by: p, answer: "wrong", due: time.Now(), phase: phase})
	occasion("guess")

	p.team.guesses.Store(rightAnswer(0), &guess{phase: phase})
	phase.shown.Expected = 1
	check(client.Call(ctx, admin, rest.SubmitGuess, rest.TeamPath{Hunt: Hunt, Team: "otters"},
		rest.NewSubmission{Clue: "c0", Answer: rightAnswer(0)}))
	if verdicts, shown := phase.Guesses(ctx); len(verdicts.values) != 1 || len(shown.values) != 1 {
		t.Errorf("%d verdicts and %d guesses of teammates, want one each", len(verdicts.values), len(shown.values))
	}
	occasion("teammate")

	c.running.Go(p.showLeaderboard)
	occasion("leaderboard")
	if failures := phase.Errors(); len(expected) > 0 || len(failures) > 0 {
		t.Errorf("occasions that were not played: %v; errors: %v", expected, failures)
	}

	// All requests share one HTTP/2 connection, which only the server closes. The socket has its own.
	if n := c.pageConnections.Load(); n != 1 || p.page.IdleConnTimeout != 0 {
		t.Errorf("%d page connections with an idle timeout of %v, want 1 without", n, p.page.IdleConnTimeout)
	}
	var versions []int
	r.mu.Lock()
	for conn, version := range r.conns {
		versions = append(versions, version)
		if version == 2 {
			conn.Close()
		}
	}
	r.mu.Unlock()
	slices.Sort(versions)
	if !slices.Equal(versions, []int{1, 2}) {
		t.Errorf("the connections have the HTTP versions %v, want 1 and 2", versions)
	}
	if !c.AwaitIdle(0) || p.socket.Load() == nil {
		t.Error("the page's connection must end, and the socket must outlive it")
	}
}

func TestLatencies(t *testing.T) {
	const ms = time.Millisecond
	l := Latencies{Expected: 5, values: []time.Duration{130 * ms, 10 * ms, 110 * ms, 120 * ms}}
	for percent, want := range map[float64]float64{0: 10, 50: 120, 80: 130, 81: math.Inf(1)} {
		if got := l.Percentile(percent); got != want {
			t.Errorf("p%v = %v ms, want %v", percent, got, want)
		}
	}
	if got := l.Peak(100 * ms); got != 3 {
		t.Errorf("at most %d events in 100 ms, want 3", got)
	}
}

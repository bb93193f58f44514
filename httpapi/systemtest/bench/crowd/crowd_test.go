//go:build full

package crowd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"image"
	"image/jpeg"
	"io"
	"maps"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"
	"go.uber.org/goleak"

	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// recorder serves the API with TLS, and records what phones send in the notation of testdata/requests.json.
type recorder struct {
	t       *testing.T
	api     http.Handler
	backend string // the same API without TLS, to which sockets are relayed
	url     string
	admin   *client.Client

	// alter, if set, changes each message that a socket receives. It is called for one at a time.
	alter func(socket int, message []byte) []byte

	mu      sync.Mutex
	sent    []string
	conns   map[net.Conn]int // with the major version of HTTP
	sockets int
}

type connKey struct{}

func newRecorder(t *testing.T) *recorder {
	api := httpapi.New(httpapi.Config{Cluster: apitest.New()})
	backend := httptest.NewUnstartedServer(nil)
	backend.Config = pipeline.Server("", api)
	backend.Start()
	t.Cleanup(backend.Close)

	r := &recorder{t: t, api: api, backend: backend.URL, conns: map[net.Conn]int{}}
	front := httptest.NewUnstartedServer(r)
	front.Config.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		return context.WithValue(ctx, connKey{}, conn)
	}
	front.EnableHTTP2 = true
	front.StartTLS()
	t.Cleanup(front.Close)
	r.url = front.URL

	var err error
	r.admin, err = client.New([]string{backend.URL}, apitest.Admin)
	r.check(nil, err)
	t.Cleanup(r.admin.HTTP.CloseIdleConnections)
	return r
}

func (r *recorder) check(_ any, err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *recorder) await(what string, condition func() bool) {
	r.t.Helper()
	if !until(r.t.Context(), waitLimit, condition) {
		r.t.Fatalf("timed out waiting for %s", what)
	}
}

func (r *recorder) record(sent string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sent = append(r.sent, sent)
}

// shape describes JSON by its sorted fields, with their values unless those are strings.
func shape(value []byte) string {
	var fields map[string]json.RawMessage
	switch {
	case bytes.HasPrefix(value, []byte(`"`)):
		return ""
	case json.Unmarshal(value, &fields) != nil:
		return "=" + string(value)
	}

	// A guess claims its time only if it has waited for 2 s, as it may on a busy machine.
	delete(fields, "claimed_at")
	var described []string
	for name, field := range fields {
		described = append(described, name+shape(field))
	}
	slices.Sort(described)
	return "{" + strings.Join(described, " ") + "}"
}

var idInPath = regexp.MustCompile(`/(teams|media)/[^/]+`)

// describe leaves out what differs from run to run.
func describe(req *http.Request, body []byte) string {
	var query []string
	for name, values := range req.URL.Query() {
		if !slices.Contains([]string{"claimed_at", "team", "version"}, name) {
			name += "=" + values[0]
		}
		query = append(query, name)
	}
	slices.Sort(query)
	route := idInPath.ReplaceAllString(req.URL.Path, "/$1/ID") + "?" + strings.Join(query, "&")

	content := req.Header.Get("Content-Type")
	if content == "application/json" {
		content = shape(body)
	}
	if req.Header.Get(rest.KeyHeader) != "" {
		content += " with a key"
	}
	return strings.TrimSpace(req.Method + " " + strings.TrimSuffix(route, "?") + " " + content)
}

func (r *recorder) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	r.mu.Lock()
	r.conns[req.Context().Value(connKey{}).(net.Conn)] = req.ProtoMajor
	r.mu.Unlock()

	body, _ := io.ReadAll(req.Body) // the API rejects a part of a body
	req.Body = io.NopCloser(bytes.NewReader(body))
	r.record(describe(req, body))
	if req.Header.Get("Upgrade") == "" {
		r.api.ServeHTTP(w, req)
	} else {
		r.relaySocket(w, req)
	}
}

func (r *recorder) relaySocket(w http.ResponseWriter, req *http.Request) {
	r.mu.Lock()
	socket := r.sockets
	r.sockets++
	r.mu.Unlock()

	front, err := websocket.Accept(w, req, nil)
	if err != nil {
		return // the phone counts the error
	}
	defer front.CloseNow()
	session := slices.DeleteFunc(req.Cookies(), func(c *http.Cookie) bool { return c.Name == rest.NodeCookie })[0]
	back, _, err := websocket.Dial(r.t.Context(), r.backend+req.RequestURI,
		&websocket.DialOptions{HTTPHeader: http.Header{"Authorization": {"Bearer " + session.Value}}})
	if err != nil {
		return
	}
	defer back.CloseNow()
	back.SetReadLimit(maxMessage)

	go relay(back, front, func(message []byte) []byte {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.alter != nil {
			return r.alter(socket, message)
		}
		return message
	})
	relay(front, back, func(message []byte) []byte {
		r.record(shape(message))
		return message
	})
}

func relay(from, to *websocket.Conn, filter func([]byte) []byte) {
	for {
		kind, message, err := from.Read(context.Background())
		if err != nil || to.Write(context.Background(), kind, filter(message)) != nil {
			return
		}
	}
}

// TestRequestsOfTheApp checks a phone against the file that httpapi/web/e2e/simulated-phone.spec.ts checks the app
// against, in the same hunt.
func TestRequestsOfTheApp(t *testing.T) {
	ctx := t.Context()
	r := newRecorder(t)
	check := r.check
	file, err := os.ReadFile("testdata/requests.json")
	check(nil, err)
	var expected map[string][]string
	check(nil, json.Unmarshal(file, &expected))

	doc, err := os.ReadFile("testdata/hunt.json")
	check(nil, err)
	check(client.Call(ctx, r.admin, rest.CreateHunt, nil, doc))
	hunt := rest.HuntPath{Hunt: Hunt}
	created, err := client.Call(ctx, r.admin, rest.CreateTeam, hunt, rest.NewTeam{ID: "otters", Name: "Otters"})
	check(nil, err)

	c := New(ctx, []string{r.url})
	defer c.Close()
	phase := c.Begin()
	p := c.NewPhone(Hunt)
	occasion := func(name string) {
		t.Helper()
		want := slices.Sorted(slices.Values(expected[name])) // two connections have no common order
		delete(expected, name)
		r.await(name, func() bool {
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

	check(nil, p.Join(created.Team.JoinCode))
	occasion("join")

	if p.cluesAt.Load() != nil {
		t.Error("the phone has clues before the start")
	}
	check(client.Call(ctx, r.admin, rest.SetHuntState, hunt, rest.HuntState{State: "open"}))
	r.await("the clues", func() bool { return p.cluesAt.Load() != nil })
	occasion("start")

	check(p.Guess("gate", "foe"))
	occasion("wrong guess")
	check(nil, p.TakeHint("gate", "h"))
	occasion("hint")
	check(p.Guess("gate", "friend"))
	occasion("solve")
	check(nil, p.Skip("hall"))
	occasion("skip")

	var photo bytes.Buffer
	check(nil, jpeg.Encode(&photo, image.NewGray(image.Rect(0, 0, 100, 100)), nil))
	check(p.SendPhoto("view", photo.Bytes()))
	occasion("photo")

	p.team.guesses.Store("deep", &guess{phase: phase})
	phase.shown.Expected = 1
	check(client.Call(ctx, r.admin, rest.SubmitGuess, rest.TeamPath{Hunt: Hunt, Team: "otters"},
		rest.NewSubmission{Clue: "well", Answer: "deep"}))
	if verdicts, shown := phase.Guesses(ctx); len(verdicts.values) != 3 || len(shown.values) != 1 {
		t.Errorf("%d verdicts and %d guesses of teammates, want 3 and 1", len(verdicts.values), len(shown.values))
	}
	occasion("teammate")

	// This closes a connection, so it precedes the graph's request, which ends in the background.
	r.checkConnections(p)
	p.ShowLeaderboard()
	occasion("leaderboard")

	newcomer := c.NewPhone(Hunt)
	if newcomer.Register("Herons", "springfield-potters") == nil {
		t.Error("a wrong code has registered a team")
	}
	occasion("wrong code")
	check(nil, newcomer.Register("Herons", "springfield-otters"))
	occasion("register")

	if failures := phase.Errors(); len(expected) > 0 || !maps.Equal(failures, map[string]int64{"404 not_found": 1}) {
		t.Errorf("occasions that were not played: %v; errors: %v", expected, failures)
	}
}

// checkConnections requires that all requests of the only phone share one HTTP/2 connection, which only the server
// closes, and that its socket has another.
func (r *recorder) checkConnections(p *Phone) {
	if n := p.crowd.pageConnections.Load(); n != 1 || p.page.IdleConnTimeout != 0 {
		r.t.Errorf("%d page connections with an idle timeout of %v, want 1 without", n, p.page.IdleConnTimeout)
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
		r.t.Errorf("the connections have the HTTP versions %v, want 1 and 2", versions)
	}
	if !p.crowd.AwaitIdle(0) || p.socket.Load() == nil {
		r.t.Error("the page's connection must end, and the socket must outlive it")
	}
}

// TestPlayFlatOut requires that a closed loop fails if a server leaves out any work, and otherwise passes.
func TestPlayFlatOut(t *testing.T) {
	script := Script{Clues: 2 * RoundSize, Rounds: true, Extra: 3, WrongGuesses: 1, HintEvery: 3, SkipEvery: 7}
	for _, test := range []struct {
		name     string
		old, new string // in the messages after the phones' arrival
		all      bool   // of the phones, and not only the first
		want     string
	}{
		{name: "nothing is missing"},
		{name: "a message has an unknown field", old: `{"state":{`, new: `{"novel":"n2","state":{`, all: true},
		{name: "a wrong verdict", old: `"verdict":"correct"`, new: `"verdict":"nudge"`, all: true, want: "got {Verdict:nudge"},
		{name: "no state", old: `{"state":{`, new: `{"other":{`, want: "a phone shows"},
		{name: "no text of a hint", old: `"Look up."`, new: `""`, want: "a phone shows"},
		{name: "no prompts", old: `"prompt":`, new: `"other":`, want: "differ in their clues"},
		{name: "no leaderboard", old: `{"leaderboard":`, new: `{"other":`, all: true, want: "differ in their leaderboard"},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := newRecorder(t)
			hunt, teams, err := script.CreateHunt(t.Context(), r.admin, Hunt, 1)
			r.check(nil, err)
			c := New(t.Context(), []string{r.url})
			defer c.Close()
			r.check(nil, c.ArriveIn(map[fsm.HuntID][]rest.Team{hunt: teams}))

			r.mu.Lock()
			r.alter = func(socket int, message []byte) []byte {
				if socket == 0 || (test.all && socket < TeamSize) {
					return bytes.ReplaceAll(message, []byte(test.old), []byte(test.new))
				}
				return message
			}
			r.mu.Unlock()

			// Only a wait that is bound to fail is cut short, so a slow machine cannot change the outcome.
			if test.want == "a phone shows" {
				c.patience = time.Second
			}
			c.PlayFlatOut(script, 1)
			err = c.AwaitLastClues()
			if test.want != "" {
				c.patience = 0
			}
			err = cmp.Or(err, c.Finish())

			if (err == nil) != (test.want == "") || !strings.Contains(fmt.Sprint(err), test.want) {
				t.Errorf("got the error %v, want %q", err, test.want)
			}
		})
	}
}

// TestPhonesFollowTheirLeader advises the phones of a team that plays, and then those of one that rests. No node is
// the right one, so they must give up.
func TestPhonesFollowTheirLeader(t *testing.T) {
	script := Script{Clues: 2 * RoundSize, WrongGuesses: 1}
	r := newRecorder(t)
	hunt, teams, err := script.CreateHunt(t.Context(), r.admin, Hunt, 1)
	r.check(nil, err)
	c := New(t.Context(), []string{r.url})
	defer c.Close()
	c.moveSpread = time.Millisecond
	r.check(nil, c.ArriveIn(map[fsm.HuntID][]rest.Team{hunt: teams}))

	advise := func(leader string) {
		for _, p := range c.phones {
			_ = p.handle(c.ctx, p.socket.Load(), &message{Leader: leader}) // that socket may just have been replaced
		}
	}

	// Each verdict names a new leader, so moves race with guesses throughout. The script audits every step.
	var verdicts atomic.Int64
	c.OnVerdict = func(time.Duration) { advise(fmt.Sprint("n", verdicts.Add(1))) }
	c.PlayFlatOut(script, 1)
	r.check(nil, cmp.Or(c.AwaitLastClues(), c.Finish()))

	// At rest each attempt succeeds.
	idle := func() bool {
		return !slices.ContainsFunc(c.phones, func(p *Phone) bool {
			p.mover.mu.Lock()
			defer p.mover.mu.Unlock()
			return p.mover.pending
		})
	}
	r.await("the last moves", idle)
	before := r.socketCount()
	for range maxMoveAttempts {
		advise("last")
		r.await("the moves", idle)
	}
	if got := r.socketCount() - before; got != maxMoves*TeamSize {
		t.Errorf("the same advice has caused %d handshakes, want %d", got, maxMoves*TeamSize)
	}
	r.check(nil, c.Finish())
}

func (r *recorder) socketCount() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.sockets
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

package handlers

import (
	"bufio"
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// handshakeRecorder accepts a WebSocket whose client has already gone.
type handshakeRecorder struct{ *httptest.ResponseRecorder }

func (handshakeRecorder) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	near, far := net.Pipe()
	near.Close()
	return far, bufio.NewReadWriter(bufio.NewReader(far), nil), nil
}

// asHandshake turns a request for a socket into a WebSocket handshake.
func asHandshake(w *httptest.ResponseRecorder, r *http.Request) http.ResponseWriter {
	if !strings.HasSuffix(r.URL.Path, "/socket") {
		return w
	}
	r.Header.Set("Connection", "Upgrade")
	r.Header.Set("Upgrade", "websocket")
	r.Header.Set("Sec-WebSocket-Version", "13")
	r.Header.Set("Sec-WebSocket-Key", "AAAAAAAAAAAAAAAAAAAAAA==")
	return handshakeRecorder{w}
}

// useBubbleTime makes the cluster's time follow that of the bubble, as far as elapse moves it.
func (p *pipeServer) useBubbleTime() {
	began := time.Now()
	start := p.cluster.Now()
	p.cluster.Clock = func() fsm.Time { return start + fsm.Time(time.Since(began).Microseconds()) }
}

// tickInterval is the step in which elapse moves the engine's clock.
const tickInterval = 250 * time.Millisecond

func (p *pipeServer) elapse(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		time.Sleep(tickInterval)
		p.cluster.Tick()
	}
	settle()
}

// settle waits for the pauses between the reads of a team, as for an edit to be installed.
func settle() {
	time.Sleep(100 * time.Millisecond)
	synctest.Wait()
}

// phone keeps a copy of a team's state in the background.
type phone struct {
	t      *testing.T
	client *client.Client
	params rest.StateParams
	socket *client.Socket

	mu       sync.Mutex
	state    client.State
	rows     []rest.Row
	board    rest.LeaderboardChanges // the last ones
	messages []*rest.ServerMessage   // since the last take
	ended    bool
}

func (p *pipeServer) phone(hunt fsm.HuntID, team fsm.TeamID, token string) *phone {
	return &phone{
		t: p.t, params: rest.StateParams{Hunt: hunt, Team: team},
		client: &client.Client{Addrs: []string{"http://node"}, Token: token, HTTP: p.client, Timeout: 30 * time.Second},
	}
}

// apply requires f.mu. It returns the copy that the next changes apply to.
func (f *phone) apply(pending client.State, c *rest.Changes) client.State {
	pending = pending.Apply(c)
	if !c.More {
		f.state = pending
	}
	return pending
}

// connect opens a socket in place of the last one.
func (f *phone) connect() *phone {
	f.t.Helper()
	f.disconnect()
	f.params.Version = f.state.Version
	socket, err := f.client.OpenSocket(f.t.Context(), f.params)
	if err != nil {
		f.t.Fatal(err)
	}
	f.socket = socket
	f.ended = false
	f.t.Cleanup(socket.Close)
	go func() {
		for pending := f.state; ; {
			m, err := socket.Receive(context.Background())
			f.mu.Lock()
			if f.ended = err != nil; f.ended {
				f.mu.Unlock()
				return
			}
			f.messages = append(f.messages, m)
			if m.State != nil {
				pending = f.apply(pending, m.State)
			} else if m.Leaderboard != nil {
				f.rows = client.ApplyRows(f.rows, m.Leaderboard)
				f.board = *m.Leaderboard
			}
			f.mu.Unlock()
		}
	}()
	settle()
	return f
}

func (f *phone) disconnect() {
	if f.socket != nil {
		f.socket.Close()
		settle()
	}
}

// poll follows the state without a socket, until ctx ends.
func (f *phone) poll(ctx context.Context) *phone {
	go func() {
		for pending := f.state; ; {
			f.params.Version = pending.Version
			c, err := client.Call(ctx, f.client, rest.AwaitChanges, f.params, nil)
			if err != nil {
				return
			}
			f.mu.Lock()
			f.messages = append(f.messages, &rest.ServerMessage{State: c})
			pending = f.apply(pending, c)
			f.mu.Unlock()
		}
	}()
	settle()
	return f
}

func (f *phone) send(m rest.ClientMessage) {
	f.t.Helper()
	if err := f.socket.Send(f.t.Context(), m); err != nil {
		f.t.Fatal(err)
	}
	settle()
}

// take returns the messages since the last call, without empty ones.
func (f *phone) take() (messages []*rest.ServerMessage) {
	settle()
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, m := range f.messages {
		if *m != (rest.ServerMessage{}) {
			messages = append(messages, m)
		}
	}
	f.messages = nil
	return messages
}

func asJSON(v any) string {
	b, _ := json.Marshal(v)
	return string(b)
}

// freshState reads what a copy must equal.
func (p *pipeServer) freshState(f *phone) (want client.State) {
	p.t.Helper()
	token := f.client.Token
	hunt := "/v1/hunts/" + string(f.params.Hunt)
	team := hunt + "/teams/" + string(f.params.Team)
	p.must(p.t, &want.Hunt, "GET", hunt, token, "")
	p.must(p.t, &want.Team, "GET", team, token, "")
	want.Team.Clues = nil
	clues := rest.Clues{Clues: []rest.Clue{}, Rounds: []rest.Round{}}
	if want.Team.Status != "disqualified" {
		p.must(p.t, &clues, "GET", team+"/clues", token, "")
	}
	for i := range clues.Clues {
		if !want.Hunt.Dynamic {
			clues.Clues[i].Solved = 0
		}
	}
	want.Clues = clues.Clues
	want.Rounds = slices.Concat(clues.Rounds) // nil if empty
	want.Intro = clues.Intro
	want.Ending = clues.Ending
	want.Offers = clues.Offers
	var notices rest.Notices
	p.must(p.t, &notices, "GET", hunt+"/notices", token, "")
	want.Notices = notices.Notices
	var timeline rest.Timeline
	p.must(p.t, &timeline, "GET", team+"/timeline?page_size=1000", token, "")
	want.Timeline = timeline.Events
	return want
}

// requireFresh compares a copy with fresh reads.
func (p *pipeServer) requireFresh(f *phone, when string) {
	p.t.Helper()
	settle()
	want := p.freshState(f)
	f.mu.Lock()
	defer f.mu.Unlock()
	want.Version = f.state.Version
	if got, want := asJSON(f.state), asJSON(want); got != want {
		at := 0
		for at < min(len(got), len(want)) && got[at] == want[at] {
			at++
		}
		at = max(0, at-120)
		p.t.Fatalf("%s, the copy has\n%.400s\nand fresh reads have\n%.400s", when, got[at:], want[at:])
	}
}

// organize sends an organizer's request for the maze.
func (p *pipeServer) organize(method, path, body string) {
	p.t.Helper()
	p.must(p.t, nil, method, "/v1/hunts/maze"+path, apitest.Organizer, body, "If-Match", "*")
}

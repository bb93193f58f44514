package handlers

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tmaxmax/go-sse"

	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

// pipeServer serves the API with the real server's timeouts over in-memory connections, so that
// it runs in a synctest bubble.
type pipeServer struct {
	*server
	t      *testing.T
	client *http.Client
	conns  chan net.Conn
	close  func()
}

func (p *pipeServer) Accept() (net.Conn, error) {
	if c, ok := <-p.conns; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}
func (p *pipeServer) Close() error   { p.close(); return nil }
func (p *pipeServer) Addr() net.Addr { return &net.TCPAddr{} }

// withStreams runs test in a bubble, over HTTP/1.1 or HTTP/2, with the maze and its teams red and blue.
func withStreams(
	t *testing.T, major int, test func(t *testing.T, s *pipeServer, red, blue string), edit ...func(*httpapi.Config),
) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute) // a shared read continues after its requests have ended
		p := &pipeServer{server: newServer(t, edit...), t: t, conns: make(chan net.Conn)}
		p.close = sync.OnceFunc(func() { close(p.conns) })
		var protocols http.Protocols
		protocols.SetHTTP1(major == 1)
		protocols.SetUnencryptedHTTP2(major == 2)
		server := pipeline.Server("", p.Handler)
		server.Protocols = &protocols
		go server.Serve(p)
		defer server.Close()
		p.client = &http.Client{Transport: &http.Transport{
			Protocols: &protocols, HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: 64 << 10},
			DialContext: func(context.Context, string, string) (net.Conn, error) {
				near, far := net.Pipe()
				t.Cleanup(func() { near.Close() }) // server.Close does not reach hijacked connections
				p.conns <- far
				return near, nil
			},
		}}
		red, blue := p.withMaze(t)
		test(t, p, red, blue)
	})
}

// request opens the maze's event stream without reading it.
func (p *pipeServer) request(token, lastID, query string) *http.Response {
	p.t.Helper()
	req, _ := http.NewRequest("GET", "http://node/v1/hunts/maze/events?"+query, nil)
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	req.Header.Set("Last-Event-ID", lastID)
	resp, err := p.client.Do(req)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { resp.Body.Close() })
	return resp
}

// subscriber reads a stream in the background.
type subscriber struct {
	t    *testing.T
	resp *http.Response

	received strings.Builder // the whole stream, with its comments; read it after synctest.Wait

	mu       sync.Mutex
	events   []string // see summarize
	boards   []rest.Leaderboard
	progress []rest.ProgressEvent
	id       string
	ended    bool
}

func (p *pipeServer) subscribe(token, lastID string) *subscriber {
	p.t.Helper()
	return p.follow(p.request(token, lastID, ""))
}

// follow reads the response to a request for a stream.
func (p *pipeServer) follow(resp *http.Response) *subscriber {
	p.t.Helper()
	s := &subscriber{t: p.t, resp: resp}
	if s.resp.StatusCode != http.StatusOK {
		p.t.Fatalf("open a stream: %s", s.resp.Status)
	}
	go func() {
		for e, err := range sse.Read(io.TeeReader(s.resp.Body, &s.received), nil) {
			if err != nil {
				break
			}
			s.mu.Lock()
			s.id = e.LastEventID
			s.summarize(e.Type, e.Data)
			s.mu.Unlock()
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.ended = true
	}()
	synctest.Wait()
	return s
}

// summarize records an event as its type and the fields that identify it.
func (s *subscriber) summarize(kind, data string) {
	if kind == rest.EventProgress {
		var p rest.ProgressEvent
		if err := json.Unmarshal([]byte(data), &p); err != nil {
			s.t.Errorf("%s: %v", data, err)
		}
		s.progress = append(s.progress, p)
		return
	}

	var v struct {
		rest.Leaderboard
		Seq                              json.Number
		Team, Type, Verdict, State, Text string
		Teams                            []string
	}
	if err := json.Unmarshal([]byte(data), &v); err != nil {
		s.t.Errorf("%s: %v", data, err)
	}
	if kind == rest.EventLeaderboard {
		s.boards = append(s.boards, v.Leaderboard)
		return
	}
	words := append([]string{kind, v.Team, string(v.Seq), v.Verdict, v.State, v.Text}, v.Teams...)
	s.events = append(s.events, strings.Join(strings.Fields(strings.Join(words, " ")), " "))
}

// expect checks the events since the last call, apart from leaderboards and progress. No time passes.
func (s *subscriber) expect(want ...string) {
	s.t.Helper()
	synctest.Wait()
	if fmt.Sprintf("%q", s.events) != fmt.Sprintf("%q", want) {
		s.t.Errorf("got events %q, want %q", s.events, want)
	}
	s.events = nil
}

// close disconnects, and returns the id to resume from.
func (s *subscriber) close() string {
	synctest.Wait()
	s.resp.Body.Close()
	synctest.Wait()
	return s.id
}

func (s *server) answer(t *testing.T, team, token, clue, answer string) {
	t.Helper()
	s.must(t, nil, "POST", teamsPath+"/"+team+"/submissions", token, fmt.Sprintf(`{"clue":%q,"answer":%q}`, clue, answer))
}

// metric returns the value of one series as text.
func (s *server) metric(t *testing.T, series string) string {
	t.Helper()
	synctest.Wait()
	_, rest, _ := strings.Cut(s.must(t, nil, "GET", "/metrics", apitest.Admin, "").body, "\n"+series+" ")
	value, _, _ := strings.Cut(rest, "\n")
	return value
}

package crowd

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/coder/websocket"

	"cairn/cluster/delay"
)

// maxMessage bounds a message of a node, in bytes.
const maxMessage = 32 << 20

var errSocketEnded = errors.New("the socket has ended")

// message has the fields of a rest.ServerMessage that a phone needs. Like the app, it ignores all others.
type message struct {
	State       *changes      `json:"state"`
	Leaderboard *boardChanges `json:"leaderboard"`
	Result      *result       `json:"result"`
	Error       *problem      `json:"error"`
	Leader      string        `json:"leader"`
}

type result struct {
	Submission Verdict  `json:"submission"`
	Problem    *problem `json:"problem"`
}

// socket is one WebSocket. It has at most one guess in flight.
type socket struct {
	conn    *websocket.Conn
	results chan *result // closed when the socket ends
	unread  *message     // the first message, if it was read before the socket replaced another

	handling sync.Mutex // held while a message is applied; it guards the fields below
	next     *socket    // the socket that has replaced this one
	ended    bool       // it can no longer be replaced
}

// dial opens a socket that offers compression, as browsers do. The timeout is for its handshake.
func (p *Phone) dial(version string, timeout time.Duration) (*socket, error) {
	ctx, cancel := context.WithTimeout(p.crowd.ctx, timeout)
	defer cancel()
	node, header := p.route()
	header.Set("Origin", node)

	p.crowd.phase.Load().Requests.Add(1)
	conn, resp, err := websocket.Dial(ctx, node+p.statePath("socket", version)+"&lang=en-US", &websocket.DialOptions{
		HTTPClient: p.crowd.sockets, HTTPHeader: header, CompressionMode: websocket.CompressionNoContextTakeover,
	})
	if resp != nil {
		p.saveCookies(resp)
	}
	if err != nil && resp != nil && resp.StatusCode != http.StatusSwitchingProtocols {
		return nil, rejection(resp)
	}
	if err != nil {
		return nil, err
	}
	conn.SetReadLimit(maxMessage)
	return &socket{conn: conn, results: make(chan *result, 1)}, nil
}

func (s *socket) close() { _ = s.conn.CloseNow() } // it may be closed already

// read returns the next message.
func (s *socket) read(ctx context.Context) (m message, _ error) {
	if s.unread != nil {
		m, s.unread = *s.unread, nil
		return m, nil
	}

	_, body, err := s.conn.Read(ctx)
	if err == nil {
		err = json.Unmarshal(body, &m)
	}
	return m, err
}

// submit sends a guess and waits for its verdict. If that does not arrive in time, it closes the socket.
func (s *socket) submit(ctx context.Context, key, guess string, verdict *Verdict) error {
	timeout := time.AfterFunc(requestTimeout, s.close)
	defer timeout.Stop()
	err := s.conn.Write(ctx, websocket.MessageText, fmt.Appendf(nil, `{"submit":{"key":%q,"guess":%s}}`, key, guess))
	if err != nil {
		return err
	}

	r, open := <-s.results
	switch {
	case !open:
		return errSocketEnded
	case r.Problem != nil:
		return r.Problem
	}
	*verdict = r.Submission
	return nil
}

func (s *socket) watch(ctx context.Context) {
	// After an error, the next socket repeats it.
	_ = s.conn.Write(ctx, websocket.MessageText, fmt.Appendf(nil, `{"watch":{"size":%d}}`, watchedRows))
}

// follow keeps the phone's state current. It polls after a socket that has delivered nothing, except during a
// reconnection (sync.ts).
func (p *Phone) follow() {
	// What is left of a reconnection: its handshakes, and its time.
	var attempts int
	var end time.Time

	for failures := 0; p.crowd.ctx.Err() == nil; {
		began := time.Now()
		_ = p.count(p.readSocket(max(connectTimeout, end.Sub(began))), "socket ended") // every end is handled alike
		p.liveAt.Store(nil)
		worked := p.socket.Swap(nil) != nil
		if worked && time.Since(began) > connectTimeout {
			failures = 0
		}
		wait := backoff(failures + firstFailure)
		attempts--
		p.reconnecting.Store(worked)

		switch {
		case worked:
			p.mover.reset()
			failures++
			attempts = reconnectAttempts
			end = time.Now().Add(reconnectTime)
			p.liveUntil.Store(new(time.Now()))
			p.pause(wait)
		case attempts > 0 && time.Now().Before(end):
			p.pause(backoff(firstFailure))
		default:
			failures++
			end = time.Time{}
			p.poll(time.Now().Add(wait))
		}
	}
}

// pause waits before the next handshake of a reconnection, unless a guess needs the socket.
func (p *Phone) pause(d time.Duration) {
	select {
	case <-time.After(d):
	case <-p.hurry:
	case <-p.crowd.ctx.Done():
	}
}

// awaitSocket returns once a guess should be sent (sync.ts).
func (p *Phone) awaitSocket() {
	if !p.reconnecting.Load() {
		return
	}
	select {
	case p.hurry <- struct{}{}:
	default: // the handshake has begun
	}
	until(p.crowd.ctx, socketWait, func() bool { return !p.reconnecting.Load() })
	p.reconnecting.Store(false)
}

// readSocket reads one socket and those that replace it, and returns why the last has ended. The timeout is for the
// handshake of the first.
func (p *Phone) readSocket(timeout time.Duration) error {
	s, err := p.dial(p.version(), timeout)
	for s != nil {
		err = p.readMessages(s)

		s.handling.Lock()
		s.ended = true
		s.handling.Unlock()
		s = s.next
	}
	return err
}

func (p *Phone) readMessages(s *socket) error {
	ctx, cancel := context.WithCancel(p.crowd.ctx)
	defer cancel()
	defer close(s.results)
	defer s.close()

	silence := time.AfterFunc(silenceTimeout, s.close)
	defer silence.Stop()

	for first := true; ; first = false {
		m, err := s.read(p.crowd.ctx)
		if err != nil {
			return err
		}
		silence.Reset(silenceTimeout)

		// The first message shows that the socket works. A new socket watches nothing until it is asked to.
		if first {
			p.socket.CompareAndSwap(nil, s) // unless handOver has stored it
			if p.watches.Load() {
				s.watch(ctx)
			}
		}
		if err := p.handle(ctx, s, &m); err != nil {
			return err
		}
	}
}

func (p *Phone) handle(ctx context.Context, s *socket, m *message) error {
	s.handling.Lock()
	defer s.handling.Unlock()

	switch {
	case s.next != nil:
		return errSocketEnded
	case m.State != nil:
		p.apply(m.State)
		p.liveAt.CompareAndSwap(nil, new(time.Now()))
		p.reconnecting.Store(false)
	case m.Leaderboard != nil:
		p.applyLeaderboard(m.Leaderboard)
	case m.Result != nil:
		s.results <- m.Result
	case m.Leader != "":
		p.followLeader(ctx, s, m.Leader)
	case m.Error != nil:
		return m.Error
	}
	return nil
}

func (p *Phone) statePath(route, version string) string {
	return p.teamPath() + "/" + route + "?version=" + url.QueryEscape(version)
}

// poll awaits changes until the given time has passed and the state is complete.
func (p *Phone) poll(end time.Time) {
	for more := true; more || time.Now().Before(end); {
		var c changes
		err := p.call(request{path: p.statePath("changes", p.version()), timeout: pollTimeout, response: &c})
		if err != nil {
			delay.Sleep(p.crowd.ctx, time.Until(end)+retryAfter(err))
			return
		}
		p.apply(&c)
		more = c.More
	}
}

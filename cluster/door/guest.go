package door

import (
	"context"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// Listener returns l with its connections' requests sent through the door. Asked is told of each
// connection that sends one, for the server learns it only when it is looked at, and of one that has yet
// to send the rest. That server needs Context and State.
func (d *Door) Listener(l net.Listener, asked func(c net.Conn, whole bool)) net.Listener {
	return listener{l, d, asked}
}

type listener struct {
	net.Listener
	door  *Door
	asked func(net.Conn, bool)
}

func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	g := &Guest{Conn: c, door: l.door, asked: l.asked}
	g.idle.Store(true)
	return g, nil
}

// Guest is a connection whose requests come through a door. A nil one needs no turn.
type Guest struct {
	net.Conn
	door  *Door
	asked func(net.Conn, bool)
	idle  atomic.Bool // what comes next is a request
	came  time.Time   // when the last of it did; of whoever serves the connection

	mu     sync.Mutex
	kept   bool // it was laid aside, and nobody has looked at it yet
	inside bool
	round  int
}

type key struct{}

// Context is for http.Server.ConnContext: Of finds the connection in it.
func Context(ctx context.Context, c net.Conn) context.Context {
	if g, ok := c.(*Guest); ok {
		return context.WithValue(ctx, key{}, g)
	}
	return ctx
}

// Of returns whose request ctx is; nil if it did not come through a door.
func Of(ctx context.Context) *Guest {
	g, _ := ctx.Value(key{}).(*Guest)
	return g
}

// State is for http.Server.ConnState: it tells a request from its body, and from what the server
// reads beside whoever answers it, to see whether the client is still there.
func State(c net.Conn, s http.ConnState) {
	g, ok := c.(*Guest)
	if !ok {
		return
	}
	if s == http.StateIdle {
		g.came = time.Time{}
	}
	g.idle.Store(s == http.StateIdle || s == http.StateNew)
}

// Read reads, and waits for a turn if it is a request that begins.
func (g *Guest) Read(b []byte) (int, error) {
	if !g.idle.Load() {
		if len(b) > 1 { // else it may be beside who has the turn
			g.Leave()
		}
		return g.Conn.Read(b)
	}
	g.Leave()
	if !g.came.IsZero() {
		g.asked(g, false)
	}
	n, err := g.Conn.Read(b)
	if n > 0 {
		g.asked(g, true)
		g.came = time.Now()
		g.receive(b[:n])
	}
	return n, err
}

// receive waits for a turn for a request that begins so.
func (g *Guest) receive(first []byte) {
	sight := g.door.glance(first)
	if sight.Aside > 0 && g.door.keep() {
		time.Sleep(sight.Aside)
		g.mu.Lock()
		g.kept = true
		g.mu.Unlock()
	}
	line := &g.door.waiting
	if sight.Apart {
		line = &g.door.apart
	}
	g.hold(g.door.enterBy(line))
	if sight.Seen != nil {
		sight.Seen()
	}
}

// Write writes. What the client has no room for keeps nobody out.
func (g *Guest) Write(b []byte) (int, error) {
	g.Leave()
	return g.Conn.Write(b)
}

// Began returns when the request came that is served now.
func (g *Guest) Began() time.Time {
	if g == nil || g.came.IsZero() { // or it came together with the one before
		return time.Now()
	}
	return g.came
}

// Enter waits for a turn.
func (g *Guest) Enter() {
	if g != nil {
		g.hold(g.door.enter())
	}
}

// hold notes a turn of a round.
func (g *Guest) hold(round int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.inside, g.round = true, round
}

// Leave ends the turn, if there is one: before whatever waits for something.
func (g *Guest) Leave() {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.kept {
		g.kept = false
		g.door.kept.Done()
	}
	if g.inside {
		g.inside = false
		g.door.leave(g.round)
	}
}

// CloseWrite tells the client that nothing more comes: net/http does before it waits for a moment.
func (g *Guest) CloseWrite() error {
	g.Leave()
	if c, ok := g.Conn.(interface{ CloseWrite() error }); ok {
		return c.CloseWrite()
	}
	return nil
}

// Close ends the turn, too.
func (g *Guest) Close() error {
	g.Leave()
	return g.Conn.Close()
}

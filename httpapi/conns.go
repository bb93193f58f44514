package httpapi

import (
	"container/list"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
)

// Conns bounds the open connections of a server. At the limit, a new connection displaces the one
// that has been idle longest. If none is idle, it displaces the oldest connection that has not
// sent a request yet, provided there are many of those. Otherwise the new connection is closed
// without a response.
type Conns struct {
	max      int
	evicted  prometheus.Counter
	rejected prometheus.Counter
	leaving  atomic.Bool

	mu     sync.Mutex
	all    map[net.Conn]*list.Element // the element in idle or silent; nil if the connection is active
	idle   list.List                  // of net.Conn, longest idle first
	silent list.List                  // of net.Conn that have not sent a request, oldest first
}

// fewSilent protects silent connections while they are at most 1/fewSilent of the limit. On a busy
// server they belong to players whose request is in transit. If each new connection displaced the
// previous one, slow clients would never be served.
const fewSilent = 16

// NewConns returns a limit of max connections and registers its metrics. max must be at least 1.
func NewConns(reg prometheus.Registerer, max int) *Conns {
	closed := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "cairn_http_connections_closed_total", Help: "Client connections closed at the connection limit: idle ones, or new ones if none was idle.",
	}, []string{"which"})
	c := &Conns{max: max, evicted: closed.WithLabelValues("idle"), rejected: closed.WithLabelValues("new"), all: map[net.Conn]*list.Element{}}
	open := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "cairn_http_connections", Help: "Open client connections.",
	}, func() float64 { return float64(c.Open()) })
	reg.MustRegister(closed, open)
	return c
}

// Open returns the number of open connections.
func (c *Conns) Open() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.all)
}

// Bound applies the limit to s. Call it before s serves.
func (c *Conns) Bound(s *http.Server) {
	s.ConnState = c.onState
	serve := s.Handler
	s.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c.leaving.Load() {
			w.Header().Set("Connection", "close")
		}
		serve.ServeHTTP(w, r)
	})
}

// Leave adds "Connection: close" to all further responses, so that clients move to other nodes.
// HTTP/2 turns the header into a graceful GOAWAY.
// Closing an idle connection instead could race with the client's next request.
func (c *Conns) Leave() { c.leaving.Store(true) }

// Closed stops counting a hijacked connection, whose end net/http does not report.
func (c *Conns) Closed(conn net.Conn) { c.change(conn, http.StateClosed) }

func (c *Conns) onState(conn net.Conn, state http.ConnState) {
	victim := c.change(conn, state)
	if encrypted, ok := victim.(*tls.Conn); ok {
		victim = encrypted.NetConn() // closing TLS sends an alert, which could block the accept loop
	}
	if victim != nil {
		victim.Close() // the server reports StateClosed later
	}
}

// change records a state change and returns the connection to close, or nil.
func (c *Conns) change(conn net.Conn, state http.ConnState) (victim net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.all[conn]; e != nil {
		c.idle.Remove(e) // Remove ignores an element of another list
		c.silent.Remove(e)
	}
	switch state {
	case http.StateNew:
		if len(c.all) >= c.max {
			victim = c.victim(conn)
		}
		if victim != conn {
			c.all[conn] = c.silent.PushBack(conn)
		}
	case http.StateActive:
		if _, ok := c.all[conn]; ok { // otherwise it was just displaced
			c.all[conn] = nil
		}
	case http.StateIdle:
		if _, ok := c.all[conn]; ok {
			c.all[conn] = c.idle.PushBack(conn)
		}
	case http.StateClosed:
		delete(c.all, conn)
	}
	return victim
}

// victim selects the connection to close and stops tracking it. It requires c.mu.
func (c *Conns) victim(newest net.Conn) net.Conn {
	from, count := &c.idle, c.evicted
	if from.Len() == 0 {
		from, count = &c.silent, c.rejected
	}
	count.Inc()
	if from == &c.silent && from.Len() <= c.max/fewSilent {
		return newest
	}
	old := from.Remove(from.Front()).(net.Conn)
	delete(c.all, old)
	return old
}

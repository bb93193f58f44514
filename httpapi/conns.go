package httpapi

import (
	"container/list"
	"net"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
)

// Conns bounds a server's open connections. Where one more would be too many, the
// one that has been idle for longest is closed; if none is idle, the first of those that
// have asked nothing since they were opened, if they are many; and else the new one, at
// once and without an answer. It sees connections as http.Server tells of them.
type Conns struct {
	max     int
	evicted prometheus.Counter
	refused prometheus.Counter
	leaving atomic.Bool

	mu     sync.Mutex
	all    map[net.Conn]*list.Element // its place in idle or silent; nil: it is in neither
	idle   list.List                  // of net.Conn, idle for longest first
	silent list.List                  // of those that have asked nothing yet, the oldest first
}

// fewSilent is the share of all connections, one in so many, that may have asked nothing yet
// and makes no room: where nearly all are busy, those are players whose request is on its way.
// Each new connection would close the one before it, and who is slow would never get in.
const fewSilent = 16

// NewConns returns a bound of max connections, at least 1, and registers its metrics.
func NewConns(reg prometheus.Registerer, max int) *Conns {
	closed := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "cairn_http_connections_closed_total", Help: "Clients' connections closed because there were too many: idle ones, or new ones if none was idle.",
	}, []string{"which"})
	c := &Conns{max: max, evicted: closed.WithLabelValues("idle"), refused: closed.WithLabelValues("new"), all: map[net.Conn]*list.Element{}}
	open := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "cairn_http_connections", Help: "Clients' open connections.",
	}, func() float64 { return float64(c.Open()) })
	reg.MustRegister(closed, open)
	return c
}

// Open is how many connections are open.
func (c *Conns) Open() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.all)
}

// Bound makes s tell c of its connections. Call it before s serves.
func (c *Conns) Bound(s *http.Server) {
	s.ConnState = c.note
	serve := s.Handler
	s.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c.leaving.Load() {
			w.Header().Set("Connection", "close")
		}
		serve.ServeHTTP(w, r)
	})
}

// Leave makes each further answer the last of its connection, and says so in it: a
// client then goes elsewhere, where one whose idle connection is closed may just have
// sent a request.
func (c *Conns) Leave() { c.leaving.Store(true) }

func (c *Conns) note(conn net.Conn, state http.ConnState) {
	if spare := c.change(conn, state); spare != nil {
		spare.Close() // the server tells of it as closed, later
	}
}

// change follows a connection and returns one that has to be closed; nil if none.
func (c *Conns) change(conn net.Conn, state http.ConnState) (spare net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.all[conn]; e != nil {
		c.idle.Remove(e) // from the one that it is in
		c.silent.Remove(e)
	}
	switch state {
	case http.StateNew:
		if len(c.all) >= c.max {
			spare = c.spare(conn)
		}
		if spare != conn {
			c.all[conn] = c.silent.PushBack(conn)
		}
	case http.StateActive:
		if _, ok := c.all[conn]; ok { // else it was closed just before
			c.all[conn] = nil
		}
	case http.StateIdle:
		if _, ok := c.all[conn]; ok {
			c.all[conn] = c.idle.PushBack(conn)
		}
	case http.StateClosed, http.StateHijacked:
		delete(c.all, conn)
	}
	return spare
}

// spare chooses which connection is closed, one that does nothing if there is any, and
// forgets it. The caller holds mu.
func (c *Conns) spare(fresh net.Conn) net.Conn {
	from, count := &c.idle, c.evicted
	if from.Len() == 0 {
		from, count = &c.silent, c.refused
	}
	count.Inc()
	if from == &c.silent && from.Len() <= c.max/fewSilent {
		return fresh
	}
	old := from.Remove(from.Front()).(net.Conn)
	delete(c.all, old)
	return old
}

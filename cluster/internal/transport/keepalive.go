package transport

import (
	"io"
	"sync/atomic"
	"time"

	"cairn/cluster/internal/clock"
)

// Idle time is counted in ticks and not read from a clock. A paused process misses its ticks too,
// so it reads what arrived in the meantime before it declares the peer dead.
const (
	keepaliveTick = time.Second
	// pingAfter is the number of idle ticks after which the dialing side pings.
	pingAfter = 2
	// sparePingAfter replaces pingAfter on a node that lacks CPU time, while no call waits for a response. A node can
	// have a connection to every other node, whose pings would take a part of that time.
	sparePingAfter = 8
	// callerIdleTicks is the number of idle ticks after which the dialing side closes the
	// connection: 5 to 6 seconds, or up to a second less on a new connection.
	callerIdleTicks = 5
	// serverIdleTicks is the limit on the accepting side, which never pings. A live caller pings
	// well within it.
	serverIdleTicks = 15
)

// keepalive records whether any bytes arrive on a connection. A peer that has lost its power closes no connection, so
// each end of a connection for calls runs watch, and closes the connection when watch returns.
type keepalive struct{ active atomic.Bool }

// reader wraps r to record activity.
func (p *keepalive) reader(r io.Reader) io.Reader { return &keepaliveReader{r, p} }

type keepaliveReader struct {
	io.Reader
	keepalive *keepalive
}

func (r *keepaliveReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	if n > 0 && !r.keepalive.active.Load() { // at most one store per tick
		r.keepalive.active.Store(true)
	}
	return n, err
}

// watch returns errKeepalive once the connection has been idle for limit ticks and the node's patience, or errClosed
// when done is closed. It calls ping on every idle tick from pingAfter on. If ping declines, by returning false, that
// tick does not count toward the limit.
func (p *keepalive) watch(
	done <-chan struct{}, limit int, patience func() time.Duration, ping func(idle int) bool,
) error {
	for idle, declined := 0, 0; idle-declined < limit+int(patience()/keepaliveTick); {
		select {
		case <-done:
			return errClosed
		case <-time.After(clock.Next(keepaliveTick, 0)):
		}

		idle++
		if p.active.Swap(false) {
			idle, declined = 0, 0
		}
		if idle >= pingAfter && !ping(idle) {
			declined++
		}
	}
	return errKeepalive
}

package pipeline

import (
	"context"
	"errors"
	"net"
	"net/http"
	"runtime/debug"
	"time"

	"cairn/cluster/admission"
)

// EventConn is the response body of an event stream. Each Write is sent at once.
type EventConn interface {
	Write([]byte) (int, error)
	SetWriteDeadline(time.Time) error
}

// flushingBody is an EventConn that stays inside net/http.
type flushingBody struct {
	*Response
	control *http.ResponseController
}

func (b flushingBody) Write(p []byte) (int, error) {
	defer b.leases.account.Work.Pause().Resume() // one pause covers both waits
	n, err := b.Response.Write(p)
	if err != nil {
		return n, err
	}
	return n, b.control.Flush()
}

func (b flushingBody) SetWriteDeadline(t time.Time) error {
	if err := b.control.SetWriteDeadline(t); !errors.Is(err, http.ErrNotSupported) {
		return err
	}
	return nil
}

// pausingConn is an EventConn that has been taken over from net/http.
type pausingConn struct {
	net.Conn
	work *admission.Work
}

func (c pausingConn) Write(p []byte) (int, error) {
	defer c.work.Pause().Resume()
	return c.Conn.Write(p)
}

// ServeEventBody sends the response header, and calls run once to write the body. The context
// of run ends when the client disconnects. run has a turn, which it must give back while it waits for events.
//
// An HTTP/1 connection, as every reverse proxy opens for each stream, is taken over from net/http,
// and run continues after the handler has returned. That frees the request's buffers and stack,
// which are two thirds of a stream's memory. The body then ends by closing the connection.
func (c *Call) ServeEventBody(run func(context.Context, EventConn)) {
	control := http.NewResponseController(c.W)
	if c.R.ProtoMajor == 1 {
		c.W.Header().Set("Transfer-Encoding", "identity") // net/http then sends no chunks
		c.closeConnection()
	}
	c.W.WriteHeader(http.StatusOK)
	c.opened = time.Now()

	conn, _, err := control.Hijack()
	if err != nil {
		// HTTP/2 has no connection to take over, so the stream runs inside the handler.
		_ = control.SetReadDeadline(time.Time{}) // its expiry would cancel the request; fails only in tests
		run(c.R.Context(), flushingBody{c.W, control})
		return
	}

	account := c.Account()
	c.detach(conn, func() {
		ctx, cancel := context.WithCancel(admission.WithAccount(context.Background(), account))
		defer cancel()
		go func() {
			_, _ = conn.Read(make([]byte, 1)) // a client sends nothing more, so this returns when it disconnects
			cancel()
		}()

		defer account.Work.Resume().Pause()
		run(ctx, pausingConn{conn, &account.Work})
	})
}

// detach calls run in a goroutine that takes over a hijacked connection and the request's leases.
func (c *Call) detach(conn net.Conn, run func()) {
	c.detached = true
	c.endTurn()
	c.Account().Work.DropChecker() // a stream checks its access itself
	c.leases.onDisplace(func() { closeAbruptly(conn) })
	go c.pipeline.runDetached(conn, c.leases, run)
}

// runDetached calls run, and then does the cleanup that net/http and Pipeline.run do for other requests.
func (p *Pipeline) runDetached(conn net.Conn, held *leases, run func()) {
	defer func() {
		if v := recover(); v != nil {
			p.cfg.Logger.Error("panic in an event stream", "error", v, "stack", string(debug.Stack()))
		}
		held.release()
		conn.Close()
		p.cfg.HijackedClosed(conn)
	}()
	run()
}

// Hold returns a context that ends after d, for a request that waits by design. The wait does not count toward
// its measured duration.
func (c *Call) Hold(d time.Duration) (context.Context, context.CancelFunc) {
	c.opened = time.Now()

	// Both fail only if there is no connection, which then has no deadlines.
	_ = c.W.SetReadDeadline(c.opened.Add(d + readTimeout))
	_ = c.W.SetWriteDeadline(c.opened.Add(d + WriteTimeout))
	return context.WithTimeout(c.R.Context(), d)
}

// Displaced returns a function that reports whether another request has taken a lease of this one. It
// stays valid after the handler has returned, and does not retain the request.
func (c *Call) Displaced() func() bool { return c.leases.wasDisplaced }

package httpapi

import (
	"context"
	"errors"
	"net"
	"net/http"
	"runtime/debug"
	"time"
)

// eventConn is the response body of an event stream. Each Write is sent at once.
type eventConn interface {
	Write([]byte) (int, error)
	SetWriteDeadline(time.Time) error
}

// flushingBody is an eventConn that stays inside net/http.
type flushingBody struct {
	http.ResponseWriter
	control *http.ResponseController
}

func (b flushingBody) Write(p []byte) (int, error) {
	n, err := b.ResponseWriter.Write(p)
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

// serveEventBody sends the response header, and calls run once to write the body. The context
// of run ends when the client disconnects.
//
// An HTTP/1 connection, as every reverse proxy opens for each stream, is taken over from net/http,
// and run continues after the handler has returned. That frees the request's buffers and stack,
// which are two thirds of a stream's memory. The body then ends by closing the connection.
func (a *api) serveEventBody(c *call, run func(context.Context, eventConn)) {
	control := http.NewResponseController(c.w)
	if c.r.ProtoMajor == 1 {
		c.w.Header().Set("Transfer-Encoding", "identity") // net/http then sends no chunks
		c.closeConnection()
	}
	c.w.WriteHeader(http.StatusOK)
	c.opened = time.Now()
	conn, _, err := control.Hijack()
	if err != nil {
		_ = control.SetReadDeadline(time.Time{}) // its expiry would cancel the request; fails only in tests
		run(c.r.Context(), flushingBody{c.w, control})
		return
	}
	c.detached = true
	c.leases.onDisplace(func() { closeAbruptly(conn) })
	go a.runHijacked(conn, c.leases, run)
}

func (a *api) runHijacked(conn net.Conn, held *leases, run func(context.Context, eventConn)) {
	defer func() {
		if v := recover(); v != nil {
			a.Logger.Error("panic in an event stream", "error", v, "stack", string(debug.Stack()))
		}
		held.release()
		conn.Close()
		a.HijackedClosed(conn)
	}()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		_, _ = conn.Read(make([]byte, 1)) // a client sends nothing more, so this returns when it disconnects
		cancel()
	}()
	run(ctx, conn)
}

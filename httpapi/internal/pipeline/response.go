package pipeline

import (
	"net/http"
	"strings"
	"sync"
	"time"
)

// Response is the http.ResponseWriter of a request. It records the status and the size, and
// lets another goroutine interrupt the request.
type Response struct {
	http.ResponseWriter
	leases  *leases // of the request; nil in tests of the writer alone
	status  int     // 0 until the response begins
	bytes   int64
	http1   bool
	unread  bool // the request body may not have been read to its end
	Private bool // the response depends on a cookie

	mu          sync.Mutex
	finished    bool // the handler has returned
	interrupted bool // see interrupt
}

// begin records the status, and completes the headers. Only its first call has an effect.
func (w *Response) begin(status int) {
	if w.status != 0 {
		return
	}

	if w.leases != nil {
		w.leases.account.Buffers.Close() // the response has a reservation of its own
		if w.leases.endTransfer != nil { // from here on, the client decides how long the transfer takes
			w.leases.endTransfer()
		}
	}
	if w.Private {
		makePrivate(w.Header())
	}

	w.mu.Lock()
	w.status = status
	if w.interrupted && w.http1 {
		w.Header().Set("Connection", "close")
	}
	w.mu.Unlock()

	// Before it sends a response, net/http reads the rest of the body in order to reuse the connection.
	// The deadline keeps a client that withholds the body from holding its connection.
	if w.unread {
		_ = w.SetReadDeadline(time.Now().Add(lingerFor)) // on error, the server's timeout applies
	}
}

func (w *Response) WriteHeader(status int) {
	w.begin(status)
	w.ResponseWriter.WriteHeader(status)
}

func (w *Response) Write(b []byte) (int, error) {
	if w.leases != nil { // the client decides how long this takes
		defer w.leases.account.Work.Pause().Resume()
	}
	w.begin(http.StatusOK)
	n, err := w.ResponseWriter.Write(b)
	w.bytes += int64(n)
	return n, err
}

// FlushError is called by http.ResponseController. Like Write, it waits for the client.
func (w *Response) FlushError() error {
	if w.leases != nil {
		defer w.leases.account.Work.Pause().Resume()
	}
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// Begun reports whether the status has been sent.
func (w *Response) Begun() bool { return w.status != 0 }

// Unwrap lets http.ResponseController reach the connection.
func (w *Response) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// makePrivate keeps a response out of shared caches. They must not store the response to a
// request with an Authorization header (RFC 9111, section 3.5), but a cookie has no such effect.
func makePrivate(h http.Header) {
	if v := h.Get("Cache-Control"); !strings.Contains(v, "no-store") && !strings.Contains(v, "private") {
		h.Set("Cache-Control", "private, "+strings.TrimPrefix(v, "public, "))
	}
}

// A batch sets deadlines from other goroutines, which may run after its handler has returned.
// That would affect the next request of an HTTP/1.1 connection, and panics with HTTP/2, so a
// finished response ignores them.

// SetReadDeadline is called by http.ResponseController.
func (w *Response) SetReadDeadline(t time.Time) error {
	return w.setDeadline((*http.ResponseController).SetReadDeadline, t)
}

// SetWriteDeadline is called by http.ResponseController. With HTTP/2 the stream is reset when the
// deadline passes, even if no write is in progress.
func (w *Response) SetWriteDeadline(t time.Time) error {
	return w.setDeadline((*http.ResponseController).SetWriteDeadline, t)
}

func (w *Response) setDeadline(set func(*http.ResponseController, time.Time) error, t time.Time) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.finished || w.interrupted {
		return nil
	}
	return set(http.NewResponseController(w.ResponseWriter), t)
}

// interrupt makes the request's reads and writes fail, including those that are blocked. If the
// response has not begun, it leaves time to send an error. Any goroutine may call it.
func (w *Response) interrupt() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.finished || w.interrupted {
		return
	}
	w.interrupted = true

	control := http.NewResponseController(w.ResponseWriter)
	deadline := time.Now()
	_ = control.SetReadDeadline(deadline) // fails only if there is no connection to block on
	if w.status == 0 {
		deadline = deadline.Add(lingerFor)
	}
	_ = control.SetWriteDeadline(deadline)
}

// finish must be called before the handler returns.
func (w *Response) finish() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.finished = true
	if w.interrupted && w.http1 && w.Header().Get("Connection") != "close" {
		panic(http.ErrAbortHandler) // the expired read deadline would cancel the connection's later requests
	}
}

// closeConnection prevents the reuse of an HTTP/1.1 connection whose request may not be read to
// its end. HTTP/2 ends only the request's stream.
func (c *Call) closeConnection() {
	if c.R.ProtoMajor == 1 {
		c.W.Header().Set("Connection", "close")
	}
}

package httpapi

import (
	"net/http"
	"time"
)

// A stream sets deadlines from other goroutines, which may run after its handler has returned.
// That would affect the next request of an HTTP/1.1 connection, and panics with HTTP/2, so a
// finished response ignores them.

// SetReadDeadline is called by http.ResponseController.
func (w *response) SetReadDeadline(t time.Time) error {
	return w.setDeadline((*http.ResponseController).SetReadDeadline, t)
}

// SetWriteDeadline is called by http.ResponseController. With HTTP/2 the stream is reset when the
// deadline passes, even if no write is in progress.
func (w *response) SetWriteDeadline(t time.Time) error {
	return w.setDeadline((*http.ResponseController).SetWriteDeadline, t)
}

func (w *response) setDeadline(set func(*http.ResponseController, time.Time) error, t time.Time) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.finished || w.interrupted {
		return nil
	}
	return set(http.NewResponseController(w.ResponseWriter), t)
}

// interrupt makes the request's reads and writes fail, including those that are blocked. If the
// response has not begun, it leaves time to send an error. Any goroutine may call it.
func (w *response) interrupt() {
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
func (w *response) finish() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.finished = true
	if w.interrupted && w.http1 && w.Header().Get("Connection") != "close" {
		panic(http.ErrAbortHandler) // the expired read deadline would cancel the connection's later requests
	}
}

// closeConnection prevents the reuse of an HTTP/1.1 connection whose request may not be read to
// its end. HTTP/2 ends only the request's stream.
func (c *call) closeConnection() {
	if c.r.ProtoMajor == 1 {
		c.w.Header().Set("Connection", "close")
	}
}

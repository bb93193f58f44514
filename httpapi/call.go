package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/go-chi/chi/v5"

	"cairn/cluster/admission"
	"cairn/cluster/hunt"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/media"
	"cairn/fsm"
)

// call is the state of one request.
type call struct {
	w      *response // points to sent
	sent   response
	r      *http.Request
	route  *route
	match  *chi.Context // see param
	id     string
	began  time.Time
	opened time.Time       // when an event stream began, which ends the measured duration
	budget time.Duration   // the timeout of the request, or of each line of a stream
	ctx    context.Context // ends at the request's deadline
	logger *slog.Logger    // without the request's attributes; see log
	trace  string          // the trace id, if this node records a span

	pools    *pools
	holder   admission.Holder // has only the address until the request is authorized
	leases   *leases
	displace func() // leases.displace, allocated once
	detached bool   // an event stream has taken the leases over
	counted  bool   // the submission metrics must not count this request (again)

	token     string            // from the Authorization header or a cookie
	cookie    bool              // the token came from a cookie
	principal *access.Principal // nil: no token was sent
	game      *hunt.Service
	session   *access.Session // nil on open routes
	team      fsm.TeamID      // from the path
	verifier  *api            // that verified the token; see reauthenticate
}

// response records the status and size of a response.
type response struct {
	http.ResponseWriter
	status  int // 0 until the response begins
	bytes   int64
	http1   bool
	unread  bool // the request body may not have been read to its end
	private bool // the response depends on a cookie

	mu          sync.Mutex
	finished    bool // the handler has returned
	interrupted bool // see interrupt
}

// begin records the status. Before it sends a response, net/http reads the rest of the
// body in order to reuse the connection. The deadline keeps a client that withholds the
// body from holding its connection.
func (w *response) begin(status int) {
	if w.status != 0 {
		return
	}
	if w.private {
		makePrivate(w.Header())
	}
	w.mu.Lock()
	w.status = status
	if w.interrupted && w.http1 {
		w.Header().Set("Connection", "close")
	}
	w.mu.Unlock()
	if w.unread {
		_ = w.SetReadDeadline(time.Now().Add(lingerFor)) // on error, the server's timeout applies
	}
}

func (w *response) WriteHeader(status int) {
	w.begin(status)
	w.ResponseWriter.WriteHeader(status)
}

func (w *response) Write(b []byte) (int, error) {
	w.begin(http.StatusOK)
	n, err := w.ResponseWriter.Write(b)
	w.bytes += int64(n)
	return n, err
}

// Unwrap lets http.ResponseController reach the connection.
func (w *response) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// Closing a connection with unread bytes resets it, and the client may lose the response.
// The body of a rejected request is therefore read and discarded, within these limits.
const (
	lingerFor   = 500 * time.Millisecond // in total for a stream, per read for another body
	lingerBytes = 1 << 20                // of a stream
	maxDrained  = 256 << 10              // bytes of another body
	// maxDrainedUpload applies to an authorized upload. A phone that loses the response would take
	// the rejection of its photo for a network failure, and send it again.
	maxDrainedUpload = 2 * media.MaxPhoto
)

// fail responds with err. If the response has already begun, it aborts the connection so
// that the client cannot mistake a partial response for a complete one.
func (c *call) fail(err error) {
	switch {
	case c.w.status != 0:
		c.log().Debug("response aborted", "error", err)
		panic(http.ErrAbortHandler)
	case c.route.Batch:
		c.rejectStream(err)
		return
	case c.w.unread && c.r.Header.Get("Expect") == "":
		c.drain()
	}
	c.writeError(err)
}

// rejectStream responds with err without waiting for the end of the body. The connection
// cannot be reused.
func (c *call) rejectStream(err error) {
	rc := http.NewResponseController(c.w)
	_ = rc.SetReadDeadline(time.Now().Add(lingerFor)) // on error, the server's timeout applies
	c.closeConnection()
	c.writeError(err)
	if rc.Flush() == nil {
		_, _ = io.CopyN(io.Discard, c.r.Body, lingerBytes)
	}
}

// drain discards the rest of the body for as long as it keeps arriving.
func (c *call) drain() {
	rc := http.NewResponseController(c.w)
	left := int64(maxDrained)
	if c.route.TakesFile() && c.session != nil {
		left = maxDrainedUpload
	}
	for end := c.began.Add(readTimeout); ; {
		now := time.Now()
		if rc.SetReadDeadline(now.Add(min(lingerFor, end.Sub(now)))) != nil {
			return
		}
		n, err := io.CopyN(io.Discard, c.r.Body, min(left, 4<<10))
		left -= n
		if errors.Is(err, io.EOF) {
			c.w.unread = false
			return
		}
		if err != nil || left == 0 {
			c.closeConnection()
			return
		}
	}
}

// consistency returns the consistency with which the request's token is checked: Stale
// for a stale read, and otherwise Default.
func (c *call) consistency() Consistency {
	if !c.isRead() {
		return Default
	}
	if cons, err := consistencyOf(c.r.URL.Query()); err == nil && cons == Stale {
		return Stale
	}
	return Default
}

// timeout returns the value of Cairn-Timeout, or the default. For a longer timeout it also
// extends the connection's deadlines, because an expired read deadline cancels the request.
func (c *call) timeout() (time.Duration, error) {
	v := c.r.Header.Get("Cairn-Timeout")
	if v == "" {
		return DefaultTimeout, nil
	}
	d, err := time.ParseDuration(v)
	if err != nil || d <= 0 || d > MaxTimeout {
		return 0, invalid("Cairn-Timeout", "must be a duration like 3s, more than 0 and at most "+MaxTimeout.String())
	}
	if c.route.Exempt || c.route.page {
		return min(d, DefaultTimeout), nil
	}
	if d > DefaultTimeout && !c.route.Batch {
		end := time.Now().Add(d + readTimeout)
		rc := http.NewResponseController(c.w)
		err := errors.Join(rc.SetReadDeadline(end), rc.SetWriteDeadline(end))
		if err != nil && !errors.Is(err, http.ErrNotSupported) {
			return 0, fmt.Errorf("extend the connection's deadlines: %w", err)
		}
	}
	return d, nil
}

// Header values shared by all responses. They must not be modified.
var (
	nosniff    = []string{"nosniff"}
	noStore    = []string{"no-store"}
	noReferrer = []string{"no-referrer"}
	noContent  = []string{"default-src 'none'; frame-ancestors 'none'"}
	jsonType   = []string{"application/json"}
)

func (c *call) setHeaders() {
	h := c.w.Header()
	h["X-Request-Id"] = []string{c.id}
	h["X-Content-Type-Options"] = nosniff
	h["Cache-Control"] = noStore
	// These two restrict a response that a browser displays as a document. It never does that for
	// a write with a bearer token, which neither a link nor a form can send.
	if c.isRead() || !strings.HasPrefix(c.r.Header.Get("Authorization"), "Bearer ") {
		h["Referrer-Policy"] = noReferrer
		h["Content-Security-Policy"] = noContent
	}
}

// write responds with v as JSON.
func (c *call) write(status int, v any) error {
	body, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("encode the response: %w", err)
	}
	return c.writeBody(status, append(body, '\n'))
}

func (c *call) writeBody(status int, body []byte) error { return c.writeAs(jsonType, status, body) }

// autoLength is a size up to which net/http buffers a body and adds Content-Length itself.
const autoLength = 1 << 10

func (c *call) writeAs(contentType []string, status int, body []byte) error {
	if err := c.reserveResponse(len(body)); err != nil {
		return err
	}
	h := c.w.Header()
	h["Content-Type"] = contentType
	if len(body) > autoLength {
		h["Content-Length"] = []string{strconv.Itoa(len(body))}
	}
	c.w.WriteHeader(status)
	_, err := c.w.Write(body)
	return err
}

package httpapi

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-chi/chi/v5"

	"cairn/fsm"
)

// call is one request on its way through serve and its handler.
type call struct {
	w     *response
	r     *http.Request
	began time.Time       // when it came
	ctx   context.Context // ends at the request's deadline
	// budget is how long the request, or each line of a stream, may take.
	budget time.Duration
	route  *route
	id     string
	trace  string // the one that this node follows; empty: none
	gates  *gates
	place  *gate // where the request has a place now; nil: nowhere
	answer int64 // its bytes, if they are many

	token string     // as it was sent, without what is around it
	who   *Principal // nil: no token was sent
	hunt  HuntRef    // set by authorize where the path names a hunt
	info  *HuntInfo  // of hunt; nil for a team, which needs no catalog: see loadHunt
	team  fsm.TeamID // set by authorize where the path names a team
	age   Staleness  // of the oldest stale read so far
	// judged: it is a submission whose outcome is counted already.
	judged bool
}

// response remembers what was answered.
type response struct {
	http.ResponseWriter
	status int // 0: nothing yet
	bytes  int64
	unread bool // there may be a body that nobody has read to its end
}

// begin notes the status. net/http reads what is left of a body before it answers, so that
// the connection can be used again; whoever keeps that back would keep the request and its
// place here.
func (w *response) begin(status int) {
	if w.status != 0 {
		return
	}
	if w.status = status; w.unread {
		_ = http.NewResponseController(w.ResponseWriter).SetReadDeadline(time.Now().Add(lingerFor)) // an error leaves the server's own timeout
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

// serve makes the handler of a row.
func (a *api) serve(rt *route) http.HandlerFunc {
	observe := a.metrics.requestObserver(rt)
	return func(w http.ResponseWriter, r *http.Request) {
		c := &call{w: &response{ResponseWriter: w, unread: r.ContentLength != 0 && !rt.stream}, r: r, began: time.Now(), route: rt, id: a.requestID.of(r), gates: a.gates}
		defer a.follow(c)()
		c.setHeaders()
		defer func() {
			if p := recover(); p != nil {
				a.recovered(c, p)
			}
			took := time.Since(c.began)
			if c.w.status >= http.StatusBadRequest && r.Context().Err() != nil {
				observe(statusGone, took)
			} else {
				observe(c.w.status, took)
			}
			a.logAccess(c, took)
			a.slow.note(a, c, took)
		}()
		if err := a.run(c); err != nil {
			a.metrics.unjudged(c, err)
			refused := rt.stream && c.w.status == 0
			if a.finish(c, err); refused {
				linger(c)
			}
		}
	}
}

// run admits, authorizes and handles a request.
func (a *api) run(c *call) error {
	if c.route.stream {
		return a.runStream(c)
	}
	return a.admit(c)
}

// runStream lets a stream's answer begin before its body ends, a refusal too:
// net/http would first read the body, which the client holds open. The
// connection of a refused stream is not used again, for the same reason.
func (a *api) runStream(c *call) error {
	rc := http.NewResponseController(c.w)
	if err := rc.EnableFullDuplex(); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return fmt.Errorf("read and write at once: %w", err)
	}
	err := a.admit(c)
	if err != nil && c.w.status == 0 {
		c.w.Header().Set("Connection", "close")
		rc.SetReadDeadline(time.Now().Add(lingerFor)) // an error leaves the server's own timeout
	}
	return err
}

const (
	// lingerFor and lingerBytes bound what is read of a refused stream, and lingerFor
	// what is read of another body that nobody wants.
	lingerFor   = 500 * time.Millisecond
	lingerBytes = 1 << 20
	// maxDrained is how much is read of a body that was refused.
	maxDrained = 256 << 10
)

// drain reads what is left of a body that was refused, for as long as it keeps coming: whoever is
// still sending when the connection is closed may lose the answer.
func (c *call) drain() {
	rc, left := http.NewResponseController(c.w), int64(maxDrained)
	for end := c.began.Add(readTimeout); ; {
		now := time.Now()
		if rc.SetReadDeadline(now.Add(min(lingerFor, end.Sub(now)))) != nil {
			return
		}
		n, err := io.CopyN(io.Discard, c.r.Body, min(left, 4<<10))
		if left -= n; errors.Is(err, io.EOF) {
			c.w.unread = false
			return
		}
		if err != nil || left == 0 {
			c.w.Header().Set("Connection", "close")
			return
		}
	}
}

// linger sends a refusal off and reads on for a moment: closing a connection with
// unread bytes resets it, and the client would lose the reason.
func linger(c *call) {
	if http.NewResponseController(c.w).Flush() == nil {
		io.CopyN(io.Discard, c.r.Body, lingerBytes) // whatever ends it, the answer is out
	}
}

// glances reports whether this is a stale read: the cluster has places of their own for those.
func (c *call) glances() bool {
	if c.r.Method != http.MethodGet && c.r.Method != http.MethodHead {
		return false
	}
	cons, err := consistencyOf(c.r.URL.Query())
	return err == nil && cons == Stale
}

// consistency is how fresh a team's token must be known to be valid.
func (c *call) consistency() Consistency {
	if c.glances() {
		return Stale
	}
	return Default
}

func (a *api) admit(c *call) error {
	defer func() {
		if c.place != nil {
			c.place.leave()
		}
		c.gates.answering.Add(-c.answer)
	}()
	gate := a.gates.of(c.route)
	// Places of their own are for those who may: strangers with wrong tokens, which
	// take a while to look up, would fill them.
	reserved := gate != &a.gates.requests
	if !c.route.exempt && !reserved {
		if err := c.enter(gate); err != nil {
			return err
		}
	}
	var err error
	if c.budget, err = c.timeout(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c.r.Context(), c.budget)
	defer cancel()
	c.ctx = ctx
	if err := a.authorize(c); err != nil {
		return err
	}
	switch {
	case reserved:
		err = c.enter(gate)
	case c.who == nil && c.place != nil:
		c.place.leave()
		c.place = nil
		err = c.enter(&a.gates.strangers)
	}
	if err != nil {
		return err
	}
	err = c.route.handle(a, c)
	if c.info != nil && !c.route.fresh {
		err = a.lookAgain(c.ctx, c.hunt, err)
	}
	return err
}

// finish answers with err, unless the answer has begun: then the connection is
// cut, so that nobody takes the part for the whole.
func (a *api) finish(c *call, err error) {
	if c.w.status == 0 {
		if c.w.unread && c.r.Header.Get("Expect") == "" {
			c.drain()
		}
		a.writeError(c, err)
		return
	}
	a.log(c).Debug("answer cut short", "error", err)
	panic(http.ErrAbortHandler)
}

func (a *api) recovered(c *call, p any) {
	if p == http.ErrAbortHandler { //nolint:errorlint // net/http compares it so
		panic(p)
	}
	err := fmt.Errorf("panic: %v\n%s", p, debug.Stack())
	a.metrics.unjudged(c, err)
	if c.w.status == 0 {
		a.writeError(c, err)
		return
	}
	a.log(c).Error("panic after the answer began", "error", err)
	panic(http.ErrAbortHandler)
}

// logAccess names the path but neither query, headers nor body: tokens, keys and
// answers are none of the log's business.
func (a *api) logAccess(c *call, took time.Duration) {
	if !a.Logger.Enabled(context.Background(), slog.LevelDebug) {
		return
	}
	role := ""
	if c.who != nil {
		role = c.who.Role
	}
	a.log(c).Debug("request", "path", c.r.URL.Path,
		"status", c.w.status, "bytes", c.w.bytes, "took", took, "role", role, "remote", c.r.RemoteAddr)
}

// timeout is what Cairn-Timeout asks for. A request that may take longer than
// the server's own timeouts moves its connection's deadlines: without that, a
// read deadline that passes while the handler works would cancel it.
func (c *call) timeout() (time.Duration, error) {
	v := c.r.Header.Get("Cairn-Timeout")
	if v == "" {
		return DefaultTimeout, nil
	}
	d, err := time.ParseDuration(v)
	if err != nil || d <= 0 || d > MaxTimeout {
		return 0, invalid("Cairn-Timeout", "must be a duration like 3s, more than 0 and at most "+MaxTimeout.String())
	}
	if c.route.exempt { // anybody may ask, as often as he likes
		return min(d, DefaultTimeout), nil
	}
	if d > DefaultTimeout && !c.route.stream {
		end := time.Now().Add(d + readTimeout)
		rc := http.NewResponseController(c.w)
		if err := errors.Join(rc.SetReadDeadline(end), rc.SetWriteDeadline(end)); err != nil && !errors.Is(err, http.ErrNotSupported) {
			return 0, fmt.Errorf("extend the connection's deadlines: %w", err)
		}
	}
	return d, nil
}

// Header values that every answer carries. Slices are shared: nobody writes
// into them.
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
	h["Referrer-Policy"] = noReferrer
	h["Content-Security-Policy"] = noContent
	h["Cache-Control"] = noStore
}

// write answers with v as JSON.
func (c *call) write(status int, v any) error {
	body, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("encode the answer: %w", err)
	}
	return c.writeBody(status, append(body, '\n'))
}

func (c *call) writeBody(status int, body []byte) error {
	if err := c.handOver(len(body)); err != nil {
		return err
	}
	h := c.w.Header()
	h["Content-Type"] = jsonType
	h["Content-Length"] = []string{strconv.Itoa(len(body))}
	c.w.WriteHeader(status)
	_, err := c.w.Write(body)
	return err
}

func (a *api) noRoute(c *call) error {
	return fsm.Errorf(fsm.NotFound, "there is nothing at this path; /docs lists what there is")
}

// noMethod is the one answer whose status is not its kind's: HTTP has a status
// for it, the taxonomy of errors needs none.
func (a *api) noMethod(c *call) error {
	p := problem(fsm.Errorf(fsm.Invalid, "this path does not take %s; /docs lists what it takes", c.r.Method))
	p.Status = http.StatusMethodNotAllowed
	for _, m := range []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
		if a.router.Match(chi.NewRouteContext(), m, c.r.URL.Path) {
			c.w.Header().Add("Allow", m)
		}
	}
	writeProblem(c.w, p)
	return nil
}

// requestIDs numbers requests: a prefix drawn at start, and a counter.
type requestIDs struct {
	prefix string
	next   *atomic.Uint64
}

// maxRequestID is the length of the longest request id taken over from a client.
const maxRequestID = 64

func newRequestIDs() requestIDs {
	return requestIDs{strings.ToLower(rand.Text()[:8]) + "-", new(atomic.Uint64)}
}

// of returns the client's X-Request-Id if it is fit to be logged, else a new one.
func (s requestIDs) of(r *http.Request) string {
	if id := r.Header.Get("X-Request-Id"); id != "" && len(id) <= maxRequestID && printable(id) {
		return id
	}
	return s.prefix + strconv.FormatUint(s.next.Add(1), 10)
}

// printable reports whether s is visible ASCII, spaces included.
func printable(s string) bool {
	for i := range len(s) {
		if s[i] < 0x20 || s[i] > 0x7e {
			return false
		}
	}
	return true
}

package pipeline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/go-chi/chi/v5"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/media"
	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// Call is the state of one request. Pipeline.serve creates it, and passes it to the route's Handler.
type Call struct {
	W       *Response
	R       *http.Request
	Route   *Route
	ID      string // for X-Request-Id and the log
	Began   time.Time
	Timeout time.Duration   // of the request, or of each round of a batch
	Ctx     context.Context // ends at the request's deadline
	Pools   *Pools

	// Handler.Authorize sets the next three. Until then, Holder has only the client's address.
	Principal *access.Principal // nil: no token was sent
	Holder    admission.Holder  // whose share of each pool the request's leases count against
	Party     admission.Party   // whose turns the request takes; without a Kind, it takes none

	// These are fields so that they share the allocation of the Call.
	response  Response          // W points to it
	request   http.Request      // R points to it
	accounted admission.Context // the context of request, which carries the account

	pipeline   *Pipeline
	handler    Handler
	params     *chi.Context // of the path; the router reuses it once the handler has returned
	limits     *rateLimits
	logger     *slog.Logger // without the request's attributes; see Log
	trace      string       // the trace id, if this node records a span
	computing  bool         // the request has begun its admission.Work, and has not ended it
	authorized bool
	unreadable bool      // reading the body failed, which is not a failure of the cluster
	opened     time.Time // when an event stream began, which ends the measured duration

	leases   *leases
	displace func() // leases.displace, allocated once
	detached bool   // an event stream has taken the leases over
}

// Closing a connection with unread bytes resets it, and the client may lose the response.
// The body of a rejected request is therefore read and discarded, within these limits.
const (
	lingerFor       = 500 * time.Millisecond // per read
	maxDrainedBatch = 1 << 20                // bytes
	maxDrained      = 256 << 10              // bytes of another body
	// maxDrainedUpload applies to an authorized upload. A phone that loses the response would mistake
	// the rejection of its photo for a network failure, and send it again.
	maxDrainedUpload = 2 * media.MaxPhoto
)

// fail responds with err. If the response has already begun, it aborts the connection so
// that the client cannot mistake a partial response for a complete one.
func (c *Call) fail(err error) {
	switch {
	case c.W.status != 0:
		c.Log().Debug("response aborted", "error", err)
		panic(http.ErrAbortHandler)
	case c.W.unread && c.R.Header.Get("Expect") == "":
		// A client that sent "Expect: 100-continue" holds its body back, and a read would ask it to send that.
		c.drain()
	}
	c.writeError(err)
}

// drain discards the rest of the body for as long as it keeps arriving.
func (c *Call) drain() {
	control := http.NewResponseController(c.W)
	left := int64(maxDrained)
	if c.Route.TakesFile && c.authorized {
		left = maxDrainedUpload
	} else if c.Route.Batch {
		left = maxDrainedBatch
	}

	for end := c.Began.Add(readTimeout); ; {
		now := time.Now()
		if control.SetReadDeadline(now.Add(min(lingerFor, end.Sub(now)))) != nil {
			return
		}

		n, err := io.CopyN(io.Discard, c.R.Body, min(left, 4<<10))
		left -= n
		if errors.Is(err, io.EOF) {
			c.W.unread = false
			return
		}
		if err != nil || left == 0 {
			c.closeConnection()
			return
		}
	}
}

// WithTimeout returns a context in which the request's timeout begins now.
func (c *Call) WithTimeout() (context.Context, context.CancelFunc) {
	if c.Route.Stepwise {
		return engine.WithStepTimeout(c.R.Context(), c.Timeout, rest.MaxStepwise)
	}
	return context.WithTimeout(c.R.Context(), c.Timeout)
}

// timeout returns the value of Cairn-Timeout, or the default. For a longer timeout it also
// extends the connection's deadlines, because an expired read deadline cancels the request.
func (c *Call) timeout() (time.Duration, error) {
	header := c.R.Header.Get("Cairn-Timeout")
	if header == "" {
		return DefaultTimeout, nil
	}

	d, err := time.ParseDuration(strings.TrimSuffix(header, rest.SinceSuffix))
	if err != nil || d <= 0 || d > MaxTimeout {
		return 0, problem.Invalid("Cairn-Timeout",
			"must be a duration like 3s, more than 0 and at most %v", MaxTimeout)
	}

	// These routes need no token, so any client could otherwise hold a connection for longer.
	if c.Route.Exempt || c.Route.Page {
		return min(d, DefaultTimeout), nil
	}

	if d > DefaultTimeout && !c.Route.Batch { // a batch moves its deadlines as it progresses
		end := time.Now().Add(d + readTimeout)
		control := http.NewResponseController(c.W)
		err := errors.Join(control.SetReadDeadline(end), control.SetWriteDeadline(end))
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
)

func (c *Call) setHeaders() {
	h := c.W.Header()
	h["X-Request-Id"] = []string{c.ID}
	h["X-Content-Type-Options"] = nosniff
	h["Cache-Control"] = noStore

	// These two restrict a response that a browser displays as a document. It never does that for
	// a write with a bearer token, which neither a link nor a form can send.
	if c.IsRead() || !strings.HasPrefix(c.R.Header.Get("Authorization"), "Bearer ") {
		h["Referrer-Policy"] = noReferrer
		h["Content-Security-Policy"] = noContent
	}
}

// Account returns the account of the request's turns and memory. c.Ctx and the context of c.R
// carry it too. It stays valid after the handler has returned, and does not retain the request.
func (c *Call) Account() *admission.Account { return &c.leases.account }

// Problem returns the body for the error of a request or of a batch's line. It logs an internal
// error with the request id.
func (c *Call) Problem(err error) *rest.Problem {
	p := problemOf(err, c.Log)
	if localizer, ok := c.handler.(Localizer); ok {
		localizer.Localize(p)
	}
	return p
}

// problemOf returns the body for an error, and logs an internal one.
func problemOf(err error, log func() *slog.Logger) *rest.Problem {
	// admission.Reject adds the time after which to retry.
	if e, ok := errors.AsType[*fsm.Error](err); ok && e.Kind == fsm.Overloaded && e.After == 0 {
		err = admission.Reject(e.Msg)
	}
	if fsm.KindOf(err) == fsm.Internal {
		log().Error("request failed", "error", err)
	}
	return problem.Of(err)
}

// writeError writes the response for err.
func (c *Call) writeError(err error) {
	isRead := c.Route.Method == http.MethodGet
	if isRead && fsm.KindOf(err) == fsm.OutcomeUnknown {
		// A read has no outcome that could be unknown.
		err = fsm.Errorf(fsm.Unavailable, "the read timed out; retry")
	}

	p := c.Problem(err)
	if !isRead && c.R.Header.Get(rest.KeyHeader) != "" {
		adviseSameKey(p, fsm.KindOf(err))
	}
	problem.Write(c.W, p)
}

// adviseSameKey completes the problem of a request with an idempotency key.
//
// A transient error says that this attempt was not applied. But its key was not looked up, so an earlier attempt may
// have been, and a retry with a new key would apply the request twice.
func adviseSameKey(p *rest.Problem, kind fsm.Kind) {
	if kind.Public().Info().Transient {
		p.Detail += "; retry with the same Idempotency-Key, because an earlier attempt may have been applied"
	}
}

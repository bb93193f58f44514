// Package pipeline is what surrounds every handler of the API: connections and TLS, routing, request ids,
// traces, metrics and logs, rate limits, the pools that share memory fairly, deadlines, strict decoding,
// batches, error responses and recovery from panics. It does not know what any endpoint does.
//
//	request ─ Router ─ deadline ─ Handler.Authorize ─ leases ─ turn ─ Handler.Handle ─ response or problem
//
// Begin with Pipeline.serve and Pipeline.run, which are these steps.
//
// Three mechanisms of package admission keep one client from taking what others need:
//
//   - Requests (rate.go). Each principal, which is a team, a token or an address, has a rate limit.
//   - CPU time. Handle runs in a turn of the caller's tenant, which a request gives back while it waits for its client.
//   - Memory (pools.go). A request holds a lease from a pool for each resource that it occupies. When a pool is
//     full, a client with a small share displaces a request of the client with the largest share: that request is
//     interrupted, and fails with Overloaded.
package pipeline

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"reflect"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-chi/chi/v5"
	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"

	"cairn/cluster/admission"
	"cairn/httpapi/internal/metrics"
	"cairn/httpapi/rest"
)

// Limits of the API, each with the error for exceeding it.
const (
	MaxHeader = 16 << 10 // bytes of request headers: status 431 from net/http

	DefaultTimeout = 10 * time.Second // of a request, or of a batch's round
	MaxTimeout     = 60 * time.Second // the largest Cairn-Timeout: Invalid

	// Timeouts of the server. Batches and requests with a longer Cairn-Timeout extend their
	// connection's deadlines.
	readHeaderTimeout = 5 * time.Second
	readTimeout       = 15 * time.Second
	WriteTimeout      = 30 * time.Second
	idleTimeout       = 60 * time.Second
	// A phone that has joined plays on its socket, and leaves its HTTP/2 connection idle, which takes more memory than
	// the socket. HTTP/2 can close it without a race with the next request. HTTP/1.1 cannot, and proxies reuse it.
	idleTimeoutHTTP2 = 15 * time.Second
)

// Route is an operation with its handler.
type Route struct {
	*rest.Operation
	Page bool // a page or one of its files; see pageRateFactor
	// Begin returns the handler of one request.
	Begin func(*Call) Handler
}

// Handler is the part of one request that depends on the cluster. Package httpapi implements it.
type Handler interface {
	// Authorize authenticates the request, charges its rate limit, and checks its access.
	Authorize() error
	// Check says whether an authorized request may go on; see admission.Checker.
	Check(context.Context) error
	// Handle serves an authorized request. It writes a response or returns an error.
	Handle() error
	// Reauthenticate is called once the body has arrived. An error ends the request.
	Reauthenticate() error
	// Failed observes the error that ends a request, unless its body could not be read.
	Failed(error)
}

// Localizer is a Handler that can translate the errors of its request.
type Localizer interface {
	// Localize adds the translation that the request asks for, if any, to a problem that is about to be sent.
	Localize(*rest.Problem)
}

// Config configures a Pipeline. The fields are described in httpapi.Config. Only Tracer and OwnerRate may be zero.
type Config struct {
	Logger   *slog.Logger
	Registry prometheus.Registerer
	Tracer   trace.TracerProvider

	Memory          int64 // of the node, in bytes
	MaxRequests     int
	MaxStreams      int
	MaxEventStreams int
	Window          int

	Rejected       func(reason string)
	HijackedClosed func(net.Conn)
	Stopping       context.Context

	// Turns are those of the node.
	Turns *admission.Turns
	// OwnerRate is controller.State.OwnerRate of the current state.
	OwnerRate func(token string) (owner string, rate int)
}

// Pipeline holds what the requests of a node share.
type Pipeline struct {
	cfg      Config
	pools    *Pools
	limits   atomic.Pointer[rateLimits]
	signIns  *ratePolicy
	requests *prometheus.HistogramVec
	tracer   *requestTracer
	slow     slowLog
}

// New returns a pipeline without rate limits, and registers its metrics.
func New(cfg Config) *Pipeline {
	p := &Pipeline{cfg: cfg, pools: newPools(cfg), signIns: newSignInPolicy(), tracer: newRequestTracer(cfg.Tracer)}
	p.requests = prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "cairn_http_request_duration_seconds", Help: "Duration of HTTP requests.", Buckets: metrics.Durations,
	}, []string{"method", "route", "code"})
	cfg.Registry.MustRegister(p.requests)

	p.SetLimits(Limits{})
	return p
}

// SetLimits replaces the rate limits. If they differ, every principal starts with a full quota.
func (p *Pipeline) SetLimits(l Limits) {
	if old := p.limits.Load(); old == nil || !reflect.DeepEqual(old.conf, l) {
		limits := newRateLimits(l, p.cfg.Rejected)
		limits.ownerRate = p.cfg.OwnerRate
		p.limits.Store(limits)
	}
}

// Reserved returns the bytes of memory that the leases of all pools stand for.
func (p *Pipeline) Reserved() int { return p.pools.reserved() }

// Server returns a server for h at addr, with timeouts that disconnect slow clients.
func Server(addr string, h http.Handler) *http.Server {
	s := &http.Server{
		Addr:              addr,
		Handler:           h,
		ReadHeaderTimeout: readHeaderTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      WriteTimeout,
		IdleTimeout:       idleTimeoutHTTP2,
		MaxHeaderBytes:    MaxHeader,
		HTTP2:             http2Config(),
	}

	// net/http has one field for both idle timeouts. Serve copies it for HTTP/2, and then calls BaseContext before it
	// accepts a connection. TestIdleConnections fails if that changes.
	setForHTTP1 := sync.OnceFunc(func() { s.IdleTimeout = idleTimeout })
	s.BaseContext = func(net.Listener) context.Context {
		setForHTTP1()
		return context.Background()
	}
	return s
}

// serve returns the handler of a route. It runs each request, responds with its error if it has one, and records
// it in the trace, the metrics and the log.
func (p *Pipeline) serve(rt *Route) routeFunc {
	observe := p.requestObserver(rt)
	return func(w http.ResponseWriter, r *http.Request, params *chi.Context) {
		c := p.newCall(rt, w, r)
		c.params = params
		c.handler = rt.Begin(c)
		defer c.W.finish()
		defer p.tracer.start(c)()
		c.setHeaders()

		defer func() {
			if v := recover(); v != nil {
				p.recovered(c, v)
			}

			took := time.Since(c.Began)
			if !c.opened.IsZero() { // a stream's lifetime is not its latency
				took = c.opened.Sub(c.Began)
			}

			// A client that disconnects cancels its request, and the resulting error is not the node's failure.
			// A displacement cancels the request too, but that is the node's decision, and keeps its status.
			clientClosed := c.W.status >= http.StatusBadRequest && r.Context().Err() != nil && !c.leases.wasDisplaced()
			if clientClosed {
				observe(statusClientClosed, took)
			} else {
				observe(c.W.status, took)
			}
			c.logAccess(took)
			p.slow.observe(c.Log, rt.Operation, c.W.status, took)
		}()

		if err := p.run(c); err != nil {
			if !c.unreadable {
				c.handler.Failed(err)
			}
			c.fail(err)
		}
	}
}

// newCall returns the state of a request that has just arrived. The context of its R carries its account.
func (p *Pipeline) newCall(rt *Route, w http.ResponseWriter, r *http.Request) *Call {
	c := &Call{
		response: Response{
			ResponseWriter: w,
			unread:         r.ContentLength != 0,
			http1:          r.ProtoMajor == 1,
		},
		Route:    rt,
		ID:       requestID(r),
		Began:    time.Now(),
		Pools:    p.pools,
		pipeline: p,
		limits:   p.limits.Load(),
		logger:   p.cfg.Logger,
		leases:   new(leases),
	}

	c.accounted = admission.Context{Context: r.Context(), Account: c.Account()}
	c.request = *r.WithContext(&c.accounted)
	c.R = &c.request

	c.response.leases = c.leases
	c.W = &c.response
	return c
}

// run sets the deadline, and authorizes, admits and handles the request.
func (p *Pipeline) run(c *Call) (err error) {
	if c.Timeout, err = c.timeout(); err != nil {
		return err
	}
	c.Holder.Address = network(ClientAddr(c.R.RemoteAddr, c.R.Header["X-Forwarded-For"], c.limits.conf.Proxies))
	waited, err := c.awaitArrival()
	if err != nil {
		return err
	}

	ctx, cancel := c.WithTimeout()
	defer cancel()
	c.Ctx = admission.WithWaited(ctx, waited)

	// Another client may take one of this request's leases at any time. The request must then end soon,
	// whether it is waiting for its own client or for the cluster.
	c.leases.onDisplace(func() {
		c.W.interrupt()
		cancel()
	})
	c.displace = c.leases.displace
	defer func() {
		c.endTurn()
		if !c.detached {
			c.leases.release()
		}
	}()

	err = p.admit(c)
	handled := err == nil
	if handled {
		err = c.handler.Handle()
	}

	// A displaced request fails with whatever the interruption caused, such as a canceled context. Overloaded
	// is the real reason, but it promises that nothing was applied. A write whose handler has received the whole
	// body may have been applied, so it keeps its own error.
	displaced := err != nil && c.leases.wasDisplaced()
	if displaced && (!handled || c.IsRead() || c.W.unread) {
		return errDisplaced()
	}
	return err
}

// admit authorizes the request and takes its leases.
func (p *Pipeline) admit(c *Call) error {
	if c.Route.Exempt { // probes and metrics must work on a node whose pools are full
		return c.handler.Authorize()
	}

	if err := p.authorize(c); err != nil {
		return err
	}
	c.authorized = true
	return c.admit()
}

// authorize calls Handler.Authorize with a lease. That comes from a pool of its own, because invalid tokens are
// slow to look up, and a caller that is not authenticated yet must not displace one that is.
func (p *Pipeline) authorize(c *Call) error {
	claim := admission.Claim{Holder: c.Holder, Displace: c.displace, Replace: true}
	if err := p.pools.authorizing.AcquireInto(c.Ctx, &c.leases.request, claim); err != nil {
		return err
	}
	defer c.leases.request.Release()
	return c.handler.Authorize()
}

// recovered turns the value of a panic into an internal error, or aborts a response that has already begun.
func (p *Pipeline) recovered(c *Call, v any) {
	if v == http.ErrAbortHandler { //nolint:errorlint // net/http compares it the same way
		panic(v)
	}

	err := fmt.Errorf("panic: %v\n%s", v, debug.Stack())
	c.handler.Failed(err)
	if c.W.status == 0 {
		c.writeError(err)
		return
	}
	c.Log().Error("panic after the response began", "error", err)
	panic(http.ErrAbortHandler)
}

// maxRequestID is the maximum length of a request id supplied by a client.
const maxRequestID = 64

// requestID returns the client's X-Request-Id if it is safe to log, and otherwise a random id. A counter
// would show any client how many requests the others send.
func requestID(r *http.Request) string {
	if id := r.Header.Get("X-Request-Id"); id != "" && len(id) <= maxRequestID && printable(id) {
		return id
	}
	return strconv.FormatUint(rand.Uint64(), 36)
}

// printable reports whether s consists of visible ASCII characters and spaces.
func printable(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r < 0x20 || r > 0x7e })
}

// statusClientClosed is the conventional status of a request whose client disconnected.
const statusClientClosed = 499

// requestObserver returns the function that records the requests of a route. Status 0 means that
// the client disconnected before the response.
func (p *Pipeline) requestObserver(rt *Route) func(status int, took time.Duration) {
	method := methodOf(rt.Operation)

	// The series of the route's successes are exported from the start. With its failures there would be hundreds.
	for _, code := range rt.Statuses {
		p.requests.WithLabelValues(method, rt.Path, strconv.Itoa(code))
	}

	// Looking a series up hashes its labels, which the usual request is spared.
	usual := p.requests.WithLabelValues(method, rt.Path, strconv.Itoa(http.StatusOK))
	return func(status int, took time.Duration) {
		series := usual
		if status != http.StatusOK {
			if status == 0 {
				status = statusClientClosed
			}
			series = p.requests.WithLabelValues(method, rt.Path, strconv.Itoa(status))
		}
		series.Observe(took.Seconds())
	}
}

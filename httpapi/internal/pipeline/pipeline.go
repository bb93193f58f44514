// Package pipeline is what surrounds every handler of the API: connections and TLS, routing, request ids,
// traces, metrics and logs, rate limits, the pools that share memory fairly, deadlines, strict decoding,
// batches, error responses and recovery from panics. It does not know what any endpoint does.
//
//	request ─ Router ─ deadline ─ Handler.Authorize ─ leases ─ Handler.Handle ─ response or problem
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
	"sync/atomic"
	"time"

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
)

// Route is an operation with its handler.
type Route struct {
	*rest.Operation
	Page bool // a page or one of its files; see pageRateFactor
	// Begin returns the handler of one request.
	Begin func(*Call) Handler
}

// Handler is the part of one request that depends on the cluster.
type Handler interface {
	// Authorize authenticates the request, charges its rate limit, and checks its access.
	Authorize() error
	// Handle serves an authorized request. It writes a response or returns an error.
	Handle() error
	// Reauthenticate is called once the body has arrived. An error ends the request.
	Reauthenticate() error
	// Failed observes the error that ends a request, unless its body could not be read.
	Failed(error)
}

// Config configures a Pipeline. The fields are described in httpapi.Config. Only Tracer may be zero.
type Config struct {
	Logger   *slog.Logger
	Registry prometheus.Registerer
	Tracer   trace.TracerProvider

	MaxRequests, MaxStreams, MaxEventStreams, MaxUploads, Window int

	Rejected       func(reason string)
	HijackedClosed func(net.Conn)
	Stopping       context.Context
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
		p.limits.Store(newRateLimits(l, p.cfg.Rejected))
	}
}

// Usage is what the clients of a node have been granted.
type Usage struct {
	Reserved int            // bytes of memory that the leases of all pools stand for, at present
	Charged  admission.Work // to the rate limits, since they were set
}

// Usage returns the current usage.
func (p *Pipeline) Usage() Usage {
	return Usage{Reserved: p.pools.reserved(), Charged: p.limits.Load().spent()}
}

// Server returns a server for h at addr, with timeouts that disconnect slow clients.
func Server(addr string, h http.Handler) *http.Server {
	return &http.Server{
		Addr:              addr,
		Handler:           h,
		ReadHeaderTimeout: readHeaderTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      WriteTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    MaxHeader,
		HTTP2:             http2Config(),
	}
}

// serve returns the handler of a route.
func (p *Pipeline) serve(rt *Route) http.HandlerFunc {
	observe := p.requestObserver(rt)
	return func(w http.ResponseWriter, r *http.Request) {
		c := &Call{
			response: Response{
				ResponseWriter: w, unread: r.ContentLength != 0, http1: r.ProtoMajor == 1, file: rt.Page,
			},
			Route: rt, ID: requestID(r), Began: time.Now(), Pools: p.pools,
			pipeline: p, limits: p.limits.Load(), logger: p.cfg.Logger, leases: new(leases),
		}
		c.charged = admission.Context{Context: r.Context(), Account: c.Account()}
		c.request = *r.WithContext(&c.charged)
		c.R = &c.request
		c.response.leases = c.leases
		c.W = &c.response
		c.handler = rt.Begin(c)
		defer c.W.finish()
		defer p.tracer.start(c)()
		c.setHeaders()
		defer func() {
			if v := recover(); v != nil {
				p.recovered(c, v)
			}
			took := time.Since(c.Began)
			if !c.opened.IsZero() {
				took = c.opened.Sub(c.Began)
			}
			if c.W.status >= http.StatusBadRequest && r.Context().Err() != nil && !c.leases.wasDisplaced() {
				observe(statusClientClosed, took)
			} else {
				observe(c.W.status, took)
			}
			c.logAccess(took)
			p.slow.observe(c, took)
		}()
		if err := p.run(c); err != nil {
			if !c.unreadable {
				c.handler.Failed(err)
			}
			c.fail(err)
		}
	}
}

// run sets the deadline, and authorizes, admits and handles the request.
func (p *Pipeline) run(c *Call) (err error) {
	if c.Timeout, err = c.timeout(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c.R.Context(), c.Timeout)
	defer cancel()
	c.Ctx = admission.WithWaited(ctx, connOf(c.R).waited())
	c.Holder.Address = network(ClientAddr(c.R.RemoteAddr, c.R.Header["X-Forwarded-For"], c.limits.conf.Proxies))
	c.leases.onDisplace(func() {
		c.W.interrupt()
		cancel()
	})
	c.displace = c.leases.displace
	defer func() {
		c.leases.endTurn()
		if !c.detached {
			c.leases.release()
		}
	}()
	err = p.admit(c)
	handled := err == nil
	if handled {
		err = c.handler.Handle()
	}
	// A write that may have been applied keeps its own error.
	if err != nil && c.leases.wasDisplaced() && (!handled || c.IsRead() || c.W.unread) {
		return errDisplaced()
	}
	return err
}

// admit authorizes the request and takes its leases.
func (p *Pipeline) admit(c *Call) error {
	if c.Route.Exempt {
		return c.handler.Authorize()
	}
	if err := p.authorize(c); err != nil {
		return err
	}
	c.authorized = true
	return c.admit()
}

// authorize has a pool of its own, because invalid tokens are slow to look up, and a caller that is
// not known yet must not displace one that is.
func (p *Pipeline) authorize(c *Call) error {
	claim := admission.Claim{Holder: c.Holder, Displace: c.displace, Replace: true}
	lease, err := p.pools.authorizing.Acquire(c.Ctx, claim)
	if err != nil {
		return err
	}
	defer lease.Release()
	return c.handler.Authorize()
}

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
	method := rt.Method
	if method == "" {
		method = "other"
	}
	for _, code := range rt.Statuses { // exported from the start; there would be hundreds of failure codes
		p.requests.WithLabelValues(method, rt.Path, strconv.Itoa(code))
	}
	usual := p.requests.WithLabelValues(method, rt.Path, strconv.Itoa(http.StatusOK))
	return func(status int, took time.Duration) {
		o := usual
		if status != http.StatusOK {
			if status == 0 {
				status = statusClientClosed
			}
			o = p.requests.WithLabelValues(method, rt.Path, strconv.Itoa(status))
		}
		o.Observe(took.Seconds())
	}
}

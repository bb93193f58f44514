package httpapi

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/go-chi/chi/v5"

	"cairn/cluster/admission"
)

// handlers is the part of request processing that depends on the cluster.
type handlers interface {
	// network returns the client's IPv4 address or IPv6 /64, as a key.
	network(*call) string
	// authorize authenticates the request, applies its rate limit and checks its access.
	authorize(*call) error
	// handle runs the handler of an authorized request. It writes a response or returns
	// an error.
	handle(*call) error
}

// pipeline is the middleware around every handler: request ids, tracing, metrics, logs,
// pools, deadlines, error responses and panic recovery.
type pipeline struct {
	logger  *slog.Logger
	metrics *metrics
	pools   *pools
	tracer  *requestTracer
	slow    slowLog
}

func newPipeline(cfg Config, m *metrics) *pipeline {
	return &pipeline{logger: cfg.Logger, metrics: m, pools: newPools(cfg), tracer: newRequestTracer(cfg.Tracer)}
}

// serve returns the handler of a route.
func (p *pipeline) serve(rt *route, h handlers) routeHandler {
	observe := p.metrics.requestObserver(rt)
	return func(w http.ResponseWriter, r *http.Request, match *chi.Context) {
		c := &call{
			sent: response{
				ResponseWriter: w, unread: r.ContentLength != 0 && !rt.Batch, http1: r.ProtoMajor == 1,
			}, r: r,
			route: rt, match: match, id: requestID(r), began: time.Now(), logger: p.logger,
			pools: p.pools, leases: new(leases),
		}
		c.w = &c.sent
		defer c.w.finish()
		defer p.tracer.start(c)()
		c.setHeaders()
		defer func() {
			if v := recover(); v != nil {
				p.recovered(c, v)
			}
			took := time.Since(c.began)
			if !c.opened.IsZero() {
				took = c.opened.Sub(c.began)
			}
			if c.w.status >= http.StatusBadRequest && r.Context().Err() != nil && !c.leases.wasDisplaced() {
				observe(statusClientClosed, took)
			} else {
				observe(c.w.status, took)
			}
			c.logAccess(took)
			p.slow.observe(c, took)
		}()
		if err := p.run(c, h); err != nil {
			p.metrics.failedEarly(c, err)
			c.fail(err)
		}
	}
}

// run sets the deadline, and authorizes, admits and handles the request.
func (p *pipeline) run(c *call, h handlers) (err error) {
	if c.route.Batch {
		// Without this, net/http would not send a response, even an error, until it had read
		// the body, which the client keeps open.
		err := http.NewResponseController(c.w).EnableFullDuplex()
		if err != nil && !errors.Is(err, http.ErrNotSupported) {
			return fmt.Errorf("enable full duplex: %w", err)
		}
	}
	if c.budget, err = c.timeout(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c.r.Context(), c.budget)
	defer cancel()
	c.ctx = ctx
	c.holder.Address = h.network(c)
	c.leases.onDisplace(func() {
		c.w.interrupt()
		cancel()
	})
	c.displace = c.leases.displace
	defer func() {
		if !c.detached {
			c.leases.release()
		}
	}()
	err = p.admit(c, h)
	handled := err == nil
	if handled {
		err = h.handle(c)
	}
	// A write that may have been applied keeps its own error.
	if err != nil && c.leases.wasDisplaced() && (!handled || c.isRead() || c.w.unread) {
		return errDisplaced()
	}
	return err
}

// admit authorizes the request and takes its leases.
func (p *pipeline) admit(c *call, h handlers) error {
	if c.route.Exempt {
		return h.authorize(c)
	}
	if err := p.authorize(c, h); err != nil {
		return err
	}
	if c.session != nil {
		address := c.holder.Address
		c.holder = c.session.Holder()
		c.holder.Address = address
	}
	return c.admit()
}

// authorize has a pool of its own, because invalid tokens are slow to look up, and a caller that is
// not known yet must not displace one that is.
func (p *pipeline) authorize(c *call, h handlers) error {
	claim := admission.Claim{Holder: c.holder, Displace: c.displace, Replace: true}
	lease, err := p.pools.authorizing.Acquire(c.ctx, claim)
	if err != nil {
		return err
	}
	defer lease.Release()
	return h.authorize(c)
}

func (p *pipeline) recovered(c *call, v any) {
	if v == http.ErrAbortHandler { //nolint:errorlint // net/http compares it the same way
		panic(v)
	}
	err := fmt.Errorf("panic: %v\n%s", v, debug.Stack())
	p.metrics.failedEarly(c, err)
	if c.w.status == 0 {
		c.writeError(err)
		return
	}
	c.log().Error("panic after the response began", "error", err)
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
	for i := range len(s) {
		if s[i] < 0x20 || s[i] > 0x7e {
			return false
		}
	}
	return true
}

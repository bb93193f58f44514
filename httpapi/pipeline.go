package httpapi

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-chi/chi/v5"
)

// handlers is the part of request processing that depends on the cluster.
type handlers interface {
	// authorize authenticates the request, applies its rate limit and checks its access.
	authorize(*call) error
	// handle runs the handler of an authorized request. It writes a response or returns
	// an error.
	handle(*call) error
}

// pipeline is the middleware around every handler: request ids, tracing, metrics, logs,
// slots, deadlines, error responses and panic recovery.
type pipeline struct {
	logger  *slog.Logger
	metrics *metrics
	slots   *slots
	tracer  *requestTracer
	ids     *requestIDs
	slow    slowLog
}

func newPipeline(cfg Config, m *metrics) *pipeline {
	return &pipeline{logger: cfg.Logger, metrics: m, slots: newSlots(cfg), tracer: newRequestTracer(cfg.Tracer), ids: newRequestIDs()}
}

// serve returns the handler of a route.
func (p *pipeline) serve(rt *route, h handlers) routeHandler {
	observe := p.metrics.requestObserver(rt)
	return func(w http.ResponseWriter, r *http.Request, match *chi.Context) {
		c := &call{
			w: &response{ResponseWriter: w, unread: r.ContentLength != 0 && !rt.stream}, r: r,
			route: rt, match: match, id: p.ids.of(r), began: time.Now(), slots: p.slots, logger: p.logger,
		}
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
			if c.w.status >= http.StatusBadRequest && r.Context().Err() != nil {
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

// run takes a slot, sets the deadline, and authorizes and handles the request.
func (p *pipeline) run(c *call, h handlers) (err error) {
	defer func() {
		c.releaseSlot()
		p.slots.responseBytes.Add(-c.reservedBytes)
	}()
	if c.route.stream {
		// Without this, net/http would not send a response, even an error, until it had read
		// the body, which the client keeps open.
		if err := http.NewResponseController(c.w).EnableFullDuplex(); err != nil && !errors.Is(err, http.ErrNotSupported) {
			return fmt.Errorf("enable full duplex: %w", err)
		}
	}
	// A reserved pool is entered only after authorization. Invalid tokens are slow to look
	// up and could fill it.
	pool := p.slots.poolOf(c.route)
	reserved := pool != p.slots.requests
	if !reserved && !c.route.exempt {
		if err := c.acquireSlot(c.r.Context(), pool); err != nil {
			return err
		}
	}
	if c.budget, err = c.timeout(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c.r.Context(), c.budget)
	defer cancel()
	c.ctx = ctx
	if err := h.authorize(c); err != nil {
		return err
	}
	switch {
	case reserved:
		err = c.acquireSlot(ctx, pool)
	case c.principal == nil && c.pool != nil:
		err = c.acquireSlot(ctx, p.slots.anonymous)
	}
	if err != nil {
		return err
	}
	return h.handle(c)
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

// requestIDs generates request ids from a random prefix and a counter.
type requestIDs struct {
	prefix string
	next   atomic.Uint64
}

// maxRequestID is the maximum length of a request id supplied by a client.
const maxRequestID = 64

func newRequestIDs() *requestIDs {
	return &requestIDs{prefix: strings.ToLower(rand.Text()[:8]) + "-"}
}

// of returns the client's X-Request-Id if it is safe to log, and otherwise a new id.
func (s *requestIDs) of(r *http.Request) string {
	if id := r.Header.Get("X-Request-Id"); id != "" && len(id) <= maxRequestID && printable(id) {
		return id
	}
	return string(strconv.AppendUint(append(make([]byte, 0, 32), s.prefix...), s.next.Add(1), 10))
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

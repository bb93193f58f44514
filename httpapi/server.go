package httpapi

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"

	"cairn/cluster/admission"
	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/httpapi/rest"
	"cairn/httpapi/web"
)

// Limits of the API, each with the error for exceeding it.
const (
	MaxHeader = 16 << 10 // bytes of request headers: status 431 from net/http

	DefaultTimeout = 10 * time.Second // of a request, or of a stream's line
	MaxTimeout     = 60 * time.Second // the largest Cairn-Timeout: Invalid

	// Timeouts of the server. Streams and requests with a longer Cairn-Timeout extend their
	// connection's deadlines.
	readHeaderTimeout = 5 * time.Second
	readTimeout       = 15 * time.Second
	writeTimeout      = 30 * time.Second
	idleTimeout       = 60 * time.Second
)

// Config configures the handler. Only Cluster is required.
type Config struct {
	// Cluster executes the requests.
	Cluster Cluster
	// Logger receives internal errors, slow requests and, at debug level, all requests. Nil
	// disables logging.
	Logger *slog.Logger
	// Registry receives the metrics and is served at /metrics. Two handlers cannot share one.
	// Default: a new registry.
	Registry *prometheus.Registry
	// Pages holds the built web pages. Default: those embedded in the binary.
	Pages fs.FS
	// Templates has a directory for each template of a new hunt, with a hunt.yaml and its files.
	// Default: there are none.
	Templates fs.FS
	// Version is the program version shown in the OpenAPI document.
	Version string
	// MaxRequests bounds the requests in progress, including event streams. It must be below the
	// connection limit; see Conns. Like the next three, it is the size of an admission.Pool. The
	// default leaves as many beside the event streams as the admission scheduler can hold.
	MaxRequests int
	// MaxStreams bounds the streams in progress. Another stream waits for up to DefaultTimeout and
	// then fails with Overloaded. Default 64.
	MaxStreams int
	// MaxEventStreams bounds the open event streams. It must be below MaxRequests. Default 12,288.
	MaxEventStreams int
	// MaxUploads bounds the hunt documents being uploaded, each of which may take rest.MaxHuntBody
	// bytes. Another upload waits for up to a second and then fails with Overloaded. Default 8.
	MaxUploads int
	// Window is how many lines of a stream may be awaiting their results. As many more are read
	// ahead, and then reading pauses. Default 1,024.
	Window int
	// Limits are the rate limits. Default: unlimited.
	Limits Limits
	// Site describes how browsers reach the node.
	Site Site
	// Rejected is called for each request that exceeds a rate limit or a bound, with
	// admission.ReasonRate or admission.ReasonQueueFull. It may be nil.
	Rejected func(reason string)
	// HijackedClosed is called after closing a connection that an event stream took over from
	// net/http; see Conns.Closed. It may be nil.
	HijackedClosed func(net.Conn)
	// Stopping ends when the server shuts down. Open streams then end with an error line. It may
	// be nil.
	Stopping context.Context
	// Tracer samples requests and records their spans. Nil disables tracing.
	Tracer trace.TracerProvider
	// HideMetrics omits /metrics, for a node that serves it at another address.
	HideMetrics bool
	// SeparateAdmin restricts /metrics and the routes for admins to Handler.Admin.
	SeparateAdmin bool
}

// WithDefaults returns c with its zero fields set to their defaults.
func (c Config) WithDefaults() Config {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Registry == nil {
		c.Registry = prometheus.NewRegistry()
	}
	if c.Pages == nil {
		c.Pages = web.Embedded()
	}
	if c.Version == "" {
		c.Version = "dev"
	}
	if c.MaxStreams == 0 {
		c.MaxStreams = 64
	}
	if c.MaxEventStreams == 0 {
		c.MaxEventStreams = 12_288
	}
	if c.MaxRequests == 0 {
		c.MaxRequests = c.MaxEventStreams + admission.MaxLimit + admission.MaxQueued
	}
	if c.MaxUploads == 0 {
		c.MaxUploads = 8
	}
	if c.Window == 0 {
		c.Window = 1024
	}
	if c.Stopping == nil {
		c.Stopping = context.Background()
	}
	if c.HijackedClosed == nil {
		c.HijackedClosed = func(net.Conn) {}
	}
	if c.Rejected == nil {
		c.Rejected = func(string) {}
	}
	return c
}

// Validate returns an error if c is not usable.
func (c Config) Validate() error {
	switch {
	case c.Cluster == nil:
		return errors.New("httpapi: a Cluster is required")
	case c.MaxRequests < 1 || c.MaxStreams < 1 || c.MaxEventStreams < 1 || c.MaxUploads < 1 || c.Window < 1:
		return errors.New("httpapi: MaxRequests, MaxStreams, MaxEventStreams, MaxUploads and Window must be positive")
	case max(c.Limits.Team, c.Limits.Staff, c.Limits.Address) > MaxRate:
		return fmt.Errorf("httpapi: a limit is at most %d requests a second", MaxRate)
	}
	return c.Site.Validate()
}

// api holds the state that the route handlers share.
type api struct {
	Config
	metrics *metrics
	game    *hunt.Service
	limits  atomic.Pointer[rateLimits]
	events  *eventStreams
	site    *site
	openAPI func() []byte // generates the document on first use
	scrape  http.Handler  // serves /metrics
	signIns *ratePolicy
}

func (a *api) handle(c *call) error {
	err := c.route.handle(c)
	if err != nil && c.cookie && c.isRead() && c.w.status == 0 && fsm.KindOf(err) == fsm.Unauthenticated {
		// The handler found the cookie's token revoked, which Authorize does not always check.
		if err = a.dropCookie(c); err == nil {
			err = c.route.handle(c)
		}
	}
	if c.session != nil {
		err = c.session.Recheck(c.ctx, err)
	}
	return err
}

// Handler serves the API.
type Handler struct {
	// Handler serves the client port, and Admin all routes. See Config.SeparateAdmin.
	http.Handler
	Admin http.Handler

	api *api
}

// SetLimits replaces the rate limits. If they differ, every principal starts with a full quota.
func (h *Handler) SetLimits(l Limits) {
	if old := h.api.limits.Load(); old == nil || !reflect.DeepEqual(old.conf, l) {
		h.api.limits.Store(newRateLimits(l, h.api.Rejected))
	}
}

// New returns the API's handler. It panics if cfg is not valid.
func New(cfg Config) *Handler {
	cfg = cfg.WithDefaults()
	if err := cfg.Validate(); err != nil {
		panic(err)
	}
	a := &api{
		Config:  cfg,
		game:    cfg.Cluster.Game(),
		site:    newSite(cfg.Site, cfg.Limits.Proxies),
		scrape:  Metrics(cfg.Registry),
		signIns: newSignInPolicy(),
	}
	a.events = newEventStreams(cfg, a.game)
	table := routes(a)
	a.metrics = newMetrics(cfg.Registry, table)
	a.openAPI = sync.OnceValue(func() []byte { return openAPI(table, cfg.Version, a.site.prefix) })
	p := newPipeline(cfg, a.metrics)
	all := a.site.wrap(newRouter(p, a, table))
	h := &Handler{Handler: all, Admin: all, api: a}
	h.SetLimits(cfg.Limits)
	if cfg.SeparateAdmin {
		h.Handler = a.site.wrap(newRouter(p, a, withoutAdmin(table)))
	}
	return h
}

// withoutAdmin returns a table without /metrics, whose routes for admins reject every request.
func withoutAdmin(table []route) (public []route) {
	for _, rt := range table {
		if rt.Access == rest.AccessAdmin {
			rt = route{
				Operation: &rest.Operation{Method: rt.Method, Path: rt.Path, Access: rest.AccessOpen},
				handle:    func(*call) error { return errAdminElsewhere },
			}
		}
		if rt.Path != rest.GetMetrics.Path {
			public = append(public, rt)
		}
	}
	return public
}

var errAdminElsewhere = fsm.Errorf(fsm.Forbidden, rest.DetailAdminElsewhere)

// Server returns a server for h at addr, with timeouts that disconnect slow clients.
func Server(addr string, h http.Handler) *http.Server {
	return &http.Server{
		Addr:              addr,
		Handler:           h,
		ReadHeaderTimeout: readHeaderTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      writeTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    MaxHeader,
		HTTP2:             http2Config(),
	}
}

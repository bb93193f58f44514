package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"

	"cairn/cluster/admission"
	"cairn/cluster/hunt"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/httpapi/internal/geocoder"
	"cairn/httpapi/internal/metrics"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/site"
	"cairn/httpapi/internal/sso"
	"cairn/httpapi/rest"
	"cairn/httpapi/web"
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
	// Help holds the documents that are served below /docs. Default: there are none.
	Help fs.FS
	// Desktop is nil unless the node was started without flags.
	Desktop Desktop
	// Version is the program version shown in the OpenAPI document.
	Version string
	// Memory is the memory that the node may use, in bytes. The pools are sized from it. Default: 2 GiB.
	Memory int64
	// MaxRequests bounds the requests in progress, including event streams. It must be below the
	// connection limit; see pipeline.Conns. Like the next two, it is the size of an admission.Pool.
	// The default is MaxEventStreams plus the requests that the admission scheduler can run and queue.
	MaxRequests int
	// MaxStreams bounds the batches that are running. Another one waits for up to DefaultTimeout and
	// then fails with Overloaded. Default: 32 for each GiB of Memory.
	MaxStreams int
	// MaxEventStreams bounds the open event streams. It must be below MaxRequests. Default 12,288.
	MaxEventStreams int
	// Window is how many lines of a batch may be awaiting their results. Default 1,024.
	Window int
	// Limits are the rate limits. Default: unlimited.
	Limits pipeline.Limits
	// Site describes how browsers reach the node.
	Site site.Config
	// Geocoder is the service that finds addresses for the editor. Default: OpenStreetMap's, once an admin has
	// turned it on.
	Geocoder geocoder.URL
	// OIDC is the identity provider through which staff sign in, if any.
	OIDC sso.Config
	// Rejected is called for each request that exceeds a rate limit or a bound, with
	// admission.ReasonRate or admission.ReasonQueueFull. It may be nil.
	Rejected func(reason string)
	// HijackedClosed is called after closing a connection that an event stream took over from
	// net/http; see pipeline.Conns.Closed. It may be nil.
	HijackedClosed func(net.Conn)
	// Stopping ends when the server shuts down. Batches then end with an error line. It may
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

	c.Version = cmp.Or(c.Version, "dev")
	c.Memory = cmp.Or(c.Memory, admission.BaseMemory)
	batchMemory := admission.Memory(c.Memory).Scale(admission.RunningBatchBytes)
	c.MaxStreams = cmp.Or(c.MaxStreams, batchMemory/pipeline.BatchBytes)
	c.MaxEventStreams = cmp.Or(c.MaxEventStreams, 12_288)
	c.MaxRequests = cmp.Or(c.MaxRequests, c.MaxEventStreams+admission.MaxLimit+admission.MaxQueued)
	c.Window = cmp.Or(c.Window, 1024)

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
	case c.MaxRequests < 1 || c.MaxStreams < 1 || c.MaxEventStreams < 1 || c.Window < 1:
		return errors.New("httpapi: MaxRequests, MaxStreams, MaxEventStreams and Window must be positive")
	case max(c.Limits.Team, c.Limits.Staff, c.Limits.Address) > pipeline.MaxRate:
		return fmt.Errorf("httpapi: a limit is at most %d requests a second", pipeline.MaxRate)
	}
	return c.Site.Validate()
}

// api holds the state that the route handlers share.
type api struct {
	Config
	metrics   *gameMetrics
	game      *hunt.Service
	events    *eventStreams
	site      *site.Site
	tunnels   site.Tunnels
	hostCheck *site.HostCheck
	misroutes misroutes
	geocoder  *geocoder.Client
	sso       *sso.Client
	document  func() []byte                  // the result of openAPI, which is computed on first use
	scrape    http.Handler                   // serves /metrics
	templates func() (rest.Templates, error) // reads them on first use

	guesses *pipeline.MessageRoute // of those that arrive on sockets

	// The parts of Config.Cluster.
	authenticator Authenticator
	sessions      Sessions
	tokens        Tokens
	leaders       Leaders
	health        Health
	operator      Operator
	keys          KeyRotator
	backups       Backups
	lostFiles     LostFiles
}

// Handler serves the API.
type Handler struct {
	// Handler serves the client port, and Admin all routes. See Config.SeparateAdmin.
	http.Handler
	Admin http.Handler

	pipeline *pipeline.Pipeline
	routes   []route
}

// Operations returns everything that Admin serves: the endpoints of package rest, and the pages.
func (h *Handler) Operations() []*rest.Operation {
	return show.List(h.routes, func(rt *route) *rest.Operation { return rt.Operation })
}

// SetLimits replaces the rate limits. If they differ, every principal starts with a full quota.
func (h *Handler) SetLimits(l pipeline.Limits) { h.pipeline.SetLimits(l) }

// Reserved returns the bytes of memory that this handler has reserved for its clients.
func (h *Handler) Reserved() int { return h.pipeline.Reserved() }

// New returns the API's handler. It panics if cfg is not valid.
func New(cfg Config) *Handler {
	cfg = cfg.WithDefaults()
	if err := cfg.Validate(); err != nil {
		panic(err)
	}

	a := &api{
		Config:    cfg,
		game:      cfg.Cluster.Game(),
		site:      site.New(cfg.Site, cfg.Limits.Proxies),
		sso:       sso.New(cfg.OIDC, cfg.Logger),
		scrape:    metrics.Handler(cfg.Registry),
		metrics:   newMetrics(cfg.Registry, cfg.Cluster),
		templates: sync.OnceValues(func() (rest.Templates, error) { return loadTemplates(cfg.Templates) }),

		authenticator: cfg.Cluster,
		sessions:      cfg.Cluster,
		tokens:        cfg.Cluster,
		leaders:       cfg.Cluster,
		health:        cfg.Cluster,
		operator:      cfg.Cluster,
		keys:          cfg.Cluster,
		backups:       cfg.Cluster,
		lostFiles:     cfg.Cluster,
	}
	a.site.Confirmed = func() string { return a.siteSettings().PublicURL }
	a.geocoder = geocoder.New(cmp.Or(cfg.Geocoder, geocoder.OpenStreetMap), cfg.Version, a.site.LinkURL)
	a.hostCheck = site.NewHostCheck(a.site, a.health.SetHostReplaced)
	a.events = newEventStreams(cfg, a.game)
	table := routes(a)
	a.document = sync.OnceValue(a.openAPI)

	p := pipeline.New(pipeline.Config{
		Logger:          cfg.Logger,
		Registry:        cfg.Registry,
		Tracer:          cfg.Tracer,
		Memory:          cfg.Memory,
		MaxRequests:     cfg.MaxRequests,
		MaxStreams:      cfg.MaxStreams,
		MaxEventStreams: cfg.MaxEventStreams,
		Window:          cfg.Window,
		Rejected:        cfg.Rejected,
		HijackedClosed:  cfg.HijackedClosed,
		Stopping:        cfg.Stopping,
		Turns:           a.game.Turns,
		OwnerRate:       func(token string) (string, int) { return a.game.Metadata().State().OwnerRate(token) },
	})

	// All routes share the pipeline, and with it the limits and metrics.
	a.guesses = p.MessageRoute(rest.SubmitGuess.Operation)
	all := a.serve(p, table)
	h := &Handler{Handler: all, Admin: all, pipeline: p, routes: table}
	h.SetLimits(cfg.Limits)
	if cfg.SeparateAdmin {
		h.Handler = a.serve(p, withoutAdmin(table))
		h.Admin = markAdminPort(all)
	}
	return h
}

// serve returns the handler of a route table for a port: the router, within what the site adds to it.
func (a *api) serve(p *pipeline.Pipeline, table []route) http.Handler {
	return a.site.Wrap(a.router(p, table))
}

// router returns the handler that passes each request of a route table through the pipeline, as a call.
func (a *api) router(p *pipeline.Pipeline, table []route) http.Handler {
	return p.Router(show.List(table, func(rt *route) pipeline.Route {
		begin := func(c *pipeline.Call) pipeline.Handler {
			return &call{Call: c, api: a, game: a.game, handle: rt.handle}
		}
		return pipeline.Route{Operation: rt.Operation, Page: rt.page, Begin: begin}
	}))
}

// withoutAdmin returns the table of the client port. It has no /metrics. Its routes for admins reject every request
// without looking at the token, with an error that names the other port.
func withoutAdmin(table []route) (public []route) {
	for _, rt := range table {
		if rt.Access == permission.Admin {
			rt = route{
				Operation: &rest.Operation{Method: rt.Method, Path: rt.Path, Access: permission.Open},
				handle:    func(*call) error { return errAdminElsewhere },
			}
		}
		if rt.Path != rest.GetMetrics.Path {
			public = append(public, rt)
		}
	}
	return public
}

var errAdminElsewhere = &fsm.Error{
	Kind:   fsm.Forbidden,
	Reason: fsm.ReasonAdminAddress,
	Msg:    "this node serves the administration of the cluster only at its --admin address; use that address",
}

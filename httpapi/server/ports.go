package server

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cairn/httpapi"
	"cairn/httpapi/internal/certs"
	"cairn/httpapi/internal/debug"
	"cairn/httpapi/internal/metrics"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/site"
)

const (
	// shutdownTimeout is how long requests in flight may take to finish during shutdown.
	shutdownTimeout = 15 * time.Second
	// desktopTimeout replaces it on a desktop. Windows ends a process 5 s after its window is closed, and the last
	// backup needs that time more than a slow phone does, which sends its request again.
	desktopTimeout = time.Second
	// leftTimeout replaces it once the node has left the cluster. The members no longer accept its calls, so a request
	// would wait in vain until its deadline. A closed connection makes the client retry through another node at once.
	leftTimeout = 100 * time.Millisecond
)

// Limits of the open connections of the ports other than the client port.
const (
	maxAdminConns    = 1024
	maxMetricsConns  = 64
	maxRedirectConns = 1024
)

// ports are the HTTP listeners of a node. They are opened before the node, so that an occupied port or a
// wrong certificate file is reported before a cluster is bootstrapped or joined, and so that health
// checks are served while the node waits for its peers.
type ports struct {
	conf Config
	log  *slog.Logger
	fail context.CancelCauseFunc // reports a listener's failure

	startup       *httpapi.Startup
	client, admin *httpapi.Switch // serve startup until the node is open
	clientAddr    net.Addr
	debugAddr     string          // empty without a debug port
	conns         *pipeline.Conns // of the client port
	plain         *http.ServeMux  // for plain HTTP on a node with TLS

	store *certs.Store
	files *certs.Files // nil unless the certificate comes from files

	servers []*http.Server
	serving sync.WaitGroup
	api     []*http.Server // those that finish their requests at shutdown
}

// openPorts serves all configured ports. The caller must close them.
func openPorts(conf Config, registry *prometheus.Registry, log *logger, fail context.CancelCauseFunc) (*ports, error) {
	p := &ports{
		conf:    conf,
		log:     log.Logger,
		fail:    fail,
		startup: new(httpapi.Startup),
		store:   certs.NewStore(registry, log.Logger),
	}
	p.client = httpapi.NewSwitch(conf.Site.StripPrefix(p.startup))
	p.admin = httpapi.NewSwitch(p.startup)
	p.conns = pipeline.NewConns(registry, connectionLimit(conf.Connections))

	for _, open := range []func() error{
		p.loadCertificate, p.openClient, p.openAdmin, p.openRedirect,
		func() error { return p.openMonitoring(log.recent, metrics.Handler(registry)) },
	} {
		if err := open(); err != nil {
			p.close()
			return nil, err
		}
	}
	return p, nil
}

func (p *ports) openClient() error {
	l, err := listen(p.conf.HTTP, "clients")
	if err != nil {
		return err
	}
	if l, err = pipeline.Pace(l); err != nil {
		return err
	}
	p.clientAddr = l.Addr()
	if p.conf.TLS.Enabled() {
		p.plain = plainHandler(p.conf.Site, l.Addr(), p.client)
		l = pipeline.ListenTLS(l, p.store.GetCertificate, p.plain)
	}
	p.api = append(p.api, p.serve(l, pipeline.Server("", p.client), p.conns))
	return nil
}

// openAdmin serves the administration port. It uses TLS if the client port does, except on a
// loopback address, which a public certificate cannot name.
func (p *ports) openAdmin() error {
	if p.conf.Admin == "" {
		return nil
	}
	l, err := listen(p.conf.Admin, "administration (--admin)")
	if err != nil {
		return err
	}
	if p.conf.adminTLS() {
		l = pipeline.ListenTLS(l, p.store.GetCertificate, plainHandler(site.Config{}, l.Addr(), p.admin))
	}
	p.api = append(p.api, p.serve(l, pipeline.Server("", p.admin), limitConns(maxAdminConns)))
	return nil
}

func (p *ports) openRedirect() error {
	if p.conf.TLS.Redirect == "" {
		return nil
	}
	l, err := listen(p.conf.TLS.Redirect, "plain HTTP (--redirect-http)")
	if err == nil {
		p.serve(l, pipeline.Server("", p.plain), limitConns(maxRedirectConns))
	}
	return err
}

// openMonitoring serves the metrics and debug ports.
func (p *ports) openMonitoring(recent *debug.Log, metrics http.Handler) error {
	if p.conf.Metrics != "" {
		l, err := listen(p.conf.Metrics, "metrics")
		if err != nil {
			return err
		}
		p.serve(l, pipeline.Server("", metrics), limitConns(maxMetricsConns))
	}

	if p.conf.Debug != "" {
		l, err := listen(p.conf.Debug, "profiles")
		if err != nil {
			return err
		}
		p.debugAddr = l.Addr().String()
		// No write timeout: a profile can take minutes.
		p.serve(l, &http.Server{
			Handler: debug.Handler(recent, metrics), ReadHeaderTimeout: time.Second, IdleTimeout: time.Minute,
		}, limitConns(maxMetricsConns))
	}
	return nil
}

// limitConns returns a connection limit whose metrics are not exported.
func limitConns(n int) *pipeline.Conns { return pipeline.NewConns(prometheus.NewRegistry(), n) }

func (p *ports) serve(l net.Listener, s *http.Server, conns *pipeline.Conns) *http.Server {
	s.ErrorLog = log.New(httpLog{p.log}, "", 0)
	conns.Bound(s)
	p.servers = append(p.servers, s)
	p.serving.Go(func() {
		if err := s.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			p.fail(fmt.Errorf("serve %s: %w", l.Addr(), err))
		}
	})
	return s
}

// apiConfig completes api with the settings that concern the ports.
func (p *ports) apiConfig(api httpapi.Config) httpapi.Config {
	api.Version = p.conf.Version
	api.Site = p.conf.Site
	api.Geocoder = p.conf.Geocoder
	api.OIDC = p.conf.OIDC
	api.Templates = p.conf.Templates
	api.Help = p.conf.Help
	api.Desktop = p.conf.Desktop
	api.HideMetrics = p.conf.Metrics != ""
	api.SeparateAdmin = p.conf.Admin != ""

	// Event streams leave room for other requests, and those leave room for new connections.
	connections := connectionLimit(p.conf.Connections)
	api.MaxEventStreams = max(1, connections*3/4)
	api.MaxRequests = max(1, connections*9/10)
	api.HijackedClosed = p.conns.Closed

	// Shutdown waits for the requests in flight, so event streams must be ended explicitly.
	var stop func()
	api.Stopping, stop = context.WithCancel(context.Background())
	p.api[0].RegisterOnShutdown(stop)
	return api
}

// shutdown stops accepting requests, and waits for those in flight for up to timeout.
func (p *ports) shutdown(timeout time.Duration) {
	if p.conf.Desktop != nil {
		timeout = min(timeout, desktopTimeout)
	}

	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	for _, s := range p.api {
		if s.Shutdown(ctx) != nil {
			s.Close()
		}
	}
}

// close closes all ports and their connections. When it returns, the addresses can be bound again.
func (p *ports) close() {
	for _, s := range p.servers {
		s.Close()
	}
	p.serving.Wait()
}

package server

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cairn/cluster"
	"cairn/httpapi"
	"cairn/httpapi/debug"
)

const (
	// shutdownTimeout is how long requests in flight may take to finish during shutdown.
	shutdownTimeout = 15 * time.Second
	// maxMetricsConns limits the open connections of the metrics port.
	maxMetricsConns = 64
)

func openListeners(conf Config, registry prometheus.Registerer, log *slog.Logger) (web *clientPort, peers net.Listener, err error) {
	if web, err = openClientPort(conf, registry, log); err != nil {
		return nil, nil, err
	}
	if peers, err = net.Listen("tcp", conf.Cluster); err != nil {
		web.Close()
		return nil, nil, fmt.Errorf("listen for other nodes: %w", err)
	}
	return web, peers, nil
}

// explainListen adds the remedy to the error for a privileged port.
func explainListen(err error) error {
	if errors.Is(err, syscall.EACCES) {
		return fmt.Errorf("%w; to use ports below 1024, run: sudo setcap cap_net_bind_service=+ep PATH/TO/cairn", err)
	}
	return err
}

// apiServer returns the HTTP server for clients and its connection limiter.
func apiServer(conf Config, api httpapi.Config) (*http.Server, *httpapi.Conns) {
	stopping, stop := context.WithCancel(context.Background())
	api.Stopping = stopping
	api.Version, api.HideMetrics = conf.Version, conf.Metrics != ""
	api.Limits = httpapi.Limits{Team: conf.TeamRate, Staff: conf.StaffRate, Address: conf.AddressRate, Register: conf.RegisterRate, Join: conf.JoinRate, Proxies: conf.Proxies}
	api.Site, api.Templates = conf.Site, conf.Templates
	connections := connectionLimit(conf.Connections)
	api.MaxEventStreams = max(1, connections/4*3) // a stream is never idle, so it cannot be displaced
	conns := httpapi.NewConns(api.Registry, connections)
	api.HijackedClosed = conns.Closed
	s := httpapi.Server(conf.HTTP, httpapi.New(api))
	s.ErrorLog = log.New(httpLog{api.Logger}, "", 0)
	s.RegisterOnShutdown(stop)
	conns.Bound(s)
	return s, conns
}

// connectionLimit caps the configured limit at three quarters of the open file limit.
func connectionLimit(configured int) int {
	return max(1, int(min(uint64(configured), openFileLimit()/4*3)))
}

func serveClients(api *http.Server, l net.Listener, fail context.CancelCauseFunc) {
	if err := api.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		fail(fmt.Errorf("serve clients: %w", err))
	}
}

// shutdown transfers leaderships, keeps serving for delay so that load balancers see /readyz
// fail, and then closes the client port.
func shutdown(api *http.Server, conns *httpapi.Conns, node *cluster.Node, delay time.Duration) {
	conns.Leave()
	node.BeginShutdown()
	time.Sleep(delay)
	stop, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
	defer cancel()
	if err := api.Shutdown(stop); err != nil {
		api.Close()
	}
}

// serveAuxiliary serves the debug and metrics ports, if they are configured.
func serveAuxiliary(conf Config, log *debug.Log, registry *prometheus.Registry) (debugAddr string, stop func(), err error) {
	profiles := &http.Server{Handler: debug.Handler(log, httpapi.Metrics(registry)), ReadHeaderTimeout: time.Second, IdleTimeout: time.Minute} // no write timeout: a profile can take minutes
	debugAddr, stopDebug, err := listen(conf.Debug, "profiles", profiles)
	if err != nil {
		return "", nil, err
	}
	metrics := httpapi.Server(conf.Metrics, httpapi.Metrics(registry))
	httpapi.NewConns(prometheus.NewRegistry(), maxMetricsConns).Bound(metrics)
	_, stopMetrics, err := listen(conf.Metrics, "metrics", metrics)
	if err != nil {
		stopDebug()
		return "", nil, err
	}
	return debugAddr, func() { stopMetrics(); stopDebug() }, nil
}

// listen serves on addr and returns the bound address. It does nothing if addr is empty.
func listen(addr, what string, server *http.Server) (bound string, stop func(), err error) {
	if addr == "" {
		return "", func() {}, nil
	}
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return "", nil, fmt.Errorf("listen for %s: %w", what, err)
	}
	go server.Serve(l)
	return l.Addr().String(), func() { server.Close() }, nil
}

// advertised returns the address to advertise: configured if it is set, and otherwise bound. Port
// 0 is replaced by the bound port, and a wildcard address by host.
func advertised(configured string, bound net.Addr, host string) string {
	h, port, _ := net.SplitHostPort(bound.String())
	if configured != "" {
		var p string
		if h, p, _ = net.SplitHostPort(configured); p != "0" {
			port = p
		}
	}
	if ip := net.ParseIP(h); h == "" || ip != nil && ip.IsUnspecified() {
		h = host
	}
	return net.JoinHostPort(h, port)
}

// externalIP returns the host's first global unicast IPv4 address, or the loopback address.
func externalIP() string {
	addrs, _ := net.InterfaceAddrs()
	for _, a := range addrs {
		if ip, ok := a.(*net.IPNet); ok && ip.IP.IsGlobalUnicast() && ip.IP.To4() != nil {
			return ip.IP.String()
		}
	}
	return "127.0.0.1"
}

// Package server runs a node as a process: it opens the data directory and the listeners, and
// connects the node to the HTTP API, logging, metrics and traces.
//
//	clients --> httpapi --> cluster.Node --> Raft groups --> fsm
//	                          |      |
//	peers <---- mutual TLS ---+      +--> store
//
// Components start from the disk up and stop in reverse order. An unrecoverable error, such as a
// failed fsync, exits the process with code 70 without a clean shutdown, because continuing could
// acknowledge writes that are not durable.
package server

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"

	"cairn/cluster"
	"cairn/cluster/blobs"
	"cairn/cluster/engine"
	"cairn/cluster/game"
	"cairn/cluster/membership"
	"cairn/cluster/replica"
	"cairn/httpapi"
	"cairn/httpapi/debug"
	"cairn/httpapi/traces"
	"cairn/store"
)

// exitFatal is the exit code after an unrecoverable error (EX_SOFTWARE).
const exitFatal = 70

// errRestart is the cause when a node must be closed and reopened from its data directory.
var errRestart = errors.New("the node must restart")

// Observer is notified of a node's startup. An error from either method stops the node.
type Observer interface {
	// Bootstrapped is called when the node creates a new cluster. The tokens cannot be
	// retrieved later. The addresses are the advertised ones.
	Bootstrapped(cluster, adminToken, joinToken, httpAddr, clusterAddr string) error
	// Ready is called with the bound addresses each time the node starts serving. debugAddr is
	// empty if there is no debug port.
	Ready(httpAddr, clusterAddr, debugAddr string) error
}

// Run runs a node until ctx is canceled, the node leaves the cluster, or a component fails. It
// returns nil after a clean shutdown.
func Run(ctx context.Context, conf Config, observer Observer) error {
	// Set GOMEMLIMIT to 90% of the cgroup's memory limit, unless the operator has set it.
	memlimit.Set() //nolint:errcheck // without cgroups there is no limit to apply
	objects, err := openObjectStore(ctx, conf)
	if err != nil {
		return err
	}
	if conf.keys, err = store.ReadKeyFile(conf.KeyFile, conf.Data); err != nil {
		return err
	}
	for {
		switch err := serve(ctx, conf, objects, observer); {
		case !errors.Is(err, errRestart):
			return err
		case ctx.Err() != nil:
			return nil
		}
	}
}

// serve runs the node once. It returns errRestart if the node must be reopened.
func serve(parent context.Context, conf Config, objects blobs.ObjectStore, observer Observer) error {
	logs, recent, log := newLogger(conf.Stderr)
	defer logs.Close()
	ctx, fail := context.WithCancelCause(parent)
	defer fail(nil)
	fatal := exitOnFatal(log, logs)
	registry := prometheus.NewRegistry()
	metrics := httpapi.NewNodeMetrics(registry, conf.Version)

	dir, err := store.Open(conf.Data, store.Options{Keys: conf.keys, Logger: log, OnFatal: fatal, Metrics: metrics.Store, SnapshotsOf: replica.SnapshotsOf})
	if err != nil {
		return err
	}
	defer dir.Close()
	web, peers, err := openListeners(conf, registry, log)
	if err != nil {
		return err
	}
	defer web.Close()
	nodeConf := nodeConfig(conf, dir, web, peers)
	nodeConf.Logger, nodeConf.Fatal, nodeConf.Events = log, fatal, metrics.Events
	tracer, stopTraces, err := startTracing(conf, nodeConf.Advertise, log)
	if err != nil {
		return err
	}
	defer stopTraces()
	nodeConf.Tracer, nodeConf.Objects = tracer, objects
	nodeConf.Left = func() { fail(context.Canceled) } // a clean shutdown
	nodeConf.Restart = func() { fail(errRestart) }
	var service *game.Service
	nodeConf.Attach = func(e engine.Engine) engine.Hooks {
		service = game.New(e, game.Config{
			Logger: log, Rejected: nodeConf.Events.Rejected, PhotoQuota: int64(conf.PhotoQuota) << 30, WebhookNetworks: conf.WebhookNetworks,
		})
		return service.Hooks()
	}
	node, err := cluster.Open(ctx, nodeConf, func(f membership.InitialTokens) error {
		return observer.Bootstrapped(f.Cluster, f.AdminToken, f.JoinToken, nodeConf.HTTP, nodeConf.Advertise)
	})
	if err != nil {
		return err
	}
	defer node.Close()
	metrics.Watch(node)

	api, conns := apiServer(conf, httpapi.Config{
		Cluster: httpapi.Node{Node: node, Service: service}, Logger: log, Registry: registry, Rejected: metrics.Events.Rejected, Tracer: tracer,
	})
	if err := web.start(node, dir, api.Handler); err != nil {
		return err
	}
	defer web.stop() // before the node closes
	go serveClients(api, web, fail)
	debugAddr, stopAux, err := serveAuxiliary(conf, recent, registry)
	if err != nil {
		return err
	}
	defer stopAux()
	log.Info("serving", "cluster", node.Cluster(), "node", node.ID(), "name", node.Name(), "http", web.Addr(), "peers", peers.Addr())
	if err := observer.Ready(web.Addr().String(), peers.Addr().String(), debugAddr); err != nil {
		return err
	}
	<-ctx.Done()
	log.Info("stopping")
	if parent.Err() == nil { // the node left or failed, so it cannot keep serving
		conf.ShutdownDelay = 0
	}
	shutdown(api, conns, node, conf.ShutdownDelay)
	return failure(ctx)
}

// failure returns the cause of ctx, or nil for a clean shutdown.
func failure(ctx context.Context) error {
	if err := context.Cause(ctx); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// exitOnFatal returns the handler of unrecoverable errors. It flushes the log and exits.
func exitOnFatal(log *slog.Logger, sink *cluster.LogSink) func(error) {
	return func(err error) {
		log.Error("fatal error, exiting", "err", err)
		sink.Close()
		os.Exit(exitFatal)
	}
}

// nodeConfig returns the node's configuration, with the ports that were actually bound.
func nodeConfig(conf Config, dir *store.Dir, web, peers net.Listener) cluster.Config {
	advertise := advertised(conf.Advertise, peers.Addr(), externalIP())
	host, _, _ := net.SplitHostPort(advertise)
	return cluster.Config{
		Dir: dir, Listener: peers, Advertise: advertise, HTTP: advertised("", web.Addr(), host),
		Name: conf.Name, Zone: conf.Zone, Version: conf.Version,
		Join: conf.Join, JoinToken: conf.JoinToken, ExpectCluster: conf.ExpectCluster,
		Partitions: conf.Partitions, NodeTimeout: conf.NodeTimeout, ReassignAfter: conf.ReassignAfter,
	}
}

// startTracing returns the tracer provider and a function that stops it. The provider is nil if
// tracing is disabled.
func startTracing(conf Config, address string, log *slog.Logger) (trace.TracerProvider, func(), error) {
	if conf.Traces.Collector == "" {
		return nil, func() {}, nil
	}
	return traces.Start(conf.Traces, cmp.Or(conf.Name, address), conf.Version, log)
}

// newLogger returns the log sink, the buffer of recent records for the debug port, and a logger
// that writes to both. It also becomes the default logger, which net/http uses.
func newLogger(w io.Writer) (*cluster.LogSink, *debug.Log, *slog.Logger) {
	sink := cluster.NewLogSink(w) // Raft must never block on a slow terminal
	recent := debug.NewLog()
	log := slog.New(recent.Handler(slog.NewTextHandler(sink, nil)))
	slog.SetDefault(log)
	return sink, recent, log
}

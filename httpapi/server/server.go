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
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"

	"cairn/cluster"
	"cairn/cluster/backup"
	"cairn/cluster/condition"
	"cairn/cluster/engine"
	"cairn/cluster/hunt"
	"cairn/fsm/feature"
	"cairn/httpapi"
	"cairn/httpapi/internal/metrics"
	"cairn/httpapi/internal/traces"
	pages "cairn/httpapi/web"
	"cairn/store"
)

// lastBackupTimeout bounds the backup at a shutdown. The deployments in docs/deploy allow 60 s for all its steps.
const lastBackupTimeout = 20 * time.Second

// errRestart is the cause when a node must be closed and reopened from its data directory.
var errRestart = errors.New("the node must restart")

// errLeft is the cause when a node is no longer a member of its cluster. That is a clean shutdown.
var errLeft = fmt.Errorf("the node has left the cluster: %w", context.Canceled)

// Observer is notified of a node's startup. An error from any method stops the node.
type Observer interface {
	// Bootstrapped is called when the node creates a new cluster. The tokens cannot be
	// retrieved later. The addresses are the advertised ones.
	Bootstrapped(cluster, adminToken, joinToken, httpAddr, clusterAddr string) error
	// Restored is called instead if the new cluster was restored from a backup.
	Restored(cluster, adminToken, joinToken, httpAddr, clusterAddr string) error
	// Ready is called with the bound addresses each time the node starts serving. debugAddr is
	// empty if there is no debug port.
	Ready(httpAddr, clusterAddr, debugAddr string) error
}

// Run runs a node until ctx is canceled, the node leaves the cluster, or a component fails. It
// returns nil after a clean shutdown.
func Run(ctx context.Context, conf Config, observer Observer) error {
	stopTuning := tuneRuntime(conf)
	defer stopTuning()

	stores, err := openStores(ctx, conf)
	if err != nil {
		return err
	}
	if conf.keys, err = store.ReadKeyFile(conf.KeyFile, conf.Data); err != nil {
		return err
	}

	p := &process{observer: observer, stores: stores, log: newLogger(conf), limits: conf.limits()}
	defer p.log.sink.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go p.applyReloads(ctx, conf.Reload)

	for {
		switch err := p.serve(ctx, conf); {
		case !errors.Is(err, errRestart):
			return err
		case ctx.Err() != nil:
			return nil
		}
	}
}

// serve runs the node once. It returns errRestart if the node must be reopened.
func (p *process) serve(parent context.Context, conf Config) error {
	log := p.log.Logger
	fatal := p.log.fatal
	ctx, fail := context.WithCancelCause(parent)
	defer fail(nil)
	registry := prometheus.NewRegistry()
	metrics := metrics.NewNode(registry, conf.Version)

	// Open the data directory and the listeners. The HTTP ports serve only health checks for now.
	dir, err := p.openDir(conf, metrics.Store)
	if err != nil {
		return err
	}
	defer dir.Close()
	if p.stores.backups.Local, err = backup.LocalDirectory(conf.Data); err != nil {
		return err
	}
	web, err := openPorts(conf, registry, p.log, fail)
	if err != nil {
		return err
	}
	defer web.close()
	peers, err := listen(conf.Cluster, "other nodes")
	if err != nil {
		return err
	}

	// Connect the node to the process, and the hunt service to the node.
	nodeConf := p.nodeConfig(conf, dir, web.clientAddr, peers)
	nodeConf.Waiting = func(reason string) {
		web.startup.SetReason(reason)
		p.notify("STATUS=" + reason)
	}
	nodeConf.Warnings = func() []condition.Warning { return append(web.store.Warnings(), web.conns.Warnings()...) }
	nodeConf.CPUQuota = cpuQuota()
	nodeConf.Logger = log
	nodeConf.Fatal = fatal
	nodeConf.Events = metrics.Events
	tracer, stopTraces, err := startTracing(conf, nodeConf.Advertise, log)
	if err != nil {
		return err
	}
	defer stopTraces()
	nodeConf.Tracer = tracer
	nodeConf.Left = func() { fail(errLeft) }
	nodeConf.Restart = func() { fail(errRestart) }
	if conf.Desktop != nil { // its window offers a repair, so the process must go on
		nodeConf.LostFiles = func(err error) { fail(fmt.Errorf("%w: %w", store.ErrCorrupt, err)) }
	}
	var service *hunt.Service
	nodeConf.Attach = func(e engine.Engine) engine.Hooks {
		service = hunt.New(e, hunt.Config{
			Logger:          log,
			Rejected:        nodeConf.Events.Rejected,
			PhotoQuota:      int64(conf.PhotoQuota) << 30,
			WebhookNetworks: conf.WebhookNetworks,
			Memory:          availableMemory(),
			WorkerProcesses: true,
			SpreadHunts:     conf.SpreadHunts,
		})
		return service.Hooks()
	}

	// Open blocks while the node bootstraps or joins a cluster.
	node, err := cluster.Open(ctx, nodeConf, func(tokens cluster.InitialTokens) error {
		notify := p.observer.Bootstrapped
		if tokens.Restored {
			notify = p.observer.Restored
		}
		return notify(tokens.Cluster, tokens.AdminToken, tokens.JoinToken, nodeConf.HTTP, nodeConf.Advertise)
	})
	if errors.Is(err, context.Canceled) && parent.Err() != nil { // stopped while it waited for its peers
		return nil
	}
	if err != nil {
		return err
	}
	defer node.Close()
	metrics.Watch(node)

	stopRenewal, err := web.renewCertificate(node, dir)
	if err != nil {
		return err
	}
	defer stopRenewal() // before the node closes

	apiNode := httpapi.Node{Node: node, Service: node.Auth(), Hunts: service}
	if conf.Desktop != nil {
		stopWatching, err := conf.Desktop.Watch(apiNode, fail)
		if err != nil {
			return err
		}
		defer stopWatching()
	}

	api := httpapi.Config{
		Cluster:  apiNode,
		Logger:   log,
		Registry: registry,
		Rejected: metrics.Events.Rejected,
		Tracer:   tracer,
		Memory:   availableMemory(),
	}
	if err := p.publish(node, web, api, peers.Addr()); err != nil {
		return err
	}

	<-ctx.Done()
	if parent.Err() == nil { // the node left or failed, so it cannot keep serving
		conf.ShutdownDelay = 0
	}
	err = p.shutdown(node, web, conf.ShutdownDelay, context.Cause(ctx))
	return cmp.Or(failure(ctx), err)
}

func (p *process) openDir(conf Config, metrics store.Metrics) (*store.Dir, error) {
	return store.Open(conf.Data, store.Options{
		Keys:        conf.keys,
		Logger:      p.log.Logger,
		OnFatal:     p.log.fatal,
		Metrics:     metrics,
		SnapshotsOf: cluster.SnapshotsOf,
		Ballast:     store.DefaultBallast,
		Level:       uint32(feature.Latest),
	})
}

// publish starts to serve the API of an open node, and reports that.
func (p *process) publish(node *cluster.Node, web *ports, conf httpapi.Config, peers net.Addr) error {
	api := p.newAPI(web.apiConfig(conf))
	web.client.Set(api)
	web.admin.Set(api.Admin)
	p.log.Info("serving", "cluster", node.Cluster(), "node", node.ID(), "name", node.Name(),
		"http", web.clientAddr.String(), "peers", peers.String())
	if !pages.IsEmbedded() {
		p.log.Warn(pages.MissingNotice)
	}
	if err := p.observer.Ready(web.clientAddr.String(), peers.String(), web.debugAddr); err != nil {
		return err
	}
	p.notify(daemon.SdNotifyReady, "STATUS=serving as "+node.Name()+" in cluster "+node.Cluster())
	return nil
}

// shutdown transfers leaderships, keeps serving for delay so that load balancers see /readyz
// fail, closes the API's ports, and then takes a last backup, whose error it returns.
func (p *process) shutdown(node *cluster.Node, web *ports, delay time.Duration, cause error) error {
	p.log.Info("stopping")
	if !errors.Is(cause, errRestart) {
		p.notify(daemon.SdNotifyStopping)
	}
	web.conns.Leave()
	node.BeginShutdown()
	time.Sleep(delay)

	if errors.Is(cause, errLeft) {
		web.shutdown(leftTimeout)
		return nil
	}
	web.shutdown(shutdownTimeout)

	// A backup would wait in vain for a corrupt replica, while the desktop's user waits for the repair.
	if errors.Is(cause, errRestart) || errors.Is(cause, store.ErrCorrupt) {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), lastBackupTimeout)
	defer cancel()
	err := node.Backups().TakeLast(ctx)
	if err != nil {
		p.log.Error(err.Error())
	}
	return err
}

// failure returns the cause of ctx, or nil for a clean shutdown.
func failure(ctx context.Context) error {
	if err := context.Cause(ctx); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// nodeConfig returns the node's configuration, with the ports that were actually bound.
func (p *process) nodeConfig(conf Config, dir *store.Dir, web net.Addr, peers net.Listener) cluster.Config {
	advertise := advertised(conf.Advertise, peers.Addr(), externalIP())
	host, _, _ := net.SplitHostPort(advertise)
	return cluster.Config{
		Dir:       dir,
		Listener:  peers,
		Advertise: advertise,
		HTTP:      advertised("", web, host),
		Name:      conf.Name,
		Zone:      conf.Zone,
		Version:   conf.Version,

		Objects: p.stores.objects,
		Backups: p.stores.backups,
		Stores:  p.stores.all,

		Join:              conf.Join,
		JoinToken:         conf.JoinToken,
		ExpectCluster:     conf.ExpectCluster,
		Secret:            conf.Secret,
		BootstrapExpect:   conf.BootstrapExpect,
		InitialAdminToken: conf.InitialAdminToken,

		Partitions:    conf.Partitions,
		MaxPartitions: conf.MaxPartitions,
		NodeTimeout:   conf.NodeTimeout,
		ReassignAfter: conf.ReassignAfter,
		UnloadAfter:   conf.UnloadAfter,
		Replicas:      conf.Replicas,
	}
}

// ValidateBootstrap checks the fields with which identical nodes form a cluster.
func ValidateBootstrap(c Config) error {
	return cluster.Config{
		Join: c.Join, Secret: c.Secret, BootstrapExpect: c.BootstrapExpect, InitialAdminToken: c.InitialAdminToken,
	}.ValidateBootstrap()
}

// startTracing returns the tracer provider and a function that stops it. The provider is nil if
// tracing is disabled.
func startTracing(conf Config, address string, log *slog.Logger) (trace.TracerProvider, func(), error) {
	if conf.Traces.Collector == "" {
		return nil, func() {}, nil
	}
	return traces.Start(conf.Traces, cmp.Or(conf.Name, address), conf.Version, log)
}

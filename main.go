// Command cairn is one program for everything: it runs a node of a treasure
// hunt cluster, and it is the client of a running one. "cairn help" is the way
// in, "cairn demo" the quickest look.
package main

import (
	"cmp"
	"context"
	_ "embed" // the sample hunt
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"
	"golang.org/x/sys/unix"

	"cairn/cluster"
	"cairn/cluster/engine"
	"cairn/cluster/game"
	"cairn/cluster/transport"
	"cairn/httpapi"
	"cairn/httpapi/cli"
	"cairn/httpapi/debug"
	"cairn/httpapi/traces"
	"cairn/store"
)

// sample is the hunt that "cairn demo" plays.
//
//go:embed testdata/hunts/sample.yaml
var sample []byte

func main() {
	ctx, stop := signal.NotifyContext(untilHangUp(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, func() {
		// Ctrl-C ends the "tee" behind a pipe as well. What is said to it from now on is lost,
		// and would kill this process before it has handed over and cleaned up.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
		stop() // the first signal drains and stops; a second one kills
	})
	os.Exit(run(ctx, os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// untilHangUp returns a context that ends when the terminal is closed, unless that is to be
// ignored (nohup). Both the shell and the kernel may tell it: no second time kills.
func untilHangUp() context.Context {
	if signal.Ignored(syscall.SIGHUP) {
		return context.Background()
	}
	ctx, cancel := context.WithCancel(context.Background())
	told := make(chan os.Signal, 1)
	signal.Notify(told, syscall.SIGHUP)
	go func() { <-told; cancel() }()
	return ctx
}

// run executes one command line and returns the process's exit code. Nothing
// below it exits the process by itself.
//
//	person ---> cli ---> httpapi/client ---> HTTP ----+
//	                                                  v
//	             serve --------------------------> httpapi
//	               |                                  |
//	               +--> cluster.Node <----------------+
//	                      |       \
//	peers <--- TLS -------+        +--> store (identity, logs, snapshots)
//	                      |
//	                      +--> Raft groups --> fsm/controller, fsm/partition
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	return cli.New(cli.Config{
		Stdin:    stdin,
		Stdout:   stdout,
		Stderr:   stderr,
		Getenv:   os.Getenv,
		Sample:   sample,
		Serve:    serveOn,
		Inherit:  inherit,
		KeyToken: func(data string) (string, error) { return cluster.KeyToken(data, time.Now()) },
	}).Run(ctx, args)
}

// grace bounds a clean stop; a second signal cuts it short.
const grace = 15 * time.Second

// serveOn runs a node, and runs it anew when it asks for that.
func serveOn(ctx context.Context, conf cli.ServeConfig) error {
	// Set GOMEMLIMIT to 90% of the cgroup's memory limit, unless the operator has set it.
	memlimit.Set() //nolint:errcheck // without cgroups there is no limit to apply
	for {
		switch err := serve(ctx, conf); {
		case !errors.Is(err, errAnew):
			return err
		case ctx.Err() != nil:
			return nil // told to stop while it ended for that
		}
	}
}

// errAnew ends a node that is to start again with what is on its disk by then.
var errAnew = errors.New("this node starts again")

// serve runs a node until it is told to stop, when told ends, or a part of it fails. Parts
// are started in the order of the graph above, from the disk up, and stopped in reverse.
func serve(told context.Context, conf cli.ServeConfig) error {
	logs, recent, log := logging(conf.Stderr)
	defer logs.Close()
	ctx, fail := context.WithCancelCause(told)
	defer fail(nil)
	fatal := func(err error) {
		log.Error("this node cannot go on", "err", err)
		logs.Close()
		os.Exit(exitFatal)
	}
	registry := prometheus.NewRegistry()
	metrics := httpapi.NewNodeMetrics(registry, conf.Version)

	dir, err := store.Open(conf.Data, store.Options{Logger: log, OnFatal: fatal, Metrics: metrics.Store, SnapshotsOf: cluster.SnapshotsOf})
	if err != nil {
		return err
	}
	defer dir.Close()
	web, peers, err := ports(conf)
	if err != nil {
		return err
	}
	defer web.Close()
	nodeConf := nodeConfig(conf, dir, web, peers)
	nodeConf.Logger, nodeConf.Fatal, nodeConf.Events = log, fatal, metrics.Events
	tracer, stopTraces, err := follow(conf, nodeConf.Advertise, log)
	if err != nil {
		return err
	}
	defer stopTraces()
	nodeConf.Tracer = tracer
	nodeConf.Left = func() { fail(context.Canceled) } // a clean stop
	nodeConf.Again = func() { fail(errAnew) }
	var service *game.Service
	nodeConf.Attach = func(e engine.Engine) engine.Hooks {
		service = game.New(e, log)
		return service.Hooks()
	}
	node, err := cluster.Open(ctx, nodeConf, func(f cluster.Founded) error {
		return conf.Founding(f.Cluster, f.AdminToken, f.JoinToken, nodeConf.HTTP, nodeConf.Advertise)
	})
	if err != nil {
		return err
	}
	defer node.Close()
	metrics.Watch(node)

	api, conns := apiServer(conf, httpapi.Config{
		Cluster: httpapi.Node{Node: node, Service: service}, Logger: log, Registry: registry, Rejected: metrics.Events.Refused, Tracer: tracer,
	})
	go serveClients(api, web, fail)
	debugAddr, stopBeside, err := serveBeside(conf, recent, registry)
	if err != nil {
		return err
	}
	defer stopBeside()
	log.Info("serving", "cluster", node.Cluster(), "node", node.ID(), "name", node.Name(), "http", web.Addr(), "peers", peers.Addr())
	if err := conf.Ready(web.Addr().String(), peers.Addr().String(), debugAddr); err != nil {
		return err
	}
	<-ctx.Done()
	log.Info("stopping")
	if told.Err() == nil { // it has left, or has failed
		conf.Linger = 0
	}
	sendAway(api, conns, node, conf.Linger)
	if err := context.Cause(ctx); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

func serveClients(api *http.Server, l net.Listener, fail context.CancelCauseFunc) {
	if err := api.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		fail(fmt.Errorf("serve clients: %w", err))
	}
}

// sendAway ends the service of clients so that they notice least: leaderships go
// first, load balancers get the time to see that this node is not ready, and the port
// closes last.
func sendAway(api *http.Server, conns *httpapi.Conns, node *cluster.Node, linger time.Duration) {
	conns.Leave()
	node.Retire()
	time.Sleep(linger)
	stop, cancel := context.WithTimeout(context.Background(), grace)
	defer cancel()
	if err := api.Shutdown(stop); err != nil {
		api.Close()
	}
}

// ports opens those for clients and for other nodes.
func ports(conf cli.ServeConfig) (web, peers net.Listener, err error) {
	if web, err = net.Listen("tcp", conf.HTTP); err != nil {
		return nil, nil, fmt.Errorf("listen for clients: %w", err)
	}
	if peers, err = net.Listen("tcp", conf.Cluster); err != nil {
		web.Close()
		return nil, nil, fmt.Errorf("listen for other nodes: %w", err)
	}
	return web, peers, nil
}

// follow returns who takes what there is to tell of the requests that are followed; nil
// if none is.
func follow(conf cli.ServeConfig, address string, log *slog.Logger) (trace.TracerProvider, func(), error) {
	if conf.Traces.Collector == "" {
		return nil, func() {}, nil
	}
	return traces.Start(conf.Traces, cmp.Or(conf.Name, address), conf.Version, log)
}

// logging returns a logger, where its lines go to, and who remembers the newest. It takes
// what net/http cannot tell a client, too.
func logging(w io.Writer) (*cluster.LogSink, *debug.Log, *slog.Logger) {
	sink := cluster.NewLogSink(w) // raft must never wait for a terminal
	recent := debug.NewLog()
	log := slog.New(recent.Handler(slog.NewTextHandler(sink, nil)))
	slog.SetDefault(log)
	return sink, recent, log
}

// apiServer is the server for clients, with the limits that the flags set.
func apiServer(conf cli.ServeConfig, api httpapi.Config) (*http.Server, *httpapi.Conns) {
	stopping, stop := context.WithCancel(context.Background())
	api.Stopping = stopping
	api.Version, api.HideMetrics = conf.Version, conf.Metrics != ""
	api.Limits = httpapi.Limits{Team: conf.TeamRate, Staff: conf.StaffRate, Address: conf.AddressRate, Register: conf.RegisterRate, Proxies: conf.Proxies}
	s := httpapi.Server(conf.HTTP, httpapi.New(api))
	s.RegisterOnShutdown(stop)
	conns := httpapi.NewConns(api.Registry, connections(conf.Connections))
	conns.Bound(s)
	return s, conns
}

// connections is how many connections of clients a node keeps open: what was asked
// for, and no more than three quarters of the files that the system lets it open.
func connections(asked int) int {
	var files unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &files); err != nil {
		return asked
	}
	return max(1, int(min(uint64(asked), uint64(files.Cur)/4*3)))
}

// serveBeside opens the ports that profiles and metrics have of their own, if they are
// asked for, and returns the address of the first.
func serveBeside(conf cli.ServeConfig, log *debug.Log, registry *prometheus.Registry) (debugAddr string, stop func(), err error) {
	profiles := &http.Server{Handler: debug.Handler(log, httpapi.Metrics(registry)), ReadHeaderTimeout: time.Second, IdleTimeout: time.Minute} // one may take minutes
	debugAddr, stopDebug, err := listen(conf.Debug, "profiles", profiles)
	if err != nil {
		return "", nil, err
	}
	metrics := httpapi.Server(conf.Metrics, httpapi.Metrics(registry))
	httpapi.NewConns(prometheus.NewRegistry(), scrapers).Bound(metrics)
	_, stopMetrics, err := listen(conf.Metrics, "metrics", metrics)
	if err != nil {
		stopDebug()
		return "", nil, err
	}
	return debugAddr, func() { stopMetrics(); stopDebug() }, nil
}

// scrapers is how many connections the port for metrics keeps open.
const scrapers = 64

// listen serves something at an address, if there is one, and returns what was bound.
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

// inherit reads a stopped node's copy of the controller, and with accept makes it
// the controller.
func inherit(ctx context.Context, data string, accept bool) (*cli.ControllerCopy, error) {
	dir, err := store.Open(data, store.Options{Existing: true, OnFatal: func(error) {}})
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	var c cluster.ControllerCopy
	if accept {
		c, err = cluster.RecoverController(ctx, dir, transport.DialTCP, time.Now())
	} else {
		c, err = cluster.ReadController(ctx, dir, transport.DialTCP)
	}
	if err != nil {
		return nil, err
	}
	out := &cli.ControllerCopy{
		Cluster: c.Cluster, Node: string(c.Node), Index: c.Index, Term: c.Term,
		Members: c.Members, Partitions: c.Partitions, Hunts: c.Hunts, Begun: c.Begun && !accept, Aside: c.Aside, Done: accept,
	}
	for _, v := range c.Voters {
		state := "silent"
		switch {
		case v.Self:
			state = "this one"
		case v.Answers:
			state = "answers"
		}
		out.Voters = append(out.Voters, cli.ControllerVoter{Node: string(v.Node), Name: v.Name, Address: v.Address, State: state})
	}
	return out, nil
}

// exitFatal is the exit code of a node that its disk or its log failed.
const exitFatal = 70

// nodeConfig fills in what the flags leave open: addresses with the ports that were
// really bound.
func nodeConfig(conf cli.ServeConfig, dir *store.Dir, web, peers net.Listener) cluster.Config {
	advertise := reachable(conf.Advertise, peers.Addr(), outbound())
	host, _, _ := net.SplitHostPort(advertise)
	return cluster.Config{
		Dir: dir, Listener: peers, Advertise: advertise, HTTP: reachable("", web.Addr(), host),
		Name: conf.Name, Zone: conf.Zone, Version: conf.Version,
		Join: conf.Join, JoinToken: conf.JoinToken, ExpectCluster: conf.ExpectCluster,
		Partitions: conf.Partitions, NodeTimeout: conf.NodeTimeout, ReassignAfter: conf.ReassignAfter,
	}
}

// reachable is the address others are to use: the one asked for, else the bound
// one, with host where that is bound on every interface.
func reachable(asked string, bound net.Addr, host string) string {
	h, port, _ := net.SplitHostPort(bound.String())
	if asked != "" {
		var p string
		if h, p, _ = net.SplitHostPort(asked); p != "0" {
			port = p
		}
	}
	if ip := net.ParseIP(h); h == "" || ip != nil && ip.IsUnspecified() {
		h = host
	}
	return net.JoinHostPort(h, port)
}

// outbound is this host's first address that is not its own loopback.
func outbound() string {
	addrs, _ := net.InterfaceAddrs()
	for _, a := range addrs {
		if ip, ok := a.(*net.IPNet); ok && ip.IP.IsGlobalUnicast() && ip.IP.To4() != nil {
			return ip.IP.String()
		}
	}
	return "127.0.0.1"
}

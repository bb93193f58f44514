package cluster

import (
	"errors"
	"log/slog"
	"net"
	"time"

	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"cairn/cluster/blobs"
	"cairn/cluster/engine"
	"cairn/cluster/raftgroup"
	"cairn/cluster/transport"
	"cairn/store"
)

// Config configures a node. Dir, Listener, Advertise, HTTP, Attach and Fatal are required.
type Config struct {
	// Dir is the open data directory. The node does not close it.
	Dir *store.Dir
	// Listener accepts connections from other nodes. The node closes it.
	Listener net.Listener
	// Dial connects to other nodes. Nil means TCP.
	Dial transport.Dialer
	// Advertise is the host:port at which other nodes reach Listener, and HTTP the one at which
	// clients reach the API.
	Advertise, HTTP string
	// Name is the display name, unique in the cluster, and Zone the failure domain. Both default to
	// their values at the last start; at the first, Name defaults to the host name.
	Name, Zone string
	// Version identifies the build.
	Version string

	// Join lists node addresses of existing members, and JoinToken authorizes the join. Without
	// them, a node with an empty data directory bootstraps a new cluster.
	Join      []string
	JoinToken string
	// ExpectCluster, if set, makes Open fail unless the data directory belongs to this cluster.
	ExpectCluster string
	// Partitions, NodeTimeout and ReassignAfter apply when a cluster is bootstrapped; zero selects
	// the default. In an existing cluster, a nonzero value that differs only causes a warning.
	Partitions                 int
	NodeTimeout, ReassignAfter time.Duration

	// Attach is called once, early in Open, with the node's engine, and returns the
	// application's hooks. The engine must not be used before Attach returns.
	Attach func(engine.Engine) engine.Hooks

	// Objects, if set, stores uploaded files in place of the partitions' replicas. It must be the
	// same store on all nodes.
	Objects blobs.ObjectStore

	// Timing holds Raft's timeouts. Zero means raftgroup.DefaultTiming.
	Timing raftgroup.Timing
	// Trailing is the number of log entries kept after a snapshot, see raftgroup.Config.
	Trailing int
	// Now is the wall clock, for times that are stored, shown or compared between nodes. Nil means
	// time.Now, which is always used for durations.
	Now func() time.Time
	// Phase shifts periodic work, see clock.Next. It is for tests with several nodes in one process.
	Phase time.Duration
	// Logger must not block, see LogSink. Nil disables logging.
	Logger *slog.Logger
	// Fatal is called with an unrecoverable error and must end the process.
	Fatal func(error)
	// Waiting, if set, receives what Open is waiting for, in words that anyone may read.
	Waiting func(reason string)
	// Left, if set, is called once when this node is no longer a member.
	Left func()
	// Restart is called at most once, when the node must be closed and opened again because its
	// controller replica is superseded or stuck. The default calls Fatal.
	Restart func()
	// Events holds the callbacks for metrics.
	Events Events
	// Tracer records spans for sampled requests forwarded by peers. Nil disables tracing.
	Tracer trace.TracerProvider
}

// Default settings of a new cluster.
const (
	DefaultPartitions    = 16
	DefaultNodeTimeout   = 5 * time.Second
	DefaultReassignAfter = 30 * time.Second
)

// WithDefaults fills in the defaults, except for the cluster's settings.
func (c Config) WithDefaults() Config {
	if c.Timing == (raftgroup.Timing{}) {
		c.Timing = raftgroup.DefaultTiming
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Dial == nil {
		c.Dial = transport.DialTCP
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Waiting == nil {
		c.Waiting = func(string) {}
	}
	if c.Left == nil {
		c.Left = func() {}
	}
	if c.Restart == nil {
		c.Restart = func() { c.Fatal(errors.New("this node must be restarted")) }
	}
	if c.Tracer == nil {
		c.Tracer = noop.NewTracerProvider()
	}
	c.Events = c.Events.withDefaults()
	return c
}

// Validate reports missing or inconsistent fields.
func (c Config) Validate() error {
	switch {
	case c.Dir == nil || c.Listener == nil || c.Fatal == nil || c.Attach == nil:
		return errors.New("cluster: Dir, Listener, Fatal and Attach must be set")
	case c.Advertise == "" || c.HTTP == "":
		return errors.New("cluster: Advertise and HTTP must be set")
	}
	return c.Timing.Validate()
}

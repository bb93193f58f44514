package cluster

import (
	"errors"
	"log/slog"
	"net"
	"time"

	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"cairn/cluster/engine"
	"cairn/cluster/raftgroup"
	"cairn/cluster/transport"
	"cairn/store"
)

// Config is what a node is started with.
type Config struct {
	// Dir is the open data directory. The node does not close it.
	Dir *store.Dir
	// Listener accepts other nodes; the node closes it. Dial opens connections to
	// them; nil is TCP.
	Listener net.Listener
	Dial     transport.Dialer
	// Advertise is the host:port under which other nodes reach Listener, HTTP
	// that under which clients reach the API.
	Advertise, HTTP string
	// Name is shown to people; unique in the cluster. Zone is where the node stands.
	// Empty: what they were at the last start, and the host's name at the first.
	Name, Zone string
	// Version is that of the build.
	Version string

	// Join are members' node addresses; empty on an empty directory means that
	// the node founds a cluster. JoinToken admits it.
	Join      []string
	JoinToken string
	// ExpectCluster refuses an empty directory and any cluster but this one.
	ExpectCluster string
	// Partitions, NodeTimeout and ReassignAfter are settings of a cluster that
	// is founded. On an existing one, values that differ are warned about; zero
	// means no opinion.
	Partitions                 int
	NodeTimeout, ReassignAfter time.Duration

	// Attach is called once, early in Open, with the node's engine, and returns the
	// application's hooks. The engine must not be used before Attach returns.
	Attach func(engine.Engine) engine.Hooks

	// Timing of elections; zero means raftgroup.DefaultTiming.
	Timing raftgroup.Timing
	// Trailing is raftgroup.Config's; few entries, for tests, make many snapshots.
	Trailing int
	// Now is the wall clock, for times that are stored, shown or compared between
	// nodes; nil is time.Now. What is measured here goes by time.Now.
	Now func() time.Time
	// Phase shifts when this node does what is periodic, see clock.Next. Tests with several
	// nodes in a process give each its own.
	Phase time.Duration
	// Logger must not block.
	Logger *slog.Logger
	// Fatal ends the process: what it is given cannot be survived.
	Fatal func(error)
	// Left is told once that this node is no member any more: nothing is left to
	// do here. Default: nothing happens.
	Left func()
	// Again is told once that this node must be closed and opened again, because
	// its copy of the controller does not count any more. Default: Fatal.
	Again func()
	// Events are told what happens; see Events.
	Events Events
	// Tracer takes the parts that this node has in requests of other nodes which are
	// followed. Default: nobody does.
	Tracer trace.TracerProvider
}

// Defaults.
const (
	DefaultPartitions    = 16
	DefaultNodeTimeout   = 5 * time.Second
	DefaultReassignAfter = 30 * time.Second
)

// WithDefaults returns c with the zero values filled in that have defaults and
// are no settings of the cluster.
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
	if c.Left == nil {
		c.Left = func() {}
	}
	if c.Again == nil {
		c.Again = func() { c.Fatal(errors.New("this node must be started again")) }
	}
	if c.Tracer == nil {
		c.Tracer = noop.NewTracerProvider()
	}
	c.Events = c.Events.withDefaults()
	return c
}

// Validate reports what is missing or contradicts itself.
func (c Config) Validate() error {
	switch {
	case c.Dir == nil || c.Listener == nil || c.Fatal == nil || c.Attach == nil:
		return errors.New("cluster: Dir, Listener, Fatal and Attach must be set")
	case c.Advertise == "" || c.HTTP == "":
		return errors.New("cluster: Advertise and HTTP must be set")
	}
	return c.Timing.Validate()
}

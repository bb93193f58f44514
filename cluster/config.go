package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"time"

	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"cairn/cluster/auth"
	"cairn/cluster/backup"
	"cairn/cluster/condition"
	"cairn/cluster/engine"
	"cairn/cluster/internal/blobs"
	"cairn/cluster/internal/bootstrap"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/membership"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/transport"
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
	// Resolve expands a name in Join to all its addresses. Nil means DNS, or no expansion if Dial is set.
	Resolve bootstrap.Resolver
	// Secret, if set, is shared by the nodes, and admits those without a JoinToken. It is never stored or sent.
	Secret string
	// BootstrapExpect, if set, lets that many nodes with empty directories, found through Join,
	// bootstrap one cluster. It requires Secret.
	BootstrapExpect int
	// InitialAdminToken, if set, is the admin token of a cluster that this node bootstraps.
	InitialAdminToken string
	// ExpectCluster, if set, makes Open fail unless the data directory belongs to this cluster.
	ExpectCluster string
	// Partitions is the minimum number of partitions, and MaxPartitions the number at which automatic
	// splits stop. Zero means no bound. The highest minimum and the lowest maximum of all nodes apply.
	Partitions, MaxPartitions int
	// Replicas is the number of replicas per partition, 3 or 5. The highest value of all nodes applies.
	// If it is zero on all, the cluster keeps its number.
	Replicas int
	// NodeTimeout and ReassignAfter are stored when a cluster is bootstrapped; zero selects the default. Later, another
	// NodeTimeout only causes a warning, and a nonzero ReassignAfter applies while this node leads the controller.
	NodeTimeout, ReassignAfter time.Duration
	// UnloadAfter is the time without requests after which a small hunt leaves memory, in the partitions that this
	// node leads. Zero means never.
	UnloadAfter time.Duration

	// Attach is called once, early in Open, with the node's engine, and returns the
	// application's hooks. The engine must not be used before Attach returns.
	Attach func(engine.Engine) engine.Hooks

	// Objects, if set, stores uploaded files in place of the partitions' replicas. It must be the
	// same store on all nodes.
	Objects ObjectStore
	// Backups is the schedule of backups. The zero value disables it.
	Backups backup.Schedule
	// Stores are checked periodically, for the status and the metrics.
	Stores []ExternalStore
	// Warnings, if set, returns the problems of the process around the node, such as its ports. It must not block.
	Warnings func() []condition.Warning

	// Timing holds Raft's timeouts. Zero means raftgroup.DefaultTiming.
	Timing raftgroup.Timing
	// Trailing is the number of log entries kept after a snapshot, see raftgroup.Config.
	Trailing int
	// PurgeDelay paces the removal of erased data from the disk. Zero means raftgroup.DefaultPurgeDelay.
	PurgeDelay time.Duration
	// Now is the wall clock, for times that are stored, shown or compared between nodes. Nil means
	// time.Now, which is always used for durations.
	Now func() time.Time
	// CPU returns the cores that the node has used since the last call, and the number that it may use. The default
	// measures the process, which is wrong if a test runs several nodes in it.
	CPU func() (used float64, cores int)
	// CPUQuota is the cores that a cgroup allows the node, or 0 for no limit. It may be a fraction, unlike GOMAXPROCS.
	CPUQuota float64
	// Phase shifts periodic work, see clock.Next. It is for tests with several nodes in one process.
	Phase time.Duration
	// Logger must not block, see LogSink. Nil disables logging.
	Logger *slog.Logger
	// Fatal is called with an unrecoverable error and must end the process.
	Fatal func(error)
	// Waiting, if set, receives what Open is waiting for. The text is safe to show to anonymous clients.
	Waiting func(reason string)
	// Left, if set, is called once when this node is no longer a member.
	Left func()
	// Restart is called at most once, when the node must be closed and opened again because its
	// controller replica is superseded or stuck. The default calls Fatal.
	Restart func()
	// LostFiles is called at most once, when a file of Dir has been deleted or replaced, and must stop the node. The
	// default is Fatal.
	LostFiles func(error)
	// Events holds the callbacks for metrics.
	Events Events
	// Tracer records spans for sampled requests forwarded by peers. Nil disables tracing.
	Tracer trace.TracerProvider
}

// Default settings of a new cluster.
const (
	DefaultNodeTimeout   = 5 * time.Second
	DefaultReassignAfter = 30 * time.Second
)

// DefaultHeartbeatInterval is the time between two heartbeats of a node, under DefaultNodeTimeout.
const DefaultHeartbeatInterval = heartbeat.DefaultInterval

// WithDefaults fills in the defaults, except for the cluster's settings.
func (c Config) WithDefaults() Config {
	if c.Timing == (raftgroup.Timing{}) {
		c.Timing = raftgroup.DefaultTiming
	}
	if c.PurgeDelay == 0 {
		c.PurgeDelay = raftgroup.DefaultPurgeDelay
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.CPU == nil {
		var meter clock.CPUMeter
		c.CPU = func() (float64, int) { return meter.Read(), runtime.GOMAXPROCS(0) }
	}

	// A custom dialer may have addresses that DNS does not know. This check must precede the default of Dial.
	if c.Resolve == nil {
		c.Resolve = bootstrap.ResolveDNS
		if c.Dial != nil {
			c.Resolve = func(_ context.Context, addr string) ([]string, error) { return []string{addr}, nil }
		}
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
	if c.LostFiles == nil {
		c.LostFiles = c.Fatal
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
	if err := c.ValidateBootstrap(); err != nil {
		return err
	}
	return c.Timing.Validate()
}

// MinSecret is the minimum length of Config.Secret, in bytes. A host that impersonates a peer
// receives a proof against which it can test guesses.
const MinSecret = 32

// ValidateBootstrap checks the fields with which identical nodes form a cluster. Its errors name
// flags, and quote no secret.
func (c Config) ValidateBootstrap() error {
	switch expect := c.BootstrapExpect; {
	case c.Secret != "" && len(c.Secret) < MinSecret:
		return fmt.Errorf(
			"the shared secret must have at least %d random characters; generate one with: openssl rand -hex 32",
			MinSecret,
		)
	case expect != 0 && (expect < bootstrap.MinExpect || expect > bootstrap.MaxExpect):
		return fmt.Errorf(
			"--bootstrap-expect must be %d to %d, and is usually 3; a single node needs neither it nor --join",
			bootstrap.MinExpect, bootstrap.MaxExpect,
		)
	case expect != 0 && len(c.Join) == 0:
		return errors.New("--bootstrap-expect needs --join with the addresses of the nodes, or a DNS name for them")
	case expect != 0 && c.Secret == "":
		return errors.New("--bootstrap-expect needs a secret that the nodes share: set --secret-file or CAIRN_SECRET")
	case c.InitialAdminToken != "":
		return auth.CheckAdminToken(c.InitialAdminToken)
	}
	return nil
}

// ObjectStore is the interface of Config.Objects.
type ObjectStore = blobs.ObjectStore

// InitialTokens are the secrets that Open delivers when it creates a cluster.
type InitialTokens = membership.InitialTokens

// SnapshotsOf is the store.Options.SnapshotsOf of a node's data directory.
func SnapshotsOf(group uint32) string { return replica.SnapshotsOf(group) }

// IsPermanent reports whether a node that failed with err must not be restarted.
func IsPermanent(err error) bool { return membership.IsPermanent(err) }

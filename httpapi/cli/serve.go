package cli

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"cairn/httpapi/cli/local"
	"cairn/httpapi/debug"
	"cairn/httpapi/server"
)

// Defaults of the settings that a cluster is founded with.
const (
	DefaultPartitions    = 16
	DefaultNodeTimeout   = 5 * time.Second
	DefaultReassignAfter = 30 * time.Second
)

// Limits of what a cluster may be founded with.
const (
	maxPartitions  = 1024
	minNodeTimeout = 500 * time.Millisecond
	// minReassignAfter is little for a restart, and enough for tests.
	minReassignAfter = time.Second
	maxNodeName      = 64 // bytes
)

// DefaultTracesShare is how many of the requests are followed if any are.
const DefaultTracesShare = 0.01

// Defaults of how many requests a second a node takes from one client. They are
// far beyond what people do, a team on many phones included.
const (
	DefaultTeamRate    = 50
	DefaultStaffRate   = 1000
	DefaultAddressRate = 200
	// DefaultRegisterRate is how many teams a minute may register themselves from one address,
	// which may be that of a whole venue.
	DefaultRegisterRate = 600
	maxRate             = 1_000_000
	// DefaultConnections is how many connections of clients may be open.
	DefaultConnections = 16_384
)

// ServeConfig holds the flags of "serve" and "join". It implements [server.Observer].
type ServeConfig struct {
	server.Config

	// AdminTokenFile and JoinTokenFile are created, with mode 0600, for the tokens of a new
	// cluster. If both are empty, the tokens are printed on Stderr.
	AdminTokenFile, JoinTokenFile string
	// ReadyFile, if set, receives the bound addresses once the node is serving.
	ReadyFile string
}

// Validate checks what can be checked without touching the machine.
func (c ServeConfig) Validate() error {
	if c.Data == "" {
		return errors.New("--data DIR is missing: a node keeps everything it must not forget there")
	}
	for _, a := range []struct{ flag, addr string }{{"--http", c.HTTP}, {"--cluster", c.Cluster}, {"--advertise", c.Advertise}, {"--debug", c.Debug}, {"--metrics", c.Metrics}} {
		if a.addr == "" {
			continue
		}
		if _, _, err := net.SplitHostPort(a.addr); err != nil {
			return fmt.Errorf("%s %q is not HOST:PORT", a.flag, a.addr)
		}
	}
	if c.Debug != "" && !debug.Loopback(c.Debug) {
		return fmt.Errorf("--debug %q must be a loopback address, such as 127.0.0.1:6060: whoever reaches it can read this process's memory and slow it down", c.Debug)
	}
	for _, addr := range c.Join {
		if host, port, err := net.SplitHostPort(addr); err != nil || host == "" || port == "" {
			return fmt.Errorf("%q is not the HOST:PORT of a member's --cluster address", addr)
		}
	}
	for _, r := range []struct {
		flag string
		rate int
	}{
		{"--team-rate", c.TeamRate},
		{"--staff-rate", c.StaffRate},
		{"--address-rate", c.AddressRate},
		{"--register-rate", c.RegisterRate},
	} {
		if r.rate < 0 || r.rate > maxRate {
			return fmt.Errorf("%s must be 0 (no limit) to %d", r.flag, maxRate)
		}
	}
	if err := c.Traces.Validate(); err != nil {
		return fmt.Errorf("--traces: %w", err)
	}
	switch {
	case len(c.Name) > maxNodeName || strings.ContainsFunc(c.Name, notGraphic):
		return fmt.Errorf("--name must be at most %d bytes without blanks or control characters", maxNodeName)
	case c.Partitions < 0 || c.Partitions > maxPartitions:
		return fmt.Errorf("--partitions must be 1 to %d; 2 to 4 for each machine you expect is a good number", maxPartitions)
	case c.Connections < 1:
		return errors.New("--connections must be at least 1")
	case c.ShutdownDelay < 0:
		return errors.New("--shutdown-delay must not be negative")
	case c.NodeTimeout != 0 && c.NodeTimeout < minNodeTimeout:
		return fmt.Errorf("--node-timeout must be at least %v, or every pause declares a node down", minNodeTimeout)
	case c.ReassignAfter < 0:
		return errors.New("--reassign-after must not be negative")
	}
	return nil
}

// Ready tells whoever started the node that it serves, and where: it writes
// ReadyFile whole, or not at all. httpAddr and clusterAddr are the addresses
// that were really bound, so a port of 0 can be learned; debugAddr may be empty.
func (c ServeConfig) Ready(httpAddr, clusterAddr, debugAddr string) error {
	if c.ReadyFile == "" {
		return nil
	}
	r := local.Ready{HTTP: "http://" + httpAddr, Cluster: clusterAddr}
	if debugAddr != "" {
		r.Debug = "http://" + debugAddr
	}
	return local.WriteReady(c.ReadyFile, r)
}

func (a *app) serveCommand() *cobra.Command {
	var cfg ServeConfig
	cmd := &cobra.Command{
		Annotations: map[string]string{ownSettings: ""},
		Use:         "serve --data DIR",
		Short:       "Run a node; on an empty directory, found a cluster",
		GroupID:     groupNode,
		Long: `Run a node until it is stopped. On an empty directory it founds a cluster of one
node and tells, once, on stderr, the admin token and a join token (many uses,
24 hours); with --admin-token-file or --join-token-file it prints neither. On a
directory that belongs to a cluster it takes its place there.

The first SIGTERM or Ctrl-C hands leaderships over and stops; a second one
kills, which loses nothing either.`,
		Example: `  cairn serve --data ./n1
  cairn serve --data /var/lib/cairn --advertise cairn-1.example.com:7400 --partitions 32
  CAIRN_JOIN_TOKEN=cairn_j_... cairn serve --data ./n2 --join cairn-1.example.com:7400`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.serve(cmd, cfg) },
	}
	nodeFlags(cmd.Flags(), &cfg)
	cmd.Flags().StringSliceVar(&cfg.Join, "join", nil, "cluster `ADDR[,ADDR...]` of members to join through")
	return cmd
}

func (a *app) joinCommand() *cobra.Command {
	var cfg ServeConfig
	cmd := &cobra.Command{
		Annotations: map[string]string{ownSettings: ""},
		Use:         "join ADDR[,ADDR…] --token T --data DIR",
		Short:       "Join a cluster and run a node of it",
		GroupID:     groupNode,
		Long: `Join the cluster that a member at ADDR (its --cluster address) belongs to, and
run. Joining is retried with backoff. On a directory that already belongs to
that cluster the node just runs; one of another cluster is refused.`,
		Example: `  CAIRN_JOIN_TOKEN=cairn_j_... cairn join cairn-1.example.com:7400 --data ./n2
  CAIRN_JOIN_TOKEN=cairn_j_... cairn join 10.0.0.1:7400,10.0.0.2:7400 --data /var/lib/cairn`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			cfg.Join = strings.Split(args[0], ",")
			return a.serve(cmd, cfg)
		},
	}
	nodeFlags(cmd.Flags(), &cfg)
	return cmd
}

// nodeFlags declares the flags that serve and join share.
func nodeFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	f.StringVar(&cfg.Data, "data", "", "the node's `DIR`; made if it does not exist")
	f.StringVar(&cfg.HTTP, "http", ":8080", "listen `HOST:PORT` for clients")
	f.StringVar(&cfg.Cluster, "cluster", ":7400", "listen `HOST:PORT` for other nodes")
	f.StringVar(&cfg.Advertise, "advertise", "", "`HOST:PORT` at which other nodes reach --cluster")
	f.StringVar(&cfg.Metrics, "metrics", "", "serve /metrics at `HOST:PORT`, and no more where clients are served")
	f.StringVar(&cfg.Traces.Collector, "traces", "", "follow some requests, and tell the OpenTelemetry collector at `URL`, such as http://localhost:4318")
	f.Float64Var(&cfg.Traces.Share, "traces-share", DefaultTracesShare, "the `SHARE` of the requests that is followed, 0 to 1, besides those whose sender asks for it")
	f.StringVar(&cfg.Traces.Headers, "traces-headers", "", "`NAME=VALUE[,...]` for the collector to see (CAIRN_TRACES_HEADERS)")
	f.StringVar(&cfg.Debug, "debug", "", "listen `HOST:PORT` for profiles (pprof); loopback only (default: none)")
	f.StringVar(&cfg.Name, "name", "", "the node's `NAME` (default: as before, at first the host's)")
	f.StringVar(&cfg.Zone, "zone", "", "the `ZONE` the node stands in; replicas spread over zones (default: as before)")
	f.StringVar(&cfg.JoinToken, "token", "", "join `TOKEN` (better CAIRN_JOIN_TOKEN, which \"ps\" does not show; in a --config file: join-token)")
	f.SetAnnotation("token", settingName, []string{"join-token"})
	f.StringVar(&cfg.ExpectCluster, "expect-cluster", "", "refuse a directory that is empty or not of the cluster with this `ID`")
	f.IntVar(&cfg.Partitions, "partitions", DefaultPartitions, "`N` partitions, fixed at the founding")
	f.DurationVar(&cfg.NodeTimeout, "node-timeout", DefaultNodeTimeout, "silence after which a node is down; set at the founding")
	f.DurationVar(&cfg.ReassignAfter, "reassign-after", DefaultReassignAfter, "downtime after which a node's replicas move; set at the founding")
	f.IntVar(&cfg.TeamRate, "team-rate", DefaultTeamRate, "`N` requests a second from a team's token, at most; 0: any number")
	f.IntVar(&cfg.StaffRate, "staff-rate", DefaultStaffRate, "`N` requests a second from an organizer's or admin's token, at most; 0: any number")
	f.IntVar(&cfg.AddressRate, "address-rate", DefaultAddressRate, "`N` requests a second without a token from an address, at most; 0: any number")
	f.IntVar(&cfg.RegisterRate, "register-rate", DefaultRegisterRate, "`N` teams a minute may register themselves from an address, at most; 0: any number")
	f.IntVar(&cfg.Connections, "connections", DefaultConnections, "`N` connections of clients at most; less if the system permits fewer files")
	f.DurationVar(&cfg.ShutdownDelay, "shutdown-delay", 0, "keep serving for this long after SIGTERM, with /readyz failing")
	f.Var((*prefixes)(&cfg.Proxies), "proxy", "networks `CIDR[,CIDR...]` of proxies whose X-Forwarded-For is believed")
	f.StringVar(&cfg.AdminTokenFile, "admin-token-file", "", "write the founding's admin token to this new `FILE`, and no token to stderr")
	f.StringVar(&cfg.JoinTokenFile, "join-token-file", "", "write the founding's join token to this new `FILE`, and no token to stderr")
	f.StringVar(&cfg.ReadyFile, "ready-file", "", "write the bound addresses to this `FILE` (JSON) once the node serves")
}

// prefixes is a flag: networks, or addresses, with commas.
type prefixes []netip.Prefix

func (p *prefixes) Type() string { return "CIDRs" }

func (p *prefixes) String() string {
	out := make([]string, len(*p))
	for i, n := range *p {
		out[i] = n.String()
	}
	return strings.Join(out, ",")
}

// Set adds to what is there.
func (p *prefixes) Set(list string) error {
	for _, s := range strings.Split(list, ",") {
		n, err := netip.ParsePrefix(s)
		if addr, e := netip.ParseAddr(s); e == nil {
			n, err = addr.Prefix(addr.BitLen())
		}
		if err != nil {
			return fmt.Errorf("%q is no network, such as 10.0.0.0/8, and no address", s)
		}
		*p = append(*p, n.Masked())
	}
	return nil
}

// serve checks the flags and runs the node. A founding setting that nobody
// asked for is zero, so that a restart with default flags warns of nothing.
func (a *app) serve(cmd *cobra.Command, cfg ServeConfig) error {
	cfg.JoinToken = strings.TrimSpace(cfg.JoinToken) // a token from a file ends with a newline
	if err := cfg.Validate(); err != nil {
		return &usageError{err}
	}
	if files, _ := os.ReadDir(cfg.Data); len(files) == 0 && len(cfg.Join) == 0 && cfg.JoinToken != "" {
		return usagef("a join token is set and the data directory is empty: name a member with --join, or unset --token and CAIRN_JOIN_TOKEN to start a new cluster")
	}
	f := cmd.Flags()
	if !f.Changed("partitions") {
		cfg.Partitions = 0
	} else if cfg.Partitions == 0 {
		return usagef("--partitions must be 1 to %d", maxPartitions)
	}
	if !f.Changed("node-timeout") {
		cfg.NodeTimeout = 0
	} else if cfg.NodeTimeout == 0 {
		return usagef("--node-timeout must be at least %v, or every pause declares a node down", minNodeTimeout)
	}
	if !f.Changed("reassign-after") {
		cfg.ReassignAfter = 0
	} else if cfg.ReassignAfter < minReassignAfter {
		return usagef("--reassign-after must be at least %v, or every restart copies what the node has", minReassignAfter)
	}
	cfg.Version, cfg.Stderr = a.Version, a.Stderr
	return a.Serve(cmd.Context(), cfg)
}

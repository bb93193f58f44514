package cli

import (
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/server"
)

// flagGroups declares the flags that serve and join share, by subject and in the order of the help.
var flagGroups = []struct {
	title   string
	declare func(*pflag.FlagSet, *ServeConfig)
}{
	{"Data and uploaded files", dataFlags},
	{"Clients, proxies and other services", clientFlags},
	{"HTTPS", tlsFlags},
	{"Backups", backupFlags},
	{"Single sign-on", oidcFlags},
	{membershipGroup, membershipFlags},
	{"Partitions and replicas", replicationFlags},
	{"Limits for clients", limitFlags},
	{"Logs, metrics and traces", monitoringFlags},
	{"Starting and stopping", lifecycleFlags},
}

const (
	membershipGroup = "Forming a cluster"
	// groupAnnotation annotates a flag with the title of its group.
	groupAnnotation = "group"
)

// nodeFlags declares the flags of all groups in f.
func nodeFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	for _, group := range flagGroups {
		var declared pflag.FlagSet
		group.declare(&declared, cfg)
		declared.VisitAll(func(flag *pflag.Flag) {
			f.AddFlag(flag)
			f.SetAnnotation(flag.Name, groupAnnotation, []string{group.title})
		})
	}
}

// helpWidth is the number of columns at which the description of a flag wraps.
const helpWidth = 110

// groupedUsage returns the usage function of a command with nodeFlags. It lists each flag once: first the flags named
// in common, then the groups, and last the flags that all commands have.
func groupedUsage(common ...string) func(*cobra.Command) error {
	return func(cmd *cobra.Command) error {
		var usage strings.Builder
		fmt.Fprintf(&usage, "Usage:\n  %s\n\nExamples:\n%s\n", cmd.UseLine(), cmd.Example)
		printGroup := func(title string, flags *pflag.FlagSet) {
			fmt.Fprintf(&usage, "\n%s:\n%s", title, flags.FlagUsagesWrapped(helpWidth))
		}

		var first pflag.FlagSet // unlike a set from NewFlagSet, it keeps its flags in the given order
		for _, name := range common {
			first.AddFlag(cmd.Flag(name))
		}
		printGroup("Most used flags", &first)

		remainingOf := func(title string) *pflag.FlagSet {
			var flags pflag.FlagSet
			cmd.Flags().VisitAll(func(f *pflag.Flag) {
				if groupOf(f) == title && first.Lookup(f.Name) == nil {
					flags.AddFlag(f)
				}
			})
			return &flags
		}
		for _, group := range flagGroups {
			printGroup(group.title, remainingOf(group.title))
		}
		printGroup("Global flags", remainingOf(""))

		_, err := fmt.Fprint(cmd.OutOrStderr(), usage.String())
		return err
	}
}

// groupOf returns the title of a flag's group, or "" if it has no group.
func groupOf(f *pflag.Flag) string { return strings.Join(f.Annotations[groupAnnotation], "") }

func dataFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	f.StringVar(&cfg.Data, "data", "", "data `DIR`; created if it does not exist")
	command.KeyFileFlag(f, &cfg.KeyFile)
	f.DurationVar(&cfg.UnloadAfter, "unload-after", time.Hour,
		"time without requests after which a hunt leaves memory until the next one; 0 keeps all hunts in memory")

	f.StringVar(&cfg.Media.URL,
		"media", "", "keep uploaded files in `s3://BUCKET[/PREFIX]` instead of on the replicas; the same on all nodes")
	f.StringVar(&cfg.Media.Endpoint,
		"media-endpoint", "", "`URL` of the S3 server (default: AWS_ENDPOINT_URL, or Amazon S3)")
	f.StringVar(&cfg.Media.Region,
		"media-region", "", "`REGION` of the bucket (default: AWS_REGION, or ask the server)")
	f.IntVar(&cfg.PhotoQuota, "photo-quota", DefaultPhotoQuota, "`GIB` of photos that all teams of one hunt may upload")
}

func clientFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	f.StringVar(&cfg.HTTP, "http", ":8080", "listen `HOST:PORT` for clients")
	f.StringVar(&cfg.Admin, "admin", "",
		"serve /metrics and the administration of the cluster at `HOST:PORT` instead of on the client port")
	f.StringVar(&cfg.Site.PublicURL,
		"public-url", "", "`URL` at which players reach the cluster; its path is the prefix behind a proxy")
	f.Var((*prefixes)(&cfg.Proxies), "proxy", "trust X-Forwarded-For and -Proto from proxies in `CIDR[,CIDR...]`")
	f.StringSliceVar(&cfg.Site.CORS, "cors", nil,
		"let pages of `ORIGIN[,ORIGIN...]` call the API; * admits any origin, without cookies")

	f.Var(&cfg.Geocoder, "geocoder", "let the editor search addresses at this `URL`, with {query}; it returns GeoJSON")
	f.Var((*prefixes)(&cfg.WebhookNetworks),
		"webhook-allow", "let webhooks reach the private networks `CIDR[,CIDR...]`; set it on every node")
}

func membershipFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	f.StringVar(&cfg.Name, "name", "", "node `NAME` (default: the previous name, or the host name)")
	f.StringVar(&cfg.Zone,
		"zone", "", "the node's `ZONE`; replicas are spread across zones (default: the previous zone)")
	f.StringVar(&cfg.Cluster, "cluster", ":7400", "listen `HOST:PORT` for other nodes")
	f.StringVar(&cfg.Advertise, "advertise", "", "`HOST:PORT` at which other nodes reach --cluster")

	f.StringVar(&cfg.JoinToken,
		"token", "", "join `TOKEN` (prefer the variable, which \"ps\" does not show, or join-token in --config)")
	f.SetAnnotation("token", command.SettingName, []string{"join-token"})
	f.StringVar(&cfg.ExpectCluster,
		"expect-cluster", "", "fail unless the data directory belongs to the cluster with this `ID`")
	secretFlags(f, cfg)
	f.StringVar(&cfg.AdminTokenFile,
		"admin-token-file", "", "at bootstrap, write the admin token to this new `FILE` and print no tokens")
	f.StringVar(&cfg.JoinTokenFile,
		"join-token-file", "", "at bootstrap, write the join token to this new `FILE` and print no tokens")
}

func replicationFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	f.IntVar(&cfg.Partitions, "partitions", 1,
		"at least `N` partitions; they also split as the cluster grows, and never merge")
	f.IntVar(&cfg.MaxPartitions, "max-partitions", maxPartitions,
		"stop splitting automatically at `N` partitions; the lowest value of any node applies")
	f.IntVar(&cfg.Replicas, "replicas", 0,
		"`N` replicas per partition, 3 or 5; the highest value of any node applies (default: unchanged, at first 3)")
	f.BoolVar(&cfg.SpreadHunts, "spread-hunts", false, "for tests: spread new hunts from their first team")
	f.Lookup("spread-hunts").Hidden = true

	f.DurationVar(&cfg.NodeTimeout, "node-timeout", DefaultNodeTimeout,
		"time without heartbeats after which a node is down; fixed at bootstrap")
	f.DurationVar(&cfg.ReassignAfter, "reassign-after", DefaultReassignAfter,
		"downtime after which a node's replicas are moved; give all nodes the same value")
}

func limitFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	rateFlags(f, cfg)
	f.IntVar(&cfg.Connections, "connections", DefaultConnections,
		"at most `N` client connections; also limited by memory and the open file limit")
}

func monitoringFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	logLevelFlag(f, cfg)
	f.StringVar(&cfg.LogFormat, "log-format", server.LogText, "`FORMAT` of the log on stderr: text or json")
	f.StringVar(&cfg.Metrics, "metrics", "", "serve /metrics alone at `HOST:PORT`, and on no other port")
	f.StringVar(&cfg.Debug, "debug", "", "listen `HOST:PORT` for profiles (pprof); loopback only (default: none)")

	f.StringVar(&cfg.Traces.Collector,
		"traces", "", "export traces to the OpenTelemetry collector at `URL`, such as http://localhost:4318")
	f.Float64Var(&cfg.Traces.Share, "traces-share", DefaultTracesShare,
		"`FRACTION` of requests to sample, 0 to 1, in addition to those sampled by the client")
	f.StringVar(&cfg.Traces.Headers, "traces-headers", "", "headers `NAME=VALUE[,...]` to send to the collector")
}

func lifecycleFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	f.StringVar(&cfg.ReadyFile,
		"ready-file", "", "write the bound addresses to this `FILE` (JSON) once the node is serving")
	f.DurationVar(&cfg.ShutdownDelay, "shutdown-delay", 0,
		"keep serving for this long after SIGTERM, with /readyz failing")
}

// defaultBackupKeep makes scheduled backups cover a day.
const defaultBackupKeep = 24

// backupFlags declares the flags of serve for scheduled backups.
func backupFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	b := &cfg.Backups
	f.StringVar(&b.To, "backup-to", "",
		"take scheduled backups to `DIR` on the controller's leader, or to s3://BUCKET[/PREFIX]; set it on every node; "+
			`"none" takes no backups (default: a single server keeps them in DATA.local-backups)`)
	f.DurationVar(&b.Every, "backup-every", 0,
		"time between scheduled backups while something changes (default: a minute, later thinned out to an hour)")
	f.IntVar(&b.Keep, "backup-keep", defaultBackupKeep,
		"keep the scheduled backups of `N` hours, or of N times --backup-every if that is set")
	f.StringSliceVar(&b.Recipients, "backup-recipient", nil,
		"encrypt scheduled backups to the age public `KEY[,KEY...]`, or \"none\"; required with --key-file")
	command.BackupServerFlags(f, &b.Endpoint, &b.Region)
}

// prefixes is a flag value: a comma-separated list of networks or addresses.
type prefixes []netip.Prefix

func (p *prefixes) Type() string { return "CIDRs" }

func (p *prefixes) String() string {
	out := make([]string, len(*p))
	for i, n := range *p {
		out[i] = n.String()
	}
	return strings.Join(out, ",")
}

// Set appends to the list.
func (p *prefixes) Set(list string) error {
	for _, s := range strings.Split(list, ",") {
		n, err := netip.ParsePrefix(s)
		if addr, e := netip.ParseAddr(s); e == nil {
			n, err = addr.Prefix(addr.BitLen())
		}
		if err != nil {
			return fmt.Errorf("%q is neither an address nor a network such as 10.0.0.0/8", s)
		}
		*p = append(*p, n.Masked())
	}
	return nil
}

// Package demo implements "cairn demo". It starts a cluster of child processes (package local), and opens a sample
// hunt for a visitor and simulated teams (package play). The story then puts the cluster under the benchmarks' load
// (package load) and faults. An audit finally compares every acknowledged guess with what the cluster has stored.
package demo

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/web"
)

const (
	maxSampleTeams = 1000
	// storyNodes is the smallest cluster for the story, in which one node crashes and another leaves.
	storyNodes = 5
	// partitionsPerNode gives a node that leads several busy partitions something to hand over. With one partition
	// for each node, the surge would need a split, for which a node must use a quarter of the machine's cores.
	partitionsPerNode = 3
	// reassignAfter shortens a wait in which nothing would happen.
	reassignAfter = 10 * time.Second
	// calmFor is how long --calm plays without a terminal, unless --for is given.
	calmFor = time.Minute
	// startTimeout bounds the wait for replicas to spread over the new nodes.
	startTimeout = 3 * time.Minute
)

type flags struct {
	nodes, teams      int
	duration          time.Duration // 0 means no limit
	seed              uint64
	calm              bool
	listen, publicURL string
}

// Command returns the command "demo".
func Command(a *command.App) *cobra.Command {
	var f flags
	cmd := &cobra.Command{
		Use:     "demo",
		Short:   "Watch a local cluster survive a surge, a slow node and a crash, and play a sample hunt on it",
		GroupID: command.GroupNode,
		Long: `Start a cluster of child processes in a temporary directory, with about 100 MB for each, and
open a sample hunt. The command prints links to play it, to the console and to the Cluster page.

It then takes the cluster through these steps, and says what it has measured in each:

  steady       teams guess in hunts on every partition
  surge        the traffic grows twentyfold, mostly on the hunts of one node
  slow         one node runs for only a tenth of the time
  crash        the busiest leader is killed, and never returns
  reassign     the controller gives its replicas to other nodes
  join, leave  one node joins the cluster, and another leaves it

A table follows, and an audit of every acknowledged guess. The exit code is not 0 if a guess
was lost or counted twice. With -o json, the result is one line, and the command then ends.
Otherwise, in a terminal, the hunt stays open until Ctrl-C. Without a terminal, --calm plays
for a minute. All processes and files are removed at the end.

The nodes listen on loopback. A proxy at --listen gives browsers one address; by default,
phones on the same private network can reach it.`,
		Example: `  cairn demo
  cairn demo --calm --nodes 3 --teams 100 --for 15m`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.validate(); err != nil {
				return err
			}

			// In "cairn demo | head", SIGPIPE would kill this process before it has removed the cluster. The signal
			// cannot end ctx itself, because a write to the socket of a crashed node raises it too.
			signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
			ctx, interrupt := context.WithCancel(cmd.Context())
			defer interrupt()

			d := &demo{App: a, flags: f, began: time.Now(), ledger: load.NewLedger(), interrupt: interrupt}
			defer d.close()
			if err := d.start(ctx); err != nil {
				if ctx.Err() == nil {
					return err
				}
				fmt.Fprintln(a.Stderr, "Interrupted before the demo started.")
				return nil
			}
			return d.run(ctx)
		},
	}

	set := cmd.Flags()
	set.IntVar(&f.nodes, "nodes", storyNodes, "`N` nodes")
	set.DurationVar(&f.duration, "for", 0, "end the demo this long after its hunt opens (default: no limit)")
	set.BoolVar(&f.calm, "calm", false, "only play the sample hunt, without the steps")
	set.IntVar(&f.teams, "teams", 40, "`N` simulated teams in the sample hunt")
	set.Uint64Var(&f.seed, "seed", 1, "random `SEED` for their behavior")
	set.StringVar(&f.listen, "listen", ":0", "listen `HOST:PORT` for browsers; 127.0.0.1:0 admits only this machine")
	set.StringVar(&f.publicURL, "public-url", "", "`URL` at which phones reach --listen, such as an HTTPS tunnel")
	return cmd
}

func (f flags) validate() error {
	switch {
	case f.nodes < 1 || f.nodes >= local.MaxNodes: // one more node joins
		return command.Usagef("--nodes must be 1 to %d", local.MaxNodes-1)
	case f.nodes < storyNodes && !f.calm:
		return command.Usagef("the steps need at least %d nodes; with fewer, add --calm", storyNodes)
	case f.teams < 1 || f.teams > maxSampleTeams:
		return command.Usagef("--teams must be 1 to %d", maxSampleTeams)
	case f.duration < 0:
		return command.Usagef("--for must not be negative")
	}
	return nil
}

// demo is one run of the command.
type demo struct {
	*command.App
	flags
	began     time.Time
	ledger    *load.Ledger
	interrupt func() // has the effect of Ctrl-C

	site       *demoSite
	cluster    *local.Cluster
	admin      *client.Client
	sample     *sample
	background []backgroundHunt // the story's hunts; none with --calm
	cleanups   []func()
}

// start starts the cluster, creates the hunts, and prints the links.
func (d *demo) start(ctx context.Context) error {
	if d.calm && !term.IsTerminal(d.Stdout) {
		d.duration = cmp.Or(d.duration, calmFor)
	}
	site, err := listenDemo(d.listen, d.publicURL)
	if err != nil {
		return err
	}
	d.site = site
	d.onClose(func() { site.listener.Close() })

	if err := d.startCluster(ctx, site); err != nil {
		return err
	}
	if d.sample, err = createSample(ctx, d.App, d.admin, d.flags); err != nil {
		return fmt.Errorf("create the sample hunt: %w", err)
	}

	d.onClose(site.serve(d.cluster, d.sample.stations))
	return site.invite(d.App, d.sample, d.cluster)
}

// startCluster starts the nodes, creates the background hunts, and waits until the replicas are spread evenly.
func (d *demo) startCluster(ctx context.Context, site *demoSite) error {
	fmt.Fprintf(d.Stderr, "Starting %s, each a process of its own. These settings are not the defaults:\n",
		term.Count(d.nodes, "node"))
	var args []string
	table := term.NewTable("=  SETTING", "BECAUSE")
	for _, s := range d.settings(site) {
		args = append(args, s.flag, s.value)
		table.Add("  "+s.flag+" "+s.value, s.reason)
	}
	table.Write(d.Stderr, 0, strings.ToLower) // there is nowhere to report a failure

	nodes, remove, err := local.StartTemp(ctx, "cairn-demo-", local.Config{Nodes: d.nodes, Flags: args})
	if err != nil {
		return err
	}
	d.cluster = nodes
	d.onClose(func() {
		nodes.KillAll() // a clean shutdown would first transfer leaderships, for data that is about to be deleted
		remove()
	})
	if d.admin, err = client.New(nodes.URLs(), nodes.AdminToken()); err != nil {
		return err
	}
	d.onClose(d.admin.HTTP.CloseIdleConnections)

	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if !d.calm {
		if d.background, err = createBackground(ctx, d.admin); err != nil {
			return fmt.Errorf("create a hunt in each partition: %w", err)
		}
	}
	return nodes.Settled(ctx)
}

// setting is a flag of all nodes.
type setting struct{ flag, value, reason string }

func (d *demo) settings(site *demoSite) []setting {
	var story []setting
	if !d.calm {
		story = []setting{
			{"--partitions", strconv.Itoa(partitionsPerNode * d.nodes), "a busy node then has partitions to hand over"},
			{"--reassign-after", reassignAfter.String(), "it shortens the wait after the crash"},
		}
	}
	return append(story,
		setting{"--backup-to", "none", "the data is deleted at the end"},
		setting{"--public-url", site.public, "browsers reach all nodes through one proxy"},
		setting{"--proxy", "127.0.0.1/32", "the nodes trust that proxy for clients' addresses"},
	)
}

// run plays the sample hunt, tells the story meanwhile, and prints the result. When ctx ends, only the play does.
func (d *demo) run(ctx context.Context) error {
	playing := ctx
	if d.duration > 0 {
		var cancel context.CancelFunc
		playing, cancel = context.WithDeadline(ctx, d.sample.doc.EndsAt.Std())
		defer cancel()
	}
	defer d.sample.play(playing, d.admin, d.ledger)()

	result := result{Steps: []stepResult{}}
	if d.calm {
		d.sample.showProgress(playing, d.App, d.admin, d.ledger)
	} else {
		result.Steps = newStory(d).tell(playing)
	}
	if err := d.finish(context.WithoutCancel(ctx), result); err != nil {
		return err
	}

	visitorCanPlay := web.IsEmbedded() && term.IsTerminal(d.Stdout) && !d.WantsJSON()
	if playing.Err() == nil && visitorCanPlay {
		fmt.Fprintln(d.Stderr, "\nThe sample hunt stays open until you press Ctrl-C.")
		d.site.printMainLinks(d.App, d.sample, d.cluster)
		d.StatusLine().Stop()
		<-playing.Done()
	}
	return nil
}

func (d *demo) onClose(cleanup func()) { d.cleanups = append(d.cleanups, cleanup) }

// close undoes start, as far as that has come.
func (d *demo) close() {
	for i := len(d.cleanups) - 1; i >= 0; i-- {
		d.cleanups[i]()
	}
}

// Package local runs a cluster of child processes on loopback, for the demo, benchmarks and tests.
// It needs no privileges or fixed ports, so several clusters can run at once. Each child has its
// own process group and, on Linux, is killed when this process exits for any reason.
package local

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// MaxNodes bounds a cluster on one machine.
const MaxNodes = 50

const (
	// startTimeout bounds the wait for a node's ready file.
	startTimeout = 60 * time.Second
	// stopTimeout is the time between SIGTERM and SIGKILL.
	stopTimeout = 10 * time.Second
	// pollEvery is the polling interval for files and nodes.
	pollEvery = 20 * time.Millisecond
)

// Config configures a cluster.
type Config struct {
	Binary string   // path of the cairn program
	Dir    string   // an empty directory for everything the nodes write
	Nodes  int      // 1 to MaxNodes
	Flags  []string // additional flags of "serve" and "join"

	Place func(node int) Place // each node's environment; nil means loopback with free ports
	HTTP  *http.Client         // client for reaching the nodes, if the default cannot
}

// NoRateLimits returns the node flags that disable per-principal rate limits, for load tests.
func NoRateLimits() []string {
	return []string{"--team-rate", "0", "--staff-rate", "0", "--address-rate", "0"}
}

// Place is the environment in which a node runs.
type Place struct {
	HTTP, Cluster string       // listen addresses
	Env           []string     // additional environment variables
	Enter         func() error // if set, called on the thread that starts the node, for example to enter a namespace
}

// Cluster is a running cluster. Its methods are safe for concurrent use; Stop
// must be called once and last.
type Cluster struct {
	cfg        Config
	spawner    *spawner // for helpers, and for nodes without Place.Enter
	adminToken string
	joinToken  atomic.Value // string
	joinAddr   atomic.Value // string: the cluster address through which nodes join

	mu      sync.Mutex
	nodes   []*node // append-only
	helpers []*process
}

// Start bootstraps a cluster, joins the other nodes, and returns when all are serving. After an
// error, no process is left running.
func Start(ctx context.Context, cfg Config) (*Cluster, error) {
	if cfg.Nodes < 1 || cfg.Nodes > MaxNodes {
		return nil, fmt.Errorf("a local cluster has 1 to %d nodes", MaxNodes)
	}
	spawner, err := newSpawner(nil)
	if err != nil {
		return nil, err
	}

	c := &Cluster{cfg: cfg, spawner: spawner}
	for range cfg.Nodes {
		if _, err := c.newNode(); err != nil {
			c.Stop()
			return nil, err
		}
	}
	if err := c.start(ctx); err != nil {
		c.Stop()
		return nil, err
	}
	return c, nil
}

// StartTemp is like Start, but keeps the data in a new temporary directory. cfg.Binary defaults
// to this program. remove stops the cluster and deletes the directory.
func StartTemp(ctx context.Context, prefix string, cfg Config) (c *Cluster, remove func(), err error) {
	if cfg.Binary == "" {
		if cfg.Binary, err = os.Executable(); err != nil {
			return nil, nil, fmt.Errorf("find this program: %w", err)
		}
	}
	if cfg.Dir, err = os.MkdirTemp("", prefix); err != nil {
		return nil, nil, err
	}
	if c, err = Start(ctx, cfg); err != nil {
		return nil, nil, errors.Join(err, os.RemoveAll(cfg.Dir))
	}
	return c, func() {
		c.Stop()
		os.RemoveAll(cfg.Dir) // best effort
	}, nil
}

// newNode adds a node without starting it, and returns its index.
func (c *Cluster) newNode() (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := len(c.nodes)
	name := "n" + strconv.Itoa(i+1)

	n := &node{
		name:    name,
		dir:     filepath.Join(c.cfg.Dir, name),
		initial: i == 0,
		binary:  c.cfg.Binary,
		spawner: c.spawner,
	}
	n.place = Place{HTTP: "127.0.0.1:0", Cluster: "127.0.0.1:0"}
	if c.cfg.Place != nil {
		n.place = c.cfg.Place(i)
	}
	if n.place.Enter != nil {
		var err error
		if n.spawner, err = newSpawner(n.place.Enter); err != nil {
			return 0, fmt.Errorf("prepare the environment of %s: %w", name, err)
		}
	}

	c.nodes = append(c.nodes, n)
	return i, nil
}

// Add joins another node and returns its index once it is serving.
func (c *Cluster) Add(ctx context.Context) (int, error) {
	if c.Nodes() >= MaxNodes {
		return 0, fmt.Errorf("a local cluster has 1 to %d nodes", MaxNodes)
	}
	i, err := c.newNode()
	if err != nil {
		return 0, err
	}
	return i, c.Restart(ctx, i)
}

// JoinThrough selects the member that later nodes contact to join. At first that is the initial node.
func (c *Cluster) JoinThrough(i int) {
	n := c.node(i)
	n.mu.Lock()
	defer n.mu.Unlock()
	c.joinAddr.Store(n.ready.Cluster)
}

// Command returns a command of the cluster's program, which uses the running nodes as an admin.
func (c *Cluster) Command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, c.cfg.Binary, args...)
	cmd.Env = append(cleanEnv(os.Environ()),
		"CAIRN_ADDR="+strings.Join(c.RunningURLs(), ","), "CAIRN_TOKEN="+c.adminToken)
	return cmd
}

func (c *Cluster) node(i int) *node { return c.all()[i] }

func (c *Cluster) all() []*node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[:len(c.nodes):len(c.nodes)]
}

// start runs the initial node, reads the tokens that it has written, and then joins the others concurrently.
func (c *Cluster) start(ctx context.Context) error {
	if err := c.Restart(ctx, 0); err != nil {
		return err
	}

	var err error
	if c.adminToken, err = readToken(c.adminTokenFile()); err != nil {
		return err
	}
	join, err := readToken(c.joinTokenFile())
	if err != nil {
		return err
	}
	c.SetJoinToken(join)
	c.JoinThrough(0)

	errs := make([]error, c.Nodes())
	var wg sync.WaitGroup
	for i := 1; i < len(errs); i++ {
		wg.Go(func() { errs[i] = c.Restart(ctx, i) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// AdminToken returns the admin token created at bootstrap.
func (c *Cluster) AdminToken() string { return c.adminToken }

// JoinToken returns the token with which nodes join.
func (c *Cluster) JoinToken() string {
	token, _ := c.joinToken.Load().(string)
	return token
}

// SetJoinToken replaces the token with which nodes join, which a key rotation revokes.
func (c *Cluster) SetJoinToken(token string) { c.joinToken.Store(token) }

// Nodes is the number of nodes, running or not.
func (c *Cluster) Nodes() int { return len(c.all()) }

// Name is a node's name.
func (c *Cluster) Name(i int) string { return c.node(i).name }

// Log is the file that a node's stderr goes to.
func (c *Cluster) Log(i int) string { return c.node(i).dir + ".log" }

// Data is a node's data directory.
func (c *Cluster) Data(i int) string { return c.node(i).dir }

// URLs returns the base URLs of all nodes. They do not change across restarts.
func (c *Cluster) URLs() []string {
	nodes := c.all()
	urls := make([]string, len(nodes))
	for i, n := range nodes {
		n.mu.Lock()
		urls[i] = n.ready.HTTP
		n.mu.Unlock()
	}
	return urls
}

// RunningURLs returns the base URLs of the running nodes.
func (c *Cluster) RunningURLs() (urls []string) {
	for i, url := range c.URLs() {
		if c.PID(i) != 0 {
			urls = append(urls, url)
		}
	}
	return urls
}

// DebugURL is the base URL of a node's debug port; empty if it has none.
func (c *Cluster) DebugURL(i int) string {
	n := c.node(i)
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.ready.Debug
}

// PIDs returns the process IDs of the running nodes.
func (c *Cluster) PIDs() []int {
	var pids []int
	for i := range c.Nodes() {
		if pid := c.PID(i); pid != 0 {
			pids = append(pids, pid)
		}
	}
	return pids
}

func (c *Cluster) adminTokenFile() string { return filepath.Join(c.cfg.Dir, "admin-token") }
func (c *Cluster) joinTokenFile() string  { return filepath.Join(c.cfg.Dir, "join-token") }

// Settled waits until all nodes are alive and every partition has a leader and the desired number
// of caught-up voters: 3, or 1 in a cluster of fewer than three nodes.
func (c *Cluster) Settled(ctx context.Context) error { return c.SettledOn(ctx, c.Nodes()) }

// SettledOn is like Settled for a cluster in which only the given number of nodes remain.
func (c *Cluster) SettledOn(ctx context.Context, nodes int) error {
	cl, err := client.New(c.URLs(), c.adminToken)
	if err != nil {
		return err
	}
	if c.cfg.HTTP != nil {
		cl.HTTP = c.cfg.HTTP
	}
	defer cl.HTTP.CloseIdleConnections()

	for {
		why := unsettled(ctx, cl, nodes)
		if why == "" {
			return nil
		}
		if !delay.Sleep(ctx, 5*pollEvery) {
			return fmt.Errorf("the cluster did not settle: %s: %w", why, ctx.Err())
		}
	}
}

// unsettled returns the reason why the cluster has not settled, or "".
func unsettled(ctx context.Context, cl *client.Client, nodes int) string {
	members, err := client.Call(ctx, cl, rest.ListNodes, rest.Read{}, nil)
	if err != nil {
		return err.Error()
	}
	alive, voters := 0, 0
	for _, n := range members.Nodes {
		if n.State == "alive" {
			alive++
		}
		if n.State == "alive" && n.Controller != "non_voter" {
			voters++
		}
	}
	if alive != nodes {
		return fmt.Sprintf("%d of %d nodes are alive", alive, nodes)
	}

	parts, err := client.Call(ctx, cl, rest.ListPartitions, rest.Read{}, nil)
	if err != nil {
		return err.Error()
	}
	want := 3
	if nodes < want {
		want = 1
	}
	if voters < want {
		return fmt.Sprintf("the controller has %d of %d voters", voters, want)
	}
	for _, p := range parts.Partitions {
		if voters := CaughtUpVoters(p); p.State != "ok" || voters != want {
			return fmt.Sprintf("partition %d is %s, has leader %q and %d of %d voters",
				p.ID, p.State, p.Leader, voters, want)
		}
	}
	return uneven(parts.Partitions, nodes)
}

// uneven returns a reason if replicas are unbalanced. Rebalancing moves a few replicas at a time,
// and between the moves every partition looks settled.
func uneven(parts []rest.Partition, nodes int) string {
	count := map[fsm.NodeID]int{}
	for _, p := range parts {
		for _, n := range p.Target {
			count[n]++
		}
	}
	most := 0
	least := len(parts)
	for _, n := range count {
		most = max(most, n)
		least = min(least, n)
	}
	if nodes >= 3 && (most-least > 1 || len(count) < min(nodes, 3*len(parts))) {
		return fmt.Sprintf("the nodes are assigned %d to %d replicas", least, most)
	}
	return ""
}

// CaughtUpVoters returns the number of nodes that have an up-to-date, voting replica of a partition.
func CaughtUpVoters(p rest.Partition) int {
	seen := map[fsm.NodeID]bool{}
	for _, r := range p.Replicas {
		if r.Role == "voter" && r.CaughtUp {
			seen[r.Node] = true
		}
	}
	return len(seen)
}

// Helper runs a program alongside the nodes until Stop, with --ready-file appended to args, and
// returns its addresses and process ID.
func (c *Cluster) Helper(ctx context.Context, name, binary string, args ...string) (Ready, int, error) {
	base := filepath.Join(c.cfg.Dir, name)
	proc, err := c.spawner.start(binary, append(args, "--ready-file", base+".ready"), nil, base+".log")
	if err != nil {
		return Ready{}, 0, fmt.Errorf("start %s: %w", name, err)
	}
	c.mu.Lock()
	c.helpers = append(c.helpers, proc)
	c.mu.Unlock()
	ready, err := awaitReady(ctx, proc, base+".ready")
	if err != nil {
		return Ready{}, 0, fmt.Errorf("%s: %w; its log ends:\n%s", name, err, tail(base+".log"))
	}
	return ready, proc.pid(), nil
}

// Stop sends SIGTERM to all processes, and SIGKILL after 10 s. It does not remove the directory.
func (c *Cluster) Stop() {
	var wg sync.WaitGroup
	for i := range c.all() {
		wg.Go(func() { c.Terminate(i) })
	}
	for _, h := range c.helpers {
		wg.Go(func() { h.stop(stopTimeout) })
	}
	wg.Wait()
	for _, n := range c.all() {
		if n.spawner != c.spawner {
			n.spawner.close()
		}
	}
	c.spawner.close()
}

// KillAll kills all nodes simultaneously with SIGKILL.
func (c *Cluster) KillAll() {
	var wg sync.WaitGroup
	for i := range c.all() {
		wg.Go(func() { c.Kill(i) })
	}
	wg.Wait()
}

func readToken(path string) (string, error) {
	data, err := os.ReadFile(path)
	return strings.TrimSpace(string(data)), err
}

// maxTail is how much of a log an error quotes, in bytes.
const maxTail = 2 << 10

func tail(path string) string {
	data, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(string(data[max(0, len(data)-maxTail):]))
}

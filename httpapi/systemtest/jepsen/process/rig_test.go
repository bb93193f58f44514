//go:build full && linux

package process

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"cairn/cluster/clustertest"
	"cairn/cluster/delay"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/jepsen"
	"cairn/httpapi/systemtest/jepsen/process/netns"
	"cairn/httpapi/systemtest/jepsen/process/relay"
)

const (
	nodes      = 5
	partitions = 8
	secret     = "the shared secret of the nodes under test"
	// startWithin bounds the bootstrap, and healWithin the recovery after the last fault.
	startWithin = 2 * time.Minute
	healWithin  = 2 * time.Minute
	pollEvery   = 20 * time.Millisecond
	// superviseEvery is the supervisor's poll interval, and restartAfter its delay after an
	// unexpected exit.
	superviseEvery = 100 * time.Millisecond
	restartAfter   = 500 * time.Millisecond
)

// noRateLimits lets the workload run at its own pace.
var noRateLimits = []string{"--team-rate", "0", "--staff-rate", "0", "--address-rate", "0"}

// flags shorten failure detection and reassignment to fit within a fault.
func (p *plan) flags() []string {
	flags := append([]string{"--node-timeout", "2s", "--reassign-after", "3s"}, noRateLimits...)
	if p.layout == jepsen.Spread {
		flags = append(flags, "--spread-hunts")
	}
	if p.replicas() == 5 {
		flags = append(flags, "--replicas", "5")
	}
	if p.defaults {
		return flags
	}
	return append(flags, "--partitions", strconv.Itoa(partitions))
}

// clusterInfo is what a client needs to use the cluster. A player process receives it as JSON.
type clusterInfo struct {
	jepsen.Target
	Lives string `json:"lives"` // the directory that has a file with each node's number of starts
}

// newClient returns a client of the cluster. timeout is the deadline that it sends to the nodes.
func (c clusterInfo) newClient(h *http.Client, timeout time.Duration) *jepsen.Client {
	return &jepsen.Client{Target: c.Target, HTTP: h, Timeout: timeout, Life: c.life}
}

// life returns how often a node has been started.
func (c clusterInfo) life(node int) int {
	text, err := os.ReadFile(lifeFile(c.Lives, node))
	if err != nil {
		return 0
	}
	n, _ := strconv.Atoi(string(text)) // rig.countStart writes the file atomically
	return n
}

func lifeFile(dir string, node int) string { return filepath.Join(dir, strconv.Itoa(node)) }

// rig is a cluster of processes with fault injection.
type rig struct {
	*local.Cluster
	clusterInfo clusterInfo
	t           *testing.T
	dir         string
	log         *jepsen.Log
	has         need
	mutant      string    // the deliberate bug of this run, if any
	replicas    int       // per partition
	nodes       []*member // including spares
	http        *http.Client
	count       counts
	elections   counterSum // of the nodes' counts of leader changes
	loads       counterSum // of the nodes' counts of loaded hunts
	idle        *idleHunts // nil if all hunts are spread
	soak        *soak      // nil in other runs
	longLived   int        // the number of nodes, from the first on, that no fault restarts
	links       links
	streams     *streams
	client      *jepsen.Client // of the scripts, the phones and the streams; the players have their own clients
	scripts     *jepsen.Scripts
	periods     jepsen.Periods
	phones      *jepsen.Phones
	archives    archives
	disks       []*disk // empty without disk faults

	discardFiles bool // the run passed, so its files can be deleted

	corrupted *corruptNode // state of the corrupt nemesis
	lossyDisk []int        // state of failThenCut
	newer     map[int]bool // state of changeProgram

	network fabric
	places  []local.Place // nodes first, then players
	ctx     context.Context
	stop    context.CancelFunc
	all     sync.WaitGroup
}

// member is the supervisor's state for a node.
type member struct {
	out bool // not currently a cluster member; see churn

	mu     sync.Mutex
	want   bool // the node should be running
	ran    bool // the node was started, and has not been stopped on purpose since
	lives  int
	deaths []string // unexpected exits
}

// newRig starts a cluster that stops when the test ends.
func newRig(t *testing.T, p *plan, dir string, log *jepsen.Log) *rig {
	t.Helper()
	r := &rig{
		t: t, dir: dir, log: log, has: available(p), clusterInfo: clusterInfo{Lives: filepath.Join(dir, "lives")},
		newer: map[int]bool{}, replicas: p.replicas(), mutant: p.mutant,
	}
	r.ctx, r.stop = context.WithCancel(context.Background())
	for _, d := range []string{r.clusterInfo.Lives, filepath.Join(dir, "nodes")} {
		if err := os.MkdirAll(d, 0o700); err != nil {
			t.Fatal(err)
		}
	}

	// Prepare the machines, including those of the spare nodes.
	most := nodes + p.spares
	t.Cleanup(r.end)
	r.setUpNetwork(most, p)
	if r.has&disks != 0 {
		r.mountDisks(most, p.seed)
	}
	binary, flags := builds.program(t, r.has&p.needs), p.flags()
	if p.soak {
		binary, flags = builds.forSoak(t), append(flags, soakFlags(dir)...)
	}
	for i := range most {
		r.nodes = append(r.nodes, &member{want: i < nodes, out: i >= nodes})
		r.setClock(i, 0)
	}
	for i := range nodes {
		r.countStart(i)
	}

	// Bootstrap the cluster, and supervise its nodes from then on.
	ctx, cancel := context.WithTimeout(r.ctx, startWithin)
	defer cancel()
	var err error
	r.Cluster, err = local.Start(ctx, local.Config{
		Binary: binary, Dir: filepath.Join(dir, "nodes"), Nodes: nodes, Flags: flags, HTTP: r.http,
		Place: func(i int) local.Place { return r.places[i] },
	})
	if err != nil {
		t.Fatal(err)
	}
	r.clusterInfo.Admin = r.AdminToken()
	for i := range r.nodes {
		r.all.Go(func() { r.supervise(i) })
	}
	r.all.Go(r.measure)
	r.eventually(startWithin, "the cluster settles", r.healthy)
	return r
}

// fabric connects the hosts of a rig. It is a netns.Network or a relay.Network.
type fabric interface {
	Set(from, to int, l netns.Link)
	Total() netns.Counts
	Close()
}

// setUpNetwork creates a host for each node and player, and one for this process.
func (r *rig) setUpNetwork(most int, p *plan) {
	if machine.relays {
		r.setUpRelays(most, p.seed)
	} else {
		r.setUpNamespaces(most, p.seed)
	}
	r.links.network, r.clusterInfo.URLs = r.network, r.clusterInfo.URLs[:most]

	for i := range r.places {
		r.places[i].Env = append(r.places[i].Env, clockVariable+"="+r.clockFile(i), bugVariable+"="+r.bugFile(i),
			clustertest.MutantVariable+"="+p.mutant, "CAIRN_SECRET="+secret,
			"CAIRN_UNLOAD_AFTER="+p.slowed(unloadAfter).String())
		if i > 0 { // these nodes join by the secret, which outlasts a rotation of keys
			r.places[i].Env = append(r.places[i].Env, "CAIRN_BOOTSTRAP_EXPECT=3")
		}
	}
}

func (r *rig) setUpNamespaces(most int, seed uint64) {
	w, err := netns.New(most+players+1, seed)
	if err != nil {
		r.t.Fatal(err)
	}
	r.network = w
	for i := range most + players {
		h := w.Host(i)
		place := local.Place{HTTP: h.Addr.String() + ":8080", Cluster: h.Addr.String() + ":7400", Enter: h.Enter}
		r.places = append(r.places, place)
		r.clusterInfo.URLs = append(r.clusterInfo.URLs, "http://"+place.HTTP)
	}
	r.useDialer(w.Host(most + players).Dial)
}

// setUpRelays gives every node its own loopback ports and advertises the relays in front of them.
func (r *rig) setUpRelays(most int, seed uint64) {
	w := relay.New(most+players+1, seed)
	r.network = w
	for i := range most + players {
		place := local.Place{HTTP: freePort(r.t), Cluster: freePort(r.t)}
		web, err := w.Open(i, place.HTTP)
		if err != nil {
			r.t.Fatal(err)
		}
		peers, err := w.Open(i, place.Cluster)
		if err != nil {
			r.t.Fatal(err)
		}
		place.Env = []string{fmt.Sprintf("%s=%d", relay.HostVariable, i), "CAIRN_ADVERTISE=" + peers}
		r.places = append(r.places, place)
		r.clusterInfo.URLs = append(r.clusterInfo.URLs, "http://"+web)
	}
	r.useDialer((&net.Dialer{}).DialContext)
}

// useDialer routes this process's requests through dial.
func (r *rig) useDialer(dial func(ctx context.Context, network, address string) (net.Conn, error)) {
	r.http = &http.Client{
		Transport: &http.Transport{DialContext: dial, MaxIdleConnsPerHost: 16, IdleConnTimeout: 5 * time.Second},
	}
}

// freePort returns a loopback address that is currently unused.
func freePort(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

// end stops everything, the nodes last.
func (r *rig) end() {
	r.stop()
	r.all.Wait()
	if r.Cluster != nil {
		for i := range r.Nodes() {
			r.signal(i, syscall.SIGCONT)
		}
		if r.t.Failed() {
			r.KillAll() // a graceful shutdown would change the state to be examined
		}
		r.Stop()
	}

	for _, d := range r.disks {
		if err := d.unmount(); err != nil {
			r.t.Error(err)
		}
	}
	r.http.CloseIdleConnections()
	if r.network != nil {
		r.network.Close()
	}

	if r.discardFiles && !r.t.Failed() {
		if err := os.RemoveAll(r.dir); err != nil {
			r.t.Error(err)
		}
	}
}

// logf logs a message with the run's time.
func (r *rig) logf(format string, args ...any) {
	r.t.Logf("%7.1fs "+format, append([]any{r.log.Now().Seconds()}, args...)...)
}

// countStart increments a node's start counter. Call it before starting the node.
func (r *rig) countStart(i int) {
	r.nodes[i].lives++
	path := lifeFile(r.clusterInfo.Lives, i)
	err := os.WriteFile(path+".tmp", []byte(strconv.Itoa(r.nodes[i].lives)), 0o600)
	if err == nil {
		err = os.Rename(path+".tmp", path)
	}
	if err != nil {
		r.t.Error(err)
	}
}

// supervise restarts a node whenever it should be running and is not.
func (r *rig) supervise(i int) {
	m := r.nodes[i]
	for delay.Sleep(r.ctx, superviseEvery) {
		m.mu.Lock()
		switch {
		case !m.want:
		case r.PID(i) != 0:
			m.ran = true
		case m.ran: // it has exited
			m.ran = false
			m.deaths = append(m.deaths, fmt.Sprintf("%s exited unexpectedly: %v", r.Name(i), r.Ended(r.ctx, i)))
			r.logf("%s", m.deaths[len(m.deaths)-1])
			delay.Sleep(r.ctx, restartAfter)
		default:
			r.countStart(i)
			if err := r.Launch(i); err != nil {
				r.t.Error(err)
			}
			m.ran = true
		}
		m.mu.Unlock()
	}
}

// expect sets whether a node is running and should keep running. With false, the node may exit and is not restarted.
func (m *member) expect(running bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.want, m.ran = running, running
}

// down kills nodes with SIGKILL and keeps them down.
func (r *rig) down(list ...int) {
	var all sync.WaitGroup
	for _, i := range list {
		all.Go(func() {
			r.nodes[i].mu.Lock()
			defer r.nodes[i].mu.Unlock()
			r.nodes[i].want, r.nodes[i].ran = false, false
			r.Kill(i)
		})
	}
	all.Wait()
	r.count.add("killed", len(list))
}

// up lets the supervisor restart nodes, unless they have left the cluster.
func (r *rig) up(list ...int) {
	for _, i := range list {
		r.nodes[i].mu.Lock()
		r.nodes[i].want = !r.nodes[i].out
		r.nodes[i].mu.Unlock()
	}
}

// restart stops a node with SIGTERM. Its supervisor starts it again.
func (r *rig) restart(i int) {
	r.nodes[i].mu.Lock()
	defer r.nodes[i].mu.Unlock()
	r.nodes[i].ran = false
	r.Terminate(i)
	r.count.add("restarted", 1)
}

// wanted returns the nodes that should be running.
func (r *rig) wanted() (list []int) {
	for i, m := range r.nodes {
		m.mu.Lock()
		if m.want {
			list = append(list, i)
		}
		m.mu.Unlock()
	}
	return list
}

// signal sends a signal to a node, if it is running.
func (r *rig) signal(i int, sig syscall.Signal) {
	if pid := r.PID(i); pid != 0 {
		if err := syscall.Kill(pid, sig); err != nil && !errors.Is(err, unix.ESRCH) {
			r.t.Errorf("%v to %s: %v", sig, r.Name(i), err)
		}
	}
}

// admin returns a client for the given nodes with the admin token and a short timeout.
func (r *rig) admin(attempts int, list ...int) *client.Client {
	cl := &client.Client{Token: r.clusterInfo.Admin, HTTP: r.http, Timeout: time.Second, Attempts: attempts}
	for _, i := range list {
		cl.Addrs = append(cl.Addrs, r.clusterInfo.URLs[i])
	}
	return cl
}

// healthy returns an error unless every node is ready and every partition has all its caught-up
// voters.
func (r *rig) healthy() error {
	ctx, cancel := context.WithTimeout(r.ctx, 3*time.Second)
	defer cancel()
	want := r.wanted()
	for _, i := range want {
		if checks, err := r.admin(1, i).Ready(ctx); err != nil {
			return fmt.Errorf("%s: %w: %s", r.Name(i), err, checks)
		}
	}

	parts, err := client.Call(ctx, r.admin(1, want...), rest.ListPartitions, rest.Read{}, nil)
	if err != nil {
		return err
	}
	for _, p := range parts.Partitions {
		voters := 0
		for _, m := range p.Replicas {
			if m.Role == "voter" && m.CaughtUp {
				voters++
			}
		}
		if p.State != "ok" || voters != r.replicas {
			return fmt.Errorf("partition %d is %s and has %d caught-up voters", p.ID, p.State, voters)
		}
	}
	return nil
}

// commitsEverywhere returns an error unless the controller and every partition commit an entry.
func (r *rig) commitsEverywhere() error {
	cl := r.admin(1, r.wanted()...)
	if _, err := client.Call(r.ctx, cl, rest.ListPartitions, rest.Read{}, nil); err != nil {
		return err
	}
	check, err := client.Call(r.ctx, cl, rest.CheckConsistency, nil, rest.NewConsistencyCheck{})
	if err != nil {
		return err
	}
	for _, p := range check.Partitions {
		if p.Index == 0 {
			return fmt.Errorf("partition %d: %s", p.ID, p.Detail)
		}
	}
	return nil
}

// eventually polls check until it returns nil, and fails the test with its last error on timeout.
func (r *rig) eventually(within time.Duration, what string, check func() error) {
	r.t.Helper()
	if err := r.poll(within, check); err != nil {
		r.t.Fatalf("%s: not within %v: %v", what, within, err)
	}
}

func (r *rig) poll(within time.Duration, check func() error) error {
	for end := time.Now().Add(within); ; {
		err := check()
		if err == nil || time.Now().After(end) || r.ctx.Err() != nil {
			return err
		}
		delay.Sleep(r.ctx, 5*pollEvery)
	}
}

// counts holds the fault counters by name.
type counts struct {
	mu sync.Mutex
	m  map[string]int
}

func (c *counts) add(what string, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.m == nil {
		c.m = map[string]int{}
	}
	c.m[what] += n
}

func (c *counts) of(what string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.m[what]
}

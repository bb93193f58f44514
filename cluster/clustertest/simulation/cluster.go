package simulation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cairn/cluster"
	"cairn/cluster/backup"
	"cairn/cluster/hunt"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/partition/planted"
	"cairn/store"
	"cairn/store/storetest/crashfs"
)

// Config describes a Cluster.
type Config struct {
	// Nodes is the number of nodes that start. MaxNodes, if larger, adds machines on which nodes can join later.
	Nodes, MaxNodes int
	// Partitions is the fixed number of partitions, which only a manual split changes. With 0, the nodes have the
	// default settings, and partitions split as nodes join.
	Partitions int
	// Replicas and ReassignAfter are the settings of cluster.Config.
	Replicas      int
	ReassignAfter time.Duration
	// FrequentSnapshots makes replicas take a snapshot every few entries. Without it, no short run takes a snapshot.
	FrequentSnapshots bool
	// SpreadHunts spreads every hunt from its first team, so that a few teams are in several partitions.
	SpreadHunts bool
	// UnloadEagerly unloads a small hunt after 400 ms without a request. It has no effect with SpreadHunts.
	UnloadEagerly bool
	// FaultScale multiplies the durations of random faults. Default: 1.
	FaultScale int
	// LongLived is for a cluster whose memory is measured. Its disks cannot lose power and its nodes do not log,
	// because the simulation would keep a record of every file and every line. The nodes take scheduled backups, and
	// unload a small hunt after a minute without a request.
	LongLived bool
	// Accepted, if set, collects the commands that the replicas accept.
	Accepted *CommandSet
	// Handler, if set, returns the HTTP API of a node; see Cluster.HTTPClient. ctx ends with the node's process.
	Handler func(ctx context.Context, n *Node, game *hunt.Service) http.Handler
}

const (
	// TrailingEntries is the cluster.Config.Trailing of a cluster with FrequentSnapshots.
	TrailingEntries = 8
	// longLivedTrailing is that of a LongLived cluster, whose logs should reach their full length within minutes.
	longLivedTrailing = 32
	// eagerUnload is the cluster.Config.UnloadAfter of a cluster with UnloadEagerly.
	eagerUnload = 400 * time.Millisecond
	// HealTime bounds the recovery of a cluster after its last fault.
	HealTime = 3 * time.Minute
)

// Cluster is a cluster on simulated machines. A machine's process can crash, its disk can be slow, full or lose power,
// and its clock can be wrong. A node is identified by the index of its machine, from 0.
//
// A Cluster must be created and closed in one synctest bubble. It is safe for concurrent use, and it fails its test
// if a node reports a fatal error or finds its data damaged.
type Cluster struct {
	*monitor
	conf     Config
	rng      *rand.Rand
	root     string  // the parent of all data directories
	clients  *memNet // connects HTTP clients to the nodes; network faults do not affect it
	logs     nodeLogs
	restored bool // the cluster comes from Restore

	elections atomic.Int64
	snapshots atomic.Int64
	used      atomic.Int64 // the number of machines that have run a node
	faults    atomic.Int64 // the number of nemeses in progress
	exclusive atomic.Bool  // no further nemesis may begin

	joinToken atomic.Pointer[string]            // replaces the initial join token after a rotation of keys
	onLog     atomic.Pointer[func(int, string)] // see WatchLogs

	// monitor.mu guards the remaining fields.
	processes   []*process    // by node; nil while the node is stopped
	starts      int           // the number of processes that were ever started
	writeBegins chan struct{} // closed when a client begins its next write; see awaitWrite
	writes      int           // the writes in flight
	interrupted int           // the writes that were in flight at a crash
	clocksAgree bool          // see TimesAreReliable
}

// process is one run of a node, from its start to its crash.
type process struct {
	number int // counts the starts of all nodes
	node   *Node
	server *http.Server    // nil without Config.Handler
	ctx    context.Context // canceled when the process ends
	cancel context.CancelFunc
}

// machine is the disk and the clock of a node, which outlive its processes.
type machine struct {
	disk *crashfs.FS
	skew atomic.Int64 // the offset of the wall clock, in nanoseconds
	used atomic.Bool  // a process was started on the machine
	dead *atomic.Bool // the latest process was killed, so its errors are ignored

	// oldImages counts the starts from an old image; see StartOldImage.
	oldImages atomic.Int64

	bug    planted.Bug               // see plantPanics
	onDisk atomic.Pointer[DiskWatch] // see WatchDisk
}

// NewCluster bootstraps a cluster, and waits until every partition has its replicas.
func NewCluster(t *testing.T, conf Config, rng *rand.Rand) *Cluster {
	t.Helper()
	c := newMachines(t, conf, rng)
	for i := range conf.Nodes {
		if !c.Start(i) {
			t.Fatalf("%s did not start", c.nodes[i].name)
		}
	}

	if conf.Replicas > 0 {
		c.awaitReplicas(conf.Replicas)
	}
	c.settle()
	c.addMachines(conf.MaxNodes)
	c.elections.Store(0) // those of the bootstrap say nothing about the faults
	return c
}

// newMachines returns a cluster whose nodes have not started.
func newMachines(t *testing.T, conf Config, rng *rand.Rand) *Cluster {
	conf.FaultScale = max(conf.FaultScale, 1)
	conf.UnloadEagerly = conf.UnloadEagerly && !conf.SpreadHunts
	c := &Cluster{
		monitor:     newMonitor(&sim{t: t, partitions: conf.Partitions, net: newMemNet()}),
		conf:        conf,
		rng:         rng,
		root:        scratch(t),
		clients:     newMemNet(),
		writeBegins: make(chan struct{}),
		clocksAgree: true,
	}
	c.sim.stored, c.sim.tune = c.storeOptions, c.configure
	c.addMachines(conf.Nodes)
	return c
}

// Restore restores a backup onto the only node of a new cluster. The caller must close that cluster before c.
func (c *Cluster) Restore(archive []byte) (*Cluster, error) {
	restored := newMachines(c.t, Config{Nodes: 1, SpreadHunts: c.conf.SpreadHunts, Handler: c.conf.Handler}, c.rng)
	restored.restored = true
	_, err := restoreArchive(c.t, archive, restored.nodes[0].data)
	if err == nil && !restored.Start(0) {
		err = errors.New("the restored node does not start")
	}
	if err != nil {
		restored.Close()
		return nil, err
	}
	return restored, nil
}

// scratch returns a temporary directory. It is in memory if possible, because the controller's log uses real fsyncs.
func scratch(t *testing.T) string {
	t.Helper()
	path, err := os.MkdirTemp("/dev/shm", "cairn-fault")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { os.RemoveAll(path) })
	return path
}

// addMachines adds machines until the cluster has the given number.
func (c *Cluster) addMachines(total int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := len(c.nodes); i < total; i++ {
		name := fmt.Sprintf("n%d", i)
		trash := filepath.Join(c.root, name+".trash")
		if err := os.Mkdir(trash, 0o700); err != nil {
			c.t.Fatal(err)
		}

		c.nodes = append(c.nodes, &simNode{
			name:    name,
			data:    filepath.Join(c.root, name),
			machine: &machine{disk: crashfs.New(trash), dead: new(atomic.Bool)},
		})
		c.processes = append(c.processes, nil)
	}
}

// storeOptions returns the options of a node's data directory. It is the first call at the start of a process.
func (c *Cluster) storeOptions(sn *simNode) store.Options {
	sn.dead = new(atomic.Bool)
	options := store.Options{
		FS:          watchedFS{sn.disk, sn.machine},
		Segment:     64 << 10,
		SnapshotsOf: replica.SnapshotsOf,
		OnFatal:     c.onFatal(sn, "disk"),
	}
	if c.conf.LongLived {
		options.FS, options.NoSync = nil, true
	}
	return options
}

// onFatal returns a handler that fails the test at a fatal error, unless the node's process has been killed.
func (c *Cluster) onFatal(sn *simNode, source string) func(error) {
	dead := sn.dead
	return func(err error) {
		if !dead.Load() {
			c.t.Errorf("%s: %s: %v", sn.name, source, err)
		}
	}
}

// configure completes the configuration of a node at each of its starts.
func (c *Cluster) configure(sn *simNode, conf *cluster.Config) {
	conf.ReassignAfter = c.conf.ReassignAfter
	conf.Replicas = c.conf.Replicas
	if c.conf.UnloadEagerly {
		conf.UnloadAfter = eagerUnload
	}
	if c.conf.FrequentSnapshots {
		conf.Trailing = TrailingEntries
		conf.PurgeDelay = 4 * time.Second // restarts, splits and moves then cause purges during faults
	}
	if c.conf.LongLived {
		conf.Trailing = longLivedTrailing
		conf.UnloadAfter = time.Minute
		destination := backup.Directory(filepath.Join(c.root, "backups"))
		conf.Backups = backup.Schedule{To: destination, Every: time.Minute, Keep: 5}
	}
	if !c.conf.SpreadHunts {
		conf.Attach = attachDefault
	}

	// The means by which faults reach the node.
	plant(conf, &sn.bug)
	conf.Now = func() time.Time { return time.Now().Add(time.Duration(sn.skew.Load())) }
	c.useSecret(sn, conf)
	if token := c.joinToken.Load(); token != nil && conf.JoinToken != "" {
		conf.JoinToken = *token
	}

	// What the node reports to the test.
	conf.Fatal = c.onFatal(sn, "fatal")
	conf.Restart = func() {
		if sn.restartAsked.Store(true); sn.oldImages.Load() == 0 {
			c.t.Errorf("%s requested a restart", sn.name)
		}
	}
	conf.Events.SnapshotTook = func(string, time.Duration) { c.snapshots.Add(1) }
	conf.Events.LeaderChanged = func(_ string, leads bool) {
		if leads {
			c.elections.Add(1)
		}
	}
	if c.conf.Accepted != nil {
		conf.Events.Applied = c.conf.Accepted.observe
	}
	if os.Getenv("CAIRN_SEED") == "" { // the run of a single seed prints its logs instead
		conf.Logger = slog.New(slog.NewTextHandler(&c.logs, nil))
	}
	if c.conf.LongLived {
		conf.Logger = slog.New(slog.DiscardHandler)
	}
	conf.Logger = slog.New(watchedLog{conf.Logger.Handler(), c, slices.Index(c.nodes, sn)})
}

// Start starts a node. It returns false, and leaves the node stopped, if the node cannot reach the cluster in a minute.
func (c *Cluster) Start(i int) bool {
	// A concurrent fault may be starting the same node. A second attempt would replace sn.dead.
	sn := c.nodes[i]
	if sn.starting.Swap(true) {
		return false
	}
	defer sn.starting.Store(false)
	if c.process(i) != nil { // such a fault has finished already
		return true
	}

	sn.used.Store(true)
	n, dir, err := c.open(i, sn)
	if err != nil {
		c.t.Logf("%s did not start: %v", sn.name, err)
		c.renewJoinToken() // for the next attempt
		return false
	}

	c.adopt(i, n, dir)
	if n.Identity.Floor > 0 && sn.oldImages.Load() == 0 {
		c.t.Errorf("%s took its disk for an old image", sn.name)
	}
	damage := n.Replicas.Damaged()
	maps.DeleteFunc(damage, func(_ fsm.PartitionID, r fsm.Replica) bool { return n.Identity.Forgot(r) })
	if len(damage) > 0 {
		c.t.Errorf("%s found its data damaged after a crash: %v", sn.name, damage)
	}
	return true
}

// Revive starts those of the given nodes that have crashed and are still members.
func (c *Cluster) Revive(nodes ...int) {
	for _, i := range nodes {
		if sn := c.nodes[i]; c.process(i) == nil && sn.used.Load() && !sn.left.Load() {
			c.Start(i)
		}
	}
}

// Abandon keeps Revive and Heal from restarting a node, as if its machine were lost for good.
func (c *Cluster) Abandon(i int) { c.nodes[i].left.Store(true) }

// adopt registers an open node as the process of machine i.
func (c *Cluster) adopt(i int, n *Node, dir *store.Dir) {
	p := &process{node: n}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	c.serveHTTP(c.nodes[i].name, p)

	c.mu.Lock()
	defer c.mu.Unlock()
	c.starts++
	p.number = c.starts
	c.processes[i] = p
	c.nodes[i].node, c.nodes[i].dir = n, dir
	c.used.Store(max(c.used.Load(), int64(i+1)))
	c.compareClocks()
}

// Sever makes nodes fail at this instant: from now on, nothing that they do reaches a client or a peer, and with
// powerCut nothing reaches their disks. Sever does not wait for the nodes, so their own goroutines can call it, for
// example from a DiskWatch. Kill must follow.
func (c *Cluster) Sever(nodes []int, powerCut bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.severLocked(nodes, powerCut)
}

func (c *Cluster) severLocked(nodes []int, powerCut bool) {
	for _, i := range nodes {
		p, sn := c.processes[i], c.nodes[i]
		if p == nil {
			continue
		}

		// Cut the clients and the network before the disk, so that nothing is acknowledged after the last
		// durable write.
		c.clients.kill(sn.name, false)
		p.cancel()
		sn.dead.Store(true)
		c.net.kill(sn.name, powerCut)
		if powerCut {
			sn.disk.Cut()
		}
	}
}

// Kill ends the processes of nodes at the same instant, and waits for them. A power cut also discards the writes that
// the nodes have not synced, and in half of the cases tears the write in progress.
func (c *Cluster) Kill(nodes []int, powerCut bool) { c.kill(c.rng, nodes, powerCut) }

// kill is Kill with the random numbers of the caller, for nemeses that run concurrently.
func (c *Cluster) kill(rng *rand.Rand, nodes []int, powerCut bool) {
	tear, seed := rng.IntN(2) == 0, rng.Uint64()
	var stopping sync.WaitGroup
	defer stopping.Wait()

	c.mu.Lock()
	defer c.mu.Unlock()
	c.interrupted += c.writes
	c.severLocked(nodes, powerCut)
	for _, i := range nodes {
		p, sn, dir := c.processes[i], c.nodes[i], c.nodes[i].dir
		if p == nil {
			continue
		}

		sn.node, sn.dir, c.processes[i] = nil, nil, nil
		stopping.Go(func() {
			p.crash()
			if err := dir.Close(); err != nil {
				c.t.Errorf("%s: close: %v", sn.name, err)
			}
			if !powerCut {
				return
			}
			if err := restoreDisk(sn, tear, rand.New(rand.NewPCG(seed, 1))); err != nil {
				c.t.Errorf("%s: restore the disk: %v", sn.name, err)
			}
		})
	}
	c.compareClocks()
}

// crash stops the goroutines of a process that has been severed.
func (p *process) crash() {
	// Stop can take seconds, during which the controller's log would still grow. That log is not on the
	// simulated disk, so it is closed first.
	p.node.Cancel()
	p.node.Meta.Close()
	p.stopHTTP()
	p.node.Stop()
}

// stopDeparted shuts down the processes of nodes that have left the cluster, as the program does.
func (c *Cluster) stopDeparted() {
	for _, i := range c.Running() {
		if c.nodes[i].left.Load() {
			c.shutDown(i)
		}
	}
}

func (c *Cluster) shutDown(i int) {
	c.mu.Lock()
	p, sn, dir := c.processes[i], c.nodes[i], c.nodes[i].dir
	sn.node, sn.dir, c.processes[i] = nil, nil, nil
	c.mu.Unlock()
	if p == nil { // a concurrent fault has killed it
		return
	}

	c.clients.kill(sn.name, false)
	p.cancel()
	p.stopHTTP()
	p.node.Close()
	if err := dir.Close(); err != nil {
		c.t.Error(err)
	}
}

// Heal ends all faults and restarts the nodes. It fails the test unless the cluster is healthy within HealTime.
func (c *Cluster) Heal() {
	c.net.repair()
	for i, sn := range c.nodes {
		sn.disk.Slow(0)
		sn.onDisk.Store(nil)
		sn.skew.Store(0)
		c.Revive(i)
	}

	// A node does not start while it cannot reach a quorum, so the stopped nodes are tried repeatedly.
	for begin := time.Now(); time.Since(begin) < HealTime; time.Sleep(500 * time.Millisecond) {
		c.stopDeparted()
		for i := range c.nodes {
			c.Revive(i)
		}
		if len(c.Running()) > 0 && c.IsHealthy() && c.UnfinishedSplit() == "" {
			return
		}
	}

	if len(c.Running()) > 0 {
		if v := c.view(); v != nil {
			c.t.Logf("at the end: %+v", *v)
		}
	}
	c.t.Errorf("liveness: the cluster is not healthy %v after the last fault. %s", HealTime, c.UnfinishedSplit())
}

// Close stops all nodes and both networks.
func (c *Cluster) Close() {
	c.net.repair()
	c.Kill(c.Running(), false)
	c.net.close()
	c.clients.close()
	if c.logs.contains("whose log has diverged") {
		c.t.Error("a replica has found that its log diverged from its leader's")
	}

	// A bubble must end without goroutines. A read that several requests share outlives them until its own timeout.
	// A restored cluster leaves that wait to its original, which would otherwise have to be simulated meanwhile.
	if !c.restored {
		time.Sleep(time.Minute)
	}
}

// process returns the running process of a node, or nil.
func (c *Cluster) process(i int) *process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.processes[i]
}

// Nodes returns the number of machines that have ever run a node. Machines are started in the order of their indexes.
func (c *Cluster) Nodes() int { return int(c.used.Load()) }

// Life returns a number that changes with each start of a node, or 0 while the node is stopped.
func (c *Cluster) Life(i int) int {
	if p := c.process(i); p != nil {
		return p.number
	}
	return 0
}

// Await polls a condition in virtual time, and ends the test if it does not hold within two minutes.
func (c *Cluster) Await(what string, condition func() bool) {
	c.t.Helper()
	c.until(what, condition)
}

// TimeTolerance is the largest error of a timestamp while TimesAreReliable.
const TimeTolerance = 2 * clock.MaxSkew

// TimesAreReliable reports whether the running nodes with correct clocks have always outnumbered those with wrong
// clocks. Otherwise the cluster cannot identify the wrong clocks, and its timestamps may be wrong too.
func (c *Cluster) TimesAreReliable() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.clocksAgree
}

// compareClocks updates clocksAgree after a node has started or stopped, or its clock was changed. The caller holds mu.
func (c *Cluster) compareClocks() {
	correct, wrong := 0, 0
	for i, p := range c.processes {
		switch {
		case p == nil:
		case c.nodes[i].skew.Load() == 0:
			correct++
		default:
			wrong++
		}
	}
	c.clocksAgree = c.clocksAgree && (wrong == 0 || correct > max(wrong, 1))
}

// Stats counts what has happened in a cluster since its bootstrap.
type Stats struct {
	Elections   int64 `json:"elections"`
	Snapshots   int64 `json:"snapshots"`
	Interrupted int   `json:"caught"` // writes of clients that were in flight at a crash
}

// Stats returns the cluster's counts so far.
func (c *Cluster) Stats() Stats {
	c.mu.Lock()
	defer c.mu.Unlock()
	return Stats{Elections: c.elections.Load(), Snapshots: c.snapshots.Load(), Interrupted: c.interrupted}
}

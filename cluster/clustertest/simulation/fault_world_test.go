//go:build full

package simulation

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cairn/cluster"
	"cairn/cluster/clustertest"
	"cairn/cluster/hunt/document"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/partition"
	"cairn/fsm/partition/planted"
	"cairn/store"
	"cairn/store/storetest/crashfs"
)

// faultWorld is a cluster on simulated machines that can lose power. It implements clustertest.Cluster
// and runs in one synctest bubble.
type faultWorld struct {
	*churn
	log      *clustertest.Log
	logs     nodeLogs
	root     string // parent of all data directories
	elect    atomic.Int64
	snaps    atomic.Int64  // snapshots taken
	joined   atomic.Int64  // see Nodes
	trailing int           // see Config.Trailing
	replicas int           // see Config.Replicas
	stretch  time.Duration // multiplier of fault durations
	reassign time.Duration // see Config.ReassignAfter
	layout   clustertest.Layout
	accepted *commandSet // may be nil

	unloadAfter time.Duration // see faultSize

	joinToken atomic.Pointer[string]                 // replaces the initial one after a rotation
	onLog     atomic.Pointer[func(*simNode, string)] // called with each message that a node logs

	lives   []*life       // by node; nil if stopped. Guarded by mu, like nodes
	born    int           // processes started so far
	begins  chan struct{} // closed when the next submission or registration starts; see awaitInFlight
	spreads time.Time     // when the first late team is due; zero if there is none
	busy    int           // submissions in flight
	caught  int           // submissions that were in flight at a crash
	dates   bool          // correct clocks have always been a majority, so timestamps are checked

	archives []takenBackup         // see backUpForRestore
	giveaway *clustertest.Giveaway // nil if the run has none
	gala     *clustertest.Gala     // likewise
}

// life is one run of a node's process.
type life struct {
	number int
	node   *Node
	ctx    context.Context // canceled when the process ends
	end    func()
}

// machine is a node's disk and clock, which outlive its processes.
type machine struct {
	disk *crashfs.FS
	skew atomic.Int64 // wall clock offset in nanoseconds
	used atomic.Bool  // a process was started on it
	dead *atomic.Bool // the latest process was killed, so its errors are ignored

	bug    planted.Bug                                             // see plantPanics
	onDisk atomic.Pointer[func(path string, allocates bool) error] // see watchedFS
}

// shortTrailing is a Config.Trailing with which snapshots are frequent.
const shortTrailing = 8

// eagerUnload is a Config.UnloadAfter with which hunts are unloaded between two requests.
const eagerUnload = 400 * time.Millisecond

// newFaultWorld bootstraps a cluster, waits for it to converge, and creates the hunt and teams.
func newFaultWorld(t *testing.T, nodes, partitions, teams int, reassign time.Duration, rng *rand.Rand) *faultWorld {
	t.Helper()
	return newFaultWorldOf(t, faultSize{
		nodes: nodes, partitions: partitions, reassign: reassign, trailing: shortTrailing * rng.IntN(2),
		play: clustertest.Workload{Clients: teams, PerTeam: 1, Rounds: 1},
	}, rng)
}

// newFaultWorldOf is newFaultWorld for the parameters of a run. It creates the initial teams of its workload.
func newFaultWorldOf(t *testing.T, s faultSize, rng *rand.Rand) *faultWorld {
	t.Helper()
	w := &faultWorld{
		churn: newChurn(&sim{t: t, partitions: s.partitions, net: newMemNet()}, rng), root: scratch(t), stretch: 1,
		reassign: s.reassign, trailing: s.trailing, layout: s.play.Layout, begins: make(chan struct{}),
		replicas: s.replicas,
		accepted: s.accepted,
	}
	if w.layout != clustertest.Spread { // only small hunts are unloaded
		w.unloadAfter = s.unloadAfter
	}
	w.sim.stored, w.sim.tune = w.stored, w.tune
	for i := range s.nodes {
		w.add(i)
		if !w.start(i) {
			t.Fatalf("%s did not start", w.nodes[i].name)
		}
	}
	if s.replicas > 0 {
		w.awaitReplicas(s.replicas)
	}
	w.settle()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	info, _, err := w.live(0).CreateHunt(ctx, clustertest.Document(0))
	if err != nil {
		t.Fatal(err)
	}
	w.hunt = HuntRef{ID: info.ID, Incarnation: info.Incarnation}
	for i, team := range s.play.InitialTeams() {
		if _, err := w.Register(ctx, i%s.nodes, team); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

// Register implements clustertest.Registrar.
func (w *faultWorld) Register(ctx context.Context, i int, team fsm.TeamID) (created fsm.Time, err error) {
	defer w.inFlight()()
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		t, _, err := n.CreateTeam(ctx, &game.CreateTeam{
			Envelope: partition.Envelope{Hunt: w.hunt.ID, Incarnation: w.hunt.Incarnation, Team: team, Key: "create"},
			Name:     "T",
		})
		if err == nil {
			created = t.Created
		}
		return err
	})
	return created, err
}

// isSmall reports whether the hunt is small in the catalog of node i.
func (w *faultWorld) isSmall(i int) bool { return w.nodeAt(i).Meta.State().Layout(w.hunt).Small }

// scratch returns a temporary directory, in memory if possible, because the controller's log uses
// real fsyncs.
func scratch(t *testing.T) string {
	t.Helper()
	path, err := os.MkdirTemp("/dev/shm", "cairn-fault")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { os.RemoveAll(path) })
	return path
}

// reserve adds machines for nodes that may join, up to most in total.
func (w *faultWorld) reserve(most int) {
	for i := len(w.nodes); i < most; i++ {
		w.add(i)
	}
}

// add adds a machine.
func (w *faultWorld) add(i int) {
	name := fmt.Sprintf("n%d", i)
	trash := filepath.Join(w.root, name+".trash")
	if err := os.Mkdir(trash, 0o700); err != nil {
		w.t.Fatal(err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.nodes = append(w.nodes, &simNode{
		name: name, data: filepath.Join(w.root, name),
		machine: &machine{disk: crashfs.New(trash), dead: &atomic.Bool{}},
	})
	w.lives = append(w.lives, nil)
}

// stored returns the store options. It is called first when a process starts.
func (w *faultWorld) stored(sn *simNode) store.Options {
	sn.dead = &atomic.Bool{}
	return store.Options{
		FS: watchedFS{sn.disk, sn.machine}, Segment: 64 << 10, SnapshotsOf: replica.SnapshotsOf,
		OnFatal: w.onFatal(sn, "disk"),
	}
}

// onFatal returns a handler that fails the test on a fatal error of a live process.
func (w *faultWorld) onFatal(sn *simNode, what string) func(error) {
	dead := sn.dead
	return func(err error) {
		if !dead.Load() {
			w.t.Errorf("%s: %s: %v", sn.name, what, err)
		}
	}
}

func (w *faultWorld) tune(sn *simNode, c *cluster.Config) {
	c.ReassignAfter, c.Trailing = w.reassign, w.trailing
	c.Replicas = w.replicas
	c.UnloadAfter = w.unloadAfter
	if w.trailing == shortTrailing {
		c.PurgeDelay = 4 * time.Second // restarts, splits and moves then cause purges during faults
	}
	if w.layout != clustertest.Spread {
		c.Attach = attachDefault
	}
	plant(c, &sn.bug)
	w.useSecret(sn, c)
	c.Events.SnapshotTook = func(string, time.Duration) { w.snaps.Add(1) }
	if w.accepted != nil {
		c.Events.Applied = w.accepted.observe
	}
	c.Fatal = w.onFatal(sn, "fatal")
	if token := w.joinToken.Load(); token != nil && c.JoinToken != "" {
		c.JoinToken = *token
	}
	if os.Getenv("CAIRN_SEED") == "" { // a single seed prints its logs instead
		c.Logger = slog.New(slog.NewTextHandler(&w.logs, nil))
	}
	c.Logger = slog.New(watchedLog{c.Logger.Handler(), w, sn})
	c.Now = func() time.Time { return time.Now().Add(time.Duration(sn.skew.Load())) }
	c.Restart = func() { w.t.Errorf("%s requested a restart", sn.name) }
	c.Events.LeaderChanged = func(_ string, leads bool) {
		if leads {
			w.elect.Add(1)
		}
	}
}

// start starts a node. It returns false, leaving the node down, if it cannot reach the cluster in
// time.
func (w *faultWorld) start(i int) bool {
	sn := w.nodes[i]
	if sn.starting.Swap(true) { // by a concurrent fault; a second attempt would replace sn.dead
		return false
	}
	defer sn.starting.Store(false)
	sn.used.Store(true)
	n, dir, err := w.open(i, sn)
	if err != nil {
		w.t.Logf("%s did not start: %v", sn.name, err)
		w.renewJoinToken() // for the next attempt
		return false
	}
	w.adopt(i, n, dir)
	if damage := n.Replicas.Damaged(); len(damage) > 0 {
		w.t.Errorf("%s found its data damaged after a crash: %v", sn.name, damage)
	}
	return true
}

// adopt registers a started process.
func (w *faultWorld) adopt(i int, n *Node, dir *store.Dir) {
	ctx, end := context.WithCancel(context.Background())
	w.mu.Lock()
	defer w.mu.Unlock()
	w.born++
	w.joined.Store(max(w.joined.Load(), int64(i+1)))
	w.lives[i] = &life{number: w.born, node: n, ctx: ctx, end: end}
	w.nodes[i].node, w.nodes[i].dir = n, dir
	w.countClocks()
}

// sever makes processes fail at this instant, without waiting for them, so that their own goroutines
// can call it. die must follow. The caller holds mu.
func (w *faultWorld) sever(which []int, power bool) {
	for _, i := range which {
		if l, sn := w.lives[i], w.nodes[i]; l != nil {
			// Cut the clients and the network before the disk, so that nothing is acknowledged
			// after the last durable write.
			l.end()
			sn.dead.Store(true)
			w.net.kill(sn.name, power)
			if power {
				sn.disk.Cut()
			}
		}
	}
}

// die kills the processes of some nodes simultaneously, by a crash or a power cut.
func (w *faultWorld) die(rng *rand.Rand, which []int, power bool) {
	type victim struct {
		sn *simNode
		n  *Node
		d  *store.Dir
	}
	var victims []victim
	w.mu.Lock()
	w.caught += w.busy
	w.sever(which, power)
	for _, i := range which {
		if l := w.lives[i]; l != nil {
			sn := w.nodes[i]
			victims = append(victims, victim{sn, sn.node, sn.dir})
			sn.node, sn.dir, w.lives[i] = nil, nil, nil
		}
	}
	w.countClocks()
	w.mu.Unlock()
	tear, seed := rng.IntN(2) == 0, rng.Uint64()
	var all sync.WaitGroup
	for _, b := range victims {
		all.Go(func() {
			// Stopping can take seconds, in which the controller's log would still grow.
			b.n.Cancel()
			b.n.Meta.Close()
			b.n.Stop()
			if err := b.d.Close(); err != nil {
				w.t.Errorf("%s: close: %v", b.sn.name, err)
			}
			if power {
				if err := restoreDisk(b.sn, tear, rand.New(rand.NewPCG(seed, 1))); err != nil {
					w.t.Errorf("%s: restore the disk: %v", b.sn.name, err)
				}
			}
		})
	}
	all.Wait()
}

// retire stops the process of a node that has left.
func (w *faultWorld) retire(i int) {
	w.mu.Lock()
	sn, l := w.nodes[i], w.lives[i]
	n, dir := sn.node, sn.dir
	if l == nil { // already killed
		w.mu.Unlock()
		return
	}
	sn.node, sn.dir, w.lives[i] = nil, nil, nil
	w.mu.Unlock()
	l.end()
	n.Close()
	if err := dir.Close(); err != nil {
		w.t.Error(err)
	}
}

// close stops all nodes and the network.
func (w *faultWorld) close() {
	w.net.repair()
	w.die(w.rng, w.running(), false)
	w.net.close()
	time.Sleep(time.Minute) // reads that requests share outlive them, until a timeout of their own
}

// alive returns a node's running process, or nil.
func (w *faultWorld) alive(i int) *life {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lives[i]
}

// Nodes returns the number of machines that have run a node. They are started in order.
func (w *faultWorld) Nodes() int { return int(w.joined.Load()) }

// ask runs a client's call on a node. If the process dies meanwhile, the outcome is unknown.
func (w *faultWorld) ask(ctx context.Context, i int, call func(context.Context, *Node) error) error {
	w.mu.Lock()
	l := w.lives[i]
	w.mu.Unlock()
	if l == nil {
		return fsm.Errorf(fsm.Unavailable, "the node is not running")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()
	err := call(ctx, l.node)
	if l.ctx.Err() != nil {
		return fsm.Errorf(fsm.OutcomeUnknown, "the process died")
	}
	return err
}

// inFlight marks the start of a request for awaitInFlight, and returns the function that marks its end.
func (w *faultWorld) inFlight() (end func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.busy++
	close(w.begins)
	w.begins = make(chan struct{})
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.busy--
	}
}

func (w *faultWorld) Submit(
	ctx context.Context, i int, team fsm.TeamID, clue fsm.ClueID, answer, key string,
) (out clustertest.Result, err error) {
	defer w.inFlight()()
	began := time.Now()
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		s, err := n.Submit(ctx, Submission{Hunt: w.hunt, Team: team, Clue: clue, Answer: answer, Key: key})
		if err == nil {
			out = result(s)
		}
		return err
	})
	if err == nil {
		w.checkDate(out, began)
	}
	return out, err
}

// checkDate verifies a submission's timestamp despite skewed clocks. A wrong one would end a hunt
// early for all teams of a partition.
func (w *faultWorld) checkDate(r clustertest.Result, began time.Time) {
	w.mu.Lock()
	judged := w.dates
	w.mu.Unlock()
	early, late := began.Add(-2*clock.MaxSkew), time.Now().Add(2*clock.MaxSkew)
	if at := r.At.Std(); judged && (at.After(late) || !r.Replayed && at.Before(early)) {
		w.t.Errorf("times: %s, sent at %v and acknowledged at %v, has the timestamp %v",
			r.Key, began.UTC(), time.Now().UTC(), at)
	}
}

// countClocks disables checkDate unless the running nodes with correct clocks outnumber the
// others, because the cluster cannot otherwise identify the wrong ones. The caller holds mu.
func (w *faultWorld) countClocks() {
	right, wrong := 0, 0
	for i, l := range w.lives {
		switch {
		case l == nil:
		case w.nodes[i].skew.Load() == 0:
			right++
		default:
			wrong++
		}
	}
	w.dates = w.dates && (wrong == 0 || right > max(wrong, 1))
}

func (w *faultWorld) Team(ctx context.Context, i int, team fsm.TeamID) (clustertest.State, error) {
	s, _, err := w.readTeam(ctx, i, team, Default)
	return s, err
}

func (w *faultWorld) StaleTeam(ctx context.Context, i int, team fsm.TeamID) (clustertest.State, time.Duration, error) {
	return w.readTeam(ctx, i, team, Stale)
}

func (w *faultWorld) readTeam(
	ctx context.Context, i int, team fsm.TeamID, c Consistency,
) (out clustertest.State, age time.Duration, err error) {
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		t, old, err := n.Team(ctx, w.hunt, team, c)
		if err != nil {
			return err
		}
		age = time.Duration(old)
		out = clustertest.State{Score: t.Score, Solves: int(t.Solves)}
		for _, c := range t.Clues {
			out.Clues = append(out.Clues, clustertest.ClueState{
				ID: c.ID, Attempts: int(c.Attempts), Solved: c.SolvedAt != 0,
			})
		}
		return nil
	})
	return out, age, err
}

func (w *faultWorld) Hunt(ctx context.Context, i int) (version uint64, number int, err error) {
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		info, err := n.FreshHunt(ctx, w.hunt.ID)
		if err == nil {
			version, number = info.Version, documentOf(w.t, info)
		}
		return err
	})
	return version, number, err
}

func (w *faultWorld) Edit(ctx context.Context, i, number int, onto uint64) (version uint64, err error) {
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		info, err := n.PutHunt(ctx, w.hunt.ID, onto, clustertest.Document(number))
		if err == nil {
			version = info.Version
		}
		return err
	})
	return version, err
}

func (w *faultWorld) Table(ctx context.Context, i int) (out clustertest.Table, err error) {
	err = w.ask(ctx, i, func(_ context.Context, n *Node) error {
		st := n.Meta.State()
		out = clustertest.Table{Life: w.lifeOf(n), Version: st.TableVersion()}
		for _, row := range st.Partitions() {
			out.Epochs = append(out.Epochs, row.Epoch)
		}
		return nil
	})
	return out, err
}

// lifeOf returns the number of a running process.
func (w *faultWorld) lifeOf(n *Node) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, l := range w.lives {
		if l != nil && l.node == n {
			return l.number
		}
	}
	return 0
}

func (w *faultWorld) History(ctx context.Context, i int, team fsm.TeamID) (out []clustertest.Result, err error) {
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		for below := uint32(0); ; {
			page, _, err := n.Submissions(ctx, w.hunt, team, below, maxPage, Default)
			if err != nil {
				return err
			}
			for j := range page { // newest first
				r := result(&page[j])
				r.Answer, r.Replayed = page[j].Answer, false
				out = append([]clustertest.Result{r}, out...)
				below = page[j].Number
			}
			if below <= 1 {
				return nil
			}
		}
	})
	return out, err
}

// documentOf returns the number of a hunt's document.
func documentOf(t *testing.T, info *HuntInfo) int {
	doc, err := document.Parse(info.JSON)
	if err != nil {
		t.Error(err)
		return -1
	}
	return clustertest.NumberOf(doc.Title)
}

// nodeLogs collects the logs of all nodes, which a run that fails writes to its directory.
type nodeLogs struct {
	mu   sync.Mutex
	text []byte
}

func (l *nodeLogs) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text = append(l.text, line...)
	return len(line), nil
}

func (l *nodeLogs) contains(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return bytes.Contains(l.text, []byte(text))
}

func (l *nodeLogs) save(path string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return os.WriteFile(path, l.text, 0o600)
}

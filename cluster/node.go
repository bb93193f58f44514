package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/cores"
	"cairn/cluster/engine"
	"cairn/cluster/raftgroup"
	"cairn/cluster/transport"
	"cairn/fsm"
	"cairn/store"
)

// Node is one running member of a cluster.
//
//	requests --> router --+--> replicas (partition groups led here) --> store
//	                      +--> link --> the leader's node
//	control (controller group) --> members, table, catalog, tokens
//	keeper: what the state wishes of this node --> replicas started and dropped
//	reconciler: what the table wishes of groups led here --> one step at a time
//	reports: what this node knows --> the controller's leader
type Node struct {
	conf   Config
	clock  *clock
	began  time.Time // when Open did
	opened time.Time // when it was through; read only afterwards
	id     *identity
	log    *slog.Logger

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	link      *transport.Link
	book      *book
	router    *router
	peers     peers
	forward   *forwarder
	scheduler *admission.Scheduler
	control   *control
	replicas  *replicas
	hooks     engine.Hooks
	reports   *reports
	watcher   *watcher
	failover  *failover
	keys      atomic.Pointer[secrets]
	stopping  atomic.Bool
	anew      sync.Once       // see succeeded
	valid     context.Context // ends when this node's copy of the controller does not count any more
	void      context.CancelFunc
	caughtUp  atomic.Bool   // the controller's state was current once since the start, see serving
	moved     chan struct{} // the controller's state changed; cap 1

	disk      diskProbe
	discovery discovery

	handMu    sync.Mutex
	handedAny time.Time         // when this node last handed a group over, see awaitTransfer
	handed    map[uint32]handed // and each of them
}

// Founded is what founding a cluster yields: the only time the tokens are told.
type Founded struct {
	Cluster    string
	AdminToken string
	JoinToken  string
}

// Open starts a node. On an empty directory it founds a cluster, or joins one
// if Config.Join says so, retrying until ctx ends; otherwise it goes on as the
// member it was. tell is called with the tokens of a new cluster: if it fails or
// the process ends before it returns, the next start makes new tokens and tells
// them.
func Open(ctx context.Context, conf Config, tell func(Founded) error) (*Node, error) {
	conf = conf.WithDefaults()
	if err := conf.Validate(); err != nil {
		return nil, err
	}
	n := &Node{conf: conf, log: conf.Logger, began: time.Now(), clock: newClock(conf.Now), moved: make(chan struct{}, 1), handed: map[uint32]handed{}}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.valid, n.void = context.WithCancel(n.ctx)
	if err := n.start(ctx, tell); err != nil {
		n.stop()
		conf.Listener.Close() // the link's, once there is one
		return nil, err
	}
	n.opened = time.Now()
	return n, nil
}

func (n *Node) start(ctx context.Context, tell func(Founded) error) (err error) {
	if n.book, err = openBook(n.conf.Dir); err != nil {
		return fmt.Errorf("read the members' addresses: %w", err)
	}
	if n.id, err = n.establish(ctx); err != nil {
		return err
	}
	if n.id.Founding { // nobody could say more of its clock
		n.clock.settle()
	}
	n.log = n.log.With("node", n.conf.Name)
	n.router, n.forward = newRouter(n), newForwarder(n)
	n.hooks = n.conf.Attach(nodeEngine{n})
	n.scheduler = admission.NewScheduler(admission.Config{Admitted: n.conf.Events.Admitted, Rejected: n.conf.Events.Refused})
	n.peers = n.newPeers()
	n.reports, n.watcher, n.failover = newReports(n), &watcher{node: n}, newFailover(n)
	if n.replicas, err = newReplicas(n); err != nil {
		return err
	}
	if n.link, err = transport.New(transport.Config{
		Credentials: n.id.credentials(), Listener: n.conf.Listener, Dial: n.conf.Dial, Resolve: n.book.resolve,
		Handle: n.handle, HandleStream: n.handleStream, Join: n.handleJoin, Member: n.book.member, Reject: n.rejectPeer,
		Events: n.linkEvents(),
	}); err != nil {
		return fmt.Errorf("open the node port: %w", err)
	}
	if err := n.alone(); err != nil {
		return err
	}
	if err := n.openControl(ctx); err != nil {
		return err
	}
	if err := n.allowConfigured(); err != nil {
		return err
	}
	n.goes(func() { // from here on others are answered
		if err := n.link.Serve(); err != nil {
			n.conf.Fatal(fmt.Errorf("the node port failed: %w", err))
		}
	})
	if err := n.replicas.openLocal(); err != nil {
		return err
	}
	n.failover.begin()
	n.goes(func() { n.control.nudgeLoop(n.ctx) })
	n.goes(n.keep)
	n.goes(n.discover)
	n.goes(n.reconcile)
	n.goes(n.place)
	n.goes(n.maintain)
	n.goes(n.reports.send)
	n.goes(n.watcher.run)
	n.goes(n.failover.monitorController)
	n.goes(func() { n.reports.stall.run(n.ctx) })
	n.goes(n.depart)
	if n.id.Founding {
		return n.found(ctx, tell)
	}
	return nil
}

// goes runs f as a goroutine that stop waits for.
func (n *Node) goes(f func()) {
	n.running.Add(1)
	go func() {
		defer n.running.Done()
		f()
	}()
}

// tick is for what the node does every d: all of it at common moments, see cores.Next.
func (n *Node) tick(d time.Duration) <-chan time.Time {
	return time.After(cores.Next(d, n.conf.Phase))
}

// openControl opens this node's replica of the controller group.
func (n *Node) openControl(ctx context.Context) error {
	if n.id.Resuming > 0 {
		return errors.New("the recovery of the controller from this node's copy was not completed: run \"cairn operator raft recover --accept-loss\" on this directory again")
	}
	if err := n.finishRenewal(); err != nil {
		return err
	}
	if n.id.Renew > 0 {
		if err := n.putControllerAside(); err != nil {
			return err
		}
		if err := n.renewController(ctx, errSucceeded); err != nil {
			return err
		}
	}
	st, snaps, err := n.openControlStorage()
	if errors.Is(err, store.ErrCorrupt) {
		if err := n.renewController(ctx, err); err != nil {
			return err
		}
		st, snaps, err = n.openControlStorage()
	}
	if err != nil {
		return err
	}
	c := &control{node: n, machine: newControlMachine(n.pokeMoved), nudge: make(chan struct{}, 1), rounds: make(chan struct{}, maxRounds)}
	c.group, err = raftgroup.Open(raftgroup.Config{
		ID: controllerGroup, Name: "controller", Replica: n.id.replica(), Machine: c.machine,
		Logs: st, Stable: st, Snapshots: snaps, Link: n.link, Unsent: transport.ErrUnsent,
		Timing: n.conf.Timing, Trailing: n.conf.Trailing, Now: n.clock.Now, Phase: n.conf.Phase, Logger: n.log, Fatal: n.conf.Fatal, OnSuperseded: n.succeeded,
		OnLeader:   func(leads bool, term uint64) { n.leaderChanged("controller", leads, term); n.pokeMoved() },
		OnSnapshot: func(d time.Duration) { n.conf.Events.SnapshotTook("controller", d) },
	})
	if err != nil {
		return err
	}
	n.control = c
	if n.id.Founding {
		return c.group.Bootstrap()
	}
	return nil
}

func (n *Node) openControlStorage() (*store.ControllerStore, *store.Snapshots, error) {
	st, err := n.conf.Dir.OpenController(n.id.replica().String())
	if err != nil {
		return nil, nil, fmt.Errorf("open the controller's log: %w", err)
	}
	snaps, err := n.conf.Dir.Snapshots("controller")
	if err != nil {
		return nil, nil, fmt.Errorf("open the controller's snapshots: %w", err)
	}
	return st, snaps, verifyStorage(st, snaps)
}

func (n *Node) leaderChanged(group string, leads bool, term uint64) {
	n.log.Info("leadership changed", "group", group, "leads", leads, "term", term)
	n.conf.Events.LeaderChanged(group, leads)
}

func (n *Node) pokeMoved() {
	select {
	case n.moved <- struct{}{}:
	default:
	}
}

// groups are all that have a replica here, the controller's first.
func (n *Node) groups() []*raftgroup.Group {
	groups := []*raftgroup.Group{n.control.group}
	for _, r := range n.replicas.all() {
		groups = append(groups, r.group)
	}
	return groups
}

// localGroup returns this node's replica of a group, nil if it has none.
func (n *Node) localGroup(g uint32) *raftgroup.Group {
	if g == controllerGroup {
		return n.control.group
	}
	if r := n.replicas.get(fsm.PartitionID(g - 1)); r != nil {
		return r.group
	}
	return nil
}

// ID is this node's identity, Cluster the cluster's.
func (n *Node) ID() fsm.NodeID  { return n.id.Node }
func (n *Node) Cluster() string { return n.id.Cluster }

// Name is what people call the node.
func (n *Node) Name() string { return n.conf.Name }

// Close retires the node and stops. Requests under way end with what they got; the
// node's data is on disk.
func (n *Node) Close() error {
	n.Retire()
	n.stop()
	return nil
}

// stop ends everything in reverse order of start.
func (n *Node) stop() {
	n.cancel()
	if n.replicas != nil {
		n.replicas.close()
	}
	if n.control != nil {
		n.control.group.Close()
	}
	if n.link != nil {
		n.link.Close()
		n.peers.Wait()
	}
	n.running.Wait()
}

// refusalEvery is how often the log is told of refused connections, at most: anybody can
// knock. How many were left out goes with the next.
const refusalEvery = time.Second

func (n *Node) linkEvents() transport.EventListener {
	var told, skipped atomic.Int64 // when, in nanoseconds since 1970
	return transport.EventListener{
		DialFailed: func(node fsm.NodeID, err error) {
			n.log.Debug("a member cannot be reached", "member", node, "err", err)
		},
		Disconnected: func(node fsm.NodeID, err error) {
			n.log.Info("the connection to a member ended", "member", node, "err", err)
			n.failover.hungUp(node)
		},
		InboundClosed: n.failover.hungUp,
		Rejected: func(remote string, err error) {
			level := slog.LevelWarn
			if errors.Is(err, io.EOF) { // it said nothing: somebody looked whether there is a port
				level = slog.LevelDebug
			}
			if !n.log.Enabled(n.ctx, level) {
				return
			}
			last, now := told.Load(), time.Now().UnixNano()
			if now-last < int64(refusalEvery) || !told.CompareAndSwap(last, now) {
				skipped.Add(1)
				return
			}
			n.log.Log(n.ctx, level, "a connection was refused", "remote", remote, "err", err, "others", skipped.Swap(0))
		},
		AcceptFailed: func(err error) { n.log.Error("the node port cannot accept", "err", err) },
	}
}

// handle answers a call from another node.
func (n *Node) handle(ctx context.Context, from fsm.NodeID, kind uint8, g uint32, body []byte) ([]byte, error) {
	if kind < uint8(raftgroup.KindEnd) {
		local := n.localGroup(g)
		if local == nil {
			return nil, fsm.Errorf(fsm.NotFound, "no replica of group %d is here", g)
		}
		return local.Serve(ctx, from, raftgroup.Kind(kind), body)
	}
	switch kind {
	case kindControl:
		return n.serveControl(from, body)
	case kindControlSync:
		return n.serveControlSync()
	case kindReport:
		return n.reports.receive(from, body)
	case kindView:
		return n.reports.serveView()
	case kindStatus:
		return packView(n.peerStatus())
	case kindRenew:
		return n.serveRenew(ctx, from)
	case kindApplied:
		return n.serveApplied(ctx, body)
	case kindHello:
		return n.serveHello(), nil
	case kindMembers:
		return n.serveMembers(from, string(body))
	case kindNominate:
		return nil, n.serveNominate(g, body)
	case kindStateHash:
		return n.serveStateHash(ctx, fsm.PartitionID(g-1), body)
	}
	r := n.serving(fsm.PartitionID(g - 1))
	if g == controllerGroup || r == nil {
		return nil, &fsm.Error{Kind: fsm.NotLeader} // no hint: not a replica of this group
	}
	switch kind {
	case kindCommands, kindFollowed:
		return r.serveCommands(ctx, body, kind == kindFollowed)
	case kindQuery:
		return r.serveQuery(ctx, body)
	case kindConfig:
		return r.serveConfig(ctx)
	case kindCheckpoint:
		return r.serveCheckpoint(ctx)
	}
	return nil, fsm.Errorf(fsm.Invalid, "call of unknown kind %d: this node may be older than its caller", kind)
}

// handleStream takes a snapshot that a leader sends.
func (n *Node) handleStream(from fsm.NodeID, kind uint8, g uint32, c net.Conn) {
	local := n.localGroup(g)
	if local == nil || raftgroup.Kind(kind) != raftgroup.KindSnapshot {
		return
	}
	if err := local.ServeSnapshot(from, c); err != nil {
		n.log.Warn("receiving a snapshot failed", "group", local.Name(), "from", from, "err", err)
	}
}

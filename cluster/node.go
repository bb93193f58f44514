package cluster

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/admission"
	"cairn/cluster/auth"
	"cairn/cluster/clock"
	"cairn/cluster/coordinator"
	"cairn/cluster/engine"
	"cairn/cluster/heartbeat"
	"cairn/cluster/identity"
	"cairn/cluster/membership"
	"cairn/cluster/meta"
	"cairn/cluster/raftgroup"
	"cairn/cluster/replica"
	"cairn/cluster/rpc"
	"cairn/cluster/transport"
	"cairn/fsm"
	"cairn/fsm/controller"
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
	clock  *clock.Clock
	opened time.Time // when it was through; read only afterwards
	id     *identity.Identity
	log    *slog.Logger

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	link        *transport.Link
	book        *identity.AddressBook
	router      *rpc.Router
	scheduler   *admission.Scheduler
	meta        *meta.Group
	replicas    *replica.Set
	client      *replica.Client
	manager     *replica.Manager
	leadership  *replica.Leadership
	hooks       engine.Hooks
	auth        *auth.Service
	membership  *membership.Service
	heartbeats  *heartbeat.Sender
	coordinator *coordinator.Coordinator
	admin       *admin.Service

	disk diskProbe
}

// Open starts a node. On an empty directory it founds a cluster, or joins one
// if Config.Join says so, retrying until ctx ends; otherwise it goes on as the
// member it was. tell is called with the tokens of a new cluster: if it fails or
// the process ends before it returns, the next start makes new tokens and tells
// them.
func Open(ctx context.Context, conf Config, tell func(membership.InitialTokens) error) (*Node, error) {
	conf = conf.WithDefaults()
	if err := conf.Validate(); err != nil {
		return nil, err
	}
	n := &Node{conf: conf, log: conf.Logger, clock: clock.New(conf.Now, conf.Phase)}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	if err := n.start(ctx, tell); err != nil {
		n.stop()
		conf.Listener.Close() // the link's, once there is one
		return nil, err
	}
	n.opened = time.Now()
	return n, nil
}

func (n *Node) start(ctx context.Context, tell func(membership.InitialTokens) error) (err error) {
	if n.book, err = identity.OpenAddressBook(n.conf.Dir); err != nil {
		return fmt.Errorf("read the members' addresses: %w", err)
	}
	if n.id, err = membership.Establish(ctx, n.membershipConfig()); err != nil {
		return err
	}
	if n.id.Bootstrapping { // nobody could say more of its clock
		n.clock.Settle()
	}
	n.conf.Name, n.conf.Zone = n.id.Name, n.id.Zone
	n.log = n.log.With("node", n.conf.Name)
	n.scheduler = admission.NewScheduler(admission.Config{Admitted: n.conf.Events.Admitted, Rejected: n.conf.Events.Rejected})
	if err := n.connect(); err != nil {
		return err
	}
	n.buildControlPlane()
	n.hooks = n.conf.Attach(nodeEngine{n})
	if err := n.membership.CheckNotRunning(n.ctx); err != nil {
		return err
	}
	if err := n.meta.Open(ctx, n.membership.Renew); err != nil {
		return err
	}
	if err := n.membership.AllowConfigured(); err != nil {
		return err
	}
	n.goes(func() { // from here on others are answered
		if err := n.link.Serve(); err != nil {
			n.conf.Fatal(fmt.Errorf("the node port failed: %w", err))
		}
	})
	if err := n.replicas.Open(n.hooks); err != nil {
		return err
	}
	n.leadership.Start()
	n.goes(func() { n.meta.Run(n.ctx) })
	n.goes(n.keep)
	n.goes(func() { n.membership.Discover(n.ctx) })
	n.goes(func() { replica.NewReconciler(n.replicas, n.leadership, n.coordinator.Unfit).Run(n.ctx) })
	n.goes(func() { n.coordinator.Run(n.ctx) })
	n.goes(n.maintain)
	n.goes(func() { n.heartbeats.Run(n.ctx) })
	n.goes(n.awaitRemoval)
	if n.id.Bootstrapping {
		return n.bootstrap(ctx, tell)
	}
	return nil
}

// connect creates the transport, the router and the controller group. Nothing is served yet.
func (n *Node) connect() (err error) {
	n.link, err = transport.New(transport.Config{
		Credentials: n.id.Credentials(), Listener: n.conf.Listener, Dial: n.conf.Dial, Resolve: n.book.Resolve,
		Handle: func(ctx context.Context, from fsm.NodeID, method uint8, group uint32, body []byte) ([]byte, error) {
			return n.router.Serve(ctx, from, method, group, body)
		},
		HandleStream: func(from fsm.NodeID, kind uint8, group uint32, c net.Conn) {
			n.replicas.ServeStream(from, kind, group, c)
		},
		Join: func(ctx context.Context, remote string, pub *ecdsa.PublicKey, req []byte) ([]byte, error) {
			return n.membership.HandleJoin(ctx, remote, pub, req)
		},
		Reject: func(id fsm.NodeID) error { return n.membership.RejectPeer(id) },
		Member: n.book.Allows, Events: n.linkEvents(),
	})
	if err != nil {
		return fmt.Errorf("open the node port: %w", err)
	}
	locator := &replica.Locator{Members: n.book}
	n.router = rpc.NewRouter(n.ctx, rpc.Config{
		Self: n.id.Node, Link: n.link, Locator: locator, Member: n.book.Allows, Logger: n.log,
		Forwarded: n.conf.Events.Forwarded, Unresponsive: n.conf.Events.Unresponsive,
	})
	n.meta = meta.New(n.ctx, meta.Config{Dir: n.conf.Dir, Identity: n.id, Router: n.router, Raft: n.raftConfig(meta.Name), Restart: n.conf.Again})
	n.replicas, err = replica.NewSet(n.ctx, replica.Config{
		Dir: n.conf.Dir, Identity: n.id, Clock: n.clock, Router: n.router, Meta: n.meta, Raft: n.raftConfig,
		Tracer: n.conf.Tracer, Logger: n.log, Fatal: n.conf.Fatal, Committed: n.conf.Events.Committed, Rejected: n.conf.Events.Rejected,
	})
	if err != nil {
		return err
	}
	locator.Set = n.replicas
	n.client, n.leadership = replica.NewClient(n.replicas), replica.NewLeadership(n.replicas)
	n.manager = replica.NewManager(n.replicas, func() []fsm.PartitionID { return n.heartbeats.LastResponse().Lost })
	return nil
}

// buildControlPlane creates the components that run on top of the controller group and the replicas.
func (n *Node) buildControlPlane() {
	n.auth = auth.New(n.id, n.meta, n.clock, n.log)
	n.membership = membership.New(n.membershipConfig(), membership.Components{Identity: n.id, Link: n.link, Router: n.router, Meta: n.meta, Auth: n.auth})
	n.heartbeats = heartbeat.NewSender(heartbeat.Config{
		Meta: n.meta, Router: n.router, Clock: n.clock, Dir: n.conf.Dir, Source: n.replicas, Bar: n.leadership.Bar, Advertise: n.conf.Advertise, Log: n.log,
	})
	poller := heartbeat.NewPoller(n.heartbeats, n.book)
	n.coordinator = coordinator.New(coordinator.Config{
		Meta: n.meta, Router: n.router, Clock: n.clock, Poller: poller, Leadership: n.leadership,
		RaftHeartbeat: n.conf.Timing.Heartbeat, Reassigned: n.conf.Events.Reassigned, Log: n.log,
	})
	n.admin = admin.New(admin.Config{
		Meta: n.meta, Router: n.router, Clock: n.clock, Poller: poller, Replicas: n.replicas, Diverged: n.conf.Events.Diverged, Log: n.log,
	})
}

func (n *Node) membershipConfig() membership.Config {
	c := n.conf
	return membership.Config{
		Dir: c.Dir, Book: n.book, Clock: n.clock, Dial: c.Dial, Log: n.log,
		Name: c.Name, Zone: c.Zone, Advertise: c.Advertise, HTTP: c.HTTP, Version: c.Version,
		Join: c.Join, JoinToken: c.JoinToken, ExpectCluster: c.ExpectCluster,
	}
}

// bootstrap creates a new cluster on this node and passes its tokens to deliver.
func (n *Node) bootstrap(ctx context.Context, deliver func(membership.InitialTokens) error) error {
	return n.membership.Bootstrap(ctx, membership.Bootstrap{
		Partitions: cmp.Or(n.conf.Partitions, DefaultPartitions),
		Settings: controller.Settings{
			NodeTimeout:   cmp.Or(n.conf.NodeTimeout, DefaultNodeTimeout).Microseconds(),
			ReassignAfter: cmp.Or(n.conf.ReassignAfter, DefaultReassignAfter).Microseconds(),
		},
		Start: n.replicas.Bootstrap,
		Deliver: func(tokens membership.InitialTokens) error {
			n.heartbeats.Send(n.ctx) // the previous one may lack some partitions, which would appear lost
			return deliver(tokens)
		},
	})
}

// awaitRemoval calls Config.Left once this node is no longer a member.
func (n *Node) awaitRemoval() {
	if n.membership.AwaitRemoval(n.ctx, func() bool { return len(n.replicas.All()) == 0 }) {
		n.log.Info("this node has left the cluster or was removed; the machine can join again with an empty data directory")
		n.leadership.SetDraining(true)
		n.conf.Left()
	}
}

// Auth returns the node's token service.
func (n *Node) Auth() *auth.Service { return n.auth }

// Admin returns the service for the operator's commands.
func (n *Node) Admin() *admin.Service { return n.admin }

// raftConfig returns the settings and callbacks that all Raft groups of the node share.
func (n *Node) raftConfig(name string) raftgroup.Config {
	return raftgroup.Config{
		Link: n.link, Unsent: transport.ErrUnsent, Timing: n.conf.Timing, Trailing: n.conf.Trailing,
		Now: n.clock.Now, Phase: n.conf.Phase, Logger: n.log, Fatal: n.conf.Fatal,
		OnLeader:   func(leads bool, term uint64) { n.leaderChanged(name, leads, term) },
		OnSnapshot: func(d time.Duration) { n.conf.Events.SnapshotTook(name, d) },
	}
}

// goes runs f as a goroutine that stop waits for.
func (n *Node) goes(f func()) {
	n.running.Add(1)
	go func() {
		defer n.running.Done()
		f()
	}()
}

func (n *Node) leaderChanged(group string, leads bool, term uint64) {
	n.log.Info("leadership changed", "group", group, "leads", leads, "term", term)
	n.conf.Events.LeaderChanged(group, leads)
}

// ID is this node's identity, Cluster the cluster's.
func (n *Node) ID() fsm.NodeID  { return n.id.Node }
func (n *Node) Cluster() string { return n.id.Cluster }

// Name is what people call the node.
func (n *Node) Name() string { return n.conf.Name }

// Retire transfers all leadership away and declines more. The node still routes requests. It may
// be called more than once.
func (n *Node) Retire() { n.leadership.Drain() }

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
		n.replicas.Close()
	}
	if n.meta != nil {
		n.meta.Close()
	}
	if n.link != nil {
		n.link.Close()
		n.router.Wait()
	}
	n.running.Wait()
	if n.leadership != nil {
		n.leadership.Wait()
	}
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
			n.leadership.Disconnected(node)
		},
		InboundClosed: func(node fsm.NodeID) { n.leadership.Disconnected(node) },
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

package cluster

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/admission"
	"cairn/cluster/auth"
	"cairn/cluster/backup"
	"cairn/cluster/engine"
	"cairn/cluster/internal/blobs"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/coordinator"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/history"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/membership"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/oldimage"
	"cairn/cluster/internal/placement"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rotation"
	"cairn/cluster/internal/rpc"
	"cairn/cluster/internal/transport"
	"cairn/cluster/upgrade"
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// Node is a running member of a cluster. It creates the components (see wiring.go), starts and stops them,
// and reports readiness. It has no logic of the cluster itself, and no component refers back to it. It is
// safe for concurrent use.
//
// The data plane serves requests. An arrow is a call.
//
//	application (the game)
//	  | engine.Engine
//	  v
//	nodeEngine --> admission.Scheduler            waits for a permit, or sheds the request
//	  |
//	  v
//	replica.Client --> rpc.Router                 finds the partition's leader, and retries
//	                     |      |
//	        on this node |      | on another node
//	                     |      v
//	                     |    transport.Link <--> other nodes
//	                     |      |        ^
//	                     v      v        | Raft's messages
//	                   replica.Set --> raftgroup --> store
//	                     | engine.Hooks
//	                     v
//	                   application                prepares commands, evaluates queries
//
// The control plane decides where replicas run. An arrow is a flow of data, and the flow is a loop.
//
//	replica.Set --> heartbeat.Sender --> coordinator      acts only on the controller's leader
//	  ^                                    |
//	  |                                    v commands
//	  |                                  meta.Group <---- admin, auth, membership, rotation, upgrade
//	  |                                    |
//	  |                                    v the partition table, on every node
//	  +--- replica.Manager <---------------+              starts and drops the local replicas
//	  +--- replica.Reconciler <------------+              changes the voters of the groups led here
type Node struct {
	conf  Config
	clock *clock.Clock
	id    *identity.Identity
	log   *slog.Logger

	started   time.Time
	restarted bool                                  // this process has not created the cluster
	confirmed atomic.Pointer[engine.ConfirmedClock] // nil until the clock is worth observing

	ctx     context.Context // ends when the node stops
	cancel  context.CancelFunc
	running sync.WaitGroup // the node's own goroutines
	tasks   *engine.Tasks  // the application's goroutines

	// Communication with other nodes.
	link        *transport.Link
	addressBook *identity.AddressBook // the members' addresses; also the allow-list of the node port
	certs       *rotation.Certificates
	router      *rpc.Router

	// The Raft groups on this node.
	meta       *meta.Group  // the controller
	replicas   *replica.Set // the partitions
	manager    *replica.Manager
	leadership *replica.Leadership

	// The protection against old disk images.
	images     *oldimage.Checker
	terms      *oldimage.TermFile
	oldImageAt time.Time                  // when this process found its directory to be one; otherwise zero
	diverged   atomic.Pointer[divergence] // see reportLosses

	// The path of a request.
	engine    *nodeEngine
	hooks     engine.Hooks
	scheduler *admission.Scheduler
	turns     *admission.Turns
	client    *replica.Client
	blobs     *blobs.Service

	// The control plane.
	auth        *auth.Service
	rotation    *rotation.Service
	membership  *membership.Service
	heartbeats  *heartbeat.Sender
	coordinator *coordinator.Coordinator
	admin       *admin.Service
	backups     *backup.Service
	upgrades    *upgrade.Service
	exchange    *Exchange

	// Observations for readiness checks, warnings and metrics.
	history      *history.Recorder
	disk         diskProbe
	quarantined  atomic.Bool // the last result of Dir.HasQuarantine
	hostReplaced atomic.Bool // see SetHostReplaced
	logTimes     logTimeMonitor
	stores       []*storeMonitor
	foreign      *membership.ForeignPeers
}

// Open starts a node. On an empty data directory it joins the cluster at Config.Join, retrying until
// ctx ends, or bootstraps a new one: alone without Config.Join, or if its peers elect it. Otherwise
// it resumes as the member that it was.
//
// A new cluster's tokens are passed to deliver. If that fails, or the process exits before it returns,
// the next start creates and delivers new tokens.
func Open(ctx context.Context, conf Config, deliver func(InitialTokens) error) (*Node, error) {
	conf = conf.WithDefaults()
	if err := conf.Validate(); err != nil {
		return nil, err
	}

	// Nodes that look for a cluster poll each other's node port. So the port must be served before this
	// node has an identity, which the transport needs, and the listener gets two users.
	if len(conf.Join) > 0 {
		conf.Listener = transport.Share(conf.Listener)
	}

	n := &Node{conf: conf, log: conf.Logger, clock: clock.New(conf.Now, conf.Phase), started: time.Now()}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.tasks = engine.NewTasks(n.ctx)

	err := n.start(ctx)
	if err == nil && n.id.Bootstrapping {
		err = n.bootstrap(ctx, deliver)
	}
	if err != nil {
		n.stop()
		conf.Listener.Close() // in case the transport was never created
		return nil, err
	}

	n.engine.metadata.opened = time.Now()
	return n, nil
}

// start opens the node's Raft groups and starts its background work. After an error, the caller must call stop.
//
// The node serves Raft's messages as soon as its groups are open, because a quorum may depend on it. It serves
// requests for partitions only later, once it has seen a current controller state; see syncWithController.
func (n *Node) start(ctx context.Context) (err error) {
	// The identity comes from the data directory. On the first start, obtaining one may mean joining a cluster.
	if n.addressBook, err = identity.OpenAddressBook(n.conf.Dir); err != nil {
		return fmt.Errorf("read the member list: %w", err)
	}
	if n.id, err = membership.Establish(ctx, n.membershipConfig()); err != nil {
		return err
	}
	if n.id.Bootstrapping { // there is no other clock to compare with
		n.clock.Settle()
	}
	n.restarted = !n.id.Bootstrapping
	n.conf.Name = n.id.Name
	n.conf.Zone = n.id.Zone
	n.log = slog.New(namingHandler{n.log.Handler(), n.memberName}).With("node", n.conf.Name)

	if err := n.build(); err != nil {
		return err
	}

	if err := n.checkDirectory(); err != nil {
		return err
	}

	if err := n.meta.Open(ctx, n.membership.Renew); err != nil {
		return err
	}

	// The node port admits only members. The stored member list may be out of date, so the nodes in the
	// controller's Raft configuration are admitted too.
	if err := n.membership.AllowConfigured(); err != nil {
		return err
	}
	n.running.Go(func() {
		if err := n.link.Serve(); err != nil {
			n.conf.Fatal(fmt.Errorf("the node port failed: %w", err))
		}
	})

	if err := n.replicas.Open(n.hooks); err != nil {
		return err
	}
	n.leadership.Start()

	n.startLoops()
	return nil
}

// startLoops starts the node's background work, which runs until n.ctx ends.
func (n *Node) startLoops() {
	reconciler := replica.NewReconciler(
		n.replicas, n.leadership, n.coordinator.Unfit, n.blobs.Guard, n.blobs.Documents.Guard,
	)
	rebuilder := replica.NewRebuilder(n.client, n.backups.FetchState)
	unloadIdle := func(ctx context.Context) { n.replicas.UnloadIdle(ctx, n.conf.UnloadAfter) }
	loops := []func(context.Context){
		n.followController,             // completes the startup, then starts and drops replicas
		n.membership.Discover,          // refreshes a stale member list from other nodes
		n.rotation.Run,                 // renews the certificate and rotates the cluster's secrets
		reconciler.Run,                 // changes voters and leaders, and continues splits
		n.purgeLog,                     // removes erased data from the disk
		n.confirmClock,                 // observes the clock, for deletions by age
		n.saveTerms,                    // records which entries are committed
		n.reportLosses,                 // records that a diverged replica had writes that are lost
		n.coordinator.Run,              // detects failures and plans placement
		n.maintain,                     // calls the application's periodic work
		n.heartbeats.Run,               // reports this node's state to the controller's leader
		n.history.Run,                  // ends a sample of the guesses with every second
		n.awaitRemoval,                 // reports that this node is no longer a member
		n.exitIfDuplicate,              // exits if this process runs on a copy of another's directory
		n.blobs.Run,                    // repairs, verifies and collects uploaded files and documents
		n.backups.Run,                  // takes scheduled backups
		n.backups.RequestBackups,       // asks for a backup after an erasure or a revocation
		n.watchSpace,                   // checks the free disk space
		n.watchFiles,                   // exits if files of the data directory are deleted
		n.upgrades.Run,                 // finalizes upgrades that are due
		n.backups.ExpireUpgradeBackups, // deletes old backups that upgrades have taken
		n.backups.ExpireLocalBackups,   // deletes a single server's backups after they have ended
		n.backups.WatchFormer,          // notices when a former destination has been cleared
		n.backups.LogWarnings,          // logs problems with backups
		n.replicas.RecordSpreads,       // records hunts that have outgrown their home slot
		unloadIdle,                     // unloads idle hunts, and loads those that have work to do
		rebuilder.Run,                  // rebuilds followers that have quarantined a hunt
	}
	for _, loop := range loops {
		n.running.Go(func() { loop(admission.ForAllTenants(n.ctx, "a loop of the node")) })
	}

	for _, m := range n.stores {
		n.running.Go(func() { m.run(n.ctx, n.log, n.backups) })
	}
}

// bootstrap creates a new cluster on this node and passes its tokens to deliver.
func (n *Node) bootstrap(ctx context.Context, deliver func(InitialTokens) error) error {
	expected := placement.SplitView{Nodes: n.conf.BootstrapExpect, Min: n.conf.Partitions, Max: n.conf.MaxPartitions}
	return n.membership.Bootstrap(ctx, membership.Bootstrap{
		Partitions: expected.Want(),
		Settings: table.Settings{
			NodeTimeout:   cmp.Or(n.conf.NodeTimeout, DefaultNodeTimeout).Microseconds(),
			ReassignAfter: cmp.Or(n.conf.ReassignAfter, DefaultReassignAfter).Microseconds(),
		},
		Start: n.replicas.Bootstrap,
		Deliver: func(tokens InitialTokens) error {
			// Whoever gets the tokens may ask for the status at once. The last heartbeat may predate some
			// partitions, which would then appear to be lost.
			n.heartbeats.Send(n.ctx)
			return deliver(tokens)
		},
	})
}

// awaitRemoval calls Config.Left once this node is no longer a member.
func (n *Node) awaitRemoval(ctx context.Context) {
	hasNoReplicas := func() bool { return len(n.replicas.All()) == 0 }
	if n.membership.AwaitRemoval(ctx, hasNoReplicas) {
		n.log.Info(
			"this node has left the cluster or was removed; to join again, use a new data directory and keep this one until all partitions are ok",
		)
		n.leadership.SetDraining(true)
		n.conf.Left()
	}
}

// purgeLog removes erased data from the log that the partitions share, until ctx ends.
func (n *Node) purgeLog(ctx context.Context) {
	purge := func() {
		logs, err := n.conf.Dir.Logs()
		if err == nil {
			err = logs.Purge()
		}
		if err != nil && ctx.Err() == nil {
			n.log.Warn("cannot remove erased data from the disk; will retry", "err", err)
		}
	}

	early := time.After(n.conf.PurgeDelay / 3) // after the early purges of the groups

	// A purge copies the whole live log. Nodes that were started together must not do that at the same time, because a
	// commit would then find no fast majority.
	regular := time.After(rand.N(n.conf.PurgeDelay))
	for {
		select {
		case <-ctx.Done():
			return
		case <-early:
			if n.purgesEarly() {
				purge()
			}
		case <-regular:
			purge()
			regular = time.After(n.conf.PurgeDelay)
		}
	}
}

// purgesEarly reports whether it is time to purge what the last run has left. A single node may be a laptop on which
// no run lasts for PurgeDelay.
func (n *Node) purgesEarly() bool {
	return n.restarted && n.clock.Alone() && time.Since(n.started) >= n.conf.PurgeDelay/6
}

// exitIfDuplicate ends the process if another one runs as the same node, on a copy of the data directory, and has
// been running for longer.
func (n *Node) exitIfDuplicate(ctx context.Context) {
	if err := n.membership.AwaitCopy(ctx); err != nil {
		n.conf.Fatal(err)
	}
}

// ID returns the node's ID.
func (n *Node) ID() fsm.NodeID { return n.id.Node }

// Cluster returns the cluster's ID.
func (n *Node) Cluster() string { return n.id.Cluster }

// Name returns the node's display name.
func (n *Node) Name() string { return n.conf.Name }

// Auth returns the node's token service.
func (n *Node) Auth() *auth.Service { return n.auth }

// Keys returns the service that rotates the cluster's keys.
func (n *Node) Keys() *rotation.Service { return n.rotation }

// Admin returns the service for the operator's commands.
func (n *Node) Admin() *admin.Service { return n.admin }

// Backups returns the service that takes backups.
func (n *Node) Backups() *backup.Service { return n.backups }

// Upgrades returns the service that finalizes upgrades.
func (n *Node) Upgrades() *upgrade.Service { return n.upgrades }

// BeginShutdown fails the readiness check, transfers all leadership away and declines more. The node
// still routes requests. It may be called more than once.
func (n *Node) BeginShutdown() { n.leadership.Drain() }

// Close calls BeginShutdown and stops the node. Requests in flight may fail.
func (n *Node) Close() error {
	n.BeginShutdown()
	n.saveTermsNow()
	n.saveClock()
	n.stop()
	return nil
}

// stop stops whatever start has started. Since start may have failed at any point, any component may be nil.
func (n *Node) stop() {
	// End all work first. Closing the groups and the connections fails the calls that goroutines are blocked in.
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

	// Then wait for the goroutines, so that none uses the data directory after Close has returned.
	n.running.Wait()
	n.tasks.Wait()
	if n.blobs != nil {
		n.blobs.Wait()
	}
	if n.leadership != nil {
		n.leadership.Wait()
	}
}

// Internals are the parts of a node that simulations inspect and disturb.
type Internals struct {
	Config      Config
	Identity    *identity.Identity
	Clock       *clock.Clock
	Link        *transport.Link
	Book        *identity.AddressBook
	Router      *rpc.Router
	Scheduler   *admission.Scheduler
	Meta        *meta.Group
	Replicas    *replica.Set
	Client      *replica.Client
	Manager     *replica.Manager
	Leadership  *replica.Leadership
	Engine      engine.Engine
	Hooks       engine.Hooks
	Membership  *membership.Service
	Heartbeats  *heartbeat.Sender
	Coordinator *coordinator.Coordinator

	Cancel func() // interrupts the background work, without waiting for it
	Stop   func() // stops the node as a crash does, without transferring leadership
}

// Internals is for tests only.
func (n *Node) Internals() Internals {
	return Internals{
		Config:      n.conf,
		Identity:    n.id,
		Clock:       n.clock,
		Link:        n.link,
		Book:        n.addressBook,
		Router:      n.router,
		Scheduler:   n.scheduler,
		Meta:        n.meta,
		Replicas:    n.replicas,
		Client:      n.client,
		Manager:     n.manager,
		Leadership:  n.leadership,
		Engine:      n.engine,
		Hooks:       n.hooks,
		Membership:  n.membership,
		Heartbeats:  n.heartbeats,
		Coordinator: n.coordinator,
		Cancel:      n.cancel,
		Stop:        n.stop,
	}
}

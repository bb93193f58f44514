package cluster

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/admission"
	"cairn/cluster/auth"
	"cairn/cluster/backup"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/membership"
	"cairn/cluster/internal/oldimage"
	"cairn/cluster/internal/placement"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rotation"
	"cairn/cluster/internal/transport"
	"cairn/cluster/upgrade"
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// MaintainInterval is the period of engine.Hooks.Maintain.
const MaintainInterval = 2 * time.Second

// Node is a running member of a cluster. It starts and stops its Parts, and reports their state. It has no logic of the
// cluster itself, and no part refers back to it. It is safe for concurrent use.
type Node struct {
	parts *Parts

	ctx     context.Context // ends when the node stops
	cancel  context.CancelFunc
	running sync.WaitGroup // the node's own goroutines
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

	n := &Node{}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.parts = newParts(n.ctx, conf)

	err := n.start(ctx)
	if err == nil && n.parts.Identity.Bootstrapping {
		err = n.bootstrap(ctx, deliver)
	}
	if err != nil {
		n.stop()
		conf.Listener.Close() // in case the transport was never created
		return nil, err
	}

	n.parts.metadata.opened = time.Now()
	return n, nil
}

// start opens the node's Raft groups and starts its background work. After an error, the caller must call stop.
//
// The node serves Raft's messages as soon as its groups are open, because a quorum may depend on it. It serves
// requests for partitions only later, once it has seen a current controller state; see syncWithController.
func (n *Node) start(ctx context.Context) (err error) {
	p := n.parts

	// The identity comes from the data directory. On the first start, obtaining one may mean joining a cluster.
	if p.Book, err = identity.OpenAddressBook(p.Config.Dir); err != nil {
		return fmt.Errorf("read the member list: %w", err)
	}
	if p.Identity, err = membership.Establish(ctx, p.membershipConfig()); err != nil {
		return err
	}
	if p.Identity.Bootstrapping { // there is no other clock to compare with
		p.Clock.Settle()
	}
	p.Config.Name = p.Identity.Name
	p.Config.Zone = p.Identity.Zone

	if err := p.build(n.ctx); err != nil {
		return err
	}

	if err := n.checkDirectory(); err != nil {
		return err
	}

	if err := p.Meta.Open(ctx, p.metaHooks()); err != nil {
		return err
	}

	// The node port admits only members. The stored member list may be out of date, so the nodes in the
	// controller's Raft configuration are admitted too.
	if err := p.Membership.AllowConfigured(); err != nil {
		return err
	}
	n.running.Go(func() {
		if err := p.Link.Serve(p.linkHandlers()); err != nil {
			p.Config.Fatal(fmt.Errorf("the node port failed: %w", err))
		}
	})

	if err := p.Replicas.Open(p.replicaHooks()); err != nil {
		return err
	}
	p.Leadership.Start()

	n.startLoops()
	return nil
}

// checkDirectory looks for the two ways in which a copy of a data directory breaks Raft: a second process votes under
// the same name, or the copy has forgotten votes and entries. It must return before any replica is opened.
func (n *Node) checkDirectory() error {
	p := n.parts

	// Both checks wait for peers that are down, so they ask at the same time.
	asked := make(chan oldimage.Evidence, 1)
	n.running.Go(func() { asked <- p.Images.Ask(n.ctx) })
	if err := p.Membership.CheckNotRunning(n.ctx); err != nil {
		return err
	}
	if err := p.Images.Check(<-asked); err != nil {
		return fmt.Errorf("check whether the data directory is an old image: %w", err)
	}

	if p.Identity.OldImage {
		p.imageMonitor.foundAt = time.Now()
		p.Config.Waiting("the data directory is an old image; waiting for a quorum of the other nodes, " +
			"so start any that are down")
	}
	return nil
}

// startLoops starts the node's background work, which runs until n.ctx ends.
func (n *Node) startLoops() {
	p := n.parts
	reconciler := replica.NewReconciler(
		p.Replicas, p.Leadership, p.Coordinator.Unfit, p.Blobs.Guard, p.Blobs.Documents.Guard,
	)
	rebuilder := replica.NewRebuilder(p.Client, p.Backups.FetchState)
	unloadIdle := func(ctx context.Context) { p.Replicas.UnloadIdle(ctx, p.Config.UnloadAfter) }
	sendHeartbeats := func(ctx context.Context) { p.Heartbeats.Run(ctx, p.warnings.all) }
	loops := []func(context.Context){
		p.sync.run,                     // completes the startup, then starts and drops replicas
		p.Membership.Discover,          // refreshes a stale member list from other nodes
		p.Rotation.Run,                 // renews the certificate and rotates the cluster's secrets
		reconciler.Run,                 // changes voters and leaders, and continues splits
		p.purger.run,                   // removes erased data from the disk
		p.clockMonitor.run,             // observes the clock, for deletions by age
		p.imageMonitor.saveTerms,       // records which entries are committed
		p.imageMonitor.reportLosses,    // records that a diverged replica had writes that are lost
		p.Coordinator.Run,              // detects failures and plans placement
		n.maintain,                     // calls the application's periodic work
		sendHeartbeats,                 // reports this node's state to the controller's leader
		p.History.Run,                  // ends a sample of the guesses with every second
		n.awaitRemoval,                 // reports that this node is no longer a member
		n.exitIfDuplicate,              // exits if this process runs on a copy of another's directory
		p.Blobs.Run,                    // repairs, verifies and collects uploaded files and documents
		p.Backups.Run,                  // takes scheduled backups
		p.Backups.RequestBackups,       // asks for a backup after an erasure or a revocation
		p.disk.watchSpace,              // checks the free disk space
		p.disk.watchFiles,              // exits if files of the data directory are deleted
		p.Upgrades.Run,                 // finalizes upgrades that are due
		p.Backups.ExpireUpgradeBackups, // deletes old backups that upgrades have taken
		p.Backups.ExpireLocalBackups,   // deletes a single server's backups after they have ended
		p.Backups.WatchFormer,          // notices when a former destination has been cleared
		p.Backups.LogWarnings,          // logs problems with backups
		p.Replicas.RecordSpreads,       // records hunts that have outgrown their home slot
		unloadIdle,                     // unloads idle hunts, and loads those that have work to do
		rebuilder.Run,                  // rebuilds followers that have quarantined a hunt
	}
	for _, loop := range loops {
		n.running.Go(func() { loop(admission.ForAllTenants(n.ctx, "a loop of the node")) })
	}

	for _, m := range p.stores {
		n.running.Go(func() { m.run(n.ctx, p.log, p.Backups) })
	}
}

// bootstrap creates a new cluster on this node and passes its tokens to deliver.
func (n *Node) bootstrap(ctx context.Context, deliver func(InitialTokens) error) error {
	p := n.parts
	conf := p.Config
	expected := placement.SplitView{Nodes: conf.BootstrapExpect, Min: conf.Partitions, Max: conf.MaxPartitions}
	return p.Membership.Bootstrap(ctx, membership.Bootstrap{
		Partitions: expected.Want(),
		Settings: table.Settings{
			NodeTimeout:   cmp.Or(conf.NodeTimeout, DefaultNodeTimeout).Microseconds(),
			ReassignAfter: cmp.Or(conf.ReassignAfter, DefaultReassignAfter).Microseconds(),
		},
		Start: p.Replicas.Bootstrap,
		Deliver: func(tokens InitialTokens) error {
			// Whoever gets the tokens may ask for the status at once. The last heartbeat may predate some
			// partitions, which would then appear to be lost.
			p.Heartbeats.Send(n.ctx, p.warnings.all)
			return deliver(tokens)
		},
	})
}

// maintain calls Hooks.Maintain and checks the log times and the clock periodically, until ctx ends.
func (n *Node) maintain(ctx context.Context) {
	p := n.parts
	for p.Clock.AwaitTick(ctx, MaintainInterval) {
		p.Hooks.Maintain(ctx)
		if p.Clock.Settled() {
			p.logTimes.update(p.Clock.Time())
		}
		p.clockMonitor.logIfBehind()
	}
}

// awaitRemoval calls Config.Left once this node is no longer a member.
func (n *Node) awaitRemoval(ctx context.Context) {
	p := n.parts
	hasNoReplicas := func() bool { return len(p.Replicas.All()) == 0 }
	if p.Membership.AwaitRemoval(ctx, hasNoReplicas) {
		p.log.Info(
			"this node has left the cluster or was removed; to join again, use a new data directory and keep this one until all partitions are ok",
		)
		p.Leadership.SetDraining(true)
		p.Config.Left()
	}
}

// exitIfDuplicate ends the process if another one runs as the same node, on a copy of the data directory, and has
// been running for longer.
func (n *Node) exitIfDuplicate(ctx context.Context) {
	if err := n.parts.Membership.AwaitCopy(ctx); err != nil {
		n.parts.Config.Fatal(err)
	}
}

// ID returns the node's ID.
func (n *Node) ID() fsm.NodeID { return n.parts.Identity.Node }

// Cluster returns the cluster's ID.
func (n *Node) Cluster() string { return n.parts.Identity.Cluster }

// Name returns the node's display name.
func (n *Node) Name() string { return n.parts.Config.Name }

// Auth returns the node's token service.
func (n *Node) Auth() *auth.Service { return n.parts.Auth }

// Keys returns the service that rotates the cluster's keys.
func (n *Node) Keys() *rotation.Service { return n.parts.Rotation }

// Admin returns the service for the operator's commands.
func (n *Node) Admin() *admin.Service { return n.parts.Admin }

// Backups returns the service that takes backups.
func (n *Node) Backups() *backup.Service { return n.parts.Backups }

// Upgrades returns the service that finalizes upgrades.
func (n *Node) Upgrades() *upgrade.Service { return n.parts.Upgrades }

// Exchange returns the node's exchange.
func (n *Node) Exchange() *Exchange { return n.parts.Exchange }

// Ready reports whether this node should receive traffic. In a rolling restart, the next node may
// be stopped once all checks pass.
func (n *Node) Ready() []Check { return n.parts.readiness.ready() }

// Serving returns an error if the node is cut off, draining or stopping, so that clients with
// long-lived requests should move. Unlike Ready it is cheap, and ignores faults that do not keep the
// node from routing requests, such as a lagging replica.
func (n *Node) Serving() error { return n.parts.readiness.serving() }

// Live reports whether the process is free of deadlock, by taking the replica set's lock within a second.
func (n *Node) Live() []Check { return n.parts.readiness.live(n.ctx) }

// HasLostReplica reports whether a replica on this node is corrupt, or has been replaced with an empty replica that its
// partition cannot fill. A single node then needs a backup.
func (n *Node) HasLostReplica() bool { return n.parts.readiness.hasLostReplica() }

// SetHostReplaced sets or clears the warning that a proxy in front of this node replaces the Host header.
func (n *Node) SetHostReplaced(replaced bool) { n.parts.warnings.hostReplaced.Store(replaced) }

// BeginShutdown fails the readiness check, transfers all leadership away and declines more. The node
// still routes requests. It may be called more than once.
func (n *Node) BeginShutdown() { n.parts.Leadership.Drain() }

// Close calls BeginShutdown and stops the node. Requests in flight may fail.
func (n *Node) Close() error {
	n.BeginShutdown()
	n.parts.imageMonitor.saveTermsNow(n.ctx)
	n.parts.clockMonitor.save(n.ctx)
	n.stop()
	return nil
}

// stop stops whatever start has started. Since start may have failed at any point, any component may be nil.
func (n *Node) stop() {
	p := n.parts

	// End all work first. Closing the groups and the connections fails the calls that goroutines are blocked in.
	n.cancel()
	if p.Replicas != nil {
		p.Replicas.Close()
	}
	if p.Meta != nil {
		p.Meta.Close()
	}
	if p.Link != nil {
		p.Link.Close()
		p.Router.Wait()
	}

	// Then wait for the goroutines, so that none uses the data directory after Close has returned.
	n.running.Wait()
	p.tasks.Wait()
	if p.Blobs != nil {
		p.Blobs.Wait()
	}
	if p.Leadership != nil {
		p.Leadership.Wait()
	}
}

// Internals let a simulation inspect and disturb a node.
type Internals struct {
	*Parts
	Cancel func() // interrupts the background work, without waiting for it
	Stop   func() // stops the node as a crash does, without transferring leadership
}

// InternalsOf is for tests. It is a function so that the linker drops it: an exported method would stay in the program.
func InternalsOf(n *Node) Internals { return Internals{n.parts, n.cancel, n.stop} }

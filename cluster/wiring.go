package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/admission"
	"cairn/cluster/auth"
	"cairn/cluster/backup"
	"cairn/cluster/condition"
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
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rotation"
	"cairn/cluster/internal/rpc"
	"cairn/cluster/internal/transport"
	"cairn/cluster/upgrade"
	"cairn/fsm"
)

// Parts are the components of a node. Each is given the parts that it needs, and none is given the Parts or the Node.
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
type Parts struct {
	Config   Config
	Clock    *clock.Clock
	Identity *identity.Identity
	log      *slog.Logger
	started  time.Time

	// Communication with other nodes.
	Link    *transport.Link
	Book    *identity.AddressBook // the members' addresses; also the allow-list of the node port
	Certs   *rotation.Certificates
	Router  *rpc.Router
	foreign *membership.ForeignPeers

	// The Raft groups on this node.
	Meta       *meta.Group  // the controller
	Replicas   *replica.Set // the partitions
	Manager    *replica.Manager
	Leadership *replica.Leadership
	Images     *oldimage.Checker
	terms      *oldimage.TermFile
	purger     *logPurger
	sync       *controllerSync

	// The path of a request.
	Engine    engine.Engine
	Hooks     engine.Hooks
	Scheduler *admission.Scheduler
	Turns     *admission.Turns
	Client    *replica.Client
	Blobs     *blobs.Service
	metadata  *metadata
	space     *spaceGuard
	tasks     *engine.Tasks // the application's goroutines

	// The control plane.
	Auth        *auth.Service
	Rotation    *rotation.Service
	Membership  *membership.Service
	Heartbeats  *heartbeat.Sender
	Coordinator *coordinator.Coordinator
	Admin       *admin.Service
	Backups     *backup.Service
	Upgrades    *upgrade.Service
	Exchange    *Exchange

	// Observations for readiness checks, warnings and metrics.
	History      *history.Recorder
	clockMonitor *clockMonitor
	logTimes     *logTimeMonitor
	imageMonitor *imageMonitor
	disk         *diskMonitor
	stores       storeMonitors
	readiness    *readiness
	warnings     *warningCollector
}

// newParts returns the parts that exist before the node has an identity. The application's tasks end with ctx.
func newParts(ctx context.Context, conf Config) *Parts {
	return &Parts{
		Config:  conf,
		Clock:   clock.New(conf.Now, conf.Phase),
		log:     conf.Logger,
		started: time.Now(),
		tasks:   engine.NewTasks(ctx),
	}
}

// build creates the other parts and registers their RPC handlers. It needs Book and Identity, and starts nothing.
//
// Each part is created after those that it needs. The node port, the Raft groups and the heartbeat sender also call the
// parts above them, and get those callbacks when they are started: see linkHandlers, metaHooks, replicaHooks and
// Node.startLoops.
//
// Three fields are assigned late, because their holders have no start and are needed to create the field's value. All
// three are set before build returns:
//
//   - memberNames.meta: the logger names members from the controller's state, and the controller group logs.
//   - replica.Locator.Set: the router finds leaders in the replica set, which registers its handlers with the router.
//   - nodeEngine.hooks: the engine calls the application's hooks, which Config.Attach creates from the engine.
func (p *Parts) build(ctx context.Context) error {
	if err := p.buildDataPlane(ctx); err != nil {
		return err
	}
	p.buildControlPlane()
	p.buildMonitors()
	p.buildMaintenance(ctx)
	p.buildEngine()
	p.buildWarnings()
	return nil
}

// buildDataPlane creates the node port, the router, the controller group, and the partitions' replica set
// with the components that operate on it.
func (p *Parts) buildDataPlane(ctx context.Context) (err error) {
	names := &memberNames{}
	p.log = slog.New(namingHandler{p.log.Handler(), names.of}).With("node", p.Config.Name)

	p.foreign = membership.NewForeignPeers(p.log)
	events := transportEvents(p.log)
	events.ForeignCaller = p.foreign.CalledBy
	p.Certs = rotation.NewCertificates(p.Identity, p.Clock, p.Book.Allows, p.log)
	p.Link, err = p.Certs.NewLink(transport.Config{
		Listener:   p.Config.Listener,
		Dial:       p.Config.Dial,
		Resolve:    p.Book.Resolve,
		ProbeKinds: []uint8{uint8(rpc.IDPing)},
		Member:     p.Book.Allows,
		Patience:   p.Clock.Patience.Extra,
		Events:     events,
	})
	if err != nil {
		return fmt.Errorf("open the node port: %w", err)
	}

	// The router looks up leaders in the replica set, which in turn needs the router. So the locator is
	// completed below.
	locator := &replica.Locator{Members: p.Book}
	p.Router = rpc.NewRouter(ctx, rpc.Config{
		Self:         p.Identity.Node,
		Link:         p.Link,
		Locator:      locator,
		Member:       p.Book.Allows,
		Logger:       p.log,
		Patience:     p.Clock.Patience.Extra,
		Forwarded:    p.Config.Events.Forwarded,
		Unresponsive: p.Config.Events.Unresponsive,
	})

	// All Raft groups share these; see raftConfig.
	p.History = history.New(p.Clock.Now)
	p.terms = oldimage.OpenTermFile(p.Config.Dir)
	p.purger = &logPurger{
		dir:       p.Config.Dir,
		clock:     p.Clock,
		log:       p.log,
		delay:     p.Config.PurgeDelay,
		started:   p.started,
		restarted: !p.Identity.Bootstrapping,
	}

	p.Meta = meta.New(ctx, meta.Config{
		Dir:      p.Config.Dir,
		Identity: p.Identity,
		Router:   p.Router,
		Raft:     p.raftConfig(meta.Name),
		Restart:  p.Config.Restart,
		Applied:  p.History.NoteEntry,
	})
	names.meta = p.Meta

	p.Turns = admission.NewTurns(runtime.GOMAXPROCS(0), p.Config.Events.AwaitedTurn)
	p.Replicas, err = replica.NewSet(ctx, replica.Config{
		Turns:     p.Turns,
		Dir:       p.Config.Dir,
		Identity:  p.Identity,
		Clock:     p.Clock,
		Router:    p.Router,
		Meta:      p.Meta,
		Raft:      p.raftConfig,
		Tracer:    p.Config.Tracer,
		Logger:    p.log,
		Fatal:     p.Config.Fatal,
		Committed: p.Config.Events.Committed,
		Rejected:  p.Config.Events.Rejected,
	})
	if err != nil {
		return err
	}
	locator.Set = p.Replicas

	p.Client = replica.NewClient(p.Replicas)
	p.Leadership = replica.NewLeadership(p.Replicas)
	p.Images = oldimage.NewChecker(oldimage.Config{
		Dir:      p.Config.Dir,
		Identity: p.Identity,
		Book:     p.Book,
		Link:     p.Link,
		Router:   p.Router,
		Meta:     p.Meta,
		Replicas: p.Replicas,
		Log:      p.log,
	})
	p.Blobs, err = blobs.New(ctx, blobs.Config{
		Dir:      p.Config.Dir,
		Cluster:  p.Identity.Cluster,
		Router:   p.Router,
		Meta:     p.Meta,
		Replicas: p.Replicas,
		Clock:    p.Clock,
		Log:      p.log,
		Objects:  p.Config.Objects,
	})
	return err
}

// buildControlPlane creates the components that run on top of the controller group and the replicas.
func (p *Parts) buildControlPlane() {
	// Failure detection and placement, both automatic and on an operator's request.
	p.stores = newStoreMonitors(p.Config.Stores, p.Blobs, p.Config.Backups)
	p.Heartbeats = heartbeat.NewSender(heartbeat.Config{
		Meta:          p.Meta,
		Router:        p.Router,
		Clock:         p.Clock,
		Dir:           p.Config.Dir,
		Source:        p.Replicas,
		History:       p.History,
		CPU:           p.Config.CPU,
		CPUQuota:      p.Config.CPUQuota,
		Bar:           p.Leadership.Bar,
		Stores:        p.stores.results,
		Uptime:        p.Images.Uptime,
		SawUptimes:    p.Images.SawUptimes,
		WantReplicas:  p.Config.Replicas,
		MinPartitions: p.Config.Partitions,
		MaxPartitions: p.Config.MaxPartitions,
		Advertise:     p.Config.Advertise,
		Log:           p.log,
	})
	p.Manager = replica.NewManager(p.Replicas, func() []fsm.PartitionID { return p.Heartbeats.LastResponse().Lost })
	poller := heartbeat.NewPoller(p.Heartbeats, p.Book)
	p.Coordinator = coordinator.New(coordinator.Config{
		Meta:          p.Meta,
		Router:        p.Router,
		Clock:         p.Clock,
		Poller:        poller,
		Leadership:    p.Leadership,
		History:       p.History,
		RaftHeartbeat: p.Config.Timing.Heartbeat,
		ReassignAfter: p.Config.ReassignAfter,
		Reassigned:    p.Config.Events.Reassigned,
		Split:         p.Client.Split,
		DidSplit:      p.Config.Events.Split,
		Log:           p.log,
	})
	p.Admin = admin.New(admin.Config{
		Meta:     p.Meta,
		Router:   p.Router,
		Clock:    p.Clock,
		Poller:   poller,
		History:  p.History,
		Replicas: p.Replicas,
		Diverged: p.Config.Events.Diverged,
		Split:    p.Client.Split,
		DidSplit: p.Config.Events.Split,
		Log:      p.log,
	})

	// Who belongs to the cluster, and who may use it.
	p.Auth = auth.New(p.Identity, p.Meta, p.Clock, p.log)
	p.Membership = membership.New(p.membershipConfig(), membership.Components{
		Identity:       p.Identity,
		Link:           p.Link,
		Router:         p.Router,
		Meta:           p.Meta,
		Auth:           p.Auth,
		Foreign:        p.foreign,
		CheckRemovable: p.Admin.CheckRemovable,
	})
	p.Rotation = rotation.New(p.Certs, p.Meta, p.Router)
	p.Exchange = newExchange(p.Router, p.Book)
}

// buildMonitors creates the parts that observe the node's clock, disk and health.
func (p *Parts) buildMonitors() {
	dir := p.Config.Dir
	p.clockMonitor = &clockMonitor{clock: p.Clock, meta: p.Meta, dir: dir, log: p.log, started: p.started}
	p.logTimes = &logTimeMonitor{replicas: p.Replicas, log: p.log}
	p.disk = &diskMonitor{dir: dir, clock: p.Clock, log: p.log, lostFiles: p.Config.LostFiles}
	p.space = &spaceGuard{self: p.Identity.Node, dir: dir, meta: p.Meta, heartbeats: p.Heartbeats}
	p.imageMonitor = &imageMonitor{
		dir:      dir,
		clock:    p.Clock,
		meta:     p.Meta,
		replicas: p.Replicas,
		admin:    p.Admin,
		checker:  p.Images,
		terms:    p.terms,
	}
	p.readiness = &readiness{
		self:       p.Identity.Node,
		advertise:  p.Config.Advertise,
		clock:      p.Clock,
		router:     p.Router,
		meta:       p.Meta,
		replicas:   p.Replicas,
		manager:    p.Manager,
		leadership: p.Leadership,
		membership: p.Membership,
		heartbeats: p.Heartbeats,
		disk:       p.disk,
		logTimes:   p.logTimes,
	}
}

// buildMaintenance creates the parts that take backups, finalize upgrades and follow the controller.
func (p *Parts) buildMaintenance(ctx context.Context) {
	p.Backups = backup.New(ctx, backup.Config{
		Dir:      p.Config.Dir,
		Link:     p.Link,
		Router:   p.Router,
		Meta:     p.Meta,
		Replicas: p.Replicas,
		Blobs:    p.Blobs,
		Clock:    p.Clock,
		Auth:     p.Auth,
		Version:  p.Config.Version,
		Schedule: p.Config.Backups,
		Log:      p.log,

		ConfirmedNow: p.clockMonitor.confirmedNow,
		HasLostData: func() bool {
			return p.readiness.hasLostReplica() || len(p.Blobs.Lost(1)) > 0 || len(p.Replicas.QuarantinedHunts()) > 0
		},
	})
	p.Upgrades = upgrade.New(p.Router, upgrade.Config{
		Controller: p.Meta,
		Leads:      func() bool { return p.Meta.Raft().Leads() && p.Meta.Synced() },
		Backup:     p.Backups.SaveForUpgrade,
		Dir:        p.Config.Dir,
		Clock:      p.Clock,
		Version:    p.Config.Version,
		Log:        p.log,
	})
	p.sync = &controllerSync{
		conf:       p.Config,
		clock:      p.Clock,
		meta:       p.Meta,
		replicas:   p.Replicas,
		manager:    p.Manager,
		leadership: p.Leadership,
		membership: p.Membership,
		upgrades:   p.Upgrades,
		log:        p.log,
	}
}

// buildEngine creates the engine, and attaches the application to it.
func (p *Parts) buildEngine() {
	p.Scheduler = admission.NewScheduler(admission.Config{
		Admitted: p.Config.Events.Admitted,
		Rejected: p.Config.Events.Rejected,
		Tenant:   func(id fsm.HuntID) string { return p.Meta.State().Tenant(id) },
	})
	p.metadata = &metadata{
		Group:      p.Meta,
		version:    p.Config.Version,
		clock:      p.Clock,
		confirmed:  p.clockMonitor.confirmedNow,
		heartbeats: p.Heartbeats,
		space:      p.space,
	}
	e := &nodeEngine{
		scheduler: p.Scheduler,
		turns:     p.Turns,
		client:    p.Client,
		replicas:  p.Replicas,
		metadata:  p.metadata,
		space:     p.space,
		keyring:   p.Auth,
		blobs:     p.Blobs,
		documents: documents{p.Blobs.Documents, p.space},
		tasks:     p.tasks,
		proposed:  p.Backups.NoteAct,
		log:       p.log,
	}

	// The application needs the engine to create its hooks, and the engine needs the hooks to serve requests.
	e.hooks = p.Config.Attach(e)
	p.Engine, p.Hooks = e, e.hooks
}

// buildWarnings collects the warnings of all other parts, for the heartbeats.
func (p *Parts) buildWarnings() {
	p.warnings = &warningCollector{
		sources: []func() []condition.Warning{
			p.clockMonitor.warnings,
			p.logTimes.warnings,
			p.foreign.Warnings,
			p.Backups.Warnings,
			p.Replicas.Warnings,
			p.imageMonitor.warnings,
			p.Admin.Warnings,
		},
		process:    p.Config.Warnings,
		clock:      p.Clock,
		auth:       p.Auth,
		certs:      p.Certs,
		replicas:   p.Replicas,
		blobs:      p.Blobs,
		heartbeats: p.Heartbeats,
		hooks:      p.Hooks,
		disk:       p.disk,
		stores:     p.stores,
	}
}

func (p *Parts) linkHandlers() transport.Handlers {
	return transport.Handlers{
		Handle: p.Router.Serve,
		HandleStream: func(from fsm.NodeID, kind uint8, group uint32, c net.Conn) {
			if id := rpc.ID(kind); id == rpc.IDBackup || id == rpc.IDBackupPartition {
				p.Backups.ServeStream(id, group, c)
			} else {
				p.Replicas.ServeStream(from, kind, group, c)
			}
		},
		Join:   p.Membership.HandleJoin,
		Secret: transport.SecretServer{Secret: p.Config.Secret, Handle: p.Membership.HandleSecret},
		Reject: p.Membership.RejectPeer,
		Closed: p.Leadership.Disconnected,
	}
}

func (p *Parts) metaHooks() meta.Hooks {
	return meta.Hooks{
		Renew:      p.Membership.Renew,
		CheckVoter: p.Images.CheckVoter,
		Proposed:   p.Backups.NoteAct,
		Replicate:  p.Blobs.Documents.Replicate,
	}
}

func (p *Parts) replicaHooks() replica.Hooks {
	return replica.Hooks{
		Hooks:      p.Hooks,
		Files:      p.Blobs,
		OutOfSpace: p.space.partitionFullNow,
		CheckVoter: p.Images.CheckVoter,
	}
}

func (p *Parts) membershipConfig() membership.Config {
	c := p.Config
	shared, _ := c.Listener.(*transport.SharedListener) // see Open
	return membership.Config{
		Dir:               c.Dir,
		Book:              p.Book,
		Clock:             p.Clock,
		Dial:              c.Dial,
		Log:               p.log,
		Name:              c.Name,
		Zone:              c.Zone,
		Advertise:         c.Advertise,
		HTTP:              c.HTTP,
		Version:           c.Version,
		Join:              c.Join,
		JoinToken:         c.JoinToken,
		ExpectCluster:     c.ExpectCluster,
		Resolve:           c.Resolve,
		Waiting:           c.Waiting,
		Secret:            c.Secret,
		Listener:          shared,
		BootstrapExpect:   c.BootstrapExpect,
		InitialAdminToken: c.InitialAdminToken,
	}
}

// raftConfig returns the settings and callbacks that all Raft groups of the node share.
func (p *Parts) raftConfig(name string) raftgroup.Config {
	return raftgroup.Config{
		Link:       p.Link,
		Unsent:     transport.ErrUnsent,
		Timing:     p.Config.Timing,
		Trailing:   p.Config.Trailing,
		Now:        p.Clock.Now,
		Phase:      p.Config.Phase,
		Patience:   &p.Clock.Patience,
		Logger:     p.log,
		Fatal:      p.Config.Fatal,
		PurgeDelay: p.Config.PurgeDelay,
		PurgeEarly: p.purger.purgesEarly,
		SavedTerms: p.terms.Terms,
		OnLeader: func(leads bool, term uint64) {
			attrs := []any{"group", name, "leads", leads}
			if leads {
				attrs = append(attrs, "term", term)
			}
			p.log.Info("leadership changed", attrs...)
			p.Config.Events.LeaderChanged(name, leads)
		},
		OnElected: func(group uint32, transferred bool) {
			p.History.NoteElection(electionEvent(group, transferred))
			if !transferred {
				p.Config.Events.Elected(name)
			}
		},
		OnApplied:  p.Config.Events.Applied,
		OnSnapshot: func(d time.Duration) { p.Config.Events.SnapshotTook(name, d) },
	}
}

// electionEvent describes that this node has become the leader of a group.
func electionEvent(group uint32, transferred bool) history.Event {
	e := history.Event{Kind: history.Election, Controller: group == rpc.ControllerGroup}
	if transferred {
		e.Kind = history.Transfer
	}
	if !e.Controller {
		e.Partition = rpc.PartitionOf(group)
	}
	return e
}

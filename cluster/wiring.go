package cluster

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/admission"
	"cairn/cluster/auth"
	"cairn/cluster/backup"
	"cairn/cluster/condition"
	"cairn/cluster/internal/blobs"
	"cairn/cluster/internal/coordinator"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/history"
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
	"cairn/fsm/audit"
	"cairn/fsm/controller"
)

// build creates all components and registers their RPC handlers. It starts none of them. The comment on
// [Node] has a graph of the result.
//
// Some components call each other in a cycle. The one that is created first then gets a closure, which
// looks up the other in n when it is called.
func (n *Node) build() error {
	n.history = history.New(n.clock.Now)
	n.terms = oldimage.OpenTermFile(n.conf.Dir)
	n.foreign = membership.NewForeignPeers(n.log)
	for _, s := range n.conf.Stores {
		n.stores = append(n.stores, newStoreMonitor(s))
	}

	if err := n.buildDataPlane(); err != nil {
		return err
	}
	n.buildControlPlane()
	n.exchange = newExchange(n.router, n.addressBook)
	n.images = oldimage.NewChecker(oldimage.Config{
		Dir:      n.conf.Dir,
		Identity: n.id,
		Book:     n.addressBook,
		Link:     n.link,
		Router:   n.router,
		Meta:     n.meta,
		Replicas: n.replicas,
		Log:      n.log,
	})

	n.scheduler = admission.NewScheduler(admission.Config{
		Admitted: n.conf.Events.Admitted,
		Rejected: n.conf.Events.Rejected,
		Tenant:   func(id fsm.HuntID) string { return n.meta.State().Tenant(id) },
	})
	n.engine = &nodeEngine{
		scheduler: n.scheduler,
		turns:     n.turns,
		client:    n.client,
		replicas:  n.replicas,
		metadata: &metadata{
			Group:     n.meta,
			version:   n.conf.Version,
			clock:     n.clock,
			confirmed: n.confirmedNow,
			fullNodes: n.heartbeats.FullNodes,
			rates:     func() []uint32 { return n.heartbeats.LastResponse().Rates },
		},
		keyring:   n.auth,
		blobs:     n.blobs,
		documents: n.blobs.Documents,
		tasks:     n.tasks,
		proposed:  n.noteAct,
		log:       n.log,
	}

	// The application needs the engine to create its hooks, and the engine needs the hooks to serve requests.
	n.hooks = n.conf.Attach(n.engine)
	n.engine.hooks = n.hooks
	return nil
}

// buildTransport creates the node port. It precedes the components that it delivers messages to.
func (n *Node) buildTransport() (err error) {
	n.certs = rotation.NewCertificates(n.id, n.clock, n.addressBook.Allows, n.log)

	events := transportEvents(n.log, func(node fsm.NodeID) { n.leadership.Disconnected(node) })
	events.ForeignCaller = n.foreign.CalledBy

	n.link, err = n.certs.NewLink(transport.Config{
		Listener:   n.conf.Listener,
		Dial:       n.conf.Dial,
		Resolve:    n.addressBook.Resolve,
		ProbeKinds: []uint8{uint8(rpc.IDPing)},
		Handle: func(ctx context.Context, from fsm.NodeID, method uint8, group uint32, body []byte) ([]byte, error) {
			return n.router.Serve(ctx, from, method, group, body)
		},
		HandleStream: func(from fsm.NodeID, kind uint8, group uint32, c net.Conn) {
			if id := rpc.ID(kind); id == rpc.IDBackup || id == rpc.IDBackupPartition {
				n.backups.ServeStream(id, group, c)
			} else {
				n.replicas.ServeStream(from, kind, group, c)
			}
		},
		Join: func(ctx context.Context, remote string, pub *ecdsa.PublicKey, req []byte) ([]byte, error) {
			return n.membership.HandleJoin(ctx, remote, pub, req)
		},
		Secret: transport.SecretServer{
			Secret: n.conf.Secret,
			Handle: func(ctx context.Context, remote string, pub *ecdsa.PublicKey, req []byte) ([]byte, error) {
				return n.membership.HandleSecret(ctx, remote, pub, req)
			},
		},
		Reject: func(id fsm.NodeID) error { return n.membership.RejectPeer(id) },
		Member: n.addressBook.Allows,
		Events: events,
	})
	if err != nil {
		return fmt.Errorf("open the node port: %w", err)
	}
	return nil
}

// buildDataPlane creates the transport, the router, the controller group, and the partitions' replica set
// with the components that operate on it.
func (n *Node) buildDataPlane() (err error) {
	if err := n.buildTransport(); err != nil {
		return err
	}

	// The router looks up leaders in the replica set, which in turn needs the router. So the locator is
	// completed below.
	locator := &replica.Locator{Members: n.addressBook}
	n.router = rpc.NewRouter(n.ctx, rpc.Config{
		Self:         n.id.Node,
		Link:         n.link,
		Locator:      locator,
		Member:       n.addressBook.Allows,
		Logger:       n.log,
		Forwarded:    n.conf.Events.Forwarded,
		Unresponsive: n.conf.Events.Unresponsive,
	})

	n.meta = meta.New(n.ctx, meta.Config{
		Dir:      n.conf.Dir,
		Identity: n.id,
		Router:   n.router,
		Raft:     n.raftConfig(meta.Name),
		Restart:  n.conf.Restart,
		Applied:  n.history.NoteEntry,
		Proposed: n.noteAct,
		Replicate: func(ctx context.Context, from fsm.NodeID, cmd controller.Command, propose func() error) error {
			return n.blobs.Documents.Replicate(ctx, from, cmd, propose)
		},
	})
	n.turns = admission.NewTurns(runtime.GOMAXPROCS(0), n.conf.Events.AwaitedTurn)
	n.replicas, err = replica.NewSet(n.ctx, replica.Config{
		Turns:     n.turns,
		Dir:       n.conf.Dir,
		Identity:  n.id,
		Clock:     n.clock,
		Router:    n.router,
		Meta:      n.meta,
		Raft:      n.raftConfig,
		Tracer:    n.conf.Tracer,
		Logger:    n.log,
		Fatal:     n.conf.Fatal,
		Committed: n.conf.Events.Committed,
		Rejected:  n.conf.Events.Rejected,

		OutOfSpace: n.outOfSpaceNow,
	})
	if err != nil {
		return err
	}
	locator.Set = n.replicas

	n.client = replica.NewClient(n.replicas)
	n.leadership = replica.NewLeadership(n.replicas)
	lostPartitions := func() []fsm.PartitionID { return n.heartbeats.LastResponse().Lost }
	n.manager = replica.NewManager(n.replicas, lostPartitions)

	n.blobs, err = blobs.New(n.ctx, blobs.Config{
		Dir:      n.conf.Dir,
		Cluster:  n.id.Cluster,
		Router:   n.router,
		Meta:     n.meta,
		Replicas: n.replicas,
		Clock:    n.clock,
		Log:      n.log,
		Objects:  n.conf.Objects,
	})
	n.replicas.Files = n.blobs
	return err
}

// buildControlPlane creates the components that run on top of the controller group and the replicas.
func (n *Node) buildControlPlane() {
	// Who belongs to the cluster, and who may use it.
	n.auth = auth.New(n.id, n.meta, n.clock, n.log)
	n.membership = membership.New(n.membershipConfig(), membership.Components{
		Identity:       n.id,
		Link:           n.link,
		Router:         n.router,
		Meta:           n.meta,
		Auth:           n.auth,
		Foreign:        n.foreign,
		CheckRemovable: func(ctx context.Context, id fsm.NodeID) error { return n.admin.CheckRemovable(ctx, id) },
	})
	n.rotation = rotation.New(n.certs, n.meta, n.router)

	// Failure detection and placement, both automatic and on an operator's request.
	n.heartbeats = heartbeat.NewSender(heartbeat.Config{
		Meta:          n.meta,
		Router:        n.router,
		Clock:         n.clock,
		Dir:           n.conf.Dir,
		Source:        n.replicas,
		History:       n.history,
		CPU:           n.conf.CPU,
		CPUQuota:      n.conf.CPUQuota,
		Bar:           n.leadership.Bar,
		Stores:        n.storeResults,
		Warnings:      n.warnings,
		Uptime:        func() heartbeat.Uptime { return n.images.Uptime() },
		SawUptimes:    func(seen map[fsm.NodeID]heartbeat.Uptime) { n.images.SawUptimes(seen) },
		WantReplicas:  n.conf.Replicas,
		MinPartitions: n.conf.Partitions,
		MaxPartitions: n.conf.MaxPartitions,
		Advertise:     n.conf.Advertise,
		Log:           n.log,
	})
	poller := heartbeat.NewPoller(n.heartbeats, n.addressBook)
	n.coordinator = coordinator.New(coordinator.Config{
		Meta:          n.meta,
		Router:        n.router,
		Clock:         n.clock,
		Poller:        poller,
		Leadership:    n.leadership,
		History:       n.history,
		RaftHeartbeat: n.conf.Timing.Heartbeat,
		ReassignAfter: n.conf.ReassignAfter,
		Reassigned:    n.conf.Events.Reassigned,
		Split:         n.client.Split,
		DidSplit:      n.conf.Events.Split,
		Log:           n.log,
	})
	n.admin = admin.New(admin.Config{
		Meta:     n.meta,
		Router:   n.router,
		Clock:    n.clock,
		Poller:   poller,
		History:  n.history,
		Replicas: n.replicas,
		Diverged: n.conf.Events.Diverged,
		Split:    n.client.Split,
		DidSplit: n.conf.Events.Split,
		Log:      n.log,
	})

	// Maintenance of the cluster as a whole.
	n.backups = backup.New(n.ctx, backup.Config{
		Dir:      n.conf.Dir,
		Link:     n.link,
		Router:   n.router,
		Meta:     n.meta,
		Replicas: n.replicas,
		Blobs:    n.blobs,
		Clock:    n.clock,
		Auth:     n.auth,
		Version:  n.conf.Version,
		Schedule: n.conf.Backups,
		Log:      n.log,

		ConfirmedNow: n.confirmedNow,
		HasLostData: func() bool {
			return n.HasLostReplica() || len(n.blobs.Lost(1)) > 0 || len(n.replicas.QuarantinedHunts()) > 0
		},
	})
	n.upgrades = upgrade.New(n.router, upgrade.Config{
		Controller: n.meta,
		Leads:      func() bool { return n.meta.Raft().Leads() && n.meta.Synced() },
		Backup:     n.backups.SaveForUpgrade,
		Dir:        n.conf.Dir,
		Clock:      n.clock,
		Version:    n.conf.Version,
		Log:        n.log,
	})
}

// maxLostWarnings limits the lost documents, and the lost state files, that a heartbeat names.
const maxLostWarnings = 8

// certificateMargin is far less than the 29 days that a certificate has left when it is renewed.
const certificateMargin = 14 * 24 * time.Hour

// warnings returns the problems that only this node can observe.
func (n *Node) warnings() []condition.Warning {
	warnings := append(n.clockWarnings(), n.logTimes.warnings()...)
	warnings = append(warnings, n.foreign.Warnings()...)
	warnings = append(warnings, n.backups.Warnings()...)
	warnings = append(warnings, n.replicas.Warnings()...)
	warnings = append(warnings, n.oldImageWarnings()...)
	warnings = append(warnings, n.admin.Warnings()...)
	for _, w := range n.hooks.FailingWebhooks() {
		warnings = append(warnings, condition.WebhookFailing.WarnOfHunt(w.Hunt, "%s", w.Description))
	}
	warnings = append(warnings, n.retentionWarnings()...)
	if n.conf.Warnings != nil {
		warnings = append(warnings, n.conf.Warnings()...)
	}
	add := func(w condition.Warning) { warnings = append(warnings, w) }

	for _, id := range n.replicas.QuarantinedHunts() {
		add(condition.HuntQuarantined.WarnOfHunt(id, "Hunt %s (%s in metrics) is quarantined, because it has met a "+
			"bug in Cairn. Its data is kept, and none is erased.", id, n.MetricLabel(string(id))))
	}
	for _, f := range n.blobs.Lost(maxLostWarnings) {
		add(lostFileWarning(f))
	}
	if id := n.hooks.OverdueHunt(); id != "" {
		add(condition.ErasureOverdue.WarnOfHunt(id,
			"Data of hunt %s, and maybe of others, is overdue for erasure.", id))
	}

	if backlog := n.blobs.Documents.Backlog(); backlog > 0 {
		add(condition.CopyingDocuments.Warn("%d hunt files are still to be copied to this node.", backlog))
	}
	if missing := n.blobs.Stats().Missing; missing > 0 {
		add(condition.MediaMissing.Warn("This node cannot fetch %d uploaded files.", missing))
	}
	if n.blobs.StoreSlow() {
		add(condition.StoreSlow.Warn(
			"The store for media is slow: an upload or a download has recently waited more than 10 seconds for it."))
	}
	if n.hooks.LacksMemory() {
		add(condition.MemoryLow.Warn("The hunts in play need more memory than there is."))
	}
	if n.heartbeats.ClockOff() {
		add(condition.ClockOff.Warn("The clock differs from that of the controller's leader by more than 100 ms."))
	}
	if n.certs.Expires().Sub(n.clock.Now()) < certificateMargin {
		add(condition.NodeCertificateExpiring.Warn("The certificate of the cluster port expires within 14 days."))
	}
	if n.quarantined.Load() {
		add(condition.Quarantine.Warn("Erasure does not reach the personal data in quarantine/."))
	}
	if n.hostReplaced.Load() {
		add(condition.HostReplaced.Warn(
			"A proxy replaces the Host header, so the sockets of phones are rejected and they poll instead."))
	}
	return warnings
}

func lostFileWarning(f blobs.HuntFile) condition.Warning {
	lost, what := condition.HuntStateLost, "stored state"
	if f.Document {
		lost, what = condition.HuntDocumentLost, "hunt file"
	}
	return lost.WarnOfHunt(f.Hunt.ID, "No running node has an intact copy of the %s of %s. Start any nodes that are "+
		`down, or put it back with "cairn backup repair FILE", which loses no play.`, what, f.Hunt.ID)
}

// SetHostReplaced sets or clears the warning that a proxy in front of this node replaces the Host header.
func (n *Node) SetHostReplaced(replaced bool) { n.hostReplaced.Store(replaced) }

func (n *Node) membershipConfig() membership.Config {
	c := n.conf
	shared, _ := c.Listener.(*transport.SharedListener) // see Open
	return membership.Config{
		Dir:               c.Dir,
		Book:              n.addressBook,
		Clock:             n.clock,
		Dial:              c.Dial,
		Log:               n.log,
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
func (n *Node) raftConfig(name string) raftgroup.Config {
	return raftgroup.Config{
		Link:       n.link,
		Unsent:     transport.ErrUnsent,
		Timing:     n.conf.Timing,
		Trailing:   n.conf.Trailing,
		Now:        n.clock.Now,
		Phase:      n.conf.Phase,
		Logger:     n.log,
		Fatal:      n.conf.Fatal,
		PurgeDelay: n.conf.PurgeDelay,
		PurgeEarly: n.purgesEarly,
		SavedTerms: n.terms.Terms,
		CheckVoter: func(ctx context.Context, peer fsm.NodeID) error { return n.images.CheckVoter(ctx, peer) },
		OnLeader: func(leads bool, term uint64) {
			attrs := []any{"group", name, "leads", leads}
			if leads {
				attrs = append(attrs, "term", term)
			}
			n.log.Info("leadership changed", attrs...)
			n.conf.Events.LeaderChanged(name, leads)
		},
		OnElected: func(group uint32, transferred bool) {
			n.history.NoteElection(electionEvent(group, transferred))
			if !transferred {
				n.conf.Events.Elected(name)
			}
		},
		OnApplied:  n.conf.Events.Applied,
		OnSnapshot: func(d time.Duration) { n.conf.Events.SnapshotTook(name, d) },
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

// rejectionLogInterval limits the logging of rejected connections, which any host can cause.
const rejectionLogInterval = time.Second

// unlistedGrace is how long a peer may be missing from the member list before that is worth a warning.
const unlistedGrace = 10 * time.Second

// transportEvents logs the transport's events and reports closed connections to disconnected.
func transportEvents(log *slog.Logger, disconnected func(fsm.NodeID)) transport.EventListener {
	// A node that has just joined often connects before this one has learned of it, and retries.
	var unlistedSince sync.Map // from fsm.NodeID to time.Time; only the cluster's CA can add to these ids
	justJoined := func(err error) bool {
		var unlisted *membership.UnlistedError
		if !errors.As(err, &unlisted) {
			return false
		}
		since, _ := unlistedSince.LoadOrStore(unlisted.Peer, time.Now())
		return time.Since(since.(time.Time)) < unlistedGrace
	}

	// At most one rejection is logged per rejectionLogInterval, with the number of those that were not.
	var loggedAt, suppressed atomic.Int64 // loggedAt is in Unix nanoseconds
	rejected := func(remote string, err error) {
		level := slog.LevelWarn
		if errors.Is(err, io.EOF) || justJoined(err) { // EOF is a port scan or a TCP health check
			level = slog.LevelDebug
		}
		if !log.Enabled(context.Background(), level) {
			return
		}

		last := loggedAt.Load()
		now := time.Now().UnixNano()
		tooSoon := now-last < int64(rejectionLogInterval)
		if tooSoon || !loggedAt.CompareAndSwap(last, now) {
			suppressed.Add(1)
			return
		}
		log.Log(context.Background(), level, "connection rejected", "remote", remote, "err", err,
			"suppressed", suppressed.Swap(0))
	}

	return transport.EventListener{
		DialFailed: func(node fsm.NodeID, err error) {
			log.Debug("member is unreachable", "member", node, "err", err)
			// Unlike an outage, an incompatible release does not heal by itself, so it is logged as a warning.
			if errors.Is(err, transport.ErrWireVersion) {
				rejected(string(node), err)
			}
		},
		Disconnected: func(node fsm.NodeID, err error) {
			log.Info("connection to a member closed", "member", node, "err", err)
			disconnected(node)
		},
		InboundClosed: disconnected,
		Rejected:      rejected,
		AcceptFailed:  func(err error) { log.Error("cannot accept connections on the node port", "err", err) },
	}
}

// noteAct is for the components that are built before n.backups.
func (n *Node) noteAct(act *audit.Act) { n.backups.NoteAct(act) }

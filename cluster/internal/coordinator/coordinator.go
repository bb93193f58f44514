// Package coordinator runs the control loops of the controller's leader. It collects heartbeats, marks nodes
// down and up, changes the partition table, starts splits, completes decommissions and records snapshots.
// The loops run on every node, and are idle unless it leads the controller. The exception is the loop that
// detects a failed controller leader, which runs on its followers.
//
// The decisions are pure functions in packages health and placement. This package gathers their input and
// commits their output to the controller's log. It does not carry them out: the partitions' leaders read the
// table and follow it; see package replica.
//
// Heartbeats are not replicated, and this package persists nothing. A new leader therefore knows nothing about the
// nodes, and gives each node a grace period. The coordinator moves and splits nothing while any node is suspect.
package coordinator

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/history"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
)

// Leadership controls the Raft groups on this node and starts elections on other nodes.
type Leadership interface {
	// Draining reports whether this node is shutting down.
	Draining() bool
	// Bar transfers this node's leaderships, and declines new leaderships for a while. It does not block.
	Bar(reason string)
	// Nominate asks the candidates to campaign in the groups that the silent node leads.
	Nominate(ctx context.Context, silent fsm.NodeID, best replica.Candidates)
}

// Config holds the dependencies of a Coordinator.
type Config struct {
	Meta       *meta.Group
	Router     *rpc.Router
	Clock      *clock.Clock
	Poller     *heartbeat.Poller
	Leadership Leadership
	History    *history.Recorder
	// RaftHeartbeat is Raft's heartbeat timeout.
	RaftHeartbeat time.Duration
	// ReassignAfter, unless it is zero, replaces the setting with which the cluster was bootstrapped.
	ReassignAfter time.Duration
	// Reassigned is called with the reason for each committed change of a partition's target.
	Reassigned func(reason string)
	// Split splits a partition, see replica.Client.Split. DidSplit is called with the reason for each split that
	// succeeds.
	Split    func(ctx context.Context, parent table.Partition, at fsm.Slot) error
	DidSplit func(reason string)
	Log      *slog.Logger
}

const (
	// planInterval is the period of placement and decommissioning.
	planInterval = 500 * time.Millisecond
	// snapshotInterval is how often new snapshots are recorded in the controller's state.
	snapshotInterval = time.Second
	// historyInterval is how often the nodes' samples are merged into the history.
	historyInterval = 250 * time.Millisecond
	// checksPerHeartbeat is how often failure detection runs per heartbeat interval.
	checksPerHeartbeat = 2
)

// Coordinator is one node's instance of the control loops.
type Coordinator struct {
	conf    Config
	started time.Time
	monitor *monitor
	splits  *splitter

	mu       sync.Mutex // acquired before monitor.mu
	received map[fsm.NodeID]arrival
	lost     []fsm.PartitionID // partitions without a quorum
	rates    []uint32          // see heartbeat.Response.Rates
}

type arrival struct {
	message *heartbeat.Message
	at      time.Time
}

// New returns a Coordinator and registers its RPC handlers.
func New(conf Config) *Coordinator {
	c := &Coordinator{
		conf:     conf,
		started:  time.Now(),
		received: map[fsm.NodeID]arrival{},
		monitor:  &monitor{self: conf.Router.Self(), meta: conf.Meta, log: conf.Log, patience: &conf.Clock.Patience},
		splits:   &splitter{split: conf.Split, done: conf.DidSplit, log: conf.Log},
	}

	heartbeat.SendMethod.Handle(conf.Router,
		func(_ context.Context, from fsm.NodeID, _ uint32, m heartbeat.Message) (heartbeat.Response, error) {
			if m.Node != from {
				return heartbeat.Response{}, fsm.Errorf(fsm.Forbidden, "node %s cannot send a heartbeat for node %s",
					from, m.Node)
			}
			return c.Record(&m)
		})
	heartbeat.TableMethod.Handle(conf.Router, c.serveTable)
	return c
}

// Run runs the loops until ctx ends.
func (c *Coordinator) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { c.monitorNodes(ctx) })

	wg.Go(func() {
		for c.conf.Clock.AwaitTick(ctx, heartbeat.DefaultInterval/checksPerHeartbeat) {
			c.checkLeader(ctx)
		}
	})

	wg.Go(func() {
		for c.conf.Clock.AwaitTick(ctx, c.spaced(historyInterval)) {
			c.mergeHistory()
		}
	})

	wg.Go(func() {
		for c.conf.Clock.AwaitTick(ctx, c.spaced(planInterval)) {
			if st := c.conf.Meta.State(); c.active(st) {
				c.plan(ctx, st, time.Now())
				c.finishDecommissions(st)
				c.forgetDeparted(st)
			}
		}
	})

	wg.Go(func() {
		for c.conf.Clock.AwaitTick(ctx, c.spaced(snapshotInterval)) {
			c.registerSnapshots()
		}
	})

	wg.Wait()
	c.splits.wg.Wait()
}

// spaced returns the interval of a loop that works on the heartbeats, which are fewer while this node is overloaded.
func (c *Coordinator) spaced(interval time.Duration) time.Duration {
	if c.conf.Clock.Patience.Overloaded() {
		return clock.OverloadedSpacing * interval
	}
	return interval
}

// active reports whether this node should make decisions for the cluster: it leads the controller of a bootstrapped
// cluster, and is not shutting down.
func (c *Coordinator) active(st *controller.State) bool {
	return c.conf.Meta.Raft().Leads() && st.Bootstrapped() && !c.conf.Leadership.Draining()
}

// commit proposes a command as the controller's leader, and waits until it is applied. It returns an error if the
// proposal fails, or if the state machine rejects the command.
func (c *Coordinator) commit(cmd controller.Command) error {
	_, res, err := c.conf.Meta.ProposeLocal(cmd)
	if err == nil && res.Err != nil {
		return res.Err
	}
	return err
}

// Record stores a heartbeat, which must not be modified afterwards, and returns the response.
// It returns NotLeader unless this node leads the controller.
func (c *Coordinator) Record(m *heartbeat.Message) (heartbeat.Response, error) {
	if !c.conf.Meta.Raft().Leads() {
		return heartbeat.Response{}, c.conf.Meta.NotLeader()
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	c.received[m.Node] = arrival{m, now}

	// Every node learns from the response what only the leader sees: which partitions have lost their quorum,
	// how busy they are, which disks are full, and the newest points of the history.
	resp := c.monitor.record(m, now)
	resp.Node = c.conf.Router.Self()
	resp.Clock = fsm.TimeOf(c.conf.Clock.Wall())
	resp.Overloaded = c.conf.Clock.Patience.Overloaded()
	resp.Lost = c.lost
	resp.Rates = c.rates
	resp.History = c.conf.History.Missing(m.History)
	for id, a := range c.received {
		if a.message.Full() && now.Sub(a.at) < heartbeat.MaxAge {
			resp.Full = append(resp.Full, id)
		}
	}

	resp.Uptimes = map[fsm.NodeID]heartbeat.Uptime{}
	for id, a := range c.received { // in random order
		isCurrent := a.message.Uptime.Incarnation != 0 && now.Sub(a.at) < heartbeat.MaxAge
		if isCurrent && id != m.Node && len(resp.Uptimes) < heartbeat.UptimesPerResponse {
			resp.Uptimes[id] = a.message.Uptime
		}
	}
	return resp, nil
}

// Heartbeats returns the latest heartbeats that this node received, without State and Unfit.
func (c *Coordinator) Heartbeats() heartbeat.Table {
	c.mu.Lock()
	defer c.mu.Unlock()
	table := make(heartbeat.Table, len(c.received))
	for id, a := range c.received {
		table[id] = heartbeat.Received{Message: *a.message, Age: time.Since(a.at)}
	}
	return table
}

// serveTable returns the latest heartbeats with the failure detector's assessment of each node, or NotLeader unless
// this node leads the controller. A new leader first waits briefly for a heartbeat of every node, because a node
// without a heartbeat would appear suspect.
func (c *Coordinator) serveTable(context.Context, fsm.NodeID, uint32, struct{}) (heartbeat.TableResponse, error) {
	const step, limit = 50 * time.Millisecond, 3 * heartbeat.DefaultInterval
	m := c.conf.Meta
	if !m.Raft().Leads() {
		return heartbeat.TableResponse{}, m.NotLeader()
	}

	for waited := time.Duration(0); waited < limit; waited += step {
		if !m.Raft().Leads() || c.monitor.warmedUp(m.State(), time.Now()) {
			break
		}
		time.Sleep(step)
	}

	table := c.Heartbeats()
	unfit := c.Unfit()
	for id, h := range table {
		h.State, _ = c.NodeState(id)
		h.Unfit = unfit[id]
		table[id] = h
	}
	return heartbeat.TableResponse{Table: table}, nil
}

func (c *Coordinator) forgetDeparted(st *controller.State) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.received, func(id fsm.NodeID, _ arrival) bool {
		m, ok := st.Member(id)
		return ok && m.State == table.Left
	})
}

// mergeHistory adds the samples in the nodes' latest heartbeats to the cluster's history. It does nothing unless this
// node leads the controller.
func (c *Coordinator) mergeHistory() {
	leading, ok := c.monitor.leading(time.Now())
	if !ok || !c.conf.Meta.Raft().Leads() {
		return
	}

	reports := map[fsm.NodeID]history.Report{}
	c.mu.Lock()
	for id, a := range c.received {
		reports[id] = a.message.History
	}
	c.mu.Unlock()

	c.conf.History.Merge(c.conf.Meta.State().Members(), reports, leading)
}

// registerSnapshots records in the controller's state the newest snapshot that the heartbeats report for each
// partition, if it is newer than the recorded snapshot. Up to partitionsPerEntry snapshots share a log entry. It does
// nothing unless this node leads the controller.
func (c *Coordinator) registerSnapshots() {
	if !c.conf.Meta.Raft().Leads() {
		return
	}

	st := c.conf.Meta.State()
	registered := map[fsm.PartitionID]uint64{}
	for _, s := range st.Snapshots() {
		registered[s.Partition] = s.Index
	}

	newest := map[fsm.PartitionID]table.Snapshot{}
	for _, h := range c.Heartbeats() {
		for _, r := range h.Message.Replicas {
			row, _ := st.Partition(r.Partition)
			s := r.Snapshot
			if s == nil || row.Fenced(r.Replica) {
				continue
			}
			if s.Index > registered[r.Partition] && s.Index > newest[r.Partition].Index {
				dated := *s // the message is shared
				dated.Taken = h.Message.Clock
				newest[r.Partition] = dated
			}
		}
	}

	if len(newest) > 0 {
		sorted := slices.SortedFunc(maps.Values(newest), func(a, b table.Snapshot) int {
			return cmp.Compare(a.Partition, b.Partition)
		})
		for batch := range slices.Chunk(sorted, partitionsPerEntry) {
			_ = c.commit(&table.RegisterSnapshots{Snapshots: batch}) // retried at the next tick
		}
	}
}

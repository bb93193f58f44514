package cluster

import (
	"context"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/partition"
)

// nodeEngine implements engine.Engine: it admits a request and routes it to a partition.
type nodeEngine struct {
	scheduler *admission.Scheduler
	client    *replica.Client
	replicas  *replica.Set
	metadata  *metadata
	keyring   engine.Keyring
	blobs     engine.Blobs
	hooks     engine.Hooks
	tasks     *engine.Tasks
}

func (e *nodeEngine) Propose(ctx context.Context, cmd *partition.Command) (res partition.Result, err error) {
	p, err := e.partitionOf(ctx, cmd.Ref(), fsm.SlotOf(cmd.Hunt, cmd.Team))
	if err != nil {
		return res, err
	}
	if err := replica.SetLevel(ctx, e.metadata.Group, e.hooks, cmd); err != nil {
		return res, err
	}
	if err := e.checkSpace(p, cmd); err != nil {
		return res, err
	}
	err = e.scheduler.Do(ctx, admission.Request{
		Class: admission.Class(cmd.Class), Hunt: cmd.Hunt, Team: cmd.Team, Partition: p,
	}, func() (err error) {
		res, err = e.client.Propose(ctx, p, cmd)
		return err
	})
	return res, err
}

func (e *nodeEngine) Broadcast(ctx context.Context, cmd *partition.Command) error {
	if err := replica.SetLevel(ctx, e.metadata.Group, e.hooks, cmd); err != nil {
		return err
	}
	return e.client.Broadcast(ctx, cmd)
}

func (e *nodeEngine) Read(
	ctx context.Context, key engine.Key, c engine.Consistency, query []byte,
) (resp []byte, age engine.Staleness, err error) {
	hash := fsm.SlotOf(key.Hunt.ID, key.Team)
	if key.Hash != nil {
		hash = *key.Hash
	}
	p, err := e.partitionOf(ctx, key.Hunt, hash)
	if err != nil {
		return nil, 0, err
	}
	err = e.scheduler.Do(ctx, admission.Request{
		Class: readClass(c), Hunt: key.Hunt.ID, Team: key.Team, Partition: p,
	}, func() (err error) {
		resp, age, err = e.client.Read(ctx, key.Hunt, hash, c, query)
		return err
	})
	return resp, age, err
}

func (e *nodeEngine) Scatter(
	ctx context.Context, hunt fsm.HuntRef, c engine.Consistency, each func(fsm.Range, engine.ReadFunc) error,
) error {
	req := admission.Request{Class: readClass(c), Hunt: hunt.ID, Partition: admission.AllPartitions}
	st := e.metadata.State()
	if layout := st.Layout(hunt); layout.Small {
		req.Partition = st.PartitionOf(layout.Home)
	}
	return e.scheduler.Do(ctx, req, func() error { return e.client.Scatter(ctx, hunt, c, each) })
}

func (e *nodeEngine) Aggregate(ctx context.Context, hunt fsm.HuntRef, request []byte) ([]byte, error) {
	return e.client.Aggregate(ctx, hunt, request)
}

func (e *nodeEngine) Go(ctx context.Context, task func(context.Context)) { e.tasks.Go(ctx, task) }

func (e *nodeEngine) Subscribe(
	only partition.Tags, handle func(context.Context, engine.Changes) error,
) engine.Subscription {
	return e.client.Subscribe(only, handle)
}

func readClass(c engine.Consistency) admission.Class {
	if c == engine.Stale {
		return admission.StaleRead
	}
	return admission.Player
}

func (e *nodeEngine) Replicas() (out []engine.Replica) {
	for _, r := range e.replicas.All() {
		out = append(out, r)
	}
	return out
}

func (e *nodeEngine) Metadata() engine.Metadata { return e.metadata }

func (e *nodeEngine) Keyring() engine.Keyring { return e.keyring }

func (e *nodeEngine) Blobs() engine.Blobs { return e.blobs }

// partitionOf returns the partition that a request is admitted for. It may move on to another one.
func (e *nodeEngine) partitionOf(ctx context.Context, hunt fsm.HuntRef, hash fsm.Slot) (fsm.PartitionID, error) {
	st, err := e.metadata.Table(ctx)
	if err == nil && st.Predates(hunt.Incarnation) { // without the layout, a team would be reported missing
		err = e.metadata.ReadIndex(ctx)
		st = e.metadata.State()
	}
	return st.PartitionOf(st.Layout(hunt).Slot(hash)), err
}

// metadata implements engine.Metadata.
type metadata struct {
	*meta.Group
	version   string
	clock     *clock.Clock
	opened    time.Time // when Open returned
	fullNodes func() []fsm.NodeID
}

func (m *metadata) Leads() bool     { return m.Raft().Leads() }
func (m *metadata) Version() string { return m.version }

func (m *metadata) Now() fsm.Time { return m.clock.Time() }

func (m *metadata) AwaitStartup(ctx context.Context) {
	left := clock.SettleTimeout - time.Since(m.opened)
	if m.Synced() || left <= 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, left)
	defer cancel()
	_ = m.ReadIndex(ctx) // without a quorum, the local copy is the best there is
}

package cluster

import (
	"cmp"
	"context"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/clock"
	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
)

// nodeEngine implements engine.Engine: it admits a request and routes it to a partition.
type nodeEngine struct{ node *Node }

func (e nodeEngine) Propose(ctx context.Context, cmd *partition.Command) (res partition.Result, err error) {
	n := e.node
	p, err := n.partitionOf(ctx, cmd.Hunt, cmd.Team)
	if err != nil {
		return res, err
	}
	err = n.scheduler.Do(ctx, admission.Request{Class: admission.Class(cmd.Class), Hunt: cmd.Hunt, Team: cmd.Team, Partition: p}, func() (err error) {
		res, err = e.node.client.Propose(ctx, p, cmd)
		return err
	})
	return res, err
}

func (e nodeEngine) Broadcast(ctx context.Context, cmd *partition.Command) error {
	return e.eachPartition(ctx, func(p fsm.PartitionID) error {
		_, err := e.node.client.Propose(ctx, p, cmd)
		return err
	})
}

func (e nodeEngine) Read(ctx context.Context, key engine.Key, c engine.Consistency, query []byte) (resp []byte, age engine.Staleness, err error) {
	n := e.node
	p, err := n.partitionOf(ctx, key.Hunt, key.Team)
	if err != nil {
		return nil, 0, err
	}
	err = n.scheduler.Do(ctx, admission.Request{Class: readClass(c), Hunt: key.Hunt, Team: key.Team, Partition: p}, func() (err error) {
		resp, age, err = e.node.client.Read(ctx, p, c, query)
		return err
	})
	return resp, age, err
}

func (e nodeEngine) Scatter(ctx context.Context, hunt fsm.HuntID, c engine.Consistency, each func(engine.ReadFunc) error) error {
	return e.node.scheduler.Do(ctx, admission.Request{Class: readClass(c), Hunt: hunt, Partition: admission.AllPartitions}, func() error {
		return e.eachPartition(ctx, func(p fsm.PartitionID) error {
			return each(func(query []byte) ([]byte, engine.Staleness, error) { return e.node.client.Read(ctx, p, c, query) })
		})
	})
}

func readClass(c engine.Consistency) admission.Class {
	if c == engine.Stale {
		return admission.StaleRead
	}
	return admission.Player
}

// eachPartition calls f concurrently for every partition and returns the first error.
func (e nodeEngine) eachPartition(ctx context.Context, f func(p fsm.PartitionID) error) error {
	st, err := e.node.meta.Table(ctx)
	if err != nil {
		return err
	}
	rows := st.Partitions()
	errs := make([]error, len(rows))
	var wg sync.WaitGroup
	for i, row := range rows {
		wg.Go(func() { errs[i] = f(row.ID) })
	}
	wg.Wait()
	return cmp.Or(errs...)
}

func (e nodeEngine) Replicas() (out []engine.Replica) {
	for _, r := range e.node.replicas.All() {
		out = append(out, r)
	}
	return out
}

func (e nodeEngine) Metadata() engine.Metadata { return nodeMetadata(e) }

func (e nodeEngine) Keyring() engine.Keyring { return e.node.auth }

// nodeMetadata implements engine.Metadata.
type nodeMetadata struct{ node *Node }

func (m nodeMetadata) State() *controller.State            { return m.node.meta.State() }
func (m nodeMetadata) ReadIndex(ctx context.Context) error { return m.node.meta.ReadIndex(ctx) }
func (m nodeMetadata) Leads() bool                         { return m.node.meta.Raft().Leads() }
func (m nodeMetadata) Now() fsm.Time                       { return m.node.clock.Time() }

func (m nodeMetadata) Propose(ctx context.Context, cmd controller.Command) (controller.Result, error) {
	return m.node.meta.Propose(ctx, cmd)
}

func (m nodeMetadata) AwaitStartup(ctx context.Context) {
	left := clock.SettleTimeout - time.Since(m.node.opened)
	if m.node.meta.Synced() || left <= 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, left)
	defer cancel()
	_ = m.ReadIndex(ctx) // without a quorum, the local copy is the best there is
}

// partitionOf returns the partition that owns a team.
func (n *Node) partitionOf(ctx context.Context, h fsm.HuntID, t fsm.TeamID) (fsm.PartitionID, error) {
	st, err := n.meta.Table(ctx)
	if err != nil {
		return 0, err
	}
	return st.PartitionOf(fsm.SlotOf(h, t)), nil
}

const maintainInterval = 2 * time.Second

// maintain runs Hooks.Maintain periodically until the node stops.
func (n *Node) maintain() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.clock.Tick(maintainInterval):
			n.hooks.Maintain(n.ctx)
		}
	}
}

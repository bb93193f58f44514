package cluster

import (
	"cmp"
	"context"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/clock"
	"cairn/cluster/engine"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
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
		res, err = e.propose(ctx, p, cmd)
		return err
	})
	return res, err
}

func (e nodeEngine) Broadcast(ctx context.Context, cmd *partition.Command) error {
	return e.eachPartition(ctx, func(p fsm.PartitionID) error {
		_, err := e.propose(ctx, p, cmd)
		return err
	})
}

// propose routes a command to a partition's leader.
func (e nodeEngine) propose(ctx context.Context, p fsm.PartitionID, cmd *partition.Command) (res partition.Result, err error) {
	n := e.node
	var body []byte // encoded only if the command is forwarded
	err = n.router.Route(ctx, rpc.GroupOf(p), rpc.Call{
		Once: cmd.ForTeam() && cmd.Key == "",
		Local: func(ctx context.Context) (err error) {
			r := n.serving(p)
			if r == nil {
				return fsm.NotLeaderError("")
			}
			res, err = r.lead(ctx, cmd)
			return cmp.Or(err, rpc.Inconclusive(res.Err))
		},
		Remote: func(ctx context.Context, to fsm.NodeID) (err error) {
			if body == nil {
				body = partition.EncodeCommand(cmd)
			}
			res, err = n.forward.send(ctx, to, p, body)
			return err
		},
	})
	if err == nil && res.Err != nil {
		err = res.Err
	}
	return res, err
}

func (e nodeEngine) Read(ctx context.Context, key engine.Key, c engine.Consistency, query []byte) (resp []byte, age engine.Staleness, err error) {
	n := e.node
	p, err := n.partitionOf(ctx, key.Hunt, key.Team)
	if err != nil {
		return nil, 0, err
	}
	err = n.scheduler.Do(ctx, admission.Request{Class: readClass(c), Hunt: key.Hunt, Team: key.Team, Partition: p}, func() (err error) {
		resp, age, err = e.read(ctx, p, c, query)
		return err
	})
	return resp, age, err
}

func (e nodeEngine) Scatter(ctx context.Context, hunt fsm.HuntID, c engine.Consistency, each func(engine.ReadFunc) error) error {
	return e.node.scheduler.Do(ctx, admission.Request{Class: readClass(c), Hunt: hunt, Partition: admission.AllPartitions}, func() error {
		return e.eachPartition(ctx, func(p fsm.PartitionID) error {
			return each(func(query []byte) ([]byte, engine.Staleness, error) { return e.read(ctx, p, c, query) })
		})
	})
}

func readClass(c engine.Consistency) admission.Class {
	if c == engine.Stale {
		return admission.StaleRead
	}
	return admission.Player
}

// read routes a query to a partition's leader. A stale read first tries the
// local replica, then the less loaded of two remote ones. See replica.serveQuery
// for the message format.
func (e nodeEngine) read(ctx context.Context, p fsm.PartitionID, c engine.Consistency, query []byte) (resp []byte, age engine.Staleness, err error) {
	n := e.node
	var w wire.Writer
	w.Bool(c == engine.Stale)
	w.Bytes(query)
	decode := func(body []byte) error {
		r := wire.NewReader(body)
		age, resp = engine.Staleness(time.Duration(r.Varint())*time.Microsecond), r.Bytes(len(body))
		return r.Done()
	}
	local := func(ctx context.Context) error {
		r := n.serving(p)
		if r == nil {
			return fsm.NotLeaderError("")
		}
		body, err := r.serveQuery(ctx, w.B)
		if err != nil {
			return err
		}
		return decode(body)
	}
	if c == engine.Stale {
		if local(ctx) == nil {
			return resp, age, nil
		}
		if to := n.router.PickReplica(rpc.GroupOf(p)); to != "" &&
			n.router.Try(ctx, rpc.GroupOf(p), to, rpc.Call{Method: rpc.IDQuery, Body: w.B, Decode: decode}) == nil {
			return resp, age, nil
		}
	}
	err = n.router.Route(ctx, rpc.GroupOf(p), rpc.Call{Method: rpc.IDQuery, Body: w.B, Local: local, Decode: decode})
	return resp, age, rpc.ReadError(err)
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
	for _, r := range e.node.replicas.all() {
		out = append(out, r)
	}
	return out
}

func (e nodeEngine) Metadata() engine.Metadata { return nodeMetadata(e) }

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

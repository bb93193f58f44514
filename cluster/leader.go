package cluster

import (
	"context"

	"cairn/cluster/clock"
	"cairn/cluster/engine"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// ID, Leads, View and Propose implement engine.Replica.
func (r *replica) ID() fsm.PartitionID             { return r.id }
func (r *replica) Leads() bool                     { return r.group.Leads() }
func (r *replica) View(f func(*partition.Machine)) { r.machine.read(f) }

func (r *replica) Propose(ctx context.Context, cmd *partition.Command) (partition.Result, error) {
	return r.queue.Do(ctx, cmd)
}

// lead prepares and proposes a command as the leader. If the hunt's version
// changes between the two steps, Apply rejects the command as Stale and lead
// prepares it again.
func (r *replica) lead(ctx context.Context, cmd *partition.Command) (partition.Result, error) {
	prep := engine.Preparation{Lookup: ctx, Barrier: func() error { return r.queue.Read(ctx) }}
	for attempt := 0; ; attempt++ {
		if !r.group.Leads() {
			return partition.Result{}, fsm.NotLeaderError(r.group.Leader().Node)
		}
		ready, err := r.node.hooks.Prepare(ctx, r, cmd, prep)
		if err != nil {
			return partition.Result{}, err
		}
		res, err := r.queue.Do(ctx, ready)
		if err != nil || res.Err == nil || res.Err.Kind != fsm.Stale {
			return res, err
		}
		// A previous leader had a newer catalog, or the hunt was deleted.
		if err := r.node.meta.ReadIndex(ctx); err != nil {
			return partition.Result{}, err
		}
		if !rpc.Backoff(ctx, attempt) {
			return partition.Result{}, fsm.Errorf(fsm.Unavailable, "the hunt is being changed; the request was not applied")
		}
	}
}

// serveQuery evaluates a query on this replica: immediately if it may be stale,
// otherwise after a read barrier.
//
//	request:  bool stale, bytes query
//	response: varint staleness in microseconds, bytes response
func (r *replica) serveQuery(ctx context.Context, body []byte) ([]byte, error) {
	rd := wire.NewReader(body)
	stale, query := rd.Bool(), rd.Bytes(len(body))
	if err := rd.Done(); err != nil {
		return nil, err
	}
	var w wire.Writer
	if stale {
		age, ok := r.group.Staleness(clock.MaxSkew)
		if !ok {
			return nil, fsm.NotLeaderError(r.group.Leader().Node)
		}
		w.Varint(age.Microseconds())
	} else {
		if err := r.queue.Read(ctx); err != nil {
			return nil, err
		}
		r.reads.Add(1)
		w.Varint(0)
	}
	var resp []byte
	var err error
	r.machine.read(func(m *partition.Machine) { resp, err = r.node.hooks.Query(m, query) })
	if err != nil {
		return nil, err
	}
	w.Bytes(resp)
	return w.B, nil
}

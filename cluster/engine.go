package cluster

import (
	"cmp"
	"context"
	"log/slog"
	"sync/atomic"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/partition"
)

// nodeEngine implements engine.Engine: it admits a request and routes it to a partition.
//
// A submission is a command, and takes this path. Its result returns the same way.
//
// On the node that receives the request:
//
//  1. Admission. nodeEngine.Propose finds the team's partition in the local copy of the table, and
//     admission.Scheduler.Do waits for a permit. Under overload, the request is shed here.
//  2. Routing. replica.Client.route searches for the partition's leader. It retries through elections,
//     and follows the team to another partition after a split.
//  3. Forwarding. If the leader is another node, rpc.Forwarder sends the command in one batch with all
//     others that wait for that partition. replica.Set.serveCommands receives the batch.
//
// On the leader:
//
//  4. Preparation. replica.Replica.execute calls engine.Hooks.Prepare, in which the application brings
//     the command in line with the hunt's current rules.
//  5. Proposal. raftgroup.Queue puts all waiting commands into one log entry, which Raft commits once a
//     majority of the voters has it on disk.
//
// On every replica:
//
//  6. Apply. replica.Machine.Apply passes the entry to partition.Machine.Apply. For each command, that
//     returns the earlier result if it knows the idempotency key, and otherwise runs the game's rule.
//
// A read takes steps 1 and 2 in the same way (replica.Client.Read), and is evaluated by
// replica.Set.serveQuery.
type nodeEngine struct {
	scheduler *admission.Scheduler
	turns     *admission.Turns
	client    *replica.Client
	replicas  *replica.Set
	metadata  *metadata
	space     *spaceGuard
	keyring   engine.Keyring
	blobs     engine.Blobs
	documents engine.Documents
	hooks     engine.Hooks
	tasks     *engine.Tasks
	proposed  func(*audit.Act) // called after each command of Propose, with its act or nil
	log       *slog.Logger
}

func (e *nodeEngine) Propose(ctx context.Context, cmd *partition.Command) (res partition.Result, err error) {
	ctx, work := admission.PauseWithin(ctx)
	defer work.Resume()

	id, err := e.partitionOf(ctx, cmd.Ref(), cmd.Slot)
	if err != nil {
		return res, err
	}

	// A command that this node can already reject takes no permit.
	if err := replica.SetLevel(ctx, e.metadata.Group, e.hooks, cmd); err != nil {
		return res, err
	}
	if err := e.space.check(id, e.hooks, cmd); err != nil {
		return res, err
	}

	// The permit is held until the result is back. The scheduler therefore measures the latency of the whole
	// path, and a slow leader lowers the limit of every node that forwards to it.
	req := admission.Request{Class: admission.Class(cmd.Class), Hunt: cmd.Hunt, Team: cmd.Team, Partition: id}
	for attempt := 0; ; attempt++ {
		err = e.scheduler.Do(ctx, req, func() (err error) {
			res, err = e.client.Propose(ctx, id, cmd)
			e.proposed(cmd.Act)
			return err
		})
		if err == nil || !waitsOut(cmd, fsm.AsError(err)) || !delay.Backoff(ctx, attempt) {
			return res, err
		}
	}
}

func (e *nodeEngine) Broadcast(ctx context.Context, cmd *partition.Command) error {
	defer admission.Pause(ctx).Resume()
	if err := replica.SetLevel(ctx, e.metadata.Group, e.hooks, cmd); err != nil {
		return err
	}
	return e.client.Broadcast(ctx, cmd)
}

func (e *nodeEngine) Read(
	ctx context.Context, key engine.Key, consistency engine.Consistency, query []byte,
) (resp []byte, age engine.Staleness, err error) {
	ctx, work := admission.PauseWithin(ctx)
	defer resumeAfterRead(work, &err)

	id, err := e.partitionOf(ctx, key.Hunt, key.Slot)
	if err != nil {
		return nil, 0, err
	}

	req := admission.Request{Class: readClass(consistency), Hunt: key.Hunt.ID, Team: key.Team, Partition: id}
	err = e.scheduler.Do(ctx, req, func() (err error) {
		resp, age, err = e.client.Read(ctx, key, consistency, query)
		return err
	})
	if err != nil {
		return nil, 0, err
	}
	if err := admission.ReserveRead(ctx, len(resp), len(resp)); err != nil {
		return nil, 0, err
	}
	return resp, age, nil
}

// resumeAfterRead ends the pause of a query. A request that has been displaced meanwhile may have no turn, so it gets
// an error instead of rows to decode.
func resumeAfterRead(work *admission.Work, err *error) { *err = cmp.Or(work.Resume().Aborted(), *err) }

func (e *nodeEngine) Scatter(
	ctx context.Context, hunt fsm.HuntRef, c engine.Consistency, each func(fsm.Range, engine.ReadFunc) error,
) error {
	// A small hunt lives in one partition, so its read competes only with the requests for that partition.
	req := admission.Request{Class: readClass(c), Hunt: hunt.ID, Partition: admission.AllPartitions}
	st := e.metadata.State()
	if layout := st.Layout(hunt); layout.Small {
		req.Partition = st.PartitionOf(layout.Home)
	}
	permit := e.scheduler.Share(req)
	var inHand atomic.Int64 // the bytes of each partition's last response

	// Each partition has a goroutine, which computes between its queries.
	ctx, work := admission.PauseWithin(ctx)
	defer work.Resume()
	return e.client.Scatter(ctx, hunt, c, func(slots fsm.Range, read engine.ReadFunc) error {
		defer work.Resume().Pause()
		previous := 0
		admitted := func(query []byte) (resp []byte, age engine.Staleness, err error) {
			defer resumeAfterRead(work.Pause(), &err)
			if err := work.Check(ctx); err != nil {
				return nil, 0, err
			}

			err = permit.Do(ctx, func() (err error) {
				resp, age, err = read(query)
				return err
			})
			if err != nil {
				return nil, 0, err
			}

			total := inHand.Add(int64(len(resp) - previous))
			previous = len(resp)
			if err := admission.ReserveRead(ctx, len(resp), int(total)); err != nil {
				return nil, 0, err
			}
			return resp, age, nil
		}
		return engine.Contain(e.log, hunt.ID, func() error { return each(slots, engine.CountSteps(ctx, admitted)) })
	})
}

func (e *nodeEngine) Aggregate(ctx context.Context, hunt fsm.HuntRef, request []byte) ([]byte, error) {
	defer admission.Pause(ctx).Resume()
	return e.client.Aggregate(ctx, hunt, request)
}

func (e *nodeEngine) Relay(ctx context.Context, hunt fsm.HuntRef, request []byte) ([]byte, error) {
	defer admission.Pause(ctx).Resume()
	return e.client.Relay(ctx, hunt, request)
}

func (e *nodeEngine) Go(ctx context.Context, hunt fsm.HuntID, task func(context.Context)) {
	e.tasks.Go(ctx, func(ctx context.Context) {
		engine.Completes(e.log, hunt, func() { engine.RunTask(ctx, e, hunt, task) })
	})
}

func (e *nodeEngine) Delegate(ctx context.Context, hunt fsm.HuntID, job any, task func(context.Context)) {
	e.tasks.Delegate(ctx, e, hunt, job, task)
}

func (e *nodeEngine) Turns() *admission.Turns { return e.turns }

func (e *nodeEngine) Subscribe(only partition.Tags, handle func(engine.Changes)) engine.Subscription {
	return e.client.Subscribe(only, func(c engine.Changes) bool {
		return engine.Completes(e.log, "", func() { handle(c) })
	})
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

func (e *nodeEngine) Documents() engine.Documents { return e.documents }

// partitionOf returns the partition that owns a request's slot according to this node's table. The table may be
// stale, so the result is only what the request is admitted for, and where routing starts.
func (e *nodeEngine) partitionOf(
	ctx context.Context, hunt fsm.HuntRef, slot func(fsm.Layout) fsm.Slot,
) (fsm.PartitionID, error) {
	st, err := e.metadata.Table(ctx)

	// The hunt may have been created a moment ago through another node. Without its layout, the request would go
	// to the partition of the team's hash instead of the hunt's home, and the team would be reported missing.
	if err == nil && st.Predates(hunt.Incarnation) {
		err = e.metadata.ReadIndex(ctx)
		st = e.metadata.State()
	}

	return st.PartitionOf(slot(st.Layout(hunt))), err
}

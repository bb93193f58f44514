package replica

import (
	"context"
	"errors"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"

	"cairn/cluster/engine"
	"cairn/cluster/raftgroup"
	"cairn/cluster/rpc"
	"cairn/cluster/tracing"
	"cairn/cluster/transport"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

const (
	// lookupTimeout limits how long a forwarded batch waits for the controller when this node does
	// not know a hunt's version yet. The whole batch is delayed, so it is better to let the
	// affected callers retry.
	lookupTimeout = 300 * time.Millisecond
	// maxResultBytes leaves room in a response to replace all further results with errResultDropped.
	maxResultBytes = transport.MaxBody - 256*rpc.MaxBatch
)

var (
	errResultDropped = fsm.Errorf(fsm.OutcomeUnknown, "the result did not fit into the leader's response; retry with the same key")
	errHuntChanged   = fsm.Errorf(fsm.Unavailable, "the hunt has changed; the request was not applied")
	errNeedsBarrier  = errors.New("the command needs a read barrier")
)

// Execute prepares and commits a command as the leader. If the hunt's version changes between the
// two steps, the state machine rejects the command as Stale and Execute prepares it again.
func (r *Replica) Execute(ctx context.Context, cmd *partition.Command) (partition.Result, error) {
	prep := engine.Preparation{Lookup: ctx, Barrier: func() error { return r.queue.Read(ctx) }}
	for attempt := 0; ; attempt++ {
		if !r.group.Leads() {
			return partition.Result{}, r.notLeader()
		}
		ready, err := r.hooks.Prepare(ctx, r, cmd, prep)
		if err != nil {
			return partition.Result{}, err
		}
		res, err := r.queue.Do(ctx, ready)
		if err != nil || !isStale(res) {
			return res, err
		}
		// A previous leader had a newer catalog, or the hunt was deleted.
		if err := r.meta.ReadIndex(ctx); err != nil {
			return partition.Result{}, err
		}
		if !rpc.Backoff(ctx, attempt) {
			return partition.Result{}, fsm.Errorf(fsm.Unavailable, "the hunt is being changed; the request was not applied")
		}
	}
}

func isStale(res partition.Result) bool { return res.Err != nil && res.Err.Kind == fsm.Stale }

// job is a forwarded command on the leader.
type job struct {
	cmd    *partition.Command
	parent *tracing.SpanRef // nil unless sampled
	ctx    context.Context
	span   trace.Span
	future raftgroup.Future
	err    error
}

func decodeJobs(body []byte) ([]job, error) {
	batch, err := rpc.DecodeBatch(body)
	jobs := make([]job, len(batch))
	for i := 0; i < len(batch) && err == nil; i++ {
		jobs[i].parent = batch[i].Span
		jobs[i].cmd, err = partition.DecodeCommand(batch[i].Body)
	}
	if err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "malformed batch of forwarded commands: %v", err)
	}
	return jobs, nil
}

// serveCommands commits a forwarded batch. All commands are queued before the first result is
// awaited, so they share a log entry. A failure to propose a command is reported in its result.
func (s *Set) serveCommands(ctx context.Context, _ fsm.NodeID, group uint32, body []byte) ([]byte, error) {
	r, err := s.ServingGroup(group)
	if err != nil {
		return nil, err
	}
	jobs, err := decodeJobs(body)
	if err != nil {
		return nil, err
	}
	if !r.group.Leads() {
		return nil, r.notLeader()
	}
	r.startJobs(ctx, jobs)
	var w wire.Writer
	var retryDeadline time.Time // shared by all stale commands
	for i := range jobs {
		j := &jobs[i]
		var res partition.Result
		if j.err == nil {
			res, j.err = j.future.Wait()
		}
		if j.err == nil && isStale(res) {
			if retryDeadline.IsZero() {
				retryDeadline = time.Now().Add(lookupTimeout)
			}
			res, j.err = r.retry(j, retryDeadline)
		}
		if j.err != nil {
			res = partition.Result{Err: fsm.AsError(j.err)}
		}
		tracing.End(j.span, j.err)
		before := len(w.B)
		if partition.AppendResult(&w, &res); len(w.B) > maxResultBytes {
			w.B = w.B[:before]
			partition.AppendResult(&w, &partition.Result{Err: errResultDropped})
		}
	}
	return w.B, nil
}

// startJobs prepares and queues the commands. Those that need a read barrier go last and share
// one, so that they do not delay the others.
func (r *Replica) startJobs(ctx context.Context, jobs []job) {
	lookup, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	start := func(j *job, barrier func() error) {
		ready, err := r.hooks.Prepare(j.ctx, r, j.cmd, engine.Preparation{Lookup: lookup, Barrier: barrier})
		if err == nil {
			j.future, err = r.queue.Start(j.ctx, ready)
		}
		j.err = err
	}
	for i := range jobs {
		j := &jobs[i]
		j.ctx, j.span = j.parent.Resume(ctx, r.tracer, "execute")
		start(j, func() error { return errNeedsBarrier })
	}
	barrier := sync.OnceValue(func() error { return r.queue.Read(ctx) })
	for i := range jobs {
		if j := &jobs[i]; errors.Is(j.err, errNeedsBarrier) {
			start(j, barrier)
		}
	}
}

// retry executes a stale command again, if there is time before the deadline.
func (r *Replica) retry(j *job, deadline time.Time) (partition.Result, error) {
	ctx, cancel := context.WithDeadline(j.ctx, deadline)
	defer cancel()
	if ctx.Err() != nil {
		return partition.Result{}, errHuntChanged
	}
	res, err := r.Execute(ctx, j.cmd)
	if ctx.Err() != nil && fsm.KindOf(err) == fsm.Overloaded { // not applied either, and the caller has time to retry
		err = errHuntChanged
	}
	return res, err
}

package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/raftgroup"
	"cairn/cluster/rpc"
	"cairn/cluster/tracing"
	"cairn/cluster/transport"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// forwarder sends commands to the leaders of partitions on other nodes. A call
// carries everything that queued for its partition while the calls before it
// were under way, so calls grow with load as log entries do, and a lone command
// never waits here.
//
// Several calls a lane: while the commands of one are being committed, those of the
// next wait in the leader's queue and become its next entry.
//
// The calls of all lanes to one node leave together, in one write of its link. They are not one call,
// whose answer would wait for the slowest partition: for seconds, where one has lost its quorum.
type forwarder struct {
	node *Node

	mu    sync.Mutex
	lanes map[lane]*convoy
}

// lane is a partition and the node that is believed to lead it.
type lane struct {
	to fsm.NodeID
	p  fsm.PartitionID
}

// convoy is what waits in a lane. Guarded by the forwarder's mutex.
type convoy struct {
	waiting []*passenger
	calls   int // under way
}

// passenger is one command on its way; done is closed when res and err are set. Guarded by
// the forwarder's mutex: left and gone.
type passenger struct {
	left bool // in a call
	came time.Time
	late time.Time // when its caller gives up; zero: never
	gone bool      // its caller has given up before that: it must not be sent any more
	body []byte
	mark *tracing.SpanRef // nil: it is not followed
	done chan struct{}
	res  partition.Result
	err  error
}

const (
	callsPerLane     = 4
	maxConvoy        = 1024      // commands in one call
	maxConvoyBytes   = 1 << 20   // of commands in one call
	maxWaiting       = 16384     // commands waiting in a lane; then Overloaded
	maxForwardedBody = 256 << 10 // bytes of one forwarded command
	// askFor is how long all commands of a call wait for the controller together, where this
	// node does not know a hunt or its version yet: all others that came with them wait too.
	// Their routers ask again, and by then it may be known.
	askFor = 300 * time.Millisecond
	// maxAnswers is how many bytes the results in a call's answer take; then there is room
	// for errNoRoom in place of all others.
	maxAnswers = transport.MaxBody - 256*maxConvoy
)

// errNoRoom is the answer of commands whose results found no room: their routers ask again.
var errNoRoom = fsm.Errorf(fsm.OutcomeUnknown, "this was done together with too much else to tell what came of it; look, or retry with the same key")

func newForwarder(n *Node) *forwarder { return &forwarder{node: n, lanes: map[lane]*convoy{}} }

// send brings one encoded command to a node and returns the result. Errors are
// those of transport.Call, or the leader's for this command.
func (f *forwarder) send(ctx context.Context, to fsm.NodeID, p fsm.PartitionID, body []byte) (partition.Result, error) {
	ride := &passenger{body: body, mark: tracing.RefOf(ctx), done: make(chan struct{}), came: time.Now()}
	ride.late, _ = ctx.Deadline()
	l := lane{to, p}
	f.mu.Lock()
	c := f.lanes[l]
	if c == nil {
		c = &convoy{}
		f.lanes[l] = c
	}
	if len(c.waiting) >= maxWaiting {
		f.mu.Unlock()
		f.node.conf.Events.Refused(admission.ReasonQueueFull)
		return partition.Result{}, admission.Reject("too many commands are queued for this partition's leader; the request was not applied")
	}
	c.waiting = append(c.waiting, ride)
	drive := c.calls < callsPerLane
	if drive {
		c.calls++
	}
	f.mu.Unlock()
	if drive {
		go f.drive(l, c)
	}
	select {
	case <-ride.done:
		return ride.res, ride.err
	case <-ctx.Done():
		return partition.Result{}, fmt.Errorf("%w: %w", f.giveUp(ride, ctx.Err()), ctx.Err())
	}
}

// giveUp takes a command back that was not sent yet, or says that it may have been. Why is the error of
// its context.
func (f *forwarder) giveUp(ride *passenger, why error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if ride.left {
		return transport.ErrLost
	}
	ride.gone = true
	if errors.Is(why, context.DeadlineExceeded) {
		f.node.conf.Events.Refused(admission.ReasonDeadline)
	}
	return transport.ErrUnsent
}

// drive makes calls until nothing waits in the lane.
func (f *forwarder) drive(l lane, c *convoy) {
	for {
		f.mu.Lock()
		riders, size := c.board()
		if len(riders) == 0 {
			c.calls--
			if c.calls == 0 {
				delete(f.lanes, l)
			}
		}
		f.mu.Unlock()
		if len(riders) == 0 {
			return
		}
		f.call(l, riders, size)
		for _, r := range riders {
			close(r.done)
		}
	}
}

// board takes what fits into one call out of the lane, and its size. They have about as much
// time as the first of them: the leader goes by that of the call, and would else do what nobody
// waits for any more.
func (c *convoy) board() (riders []*passenger, size int) {
	stay := c.waiting[:0]
	for _, r := range c.waiting {
		switch {
		case r.gone:
		case len(riders) == 0,
			len(riders) < maxConvoy && size+len(r.body) <= maxConvoyBytes && r.patience() == riders[0].patience():
			size += len(r.body)
			r.left = true
			riders = append(riders, r)
		default:
			stay = append(stay, r)
		}
	}
	clear(c.waiting[len(stay):])
	c.waiting = stay
	return riders, size
}

// patience is how long the caller of a command waits, in powers of two from minPatience on; longer
// than one try takes is all the same.
func (r *passenger) patience() int {
	waits := rpc.AttemptTimeout
	if !r.late.IsZero() {
		waits = min(waits, r.late.Sub(r.came))
	}
	return bits.Len64(uint64(max(waits/minPatience, 0)))
}

const minPatience = 250 * time.Millisecond

// call sends the commands and hands out the results. An error of the call is
// everybody's: the router of each decides what to do.
func (f *forwarder) call(l lane, riders []*passenger, size int) {
	kind := rpc.IDCommands
	w := wire.Writer{B: make([]byte, 0, size+4*len(riders)+8)}
	w.Uvarint(uint64(len(riders)))
	for _, r := range riders {
		w.Bytes(r.body)
	}
	if followed := f.marks(riders); followed != nil {
		kind = rpc.IDFollowed
		w.Bytes(tracing.AppendRefs(nil, followed))
	}
	ctx, cancel := awaited(f.node.ctx, riders)
	defer cancel()
	err := f.node.router.CallRemote(ctx, rpc.GroupOf(l.p), l.to, rpc.Call{
		Method: kind, Body: w.B, Decode: func(body []byte) error { return readResults(body, riders) },
	})
	if err != nil {
		for _, r := range riders {
			r.err = err
		}
	}
}

// grace is how much longer a call lasts than any of its riders waits: else nobody could tell
// whether the callers had no more time or the node did not answer.
const grace = 100 * time.Millisecond

// awaited is ctx until all riders have been given up: the leader then drops what still waits there.
func awaited(ctx context.Context, riders []*passenger) (context.Context, context.CancelFunc) {
	var last time.Time
	for _, r := range riders {
		if r.late.IsZero() {
			return ctx, func() {}
		}
		if r.late.After(last) {
			last = r.late
		}
	}
	return context.WithDeadline(ctx, last.Add(grace))
}

// marks returns the riders' marks; nil if none is followed, or members may not
// understand it.
func (f *forwarder) marks(riders []*passenger) []*tracing.SpanRef {
	isFollowed := func(r *passenger) bool { return r.mark != nil }
	if !slices.ContainsFunc(riders, isFollowed) {
		return nil
	}
	marks := make([]*tracing.SpanRef, len(riders))
	for i, r := range riders {
		marks[i] = r.mark
	}
	return marks
}

// readResults reads one result for each command, in order. A command that the
// leader could not even propose has its error in there as well.
func readResults(body []byte, riders []*passenger) error {
	rd := wire.NewReader(body)
	for _, r := range riders {
		r.res = partition.ReadResult(rd)
		if r.res.Err != nil {
			r.err = r.res.Err
		}
	}
	return rpc.FinishResponse(rd)
}

// job is a forwarded command at the leader.
type job struct {
	cmd  *partition.Command
	mark *tracing.SpanRef // nil: it is not followed
	ctx  context.Context
	span trace.Span
	ride raftgroup.Future
	err  error
}

// readJobs decodes the commands of one call.
func readJobs(body []byte, followed bool) ([]job, error) {
	rd := wire.NewReader(body)
	jobs := make([]job, rd.Int(maxConvoy))
	for i := range jobs {
		cmd, err := partition.DecodeCommand(rd.Bytes(maxForwardedBody))
		if err != nil {
			return nil, fsm.Errorf(fsm.Invalid, "a forwarded command cannot be read: %v", err)
		}
		jobs[i].cmd = cmd
	}
	if followed {
		marks, err := tracing.ReadRefs(rd.Bytes(tracing.RefSize*len(jobs)), len(jobs))
		if err != nil {
			return nil, err
		}
		for i, m := range marks {
			jobs[i].mark = m
		}
	}
	return jobs, rd.Done()
}

// errChanged is for commands that were matched under another version of their hunt, and had no time to be again.
var errChanged = fsm.Errorf(fsm.Unavailable, "the hunt has changed; nothing was done, try again")

// again does a command by itself that was matched under another version of its hunt, if that
// can be done until a time.
func (r *replica) again(j *job, until time.Time) (partition.Result, error) {
	ctx, cancel := context.WithDeadline(j.ctx, until)
	defer cancel()
	if ctx.Err() != nil {
		return partition.Result{}, errChanged
	}
	res, err := r.lead(ctx, j.cmd)
	if ctx.Err() != nil && fsm.KindOf(err) == fsm.Overloaded { // nothing was done either, and the router has time for more
		err = errChanged
	}
	return res, err
}

// errAside is for commands that need to know what the log says now.
var errAside = errors.New("the log is to be read first")

// startJobs puts all into the queue. Those that need the log to be read come after the others,
// which would else wait for that.
func (r *replica) startJobs(ctx context.Context, jobs []job) {
	asking, cancel := context.WithTimeout(ctx, askFor)
	defer cancel()
	start := func(j *job, catchUp func() error) {
		ready, err := r.node.hooks.Prepare(j.ctx, r, j.cmd, engine.Preparation{Lookup: asking, Barrier: catchUp})
		if err == nil {
			j.ride, err = r.queue.Start(j.ctx, ready)
		}
		j.err = err
	}
	for i := range jobs {
		j := &jobs[i]
		j.ctx, j.span = j.mark.Resume(ctx, r.node.conf.Tracer, "judge")
		start(j, func() error { return errAside })
	}
	catchUp := sync.OnceValue(func() error { return r.queue.Read(ctx) })
	for i := range jobs {
		if j := &jobs[i]; errors.Is(j.err, errAside) {
			start(j, catchUp)
		}
	}
}

// serveCommands handles the commands of one call as the leader. All of them are
// in the queue before the first is waited for, so they share an entry.
func (r *replica) serveCommands(ctx context.Context, body []byte, followed bool) ([]byte, error) {
	jobs, err := readJobs(body, followed)
	if err != nil {
		return nil, err
	}
	if !r.group.Leads() {
		return nil, fsm.NotLeaderError(r.group.Leader().Node)
	}
	r.startJobs(ctx, jobs)
	var w wire.Writer
	var until time.Time // for all that are done again
	for i := range jobs {
		j := &jobs[i]
		var res partition.Result
		if j.err == nil {
			res, j.err = j.ride.Wait()
		}
		if j.err == nil && res.Err != nil && res.Err.Kind == fsm.Stale {
			if until.IsZero() {
				until = time.Now().Add(askFor)
			}
			res, j.err = r.again(j, until)
		}
		if j.err != nil {
			res = partition.Result{Err: fsm.AsError(j.err)}
		}
		tracing.End(j.span, j.err)
		before := len(w.B)
		if partition.AppendResult(&w, &res); len(w.B) > maxAnswers {
			w.B = w.B[:before]
			partition.AppendResult(&w, &partition.Result{Err: errNoRoom})
		}
	}
	return w.B, nil
}

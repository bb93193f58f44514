package raftgroup

import (
	"context"
	"errors"
	"sync"
	"time"

	"cairn/cluster/tracing"
	"cairn/fsm"
	"cairn/fsm/partition"
)

// Bounds of one partition's queue. A request beyond them fails with Overloaded.
const (
	MaxQueued      = 16384   // requests
	MaxQueuedBytes = 8 << 20 // bytes of commands
)

// Queue batches the proposals of a partition's leader. Each entry holds everything that was queued
// while the previous one was being committed, so batches grow with load and a request on an idle
// queue does not wait.
//
// The queue also provides read barriers. A read completes when an entry proposed after its arrival
// has been applied locally, which proves that this replica was the leader after the read began and
// has every earlier acknowledged write. An entry that was already in flight proves neither: its
// acknowledgments may predate the read. If no command is queued, the waiting reads share an empty
// entry.
type Queue struct {
	group  *Group
	pacer  *Pacer
	now    func() time.Time
	events QueueEvents

	mu     sync.Mutex
	items  []*item
	bytes  int
	waited time.Duration // see TakeWait
	closed bool
	wake   chan struct{}
	done   chan struct{}
}

// QueueEvents are optional callbacks of a queue.
type QueueEvents struct {
	// Committed reports a committed entry with n commands, and how long its oldest request was
	// queued.
	Committed func(n int, waited time.Duration)
	// Rejected reports a request that found the queue full (queue_full) or expired in it
	// (deadline).
	Rejected func(reason string)
}

// item is a queued request. A nil command is a read.
type item struct {
	command *partition.Command
	size    int
	at      time.Time // when it was queued
	clock   fsm.Time  // the cluster's time at that moment
	ctx     context.Context
	done    chan outcome
	taken   bool // it was dequeued and may have been proposed; guarded by Queue.mu
}

type outcome struct {
	index  uint64 // of the entry that held the request
	result partition.Result
	err    error
}

// NewQueue starts the queue of a group. Close the queue before the group.
func NewQueue(g *Group, p *Pacer, events QueueEvents) *Queue {
	q := &Queue{
		group: g, pacer: p, now: time.Now, events: events,
		wake: make(chan struct{}, 1), done: make(chan struct{}),
	}
	go q.run()
	return q
}

// Close rejects new requests and returns when all queued ones have completed.
func (q *Queue) Close() {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	q.signal()
	<-q.done
}

// Depth returns the number of queued requests.
func (q *Queue) Depth() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.items)
}

// TakeWait returns the longest queueing time since the previous call, including that of requests
// still queued.
func (q *Queue) TakeWait() time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	wait := q.waited
	q.waited = 0
	if len(q.items) > 0 {
		wait = max(wait, q.now().Sub(q.items[0].at))
	}
	return wait
}

// Do proposes one command and returns the result of applying it locally. A rejection by the state
// machine is in the result. The errors are:
//
//   - NotLeader: not applied; Error.Leader names the leader, if known.
//   - Overloaded: not applied; the queue was full, or ctx ended while it was queued.
//   - Unavailable: not applied; the node's clock is not verified yet.
//   - TooLarge: not applied; it does not fit into an entry.
//   - OutcomeUnknown: it may have been applied, or may be later.
func (q *Queue) Do(ctx context.Context, c *partition.Command) (partition.Result, error) {
	r, err := q.Start(ctx, c)
	if err != nil {
		return partition.Result{}, err
	}
	return r.Wait()
}

// Read returns when the local state includes every write acknowledged before the call. Its errors
// are those of Do, and a retry is always safe.
func (q *Queue) Read(ctx context.Context) error {
	r, err := q.Start(ctx, nil)
	if err != nil {
		return err
	}
	_, err = r.Wait()
	return err
}

// DoAt is Do that also returns the index of the entry that held the command.
func (q *Queue) DoAt(ctx context.Context, c *partition.Command) (index uint64, res partition.Result, err error) {
	r, err := q.Start(ctx, c)
	if err != nil {
		return 0, partition.Result{}, err
	}
	a := r.wait()
	return a.index, a.result, a.err
}

// Future is the pending result of a queued request.
type Future struct {
	q  *Queue
	it *item
}

var errClockUnverified = &fsm.Error{Kind: fsm.Unavailable, After: time.Second, Msg: "the leader has just started and its clock is not verified yet; the request was not applied"}

// Start queues a command without waiting for it, so that a caller can put several commands into
// one entry. Do is Start followed by Future.Wait.
func (q *Queue) Start(ctx context.Context, c *partition.Command) (Future, error) {
	if !q.group.Leads() {
		return Future{}, q.group.NotLeader()
	}
	if valid := q.group.conf.ClockValid; c != nil && valid != nil && !valid() {
		return Future{}, errClockUnverified
	}
	it := &item{command: c, size: weight(c), at: q.now(), clock: fsm.TimeOf(q.group.conf.Now()), ctx: ctx, done: make(chan outcome, 1)}
	return Future{q, it}, q.enqueue(it)
}

// Wait blocks until the command is applied or the context of Start ends. See Queue.Do.
func (r Future) Wait() (partition.Result, error) {
	a := r.wait()
	return a.result, a.err
}

func (r Future) wait() outcome {
	select {
	case a := <-r.it.done:
		return a
	case <-r.it.ctx.Done():
		if !r.q.isTaken(r.it) { // take drops it, because its context has ended
			return outcome{err: errExpired}
		}
		return outcome{err: fsm.Errorf(fsm.OutcomeUnknown, "no result before the deadline; retry with the same key")}
	}
}

var errExpired = fsm.Errorf(fsm.Overloaded, "the request expired in the partition's queue and was not applied")

var errFull = fsm.Errorf(fsm.Overloaded, "the partition's queue is full; the request was not applied")

// isTaken reports whether a request may have been proposed.
func (q *Queue) isTaken(it *item) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return it.taken
}

func (q *Queue) enqueue(it *item) error {
	q.mu.Lock()
	full := len(q.items) >= MaxQueued || q.bytes+it.size > MaxQueuedBytes
	closed := q.closed
	if !full && !closed {
		q.items = append(q.items, it)
		q.bytes += it.size
	}
	first := len(q.items) == 1
	q.mu.Unlock()
	switch {
	case closed:
		return q.group.NotLeader()
	case full:
		q.reject("queue_full")
		return errFull
	}
	if first {
		q.signal()
	}
	return nil
}

func (q *Queue) reject(reason string) {
	if q.events.Rejected != nil {
		q.events.Rejected(reason)
	}
}

func (q *Queue) signal() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// run proposes one batch at a time until the queue is closed and drained.
func (q *Queue) run() {
	defer close(q.done)
	var batch partition.Batch
	for range q.wake {
		for q.Depth() > 0 {
			release := q.pacer.Acquire()
			done := false
			if items := q.take(&batch); len(items) > 0 {
				done = q.commit(&batch, items)
			}
			release(done)
		}
		if q.drained() {
			return
		}
	}
}

// drained reports whether the queue is closed and empty. A request queued just before Close still
// needs its result, and has signaled run.
func (q *Queue) drained() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.closed && len(q.items) == 0
}

// take moves as many requests as fit into one entry from the queue to b, and drops those whose
// context has ended. A command keeps the timestamp of its arrival, so that a slow disk does not
// affect a team's rank.
func (q *Queue) take(b *partition.Batch) (items []*item) {
	b.Reset()
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.items) > 0 {
		q.waited = max(q.waited, q.now().Sub(q.items[0].at))
	}
	n := 0
	for _, it := range q.items {
		if err := it.ctx.Err(); err != nil {
			if errors.Is(err, context.DeadlineExceeded) {
				q.reject("deadline")
			}
			it.done <- outcome{err: errExpired}
		} else if it.command != nil && !b.Add(it.clock, it.command) {
			if len(items) > 0 {
				break
			}
			it.done <- outcome{err: fsm.Errorf(fsm.TooLarge, "the command does not fit into one log entry of %d bytes", partition.MaxEntry)}
		} else {
			items = append(items, it)
			it.taken = true
		}
		q.bytes -= it.size
		n++
	}
	q.items = append(q.items[:0:0], q.items[n:]...)
	return items
}

// weight returns the bytes that a request counts against MaxQueuedBytes; c is nil for a read.
func weight(c *partition.Command) int {
	if c == nil {
		return 0
	}
	return c.Size()
}

// commit proposes the batch and completes its requests. It reports whether the entry was
// committed.
func (q *Queue) commit(b *partition.Batch, items []*item) bool {
	var entry []byte // empty if there are only reads
	if b.Len() > 0 {
		entry = b.Bytes()
	}
	waited := q.now().Sub(items[0].at) // excludes replication
	index, out, err := q.group.Propose(entry)
	if err == nil && q.events.Committed != nil {
		q.events.Committed(b.Len(), waited)
	}
	var results []partition.Result
	if err == nil && entry != nil {
		results = out.([]partition.Result)
	}
	next := 0
	for _, it := range items {
		a := outcome{index: index, err: err}
		if err == nil {
			tracing.Committed(it.ctx, index, b.Len())
		}
		if err == nil && it.command != nil {
			a.result = results[next]
			next++
		}
		it.done <- a
	}
	return err == nil
}

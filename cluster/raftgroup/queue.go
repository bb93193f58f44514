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

// Limits of one partition's queue. Beyond them a request is refused with
// Overloaded, which means that nothing was done.
const (
	MaxQueued      = 16384   // requests waiting
	MaxQueuedBytes = 8 << 20 // of commands waiting
)

// Queue feeds a partition's group. It is where commands become batches: the
// next entry is everything that queued while the last one was being committed,
// so batches grow with load and a lone request never waits.
//
// Reads ride along. A read that joins the queue is answered once an entry
// proposed after its arrival has been applied here: only then is it certain that
// this replica led after the read began and has everything acknowledged before.
// (An entry that was already under way proves nothing: its acknowledgements may
// be older than the read, and a successor may lead by now.) With nothing else to
// propose the entry is empty, and all reads that wait share it.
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

// QueueEvents are told what a queue does; a nil func is not called.
type QueueEvents struct {
	// Committed: an entry of n commands was committed; waited is how long its
	// oldest one queued.
	Committed func(n int, waited time.Duration)
	// Refused: a request was not admitted, or its deadline passed while it
	// queued; reason is queue_full or deadline.
	Refused func(reason string)
}

// item is one request in the queue. A nil command is a read.
type item struct {
	command *partition.Command
	size    int
	at      time.Time // when it was admitted
	clock   fsm.Time  // what the wall clock said then
	ctx     context.Context
	answer  chan answer
	left    bool // the queue: it may have been proposed. Guarded by the queue's mutex
}

type answer struct {
	index  uint64 // of the entry that held the request
	result partition.Result
	err    error
}

// NewQueue starts the queue of a group. Close it before the group.
func NewQueue(g *Group, p *Pacer, events QueueEvents) *Queue {
	q := &Queue{
		group: g, pacer: p, now: time.Now, events: events,
		wake: make(chan struct{}, 1), done: make(chan struct{}),
	}
	go q.run()
	return q
}

// Close ends the queue once what waits in it has been proposed or refused. New
// requests are refused from now on.
func (q *Queue) Close() {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	q.poke()
	<-q.done
}

// Depth is the number of requests waiting.
func (q *Queue) Depth() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.items)
}

// TakeWait is the longest that a command queued since TakeWait was called last, one that
// still waits included.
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

// Do proposes one command and returns its result as applied here. Errors:
//
//   - NotLeader: nothing was done; Error.Leader names the leader, if known;
//   - Overloaded: nothing was done, as the queue was full or the deadline passed in it;
//   - OutcomeUnknown: it may have been, or may yet be.
//
// A refusal by the rules of the game is in the result.
func (q *Queue) Do(ctx context.Context, c *partition.Command) (partition.Result, error) {
	r, err := q.Start(ctx, c)
	if err != nil {
		return partition.Result{}, err
	}
	return r.Wait()
}

// Read returns when this replica's state includes everything acknowledged
// before the call. Errors are those of Do; none of them needs the read's outcome.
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

// Ride is a command in the queue.
type Ride struct {
	q  *Queue
	it *item
}

var errUntimely = &fsm.Error{Kind: fsm.Unavailable, After: time.Second, Msg: "this node has just started, and the others have yet to say whether its clock is right; nothing was done"}

// Start is the first half of Do: it queues a command. Who has several queues
// them all before waiting for the first.
func (q *Queue) Start(ctx context.Context, c *partition.Command) (Ride, error) {
	if !q.group.Leads() {
		return Ride{}, q.group.NotLeader()
	}
	if timely := q.group.conf.ClockValid; c != nil && timely != nil && !timely() {
		return Ride{}, errUntimely
	}
	it := &item{command: c, size: weight(c), at: q.now(), clock: fsm.TimeOf(q.group.conf.Now()), ctx: ctx, answer: make(chan answer, 1)}
	return Ride{q, it}, q.admit(it)
}

// Wait is the second half of Do.
func (r Ride) Wait() (partition.Result, error) {
	a := r.wait()
	return a.result, a.err
}

func (r Ride) wait() answer {
	select {
	case a := <-r.it.answer:
		return a
	case <-r.it.ctx.Done():
		if !r.q.hasLeft(r.it) { // nor will it: take looks at its deadline
			return answer{err: errLate}
		}
		return answer{err: fsm.Errorf(fsm.OutcomeUnknown, "no answer before the deadline; retry with the same key")}
	}
}

// errLate is the answer of what waited here for as long as it had.
var errLate = fsm.Errorf(fsm.Overloaded, "this partition has too much to do to take this in time; nothing was done, try again")

var errFull = fsm.Errorf(fsm.Overloaded, "this partition has more to do than it can; nothing was done, try again")

// hasLeft reports whether a request may have been proposed.
func (q *Queue) hasLeft(it *item) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return it.left
}

func (q *Queue) admit(it *item) error {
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
		q.refuse("queue_full")
		return errFull
	}
	if first {
		q.poke()
	}
	return nil
}

func (q *Queue) refuse(reason string) {
	if q.events.Refused != nil {
		q.events.Refused(reason)
	}
}

func (q *Queue) poke() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// run proposes batches one after another.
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
		if q.isOver() {
			return
		}
	}
}

// isOver reports whether nothing is left and nothing comes: who was admitted just before the end
// has an answer to get, and has woken run for it.
func (q *Queue) isOver() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.closed && len(q.items) == 0
}

// take moves what fits into one entry from the queue into the batch. The time
// of a command is when it was admitted: waiting for a slow disk costs no team
// its place. Requests whose deadline passed are dropped: nothing was done.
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
				q.refuse("deadline")
			}
			it.answer <- answer{err: errLate}
		} else if it.command != nil && !b.Add(it.clock, it.command) {
			if len(items) > 0 {
				break
			}
			it.answer <- answer{err: fsm.Errorf(fsm.TooLarge, "the command does not fit into one log entry of %d bytes", partition.MaxEntry)}
		} else {
			items = append(items, it)
			it.left = true
		}
		q.bytes -= it.size
		n++
	}
	q.items = append(q.items[:0:0], q.items[n:]...)
	return items
}

// weight is what a request counts against MaxQueuedBytes; c is nil for a read.
func weight(c *partition.Command) int {
	if c == nil {
		return 0
	}
	return c.Size()
}

// commit proposes the batch and hands every rider its result. It reports whether
// the entry was committed.
func (q *Queue) commit(b *partition.Batch, items []*item) bool {
	var entry []byte // empty: only reads ride, a barrier is enough
	if b.Len() > 0 {
		entry = b.Bytes()
	}
	waited := q.now().Sub(items[0].at) // until now: what follows is the log's time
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
		a := answer{index: index, err: err}
		if err == nil {
			tracing.Committed(it.ctx, index, b.Len())
		}
		if err == nil && it.command != nil {
			a.result = results[next]
			next++
		}
		it.answer <- a
	}
	return err == nil
}

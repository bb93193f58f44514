package store

import (
	"fmt"
	"runtime"
	"sync"
	"time"
)

// Group commit. The pending writes of all Raft groups go into one batch of the write-ahead log (WAL), because a sync
// costs the same for one entry as for a hundred.
//
// There is no writer goroutine. A caller that finds the log idle becomes the writer, and writes its own request.
// Callers that arrive meanwhile queue, and the first caller in the queue becomes the writer of the next batch. An
// uncontended caller therefore pays for one write and no goroutine hand-off.

// maxCommitBytes caps the entry bytes per commit. Requests beyond it go into the next commit.
const maxCommitBytes = 4 << 20

// payloads has the buffers for encoded batches. A pool lets a quiet log release the memory of its largest batch.
var payloads = sync.Pool{New: func() any { return new([]byte) }}

// request is one caller's part of a commit.
type request struct {
	// before, if set, runs before anything is staged. Its error is fatal.
	before func() error
	// apply stages the request's changes in the commit. To reject the request, apply returns an error, and must do so
	// before it has staged anything.
	apply func(*txn) error

	entries int // appended by apply; for the metrics
	bytes   int // of those entries; also counts toward maxCommitBytes

	err  error     // the result, set by the writer
	wake chan bool // true: become the writer; false: done
}

// txn is a commit in progress. Requests stage their changes in it, one change for each group. A request sees what
// earlier requests of the commit have staged, but readers see nothing until the batch is durable. Only the writer uses
// it, so it needs no lock.
type txn struct{ changes []*change }

// commit writes r in one batch with other queued requests, and blocks until that batch is durable. It returns the error
// of r.apply, or errClosed if the log is closed or has failed. An I/O error is fatal.
func (l *Logs) commit(r *request) error {
	l.mu.Lock()
	if closed := l.closed; closed || l.dir.failed.Load() {
		l.mu.Unlock()
		// Another goroutine has had a fatal error, and is terminating the process.
		if !closed {
			l.dir.awaitExit()
		}
		return errClosed
	}

	// One caller at a time is the writer. Every other caller waits until the writer wakes it: either the caller's
	// request has been committed, or the caller is first in the queue and becomes the next writer.
	l.queue = append(l.queue, r)
	if l.writing {
		r.wake = make(chan bool, 1)
		l.mu.Unlock()
		if isWriter := <-r.wake; !isWriter {
			return r.err
		}
	} else {
		l.writing = true
		l.mu.Unlock()
	}

	// Yield so that runnable goroutines can join this batch; a write is expensive enough to be
	// worth sharing. If none is runnable, this returns immediately.
	runtime.Gosched()
	l.mu.Lock()
	requests := l.dequeue() // begins with r
	l.mu.Unlock()

	defer l.wakeCallers(requests, r)
	l.write(requests)
	return r.err
}

// dequeue removes the requests for the next commit from the front of the queue, and returns them. It takes as many
// requests as fit into maxCommitBytes, but always the first request, however large. The caller holds mu.
func (l *Logs) dequeue() []*request {
	n := 0
	bytes := 0
	for n < len(l.queue) && (n == 0 || bytes+l.queue[n].bytes <= maxCommitBytes) {
		bytes += l.queue[n].bytes
		n++
	}

	requests := l.queue[:n:n]
	l.queue = l.queue[n:]
	if len(l.queue) == 0 {
		l.queue = nil // an empty slice would keep the written requests in memory
	}
	return requests
}

// wakeCallers ends a commit: it wakes the callers of the written requests, and makes the first queued caller the next
// writer. writer is the request of the calling goroutine, which needs no waking. The call is deferred so that waiting
// callers do not hang in tests, where a fatal error ends only the writer's goroutine.
func (l *Logs) wakeCallers(requests []*request, writer *request) {
	if l.dir.failed.Load() {
		failAll(requests)
	}
	for _, r := range requests {
		if r != writer {
			r.wake <- false
		}
	}

	// The role of the writer passes directly to the first caller in the queue. If writing were cleared in between,
	// a new caller could become a second writer.
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.queue) > 0 {
		l.queue[0].wake <- true
		return
	}
	l.writing = false
}

func failAll(requests []*request) {
	for _, r := range requests {
		r.err = errClosed
	}
}

// write commits requests as one batch, and records the metrics. Each request's result is left in its err field. An I/O
// error is fatal, and so is a write that the watchdog finds hung.
func (l *Logs) write(requests []*request) {
	// The previous writer may have failed while these requests were queued. The end of the log is then unknown,
	// and nothing may be written after it.
	if l.dir.failed.Load() {
		l.dir.awaitExit()
		failAll(requests)
		return
	}

	defer l.dir.watch.end(l.dir.watch.begin(opLogWrite))
	l.dir.writing.Store(time.Now().UnixNano())
	defer l.dir.writing.Store(0)
	took, err := l.transact(requests)
	if err != nil {
		l.dir.fail(fmt.Errorf("write the partition log: %w", err))
	}

	l.dir.commits.Add(1)
	l.dir.committing.Add(int64(took))
	callers := 0
	entries := 0
	bytes := 0
	for _, r := range requests {
		if r.err == nil {
			callers++
			entries += r.entries
			bytes += r.bytes
		}
	}
	if callers > 0 {
		l.dir.opts.Metrics.Commit(took, callers, entries, bytes)
	}
}

// transact stages the requests, writes the batch and makes the changes visible to readers. It returns the time spent
// writing and syncing. The returned error is an I/O error, which affects the whole log. The rejection of a request is
// stored in that request's err field instead.
func (l *Logs) transact(requests []*request) (time.Duration, error) {
	for _, r := range requests {
		if r.before == nil {
			continue
		}
		if err := r.before(); err != nil {
			return 0, err
		}
	}

	// Stage. A request that is rejected does not affect the other requests.
	t := &txn{}
	defer t.unstage()
	for _, r := range requests {
		r.err = r.apply(t)
	}
	if len(t.changes) == 0 {
		return 0, nil
	}

	// Write. A batch never spans segments, so a batch that does not fit starts a new segment.
	payload := payloads.Get().(*[]byte)
	defer payloads.Put(payload)
	*payload = appendBatch((*payload)[:0], t.changes)
	start := time.Now()
	if !l.wal.Fits(len(*payload)) {
		if err := l.roll(len(*payload)); err != nil {
			return 0, err
		}
	}
	addr, err := l.wal.Append(*payload)
	if err != nil {
		return 0, err
	}
	took := time.Since(start)

	// Publish. Raft acts on whatever it can read, so the changes become visible only now that they are durable.
	segment := l.wal.Newest().Number
	for _, c := range t.changes {
		c.group.publish(c, segment, addr, l.liveBytes)
		if c.state == nil {
			delete(l.live, c.group.group)
		} else {
			l.live[c.group.group] = c.group
		}
	}
	return took, nil
}

// edit returns g's change in this commit, for the caller to modify. It returns errDropped if g has been dropped,
// whether by an earlier commit or by this commit.
func (t *txn) edit(g *GroupLog) (*change, error) {
	if g.staged == nil && g.committed() == nil {
		return nil, errDropped // stage nothing: another log may have this group number by now
	}
	if c := t.change(g); c.state != nil {
		return c, nil
	}
	return nil, errDropped
}

// change returns g's change in this commit. The first call for g creates the change from a copy of g's committed state,
// which has the log's bounds, term and vote. A new group has no committed state, so the caller must then set the
// change's state. A change with a nil state drops the group.
func (t *txn) change(g *GroupLog) *change {
	if g.staged == nil {
		g.staged = &change{group: g}
		if s := g.committed(); s != nil {
			g.staged.state = s.clone()
			g.staged.keep = s.last
		}
		t.changes = append(t.changes, g.staged)
	}
	return g.staged
}

// drop stages the deletion of a group.
func (t *txn) drop(g *GroupLog) {
	c := t.change(g)
	c.state = nil
	c.keep = 0
	c.entries = nil
}

// unstage clears the staged changes of the commit's groups.
func (t *txn) unstage() {
	for _, c := range t.changes {
		c.group.staged = nil
	}
}

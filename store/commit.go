package store

import (
	"fmt"
	"runtime"
	"time"
)

// Group commit. All pending writes of all groups go into one journal batch, because a sync costs
// the same for one entry as for a hundred. There is no writer goroutine. The first caller writes
// its own request. Callers that arrive meanwhile queue, and the first of them writes the next
// batch. An uncontended caller therefore pays for one write and no goroutine hand-off.

// maxCommitBytes caps the entry bytes per commit. Requests beyond it go into the next commit.
const maxCommitBytes = 4 << 20

// request is one caller's part of a commit.
type request struct {
	// before, if set, runs before anything is staged. Its error is fatal.
	before func() error
	// apply stages the changes. An error rejects the request and must be returned before anything
	// is staged.
	apply   func(*txn) error
	entries int
	bytes   int

	err  error
	wake chan bool // true: become the writer; false: done
}

// txn is a commit in progress.
type txn struct{ changes []*change }

// commit writes r together with other queued requests, and returns r's own error.
func (l *Logs) commit(r *request) error {
	l.mu.Lock()
	if closed := l.closed; closed || l.dir.dead.Load() {
		l.mu.Unlock()
		if !closed {
			l.dir.awaitEnd()
		}
		return errClosed
	}
	l.queue = append(l.queue, r)
	if l.writing {
		r.wake = make(chan bool, 1)
		l.mu.Unlock()
		if write := <-r.wake; !write {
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
	batch := l.take() // begins with r
	l.mu.Unlock()

	defer l.release(batch, r)
	l.write(batch)
	return r.err
}

// take removes the requests for the next commit from the queue.
func (l *Logs) take() []*request {
	n := 0
	bytes := 0
	for n < len(l.queue) && (n == 0 || bytes+l.queue[n].bytes <= maxCommitBytes) {
		bytes += l.queue[n].bytes
		n++
	}
	batch := l.queue[:n:n]
	l.queue = l.queue[n:]
	if len(l.queue) == 0 {
		l.queue = nil // release the written requests
	}
	return batch
}

// release wakes the callers in batch and the next writer. It is deferred so that waiters do not
// hang in tests, where a fatal error ends only the writer's goroutine.
func (l *Logs) release(batch []*request, writer *request) {
	if l.dir.dead.Load() {
		failAll(batch)
	}
	for _, r := range batch {
		if r != writer {
			r.wake <- false
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.queue) > 0 {
		l.queue[0].wake <- true // writing stays set
		return
	}
	l.writing = false
}

func failAll(batch []*request) {
	for _, r := range batch {
		r.err = errClosed
	}
}

// write commits a batch of requests. An I/O error is fatal.
func (l *Logs) write(batch []*request) {
	if l.dir.dead.Load() {
		l.dir.awaitEnd()
		failAll(batch)
		return
	}
	defer l.dir.watch.end(l.dir.watch.begin(opLogWrite))
	l.dir.writing.Store(time.Now().UnixNano())
	defer l.dir.writing.Store(0)
	took, err := l.transact(batch)
	if err != nil {
		l.dir.fail(fmt.Errorf("write the partition log: %w", err))
	}
	l.dir.commits.Add(1)
	l.dir.committing.Add(int64(took))
	callers := 0
	entries := 0
	bytes := 0
	for _, r := range batch {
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

// transact applies the requests, writes the batch and publishes the changes. It returns the time
// spent writing and syncing, and only I/O errors.
func (l *Logs) transact(batch []*request) (time.Duration, error) {
	for _, r := range batch {
		if r.before == nil {
			continue
		}
		if err := r.before(); err != nil {
			return 0, err
		}
	}
	t := &txn{}
	defer t.unstage()
	for _, r := range batch {
		r.err = r.apply(t)
	}
	if len(t.changes) == 0 {
		return 0, nil
	}
	l.payload = appendBatch(l.payload[:0], t.changes)
	start := time.Now()
	if !l.journal.Fits(len(l.payload)) {
		if err := l.roll(len(l.payload)); err != nil {
			return 0, err
		}
	}
	addr, err := l.journal.Append(l.payload)
	if err != nil {
		return 0, err
	}
	took := time.Since(start)
	segment := l.journal.Newest().Number
	for _, c := range t.changes {
		c.group.publish(c, segment, addr, l.used)
		if c.state == nil {
			delete(l.live, c.group.group)
		} else {
			l.live[c.group.group] = c.group
		}
	}
	if cap(l.payload) > maxCommitBytes {
		l.payload = nil // do not retain an unusually large buffer
	}
	return took, nil
}

// edit returns g's staged change, or errDropped.
func (t *txn) edit(g *GroupLog) (*change, error) {
	if g.staged == nil && g.snapshot() == nil {
		return nil, errDropped // stage nothing: another log may have this group number by now
	}
	if c := t.change(g); c.state != nil {
		return c, nil
	}
	return nil, errDropped
}

// change returns g's staged change, creating it if necessary. For a new group the caller sets the
// state.
func (t *txn) change(g *GroupLog) *change {
	if g.staged == nil {
		g.staged = &change{group: g}
		if s := g.snapshot(); s != nil {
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

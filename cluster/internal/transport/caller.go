package transport

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"sync"
	"time"
)

const (
	// maxCalls limits the calls in flight on one connection. Both sides use the same limit, so the
	// caller rejects excess calls before the server has to.
	maxCalls = 4096
	// spareCalls is the number of calls of Config.ProbeKinds that may exceed maxCalls.
	spareCalls = 16
	// readBuffer is the size of a connection's read buffer: two TLS records.
	readBuffer = 32 << 10
)

// callConn is the dialing end of the connection for calls to one node. It runs three goroutines: read delivers
// responses, write flushes the outbox, and the keepalive detects silence. The first goroutine to fail closes the
// connection and fails all pending calls.
//
// Callers do not write themselves, because a write to a paused process can block for writeTimeout
// and a call must return when its context is done.
type callConn struct {
	peer        *peer
	tls         *tls.Conn
	tracked     *tracked
	opened      time.Time
	out         outbox
	keepalive   keepalive
	flushSignal chan struct{} // signals write to flush
	done        chan struct{} // closed by fail

	mu      sync.Mutex
	waiting map[uint64]chan<- callResult // by request id; nil after the connection has failed
	lastID  uint64
}

// callResult is delivered to a call exactly once, by the goroutine that removes its buffered
// channel from waiting. If broken is set, the connection failed with err, and the outcome depends
// on whether the request was sent.
type callResult struct {
	body   []byte
	err    error
	broken bool
}

func newCallConn(p *peer, tc *tls.Conn, t *tracked) *callConn {
	return &callConn{
		peer:        p,
		tls:         tc,
		tracked:     t,
		opened:      time.Now(),
		out:         outbox{conn: tc, sent: &p.link.sent},
		flushSignal: make(chan struct{}, 1),
		done:        make(chan struct{}),
		waiting:     map[uint64]chan<- callResult{},
	}
}

// start starts the connection's goroutines. The caller must be counted in the Link's wait group.
func (c *callConn) start() {
	wg := &c.peer.link.wg
	wg.Go(func() { c.fail(c.read()) })
	wg.Go(func() { c.fail(c.write()) })
	wg.Go(func() { c.fail(c.keepalive.watch(c.done, callerIdleTicks, c.peer.link.conf.Patience, c.ping)) })
}

// call sends a request and waits for its response. limit is the most calls that may be pending on the connection.
// Without a response, the error wraps ErrUnsent if the request was certainly not written, and ErrLost otherwise. If ctx
// ends after the request was queued, the peer is asked to cancel it.
func (c *callConn) call(ctx context.Context, kind uint8, group uint32, body []byte, limit int) ([]byte, error) {
	h := header{typ: typeRequest, kind: kind, group: group}
	if end, ok := ctx.Deadline(); ok {
		h.deadline = deadlineIn(time.Until(end))
	}
	if err := ctx.Err(); err != nil {
		return nil, unsent(err)
	}

	// Register before sending, because the response can arrive at once.
	result := make(chan callResult, 1)
	id, err := c.register(result, limit)
	if err != nil {
		return nil, unsent(err)
	}
	h.id = id
	at, mustFlush, err := c.out.put(ctx, h, body)
	if err != nil {
		c.remove(id)
		return nil, unsent(err)
	}
	if mustFlush {
		c.flushSignal <- struct{}{}
	}

	select {
	case res := <-result:
		return c.outcome(res, at)
	case <-ctx.Done():
	}

	// The context has ended. If the call is no longer registered, another goroutine is just delivering
	// its result, which says more than ErrLost.
	if c.remove(id) == nil {
		return c.outcome(<-result, at)
	}
	c.control(header{typ: typeCancel, id: id})
	return nil, lost(ctx.Err())
}

// outcome converts a callResult to the return values of Call. If the connection has failed, the error wraps ErrLost if
// the request had been passed to a write, and ErrUnsent if it was still queued. at is the request's position in the
// outbox.
func (c *callConn) outcome(res callResult, at uint64) ([]byte, error) {
	switch {
	case !res.broken:
		return res.body, res.err
	case c.out.wasTaken(at):
		return nil, lost(res.err)
	default:
		return nil, unsent(res.err)
	}
}

// register adds a pending call and returns its id. It returns errBusy if limit calls are pending already, and errClosed
// if the connection has failed.
func (c *callConn) register(result chan<- callResult, limit int) (id uint64, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.waiting == nil:
		return 0, errClosed
	case len(c.waiting) >= limit:
		return 0, errBusy
	}
	c.lastID++
	c.waiting[c.lastID] = result
	return c.lastID, nil
}

// remove removes a pending call and returns its channel, or nil if it was already removed.
func (c *callConn) remove(id uint64) chan<- callResult {
	c.mu.Lock()
	defer c.mu.Unlock()
	result := c.waiting[id]
	delete(c.waiting, id)
	return result
}

// read delivers each response to the pending call with its id, and drops a response whose call was canceled. It returns
// only when the connection fails, with the cause.
func (c *callConn) read() error {
	r := bufio.NewReaderSize(c.keepalive.reader(c.tls), readBuffer)
	for {
		h, err := readHeader(r, MaxBody)
		if err != nil {
			return err
		}

		var res callResult
		switch h.typ {
		case typePong:
			continue
		case typeResponse:
			res.body, err = readBody(r, h)
		case typeError:
			res.err, err = readRemoteError(r, h)
		default:
			err = fmt.Errorf("%w: type %d from the accepting side", errFrame, h.typ)
		}
		if err != nil {
			return err
		}

		if result := c.remove(h.id); result != nil { // nil if the call was canceled
			result <- res
		}
	}
}

// write flushes the outbox each time it is signaled.
func (c *callConn) write() error {
	for {
		select {
		case <-c.flushSignal:
			if err := c.out.flush(); err != nil {
				return err
			}
		case <-c.done:
			return errClosed
		}
	}
}

// ping is called for a connection that has been idle for so many ticks, and reports whether it has sent a ping.
func (c *callConn) ping(idle int) bool {
	c.mu.Lock()
	unused := len(c.waiting) == 0
	c.mu.Unlock()
	if unused && idle < sparePingAfter && c.peer.link.conf.Patience() > 0 {
		return false
	}
	c.control(header{typ: typePing})
	return true
}

// control queues a frame without a body, such as a ping or a cancellation. It never blocks: if the outbox cannot take
// the frame, it closes the connection.
func (c *callConn) control(h header) {
	mustFlush, err := c.out.putControl(h, nil)
	if err != nil {
		c.fail(err)
	} else if mustFlush {
		c.flushSignal <- struct{}{}
	}
}

// fail closes the connection and fails all pending calls. The next call dials again. Only the
// first call of fail has an effect.
func (c *callConn) fail(cause error) {
	c.mu.Lock()
	waiting := c.waiting
	c.waiting = nil
	c.mu.Unlock()
	if waiting == nil {
		return
	}

	c.out.close() // the set of requests that may have been sent is now final
	close(c.done)
	c.peer.link.conns.remove(c.tracked)

	// Detach the connection before failing the calls, so that a retry does not pick it again.
	c.peer.detach(c, cause)
	for _, result := range waiting {
		result <- callResult{err: cause, broken: true}
	}
}

package transport

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
)

// Backoff between attempts to connect to a node. Calls fail immediately during the backoff.
const (
	backoffMin = 50 * time.Millisecond
	backoffMax = time.Second
	// shortLived is the age below which a broken connection counts as a failed attempt. It
	// prevents a tight redial loop against a node that accepts and then fails.
	shortLived = time.Second
)

// peer is the dialing side's state for one node: at most one connection for calls, opened on
// demand.
type peer struct {
	link *Link
	node fsm.NodeID

	mu       sync.Mutex
	conn     *callConn // nil unless connected
	dial     *attempt  // nil unless dialing
	failures int       // consecutive
	retryAt  time.Time // earliest time of the next attempt
	cause    error     // of the last failure
}

// attempt is a dial that several calls may wait for.
type attempt struct {
	done chan struct{} // closed when conn or err is set
	conn *callConn
	err  error
}

// connect returns the open connection, dialing if necessary. During the backoff after a failure it returns an error at
// once. If ctx is done before the dial ends, the dial continues for later calls.
func (p *peer) connect(ctx context.Context) (*callConn, error) {
	p.mu.Lock()
	if c := p.conn; c != nil {
		p.mu.Unlock()
		return c, nil
	}

	// All calls share one dial. It runs in its own goroutine, so that it outlasts the call that began it.
	a := p.dial
	if a == nil {
		if wait := time.Until(p.retryAt); wait > 0 {
			cause := p.cause
			p.mu.Unlock()
			return nil, fmt.Errorf("transport: no connection to node %s, next attempt in %v: %w",
				p.node, wait.Round(time.Millisecond), cause)
		}
		if !p.link.enter() {
			p.mu.Unlock()
			return nil, errClosed
		}
		a = &attempt{done: make(chan struct{})}
		p.dial = a
		go p.run(a)
	}
	p.mu.Unlock()

	select {
	case <-a.done:
		return a.conn, a.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// run makes the dial that a stands for, in a goroutine that connect has added to the Link's wait group. It passes the
// result to the calls that wait for a, and then starts the connection. After a failure, a backoff starts instead.
func (p *peer) run(a *attempt) {
	defer p.link.wg.Done()
	tc, t, err := p.link.open(p.link.ctx, p.node)
	var c *callConn
	if err == nil {
		c = newCallConn(p, tc, t)
	}

	p.mu.Lock()
	p.dial = nil
	if err == nil {
		p.conn = c
	} else {
		p.startBackoff(err)
	}
	p.mu.Unlock()

	a.conn = c
	a.err = err
	close(a.done)
	if err != nil {
		p.link.conf.Events.DialFailed(p.node, err)
		return
	}
	c.start()
}

// detach forgets a connection that has failed with cause, so that the next call dials again, and reports the event. If
// the connection was younger than shortLived, a backoff starts first.
func (p *peer) detach(c *callConn, cause error) {
	p.mu.Lock()
	if p.conn == c {
		p.conn = nil
		if time.Since(c.opened) < shortLived {
			p.startBackoff(cause)
		} else {
			p.failures = 0
		}
	}
	p.mu.Unlock()
	p.link.conf.Events.Disconnected(p.node, cause)
	p.link.handlers.Load().Closed(p.node)
}

// startBackoff counts a failure, and sets the time before which no new dial starts. The wait grows with each
// consecutive failure. The caller holds mu.
func (p *peer) startBackoff(cause error) {
	p.cause = cause
	p.retryAt = time.Now().Add(delay.Exponential(backoffMin, backoffMax, p.failures))
	p.failures++
}

// open dials a node and waits for its ready frame. No request is sent before that frame, so a rejection is never an
// unknown outcome. The connection is added to the registry, from which the caller must remove it when it is done.
func (l *Link) open(ctx context.Context, node fsm.NodeID) (*tls.Conn, *tracked, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	addr, ok := l.conf.Resolve(node)
	if !ok {
		return nil, nil, errNoAddress
	}

	tc, t, err := l.openAt(ctx, node, addr)
	if err == nil {
		return tc, t, nil
	}

	// If one side rejected the other's certificate, an exchange of keys may repair that.
	if err := l.repairCredentials(ctx, node, addr, err); err != nil {
		return nil, nil, err
	}
	return l.openAt(ctx, node, addr)
}

func (l *Link) openAt(ctx context.Context, node fsm.NodeID, addr string) (*tls.Conn, *tracked, error) {
	raw, err := l.conf.Dial(ctx, addr)
	if err != nil {
		return nil, nil, fmt.Errorf("dial node %s at %s: %w", node, addr, err)
	}
	t, err := l.conns.dialed(raw, node)
	if err != nil {
		raw.Close()
		return nil, nil, err
	}
	tc, err := l.clientHandshake(ctx, raw, node)
	if err != nil {
		l.conns.remove(t)
		return nil, nil, fmt.Errorf("connect to node %s at %s: %w", node, addr, err)
	}
	return tc, t, nil
}

// clientHandshake performs the dialing side of the handshake: it verifies by TLS that the peer is node, and waits for
// the peer's ready frame. It fails at once if node is no longer a member. After an error, the caller must close raw.
func (l *Link) clientHandshake(ctx context.Context, raw net.Conn, node fsm.NodeID) (*tls.Conn, error) {
	// Checked after the connection is registered; see Drop.
	if !l.conf.Member(node) {
		return nil, errNotMember
	}

	stop := context.AfterFunc(ctx, func() { raw.Close() })
	tc, err := connectTLS(&strictEOFConn{Conn: raw}, l.id.Load().clientTLS(protoNode, node))
	if err == nil {
		err = awaitReady(tc)
	}
	if !stop() {
		return nil, ctx.Err() // the connection was closed when ctx ended
	}
	return tc, err
}

// awaitReady reads the accepting side's first frame, and returns nil if that is the ready frame. If the peer rejects
// this node, the error wraps ErrNotMember for Forbidden, and ErrUnlisted for NotFound.
func awaitReady(tc *tls.Conn) error {
	h, err := readHeader(tc, maxErrorBody)
	if err != nil {
		return fmt.Errorf("wait for the ready frame: %w", err)
	}

	switch h.typ {
	case typeReady:
		return nil
	case typeError:
		remote, err := readRemoteError(tc, h)
		if err != nil {
			return err
		}
		switch remote.Kind {
		case fsm.Forbidden:
			return fmt.Errorf("%w (%w)", remote, ErrNotMember)
		case fsm.NotFound: // drop the kind, which callers would attribute to the handler
			return fmt.Errorf("%s (%w)", remote.Msg, ErrUnlisted)
		}
		return remote
	default:
		return fmt.Errorf("%w: expected ready, got type %d", errFrame, h.typ)
	}
}

package transport

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"cairn/fsm"
)

const (
	// maxServed limits the request bytes in handlers per connection. Beyond it, or beyond
	// maxCalls, requests are rejected with Overloaded. A single request is always admitted.
	maxServed = 64 << 20
	// maxIdleWorkers is the number of goroutines per connection that wait for another request. A
	// new goroutine has to grow its stack several times, which costs as much as a small request.
	maxIdleWorkers = 4
)

// accept serves an inbound connection until it closes.
func (l *Link) accept(raw net.Conn) {
	remote := raw.RemoteAddr().String()
	t, err := l.conns.accept(raw)
	if err != nil {
		raw.Close()
		l.conf.Events.Rejected(remote, err)
		return
	}
	defer l.conns.remove(t)

	raw.SetDeadline(time.Now().Add(handshakeTimeout))
	id := l.id.Load()
	tc, err := acceptTLS(raw, id.serverTLS)
	if err != nil {
		if cluster, ok := expectedCluster(tc.ConnectionState()); ok && cluster != id.cluster {
			l.conf.Events.ForeignCaller(remote, cluster)
			return
		}
		l.conf.Events.Rejected(remote, fmt.Errorf("handshake: %w", err))
		return
	}

	// The join and secret protocols serve one request of a client that is not a member.
	cs := tc.ConnectionState()
	if protocolOf(cs) == protoJoin {
		l.serveJoin(tc, remote)
		return
	}
	if protocolOf(cs) == protoSecret {
		if err := l.handlers.Load().Secret.serveConn(l.ctx, tc, remote); err != nil {
			l.conf.Events.Rejected(remote, err)
		}
		return
	}

	// The other protocols require a node's certificate, which the handshake has verified.
	from, err := nodeOf(cs.PeerCertificates[0], id.cluster)
	switch {
	case err != nil:
	case protocolOf(cs) == protoNode:
		err = l.admit(t, tc, from, id)
	case l.conf.Exchanger != nil:
		if err = l.serveExchange(tc, from); err == nil {
			return
		}
	default:
		err = errUntrusted
	}
	if err != nil {
		l.conf.Events.Rejected(remote, err)
		return
	}

	l.serve(tc, from)
	l.handlers.Load().Closed(from)
}

// admit sends the ready frame to an authenticated peer, which sends no request until it has that frame. If the peer is
// not a Member or has too many connections, admit sends an error frame instead, and returns that error. verifiedBy
// holds the credentials under which the handshake verified the peer.
func (l *Link) admit(t *tracked, tc *tls.Conn, from fsm.NodeID, verifiedBy *identity) error {
	err := l.conns.identify(t, from)
	// Checked after the connection is registered under the node; see Drop.
	if err == nil && !l.conf.Member(from) {
		err = l.handlers.Load().Reject(from)
	}

	// If the credentials were replaced during the handshake, the CA that verified the peer may be retired.
	if id := l.id.Load(); err == nil && id != verifiedBy {
		if _, err := id.verifyPeer(tc.ConnectionState(), protoNode, x509.ExtKeyUsageClientAuth); err != nil {
			return err
		}
	}
	return sendReady(tc, err)
}

// sendReady sends the ready frame. If rejection is not nil, it sends that error instead, and returns it.
func sendReady(tc *tls.Conn, rejection error) error {
	if rejection != nil {
		tc.Write(appendFrame(nil, header{typ: typeError}, encodeError(rejection)))
		return rejection
	}
	_, err := tc.Write(appendFrame(nil, header{typ: typeReady}, nil))
	return err
}

// serve serves a member's connection until it ends. The first frame decides whether the connection carries a stream or
// calls.
func (l *Link) serve(tc *tls.Conn, from fsm.NodeID) {
	tc.SetDeadline(time.Now().Add(serverIdleTicks * keepaliveTick))
	h, err := readHeader(tc, MaxBody)
	if err != nil {
		return // the peer disconnected or sent nothing
	}
	tc.SetDeadline(time.Time{})
	if h.typ == typeStream {
		defer tc.Close() // sends close_notify, which the registry does not
		l.handlers.Load().HandleStream(from, h.kind, h.group, tc)
		return
	}
	newServerConn(l, tc, from).run(h)
}

// serverConn is the accepting end of a connection for calls. One goroutine reads the frames, and each request is
// handled in a separate goroutine. There is no writing goroutine: the handler that finds the outbox idle flushes it.
type serverConn struct {
	link      *Link
	tls       *tls.Conn
	from      fsm.NodeID
	out       outbox
	keepalive keepalive

	ctx       context.Context // parent of the requests' contexts; canceled when the connection closes
	cancelAll context.CancelFunc

	work chan request // to an idle worker
	idle atomic.Int32 // workers

	mu      sync.Mutex
	serving map[uint64]context.CancelFunc // by request id
	bytes   int                           // total size of their bodies
}

// request is a request being served.
type request struct {
	header
	body   []byte
	ctx    context.Context
	cancel context.CancelFunc
}

func newServerConn(l *Link, tc *tls.Conn, from fsm.NodeID) *serverConn {
	s := &serverConn{
		link:    l,
		tls:     tc,
		from:    from,
		out:     outbox{conn: tc, sent: &l.sent},
		work:    make(chan request),
		serving: map[uint64]context.CancelFunc{},
	}
	s.ctx, s.cancelAll = context.WithCancel(l.ctx)
	return s
}

// run serves until the connection fails. h is the header of the first frame. Handlers may still be
// running when it returns; they are canceled, and Close waits for them.
func (s *serverConn) run(h header) {
	defer close(s.work)
	defer s.fail()
	s.link.wg.Go(func() {
		s.keepalive.watch(s.ctx.Done(), serverIdleTicks, s.link.conf.Patience, func(int) bool { return true })
		s.fail()
	})

	r := bufio.NewReaderSize(s.keepalive.reader(s.tls), readBuffer)
	for {
		if err := s.receive(r, h); err != nil {
			return
		}
		var err error
		if h, err = readHeader(r, MaxBody); err != nil {
			return
		}
	}
}

// fail closes the connection and then cancels the handlers. In this order, a handler's
// cancellation error cannot be sent as a response.
func (s *serverConn) fail() {
	s.out.close()
	s.tls.NetConn().Close() // skips close_notify, which can block on the peer
	s.cancelAll()
}

// receive handles one frame. An error closes the connection.
func (s *serverConn) receive(r io.Reader, h header) error {
	switch h.typ {
	case typeRequest:
		return s.request(r, h)
	case typeCancel:
		s.cancel(h.id)
		return nil
	case typePing:
		return s.control(header{typ: typePong}, nil)
	default:
		return fmt.Errorf("%w: type %d from the dialing side", errFrame, h.typ)
	}
}

// request reads a request and starts its handler.
func (s *serverConn) request(r io.Reader, h header) error {
	body, err := readBody(r, h)
	if err != nil {
		return err
	}

	req := request{header: h, body: body}
	req.ctx, req.cancel = s.context(h.deadline)
	if err := s.begin(h, req.cancel); err != nil {
		req.cancel()
		// A limit rejects only this request. Any other error violates the protocol, and closes the connection.
		if rejection, ok := err.(*fsm.Error); ok {
			return s.control(header{typ: typeError, id: h.id}, encodeError(rejection))
		}
		return err
	}

	// A request never waits for a worker, because the requests of different groups must not block each other.
	select {
	case s.work <- req:
	default:
		s.startWorker(req)
	}
	return nil
}

// startWorker handles req in a new goroutine. That goroutine then waits for further requests, unless maxIdleWorkers
// goroutines are waiting already.
func (s *serverConn) startWorker(req request) {
	s.link.wg.Go(func() {
		for ok := true; ok; s.idle.Add(-1) {
			s.handle(req)
			req = request{} // an idle worker must not retain the body

			ok = s.idle.Add(1) <= maxIdleWorkers
			if ok {
				req, ok = <-s.work
			}
		}
	})
}

// context returns the context for a request whose header has the given deadline. That is the time in milliseconds that
// the caller had left when it queued the request, or 0 for no timeout.
func (s *serverConn) context(deadline uint32) (context.Context, context.CancelFunc) {
	if deadline == 0 {
		return context.WithCancel(s.ctx)
	}
	return context.WithTimeout(s.ctx, time.Duration(deadline)*time.Millisecond)
}

// handle runs the handler and sends the response.
func (s *serverConn) handle(req request) {
	out, err := s.link.handlers.Load().Handle(req.ctx, s.from, req.kind, req.group, req.body)
	s.finish(req.header)

	resp := header{typ: typeResponse, id: req.id}
	if err == nil && len(out) > MaxBody {
		err = fsm.Errorf(fsm.TooLarge, "a response between nodes of %d bytes is over the limit of %d",
			len(out), MaxBody)
	}
	if err != nil {
		resp.typ = typeError
		out = encodeError(err)
	}

	// This blocks on a slow reader until the call's deadline. If the peer stops reading, a write
	// times out and closes the connection, which cancels ctx.
	_, mustFlush, err := s.out.put(req.ctx, resp, out)
	req.cancel()
	if err == nil && mustFlush {
		s.flush()
	}
}

// begin registers a request as being served. It returns an *fsm.Error if a limit rejects the request, and errFrame if
// its id is in use.
func (s *serverConn) begin(h header, cancel context.CancelFunc) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.serving[h.id] != nil {
		return fmt.Errorf("%w: request id %d is in use", errFrame, h.id)
	}
	n := len(s.serving)
	tooManyBytes := n > 0 && s.bytes+h.size > maxServed
	if n >= maxCalls || tooManyBytes {
		return &fsm.Error{Kind: fsm.Overloaded, Msg: "too many requests from the calling node are in flight: try again"}
	}
	s.serving[h.id] = cancel
	s.bytes += h.size
	return nil
}

func (s *serverConn) finish(h header) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.serving, h.id)
	s.bytes -= h.size
}

// cancel cancels a request, if it is still being served.
func (s *serverConn) cancel(id uint64) {
	s.mu.Lock()
	cancel := s.serving[id]
	s.mu.Unlock()
	if cancel != nil {
		cancel()
	}
}

// control queues a frame from the reading goroutine. It flushes in another goroutine, so that a
// slow peer cannot block reading.
func (s *serverConn) control(h header, body []byte) error {
	mustFlush, err := s.out.putControl(h, body)
	if err == nil && mustFlush {
		s.link.wg.Go(s.flush)
	}
	return err
}

func (s *serverConn) flush() {
	if s.out.flush() != nil {
		s.fail()
	}
}

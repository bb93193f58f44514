package transport

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"time"

	"cairn/fsm"
)

// Stream opens a dedicated connection to a node for bulk data, such as a snapshot. The node's
// HandleStream receives the other end, with kind and group. ctx bounds only the opening, and all
// errors wrap ErrUnsent.
//
// The caller sets deadlines on the stream and closes it; Drop and Close also close it. It has the
// methods of *tls.Conn, including CloseWrite.
func (l *Link) Stream(ctx context.Context, node fsm.NodeID, kind uint8, group uint32) (net.Conn, error) {
	if !l.enter() {
		return nil, unsent(errClosed)
	}
	defer l.wg.Done()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()

	tc, t, err := l.open(ctx, node)
	if err != nil {
		return nil, unsent(err)
	}
	tc.SetWriteDeadline(time.Now().Add(writeTimeout))
	if _, err := tc.Write(appendFrame(nil, header{typ: typeStream, kind: kind, group: group}, nil)); err != nil {
		l.conns.remove(t)
		return nil, unsent(err)
	}
	tc.SetWriteDeadline(time.Time{})
	return &stream{Conn: tc, registry: l.conns, tracked: t}, nil
}

// strictEOFConn sits below TLS and turns io.EOF into errTruncated. crypto/tls treats an EOF
// between two records as a clean close, but an on-path attacker can send a FIN; only close_notify
// proves that nothing is missing. An EOF before the first byte stays io.EOF, since it is only a
// port probe.
type strictEOFConn struct {
	net.Conn
	received bool
}

func (c *strictEOFConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.received = c.received || n > 0
	if err == io.EOF && c.received {
		err = errTruncated
	}
	return n, err
}

// stream is an outbound stream, which unregisters itself on Close.
type stream struct {
	*tls.Conn
	registry *registry
	tracked  *tracked
}

// Close sends close_notify, so that the peer reads io.EOF, and closes the connection.
func (s *stream) Close() error {
	err := s.Conn.Close()
	s.registry.remove(s.tracked)
	return err
}

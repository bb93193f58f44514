package pipeline

import (
	"bufio"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"sync"
)

// http2Config bounds what one HTTP/2 connection can occupy. A stream's buffer is smaller than the
// connection's, so that a batch whose reading has paused does not block the other streams.
func http2Config() *http.HTTP2Config {
	return &http.HTTP2Config{
		MaxConcurrentStreams:          100,
		MaxReadFrameSize:              16 << 10,
		MaxReceiveBufferPerStream:     256 << 10,
		MaxReceiveBufferPerConnection: 1 << 20,

		// A phone that loses its signal sends nothing, not even a reset.
		SendPingTimeout:  idleTimeout,
		PingTimeout:      WriteTimeout,
		WriteByteTimeout: batchIdle,
	}
}

// ListenTLS returns a listener for a Server that speaks TLS with HTTP/2 and HTTP/1.1 on l. If a
// connection begins with plain HTTP instead, plain handles one request on it.
func ListenTLS(
	l net.Listener, certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error), plain http.Handler,
) net.Listener {
	s := Server("", plain)
	s.SetKeepAlivesEnabled(false)
	return tls.NewListener(&sniffingListener{l, s}, &tls.Config{
		GetCertificate: certificate, NextProtos: []string{"h2", "http/1.1"},
	})
}

type sniffingListener struct {
	net.Listener
	plain *http.Server
}

func (l *sniffingListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &sniffingConn{Conn: c, plain: l.plain, in: bufio.NewReaderSize(c, 16)}, nil
}

// sniffingConn examines its first byte during the TLS handshake and not in Accept, so that the
// server's connection limit and timeout apply while it waits.
type sniffingConn struct {
	net.Conn
	plain *http.Server  // nil once the first byte has been examined
	in    *bufio.Reader // minimal, so that later reads bypass it
}

// NetConn returns the underlying connection, as that of tls.Conn does.
func (c *sniffingConn) NetConn() net.Conn { return c.Conn }

// recordHandshake is the first byte of every TLS connection (RFC 8446, section 5.1).
const recordHandshake = 22

func (c *sniffingConn) Read(b []byte) (int, error) {
	if plain := c.plain; plain != nil {
		c.plain = nil
		first, err := c.in.Peek(1)
		if err != nil {
			return 0, err
		}
		if first[0] != recordHandshake {
			// The error is always net.ErrClosed.
			_ = plain.Serve(&singleListener{conn: &handedConn{Conn: c, closed: make(chan struct{})}})
			return 0, io.EOF
		}
	}
	return c.in.Read(b)
}

// singleListener accepts one connection, and fails once that is closed.
type singleListener struct {
	conn     *handedConn
	accepted bool
}

func (l *singleListener) Accept() (net.Conn, error) {
	if l.accepted {
		<-l.conn.closed
		return nil, net.ErrClosed
	}
	l.accepted = true
	return l.conn, nil
}

func (l *singleListener) Addr() net.Addr { return l.conn.LocalAddr() }
func (l *singleListener) Close() error   { return nil }

// handedConn reports when it is closed.
type handedConn struct {
	net.Conn
	once   sync.Once
	closed chan struct{}
}

func (c *handedConn) Close() error {
	defer c.once.Do(func() { close(c.closed) })
	return c.Conn.Close()
}

package httpapi

import (
	"bufio"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"

	"cairn/fsm"
)

// http2Config bounds what one HTTP/2 connection can occupy. A stream's buffer is smaller than the
// connection's, so that a batch whose reading has paused does not block the other streams.
func http2Config() *http.HTTP2Config {
	return &http.HTTP2Config{
		MaxConcurrentStreams: 100, MaxReadFrameSize: 16 << 10,
		MaxReceiveBufferPerStream: 256 << 10, MaxReceiveBufferPerConnection: 1 << 20,
		// A phone that loses its signal sends nothing, not even a reset.
		SendPingTimeout: idleTimeout, PingTimeout: writeTimeout, WriteByteTimeout: streamIdle,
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

// RedirectToHTTPS handles plain HTTP for a node that serves HTTPS on port. It redirects browsers
// to the site's public URL or, without one, to the host that they asked for. A write, or a request
// with a token, gets an error instead: a client that followed the redirect would keep sending its
// token unencrypted without noticing.
func RedirectToHTTPS(conf Site, port string) http.Handler {
	public, _, _ := splitURL(conf.PublicURL)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		origin := public
		if !strings.HasPrefix(origin, "https:") {
			host, _, err := net.SplitHostPort(r.Host)
			if err != nil {
				host = strings.Trim(r.Host, "[]")
			}
			origin = "https://" + strings.TrimSuffix(net.JoinHostPort(host, port), ":443")
		}
		read := r.Method == http.MethodGet || r.Method == http.MethodHead
		if !read || r.Header.Get("Authorization") != "" || !strings.HasPrefix(r.URL.Path, "/") {
			writeProblem(w, problem(
				fsm.Errorf(fsm.Invalid, "this node serves HTTPS only, so the request was not applied: use %s", origin),
			))
			return
		}
		// Temporary, because a browser would remember a permanent redirect after TLS is turned off.
		http.Redirect(w, r, origin+r.URL.RequestURI(), http.StatusTemporaryRedirect)
	})
}

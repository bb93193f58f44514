package crowd

import (
	"context"
	"crypto/tls"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
)

// proxyConnections bounds the connections for requests from the simulated reverse proxy to a node.
const proxyConnections = 512

// transport returns an HTTP/1.1 transport. Like a browser, it leaves it to the server to close idle connections.
// If open is not nil, it counts those that are open.
func (c *Crowd) transport(open *atomic.Int64) *http.Transport {
	return &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
		DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) {
			conn, err := c.dial(ctx, addr)
			if err != nil {
				return nil, err
			}
			counted := &countingConn{Conn: conn, crowd: c, closed: func() {}}
			if open != nil {
				open.Add(1)
				counted.closed = sync.OnceFunc(func() { open.Add(-1) })
			}
			return counted, nil
		},
	}
}

func (c *Crowd) proxyTransport() *http.Transport {
	t := c.transport(nil)
	t.MaxConnsPerHost = proxyConnections
	t.MaxIdleConnsPerHost = proxyConnections
	return t
}

// pageTransport returns the transport for the requests of one phone.
func (c *Crowd) pageTransport() *http.Transport {
	if !strings.HasPrefix(c.urls[0], "https:") {
		return c.proxy
	}
	t := c.transport(&c.pageConnections)
	t.ForceAttemptHTTP2 = true
	return t
}

// socketTransport returns the transport for the sockets of all phones.
//
// Each real phone has a CPU of its own, but here they share those of one process. The TLS handshakes of a returning
// crowd would fill its run queues, and the other phones would read their verdicts late, whatever the nodes do. So
// only one handshake computes at a time. Any number may wait for their node.
func (c *Crowd) socketTransport() *http.Transport {
	t := c.transport(nil)
	var cpu sync.Mutex
	t.DialTLSContext = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := t.DialContext(ctx, network, addr)
		if err != nil {
			return nil, err
		}

		cpu.Lock()
		defer cpu.Unlock()
		shared := &handshakeConn{Conn: conn, cpu: &cpu}
		encrypted := tls.Client(shared, &tls.Config{InsecureSkipVerify: true})
		err = encrypted.HandshakeContext(ctx)
		shared.cpu = nil
		if err != nil {
			conn.Close()
			return nil, err
		}
		return encrypted, nil
	}
	return t
}

// handshakeConn lets other handshakes compute while its own waits for the node.
type handshakeConn struct {
	net.Conn
	cpu *sync.Mutex // nil after the handshake
}

func (c *handshakeConn) Read(b []byte) (int, error) {
	if c.cpu != nil {
		c.cpu.Unlock()
		defer c.cpu.Lock()
	}
	return c.Conn.Read(b)
}

// dial connects to a node or, if that is down, to a random other one, as a load balancer does.
func (c *Crowd) dial(ctx context.Context, addr string) (net.Conn, error) {
	conn, err := c.Dial(ctx, "tcp", addr)
	for _, i := range rand.Perm(len(c.urls)) {
		if _, other, _ := strings.Cut(c.urls[i], "://"); err != nil && other != addr {
			conn, err = c.Dial(ctx, "tcp", other)
		}
	}
	return conn, err
}

type countingConn struct {
	net.Conn
	crowd  *Crowd
	closed func()
}

func (c *countingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.crowd.phase.Load().Received.Add(int64(n))
	return n, err
}

func (c *countingConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

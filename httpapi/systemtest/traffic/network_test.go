//go:build full

package traffic

import (
	"context"
	"io"
	"net"
	"sync"
	"syscall"
)

// network is an in-memory network without latency or faults. It works in a synctest bubble.
type network struct {
	listeners sync.Map // *listener by address
}

func (n *network) listen(addr string) net.Listener {
	l := &listener{addr: addr, conns: make(chan net.Conn), closed: make(chan struct{})}
	n.listeners.Store(addr, l)
	return l
}

func (n *network) dial(ctx context.Context, addr string) (net.Conn, error) {
	found, ok := n.listeners.Load(addr)
	if !ok {
		return nil, syscall.ECONNREFUSED
	}
	l := found.(*listener)
	// A pipe has no buffer, so two ends that write at once would block each other without the relay.
	near, left := net.Pipe()
	right, far := net.Pipe()
	select {
	case l.conns <- far:
		go relay(left, right)
		go relay(right, left)
		return near, nil
	case <-l.closed:
		return nil, syscall.ECONNREFUSED
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func relay(to, from net.Conn) {
	io.CopyBuffer(to, from, make([]byte, 4<<10))
	to.Close()
	from.Close()
}

type listener struct {
	addr   string
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *listener) Addr() net.Addr { return &net.UnixAddr{Net: "memory", Name: l.addr} }

package pipeline

import (
	"container/list"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	// readsPerCPU is how many reads of client connections may continue in one round of a pacer, for each CPU.
	readsPerCPU = 16
	// piecesPerCPU is the same for downloads, each of which then processes pieceBytes. Such a round takes about a
	// millisecond. Smaller pieces cost more CPU time per byte.
	piecesPerCPU = 4
	pieceBytes   = 128 << 10
)

// pacer keeps clients from delaying the messages between nodes.
//
// The kernel reports readable sockets in the order of arrival, and the Go runtime asks for more only when it has
// run the goroutines of the last ones. On a node without spare CPU, each Raft message would therefore wait until
// thousands of requests have been parsed and rejected, and the cluster would lose its leaders.
//
// A pacer parks a client's connection once its bytes are read, which is cheap. After each pass of the runtime over
// all readable sockets, it lets a few connections continue; that is a round. The time for which a connection was
// parked is known, too, and counts toward admission.MaxWait.
type pacer struct {
	reader, writer *os.File // a pipe; see awaitPass
	poller         syscall.RawConn
	perCPU         int // the size of a round

	mu      sync.Mutex
	credit  int       // reads that may still continue in this round
	waiters list.List // of chan struct{}, oldest first; release runs while there are any
}

func newPacer(perCPU int) (*pacer, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("create a pipe: %w", err)
	}
	poller, _ := reader.SyscallConn() // fails only for a nil file
	return &pacer{reader: reader, writer: writer, poller: poller, perCPU: perCPU}, nil
}

// close does nothing if p is nil.
func (p *pacer) close() {
	if p == nil {
		return
	}
	p.writer.Close()
	p.reader.Close()
}

// wait blocks until the caller may process what it has read, and returns how long that took.
func (p *pacer) wait() time.Duration {
	p.mu.Lock()
	if p.credit > 0 {
		p.credit--
		p.mu.Unlock()
		return 0
	}

	turn := make(chan struct{})
	p.waiters.PushBack(turn)
	if p.waiters.Len() == 1 {
		go p.release()
	}
	p.mu.Unlock()

	began := time.Now()
	<-turn
	return time.Since(began)
}

// release runs rounds until no connection waits.
func (p *pacer) release() {
	for waiting := true; waiting; {
		p.awaitPass()
		waiting = p.releaseRound()
	}
}

// releaseRound reports whether any waiters remain. It takes from both ends of the queue. With only the oldest,
// every request could be too old to be admitted; with only the newest, some would get no response.
func (p *pacer) releaseRound() bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	for p.credit = p.perCPU * runtime.GOMAXPROCS(0); p.credit > 0 && p.waiters.Len() > 0; p.credit-- {
		next := p.waiters.Front()
		if p.credit%2 == 1 {
			next = p.waiters.Back()
		}
		close(p.waiters.Remove(next).(chan struct{}))
	}
	return p.waiters.Len() > 0
}

// awaitPass returns once the runtime has taken every socket that is readable now. It makes a pipe readable,
// which is reported after them. Errors only end the wait early: the listener is closed, or the system cannot
// poll a pipe, as Windows.
func (p *pacer) awaitPass() {
	var b [1]byte
	written := false
	// Read calls the function at once, and again when the pipe is reported readable if it returned false.
	_ = p.poller.Read(func(uintptr) (done bool) {
		if written {
			return true
		}
		_, err := p.writer.Write(b[:])
		written = err == nil
		return !written
	})

	if written {
		_, _ = p.reader.Read(b[:])
	}
}

// Pace returns a listener whose TCP connections yield to the node's other work; see pacer. If it fails, it
// closes l.
func Pace(l net.Listener) (net.Listener, error) {
	paced := &pacedListener{Listener: l}
	var errs [3]error
	var steps *pacer
	paced.pacer, errs[0] = newPacer(readsPerCPU)
	paced.downloads, errs[1] = newPacer(piecesPerCPU)
	steps, errs[2] = newPacer(arrivalsPerCPU)
	paced.arrivals = newArrivals(steps)

	if err := errors.Join(errs[:]...); err != nil {
		paced.Close()
		return nil, err
	}
	return paced, nil
}

// pacedListener has separate pacers, so that no kind of work waits behind the backlog of another.
type pacedListener struct {
	net.Listener
	pacer     *pacer // of reads
	downloads *pacer
	arrivals  *arrivals
}

func (l *pacedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if tcp, ok := conn.(*net.TCPConn); ok {
		return &pacedConn{TCPConn: tcp, pacer: l.pacer, downloads: l.downloads, arrivals: l.arrivals}, nil
	}
	return conn, err
}

func (l *pacedListener) Close() error {
	l.pacer.close()
	l.downloads.close()
	l.arrivals.pacer.close()
	return l.Listener.Close()
}

type pacedConn struct {
	*net.TCPConn
	pacer     *pacer
	downloads *pacer
	arrivals  *arrivals
	waited    atomic.Int64 // the time.Duration for which the last read was delayed
}

func (c *pacedConn) Read(b []byte) (int, error) {
	n, err := c.TCPConn.Read(b)
	if n > 0 {
		c.waited.Store(int64(c.pacer.wait()))
	}
	return n, err
}

// pacedConnOf returns the pacedConn below any layers of TLS, or nil.
func pacedConnOf(conn net.Conn) *pacedConn {
	for {
		switch c := conn.(type) {
		case *pacedConn:
			return c
		case interface{ NetConn() net.Conn }:
			conn = c.NetConn()
		default:
			return nil
		}
	}
}

// waited returns how long the pacer has delayed the connection's last read. c may be nil.
func (c *clientConn) waited() time.Duration {
	if c == nil || c.paced == nil {
		return 0
	}
	return time.Duration(c.paced.waited.Load())
}

//go:build linux

package relay

import (
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"cairn/httpapi/systemtest/jepsen/process/netns"
)

const (
	// chunk is the maximum number of bytes that count as one packet.
	chunk = 16 << 10
	// window is the number of chunks in flight before the sender blocks.
	window = 64
	// retransmitDelay is the minimum retransmission timeout of Linux.
	retransmitDelay = 200 * time.Millisecond
	// pollInterval is how often a blocked link is checked.
	pollInterval = 5 * time.Millisecond
)

// Network is a set of relays between hosts. It is safe for concurrent use.
type Network struct {
	hosts      int
	seed       uint64
	pairs      []pair // by sender and receiver
	goroutines sync.WaitGroup
	closed     chan struct{}

	mu    sync.Mutex
	open  map[io.Closer]bool // listeners and connections
	count uint64             // derives each connection's random seed
}

// pair is a directed pair of hosts.
type pair struct {
	link                     atomic.Pointer[netns.Link]
	passed, dropped, delayed atomic.Uint64
}

// New creates a network of n hosts without faults. This process is on the last host. The seed
// determines random loss and jitter.
func New(n int, seed uint64) *Network {
	w := &Network{
		hosts:  n,
		seed:   seed,
		pairs:  make([]pair, n*n),
		closed: make(chan struct{}),
		open:   map[io.Closer]bool{},
	}
	for i := range w.pairs {
		w.pairs[i].link.Store(&netns.Link{})
	}
	return w
}

func (w *Network) pair(from, to int) *pair { return &w.pairs[from*w.hosts+to] }

// Set changes the link from one host to another.
func (w *Network) Set(from, to int, l netns.Link) { w.pair(from, to).link.Store(&l) }

// Total returns the counters summed over all links.
func (w *Network) Total() (sum netns.Counts) {
	for i := range w.pairs {
		p := &w.pairs[i]
		sum.Passed += p.passed.Load()
		sum.Dropped += p.dropped.Load()
		sum.Delayed += p.delayed.Load()
	}
	return sum
}

// Open starts a relay to target, an address on the given host, and returns the relay's address.
func (w *Network) Open(host int, target string) (address string, err error) {
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	w.track(l)

	w.goroutines.Go(func() {
		for {
			conn, err := l.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			if err == nil {
				w.goroutines.Go(func() { w.relay(conn.(*net.TCPConn), host, target) })
			}
		}
	})
	return l.Addr().String(), nil
}

// track registers c to be closed by Close, or closes it now if the network is closed.
func (w *Network) track(c io.Closer) {
	w.mu.Lock()
	defer w.mu.Unlock()
	select {
	case <-w.closed:
		c.Close()
	default:
		w.open[c] = true
	}
}

// untrack closes and unregisters c.
func (w *Network) untrack(c io.Closer) {
	c.Close()
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.open, c)
}

// Close closes all relays and their connections.
func (w *Network) Close() {
	w.mu.Lock()
	close(w.closed)
	for c := range w.open {
		c.Close()
	}
	w.mu.Unlock()
	w.goroutines.Wait()
}

// relay forwards one connection to a host until both directions have ended.
func (w *Network) relay(client *net.TCPConn, to int, target string) {
	w.track(client)
	defer w.untrack(client)

	// All hosts connect from 127.0.0.1, so the sender is identified by the process that owns the socket.
	from, err := hostOf(addrPort(client.RemoteAddr()), addrPort(client.LocalAddr()), w.hosts-1)
	if err != nil || from < 0 || from >= w.hosts {
		return
	}

	// A TCP handshake needs both directions.
	forward := w.pair(from, to)
	backward := w.pair(to, from)
	if !w.awaitOpen(forward) || !w.awaitOpen(backward) {
		return
	}
	conn, err := net.Dial("tcp4", target)
	if err != nil {
		reset(client) // emulate a refused connection
		return
	}
	server := conn.(*net.TCPConn)
	w.track(server)
	defer w.untrack(server)

	// Each direction has a random stream of its own.
	w.mu.Lock()
	w.count += 2
	stream := w.count
	w.mu.Unlock()

	var both sync.WaitGroup
	both.Go(func() { w.forward(forward, client, server, rand.New(rand.NewPCG(w.seed, stream))) })
	both.Go(func() { w.forward(backward, server, client, rand.New(rand.NewPCG(w.seed, stream+1))) })
	both.Wait()
}

func addrPort(a net.Addr) netip.AddrPort { return a.(*net.TCPAddr).AddrPort() }

// reset closes a connection with a TCP RST.
func reset(c *net.TCPConn) {
	c.SetLinger(0)
	c.Close()
}

// awaitOpen blocks while a link drops packets. It returns false if the network closes.
func (w *Network) awaitOpen(p *pair) bool {
	for p.link.Load().Drop {
		select {
		case <-time.After(pollInterval):
		case <-w.closed:
			return false
		}
	}
	return true
}

// piece is the result of one read. The last piece of a connection has its error, or io.EOF.
type piece struct {
	data []byte
	due  time.Time
	err  error
}

// forward forwards one direction of a connection until either end closes.
func (w *Network) forward(p *pair, from, to *net.TCPConn, rng *rand.Rand) {
	// Reading continues while earlier pieces wait, so that a delay adds latency without limiting the throughput
	// to one piece per delay.
	queue := make(chan piece, window)
	stopped := make(chan struct{})
	var reader sync.WaitGroup
	reader.Go(func() { read(p, from, rng, queue, stopped) })

	for next := range queue {
		if !w.sleepUntil(next.due) || !w.awaitOpen(p) {
			break
		}

		// The end of the connection is delayed like data. After it, the reader closes the queue.
		if next.err == io.EOF {
			to.CloseWrite()
			continue
		}
		if next.err != nil {
			reset(to)
			continue
		}

		if _, err := to.Write(next.data); err != nil {
			reset(from) // the receiver is gone
			break
		}
		p.passed.Add(1)
	}

	close(stopped)
	reader.Wait()
}

// sleepUntil sleeps until due. It returns false if the network closes.
func (w *Network) sleepUntil(due time.Time) bool {
	left := time.Until(due)
	if left <= 0 {
		return true
	}
	select {
	case <-time.After(left):
		return true
	case <-w.closed:
		return false
	}
}

// read sends pieces to queue until the connection ends or stopped is closed.
func read(p *pair, from *net.TCPConn, rng *rand.Rand, queue chan<- piece, stopped <-chan struct{}) {
	defer close(queue)
	var last time.Time
	for {
		buf := make([]byte, chunk)
		n, err := from.Read(buf)
		last = p.due(rng, last)
		select {
		case queue <- piece{data: buf[:n], due: last, err: err}:
		case <-stopped:
			return
		}
		if err != nil {
			return
		}
	}
}

// due returns the delivery time of a piece sent now, which is never before last.
func (p *pair) due(rng *rand.Rand, last time.Time) time.Time {
	l := p.link.Load()
	due := time.Now()
	if l.Delay > 0 {
		p.delayed.Add(1)
		due = due.Add(l.Delay)
	}
	if l.Jitter > 0 {
		due = due.Add(time.Duration(rng.Int64N(int64(2*l.Jitter))) - l.Jitter)
	}

	// A byte stream cannot lose data, so a lost piece arrives after TCP's retransmission.
	lost := l.Loss > 0 && rng.Float64() < l.Loss
	if lost {
		due = due.Add(retransmitDelay)
	}
	if lost || l.Drop {
		p.dropped.Add(1)
	}

	if due.Before(last) {
		return last
	}
	return due
}

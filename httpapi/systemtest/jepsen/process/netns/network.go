//go:build linux

package netns

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// MaxHosts is the maximum size of a network.
const MaxHosts = 100

// maxDelayed is the number of delayed packets per link. Further ones are dropped.
const maxDelayed = 8192

// Link describes the faults on packets from one host to another. The zero Link has none.
type Link struct {
	Drop      bool
	Loss      float64       // fraction dropped, 0 to 1
	Duplicate float64       // fraction duplicated
	Delay     time.Duration // mean added latency
	Jitter    time.Duration // maximum deviation from Delay; packets stay in order
}

// Counts holds packet counters.
type Counts struct{ Passed, Dropped, Delayed, Doubled uint64 }

// Network is a set of hosts and the switch between them. It is safe for concurrent use.
type Network struct {
	hosts      []*Host
	pairs      [][]*pair // by sender and receiver
	goroutines sync.WaitGroup
	closed     chan struct{}
}

// pair is a directed pair of hosts.
type pair struct {
	to                                *os.File
	link                              atomic.Pointer[Link]
	passed, dropped, delayed, doubled atomic.Uint64
	queue                             chan delayed
}

// delayed is a packet waiting for delivery.
type delayed struct {
	due    time.Time
	packet []byte
}

// New creates a network of n hosts without faults. The seed determines random loss, duplication
// and jitter.
func New(n int, seed uint64) (*Network, error) {
	if n > MaxHosts {
		return nil, fmt.Errorf("a network has at most %d hosts", MaxHosts)
	}

	w := &Network{closed: make(chan struct{})}
	for i := range n {
		h, err := newHost(netip.AddrFrom4([4]byte{10, 77, 0, byte(i + 1)}))
		if err != nil {
			w.Close()
			return nil, err
		}
		w.hosts = append(w.hosts, h)
	}

	for range n {
		row := make([]*pair, n)
		for to := range row {
			row[to] = &pair{to: w.hosts[to].tun, queue: make(chan delayed, maxDelayed)}
			row[to].link.Store(&Link{})
			w.goroutines.Go(func() { row[to].deliver(w.closed) })
		}
		w.pairs = append(w.pairs, row)
	}

	for i := range n {
		w.goroutines.Go(func() { w.forward(i, rand.New(rand.NewPCG(seed, uint64(i)))) })
	}
	return w, nil
}

// Host returns the ith host.
func (w *Network) Host(i int) *Host { return w.hosts[i] }

// Set changes the link from one host to another.
func (w *Network) Set(from, to int, l Link) { w.pairs[from][to].link.Store(&l) }

// Counts returns the counters of one link.
func (w *Network) Counts(from, to int) Counts {
	p := w.pairs[from][to]
	return Counts{p.passed.Load(), p.dropped.Load(), p.delayed.Load(), p.doubled.Load()}
}

// Total returns the counters summed over all links.
func (w *Network) Total() (sum Counts) {
	for from := range w.hosts {
		for to := range w.hosts {
			c := w.Counts(from, to)
			sum.Passed += c.Passed
			sum.Dropped += c.Dropped
			sum.Delayed += c.Delayed
			sum.Doubled += c.Doubled
		}
	}
	return sum
}

// Close stops the switch and removes the hosts' devices.
func (w *Network) Close() {
	close(w.closed)
	for _, h := range w.hosts {
		h.close()
	}
	w.goroutines.Wait()
}

// forward forwards one host's packets until its device is closed.
func (w *Network) forward(from int, rng *rand.Rand) {
	buf := make([]byte, 1<<16)
	last := make([]time.Time, len(w.hosts)) // due time of the last delayed packet, by receiver
	for {
		n, err := w.hosts[from].tun.Read(buf)
		if errors.Is(err, os.ErrClosed) {
			return
		}
		if err != nil {
			continue // treat as packet loss
		}
		to, ok := w.receiver(buf[:n])
		if !ok {
			continue
		}
		w.pairs[from][to].send(buf[:n], rng, &last[to])
	}
}

// receiver returns the destination host of an IPv4 packet.
func (w *Network) receiver(packet []byte) (int, bool) {
	if len(packet) < 20 || packet[0]>>4 != 4 {
		return 0, false // for example an IPv6 router solicitation
	}

	// Bytes 16 to 19 are the destination address, and host i has 10.77.0.(i+1).
	host := int(packet[19]) - 1
	inSubnet := [3]byte(packet[16:19]) == [3]byte{10, 77, 0}
	return host, inSubnet && host >= 0 && host < len(w.hosts)
}

// send applies the link's faults to a packet. Only the sender's goroutine accesses last.
func (p *pair) send(packet []byte, rng *rand.Rand, last *time.Time) {
	l := p.link.Load()
	if l.Drop || (l.Loss > 0 && rng.Float64() < l.Loss) {
		p.dropped.Add(1)
		return
	}

	copies := 1
	if l.Duplicate > 0 && rng.Float64() < l.Duplicate {
		copies = 2
		p.doubled.Add(1)
	}

	now := time.Now()
	due := now.Add(l.Delay)
	if l.Jitter > 0 {
		due = due.Add(time.Duration(rng.Int64N(int64(2*l.Jitter))) - l.Jitter)
	}
	if due.Before(*last) {
		due = *last // keep packets in order, also when the link changes
	}

	for range copies {
		if !due.After(now) {
			p.write(packet)
			continue
		}

		// The caller reuses the packet's buffer, so a delayed packet is copied.
		*last = due
		select {
		case p.queue <- delayed{due, append([]byte(nil), packet...)}:
			p.delayed.Add(1)
		default:
			p.dropped.Add(1)
		}
	}
}

// deliver writes delayed packets when they are due.
func (p *pair) deliver(end <-chan struct{}) {
	for {
		select {
		case d := <-p.queue:
			select {
			case <-time.After(time.Until(d.due)):
			case <-end:
				return
			}
			p.write(d.packet)
		case <-end:
			return
		}
	}
}

// write passes a packet to the receiver's kernel.
func (p *pair) write(packet []byte) {
	if _, err := p.to.Write(packet); err != nil {
		p.dropped.Add(1)
		return
	}
	p.passed.Add(1)
}

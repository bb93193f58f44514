package httpapi

import (
	"hash/maphash"
	"math/rand/v2"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"cairn/fsm"
)

// A refusal for want of room is held back for a moment. To refuse costs a good part
// of what a submission does, so a few hundred clients that ask again at once would
// keep a node busy with refusing; it grows slower, refuses more, and is lost to those
// who wait their turn. (Measured with 512 clients that never pause, while half of the
// machine was busy with something else: 162 submissions and 16,000 refusals a second;
// held back, 2,500 to 4,900 and at most 1,200.) Meanwhile such a client asks nothing,
// and all that is kept for it is its connection.
const (
	refusalTakes = 250 * time.Millisecond
	// eachTakes is how much longer each takes for every other one that is held back, up to longestRefusal: so
	// many clients that ask again at once are refused at a pace that leaves the node to those it takes.
	eachTakes      = 2 * time.Millisecond
	longestRefusal = 4 * time.Second
	// ownTakes is how much longer one takes for every other one of the same sender, if that is beyond its own
	// limit: there may be room, and what it costs to refuse it is all that the others notice of it.
	ownTakes = 20 * time.Millisecond
	// maxHeld is how many refusals are held back at once; more go out as they come.
	maxHeld = 4096
)

// refusals are those that are held back.
type refusals struct {
	held atomic.Int64

	mu  sync.Mutex
	own map[uint64]int // by call.excess
}

// takes is how long a refusal takes beside so many others, and so many of its own sender. Those of a
// flood differ: with the longest for all, clients that came together would stay together.
func takes(others, own int) time.Duration {
	wait := min(refusalTakes+time.Duration(others)*eachTakes, longestRefusal)
	if wait += time.Duration(own) * ownTakes; wait > longestRefusal {
		return longestRefusal - rand.N(longestRefusal/4)
	}
	return wait
}

// count adds to those of a sender, and returns how many they were. Sender 0 has none.
func (r *refusals) count(sender uint64, n int) (before int) {
	if sender == 0 {
		return 0
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.own == nil {
		r.own = map[uint64]int{}
	}
	before = r.own[sender]
	if r.own[sender] = before + n; before+n == 0 {
		delete(r.own, sender)
	}
	return before
}

// hold waits, if err is a refusal of this kind: for half of the time that the client
// has left at most, and not for one that has gone. A stream's goes out at once, for its
// connection ends with it.
func (r *refusals) hold(c *call, err error) {
	kind := fsm.KindOf(err)
	if c.route.stream || kind != fsm.Overloaded && kind != fsm.RateLimited {
		return
	}
	c.guest.Leave()
	defer c.guest.Enter()
	if held := r.held.Add(1); held <= maxHeld {
		wait := takes(int(held-1), r.count(c.excess, 1)) - c.waited // at the door
		defer r.count(c.excess, -1)
		if budget, err := c.timeout(); err == nil {
			wait = min(wait, (budget-time.Since(c.began))/2)
		}
		select {
		case <-time.After(wait):
		case <-c.r.Context().Done():
		}
	}
	r.held.Add(-1)
}

var clients = maphash.MakeSeed()

// clientsEach is how many connections of one token, or of one address without, count as clients
// of their own: who opens a new one for each request is not to look like a crowd, for which all
// others would be told to stay away for long.
const clientsEach = 64

// client is a number for who sent the request, never 0: a connection of a token, or of an address.
// A proxy sends what one client asks for over any of its own: there it is whom it names.
func (l *limits) client(c *call) uint64 {
	sender, connection := c.token, c.r.RemoteAddr
	from := l.network(c)
	if peer, err := netip.ParseAddrPort(connection); err == nil && network(peer.Addr().Unmap()) != from {
		connection = from
	}
	if c.who == nil { // anybody can write there that he is somebody new
		sender = from
	}
	return maphash.Comparable(clients, struct {
		sender     string
		connection uint64
	}{sender, maphash.String(clients, connection) % clientsEach}) | 1<<63
}

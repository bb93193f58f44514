package httpapi

import (
	"hash/maphash"
	"math/rand/v2"
	"net/netip"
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
	// A sender floods if it is beyond its own limit by more than floodRate requests a second. There may be room, and
	// what it costs to refuse it is all that the others notice of it: that takes half of longestRefusal at least.
	floodRate = 10
	// maxHeld is how many refusals are held back at once, and as many of floods; more go out as they come.
	maxHeld = 4096
)

// refusals are those that are held back.
type refusals struct{ held, ofFloods atomic.Int64 }

// hold waits, if err is a refusal of this kind: for half of the time that the client
// has left at most, unless it floods, and not for one that has gone. A stream's goes out at once, for its
// connection ends with it.
func (r *refusals) hold(c *call, err error) {
	kind := fsm.KindOf(err)
	if c.route.stream || kind != fsm.Overloaded && kind != fsm.RateLimited {
		return
	}
	c.guest.Leave()
	defer c.guest.Enter()
	count := &r.held
	if c.floods {
		count = &r.ofFloods
	}
	defer count.Add(-1)
	if held := count.Add(1); held <= maxHeld {
		select {
		case <-time.After(c.refusalWaits(held - 1)):
		case <-c.r.Context().Done():
		}
	}
}

// refusalWaits is for how much longer a refusal is held back beside so many others. A flood is not asked how much
// time it has, and its times differ: else its clients would keep coming together.
func (c *call) refusalWaits(others int64) time.Duration {
	if c.floods {
		return longestRefusal - rand.N(longestRefusal/2)
	}
	wait := min(refusalTakes+time.Duration(others)*eachTakes, longestRefusal) - c.waited // at the door
	if budget, err := c.timeout(); err == nil {
		wait = min(wait, (budget-time.Since(c.began))/2)
	}
	return wait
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

// Package door keeps a crowd of clients from taking the processors that the cluster
// needs.
//
// Go runs what can run in the order in which it became so. When thousands of clients
// ask at one moment, as at the beginning of a hunt, each step of the log waits until
// all of them have been looked at, and an entry takes a dozen steps: for a second nothing
// is accepted at all. So at most a few requests are looked at at once. A request that has
// been read waits at the door for its turn, and in between all else runs that can.
// (Measured with 8,192 clients that come at once to three nodes on one core, each node's first
// second: the slowest steps waited 800 ms, and 15 with a door.)
//
// A turn is for looking: until the request is answered, or goes where it may have to wait.
// Every second turn is that of the request that came last, which can still be answered
// quickly, and the others are for who has waited for longest. What will be refused anyway is laid aside
// for a while before that, and who is no part of the crowd waits in a line of its own (Glance).
package door

import (
	"runtime"
	"sync"
	"time"
)

const (
	// crowded is how long the others that can run take when there are too many. Then they get
	// their chance after each request, or once these were looked at for one part of share of what the
	// others took last: who comes to a node that has other work must not wait for all of it. Else
	// one request of probe gives way, to find out.
	crowded = 2 * time.Millisecond
	share   = 20
	probe   = 8
	// stay is how long a turn lasts at most while others wait and nobody leaves: who is still
	// there waits for something, and not for a processor. It is less than what makes the others late.
	stay = 10 * time.Millisecond
)

// Door lets requests in.
type Door struct {
	places  int
	glance  Glance
	crowded time.Duration  // see the constant
	kept    sync.WaitGroup // requests that are laid aside

	mu      sync.Mutex
	closing bool       // no more are
	inside  int        // have a turn
	round   int        // of turns, see stay
	waiting []chan int // in the order in which they came; each is told its round
	apart   []chan int // likewise, of those that are no part of the crowd
	passed  bool       // the last turn was one of theirs
	turns   int        // given to who waited
	served  int        // of these, to the crowd
	came    int
	crowd   bool          // see crowded
	gave    time.Time     // when others had their chance last
	took    time.Duration // how long they took
	giving  int           // let others run, with their turn
	armed   bool          // a timer ends this round
}

// Glance says how a request is to wait, by its first bytes.
type Glance func(first []byte) Sight

// Sight is what a glance has shown. The zero value is for a request like any other.
type Sight struct {
	// Aside is for how long to lay it aside before it waits for its turn: it will be refused, which there
	// will be more time for later.
	Aside time.Duration
	// Apart says that it is no part of the crowd. Such requests get every second turn while the crowd
	// waits, and not more: anybody can look like one.
	Apart bool
	// Seen, unless it is nil, is called when it has its turn.
	Seen func()
}

// New returns a door that lets in so many at once: one for each processor is enough. A nil glance lays nothing
// aside.
func New(places int, glance Glance) *Door {
	if glance == nil {
		glance = func([]byte) Sight { return Sight{} }
	}
	return &Door{places: max(places, 1), glance: glance, crowded: crowded}
}

// keep reports whether a request can be laid aside. Whoever does tells kept when it has had its turn.
func (d *Door) keep() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.closing {
		d.kept.Add(1)
	}
	return !d.closing
}

// Close lays nothing aside any more, and returns when all that was has had its turn: a server that shuts
// down takes their connections for idle ones, and closes them.
func (d *Door) Close() {
	d.mu.Lock()
	d.closing = true
	d.mu.Unlock()
	d.kept.Wait()
}

// enter waits for a turn and returns its round, for leave.
func (d *Door) enter() int { return d.enterBy(&d.waiting) }

// enterBy is enter for who waits in one of the door's lines.
func (d *Door) enterBy(line *[]chan int) int {
	d.mu.Lock()
	d.came++
	round := d.round
	if d.inside < d.places {
		d.inside++
		d.mu.Unlock()
	} else {
		turn := make(chan int, 1)
		*line = append(*line, turn)
		d.arm()
		d.mu.Unlock()
		round = <-turn
	}
	d.giveWay()
	return round
}

// giveWay lets all others run that can, if it is time for that.
func (d *Door) giveWay() {
	d.mu.Lock()
	due := d.came%probe == 0
	if d.crowd {
		due = time.Since(d.gave) >= d.took/share
	}
	if !due {
		d.mu.Unlock()
		return
	}
	d.giving++
	d.mu.Unlock()
	began := time.Now()
	runtime.Gosched()
	now := time.Now()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.giving--
	d.took, d.gave = now.Sub(began), now
	d.crowd = d.took >= d.crowded
}

// leave ends a turn of a round.
func (d *Door) leave(round int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if round != d.round { // it was over
		return
	}
	d.inside--
	d.next()
}

// next gives free places to those that wait. The caller holds mu.
func (d *Door) next() {
	for d.wanted() && d.inside < d.places {
		d.inside++
		d.turns++
		d.pop() <- d.round
	}
}

// wanted reports whether somebody waits. The caller holds mu.
func (d *Door) wanted() bool { return len(d.waiting)+len(d.apart) > 0 }

// pop takes out whose turn it is. The caller holds mu.
func (d *Door) pop() chan int {
	if d.passed = len(d.apart) > 0 && (!d.passed || len(d.waiting) == 0); d.passed {
		return oldest(&d.apart)
	}
	if d.served++; d.served%2 == 0 {
		return newest(&d.waiting)
	}
	return oldest(&d.waiting)
}

func oldest(line *[]chan int) (turn chan int) {
	turn, (*line)[0] = (*line)[0], nil
	*line = (*line)[1:]
	return turn
}

func newest(line *[]chan int) (turn chan int) {
	last := len(*line) - 1
	turn, (*line)[last] = (*line)[last], nil
	*line = (*line)[:last]
	return turn
}

// arm has a timer end the round. The caller holds mu.
func (d *Door) arm() {
	if d.armed {
		return
	}
	d.armed = true
	round, turns := d.round, d.turns
	time.AfterFunc(stay, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.armed = false
		if d.round == round && d.turns == turns && d.giving == 0 { // nobody left meanwhile
			d.round++
			d.inside = 0
			d.next()
		}
		if d.wanted() {
			d.arm()
		}
	})
}

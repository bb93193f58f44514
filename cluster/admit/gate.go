// Package admit decides which requests a node takes on, and in which order, when
// there are more than it can carry. A request that was refused had nothing done
// for it, which keeps those that were taken quick.
//
// How many a node works on at once follows how long they take (limiter). Beyond
// that they wait, for a short time, in an order that is fair between hunts and
// between the teams of a hunt (fair): who asks for little waits little, whatever
// the others ask for. Who waited too long, or cannot be done before its deadline,
// is refused at once. The patient, whose sender sends no more meanwhile, wait in a
// queue of their own, which gets every patientShare-th place while both wait.
//
// While there is room, a hunt that asks for much makes way for one that asks for little (Gather).
//
// The requests to a partition of which nothing is answered for a while, because it
// has no leader, give their places back: they are carried beside the others, so
// that one partition's trouble is nobody else's.
package admit

import (
	"context"
	"errors"
	"sync"
	"time"

	"cairn/fsm"
)

// Limits of a gate. Beyond them a request is refused with Overloaded.
const (
	// MaxWaiting is how many requests wait for a place, those apart that are
	// patient.
	MaxWaiting = 4096
	// MaxWait is how long one waits, if nothing else is said here.
	MaxWait = 50 * time.Millisecond
	// MaxWaitSmall is how long one waits of a hunt that has less than its even share of
	// those that wait, or has asked for little lately (shares). All places can be taken until
	// a slow round of the disk ends, and that is not this hunt's doing.
	MaxWaitSmall = 200 * time.Millisecond
	// MaxPerTeam is how many of a team wait.
	MaxPerTeam = 32
	// MaxLate is how many of a partition that gave their place back are carried, and
	// MaxLateInAll of all partitions: they take memory and connections that others need.
	MaxLate      = 1024
	MaxLateInAll = 2 * MaxLate
	// minAhead of a hunt may always wait: the pace of places that come free is not
	// known so well.
	minAhead = 4
	// patientShare: see the package comment.
	patientShare = 4
	// A partition has answered nothing for a while if the places that others hold
	// have changed hands turnovers times since, as if they had one at least, and
	// holdRatio times what requests took lately have passed, holdMin at least; or if
	// holdMax has. Time alone says little: on a node with too much to do everybody
	// waits. It is looked for each sweepEvery.
	turnovers  = 4
	holdRatio  = 4
	holdMin    = 20 * time.Millisecond
	holdMax    = time.Second
	sweepEvery = 5 * time.Millisecond
	// sweepPatient is how often one that is patient looks.
	sweepPatient = 250 * time.Millisecond
)

// Gate is a node's admission. Its zero value is not usable.
type Gate struct {
	now     func() time.Time
	refused func(reason string)

	mu       sync.Mutex
	limiter  limiter
	queue    fair
	patient  fair
	coming   coming
	shares   shares
	crowds   crowds
	gathered int  // are under way, see Gather
	turns    int  // places given from a queue
	busy     int  // hold a place
	late     int  // gave their place back and are not done
	done     int  // requests that were answered so far
	pace     pace // of places that come free while somebody waits
	lanes    map[fsm.PartitionID]*lane
	swept    time.Time
	short    time.Time // when somebody last found no place free
	filled   time.Time // the same, not counting who had yet to be looked at
	retry    retry
	loan     loan
	fullness fullness
}

// lane is what is under way to one partition.
type lane struct {
	held     int       // places
	late     int       // gave their place back and are not done
	answered time.Time // when one was done last, or when the first of these began
	done     int       // the gate's, then
	woke     time.Time // when one was done last after a while without
	first    *Pass     // a list of those that hold a place, in any order
}

// Pass is a request that was taken on. Leave must be called once.
type Pass struct {
	// Waited is the time from Enter until it had its place.
	Waited time.Duration

	gate       *Gate
	lane       *lane
	began      time.Time
	prev, next *Pass
	late       bool
	line       bool // of an import
}

// waiter is a request that waits for a place.
type waiter struct {
	flow    Flow
	patient bool
	wait    time.Duration // at most; unless it is patient
	end     time.Time     // its deadline; zero: none
	pass    *Pass         // set before turn is closed, or
	err     error         // why it was refused
	turn    chan struct{} // closed when it is its turn, or it was refused
}

// New returns an open gate. refused, which may be nil, is told of every refusal:
// queue_full or deadline.
func New(refused func(reason string)) *Gate {
	if refused == nil {
		refused = func(string) {}
	}
	return &Gate{now: time.Now, refused: refused, limiter: newLimiter(), lanes: map[fsm.PartitionID]*lane{}}
}

// Stats is what a gate does at a moment.
type Stats struct {
	Limit, Busy, Waiting, Late, Gathered int
}

// Stats returns what the gate does now.
func (g *Gate) Stats() Stats {
	g.mu.Lock()
	defer g.mu.Unlock()
	return Stats{Limit: g.limiter.max(), Busy: g.busy, Waiting: g.queue.size + g.patient.size, Late: g.late, Gathered: g.gathered}
}

// patience marks a context.
type patience struct{}

// Patient returns a context whose requests wait for their turn until it ends,
// instead of being refused: their sender sends no more meanwhile.
func Patient(ctx context.Context) context.Context { return context.WithValue(ctx, patience{}, true) }

// IsPatient reports whether ctx is one of Patient.
func IsPatient(ctx context.Context) bool { return ctx.Value(patience{}) != nil }

// Enter waits for a place. The error is Overloaded, and nothing was done.
func (g *Gate) Enter(ctx context.Context, f Flow) (*Pass, error) {
	now, line := g.now(), isLine(ctx, f)
	g.mu.Lock()
	g.loan.note(&g.limiter, now, line, g.busy+g.queue.size+g.patient.size)
	p, w, err := g.enter(ctx, f, now)
	g.mu.Unlock()
	if w != nil {
		p, err = g.await(ctx, w)
	}
	if err == nil {
		p.line, p.Waited = line, max(p.began.Sub(now), 0)
	} else if line {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.loan.ended(g.now())
	}
	return p, err
}

// enter gives a place, or a waiter in a queue, or an error. The caller holds mu.
func (g *Gate) enter(ctx context.Context, f Flow, now time.Time) (*Pass, *waiter, error) {
	g.noteFullness(now)
	g.expire(now)
	if !IsPatient(ctx) {
		g.shares.note(now, f.Hunt)
	}
	if l := g.lanes[f.Partition]; l != nil && (l.late >= MaxLate || l.late > 0 && g.late >= MaxLateInAll) {
		return nil, nil, g.refuse("queue_full", "too many requests wait for this partition, which does not answer at the moment; try again")
	}
	if g.busy < g.limiter.max() {
		return g.grant(f, now), nil, nil // nobody waits: see call
	}
	g.short, g.filled = now, now
	// Only now: as long as there are places nothing says that this will take as long
	// as the last ones did.
	end, _ := ctx.Deadline()
	if g.misses(end, now) {
		return nil, nil, g.refuse("deadline", tooLate)
	}
	w, err := g.join(f, IsPatient(ctx))
	if w != nil {
		w.end = end
	}
	return nil, w, err
}

// misses reports whether a request that begins now would not be done at its end, by how long requests
// take. The caller holds mu.
func (g *Gate) misses(end, now time.Time) bool {
	return !end.IsZero() && end.Sub(now) < g.limiter.typical
}

// join puts a request into its queue, or somebody else out of it. The caller
// holds mu.
func (g *Gate) join(f Flow, patient bool) (*waiter, error) {
	w := &waiter{flow: f, patient: patient, turn: make(chan struct{})}
	if patient {
		g.patient.push(w)
		return w, nil
	}
	if g.queue.waits(f) >= MaxPerTeam {
		return nil, g.refuse("queue_full", "this team has too many requests waiting; try again")
	}
	if g.hopeless(f, 0) {
		return nil, g.refuse("queue_full", full)
	}
	w.wait = g.maxWait(f.Hunt)
	g.queue.push(w)
	if g.queue.size > MaxWaiting {
		last := g.queue.longest()
		g.queue.remove(last)
		last.err = g.refuse("queue_full", full)
		close(last.turn)
	}
	return w, nil
}

// hopeless reports whether a request that has waited elsewhere would not have its turn in time, going
// by how fast places have come free and how many hunts and teams share them. What it has waited counts
// twice: where requests wait before they are looked at, all else takes longer too. The caller holds mu.
func (g *Gate) hopeless(f Flow, waited time.Duration) bool {
	left := g.maxWait(f.Hunt) - 2*waited
	ahead, hunts := g.queue.ahead(f)
	return left < 0 || g.tooMany(ahead, hunts, left)
}

// tooMany reports whether those ahead in a hunt's turns, which so many hunts share, take longer than
// somebody may wait. The caller holds mu.
func (g *Gate) tooMany(ahead, hunts int, left time.Duration) bool {
	return ahead >= minAhead && g.pace.per(ahead*hunts) > left
}

// maxWait is how long one more of a hunt waits. The caller holds mu.
func (g *Gate) maxWait(hunt fsm.HuntID) time.Duration {
	if size, hunts := g.queue.share(hunt); size*hunts < g.queue.size || g.shares.small(g.now(), hunt, &g.coming) {
		return MaxWaitSmall
	}
	return MaxWait
}

// Retry returns when a client is to come back who was refused for want of room, by this gate or by
// something before or behind it, and counts the refusal. Ask when the client is about to be told: whether
// there is room by then tells a pause from an overload. It is known by a number, the same as before if
// it comes back too early; 0: not known.
func (g *Gate) Retry(client uint64) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := g.now()
	g.retry.note(now, true)
	return g.retry.tell(now, client, g.noteFullness(now))
}

// noteFullness is called before the number of places that are taken changes. What is carried beside them
// counts: to come back soon to a partition that does not answer helps nobody. The caller holds mu.
func (g *Gate) noteFullness(now time.Time) float64 {
	return g.fullness.note(now, g.busy+g.late, g.limiter.max())
}

// refuse tells of a refusal and returns it. When to come back is for Retry to say.
func (g *Gate) refuse(reason, text string) error {
	g.refused(reason)
	return &fsm.Error{Kind: fsm.Overloaded, Msg: text}
}

// await waits until it is w's turn.
func (g *Gate) await(ctx context.Context, w *waiter) (*Pass, error) {
	wait := w.wait
	if w.patient {
		wait = sweepPatient
	}
	since := time.Now()
	t := time.NewTicker(wait)
	defer t.Stop()
	for {
		select {
		case <-w.turn:
		case <-ctx.Done():
			reason := "deadline"
			if HungUp(ctx.Err(), time.Since(since)) {
				reason = ""
			}
			if err := g.giveUp(w, reason); err != nil {
				return nil, err
			}
		case <-t.C:
			if w.patient {
				g.sweep()
				continue
			}
			if err := g.giveUp(w, "queue_full"); err != nil {
				return nil, err
			}
		}
		<-w.turn // it was its turn just now
		return w.pass, w.err
	}
}

// hasty is how long a client waits at least whose timeout has passed, and not its interest.
const hasty = time.Second

// HungUp reports whether a request whose context ended so, after such a wait, was given up by its sender:
// that is no refusal, and no failure. Who went later may have lost patience, which counts.
func HungUp(err error, waited time.Duration) bool {
	return errors.Is(err, context.Canceled) && waited < hasty
}

// sweep looks for places that were held too long, when nobody else comes by.
func (g *Gate) sweep() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.expire(g.now())
}

// giveUp ends the wait of w, unless it is its turn at this moment: then the error
// is nil. An empty reason says that its sender has gone, which is no refusal.
func (g *Gate) giveUp(w *waiter, reason string) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.expire(g.now()) // perhaps there is a place now
	select {
	case <-w.turn:
		return nil
	default:
	}
	if w.patient {
		g.patient.remove(w)
	} else {
		g.queue.remove(w)
	}
	if reason == "" {
		return &fsm.Error{Kind: fsm.Overloaded, Msg: full}
	}
	return g.refuse(reason, full)
}

// grant gives a place. The caller holds mu.
func (g *Gate) grant(f Flow, now time.Time) *Pass {
	l := g.lanes[f.Partition]
	if l == nil {
		l = &lane{}
		g.lanes[f.Partition] = l
	}
	if l.first == nil && l.late == 0 {
		l.answered, l.done = now, g.done
	}
	p := &Pass{gate: g, lane: l, began: now, next: l.first}
	if l.first != nil {
		l.first.prev = p
	}
	l.first = p
	l.held++
	g.busy++
	g.retry.note(now, false)
	return p
}

// release takes p's place from it. The caller holds mu.
func (g *Gate) release(p *Pass) {
	if p.prev != nil {
		p.prev.next = p.next
	} else {
		p.lane.first = p.next
	}
	if p.next != nil {
		p.next.prev = p.prev
	}
	p.prev, p.next = nil, nil
	p.lane.held--
	g.busy--
}

// expire takes their places from requests to partitions that have not answered
// for a while, and gives free ones to those whose turn it is. The caller holds mu.
func (g *Gate) expire(now time.Time) {
	if g.busy < g.limiter.max() || now.Sub(g.swept) < sweepEvery {
		return
	}
	g.swept = now
	g.noteFullness(now)
	for _, l := range g.lanes {
		if !g.silent(l, now) {
			continue
		}
		for l.first != nil {
			p := l.first
			g.release(p)
			p.late = true
			l.late++
			g.late++
		}
	}
	g.call(now)
}

// silent reports whether a partition has answered nothing for a while. The caller
// holds mu.
func (g *Gate) silent(l *lane, now time.Time) bool {
	since := now.Sub(l.answered)
	return since > holdMax || since > max(holdRatio*g.limiter.typical, holdMin) &&
		g.done-l.done >= turnovers*max(1, g.busy-l.held)
}

// call gives free places to those whose turn it is, until there are none or nobody
// waits. The caller holds mu.
func (g *Gate) call(now time.Time) {
	for g.busy < g.limiter.max() {
		first, then := &g.queue, &g.patient
		if g.turns++; g.turns%patientShare == 0 {
			first, then = then, first
		}
		w := first.pop()
		if w == nil {
			w = then.pop()
		}
		if w == nil {
			return
		}
		if g.misses(w.end, now) {
			w.err = g.refuse("deadline", tooLate)
		} else {
			w.pass = g.grant(w.flow, now)
		}
		close(w.turn)
	}
}

// Leave says that the request is done. Answered says that its partition did
// something about it: that it was not given up for want of a leader.
func (p *Pass) Leave(answered bool) {
	g := p.gate
	now := g.now()
	g.mu.Lock()
	defer g.mu.Unlock()
	waited := g.queue.size+g.patient.size > 0
	g.pace.note(now, waited)
	g.noteFullness(now)
	if p.line {
		g.loan.ended(now)
	}
	if answered {
		if g.silent(p.lane, now) {
			p.lane.woke = now
		}
		g.done++
		p.lane.answered, p.lane.done = now, g.done
		// What waited for an election tells nothing about how long work takes.
		if !p.late && p.began.After(p.lane.woke) {
			g.limiter.note(p.began, now, g.busy, waited)
		}
	}
	if p.late {
		p.lane.late--
		g.late--
	} else {
		g.release(p)
	}
	g.call(now)
}

const (
	full    = "this node has more to do than it can; nothing was done, try again"
	tooLate = "this cannot be done before its deadline; allow more time, or try again later"
)

package admit

import (
	"context"
	"time"

	"cairn/fsm"
)

// GatherFor is how long a partition's leader lets a crowd's requests gather for one entry, at most.
const GatherFor = 25 * time.Millisecond

const (
	// A hunt is a crowd if minCrowd of its teams ask a node for something in sharesFor, and crowdTimes as many as
	// of another hunt, unless it is as small beside a third. The small one counts for besideFor after it was heard: it is
	// silent most of the time. Teams are counted and not requests, or one that hammers would have the others of its hunt wait.
	minCrowd   = 50
	crowdTimes = 4
	besideFor  = 10 * time.Second
	// gatherTimes the limit may be gathered at once: they are idle for most of their time. But no more than
	// maxGathered, for they may all be waiting for one election.
	gatherTimes = 4
	maxGathered = 1024
	// leastToGather is the time that a request must have left.
	leastToGather = 10 * GatherFor
)

// gathering marks a context.
type gathering struct{}

// Gathered returns a context whose requests may wait for GatherFor, to share an entry with more of their kind.
func Gathered(ctx context.Context) context.Context { return context.WithValue(ctx, gathering{}, true) }

// IsGathered reports whether ctx is one of Gathered.
func IsGathered(ctx context.Context) bool { return ctx.Value(gathering{}) != nil }

// Gather is asked before Enter, and takes a request of a team on if it is one of a crowd's that is to make way
// for a smaller hunt. Then it is to be done with Gathered, and leave called once; else leave is nil.
//
// It takes no place, and the limit learns nothing from how long it takes. So this is only for a node that has room
// to spare: once places are short all requests Enter, and none waits on purpose.
func (g *Gate) Gather(ctx context.Context, f Flow) (leave func()) {
	if IsPatient(ctx) {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	now := g.now()
	end, ends := ctx.Deadline()
	if !g.crowds.is(now, f.Hunt) || ends && end.Sub(now) < leastToGather ||
		now.Sub(g.filled) < crowdLasts || g.gathered >= min(gatherTimes*g.limiter.max(), maxGathered) {
		return nil
	}
	g.gathered++
	g.shares.note(now, f.Hunt)
	g.retry.note(now, false)
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.gathered--
	}
}

// Played says that a request of a team was answered, gathered or not. Only these tell who is a crowd: anybody can
// ask about teams that there are not.
func (g *Gate) Played(ctx context.Context, f Flow) {
	if IsPatient(ctx) {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.crowds.note(g.now(), f)
}

// crowds tells which hunts are crowds beside a smaller one. It goes by whole spans of sharesFor that are over. It is
// pure: times are arguments.
type crowds struct {
	spans   [2]asked // the present one, and the one before; a team counts once in each
	from    time.Time
	seen    [1 << 16 / 64]uint64 // the slots of the present one's teams; two of one slot count as one
	small   fsm.HuntID           // the smallest that was heard beside a crowd
	heard   time.Time            // when; zero: there is none
	largest int                  // teams of one hunt in the span before, at most
}

// note counts a team, once in a span.
func (c *crowds) note(now time.Time, f Flow) {
	c.turn(now)
	slot := fsm.SlotOf(f.Hunt, f.Team)
	if word, bit := &c.seen[slot/64], uint64(1)<<(slot%64); *word&bit == 0 {
		*word |= bit
		c.spans[0].note(f.Hunt)
	}
}

// is reports whether a hunt is a crowd.
func (c *crowds) is(now time.Time, hunt fsm.HuntID) bool {
	c.turn(now)
	last := c.spans[1].hunts
	return now.Sub(c.heard) < besideFor && isCrowd(last[hunt], last[c.small]) && !isCrowd(c.largest, last[hunt])
}

// turn ends the present span, if it is time.
func (c *crowds) turn(now time.Time) {
	if now.Sub(c.from) >= sharesFor {
		c.judge(c.from.Add(sharesFor))
		turn(&c.spans, &c.from, sharesFor, now)
		clear(c.seen[:])
	}
}

// judge looks for a small hunt in the span that ends, beside a crowd that was one in the span before too: a hunt
// that ends when another begins is beside nobody.
func (c *crowds) judge(end time.Time) {
	ending, before := c.spans[0].hunts, c.spans[1].hunts
	var small fsm.HuntID
	most := 0
	c.largest = 0
	for h, teams := range ending {
		most, c.largest = max(most, min(teams, before[h])), max(c.largest, teams)
		if small == "" || teams < ending[small] || teams == ending[small] && h < small {
			small = h
		}
	}
	if isCrowd(most, ending[small]) {
		c.small, c.heard = small, end
	}
}

// isCrowd reports whether so many teams are a crowd beside so many of another hunt.
func isCrowd(teams, beside int) bool { return teams >= max(minCrowd, crowdTimes*beside) }

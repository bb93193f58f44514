package admit

import (
	"time"

	"cairn/fsm"
)

// crowdLasts is for how long after places were short a wait is put down to a crowd: one that keeps
// the processors busy with being refused leaves places free for moments.
const crowdLasts = time.Second

// coming are requests that were read and not looked at yet, by whom they are for: a crowd
// asks faster than it can be looked at, and its queue grows before the gate sees it.
type coming struct {
	size  int
	hunts map[fsm.HuntID]*comers
}

// comers are those of a hunt.
type comers struct {
	size  int
	teams map[fsm.TeamID]int
}

// ahead is how many of its hunt have their turn before one more of a flow, at most, if teams take turns.
func (c *coming) ahead(f Flow) int {
	h := c.hunts[f.Hunt]
	if h == nil {
		return 0
	}
	return min(h.size, (h.teams[f.Team]+1)*len(h.teams))
}

func (c *coming) add(f Flow) {
	h := c.hunts[f.Hunt]
	if h == nil {
		h = &comers{teams: map[fsm.TeamID]int{}}
		if c.hunts == nil {
			c.hunts = map[fsm.HuntID]*comers{}
		}
		c.hunts[f.Hunt] = h
	}
	c.size++
	h.size++
	h.teams[f.Team]++
}

func (c *coming) remove(f Flow) {
	h := c.hunts[f.Hunt]
	c.size--
	if h.teams[f.Team]--; h.teams[f.Team] == 0 {
		delete(h.teams, f.Team)
	}
	if h.size--; h.size == 0 {
		delete(c.hunts, f.Hunt)
	}
}

// Expect reports whether there is room for a request that has come and has to wait until somebody looks at
// it. If so it counts as one that waits until seen is called; else it need not be looked at soon, for it
// will be refused (Hopeless). Small says that its hunt has asked for little lately. Nobody knows yet whether its
// sender may ask that.
func (g *Gate) Expect(f Flow) (seen func(), room, small bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := g.now()
	if free := g.limiter.max() - g.busy - g.queue.size; g.coming.size >= free {
		g.short = now
		ahead, hunts := g.queue.ahead(f)
		if g.tooMany(ahead+g.coming.ahead(f), max(hunts, len(g.coming.hunts)), g.maxWait(f.Hunt)) {
			return nil, false, false
		}
	}
	g.coming.add(f)
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.coming.remove(f)
	}, true, g.shares.small(now, f.Hunt, &g.coming)
}

// Hopeless returns the error that Enter would return now for a request of this hunt and team
// for want of room, nil for none. It is for refusing early, before anything is spent on the
// request. In a crowd what it has waited elsewhere counts: if that was long it is refused though there is
// room now, for it would be late, and a newer one is not. Where there was a place for everybody it
// waited for a pause of the machine, and to refuse it would help nobody.
func (g *Gate) Hopeless(f Flow, waited time.Duration) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := g.now()
	if now.Sub(g.short) > waited+crowdLasts {
		waited = 0
	}
	if !g.hopeless(f, waited) {
		return nil
	}
	g.shares.note(now, f.Hunt) // it will not come to Enter
	return g.refuse("queue_full", full)
}

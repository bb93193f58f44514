package admit

import (
	"time"

	"cairn/fsm"
)

// sharesFor is how long a request counts for its hunt's share at least, and twice that at most.
const sharesFor = time.Second

// shares are how much each hunt's players have asked for lately, refused or not. The queue cannot tell
// that: after a pause it is empty, and the crowd is at the door. It is pure: times are arguments.
type shares struct {
	spans [2]asked // the present one, and the one before
	from  time.Time
}

// asked are the requests of a span.
type asked struct {
	all   int
	hunts map[fsm.HuntID]int
}

func (a *asked) note(hunt fsm.HuntID) {
	if a.hunts == nil {
		a.hunts = map[fsm.HuntID]int{}
	}
	a.all++
	a.hunts[hunt]++
}

func (s *shares) note(now time.Time, hunt fsm.HuntID) {
	turn(&s.spans, &s.from, sharesFor, now)
	s.spans[0].note(hunt)
}

// small reports whether a hunt has asked for less than half of an even share. Hunts that ask for
// the same are a little below it as often as above, and none of them is small. What is coming counts: of a
// crowd nothing else is known in its first moment.
func (s *shares) small(now time.Time, hunt fsm.HuntID, c *coming) bool {
	turn(&s.spans, &s.from, sharesFor, now)
	present, before := s.spans[0], s.spans[1]
	own := present.hunts[hunt] + before.hunts[hunt]
	if h := c.hunts[hunt]; h != nil {
		own += h.size
	}
	hunts := max(len(present.hunts), len(before.hunts), len(c.hunts))
	return 2*hunts*own < present.all+before.all+c.size
}

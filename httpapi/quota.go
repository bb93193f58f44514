package httpapi

import (
	"fmt"
	"math/rand/v2"
	"time"

	"cairn/fsm"
)

const (
	// quotaWindow is RateWindow for a hunt. It is short: what a crowd may send at once is what the
	// other hunts notice.
	quotaWindow = time.Second
	// A team is eager while it asks more than eagerRate times a second, on average over RateWindow.
	eagerRate = 1
	// longestLine is the latest that a team is told to come back.
	longestLine = 30 * time.Second
)

// quota is Limits.Hunt: what the teams of a hunt may ask for together. Unlike a sender's limit it is
// reached by people who did nothing wrong, so it has to be fair among them and honest with them.
//
// Eager teams get only what leaves half of the window to the others: a few teams with scripts cannot keep
// the rest out. And those who are refused are given times one after the other, at the
// quota's rate: told when the next one is taken, thousands would come back for it.
type quota struct {
	hunts *rateLimit
	teams *rateLimit // tells who is eager
	line  *rateLimit // of each hunt, the times that were given
}

// newQuota returns one of so many requests a second; nil for none.
func newQuota(rate int) *quota {
	if rate <= 0 {
		return nil
	}
	message := fmt.Sprintf("the teams of this hunt send more than the %d requests a second that a hunt may; nothing was done, try again later", rate)
	return &quota{
		hunts: newWindow("hunt", rate*int(quotaWindow/time.Second), quotaWindow, message),
		teams: newRateLimit("eager", eagerRate),
		line:  newWindow("line", rate*int(longestLine/time.Second), longestLine, ""),
	}
}

// take counts a request of a team.
func (q *quota) take(hunt fsm.HuntID, team fsm.TeamID, now time.Duration) rateState {
	key := q.hunts.keyOf(string(hunt))
	if eager := !q.teams.take(key^q.teams.keyOf(string(team)), now).ok; eager {
		// It takes no place in the line, which it would make long for all by asking again and again.
		return q.hunts.takeWithin(key, now, max(quotaWindow/2, q.hunts.interval))
	}
	state := q.hunts.take(key, now)
	if state.ok {
		return state
	}
	place := q.line.take(key, now)
	if !place.ok { // more are away than it has places
		place.after = rand.N(longestLine)
	}
	state.after = max(state.after, place.after)
	return state
}

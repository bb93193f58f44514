package httpapi

import (
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
)

// wrongJoinDelay delays the response to a wrong code beyond Limits.Join, so that a client that guesses
// in a loop does not use up Limits.Address for the others at its address.
const wrongJoinDelay = time.Second

// join charges the address for a join that failed with err. It returns err, or RateLimited for a
// wrong code beyond Limits.Join.
//
// Every code is checked, because a whole school may share an address, and any rule that skipped the
// check could be turned against a rival. Limits.Address bounds guessing: at its default, an address
// needs 1,400 years on average to find a team's 44 secret bits through one node.
func (l *rateLimits) join(c *call, err error) error {
	if l.joins == nil || fsm.KindOf(err) != fsm.NotFound {
		return err
	}
	if l.joins.Take(c.holder.Address).Allowed {
		return err
	}
	l.rejected(admission.ReasonRate)
	select {
	case <-time.After(wrongJoinDelay):
	case <-c.r.Context().Done():
	}
	const msg = "too many wrong join codes came from this address; this one is wrong too; check it"
	return &fsm.Error{Kind: fsm.RateLimited, Msg: msg, After: wrongJoinDelay}
}

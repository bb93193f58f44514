package httpapi

import (
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
	fsmgame "cairn/fsm/game"
)

// A whole school may share an address, so one client's wrong codes must not lock out the others.
// Failed joins therefore have two quotas: Limits.Join for the address and, once that is spent, a
// small one for each first group of a code (the team's slot and 4 secret bits).
//
// An address can thus test at most Limits.Join + 16*joinGroupQuota codes per minute against one
// team. With the defaults, finding one of 2^44 codes takes 60,000 years on average. A correct code
// is rejected only while its own first group is being guessed from the same address, and for
// joinGroupWindow/joinGroupQuota afterwards.
const (
	joinGroupQuota  = 10
	joinGroupWindow = time.Minute
	joinGroupShift  = 40 // the bits of a code's last two groups
)

// join calls try unless the quotas of failed joins are spent, and charges them if it returns
// NotFound. The error is that of try, or RateLimited.
func (l *rateLimits) join(c *call, code fsmgame.JoinCode, try func() error) error {
	if l.joins == nil {
		return try()
	}
	// The charge precedes the attempt, or concurrent guesses would exceed the quota.
	limiter, key := l.joins, l.network(c)
	address := limiter.Take(key)
	if !address.Allowed {
		limiter, key = l.joinGroups, key+(code>>joinGroupShift).String()
		if group := limiter.Take(key); !group.Allowed {
			return l.rejectJoin("the code was not checked", min(address.Reset, group.Reset))
		}
	}
	err := try()
	switch {
	case fsm.KindOf(err) != fsm.NotFound:
		limiter.Refund(key)
	case !address.Allowed:
		return l.rejectJoin("this one is wrong too; check it", address.Reset)
	}
	return err
}

func (l *rateLimits) rejectJoin(detail string, after time.Duration) error {
	l.rejected(admission.ReasonRate)
	return &fsm.Error{Kind: fsm.RateLimited, Msg: "too many wrong join codes came from this address; " + detail, After: after}
}

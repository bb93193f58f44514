package membership

import (
	"context"
	"errors"
	"time"

	"cairn/cluster/internal/transport"
	"cairn/fsm/controller/table"
)

const (
	// removalInterval is how often a node checks that it is still a member.
	removalInterval = time.Second
	// leavingInterval replaces removalInterval once a leaving node has no replicas. The operator may stop all other
	// nodes next, and then no node could confirm the removal.
	leavingInterval = 100 * time.Millisecond
)

// AwaitRemoval blocks until this node is no longer a member, and returns true. It returns false when ctx ends. empty
// reports whether the node runs no partition replica.
//
// The node normally reads its removal from the controller's log. But the members may disconnect it before that entry
// arrives, and then their rejections count instead. If the node was leaving and is empty, one rejection is enough. If
// it was removed while offline, all members that respond must reject it for RejectionTimeout.
func (s *Service) AwaitRemoval(ctx context.Context, empty func() bool) bool {
	var rejectedSince time.Time
	interval := removalInterval
	for {
		if !s.conf.Clock.AwaitTick(ctx, interval) {
			return false
		}

		m, known := s.meta.State().Member(s.id.Node) // unknown until the log is reapplied
		if known && m.State == table.Left {
			return true
		}

		leaving := known && m.AdminState == table.Leaving && empty()
		isolated := !s.inContact()
		interval = removalInterval
		if leaving {
			interval = leavingInterval
		}

		// A node that is in contact with the leader and is not leaving will find its removal in the log.
		var byAny, byAll bool
		if leaving || isolated {
			byAny, byAll = s.rejected(ctx)
		}
		switch {
		case byAny && leaving:
			return true
		case !byAll || !isolated:
			rejectedSince = time.Time{}
		case rejectedSince.IsZero():
			rejectedSince = time.Now()
			s.conf.Log.Warn("the other members report that this node was removed; it will stop unless one accepts it",
				"after", RejectionTimeout)
		case time.Since(rejectedSince) >= RejectionTimeout:
			return true
		}
	}
}

// rejected pings the other members. byAny means that at least one node rejects this node as removed. byAll means that,
// in addition, no member accepts it; members that do not respond are ignored.
func (s *Service) rejected(ctx context.Context) (byAny, byAll bool) {
	accepted := false
	byAny = s.RefreshFailedWith(transport.ErrNotMember) // also covers the join addresses
	for _, id := range s.peers() {
		err := s.router.Ping(ctx, id)
		byAny = byAny || errors.Is(err, transport.ErrNotMember)
		accepted = accepted || err == nil
	}
	return byAny, byAny && !accepted
}

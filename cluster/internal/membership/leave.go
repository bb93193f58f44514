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
	// leavingInterval replaces it once a leaving node has no replicas: the operator may stop all
	// other nodes next, and then none could confirm the removal.
	leavingInterval = 100 * time.Millisecond
)

// AwaitRemoval returns true when this node is no longer a member, and false when ctx ends.
// empty reports whether the node runs no partition replica.
//
// The removal is normally read from the log. If the members disconnect the node before that
// entry arrives, their rejections count instead: one if the node was leaving, and all for
// RejectionTimeout if it was removed while offline.
func (s *Service) AwaitRemoval(ctx context.Context, empty func() bool) bool {
	var rejectedSince time.Time
	interval := removalInterval
	for {
		select {
		case <-ctx.Done():
			return false
		case <-s.conf.Clock.Tick(interval):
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

// rejected reports whether any member rejects this node as removed. byAll also requires that none accepts it.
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

package heartbeat

import (
	"cmp"
	"context"
	"slices"
	"time"

	"cairn/cluster/internal/health"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// maxRoundTrip is how long a ping may take. A node on a slower link is unreachable, not slow.
const maxRoundTrip = MaxAge

// measureLinks updates Message.RoundTrip once per interval until ctx ends.
func (s *Sender) measureLinks(ctx context.Context) {
	for s.wait(ctx) {
		s.roundTrip.Store(int64(s.shortestRoundTrip(ctx)))
	}
}

// shortestRoundTrip returns the shortest round trip to the controller's leader and to this node's
// neighbors, or 0 if none responds. A slow heartbeat may be the fault of either end, and the leader's
// own heartbeat uses no link. Only in those cases are the neighbors pinged, until one is fast.
func (s *Sender) shortestRoundTrip(ctx context.Context) time.Duration {
	shortest := time.Duration(s.heartbeatTrip.Load())
	fast := func() bool { return shortest > 0 && shortest < health.BadRoundTrip }
	if fast() {
		return shortest
	}
	for _, id := range neighbors(s.conf.Meta.State().Members(), s.conf.Router.Self()) {
		start := time.Now()
		if s.conf.Router.PingWithin(ctx, id, maxRoundTrip) != nil {
			continue
		}
		if trip := max(time.Since(start), minMeasured); shortest == 0 || trip < shortest {
			shortest = trip
		}
		if fast() {
			break
		}
	}
	return shortest
}

// neighbors returns the live members before and after self, in a ring that is ordered by zone. Every node
// thus has at most two neighbors, and one of them is in its own zone unless it is alone there.
func neighbors(members []controller.Member, self fsm.NodeID) []fsm.NodeID {
	ring := slices.DeleteFunc(slices.Clone(members), func(m controller.Member) bool {
		return m.State != controller.Alive && m.ID != self
	})
	slices.SortFunc(ring, func(a, b controller.Member) int {
		return cmp.Or(cmp.Compare(a.Zone, b.Zone), cmp.Compare(a.ID, b.ID))
	})
	i := slices.IndexFunc(ring, func(m controller.Member) bool { return m.ID == self })
	if i < 0 || len(ring) == 1 {
		return nil
	}
	return slices.Compact([]fsm.NodeID{ring[(i+1)%len(ring)].ID, ring[(i+len(ring)-1)%len(ring)].ID})
}

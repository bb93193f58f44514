package heartbeat

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"cairn/cluster/internal/health"
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// maxRoundTrip is how long a ping may take. A node on a slower link is unreachable, not slow.
const maxRoundTrip = MaxAge

// measureLinks updates Message.RoundTrip once per interval until ctx ends. The controller's leader compares the nodes'
// round trips, and bars a node with a slow link from leading.
func (s *Sender) measureLinks(ctx context.Context) {
	for s.conf.Clock.AwaitTick(ctx, s.interval()) {
		s.roundTrip.Store(int64(s.shortestRoundTrip(ctx)))
	}
}

// shortestRoundTrip returns the shortest round trip to the controller's leader and to this node's neighbors, or 0 if no
// node responds.
//
// Normally the duration of the last heartbeat is the result. But a slow or failed heartbeat may be the fault of either
// end, and the leader's own heartbeat crosses no link. Only in these cases are the neighbors pinged.
func (s *Sender) shortestRoundTrip(ctx context.Context) time.Duration {
	heartbeat := time.Duration(s.heartbeatTrip.Load())
	if heartbeat > 0 && heartbeat < health.BadRoundTrip {
		return heartbeat
	}

	// The pings start together, so the first response is the fastest, and it cancels the other ping.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	shortest := heartbeat
	var first sync.Once
	var wg sync.WaitGroup
	for _, id := range neighbors(s.conf.Meta.State().Members(), s.conf.Router.Self()) {
		wg.Go(func() {
			start := time.Now()
			if s.conf.Router.PingWithin(ctx, id, maxRoundTrip) != nil {
				return
			}

			first.Do(func() {
				if trip := max(time.Since(start), minMeasured); heartbeat == 0 || trip < heartbeat {
					shortest = trip
				}
				cancel()
			})
		})
	}
	wg.Wait()
	return shortest
}

// neighbors returns the live members before and after self, in a ring that is ordered by zone. Every node thus has at
// most two neighbors, and at least one neighbor is in the node's own zone, unless the node is alone there.
func neighbors(members []table.Member, self fsm.NodeID) []fsm.NodeID {
	ring := slices.DeleteFunc(slices.Clone(members), func(m table.Member) bool {
		return m.State != table.Alive && m.ID != self
	})
	slices.SortFunc(ring, func(a, b table.Member) int {
		return cmp.Or(cmp.Compare(a.Zone, b.Zone), cmp.Compare(a.ID, b.ID))
	})
	i := slices.IndexFunc(ring, func(m table.Member) bool { return m.ID == self })
	if i < 0 || len(ring) == 1 {
		return nil
	}

	next := ring[(i+1)%len(ring)].ID
	previous := ring[(i+len(ring)-1)%len(ring)].ID
	return slices.Compact([]fsm.NodeID{next, previous})
}

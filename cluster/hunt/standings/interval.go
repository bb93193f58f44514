package standings

import (
	"time"

	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
)

const (
	// partitionsPerSecond is how many partitions a node reads in a second to keep one view of a hunt current.
	partitionsPerSecond = 16
	// maxRefreshInterval keeps such a view current on any cluster. Beyond 64 partitions, the reads grow again.
	maxRefreshInterval = 4 * time.Second
)

// RefreshInterval returns the time between two reads of all of a hunt's partitions for a view that follows play: the
// leaderboard of streams, its graph, and the console of a busy hunt. One node makes such a read, so the interval grows
// with the partitions, and that node's work does not. For example, it is 1 s for a small hunt or for 12 partitions, and
// about 3 s for 50.
func (s *Service) RefreshInterval(hunt fsm.HuntRef) time.Duration {
	st := s.meta.State()
	if st.Layout(hunt).Small {
		return cache.MaxAge
	}
	interval := time.Duration(st.PartitionCount()) * time.Second / partitionsPerSecond
	return min(max(interval, cache.MaxAge), maxRefreshInterval)
}

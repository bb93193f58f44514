// Package standings merges what all partitions know into leaderboards, ranks, clue values, statistics and
// progress reports. Its caches limit how often players can cause such reads.
package standings

import (
	"sync/atomic"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/internal/cache"
)

// Service reads leaderboards, ranks and statistics. It is safe for concurrent use.
type Service struct {
	engine  engine.Engine
	meta    engine.Metadata
	catalog *catalog.Catalog
	values  *ValueCache

	boards       *cache.Recent[boardKey, *Leaderboard]
	histories    *cache.Recent[historyKey, *History]
	computations atomic.Uint64 // see BoardComputations
}

// New returns the service of a node. For rejected, see admission.PoolConfig.
func New(e engine.Engine, catalog *catalog.Catalog, values *ValueCache, rejected func(reason string)) *Service {
	return &Service{
		engine: e, meta: e.Metadata(), catalog: catalog, values: values,
		boards:    cache.NewRecent[boardKey, *Leaderboard](rejected),
		histories: cache.NewRecent[historyKey, *History](rejected),
	}
}

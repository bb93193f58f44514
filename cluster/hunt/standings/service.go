// Package standings merges what a hunt's partitions know into leaderboards, ranks, clue values, statistics
// and progress reports. What players can request is computed once, on the hunt's aggregator. DESIGN.md
// describes how.
package standings

import (
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/aggregate"
	"cairn/fsm/game/view"
)

// Service reads leaderboards, ranks and statistics. It is safe for concurrent use.
type Service struct {
	engine    engine.Engine
	meta      engine.Metadata
	huntCache *compiled.Cache
	snapshots *Snapshots
	values    *ValueCache

	histories *aggregate.Shared[historyArgs, History]
	stats     *aggregate.Shared[struct{}, view.Stats]
	deadlines *aggregate.Shared[struct{}, view.Deadlines]
}

// New returns the service of a node.
func New(
	e engine.Engine, huntCache *compiled.Cache, aggregates *aggregate.Server, snapshots *Snapshots, values *ValueCache,
) *Service {
	s := &Service{engine: e, meta: e.Metadata(), huntCache: huntCache, snapshots: snapshots, values: values}
	s.histories = aggregate.NewShared(aggregates, aggregate.IDHistory, s.readHistory)
	s.histories.SetMaxAge(func(h *compiled.Hunt) time.Duration { return s.RefreshInterval(h.Ref()) })
	s.stats = aggregate.NewShared(aggregates, aggregate.IDStats, s.readSharedStats)
	s.deadlines = aggregate.NewShared(aggregates, aggregate.IDDeadlines, s.readDeadlines)
	return s
}

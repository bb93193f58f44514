// Package teams registers, reads, corrects and deletes teams, and lets players join them. A team that a
// partition returns must pass through this package, which decrypts its join code.
package teams

import (
	"log/slog"
	"sync/atomic"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
)

// Service holds the operations on teams. It is safe for concurrent use.
type Service struct {
	engine  engine.Engine
	meta    engine.Metadata
	catalog *catalog.Catalog
	access  *access.Authorizer
	values  *standings.ValueCache
	hunts   *hunts.Service
	log     *slog.Logger

	teamCounts *cache.Recent[fsm.Incarnation, *atomic.Int64]
	wrongCodes *admission.RateLimiter // see maxWrongCodes
}

// New returns the service of a node. For rejected, see admission.PoolConfig.
func New(
	e engine.Engine, catalog *catalog.Catalog, access *access.Authorizer, values *standings.ValueCache,
	hunts *hunts.Service, log *slog.Logger, rejected func(reason string),
) *Service {
	return &Service{
		engine: e, meta: e.Metadata(), catalog: catalog, access: access, values: values, hunts: hunts, log: log,
		teamCounts: cache.NewRecent[fsm.Incarnation, *atomic.Int64](rejected),
		wrongCodes: admission.NewRateLimiter(maxWrongCodes, wrongCodeWindow),
	}
}

// Package teams registers, reads, corrects and deletes teams, and lets players join them.
//
// A partition stores a team's join code encrypted, and returns more of a team than its players may see. So every team
// that a partition returns passes through this package: [Service.Get] and [Read] decrypt the code, and [Service.Show]
// and [Service.ShowClues] reduce the team to what the caller may see.
package teams

import (
	"log/slog"
	"sync"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/internal/aggregate"
	"cairn/cluster/hunt/standings"
)

// Service holds the operations on teams. It is safe for concurrent use.
type Service struct {
	engine    engine.Engine
	meta      engine.Metadata
	huntCache *compiled.Cache
	access    *access.Authorizer
	values    *standings.ValueCache
	hunts     *hunts.Service
	log       *slog.Logger

	teamCounts     *aggregate.Shared[struct{}, teamCount]
	wrongCodes     *admission.RateLimiter // see maxWrongCodes
	wrongLongCodes *admission.RateLimiter // see maxWrongLongCodes
	divisionQueues sync.Map               // see queueForDivisions
}

// New returns the service of a node.
func New(
	e engine.Engine, huntCache *compiled.Cache, access *access.Authorizer, values *standings.ValueCache,
	hunts *hunts.Service, aggregates *aggregate.Server, log *slog.Logger,
) *Service {
	s := &Service{
		engine:         e,
		meta:           e.Metadata(),
		huntCache:      huntCache,
		access:         access,
		values:         values,
		hunts:          hunts,
		log:            log,
		wrongCodes:     admission.NewRateLimiter(maxWrongCodes, wrongCodeWindow),
		wrongLongCodes: admission.NewRateLimiter(maxWrongLongCodes, wrongCodeWindow),
	}
	s.teamCounts = aggregate.NewShared(aggregates, aggregate.IDTeamCount, s.countTeams)
	s.teamCounts.SetFallback(teamCountTimeout)
	return s
}

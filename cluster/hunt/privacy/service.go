// Package privacy erases teams' personal data: on an organizer's request, and when a hunt's retention
// period ends.
package privacy

import (
	"log/slog"
	"sync"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/teams"
)

// Service erases personal data. It is safe for concurrent use.
type Service struct {
	engine  engine.Engine
	meta    engine.Metadata
	catalog *catalog.Catalog
	access  *access.Authorizer
	teams   *teams.Service
	log     *slog.Logger

	mu      sync.Mutex // held by Maintain
	clock   confirmedClock
	scanned map[expiryScope]time.Time // when the last scan found no more due teams
}

// New returns the service of a node.
func New(
	e engine.Engine, catalog *catalog.Catalog, access *access.Authorizer, teams *teams.Service, log *slog.Logger,
) *Service {
	return &Service{engine: e, meta: e.Metadata(), catalog: catalog, access: access, teams: teams, log: log}
}

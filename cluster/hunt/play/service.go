// Package play shows a team its clues, and executes its moves. A new game.Move needs no code here.
package play

import (
	"cairn/cluster/engine"
	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/prizes"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
)

// Service holds the operations of a team at play. It is safe for concurrent use.
type Service struct {
	engine  engine.Engine
	meta    engine.Metadata
	catalog *catalog.Catalog
	values  *standings.ValueCache
	teams   *teams.Service
	prizes  *prizes.Service
}

// New returns the service of a node.
func New(
	e engine.Engine, catalog *catalog.Catalog, values *standings.ValueCache, teams *teams.Service,
	prizes *prizes.Service,
) *Service {
	return &Service{engine: e, meta: e.Metadata(), catalog: catalog, values: values, teams: teams, prizes: prizes}
}
